"""Only `python -m tests.fuzz` draws new seeds, and it says how to repeat what fails."""

from __future__ import annotations

import re
import shlex
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from tests.fuzz import __main__ as fuzz

FUZZERS = """
import os
from hypothesis import given, strategies

def test_fails(new_seeds):
    assert 9 not in new_seeds

def test_dies(new_seeds):
    if 9 in new_seeds:
        os._exit(1)

def test_prints_seeds(new_seeds):
    print("drawn seeds", *new_seeds)

@given(strategies.randoms(use_true_random=True))
def test_prints_examples(random):
    print("drawn example", random.random())

def test_no_fuzzer():
    assert False
"""


@pytest.fixture(autouse=True)
def _fuzzers(project: pytest.Pytester) -> None:
    project.makepyfile(**{"tests/unit/test_drawing": FUZZERS})


@pytest.mark.nightly
def test_the_cases_change_only_with_a_given_seed(project: pytest.Pytester) -> None:
    def drawn(*arguments: str) -> list[list[str]]:
        options = ["-s", "-k", "prints", "--hypothesis-profile=nightly", *arguments]
        output = project.runpytest_subprocess(*options).stdout.str()
        return [re.findall(f"drawn {kind} .*", output) for kind in ("seeds", "example")]

    seeds, examples = drawn()
    assert drawn() == [seeds, examples]
    other_seeds, other_examples = drawn("--seed=7")
    assert other_seeds == ["drawn seeds 7"] != seeds
    assert other_examples != examples


@pytest.mark.nightly
def test_the_command_reports_each_failure_with_a_command_that_repeats_it(
    project: pytest.Pytester,
) -> None:
    result = CliRunner().invoke(fuzz.main, ["--minutes=0", "--seed=9"])
    assert result.exit_code == 1
    tried = re.findall(r"^ +1 +\d+ +\S+::test_(\w+)$", result.output, re.MULTILINE)
    assert tried == ["fails", "dies", "prints_seeds", "prints_examples"]
    fails, dies = result.output.partition("To repeat the failures:\n")[2].splitlines()
    assert dies == "  pytest tests/unit/test_drawing.py::test_dies --seed 9"
    repeated = project.runpytest_subprocess(*shlex.split(fails)[1:])
    repeated.assert_outcomes(failed=1)
    repeated.stdout.fnmatch_lines(["pytest '*::test_fails' --seed 9"])


@pytest.mark.nightly
def test_the_seed_is_not_lost_with_its_process() -> None:
    turn = fuzz.take_turn("tests/unit/test_drawing.py::test_dies", 7, seconds=500)
    assert turn.failure is not None and turn.last_seed == 9


def test_fuzzers_get_equal_time_and_continue_after_a_failure(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    turns: list[fuzz.Turn] = []

    def take_turn(test: str, seed: int, seconds: float) -> fuzz.Turn:
        turns.append(fuzz.Turn(seed, int(test), "wrong" if seed == 1 else None))
        return turns[-1]

    clock = SimpleNamespace(monotonic=lambda: sum(each.seconds for each in turns))
    monkeypatch.setattr(fuzz, "time", clock)
    monkeypatch.setattr(fuzz, "take_turn", take_turn)
    monkeypatch.setattr(fuzz, "worker_count", lambda: 1)
    quick, slow = (fuzz.Fuzzer(seconds_of_a_seed, range(0)) for seconds_of_a_seed in ("1", "10"))
    fuzz.share_time([quick, slow], 60)
    assert (quick.seeds, slow.seeds) == (range(30), range(3))
    assert quick.failed_seeds == slow.failed_seeds == [1]
