"""The text of an import says whether it is local or shipped, and a file is its real path."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.loading import import_paths, loader, shipped
from modelcheck.support.diagnostics import Diagnostic, SpecError
from tests.command import run

SENDER = """\
import "../app/cfg.model" (RETRIES)
template Sender(K: int = 1)
  state
    s
      sent: 0..9 = 0
  action send
    when s.sent <= RETRIES
    s.sent += 1
"""
MAIN = """\
protocol M
import "{cfg}" (RETRIES)
import "{sender}" (Sender)
use Sender() as mail
stops when true
invariant Once
  mail.sent <= 1
check c
  RETRIES = 2
  expect Once fails in 2 steps
"""
"""If cfg.model is loaded twice, the module's copy keeps the default, and `Once` holds."""


def write(path: str, text: str) -> Path:
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text, "utf-8")
    return Path(path)


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    write("app/cfg.model", "param RETRIES: int = 0\n")
    write("lib/sender.model", SENDER)
    write("app/main.model", MAIN.format(cfg="./cfg.model", sender="../lib/sender.model"))
    Path("far/away").mkdir(parents=True)
    Path("far/away/app").symlink_to("../../app")
    Path("far/away/main.model").symlink_to("../../app/main.model")
    Path("far/away/sender.model").symlink_to("../../lib/sender.model")
    Path("app/alias.model").symlink_to("cfg.model")
    # A decoy, for an import that is taken relative to a link and not to its target.
    write("far/app/cfg.model", "param RETRIES: int = 0\n")


def error_of(line: str) -> Diagnostic:
    with pytest.raises(SpecError) as caught:
        loader.load(write("mine.model", f"{line}\n"))
    (error,) = caught.value.diagnostics
    return error


@pytest.mark.parametrize(
    ("directory", "path"),
    [
        ("app", "main.model"),
        (".", "app/main.model"),
        ("lib", "../app/main.model"),
        ("far", "away/app/main.model"),
        ("far", "away/main.model"),
    ],
)
def test_a_verdict_does_not_depend_on_the_directory(directory: str, path: str) -> None:
    ran = run("check", path, "--engine", "reference", cwd=Path(directory))
    assert ran.code == 0, ran.out


@pytest.mark.parametrize(
    ("cfg", "sender"),
    [
        ("./alias.model", "../lib/sender.model"),
        ("../far/away/app/cfg.model", "../lib/sender.model"),
        ("./cfg.model", "../far/away/sender.model"),
        ("./cfg.model", "../far/away/app/../lib/sender.model"),
    ],
)
def test_a_file_is_loaded_once_however_its_path_is_spelled(cfg: str, sender: str) -> None:
    path = write("app/main.model", MAIN.format(cfg=cfg, sender=sender))
    ran = run("check", str(path), "--engine", "reference")
    assert ran.code == 0, ran.out
    in_editor = Workspace().analysis(str(path.absolute()))
    assert len(in_editor.uses.modules) == 3


def test_a_cycle_through_a_link_is_found() -> None:
    Path("again").symlink_to(".")
    assert error_of('import "./again/mine.model"').id == "import-cycle"


def test_a_shipped_file_does_not_stand_in_for_a_missing_local_one() -> None:
    error = error_of('import "./network.model" (Network)')
    assert error.id == "no-such-import"
    assert error.help == ('to import the shipped file, write `"network.model"`',)


@pytest.mark.parametrize("path", ["app/cfg.model", "lib/../app/cfg.model", "xyzzy.model"])
def test_a_bare_path_that_is_not_shipped_is_offered_a_dot(path: str) -> None:
    error = error_of(f'import "{path}"')
    assert error.id == "no-such-import"
    assert error.help == (f'to import a file of your own, write `"./{path}"`',)


@pytest.mark.parametrize("path", ["../specs/set.model", "pipeline/../../specs/set.model"])
def test_two_dots_are_never_relative_to_the_library(path: str) -> None:
    assert error_of(f'import "{path}"').id == "no-such-import"


@pytest.mark.parametrize("folder", [".", "specs", "protocols"])
def test_no_file_of_the_user_hides_a_shipped_import(folder: str) -> None:
    for root, name in [
        (shipped.specs_directory(), "lease.model"),
        (shipped.protocols_directory(), "commit/two_phase.model"),
    ]:
        write(f"{folder}/{name}", "type Mine = 0..1\n")
        assert import_paths.find_import("mine.model", name) == root / name


def test_a_local_and_a_shipped_file_of_one_name_can_both_be_imported() -> None:
    write("register.model", "type Mine = 0..1\n")
    both = 'import "register.model" (Register)\nimport "./register.model" (Mine)\n'
    assert {"Register", "Mine"} <= loader.load(
        write("mine.model", both)
    ).resolved.module.upper.keys()


def test_a_watch_follows_only_the_file_that_is_imported() -> None:
    path = write("mine.model", 'import "set.model"\nimport "./queue.model"\n')
    before = import_paths.stamp([path])
    write("set.model", "")
    assert import_paths.stamp([path]) == before
    write("queue.model", "")
    assert import_paths.stamp([path]) != before


def test_the_editor_sees_an_unsaved_import_that_was_opened_through_a_link(tmp_path: Path) -> None:
    workspace = Workspace()
    main = str(tmp_path / "app/main.model")
    assert not workspace.analysis(main).errors
    workspace.buffers[str(tmp_path / "app/alias.model")] = "param TRIES: int = 0\n"
    assert workspace.analysis(main).errors[0].id == "unknown-import"


def test_completion_spells_local_files_with_a_dot() -> None:
    assert import_paths.importable("app/main.model", "./") == ["./alias.model", "./cfg.model"]
    offered = import_paths.importable("app/main.model", "c")
    assert {"./cfg.model", "counter.model"} <= set(offered)
    assert "cfg.model" not in offered
