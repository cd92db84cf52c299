"""`--seconds` and `--memory` stop the compiler: where code is written, and in LLVM."""

from __future__ import annotations

from math import inf

import psutil
import pytest

from modelcheck.core.analysis import shared_calls
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.native import background_compile, budget
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.lower import outlining
from modelcheck.explaining.nearest_enabled import first_taken
from modelcheck.language.loading import loader
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import OutOfTime
from tests.searching import plain_search

LONG = "".join(f"define i64 @f{n}(i64 %a) {{\n  ret i64 %a\n}}\n" for n in range(100_000))


def doubling(claim: str) -> Check:
    """A few lines, whose `let`s unfold to 65,536 comparisons."""
    lets = "".join(f"let l{n}(k: int) = l{n - 1}(k) or l{n - 1}(k + 1)\n" for n in range(1, 17))
    text = (
        "protocol Doubling\nstate\n  s\n    x: 0..99 = 0\nfair action go\n  s.x := 1 - s.x\n"
        f"let l0(k: int) = s.x == k\n{lets}{claim}\ncheck it\n  expect holds\n"
    )
    return loader.load_source(loader.decode("doubling.model", text.encode()))["it"]


@pytest.fixture(autouse=True)
def all_inlined(monkeypatch: pytest.MonkeyPatch) -> None:
    """No `let` is shared or outlined, so that a few lines give much code."""
    monkeypatch.setattr(shared_calls, "LARGEST_INLINED", inf)
    monkeypatch.setattr(outlining, "LEAST_WEIGHT", inf)


@pytest.fixture
def growing(monkeypatch: pytest.MonkeyPatch) -> None:
    """This process has another gigabyte whenever somebody looks."""
    sizes = iter(range(0, 1 << 60, 1 << 30))
    monkeypatch.setattr(budget, "_resident", lambda: next(sizes))


@pytest.mark.parametrize(
    ("limits", "clause"),
    [(Limits(seconds=0), "seconds: 0"), (Limits(memory=64 << 20), "memory: 64M")],
)
def test_nothing_is_decided_of_what_was_not_compiled(limits, clause, growing):
    check = doubling("invariant Low\n  l16(0)")
    outcome = plain_search(check, limits)
    assert (outcome.verdict, outcome.as_expected, stop_texts(outcome.limits)) == (
        "undecided",
        None,
        (clause,),
    )
    assert {found.verdict for found in outcome.results} == {Verdict.UNDECIDED}
    assert outcome.stats.measured is None, "the search has begun"


def test_the_code_for_liveness_is_within_the_limits_too(growing):
    outcome = plain_search(doubling("liveness Low\n  eventually l16(0)"), Limits(memory=64 << 20))
    assert reason_text(outcome["Low"].reason) == "a limit stopped the search (memory: 64M)"
    assert outcome.as_expected is None


def test_why_not_says_that_it_has_not_searched():
    check = doubling("stops when l16(0)")
    found = first_taken(check, check.model.actions[0], (), Limits(seconds=0))
    assert (found.trace, reason_text(found.why_open)) == (
        None,
        "a limit stopped the search (seconds: 0)",
    )


def test_llvm_is_ended_when_time_is_up():
    before = set(psutil.Process().children())
    with pytest.raises(OutOfTime), Budget(Deadline(0)).applied():
        background_compile.compile_ir(LONG, 0)
    assert set(psutil.Process().children()) <= before


def test_llvm_is_ended_when_it_has_grown_too_much():
    with pytest.raises(OutOfMemory):
        background_compile.object_code_in_subprocess(LONG, 2, 1 << 20)
