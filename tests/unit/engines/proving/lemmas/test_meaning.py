"""A lemma means the same to the solver as in the file, and is called true only if it is."""

from __future__ import annotations

import re
from itertools import product
from pathlib import Path

import pytest

import modelcheck
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Proof, ProofStep
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import values_of
from modelcheck.engines.proving.lemmas.atoms import HEAVIEST
from modelcheck.engines.proving.lemmas.clauses import Clause, ClauseSchema
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.text import declaration, term_of
from modelcheck.engines.proving.lemmas.units import Units
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.engines.solver.engine import try_induction
from modelcheck.engines.solver.task import Task
from modelcheck.language.loading import loader
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide

from .files import NO_SELF_CHECK, alarm, file_with, small


def candidates(proof: Proof) -> list[Term]:
    """A candidate for each atom of weight 0 or 1 about at most one element."""
    vocabulary = Vocabulary(proof)
    found = []
    for kinds in ((), *((kind,) for kind in vocabulary.kinds)):
        schema = ClauseSchema(vocabulary, kinds, 1)
        for number, (atom, block) in enumerate(schema.atoms):
            is_nested = kinds and atom.body is not None  # there are hundreds of these
            if len(block.positions) == len(kinds) and not is_nested:
                found.append(term_of(Clause(schema, 1 << number, 0), vocabulary, proof.names))
    return found


def printed(proof: Proof, *lines: Term) -> str:
    return declaration(Invariant("Pasted", lines), proof)


def truth_table(instance: FiniteInstance, line: Term) -> list[object]:
    """The value of a line in every state, reachable or not; None where it is undefined."""
    evaluate = instance.evaluators.of(instance.instantiated(line))
    table: list[object] = []
    for state in product(*(values_of(e.whole_type) for e in instance.proof.model.variables)):
        try:
            table.append(evaluate(Frame(state, {})))
        except Failed:
            table.append(None)
    return table


GROUPS = "  each Disk\n    up: bool = false\n  each Slot\n    up: bool = false"
RANGES = "type Disk = 0..1\ntype Slot = 0..1\n"
ENUMS = "type Disk = A | B | C\ntype Slot = A | B | C\n"

BALLOT = """\
sort Node, Key
let needed = 1
template Ballot(Voter: type)
  state
    box
      votes: set of Voter = {}
  let has(v: Voter) = v in box.votes
  let needed = size(Voter) div 2 + 1
  let won = size(box.votes) >= needed
use Ballot(Voter = Node) as a
use Ballot(Voter = Key) as b
"""

PANEL = """\
type Seat = 0..5
type Colour = Blue | Red
template Panel(LAST: int)
  type Seat = 0..2
  type Colour = Red | Amber | Green
  let top = LAST - 1
  state
    panel
      {}
  let test = {}
param N: int
let top = 0
use Panel(LAST = N) as p
"""

CONFUSABLE = {
    "two groups of numbers": alarm("exists d in Disk: d.up or s.armed", GROUPS, RANGES),
    "two groups of enums": alarm("exists d in Slot: d.up or s.armed", GROUPS, ENUMS),
    "two groups of small enums": alarm("s.armed", GROUPS, ENUMS.replace(" | C", "")),
    "a constant member": alarm("ONE.up or s.armed", GROUPS, f"{RANGES}param ONE: Disk = 1"),
    "two uses of a module": alarm("exists n in Node: a.has(n) or s.armed", "", BALLOT, "Node, Key"),
    "a let in a quorum": alarm("a.won", "", BALLOT, "Node, Key"),
    "a let in a bound": alarm(
        "p.test", "", PANEL.format("on: map 0..top to bool = false", "panel.on[0]"), "N"
    ),
    "a majority of a module's range": alarm(
        "p.test", "", PANEL.format("taken: set of Seat = {}", "majority(panel.taken)"), "N"
    ),
    "a module's variant": alarm(
        "p.test", "", PANEL.format("light: Colour = Amber", "panel.light == Red"), "N"
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", CONFUSABLE)
def test_a_pasted_candidate_reads_what_the_proved_one_does(name: str) -> None:
    text = CONFUSABLE[name]
    proof, instance, _ = small(text, False)
    lines = candidates(proof)
    _, pasted, _ = small(f"{text}  Pasted by induction\n{printed(proof, *lines)}\n", False)
    lemma = pasted.proof.model.property("Pasted")
    assert isinstance(lemma, Invariant)
    for line, read in zip(lines, lemma.parts, strict=True):
        assert truth_table(instance, line) == truth_table(pasted, read), printed(proof, line)


LOCAL = """\
process work(n in Slot)
  action take(all in Batch)
  action put
    s.armed := empty(all.rows)
"""

# Collections that exist only in some states, and how a lemma about their elements begins.
CONDITIONAL = {
    "option": ("    held: Batch? = none", "s.held is some(b) implies forall r in b.rows:"),
    "bag": ("    held: Copies? = none", "s.held is some(c) implies forall r in c.rows:"),
    "variant": ("    held: Stage = Idle", "s.held is Busy implies forall i in 1..len(s.held.log):"),
    "member": ("  each Slot\n    held: Batch? = none", "where s2.held is some(b), r in b.rows:"),
    "local": (LOCAL, "where s2 at put, r in s2.all.rows:"),
}
BATCHES = """\
type Slot = 0..0
type Row(ok: bool)
type Batch(rows: set of Row)
type Copies(rows: bag of Row up to 1)
type Stage = Idle | Busy(log: seq of bool up to 1)
"""


@pytest.mark.slow
@pytest.mark.parametrize("name", CONDITIONAL)
def test_a_candidate_ranges_over_a_collection_where_it_exists(name: str) -> None:
    state, beginning = CONDITIONAL[name]
    text = alarm("s.armed", state, BATCHES)
    proof, instance, _ = small(text, False)
    lines = [line for line in candidates(proof) if beginning in printed(proof, line)]
    assert_defined_and_pasted_alike(text, proof, instance, lines)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["member", "local"])
def test_a_pasted_exists_over_a_conditional_collection_keeps_its_meaning(name: str) -> None:
    """It is printed as `exists r in (if ... else {})`. `candidates` skips such nested atoms."""
    text = alarm("s.armed", CONDITIONAL[name][0], BATCHES)
    proof, instance, _ = small(text, False)
    vocabulary = Vocabulary(proof)
    schemas = [ClauseSchema(vocabulary, (kind,), HEAVIEST) for kind in vocabulary.kinds]
    nested = (
        term_of(Clause(schema, 1 << number, 0), vocabulary, proof.names)
        for schema in schemas
        for number, (atom, _) in enumerate(schema.atoms)
        if atom.body is not None
    )
    lines = [line for line in nested if "else {})" in printed(proof, line)]
    assert any("exists" in printed(proof, line) for line in lines)
    assert_defined_and_pasted_alike(text, proof, instance, lines)


def assert_defined_and_pasted_alike(
    text: str, proof: Proof, instance: FiniteInstance, lines: list[Term]
) -> None:
    """Each line has a value in every state, and the same one after it is pasted into the file."""
    assert lines
    _, pasted, _ = small(f"{text}  Pasted by induction\n{printed(proof, *lines)}\n", False)
    lemma = pasted.proof.model.property("Pasted")
    assert isinstance(lemma, Invariant)
    for line, read in zip(lines, lemma.parts, strict=True):
        table = truth_table(instance, line)
        assert None not in table and table == truth_table(pasted, read), printed(proof, line)


def test_a_type_of_a_module_is_not_taken_for_one_of_the_file() -> None:
    more = PANEL.format("lit: map Colour to bool = false", "panel.lit[Amber]")
    proof, _, _ = small(alarm("p.test", "", more, "N"), False)
    assert "another file: `Colour`" in printed(proof, *candidates(proof))


def test_a_range_of_a_library_is_not_taken_for_one_of_the_file(tmp_path: Path) -> None:
    (tmp_path / "rows.model").write_text("type Slot = 0..3\ntype Row = map Slot to bool\n")
    more = 'import "./rows.model" (Row)\ntype Slot = 0..1'
    (tmp_path / "file.model").write_text(alarm("s.on[3]", "    on: Row = false", more))
    proof = open_proof(loader.load_file(tmp_path / "file.model").resolved, "Always")
    assert "forall s2 in 0..3: s.on[s2]" in printed(proof, *candidates(proof))


def test_a_quorum_that_cannot_be_printed_is_no_candidate() -> None:
    more = "sort Node\nparam NEEDED: map bool to 0..3 = each b in bool: 2"
    text = alarm("size(s.votes) >= NEEDED[true]", "    votes: set of Node = {}", more, "Node")
    proof, _, _ = small(text, False)
    file_with(f"{text}{printed(proof, *candidates(proof))}\n")


@pytest.mark.parametrize(
    "condition",
    [
        "forall j in 0..i + 1: j < 3",
        "forall j in 0..same(i) + 1: j < 3",
        "s.on[i + 1] or not s.on[i + 1]",
    ],
)
def test_a_condition_on_a_small_number_is_not_proved_of_a_larger_one(condition: str) -> None:
    more = f"let same(n: int) = n\naction look(i in 0..1)\n  when {condition}\n  s.n := i"
    text = alarm("s.armed", "    n: 0..3 in 0..3\n    on: map 0..2 to bool = false", more)
    proof, instance, _ = small(text, False)
    task = Task(proof, lambda _: None, NO_SELF_CHECK)
    # `s.n` starts with any value, so what is proved of it must hold in every state.
    lines = [e for e in candidates(proof) if re.search(r"s\.n\)? \+ 1", printed(proof, e))]
    assert lines or condition.startswith("forall"), "the pattern finds nothing"
    for line in lines:
        if try_induction(task, ProofStep((), (Invariant("L", (line,)),), "induction"), ()):
            assert all(truth_table(instance, line)), printed(proof, line)


def test_keys_of_different_types_are_different_operands() -> None:
    state = "    orders: map Order to bool = false\n    events: map Event to bool = false"
    more = "sort Id\ntype Order(id: Id)\ntype Event(id: Id)"
    when = "exists i in Id: s.orders[Order(i)] and s.events[Event(i)]"
    proof, _, _ = small(alarm(when, state, more, "Id"), False)
    text = printed(proof, *candidates(proof))
    assert "forall i in Id: s.orders[Order(i)]" in text
    assert "forall i in Id: s.events[Event(i)]" in text


def test_the_paths_through_a_chain_of_lets_are_not_enumerated() -> None:
    chain = "".join(f"let a{n + 1} = max(a{n}, a{n})\n" for n in range(40))
    proof, _, _ = small(alarm("a40 > 0", "    n: 0..1 = 0", f"let a0 = s.n\n{chain}"), False)
    assert Units(proof).related(proof.lets[0].body, proof.lets[-1].body)


CROWD = """\
sort Node
action gather
  when size(Node) > 20
  s.crowded := true
action arm
  when s.crowded
  s.armed := true
invariant Roomy
  not s.crowded
"""


@pytest.mark.slow
def test_a_suggestion_that_assumes_an_unproved_line_is_not_called_true() -> None:
    """`Roomy` is false, but only in instances that are too large to be tried."""
    text = alarm("s.armed or size(Node) > 30", "    crowded: bool = false", CROWD, "Node")
    text = text.replace("Quiet by inference", "Roomy by induction\n  Quiet by induction")
    (result,) = decide(file_with(text), options=NO_SELF_CHECK)
    report = modelcheck.describe(result)
    assert "lemma Suggested\n      not s.armed" in report
    assert "if the unproved lines above hold, this lemma is true" in report
