"""Liveness by rank: each clause of the rule and of fairness, from both sides."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import z3

from modelcheck import describe
from modelcheck.core.model.rank import RankObligation
from modelcheck.core.results.proof import ProofResult, ProofVerdict, Reach
from modelcheck.core.results.proof_runs import run_of
from modelcheck.core.results.query_subject import RankCondition
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.rank.prover import Prover
from modelcheck.engines.solver.task import Task
from modelcheck.frontends.lsp.completion import complete
from modelcheck.frontends.lsp.rename import rename
from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.loading import loader
from modelcheck.language.parse.formatter import format_text
from modelcheck.language.resolve.proof import open_proof
from modelcheck.language.resolve.proof_model import elaborate_proof
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import json_output as proof_json
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source
from tests.differential.solver.cross_check import Agreement, Disagreement, cross_check
from tests.fuzz.ranked import drawn, holds, judged, proved
from tests.loading import load
from tests.rendering import proof_problems
from tests.searching import plain_search
from tests.seeds import NewSeeds

EXAMPLES = Path(__file__).resolve().parents[4] / "docs" / "examples"
RAISED_BY = {
    "ring_termination": "probe",
    "ticket_lock": "draw",
    "stop_and_wait": "receive",
    "lease_queue": "grant",
}

BOX = """\
protocol Box
param MAX: int
sort Node
state
  box
    x: 0..MAX = MAX
    on: bool = true
{more}
{actions}
liveness Live
  {claim}
proof Any
  for any Node, MAX
  Live by rank {rank}
"""
DOWN = "fair action down\n  when box.x > 0\n  box.x -= 1\n"
GATED = DOWN.replace("box.x > 0", "box.x > 0 and box.on")
OTHERWISE = GATED.replace("down", "other").replace("box.on", "not box.on")
FLIP = "action flip\n  box.on := not box.on\n"
UP = "fault up{}\n  box.x := MAX\n"
CHOICE = "action down(b in bool)\n  when box.x > 0\n  if b\n    box.x -= 1\n  else\n    {}\n"
GHOST = "    ghost noted: bool = false"
NOTE = "fair action note\n  box.noted := true\n"
TODO = "    todo: set of Node = Node"
QUEUE = "    queue: seq of Node up to MAX = []"
DRAIN = "fair action take(n in box.todo)\n  box.todo -= n\n"
DRAINED = "eventually empty(box.todo)"
EACH = "  each Node\n    k: 0..1 = 0\n    log: seq of bool up to 1 = []"
NONE_LOGGED = "(exists n in Node: n.log[1])"


def box(actions: str, rank: str = "box.x", claim: str = "", more: str = "") -> str:
    claim = claim or "always eventually box.x == 0"
    return BOX.format(actions=actions, rank=rank, claim=claim, more=more)


def came(result: ProofResult) -> str:
    """The verdict, or the condition that fails."""
    met = result.goal_results[-1].counterexample
    if met is not None and (run := run_of(met)) is not None:
        assert replay(met.model, run) is None
    assert describe(result) and json.dumps(proof_json.record(result))
    return (
        met.failed_condition.condition.kind
        if met and met.failed_condition
        else result.goal_results[-1].verdict.value
    )


FAIRNESS = {
    "fair": (box(DOWN), "proved"),
    "not fair": (box(DOWN.removeprefix("fair ")), "violated"),
    "weak, and disabled now and then": (box(GATED + "fair " + FLIP), "violated"),
    "strong, and disabled now and then": (
        box("strongly " + GATED + "fair " + FLIP, "(box.x, not box.on)"),
        "proved",
    ),
    "strong, and never enabled again": (box("strongly " + GATED + FLIP), "violated"),
    "strong, and in vain every other time": (
        box(
            "strongly fair action down\n  box.on := not box.on\n"
            "  if box.on and box.x > 0\n    box.x -= 1\nfair " + FLIP,
            "(box.x, not box.on)",
        ),
        "violated",
    ),
    "for each choice": (box("fair " + CHOICE.format("box.on := not box.on")), "proved"),
    "for some choice": (
        box(CHOICE.format("box.on := not box.on") + "fair one of down"),
        "violated",
    ),
    "another choice changes nothing": (
        box(CHOICE.format("box.on := box.on") + "fair one of down"),
        "proved",
    ),
    "shared with a step that is no help": (
        box(DOWN.removeprefix("fair ") + FLIP + "fair one of down, flip"),
        "violated",
    ),
    "each choice is enabled only now and then": (
        box("fair action down(b in bool)\n  when b == box.on\n  box.x := 0\n" + FLIP),
        "violated",
    ),
    "some choice is always enabled": (
        box(
            "fair per n action down(n in Node, b in bool)\n  when b == box.on\n  box.x := 0\n"
            + FLIP
        ),
        "proved",
    ),
    "one unreliable helper does no harm": (box(DOWN + GATED.replace("down", "d") + FLIP), "proved"),
    "a majority for one choice, and not for another": (
        box(
            "action vote(n in Node)\n  box.on := not box.on\n  if majority(n.heard)\n"
            "    box.x := 0\nfair one of vote",
            claim="(exists n in Node: majority(n.heard)) ~> box.x == 0",
            more="  each Node\n    heard: set of Node in subset of Node",
        ),
        "violated",
    ),
    "a limit": (box(DOWN.replace("  box.x -=", "  limit box.x < 2\n  box.x -=")), "proved"),
    "a fair step that changes only a ghost is not forced": (
        box(NOTE, "not box.noted", "eventually box.noted", GHOST),
        "violated",
    ),
    "a ghost may be part of the rank if another action helps": (
        box(NOTE + DOWN, "(not box.noted, box.x)", "eventually box.x == 0", GHOST),
        "proved",
    ),
    "a fair step that changes a ghost and more is forced": (
        box(NOTE + "  box.on := not box.on\n", "not box.noted", "eventually box.noted", GHOST),
        "proved",
    ),
    "a step that changes only a ghost does not take a fair action": (
        box(CHOICE.format("box.noted := not box.noted") + "fair one of down", more=GHOST),
        "proved",
    ),
    "a step that changes only a proof variable does not take one either": (
        box(
            CHOICE.format("box.noted := not box.noted") + "fair one of down",
            more=GHOST.replace("ghost", "proof"),
        ),
        "proved",
    ),
    "a bounded fault": (box(DOWN + UP.format(" at most 2")), "proved"),
    "a fault with a budget of any size": (box(DOWN + UP.format(" at most MAX")), "proved"),
    "a budget of any size, and a fault without one": (
        box(DOWN + UP.format(" at most MAX") + UP.format("").replace("up", "again")),
        "violated",
    ),
    "a lemma holds after any number of faults within a budget of any size": (
        box(
            GATED + "lemma On\n  box.on\nfault off at most MAX\n"
            "  box.noted := true\n  box.on := not box.noted\n",
            "box.x using On",
            more="    noted: bool = false",
        ),
        "violated",
    ),
    "a guessed argument must satisfy the guard": (
        box(
            "type Level = 0..MAX\naction down(k in Level)\n  when k > box.x\n  box.x := 0\n"
            "fair one of down"
        ),
        "violated",
    ),
    "a fault without a bound": (box(DOWN + UP.format("")), "violated"),
    "a variable that is called like the count of a fault": (
        box(
            GATED + "action arm\n  faults.off := 1\nlemma On\n  box.on\n"
            "fault off at most 1\n  when faults.off == 1\n  box.on := false\n",
            "box.x using On",
            more="  faults\n    off: 0..1 = 0",
        ),
        "violated",
    ),
    "a bounded fault that disables": (
        box(GATED + "fault off at most 1\n  box.on := false\n"),
        "violated",
    ),
}

CLAIMS = {
    "the premise lasts": (box(GATED, claim="box.on ~> box.x == 0"), "proved"),
    "the premise ends": (box(DOWN + FLIP, claim="box.on ~> box.x == 0"), "dropped"),
    "a bounded fault ends the premise": (
        box(GATED + "fault off at most 1\n  box.on := false\n", claim="box.on ~> box.x == 0"),
        "violated",
    ),
    "while": (box(DOWN + FLIP, "box.x while true", "box.on ~> box.x == 0"), "proved"),
    "while, too strong": (box(DOWN, "box.x while box.x < 2", "box.on ~> box.x == 0"), "uncovered"),
    "while, at first": (box(GATED, "box.x while box.on", "eventually box.x == 0"), "proved"),
    "while, not at first": (box(DOWN, "box.x while false", "eventually box.x == 0"), "uncovered"),
    "for good": (box(DOWN, claim="eventually always box.x == 0"), "proved"),
    "again and again": (box("fair " + FLIP, "0", "always eventually box.on"), "proved"),
    "not for good": (box("fair " + FLIP, "not box.on", "eventually always box.on"), "violated"),
    "every line": (box(DOWN, claim="eventually box.x == 0\n  eventually not box.on"), "violated"),
    "every choice": (box(DOWN, claim="forall i in 0..1: eventually box.x == i - 1"), "violated"),
    "the choices that count": (
        box(DOWN, claim="forall i in -1..MAX where i >= 0: eventually box.x <= i"),
        "proved",
    ),
    "a choice without a value": (
        box(DOWN, "0", "forall n in Node where n == (the m in GOOD: true): eventually box.x == 0")
        .replace("sort Node", "sort Node\nparam GOOD: set of Node")
        .replace("any Node", "any GOOD, Node"),
        "unknown",
    ),
    "a goal without a value": (
        box(DOWN, claim=f"eventually box.x == 0 or {NONE_LOGGED}", more=EACH),
        "undefined",
    ),
}

RANKS = {
    "a set": (box(DRAIN, "box.todo", DRAINED, TODO), "proved"),
    "a set that swaps": (
        box(
            "fair action swap(n in box.todo, m in Node)\n  when m not in box.todo\n"
            "  box.todo -= n\n  box.todo += m\n",
            "box.todo",
            "not empty(box.todo) and box.todo != Node ~> false",
            "    todo: set of Node in subset of Node",
        ),
        "violated",
    ),
    "a bag": (
        box(DRAIN, "box.todo", DRAINED, "    todo: bag of 0..2 up to 3 = [1, 1, 2]"),
        "proved",
    ),
    "a map": (
        box(
            "fair action down(n in Node)\n  when n.k > 0\n  n.k -= 1\n",
            "each n in Node: n.k",
            "eventually forall n in Node: n.k == 0",
            "  each Node\n    k: 0..MAX = MAX",
        ),
        "proved",
    ),
    "a length": (
        box(
            "fair action pop\n  when not empty(box.queue)\n  box.queue := rest(box.queue)\n"
            "action push(n in Node)\n  when empty(box.queue) and MAX > 0\n  box.queue += n\n",
            "len(box.queue)",
            "always eventually empty(box.queue)",
            QUEUE,
        ),
        "proved",
    ),
    "a tuple in a tuple": (box(DOWN, "((box.on, box.x), MAX - box.x)"), "proved"),
    "negative": (box(DOWN, "box.x - 2"), "negative"),
    "without a value": (box(DOWN, f"(box.x, {NONE_LOGGED})", more=EACH), "undefined"),
    "stands still": (box(DOWN, "1"), "stuck"),
    "rises": (box(DOWN, "MAX - box.x"), "raised"),
    "the helper changes": (
        box(GATED + OTHERWISE + "action off\n  box.on := false\n"),
        "disabled",
    ),
}

ZERO = "fair action zero{}\n  box.x := 0\n  {}\n"
FEW = "type Few = seq of bool up to 1\ntype Bits(of: set of 0..1)\n"
MANY = "    flags: seq of bool up to MAX + 1 = [true]\n    seen: set of 0..MAX = {0}"
BEYOND = "\n    box.seen += MAX + 1\n"
STEPS_THAT_FAIL = {
    "range": box("fair action down\n  box.x -= 2\n", claim="always eventually box.x <= 0"),
    "two writes": box(ZERO.format("", "if box.on\n    box.x := MAX")),
    "a guard under a quantifier": box(
        "fair action zero\n  when forall n in Node: n.log[1] or true\n  box.x := 0\n", more=EACH
    ),
    "a quantifier in a comprehension": box(
        ZERO.format("", "box.on := empty({b | b in bool where exists n in Node: n.log[1]})"),
        more=EACH,
    ),
    "a capacity over an open sort": box(
        ZERO.format("", "box.seen += Node"), more="    seen: set of Node up to 1 = {}"
    ),
    "an open capacity": box(
        ZERO.format("", "box.seen += {true, false}"), more="    seen: set of bool up to MAX = {}"
    ),
    "a full sequence": box(ZERO.format("(n in Node)", "box.queue := [n, n]"), more=QUEUE),
    "the one of several": box(ZERO.format("", "box.on := (the n in Node: true) in Node")),
    "range in a loop": box(ZERO.format("", "for n in Node\n    n.k += 2"), more=EACH),
    "two writes in a loop": box(
        ZERO.format("(m in Node)", "m.k := 0\n  for n in Node\n    n.k := 1"), more=EACH
    ),
    "a loop over few values that come from many": box(
        ZERO.format("", f"for i in Bits(box.seen intersect {{0}}).of{BEYOND}") + FEW, more=MANY
    ),
    "a loop over a short part of an open sequence": box(
        ZERO.format("", f"add(box.flags[1..1])\neffect add(few: Few)\n  for b in few{BEYOND}")
        + FEW,
        more=MANY,
    ),
}

CASES = FAIRNESS | CLAIMS | RANKS


@pytest.mark.ci_cases(11)
@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_a_small_system_comes_to_its_verdict(name: str) -> None:
    text, expected = CASES[name]
    assert came(proved(text)) == expected


@pytest.mark.slow
@pytest.mark.parametrize("name", STEPS_THAT_FAIL)
def test_no_proof_counts_on_a_step_that_fails(name: str) -> None:
    result = proved(STEPS_THAT_FAIL[name])
    assert result.verdict is result.runtime_errors.verdict is ProofVerdict.VIOLATED
    assert came(result) != "proved"


WITH_HISTORY = """\
protocol Job
import "register.model" (Register)
sort Client
type Bit = 0..1
state
  job
    done: bool = false
effect store(c: Client, v: Bit)
  call cell.write(v) by c
  return by c
action write(c in Client, v in Bit)
  {body}
action background_write(c in Client, v in Bit)
  store(c, v)
action finish
  job.done := true
fair one of write, finish
linearizable cell: Register(Value = Bit, first = 0)
liveness Done
  eventually job.done
proof AnySize
  for any Client
  Done by rank not job.done
check one
  Client = 1
  expect Done holds
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "holds"),
    [
        ("call cell.write(v) by c\n  return by c", False),
        ("store(c, v)", False),
        ("if not job.done\n    store(c, v)", False),
        ("job.done := job.done", True),
    ],
    ids=["markers", "in an effect", "in a branch", "no markers"],
)
def test_a_step_that_changes_only_the_history_takes_a_fair_action(body: str, holds: bool) -> None:
    """A run that repeats `write` is then fair, so `finish` need never happen."""
    file = load(WITH_HISTORY.format(body=body))
    assert bool(plain_search(file["one"])) == holds
    assert bool(decide(file)) == holds


def test_a_loop_that_cannot_fail_is_counted_on() -> None:
    assert came(proved(box(ZERO.format("", "for n in Node\n    n.k := 1"), more=EACH))) == "proved"


def test_a_rank_is_conditional_on_a_capacity_that_only_large_instances_exceed() -> None:
    text = box(ZERO.format("", "box.seen += Node"), more="    seen: set of Node up to 9 = {}")
    result = proved(text)
    assert came(result) == "conditional" and result.verdict is not ProofVerdict.PROVED


@pytest.mark.slow
def test_a_sum_over_an_open_sort_is_no_rank_if_the_step_leaves_it_alone() -> None:
    assert came(proved(box(DOWN, "(sum n in box.todo: 1)", more=TODO))) != "proved"


def test_a_rank_that_the_solver_does_not_support_leaves_a_true_property_unknown() -> None:
    rank = "(box.x, (fold b = false for i in box.many: not b))"
    result = proved(box(DOWN, rank, more="    many: set of 0..5000 up to 2 = {}"))
    assert came(result) == "unknown"
    assert "the solver does not support" in (result.goal_results[0].reason or "")


def test_a_condition_that_is_not_decided_quickly_gets_the_full_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    options = ProofOptions(suggest=False, self_check=False)

    def slow(query: Query, options: ProofOptions) -> Answer:
        has_time = options.effort is SolverEffort.ALL
        return ask(query, options) if has_time else Answer("unknown", 0.0, "timeout")

    monkeypatch.setattr("modelcheck.engines.solver.rank.prover.ask", slow)
    (result,) = decide(load(box(DOWN)), None, options)
    assert result.verdict is ProofVerdict.PROVED


@pytest.mark.slow
def test_the_solver_need_not_find_an_argument_that_is_only_compared_with_a_variable(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """In a model this small, quantifier instantiation would find `id`, so it is switched off."""

    def without_instantiation(query: Query, options: ProofOptions) -> Answer:
        if query.about != RankCondition(RankObligation("stuck")):
            return ask(query, options)
        solver = z3.SimpleSolver()
        solver.set(mbqi=False, ematching=False)
        solver.add(*query.assertions)
        is_proved = solver.check() == z3.unsat
        return Answer("unsat", 0.0) if is_proved else Answer("unknown", 0.0, "it gave up")

    monkeypatch.setattr("modelcheck.engines.solver.rank.prover.ask", without_instantiation)
    down = DOWN.replace("down", "down(id in Id)\n  when id >= box.next")
    text = box(f"type Id = 0..MAX\n{down}", more="    next: Id = 0")
    assert came(proved(text)) == "proved"


def test_a_runtime_error_that_the_proof_excludes_is_no_counterexample(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """`down` overflows only in states that `Sum` excludes, which the rank does not assume."""

    def undecided(query: Query, options: ProofOptions) -> Answer:
        if query.about == RankCondition(RankObligation("stuck")):
            return Answer("unknown", 0.0, "it gave up")
        return ask(query, options)

    monkeypatch.setattr("modelcheck.engines.solver.rank.prover.ask", undecided)
    down = DOWN + "  box.done += 1\ninvariant Sum\n  box.x + box.done == MAX\n"
    text = box(down, more="    done: 0..MAX = 0") + "  Sum by induction\n"
    (result,) = decide(load(text), None, ProofOptions(suggest=False))
    assert result.verdict is ProofVerdict.UNKNOWN


OFFERS = """\
fair action offer
  when empty(box.offers)
  box.offers += box.next
  box.next := {next}
action withdraw
  box.offers := {{}}
strongly fair action take(i in box.offers)
  box.x := 0
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("number", "next_", "is_proved"),
    [("0..2", "(box.next + 1) mod 3", True), ("int", "box.next + 1", False)],
)
def test_strong_fairness_forces_a_step_only_among_finitely_many_arguments(
    number: str, next_: str, is_proved: bool
) -> None:
    """With unbounded numbers each offer is made once, so no `take(i)` is enabled for ever anew."""
    variables = f"    next: {number} = 0\n    offers: set of {number} = {{}}"
    text = box(OFFERS.format(next=next_), "(box.x, empty(box.offers))", more=variables)
    file = load(text)
    proof_ = open_proof(file.resolved, "Any")
    (ranking,) = proof_.steps[0].rankings
    prover = Prover(Task(proof_, lambda _: None, ProofOptions()), ranking, ())
    assert (prover.failed_condition() is None) == is_proved


@pytest.mark.slow
def test_a_missing_lemma_shows_as_a_state_that_is_not_reached() -> None:
    result = proved(box(GATED))
    met = result.goal_results[0].counterexample
    assert came(result) == "stuck" and met is not None and met.reach is Reach.NOT_IN_SCOPE
    assert "`down`: `box.on` is false" in describe(result)
    lemma = box(GATED + "lemma On\n  box.on\n", "box.x using On")
    assert came(proved(lemma)) == "proved"
    assert came(proved(lemma.replace("= true", "= false"))) == "violated"


def test_a_rank_may_read_the_names_of_a_template() -> None:
    template = (
        "template Leaves(T: type, has(t: T): bool)\n"
        "  liveness All\n    forall t in T: has(t) ~> not has(t)\n"
        "use Leaves(T = Node, has(n) = n in box.todo)\n"
    )
    text = box(DRAIN + template, "t in box.todo", more=TODO).replace("Live by", "Leaves.All by")
    assert came(proved(text)) == "proved"


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (box(DOWN).replace("rank box.x", "induction"), "not-provable"),
        (box(DOWN + "invariant On\n  box.on\n").replace("Live by", "On by"), "not-provable"),
        (box(DOWN, "(box.x, [1])"), "not-a-rank"),
        (box(DOWN, "each n in Node: (box.x, box.on)"), "tuple-outside-comparison"),
        (box(DOWN, "box.x while box.x"), "not-a-condition"),
        (box(DOWN, "box.k", more="    proof k: bool = true"), "proof-ghost"),
        (box(DOWN, "n"), "unknown-name"),
    ],
    ids=lambda each: each if "\n" not in each else "",
)
def test_a_line_that_makes_no_sense_is_refused(text: str, error: str) -> None:
    with pytest.raises(SpecError) as refused:
        load(text)
    assert [each.id for each in refused.value.diagnostics] == [error]


def test_an_instance_of_a_proof_does_not_go_through_many_choices() -> None:
    file = load(box(DOWN, "0", "forall i in 0..MAX where [true][i]: eventually box.x == 0"))
    assert elaborate_proof(file.resolved.proof_table, "Any", {"Node": 1, "MAX": 70_000})


@pytest.mark.slow
@pytest.mark.parametrize("most", [1, 70_000])
def test_an_instance_in_which_a_choice_has_no_value_is_refused(most: int) -> None:
    text = box(DOWN, "0", "forall i in 0..MAX where [true][i]: eventually box.x == 0")
    assert came(proved(text)) == "unknown"
    with pytest.raises(SpecError) as refused:
        load(text + f"check one\n  Node = 1, MAX = {most}\n  expect holds\n")["one"]
    assert [each.id for each in refused.value.diagnostics] == ["undefined-constant"]


def test_json_and_reports_for_ci_say_what_fails() -> None:
    result = proved(box(DOWN, "(0, MAX - box.x)"))
    (argument,) = proof_json.record(result)["arguments"]
    assert (argument["goals"], argument["method"]) == (["Live"], "rank")
    assert argument["counterexamples"][0]["rank"] == {
        "condition": "raised",
        "binding": {},
        "values": [["0", "0"], ["0", "1"]],
        "helper": None,
    }
    assert result.proof.span is not None
    (problem,) = proof_problems("box.model", result.proof.span, result, "")
    assert problem.title == "down increases the rank of Live"


@pytest.mark.slow
def test_a_cross_check_holds_a_proved_liveness_against_the_search() -> None:
    check = "check small\n  Node = 1, MAX = 2\n  expect holds\n"
    fair, unfair = (box(each) + check for each in (DOWN, DOWN.removeprefix("fair ")))
    true, false = (plain_search(load(e)["small"], engine="reference") for e in (fair, unfair))
    agreed = cross_check(true, [proved(fair)])
    assert isinstance(agreed, Agreement) and agreed.proofs == ("Any",)
    assert isinstance(cross_check(false, [proved(fair)]), Disagreement)


def test_an_editor_completes_and_renames_the_names_of_a_rank(tmp_path: Path) -> None:
    path = tmp_path / "box.model"
    text = box(DOWN, "box.x + low", "forall low in 0..1: eventually box.x <= low")
    path.write_text(text)
    _, offered = complete(Workspace(), str(path), text.rindex("low") + 1)
    assert {"low", "box", "MAX"} <= {each.text for each in offered}
    analysis = (workspace := Workspace()).analysis(str(path))
    symbol = analysis.index.at(analysis.source, text.index("low"))
    assert symbol is not None
    assert len(rename(workspace, analysis, symbol, "least")) == 3


# --- the examples ------------------------------------------------------------------------


@pytest.mark.nightly
@pytest.mark.parametrize("name", RAISED_BY)
def test_an_example_is_proved_and_its_wrong_rank_refused(name: str) -> None:
    file = loader.load(EXAMPLES / f"{name}.model")
    right, wrong = decide(file)
    assert came(right) == "proved" and came(wrong) == "raised"
    met = wrong.goal_results[0].counterexample
    assert met is not None and met.witness is not None
    assert met.witness.steps[-1].action.name == RAISED_BY[name]
    assert plain_search(file["small"], engine="reference").as_expected
    text = (EXAMPLES / f"{name}.model").read_text()
    assert format_text(Source(name, text)) == text


@pytest.mark.nightly
@pytest.mark.parametrize("name", RAISED_BY)
def test_the_second_solver_confirms_the_certificate_of_an_example(
    name: str, tmp_path: Path
) -> None:
    from .second_solver import CONFIRMED, answer, certified

    path = EXAMPLES / f"{name}.model"
    title = loader.load(path).proofs[0].name
    files = [each for each in certified(path, title, tmp_path) if each["answer"] == "unsat"]
    answers = [answer(tmp_path / title / each["file"]) for each in files]
    assert "sat" not in answers and answers.count("unsat") >= CONFIRMED * len(answers)


def lesser(text: str) -> Iterator[str]:
    """The file without one fairness mark, bound of a fault, guard or update."""
    statement = r"^  (?:when .*|limit .*|\S+ +[:+-]= .*)\n"
    for found in re.finditer(
        rf"^strongly |^(?:strongly )?fair | at most \d+|{statement}", text, re.M
    ):
        yield text[: found.start()] + text[found.end() :]


@pytest.mark.release
@pytest.mark.sample(2)
@pytest.mark.parametrize("name", RAISED_BY)
def test_no_example_is_proved_that_a_missing_line_has_made_false(name: str) -> None:
    whole, false = (EXAMPLES / f"{name}.model").read_text(), 0
    (goal,) = re.findall(r"^liveness (\w+)", whole, re.M)
    for text in lesser(whole):
        try:
            file = load(text)
        except SpecError:  # an action without a body, or a name that is not bound
            continue
        if not holds(file, goal):
            false += 1
            (result,) = decide(file, file.proofs[0].name, ProofOptions(suggest=False))
            assert came(result) != "proved", text
    assert false >= 4


# --- drawn systems -----------------------------------------------------------------------


@pytest.mark.nightly
def test_no_drawn_rank_proves_what_the_search_refutes() -> None:
    results = {seed: judged(seed) for seed in range(25)}
    assert [seed for seed, result in results.items() if result is False] == []
    assert True in results.values()


@pytest.mark.slow
def test_no_new_drawn_rank_proves_what_the_search_refutes(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        assert judged(seed) is not False


@pytest.mark.release
def test_the_referee_confirms_why_a_drawn_rank_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.proving.rank._violated", lambda *_: None)
    verdicts = {seed: came(proved(drawn(seed))) for seed in range(60)}
    assert {"proved", "raised", "stuck", "dropped"} <= set(verdicts.values())
    assert "unknown" not in verdicts.values()
