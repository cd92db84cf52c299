"""Rejects a step in which a call would share its fresh value with another line.

`fresh(T)` has one value in a step. A reader can see that in the lines of one body, but not through
a call: two calls of `connect()` must make two ids. So a call that makes a value of a fresh type
must be the only place on its path through the step that makes one.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import product
from typing import NamedTuple

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.types import origin_of
from modelcheck.core.model.visit import walk
from modelcheck.language.resolve.expressions.fresh import is_placeholder
from modelcheck.support.diagnostics import Collector, Label
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, one_line


class _Made(NamedTuple):
    """A `fresh(T)`, the line that evaluates it, and whether it does so by or for a call."""

    value: core.Parameter
    line: Span | None
    is_in_call: bool


def validate_fresh_calls(body: Sequence[stmt.Statement], collector: Collector) -> None:
    """Report each line of an action, effect or operation that shares a fresh value with a call."""
    statements = walk(tuple(body), called=False, terms=False)
    calls = (each for each in statements if isinstance(each, stmt.Invoke))
    arguments = {id(value) for call in calls for value in _fresh_in(call.arguments)}
    _FreshCallChecker(arguments, collector).block(body, [])


@frozen
class _FreshCallChecker:
    """Follows the paths through a body.

    arguments  the `id` of each `fresh(T)` in the arguments of a call. The guards and the result of
               an operation repeat them, but they count only once, with its `Invoke`
    """

    arguments: set[int]
    collector: Collector

    def block(self, body: Sequence[stmt.Statement], above: list[_Made]) -> list[_Made]:
        """Check a block against the values made above it, and return these with its own."""
        for line in body:
            match line:
                case stmt.Choice(condition, then, otherwise):
                    above = self._add(self._direct(condition, condition.span), above)
                    above = self.block(then, above) + self.block(otherwise, above)[len(above) :]
                case stmt.Repeat(binders, inside):
                    above = self._add(self._direct(binders, line.span), above)
                    first = self.block(inside, above)
                    self.block(inside, first[len(above) :])  # another iteration
                    above = first
                case stmt.Invoke(effect, arguments):
                    for values in (_fresh_in(arguments), _fresh_in_call(effect)):
                        above = self._add(
                            (_Made(e, line.span, is_in_call=True) for e in values), above
                        )
                case _:
                    above = self._add(self._direct(line, line.span), above)
        return above

    def _direct(self, part: object, line: Span | None) -> Iterator[_Made]:
        values = (each for each in _fresh_in(part) if id(each) not in self.arguments)
        return (_Made(each, line, is_in_call=False) for each in values)

    def _add(self, made: Iterable[_Made], above: list[_Made]) -> list[_Made]:
        """Check the values of one place against those above it, and return them all."""
        new = list({origin_of(each.value.type): each for each in made}.values())
        for one, other in product(new, above):
            if (one.is_in_call or other.is_in_call) and agree(one.value.type, other.value.type):
                self._reject(one, other)
                break
        return above + new

    def _reject(self, made: _Made, earlier: _Made) -> None:
        assert made.line is not None and earlier.line is not None
        is_same_line = made.line == earlier.line
        self.collector.error(
            "dependent-calls",
            f"this line may evaluate `{made.value.name}` a second time in one step",
            one_line(made.line),
            labels=() if is_same_line else (Label(one_line(earlier.line), "made here"),),
            notes=(f"`{made.value.name}` has one value in a step, so the two would be equal",),
            help=(
                "make each value in a step of its own; if you mean one value, bind it with a `let` "
                "and pass it on",
            ),
        )


def _fresh_in(part: object) -> Iterator[core.Parameter]:
    """Yield each `fresh(T)` in a model node, but not in what it calls."""
    return filter(is_placeholder, walk(part, called=False))


def _fresh_in_call(effect: stmt.Effect) -> Iterator[core.Parameter]:
    """Yield each `fresh(T)` that the updates or the result of a call evaluate, at any depth."""
    return filter(is_placeholder, walk((effect, effect.shown_result)))
