"""Bugs of the encoding, put in on purpose to show that the fuzzer notices them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any
from unittest.mock import patch

import z3

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.terms import Read, Term
from modelcheck.core.model.visit import walk
from modelcheck.engines.solver import encoder
from modelcheck.engines.solver.formulas import (
    choices,
    containers,
    finite_sets,
    handles,
    next_state,
    symbols,
    system,
)
from modelcheck.engines.solver.memory import Memory


@contextmanager
def maps_compared_outside_their_keys() -> Iterator[None]:
    """The equations that define an initial state and a next state compare maps at all integers."""
    skeletons = symbols.skeletons

    def without_bounds(*arguments: Any) -> list[symbols.ValueSkeleton]:
        return [each._replace(typed=True) for each in skeletons(*arguments)]

    def same(left: symbols.Sym, right: symbols.Sym) -> Any:
        with patch.object(symbols, "skeletons", without_bounds):
            return symbols.same(left, right)

    with patch.object(system, "same", same):
        yield


@contextmanager
def variants_taken_in_order() -> Iterator[None]:
    """A quantifier over a union goes through all values of one variant before the next variant."""
    of_skeletons = choices._of_skeletons

    def ordered(*arguments: Any) -> list[choices.Alternative]:
        return [each._replace(ordered=True) for each in of_skeletons(*arguments)]

    with patch.object(choices, "_of_skeletons", ordered):
        yield


FAULTS: tuple[Callable[[], AbstractContextManager[None]], ...] = (
    maps_compared_outside_their_keys,
    variants_taken_in_order,
)
"""Each of them once made the prover prove false goals."""


@contextmanager
def reads_of_a_let_ignored() -> Iterator[None]:
    """A line is thought to read only the variables that it names itself."""

    def named(line: Term) -> set[int]:
        reads = (each for each in walk(line, called=False) if isinstance(each, Read))
        return {each.variable.position for each in reads}

    with patch.object(encoder, "positions_read", named):
        yield


@contextmanager
def one_written_variable_ignored() -> Iterator[None]:
    """A step is thought to change a line only if it writes all that the line reads."""
    with patch.object(encoder, "any", all, create=True):
        yield


OF_SKIPPING = (reads_of_a_let_ignored, one_written_variable_ignored)


@contextmanager
def code_identified_by_its_name() -> Iterator[None]:
    """An edited action keeps the digest of the old one."""

    def by_name(code: object) -> str:
        return getattr(code, "name", None) or digest(code)

    with patch.object(encoder, "digest", by_name):
        yield


@contextmanager
def hypotheses_left_out_of_cores() -> Iterator[None]:
    """An answer is kept although a lemma that it rests on has changed."""
    add_core = Memory.add_core
    with patch.object(Memory, "add_core", lambda self, core: add_core(self, core[-1:])):
        yield


OF_REMEMBERING = (code_identified_by_its_name, hypotheses_left_out_of_cores)


@contextmanager
def nearly_all_is_off_by_one() -> Iterator[None]:
    """A part that is two smaller than its set is said not to lack two members."""
    true_fact = finite_sets._of_nearly_all

    def fact(sorts: tuple[Any, ...]) -> Any:
        return z3.substitute(true_fact(sorts), (z3.IntVal(1), z3.IntVal(2)))

    with patch.object(finite_sets, "_of_nearly_all", fact):
        yield


@contextmanager
def every_value_fits_its_handle() -> Iterator[None]:
    """A collection outside the type is taken for the part of it that its handle has room for."""
    with patch.object(handles, "typed", lambda *_: True):
        yield


@contextmanager
def handles_defined_by_equality() -> Iterator[None]:
    """A handle is said to equal a computed collection, even if no value of its type can."""
    with patch.object(handles, "_copies", symbols.same):
        yield


@contextmanager
def a_subset_has_the_same_handle() -> Iterator[None]:
    """Extensionality compares sets in one direction only."""

    def same(left: Any, right: Any) -> Any:
        compare = containers.is_subset if isinstance(left, symbols.Members) else symbols.same
        return compare(left, right)

    with patch.object(handles, "same", same):
        yield


@contextmanager
def an_update_keeps_the_handle() -> Iterator[None]:
    """A collection has the same handle after `+=` as before."""
    with patch.object(next_state, "Changed", lambda _, before: symbols.Changed(False, before)):
        yield


OF_HANDLES: dict[Callable[[], AbstractContextManager[None]], int] = {
    every_value_fits_its_handle: 803,
    handles_defined_by_equality: 218,
    a_subset_has_the_same_handle: 1,
    an_update_keeps_the_handle: 129,
}
"""Each with a seed of `records.py` whose false goal it lets the prover prove."""
