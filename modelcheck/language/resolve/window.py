"""Replaces all integers by a *window*, a short range, in a finite instance of a proof.

The result is exact wherever it has an answer. Where it has none, the evaluation exceeds the
inferred bound `WINDOW`, which is neither a violation nor a runtime error of the protocol.

**Maps.** A map with `int` keys stores the entries inside the window. All others have the initial
value: that is what a lookup gives, and a step that would write one exceeds the bound. So each state
stands for one real state, and each step is a real step.

**Quantifiers.** `e in int` ranges over the window and a margin on both sides, whose ends stand for
all integers beyond them. A number is *far* if it may lie outside the window: such an `e`, a name
in a range like `0..e`, and each of these plus a small constant. A far number may be a key of such a
map, and may be compared with another, or with a number inside the window. Any other use of it, and
a comparison with any other number, exceeds the bound if that number is outside the window.

So far numbers occur only in tests `x - y <= c`, where `y` is far or in the window. Let `-gap <= c <
gap` in all tests. Eliminating a quantifier from such a formula at most doubles `gap`. A body with k
nested far names is therefore constant from `gap * 2^k` beyond the window and the outer names on.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cached_property
from itertools import count
from types import MappingProxyType
from typing import Any, TypeAlias

from attrs import Factory, evolve

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.capacities import WINDOW
from modelcheck.core.model.constant import constant
from modelcheck.core.model.integers import (
    has_integer_keys,
    is_all_integers,
    is_over_integers,
    needs_window,
)
from modelcheck.core.model.model import Invariant, Model
from modelcheck.core.model.subtypes import covers
from modelcheck.core.model.types import BOOL, Map, Option, Range, Type, Union
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.language.resolve.expressions.binders import ANY_IN_INSTANCE
from modelcheck.language.resolve.expressions.context import checked_as
from modelcheck.language.resolve.symbols.builtins import element_type
from modelcheck.support.lazy_attrs import define

_LARGEST_CONSTANT = 128
"""The window is not stretched to a larger constant: each state has an entry for every key."""

_LARGEST_OFFSET = 8
"""The largest constant whose sum with a far number is far. The margins grow with it."""

_Far: TypeAlias = Mapping[str, int]
"""The far names in scope, each with its distance from the quantified name that it comes from."""

_NONE_FAR: _Far = MappingProxyType({})


def with_window(model: Model, size: int) -> Model:
    """Return the model of a finite instance with a window, for this size of the bound `WINDOW`."""
    rewriter = _Windowing(model, _window(model, size))

    def in_lemma(lemma: Any) -> Invariant:
        assert isinstance(lemma, Invariant)
        parts = tuple(map(rewriter.line, lemma.parts))
        return evolve(lemma, parts=parts, messages=tuple(map(rewriter.measured, lemma.messages)))

    return evolve(
        model,
        variables=rewriter.variables,
        initial=tuple(
            evolve(first, value=first.value and _initial(variable.type, first.value))
            for variable, first in zip(rewriter.variables, model.initial, strict=True)
        ),
        actions=tuple(rewriter.part(a) if needs_window(a) else a for a in model.actions),
        properties=tuple(in_lemma(p) if needs_window(p) else p for p in model.properties),
    )


def _window(model: Model, size: int) -> Range:
    """Choose a range around 0 and the constants that keys are likely to be computed from."""
    users = tuple(filter(needs_window, (*model.actions, *model.properties)))
    initial = tuple(model.initial[position] for position in sorted(positions_read(users)))
    numbers = (node.value for node in walk((users, initial)) if isinstance(node, core.Number))
    constants = [0, *(n for n in numbers if abs(n) <= min(size, _LARGEST_CONSTANT))]
    spare = min(size // 2, 6)
    return Range(min(constants) - spare // 2, max(constants) + spare, inferred=WINDOW)


@define(eq=False)
class _Windowing:
    """Rewrites the parts of one model. The argument `level` counts the enclosing far binders.

    _gap, _depth  of the current line: its `gap`, and its deepest level
    _may_exceed   whether that line uses a far number in a way that needs it inside the window
    """

    model: Model
    window: Range
    _gap: int = 1
    _depth: int = 0
    _may_exceed: bool = False
    _called: dict[object, Any] = Factory(dict)
    _numbers: Iterator[int] = Factory(count)

    @cached_property
    def variables(self) -> tuple[Variable, ...]:
        """The variables of the model, with the window in place of `int` keys."""
        pairs = zip(self.model.variables, self.model.initial, strict=True)
        return tuple(evolve(v, type=self._stored(v.type, first.value)) for v, first in pairs)

    def measured(self, node: Any) -> Any:
        """Rewrite a node that may quantify over `int`. A first pass finds the margins."""
        self._gap, self._depth, self._may_exceed = 1, 0, False
        for _ in range(2):
            self._called.clear()
            made = self.part(node)
        return made

    def line(self, line: core.Term) -> core.Term:
        """Rewrite a line of a lemma."""
        made: core.Term = self.measured(line)
        if self._may_exceed and (inside := self._inside_window(line)) != line:
            # The margin comes first and may have no answer, which would hide every violation.
            return core.And((self.part(inside), made), span=line.span)
        return made

    def _inside_window(self, line: core.Term) -> core.Term:
        """Weaken a line, so that the `forall`s that it begins with range only over the window."""
        if not isinstance(line, core.Forall):
            return line
        window = core.Interval(core.literal(self.window.low), core.literal(self.window.high))
        binders = (evolve(b, domain=window) if is_over_integers(b) else b for b in line.binders)
        return evolve(line, binders=tuple(binders), body=self._inside_window(line.body))

    def part(self, node: Any, far: _Far = _NONE_FAR, level: int = 0) -> Any:
        """Rewrite any node. If it is a number, the result is not far."""
        if self._offset(node, far) is not None:
            self._may_exceed = True
            return self._within(self.window, node)
        match node:
            case _ if isinstance(node, Type):
                return node
            case Variable():
                return self.variables[node.position]
            case core.Read(variable, index) if has_integer_keys(variable.type):
                stored = self.variables[variable.position]
                index = self.part(index, far, level)
                return evolve(node, variable=stored, index=index, type=stored.type)
            case stmt.Effect():
                return self._definition(node, {}, level)
            case stmt.Place():
                return self._place(rebuilt(node, self.part), node.variable.type)
            case core.Lookup(table) if has_integer_keys(table.type):
                return self._lookup(node, far, level)
            case core.At(sequence, index) if self._offset(index, far) is not None:
                # No sequence has an element below the window, so that error is a real one.
                index = self._within(evolve(self.window, low=ANY_IN_INSTANCE.low), index)
                return evolve(node, sequence=self.part(sequence, far, level), index=index)
            case core.Forall() | core.Exists():
                return self._quantified(node, far, level)
            case core.Let(name, value, body):
                body = self.part(body, {**far, **self._named(name, value, far)}, level)
                return evolve(node, value=self._as_it_is(value, far, level), body=body)
            case core.Call():
                return self._call(node, far, level)
            case core.Compare(_, left, right):
                pairs = (self._compared(a, b, far, level) for a, b in zip(left, right, strict=True))
                left, right = zip(*pairs, strict=True)
                return evolve(node, left=left, right=right)
            case core.Equal() | core.In() if (simpler := self._by_fields(node, far)) is not None:
                return self.part(simpler, far, level)
            case core.Equal(left, right):
                left, right = self._compared(left, right, far, level)
                return evolve(node, left=left, right=right)
        return rebuilt(node, lambda child: self.part(child, far, level))

    # --- far numbers ---

    def _offset(self, node: object, far: _Far) -> int | None:
        """Return the distance of a far number from its quantified name; None for other nodes."""
        offset = None
        match node:
            case core.Name(name):
                offset = far.get(name)
            case core.Arithmetic("+", core.Number(step), rest):
                offset = _plus(self._offset(rest, far), step)
            case core.Arithmetic("+" | "-" as sign, rest, core.Number(step)):
                offset = _plus(self._offset(rest, far), step if sign == "+" else -step)
        if offset is not None:
            self._gap = max(self._gap, abs(offset) + 1)
        return offset

    def _within(self, bounds: Range, number: core.Term) -> core.Term:
        """Wrap a number so that it exceeds the bound `WINDOW` if it is outside the bounds."""
        if covers(bounds, number.type):
            return number
        return checked_as("window", "number", bounds, number, number.span)

    def _compared(
        self, left: core.Term, right: core.Term, far: _Far, level: int
    ) -> tuple[core.Term, core.Term]:
        """Rewrite two values that are compared. One that is far stays so."""
        first, second = self._offset(left, far), self._offset(right, far)
        if first is None and second is None:
            return self.part(left, far, level), self.part(right, far, level)
        self._gap = max(self._gap, abs((first or 0) - (second or 0)) + 1)
        return self._far_or_inside(left, far, level), self._far_or_inside(right, far, level)

    def _far_or_inside(self, number: core.Term, far: _Far, level: int) -> core.Term:
        if self._offset(number, far) is not None:
            return number
        return self._within(self.window, self.part(number, far, level))

    def _as_it_is(self, value: core.Term, far: _Far, level: int) -> core.Term:
        """Rewrite a value that may stay far."""
        return self.part(value, far, level) if self._offset(value, far) is None else value

    def _named(self, name: str, value: core.Term, far: _Far) -> _Far:
        """Return the name that is given to a value, if that makes it far."""
        offset = self._offset(value, far)
        return {} if offset is None else {name: offset}

    def _call(self, call: core.Call, far: _Far, level: int) -> core.Term:
        arguments = []
        inner: dict[str, int] = {}
        for (name, type_), argument in zip(call.function.parameters, call.arguments, strict=True):
            if type_ == argument.type:  # as for a parameter that is declared `int`
                inner |= self._named(name, argument, far)
            rewrite = self._as_it_is if name in inner else self.part
            arguments.append(rewrite(argument, far, level))
        function = self._definition(call.function, inner, level)
        return evolve(call, function=function, arguments=tuple(arguments))

    def _definition(self, called: core.Function | stmt.Effect, far: _Far, level: int) -> Any:
        """Rewrite a `let` or an effect once for all calls that are alike."""
        key = id(called), tuple(far.items()), level
        if key not in self._called:
            self._called[key] = evolve(called, body=self.part(called.body, far, level))
        return self._called[key]

    # --- quantifiers ---

    def _quantified(self, term: core.Forall | core.Exists, far: _Far, level: int) -> core.Term:
        binders = []
        for binder in term.binders:
            domain = self._far_domain(binder, far, level)
            if domain is None:
                domain = self.part(binder.domain, far, level)
            else:
                far = {**far, binder.name: 0}
                level += 1
                self._depth = max(self._depth, level)
            where, lets = self.part((binder.where, binder.lets), far, level)
            binders.append(evolve(binder, domain=domain, where=where, lets=lets))
        return evolve(term, binders=tuple(binders), body=self.part(term.body, far, level))

    def _far_domain(self, binder: core.Binder, far: _Far, level: int) -> core.Domain | None:
        """Rewrite the domain of a binder whose name is far; None for other binders."""
        match binder.domain:
            case core.Interval(low, high):
                if self._offset(low, far) is None and self._offset(high, far) is None:
                    return None
                return core.Interval(*self._compared(low, high, far, level))
            case _ if is_over_integers(binder):
                # This adds up `gap * 2^k` for this binder and for each enclosing one.
                margin = self._gap * sum(2**k for k in range(self._depth)[::-1][: level + 1])
                ends = self.window.low - margin, self.window.high + margin
                numbers = (evolve(core.literal(end), span=binder.span) for end in ends)
                fitting = evolve(ANY_IN_INSTANCE, inferred=WINDOW)
                return core.Interval(*(self._within(fitting, number) for number in numbers))
        return None

    # --- records and options that contain a far number ---

    def _by_fields(self, test: core.Equal | core.In, far: _Far) -> core.Term | None:
        """Express `x == Vote(n, e)` or `Vote(n, e) in S` by comparisons of `e` with a number.

        Return None if there is no need. The field of an instance is too narrow to store `e`.
        """
        if isinstance(test, core.In):
            pattern, other = test.element, test.collection
        elif self._holds_far(test.left, far):
            pattern, other = test.left, test.right
        else:
            pattern, other = test.right, test.left
        is_plain = isinstance(test, core.Equal) and self._offset(pattern, far) is not None
        if is_plain or not self._holds_far(pattern, far):
            return None
        name = f"<compared {next(self._numbers)}>"
        if isinstance(test, core.In):
            element = core.Name(name, type=element_type(other.type), span=other.span)
            binder = core.Binder(name, core.Values(other), type=element.type)
            result: core.Term = core.Exists((binder,), self._matches(pattern, element, far))
        elif self._holds_far(other, far):
            return None
        else:
            value = core.Name(name, type=other.type, span=other.span)
            result = core.Let(name, other, self._matches(pattern, value, far), type=BOOL)
        # This keeps the runtime errors of the other fields.
        return core.Let(f"{name} is defined", self._without_far(pattern, far), result, type=BOOL)

    def _holds_far(self, term: core.Term, far: _Far) -> bool:
        match term:
            case core.Present(item):
                return self._holds_far(item, far)
            case core.Make(_, arguments):
                return any(self._holds_far(argument, far) for argument in arguments)
        return self._offset(term, far) is not None

    def _matches(self, pattern: core.Term, value: core.Term, far: _Far) -> core.Term:
        """Build the test that a value equals a pattern, which has no runtime error."""
        if not self._holds_far(pattern, far):
            return core.Equal(pattern, value)
        match pattern, value.type:
            case core.Present(item), Option(type_):
                inner = core.Item(value, type=type_, span=value.span)
                return core.And((core.IsPresent(value), self._matches(item, inner, far)))
            case core.Make(variant, arguments), Union(_, variants):
                fields = variants[variant].fields
                parts = (core.Get(value, f.name, type=f.type, span=value.span) for f in fields)
                tests = (self._matches(a, b, far) for a, b in zip(arguments, parts, strict=True))
                return core.And((core.IsVariant(value, variant), *tests))
            case _, Range():
                return core.Equal(pattern, value)
        return core.Truth(False)  # the value is inside `none` or `{}`

    def _without_far(self, pattern: core.Term, far: _Far) -> core.Term:
        """Put 0 in place of the far numbers of a pattern, where any integer would fit."""
        match pattern:
            case core.Present(item):
                inner = self._without_far(item, far)
                return core.Present(inner, type=Option(inner.type))
            case core.Make(variant, arguments, type=Union(_, variants)):
                pairs = zip(variants[variant].fields, arguments, strict=True)
                made = (
                    a if _is_written_range(f.type) else self._without_far(a, far) for f, a in pairs
                )
                return evolve(pattern, arguments=tuple(made))
        return pattern if self._offset(pattern, far) is None else core.literal(0)

    # --- maps ---

    def _stored(self, type_: Type, initial: core.Term | None) -> Type:
        """Return the type in which a variable with `int` keys, or an entry of one, is stored."""
        if not has_integer_keys(type_):
            return type_
        assert isinstance(type_, Map) and isinstance(initial, core.MapOf)
        value = self._stored(type_.value, initial.body)
        if not is_all_integers(type_.key):
            return Map(type_.key, value)
        entry = Evaluators().of(_initial(value, initial.body))(Frame((), {}))
        return Map(evolve(self.window, inferred=None), value, elsewhere=entry)

    def _lookup(self, lookup: core.Lookup, far: _Far, level: int) -> core.Term:
        """Rewrite `m[k]`. For an `int` key, that is `if k in window then m[k] else <initial>`."""
        table = self.part(lookup.map, far, level)
        stored = evolve(lookup, map=table, type=table.type.value)
        if table.type.elsewhere is None:
            return evolve(stored, key=self.part(lookup.key, far, level))
        value = self._as_it_is(lookup.key, far, level)
        key = core.Name(f"<key {next(self._numbers)}>", type=value.type, span=value.span)
        low, high = core.literal(self.window.low), core.literal(self.window.high)
        is_inside = core.Compare("<=", (low,), (key,)), core.Compare("<=", (key,), (high,))
        outside = constant(stored.type, table.type.elsewhere)
        if errors_of(lookup.map):  # in the member or in an outer key
            outside = core.Let(f"<map of {key.name}>", table, outside, type=stored.type)
        entry = core.If(core.And(is_inside), evolve(stored, key=key), outside, type=stored.type)
        return core.Let(key.name, value, entry, type=stored.type, span=lookup.span)

    def _place(self, place: stmt.Place, type_: Type) -> stmt.Place:
        """Make a write exceed the bound if one of its `int` keys is outside the window."""
        path = list(place.path)
        for position, step in enumerate(place.path):
            if not (isinstance(type_, Map) and isinstance(step, stmt.AtKey)):
                break
            if is_all_integers(type_.key):
                path[position] = stmt.AtKey(self._within(self.window, step.key))
            type_ = type_.value
        return evolve(place, path=tuple(path))


def _initial(stored: Type, initial: core.Term) -> core.Term:
    """Rewrite the initial value of a variable or entry, given the type that stores it."""
    if not has_integer_keys(initial.type):
        return initial
    assert isinstance(stored, Map) and isinstance(initial, core.MapOf)
    entry = _initial(stored.value, initial.body)
    return evolve(initial, body=entry, type=Map(stored.key, entry.type))


def _plus(offset: int | None, step: int) -> int | None:
    return None if offset is None or abs(offset + step) > _LARGEST_OFFSET else offset + step


def _is_written_range(type_: Type) -> bool:
    item = type_.item if isinstance(type_, Option) else type_
    return isinstance(item, Range) and item.inferred is None
