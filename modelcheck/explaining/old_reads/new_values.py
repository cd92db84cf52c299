"""Changes a model so that some lines read the new value of a variable, as sequential code would.

The new value is a local name. It is bound again above each statement that may write the variable,
where all names that the statement uses are in scope:

    let <new 1> = each m in Node: if m == n then m.term + 1 else m.term
    n.term += 1
    net.sent += Vote(<new 1>[n])

A `let` or an effect that the line calls gets the new value as a further argument.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import count
from typing import Any

from attrs import evolve

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Model, ObjectOperation
from modelcheck.core.model.old_reads import OldRead
from modelcheck.core.model.subtypes import join
from modelcheck.core.model.types import Map, Range, Seq, Set, Type
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.language.resolve.symbols.intervals import arithmetic
from modelcheck.support.source import Span, one_line

type Block = tuple[stmt.Statement, ...]


class NoExpression(Exception):
    """No expression gives the new value: below `lose`, `for`, or a write to a bag or `s[i]`."""


def with_bodies(model: Model, change: Callable[[Block], Block]) -> Model:
    """Return a model with a change to the body of each action, effect and object operation."""
    copies: dict[int, Any] = {}

    def copy(part: Any) -> Any:
        if isinstance(part, core.Term | Variable | Type):
            return part
        if id(part) not in copies:  # what is shared stays so
            made = rebuilt(part, copy)
            if isinstance(made, Action | stmt.Effect | ObjectOperation):
                made = evolve(made, body=change(made.body))
            copies[id(part)] = made
        return copies[id(part)]

    actions, properties, history = copy((model.actions, model.properties, model.history))
    return evolve(model, actions=actions, properties=properties, history=history)


def is_at(statement: stmt.Statement, line: Span) -> bool:
    """Return true for the statement of an `OldRead`."""
    span = statement.condition.span if isinstance(statement, stmt.Choice) else statement.span
    return span is not None and one_line(span) == line


def with_new_values(model: Model, reads: Sequence[OldRead]) -> Model:
    """Return the model in which these reads, all of one variable, see the writes above them.

    Raises NoExpression.
    """
    lines = [read.line for read in reads]
    numbers = count(1)

    def change(body: Block) -> Block:
        if not _has_line(body, lines):
            return body
        # The variable may belong to an object, which `model.variables` does not list.
        read = (node.variable for node in walk(body) if isinstance(node, core.Read))
        variable = next((v for v in read if v.full_name == reads[0].variable), None)
        if variable is None:
            return body
        rewriter = _NewValue(variable, lines, lambda: f"<new {next(numbers)}>")
        return rewriter.block(body, rewriter.old())

    return with_bodies(model, change)


def _has_line(block: Block, lines: Sequence[Span]) -> bool:
    statements = (
        n for n in walk(block, called=False, terms=False) if isinstance(n, stmt.Statement)
    )
    return any(is_at(statement, line) for statement in statements for line in lines)


class _NewValue:
    """Rewrites one body. The value of a variable of an `each` group is a map from its members."""

    def __init__(self, variable: Variable, lines: Sequence[Span], fresh: Callable[[], str]) -> None:
        self._variable = variable
        self._lines = lines
        self._fresh = fresh
        members = variable.owner.key
        self._type = variable.type if members is None else Map(members, variable.type)
        self._called: dict[int, core.Function | stmt.Effect] = {}

    def old(self) -> core.Term:
        """Return the value before the step."""
        variable = self._variable
        if variable.owner.key is None:
            return core.Read(variable, type=variable.type)
        member = core.Name(self._fresh(), type=variable.owner.key)
        value = core.Read(variable, member, type=variable.type)
        return core.MapOf(member.name, value, type=self._type)

    def block(self, block: Block, value: core.Term) -> Block:
        """Rewrite a block above which the variable has this value."""
        made: list[stmt.Statement] = []
        for number, original in enumerate(block):
            statement = self._statement(original, value)
            if self._writes(statement) and _has_line(block[number + 1 :], self._lines):
                name = core.Name(self._fresh(), type=self._type)
                made.append(stmt.Bind(name.name, self._after((statement,), value)))
                value = name
            made.append(statement)
        return tuple(made)

    def _statement(self, statement: stmt.Statement, value: core.Term) -> stmt.Statement:
        def own[Part](part: Part) -> Part:
            is_read = any(is_at(statement, line) for line in self._lines)
            return self._reading(part, value) if is_read else part

        match statement:
            case stmt.Choice(condition, then, otherwise):
                then, otherwise = self.block(then, value), self.block(otherwise, value)
                return evolve(statement, condition=own(condition), then=then, otherwise=otherwise)
            case stmt.Repeat(binders, body):
                return evolve(statement, binders=own(binders), body=self.block(body, value))
            case _:
                return own(statement)

    # --- reading the new value ---

    def _reading[Part](self, part: Part, value: core.Term) -> Part:
        """Replace each read of the variable by a value, also in what is called."""

        def put(node: Any) -> Any:
            if isinstance(node, Variable | Type | core.Function | stmt.Effect):
                return node
            made = rebuilt(node, put)
            match made:
                case core.Read(variable, index) if variable == self._variable:
                    return value if index is None else core.Lookup(value, index, type=made.type)
                case core.Call(function, arguments) if self._is_read_in(function):
                    function = self._with_parameter(function)
                    return evolve(made, function=function, arguments=(*arguments, value))
                case stmt.Invoke(effect, arguments) if self._is_read_in(effect):
                    effect = self._with_parameter(effect)
                    return evolve(made, effect=effect, arguments=(*arguments, value))
            return made

        replaced: Part = put(part)
        return replaced

    def _is_read_in(self, part: object) -> bool:
        return any(isinstance(n, core.Read) and n.variable == self._variable for n in walk(part))

    def _with_parameter(self, called: Any) -> Any:
        if id(called) not in self._called:
            value = core.Name(self._fresh(), type=self._type)
            self._called[id(called)] = evolve(
                called,
                name=f"{called.name} {value.name}",
                parameters=(*called.parameters, (value.name, self._type)),
                body=self._reading(called.body, value),
            )
        return self._called[id(called)]

    # --- computing it ---

    def _writes(self, part: object) -> bool:
        return any(
            node.resets(self._variable)
            if isinstance(node, stmt.Lose)
            else isinstance(node, stmt.Place) and node.variable == self._variable
            for node in walk(part, terms=False)
        )

    def _after(self, block: Block, value: core.Term) -> core.Term:
        """Return the value after a block, given the one before it."""
        if not self._writes(block):
            return value
        first, rest = block[0], block[1:]
        if isinstance(first, stmt.Bind):
            return core.Let(first.name, first.value, self._after(rest, value), type=self._type)
        if not self._writes(first):
            return self._after(rest, value)
        name = core.Name(self._fresh(), type=self._type)
        written = self._after_write(first, value)
        return core.Let(name.name, written, self._after(rest, name), type=self._type)

    def _after_write(self, statement: stmt.Statement, value: core.Term) -> core.Term:
        match statement:
            case stmt.Assign(place) | stmt.Change(place):
                member = () if place.index is None else (stmt.AtKey(place.index),)
                return self._updated(value, (*member, *place.path), statement)
            case stmt.Choice(condition, then, otherwise):
                branches = self._after(then, value), self._after(otherwise, value)
                return core.If(condition, *branches, type=self._type)
            case stmt.Invoke(effect, arguments):
                before = core.Name(self._fresh(), type=self._type)
                parameters = (*effect.parameters, (before.name, self._type))
                body = self._after(effect.body, before)
                function = core.Function(before.name, parameters, self._type, body)
                return core.Call(function, (*arguments, value), type=self._type)
            case _:
                raise NoExpression

    def _updated(
        self,
        whole: core.Term,
        path: Sequence[stmt.AtKey | stmt.AtField],
        update: stmt.Assign | stmt.Change,
    ) -> core.Term:
        """Return a value with an update to the part at the end of a path."""
        if not path:
            new = update.value if isinstance(update, stmt.Assign) else _changed(whole, update)
            # The engines trust the type of an expression, and a call checks its result's bounds.
            parameter = core.Name(self._fresh(), type=new.type)
            parameters = ((parameter.name, new.type),)
            function = core.Function(parameter.name, parameters, whole.type, parameter)
            return core.Call(function, (new,), type=whole.type)
        step = path[0]
        if isinstance(step, stmt.AtField):
            field = self._updated(core.Get(whole, step.name, type=step.type), path[1:], update)
            return core.Replace(whole, ((step.name, field),), type=whole.type)
        if not isinstance(whole.type, Map):
            raise NoExpression
        key = core.Name(self._fresh(), type=whole.type.key)
        old = core.Lookup(whole, key, type=whole.type.value)
        new = self._updated(old, path[1:], update)
        entry = core.If(core.Equal(key, step.key), new, old, type=old.type)
        return core.MapOf(key.name, entry, type=whole.type)


def _changed(old: core.Term, update: stmt.Change) -> core.Term:
    """Return the result of `+=` or `-=`, whose type may be wider than that of the place."""
    adds, by = update.operator == "+=", update.value
    match old.type:
        case Range():
            type_ = arithmetic("+" if adds else "-", old.type, by.type)
            return core.Arithmetic("+" if adds else "-", old, by, type=type_)
        case Set() if not adds:
            return core.Combine("minus", old, by, type=old.type)
        case Set():
            return core.Combine("union", old, by, type=_holding_both(old.type, by.type))
        case Seq():
            appended = core.SeqOf((by,), type=Seq(by.type, 1))
            return core.Concat(old, appended, type=_holding_both(old.type, appended.type))
        case _:
            raise NoExpression


def _holding_both(first: Set | Seq, second: Type) -> Type:
    joined = join(first, second)
    assert isinstance(joined, Set | Seq) and isinstance(second, Set | Seq)
    bound = None if first.bound is None or second.bound is None else first.bound + second.bound
    return evolve(joined, bound=bound, inferred=None)
