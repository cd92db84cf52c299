"""The path condition of a symbolic evaluation, and when it has failed.

Evaluation goes from left to right and ends at the first failure; so the
condition of a failure is that its place is reached, that something is wrong
there, and that nothing was wrong before. Conditions are put together only where
something can fail.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from typing import Any, Final, Literal, TypeAlias

from attrs import Factory

from modelcheck.lazy_attrs import define
from modelcheck.model.model import ErrorKind
from modelcheck.solver.formulas.algebra import (
    Expr,
    both,
    either,
    every,
    excludes,
    exists,
    negated,
    some,
)

INFERRED_BOUND: Final = "inferred bound"
"""A value exceeds a bound that only a finite instance of a proof has. This is no runtime error."""

FailureKind: TypeAlias = ErrorKind | Literal["inferred bound"]


@define(eq=False)
class PathCondition:
    """
    path    what holds here, innermost last
    failed  for each kind of error when it has happened
    bound   the variables of the quantifiers around
    strict  whether an element for which a quantifier's body has no value is a failure even if
            another one settles the quantifier; else it is none
    assumed with `strict`: it is a failure only if no other one settles the quantifier
    """

    strict: bool
    path: list[Expr] = Factory(list)
    failed: dict[FailureKind, Expr] = Factory(dict)
    bound: list[Any] = Factory(list)
    assumed: bool = False
    _domains: tuple[Expr, ...] = ()
    """Of the quantifiers around."""
    _reported: dict[FailureKind, FailureKind] = Factory(dict)

    def fail(self, kind: FailureKind, condition: Expr) -> None:
        """Here something is wrong, if the condition holds."""
        # Mostly a field is read right after its form was asked for, and a position in its domain.
        near = (*self._domains, *self.path[-3:])
        if condition is False or any(excludes(each, condition) for each in near):
            return
        here = both(*self.path, self.fine(), condition)
        if here is not False:
            kind = self._reported.get(kind, kind)
            self.failed[kind] = either(self.failed.get(kind, False), here)

    @contextmanager
    def reporting(self, kinds: dict[FailureKind, FailureKind]) -> Iterator[None]:
        """Inside, a failure of a kind among the keys is noted under the kind that it maps to.

        Of nested calls the outermost counts.
        """
        before = self._reported
        self._reported = before or kinds
        try:
            yield
        finally:
            self._reported = before

    def fine(self) -> Expr:
        """That nothing has failed so far."""
        return negated(some(self.failed.values()))

    def here(self) -> Expr:
        """That this place is reached, and nothing has failed before."""
        return both(every(self.path), self.fine())

    @contextmanager
    def under(self, condition: Expr) -> Iterator[None]:
        """What is evaluated inside is reached only under the condition."""
        length = len(self.path)
        self.path.append(condition)
        try:
            yield
        finally:
            del self.path[length:]

    @contextmanager
    def going_on(self) -> Iterator[None]:
        """Whatever `settle` adds to the path inside is forgotten at the end."""
        length = len(self.path)
        try:
            yield
        finally:
            del self.path[length:]

    def settle(self, condition: Expr) -> None:
        """From here on is reached only under the condition."""
        self.path.append(condition)

    @contextmanager
    def held_back(self) -> Iterator[dict[FailureKind, Expr]]:
        """What fails inside does not count here. Afterwards it is in what this yields."""
        path, failed, inside = self.path, self.failed, dict[FailureKind, Expr]()
        self.path, self.failed = [], {}
        try:
            yield inside
        finally:
            inside |= self.failed
            self.path, self.failed = path, failed

    @contextmanager
    def quantified(
        self, variables: Sequence[Any], domain: Expr, ordered: bool = True
    ) -> Iterator[None]:
        """What is evaluated inside speaks of any of the variables, which lie in the domain.

        ordered  without variables: whether it is known what was evaluated before
        """
        if ordered and not variables:
            with self.under(domain):
                yield
            return
        with self._each_of(variables, domain, recorded=self.strict):
            yield

    def for_any(self, variables: Sequence[Any], domain: Expr) -> AbstractContextManager[None]:
        """What is evaluated inside is evaluated for all values of the variables in the domain.

        No value settles the evaluation early, so its failures are exact and always recorded.
        """
        return self._each_of(variables, domain, recorded=True)

    @contextmanager
    def _each_of(self, variables: Sequence[Any], domain: Expr, *, recorded: bool) -> Iterator[None]:
        self.bound += variables
        self._domains += (domain,)
        try:
            with self.held_back() as inside, self.under(domain):
                yield
        finally:
            self._domains = self._domains[:-1]
            del self.bound[len(self.bound) - len(variables) :]
        if recorded:
            for kind, condition in inside.items():
                self.fail(kind, exists(variables, condition))
