"""Measures how close the comparisons of a step are to their boundaries.

Two steps can agree on the truth of every condition and still test different things: `t >= fence`
holds both if `t == fence` and if `t > fence`, and code with `>` gets only the first one wrong.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from contextlib import suppress
from typing import Any

from modelcheck.analysis.shared_calls import is_shared
from modelcheck.interpreter.frame import Failed, Frame
from modelcheck.model import statements, terms, types
from modelcheck.model.model import Action
from modelcheck.model.values import State, Value
from modelcheck.model.visit import children, walk
from modelcheck.reference.semantics import Semantics

_TESTS = (
    terms.Compare,
    terms.Equal,
    terms.ExtremeOfTwo,
    terms.IsForm,
    terms.Majority,
    terms.Or,
)

# These bind names to many values, so what is inside them has no single value in a step.
_LOOPS = (
    terms.Forall,
    terms.Exists,
    terms.Count,
    terms.Sum,
    terms.The,
    terms.Fold,
    terms.Collect,
    terms.MapOf,
    statements.Repeat,
)


class BoundaryMeter:
    """Evaluates the comparisons in the guards and updates of a model's actions."""

    def __init__(self, semantics: Semantics) -> None:
        self._of = semantics.evaluators.of
        self._has_tests: dict[int, bool] = {}

    def measure(
        self, action: Action, arguments: Sequence[Value], state: State, *, enabled: bool
    ) -> tuple[Hashable, ...]:
        """Return a coarse value for each comparison that a step evaluates, except in `limit`s."""
        frame = Frame(state, {})
        found: list[Hashable] = []
        for binder, value in zip(action.binders, arguments, strict=True):
            frame.names[binder.name] = value
            for name, term in binder.lets:
                frame.names[name] = self._of(term)(frame)
        self._visit_all(action.body if enabled else action.guards, frame, found)
        return tuple(found)

    def _visit_all(self, nodes: Sequence[Any], frame: Frame, found: list[Hashable]) -> None:
        for node in nodes:
            if id(node) not in self._has_tests:
                relevant = (*_TESTS, statements.Bind)
                self._has_tests[id(node)] = any(isinstance(n, relevant) for n in walk(node))
            if self._has_tests[id(node)]:
                # KeyError: the expression reads a name of a pattern that did not match.
                with suppress(Failed, KeyError):
                    self._visit(node, frame, found)

    def _visit(self, node: Any, frame: Frame, found: list[Hashable]) -> None:
        def value(term: terms.Term) -> Any:
            return self._of(term)(frame)

        inner: Sequence[Any] = ()
        match node:
            case statements.Guard(condition, limit):
                inner = () if limit else (condition,)
            case statements.Bind(name, term):
                frame.names[name] = value(term)
                inner = (term,)
            case terms.Let(name, term, body):
                frame = Frame(frame.state, {**frame.names, name: value(term)})
                inner = (body,)
            case statements.Choice(test, then, otherwise) | terms.If(test, then, otherwise):
                truth = bool(value(test))
                found.append(truth)
                inner = (test, then if truth else otherwise)
            case terms.Call(callee) if is_shared(callee):
                pass  # visiting each of its comparisons could take exponential time
            case terms.Call(callee, given) | statements.Invoke(callee, given):
                pairs = zip(callee.parameters, given, strict=True)
                frame = Frame(frame.state, {name: value(each) for (name, _), each in pairs})
                inner = (callee.body,)
            case terms.Compare(_, left, right):
                found += [_sign(value(a) - value(b)) for a, b in zip(left, right, strict=True)]
            case terms.ExtremeOfTwo(_, first, second):
                found.append(_sign(value(first) - value(second)))
            case terms.Equal(first, second):
                found.append(_difference(first.type, value(first), value(second)))
            case terms.IsForm(subject, _):
                found.append(value(subject)[0])
            case terms.Majority(members, _):
                found.append(len(value(members)))
            case terms.Or(operands):
                for operand in operands:
                    with suppress(Failed, KeyError):
                        found.append(bool(value(operand)))
                inner = operands
            case _ if not isinstance(node, _LOOPS):
                inner = children(node)
        self._visit_all(inner, frame, found)


def _sign(difference: int) -> int:
    return max(-1, min(1, difference))


def _difference(type_: types.Type, left: Any, right: Any) -> Hashable:
    """Describe coarsely how two values of a type differ."""
    match type_:
        case types.Int() | types.Range():
            return _sign(left - right)
        case types.Option(item) if left and right:
            return _difference(item, left[0], right[0])
        case types.Option(types.Union()) if left:
            return "some", left[0][0]
        case types.Option():
            return bool(left), bool(right)
        case types.Union(_, forms) if left[0] == right[0]:
            fields = zip(forms[left[0]].fields, left[1:], right[1:], strict=True)
            return tuple(_difference(field.type, a, b) for field, a, b in fields)
        case types.Union():
            return "variants", left[0], right[0]
    return bool(left == right)
