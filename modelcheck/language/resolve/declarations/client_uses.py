"""Finds the clients in whose name each action calls a module or uses volatile state.

A module may keep state for each value of a type, which a crash of that value (`lose`) resets. Such
a value is a *client*: in `db.begin(Relay)`, the action acts as the client `Relay`. `ownership.py`
concludes from these uses which clients crash together with a process.

The analysis is constant propagation. It follows `let`s, the arguments of effects and functions, and
the stored locals of processes. Its values are the patterns of `symbols/value_patterns.py`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TypeAlias

from attrs import Factory, evolve

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action
from modelcheck.core.model.types import Type
from modelcheck.core.model.variables import is_within
from modelcheck.core.model.visit import children
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.language.resolve.symbols.processes import ProcessEntity
from modelcheck.language.resolve.symbols.value_patterns import Known, Unknown, ValuePattern, merged
from modelcheck.language.resolve.symbols.variables import is_member
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span

_Names: TypeAlias = Mapping[str, ValuePattern]


@frozen
class ClientUse:
    """One place at which an action uses the state that a crash of some value would reset.

    module  the module instance that is called; "" for a read or write of a variable
    writes  false for the read of a variable, and for the call of a `let`
    """

    type: Type
    pattern: ValuePattern
    module: str
    writes: bool
    span: Span | None


@define(eq=False)
class ClientUses:
    """Finds the uses in the actions of one protocol.

    keys     each type with volatile variables or an `on lose` block, and the instance with these
    effects  the effects and operations that the protocol calls
    """

    keys: Sequence[tuple[Type, str]]
    effects: Mapping[Declared, stmt.Effect]
    _results: dict[tuple[core.Function, tuple[ValuePattern, ...]], ValuePattern] = Factory(dict)
    _uses: dict[tuple[int, tuple[ValuePattern, ...]], list[ClientUse]] = Factory(dict)

    def of_action(self, action: Action) -> list[ClientUse]:
        """Return the uses in an action that is no step of a process."""
        return self._uses_in((action.binders, action.body), {})

    def of_process(self, process: ProcessEntity, steps: Sequence[Action]) -> list[ClientUse]:
        """Return the uses in the steps of a process."""
        assert process.variable is not None and process.start is not None
        member = process.declaration.member
        outer: _Names = {} if member is None else {member.name.name: Unknown.MEMBER}
        # The locals at each control point only grow less specific, so the loop ends.
        points: dict[int, ValuePattern] = {}
        self._add_points(process.start.body, outer, points, set())
        removable = {action.name.name for action in process.declaration.actions if action.rule}
        before = None
        while before != points:
            before = dict(points)
            for step in steps:
                entered = _entered(step, points)
                if entered.is_reached:
                    names = self._names_after(entered, outer, is_removable=step.name in removable)
                    self._add_points(entered.next_state, names, points, set())
        uses = []
        for step in steps:
            entered = _entered(step, points)
            uses += self._uses_in((step.binders, entered.body), {**outer, **entered.locals})
        return uses

    def _names_after(self, step: _EnteredStep, outer: _Names, *, is_removable: bool) -> _Names:
        names = {**outer, **step.locals}
        for line in step.body:
            if isinstance(line, stmt.Bind):
                names[line.name] = self.pattern_of(line.value, names)
                # `k#` replaces the local `k`, which keeps its value if a check removes the step.
                replaced = step.locals.get(line.name.partition("#")[0])
                if is_removable and replaced is not None:
                    names[line.name] = merged(names[line.name], replaced)
        return names

    def _add_points(
        self, state: core.Term, names: _Names, points: dict[int, ValuePattern], seen: set[object]
    ) -> None:
        """Merge into `points` each state that an expression for a process's state can give."""
        match state:
            case core.Make(point):
                pattern = self.pattern_of(state, names)
                points[point] = merged(points.get(point, pattern), pattern)
            case core.If(_, then, otherwise):
                self._add_points(then, names, points, seen)
                self._add_points(otherwise, names, points, seen)
            case core.Let(name, value, body):
                self._add_points(body, {**names, name: self.pattern_of(value, names)}, points, seen)
            case core.Call(function, arguments):
                patterns = tuple(self.pattern_of(argument, names) for argument in arguments)
                if (function, patterns) not in seen:
                    seen.add((function, patterns))
                    self._add_points(
                        function.body, _parameter_patterns(function, patterns), points, seen
                    )

    def pattern_of(self, term: core.Term, names: _Names) -> ValuePattern:
        """Return what is known about the value of an expression."""
        match term:
            case core.Name(name):
                return names.get(name, Unknown.ANY)
            case core.Parameter():
                return Unknown.VARYING
            case core.Number() | core.Truth():
                return Known(int(term.value))
            case core.Make(variant, arguments):
                return Known(
                    variant, tuple(self.pattern_of(argument, names) for argument in arguments)
                )
            case core.Absent():
                return Known(0)
            case core.Present(item):
                return Known(1, (self.pattern_of(item, names),))
            case core.Item(option):
                whole = self.pattern_of(option, names)
                if isinstance(whole, Known) and whole.fields:
                    return whole.fields[0]
            case core.Get(subject):
                whole = self.pattern_of(subject, names)
                # `places` has the field's index in each variant, or None if the variant lacks it.
                if isinstance(whole, Known) and (position := term.places[whole.tag]) is not None:
                    return whole.fields[position]
            case core.If(_, then, otherwise):
                return merged(self.pattern_of(then, names), self.pattern_of(otherwise, names))
            case core.Let(name, value, body):
                return self.pattern_of(body, {**names, name: self.pattern_of(value, names)})
            case core.Call(function, arguments):
                patterns = tuple(self.pattern_of(argument, names) for argument in arguments)
                if (function, patterns) not in self._results:
                    result = self.pattern_of(function.body, _parameter_patterns(function, patterns))
                    self._results[function, patterns] = result
                return self._results[function, patterns]
        return Unknown.ANY

    def _uses_in(self, part: object, names: _Names) -> list[ClientUse]:
        """Return the uses in a part of a model."""
        uses: list[ClientUse] = []
        match part:
            case stmt.Invoke(effect) if effect.is_on_lose:
                return []  # to crash a client is not to act as it
            case core.Let(name, value, body):
                inner = {**names, name: self.pattern_of(value, names)}
                return self._uses_in(value, names) + self._uses_in(body, inner)
            case core.Call() | stmt.Invoke():
                uses += self._uses_in_call(part, names)
            case core.Read(variable, index) | stmt.Place(variable, index):
                if index and variable.owner.key and variable.volatile and not variable.is_process:
                    pattern = self.pattern_of(index, names)
                    writes = isinstance(part, stmt.Place)
                    uses.append(ClientUse(variable.owner.key, pattern, "", writes, part.span))
        for child in children(part, called=False):
            uses += self._uses_in(child, names)
            if isinstance(child, stmt.Bind):
                names = {**names, child.name: self.pattern_of(child.value, names)}
        return uses

    def _uses_in_call(self, call: core.Call | stmt.Invoke, names: _Names) -> list[ClientUse]:
        """Return the client that a call of a module names, or else the uses in the callee."""
        callee = call.function if isinstance(call, core.Call) else call.effect
        declared = self.effects.get(Declared(callee.module, callee.span), callee)
        keys = [
            key
            for key, instance in self.keys
            if callee.module and is_within(instance, callee.module)
        ]
        for position, (_, type_) in enumerate(declared.parameters):
            if any(is_member(type_, key) for key in keys):
                if isinstance(call, core.Call) and declared is not callee:
                    return []  # a guard or the result of an operation, with only some arguments
                pattern = self.pattern_of(call.arguments[position], names)
                writes = isinstance(call, stmt.Invoke)
                return [ClientUse(type_, pattern, callee.module, writes, call.span)]
        patterns = tuple(self.pattern_of(argument, names) for argument in call.arguments)
        if (id(callee), patterns) not in self._uses:
            inside = self._uses_in(callee.body, _parameter_patterns(callee, patterns))
            self._uses[id(callee), patterns] = list(dict.fromkeys(inside))
        inside = self._uses[id(callee), patterns]
        if not callee.module:
            return inside
        # A module may keep the state of all its clients up to date. That makes nobody their owner.
        named = (use for use in inside if use.module or use.pattern is not Unknown.ANY)
        return [evolve(use, module=callee.module, span=call.span) for use in named]


def _parameter_patterns(
    callee: core.Function | stmt.Effect, arguments: Sequence[ValuePattern]
) -> _Names:
    return {name: pattern for (name, _), pattern in zip(callee.parameters, arguments, strict=True)}


@frozen
class _EnteredStep:
    """The stored locals with which a step of a process begins, its other lines, and its result."""

    locals: _Names
    body: tuple[stmt.Statement, ...]
    next_state: core.Term
    is_reached: bool


def _entered(step: Action, points: Mapping[int, ValuePattern]) -> _EnteredStep:
    """Take apart a step as `processes/expansion.py` builds it.

    Its first line tests the control point, which is the variant of the process's variable. Further
    down, a `let` reads each stored local from a field. The last line assigns the next state.

    points  the pattern of that variable at each control point that has been reached so far
    """
    control, *lines = step.body
    move = lines[-1]
    assert isinstance(control, stmt.Guard) and isinstance(control.condition, core.IsVariant)
    assert isinstance(move, stmt.Assign)
    stored = points.get(control.condition.variant)
    if not isinstance(stored, Known):
        return _EnteredStep({}, tuple(lines), move.value, is_reached=False)
    names = {}
    body = []
    for line in lines:
        match line:
            case stmt.Bind(name, core.Get(subject) as local) if (
                subject is control.condition.subject
            ):
                position = local.places[stored.tag]
                assert position is not None
                names[name] = stored.fields[position]
            case _:
                body.append(line)
    return _EnteredStep(names, tuple(body), move.value, is_reached=True)
