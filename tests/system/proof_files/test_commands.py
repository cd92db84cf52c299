"""Each entry point finds the proofs of a proof file, and runs no check and no proof twice."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.frontends.lsp.completion import complete
from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.loading import import_paths
from tests.command import run

from .files import DESIGN, PROOF, TEXTS, append, edit, unlink_proof


def proofs_run(*arguments: str) -> list[tuple[str, str, str]]:
    ran = run("prove", *arguments, "-j", "1", "--format=json")
    assert ran.code == 0, ran.both
    files = json.loads(ran.out)["files"]
    return [(f["path"], proof["name"], proof["verdict"]) for f in files for proof in f["proofs"]]


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("arguments", [["."], [DESIGN, "AnySize"], [PROOF]], ids=" ".join)
def test_the_proof_runs_once(arguments: list[str]) -> None:
    assert proofs_run(*arguments) == [(PROOF, "AnySize", "proved")]


def test_an_error_in_a_proof_file_keeps_no_check_of_the_directory_from_running() -> None:
    append(PROOF, "lemma Typo\n  nothing > 0\n")
    ran = run("check", ".", "-j", "1")
    assert ran.code == 2 and "PASS  small" in ran.out


def test_a_copy_of_the_proof_file_runs_its_own_proof() -> None:
    false = "lemma Wrong\n  past.takes < 0\n"
    false += "proof Other\n  for any Client, LAST\n  Wrong by induction\n"
    Path("copy.model").write_text(TEXTS[PROOF].partition("proof AnySize")[0] + false, "utf-8")
    ran = run("prove", "copy.model", "-j", "1")
    assert ran.code == 1 and "FAIL  Other" in ran.out and "AnySize" not in ran.out


@pytest.mark.nightly
def test_the_design_need_not_name_its_proof_file() -> None:
    unlink_proof()
    ran = run("prove", ".", "-j", "1")
    assert ran.code == 0
    assert "1 passed in" in ran.out and "skipped" not in ran.both


@pytest.mark.nightly
def test_the_api_follows_the_design_to_its_proof_file() -> None:
    results = modelcheck.prove(DESIGN, threads=1)
    assert results and not results.warnings
    assert [result.proof.name for result in results] == ["AnySize"]


def test_a_check_of_the_design_does_not_read_the_proof_file() -> None:
    Path(PROOF).unlink()
    assert run("check", DESIGN).code == 0
    for command in ("prove", "list"):
        ran = run(command, DESIGN)
        assert ran.code == 2 and f"cannot find the file `./{PROOF}`" in ran.both


def test_a_directory_runs_the_checks_once() -> None:
    ran = run("check", ".", "-j", "1")
    assert (ran.code, ran.err) == (0, "")
    assert ran.out.count("PASS") == 1 and "\n1 passed in" in ran.out


def test_a_directory_skips_a_proof_file_that_has_passed_before() -> None:
    assert run("check", PROOF, "-j", "1", "--cache", "cache").code == 0
    assert "\n1 passed in" in run("check", ".", "-j", "1", "--cache", "cache").out


def test_a_check_of_the_proof_file_tests_its_lemmas_on_the_same_states() -> None:
    alone, with_lemmas = (modelcheck.check(name)["small"] for name in (DESIGN, PROOF))
    assert with_lemmas and with_lemmas.stats.distinct == alone.stats.distinct
    append(PROOF, "lemma Wrong\n  office.issued < 2")
    ran = run("trace", PROOF, "small", "Wrong")
    assert ran.code == 1 and f"--> {PROOF}:" in ran.out and "takes" in ran.out


def test_a_check_can_leave_out_a_lemma() -> None:
    append(PROOF, "lemma Wrong\n  office.issued < 2\nextend check small\n  without Wrong")
    assert modelcheck.check(PROOF)


@pytest.mark.nightly
def test_removing_a_rule_removes_the_added_lines_with_its_name() -> None:
    edit(PROOF, "  Unique by induction using Issued\n", "")
    edit(DESIGN, "expect holds", "expect Unique holds")
    assert run("prove", PROOF, "--without", "counts", "-j", "1").code == 0


def test_an_action_may_be_called_check_or_effect() -> None:
    append(DESIGN, "action check\n  office.issued += 0\naction effect\n  office.issued += 0")
    append(PROOF, "extend check\n  past.drops += 1\nextend action effect\n  past.drops += 1")
    assert modelcheck.load(PROOF).is_proof_file


def test_a_proof_variable_that_no_lemma_reads_gets_a_warning() -> None:
    append(PROOF, "state\n  past\n    proof spare: int = 0")
    assert [warning.id for warning in modelcheck.load(PROOF).warnings] == ["never-read"]


def test_both_files_list_the_proof_and_are_formatted() -> None:
    assert run("list", ".").out.count("proof AnySize") == 2
    edit(PROOF, "extend drop\n  past.drops += 1", "extend  drop\n    past.drops+=1")
    assert run("format", ".").code == 0
    assert {name: Path(name).read_text("utf-8") for name in TEXTS} == TEXTS


@pytest.mark.parametrize("watched", TEXTS)
@pytest.mark.parametrize("saved", TEXTS)
def test_watching_either_file_notices_a_save_of_both(watched: str, saved: str) -> None:
    before = import_paths.stamp([Path(watched)])
    append(saved, "# saved")
    assert import_paths.stamp([Path(watched)]) != before


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["."], [f"{DESIGN}::small", f"{PROOF}::AnySize"]),
        ([".", "--ignore", PROOF], [f"{DESIGN}::small", f"{DESIGN}::AnySize"]),
        ([DESIGN], [f"{DESIGN}::small", f"{DESIGN}::AnySize"]),
        ([PROOF], [f"{PROOF}::small", f"{PROOF}::AnySize"]),
    ],
)
def test_pytest_collects_each_check_and_proof_once(
    pytester: pytest.Pytester, arguments: list[str], expected: list[str]
) -> None:
    for name, text in TEXTS.items():
        (pytester.path / name).write_text(text, "utf-8")
    placed = (each if each.startswith("--") else pytester.path / each for each in arguments)
    _, calls = pytester.inline_genitems(*placed)
    items = calls.getcall("pytest_collection_finish").session.items
    assert [item.nodeid for item in items] == expected


def test_an_editor_resolves_the_names_of_the_design() -> None:
    workspace = Workspace()
    path = str(Path(PROOF).absolute())
    analysis = workspace.analysis(path)
    assert not analysis.diagnostics
    text = analysis.source.text
    for name in ("take\n", "hand_over\n", "next >", "issued\n", "Unique by"):
        symbol = analysis.index.at(analysis.source, text.index(name))
        assert symbol is not None, name
        assert Path(symbol.declared[0].name.source.path).name == DESIGN

    for before, offered in [("office.", "issued"), ("  if ", "next"), ("and past.", "drops")]:
        _, items = complete(workspace, path, text.index(before) + len(before))
        assert offered in [item.text for item in items]

    workspace.buffers[str(Path(DESIGN).absolute())] = TEXTS[DESIGN].replace("take(", "get(")
    assert [error.id for error in workspace.analysis(path).errors] == ["invalid-extension"]
