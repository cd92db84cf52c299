"""Finds the places of the state that behave like votes.

A *place* is a voter, a candidate and a round among the scalars of a scope, under at most two
conditions. It can hold votes if in no run a voter ever has two candidates there for one round.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, partial
from itertools import chain, pairwise, product

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import Binder, Count, Majority, Size, Term, Universe
from modelcheck.core.model.types import Set, Sort, Type
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.visit import dependence, walk
from modelcheck.engines.proving.lemmas.operands import is_key, is_number, is_record
from modelcheck.engines.proving.lemmas.patterns import key_types
from modelcheck.engines.proving.lemmas.quorum.runs import (
    Relation,
    Row,
    Runs,
    ScopeTable,
    is_within,
    united,
    weakest,
)
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import polling

_FEWEST_VOTERS = 3

_LEAST_GAIN = 1.01
"""A further place must make the majorities this much earlier. A rare one may fit by chance."""


@frozen(eq=False)
class Place:
    """The tuples `{(voter, candidate, round) | binders where premises}`.

    values  these three expressions
    ever    for each tuple, the sampled states from the first in each run that has it
    """

    binders: tuple[Binder, ...]
    premises: tuple[Term, ...]
    values: tuple[Term, ...]
    ever: Relation


@frozen(eq=False)
class Election:
    """Places that together give each voter one vote in a round.

    cast  the votes (voter, candidate, round) that they have had so far in each sampled state
    won   the pairs (candidate, round) for which a majority has voted so far
    """

    voter: Type
    candidate: Type
    places: tuple[Place, ...]
    cast: Relation
    won: Relation

    @property
    def score(self) -> int:
        """This is higher if more majorities are seen, and earlier."""
        return sum(states.bit_count() for states in self.won.values())


def voter_types(proof: Proof) -> list[Type]:
    """List the types of members of which the actions may test a quorum; none without numbers."""
    if not any(
        is_number(t) for variable in proof.model.variables for t in types_in(variable.whole_type)
    ):
        return []
    found: list[Type] = []
    counted: list[Type] = []
    for node in walk((proof.model.actions, proof.axioms)):
        match node:
            case Majority(_, of) | Size(Universe(of)):
                found.append(of)
            case Size(collection) if isinstance(collection.type, Set):
                counted += types_in(collection.type.element)
            case Count(binders):
                counted += (type_ for binder in binders for type_ in types_in(binder.type))
            case _:
                pass
    # The quorum of numbered nodes, or of a fixed number of nodes, can be a plain number.
    sized = (t for t in key_types(proof) if is_number(t) or (isinstance(t, Sort) and t.size))
    found += (type_ for type_ in sized if type_ in counted)
    return [t for t in dict.fromkeys(found) if dependence(t) or cardinality(t) >= _FEWEST_VOTERS]


def elections(proof: Proof, runs: Runs) -> list[Election]:
    """List the elections that fit the runs, the most likely first."""
    held = (type_ for variable in proof.model.variables for type_ in types_in(variable.whole_type))
    members = [*(t for t in held if isinstance(t, Sort)), *(o.key for o in proof.model.owners)]
    found = [
        election
        for voter in voter_types(proof)
        for candidate in dict.fromkeys([voter, *filter(None, members)])
        if not (is_record(voter) or is_record(candidate))
        for election in _greedily(runs, voter, candidate)
    ]
    return sorted(found, key=lambda election: -election.score)


def choices(table: ScopeTable, voter: Type, *members: Type) -> Iterator[tuple[int, ...]]:
    """Yield each choice of scalars for these members and a round that reads the last binder."""
    types = [scalar.type for scalar in table.scalars]
    rounds = [i for i in table.numbers if not is_key(types[i], voter)]
    fitting = ([i for i in table.columns if is_key(types[i], member)] for member in members)
    return (
        columns for columns in polling(product(*fitting, rounds)) if max(columns) >= table.first_own
    )


def _greedily(runs: Runs, voter: Type, candidate: Type) -> Iterator[Election]:
    """Add the place that gives the earliest majorities, and yield the result of each step."""

    def election(places: Sequence[Place]) -> Election:
        cast = _cast_in(places)
        return Election(voter, candidate, tuple(places), cast, _majorities(runs, voter, cast))

    tables = (table for table in runs.tables if table.scope.binders)
    left = [place for table in tables for place in _places(runs, table, voter, candidate)]
    left.sort(key=lambda place: (len(place.binders), len(place.premises)))
    best = election(())
    while left:
        wider = max((election([*best.places, p]) for p in polling(left)), key=lambda e: e.score)
        if wider.score <= _LEAST_GAIN * best.score:
            return
        best = election(_without_redundant(wider.places))
        yield best
        left = [p for p in left if _is_one_vote(runs, chain(best.cast.items(), p.ever.items()))]


def _places(runs: Runs, table: ScopeTable, voter: Type, candidate: Type) -> Iterator[Place]:
    for columns in choices(table, voter, voter, candidate):
        passes = cache(partial(_holds_votes, runs, table, columns))
        selections = weakest(table.tags, table.defined(columns), 2, passes)
        if columns[0] == columns[1]:
            # Votes for oneself never conflict with each other, but only some of them are real.
            tags = (((tag,), tag.rows & table.defined(columns)) for tag in table.tags)
            selections += (selection for selection in tags if selection[1])
        distinct = {rows: conditions for conditions, rows in reversed(selections)}
        for rows, conditions in distinct.items():
            now = united(table.project(columns, rows))
            ever = {vote: runs.since(states) for vote, states in now.items()}
            premises = table.premises(columns, conditions)
            yield Place(table.scope.binders, premises, table.terms(columns), ever)


def _holds_votes(runs: Runs, table: ScopeTable, columns: Sequence[int], rows: int) -> bool:
    return _is_one_vote(runs, table.project(columns, rows))


def _is_one_vote(runs: Runs, votes: Iterable[tuple[Row, int]]) -> bool:
    ballots = defaultdict[Row, dict[object, int]](dict)
    for (voter, candidate, round_), states in votes:
        ballot = ballots[voter, round_]
        own = ballot[candidate] = ballot.get(candidate, 0) | runs.since(states)
        if any(
            own & others
            for other_candidate, others in ballot.items()
            if other_candidate != candidate
        ):
            return False
    return True


def _cast_in(places: Iterable[Place]) -> Relation:
    return united(*(place.ever.items() for place in places))


def _without_redundant(places: Sequence[Place]) -> list[Place]:
    kept = list(places)
    for place in places:
        if is_within(place.ever, _cast_in(p for p in kept if p is not place)):
            kept.remove(place)
    return kept


def _majorities(runs: Runs, voter: Type, cast: Relation) -> Relation:
    needed = {i: cardinality(i.instantiated(voter)) // 2 + 1 for i in runs.states_of}
    # For each candidate and round, the states with at least 0, 1, 2, ... votes.
    at_least = defaultdict[Row, list[int]](lambda: [-1] + [0] * max(needed.values()))
    for vote, states in cast.items():
        counts = at_least[vote[1:]]
        counts[1:] = [more | fewer & states for fewer, more in pairwise(counts)]
    return {
        key: sum(counts[needed[instance]] & own for instance, own in runs.states_of.items())
        for key, counts in at_least.items()
    }
