"""Which tests each tier runs, the time budget, and the file of durations."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from tests import corpus, durations, tiers
from tests.tiers import Sweep, Test, Tier

# --- selection ---


@pytest.fixture
def small_budgets(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tiers, "BUDGETS", {Tier.QUICK: 4.0, Tier.CI: 10.0})
    monkeypatch.setattr(tiers, "CHANGED_BUDGET", 25.0)


def selected(tests: list[Test], tier: Tier) -> list[str]:
    return [test.id for test in tiers.select(tests, tier)]


@pytest.mark.usefixtures("small_budgets")
def test_the_cheapest_tests_fill_the_budget() -> None:
    tests = [Test("a", 5.0), Test("b", 2.0), Test("c", 1.0), Test("d", 9.0)]
    assert selected(tests, Tier.QUICK) == ["b", "c"]
    assert selected(tests, Tier.CI) == ["a", "b", "c"]


@pytest.mark.usefixtures("small_budgets")
def test_pinned_and_unlisted_tests_run_although_the_budget_is_spent() -> None:
    tests = [
        Test("quick", 50.0, always_in=Tier.QUICK),
        Test("ci", 50.0, always_in=Tier.CI),
        Test("full", 0.1, always_in=Tier.FULL),
        Test("new"),
        Test("slow", slow=True),
        Test("cheap", 0.1),
    ]
    assert selected(tests, Tier.QUICK) == ["quick", "new"]
    assert selected(tests, Tier.CI) == ["quick", "ci", "new", "slow"]


@pytest.mark.usefixtures("small_budgets")
def test_a_sweep_runs_on_covering_protocols_and_on_some_changed_ones() -> None:
    tests = [
        Test("t[covering]", 1.0, sweep=Sweep.COVERING),
        Test("t[other]", sweep=Sweep.OTHER, always_in=Tier.CI),
        Test("t[changed]", 20.0, sweep=Sweep.OTHER, changed=True),
        Test("t[too much]", 21.0, sweep=Sweep.OTHER, changed=True),
    ]
    assert selected(tests, Tier.QUICK) == ["t[covering]"]
    assert selected(tests, Tier.CI) == ["t[covering]", "t[changed]"]


def test_the_full_tier_has_every_test_once_and_the_seed_decides_the_rotation() -> None:
    required = [Test("cheap"), Test("browser", always_in=Tier.FULL)]
    regular = [Test("random", random=True), Test("expensive", 5000.0)]
    changed = Test("changed", large=True, changed=True)
    rotation = [Test(f"{name}[{n}]", large=True) for name in "ab" for n in range(20)]
    tests = [*rotation, changed, *reversed(regular), *reversed(required)]
    run = tiers.full_run(tests, seed=1)
    assert (run.required, run.regular, run.rotation[0]) == (required, regular, changed)
    assert sorted(run.rotation[1:], key=tests.index) == rotation
    assert {test.function for test in run.rotation[1:3]} == {"a", "b"}
    assert tiers.full_run(tests, seed=1) == run != tiers.full_run(tests, seed=2)


def test_one_function_does_not_take_more_than_its_share_of_the_rotation() -> None:
    costly = [Test(f"a[{n}]", tiers.ROTATION_SHARE / 2, large=True, changed=True) for n in range(3)]
    run = tiers.full_run([*costly, Test("b", large=True)], seed=1)
    assert [test.function for test in run.rotation] == ["a", "a", "b", "a"]


def test_durations_are_read_as_they_were_written(tmp_path: Path) -> None:
    costs = {"a.py::test_a": 12.0, 'a.py::test_b[x["]::y]': 0.25, "a.py::test_b[]": 1.0}
    durations.write(costs | {"a.py::test_cheap": 0.001}, tmp_path / "durations.json")
    assert durations.read(tmp_path / "durations.json") == costs


# --- changed protocols ---


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_a_protocol_changes_with_what_it_imports(tmp_path: Path) -> None:
    def git(*arguments: str) -> None:
        author = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        subprocess.run(["git", *author, *arguments], cwd=tmp_path, check=True, capture_output=True)

    for name, text in {
        "protocols/a.model": 'import "outer.model" (x)\n',
        "protocols/b.model": "",
        "specs/outer.model": 'import "inner.model" (x)\n',
        "specs/inner.model": "",
    }.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    assert corpus.changed(tmp_path) == set(), "there is no history"
    git("init", "--initial-branch=main")
    git("add", ".")
    git("commit", "-m", "first")
    assert corpus.changed(tmp_path) == set()
    (tmp_path / "specs/inner.model").write_text("let x = 1\n")
    assert corpus.changed(tmp_path) == {tmp_path / "protocols/a.model"}
    git("commit", "-am", "second")
    assert corpus.changed(tmp_path) == {tmp_path / "protocols/a.model"}
    git("commit", "--allow-empty", "-m", "third")
    assert corpus.changed(tmp_path) == set()


def test_the_covering_protocols_exist() -> None:
    assert set(corpus.COVERING) <= set(corpus.ALL)


# --- real runs of pytest ---

PROJECT = """
import pathlib, time, pytest

def test_cheap(): pass

def test_expensive(): pass

@pytest.mark.always_in("ci", cases=2)
@pytest.mark.parametrize("n", range(4))
def test_pinned(n): pass

@pytest.mark.full
def test_large(): pass

def test_random(new_seeds):
    for seed in new_seeds:
        assert seed != 13
"""

CONFTEST = """
import pathlib
from tests import durations, plugin
from tests.conftest import pytest_addoption, pytest_cmdline_main, pytest_configure

durations.FILE = pathlib.Path(__file__).with_name("durations.json")
plugin.GRACE_SECONDS = 0
"""

PINNED = [f"test_pinned[{n}]" for n in range(4)]
ORDINARY = ["test_cheap", "test_expensive", *PINNED]


@pytest.fixture
def project(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> pytest.Pytester:
    monkeypatch.setenv("PYTHONPATH", str(corpus.ROOT))
    pytester.makeconftest(CONFTEST)
    pytester.makeini("[pytest]\ntestpaths = .\n")
    pytester.makepyfile(test_it=PROJECT)
    costs = {f"test_it.py::{name}": 1000.0 for name in ORDINARY[1:]}
    durations.write(costs, pytester.path / "durations.json")
    return pytester


def run(project: pytest.Pytester, *arguments: str) -> pytest.RunResult:
    return project.runpytest_subprocess("-rp", "-n0", "--random-seconds=0", *arguments)


def passed(result: pytest.RunResult) -> list[str]:
    lines = [line for line in result.outlines if line.startswith("PASSED ")]
    return sorted(line.partition("::")[2] for line in lines)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("", ["test_cheap"]),
        ("--ci", ["test_cheap", PINNED[0], PINNED[2]]),
        ("test_it.py", ORDINARY),
        ("test_it.py::test_large", ["test_large"]),
        ("--everything", [*ORDINARY, "test_large", "test_random"]),
        ("--full -n2", [*ORDINARY, "test_large", "test_random"]),
    ],
)
def test_the_command_line_decides_what_runs(
    project: pytest.Pytester, arguments: str, expected: list[str]
) -> None:
    assert passed(run(project, *arguments.split())) == sorted(expected)


@pytest.mark.slow
def test_without_time_only_the_required_tests_run_and_the_others_are_counted(
    project: pytest.Pytester,
) -> None:
    result = run(project, "--full", "--minutes=0", "-n1")
    assert passed(result) == ["test_cheap", PINNED[0], PINNED[2]]
    result.stdout.fnmatch_lines(["seed: *", "5 tests were left out for lack of time:"])


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="needs POSIX signals")
def test_a_test_that_overruns_is_stopped_and_named(project: pytest.Pytester) -> None:
    project.makeconftest(CONFTEST + "plugin.LONGEST_IN_ROTATION = 0.1\n")
    project.makepyfile(test_it=PROJECT.replace("large(): pass", "large(): time.sleep(600)"))
    result = run(project, "--full", "test_it.py::test_large")
    result.assert_outcomes(skipped=1)
    result.stdout.fnmatch_lines(["stopped for lack of time: test_it.py::test_large"])


@pytest.mark.slow
def test_a_random_failure_prints_how_to_repeat_it(project: pytest.Pytester) -> None:
    result = run(project, "test_it.py::test_random", "--seed=10", "--random-seconds=600")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["pytest 'test_it.py::test_random' --seed 13 *"])


@pytest.mark.slow
def test_recording_replaces_the_costs_of_the_tests_that_ran(project: pytest.Pytester) -> None:
    busy = """cheap():
    end = time.process_time() + 0.1
    while time.process_time() < end: pass"""
    project.makepyfile(test_it=PROJECT.replace("cheap(): pass", busy).replace("expensive", "new"))
    run(project, "--record-durations", "-n1")
    costs = durations.read(project.path / "durations.json")
    assert costs["test_it.py::test_cheap"] >= 0.1
    assert costs["test_it.py::test_pinned[1]"] == 1000.0
    assert "test_it.py::test_expensive" not in costs
