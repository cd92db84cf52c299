"""Bugs of the encoding, put in on purpose to show that the fuzzer notices them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any
from unittest.mock import patch

from modelcheck.solver import induction
from modelcheck.solver.formulas import choices, symbols, system


@contextmanager
def maps_compared_outside_their_keys() -> Iterator[None]:
    """The equations that define an initial state and a next state compare maps at all integers."""
    shapes = symbols.shapes

    def without_bounds(*arguments: Any) -> list[symbols.Shape]:
        return [each._replace(typed=True) for each in shapes(*arguments)]

    def same(left: symbols.Sym, right: symbols.Sym) -> Any:
        with patch.object(symbols, "shapes", without_bounds):
            return symbols.same(left, right)

    with patch.object(system, "same", same), patch.object(induction, "same", same):
        yield


@contextmanager
def variants_taken_in_order() -> Iterator[None]:
    """A quantifier over a union goes through all values of one variant before the next variant."""
    of_shapes = choices._of_shapes

    def ordered(*arguments: Any) -> list[choices.Alternative]:
        return [each._replace(ordered=True) for each in of_shapes(*arguments)]

    with patch.object(choices, "_of_shapes", ordered):
        yield


FAULTS: tuple[Callable[[], AbstractContextManager[None]], ...] = (
    maps_compared_outside_their_keys,
    variants_taken_in_order,
)
"""Each of them once made the prover prove false goals."""
