"""A proof says nothing about instances without any state, so a check must reject them."""

from __future__ import annotations

import pytest

from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source

_TEXT = """\
protocol P
param N: int
type Slot = 1..N
type Both = 0..1
state
  v
    size: 0..N = N
  {group}
    last: {type_} = v.size
check small
  N = {n}
  expect holds
"""


def _close(group: str, type_: str, n: int) -> None:
    text = _TEXT.format(group=group, type_=type_, n=n)
    loader.load_source(Source("empty.model", text)).instance("small")


@pytest.mark.parametrize("group", ["w", "each k in Both"])
def test_a_computed_initial_value_of_an_empty_type_is_rejected(group: str) -> None:
    with pytest.raises(SpecError) as refused:
        _close(group, "Slot", 0)
    assert [each.id for each in refused.value.diagnostics] == ["initial-range"]


@pytest.mark.parametrize(
    ("group", "type_", "n"),
    [("w", "Slot", 1), ("each k in Slot", "Slot", 0), ("w", "map Slot to Slot", 0)],
)
def test_it_is_accepted_if_the_type_has_a_value_or_none_is_needed(
    group: str, type_: str, n: int
) -> None:
    _close(group, type_, n)


def test_an_unknown_type_is_not_also_reported_as_empty() -> None:
    with pytest.raises(SpecError) as rejected:
        _close("w", "Missing", 1)
    assert [each.id for each in rejected.value.diagnostics] == ["unknown-type"]
