"""Each condition of the proof rejects a claim that meets all the others.

The claims are written here, because the search rarely proposes a false one.
"""

from textwrap import dedent

import pytest
from attrs import evolve

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.goals import goals_of
from modelcheck.checking.hangs.loops.guesses import extrapolated
from modelcheck.checking.hangs.loops.proof.collections import Log, Many, Stream
from modelcheck.checking.hangs.loops.proof.induction import Claim, prove
from modelcheck.checking.hangs.loops.proof.numbers import NotProved, affine, spanning
from modelcheck.checking.hangs.loops.proof.symbolic import SymbolicSemantics
from modelcheck.core.results.trace import Trace
from tests.loading import load

K = affine(0, 1)

DESIGN = """
protocol P
state
  g
    n: int = 0
    on: bool = false
    done: bool = false
    {state}
action bump
  {guard}
  limit g.n < 2
  g.n += 1
  {update}
action flip
  g.on := not g.on
{more}
liveness L
  {goal}
check c
  expect holds
"""


def design_of(more="", goal="eventually g.done", state="", guard="", update=""):
    text = DESIGN.format(more=dedent(more), goal=goal, state=state, guard=guard, update=update)
    return Design(load(text)["c"], "L")


def claim_of(design, stem="", round_="bump"):
    """Claim that these actions repeat, and that the first two rounds show how the numbers move."""
    stem, round_ = stem.split(), round_.split()
    first, _ = next(design.semantics.initial_states())
    states, steps = [first], []
    for name in stem + 2 * round_:
        *_, instance = design.semantics.steps_of(name, states[-1])
        states.append(instance.after)
        steps.append(instance.step)
    start, end = len(stem), len(stem) + len(round_)
    moved = tuple(
        evolve(step, arguments=extrapolated(step.arguments, later.arguments))
        for step, later in zip(steps[start:end], steps[end:], strict=True)
    )
    run = Trace(tuple(states[: start + 1]), tuple(steps[:start]))
    (goal,) = goals_of(design)[0].goals
    return Claim(design.searched, goal, run, extrapolated(states[start], states[end]), moved)


def objection_to(design, claim):
    try:
        prove(SymbolicSemantics(design.model), claim)
    except NotProved as reason:
        return str(reason)
    return None


def objection(stem="", round_="bump", **parts):
    design = design_of(**parts)
    return objection_to(design, claim_of(design, stem, round_))


def test_a_counter_rises_for_ever():
    assert objection() is None


# --- the run ---


def test_the_run_must_start_in_an_initial_state():
    design = design_of()
    run = Trace(((5, False, False),), ())
    claim = claim_of(design)._replace(run=run, state=(K + 5, False, False))
    assert objection_to(design, claim) == "the run does not start in an initial state"


def test_the_run_must_have_the_states_that_its_steps_give():
    design = design_of()
    claim = claim_of(design, "bump")
    run = evolve(claim.run, states=(claim.run.states[0], (5, False, False)))
    claim = claim._replace(run=run, state=(K + 5, False, False))
    assert objection_to(design, claim) == "the run has other states"


def test_the_rounds_must_start_where_the_run_ends():
    design = design_of()
    claim = claim_of(design)._replace(state=(K + 5, False, False))
    assert objection_to(design, claim) == "the run does not end where the first round starts"


# --- every round is like the first ---


@pytest.mark.parametrize("guard", ["g.n < 1000", "g.n != 1000", "2 * g.n <= 1000 + g.n"])
def test_a_guard_must_hold_in_every_round(guard):
    assert objection(guard=f"when {guard}") == "a comparison changes in a later round"


def test_a_remainder_must_be_the_same_in_every_round():
    assert objection(guard="when g.n mod 7 < 5") == "a remainder changes in a later round"


def test_a_number_that_steps_over_a_value_never_has_it():
    assert objection(round_="bump bump", goal="eventually 2 * g.n == 1001") is None


def test_a_product_of_two_moving_numbers_is_not_followed():
    assert "is used as a plain one" in objection(guard="when g.n * g.n < 1000")


def test_a_step_must_be_enabled():
    design = design_of("action stuck\n  when g.on\n  g.n += 1")
    steps = claim_of(design, "flip", "stuck").steps
    claim = claim_of(design)._replace(steps=steps)
    assert objection_to(design, claim) == "a step cannot be taken"


def test_a_round_must_lead_to_the_state_of_the_next():
    # The first round adds 1 to `m`, but the second adds 2.
    parts = {"state": "m: int = 0", "update": "g.m += g.n + 1"}
    assert objection(**parts) == "a later round ends elsewhere"


def test_each_number_of_the_state_must_be_exact():
    # Python would take the two numbers for equal, since they are one object.
    design = design_of(state="m: int = 0", guard="when [g.n] == [g.m]")
    number = spanning(0, K)
    claim = claim_of(design_of(state="m: int = 0"))._replace(state=(number, False, False, number))
    assert objection_to(design, claim) is not None


def test_a_round_cannot_use_up_the_budget_of_a_fault():
    assert objection(round_="crash", more="fault crash\n  g.n += 1") is None
    assert objection(round_="crash", more="fault crash at most 50\n  g.n += 1") is not None


def test_every_round_must_stay_within_the_constraint():
    assert objection(round_="flip flip", more="constraint g.n < 9") is None
    assert (
        objection(round_="flip flip", more="constraint not g.on") == "the run leaves the constraint"
    )


# --- the goal ---


def test_the_goal_must_be_pending():
    assert objection("flip flip", goal="g.on ~> g.done") is None
    assert objection(goal="g.on ~> g.done") == "the goal is not pending"


def test_a_goal_that_the_stem_has_met_is_not_pending():
    assert objection("flip flip", goal="always eventually g.on") is None
    assert objection("flip flip", goal="eventually g.on") == "the goal is not pending"


def test_the_goal_must_be_missed_in_each_state_of_the_round():
    found = objection(round_="flip bump flip", goal="always eventually g.on")
    assert found == "a later round reaches the goal"


def test_the_goal_must_be_missed_in_every_round():
    assert objection(goal="eventually g.n == 1000") == "a comparison changes in a later round"


def test_a_goal_that_must_stay_is_missed_if_it_is_false_once_in_each_round():
    goal = "eventually always not g.on"
    assert objection(round_="flip bump flip", goal=goal) is None
    assert objection(goal=goal) == "a later round reaches the goal"


def test_the_goal_must_be_defined():
    assert objection(state="q: seq of int = []", goal="eventually first(g.q) > 0") is not None


# --- fairness ---

UNFAIR = "the loop is unfair"
FINISH = "{} action finish\n  when g.on\n  g.done := true"


def test_a_weakly_fair_action_must_be_disabled_at_some_point_of_the_round():
    assert objection("flip", "flip bump flip", more=FINISH.format("fair")) is None
    assert objection("flip", more=FINISH.format("fair")) == UNFAIR


def test_a_strongly_fair_action_must_be_disabled_throughout():
    assert objection(more=FINISH.format("strongly fair")) is None
    assert objection("", "flip bump flip", more=FINISH.format("strongly fair")) == UNFAIR


def test_a_run_can_stay_in_a_state_only_if_no_fair_action_is_enabled():
    assert objection("", "", more=FINISH.format("fair")) is None
    assert objection("flip", "", more=FINISH.format("fair")) == UNFAIR


def test_each_instance_of_a_fair_action_must_be_taken():
    beat = "fair {} action beat(a in bool, b in {{true}})\n  g.n += 1"
    assert objection(round_="beat", more=beat.format("per b")) is None
    assert objection(round_="beat", more=beat.format("")) == UNFAIR


def test_a_step_that_changes_nothing_does_not_serve_a_fair_action():
    more = "fair per b action choose(a in bool, b in {true})\n  g.done := not a"
    assert objection(round_="choose bump", more=more) == UNFAIR


def test_a_fair_action_that_only_its_limit_has_disabled_is_enabled():
    more = "fair action finish\n  limit g.n < 1\n  g.done := true"
    assert objection("bump", more=more) == UNFAIR


def test_a_fair_action_must_not_have_a_runtime_error():
    more = "fair action finish\n  g.done := first(g.q) > 0"
    assert objection(state="q: seq of int = []", more=more) == "a fair action has a runtime error"


def test_a_step_that_changes_only_the_history_is_enabled():
    more = """
        object Register(Value: type, first: Value)
          state
            value: Value = first
          operation read(): Value
            returns value
        fair action ask(c in bool)
          call cell.read() by c
        linearizable cell: Register(Value = bool, first = false)
    """
    design = design_of(more)
    assert design.searched.history is not None
    assert objection_to(design, claim_of(design)) == UNFAIR


def test_an_instance_for_the_newest_number_is_not_starved():
    assert objection(more="fair action finish(m in {g.n})\n  g.done := true") is None


def test_a_fair_step_may_have_a_moving_argument():
    assert objection(round_="go", more="fair action go(m in {g.n})\n  g.n += 1") is None


# --- growing collections ---

SET = {"state": "sent: set of int = {}", "update": "g.sent += g.n"}
OLD = spanning(0, K + 2)


def objection_to_set(listed=(K + 3,), patterns=(OLD,), **parts):
    """Claim that the set has `listed` and the numbers that match `patterns`, after four steps."""
    design = design_of(**SET | parts)
    first, _ = next(design.semantics.initial_states())
    states, steps = [first], []
    for _ in range(4):
        (instance,) = design.semantics.steps_of("bump", states[-1])
        states.append(instance.after)
        steps.append(instance.step)
    (goal,) = goals_of(design)[0].goals
    state = (K + 4, False, False, Many(listed, patterns))
    run = Trace(tuple(states), tuple(steps))
    return objection_to(design, Claim(design.searched, goal, run, state, (steps[0],)))


def test_a_set_grows_for_ever():
    assert objection_to_set(guard="when forall m in g.sent: m < g.n") is None


def test_each_old_element_must_match_a_pattern():
    assert "does not end where" in objection_to_set(patterns=(spanning(1, K + 2),))
    assert objection_to_set(patterns=(spanning(0, 2),)) == "a later round ends elsewhere"


def test_each_pattern_must_match_an_element():
    assert "does not end where" in objection_to_set(patterns=(OLD, spanning(-9, -5)))


def test_each_listed_element_must_be_there():
    assert "does not end where" in objection_to_set(listed=(K + 3, -1))


@pytest.mark.parametrize(
    "guard",
    [
        "size(g.sent) < 1000",
        "(count m in g.sent: m >= 0) < 1000",
        "(sum m in g.sent where m < g.n - 1: 1) < 1000",
        "g.n < 4 or g.n - 3 not in g.sent",
        "forall m in g.sent: m != 1000 or m == g.n - 1",
        "size({m | m in g.sent where m >= 0}) < 1000",
    ],
)
def test_a_guard_must_hold_for_the_unlisted_elements_too(guard):
    assert objection_to_set(guard=f"when {guard}") is not None


def test_two_unlisted_elements_need_not_be_equal():
    guard = "when g.n < 4 or forall a in g.sent, b in g.sent: g.n - 1 in {a, b} or [a] == [b]"
    assert objection_to_set(guard=guard) is not None


def test_a_step_cannot_remove_an_unlisted_element():
    assert objection_to_set(update="g.sent += g.n\n  if g.n > 3\n    g.sent -= 1") is not None


def test_an_instance_for_an_old_element_is_starved():
    more = "fair action finish(m in g.sent)\n  when m < g.n - 1\n  g.done := true"
    assert objection_to_set(more=more) == UNFAIR


def objection_to_log(stream, start=0, **parts):
    design = design_of(state="log: seq of int = []", **parts)

    first, _ = next(design.semantics.initial_states())
    (instance,) = design.semantics.steps_of("bump", first)
    (goal,) = goals_of(design)[0].goals
    run = Trace((first, instance.after), (instance.step,))
    state = (K + 1, False, False, Log((), stream, start, start + K + 1, ()))
    return objection_to(design, Claim(design.searched, goal, run, state, run.steps))


def test_the_items_of_a_log_must_be_those_of_its_stream():
    update = "g.log += g.n"
    assert objection_to_log(Stream((0,), (1,)), update=update) is None
    assert objection_to_log(Stream((0,), (2,)), update=update) == "a later round ends elsewhere"
    assert "does not end where" in objection_to_log(Stream((1,), (1,)), update=update)


def test_a_queue_must_lose_its_first_items_as_claimed():
    update = "g.log += max(0, 2 * g.n - 1)"
    assert objection_to_log(Stream((0,), (1,)), K, update=update) == "a later round ends elsewhere"


def test_a_log_must_grow_as_claimed():
    found = objection_to_log(Stream((0,), (0,)), update="if g.n == 0\n    g.log += 0")
    assert found == "a later round ends elsewhere"
