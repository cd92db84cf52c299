"""Statements: the guards and updates that actions and operations consist of."""

from __future__ import annotations

from typing import Literal, TypeAlias

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.terms import Binder, Term, Typed
from modelcheck.model.types import Type
from modelcheck.model.variables import Owner, Variable
from modelcheck.source import Spanned


@frozen
class AtKey:
    """Into a map (by key) or a sequence (by position from 1)"""

    key: Term


@frozen
class AtField(Typed):
    """Into a field of a union value; undefined if its form has none of this type"""

    name: str


@frozen
class Place(Typed):
    """What an update writes: a variable, the member it belongs to, and a path into its value.

    type  of the value at the end of the path
    """

    variable: Variable
    index: Term | None = None
    path: tuple[AtKey | AtField, ...] = ()


@frozen
class Guard(Spanned):
    """`when P`; in an action, never in a block

    limit  of `limit P`, which only keeps the model finite, the text of P
    """

    condition: Term
    limit: str | None = None


@frozen
class Bind(Spanned):
    """`let name = t`, or a name bound by matching, for the statements after it in the same block"""

    name: str
    value: Term


@frozen
class Assign(Spanned):
    """`place := t`"""

    place: Place
    value: Term


@frozen
class Change(Spanned):
    """`place += t`, `place -= t`, by the place's type:

    numbers    t is a number
    sets       t is a set of what is added or removed (also where one element was written)
    bags       t is a bag (also where one element was written)
    sequences  t is the one element appended; only +=
    """

    place: Place
    operator: Literal["+=", "-="]
    value: Term


@frozen
class Choice(Spanned):
    """`if`: a block, or another"""

    condition: Term
    then: tuple[Statement, ...]
    otherwise: tuple[Statement, ...] = ()


@frozen
class Repeat(Spanned):
    """`for`: the block for every choice; all its updates happen in the one step"""

    binders: tuple[Binder, ...]
    body: tuple[Statement, ...]


@frozen
class Lose(Spanned):
    """`lose n`, `lose coordinator`: the owner's volatile variables return to their first values"""

    owner: Owner
    index: Term | None = None


@frozen
class Effect(Spanned):
    """A named block of updates; ranges of arguments are judged. No guards, no recursion."""

    name: str
    parameters: tuple[tuple[str, Type], ...]
    body: tuple[Statement, ...] = field(repr=False)


@frozen
class Invoke(Spanned):
    """An effect used as a statement"""

    effect: Effect
    arguments: tuple[Term, ...]


@frozen
class CallOperation(Spanned):
    """`call reg.write(v) by c`"""

    object: str
    operation: str
    arguments: tuple[Term, ...]
    caller: Term


@frozen
class ReturnOperation(Spanned):
    """`return v by c`; `value` is None where nothing is returned.

    In an operation of an object, `returns v`: then `caller` is None.

    one_of_many  it may follow another one in the step: no property reads `result`
    """

    value: Term | None
    caller: Term | None
    one_of_many: bool = False


@frozen
class AbandonOperation(Spanned):
    """`abandon c`"""

    caller: Term


Statement: TypeAlias = (
    Guard
    | Bind
    | Assign
    | Change
    | Choice
    | Repeat
    | Lose
    | Invoke
    | CallOperation
    | ReturnOperation
    | AbandonOperation
)
