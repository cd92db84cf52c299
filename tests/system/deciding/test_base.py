"""With `--base`, a failure names an edit that is committed. The base never changes a result."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

import pytest

import modelcheck
from tests.command import run
from tests.forking import run_forking

from .repository import BLAME, BROKEN, STOCK, branched, commit, git

CHECK = ("check", "m.model", "main", "--engine", "reference")
WARNING = "warning[no-base]"


def test_a_committed_edit_is_named_and_annotated(here: Path) -> None:
    branched(here)
    assert "your edit" not in run(*CHECK).out
    done = run(*CHECK, "--base", "main", "--format", "github", "--sarif", "report.sarif")
    assert done.code == 1 and BLAME in done.out and WARNING not in done.out
    edit, violation = (line for line in done.out.splitlines() if line.startswith("::error"))
    assert "file=m.model,line=9," in edit and "file=m.model,line=15," in violation
    (result,) = json.loads(Path("report.sarif").read_text("utf-8"))["runs"][0]["results"]
    places = (*result["locations"], result["relatedLocations"][0])
    assert [place["physicalLocation"]["region"]["startLine"] for place in places] == [9, 15]


def test_the_base_is_where_the_branch_has_started(here: Path) -> None:
    path = branched(here)
    git(here, "checkout", "-q", "main")
    commit(path, f"{BROKEN}# main has the same edit now\n")
    git(here, "checkout", "-q", "change")
    assert BLAME in run(*CHECK, "--base", "main").out


def test_an_edited_import_of_a_new_file_is_annotated(here: Path) -> None:
    branched(here, "let least = 0\n", "let least = -1\n", "least.model")
    text = STOCK.replace("sort", 'import "./least.model" (least)\nsort')
    commit(here / "m.model", text.replace("> 0", "> least"))
    out = run(*CHECK, "--base", "main", "--format", "github").out
    assert "file=least.model,line=1," in out and WARNING not in out


def test_a_cached_verdict_is_compared_with_the_base_of_this_run(here: Path) -> None:
    branched(here)
    cached = ("check", "m.model", "main", "--cache", "cache", "--base")
    assert BLAME in run(*cached, "main").out
    for base, is_named in (("HEAD", False), ("main", True)):
        commit(here / "m.model", f"{BROKEN}# compared with {base}\n")
        out = run(*cached, base).out
        assert "1 from the cache" in out and (BLAME in out) == is_named


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("revision", ["missing", "--all", "--octopus", "HEAD:m.model", "a\0b"])
def test_a_revision_that_is_no_commit_gets_one_warning(here: Path, revision: str) -> None:
    branched(here)
    (here / "passes.model").write_text(STOCK, "utf-8")
    done = run(*CHECK, "passes.model", f"--base={revision}")
    assert done.code == 1 and done.out.count(WARNING) == 1 and "your edit" not in done.out


def test_a_shallow_clone_gets_a_warning(here: Path) -> None:
    branched(here, BROKEN, STOCK)
    git(here, "clone", "-q", "--depth=1", "--no-single-branch", here.as_uri(), "clone")
    done = run("check", "clone/m.model", *CHECK[2:], "--base", "origin/main")
    assert done.code == 0 and "no merge base of `origin/main` and `HEAD`" in done.out


def test_bases_that_do_not_load_get_one_warning(here: Path) -> None:
    git(here, "init", "-q")
    commit(here / "n.model", STOCK.replace("shelf.free >", "shelf.left >"))
    commit(here / "m.model", "protocol (")
    for name in ("m.model", "n.model"):
        (here / name).write_text(STOCK, "utf-8")
    done = run(*CHECK, "n.model", "--base", "HEAD")
    assert done.code == 0 and done.out.count(WARNING) == 1
    assert "`m.model` does not load" in done.out


def test_a_base_with_an_import_that_the_branch_has_removed_gets_no_warning(here: Path) -> None:
    branched(here, STOCK.replace("sort", 'import "./least.model" (least)\nsort'), STOCK)
    assert WARNING not in run(*CHECK, "--base", "main").out


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="there are no workers")
def test_a_worker_knows_the_base(here: Path) -> None:
    branched(here)
    assert BLAME in run_forking("check", "m.model", "-j", "2", "--base", "main").out
    assert (here / "forked").exists()


def test_the_api_takes_a_base(here: Path) -> None:
    path = branched(here)
    assert BLAME in str(modelcheck.check(path, base="main", engine="reference"))
    check = modelcheck.load(path)["main"]
    assert BLAME in str(modelcheck.check(check, base="main", engine="reference"))
    assert WARNING in str(modelcheck.check(check, base="missing", engine="reference"))


def test_pytest_takes_a_base_whose_warning_fails_no_test(project: pytest.Pytester) -> None:
    path = branched(project.path)
    assert BLAME in project.runpytest("m.model::main", "--modelcheck-base=main").stdout.str()
    path.write_text(STOCK, "utf-8")
    strict = "-Werror::pytest.PytestWarning"
    done = project.runpytest("m.model", "--modelcheck-base=missing", strict)
    assert done.ret == 0 and done.stdout.str().count(WARNING) == 1


def test_a_deletion_directly_before_a_changed_line_is_undone(here: Path) -> None:
    guard = "    in_stock: when shelf.free > 0\n"
    with_let = STOCK.replace(guard, "    let least = 0\n" + guard.replace("0", "least"))
    branched(here, with_let, BROKEN)
    out = run(*CHECK, "--base", "main").out
    assert WARNING not in out and "since your edit" in out


WEAKENED = BROKEN.replace("shipped <= 1", "shipped <= 2")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("kind", ["blob:none", "tree:0"])
@pytest.mark.parametrize("name", ["m.model", "moved.model"])
def test_a_partial_clone_gets_a_warning_whose_help_works(here: Path, kind: str, name: str) -> None:
    branched(here, STOCK, WEAKENED)
    if name != "m.model":
        git(here, "mv", "m.model", name)
        git(here, "commit", "-qm", "move")
    git(here, "config", "uploadpack.allowFilter", "true")
    git(here, "clone", "-q", f"--filter={kind}", here.as_uri(), "clone")
    command = ("check", name, "main", "--base", "origin/main")
    said = " ".join(run(*command, cwd=here / "clone").out.split())
    assert "Git cannot read" in said and "Git: " in said
    assert "`git diff --stat origin/main...HEAD`" in said
    git(here / "clone", "diff", "--stat", "origin/main...HEAD")
    fetched = run(*command, cwd=here / "clone").out
    assert "weakened-claim" in fetched and WARNING not in fetched


@pytest.mark.skipif(not hasattr(os, "geteuid") or os.geteuid() != 0, reason="only root can chown")
def test_a_repository_of_another_user_is_read_if_it_is_a_safe_directory(here: Path) -> None:
    branched(here, STOCK, WEAKENED)
    os.chown(here, 12345, -1)
    command = ("check", "m.model", "main", "--base", "main")
    own_settings = {"GIT_CONFIG_NOSYSTEM": "1", "GIT_CONFIG_GLOBAL": os.devnull}
    refused = run(*command, **own_settings).out
    assert "safe.directory" in refused and "shallow" not in refused
    allowed = {
        "GIT_CONFIG_COUNT": "1",
        "GIT_CONFIG_KEY_0": "safe.directory",
        "GIT_CONFIG_VALUE_0": str(here.resolve()),
    }
    assert "weakened-claim" in run(*command, **own_settings, **allowed).out
