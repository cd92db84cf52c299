"""Domains, binders, and the terms that go through choices.

`choices` of binders walks all ways to choose, first binder slowest: for each it
puts the names into the frame and yields. A binder's name is followed by its
`where`, the names its pattern binds, and the next binder.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, TypeAlias, assert_never

from modelcheck.analysis.members import is_unordered
from modelcheck.interpreter.frame import Evaluator, Failed, Frame, Of, undefined
from modelcheck.model.error_text import not_unique_message
from modelcheck.model.failure import Failure
from modelcheck.model.stopping import poll, polling
from modelcheck.model.terms import (
    Binder,
    Collect,
    Count,
    Domain,
    Exists,
    Forall,
    Interval,
    Subsets,
    Sum,
    The,
    Values,
)
from modelcheck.model.types import Bag, Seq
from modelcheck.model.values import Value, make_set, show

Choices: TypeAlias = Callable[[Frame], Iterator[None]]
Quantified: TypeAlias = Collect | Forall | Exists | Count | Sum | The

_FEW_VALUES = 32


def domain_values(domain: Domain, of: Of, *, occurrences: bool = False) -> Evaluator:
    """What a domain goes through, in its order: an iterable that may be used only once.

    Every loop over a model's choices uses this, so here evaluation can be stopped: the meaning and
    the iterable raise OutOfTime.

    occurrences  whether equal elements of a bag or sequence come as often as they are there
    """
    values_of = _domain_values(domain, of, occurrences)

    def values(frame: Frame) -> Iterable[Value]:
        poll()
        found: Iterable[Value] = values_of(frame)
        # One poll is enough for a few values. A slice, since `len` fails for a very long range.
        is_short = isinstance(found, tuple | range) and not found[_FEW_VALUES : _FEW_VALUES + 1]
        return found if is_short else polling(found)

    return values


def _domain_values(domain: Domain, of: Of, occurrences: bool) -> Evaluator:
    match domain:
        case Values(term):
            repeats = isinstance(term.type, Bag | Seq) and not occurrences
            return _distinct(of(term)) if repeats else of(term)
        case Interval(low, high):
            first, last = of(low), of(high)
            return lambda frame: range(first(frame), last(frame) + 1)
        case Subsets(whole):
            members = of(whole)
            return lambda frame: subsets(members(frame))
        case _:
            assert_never(domain)


def _distinct(collection: Evaluator) -> Evaluator:
    return lambda frame: dict.fromkeys(collection(frame))


def subsets(members: tuple[Value, ...]) -> Iterator[tuple[Value, ...]]:
    """All subsets of a set, in canonical order, one at a time: they may not fit in memory."""
    yield ()
    for position, least in enumerate(members):
        for rest in subsets(members[position + 1 :]):
            yield (least, *rest)


def choices(binders: Sequence[Binder], of: Of, *, occurrences: bool = False) -> Choices:
    """All choices of the binders, in order; each is in the frame's names while it is yielded."""
    walk: Choices | None = None
    for binder in reversed(binders):
        walk = _choices_of_one(binder, walk, of, occurrences)
    return walk if walk is not None else _only_choice


def _only_choice(frame: Frame) -> Iterator[None]:
    yield


def _choices_of_one(binder: Binder, rest: Choices | None, of: Of, occurrences: bool) -> Choices:
    name, domain = binder.name, domain_values(binder.domain, of, occurrences=occurrences)
    accept = acceptance(binder, of)

    def walk(frame: Frame) -> Iterator[None]:
        names = frame.names
        for value in domain(frame):
            names[name] = value
            if accept is not None and not accept(frame):
                continue
            if rest is None:
                yield
            else:
                yield from rest(frame)

    return walk


def acceptance(binder: Binder, of: Of) -> Evaluator | None:
    """Whether `where` accepts the binder's name, and binds what its pattern binds; None: always."""
    where = None if binder.where is None else of(binder.where)
    lets = [(name, of(value)) for name, value in binder.lets]
    if where is None and not lets:
        return None
    if not lets:
        return where

    def accept(frame: Frame) -> bool:
        if where is not None and not where(frame):
            return False
        for name, value in lets:
            frame.names[name] = value(frame)
        return True

    return accept


# --- terms over choices ------------------------------------------------------------


def quantified_evaluator(term: Quantified, of: Of) -> Evaluator:
    """The meaning of a quantifier, count, sum, comprehension or `the`."""
    match term:
        case Forall():
            refuted = decider(term.binders, of(term.body), False, of)
            return lambda frame: not refuted(frame)
        case Exists():
            return decider(term.binders, of(term.body), True, of)
        case Count() | Sum():  # true counts as 1
            return _sum(choices(term.binders, of, occurrences=True), of(term.body))
        case Collect():
            walk, head = choices(term.binders, of), of(term.head)
            return lambda frame: make_set(_each(walk, head, frame))
        case The():
            return _the(term, choices([term.binder], of), of(term.body))
        case _:
            assert_never(term)


def _each(walk: Choices, body: Evaluator, frame: Frame) -> Iterable[Any]:
    for _ in walk(frame):
        yield body(frame)


def decider(binders: Sequence[Binder], body: Evaluator, deciding: bool, of: Of) -> Evaluator:
    """Whether the body is `deciding` for some choice; the first such choice stays in the frame.

    Members have no order: one without a value is an error only if no other one decides.
    """
    if not binders:
        return body if deciding else lambda frame: not body(frame)
    binder, rest = binders[0], decider(binders[1:], body, deciding, of)
    name, domain, accept = binder.name, domain_values(binder.domain, of), acceptance(binder, of)
    skipped = Failed if is_unordered(binder) else ()

    def decides(frame: Frame) -> bool:
        first: Failure | None = None
        for value in domain(frame):
            frame.names[name] = value
            try:
                if (accept is None or accept(frame)) and rest(frame):
                    return True
            except skipped as failed:
                first = first or failed.failure
        if first is not None:
            raise Failed(first)
        return False

    return decides


def _sum(walk: Choices, body: Evaluator) -> Evaluator:
    def total(frame: Frame) -> int:
        number = 0
        for _ in walk(frame):
            number += body(frame)
        return number

    return total


def _the(term: The, walk: Choices, body: Evaluator) -> Evaluator:
    name, type_, span = term.binder.name, term.binder.type, term.span

    def the(frame: Frame) -> Any:
        fitting = [frame.names[name] for _ in walk(frame) if body(frame)]
        if len(fitting) == 1:
            return fitting[0]
        shown = tuple(show(type_, value) for value in fitting[:2])
        raise undefined(not_unique_message(len(fitting), shown), span)

    return the
