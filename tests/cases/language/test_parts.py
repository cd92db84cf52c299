"""Templates with state and actions."""

from __future__ import annotations

import pytest

from modelcheck.checking.matrix import cells_at
from modelcheck.proving.decide import decide
from tests.rendering import picture_of_finding
from tests.searching import plain_search

from .written import comes_out, formatted_protocol, refusal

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


@pytest.mark.slow
def test_each_use_has_its_own_state_rules_and_properties() -> None:
    comes_out(text := COUNTERS.format(more=""))
    assert cells_at(formatted_protocol(text), "both", ["without"])[0].check.name == "one"
    assert decide(formatted_protocol(text))[0].verdict.value == "proved"


@pytest.mark.parametrize(
    ("more", "error"),
    [("  let n = 0", "duplicate-name"), ("    c\n      m: bool = true", "duplicate-block")],
)
def test_what_goes_by_its_name_differs(more: str, error: str) -> None:
    assert refusal(COUNTERS.format(more=more)).startswith(error)


@pytest.mark.slow
@pytest.mark.parametrize("network", ["Network", "Fifo"])
def test_a_picture_delivers_only_the_message_that_is_chosen(network: str) -> None:
    check = formatted_protocol(f"""
import "network.model" ({network})
use {network}(Message = bool) as net
state
  sender
    n: 0..2 = 0
  receiver
    got: bool = false
action send
  limit sender.n < 2
  sender.n += 1
  net.send(sender.n == 0)
action hear(m in net.ready)
  when sender.n == 2
  receiver.got := m
  net.take(m)
reachable Got
  receiver.got
check c
  expect holds
""")["c"]
    picture = picture_of_finding(check, plain_search(check)["Got"])
    assert [each.sent for each in picture.messages if each.fate == "received"] == [1]
