"""A deep recursion within `with_reserved_stack` asks the system for no memory."""

from __future__ import annotations

import pytest

from modelcheck.support.recursion import with_reserved_stack

resource = pytest.importorskip("resource")

ROUNDS = 2_000


def descend(depth: int) -> None:
    if depth:
        descend(depth - 1)


@with_reserved_stack
def page_faults() -> int:
    before = resource.getrusage(resource.RUSAGE_SELF).ru_minflt
    for _ in range(ROUNDS):
        descend(500)
    return resource.getrusage(resource.RUSAGE_SELF).ru_minflt - before


def test_a_repeated_recursion_reuses_its_stack() -> None:
    assert page_faults() < ROUNDS  # without the decorator, each round has several
