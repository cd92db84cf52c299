"""The estimate of a search's size, on levels that are known in closed form."""

from __future__ import annotations

from math import comb, inf

import pytest

from modelcheck.commands.terminal import _WIDEST_ESTIMATE, _counts
from modelcheck.model.estimate import states_to_come
from modelcheck.model.progress import Snapshot


@pytest.mark.parametrize("switches", [24, 40, 60])
@pytest.mark.parametrize("share", [0.45, 0.5, 0.6, 0.8])
def test_it_contains_what_is_left_of_a_hypercube(switches: int, share: float) -> None:
    sizes, done = [comb(switches, depth) for depth in range(switches + 1)], int(share * switches)
    least, most = states_to_come(sizes.__getitem__, done)
    assert least <= sum(sizes[done:]) <= most < _WIDEST_ESTIMATE * least


@pytest.mark.parametrize("factor", [1, 2])
def test_steady_growth_has_no_upper_end(factor: int) -> None:
    assert states_to_come(lambda depth: 5 * factor**depth, 20)[1] == inf


@pytest.mark.parametrize(
    ("states", "growth", "text"),
    [
        (10**6, (2, 8), "20..80 s, 2.0..8.0 GiB, 2.0M..8.0M states"),
        (10**400, (3, inf), "over 30 s, 3.0 GiB, 3.0e400 states"),
        (10**6, (1, inf), "unknown"),
        (10**6, (inf, inf), "unknown"),
    ],
    ids=["interval", "huge", "unknown", "endless"],
)
def test_the_progress_line(states: int, growth: tuple[float, float], text: str) -> None:
    assert _counts(Snapshot(states, 0, 9, 0, 0, 1 << 30, 10, growth=growth))["expect"] == text
