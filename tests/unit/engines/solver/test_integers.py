"""`proof` variables with `int` keys and lemmas over `int`: no finding is due to the window."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.model.values import show
from modelcheck.core.results.proof import Counterexample, ProofResult, ProofVerdict
from modelcheck.proving.decide import decide
from modelcheck.report.proofs.json_output import record
from modelcheck.support.diagnostics import SpecError
from tests.loading import load
from tests.markers import nightly_after
from tests.searching import plain_search

EPOCHS = (Path(__file__).parents[3] / "cases/proof_history_with_int_keys.model").read_text("utf-8")

UNUSED = "  forall e in int: e > controller.epoch implies controller.winner[e] == none\n"
RECORD = "  controller.winner[next] := n\n"


def edited(*changes: tuple[str, str]) -> str:
    text = EPOCHS
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    return text


def with_line(line: str) -> tuple[str, str]:
    return UNUSED, f"{UNUSED}  {line}\n"


def with_variable(declaration: str) -> tuple[str, str]:
    return "    leads_in: int? = none\n", f"    leads_in: int? = none\n    {declaration}\n"


def with_declaration(declaration: str) -> tuple[str, str]:
    return "stops when true\n", f"stops when true\n{declaration}\n"


def starting_at(epoch: int) -> list[tuple[str, str]]:
    return [("epoch: int = 0", f"epoch: int = {epoch}"), ("< CHANGES", f"< {epoch} + CHANGES")]


def proved(text: str) -> ProofResult:
    (result,) = decide(load(text))
    return result


def first_counterexample(result: ProofResult) -> Counterexample:
    return next(met for step in result.steps for met in step.counterexamples)


TRUE = {
    "a witness beyond the window": [
        with_line("forall e in int: exists later in int: later > e + 1")
    ],
    "keys that no window holds": starting_at(1_000_000),
    "negative keys": starting_at(-5),
    "keys from 100": starting_at(100),
    "a witness far beyond the window": [with_line("exists e in int: e == 5000")],
    "neighbours at the edge of the window": [
        with_variable("proof unused: map int to int = 7"),
        with_line("forall n in Node, e in int: n.unused[e] == n.unused[e + 1]"),
    ],
    "aliases, a `let`, and collections as values": [
        with_declaration("type Epoch = int\ntype Logs = map Epoch to seq of Node"),
        with_declaration(
            "let is_unused(n: Node, old: int) = forall e in Epoch: empty(n.logs[n][e])"
        ),
        with_variable("proof logs: map Node to Logs = []"),
        with_variable("proof terms: map int to set of int = {}"),
        (RECORD, f"{RECORD}  n.terms[next] += next\n"),
        with_line(
            "forall n in Node, e in int: is_unused(n, e) and (forall t in n.terms[e]: t == e)"
        ),
    ],
    "an initial value with members": [
        with_variable("proof lost: map int to set of Node = Node"),
        (RECORD, f"{RECORD}  n.lost[next] -= n\n"),
        with_line("forall a in Node, b in Node, e in int: a == b or b in a.lost[e]"),
    ],
    "inference beside the lemma": [("by induction", "by inference")],
}


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("case", nightly_after(2, TRUE))
def test_a_true_lemma_is_proved(case: str) -> None:
    assert proved(edited(*TRUE[case])).verdict is ProofVerdict.PROVED


WRONG_LEMMA = ("e > controller", "e >= controller")

# For each case, the length of the shortest run that violates the lemma.
FALSE = {
    "a wrong lemma": (1, [WRONG_LEMMA]),
    "a wrong update": (1, [("winner[next] :=", "winner[next + 1] :=")]),
    "false only beyond the window": (
        0,
        [with_line("exists top in int: forall e in int: e <= top")],
    ),
    "a wrong lemma with keys from 100": (1, [WRONG_LEMMA, *starting_at(100)]),
    "a wrong lemma with negative keys": (1, [WRONG_LEMMA, *starting_at(-5)]),
    "a product": (1, [with_line("forall e in int: controller.winner[2 * e + 1] == none")]),
    "an index without a guard": (0, [with_line("forall e in int: [true][e]")]),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", nightly_after(3, FALSE))
def test_a_false_lemma_gets_a_run(case: str) -> None:
    steps, changes = FALSE[case]
    result = proved(edited(*changes))
    assert result.verdict is ProofVerdict.VIOLATED
    run = first_counterexample(result)
    assert (run.name, run.initial, len(run.trace.steps)) == ("Winners", True, steps)


@pytest.mark.slow
def test_a_missing_line_gets_a_counterexample_that_shows_only_the_entries_that_matter() -> None:
    result = proved(edited((UNUSED, "")))
    assert result.verdict is ProofVerdict.NOT_INDUCTIVE
    step = first_counterexample(result)
    epoch, winners, _ = step.trace.states[0]
    assert isinstance(epoch, int)
    # The next epoch already has a winner, whom the step replaces.
    shown = show(step.model.variables[1].type, winners)
    assert shown in (f"{{{epoch + 1}: {node}, _: none}}" for node in ("n1", "n2"))


@pytest.mark.nightly
def test_a_counterexample_leaves_other_entries_at_an_initial_value_that_is_not_zero() -> None:
    text = edited(
        with_variable("proof lives: map int to int = 9"),
        (RECORD, f"{RECORD}  n.lives[next] -= 1\n"),
        with_line("forall n in Node, e in int: n.lives[e] != 0"),
    )
    step = first_counterexample(proved(text))
    epoch, *_, lives = step.trace.states[0]
    assert isinstance(epoch, int)
    assert show(step.model.variables[-1].whole_type, lives) == f"{{n1: {{{epoch + 1}: 1, _: 9}}}}"


@pytest.mark.slow
def test_a_runtime_error_in_an_entry_is_found() -> None:
    update = RECORD, f"{RECORD}  n.won[next] := next\n"
    result = proved(edited(with_variable("proof won: map int to 0..1 = 0"), update))
    failure = first_counterexample(result).failure
    assert failure is not None and failure.reason.startswith("`n1.won[2]` would become 2")


@pytest.mark.nightly
def test_a_step_that_leaves_the_window_is_no_counterexample_to_a_rank() -> None:
    text = edited(
        ("action elect", "fair action elect"),
        (RECORD, f"{RECORD}  controller.winner[next + 1000] := none\n"),
        with_declaration("liveness Ends\n  eventually controller.epoch >= CHANGES"),
        ("OnePerEpoch by induction using Winners", "Ends by rank CHANGES - controller.epoch"),
    )
    assert proved(text).verdict is ProofVerdict.PROVED
    assert proved(text.replace("fair action", "action")).verdict is not ProofVerdict.PROVED


def test_a_check_skips_only_the_lines_over_int() -> None:
    lemma = "lemma Later\n  exists e in int: e > controller.epoch\n  controller.epoch < 2"
    check = load(edited(with_declaration(lemma))).instance("small")
    assert [(lemma.name, lemma.is_whole) for lemma in check.untested_lemmas] == [
        ("Later", False),
        ("Winners", True),
    ]
    assert plain_search(check, engine="reference")["Later"].steps == 2


SOME_EPOCH = "exists e in int: e == controller.epoch"

REJECTED = {
    "integers-as-domain": [
        [with_line("(count e in int: controller.winner[e] != none) >= 0")],
        [with_line("(sum e in int: 0) == 0")],
        [with_line("size({controller.winner[e] | e in int}) > 0")],
        [with_line("(the e in int: e == 1) == 1")],
        [with_line("(each e in int: 0)[1] == 0")],
        [with_declaration(f"invariant Some\n  {SOME_EPOCH}")],
        [with_declaration(f"let has = {SOME_EPOCH}\nlet also = has\ninvariant Some\n  also")],
        [
            with_declaration(f"let has = {SOME_EPOCH}"),
            ("when controller.epoch < CHANGES", "when has"),
        ],
        [with_declaration(f"lemma Some\n  {SOME_EPOCH}"), ("expect holds", "expect Some holds")],
    ],
    "not-finite": [
        [with_line("controller.winner == controller.winner")],
        [(RECORD, "  controller.winner := controller.winner\n")],
        [with_variable("ghost seen: map int to bool = false")],
        [with_variable("proof seen: map int? to bool = false")],
        [
            with_declaration("type Seen(at_epoch: map int to bool)"),
            with_variable("proof s: Seen? = none"),
        ],
    ],
    "builtin-type": [[with_line("size(controller.winner) > 0")]],
    "dependent-initial": [[with_variable("proof first: map int to int = controller.epoch")]],
    "initial-range": [[with_variable("proof first: map int to 0..1 = 2")]],
    "recursive-type": [
        [with_declaration("type Deep = map int to Deep"), with_variable("proof deep: Deep = 0")]
    ],
}


@pytest.mark.parametrize(
    ("error", "changes"), [(error, changes) for error in REJECTED for changes in REJECTED[error]]
)
def test_what_no_finite_instance_can_follow_is_rejected(
    error: str, changes: list[tuple[str, str]]
) -> None:
    with pytest.raises(SpecError) as rejected:
        proved(edited(*changes))
    assert rejected.value.diagnostics[0].id == error


LEAVES_THE_WINDOW = """
protocol W
param N: int
state
  s
    x: 0..N = 0
    y: 0..N = 0
    proof m: map int to int = 0
action inc
  limit s.x < N
  s.m[s.x] := 1
  s.y := s.x
  s.x := s.x + 1
invariant G
  s.y <= s.x
lemma L
  forall e in int: s.m[2 * e] >= 0
lemma Weak
  s.x != 2 or s.m[0] == 1
proof P
  for any N
  G by induction using L, Weak
"""


@pytest.mark.slow
def test_a_line_that_leaves_the_window_makes_no_other_line_inductive() -> None:
    result = proved(LEAVES_THE_WINDOW)
    queries = [query for argument in record(result)["arguments"] for query in argument["queries"]]
    assert result.verdict is not ProofVerdict.PROVED
    assert not any(query["inductive_at"] for query in queries)
