"""Long work changes over to optimised code while it runs, and finds the same."""

from __future__ import annotations

import math
from collections.abc import Iterator
from pathlib import Path
from threading import Event
from unittest import mock

import pytest

import modelcheck
from modelcheck.core.model.model import Check
from modelcheck.engines.native import threads, tier_up
from modelcheck.engines.native.budget import current_budget
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.passes import passes
from modelcheck.engines.native.search.prepare import prepare
from modelcheck.engines.native.symmetry import symmetry_of
from modelcheck.engines.native.tier_up import TieredCode, TierUp, stop_optimising
from modelcheck.language.loading import loader
from tests import corpus
from tests.outcomes import differences
from tests.searching import plain_search

FLIP = (
    "protocol P\nstate\n  s\n    n: 0..9 = 0\naction a\n  s.n := 9 - s.n\ncheck c\n  expect holds\n"
)

RING = """\
protocol Ring
sort Node
state
  each Node
    n: 0..19 = 0
fair action turn(a in Node)
  a.n := (a.n + 1) mod 20
invariant Low
  exists a in Node: a.n < 19
always possible Home
  forall a in Node: a.n == 0
liveness Meet
  always eventually forall a in Node: a.n == 1
liveness Turns
  forall a in Node: a.n == 1 ~> a.n == 2
check c
  Node = 4
  expect holds
"""


def check_of(text: str) -> Check:
    return loader.load_source(loader.decode("p.model", text.encode()))["c"]


@pytest.fixture(autouse=True)
def empty_cache(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[None]:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(tier_up, "_KERNEL_SECONDS", 1e9)
    yield
    stop_optimising()


def change_over_early(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Make each code change over the second time that it is looked at; list the kernel files."""
    changed, advance = list[str](), TieredCode.advance

    def impatient(code: TieredCode, memory: int, remaining: float = 0.0) -> bool:
        code.spent = math.inf
        if code._job is not None:
            code._job.result.result()
            changed.append(code._part)
        return advance(code, memory, remaining)

    monkeypatch.setattr(TieredCode, "advance", impatient)
    monkeypatch.setattr(threads, "_TICK_SECONDS", 0.0005)
    return changed


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("file", "name", "sizes"),
    [
        (corpus.TWO_PHASE, "correct", {"Participant": 4}),
        (corpus.QUORUM_REGISTER, "written_back", {"Replica": 4}),
    ],
)
def test_what_is_found_does_not_depend_on_the_code(
    file: str, name: str, sizes: dict[str, int], monkeypatch: pytest.MonkeyPatch
) -> None:
    check = modelcheck.load(file).instance(name, sizes)
    first = NativeRun(check)
    assert not first.prepared.program.is_final
    changed = change_over_early(monkeypatch)
    second = NativeRun(check)
    assert changed == ["search", "search"], "to the middle tier, and to the last"
    assert second.explored.counts == first.explored.counts
    assert second.explored.first_hit == first.explored.first_hit
    later = prepare(check.model, None, symmetry_of(check.model)).program
    assert later.native is not later.first, "the next search begins with the better code"
    assert NativeRun(check).explored.counts == first.explored.counts


@pytest.mark.nightly
def test_passes_and_traces_change_over_too(monkeypatch: pytest.MonkeyPatch) -> None:
    first = plain_search(check_of(RING), keep_going=True)
    monkeypatch.setattr(passes, "CHUNK", 256)
    changed = change_over_early(monkeypatch)
    assert not list(differences(plain_search(check_of(RING), keep_going=True), first))
    assert set(changed) == {"search", "stepper", "possible", "components"}


def test_nothing_waits_for_the_optimiser(monkeypatch: pytest.MonkeyPatch) -> None:
    def endless(*_: object) -> None:
        while not Event().wait(0.01):
            current_budget().check()

    monkeypatch.setattr(tier_up, "_KERNEL_SECONDS", -1e9)
    monkeypatch.setattr(TieredCode, "_optimised", endless)
    monkeypatch.setattr(tier_up, "_Job", started := mock.Mock(wraps=tier_up._Job))
    monkeypatch.setattr(threads, "_TICK_SECONDS", 3600)  # short kernel calls start it as well
    outcome = plain_search(check_of(RING.replace("Node = 4", "Node = 1")), keep_going=True)
    assert outcome["Low"].trace and outcome["Turns"].verdict.value == "holds"
    assert started.called
    for job in tier_up._JOBS.copy():
        job.thread.join(60)
    assert not tier_up._JOBS, "the end of the check has stopped it"


@pytest.mark.parametrize(
    ("most_lines", "spent", "remaining", "is_due"),
    [
        (10, 9, 0, False),
        (10, 10, 0, True),
        (10, 1, 17, False),
        (10, 1, 18, True),
        (10, 0.5, math.inf, False),
        (10_000, 19, 0, False),
        (10_000, 20, 0, True),
        (10_000, 1, 18, False),
        (10_000, 1, 19, True),
        (10_000, 0.5, math.inf, False),
    ],
)
def test_the_optimiser_is_due_when_the_work_justifies_it(
    most_lines: int, spent: float, remaining: float, is_due: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(TieredCode, "cost", 10)
    monkeypatch.setattr(tier_up, "_MOST_SMALL_LINES", most_lines)
    code = prepare(check_of(FLIP).model).program
    code.spent = spent
    assert code.is_due(remaining) == is_due


@pytest.mark.parametrize("most_lines", [10_000, 10])
def test_small_and_large_code_pass_through_the_middle_tier(
    most_lines: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tier_up, "_MOST_SMALL_LINES", most_lines)
    code = prepare(check_of(FLIP).model).program
    monkeypatch.setattr(tier_up, "optimise_ir", optimise := mock.Mock(return_value=code.first))
    change_over_early(monkeypatch)
    while not code.is_final:
        code.advance(1 << 30)
    assert [call.args[1] for call in optimise.call_args_list] == [1, 2]


def test_both_tiers_of_large_code_are_due_at_the_cost_of_the_last(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    model = check_of(FLIP).model
    small = prepare(model).program
    monkeypatch.setattr(tier_up, "_MOST_SMALL_LINES", 10)
    large = prepare(model).program
    small.spent = large.spent = 2 * small.cost
    assert small.is_due() and not large.is_due()
    monkeypatch.setattr(tier_up, "optimise_ir", mock.Mock(return_value=large.first))
    large.spent = large.cost
    while not large.advance(1 << 30):
        pass
    assert large.is_due()


@pytest.mark.slow
def test_the_last_tier_waits_for_long_work(monkeypatch: pytest.MonkeyPatch) -> None:
    model = check_of(FLIP).model
    first = prepare(model).program
    change_over_early(monkeypatch)
    while not first.advance(1 << 30):
        pass
    repeated = prepare(model).program
    assert repeated.native is not repeated.first, "it begins with the middle tier"
    for code in (first, repeated):
        code.spent = code.cost
        assert not code.is_due(math.inf)
        code.spent *= 3
        assert code.is_due()


def test_searches_that_share_code_add_up_their_times(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = iter([0.0, 0.5, 10.0, 10.25])
    monkeypatch.setattr(tier_up, "time", mock.Mock(process_time=clock.__next__))
    code = prepare(check_of(FLIP).model).program
    for _ in range(2):
        TierUp(1 << 30, [code]).tick()
    assert code.spent == 0.75


def test_a_pass_has_the_code_of_its_search_optimised_first() -> None:
    search, own = (
        mock.Mock(spent=0.0, is_final=False, is_optimising=False, first=0, native=0)
        for _ in range(2)
    )
    work = TierUp(1 << 30, [search, own])
    work.tick()
    assert search.advance.called and not own.advance.called
    search.native = 1
    work.tick()
    assert own.advance.call_count == 1, "before the search's last tier"
    search.is_optimising = True
    work.tick()
    assert own.advance.call_count == 1, "but not beside it"
