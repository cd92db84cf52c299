"""Flaws of Raft that a small instance hides, and that `--grow` finds by itself."""

from __future__ import annotations

import pytest

from tests.command import run


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("file", "check", "found"),
    [
        (
            "consensus/raft_log",
            "counts_old_entries_small",
            "TERMS = 4, LENGTH = 2, Server = 3: history.LaterLeadersHave fails after 10 steps",
        ),
        (
            "consensus/raft_membership",
            "changes_at_once_small",
            "TERMS = 3, LENGTH = 2, Server = 4: Leaders.OnePerEpoch fails after 6 steps",
        ),
    ],
)
def test_a_flaw_is_found_from_an_instance_that_holds(file: str, check: str, found: str) -> None:
    """The failure ends the search, long before the time does."""
    call = ["check", file, check, "-j", "1", "--grow", "3600s"]
    done = run(*call)
    assert done.code == 1
    assert f"\nFAIL  {check}  " in done.both and "\n1 failed, 1 passed in " in done.both
    assert f"FAILS for {found}" in done.both
