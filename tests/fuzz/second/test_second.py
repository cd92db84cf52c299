"""The tool and a plain Python program come to the same of every drawn protocol."""

from __future__ import annotations

from collections.abc import Iterable

import pytest

from tests.markers import nightly_after, release_after
from tests.seeds import NewSeeds

from .compare import by_python, differences, small
from .shrink import shrunk

BATCH = 5


def agree(seeds: Iterable[int]) -> None:
    """Of each of these protocols; of the first that differs, what is left when it is reduced."""
    for seed in seeds:
        protocol, right = small(seed)
        found = differences(protocol, right)
        if found:
            short = shrunk(protocol, found)
            text = f"{short.model()}\n\n{by_python(short)}"
            pytest.fail(f"seed {seed}: {', '.join(found)}. In short, and what is right:\n\n{text}")


@pytest.mark.sample(4)
@pytest.mark.parametrize("first", release_after(6, nightly_after(1, range(0, 100, BATCH))))
def test_a_drawn_protocol_does_what_its_python_program_does(first: int) -> None:
    agree(range(first, first + BATCH))


def test_new_drawn_protocols_do_what_their_python_programs_do(new_seeds: NewSeeds) -> None:
    agree(new_seeds)
