"""The search by stages, on stages whose states are easy to count."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.analysis.antecedent import is_switched_off
from modelcheck.core.model.model import Check, Invariant
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.search.stages.reduction import reduced_model
from modelcheck.engines.search.stages.search import is_reducible
from modelcheck.support.limits import Limits
from tests.loading import load
from tests.searching import plain_search
from tests.stage_reduction import Compared, compare

RELAY = """protocol Relays

## Copies a number. A fault leaves a mark, which no other relay reads.
template Relay(is_ready: bool, given: 0..3, adds: 0..1 = 0, slips_late: bool = false)
  state
    relay
      phase: 0..2 = 0
      value: 0..3 = 0
      mark: bool = false

  let is_done = relay.phase == 2
  let has_started = relay.phase > 0
  let result = relay.value
  let has_slipped = relay.mark

  action start
    when relay.phase == 0 and is_ready
    relay.phase := 1
    relay.value := given

  fault slip at most 1
    when relay.phase == 1 or slips_late and is_done
    relay.mark  := true
    relay.value += adds

  action finish
    when relay.phase == 1
    relay.phase := 2

  stops when is_done
"""
A = "use Relay(is_ready = true, given = 1) as a"


def relay(name: str, before: str, more: str = "") -> str:
    return f"use Relay(is_ready = {before}.is_done, given = {before}.result{more}) as {name}"


CHAIN = (A, relay("b", "a"), relay("c", "b"))
FORK = (A, relay("b", "a"), relay("c", "a"))


def check_of(*lines: str, expect: str = "holds") -> Check:
    return load("\n".join([RELAY, *lines, f"check only\n  expect {expect}\n"]))["only"]


@pytest.mark.parametrize("stages", [CHAIN, FORK])
def test_the_states_of_the_stages_add_up(stages: tuple[str, ...]) -> None:
    outcome = plain_search(check_of(*stages), engine="reference")
    # The initial state; and each relay is running or done, with or without its mark.
    assert (outcome.verdict, outcome.stats.distinct) == ("holds", 1 + 3 * 4)


def test_an_expected_count_is_that_of_the_whole_model() -> None:
    assert plain_search(check_of(*CHAIN, expect=f"distinct {1 + 4 + 8 + 16}"), engine="reference")


@pytest.mark.parametrize(
    "lines",
    [
        (*CHAIN, "invariant InTheMiddle\n  b.has_started implies b.result == 1"),
        (*CHAIN, "invariant AtBothEnds\n  not (a.has_slipped and c.has_slipped)"),
        (*CHAIN, "invariant NeverTriggered\n  not a.is_done and b.is_done implies b.result == 3"),
        (*CHAIN, "reachable NotAfterForgetting\n  c.is_done and not a.is_done"),
        (*FORK, "invariant OnBothBranches\n  not (b.has_slipped and c.has_slipped)"),
        (*FORK, "use Relay(is_ready = b.is_done and c.is_done, given = c.result) as both"),
        (*CHAIN[:2], A.replace("as a", "as c"), "invariant SecondRoot\n  not c.has_slipped"),
    ],
    ids=lambda lines: lines[-1].split()[1],
)
def test_what_is_read_is_kept(lines: tuple[str, ...]) -> None:
    assert compare(check_of(*lines)) is Compared.EQUAL


@pytest.mark.parametrize(
    ("lines", "name", "steps"),
    [
        pytest.param(
            (
                "use Relay(is_ready = true, given = 1, adds = 1, slips_late = true) as a",
                relay("b", "a"),
                "invariant Same\n  b.has_started implies b.result == a.result",
            ),
            "Same",
            4,
            id="a stage goes on after the next has started",
        ),
        pytest.param(
            (*FORK[:2], "use Relay(is_ready = a.is_done and a.result == 2, given = 1) as c"),
            "deadlock",
            4,
            id="one branch never starts",
        ),
        pytest.param(
            (*CHAIN, "stops when not a.has_slipped"),
            "deadlock",
            7,
            id="a forgotten stage may not stop",
        ),
        pytest.param(
            (A, "use Relay(is_ready = a.is_done, given = 3, adds = 1) as b"),
            "range",
            4,
            id="a runtime error",
        ),
        pytest.param(
            (*FORK, "step Stutters\n  b.is_done implies not b.is_done'"),
            "Stutters",
            5,
            id="a step property sees the steps of another branch",
        ),
    ],
)
def test_what_only_the_whole_model_shows_is_found(
    lines: tuple[str, ...], name: str, steps: int
) -> None:
    outcome = plain_search(check_of(*lines), engine="reference", keep_going=True)
    failed = {each.name: each.steps for each in outcome.results if each.verdict is Verdict.FAILS}
    assert failed == {name: steps}


@pytest.mark.slow
def test_a_native_trace_has_the_forgotten_values_also_from_the_cache(tmp_path: Path) -> None:
    stages = (A, relay("b", "a", ", adds = 1"), relay("c", "b"))
    check = check_of(*stages, "invariant Small\n  c.result < 3\n  c.result < 2")
    for is_cached in (False, True):
        outcome = plain_search(check, cache=tmp_path)
        result = outcome["Small"]
        assert outcome.stats.cached is is_cached
        assert result.part is not None and result.part.span is not None
        assert result.part.span.text == "c.result < 2"
        assert result.trace is not None
        assert result.trace.states[-1] == (2, 1, False, 2, 2, True, 1, 2, False, 0, 1, 0)


@pytest.mark.slow
def test_a_broken_condition_is_not_taken_for_an_inferred_bound_that_is_too_small() -> None:
    first = "use Relay(is_ready = true, given = 1, slips_late = true) as a"
    counter = "state\n  clock\n    ticks: int = 0"
    tick = "action tick\n  when b.is_done and clock.ticks < 40\n  clock.ticks += 1"
    outcome = plain_search(check_of(first, relay("b", "a"), counter, tick, "stops when true"))
    assert (outcome.verdict, outcome.stats.distinct) == ("holds", 1 + 4 + 8 + 4 * 40)


PICKS_A_KEY = """
state
  store
    rows: map 0..1 to bool = false
  picker
    choice: 0..3 = 0
    is_done: bool = false

action fill
  when a.is_done and not store.rows[0]
  store.rows[0] := true

action pick(key in 0..1, other in 0..1)
  when not picker.is_done and store.rows[0]
  picker.choice  := 2 * key + other
  picker.is_done := true

stops when true

invariant NotOne
  picker.choice != 1
"""


def test_forgetting_a_map_leaves_the_arguments_of_the_step_alone() -> None:
    check = check_of(*CHAIN[:2], PICKS_A_KEY)
    assert plain_search(check, engine="reference")["NotOne"].verdict is Verdict.FAILS
    assert compare(check) is Compared.EQUAL


SLIPS_LATE = (
    "use Relay(is_ready = true, given = 1, adds = 1, slips_late = true) as a",
    relay("b", "a"),
    relay("c", "b"),
)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("limit", ["depth", "states"])
def test_no_limit_turns_a_broken_condition_into_a_pass(limit: str) -> None:
    check = check_of(*SLIPS_LATE, "invariant Same\n  b.has_started implies b.result == a.result")
    limits = (Limits(depth=n) if limit == "depth" else Limits(states=n) for n in range(1, 25))
    verdicts = {plain_search(check, each, "reference")["Same"].verdict for each in limits}
    assert verdicts == {Verdict.UNDECIDED, Verdict.FAILS}


def test_progress_reports_no_length_that_a_broken_condition_has_made_wrong(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """An interrupted check takes its verdicts from the last report."""
    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1)
    # Stage by stage, only the second line is violated, after five steps.
    lines = "b.has_started implies b.result == a.result\n  not c.has_started"
    check = check_of(*SLIPS_LATE, f"invariant Same\n  {lines}")
    reports: list[Snapshot] = []
    plain_search(check, engine="reference", stop_when=reports.append)
    assert {each.steps for report in reports for each in report.violated} == {4}


def test_a_scenario_may_interleave_branches() -> None:
    scenario = "scenario\n    a.start, a.finish, b.start, c.start, b.finish\n    then a.is_done"
    outcome = plain_search(check_of(*FORK, expect=f"holds\n  {scenario}"), engine="reference")
    assert outcome and outcome.stats.distinct == 1 + 3 * 4


VOTERS = """
sort Node
state
  poll
    silent: set of Node = Node
    is_first: map Node to bool = false

action vote(node in Node)
  when node in poll.silent
  poll.silent -= node
  poll.is_first[node] := poll.silent == Node

use Relay(is_ready = empty(poll.silent), given = 1, adds = 1) as a
stops when true
"""


@pytest.mark.slow
def test_members_of_a_sort_are_forgotten_with_symmetry_and_a_checkpoint(tmp_path: Path) -> None:
    lines = (VOTERS, relay("b", "a"), "invariant Small\n  b.result < 2")
    check = check_of(*lines, expect="holds\n  Node = 3")
    assert is_reducible(check)
    assert not plain_search(check, Limits(depth=6), checkpoint=tmp_path).complete
    outcome = plain_search(check, checkpoint=tmp_path)
    assert outcome.stats == plain_search(check, engine="reference").stats
    assert outcome["Small"].steps == 3 + 3 + 1


@pytest.mark.parametrize("claim", ["true", "b.result == 0"])
def test_a_line_that_claims_nothing_stays_exempt_from_vacuity_warnings(claim: str) -> None:
    model = check_of(*CHAIN, f"invariant Idle\n  b.result == 3 implies {claim}").model
    reduced = reduced_model(model)
    assert reduced is not None
    (invariant,) = reduced.properties
    assert isinstance(invariant, Invariant)
    assert is_switched_off(invariant.parts[0]) == (claim == "true")
