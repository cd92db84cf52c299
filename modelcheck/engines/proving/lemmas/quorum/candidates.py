"""Lists the lemmas about an election that hold in all sampled states, the most useful first."""

from __future__ import annotations

import operator
from collections.abc import Callable, Container, Iterator, Sequence
from itertools import combinations, product
from typing import Literal

from modelcheck.core.model.terms import (
    And,
    Arithmetic,
    Binder,
    Compare,
    Equal,
    Exists,
    Forall,
    Implies,
    Not,
    Size,
    Term,
    literal,
)
from modelcheck.core.model.types import INT, Type
from modelcheck.engines.proving.lemmas.atoms import Operand
from modelcheck.engines.proving.lemmas.operands import is_key, is_number
from modelcheck.engines.proving.lemmas.quorum.remembered import RememberedVotes
from modelcheck.engines.proving.lemmas.quorum.runs import (
    Condition,
    Relation,
    Runs,
    ScopeTable,
    is_within,
    united,
    weakest,
)
from modelcheck.engines.proving.lemmas.quorum.scopes import LemmaScope, variables_of
from modelcheck.engines.proving.lemmas.quorum.votes import choices
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import polling


@frozen(eq=False)
class Candidate:
    """A lemma of one line, in which `remembered.CAST` is free. A cheaper one is tried first."""

    term: Term
    cost: int = 0


def one_vote(votes: RememberedVotes) -> Candidate:
    """Return the lemma that a voter has one candidate in a round."""
    one, (voter, candidate, round_) = votes.each_vote("#a")
    other, (its_voter, its_candidate, its_round) = votes.each_vote("#b")
    premises = Equal(voter, its_voter), Equal(round_, its_round)
    return Candidate(_for_all((one, other), premises, Equal(candidate, its_candidate)))


def lower_bounds(runs: Runs) -> Iterator[Term]:
    """Yield a lower bound of each `int`. In the instance that selects lemmas, its type has that."""
    for table in runs.tables:
        for column in (column for column in table.numbers if column >= table.first_own):
            if table.scalars[column].type == INT:
                claim = Compare(">=", table.terms([column]), (literal(runs.least_number),))
                yield _for_all(table.scope.binders, table.premises([column], ()), claim)


def candidates(votes: RememberedVotes, runs: Runs) -> list[Candidate]:
    """List the other lemmas."""
    found = [candidate for table in runs.tables for candidate in _about_votes_in(votes, table)]
    found += _about_voters(votes, runs)
    found += _kept_votes(votes, runs)
    for table in runs.tables:
        found += _facts(table, table.columns[table.first_own :], most=1, cost=3)
    return sorted(found, key=lambda candidate: candidate.cost)


def _about_votes_in(votes: RememberedVotes, table: ScopeTable) -> Iterator[Candidate]:
    """Yield that some scalars are a winner with its round, or a vote that was cast."""
    election = votes.election
    conditions = _premises(table)
    kinds: tuple[tuple[Callable[..., Term], Relation, tuple[Type, ...]], ...] = (
        (votes.has_won, election.won, (election.candidate,)),
        (votes.has_voted, election.cast, (election.voter, election.candidate)),
    )
    # A node may raise its round only when it has won, or again after that.
    for offset, (build, relation, members) in product((0, 1, -1), kinds):
        shifted = {(*key[:-1], key[-1] - offset): states for key, states in relation.items()}
        for columns in choices(table, election.voter, *members):
            *nodes, round_ = table.terms(columns)
            if offset:
                round_ = Arithmetic("+", round_, literal(offset), type=INT)
            claim = table.contained(build(*nodes, round_), shifted, *columns)
            yield from _implications(table, conditions, claim, most=2, cost=4 * abs(offset))


def _about_voters(votes: RememberedVotes, runs: Runs) -> Iterator[Candidate]:
    """Yield what a vote implies about the variables of its voter."""
    election = votes.election
    binder, fields = votes.each_vote("#0")
    for table in runs.tables:
        scope = table.scope
        if scope.binder and not scope.outer and is_key(scope.binder.type, election.voter):
            voter, *others = map(Operand, fields)
            roots = *others, voter, *variables_of(votes.proof, voter.term)
            joined = LemmaScope(votes.proof, roots, binder)
            rows = {
                (*vote[1:], *row): states & since
                for row, states in table.rows
                for vote, since in election.cast.items()
                if vote[0] == row[0] and states & since
            }
            yield from _facts(ScopeTable(joined, rows), range(len(others)), most=2, cost=0)


def _kept_votes(votes: RememberedVotes, runs: Runs) -> Iterator[Candidate]:
    """Yield that a collection keeps every vote, or at least its voter and round."""
    election = votes.election
    binder, fields = votes.each_vote("#a")
    for table, kept in product(runs.tables, ((0, 1, 2), (0, 2))):
        wanted = united((tuple(vote[i] for i in kept), s) for vote, s in election.cast.items())
        values = [fields[i] for i in kept]
        for columns in choices(table, election.voter, *(value.type for value in values[:-1])):
            rows = table.defined(columns)
            if not is_within(wanted, united(table.project(columns, rows))):
                continue
            tags = [
                tag
                for tag in table.tags
                if rows & ~tag.rows
                and is_within(wanted, united(table.project(columns, rows & tag.rows)))
            ]
            tests = (
                *table.premises(columns, tags),
                *map(Equal, table.terms(columns), values, strict=False),
            )
            yield Candidate(Forall((binder,), Exists(table.scope.binders, And(tests))), cost=2)


def _facts(table: ScopeTable, subject: Container[int], most: int, cost: int) -> Iterator[Candidate]:
    """Yield implications between tests of scalars, of which one must be among the `subject`."""
    conditions = _premises(table)
    for claim in polling([*_comparisons(table), *table.tags]):
        is_about_it = any(column in subject for column in claim.columns)
        # A test of the same scalars would only give a tautology.
        usable = [
            condition
            for condition in conditions
            if set(condition.columns) != set(claim.columns)
            if is_about_it or any(column in subject for column in condition.columns)
        ]
        yield from _implications(table, usable, claim, most, cost)


def _premises(table: ScopeTable) -> list[Condition]:
    """List the tags, the equalities between numbers, and that a number is not its initial 0."""
    found = list(table.tags)
    for pair in combinations(table.numbers, 2):
        found.append(table.condition(Equal(*table.terms(pair)), operator.eq, *pair))
    for column in table.numbers:
        is_positive = Compare(">", table.terms([column]), (literal(0),))
        found.append(table.condition(is_positive, lambda number: number > 0, column))
    return found


def _comparisons(table: ScopeTable) -> Iterator[Condition]:
    for pair in combinations(table.columns, 2):
        left, right = table.terms(pair)
        if isinstance(left, Size) or isinstance(right, Size):
            # Sizes are hard for the solver, and only needed for a counter beside a tally.
            if pair[0] in table.numbers:
                yield table.condition(Equal(left, right), operator.eq, *pair)
        elif is_number(left.type) and is_number(right.type):
            yield table.condition(Equal(left, right), operator.eq, *pair)
            for sign, test in _ORDERS.items():
                yield table.condition(Compare(sign, (left,), (right,)), test, *pair)
        elif left.type == right.type:
            yield table.condition(Equal(left, right), operator.eq, *pair)
            yield table.condition(Not(Equal(left, right)), operator.ne, *pair)


_ORDERS: dict[Literal["<", "<=", ">", ">="], Callable[[int, int], bool]] = {
    "<=": operator.le,
    ">=": operator.ge,
    "<": operator.lt,
    ">": operator.gt,
}


def _implications(
    table: ScopeTable, conditions: Sequence[Condition], claim: Condition, most: int, cost: int
) -> Iterator[Candidate]:
    """Yield the claim under each weakest choice of at most so many conditions."""
    rows = table.defined(claim.columns) if claim.rows else 0
    for chosen, _ in weakest(conditions, rows, most, lambda some: not some & ~claim.rows):
        term = _for_all(table.scope.binders, table.premises(claim.columns, chosen), claim.term)
        yield Candidate(term, cost + len(chosen) ** 2)


def _for_all(binders: tuple[Binder, ...], premises: tuple[Term, ...], claim: Term) -> Term:
    body = Implies(And(premises), claim) if premises else claim
    return Forall(binders, body) if binders else body
