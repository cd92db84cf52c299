"""Native code and the referee agree on values inside values, and at the edges."""

from __future__ import annotations

import pytest

from .nested import agree

BATCH = 5


@pytest.mark.parametrize("first", range(0, 60, BATCH))
def test_models_of_nested_values_agree(first):
    for seed in range(first, first + BATCH):
        agree(seed)


@pytest.mark.full
@pytest.mark.parametrize("first", range(60, 300, BATCH))
def test_so_do_many(first):
    test_models_of_nested_values_agree(first)
