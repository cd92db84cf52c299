"""An invariant may read an element of a sequence that an action sets to `[]`."""

from __future__ import annotations

import pytest

from modelcheck.core.results.result import Status
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.support.source import Source

_TEXT = """\
protocol Emptied
type Entry(value: 0..1)
state
  log
    entries: seq of Entry up to 2 = []
    is_open: bool = false
action add
  when len(log.entries) < 2
  log.entries := log.entries ++ [Entry(1)]
  log.is_open := true
action clear
  when {guard}
  log.entries := []
invariant Ones
  forall i in 0..1 where i == 1 and log.is_open: {element}.value == 1
  forall e in log.entries: e.value == 1
proof Small
  Ones by induction
"""


@pytest.mark.slow
@pytest.mark.parametrize("element", ["log.entries[i]", "first(log.entries)"])
@pytest.mark.parametrize(
    ("guard", "status"), [("not log.is_open", Status.PASS), ("log.is_open", Status.FAIL)]
)
def test_the_proof_fails_only_if_the_empty_sequence_is_read(
    element: str, guard: str, status: Status
) -> None:
    text = _TEXT.format(element=element, guard=guard)
    assert decide(loader.load_source(Source("emptied.model", text))).status is status
