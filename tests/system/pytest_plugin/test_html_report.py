"""`--modelcheck-html` writes one report for the whole run."""

from __future__ import annotations

import pytest

from tests.system.browse.stock import data_of, statuses
from tests.system.browse.test_proofs import TOKENS

from .conftest import TYPO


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
        ("file", "error"),
        ("bright", "expected failure"),
        ("dark", "passed"),
    ]
    ((_, address),) = data_of(report / "index.html")["entries"][0]["links"]
    assert data_of(report / address)["command"] == "modelcheck browse lamp.model hopeful StaysDark"


def test_a_run_that_stops_early_says_so(typo: pytest.Pytester) -> None:
    typo.makeini("[pytest]\nmodelcheck_html = report")
    typo.runpytest()
    assert statuses(typo.path / "report") == [("file", "error"), ("pytest", "undecided")]


def test_an_index_of_the_user_is_not_overwritten(lamp: pytest.Pytester) -> None:
    index = lamp.makefile(".html", index="mine")
    run = lamp.runpytest("--modelcheck-html=.")
    assert run.ret == pytest.ExitCode.USAGE_ERROR and index.read_text() == "mine"
    run.stderr.fnmatch_lines(["*modelcheck_html: cannot write*"])


@pytest.mark.nightly
def test_a_failed_proof_has_its_pages(pytester: pytest.Pytester) -> None:
    pytester.makefile(".model", tokens=TOKENS)
    pytester.runpytest("tokens.model", "--modelcheck-html=report").assert_outcomes(1, failed=1)
    entry = data_of(pytester.path / "report" / "index.html")["entries"][0]
    pages = [data_of(pytester.path / "report" / address) for _, address in entry["links"]]
    assert entry["status"] == "failed" and [page["kind"] for page in pages] == ["proof", "run"]
