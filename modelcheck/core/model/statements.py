"""Statements: the guards and updates that actions and operations consist of."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal, TypeAlias

from attrs import field

from modelcheck.core.model.terms import Binder, Function, Term, Typed
from modelcheck.core.model.types import Map, Seq, Type
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Spanned


@frozen
class AtKey:
    """A step in an update's access path: a map key, or a sequence position counted from 1."""

    key: Term


@frozen
class AtField(Typed):
    """A step in an update's access path: a field of a union value.

    The access is undefined if the value's variant has no such field of this type.
    """

    name: str


@frozen
class Place(Typed):
    """The target of an update: a variable, its group member, and a path into its value.

    type  the type of the value at the end of the path
    """

    variable: Variable
    index: Term | None = None
    path: tuple[AtKey | AtField, ...] = ()

    def key_types(self) -> Iterator[Type | None]:
        """Yield for each step of the path the keys of the map that it enters; None for no map."""
        whole = self.variable.type
        for step in self.path:
            yield whole.key if isinstance(whole, Map) else None
            if isinstance(step, AtField):
                whole = step.type
            else:
                assert isinstance(whole, Map | Seq)
                whole = whole.value if isinstance(whole, Map) else whole.element


@frozen
class Guard(Spanned):
    """The statement `when P`, a precondition of an action. It never occurs in a nested block.

    limit       the text of P if the guard is a `limit P`, which only keeps the model finite
    is_control  true for the implicit first guard of a step of a process: the process is at the step
    """

    condition: Term
    limit: str | None = None
    is_control: bool = field(default=False, kw_only=True)


@frozen
class Bind(Spanned):
    """A statement that binds a name for the rest of its block: `let name = t`, or a pattern."""

    name: str
    value: Term


@frozen
class Assign(Spanned):
    """The assignment statement `place := t`."""

    place: Place
    value: Term


@frozen
class Change(Spanned):
    """The update statement `place += t` or `place -= t`.

    Its meaning depends on the type of the place:

    numbers    t is a number
    sets       t is a set of what is added or removed (also where one element was written)
    bags       t is a bag (also where one element was written)
    sequences  t is the one element appended; only +=

    rule  the name of the named rule that labels it, as `without` takes it; only reports read it
    """

    place: Place
    operator: Literal["+=", "-="]
    value: Term
    rule: str = field(default="", eq=False, repr=False, kw_only=True)


@frozen
class Choice(Spanned):
    """The `if` statement, which executes one of two blocks."""

    condition: Term
    then: tuple[Statement, ...]
    otherwise: tuple[Statement, ...] = ()


@frozen
class Repeat(Spanned):
    """The `for` statement, which executes its body for every choice, all in one step."""

    binders: tuple[Binder, ...]
    body: tuple[Statement, ...]


@frozen
class Lose(Spanned):
    """The statement `lose n`, which resets an owner's volatile variables to initial values.

    module  if not empty, only the variables of this module instance are reset
    """

    owner: Owner
    index: Term | None = None
    module: str = ""

    def resets(self, variable: Variable) -> bool:
        """Return true if the statement resets a variable, for its member if it has one."""
        is_owned = variable.owner.name == self.owner.name
        return variable.volatile and is_owned and variable.is_within(self.module)


@frozen
class Effect(Spanned):
    """A named, reusable block of updates with parameters, like a procedure.

    Arguments are checked against the bounds of their types. It has no guards and is not recursive.

    module      the module instance that declares it; "" for the protocol
    is_on_lose  true for the `on lose` block of a module
    shown_result  for the updates of an operation, the function that computes its result. Only
                reports evaluate it, so traversals of a model do not visit it
    """

    name: str
    parameters: tuple[tuple[str, Type], ...]
    body: tuple[Statement, ...] = field(repr=False)
    module: str = field(default="", repr=False, kw_only=True)
    is_on_lose: bool = field(default=False, repr=False, kw_only=True)
    shown_result: Function | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class Invoke(Spanned):
    """A statement that calls an effect (a named block of updates) with arguments."""

    effect: Effect
    arguments: tuple[Term, ...]


@frozen
class CallOperation(Spanned):
    """The statement `call reg.write(v) by c`, which records a call in the history."""

    object: str
    operation: str
    arguments: tuple[Term, ...]
    caller: Term


@frozen
class ReturnOperation(Spanned):
    """The statement `return v by c`, which completes the caller's open operation.

    value        None if nothing is returned
    caller       None for the `returns v` of an operation in a sequential specification
    one_of_many  true if it may follow another return in the step, since no property reads `result`
    """

    value: Term | None
    caller: Term | None
    one_of_many: bool = False


@frozen
class AbandonOperation(Spanned):
    """The statement `abandon c`: the caller gives up its open operation without a result."""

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
