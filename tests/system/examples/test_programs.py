"""On generated programs, `drive` has no false pass and no false failure, with a model or none."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

import modelcheck
from examples.support.servers import Redis, running_redis
from modelcheck import Status
from modelcheck.conformance.drive import campaign
from modelcheck.conformance.drive.races import serial

from . import programs
from .availability import require

STORES = (programs.Sqlite, programs.Files, programs.Redis)


@pytest.fixture(scope="module")
def redis() -> Iterator[Redis]:
    require("redis-server")
    with running_redis() as server:
        yield server


def case(seed: int) -> object:
    is_cheap = seed < 7 and seed != 2  # a correct program on files or Redis takes longest
    is_cheap |= seed == 283  # two of its paths through the code make the same file operations
    marks = () if is_cheap else pytest.mark.nightly if seed < 15 else pytest.mark.release
    return pytest.param(seed, marks=marks)


@pytest.mark.ci_cases(1)
@pytest.mark.sample(30)
@pytest.mark.parametrize("seed", [case(seed) for seed in range(300)])
def test_the_verdict_is_that_of_all_interleavings(seed, request, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(campaign, "DEFAULT_STEPS", 100)  # three states need no long walks
    program, store = programs.generated(seed), STORES[seed % len(STORES)]
    place = request.getfixturevalue("redis").port if store is programs.Redis else tmp_path
    (model := tmp_path / "generated.model").write_text(programs.model_of(program), "utf-8")
    # Two calls during one pause are optional goals, so a race that needs them may be missed.
    right = {Status.PASS} if not programs.has_race(program) else set()
    right |= {Status.FAIL} if programs.has_race(program, most_others=2) else set()
    # The required goals must find the other races. All optional ones take up to a minute.
    for module in campaign, serial:
        monkeypatch.setattr(module, "DEFAULT_OVERLAP_STEPS", 500 if seed < 15 else 0)
    for subject in (model, "correct"), ():
        try:
            result = modelcheck.drive(*subject, programs.adapter_for(program), store, place)
        except (modelcheck.Mismatch, modelcheck.Undecided) as error:
            result = error.result
        assert result.status in right, f"{program}\n{result}"


def test_the_generator_makes_racy_and_correct_programs() -> None:
    sample = map(programs.generated, range(7))
    assert set(map(programs.has_race, sample)) == {True, False}
