"""The progress line of a search, and the note for a user who has waited long."""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.progress import Decided, Snapshot
from modelcheck.frontends.commands.progress_line import progress_line
from modelcheck.frontends.commands.terminal import progress

SO_FAR = Snapshot(12_400_000, 0, 14, 1, 0, 345 << 20, seconds=30.0)
LATE = Estimate(11, early=False)


@pytest.mark.parametrize(
    ("so_far", "text"),
    [
        (evolve(SO_FAR, distinct=7312, bytes=0), "7,312 states, depth 14"),
        (evolve(SO_FAR, estimate=LATE), "12.4M states, depth 14, about 5 min left, 345 MiB"),
        (
            evolve(SO_FAR, distinct=3 * 10**400, estimate=Estimate(3, early=True), bytes=3 << 29),
            "3.0e400 states, depth 14, 60 s left or far more, 1.5 GiB",
        ),
        (
            evolve(SO_FAR, disk=20 << 30),
            "12.4M states, depth 14, 20 GiB on disk, 345 MiB in memory",
        ),
    ],
)
def test_every_number_has_a_unit(so_far: Snapshot, text: str) -> None:
    assert progress_line("main", so_far, 80) == f"main: {text}"


@pytest.mark.parametrize("label", ["c", "a_long_name " * 9])
@pytest.mark.parametrize("width", [40, 80])
def test_the_line_fits_the_terminal(label: str, width: int) -> None:
    huge = evolve(SO_FAR, depth=10**6, disk=1 << 45, estimate=Estimate(1e13, early=True))
    for so_far in (huge, evolve(SO_FAR, checking="Answered" * 9)):
        line = progress_line(label, so_far, width)
        assert len(line) < width and "12.4M states" in line


@pytest.mark.parametrize(
    ("so_far", "is_unlimited", "notes"),
    [
        (evolve(SO_FAR, estimate=LATE), True, 1),
        (evolve(SO_FAR, estimate=LATE), False, 0),
        (evolve(SO_FAR, estimate=LATE, seconds=5.0), True, 0),
        (evolve(SO_FAR, estimate=Estimate(1.1, early=False)), True, 0),
        (evolve(SO_FAR, estimate=Estimate(2, early=False)), True, 0),
        (evolve(SO_FAR, estimate=Estimate(1.5, early=True)), True, 0),
        (evolve(SO_FAR, estimate=Estimate(1.5, early=True), seconds=60.0), True, 1),
    ],
    ids=["long", "with --seconds", "just begun", "nearly over", "half", "unsure", "still unsure"],
)
def test_a_long_search_without_a_time_limit_says_once_what_to_try(
    so_far: Snapshot, is_unlimited: bool, notes: int, capsys: pytest.CaptureFixture[str]
) -> None:
    with progress("main", is_unlimited=is_unlimited) as advance:
        advance(so_far)
        advance(so_far)
    assert capsys.readouterr().err.count("add `--seconds 60`") == notes


def test_the_phases_of_a_check_repeat_no_note(capsys: pytest.CaptureFixture[str]) -> None:
    failed = PropertyResult("Small", "invariant", Verdict.FAILS, steps=3)
    said: set[str] = set()
    for label in ("main", "main (liveness)"):
        with progress(label, is_unlimited=True, said=said) as advance:
            advance(evolve(SO_FAR, violated=(failed,), decided=Decided(("Safe",))))
    notes = capsys.readouterr().err
    assert notes.count("Small fails") == notes.count("Safe holds") == 1
