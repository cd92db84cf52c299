"""The tool and a plain Python program come to the same of every drawn protocol."""

from __future__ import annotations

import pytest

from .compare import by_python, differences, small
from .shrink import shrunk

BATCH = 5


def agree(seeds: range) -> None:
    """Of each of these protocols; of the first that differs, what is left when it is reduced."""
    for seed in seeds:
        protocol, right = small(seed)
        found = differences(protocol, right)
        if found:
            short = shrunk(protocol, found)
            text = f"{short.model()}\n\n{by_python(short)}"
            pytest.fail(f"seed {seed}: {', '.join(found)}. In short, and what is right:\n\n{text}")


@pytest.mark.parametrize("first", range(0, 100, BATCH))
def test_a_drawn_protocol_does_what_its_python_program_does(first: int) -> None:
    agree(range(first, first + BATCH))


@pytest.mark.full
@pytest.mark.parametrize("first", range(100, 1000, BATCH))
def test_so_do_many(first: int) -> None:
    agree(range(first, first + BATCH))
