"""Lemma inference on small files with unusual features."""

from __future__ import annotations

import re

import pytest

import modelcheck
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.terms import Majority, Truth
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.proving.lemmas.any_size import with_lemmas
from modelcheck.engines.proving.lemmas.atoms import type_name
from modelcheck.engines.proving.lemmas.clauses import Clause, ClauseSchema
from modelcheck.engines.proving.lemmas.rows import Rows, Sample
from modelcheck.engines.proving.lemmas.search import LemmaSearch
from modelcheck.engines.proving.lemmas.separate import Separator
from modelcheck.engines.proving.lemmas.text import declaration, term_of
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.engines.solver.formulas.symbols import MOST_IN_TABLE, Unsupported
from modelcheck.engines.solver.instances import with_capacities
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.steps import StepEncoding, Steps
from modelcheck.proving.decide import decide
from modelcheck.support.stopping import OutOfTime, StopCondition

from .files import NO_SELF_CHECK, TICKETS, alarm, file_with, is_found, line, small
from .test_clauses import some_clauses


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("keys", ["1..size(Node)", "0..(N + 1) * 2", "0..N - (N - 1) * 0"])
def test_a_computed_bound_is_written_as_the_file_has_it(keys: str) -> None:
    text = alarm(
        f"exists k in {keys}: s.on[k]",
        f"    on: map {keys} to bool = false",
        "sort Node\nparam N: int",
        "Node, N",
    )
    is_found(text)
    assert f" in {keys}: " in (line(text).lemma_text or "")


def test_the_name_is_none_that_the_file_has() -> None:
    more = "lemma Found\n  s.ticked or not s.ticked\nreachable Suggested\n  s.ticked"
    text = alarm("s.armed", more=more)
    assert line(text).lemma_text == "lemma Found2\n  not s.armed"
    suggestion = line(text.replace("by inference", "by induction")).suggestion
    assert suggestion is not None
    assert suggestion.text == "lemma Suggested2\n  not s.armed"


def test_each_line_has_a_name_of_its_own() -> None:
    more = "action wake\n  when s.late\n  s.awake := true\ninvariant Asleep\n  not s.awake"
    text = alarm("s.armed", "    late: bool = false\n    awake: bool = false", more)
    (proved,) = decide(file_with(f"{text}  Asleep by inference\n"), options=NO_SELF_CHECK)
    assert [each.lemma_text for each in proved.goal_results] == [
        "lemma Found\n  not s.armed",
        "lemma Found2\n  not s.late",
    ]


OPTIONS = """\
    best: Pair? = none
    other: Pair? = none
    pairs: set of Pair = {}
"""

SETS = """\
    seats: set of Seat = {}
    numbers: set of 0..1 = {}
"""

GROUPS = """\
    chosen: 0..1 = 0
  each Disk
    up: bool = false
  each Slot
    up: bool = false
"""


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("state", "more"),
    [
        (OPTIONS, "type Pair(left: 0..1, right: 0..1)"),
        (GROUPS, "type Disk = 0..1\ntype Slot = 0..1"),
        (SETS, "type Seat = 0..1\naction sit\n  s.ticked := majority(s.seats)"),
    ],
    ids=["names that `is` binds", "two groups with one variable", "no majority of plain numbers"],
)
def test_any_clauses_can_be_pasted(state: str, more: str) -> None:
    text = alarm("s.armed", state, more)
    proof = small(text, False)[0]
    vocabulary = Vocabulary(proof)
    lines = (term_of(each, vocabulary, proof.names) for each in some_clauses(vocabulary, 200))
    file_with(f"{text}\n{declaration(Invariant('Pasted', tuple(lines)), proof)}\n")


def test_an_instance_keeps_the_candidates_when_its_inferred_bounds_grow() -> None:
    instance = small(alarm("s.armed", "    rings: int = 0\n"), False)[1]
    candidate = Invariant("#0", (Truth(True),))
    proof = with_lemmas(instance.proof, instance.sizes, (candidate,))
    assert proof is not None
    larger = with_capacities(proof, AMPLE)
    assert larger.capacities != proof.capacities
    assert larger.model.property("#0") == candidate


def test_a_named_range_has_a_majority() -> None:
    vocabulary = Vocabulary(small(alarm("majority(s.seats)", SETS, "type Seat = 0..1"), False)[0])
    majorities = [e.term for e in vocabulary.family((), 1).atoms if isinstance(e.term, Majority)]
    assert {type_name(each.of) for each in majorities} == {"Seat"}


def test_a_lemma_about_the_variants_of_a_module_can_be_pasted() -> None:
    part = """\
template Lamp(Owner: type)
  type Light = Off | On | Broken
  state
    lamp
      light: Light = Off
      smokes: bool = false
  action turn(o in Owner)
    lamp.light  := On
    lamp.smokes := lamp.light == Broken
use Lamp(Owner = bool) as desk
"""
    text = alarm("desk.smokes", more=part)
    is_found(text)
    assert "desk.light is not Broken" in (line(text).lemma_text or "")


def test_a_lemma_says_which_of_its_names_the_file_lacks() -> None:
    part = """\
template Panel(Owner: type)
  type Colour = Red | Amber | Green
  state
    panel
      lit: map Colour to bool = false
  let any_lit = exists c in Colour: panel.lit[c]
use Panel(Owner = bool) as desk
"""
    proof = small(alarm("desk.any_lit", more=part), False)[0]
    vocabulary = Vocabulary(proof)
    clause = Clause(ClauseSchema(vocabulary, (0,), 0), 1, 1)
    text = declaration(Invariant("Found", (term_of(clause, vocabulary, proof.names),)), proof)
    assert text.startswith("lemma Found  # needs names from a module or another file: `Colour`\n")


@pytest.mark.nightly
def test_lemmas_that_are_inductive_do_not_yet_prove_a_rank() -> None:
    text = alarm("s.armed", more="liveness Armed\n  eventually s.armed")
    text = text.replace("invariant", "lemma")
    suggestion = line(
        text.replace("Quiet by inference", "Armed by rank s.ticked using Quiet")
    ).suggestion
    assert suggestion is not None
    assert not suggestion.proves


def test_no_reachable_state_need_be_known(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "modelcheck.engines.proving.lemmas.instance.FiniteInstance.reachable", lambda *_: []
    )
    assert line(alarm("s.armed and s.ticked")).verdict is ProofVerdict.PROVED


def test_a_clause_about_what_no_state_has_still_has_a_literal() -> None:
    more = "type Note(loud: bool, late: bool)"
    proof, instance, states = small(alarm("s.armed", "    notes: set of Note = {}", more))
    vocabulary = Vocabulary(proof)
    separator = Separator(vocabulary, [Sample(vocabulary, instance, states)])
    bad = Rows(vocabulary, instance, (*states[0][:-1], ((0, False, False),)))
    clauses = list(separator.clauses(bad, 2, 0))
    assert clauses and all(each.literals for each in clauses)


def test_a_huge_range_is_not_gone_through() -> None:
    more = "let small(number: 0..1000000000) = number < 5"
    proof = small(alarm("s.armed and small(1)", more=more), False)[0]
    assert not Vocabulary(proof).kinds


def test_all_long_work_ends_at_the_deadline() -> None:
    proof, instance, states = small(TICKETS)
    vocabulary = Vocabulary(proof)
    schema = ClauseSchema(vocabulary, (0, 0), 0)

    late = StopCondition(lambda: True)
    late.next_check = 0
    for work in (
        lambda: ClauseSchema(vocabulary, (1, 1), 0),
        lambda: Rows(vocabulary, instance, states[0]).row(schema, ((0,), (1,))),
        lambda: Sample(vocabulary, instance, states).allows(Clause(schema, 0, 0)),
    ):
        with late.applied(), pytest.raises(OutOfTime):
            work()
    assert instance.reachable((), ProofOptions().within(0)) == []
    with pytest.raises(OutOfTime):
        Steps(instance.proof, instance.encoding, (), (), ProofOptions().within(0))


def test_a_let_with_many_arguments_is_not_tried_with_all() -> None:
    more = "type Key = " + " | ".join(f"K{number}" for number in range(12))
    more += "\nlet same(a: Key, b: Key, c: Key) = a == b and b == c"
    proof = small(alarm("same(s.key, K1, K1)", "    key: Key = K0", more), False)[0]
    assert len(Vocabulary(proof).operands(())) < 100


@pytest.mark.slow
def test_the_instance_in_which_a_run_breaks_the_goal_is_searched() -> None:
    text = alarm("A >= 4 and B >= 3", more="param A, B: int", general="A, B")
    assert line(text).verdict is ProofVerdict.VIOLATED


def test_a_lemma_that_only_a_larger_instance_needs_is_found_without_the_solvers_example(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """With quantifiers, the solver often has no counterexample to offer for any size."""
    monkeypatch.setattr("modelcheck.engines.proving.lemmas.any_size._NEAREST_INSTANCES", 0)
    monkeypatch.setattr("modelcheck.engines.proving.lemmas.any_size.Examples.find", lambda *_: None)
    is_found(alarm("A >= 4 and s.armed", more="param A: int", general="A"))


GOSSIP = """\
protocol Gossip
param MAX: int
sort Node
type Entry(by: Node, number: int)
type Digest(entries: set of Entry)
state
  each Node
    written: int = 0
    known: set of Entry = {}
  channel network
    digests: set of Digest = {}
action write(n in Node)
  limit n.written < MAX
  n.written += 1
  n.known   += Entry(n, n.written + 1)
action tell(n in Node)
  limit size(network.digests) < MAX
  network.digests += Digest(n.known)
action hear(n in Node, d in network.digests)
  n.known := n.known union d.entries
invariant NothingInvented
  forall n in Node, e in n.known: e.number <= e.by.written
proof AnySize
  for any Node, MAX
  NothingInvented by inference
"""


def test_the_items_of_a_member_and_of_a_message_are_elements() -> None:
    vocabulary = Vocabulary(small(GOSSIP, False)[0])
    kinds = [vocabulary.binders((0, kind)) for kind in vocabulary.kinds]
    names = {tuple(type_name(each.type) for each in binders) for binders in kinds}
    assert names == {("Node",), ("Digest",), ("Node", "Entry"), ("Digest", "Entry")}


@pytest.mark.slow
@pytest.mark.nightly
def test_a_lemma_can_speak_of_the_elements_that_a_message_carries() -> None:
    """A digest has 65,536 values in the instance with two nodes, too many for a table."""
    is_found(GOSSIP)
    assert re.search(r"(\w+) in network.digests, \w+ in \1.entries", line(GOSSIP).lemma_text or "")


def test_a_clause_must_read_each_of_its_elements() -> None:
    vocabulary = Vocabulary(small(TICKETS)[0])
    for kind in vocabulary.kinds:
        schema = ClauseSchema(vocabulary, (kind,), 0)
        for number, (_, block) in enumerate(schema.atoms):
            assert Clause(schema, 1 << number, 0).has_unread_element == (not block.positions)


@pytest.mark.slow
def test_if_no_instance_can_be_encoded_the_result_says_why(monkeypatch: pytest.MonkeyPatch) -> None:
    def unsupported(*_: object) -> None:
        raise Unsupported("this construct")

    monkeypatch.setattr(StepEncoding, "__init__", unsupported)
    (proved,) = decide(file_with(alarm("s.armed")), options=NO_SELF_CHECK)
    assert proved.verdict is ProofVerdict.UNKNOWN
    assert "the solver does not support this construct" in modelcheck.describe(proved)


def test_if_the_file_has_no_instance_the_result_says_so() -> None:
    """There are too many subsets to choose from, however few nodes there are."""
    more = "sort Node\ntype Pair(by: Node, n: 0..99)\n"
    more += "action pick(p in subset of Pair)\n  s.ticked := true"
    (proved,) = decide(
        file_with(alarm("s.armed", more=more, general="Node")), options=NO_SELF_CHECK
    )
    assert proved.verdict is ProofVerdict.UNKNOWN
    assert "needs a small instance" in modelcheck.describe(proved)


@pytest.mark.slow
def test_a_search_that_finds_nothing_does_not_blame_the_lack_of_an_instance(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    prove = LemmaSearch.prove

    def in_vain(search: LemmaSearch, name: str) -> None:
        prove(search, name)

    monkeypatch.setattr(LemmaSearch, "prove", in_vain)
    # The candidates of that search would be enough for a proof.
    monkeypatch.setattr("modelcheck.engines.proving.lemmas.partial_result", lambda *_: None)
    (result,) = decide(file_with(alarm("s.armed")), options=NO_SELF_CHECK)
    assert result.goal_results[-1].reason == "no lemmas were found that prove it"


@pytest.mark.slow
def test_a_lemma_is_found_beside_a_set_that_is_too_large_for_a_table() -> None:
    is_found(alarm("s.armed", f"    on: set of 0..{MOST_IN_TABLE} = {{}}"))
