"""Git is only read: no repository can run a program, or change a verdict."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from modelcheck.language.loading import git_head, shipped
from tests.command import run

from .repository import BLAME, BROKEN, STOCK, edited, git, said

posix = pytest.mark.skipif(sys.platform == "win32", reason="needs shell scripts and named pipes")


def make_hostile(folder: Path) -> Path:
    """Make a repository run a program wherever it can; return the file that this creates."""
    alarm = folder / "alarm"
    program = folder / "program"
    program.write_text(f"#!/bin/sh\ntouch '{alarm}'\nexit 1\n", "utf-8")
    program.chmod(0o755)
    (folder / ".gitattributes").write_text("* filter=x diff=x\n", "utf-8")
    for key in (
        *("core.fsmonitor", "core.pager", "pager.cat-file", "core.sshCommand", "core.askPass"),
        *("filter.x.clean", "filter.x.smudge", "diff.x.textconv", "remote.origin.uploadpack"),
    ):
        git(folder, "config", key, str(program))
    git(folder, "config", "core.hooksPath", str(folder))
    for hook in ("post-index-change", "reference-transaction", "pre-auto-gc", "post-checkout"):
        (folder / hook).symlink_to(program)
    return alarm


def contents(folder: Path) -> dict[Path, bytes]:
    return {each: each.read_bytes() for each in folder.rglob("*") if each.is_file()}


@posix
def test_a_hostile_repository_is_read_but_runs_nothing(here: Path) -> None:
    path = edited(here)
    alarm = make_hostile(here)
    before = contents(here)
    assert BLAME in str(said(path))
    assert contents(here) == before
    git(here, "status")
    assert alarm.exists(), "an ordinary command does run the program"


@posix
def test_a_moved_file_is_found_in_a_hostile_repository_that_runs_nothing(here: Path) -> None:
    path = edited(here).resolve()
    moved = path.with_name("moved.model")
    git(here, "mv", path.name, moved.name)
    git(here, "add", ".")
    alarm = make_hostile(here)
    assert git_head.moved_since(path.parent, git(here, "rev-parse", "HEAD")) == {moved: path}
    assert not alarm.exists()


@posix
@pytest.mark.parametrize("is_old_git", [False, True])
@pytest.mark.parametrize("url", ["ext::{}/program", "{}", "ssh://host.invalid/x"])
def test_a_missing_object_is_not_fetched(
    here: Path, monkeypatch: pytest.MonkeyPatch, url: str, is_old_git: bool
) -> None:
    if is_old_git:
        monkeypatch.delitem(git_head._VARIABLES, "GIT_NO_LAZY_FETCH")
    path = edited(here)
    blob = git(here, "rev-parse", "HEAD:m.model")
    (here / ".git" / "objects" / blob[:2] / blob[2:]).unlink()
    git(here, "config", "remote.origin.url", url.format(here))
    git(here, "config", "remote.origin.promisor", "true")
    git(here, "config", "remote.origin.partialCloneFilter", "blob:none")
    for protocol in ("ext", "file", "ssh"):
        git(here, "config", f"protocol.{protocol}.allow", "always")
    alarm = make_hostile(here)
    assert git_head.committed(path) is None
    assert not alarm.exists()
    with pytest.raises(subprocess.CalledProcessError):
        git(here, "cat-file", "blob", blob)
    assert alarm.exists(), "without our precautions the same command runs the program"


@posix
def test_a_repository_that_blocks_is_given_up(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = edited(here)
    os.mkfifo(here / "pipe")
    git(here, "config", "include.path", str(here / "pipe"))
    monkeypatch.setattr(git_head, "_TIMEOUT_SECONDS", 0.1)
    assert git_head.committed(path) is None


def test_a_committed_file_that_is_too_large_is_not_read(here: Path) -> None:
    assert git_head.committed(edited(here, "#" * (shipped.LARGEST_FILE + 1))) is None


def test_the_variables_of_a_hook_are_ignored(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GIT_DIR", "elsewhere")
    assert git_head.committed(edited(here)) == STOCK.replace("\n", os.linesep).encode()


def test_without_git_or_a_commit_only_the_deciding_step_is_missing(here: Path) -> None:
    (here / "m.model").write_text(BROKEN, "utf-8")
    plain = run("check", "m.model")
    git(here, "init", "-q")
    assert run("check", "m.model") == plain
    edited(here)
    assert run("check", "m.model", PATH=str(here)) == plain
    blamed = run("check", "m.model")
    assert BLAME in blamed.out and "Step" not in plain.out
    assert blamed.code == plain.code == 1


def test_no_test_sees_the_history_of_our_own_models() -> None:
    assert git_head.committed(shipped.find("fencing/fenced_leader").resolve()) is None
