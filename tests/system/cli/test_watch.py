"""`--watch`: after each save comes the verdict of the text that was saved."""

from __future__ import annotations

import itertools
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import Mock

import pytest

from modelcheck.frontends import cli
from modelcheck.frontends.cli import entry_point
from modelcheck.frontends.commands import watch
from modelcheck.language.loading import import_paths
from tests.corpus import ROOT
from tests.system import leader
from tests.unit.engines.solver.tokens import PROOF, TOKENS

GUARD = "when w.token >= store.fence"

COUNTER = """\
protocol Counter
import "./most.model" (most)
state
  v
    n: 0..4000000000 = 0
action up
  when v.n < most
  v.n := v.n + 1
stops when v.n == most
invariant Low
  v.n != 3 or most > 9
check safe
  expect holds
"""


@contextmanager
def watching(
    folder: Path, *arguments: str, command: str = "check"
) -> Iterator[subprocess.Popen[str]]:
    """The command with `--watch` in the folder."""
    call = [sys.executable, "-m", "modelcheck", command, "--watch", *arguments]
    with subprocess.Popen(
        call,
        cwd=folder,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.terminate()


def save(path: Path, text: str) -> None:
    """As editors do: aside, and then into place."""
    path.with_suffix(".new").write_text(text, "utf-8")
    path.with_suffix(".new").replace(path)


def answer(process: subprocess.Popen[str]) -> str:
    """All that is printed up to the end of the next round."""
    assert process.stdout is not None
    lines = []
    for line in process.stdout:
        lines.append(line)
        if "Save to check again" in line:
            break
    return "".join(lines).strip()


@pytest.mark.nightly
@pytest.mark.usefixtures("interruptible")
def test_a_session(tmp_path: Path) -> None:
    model, most = tmp_path / "a.model", tmp_path / "most.model"
    save(model, COUNTER)
    with watching(tmp_path, "a") as process:

        def after(path: Path, text: str) -> str:
            save(path, text)
            return answer(process)

        assert "\n1 error in " in answer(process)  # the import is not there yet
        assert "\n1 error in " in after(most, "let most = (\n")
        said = after(most, "let most = 2\n")
        assert "\n1 passed in " in said and "changed" not in said
        said = after(model, f"# a comment\n{COUNTER}")
        assert "1 from the cache" in said and "changed" not in said
        assert "\n1 error in " in after(model, "")
        after(model, COUNTER)
        said = after(most, "let most = 3\n")
        assert "changed  safe: holds in 3 states -> Low fails after 3 steps\n\n1 failed" in said

        save(model, COUNTER.replace("check safe", "check first\n  expect holds\ncheck safe"))
        answer(process)
        save(most, "let most = 1\n")
        assert "safe: Low fails after 3 steps -> holds in 2 states" in answer(process)

        model.unlink()
        assert "no file `a`" in answer(process)
        process.send_signal(signal.SIGINT)
        assert process.wait() == 130


@pytest.mark.nightly
def test_a_save_ends_a_long_search_which_then_claims_nothing(tmp_path: Path) -> None:
    quick = "check quick\n  init v.n == 0\n  constraint v.n < 2\n  expect holds\ncheck safe"
    save(tmp_path / "a.model", COUNTER.replace("check safe", quick))
    save(tmp_path / "most.model", "let most = 4000000000\n")
    with watching(tmp_path, "a.model") as process:
        assert process.stdout is not None and process.stdout.readline().startswith("PASS")
        save(tmp_path / "most.model", "let most = 3\n")
        said = answer(process)
    assert "Low fails after 3 steps" in said and "\n1 failed, " in said


@pytest.mark.nightly
@pytest.mark.usefixtures("interruptible")
def test_a_session_of_proofs(tmp_path: Path) -> None:
    text = TOKENS + PROOF.replace("by induction\n", "by induction using TokenWasGranted\n")
    save(model := tmp_path / "a.model", text)
    with watching(tmp_path, "a", command="prove") as process:
        assert "\n1 passed in " in answer(process)
        save(model, text.replace("n.token <= service.granted", "n.token >= 0"))
        assert "changed  Fencing: proved -> not inductive\n\n1 failed" in answer(process)
        save(model, text.replace("forall", "for all"))
        assert "\n1 error in " in answer(process)
        save(model, text)
        assert "changed  Fencing: not inductive -> proved\n\n1 passed" in answer(process)
        process.send_signal(signal.SIGINT)
        assert process.wait() == 130


@pytest.mark.parametrize("option", ["--bounded=1", "--certificate=x", "--format=json", "--junit=x"])
def test_watching_proofs_goes_with_no_other_mode(
    option: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert cli._run(["prove", str(leader.PATH), "--watch", option]) == 2


@pytest.mark.nightly
def test_a_new_file_in_a_folder_is_checked(tmp_path: Path) -> None:
    text = COUNTER.replace('import "./most.model" (most)', "let most = 2")
    save(tmp_path / "a.model", text)
    with watching(tmp_path, ".") as process:
        answer(process)
        save(tmp_path / "b.model", text)
        assert "b.model:\nPASS  safe" in answer(process)
        save(tmp_path / "b.model", text.replace("= 2", "= 1"))
        assert "changed  b.model safe: holds in 3 states -> holds in 2" in answer(process)


def test_a_file_that_was_emptied_is_checked_when_it_is_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (path := tmp_path / "a.model").touch()
    pauses = []

    def pause() -> None:
        pauses.append(None)
        if len(pauses) == 5:
            path.write_text(COUNTER, "utf-8")

    monkeypatch.setattr(watch, "_pause", pause)
    monkeypatch.setattr(watch, "_LONGEST_SAVE_SECONDS", float("inf"))
    watch._Files([str(path)]).wait_for_save()
    assert path.read_text("utf-8") == COUNTER


@pytest.mark.parametrize("saved", ["a.model", "most.model"])
def test_idle_files_are_not_read_and_a_save_is_noticed_at_the_next_look(
    saved: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    save(tmp_path / "a.model", COUNTER)
    save(tmp_path / "most.model", "let most = 2\n")
    # A look comes every second, and a reading takes 0.05 s.
    clock = Mock(
        monotonic=itertools.count().__next__, thread_time=itertools.count(0, 0.05).__next__
    )
    monkeypatch.setattr(watch, "time", clock)
    files = watch._Files([str(tmp_path / "a.model")])
    files.wait_for_save()
    monkeypatch.setattr(import_paths, "stamp", stamp := Mock(wraps=import_paths.stamp))
    assert not any(files.were_saved() for _ in range(15))
    assert stamp.call_count == 2, "at first, and after ten seconds"
    save(tmp_path / saved, "let most = 31\n")
    assert files.were_saved()


def test_a_save_is_noticed_where_the_clock_of_the_disk_is_coarse(tmp_path: Path) -> None:
    stamps = set()
    for text in ("let a = 1", "let a = 2"):
        save(path := tmp_path / "a.model", text)
        os.utime(path, ns=(0, 0))
        stamps.add(import_paths.stamp([path]))
    assert len(stamps) == 2


@pytest.mark.parametrize("call", [["nowhere.model"], ["fencing/fenced_leader", "--format", "json"]])
def test_a_wrong_call_ends_at_once(call: list[str]) -> None:
    with pytest.raises(SystemExit, match="2"):
        entry_point(["check", "--watch", *call])


@pytest.mark.nightly
def test_the_page_shows_what_is_printed(tmp_path: Path) -> None:
    page = (ROOT / "docs" / "how-to" / "editors.md").read_text("utf-8")
    save(path := tmp_path / "a.model", text := leader.PATH.read_text("utf-8"))
    with watching(tmp_path, "a.model", "fenced") as process:
        answer(process)
        save(path, text.replace(GUARD, "when true"))
        said = "\n\n".join(answer(process).split("\n\n")[-3:])
    assert (
        re.sub(r"in [\d.]+ s\s+Checked at [\d:]+", "in 0.4 s\n\nChecked at 14:02:11", said) in page
    )


@pytest.mark.nightly
def test_six_edits_in_a_row_get_the_right_verdict(tmp_path: Path) -> None:
    """No cache has seen any of the edits, and every second one breaks the protocol."""
    save(path := tmp_path / "a.model", text := leader.LEADER)
    with watching(tmp_path, path.name, "fenced") as process:
        answer(process)
        for number in range(6):
            broken = number % 2 == 0
            kept = "when true" if broken else GUARD
            save(path, text.replace(GUARD, f"{kept} and w.token != -{number + 9}"))
            said = answer(process)
            wanted = "-> NoLostUpdate fails" if broken else "-> holds in 1,080 states"
            assert wanted in said and "from the cache" not in said, said
