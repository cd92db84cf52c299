"""Every way to check a file gives the same status, traces, causes and warnings."""

from __future__ import annotations

import re
import shutil
import sys
from collections.abc import Iterable
from pathlib import Path
from unittest.mock import patch

import pytest
from attrs import asdict

import modelcheck
from modelcheck import Status
from modelcheck.engines.native.options import Hunting
from modelcheck.frontends.running.runner import Runner
from tests import corpus
from tests.command import Ran, run
from tests.forking import run_forking

MODELS = Path(__file__).parent / "models"
CASES = [path for path in sorted(MODELS.glob("*.model")) if path.stem != "deep_failure"]

BATCHES = 8
"""The files of `tests/cases` are checked in batches, because each run starts several processes."""

WIDTH = 400
"""So wide that no result line is wrapped."""

RECORDER = """
import os

def keep(text):
    if "PYTEST_XDIST_WORKER" not in os.environ:
        with open("said.txt", "a", encoding="utf-8") as file:
            print(text, file=file)

def pytest_runtest_logreport(report):
    if report.when == "call":
        keep(report.longrepr or dict(report.sections)["Captured modelcheck call"])

def pytest_warning_recorded(warning_message):
    if warning_message.category.__name__ == "SpecificationWarning":
        keep(warning_message.message)

def pytest_collection_modifyitems(items):
    items[:] = [item for item in items if type(item).__name__ == "CheckItem"]
"""

FRAME = re.compile(r"|\w+\.model:|\d.* in 0\.0 s|an undecided check counts.*")
"""The lines around the reports: headings, the summary line, and pytest's hint."""


@pytest.fixture(autouse=True)
def _configuration(project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", str(WIDTH))
    project.makeconftest(RECORDER)


@pytest.fixture(autouse=True, scope="module")
def _imported() -> None:
    """pytester forgets the modules that a test imports, so import the engine before it starts."""
    modelcheck.describe(modelcheck.check(MODELS / "needless_crash.model"))


def copied(paths: Iterable[Path | str]) -> list[str]:
    return [Path(shutil.copy(path, ".")).name for path in paths]


def lines(text: str) -> set[str]:
    """The lines of the reports in a text, without their alignment.

    The report of a whole file differs from those of its checks in four ways, which are ignored: it
    repeats its failures at the end, omits inherited settings, names all limits in one line, and
    says which check a note on sampled liveness is about.
    """
    text = re.sub(r"(?m)^FAILED .*", "", text)
    text = re.sub(r"(?m)^((?:PASS|XFAIL|FAIL|UNDECIDED) +\S+ +\S.*?)  .*", r"\1", text)
    text = re.sub(r"checked only within the limits? (.*)", lambda m: m[1].replace(", ", "\n"), text)
    text = re.sub(r"(?m)^in \w+, (?=`\S+` is sampled)", "", text)
    unaligned = (" ".join(line.split()) for line in text.splitlines())
    return {line for line in unaligned if not FRAME.fullmatch(line)}


def of_api(*arguments: object, **keywords: object) -> set[str]:
    return lines(modelcheck.describe(modelcheck.check(*arguments, **keywords), width=WIDTH))


def of_pytest(project: pytest.Pytester, *options: str, fails: bool) -> set[str]:
    said = project.path / "said.txt"
    said.unlink(missing_ok=True)
    assert project.runpytest(*options).ret == int(fails)
    return lines(said.read_text("utf-8"))


def agreed_report(project: pytest.Pytester, files: list[str], codes=(0, 1)) -> Ran:
    """Take files through all five entry points, and return what the command has printed."""
    command = run("check", *files, "-j1")
    assert command.code in codes, command.both
    expected = lines(command.out)
    # Not standard error, which has notes about a search only if that takes long.
    in_workers = run_forking("check", *files, "-j2")
    assert (in_workers.code, in_workers.out) == (command.code, command.out)
    assert Path("forked").exists() == (sys.platform == "linux")
    fails = command.code != 0
    with patch("os.fork", side_effect=AssertionError("only the command line may fork")):
        assert set().union(*map(of_api, files)) == expected
        assert of_pytest(project, *files, fails=fails) == expected
    assert of_pytest(project, *files, "-n2", fails=fails) == expected
    return command


@pytest.mark.release
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("path", corpus.sweep())
def test_all_entry_points_agree_on_the_corpus(project: pytest.Pytester, path: Path) -> None:
    copied(corpus.MODELS)  # some import others
    agreed_report(project, [path.name])


@pytest.mark.release
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_all_entry_points_agree_on_the_cases(project: pytest.Pytester, batch: int) -> None:
    folder = corpus.FOLDER.with_name("cases")
    shutil.copytree(folder, ".", dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.py", "__*"))
    names = sorted(path.name for path in folder.glob("*.model"))
    agreed_report(project, names[batch::BATCHES], (0, 1, 3))  # some hold only vacuously


@pytest.mark.nightly
def test_all_entry_points_report_the_same(project: pytest.Pytester) -> None:
    command = agreed_report(project, copied(CASES))
    assert command.code == 1
    for phrase in (
        "Once fails after 4 steps with no fault",
        "unreachable after step 1",
        "`take_office` is not enabled",
        "`OneLeader` holds only because it is never triggered",
        "warning[redundant-control]",
        "warning[tautology]",
        "warning[no-fairness]",
    ):
        assert phrase in command.out
    assert "`ring` is not enabled" not in command.out


@pytest.mark.nightly
def test_random_runs_decide_a_check_everywhere(
    project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "modelcheck.engines.native.options.Hunting", lambda: Hunting(after=0, runs=5)
    )
    (file,) = copied([MODELS / "deep_failure.model"])
    assert run("check", file, "--states", "1000").code == 0
    assert modelcheck.check(file, states=1000)
    project.runpytest("--modelcheck-states=1000").assert_outcomes(passed=1)
    assert modelcheck.check(file, states=1000, hunt=False).status is Status.UNDECIDED


SWITCHES = """\
protocol Switches
sort Node
state
  each Node
    on: bool = false
action switch_on(n in Node)
  n.on := true
stops when true
invariant Few
  (sum n in Node: if n.on then 1 else 0) <= 4
check four
  Node = 4
  expect holds
"""


def test_a_smaller_instance_is_proposed_everywhere(project: pytest.Pytester) -> None:
    project.makefile(".model", switches=SWITCHES)
    command = run("check", "switches.model", "--states", "10")
    assert "a smaller instance holds" in command.out
    assert of_api("switches.model", states=10) == lines(command.out)
    assert of_pytest(project, "--modelcheck-states=10", fails=True) == lines(command.out)


def test_a_larger_instance_fails_in_the_api_too(project: pytest.Pytester) -> None:
    project.makefile(".model", switches=SWITCHES)
    command = run("check", "switches.model", "--grow", "500")
    result = modelcheck.check("switches.model", grow=500)
    assert (command.code, result.status) == (1, Status.FAIL)
    assert lines(modelcheck.describe(result, width=WIDTH)) == lines(command.out)


@pytest.mark.parametrize("stem", ["needless_crash", "vacuous_election"])
def test_a_single_check_gets_the_report_of_the_command(stem: str) -> None:
    file = modelcheck.load(MODELS / f"{stem}.model")
    (name,) = file
    expected = lines(run("check", file.path, name, COLUMNS=str(WIDTH)).out)
    assert of_api(file, name) == of_api(file[name]) == expected


@pytest.mark.parametrize("name", [None, "three_nodes"])
def test_a_vacuity_error_fails_the_result(name: str | None) -> None:
    result = modelcheck.check(MODELS / "vacuous_election.model", name, vacuity="error")
    assert result.status is Status.FAIL
    assert "2 vacuity errors" in " ".join(str(result).split())  # the path decides where it wraps
    assert "2 vacuity errors" in repr(result)


def test_vacuity_as_an_error_is_undecided_after_a_limit(
    project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Random runs make the check pass, but its search goes on to the limit, as if near its end.
    monkeypatch.setattr("modelcheck.checking.hunt._is_near_its_end", lambda _: True)
    monkeypatch.setattr(
        "modelcheck.engines.native.options.Hunting", lambda: Hunting(after=0, runs=5)
    )
    (file,) = copied([MODELS / "deep_failure.model"])
    (name,) = modelcheck.load(file)
    reason = f"vacuity was not examined, because a limit stopped `{name}`"
    for selected in (None, name):
        result = modelcheck.check(file, selected, states=1000, vacuity="error")
        assert result.status is Status.UNDECIDED
        assert reason in repr(result)
        assert reason in modelcheck.describe(result, width=WIDTH)
    words = ["check", file, "--states=1000", "--vacuity=error"]
    command = run(*words, "--junit=report.xml")
    assert command.code == 3
    assert reason in command.out
    assert reason in Path("report.xml").read_text("utf-8")
    assert '"vacuity": "undecided"' in run(*words, "--format=json").out
    tests = project.runpytest("--modelcheck-states=1000", "--modelcheck-vacuity=error")
    tests.assert_outcomes(passed=1, failed=1)
    assert reason in tests.stdout.str()


def test_all_entry_points_have_the_same_defaults(
    project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen = []

    def instantiate(runner: Runner, *_: object) -> None:
        seen.append(asdict(runner.options) | {"all_traces": None})

    monkeypatch.setattr(Runner, "instantiate", instantiate)
    (file,) = copied([MODELS / "blocked.model"])
    run("check", file)
    assert modelcheck.check(file).status is Status.UNDECIDED, "no check has run"
    project.runpytest()
    assert seen == [seen[0]] * 3
