"""Builds the expressions about the proof variable that remembers votes, and its finite instances.

Every step adds to the variable the votes that the places hold before it.
"""

from __future__ import annotations

from typing import Any

from attrs import evolve

from modelcheck.core.model import statements, terms
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import And, Binder, Collect, Name, Term, Values
from modelcheck.core.model.types import INT, Field, Range, Set, Type, Union, Variant
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.engines.proving.election import (
    remembering,
    vote_variable,
    with_update,
    with_variable,
)
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.operands import domain_of
from modelcheck.engines.proving.lemmas.quorum.votes import Election, Place

CAST = "#cast"
"""In a lemma, the name of all votes so far: the remembered ones, and those in the places."""

_SLOTS = 5
"""A second leader can take a request, two votes and both announcements in one set of messages."""

_FIELDS = "voter", "candidate", "round"


def _vote_type(*types: Type) -> Union:
    return Union("#Vote", (Variant("#Vote", tuple(map(Field, _FIELDS, types, strict=False))),))


class RememberedVotes:
    """The votes of an election as expressions.

    proof     the user's, with the new variable
    all_cast  the value of `CAST`
    """

    def __init__(self, proof: Proof, election: Election) -> None:
        self.election = election
        self._types = election.voter, election.candidate, INT
        self._vote = _vote_type(*self._types)
        votes = Set(self._vote)
        self._cast = Name(CAST, type=votes)
        self._variable = vote_variable(proof, votes)
        cast: Term = terms.Read(self._variable, type=votes)
        for place in election.places:
            cast = terms.Combine("union", cast, self._held_in(place), type=votes)
        # In a function, the names that the places bind cannot clash with those around the call.
        self.all_cast = terms.Call(terms.Function(CAST, (), votes, cast), (), type=votes)
        self.proof = remembering(proof, self.all_cast)

    def instance(self, plain: FiniteInstance, integers: Range) -> FiniteInstance:
        """Add the variable to a finite instance, in which `int` has only these values."""
        plain = _with_integers(plain, integers)
        types = (plain.instantiated(place.values[-1].type) for place in self.election.places)
        ranges = [type_ if isinstance(type_, Range) else integers for type_ in types]
        rounds = Range(min(range_.low for range_ in ranges), max(range_.high for range_ in ranges))
        vote = _vote_type(*plain.instantiated(self._types[:2]), rounds)
        variable = evolve(self._variable, type=Set(vote))
        instance = FiniteInstance(plain.sizes, with_variable(plain.proof, variable), _SLOTS)
        instance.replace(self._vote, vote)
        instance.proof = with_update(instance.proof, instance.instantiated(self.all_cast))
        return instance

    def interpreted(self, plain: FiniteInstance) -> FiniteInstance:
        """Add the variable to a finite instance in which expressions are only evaluated."""
        return FiniteInstance(plain.sizes, with_variable(plain.proof, self._variable))

    def each_vote(self, name: str) -> tuple[Binder, tuple[Term, ...]]:
        """Return a binder over all votes so far, and the voter, candidate and round of its vote."""
        vote = Name(name, type=self._vote)
        fields = (
            terms.Get(vote, field.name, type=field.type) for field in self._vote.variants[0].fields
        )
        return Binder(name, Values(self._cast), type=self._vote), tuple(fields)

    def has_voted(self, *vote: Term) -> Term:
        """Build the condition that a voter has voted for a candidate in a round."""
        # `instance` bounds only `self._vote`, so this copy of the type accepts any round.
        return terms.In(terms.Make(0, vote, type=_vote_type(*self._types)), self._cast)

    def has_won(self, candidate: Term, round_: Term) -> Term:
        """Build the condition that a majority has voted for a candidate in a round."""
        voter = Name("#voter", type=self.election.voter)
        domain = domain_of(voter.type)
        assert domain is not None
        voters = Binder(
            voter.name, domain, self.has_voted(voter, candidate, round_), type=voter.type
        )
        return terms.Majority(Collect(voter, (voters,), type=Set(voter.type)), voter.type)

    def _held_in(self, place: Place) -> Term:
        vote = terms.Make(0, place.values, type=self._vote)
        *outer, last = place.binders
        if place.premises:
            last = evolve(last, where=And(place.premises))
        return Collect(vote, (*outer, last), type=Set(self._vote))


def _with_integers(instance: FiniteInstance, integers: Range) -> FiniteInstance:
    """Narrow the ranges that stand in for `int`, which multiply the possible messages."""
    model = instance.proof.model
    # A variable that is given another constant, such as a timeout, needs its range.
    written = [
        (node.place.type, node.value)
        for node in walk(model.actions)
        if isinstance(node, statements.Assign)
    ]
    first = [
        (variable.type, model.initial[variable.position].value) for variable in model.variables
    ]
    kept = [
        type_.inferred
        for type_, value in (*written, *first)
        if isinstance(type_, Range) and isinstance(value, terms.Number)
        if not integers.low <= value.value <= integers.high
    ]
    copies: dict[int, Any] = {}

    def narrowed(part: Any) -> Any:
        if isinstance(part, Range) and part.inferred not in (None, *kept):
            return evolve(part, low=integers.low, high=integers.high)
        if id(part) not in copies:
            copies[id(part)] = (
                part if isinstance(part, str | int | None) else rebuilt(part, narrowed)
            )
        return copies[id(part)]

    variables, actions, initial, init = narrowed(
        (model.variables, model.actions, model.initial, model.init)
    )
    model = evolve(model, variables=variables, actions=actions, initial=initial, init=init)
    return FiniteInstance(instance.sizes, evolve(instance.proof, model=model))
