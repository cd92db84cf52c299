"""The model of a check with some bounds left open, so that it stands for all higher limits."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, NamedTuple

from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Bag, Int, Range, Seq, Set
from modelcheck.core.model.visit import conjuncts
from modelcheck.support.lazy_attrs import frozen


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
    """Yield each conjunct of the `limit` lines of some actions, also of their `let`s."""
    for action in actions:
        for guard in limits_of(action):
            for position, condition in enumerate(conjuncts(guard.condition, called=True)):
                yield LimitPart(action.name, guard.limit or "", position), condition
