"""The record of a random design's hang replays, and is never refuted by its own run."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.explaining.diagnose import replay
from tests.command import run

from .test_traps import random_design


def is_recorded(seed):
    """Record the hang of a design, if it has one, and replay that in both ways."""
    text = random_design(seed).text.replace("expect holds", "expect L fails")
    Path(f"m{seed}.model").write_text(text, "utf-8")
    run("record", f"m{seed}.model")
    if not (record := Path(f"counterexamples/m{seed}/c.json")).exists():
        return False
    ran = run("replay", str(record))
    assert ran.code == 0, f"seed {seed}: {ran.out}{ran.err}"
    with pytest.MonkeyPatch.context() as patch:
        # As after an upgrade whose search finds another run.
        patch.setattr(replay, "is_same_dead_end", lambda *_: False)
        ran = run("replay", str(record))
    assert ran.code in (0, 3), f"seed {seed}: {ran.out}{ran.err}"
    return True


@pytest.mark.usefixtures("here")
@pytest.mark.parametrize(
    "seeds", [range(3, 5), pytest.param(range(5, 25), marks=pytest.mark.nightly)]
)
def test_the_record_of_a_random_hang_replays(seeds):
    assert sum(map(is_recorded, seeds)) >= len(seeds) // 2
