"""What the machine leaves free, and the bookkeeping of levels."""

from __future__ import annotations

import ctypes
import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from modelcheck.engines.native import control_groups
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.memory import Region, available_memory
from modelcheck.engines.native.search.levels import Levels
from modelcheck.language.loading import loader
from modelcheck.report.reasons import stop_texts
from modelcheck.support.limits import Limits, Stop, StopReason
from tests import corpus
from tests.searching import plain_search

from .models import depth_of

MIB = 1 << 20


def groups(root: Path, monkeypatch: pytest.MonkeyPatch, own: str, files: dict[str, str]) -> None:
    """Make the control groups those of these files."""
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, "utf-8")
    (root / "own").write_text(own, "utf-8")
    monkeypatch.setattr(control_groups, "_GROUPS", root)
    monkeypatch.setattr(control_groups, "_OWN_GROUPS", root / "own")


def test_a_control_group_and_those_around_it_limit_memory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = {
        "outer/memory.max": f"{100 * MIB}\n",
        "outer/memory.current": f"{60 * MIB}\n",
        "outer/memory.stat": f"anon 1\ninactive_file {5 * MIB}\n",
        "outer/inner/memory.max": "max\n",
        "outer/inner/memory.current": f"{50 * MIB}\n",
    }
    groups(tmp_path, monkeypatch, "0::/outer/inner\n", files)
    assert available_memory() == 45 * MIB


def test_the_first_version_of_control_groups_is_known_too(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = {
        "memory/job/memory.limit_in_bytes": f"{30 * MIB}",
        "memory/job/memory.usage_in_bytes": f"{10 * MIB}",
    }
    groups(tmp_path, monkeypatch, "5:cpu:/\n4:memory,hugetlb:/job\n", files)
    assert available_memory() == 20 * MIB


V1 = "cpu,cpuacct/cpu.cfs_"


@pytest.mark.parametrize(
    ("own", "files", "processors"),
    [
        ("0::/", {"cpu.max": "200000 100000\n"}, 2),
        ("0::/", {"cpu.max": "150000 100000\n"}, 2),
        ("0::/", {"cpu.max": "1000 100000\n"}, 1),
        ("0::/", {"cpu.max": "9900000 100000\n"}, 16),
        ("0::/", {"cpu.max": "max 100000\n"}, 16),
        ("0::/", {"cpu.max": "5 0\n"}, 16),
        ("0::/pod/job", {"pod/cpu.max": "3000 1000", "pod/job/cpu.max": "8000 1000"}, 3),
        ("4:cpu,cpuacct:/docker/1f", {f"{V1}quota_us": "400\n", f"{V1}period_us": "100\n"}, 4),
        ("4:cpu,cpuacct:/", {f"{V1}quota_us": "-1\n", f"{V1}period_us": "100\n"}, 16),
        ("4:cpu:/a", {"cpu/a/cpu.cfs_quota_us": "50", "cpu/a/cpu.cfs_period_us": "10"}, 5),
        ("", {}, 16),
    ],
)
def test_a_control_group_limits_the_default_number_of_threads(
    own: str,
    files: dict[str, str],
    processors: int,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    groups(tmp_path, monkeypatch, own, files)
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(16), raising=False)
    assert control_groups.processors() == processors


@pytest.mark.parametrize("own", ["", "nonsense", "0::/gone\n", "0::/\n"])
def test_without_such_files_the_machine_is_the_limit(
    own: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    groups(tmp_path, monkeypatch, own, {"memory.max": "max", "memory.current": "unclear"})
    assert available_memory() > MIB


@pytest.mark.skipif(sys.platform == "win32", reason="no such limits")
def test_a_limit_of_the_address_space_counts() -> None:
    script = (
        "import psutil, resource\n"
        "from modelcheck.engines.native.memory import available_memory\n"
        "now = psutil.Process().memory_info().vms\n"
        f"resource.setrlimit(resource.RLIMIT_AS, (now + {200 * MIB},) * 2)\n"
        "print(available_memory())\n"
    )
    run = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=True)
    assert 150 * MIB < int(run.stdout) <= 200 * MIB


def test_memory_that_nobody_has_is_refused() -> None:
    with pytest.raises(OutOfMemory):
        Region.of(1 << 62)
    region = Region.of(100)
    assert not any(ctypes.string_at(region.address, 100))


def test_a_limit_of_memory_is_written_as_people_do() -> None:
    assert stop_texts([Stop(StopReason.MEMORY, 50 * MIB)]) == ("memory: 50M",)
    assert stop_texts([Stop(StopReason.MEMORY, 8 << 30)]) == ("memory: 8G",)
    assert stop_texts([Stop(StopReason.MEMORY, 1536 * MIB)]) == ("memory: 1.5G",)
    assert stop_texts([Stop(StopReason.MEMORY, 100)]) == ("memory: 100",)


@pytest.mark.slow
@given(
    st.lists(
        st.lists(st.tuples(st.integers(1, 9), st.integers(0, 3)), max_size=4),
        min_size=1,
        max_size=6,
    )
)
def test_levels_give_back_the_pieces_they_were_made_of(
    levels: list[list[tuple[int, int]]],
) -> None:
    # Each level is a list of pieces: how long, and how many indices are left out before.
    made, known, index, count = [], Levels(), 0, 0
    for pieces in levels:
        states: list[int] = []
        for length, gap in pieces:
            index += gap
            known.add_piece(count, index)
            states += range(index, index + length)
            index, count = index + length, count + length
        known.end(count)
        made.append(states)
    assert len(known) == len(made)
    for depth, states in enumerate(made):
        listed = [i for first, end in known.ranges(depth) for i in range(first, end)]
        assert listed == states
        assert known.size(depth) == len(states)
        assert all(depth_of(known, i) == depth for i in states)


def test_no_room_for_a_trace_is_a_memory_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.native.search.marks._CHUNK_WORDS", 1 << 55)
    with pytest.raises(MemoryError):
        plain_search(loader.load(corpus.FENCED_LEADER)["read_before_fence"])


@pytest.mark.nightly
@pytest.mark.slow
def test_the_bytes_of_a_search_do_not_depend_on_its_budget() -> None:
    check = loader.load(corpus.FENCED_LEADER)["fenced"]
    small, large = (plain_search(check, Limits(memory=n << 30)).stats.measured for n in (1, 8))
    assert small.bytes == large.bytes
