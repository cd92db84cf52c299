"""Maps agree only if they have the same keys."""

from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.types import BOOL, Map, Option, Range


def test_options_of_different_ranges_are_different_keys() -> None:
    low, high = (Map(Option(Range(first, first + 1)), BOOL) for first in (0, 1))
    assert agree(low, low)
    assert not agree(low, high)
