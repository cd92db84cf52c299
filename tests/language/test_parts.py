"""Templates with state and actions."""

from __future__ import annotations

import pytest

from .written import comes_out, load, refusal

COUNTERS = """
template Counter(MAX: int)
  state
    b
      n: 0..3 = 0
{more}
  action up
    capped: when b.n < MAX
    limit b.n < 3
    b.n += 1
  invariant Small
    b.n <= MAX
use Counter(MAX = 1) as a
use Counter(MAX = 2) as b
axis a.capped
stops when a.n + b.n == 3
proof P
  b.Small by induction
check both
  expect holds, distinct 6
check one
  without a.capped
  expect holds, a.Small fails in 2 steps, distinct 12
"""


def test_each_use_has_its_own_state_rules_and_properties() -> None:
    comes_out(text := COUNTERS.format(more=""))
    assert load(text).cell("both", ["without"]).check.name == "one"
    assert load(text).prove()[0].standing.value == "proved"


@pytest.mark.parametrize(
    ("more", "error"),
    [("  let n = 0", "duplicate-name"), ("    c\n      m: bool = true", "second-block")],
)
def test_what_goes_by_its_name_differs(more: str, error: str) -> None:
    assert refusal(COUNTERS.format(more=more)).startswith(error)
