"""The report of a failure names its cause and no other, with either engine."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import run

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("engine", ["reference", "native"])]

STARVED = "enabled again and again but never taken"


def text_of(name: str) -> str:
    return Path(__file__).with_name(f"{name}.model").read_text("utf-8")


def checked(text: str, engine: str, folder: Path) -> tuple[int, str]:
    """Return the exit code of `check`, and its output in one line."""
    (folder / "case.model").write_text(text, "utf-8")
    ran = run("check", "case.model", "--engine", engine, cwd=folder)
    return ran.code, " ".join(ran.out.split())


def notes_in(output: str) -> list[str]:
    _, *notes = output.partition(" = reproduce: ")[0].split(" = note: ")
    return notes


def test_the_step_that_resets_a_timer_is_named_and_strong_fairness_is_not_advised(
    engine: str, tmp_path: Path
) -> None:
    code, output = checked(text_of("advice_hides_the_hang"), engine, tmp_path)
    assert code == 1
    assert notes_in(output) == [
        f"`time_out` is {STARVED}, because `probe` keeps disabling it: "
        "after step 3, `standby.heard` is true",
        "`strongly fair` may hide this: it assumes that `probe` cannot always come first",
    ]


def test_an_instance_that_is_never_enabled_is_not_blamed_if_another_would_do(
    engine: str, tmp_path: Path
) -> None:
    code, output = checked(text_of("livelock_blames_leader"), engine, tmp_path)
    cause, assumption = notes_in(output)
    assert code == 1
    assert cause == (
        f"`time_out(n2)`, `time_out(n3)` are {STARVED}, because `read(n1)` keeps disabling them: "
        "after step 4, `empty(net.beats)` is false (`net.beats` is {n2, n3})"
    )
    assert "that `read` cannot" in assumption


def test_a_step_whose_work_others_do_is_not_called_starved(engine: str, tmp_path: Path) -> None:
    code, output = checked(text_of("gossip_never_catches_up"), engine, tmp_path)
    assert code == 1 and "`assumption` that `increment` stops" in output
    assert STARVED not in output and "strongly fair" not in output


def test_a_read_without_a_part_in_the_failure_is_not_called_stale(
    engine: str, tmp_path: Path
) -> None:
    code, output = checked(text_of("idle_stale_read"), engine, tmp_path)
    assert code == 1 and "Recorded fails after 7 steps" in output
    assert "stale read" not in output.lower()


def test_a_settled_state_gets_the_line_with_which_the_check_passes(
    engine: str, tmp_path: Path
) -> None:
    text = text_of("settled_is_deadlock")
    code, output = checked(text, engine, tmp_path)
    line = notes_in(output)[-1].partition("add this line: ")[2]
    assert (code, line) == (1, "stops when lock.holder != none")
    assert checked(f"{text}\n{line}\n", engine, tmp_path)[0] == 0


def test_links_find_the_bridge_that_a_partition_lacks(engine: str, tmp_path: Path) -> None:
    text = text_of("partition_has_no_bridge")
    assert checked(text, engine, tmp_path)[0] == 0
    text = text.replace("partition.model", "links.model").replace("Partition", "Links")
    code, output = checked(text.replace("  without net.heals\n", ""), engine, tmp_path)
    assert code == 1 and "but OneRemains blocks" in output
