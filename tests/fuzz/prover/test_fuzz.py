"""Drawn protocols: nothing that the prover proves for any size is false in a small instance."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable
from contextlib import AbstractContextManager
from itertools import count

import pytest
from attrs import evolve

from tests.seeds import NewSeeds

from .comparison import compare, compare_seed, failure_text
from .counts import compare_counts, draw_counts
from .faults import FAULTS, nearly_all_is_off_by_one
from .protocols import draw
from .provers import always_split, tried_first, with_inference
from .without_blocks import compare_default, without_block

SAMPLE = (95, *range(1, 36))
"""The seeds that every run of CI tries. Seed 95 exposes maps compared outside their keys."""


def _compare(seed: int, *, whole_pipeline: bool) -> Counter[str]:
    result = compare_seed(seed, whole_pipeline=whole_pipeline)
    assert not result.findings, failure_text(result, draw(seed))
    return result.counts


def test_no_proved_goal_of_the_sample_is_false() -> None:
    counts = Counter[str]()
    for seed in SAMPLE:
        counts += _compare(seed, whole_pipeline=False)
    # A generator that drifts towards rejected, unprovable or only true goals would test nothing.
    assert counts["protocols"] >= 0.8 * len(SAMPLE)
    assert counts["goals proved"] >= 0.2 * counts["goals"]
    assert counts["measured goals false or erroneous"] >= 0.2 * counts["measured goals"]


def test_no_proved_goal_of_new_protocols_is_false(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        _compare(seed, whole_pipeline=True)


def test_no_goal_proved_by_inference_is_false(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        drawn = draw(seed)
        drawn = evolve(
            drawn, text=re.sub(r"by (k-induction \d+|induction)", "by inference", drawn.text)
        )
        result = compare(drawn, with_inference)
        assert not result.findings, failure_text(result, drawn)


def _seed_with_a_shift(seed: int) -> int:
    """Derive a seed whose protocol has `rest`, `++` or a slice, which only one in seven has."""
    shift = re.compile(r"\brest\(|\+\+|\w\[[^]]*\.\.")
    return next(derived for derived in count(100 * seed) if shift.search(draw(derived).text))


def test_no_goal_proved_at_shifted_positions_is_false(new_seeds: NewSeeds) -> None:
    with tried_first("positions"):
        for seed in new_seeds:
            _compare(_seed_with_a_shift(seed), whole_pipeline=False)


def test_no_goal_proved_with_patterns_by_role_is_false(new_seeds: NewSeeds) -> None:
    with tried_first("roles"):
        for seed in new_seeds:
            _compare(seed, whole_pipeline=False)


def test_no_goal_proved_part_by_part_is_false(new_seeds: NewSeeds) -> None:
    with always_split():
        for seed in new_seeds:
            _compare(seed, whole_pipeline=False)


@pytest.mark.nightly
def test_no_default_proof_of_the_sample_claims_something_false() -> None:
    counts = Counter[str]()
    for seed in range(1, 9):
        result = compare_default(seed, whole_pipeline=False)
        assert not result.findings, failure_text(result, without_block(seed))
        counts += result.counts
    assert counts["default proofs with claims"] >= 4


def test_no_default_proof_of_new_protocols_claims_something_false(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        result = compare_default(seed, whole_pipeline=True)
        assert not result.findings, failure_text(result, without_block(seed))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.__name__)
def test_the_sample_notices_an_unsound_encoding(
    fault: Callable[[], AbstractContextManager[None]],
) -> None:
    with fault():
        assert any(compare(draw(seed)).counts["false claims"] for seed in SAMPLE)


def test_no_proved_goal_about_counts_is_false(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        result = compare_counts(seed)
        assert not result.findings, failure_text(result, draw_counts(seed))


def test_goals_about_counts_notice_a_false_fact() -> None:
    with nearly_all_is_off_by_one():
        assert any(compare(draw_counts(seed)).counts["false claims"] for seed in range(1, 60))


def test_a_seed_always_gives_the_same_protocol() -> None:
    assert draw(1) == draw(1) != draw(2)
