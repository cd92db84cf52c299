"""An `int` gets a wide range for large values, but not for a counter that grows without end."""

from __future__ import annotations

import pytest

from modelcheck.support.diagnostics import SpecError
from tests.searching import plain_search

from .small import small_protocol

CLOCK = """
state
  clock
    now: int = {start}
action wait
  when clock.now < {end}
  clock.now := clock.now + {stride}
stops when true
"""


def states(start: int, stride: int, steps: int) -> int:
    text = CLOCK.format(start=start, stride=stride, end=start + stride * steps)
    outcome = plain_search(small_protocol(text)["only"], engine="reference")
    assert outcome.verdict == "holds"
    return outcome.stats.distinct


def test_the_largest_inferred_number() -> None:
    assert states(1_700_000_000_000, 30_000, 3) == 4
    assert states(0, 2**48 - 1, 1) == 2
    with pytest.raises(SpecError, match="keeps growing"):
        states(0, 2**48, 1)


@pytest.mark.slow
def test_the_longest_run_to_a_large_number() -> None:
    assert states(65_536 - 4096, 1, 4096) == 4097
    with pytest.raises(SpecError, match="keeps growing"):
        states(65_536 - 4097, 1, 4097)
