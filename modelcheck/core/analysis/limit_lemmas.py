"""Guesses lemmas from the limits of a model: `limit len(s) < N` suggests `len(s) <= N`.

These are only candidates. Another action may extend the sequence without a limit, so a proof
assumes one only after it has proved it by induction.
"""

from __future__ import annotations

from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.analysis.equations import any_value
from modelcheck.core.model.model import Invariant, Model
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import (
    Binder,
    Call,
    Compare,
    Forall,
    IsEmpty,
    Lookup,
    Name,
    Or,
    Read,
    Size,
    Term,
)
from modelcheck.core.model.types import Map, Seq, Type
from modelcheck.core.model.visit import conjuncts, free_names
from modelcheck.support.source import Span


class _Sequences(NamedTuple):
    """A state variable's sequence for every choice of the binders, with its text in reports."""

    binders: tuple[Binder, ...]
    sequence: Term
    text: str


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
        case Compare("<", (length,), (bound,)) | Compare(">", (bound,), (length,)):
            while isinstance(length, Call) and not length.arguments:  # `let n = len(log)`
                length = length.function.body
        case _:
            return None
    if not isinstance(length, Size) or not isinstance(length.collection.type, Seq):
        return None
    sequences = _for_all_members(length.collection)
    if sequences is None or free_names(bound) or bound.span is None:
        return None
    length = evolve(length, collection=sequences.sequence)
    # A proof may leave the bound open, and then also covers a negative one.
    line: Term = Or((Compare("<=", (length,), (bound,)), IsEmpty(sequences.sequence)))
    if sequences.binders:
        line = Forall(sequences.binders, line)
    name = f"len({sequences.text}) <= {_text(bound.span)}"
    return Invariant(name, (line,), lemma=True, span=limit.span)


def _for_all_members(place: Term) -> _Sequences | None:
    """Replace the member and the keys in `n.logs[p]` by bound names; None for other expressions.

    A constant key stays, because the other entries may have other limits.
    """
    match place:
        case Read(variable, None):
            return _Sequences((), place, variable.full_name)
        case Read(variable) if variable.owner.key is not None:
            binder, member = _bound(0, variable.owner.key)
            return _Sequences((binder,), evolve(place, index=member), variable.full_name)
        case Lookup(table, key) if isinstance(table.type, Map):
            if (outer := _for_all_members(table)) is None:
                return None
            if key.span is not None and not free_names(key) and not variables_read(key):
                entry = evolve(place, map=outer.sequence)
                return _Sequences(outer.binders, entry, f"{outer.text}[{_text(key.span)}]")
            binder, any_key = _bound(len(outer.binders), table.type.key)
            entry = evolve(place, map=outer.sequence, key=any_key)
            return _Sequences((*outer.binders, binder), entry, f"{outer.text}[...]")
    return None


def _text(span: Span) -> str:
    return " ".join(span.text.split())


def _bound(number: int, type_: Type) -> tuple[Binder, Name]:
    name = f"#{number}"  # no name in a file has this form
    return Binder(name, any_value(type_), type=type_), Name(name, type=type_)
