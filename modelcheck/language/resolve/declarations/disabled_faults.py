"""Decides whether the settings of a check or proof disable a fault in every state.

This is constant propagation. A value is None, for unknown, if it depends on the state, on an
argument of the fault, or on a parameter that a proof leaves open.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TypeAlias

from attrs import Factory

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action
from modelcheck.core.model.values import Value
from modelcheck.core.model.visit import dependence, free_names
from modelcheck.support.lazy_attrs import define

_Names: TypeAlias = Mapping[str, "Value | None"]
"""The values of the local names. A name without an entry is unknown too."""


def is_disabled(fault: Action) -> bool:
    """Return true if a fault certainly never happens, or never executes an update."""
    if fault.at_most == 0:
        return True
    constants = _Constants()
    return constants.has_no_choice(fault.binders, {}) or constants.does_nothing(fault.body, {})


@define(eq=False)
class _Constants:
    """Evaluates what is constant. Calls are memoized, since nesting multiplies them."""

    _evaluators: Evaluators = Factory(Evaluators)
    _calls: dict[tuple[int, tuple[Value | None, ...]], Value | None] = Factory(dict)

    def does_nothing(self, block: Sequence[stmt.Statement], names: _Names) -> bool:
        """Return true if a guard of the block is false, or none of its updates is executed."""
        may_update = False
        for line in block:
            if isinstance(line, stmt.Bind):
                names = {**names, line.name: self._value(line.value, names)}
            elif isinstance(line, stmt.Guard):
                if self._value(line.condition, names) is False:
                    return True
            elif not self._is_skipped(line, names):
                may_update = True
        return not may_update

    def _is_skipped(self, line: stmt.Statement, names: _Names) -> bool:
        match line:
            case stmt.Choice(condition, then, otherwise):
                value = self._value(condition, names)
                skips_then = value is False or self.does_nothing(then, names)
                return skips_then and (value is True or self.does_nothing(otherwise, names))
            case stmt.Repeat(binders, body):
                return self.has_no_choice(binders, names) or self.does_nothing(body, names)
            case stmt.Invoke(effect, arguments):
                return self._call(effect, arguments, names) is True
        return False

    def has_no_choice(self, binders: Sequence[core.Binder], names: _Names) -> bool:
        """Return true if a binder has an empty domain, or a `where` that is always false."""
        for binder in binders:
            if binder.where is not None and self._value(binder.where, names) is False:
                return True
            if isinstance(binder.domain, core.Values):
                if self._value(binder.domain.term, names) == ():
                    return True
            elif isinstance(binder.domain, core.Interval):
                low = self._value(binder.domain.low, names)
                high = self._value(binder.domain.high, names)
                if isinstance(low, int) and isinstance(high, int) and low > high:
                    return True
        return False

    def _value(self, term: core.Term, names: _Names) -> Value | None:
        if dependence(term) is None:
            known = {name: value for name, value in names.items() if value is not None}
            if all(each.name in known for each in free_names(term)):
                return self._evaluate(term, known)
        return self._value_from_operands(term, names)

    def _evaluate(self, term: core.Term, names: dict[str, Value]) -> Value | None:
        if isinstance(term, core.Universe):
            return None  # all values of a type may be too many to list
        try:
            value: Value = self._evaluators.of(term)(Frame((), names))
        except Failed:
            return None  # a search reports the runtime error, if it is reachable
        return value

    def _value_from_operands(self, term: core.Term, names: _Names) -> Value | None:
        """Return the value of an expression if its constant operands decide it."""
        match term:
            case core.Not(operand) if (value := self._value(operand, names)) is not None:
                return not value
            case core.And(operands) | core.Or(operands):
                deciding = isinstance(term, core.Or)
                values = [self._value(each, names) for each in operands]
                if deciding in values:
                    return deciding
                if None not in values:
                    return not deciding
            case core.Implies(left, right):
                return self._value(core.Or((core.Not(left), right)), names)
            case core.If(condition, then, otherwise):
                if (value := self._value(condition, names)) is not None:
                    return self._value(then if value else otherwise, names)
                if (value := self._value(then, names)) == self._value(otherwise, names):
                    return value
            case core.Let(name, bound, body):
                return self._value(body, {**names, name: self._value(bound, names)})
            case core.Exists(binders, body):
                if self.has_no_choice(binders, names) or self._value(body, names) is False:
                    return False
            case core.Call(function, arguments):
                return self._call(function, arguments, names)
        return None

    def _call(
        self, called: core.Function | stmt.Effect, arguments: Sequence[core.Term], names: _Names
    ) -> Value | None:
        """Return the value of a function, or whether an effect does nothing."""
        values = tuple(self._value(each, names) for each in arguments)
        key = (id(called), values)
        if key not in self._calls:
            inner = dict(zip((name for name, _ in called.parameters), values, strict=True))
            if isinstance(called, stmt.Effect):
                self._calls[key] = self.does_nothing(called.body, inner)
            else:
                self._calls[key] = self._value(called.body, inner)
        return self._calls[key]
