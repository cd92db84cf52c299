"""Each condition in `hangs/traps` has a design that would get a trap without it."""

from __future__ import annotations

from pathlib import Path

import pytest
import z3
from attrs import evolve

from modelcheck.checking.hangs.traps import find
from modelcheck.checking.hangs.traps.find import FoundTrap, NoTrap, find_trap
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.core.results.trace import Trace
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.no_answer import Unsolved
from modelcheck.support.deadline import Deadline
from tests.loading import load
from tests.searching import search_without_proofs

from .designs import COUNT, attempt, design, finish, refusal, wedged

pytestmark = pytest.mark.slow

THIRD = finish("s.n >= 3")
APPEND = "fair action tick\n  limit len(s.log) < 2\n  s.log += true\n"
PICK = finish("k == 3 and s.n >= k", "fair action finish(k in 0..{})")
DERIVED = "param BASE: int = 1\nparam MAX: int = BASE + 1"

ENDED_BY_A_HIGHER_LIMIT = {
    "the limit is removed": design(COUNT + THIRD),
    "a domain reads the parameter": design(COUNT + PICK.format("MAX")),
    "a guard reads the parameter": design(COUNT + finish("s.n >= 3 and s.n <= MAX")),
    "the limit reads it through a let": design(
        "fair action tick\n  let room = MAX - s.n\n  limit room > 0\n  s.n += 1\n"
        + PICK.format("MAX")
    ),
    "the limit reads it through a function": design(
        "let has_room(n: int) = n < MAX\n"
        + COUNT.replace("s.n < MAX", "has_room(s.n)")
        + PICK.format("BASE + 1"),
        head=DERIVED,
    ),
    "the limit reads it through a domain": design(
        COUNT.replace("s.n < MAX", "exists i in Id: i > s.n") + PICK.format("MAX"),
        head="param MAX: int = 2\ntype Id = 0..MAX",
    ),
    "the parameter is computed from another": design(COUNT + PICK.format("BASE + 1"), head=DERIVED),
    "the parameter has a range": design(COUNT + PICK.format("MAX"), head="param MAX: 1..2 = 2"),
    "an axiom bounds the parameter": design(
        COUNT + PICK.format("MAX"), head="param MAX: int = 2\naxiom Small\n  MAX <= 2"
    ),
    "a later limit has its own parameter": design(
        COUNT
        + "fair action climb\n  when s.n >= 3\n  limit s.m < TOP\n  s.m += 1\n"
        + finish("k == 3 and s.m >= k", "fair action finish(k in 0..TOP)"),
        state="n: int = 0; m: int = 0",
        head="param MAX: int = 2\nparam TOP: int = 2",
    ),
    "a range has a literal bound": design(COUNT + THIRD, state="n: 0..2 = 0"),
    "a range has a literal lower bound": design(
        "fair action tick\n  limit s.n > -2\n  s.n -= 1\n" + finish("s.n <= -3"),
        state="n: -2..0 = 0",
    ),
    "a sequence has a literal capacity": design(
        APPEND + finish("len(s.log) >= 3"), state="log: seq of bool up to 2 = []"
    ),
    "a copy has a literal bound": design(
        COUNT + "fair action copy\n  s.m := s.n\n" + finish("s.m >= 3"),
        state="n: int = 0; m: 0..2 = 0",
    ),
    "a bound has another parameter": design(
        COUNT + THIRD, state="n: 0..TOP = 0", head="param MAX: int = 2\nparam TOP: int = 2"
    ),
    "a bound falls as the limit rises": design(COUNT + THIRD, state="n: 0..4 - MAX = 0"),
    "the limit prevents a runtime error": design(
        "fair action read\n  limit s.n < 2\n  s.n += 1\n  s.done := [false, false][s.n + 1]\n"
    ),
    "a quantifier is settled before its undefined case": design(
        COUNT + finish("s.n >= 3 and (exists i in 1..MAX: [true][i])")
    ),
    "an unfair action could not make `always possible` fail": design(
        COUNT + finish("s.n >= 3", "action finish"), goal="always possible L\n  s.done"
    ),
}


@pytest.mark.parametrize("case", ENDED_BY_A_HIGHER_LIMIT)
def test_a_hang_that_a_higher_limit_may_end_has_no_trap(case: str) -> None:
    assert isinstance(attempt(ENDED_BY_A_HIGHER_LIMIT[case]), NoTrap)


@pytest.mark.parametrize(
    "is_complete",
    ["s.m == MAX", "forall i in 1..MAX: i <= s.m", "forall i in Id: i <= s.m", "has_all"],
)
@pytest.mark.parametrize("reader", ["goal", "guard"])
def test_a_type_must_not_keep_a_lagging_copy_from_the_parameter(
    reader: str, is_complete: str
) -> None:
    """At every limit the copy ends one short, but a source that goes on lets it get there."""
    lag = "let has_all = s.m >= MAX\nfair action copy\n  when s.m + 1 < s.n\n  s.m += 1\n"
    text = design(
        COUNT + lag + (finish(is_complete) if reader == "guard" else ""),
        state="n: Id = 0; m: Id = 0",
        head="param MAX: int = 2\ntype Id = 0..MAX",
        goal=f"liveness L\n  eventually {is_complete if reader == 'goal' else 's.done'}",
    )
    assert isinstance(attempt(text), NoTrap)


def test_a_goal_that_reads_the_parameter_can_have_a_trap() -> None:
    copy = "fair action copy\n  when s.m < s.n and s.m < 1\n  s.m += 1\n"
    goal = "liveness L\n  eventually s.m == MAX"
    text = design(COUNT + copy, state="n: 0..MAX = 0; m: 0..MAX = 0", goal=goal)
    assert isinstance(attempt(text), FoundTrap)


def test_the_goal_must_be_false_for_every_value_of_the_parameter() -> None:
    text = wedged(goal="liveness L\n  eventually s.done or MAX > 2")
    assert "the goal may be true at the end of the run" in refusal(text)


def test_a_limit_must_relax_as_its_parameter_rises() -> None:
    text = wedged(COUNT.replace("MAX", "4 - MAX"))
    assert refusal(text) == "a higher `MAX` may make the limit of `tick` stricter"


def test_a_constant_of_a_module_that_the_design_reads_too_cannot_be_opened() -> None:
    module = """\
template Source(TOP: int)
  state
    source
      n: int = 0
  let is_past_two = source.n >= 3 and source.n <= TOP
  fair action tick
    limit source.n < TOP
    source.n += 1
use Source(TOP = 2) as input
"""
    assert "read `TOP`" in refusal(design(module + finish("input.is_past_two")))


def test_a_check_with_a_constraint_has_no_trap() -> None:
    assert "`constraint`" in refusal(wedged(check="constraint s.n <= 2"))


def test_a_refinement_has_no_trap(tmp_path: Path) -> None:
    """Its goal is about the abstract states, and the solver is given the concrete ones."""
    spec = "protocol Ends\nstate\n  job\n    done: bool = false\n"
    spec += "fair action end\n  job.done := true\nliveness Done\n  eventually job.done\n"
    (tmp_path / "ends.model").write_text(spec, "utf-8")
    text = wedged(
        head='import "./ends.model" (Ends)\nparam MAX: int = 2',
        goal="refines Ends with (job.done = s.done) and its liveness",
    )
    outcome = search_without_proofs(load(text, str(tmp_path / "design.model"))["c"])
    assert outcome["Ends"].at_limit is not None
    assert "only a `liveness`" in find_trap(outcome, outcome["Ends"], Deadline()).reason


def test_a_construct_that_the_solver_lacks_leaves_no_trap() -> None:
    gather = "fair action gather\n  when empty(s.log)\n  for i in 1..s.n\n    s.log += true\n"
    actions = COUNT + gather + finish("len(s.log) > 9")
    text = design(actions, state="n: int = 0; log: seq of bool = []")
    assert "over an unbounded number of values" in refusal(text)


# --- the run -------------------------------------------------------------------------


def test_the_run_must_replay() -> None:
    outcome = search_without_proofs(load(wedged())["c"])
    states, steps = outcome["L"].trace.states, outcome["L"].trace.steps
    assert isinstance(find_trap(outcome, outcome["L"], Deadline()), FoundTrap)
    wrong = evolve(outcome["L"], trace=Trace((states[-1],) * len(states), steps))
    assert "no run of the model" in find_trap(outcome, wrong, Deadline()).reason


@pytest.mark.parametrize(
    "line", ["s.n > 5 ~> s.done", "eventually s.done or not s.wedged and s.n == 0"]
)
def test_the_goal_must_be_pending_at_the_end_of_the_run(line: str) -> None:
    hang = search_without_proofs(load(wedged())["c"])["L"]
    other = search_without_proofs(load(wedged(goal=f"liveness L\n  {line}"))["c"])
    actions = {action.name: action for action in other.check.model.actions}
    steps = tuple(evolve(step, action=actions[step.action.name]) for step in hang.trace.steps)
    claimed = evolve(hang, trace=evolve(hang.trace, steps=steps), part=None)
    assert "not pending" in find_trap(other, claimed, Deadline()).reason


def test_the_searched_model_must_be_that_of_the_file() -> None:
    """The open model is built from the file, which knows nothing of a variant's changes."""
    text = wedged(state="n: 0..MAX = 0")
    variant = load(text.replace(" and not s.wedged", " and (not s.wedged or s.n >= 3)"))["c"]
    outcome = search_without_proofs(evolve(load(text)["c"], model=variant.model))
    assert "not that of the file" in find_trap(outcome, outcome["L"], Deadline()).reason


def test_the_point_of_no_return_is_not_one_that_a_higher_limit_would_move() -> None:
    """The goal is out of reach from the start, but only `wedge` puts it beyond every limit."""
    wedge = "fair action wedge\n  when s.n >= 2\n  s.wedged := true\n"
    actions = COUNT + wedge + finish("s.n >= 3 and not s.wedged")
    found = attempt(design(actions, state="n: int = 0; wedged: bool = false"))
    assert [step.action.name for step in found.trace.steps[: found.since]][-1:] == ["wedge"]


# --- the solver ----------------------------------------------------------------------


def test_a_query_without_an_answer_proves_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Incremental, "check", lambda *_: z3.unknown)
    monkeypatch.setattr(Incremental, "values", lambda _: {})
    assert isinstance(attempt(wedged()), NoTrap)


def test_a_stalled_solver_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    def stall(solver: Incremental, *_: object) -> object:
        solver.has_stalled, solver.reason = True, Cutoff.STALLED
        return z3.unknown

    monkeypatch.setattr(Incremental, "check", stall)
    assert refusal(wedged()) == Cutoff.STALLED


@pytest.mark.parametrize(
    ("budget", "work", "reason"),
    [("_SOLVER_WORK", 5000, Unsolved.OUT_OF_WORK), ("_OWN_WORK", 1, "the model is too large")],
)
def test_a_budget_of_work_ends_the_attempt(
    budget: str, work: int, reason: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(find, budget, work)
    assert refusal(wedged()) == reason
