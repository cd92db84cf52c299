"""Estimates the size of an expression's generated code, to decide which loops to unroll."""

from __future__ import annotations

from functools import cache
from typing import Any, assert_never

import attrs

from modelcheck.core.analysis.collection_sizes import most_numbers, most_of_type, most_subsets
from modelcheck.core.analysis.shared_calls import is_shared
from modelcheck.core.model.statements import Invoke, Repeat
from modelcheck.core.model.terms import (
    Call,
    Collect,
    Count,
    Domain,
    Exists,
    Fold,
    Forall,
    Interval,
    MapOf,
    Subsets,
    Sum,
    Universe,
    Values,
)
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.visit import children

_MANY = 1 << 40


class Weights:
    """A memoising estimator of code size ("weight") for expressions, statements and binders.

    unrolled  count a loop's body once for each iteration, and not just once
    shared    count the body of a shared function at each call, as if it were inlined
    """

    def __init__(self, *, unrolled: bool = True, shared: bool = True) -> None:
        self._unrolled = unrolled
        self._shared = shared
        self._known: dict[int, tuple[Any, int]] = {}

    def of(self, node: Any) -> int:
        """Estimate the number of operations in a node, with its `let`s and effects inlined."""
        if isinstance(node, tuple):
            return min(_MANY, sum(map(self.of, node)))
        if not _is_code(node.__class__):
            return 0
        known = self._known.get(id(node))
        if known is None:
            known = self._known[id(node)] = (node, min(_MANY, self._weigh(node)))
        return known[1]

    def _weigh(self, node: Any) -> int:
        match node:
            case Forall(binders, body) | Exists(binders, body) | Count(binders, body):
                return self.chosen(binders, self.of(body))
            case Sum(binders, body) | Repeat(binders, body):
                return self.chosen(binders, self.of(body))
            case Collect(head, binders):
                return self.chosen(binders, self.of(head))
            case Fold(_, initial, binder, body):
                return self.of(initial) + self.chosen((binder,), self.of(body))
            case MapOf() if isinstance(node.type, Map):
                return 1 + cardinality(node.type.key) * self.of(node.body)
            case Call() if not self._shared and is_shared(node.function):
                return 2 + self.of(node.arguments)
            case Call():
                return 2 + self.of(node.arguments) + self.of(node.function.body)
            case Invoke():
                return 2 + self.of(node.arguments) + self.of(node.effect.body)
            case _:
                return 1 + sum(map(self.of, children(node)))

    def chosen(self, binders: Any, inside: int) -> int:
        """Estimate the size of nested loops over the binders, around a body of size `inside`."""
        total = inside
        for binder in reversed(binders):
            per_iteration = 1 + total + (0 if binder.where is None else self.of(binder.where))
            per_iteration += sum(self.of(value) for _, value in binder.lets)
            times = most_iterations(binder.domain) if self._unrolled else 1
            total = min(_MANY, self.of(binder.domain) + times * per_iteration)
        return total


@cache
def _is_code(kind: Any) -> bool:
    return attrs.has(kind) and not issubclass(kind, Type)


def most_iterations(domain: Domain) -> int:
    """Return the most iterations that the code of a loop over a domain is generated for.

    Code is unrolled by the types of values. So this can be more than the number of values that the
    domain really has, for which see `core/analysis/collection_sizes.py`.
    """
    match domain:
        case Values(Universe(of)):
            return most_of_type(Set(of))
        case Values(term):
            return most_of_type(term.type)
        case Interval():
            return most_numbers(domain)
        case Subsets(whole):
            return most_subsets(most_of_type(whole.type))
        case _:
            assert_never(domain)
