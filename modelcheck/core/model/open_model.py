"""The model of a check with some bounds left open, so that it stands for all higher limits."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, NamedTuple

from attrs import evolve

from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import (
    And,
    Call,
    Compare,
    Forall,
    Function,
    If,
    Implies,
    In,
    Let,
    Term,
    Truth,
    Universe,
    literal,
)
from modelcheck.core.model.types import Bag, Int, Range, Seq, Set
from modelcheck.support.identity_cache import cached_by_identity
from modelcheck.support.lazy_attrs import frozen

_MOST_PARTS = 16


class TypeBound(NamedTuple):
    """One bound of a type. Types without a name share a bound if they have the same value there.

    value  an expression if the bound depends on an open parameter
    name   that of a declared range type, else ""
    """

    side: Literal["low", "high", "capacity"]
    value: int | Term
    name: str = ""


def bounds_of(type_: Int | Range | Set | Bag | Seq) -> list[TypeBound]:
    """Return the ends of a range, or the capacity of a collection, as far as it has them."""
    if isinstance(type_, Int | Range):
        name = "" if type_.declared is None else type_.declared.name
        low = [] if type_.low is None else [TypeBound("low", type_.low, name)]
        high = [] if type_.high is None else [TypeBound("high", type_.high, name)]
        return low + high
    capacity = type_.open_bound or type_.bound
    return [] if capacity is None else [TypeBound("capacity", capacity)]


@frozen
class OpenModel:
    """A check's model with the sizes of its sorts, but with some numbers left open.

    least      the least value of each open parameter. A widened type has a hidden one in its bound
    unlimited  the actions of whose limits the parameters were opened
    """

    model: Model
    least: Mapping[str, int]
    unlimited: frozenset[str] = frozenset()

    @property
    def parameters(self) -> tuple[str, ...]:
        """The open parameters that the file declares."""
        return tuple(name for name in self.least if name.isidentifier())

    @property
    def limited(self) -> frozenset[str]:
        """The other actions with a limit."""
        actions = self.model.actions
        return frozenset(action.name for action in actions if limits_of(action)) - self.unlimited


def limits_of(action: Action) -> list[Guard]:
    """Return the `limit` lines of an action."""
    return [line for line in action.body if isinstance(line, Guard) and line.limit]


class LimitPart(NamedTuple):
    """Names a conjunct of a `limit` line, by its position in the line."""

    action: str
    limit: str
    position: int


def limit_parts(actions: Iterable[Action]) -> Iterator[tuple[LimitPart, Term]]:
    """Yield each conjunct of the `limit` lines of some actions."""
    for action in actions:
        for guard in limits_of(action):
            yield from parts_of_limit(action, guard).items()


def parts_of_limit(action: Action, guard: Guard) -> dict[LimitPart, Term]:
    """Return the conjuncts of one `limit` line, also those inside the `let`s that it calls."""
    parts = enumerate(_split(guard.condition))
    return {LimitPart(action.name, guard.limit or "", position): part for position, part in parts}


def _split(condition: Term) -> list[Term]:
    """Return conditions whose conjunction is this one. Each has its own copy of what is around."""
    match condition:
        case And(operands):
            return [part for operand in operands for part in _split(operand)]
        case Call(function):
            calls: list[Term] = [evolve(condition, function=f) for f in _split_function(function)]
            return calls or [condition]
        case Let(body=body) | Forall(body=body):
            return [evolve(condition, body=part) for part in _split(body)]
        case Implies(_, right):
            return [evolve(condition, right=part) for part in _split(right)]
        # The limit of an operation that is called in a branch.
        case If(_, then, Truth(True)):
            return [evolve(condition, then=part) for part in _split(then)]
        case If(_, Truth(True), otherwise):
            return [evolve(condition, otherwise=part) for part in _split(otherwise)]
        case In(number, Universe(Range(low, high))):
            return _within(literal(low), number, literal(high))
        case In(number, Universe(Int(first, last))) if first is not None and last is not None:
            return _within(first, number, last)
        case _:
            return [condition]


def _within(low: Term, number: Term, high: Term) -> list[Term]:
    return [Compare(">=", (number,), (low,)), Compare("<=", (number,), (high,))]


def is_lower_end(part: Term) -> bool:
    """Return true for the first of the two parts of `n in Token`, which has no text of its own."""
    match part:
        case Call(Function(body=inner)) | Let(body=inner) | Forall(body=inner) | Implies(_, inner):
            return is_lower_end(inner)
        case If(_, inner, Truth(True)) | If(_, Truth(True), inner):
            return is_lower_end(inner)
        case _:
            return isinstance(part, Compare) and part.operator == ">=" and part.span is None


@cached_by_identity
def _split_function(function: Function) -> tuple[Function, ...]:
    """Return a function for each conjunct of the body; nothing if it stays whole."""
    parts = _split(function.body)
    # A chain of `let`s that each call the next one twice has exponentially many parts.
    if not 1 < len(parts) <= _MOST_PARTS:
        return ()
    return tuple(evolve(function, body=part) for part in parts)
