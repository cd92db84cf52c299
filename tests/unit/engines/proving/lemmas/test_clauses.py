"""Clauses mean the same in columns, in rows, as terms and as text; and the shortest are found."""

from __future__ import annotations

from itertools import combinations, combinations_with_replacement
from random import Random

import pytest

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.terms import Name, Term
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.engines.proving.lemmas.atoms import HEAVIEST
from modelcheck.engines.proving.lemmas.clauses import Clause, ClauseSchema
from modelcheck.engines.proving.lemmas.columns import Columns
from modelcheck.engines.proving.lemmas.rows import Rows, Sample
from modelcheck.engines.proving.lemmas.separate import Separator
from modelcheck.engines.proving.lemmas.text import declaration, term_of
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.support.stopping import OutOfTime, WorkLimit
from tests.differential.solver import corpus
from tests.differential.solver.agreement import Specimen
from tests.loading import load

from .files import EVERYTHING, MODULES, PATTERNS, PROCESSES, TICKETS, small

TEXTS = {
    "everything": EVERYTHING,
    "patterns": PATTERNS,
    "processes": PROCESSES,
    "modules": MODULES,
}


def some_clauses(vocabulary: Vocabulary, number: int) -> list[Clause]:
    """Of up to four literals of any weight, with any signs."""
    random = Random(0)
    every = [k for size in range(4) for k in combinations_with_replacement(vocabulary.kinds, size)]
    chosen = random.sample(every, min(len(every), 8))
    schemas = [ClauseSchema(vocabulary, kinds, min(HEAVIEST, 3 - len(kinds))) for kinds in chosen]
    found = []
    for schema in random.choices([each for each in schemas if each.atoms], k=number):
        part = sum({1 << random.randrange(len(schema.atoms)) for _ in range(random.randint(1, 4))})
        found.append(Clause(schema, part, part & random.getrandbits(len(schema.atoms))))
    return found


def all_rows(state: Rows, schema: ClauseSchema) -> set[int]:
    return {state.row(schema, chosen) for chosen in state.choices(schema.kinds)}


def is_in_a_row(clause: Clause, state: Rows) -> bool:
    return any(row & clause.part == clause.row for row in all_rows(state, clause.schema))


@pytest.mark.nightly
@pytest.mark.parametrize("name", TEXTS)
def test_a_clause_that_is_pasted_into_the_file_says_what_its_rows_say(name: str) -> None:
    proof, instance, states = small(TEXTS[name])
    states = Random(0).sample(states, min(len(states), 25))
    vocabulary = Vocabulary(proof)
    clauses = some_clauses(vocabulary, 150)
    lemma = Invariant("Pasted", tuple(term_of(each, vocabulary, proof.names) for each in clauses))
    again = f"proof Again\n  for any {', '.join(proof.general)}\n  Pasted by induction\n"
    text = TEXTS[name]
    printed = declaration(lemma, proof)
    assert ("first rename" in printed) == (name == "processes")
    if "first rename the local `tries`" in printed:
        text = text.replace("let tries", "let before").replace("1 - tries", "1 - before")
    pasted = small(f"{text}\n{printed}\n\n{again}", False)[1]
    read = pasted.proof.model.property("Pasted")
    assert isinstance(read, Invariant)
    rows = [Rows(vocabulary, instance, state) for state in states]
    sample, said = Sample(vocabulary, instance, states), set()
    for clause, term, line in zip(clauses, lemma.parts, read.parts, strict=True):
        right = [pasted.evaluators.of(line)(Frame(state, {})) for state in states]
        assert [
            instance.evaluators.of(instance.instantiated(term))(Frame(s, {})) for s in states
        ] == right
        assert [each.allows(clause) for each in rows] == right
        assert [not is_in_a_row(clause, each) for each in rows[:1]] == right[:1]
        assert sample.allows(clause) == all(right)
        said.add(all(right))
    assert said == {True, False}


@pytest.mark.parametrize("name", ["mixed", "subsets"])
@pytest.mark.parametrize("count", [1, 29, 30, 31, 64, 65])
def test_columns_have_the_values_that_the_interpreter_gives(name: str, count: int) -> None:
    specimen = corpus.specimen(name)
    assert isinstance(specimen, Specimen)
    states = (list(specimen.states) * count)[:count]
    evaluators = small(TICKETS)[1].evaluators
    columns, compared = Columns(states, evaluators), 0
    for term in walk(specimen.model.actions, called=False):
        if not isinstance(term, Term) or not is_closed(term):
            continue
        for number, state in enumerate(states):
            try:
                right = evaluators.of(term)(Frame(state, {}))
            except Failed:
                continue
            assert columns.of(term, {}).get(right, 0) >> number & 1, term
            compared += 1
    assert compared > 10 * count


def is_closed(term: Term) -> bool:
    parts = list(walk(term, called=False))
    bound = {getattr(each, "name", None) for each in parts if not isinstance(each, Name)}
    return all(each.name in bound for each in parts if isinstance(each, Name))


def strangers(states: list[State], number: int) -> list[State]:
    """Unreachable states, made of the variables of reachable ones."""
    random = Random(1)
    made = (tuple(map(random.choice, zip(*states, strict=True))) for _ in range(number))
    return [each for each in made if each not in states]


@pytest.mark.slow
def test_short_clauses_are_found_exactly_where_there_are_some() -> None:
    proof, instance, states = small(TICKETS)
    vocabulary = Vocabulary(proof)
    separator = Separator(vocabulary, [Sample(vocabulary, instance, states)])
    reachable = [Rows(vocabulary, instance, each) for each in states]
    schemas = [
        ClauseSchema(vocabulary, kinds, 0) for kinds in [(), *((k,) for k in vocabulary.kinds)]
    ]
    allowed = {e: {row for each in reachable for row in all_rows(each, e)} for e in schemas}
    costs = set()
    for state in strangers(states, 60):
        bad = Rows(vocabulary, instance, state)
        right = [
            Clause(schema, part, row & part).cost
            for schema in schemas
            for row in all_rows(bad, schema)
            for length in range(1, 4 - len(schema.kinds))
            for part in (
                sum(1 << i for i in c) for c in combinations(range(len(schema.atoms)), length)
            )
            if all((row ^ each) & part for each in allowed[schema])
        ]
        found = next((c for cost in (1, 2, 3) if (c := list(separator.clauses(bad, cost, 0)))), [])
        for clause in found:
            assert not bad.allows(clause)
            assert all(each.allows(clause) for each in reachable)
        if right:
            assert {each.cost for each in found} == {min(right)}
            costs.add(min(right))
    assert costs == {1, 2, 3}


def test_one_state_has_a_nearest_row_exactly_if_one_of_its_rows_agrees() -> None:
    proof, instance, states = small(TICKETS)
    vocabulary = Vocabulary(proof)
    state, said = Rows(vocabulary, instance, states[-1]), set()
    for clause in some_clauses(vocabulary, 20):
        rows = all_rows(state, clause.schema)
        agreeing = {row for row in rows if row & clause.part == clause.row}
        assert state.nearest(clause.schema, clause.row, clause.part) in (agreeing or {None})
        said.add(bool(agreeing))
    assert said == {True, False}


@pytest.mark.parametrize(("high", "end"), [(1000, OutOfTime), (10**18, Unsupported)])
def test_columns_give_up_at_a_large_domain(high: int, end: type[Exception]) -> None:
    file = load(
        "protocol P\nstate\n  s\n    x: int = 0\n"
        "invariant I\n  forall i in 0..s.x: i != 5\ncheck c\n  expect holds\n"
    )
    invariant = file.instance("c").model.property("I")
    assert isinstance(invariant, Invariant)
    columns = Columns([(high,)], small(TICKETS)[1].evaluators)
    with pytest.raises(end), WorkLimit(bool, 100).applied():
        columns.of(invariant.parts[0], {})
