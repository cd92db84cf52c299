"""The hangs at a limit that fail a check, and what their results say."""

from __future__ import annotations

import pytest

from modelcheck.checking.hangs.traps.unrelated_actions import unrelated_actions
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.engines.reference.replay import replay
from modelcheck.explaining.explanations import for_readers
from tests.loading import load
from tests.searching import plain_search

from .designs import COUNT, attempt, design, finish, refusal, wedged

pytestmark = pytest.mark.slow


def result_of(text: str, engine: str = "reference") -> PropertyResult:
    """No loop is sought, since that would decide some of these designs too."""
    check = load(text)["c"]
    result = for_readers(plain_search(check, engine=engine, loops_of=()))["L"]
    assert result.trace is None or replay(check.model, result.trace) is None
    return result


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_trap_for_all_actions_blocks_the_goal_and_names_the_frozen_guard(engine: str) -> None:
    result = result_of(wedged(), engine)
    assert result.is_refuted and (result.verdict, result.steps) == (Verdict.BLOCKS, 1)
    assert result.trap.facts == ("s.wedged",) and result.trap.parameters == ("MAX",)
    assert [(g.action, g.text) for g in result.trap.disabled] == [("finish", "not s.wedged")]


def test_a_trap_for_the_fair_actions_is_a_livelock_and_names_what_could_help() -> None:
    result = result_of(wedged(COUNT + "action reset\n  s.wedged := false\n"))
    assert result.is_refuted and result.verdict is Verdict.LIVELOCKS
    assert result.trap.unfair == ("reset",)


def test_a_fault_that_would_help_need_not_happen() -> None:
    result = result_of(wedged(COUNT + "fault reboot at most 1\n  s.wedged := false\n"))
    assert result.is_refuted and result.verdict is Verdict.BLOCKS


@pytest.mark.parametrize(
    ("count", "state"),
    [
        (COUNT.replace("MAX", "2"), "n: 0..2 = 0"),
        (COUNT, "n: 0..MAX = 0"),
        (COUNT + "  s.log += s.n\n", "n: 0..2 = 0; log: seq of 0..2 up to 2 = []"),
        (COUNT + "  s.seen[s.n + 1] := true\n", "n: int = 0; seen: map 1..MAX to bool = false"),
    ],
    ids=["a literal bound", "an open bound", "a log", "a map"],
)
def test_a_type_that_the_source_outgrows_does_not_prevent_the_proof(count: str, state: str) -> None:
    assert attempt(wedged(count, state)).trap.facts == ("s.wedged",)


def test_an_undefined_case_that_a_quantifier_never_reaches_is_no_error() -> None:
    text = wedged().replace("when s.n >= 1", "when (exists i in 1..MAX: [true][i]) and s.n >= 1")
    assert attempt(text).trap.facts == ("s.wedged",)


def test_a_parameter_that_a_limit_names_only_in_a_type_stays_closed() -> None:
    """A further attempt would have a flag about which no fact is known."""
    actions = (
        "let has_room(a: Attempt) = s.n + a < MAX\n"
        + COUNT.replace("s.n < MAX", "has_room(0)")
        + finish("s.n >= 1 and s.runs[a]", "fair action finish(a in Attempt)")
        + "fault crash(a in Attempt)\n  s.runs[a] := false\n"
    )
    head = "param MAX: int = 2\nparam RESTARTS: int = 1\ntype Attempt = 0..RESTARTS"
    text = design(actions, state="n: int = 0; runs: map Attempt to bool = true", head=head)
    assert attempt(text).trap.parameters == ("MAX",)


def test_an_ordinary_blocked_goal_names_its_frozen_guards_too() -> None:
    result = result_of(wedged(COUNT.replace("limit", "when")))
    assert not result.is_beyond_limits
    assert [(g.action, g.text) for g in result.trap.disabled] == [("finish", "not s.wedged")]


# --- further hangs -------------------------------------------------------------------

# One timeout uses up the retries. The bug takes two steps: a stall, and then a wedge.
RETRY = """\
fair action retry
  when not s.sent
  limit s.tries < TRIES
  s.tries += 1
  s.sent  := true
fault time_out at most 1
  when s.sent
  s.sent := false
fault stall
  when s.n >= 2
  s.stalled := true
fault wedge
  when s.stalled
  s.wedged := true
"""


def with_retries(condition: str) -> str:
    return design(
        COUNT + RETRY + finish(condition),
        state="n: int = 0; tries: int = 1; sent: bool = true; stalled: bool = false; "
        "wedged: bool = false",
        head="param MAX: int = 2\nparam TRIES: int = 1",
    )


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_shorter_hang_that_uses_up_another_limit_hides_no_trap(engine: str) -> None:
    text = with_retries("s.n >= 1 and s.sent and not s.wedged")
    assert "may reach the goal" in refusal(text)
    result = result_of(text, engine)
    assert result.is_refuted and result.trap.facts == ("s.wedged",) and not result.shortest


def test_a_further_hang_needs_a_trap_too() -> None:
    result = result_of(with_retries("s.n >= 1 and s.sent and (not s.wedged or s.n >= 3)"))
    assert result.at_limit.no_trap is not None


# --- unrelated actions ---------------------------------------------------------------

# The goal stays within reach of a fair action, so this hang is no trap.
FLICKER = "fair action flicker\n  s.up := not s.up\n" + finish("s.up")
BESIDE = "n: int = 0; up: bool = false; alarm: bool = false"
WATCH = "fair action watch\n  when s.n >= 3\n  s.alarm := true\n"


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_the_limit_of_an_unrelated_action_excuses_no_livelock(engine: str) -> None:
    result = result_of(design(COUNT + WATCH + FLICKER, state=BESIDE), engine)
    assert result.is_refuted and result.verdict is Verdict.LIVELOCKS and result.trace.loops


@pytest.mark.parametrize(
    "more",
    [
        pytest.param(finish("s.n >= 3", "fair action help"), id="a helper reads the counter"),
        pytest.param(WATCH + finish("s.alarm", "fair action help"), id="through a third action"),
        pytest.param(
            "fair action help\n  s.n := 0\n  s.done := s.up\n", id="it writes the counter"
        ),
        pytest.param("fault help\n  s.up := s.n >= 3\n", id="a fault without a budget reads it"),
    ],
)
def test_an_action_that_can_affect_the_goal_is_related(more: str) -> None:
    assert not unrelated_actions(load(design(COUNT + FLICKER + more, state=BESIDE))["c"].model, "L")


def test_a_refinement_may_stand_beside_a_hang_at_two_limits(tmp_path) -> None:
    spec = "protocol Spec\nstate\n  w\n    done: bool = false\naction end\n  w.done := true\n"
    (tmp_path / "spec.model").write_text(spec, "utf-8")
    retry = "fair action retry\n  limit s.tries < MAX\n  s.tries += 1\n"
    text = design(
        f"{COUNT}{retry}{finish('s.tries >= 3')}refines Spec with (w.done = s.done)\n",
        state="n: int = 0; tries: int = 0",
        head='import "./spec.model" (Spec)\nparam MAX: int = 2',
    )
    outcome = plain_search(load(text, str(tmp_path / "m.model"))["c"], loops_of=())
    assert not outcome["L"].is_refuted and outcome["Spec"].verdict is Verdict.HOLDS


def test_an_action_that_shares_the_fairness_of_a_helper_is_related() -> None:
    actions = COUNT.removeprefix("fair ") + finish("true", "action finish")
    assert not unrelated_actions(
        load(design(f"{actions}fair one of tick, finish\n"))["c"].model, "L"
    )


def test_a_constraint_may_tie_an_unrelated_action_to_the_goal() -> None:
    text = design(COUNT + FLICKER, state=BESIDE, check="constraint s.n <= 2")
    assert not result_of(text).is_refuted
