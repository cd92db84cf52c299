"""Which tests a command line runs, and what becomes of a test that hangs.

The tests run pytest in a small project that has our plugins and our section of `pyproject.toml`.
"""

from __future__ import annotations

import re
import tomllib
from itertools import chain
from unittest.mock import Mock

import pytest

from tests.corpus import ROOT
from tests.scheduler import GroupScheduler

UNIT_TESTS = """
import pytest
from tests.markers import nightly_after, release_after

SIZES = [1, pytest.param(2, id="two"), 3]

def test_quick(): pass

@pytest.mark.slow
def test_slow(): pass

@pytest.mark.nightly
def test_random(new_seeds): pass

@pytest.mark.release
def test_release(): pass

@pytest.mark.parametrize("size", release_after(2, nightly_after(1, SIZES)))
def test_sizes(size): pass

@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("size", range(4))
def test_series(size): pass
"""

QUICK = {"test_quick", "test_sizes[1]", "test_series[0]", "test_series[2]"}
NIGHTLY = {"test_random", "test_sizes[two]", "test_series[1]", "test_series[3]"}


@pytest.fixture(autouse=True)
def _tests(project: pytest.Pytester) -> None:
    project.makepyfile(
        **{
            "tests/unit/test_unit": UNIT_TESTS,
            "tests/system/test_system": "def test_system(): pass",
        }
    )


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ([], QUICK),
        (["tests", "-m", "not nightly and not release"], QUICK | {"test_slow", "test_system"}),
        (["tests", "-m", "not release"], QUICK | NIGHTLY | {"test_slow", "test_system"}),
        (["tests", "-m", "release"], {"test_release", "test_sizes[3]"}),
        (["tests/unit/test_unit.py::test_slow"], {"test_slow"}),
        (["-k", "random"], {"test_random"}),
    ],
    ids=["plain", "ci", "full", "release", "named", "keyword"],
)
def test_only_markers_and_the_command_line_decide_what_runs(
    project: pytest.Pytester, arguments: list[str], expected: set[str]
) -> None:
    run = project.runpytest_inprocess("-rp", *arguments)
    assert run.ret == 0
    assert set(re.findall(r"^PASSED \S+::(\S+)", run.stdout.str(), re.MULTILINE)) == expected


@pytest.mark.nightly
def test_a_test_that_hangs_fails_and_the_others_still_run(project: pytest.Pytester) -> None:
    options = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["tool"]["pytest"]
    assert options["ini_options"]["timeout"] > 0
    hanging = """
        import threading, pytest

        @pytest.mark.timeout(0.1)
        def test_hangs(): threading.Event().wait()

        def test_next(): pass
    """
    path = project.makepyfile(test_hanging=hanging)
    project.runpytest_subprocess("-n1", path).assert_outcomes(failed=1, passed=1)


SERIES = """
import pytest
from tests.markers import release_after

@pytest.mark.sample(2)
@pytest.mark.parametrize("size", release_after(3, range(20)))
def test_cases(size): pass

@pytest.mark.parametrize("tier", release_after(1, ["ci", "last"]))
def test_inside(tier, sample):
    print(f"\\ndrawn for {tier}:", *sample(range(20), 2))
"""


@pytest.mark.nightly
def test_a_sample_depends_only_on_the_seed_and_cuts_only_release_cases(
    project: pytest.Pytester,
) -> None:
    path = project.makepyfile(test_series=SERIES)

    def ran(*arguments: str) -> tuple[list[str], dict[str, list[str]]]:
        output = project.runpytest_inprocess("-rp", "-s", path, *arguments).stdout.str()
        inside = re.findall(r"^drawn for (\w+): (.*)", output, re.MULTILINE)
        cases = re.findall(r"^PASSED \S+test_cases\[(\d+)", output, re.MULTILINE)
        return cases, {tier: drawn.split() for tier, drawn in inside}

    whole = [str(number) for number in range(20)]
    cases, inside = ran()
    assert cases[:3] == whole[:3] and len(cases) == 5
    assert inside["ci"] == whole and len(inside["last"]) == 2
    assert ran() == (cases, inside) != ran("--seed=1")
    assert ran("--seed=all") == (whole, {"ci": whole, "last": whole})
    left_out = next(each for each in whole if each not in cases)
    assert ran("-k", f"test_cases[{left_out}]")[0] == [left_out]


def test_workers_share_a_file_only_when_nothing_else_is_left(project: pytest.Pytester) -> None:
    scheduler = GroupScheduler(project.parseconfig("--tx=2*popen"))
    tests = [f"{file}::{n}" for file, count in (("a", 6), ("b", 6), ("c", 8)) for n in range(count)]
    given: dict[Mock, list[int]] = {Mock(shutting_down=False): [] for _ in range(2)}
    for worker, indices in given.items():
        worker.send_runtest_some = indices.extend
        scheduler.add_node(worker)
        scheduler.add_node_collection(worker, tests)

    scheduler.schedule()
    for turn in range(len(tests)):
        for worker, indices in given.items():
            if turn < len(indices):
                scheduler.mark_test_complete(worker, indices[turn])

    assert scheduler.tests_finished
    assert sorted(chain(*given.values())) == list(range(len(tests)))
    files = ["".join(tests[index][0] for index in indices) for indices in given.values()]
    assert files == ["aaaaaacccc", "bbbbbbcccc"]
