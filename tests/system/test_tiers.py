"""Which tests plain `pytest` runs."""

from __future__ import annotations

from pathlib import Path

import pytest

TESTS = """
import pytest

@pytest.mark.parametrize("n", range(9))
def test_some(n): pass

@pytest.mark.each
@pytest.mark.parametrize("n", range(5))
def test_each(n): pass

@pytest.mark.parametrize("n", range(2))
def test_two(n): pass

@pytest.mark.slow
def test_slow(): pass

@pytest.mark.full
def test_full(): pass
"""

SOME = ["test_some[0]", "test_some[8]"]
EACH = [f"test_each[{n}]" for n in range(5)]
TWO = ["test_two[0]", "test_two[1]"]


def run(pytester: pytest.Pytester, *arguments: str) -> list[str]:
    """The tests that passed."""
    pytester.makeconftest((Path(__file__).parents[1] / "conftest.py").read_text("utf-8"))
    pytester.makeini("[pytest]\ntestpaths = .\nmarkers =\n  slow\n  each\n  full\n")
    pytester.makepyfile(TESTS)
    result = pytester.runpytest_subprocess("-v", "-n0", "-p", "no:cacheprovider", *arguments)
    passed = [line for line in result.outlines if "PASSED" in line]
    names = [word for line in passed for word in line.split() if "::" in word]
    return sorted(name.partition("::")[2] for name in names)


def test_nothing_named_runs_every_quick_test_with_some_of_its_parameters(
    pytester: pytest.Pytester,
) -> None:
    assert run(pytester) == sorted(SOME + EACH + TWO)


@pytest.mark.parametrize("arguments", [["--all"], ["."], ["-k", "test"]], ids=" ".join)
def test_what_is_named_runs_whole(pytester: pytest.Pytester, arguments: list[str]) -> None:
    whole = [f"test_some[{n}]" for n in range(9)]
    assert run(pytester, *arguments) == sorted([*whole, *EACH, *TWO, "test_slow"])


def test_acceptance_sizes_run_if_asked_for(pytester: pytest.Pytester) -> None:
    assert "test_full" in run(pytester, "--full")
