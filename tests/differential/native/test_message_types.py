"""Taking a message and answering it is right at every size of the message type.

Some different messages are on their way, of the 60 greatest values; each is answered with the next
value in that ring. So there are as many states as ways to choose them, whatever the type's size.
"""

from __future__ import annotations

from math import comb

import pytest

from modelcheck.core.model.model import Check
from modelcheck.engines.native.search import in_memory
from modelcheck.language.loading import loader
from tests.searching import plain_search

RING = 60
SIZES = 65, 100, 1_000, 100_000
KINDS = "set", "bag", "map"

_COLLECTION = """
    flying: {kind} of Message up to {flying} = {{m | m in LOW..LOW + {flying} - 1}}
action answer(m in network.flying where next(m) not in network.flying)
  network.flying -= m
  network.flying += next(m)
"""
_MAP = """
    flying: map Message to bool = each m in Message: LOW <= m and m < LOW + {flying}
action answer(m in Message where network.flying[m] and not network.flying[next(m)])
  network.flying[m] := false
  network.flying[next(m)] := true
"""


def counts(flying: int) -> tuple[int, int]:
    """States, and steps: a value is on its way, the next is not, the others are anywhere."""
    return comb(RING, flying), RING * comb(RING - 2, flying - 1)


def check_of(kind: str, values: int, flying: int) -> Check:
    """The model with so many messages on their way, which expects its counts."""
    states, steps = counts(flying)
    text = (
        f"protocol Answers\ntype Message = 0..{values - 1}\nparam LOW: int = {values - RING}\n"
        f"let next(m: Message): Message = if m == {values - 1} then LOW else m + 1\n"
        "state\n  channel network"
        + (_MAP if kind == "map" else _COLLECTION).format(kind=kind, flying=flying)
        + f"check it\n  expect holds, distinct {states}, generated {steps + 1}\n"
    )
    return loader.load_source(loader.decode("answers.model", text.encode()))["it"]


@pytest.mark.ci_cases(7)
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("values", SIZES)
def test_a_message_is_taken_and_answered(kind, values, monkeypatch):
    monkeypatch.setattr(in_memory, "_LARGE_LEVEL", 8)  # so that the second thread gets work
    if values == SIZES[-1]:  # The spot check needs a quarter of a second to unpack so large a map.
        monkeypatch.setattr("modelcheck.engines.search.spot_check.STATES", 2)
    check = check_of(kind, values, flying=2)
    for threads in (1, 2):
        assert plain_search(check, threads=threads).as_expected
