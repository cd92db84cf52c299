"""Evaluates expressions although some of their variables, names or parameters are unknown.

With `LOSSY` false, `x == 1 and LOSSY` is false whatever `x` is. The interpreter would give up at
`x`, so the operators that some of their operands can decide have rules here. All others are left
to the interpreter. None stands for an unknown value.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import Any, NoReturn, TypeAlias, cast

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import terms as core
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.model.visit import bound_names, dependence, free_names
from modelcheck.support.stopping import poll

Names: TypeAlias = Mapping[str, "Value | None"]
"""The values of the local names. A name without an entry is unknown too."""

_NOTHING: Mapping[Any, Value] = MappingProxyType({})


class _Unknown(Exception):
    """The interpreter has asked for a variable or a name whose value is not known."""


class _KnownValues(dict[Any, Value]):
    """Stands in for the state or the names of a `Frame`."""

    def __missing__(self, key: object) -> NoReturn:
        raise _Unknown


class PartialEvaluator:
    """Evaluates expressions for all states in which some variables have given values.

    The expressions must not refer to a step, as `x'` and `result` do.

    values      the known variables, by their positions
    evaluators  those of another evaluator, so that they are built only once
    is_open     true if the model may have parameters without a value, or types that are too large
                to list. The interpreter then gets only expressions in which nothing is unknown

    Cost: each node is visited once for each combination of known names.
    """

    def __init__(
        self,
        values: Mapping[int, Value] = _NOTHING,
        evaluators: Evaluators | None = None,
        *,
        is_open: bool = False,
    ) -> None:
        self._values = _KnownValues(values)
        self._evaluators = evaluators or Evaluators()
        self._is_open = is_open
        # By the identity of a node. Each entry keeps its node, so that no id is reused.
        self._results: dict[object, tuple[Term, Value | None]] = {}

    def value(self, term: Term, names: Names = _NOTHING) -> Value | None:
        """Return the value that an expression has wherever it is not a runtime error."""
        key = id(term), *names.items()
        if key not in self._results:
            value = self._from_operands(term, names)
            self._results[key] = term, self.exact_value(term, names) if value is None else value
        return self._results[key][1]

    def exact_value(self, term: Term, names: Names = _NOTHING) -> Value | None:
        """Return the value of an expression if it needs nothing unknown, and so cannot fail."""
        known = _KnownValues({name: value for name, value in names.items() if value is not None})
        if self._is_open and not _is_closed(term, known):
            return None
        try:
            value: Value = self._evaluators.of(term)(Frame(cast(State, self._values), known))
        except _Unknown, Failed:
            return None
        return value

    def has_no_choice(self, binders: Sequence[core.Binder], names: Names = _NOTHING) -> bool:
        """Return true if a binder has an empty domain, or a `where` that is never true."""
        names = _inside(binders, names)
        for binder in binders:
            if binder.where is not None and self.value(binder.where, names) is False:
                return True
            match binder.domain:
                case core.Values(collection) if self._is_empty(collection, names):
                    return True
                case core.Interval(low, high):
                    first = self.value(low, names)
                    last = self.value(high, names)
                    if isinstance(first, int) and isinstance(last, int) and first > last:
                        return True
        return False

    def arguments(
        self, parameters: Sequence[tuple[str, object]], arguments: Sequence[Term], names: Names
    ) -> Names:
        """Return the names that the body of a called function or effect sees."""
        pairs = zip(parameters, arguments, strict=True)
        return {name: self.value(argument, names) for (name, _), argument in pairs}

    def _from_operands(self, term: Term, names: Names) -> Value | None:
        """Return the value of an expression if its known operands decide it."""
        if self._is_open and _is_closed(term, {n: v for n, v in names.items() if v is not None}):
            return None  # a constant with a runtime error must not disable the fault that has it
        match term:
            case core.Not(operand) if (value := self.value(operand, names)) is not None:
                return not value
            case core.And(operands) | core.Or(operands):
                deciding = isinstance(term, core.Or)
                if any(self.value(operand, names) is deciding for operand in operands):
                    return deciding
                if all(self.value(operand, names) is not None for operand in operands):
                    return not deciding
            case core.Implies(left, right):
                return self._from_operands(core.Or((core.Not(left), right)), names)
            case core.If(condition, then, otherwise):
                if (value := self.value(condition, names)) is not None:
                    return self.value(then if value else otherwise, names)
                if (value := self.value(then, names)) == self.value(otherwise, names):
                    return value
            case core.Let(name, bound, body):
                return self.value(body, {**names, name: self.value(bound, names)})
            case core.In(_, collection) if self._is_empty(collection, names):
                return False
            case core.Exists(binders, body):
                if self.has_no_choice(binders, names):
                    return False
                if self.value(body, _inside(binders, names)) is False:
                    return False
            case core.Call(function, arguments):
                poll()  # a chain of `let`s may double the work with each link
                inner = self.arguments(function.parameters, arguments, names)
                return self.value(function.body, inner)
        return None

    def _is_empty(self, collection: Term, names: Names) -> bool:
        # All values of a type may be too many to list.
        return not isinstance(collection, core.Universe) and self.value(collection, names) == ()


def _inside(binders: Sequence[core.Binder], names: Names) -> Names:
    return {**names, **{name: None for binder in binders for name in bound_names(binder)}}


def _is_closed(term: Term, known: Mapping[str, Value]) -> bool:
    if isinstance(term, core.Universe) or dependence(term) is not None:
        return False
    return all(name.name in known for name in free_names(term))
