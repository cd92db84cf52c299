"""Turns the updates of an action into one expression for the new value of each variable.

All expressions read the old state. The resets of `lose` apply first, then the removals from sets
and bags, and then all other writes. Within one such phase the order does not matter, unless the
step has the runtime error `two-writes`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from functools import partial
from typing import assert_never

from modelcheck.core.model import statements as stmt
from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import Statement
from modelcheck.core.model.terms import Binder
from modelcheck.core.model.types import Bag, Seq, Set
from modelcheck.core.model.variables import Variable
from modelcheck.engines.tla import build, prelude
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.binders import enter
from modelcheck.engines.tla.errors import too_many_calls
from modelcheck.engines.tla.expressions import for_each_member
from modelcheck.engines.tla.loops import loop
from modelcheck.engines.tla.scope import TlaScope
from modelcheck.engines.tla.syntax import Expr

MOST_CALLS = 1000


class _Phase(Enum):
    RESET = auto()
    REMOVE = auto()
    WRITE = auto()


class NewValues:
    """Translates the updates of one model's actions."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self._writes: dict[int, set[tuple[int, _Phase]]] = {}

    def of(self, variable: Variable, block: Sequence[Statement], scope: TlaScope) -> Expr | None:
        """Return the value of a variable after a block; None if it stays. Raises SpecError."""
        old = new = scope.variables[variable.position]
        for phase in _Phase:
            new = _Pass(self, variable, phase).block(block, scope, new)
        return None if new == old else new

    def written_by(self, block: Sequence[Statement]) -> list[Variable]:
        """Return the variables that a block may write, in the order of the file."""
        positions = {position for statement in block for position, _ in self.writes(statement)}
        return [self.model.variables[position] for position in sorted(positions)]

    def writes(self, statement: Statement) -> set[tuple[int, _Phase]]:
        """Return the positions of the variables that a statement may write, with the phases."""
        if id(statement) not in self._writes:
            self._writes[id(statement)] = set(self._find_writes(statement))
        return self._writes[id(statement)]

    def _find_writes(self, statement: Statement) -> Iterator[tuple[int, _Phase]]:
        match statement:
            case stmt.Lose():
                for variable in filter(statement.resets, self.model.variables):
                    yield variable.position, _Phase.RESET
            case stmt.Change(place, "-=") if isinstance(place.type, Set | Bag):
                yield place.variable.position, _Phase.REMOVE
            case stmt.Assign(place) | stmt.Change(place):
                yield place.variable.position, _Phase.WRITE
            case stmt.Choice(_, then, otherwise):
                for inner in (*then, *otherwise):
                    yield from self.writes(inner)
            case stmt.Repeat(_, body) | stmt.Invoke(stmt.Effect(body=body)):
                for inner in body:
                    yield from self.writes(inner)
            case (
                stmt.Guard()
                | stmt.Bind()
                | stmt.CallOperation()
                | stmt.ReturnOperation()
                | stmt.AbandonOperation()
            ):
                pass
            case _:
                assert_never(statement)


def with_shared_lets(
    block: Sequence[Statement], scope: TlaScope
) -> tuple[build.Lets, TlaScope, Sequence[Statement]]:
    """Define a block's own `let`s once for all variables. Also return their scope, and the rest."""
    binds = [
        (statement.name, statement.value) for statement in block if isinstance(statement, stmt.Bind)
    ]
    new_names = {name for name, _ in binds} - scope.names.keys()
    if len(new_names) < len(binds):  # a name changes its meaning within the block
        return [], scope, block
    lets, inner = scope.letting(binds)
    return lets, inner, [statement for statement in block if not isinstance(statement, stmt.Bind)]


class _Pass:
    """Applies the writes of one phase to one variable. `old` is always its value so far."""

    def __init__(self, values: NewValues, variable: Variable, phase: _Phase) -> None:
        self._values = values
        self._variable = variable
        self._phase = phase
        self._calls = 0

    def block(self, block: Sequence[Statement], scope: TlaScope, old: Expr) -> Expr:
        """Return the value after a block."""
        if not any(map(self._is_relevant, block)):
            return old
        lets: list[tuple[tla.Symbol, Expr]] = []
        for statement in block:
            if isinstance(statement, stmt.Bind):
                more, scope = scope.letting([(statement.name, statement.value)])
                lets += more
            elif self._is_relevant(statement):
                # The definitions of earlier statements move outwards, so that they form one list.
                while isinstance(old, tla.LetIn):
                    lets.append((old.name, old.value))
                    old = old.body
                old = self._statement(statement, scope, old)
        return build.let_in(lets, old)

    def _is_relevant(self, statement: Statement) -> bool:
        return (self._variable.position, self._phase) in self._values.writes(statement)

    def _statement(self, statement: Statement, scope: TlaScope, old: Expr) -> Expr:
        match statement:
            case stmt.Assign(place, value):
                return _assigned(old, _path(place, scope), scope.of(value))
            case stmt.Change(place):
                path = _path(place, scope)
                changed = _changed(statement, tla.OLD_VALUE if path else old, scope)
                return build.replaced(old, path, changed)
            case stmt.Lose(_, index):
                initial = self._values.model.initial[self._variable.position].value
                assert initial is not None, "a volatile variable has one initial value"
                if index is None:
                    return for_each_member(self._variable, None, initial, scope)
                return _assigned(old, [scope.of(index)], scope.of(initial))
            case stmt.Choice():
                return self._choice(statement, scope, old)
            case stmt.Repeat(binders, body):
                return self._repeat(binders, body, scope, old)
            case stmt.Invoke():
                return self._invoke(statement, scope, old)
            case _:
                raise AssertionError("no other statement writes a variable")

    def _choice(self, choice: stmt.Choice, scope: TlaScope, old: Expr) -> Expr:
        condition = scope.of(choice.condition)
        then = partial(self.block, choice.then, scope)
        otherwise = partial(self.block, choice.otherwise, scope)
        if condition in (tla.TRUE, tla.FALSE):
            return then(old) if condition is tla.TRUE else otherwise(old)
        return build.sharing(
            "so_far",
            old,
            lambda value: build.if_then_else(condition, then(value), otherwise(value)),
        )

    def _repeat(
        self, binders: Sequence[Binder], body: Sequence[Statement], scope: TlaScope, old: Expr
    ) -> Expr:
        if not binders:
            return self.block(body, scope, old)
        first = enter(binders[0], scope)
        so_far = tla.LocalName("so_far")
        step = build.let_in(first.lets, self._repeat(binders[1:], body, first.inner, so_far))
        return loop(first, so_far, step, old)

    def _invoke(self, call: stmt.Invoke, scope: TlaScope, old: Expr) -> Expr:
        self._calls += 1
        if self._calls > MOST_CALLS:
            raise too_many_calls(call.span, MOST_CALLS)
        lets: list[tuple[tla.Symbol, Expr]] = []
        inner = scope
        for (name, _), argument in zip(call.effect.parameters, call.arguments, strict=True):
            more, inner = inner.naming(name, scope.of(argument))
            lets += more
        return build.let_in(lets, self.block(call.effect.body, inner, old))


def _path(place: stmt.Place, scope: TlaScope) -> list[tla.Selector]:
    path: list[tla.Selector] = [] if place.index is None else [scope.of(place.index)]
    for step in place.path:
        if isinstance(step, stmt.AtKey):
            path.append(scope.of(step.key))
        else:
            path.append(scope.sets.representation.field(step.name))
    return path


def _assigned(old: Expr, path: Sequence[tla.Selector], value: Expr) -> Expr:
    """Build `old` with a value at the end of a path, unless it plainly has that value there."""
    current = old
    for selector in path:
        current = build.select(current, selector)
    return old if current == value else build.replaced(old, path, value)


def _changed(change: stmt.Change, old: Expr, scope: TlaScope) -> Expr:
    value = scope.of(change.value)
    adds = change.operator == "+="
    match change.place.type:
        case Seq():
            return build.apply(prelude.APPEND, old, value)
        case Set():
            return build.infix(old, "\\cup" if adds else "\\", value)
        case Bag():
            return build.infix(old, "(+)" if adds else "(-)", value)
        case _:
            return build.infix(old, "+" if adds else "-", value)
