"""Random runs of every model of the corpus, written as logs, are explained."""

from __future__ import annotations

from pathlib import Path
from random import Random

import pytest

import modelcheck
from modelcheck.conformance.tracking.bounds import Kind, RequestedCheck, WidenedCheck
from modelcheck.engines.reference.semantics import Semantics
from tests import corpus
from tests.random_logs import Line, random_run, write_log

RUNS = 2
STEPS = 30
FILES = 3


def thinned(line: Line, random: Random) -> Line:
    """Leave out about half of the arguments and variables."""
    return line | {
        field: {name: value for name, value in line[field].items() if random.random() < 0.5}
        for field in ("args", "after")
    }


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("path", corpus.sweep())
def test_random_runs_are_explained_whole_thinned_and_split(path: Path, tmp_path: Path) -> None:
    file = modelcheck.load(path)
    check = next(iter(file))
    semantics = Semantics(file[check].model)
    random = Random(0)
    files: list[list[Line]] = [[] for _ in range(FILES)]
    for number in range(RUNS):
        for now, line in enumerate(random_run(semantics, random, STEPS)):
            files[0].append(line | {"key": f"whole {number}"})
            files[0].append(thinned(line, random) | {"key": f"thinned {number}"})
            random.choice(files).append(line | {"key": f"split {number}", "time": [now, now + 2]})
    logs = [write_log(tmp_path / f"{n}.jsonl", lines) for n, lines in enumerate(files)]

    # In a run of two or three steps, all intervals overlap.
    result = modelcheck.conform(file, check, logs, unordered=True)

    assert result, modelcheck.describe(result)
    assert result.explained == sum(map(len, files))
    assert result.runs == 3 * RUNS


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("path", corpus.sweep())
def test_a_run_beyond_the_bounds_of_the_check_is_explained(path: Path, tmp_path: Path) -> None:
    file = modelcheck.load(path)
    check = next(iter(file))
    small = WidenedCheck(RequestedCheck(file, check), {})
    liftable = [each for each in small.influences if small.kind(each) is not Kind.FIXED]
    large = WidenedCheck(small.request, {bound: small.values[bound] + 5 for bound in liftable})
    lines = random_run(Semantics(large.check.model), Random(0), 3 * STEPS)

    log = write_log(tmp_path / "log.jsonl", lines)

    result = modelcheck.conform(file, check, log)

    assert result, modelcheck.describe(result)
