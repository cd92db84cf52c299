"""Native code and the referee agree on values inside values, and at the edges."""

from __future__ import annotations

import pytest

from tests.markers import release_after
from tests.seeds import NewSeeds

from .nested import agree

BATCH = 5


@pytest.mark.nightly
@pytest.mark.parametrize("first", release_after(6, range(0, 60, BATCH)))
def test_models_of_nested_values_agree(first):
    for seed in range(first, first + BATCH):
        agree(seed)


@pytest.mark.nightly
def test_new_models_of_nested_values_agree(new_seeds: NewSeeds):
    for seed in new_seeds:
        agree(seed)
