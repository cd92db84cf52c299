"""Narrowing: where an option is known not to be `none`, it can be used as its value."""

from __future__ import annotations

import pytest

from modelcheck.checking.search import ENGINES
from tests.searching import plain_search

from .small import refused, small_protocol, verdicts

STATE = """
sort Node
type N = 0..2
type Pair(a: N, b: N)
type Few = set of N
type Role = Idle | Held(n: N?)
state
  box
    n: N? in {none, 0, 2}
    pair: Pair? in {none, Pair(1, 2)}
    few: Few? = {1}
    owner: Node? = none
    role: Role = Held(1)
    other: Role = Held(none)
    seen: set of N = {}
  each Node
    volatile up: bool = true
let twice(k: N) = 2 * k
stops when true
"""


def assert_holds(text: str) -> None:
    check = small_protocol(STATE + text)["only"]
    for engine in ENGINES:
        assert set(verdicts(plain_search(check, engine=engine)).values()) == {"holds"}


def test_a_tested_option_is_its_value() -> None:
    assert_holds("""
invariant I
  (box.n != none and box.n > 1) == (box.n == 2)
  (box.n == none or box.n + 1 == 1) == (box.n != 2)
  (none != box.n and twice(box.n) == 4) == (box.n == 2)
  (box.n is none or box.n in {0}) == (box.n != 2)
  box.n is not none implies max(box.n, 1) >= 1 and box.n is some(_)
  (if box.n != none then box.n else 1) + 1 == (if box.n == none then 1 else box.n) + 1
  box.pair is some(_) implies box.pair.b == 2 and box.pair with (a = 0) < box.pair
  not (box.pair == none or box.n == none) implies box.pair.a != box.n + 0
  box.few != none and size(box.few union {2}) == 2 and forall k in box.few: k == 1
  box.role is Held(k) and k != none and k < 2
""")


def test_a_guard_narrows_the_updates() -> None:
    assert_holds("""
action own(n in Node)
  box.owner := n
action use
  when box.n != none and box.owner != none
  box.seen     += box.n
  box.n        := none
  box.owner.up := false
reachable R
  box.seen == {2} and box.n == none and exists n in Node: not n.up
""")


@pytest.mark.parametrize(
    "line",
    [
        "box.n != none or box.n > 0",
        "box.n == none and box.n > 0",
        "box.pair != none and box.n > 0",
        "(box.n != none or box.pair != none) and box.n > 0",
        "not (box.n != none and box.pair != none) and box.n > 0",
        "(tested: box.n != none) and box.n > 0",
        "box.n != none and box.n' > 0",
        "box.n' != none and box.n > 0",
        "if box.n != none then true else box.n > 0",
        "box.n is not some(1) and box.n > 0",
        "box.role is Held(none) or box.role is Held(k) and k > 0",
        # The second `k` is another value than the one that was tested.
        "not (box.role is Held(k) and k != none) or box.other is Held(k) and k > 0",
    ],
)
def test_an_option_that_may_be_none_is_rejected(line: str) -> None:
    assert refused(f"{STATE}step S\n  {line}\n") == ["order-on-option"]


def test_narrowing_does_not_cross_leads_to() -> None:
    assert refused(f"{STATE}liveness L\n  box.n != none ~> box.n > 0\n") == ["order-on-option"]


def test_a_guard_that_a_check_can_remove_does_not_narrow() -> None:
    action = "action a\n  tested: when box.n != none\n  when box.n > 0\n  box.n := 0\n"
    assert refused(STATE + action) == ["order-on-option"]
