"""What follows only from a step with a runtime error is not reported as a mistake of its own."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import run

WATCH = """protocol Watch

state
  cache
    events: seq of bool in {{[true]}}
    seen: bool = false
    done: bool = false

fair action sync
  {sync}

fair action finish
  when cache.seen
  cache.done := true

stops when cache.done

{claim}

check small
  expect {expected}
"""
LIVENESS = "liveness Finishes\n  eventually cache.done"
CAUSE = "`Finishes` was checked without the steps that raise the `undefined` error"
HELP = "help: indexes start at 1; write `first(...)`"


def output(
    folder: Path,
    sync: str = "cache.seen := cache.events[0]",
    claim: str = LIVENESS,
    expected: str = "holds",
    engine: str = "native",
) -> str:
    path = folder / "watch.model"
    path.write_text(WATCH.format(sync=sync, claim=claim, expected=expected))
    call = ["check", str(path), "--engine", engine, "--keep-going"]
    return " ".join(run(*call).both.split())


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(
    "claim",
    [LIVENESS, "reachable Finishes\n  cache.done", "always possible Finishes\n  cache.done"],
)
def test_a_missed_goal_is_marked_and_no_action_is_called_disabled(
    claim: str, engine: str, tmp_path: Path
) -> None:
    text = output(tmp_path, claim=claim, engine=engine)
    assert "violated[undefined]: index 0 is outside 1..1" in text and HELP in text
    assert text.count(CAUSE) == 1 and text.count("violated[") == 1, "the error leads"
    assert "warning[" not in text


def test_no_property_is_called_vacuous(tmp_path: Path) -> None:
    claim = "invariant Seen\n  cache.done implies cache.seen"
    assert "warning[vacuous]" not in output(tmp_path, claim=claim)
    assert "warning[vacuous]" in output(tmp_path, "cache.seen := not cache.events[1]", claim)


def test_a_violated_invariant_is_not_marked(tmp_path: Path) -> None:
    text = output(tmp_path, claim="invariant Finishes\n  cache.done")
    assert "violated[invariant]" in text and "may fail only" not in text


def test_without_an_error_the_warning_stays(tmp_path: Path) -> None:
    text = output(tmp_path, "cache.seen := not cache.events[1]")
    assert "warning[always-disabled]" in text and "may fail only" not in text


def test_an_expected_error_excuses_nothing(tmp_path: Path) -> None:
    text = output(tmp_path, expected="holds, undefined")
    assert "warning[always-disabled]" in text and "may fail only" not in text


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(
    ("sync", "helps"),
    [
        ("cache.events[0] := false", True),
        ("cache.seen := rest(cache.events)[0]", True),
        ("cache.seen := cache.events[2]", False),
        ("cache.seen := cache.events[-1]", False),
    ],
)
def test_only_index_zero_gets_the_help(sync: str, helps: bool, engine: str, tmp_path: Path) -> None:
    text = output(tmp_path, sync, engine=engine)
    assert "violated[undefined]: index" in text and (HELP in text) == helps
