"""An error of the protocol does not hide that an inferred bound is too small."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck import Check, Outcome, Verdict
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.reasons import NotWithinSteps, UndecidedReason
from modelcheck.engines.reference import engine as reference
from modelcheck.engines.search.capacities import with_enough_capacity
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.support.limits import Limits
from tests.differential.solver.cross_check import Agreement, cross_check
from tests.searching import plain_search

from .written import formatted_protocol

TEXT = """
type Box(n: int)
type Tiny(n: 0..1)
state
  s
    x: {x}
    slow: 0..3 = 0
    small: {small}
action overflow
  {overflow}
action walk
  when s.slow < 3
  s.slow += 1
action jump
  when s.slow == 1 and not ({jumped})
  {jump}
invariant Low
  not ({jumped}) and s.slow < 3
invariant Fine
  s.slow <= 3
check c
  expect {kind}, {expected}
"""

NUMBER = {
    "kind": "range", "small": "0..1 = 1", "overflow": "s.small += 1",
    "x": "int = 0", "jump": "s.x := s.slow * 100", "jumped": "s.x != 0",
}  # fmt: skip
SHAPES = {
    "number": NUMBER,
    "negative": NUMBER | {"jump": "s.x -= s.slow * 100"},
    "field": NUMBER | {
        "x": "Box = Box(0)", "jump": "s.x := Box(s.slow * 9)", "jumped": "s.x.n != 0",
    },
    "error in a constructor": NUMBER | {"overflow": "s.small := Tiny(s.small + 1).n"},
    "sequence": {
        "kind": "capacity", "small": "seq of bool up to 1 = [true]", "overflow": "s.small += true",
        "x": "seq of bool = [true, true]", "jump": "s.x := s.x ++ s.x", "jumped": "len(s.x) > 2",
    },
    "written bound equals the first inferred one": NUMBER | {"small": "-4..3 = 3"},
}  # fmt: skip

ENGINES: dict[str, Callable[[Check], Outcome]] = {
    "native": plain_search,
    "reference": lambda check: plain_search(check, engine="reference"),
    "bounded": lambda check: run_bounded(check, 4),
}


def check_of(expected: str, shape: dict[str, str] = NUMBER, **changed: str) -> Check:
    return formatted_protocol(TEXT.format(expected=expected, **shape | changed))["c"]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("shape", SHAPES)
def test_the_shorter_trace_behind_the_error_is_found(shape: str, engine: str) -> None:
    outcome = ENGINES[engine](check_of("Low fails in 3 steps", SHAPES[shape]))
    assert (outcome["Low"].steps, outcome["Low"].shortest) == (2, True)
    assert outcome.as_expected is False
    error = outcome[SHAPES[shape]["kind"]]
    assert error.steps == 1 and error.failure.overflow.inferred is None
    assert outcome["undefined"].verdict is not Verdict.FAILS, "the probe's kinds stay inside it"


@pytest.mark.parametrize("engine", ENGINES)
def test_a_length_is_confirmed_if_no_bound_is_too_small(engine: str) -> None:
    outcome = ENGINES[engine](check_of("Low fails in 3 steps", jump="s.x := 0"))
    assert outcome.as_expected and not outcome.warnings


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_a_length_is_undecided_if_the_largest_bound_is_too_small(engine: str) -> None:
    outcome = ENGINES[engine](
        check_of("Low fails in 3 steps", jump="s.x := s.slow * 1000000000000000")
    )
    assert outcome.as_expected is None and not outcome["Low"].shortest
    assert [each.id for each in outcome.warnings] == ["maybe-not-shortest", "keeps-growing"]


@pytest.mark.parametrize(("steps", "as_expected"), [(2, None), (3, None), (4, False)])
def test_a_length_is_undecided_if_a_limit_stops_the_probe(
    steps: int, as_expected: bool | None
) -> None:
    def probe(check: Check, depth: int | None) -> Outcome:
        return reference.check(check, Limits(states=1))

    outcome = with_enough_capacity(check_of(f"Low fails in {steps} steps"), reference.check, probe)
    assert (outcome["Low"].steps, outcome.as_expected) == (3, as_expected)


@pytest.mark.slow
def test_a_bounded_search_claims_its_bound_only_after_the_probe() -> None:
    assert run_bounded(check_of("Low fails"), 4)["Fine"].reason == NotWithinSteps(4)
    huge = check_of("Low fails", jump="s.x := s.slow * 1000000000000000")
    assert run_bounded(huge, 4)["Fine"].reason is UndecidedReason.CAPACITY_UNKNOWN


def test_random_runs_confirm_no_length() -> None:
    outcome = run_simulation(check_of("Low fails in 3 steps")).outcome
    assert outcome["Low"].verdict is Verdict.FAILS and outcome.as_expected is not True


@pytest.mark.slow
def test_the_cross_check_sees_the_raised_bound() -> None:
    outcome = plain_search(check_of("Low fails in 2 steps"))
    assert isinstance(cross_check(outcome), Agreement)
    longer = [evolve(e, steps=3) if e.name == "Low" else e for e in outcome.results]
    assert not isinstance(cross_check(evolve(outcome, results=tuple(longer))), Agreement)


@pytest.mark.slow
def test_the_cache_keeps_the_probe_and_the_search_apart(tmp_path: Path) -> None:
    check = check_of("Low fails in 2 steps")
    first, second = (plain_search(check, cache=tmp_path) for _ in range(2))
    assert first.as_expected and second.stats.cached and second.results == first.results
