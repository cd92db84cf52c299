"""Every front end that shows the verdict of a check shows the same one."""

from __future__ import annotations

import shutil
from math import inf
from pathlib import Path

import pytest

import modelcheck
from modelcheck import Status
from modelcheck.checking import covering
from modelcheck.frontends.browse.server import Server
from tests.command import run

MODELS = Path(__file__).parent / "verdicts"
FEW_STATES = 2000

STATUSES = {
    "covered_sets": Status.PASS,
    "hang_at_a_limit": Status.UNDECIDED,
    "failed_scenario": Status.FAIL,
    "empty_check": None,  # an error
}
EXIT_CODES = {Status.PASS: 0, Status.FAIL: 1, None: 2, Status.UNDECIDED: 3}

pytestmark = [pytest.mark.slow, pytest.mark.parametrize(("stem", "status"), STATUSES.items())]


def copied(stem: str) -> str:
    return Path(shutil.copy(MODELS / f"{stem}.model", ".")).name


@pytest.mark.ci_cases(3)
@pytest.mark.usefixtures("here")
@pytest.mark.parametrize("command", ["check", "matrix", "trace"])
def test_a_command_with_a_limit_on_states(stem, status, command) -> None:
    ran = run(command, copied(stem), "main", "--states", str(FEW_STATES), "-j1")
    assert ran.code == EXIT_CODES[status], ran.both
    assert ("error[no-step]" if status is None else status.name) in ran.both


@pytest.mark.ci_cases(2)
@pytest.mark.usefixtures("here")
@pytest.mark.parametrize("command", ["record", "audit"])
def test_a_command_without_one(stem, status, command) -> None:
    ran = run(command, copied(stem), "-j1")
    if status is Status.PASS:  # an audit has findings of its own
        assert "FAIL  main" not in ran.out and "UNDECIDED" not in ran.out
    else:
        assert ran.code == EXIT_CODES[status], ran.both


@pytest.mark.usefixtures("here")
def test_the_api(stem, status) -> None:
    if status is None:
        with pytest.raises(modelcheck.SpecError, match="no step is enabled"):
            modelcheck.check(copied(stem), "main", states=FEW_STATES)
    else:
        assert modelcheck.check(copied(stem), "main", states=FEW_STATES).status is status


@pytest.mark.ci_cases(1)
def test_pytest(stem, status, project: pytest.Pytester) -> None:
    ran = project.runpytest(f"{copied(stem)}::main", f"--modelcheck-states={FEW_STATES}")
    assert ran.ret == int(status is not Status.PASS)
    if status is not Status.PASS:
        assert ("no-step" if status is None else status.name) in ran.stdout.str()


@pytest.mark.usefixtures("here")
def test_the_browser(stem, status, monkeypatch: pytest.MonkeyPatch) -> None:
    pages = []

    def serve_one(server, answer, _) -> None:
        pages.append(answer("run", f"file={stem}.model&check=main"))
        server.server_close()

    monkeypatch.setattr(Server, "serve", serve_one)
    monkeypatch.setattr(covering, "WORK_ALONE", 0)  # it has no limit on states
    monkeypatch.setattr(covering.CoveringTurns, "_share", lambda *_: inf)
    run("browse", copied(stem), "main", "--no-open")
    wanted = {
        Status.PASS: "states counted without",
        Status.UNDECIDED: "at the limit",
        Status.FAIL: "`enter` is disabled",
        None: "error[no-step]",
    }
    assert wanted[status] in pages[0]
