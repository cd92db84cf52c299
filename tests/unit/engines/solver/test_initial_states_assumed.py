"""A proof says so if it covers only the sizes that have an initial state."""

from __future__ import annotations

import pytest

from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.support.source import Source

SHOP = """\
protocol Shop
param ORDERS: int
state
  shop
    open: bool = false
{}
action toggle
  shop.open := not shop.open
invariant Small
  shop.spare <= 3
proof AnySize
  for any ORDERS
  Small by induction
"""


@pytest.mark.parametrize(
    ("lines", "is_assumed"),
    [
        ("    spare: 0..3 in 0..3\ninit\n  shop.spare == ORDERS", True),
        ("    spare: int in {i | i in 0..3 where i >= ORDERS}", True),
        ("    spare: 0..3 in {1, 3}", False),
    ],
)
def test_init_and_computed_domains_may_exclude_sizes(lines: str, is_assumed: bool) -> None:
    (result,) = decide(loader.load_source(Source("shop.model", SHOP.format(lines))))
    assert result
    assert ("an initial state exists" in result.caveats.assumptions) == is_assumed
