"""A member's part of a set of messages is read in runs of bits, none of which may get lost."""

from __future__ import annotations

import re
from math import comb

import pytest

from modelcheck.core.model.model import Check
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.symmetry import symmetry_of

from .test_orbits import check_of, counts

NODES = 2

# Each node sends at most one message, so every bit of the set alone tells two states apart.
ONE_MESSAGE_EACH = """
type Message = {message}
let claim(who: Node, id: 1..{ids}): Message = Claim({fields})
state
  s
    sent: set of Message = {{}}
action send(n in Node, i in 1..{ids})
  when forall j in 1..{ids}: claim(n, j) not in s.sent
  s.sent += claim(n, i)
"""
BY_NODE = "Claim(who: Node, id: 1..{ids})"
AFTER_ONE_BIT = f"Stop | {BY_NODE}"
BY_ID = "Claim(id: 1..{ids}, who: Node)"


def sending(message: str, ids: int) -> Check:
    fields = "id, who" if message == BY_ID else "who, id"
    body = ONE_MESSAGE_EACH.format(message=message.format(ids=ids), ids=ids, fields=fields)
    return check_of(body, NODES)


@pytest.mark.parametrize(
    ("message", "ids"),
    [
        pytest.param(BY_NODE, 64, id="a whole word"),
        pytest.param(AFTER_ONE_BIT, 64, id="64 bits in two words"),
        pytest.param(BY_NODE, 40, id="the second run crosses a word"),
        pytest.param(BY_NODE, 65, id="too wide for a key"),
        pytest.param(BY_ID, 40, id="no adjacent bits"),
    ],
)
def test_the_counts_are_those_of_tuples_and_multisets(message: str, ids: int) -> None:
    choices = ids + 1
    multisets = comb(choices + NODES - 1, NODES)
    assert counts(sending(message, ids), Tuning(listed=0)) == (choices**NODES, multisets)


def test_the_loads_for_a_key_do_not_grow_with_the_run() -> None:
    def loads(ids: int) -> int:
        model = sending(BY_NODE, ids).model
        text = lower(model, 0, symmetry_of(model)).module.text()
        (function,) = re.findall(r"(?s)define void @own\(.*?\n}", text)
        return function.count(" load ")

    assert max(loads(20), loads(40)) <= 2 * NODES, "a run lies in at most two words"
