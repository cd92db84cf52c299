"""A pytest plugin that records which directories have passed, so that a long run can be resumed.

With `--record FILE`, a directory is written to FILE with the commit as soon as its last test has
passed. With `--resume`, the directories in FILE are left out. A directory stands for the test files
directly in it. One that has failed or was interrupted is not in FILE, and so runs again as a whole.

FILE is valid for one selection of markers; `.ci/run` keeps one for each tier.
"""

from __future__ import annotations

import json
import subprocess
from collections import Counter
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

import pytest

from modelcheck.conformance.drive.redelivery.second_process import launch

_OPTIONS_THAT_LEAVE_OUT_TESTS = (
    "keyword",
    "deselect",
    "ignore",
    "ignore_glob",
    "lf",
    "stepwise",
    "setuponly",
)


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("resuming", "long runs")
    group.addoption("--record", type=Path, metavar="FILE", help="record the directories that pass")
    group.addoption("--resume", action="store_true", help="leave out the recorded directories")


def pytest_configure(config: pytest.Config) -> None:
    option = config.option
    if option.record is None:
        if option.resume:
            raise pytest.UsageError("--resume needs --record")
        return
    if launch.REQUEST is not None:
        return  # `drive` runs one test again, with the options of the whole session
    leaves_out_tests = any(getattr(option, name, None) for name in _OPTIONS_THAT_LEAVE_OUT_TESTS)
    if leaves_out_tests or not all(Path(each).is_dir() for each in config.args):
        raise pytest.UsageError("--record needs whole directories")
    if hasattr(config, "workerinput"):
        # A worker that replaces a dead one must collect the same tests, so none reads the file.
        left_out = config.workerinput["left out"]
    else:
        recorder = Recorder(config)
        config.pluginmanager.register(recorder)
        left_out = recorder.left_out
    config.pluginmanager.register(Exclusion({config.rootpath / each for each in left_out}))


class Exclusion:
    """Leaves out the files of some directories, but not their subdirectories."""

    def __init__(self, directories: set[Path]) -> None:
        self.directories = directories

    def pytest_ignore_collect(self, collection_path: Path) -> bool | None:
        if collection_path.parent in self.directories and collection_path.is_file():
            return True
        return None  # other plugins decide


class Recorder:
    """Follows the reports in the main process, and keeps the file up to date.

    passed      the content of the file: for each directory, the commit at which it has passed
    left_out    the selected directories that have passed in an earlier run
    unfinished  for each directory of this run, the number of its tests that have not ended
    """

    def __init__(self, config: pytest.Config) -> None:
        self.path: Path = config.option.record.resolve()
        self.commit = _commit(config.rootpath)
        self.passed: dict[str, str] = {}
        if self.path.exists():
            self.passed = json.loads(self.path.read_text("utf-8"))
        self.unfinished = Counter[str]()
        self.failed = set[str]()

        roots = [Path(each).resolve() for each in config.args]
        selected = [
            directory
            for directory in self.passed
            if any((config.rootpath / directory).is_relative_to(root) for root in roots)
        ]
        self.left_out = selected if config.option.resume else []
        if not config.option.resume:
            # If this run is interrupted, an older pass must not stand in for it.
            for directory in selected:
                del self.passed[directory]
            self._save()

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node) -> None:
        node.workerinput["left out"] = self.left_out

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids: list[str]) -> None:
        self._expect(ids)

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        self._expect(item.nodeid for item in session.items)

    def _expect(self, tests: Iterable[str]) -> None:
        if not self.unfinished:  # every worker reports the same tests
            self.unfinished.update(map(directory_of, tests))

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self.failed.add(directory_of(report.nodeid))

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        directory = directory_of(report.nodeid)
        if report.failed:
            self.failed.add(directory)
            self.passed.pop(directory, None)  # a worker can die after the end of its last test
            self._save()
        if report.when == "teardown":
            self.unfinished[directory] -= 1
            if self.unfinished[directory] == 0 and directory not in self.failed:
                self.passed[directory] = self.commit
                self._save()

    def _save(self) -> None:
        self.path.parent.mkdir(parents=True, exist_ok=True)
        temporary = self.path.with_suffix(".new")
        temporary.write_text(json.dumps(self.passed, indent=2, sort_keys=True), "utf-8")
        temporary.replace(self.path)

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.left_out:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.section("directories")
        for directory in sorted({*self.left_out, *self.unfinished, *self.failed}):
            if directory in self.failed:
                status = "FAILED"
            elif directory in self.passed:
                status = f"passed at {self.passed[directory]}"
            else:
                status = "NOT FINISHED"
            terminalreporter.line(f"{directory:45} {status}")


def directory_of(node: str) -> str:
    """Return the directory in the id of a test, a file or a directory."""
    path = PurePosixPath(node.partition("::")[0])
    return str(path.parent if path.suffix else path)


def _commit(root: Path) -> str:
    def git(*arguments: str) -> str:
        command = ["git", *arguments]
        return subprocess.check_output(command, cwd=root, text=True, stderr=subprocess.DEVNULL)

    try:
        commit = git("rev-parse", "--short", "HEAD").strip()
        return f"{commit} with changes" if git("status", "--porcelain") else commit
    except OSError, subprocess.CalledProcessError:
        return "an unknown commit"
