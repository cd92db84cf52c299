"""A resumed run repeats no directory that has passed, and every other one."""

from __future__ import annotations

import re

import pytest

PASSING = "def test_one(): pass\ndef test_two(): pass"

BROKEN = {
    "failure": "def test_one(): assert False\ndef test_two(): pass",
    "interruption": "def test_one(): pass\ndef test_two(): raise KeyboardInterrupt",
    "death": "import os\ndef test_one(): os._exit(1)\ndef test_two(): pass",
    "teardown": "def test_one(request): request.addfinalizer(lambda: 1 / 0)",
    "collection": "import missing",
}


@pytest.fixture(autouse=True)
def _tests(project: pytest.Pytester) -> None:
    names = ("a/test_a", "b/inner/test_first", "b/inner/test_last", "b/test_b")
    project.makepyfile(**{f"checks/{name}": PASSING for name in names})


def run(project: pytest.Pytester, *arguments: str) -> pytest.RunResult:
    return project.runpytest_inprocess("-rp", "--record=passed.json", *arguments)


def files_run(result: pytest.RunResult) -> set[str]:
    return set(re.findall(r"^PASSED \S+/test_(\w+)\.py", result.stdout.str(), re.MULTILINE))


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("how", "workers", "repeats_parent"),
    [
        ("interruption", "-n1", True),
        ("death", "-n0", True),
        ("death", "-n1", False),
        ("failure", "-n2", False),
        ("teardown", "-n0", False),
        ("collection", "-n1", False),
    ],
)
def test_only_the_directories_that_have_not_passed_run_again(
    project: pytest.Pytester, how: str, workers: str, repeats_parent: bool
) -> None:
    (project.path / "passed.json").write_text('{"checks/b/inner": "an older commit"}')
    last = project.path / "checks/b/inner/test_last.py"
    last.write_text(BROKEN[how])
    broken = project.runpytest_subprocess("--record=passed.json", "checks", workers)  # it may die
    assert broken.ret != 0
    broken.stdout.no_fnmatch_line("checks/b/inner * passed at *")

    last.write_text(PASSING)
    resumed = run(project, "checks", workers, "--resume")
    assert resumed.ret == 0
    assert files_run(resumed) == {"first", "last"} | ({"b"} if repeats_parent else set())
    resumed.stdout.fnmatch_lines([f"checks/{each} * passed at *" for each in ("a", "b", "b/inner")])


@pytest.mark.nightly
def test_a_run_of_one_directory_keeps_the_record_of_the_others(project: pytest.Pytester) -> None:
    assert files_run(run(project, "checks/a")) == {"a"}
    second = run(project, "checks/b", "--processor-time=1")
    second.stdout.re_match_lines([r" +[\d.]+  checks/b/inner$", r" +[\d.]+  all tests$"])
    resumed = run(project, "checks", "--resume", "-n1")
    assert resumed.ret == 0 and files_run(resumed) == set()


@pytest.mark.parametrize("part", [["checks/a/test_a.py"], ["checks", "-k", "one"]])
def test_a_part_of_a_directory_is_not_recorded(project: pytest.Pytester, part: list[str]) -> None:
    result = project.runpytest_inprocess("--record=passed.json", *part)
    result.stderr.fnmatch_lines(["*--record needs whole directories"])
