"""Guesses lemmas from the limits of a model: `limit len(s) < N` suggests `len(s) <= N`.

These are only candidates. Another action may extend the sequence without a limit, so a proof
assumes one only after it has proved it by induction.
"""

from __future__ import annotations

from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.equations import any_value
from modelcheck.core.model.model import Invariant, Model
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Binder, Compare, Forall, Lookup, Name, Read, Size, Term
from modelcheck.core.model.types import Map, Seq, Type
from modelcheck.core.model.visit import conjuncts, free_names


class _Sequences(NamedTuple):
    """A state variable's sequence for every choice of the binders, and the variable's full name."""

    binders: tuple[Binder, ...]
    sequence: Term
    variable: str


def limit_lemmas(model: Model) -> tuple[Invariant, ...]:
    """Return a candidate lemma for each limit on the length of a sequence.

    Its name says what it states, such as `len(Server.log) <= LENGTH`, so no property of a file can
    have the same. The name comes from the source text, and so is the same in every instance.
    """
    statements = (statement for action in model.actions for statement in action.body)
    limits = (s.condition for s in statements if isinstance(s, Guard) and s.limit is not None)
    lemmas = filter(None, map(_lemma, conjuncts(*limits)))
    return tuple({lemma.name: lemma for lemma in lemmas}.values())


def _lemma(limit: Term) -> Invariant | None:
    match limit:
        case Compare("<", (Size(collection) as length,), (bound,)) if limit.span is not None:
            if not isinstance(collection.type, Seq) or free_names(bound):
                return None
            if (sequences := _for_all_members(collection)) is None:
                return None
            line: Term = Compare("<=", (evolve(length, collection=sequences.sequence),), (bound,))
            if sequences.binders:
                line = Forall(sequences.binders, line)
            bound_text = " ".join(limit.span.text.partition("<")[2].split())
            name = f"len({sequences.variable}) <= {bound_text}"
            return Invariant(name, (line,), lemma=True, span=limit.span)
    return None


def _for_all_members(place: Term) -> _Sequences | None:
    """Replace the member and the keys in `n.logs[p]` by bound names; None for other expressions."""
    match place:
        case Read(variable, None):
            return _Sequences((), place, variable.full_name)
        case Read(variable) if variable.owner.key is not None:
            binder, member = _bound(0, variable.owner.key)
            return _Sequences((binder,), evolve(place, index=member), variable.full_name)
        case Lookup(table) if isinstance(table.type, Map) and (outer := _for_all_members(table)):
            binder, key = _bound(len(outer.binders), table.type.key)
            entry = Lookup(outer.sequence, key, type=place.type)
            return _Sequences((*outer.binders, binder), entry, f"{outer.variable}[...]")
    return None


def _bound(number: int, type_: Type) -> tuple[Binder, Name]:
    name = f"#{number}"  # no name in a file has this form
    return Binder(name, any_value(type_), type=type_), Name(name, type=type_)
