"""A search that continues on disk says what the search in memory says, or else why it cannot."""

from __future__ import annotations

import errno
import logging
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import cache
from itertools import count
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import psutil
import pytest
from attrs import evolve

from modelcheck.checking.search import search
from modelcheck.core.model.model import Check, ExpectProperty
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import NeedsAllInMemory, TraceLost
from modelcheck.engines.native import memory
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search import in_memory, on_disk, state_file, trace
from modelcheck.engines.native.search.state_file import StateFile
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.search.tally import LevelTally
from modelcheck.language.loading import loader
from modelcheck.report.checks.summary import remarks
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.support.limits import Limits, StopReason
from tests import command
from tests.fuzz.generate.loading import resolve_files
from tests.loading import load
from tests.markers import nightly_after
from tests.outcomes import differences, written_once
from tests.searching import plain_search, stopped_when
from tests.unit.engines.native.cluster.same import ROOT, check_of

TINY = Tuning(buffer=4, block=4, segment=32, lines=2, capacity=100)
STACK = str(ROOT / "benchmarks/search/models/stack.model")

GRID = """protocol Grid
state
  s
    x: 0..30 = 0
    y: 0..30 = 0
fair action right
  when s.x < 30
  s.x += 1
fair action up
  when s.y < 30
  s.y += 1
action back
  when s.x > 0 and s.y < 5
  s.x -= 1
stops when true
{claims}
check c
  expect holds
"""
STATES = 31 * 31
FAR = "invariant Near\n  s.x + s.y < 50"


@pytest.fixture(autouse=True)
def _code_is_written_once() -> Iterator[None]:
    with written_once():
        yield


@cache
def grid(claims: str = "invariant Inside\n  s.x <= 30") -> Check:
    return loader.load_source(loader.decode("grid.model", GRID.format(claims=claims).encode()))["c"]


def cramped(check: Check, stop_when: Any = None, **how: Any) -> Outcome:
    options = evolve(SearchOptions(tuning=TINY, disk=True), **how)
    return search(check, options, stopped_when(stop_when))


def went_to_disk(outcome: Outcome) -> bool:
    return outcome.stats.measured is not None and outcome.stats.measured.disk is not None


def assert_as_in_memory(check: Check, **how: Any) -> None:
    found = cramped(check, **how)
    assert went_to_disk(found)
    shared = {name: how[name] for name in ("limits", "symmetry", "keep_going") if name in how}
    right = search(check, SearchOptions(**shared))
    pairs = zip(found.results, right.results, strict=True)
    decided = (
        other if isinstance(each.reason, NeedsAllInMemory) else each for each, other in pairs
    )
    assert not list(differences(evolve(found, results=tuple(decided)), right))


def before_each(monkeypatch: pytest.MonkeyPatch, method: str, do: Callable[[Any], None]) -> None:
    """Call `do` with the file before each call of one of its methods."""
    real = getattr(StateFile, method)

    def wrapped(file: StateFile, *arguments: Any) -> Any:
        do(file)
        return real(file, *arguments)

    monkeypatch.setattr(StateFile, method, wrapped)


# --- the same results ---


@pytest.mark.slow
@pytest.mark.parametrize(
    "kind", nightly_after(2, ["violated", "histories", "one word", "two words"])
)
def test_counts_verdicts_and_traces_are_those_in_memory(kind: str) -> None:
    assert_as_in_memory(check_of(kind), threads=2)


@pytest.mark.slow
def test_dictionaries_grow_while_the_search_is_on_disk() -> None:
    check = loader.load(ROOT / "benchmarks/search/models/mutex.model")["c8"]
    tuning = evolve(TINY, capacity=400)
    assert_as_in_memory(check, tuning=tuning, threads=2, limits=Limits(states=5000))


@pytest.mark.slow
@pytest.mark.parametrize("mapped", ["s.x + s.y", "if s.y == 25 then s.x else s.x + s.y"])
def test_a_refinement_is_checked_on_disk(mapped: str) -> None:
    abstract = "protocol Walk\nstate\n  s\n    n: 0..61 = 0\n"
    abstract += "action move(d in {-1, 1})\n  when s.n + d >= 0\n  s.n += d\n"
    text = GRID.format(claims=f"refines Walk with (s.n = {mapped})")
    text = text.replace("state\n", 'import "./walk.model" (Walk)\nstate\n', 1)
    check = resolve_files({"main.model": text, "walk.model": abstract}).check("c")
    assert_as_in_memory(check)
    assert cramped(check)["Walk"].steps == (25 if "if" in mapped else None)


@pytest.mark.slow
@pytest.mark.parametrize("limits", [Limits(), Limits(states=500), Limits(depth=34)])
def test_limits_end_it_at_the_same_level(limits: Limits) -> None:
    assert_as_in_memory(grid(FAR), limits=limits, keep_going=True)


@pytest.mark.slow
def test_states_are_compared_in_full_when_all_hashes_collide() -> None:
    assert_as_in_memory(grid(FAR), tuning=evolve(TINY, same_hash=True, direct=False), threads=3)


def test_every_level_has_the_same_states() -> None:
    with closing(NativeRun(grid(), SearchOptions(tuning=TINY, disk=True))) as run:
        for depth in range(61):
            right = {(x, depth - x) for x in range(31) if 0 <= depth - x <= 30}
            assert sorted(map(run.unpack, run.codes(depth))) == sorted(right)


def test_a_trace_with_too_many_marked_states_is_still_a_shortest_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(trace, "_LEAST_BYTES", 0)
    with closing(NativeRun(grid(FAR), SearchOptions(tuning=TINY, disk=True))) as run:
        run.store.budget = 0
        (result,) = run.property_results()
    assert result is not None and result.trace is not None
    assert [x + y for x, y in result.trace.states] == list(range(51))


@pytest.mark.nightly
def test_a_real_budget_is_kept_and_the_command_says_where_the_file_is(tmp_path: Path) -> None:
    seen = list[Snapshot]()
    check = loader.load(STACK).instance("b21", {"BITS": 19})
    outcome = plain_search(check, Limits(memory=8 << 20), disk=tmp_path, stop_when=seen.append)
    assert (outcome.stats.distinct, outcome.stats.generated) == (2**20 - 1, 2**21 - 3)
    assert outcome.stats.measured is not None and outcome.stats.measured.disk is not None
    assert outcome.stats.measured.disk.bytes == 8 * (2**20 - 1)
    assert max(each.bytes for each in (*seen, outcome.stats.measured)) <= 8 << 20
    how = "-D", "BITS=19", "--memory", "8M", "--stats", "--disk", str(tmp_path)
    ran = command.run("check", STACK, "b21", *how)
    assert f"continues on disk, in a temporary file in `{tmp_path}`" in ran.err
    assert "8.0 MiB on disk, read " in ran.out


# --- what is not decided ---


def test_liveness_and_always_possible_are_undecided() -> None:
    claims = "liveness Ends\n  eventually s.y == 30\nalways possible Top\n  s.y == 30"
    outcome = cramped(grid(f"{claims}\ninvariant Inside\n  s.x <= 30"))
    assert outcome.complete and outcome.stats.distinct == STATES and outcome.as_expected is None
    for name in ("Ends", "Top"):
        assert outcome[name].verdict is Verdict.UNDECIDED
        assert isinstance(outcome[name].reason, NeedsAllInMemory)
    assert reason_text(outcome["Ends"].reason).startswith("it cannot be checked on disk")
    assert outcome.stop_reasons == {StopReason.MEMORY}
    assert "add `without Ends, Top` to the check" in remarks(outcome)[-1]


@pytest.mark.nightly
def test_a_check_that_leaves_liveness_out_passes_on_disk(tmp_path: Path) -> None:
    path = tmp_path / "shelves.model"
    path.write_text(SHELVES)
    ran = command.run("check", str(path), "--memory", "6M", "--disk", str(tmp_path), "-j", "12")
    assert ran.code == 0 and "continues on disk" in ran.err
    assert "1,048,576 states" in ran.out and "Drains left out" in ran.out  # 4 ** 10


def test_a_search_uses_only_the_threads_that_fit_into_its_memory() -> None:
    """The buffers of 64 threads alone would take more than the limit."""
    outcome = search(grid(), SearchOptions(threads=64, limits=Limits(memory=6 << 20)))
    assert outcome and outcome.stats.distinct == STATES
    assert outcome.stats.measured.threads < 64


SHELVES = """\
protocol Shelves
type Shelf = 1..10
state
  each Shelf
    items: 0..3 = 3
fair action sell(s in Shelf)
  when s.items > 0
  s.items -= 1
stops when forall s in Shelf: s.items == 0
liveness Drains
  eventually forall s in Shelf: s.items == 0
check large
  without Drains
  expect holds
"""

ENDS = "liveness Ends\n  eventually always s.y == 0"


def expecting(check: Check, *failing: str) -> Check:
    return evolve(check, expectations=tuple(ExpectProperty(name, "fails") for name in failing))


def test_the_note_names_the_properties_that_will_stay_undecided(
    caplog: pytest.LogCaptureFixture,
) -> None:
    with caplog.at_level(logging.INFO):
        assert went_to_disk(cramped(grid(ENDS)))
    assert "`Ends` cannot be checked on disk, and will stay undecided" in caplog.text


def test_the_note_abbreviates_a_long_list_of_properties() -> None:
    names = tuple(f"L{number}" for number in range(1000))
    assert str(on_disk.Undecidable(names, bool)) == "`L0`, `L1`, `L2` and 997 more"


def test_it_stays_in_memory_if_the_disk_could_decide_nothing(
    caplog: pytest.LogCaptureFixture,
) -> None:
    check = expecting(grid(ENDS), "Ends")
    with caplog.at_level(logging.INFO):
        outcome = cramped(check)
    assert (outcome.as_expected, outcome.stop_reasons) == (None, {StopReason.MEMORY})
    assert not went_to_disk(outcome)
    assert "`Ends` cannot be checked on disk" in caplog.text
    assert not went_to_disk(cramped(grid(ENDS), until=("Ends",)))
    assert cramped(check, keep_going=True).stats.distinct == STATES


def test_it_ends_when_the_disk_has_decided_all_that_it_can() -> None:
    outcome = cramped(expecting(grid(f"{FAR}\n{ENDS}"), "Near", "Ends"))
    assert went_to_disk(outcome) and outcome.stats.distinct < STATES
    assert (outcome["Near"].steps, outcome["Near"].shortest) == (50, True)
    assert (outcome.as_expected, outcome.stop_reasons) == (None, {StopReason.MEMORY})


def test_it_gives_up_rather_than_read_the_file_without_end(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(on_disk, "MOST_READS", 5)
    monkeypatch.setattr(on_disk, "ANY_READS_BYTES", 0)
    outcome = cramped(grid())
    assert (outcome.verdict, outcome.stop_reasons) == ("undecided", {StopReason.MEMORY})
    assert "too many levels, or too little memory" in caplog.text


@pytest.mark.parametrize(
    "text", ["n: 0..500 = 0\naction a(k in 0..500)\n  s.n := k", "n: 0..500 in 0..500"]
)
def test_the_initial_states_and_the_successors_of_a_state_must_fit(text: str) -> None:
    text = f"protocol P\nstate\n  s\n    {text}\nstops when true\ncheck c\n  expect holds\n"
    outcome = cramped(loader.load_source(loader.decode("p.model", text.encode()))["c"])
    assert (outcome.verdict, outcome.stop_reasons) == ("undecided", {StopReason.MEMORY})


@pytest.mark.slow
def test_an_interruption_anywhere_leaves_true_counts_and_traces(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1)
    check = grid("invariant Near\n  s.x + s.y < 14\nstep Low\n  s.y' < 13")
    for reports in range(1, 60, 3):
        left = iter(range(reports))

        def is_enough(so_far: Snapshot, left: Iterator[int] = left) -> bool:
            return so_far.distinct > 90 and next(left, None) is None

        outcome = cramped(check, is_enough, keep_going=True)
        assert stop_texts(outcome.limits) == ("an interruption",)
        depth = outcome.stats.depth
        assert depth * (depth - 1) // 2 < outcome.stats.distinct <= depth * (depth + 1) // 2
        for name, steps in (("Near", 14), ("Low", 13)):
            result = outcome[name]
            if result.verdict is not Verdict.UNDECIDED:
                assert result.trace is not None and len(result.trace.steps) == steps
    assert outcome["Near"].verdict is Verdict.FAILS


# --- failures of the disk ---


@pytest.mark.parametrize("states", [0, 50, 500])
def test_a_full_disk_is_undecided(states: int, monkeypatch: pytest.MonkeyPatch) -> None:
    def fill(file: StateFile) -> None:
        if file.count >= states:
            monkeypatch.setattr(state_file, "usable_bytes", lambda _: 0)

    before_each(monkeypatch, "append", fill)
    outcome = cramped(grid())
    assert outcome.verdict == "undecided" and stop_texts(outcome.limits)[1] == "a full disk"
    assert 90 < outcome.stats.distinct < STATES


def flip_a_bit(file: Any) -> None:
    (byte,) = os.pread(file._file.fileno(), 1, 83)
    os.pwrite(file._file.fileno(), bytes([byte ^ 4]), 83)


def exchange_two_states(file: Any) -> None:
    both = os.pread(file._file.fileno(), 16, 80)
    os.pwrite(file._file.fileno(), both[8:] + both[:8], 80)


def fail_to_read(file: Any) -> None:
    def fail(_: object) -> None:
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    file._file = SimpleNamespace(seek=fail, close=file._file.close)


@pytest.mark.parametrize(
    ("damage", "text"),
    [
        (flip_a_bit, "a damaged file of states"),
        (exchange_two_states, "a damaged file of states"),
        (lambda file: file._file.truncate(file.bytes - 1), "a damaged file of states"),
        (fail_to_read, "a disk error"),
    ],
)
def test_a_damaged_file_is_undecided(
    damage: Callable[[Any], None], text: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    once = [damage]
    before_each(monkeypatch, "batches", lambda f: f.count > 500 and once and once.pop()(f))
    outcome = cramped(grid(), threads=2)
    assert outcome.verdict == "undecided" and stop_texts(outcome.limits)[1] == text
    assert outcome["Inside"].verdict is Verdict.UNDECIDED and outcome.stats.distinct < STATES


def test_a_file_that_fails_while_the_last_level_is_saved_is_undecided(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """The last level has only states outside the constraint, so nothing is left to expand."""
    check = grid("constraint s.x + s.y < 60\ninvariant Inside\n  s.x <= 30")
    before_each(monkeypatch, "batches", lambda f: f.count == STATES and fail_to_read(f))
    outcome = cramped(check, checkpoint=tmp_path, threads=1)
    assert outcome.stats.distinct == STATES - 1 and stop_texts(outcome.limits)[1] == "a disk error"
    assert not outcome.complete and outcome["Inside"].verdict is Verdict.UNDECIDED


def test_damage_after_the_search_costs_only_the_trace_and_is_not_cached(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    real = NativeRun.property_results
    monkeypatch.setattr(
        NativeRun, "property_results", lambda r: flip_a_bit(r.explored.file) or real(r)
    )
    result = cramped(grid(FAR), cache=tmp_path)["Near"]
    assert (result.verdict, result.steps, result.reason) == (Verdict.FAILS, 50, TraceLost())
    assert not list(tmp_path.iterdir())


def test_a_folder_that_does_not_exist(tmp_path: Path) -> None:
    assert stop_texts(cramped(grid(), disk=tmp_path / "no").limits)[1] == "a disk error"
    ran = command.run("check", STACK, "b21", "--disk", str(tmp_path / "no"))
    assert ran.code == 2 and "does not exist" in ran.err


# --- where the file is ---


def test_the_default_is_never_a_file_system_in_memory(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    folders = [tmp_path / name for name in ("tmp", "zram", "tmp-disk")]
    kinds = [
        ("/", "ext4", "/dev/sda"),
        (folders[0], "tmpfs", ""),
        (folders[1], "xfs", "/dev/zram0"),
    ]
    mounts = [SimpleNamespace(mountpoint=str(m), fstype=t, device=d) for m, t, d in kinds]
    monkeypatch.setattr(psutil, "disk_partitions", lambda all: mounts)
    monkeypatch.setattr(state_file, "_usual_folders", lambda: folders)
    for each in folders:
        each.mkdir()
    assert state_file.default_folder(1) == folders[2]
    assert state_file.default_folder(1 << 62) is None
    folders.pop()
    outcome = cramped(grid())
    assert (outcome.stop_reasons, went_to_disk(outcome)) == ({StopReason.MEMORY}, False)
    assert "`--disk` chooses a directory" in caplog.text
    assert memory.is_in_memory(folders[0]) and cramped(grid(), disk=folders[0]).as_expected


@pytest.mark.parametrize(
    ("space", "chosen"),
    [((100, 900, 0), 0), ((20, 100, 900), 1), ((20, 90, 30), 1), ((9, 9, 10), 2)],
)
def test_the_default_has_room_to_grow_or_else_the_most_space(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, space: tuple[int, ...], chosen: int
) -> None:
    folders = [tmp_path / name for name in "abc"]
    for each in folders:
        each.mkdir()
    monkeypatch.setattr(state_file, "_usual_folders", lambda: folders)
    monkeypatch.setattr(state_file, "is_in_memory", lambda _: False)
    monkeypatch.setattr(state_file, "usable_bytes", lambda each: space[folders.index(each)])
    assert state_file.default_folder(10) == folders[chosen]


@pytest.mark.parametrize("has_cache", [True, False])
def test_the_cache_is_the_default_if_no_other_folder_is_on_a_disk(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, has_cache: bool
) -> None:
    folder = tmp_path if has_cache else None
    monkeypatch.setattr(state_file, "user_folder", lambda: folder)
    monkeypatch.setattr(state_file, "is_in_memory", lambda each: each != tmp_path)
    monkeypatch.setattr(state_file, "usable_bytes", lambda _: 100)
    assert state_file.default_folder(1) == folder


@pytest.mark.parametrize(("total", "spared"), [(20, 1), (4000, 10)])
def test_part_of_the_disk_stays_free(
    total: int, spared: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: (total << 30, 0, 15 << 30))
    assert state_file.usable_bytes(Path(tempfile.gettempdir())) == (15 - spared) << 30


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_the_file_is_gone_when_the_check_ends(tmp_path: Path) -> None:
    def is_open() -> bool:
        links = (os.path.realpath(each) for each in Path("/proc/self/fd").iterdir())
        return any(each.startswith(str(tmp_path)) for each in links)

    with closing(NativeRun(grid(), SearchOptions(tuning=TINY, disk=tmp_path))):
        assert is_open()
    assert not is_open() and not list(tmp_path.iterdir())


@pytest.mark.nightly
def test_a_killed_search_leaves_no_file(tmp_path: Path) -> None:
    how = "--memory", "8M", "--disk", str(tmp_path)
    words = [sys.executable, "-m", "modelcheck", "check", STACK, "b28", *how]
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr is not None
        is_on_disk = any("continues on disk" in line for line in process.stderr)
        process.kill()
    assert is_on_disk and not list(tmp_path.iterdir())


# --- checkpoints ---


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("large", [1, 1 << 12])
@pytest.mark.parametrize(("first", "second"), [(100, 100), (100, 10**6), (10**6, 100)])
def test_a_checkpoint_resumes_on_disk_or_in_memory(
    first: int, second: int, large: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The step that violates `Low` is seen in the level that fills the memory, before it does."""
    monkeypatch.setattr(in_memory, "_LARGE_LEVEL", large)
    check = grid(f"{FAR}\nstep Low\n  s.x' < 13 or s.y > 0\nstep High\n  s.y' < 13 or s.x > 0")
    how = {"checkpoint": tmp_path, "keep_going": True, "threads": 2}
    cramped(check, tuning=evolve(TINY, capacity=first), limits=Limits(depth=41), **how)
    expanded = list[int]()
    begin_level = LevelTally.begin_level
    monkeypatch.setattr(
        LevelTally, "begin_level", lambda tally: expanded.append(tally.levels) or begin_level(tally)
    )
    found = cramped(check, tuning=evolve(TINY, capacity=second), **how)
    assert (expanded[:2], went_to_disk(found)) == ([0, 41], second == 100)
    assert not list(differences(found, plain_search(check, keep_going=True)))


@pytest.mark.slow
def test_a_dictionary_that_cannot_grow_beside_the_candidates_grows_without_them(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    ensure_capacity = Store.ensure_capacity
    refusals = count()

    def without_room(store: Store, pool: Any) -> None:
        if store.has_full_dictionary:
            assert next(refusals) < 100, "the search makes no progress"
            raise OutOfMemory("no room for a dictionary")
        ensure_capacity(store, pool)

    monkeypatch.setattr(Store, "ensure_capacity", without_room)
    # States of this width are compressed.
    text = GRID.format(claims="").replace("  s\n", "  s\n    wide: map 1..8 to Bits = {}\n")
    text += "type Bits = set of 1..64\n"
    found = cramped(load(text)["c"], tuning=evolve(TINY, capacity=10**4), threads=1)
    assert went_to_disk(found) and found.stats.distinct == STATES
