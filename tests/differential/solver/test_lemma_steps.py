"""The steps that the lemma search gives the solver are those of the reference engine.

Its encoding lists large sets and bags in slots, and bounds numbers by interval analysis. No verdict
rests on that. But a missing step makes the search accept lemmas that fail for any size, and an
invented one makes it drop lemmas that are needed.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
import z3
from attrs import evolve

from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.values import State
from modelcheck.engines.solver.formulas import listing
from modelcheck.engines.solver.formulas.algebra import Expr, every, negated, some, term_of
from modelcheck.engines.solver.formulas.decode import Decoder
from modelcheck.engines.solver.formulas.symbols import Sym, same
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.steps import StepEncoding
from tests.differential.native.small import model
from tests.differential.solver.agreement import known_state
from tests.fuzz.generate.drawn import draft
from tests.seeds import NewSeeds
from tests.unit.engines.proving.lemmas.files import small

from .agreement import Right

SLOTS = 4

MESSAGES = """
sort Node
type Vote(by: Node, term: 0..1)
type Report(votes: set of Vote up to 2)
state
  v
    sent: set of Vote up to 4 = {}
    full: set of Vote up to 1 = {}
    reports: set of Report up to 2 = {}
    n: 0..8 = 0
  each Node
    volatile kept: set of Vote up to 2 = {}
action send(n in Node, t in 0..1)
  when size(v.sent) < 3
  v.sent += Vote(n, t)
action send_all
  when size(v.sent) < 3
  for n in Node
    v.sent += Vote(n, 1)
action pass_on(m in v.sent)
  when size(m.by.kept) < 2
  v.sent    -= m
  v.sent    += Vote(m.by, 0)
  m.by.kept += m
action fill(m in v.sent)
  when v.full subset {m}
  v.full += m
action report(n in Node)
  when size(v.reports) < 2 and not empty(n.kept)
  v.reports += Report(n.kept)
action adopt(n in Node, r in v.reports)
  n.kept := if r.votes == n.kept then {} else {m | m in r.votes where m not in v.sent}
  v.sent := v.sent minus r.votes
action add_up
  v.n := (sum m in v.sent: m.term) + (count m in {Vote(m.by, 0) | m in v.sent}: true)
action copy_terms(n in Node)
  when not empty(v.sent)
  n.kept := {Vote(m.by, 1) | k in 0..2, m in v.sent where k == 2}
action crash(n in Node)
  lose n
"""

BAGS = """
type Job(size: 0..2)
state
  v
    queue: bag of Job up to 4 = {}
    seen: set of Job = {}
    n: 0..8 = 0
    is_same: bool = false
action submit(k in 0..1)
  when size(v.queue) < 3
  v.queue += Job(k)
  v.seen  += Job(k)
action submit_seen
  when size(v.queue) < 3
  v.queue += v.seen
action take(j in v.queue)
  v.queue -= j
  v.n     := v.queue[j]
action take_two(j in v.queue)
  v.queue -= {j, j}
action add_up
  v.n := sum j in v.queue: j.size + 1
action once_each
  when v.n < 5
  for j in v.queue
    v.n += j.size + 1
action compare
  v.is_same := v.queue == v.seen or empty(v.queue)
action reset
  v.queue := if v.is_same then {Job(2), Job(2)} else v.queue
"""


@pytest.fixture(autouse=True)
def all_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(listing, "_MOST_ROWS", 0)
    monkeypatch.setattr(listing, "_MOST_NESTED_ROWS", 0)


def is_state(made: Model, symbols: list[Sym], state: State) -> Expr:
    return every(map(same, symbols, known_state(made, state), strict=False))


def solver_for(encoding: StepEncoding, action: Action) -> Any:
    solver = z3.Solver()
    steps = some(leads for _, leads in encoding.steps_of(action, ProofOptions()))
    types = map(encoding.system.typed, (encoding.before, encoding.after))
    solver.add(*map(term_of, (steps, *types)))
    return solver


def successors(encoding: StepEncoding, solver: Any, made: Model, state: State) -> Iterator[State]:
    solver.push()
    solver.add(term_of(is_state(made, encoding.before, state)))
    while solver.check() == z3.sat:
        after = Decoder(solver.model()).state(made, encoding.after)
        yield after
        solver.add(term_of(negated(is_state(made, encoding.after, after))))
    solver.pop()


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("text", "sizes"), [(BAGS, ""), (MESSAGES, "Node = 2")], ids=["bag", "set"]
)
def test_listed_collections_have_the_steps_of_the_reference_engine(text: str, sizes: str) -> None:
    made = model(text, sizes)
    encoding = StepEncoding(made, SLOTS)
    assert encoding.system.space.listing is not None
    right = Right(made)
    states = right.walked(40)[::4]
    for action in made.actions:
        solver = solver_for(encoding, action)
        taken = 0
        for state in states:
            expected = {after for name, _, after in right.told(state).steps if name == action.name}
            assert set(successors(encoding, solver, made, state)) == expected, (action.name, state)
            taken += len(expected)
        assert taken, f"no state tests {action.name}"


TABLE_AND_LIST = """
type Zero = 0..0
type Bit = 0..1
state
  v
    few: bag of Zero? up to 2 = {}
    many: bag of Bit? up to 2 = {}
    is_same: bool = false
action compare
  v.is_same := v.few == v.many
"""


def test_a_bag_in_a_table_can_be_compared_with_a_listed_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(listing, "_MOST_ROWS", 2)
    made = model(TABLE_AND_LIST, "")
    encoding = StepEncoding(made, SLOTS)
    solver = solver_for(encoding, made.actions[0])
    assert list(successors(encoding, solver, made, ((), (), False))) == [((), (), True)]


@pytest.mark.parametrize(("few", "is_same"), [("{}", True), ("{0}", False)])
def test_a_set_in_a_table_equals_a_listed_one_only_if_it_has_no_further_element(
    few: str, is_same: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(listing, "_MOST_ROWS", 2)
    text = TABLE_AND_LIST.replace("bag", "set").replace("= {}", f"= {few}", 1)
    made = model(text, "")
    encoding = StepEncoding(made, SLOTS)
    solver = solver_for(encoding, made.actions[0])
    ((first, _),) = Right(made).reference.semantics.initial_states()
    assert list(successors(encoding, solver, made, first)) == [(*first[:2], is_same)]


LARGE_JOBS = """
type Job(size: 0..5000)
state
  v
    queue: bag of Job up to 2 = {}
action submit
  v.queue += Job(7)
"""


def test_a_listed_bag_grows_although_no_table_could_hold_its_elements() -> None:
    made = model(LARGE_JOBS, "")
    encoding = StepEncoding(made, SLOTS)
    solver = solver_for(encoding, made.actions[0])
    assert not any(map(z3.Probe("has-quantifiers"), solver.assertions()))
    right = Right(made)
    ((first, _),) = right.reference.semantics.initial_states()
    expected = [after for _, _, after in right.told(first).steps]
    assert list(successors(encoding, solver, made, first)) == expected


def invents_no_step(seed: int) -> bool:
    """Compare the model of this seed, whose sets may outgrow the slots; False if none is listed."""
    made = draft(seed)
    if made is None or made.history is not None:
        return False
    encoding = StepEncoding(made, SLOTS)
    if encoding.system.space.listing is None:
        return False
    right = Right(made)
    states = right.walked(4)
    for action in made.actions:
        solver = solver_for(encoding, action)
        for state in states:
            expected = {after for name, _, after in right.told(state).steps if name == action.name}
            assert set(successors(encoding, solver, made, state)) <= expected, (seed, action.name)
    return True


def test_a_generated_model_gets_no_further_step() -> None:
    assert any(map(invents_no_step, range(1, 30)))


def test_new_generated_models_get_no_further_step(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        invents_no_step(seed)


LOGS = """\
protocol Logs
param LENGTH: int
sort Node
state
  v
    log: seq of Node = []
  each Node
    offset: int = 0
action append(n in Node)
  limit len(v.log) < LENGTH
  v.log += n
action read(n in Node)
  when n.offset < len(v.log)
  n.offset += 1
invariant Own
  forall n in Node, i in n.offset + 1..len(v.log): v.log[i] == n
invariant Counted
  forall n in Node: (count i in 1..len(v.log) - n.offset: v.log[i] == n) < 2
proof AnySize
  for any Node, LENGTH
  Own, Counted by inference
"""


@pytest.mark.parametrize("name", ["Own", "Counted"])
def test_a_lemma_about_positions_needs_no_quantifier_in_an_instance(name: str) -> None:
    proof, instance, states = small(LOGS)
    made, encoding = instance.proof.model, instance.encoding
    lemma = instance.instantiated(proof.model.property(name))
    holds = term_of(encoding.system.holds(lemma.parts, encoding.before))
    assert not z3.Probe("has-quantifiers")(holds)
    semantics = Right(evolve(made, properties=())).reference.semantics
    truths = set()
    for state in states:
        solver = z3.Solver()
        solver.add(holds, term_of(is_state(made, encoding.before, state)))
        is_true = semantics.evaluate(made.property(name).parts[0], state)
        assert (solver.check() == z3.sat) == is_true, state
        truths.add(is_true)
    assert truths == {True, False}
