"""`drive` gives twenty independent handlers the verdicts that real processes and signals give."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

import pytest

from .availability import require, require_releases
from .blind import BROKEN_BY, RELEASES, figures_of

GROUPS = [list(BROKEN_BY)[start::4] for start in range(4)]
"""The handlers of a group share one start of the servers."""


def assert_verdicts(tester: Literal["drive", "judge"], names: Sequence[str]) -> None:
    require("postgresql", "redis-server")
    require_releases(*RELEASES)
    for name, figures in zip(names, figures_of(tester, names), strict=True):
        fault = BROKEN_BY[name]
        assert figures["verdict"] == ("fail" if fault else "pass"), figures
        assert fault is None or fault in figures["faults"], figures


@pytest.mark.nightly
@pytest.mark.parametrize("names", GROUPS, ids="-".join)
def test_drive_finds_the_faults_that_the_judge_has_found(names: Sequence[str]) -> None:
    assert_verdicts("drive", names)


@pytest.mark.release
@pytest.mark.parametrize("names", GROUPS, ids="-".join)
def test_real_signals_give_the_recorded_verdicts(names: Sequence[str]) -> None:
    assert_verdicts("judge", names)
