"""Drawn protocols whose messages hold collections: the prover proves only what is inductive."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager

import pytest

from tests.seeds import NewSeeds

from .comparison import compare, failure_text
from .faults import OF_HANDLES
from .records import compare_records, draw_records


def _compare(seeds: Iterable[int]) -> Counter[str]:
    counts = Counter[str]()
    for seed in seeds:
        result = compare_records(seed)
        assert not result.findings, failure_text(result, draw_records(seed))
        counts += result.counts
    return counts


def test_no_goal_that_a_fault_would_prove_is_proved() -> None:
    counts = Counter[str]()
    for seed in OF_HANDLES.values():
        counts += compare(draw_records(seed)).counts
    assert counts["goals unknown"] == len(OF_HANDLES)


@pytest.mark.nightly
def test_nine_in_ten_inductive_goals_are_proved_and_no_others() -> None:
    seeds = range(40)
    counts = _compare(seeds)
    assert counts["inductive goals proved"] >= 0.9 * counts["inductive goals"]
    # A generator that drifts towards rejected, only true or only false goals would test nothing.
    assert counts["inductive goals"] >= 0.4 * len(seeds)
    assert counts["goals that are not inductive"] >= 0.25 * len(seeds)


def test_no_proved_goal_about_new_records_is_false(new_seeds: NewSeeds) -> None:
    _compare(new_seeds)


@pytest.mark.parametrize("fault", OF_HANDLES, ids=lambda fault: fault.__name__)
def test_unsound_handles_are_noticed(fault: Callable[[], AbstractContextManager[None]]) -> None:
    with fault():
        assert compare_records(OF_HANDLES[fault]).counts["false claims"]
