"""`--modelcheck-html` writes one report for the whole run."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import run
from tests.system.browse.stock import data_of, statuses
from tests.system.browse.test_proofs import TOKENS

from .conftest import LAMP, TYPO

WARNED = f"""{LAMP.replace("expect StaysDark fails", "expect holds, StaysDark fails")}
action repair
  when lamp.on and lamp.used == 0
  lamp.on := false

let never_used: bool = lamp.on

liveness Spent
  eventually lamp.used >= 0

check alphabetically_first like dark
  expect holds
"""
"""It has a warning about its text, one about fairness, and one about all checks together."""


def listed(report: Path) -> list[tuple[str, ...]]:
    """The entries of a report, with the text of those that are no result of a check."""
    return [
        (
            e["file"],
            e["name"],
            e["status"],
            e["text"] if e["status"] in ("warning", "error") else "",
        )
        for e in data_of(report / "index.html")["entries"]
    ]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("workers", "vacuity"), [("0", "warn"), ("0", "error"), ("2", "warn")])
def test_the_report_lists_what_that_of_the_command_lists(project, workers, vacuity) -> None:
    project.makefile(".model", lamp=WARNED, typo=TYPO)
    options = "--modelcheck-html=report", "--continue-on-collection-errors", "-n", workers
    pytest_main = project.runpytest if workers == "0" else project.runpytest_subprocess
    pytest_main(*options, f"--modelcheck-vacuity={vacuity}")
    run("check", ".", "--html", "same", "--vacuity", vacuity, cwd=project.path)
    entries = listed(project.path / "report")
    assert entries == listed(project.path / "same")
    names = {name for _, name, *_ in entries}
    assert names >= {"dark", "unused-name", "no-fairness", "always-disabled", "unknown-variable"}


@pytest.mark.nightly
def test_a_warning_that_fails_the_run_makes_the_report_red(project: pytest.Pytester) -> None:
    project.makefile(".model", lamp=WARNED.partition("let never_used")[0])
    project.runpytest("-Werror", "--modelcheck-html=report.html").assert_outcomes(2, failed=1)
    entries = data_of(project.path / "report.html")["entries"]
    assert [entry["status"] for entry in entries] == [
        "error",
        "warning",
        "expected failure",
        "passed",
    ]


@pytest.mark.nightly
@pytest.mark.parametrize("workers", ["2", pytest.param("0", marks=pytest.mark.nightly)])
def test_all_checks_and_errors_are_in_one_report(wrong: pytest.Pytester, workers: str) -> None:
    wrong.makefile(".model", typo=TYPO)
    wrong.makepyfile(test_other="def test_other(): assert False")
    options = "--modelcheck-html=report", "--continue-on-collection-errors", "-n", workers
    wrong.runpytest_subprocess(*options).assert_outcomes(passed=2, failed=2, errors=1)
    report = wrong.path / "report"
    assert statuses(report) == [
        ("hopeful", "failed"),
        ("unknown-variable", "error"),
        ("bright", "expected failure"),
        ("dark", "passed"),
    ]
    ((_, address),) = data_of(report / "index.html")["entries"][0]["links"]
    assert data_of(report / address)["command"] == "modelcheck browse lamp.model hopeful StaysDark"


def test_a_run_that_stops_early_says_so(typo: pytest.Pytester) -> None:
    typo.makeini("[pytest]\nmodelcheck_html = report")
    typo.runpytest()
    assert statuses(typo.path / "report") == [
        ("unknown-variable", "error"),
        ("pytest", "undecided"),
    ]


def test_an_index_of_the_user_is_not_overwritten(lamp: pytest.Pytester) -> None:
    index = lamp.makefile(".html", index="mine")
    ran = lamp.runpytest("--modelcheck-html=.")
    assert ran.ret == pytest.ExitCode.USAGE_ERROR and index.read_text() == "mine"
    ran.stderr.fnmatch_lines(["*modelcheck_html: cannot write*"])


@pytest.mark.nightly
def test_a_failed_proof_has_its_pages(pytester: pytest.Pytester) -> None:
    pytester.makefile(".model", tokens=TOKENS)
    pytester.runpytest("tokens.model", "--modelcheck-html=report").assert_outcomes(1, failed=1)
    entry = data_of(pytester.path / "report" / "index.html")["entries"][0]
    pages = [data_of(pytester.path / "report" / address) for _, address in entry["links"]]
    assert entry["status"] == "failed" and [page["kind"] for page in pages] == [
        "proof",
        "induction",
    ]


@pytest.mark.nightly
def test_an_interruption_during_collection_is_no_internal_error(project):
    project.makepyfile(test_interrupted="raise KeyboardInterrupt")
    run = project.runpytest_subprocess("-Werror", "--modelcheck-html=report")
    assert run.ret == pytest.ExitCode.INTERRUPTED
