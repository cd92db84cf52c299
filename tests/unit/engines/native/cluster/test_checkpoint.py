"""A search that goes on from a checkpoint says what a straight one does, however it had ended."""

from __future__ import annotations

import errno
import json
import logging
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import patch

import pytest

from modelcheck.engines.native.search import checkpoint, in_memory, packets
from modelcheck.engines.native.search.breadth_first import BreadthFirstSearch
from modelcheck.engines.native.search.in_memory import MemoryLevelStore
from modelcheck.language.loading import loader
from modelcheck.report.reasons import stop_texts
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits, Stop, StopReason
from modelcheck.support.source import Source
from tests import corpus
from tests.command import Ran, run
from tests.markers import nightly_if, release_after
from tests.outcomes import written_once
from tests.samples import Sample
from tests.searching import plain_search

from .same import KINDS, ROOT, check_of, said, timeless


@pytest.fixture
def small(monkeypatch: pytest.MonkeyPatch) -> None:
    """Small models have records of both kinds, and several packets in each."""
    monkeypatch.setattr(in_memory, "_LARGE_LEVEL", 40)
    monkeypatch.setattr(packets, "PACKET_WORDS", 100)


@pytest.fixture
def expansions(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The depth of the last level, each time that a search with a checkpoint steps states."""
    depths = list[int]()

    def noting(expand: Any) -> Any:
        def noted(memory: MemoryLevelStore, *arguments: Any) -> Any:
            depths.extend([memory.tally.levels - 1] * bool(memory.saved.checkpoint))
            return expand(memory, *arguments)

        return noted

    for name in ("_expand_alone", "_expand_together"):
        monkeypatch.setattr(MemoryLevelStore, name, noting(getattr(MemoryLevelStore, name)))
    return depths


def files(folder: Path) -> list[Path]:
    return sorted(folder.glob("*/*"))


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.usefixtures("small")
@pytest.mark.parametrize("symmetry", nightly_if(lambda is_on: not is_on, [True, False]))
@pytest.mark.parametrize("kind", nightly_if(lambda kind: kind == "compressed", KINDS))
@written_once()
def test_a_search_in_instalments_equals_a_straight_one(
    kind: str, symmetry: bool, tmp_path: Path, expansions: list[int]
) -> None:
    check = check_of(kind)
    straight = said(plain_search(check, symmetry=symmetry))
    for threads, depth in enumerate((3, 6), 1):
        plain_search(
            check, Limits(depth=depth), symmetry=symmetry, threads=threads, checkpoint=tmp_path
        )
    expansions.clear()
    assert said(plain_search(check, symmetry=symmetry, threads=3, checkpoint=tmp_path)) == straight
    assert min(expansions) == 5
    expansions.clear()
    assert said(plain_search(check, symmetry=symmetry, threads=1, checkpoint=tmp_path)) == straight
    assert not expansions


@pytest.mark.nightly
@pytest.mark.usefixtures("small")
@pytest.mark.parametrize("symmetry", [True, False])
@written_once()
def test_limits_end_a_resumed_search_where_they_end_another(symmetry: bool, tmp_path: Path) -> None:
    check = check_of("violated")
    plain_search(check, keep_going=True, symmetry=symmetry, checkpoint=tmp_path)
    before = [each.read_bytes() for each in files(tmp_path)]
    counts = {plain_search(check, Limits(depth=depth)).stats.distinct for depth in range(1, 9)}
    ends = [Limits(states=count + more) for count in counts for more in (0, 1)]
    for limits in (Limits(), *ends, *(Limits(depth=depth) for depth in range(1, 15))):
        resumed = plain_search(check, limits, symmetry=symmetry, checkpoint=tmp_path)
        assert said(resumed) == said(plain_search(check, limits, symmetry=symmetry)), limits
    assert [each.read_bytes() for each in files(tmp_path)] == before


@pytest.mark.nightly
@pytest.mark.usefixtures("small")
@pytest.mark.parametrize("kind", ["violated", "histories"])
@written_once()
def test_damage_anywhere_costs_time_and_nothing_else(kind: str, tmp_path: Path) -> None:
    check, whole, random = check_of(kind), tmp_path / "whole", Random(0)
    straight = said(plain_search(check, symmetry=False, checkpoint=whole))
    sizes = {each.name.partition("-")[0]: each.stat().st_size for each in files(whole)}
    for number in range(18 if kind == "violated" else 6):
        copy = shutil.copytree(whole, tmp_path / str(number))
        path = files(copy)[number % 2]
        data = bytearray(path.read_bytes())
        at = random.randrange(len(data))
        if number % 3 == 0:
            path.write_bytes(data[:at])
        elif number % 3 == 1:
            data[at] ^= 1 << random.randrange(8)
            path.write_bytes(data)
        else:
            path.unlink()
        assert said(plain_search(check, symmetry=False, checkpoint=copy)) == straight, number
        kept = sum(each.stat().st_size for each in files(copy) if each.name != checkpoint.INDEX)
        assert 0.8 < kept / sizes["states"] < 1.2  # it is whole again, and nothing is left over


def test_an_error_that_may_pass_deletes_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plain_search(check_of("one word"), checkpoint=tmp_path)
    before, real = [each.read_bytes() for each in files(tmp_path)], Path.open

    def stale(path: Path, *how: Any, **more: Any) -> Any:
        if path.name.startswith("states-"):
            raise OSError(errno.EIO, "Input/output error")
        return real(path, *how, **more)

    with monkeypatch.context() as patched, pytest.raises(SpecError, match="input/output error"):
        patched.setattr(Path, "open", stale)
        plain_search(check_of("one word"), checkpoint=tmp_path)
    assert [each.read_bytes() for each in files(tmp_path)] == before


@pytest.mark.slow
@pytest.mark.usefixtures("small")
@pytest.mark.parametrize("room", [0, 150, 3000])
def test_a_full_disk_is_a_warning_and_what_was_written_stays(
    room: int, tmp_path: Path, expansions: list[int], caplog: pytest.LogCaptureFixture
) -> None:
    resource = pytest.importorskip("resource")
    check = check_of("one word")
    straight = said(plain_search(check, symmetry=False))
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (room, limits[1]))
    try:
        outcome = plain_search(check, symmetry=False, checkpoint=tmp_path)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert said(outcome) == straight
    (warning,) = (each.message for each in caplog.records if each.levelno == logging.WARNING)
    assert os.strerror(errno.EFBIG).lower() in warning
    expansions.clear()
    assert said(plain_search(check, symmetry=False, checkpoint=tmp_path)) == straight
    assert f"stays at {expansions[0] + 1} levels" in warning and (expansions[0] > 0 or room < 200)


def test_no_memory_for_packets_is_a_warning_too(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(packets, "PACKET_WORDS", 1 << 55)
    assert plain_search(check_of("one word"), checkpoint=tmp_path).as_expected
    assert "out of memory; the search continues" in caplog.text


@pytest.mark.nightly
def test_what_outgrows_the_memory_goes_on_with_more(tmp_path: Path, expansions: list[int]) -> None:
    check = loader.load(ROOT / "benchmarks/search/models/twophase.model")["n8"]
    for memory in (16, 12):  # the second has no room for what the first has written
        limits = Limits(memory=memory << 20)
        cut = plain_search(check, limits, symmetry=False, checkpoint=tmp_path, disk=False)
        assert (cut.verdict, stop_texts(cut.limits)) == ("undecided", (f"memory: {memory}M",))
    reached = expansions[-1]
    expansions.clear()
    assert plain_search(check, symmetry=False, checkpoint=tmp_path).as_expected
    assert expansions[0] == reached > 8


def test_small_levels_are_kept_when_time_is_up(tmp_path: Path, expansions: list[int]) -> None:
    """The search looks at the clock whenever its table grows, so amid many small levels."""

    def ending(search: BreadthFirstSearch) -> Stop | None:
        inserted = search._memory.searcher.store.inserted
        return Stop(StopReason.SECONDS, 1) if inserted > 5_000 else None

    check = loader.load(ROOT / "benchmarks/search/models/window.model")["l50000"]
    with patch.object(BreadthFirstSearch, "_ending", ending):
        cut = plain_search(check, checkpoint=tmp_path)
    assert cut.stats.depth > 100 and cut.stats.distinct < in_memory._STATES_PER_RECORD / 2
    expansions.clear()
    limits = Limits(depth=cut.stats.depth + 11)
    assert said(plain_search(check, limits, checkpoint=tmp_path)) == said(
        plain_search(check, limits)
    )
    assert not cut.complete and expansions[0] >= cut.stats.depth - 2


REGISTER = """
protocol P
sort Client
object Cell
  state
    value: 0..1 = 0
  operation put()
    value := 1
  operation get(): 0..1
    returns value
state
  store
    value: 0..1 = 0
action put(c in Client)
  call cell.put() by c
  store.value := 1
  return by c
action get(c in Client)
  call cell.get() by c
  return store.value by c
linearizable cell: Cell
stops when true
check small
  Client = 2
  expect holds
"""


def test_only_the_same_model_goes_on(tmp_path: Path) -> None:
    """What an object does is in no machine code."""

    def verdict(text: str) -> str:
        check = loader.load_source(Source("p.model", text))["small"]
        return plain_search(check, checkpoint=tmp_path).verdict

    assert verdict(REGISTER) == verdict(f"## A comment.{REGISTER}") == "holds"
    assert len(list(tmp_path.iterdir())) == 1
    assert verdict(REGISTER.replace("    value := 1", "    value := 0")) == "violated"


def test_callers_keep_their_order_and_the_outcome_its_check(tmp_path: Path) -> None:
    """The first caller in the file is in an action for which no code is written."""
    early = "action never(b in Other)\n  when false\n  call cell.get() by b\naction put("
    text = REGISTER.replace("action put(", early).replace(
        "sort Client", "sort Client\ntype Other = 5..5"
    )
    text = text.replace("get(c in Client)", "get(c in Other)").replace("store.value by", "0 by")
    straight, check = (loader.load_source(Source("p.model", text))["small"] for _ in range(2))
    how: dict[str, Any] = {"checkpoint": tmp_path / "saved", "cache": tmp_path / "cache"}
    outcome = plain_search(check, **how)
    assert outcome.verdict == "violated" and said(outcome) == said(plain_search(straight))
    assert plain_search(check, **how).stats.cached


@pytest.mark.skipif(sys.platform == "win32", reason="there is no lock")
def test_a_folder_has_one_user(tmp_path: Path) -> None:
    plain_search(check_of("one word"), checkpoint=tmp_path)
    other = checkpoint.Checkpoint(next(tmp_path.iterdir()))
    with pytest.raises(SpecError, match="another process is using"):
        plain_search(check_of("one word"), checkpoint=tmp_path)
    other.close()
    assert plain_search(check_of("one word"), checkpoint=tmp_path).as_expected


@pytest.mark.nightly
@pytest.mark.slow
def test_the_command_line_says_what_the_checkpoint_does(tmp_path: Path) -> None:
    def checked(*more: str, folder: Path = tmp_path) -> Ran:
        call = ["check", corpus.TWO_PHASE, "correct", "--checkpoint", str(folder), *more]
        return run(*call)

    cut = checked("--depth", "5")
    assert cut.code == 3 and "the checkpoint has 5 levels" in cut.err
    resumed = checked()
    assert resumed.code == 0 and "resuming from the checkpoint" in resumed.err
    refused = checked(folder=files(tmp_path)[0] / "below a file")
    assert refused.code == 2 and "error[no-checkpoint]" in refused.out
    assert "requires the native engine" in checked("--engine", "reference").err


@pytest.mark.nightly
@pytest.mark.parametrize(
    "call",
    [
        "benchmarks/search/models/twophase.model n7_bug --keep-going",
        "benchmarks/search/models/fenced_fair.model three -D WRITES=1 -D LOG=2",
    ],
)
@pytest.mark.parametrize("kills", release_after(1, [2, 50]))
def test_kills_at_random_moments_change_nothing(
    call: str, kills: int, tmp_path: Path, sample: Sample
) -> None:
    """The moments lie between the opening of the checkpoint and the end of the process."""
    command = [sys.executable, "-m", "modelcheck", "check", *call.split(), "--format", "json"]
    command += ["--symmetry", "off"]
    folder, random = tmp_path / "saved", Random(kills)
    kills = len(sample(range(kills), 6))

    def start(*more: str) -> subprocess.Popen[bytes]:
        pipes: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        return subprocess.Popen([*command, *more], cwd=ROOT, **pipes)

    def result(process: subprocess.Popen[bytes]) -> tuple[dict[str, Any], int]:
        (check,) = json.loads(process.communicate()[0])["files"][0]["checks"]
        return timeless(check), process.returncode

    def begin() -> subprocess.Popen[bytes]:
        shutil.rmtree(folder, ignore_errors=True)
        process = start("--checkpoint", str(folder))
        while not folder.exists() and process.poll() is None:
            time.sleep(0.002)
        return process

    straight, process, began = result(start()), begin(), time.monotonic()
    assert result(process) == straight
    seconds = time.monotonic() - began
    while kills:
        with begin() as process:
            time.sleep(random.uniform(0, seconds))
            process.kill()
        if process.returncode == straight[1]:  # it was quicker this time
            seconds *= 0.95
            continue
        kills -= 1
        assert result(start("--checkpoint", str(folder))) == straight
