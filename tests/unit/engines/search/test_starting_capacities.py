"""A search with guessed or remembered inferred bounds reports the same as one without."""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from modelcheck.checking.decide import decide
from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.capacities import MODERATE, Inferred
from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch, guessed_capacities
from modelcheck.engines.search import native as search
from modelcheck.engines.search.remembered_capacities import RememberedCapacities
from modelcheck.language.loading import loader
from modelcheck.support import cache
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits
from tests.command import run
from tests.in_process import InProcess
from tests.outcomes import differences
from tests.searching import plain_search
from tests.uncached import cached, uncached

TEXT = """\
protocol Counters
state
  grid
    a: int = 0
    b: 0..2 = 0
action ia
  when grid.a < 20
  grid.a += 1
action ib
  when grid.b < 2
  grid.b += 1
stops when true
invariant Low
  grid.a + grid.b < 22
check c
  expect Low fails in 22 steps
"""


def check_of(text: str = TEXT) -> Check:
    return loader.load_source(loader.decode("counters.model", text.encode()))["c"]


@pytest.fixture(autouse=True)
def sizes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[list[int]]:
    """The size of the range of `grid.a` in each search."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    seen, native = list[int](), search.native

    def noting(check: Check, *more: object) -> object:
        seen.append(-check.model.variables[0].type.low)
        return native(check, *more)

    monkeypatch.setattr(search, "native", noting)
    with cached():
        yield seen


@pytest.mark.parametrize("limits", [Limits(), Limits(depth=19)])
def test_the_first_run_misses_once_and_the_second_never(limits: Limits, sizes: list[int]) -> None:
    first, second = (plain_search(check_of(), limits) for _ in range(2))
    assert sizes == [4, 64, 64]
    assert not list(differences(second, first))
    assert not second.warnings


def test_another_model_or_limit_starts_small(sizes: list[int]) -> None:
    plain_search(check_of())
    sizes.clear()
    assert not plain_search(check_of(), Limits(depth=3)).warnings
    plain_search(check_of(TEXT.replace("a < 20", "a < 2")))
    assert sizes == [4, 4]


FAMILY = """\
protocol Counter
param STEP: int
state
  grid
    a: int = 0
    b: int = 0
action raise_it
  when grid.a * STEP < 600
  grid.a += 1
fault skip
  grid.b += 300
stops when true
invariant Natural
  grid.a >= 0
check plain
  STEP = 1
  faults skip = 0
  expect holds
check faulty like plain
  faults skip = 1
  expect holds
check coarse like faulty
  STEP = 300
  expect holds
"""


def family():
    return loader.load_source(loader.decode("counter.model", FAMILY.encode()))


def test_a_neighbour_starts_with_the_sizes_of_its_check(sizes):
    result = decide(family()["faulty"], CheckOptions())
    assert [neighbour.change.budgets for neighbour in result.neighbours] == [{"skip": 2}]
    assert sizes[0] == 4 and sizes[-2:] == [1024, 1024]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "limits", "first"),
    [("faulty", Limits(), 1024), ("coarse", Limits(), 4), ("faulty", Limits(memory=1 << 30), 4)],
)
def test_a_sibling_with_the_same_parameters_starts_with_them_in_this_command_only(
    name, limits, first, sizes
):
    file = family()
    options = CheckOptions(tries_neighbours=False).with_search(limits=limits)
    decide(file["plain"], options)
    sizes.clear()
    after = decide(file[name], options)
    assert sizes[0] == first
    sizes.clear()
    alone = decide(family()[name], options)
    assert not list(differences(after, alone))
    assert first == 4 or sizes[0] == 4


def test_a_size_above_the_moderate_one_is_not_passed_on():
    check = check_of()
    (bound,) = check.model.inferred
    sizes = RememberedCapacities(evolve(check, likely_sizes={bound: 4**12}), SearchOptions())
    assert sizes.recall().sizes == {bound: MODERATE["range"]}


@pytest.mark.slow
def test_a_cluster_misses_once(sizes: list[int]) -> None:
    for _ in range(2):
        outcome = plain_search(check_of(), cluster=InProcess(2), hand_over=2)
        assert outcome.as_expected and outcome.stats.measured.machines
    assert sizes == [4, 64, 64]


def test_a_checkpoint_has_one_folder_and_resumes_once(
    sizes: list[int],
    tmp_path: Path,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    saved = tmp_path / "saved"
    plain_search(check_of(), Limits(depth=19), checkpoint=saved)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "another machine"))
    logger = logging.getLogger("modelcheck.engines.native.search.checkpoint")
    monkeypatch.setattr(logger, "handlers", [caplog.handler])
    monkeypatch.setattr(logger, "propagate", False)
    caplog.clear()
    with caplog.at_level(logging.INFO, logger.name):
        assert plain_search(check_of(), checkpoint=saved).as_expected
    assert sizes == [4, 64, 64]
    assert caplog.messages == ["resuming from the checkpoint, which has 19 levels"]
    assert sum(each.is_dir() for each in saved.iterdir()) == 1


A = ["range", "grid", "a"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("entry", "first"),
    [
        ([[[A, 16]], True, False], 16),  # too small
        ([[[A, 1024]], False, True], 1024),
        ([[[A, 17]], True, False], 4),
        ([[[A, 16.0]], True, False], 4),
        ([[[A[:2], 16]], True, False], 4),
        ([[], True, False], 4),
        ([[[A, 16], [["other", "", ""], 3]], True, False], 4),
        (None, 4),
    ],
)
def test_a_forged_entry_changes_no_verdict(
    entry: object, first: int, sizes: list[int], tmp_path: Path
) -> None:
    key = RememberedCapacities(check_of(), SearchOptions(checkpoint=tmp_path))._key
    cache.store(tmp_path, key, json.dumps(entry).encode())
    assert plain_search(check_of(), checkpoint=tmp_path).as_expected
    assert sizes[0] == first


LATE = """\
protocol Late
state
  grid
    a: int = 0
    b: int = 0
    log: seq of bool = [true, true]
    time: 0..99 = 0
    {seen}
action wait
  when grid.time < 99
  grid.time += 1
action jump
  when grid.time == 99 and grid.a == 0
  grid.a   := grid.time - {less}
  grid.b   := grid.time - {less}
  grid.log := grid.log ++ grid.log
stops when true
{more}
check c
  expect holds
"""
"""No random run is long enough to see the values of `jump`."""


def text_of_late(less: int, more: str = "") -> str:
    seen = "ghost seen: -8..7 = 0" if "seen" in more else ""
    return LATE.format(less=less, more=more, seen=seen)


def late(less: int = 89, more: str = "") -> Check:
    return check_of(text_of_late(less, more))


def test_a_search_names_all_bounds_that_it_exceeds_without_a_trace(sizes: list[int]) -> None:
    outcome = plain_search(late())
    assert outcome.as_expected and sizes == [4, 16]
    assert (outcome.stats.effort.searches, outcome.stats.effort.compilations) == (2, 2)


def test_the_verdict_cache_keeps_a_search_that_exceeded_bounds(
    sizes: list[int], tmp_path: Path
) -> None:
    with uncached():
        first, second = (plain_search(late(), cache=tmp_path / "verdicts") for _ in range(2))
    assert sizes == [4, 16] and second.stats.cached and second.results == first.results


@pytest.mark.slow
@pytest.mark.parametrize(
    "more",
    [
        "action over\n  when grid.time == 99\n  grid.time += 1",
        "invariant Subsets\n  exists some in subset of 0..grid.a + 2: empty(some)",
        "action see\n  grid.seen := grid.b",
    ],
    ids=["error of the protocol", "rejected with larger bounds", "ghost that may be unread"],
)
def test_an_outcome_does_not_depend_on_a_guess(
    more: str, sizes: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    def generous(_: Check, needed: dict[Inferred, int], *_more: object) -> dict[Inferred, int]:
        return {bound: 16 if bound.kind == "range" else size for bound, size in needed.items()}

    monkeypatch.setattr(guessed_capacities, "_guess", generous)
    outcome = plain_search(late(98, more))
    assert sizes[-1] == 4
    assert not list(differences(outcome, plain_search(late(98, more), engine="reference")))


def test_stats_account_for_all_searches_of_a_command(tmp_path: Path) -> None:
    (tmp_path / "late.model").write_text(text_of_late(88), "utf-8")
    out = run("check", "late.model", "--stats", cwd=tmp_path).out
    total, phases = re.search(r"whole command: (\S+) s, 2 searches and .*\n(.*)", out).groups()
    parts = [float(each.split()[-1]) for each in phases.split(",")]
    assert sum(parts) == pytest.approx(float(total), abs=0.04)


STAGES = """\
protocol Stages
state
  grid
    a: int = 0
    b: int = 0
    inbox: seq of bool = []
    rows: seq of bool = []
    entries: seq of bool = []
    time: 0..{delay} = 0
action wait
  when grid.time < {delay}
  grid.time += 1
action fetch
  when grid.time == {delay} and grid.a < {batch}
  grid.a     += 1
  grid.inbox += true
action parse
  when grid.a == {batch} and not empty(grid.inbox)
  grid.inbox := rest(grid.inbox)
  grid.rows  += first(grid.inbox)
action index
  when len(grid.rows) == {batch} and len(grid.entries) < {batch}
  grid.entries += grid.rows[len(grid.entries) + 1]
action notify
  when len(grid.entries) == {batch} and grid.b < {batch}
  grid.b := min(grid.b + 1, grid.a)
stops when grid.b == {batch}
check c
  expect holds, distinct {states}
"""


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("batch", "delay", "most"),
    [(30, 0, 3), (200, 0, 4), (6, 100, 2), (30, 100, 3), (7, 2000, 3)],
    ids=["late", "long", "after a delay", "late after a delay", "beyond all random runs"],
)
def test_bounds_that_grow_late_need_few_compilations(batch: int, delay: int, most: int) -> None:
    text = STAGES.format(batch=batch, delay=delay, states=delay + 4 * batch + 1)
    outcome = plain_search(check_of(text))
    assert outcome.as_expected
    assert outcome.stats.effort.compilations <= outcome.stats.effort.searches <= most


def test_a_guess_after_a_miss_is_dropped_for_an_error_of_the_protocol() -> None:
    text = STAGES.format(batch=5, delay=70, states=0).replace("stops when", "{}\nstops when")
    check = check_of(text.format("action over\n  when grid.b == 5\n  grid.time += 1"))
    outcome = plain_search(check)
    assert outcome["range"].steps == 91
    assert not list(differences(outcome, plain_search(check, engine="reference")))


def test_a_search_with_larger_bounds_gets_no_new_time(monkeypatch: pytest.MonkeyPatch) -> None:
    left: list[float] = []
    now = [0.0]
    native = search.native

    def noting(*arguments: Any) -> object:
        left.append(arguments[-1].deadline.remaining())
        now[0] += 1000
        return native(*arguments)

    monkeypatch.setattr(search, "native", noting)
    control = Control(Deadline(clock=lambda: now[0]))
    dispatch.search(late(), SearchOptions(limits=Limits(seconds=5000)), control)
    assert left == [5000, 4000]
