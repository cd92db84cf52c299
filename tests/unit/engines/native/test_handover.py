"""A compiler that is handed over finishes for the next run, within limits and without streams."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import psutil
import pytest

from modelcheck.engines.native import budget, engine, handover
from modelcheck.engines.native.budget import Budget
from modelcheck.engines.native.search import searcher
from modelcheck.engines.native.search.prepare import prepare
from modelcheck.language.loading import loader
from modelcheck.support import cache
from modelcheck.support.limits import Limits
from tests.searching import plain_search

pytestmark = pytest.mark.skipif(os.name == "nt", reason="there is no handover on Windows")

TEXT = """\
protocol P
state
  s
    x: 0..9 = 0
action a
  s.x := (s.x + 1) mod 9
check c
  expect holds
"""

# The compiler is a script that waits at a gate, so it is certain to outlast its parent.
COMPILER = """\
#!/bin/sh
echo $$ > {0}/started
read line < {0}/gate
exec {1} "$@"
"""
SEARCH = f"""
import math, sys
from modelcheck.language.loading import loader
from modelcheck.engines.native.search.prepare import prepare
from modelcheck.engines.native.tier_up import stop_optimising
model = loader.load_source(loader.decode("p.model", {TEXT!r}.encode()))["c"].model
sys.executable = sys.argv[1] + "/compiler"
program = prepare(model).program
program.spent = math.inf
program.advance(1 << 30)
with open(sys.argv[1] + "/started") as started:
    print(started.read())
stop_optimising(keep=sys.argv[2] == "True")
"""


@pytest.fixture(autouse=True)
def folder(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    found = cache.user_folder()
    assert found is not None
    return found


def _has_ended(pid: int) -> bool:
    try:
        return psutil.Process(pid).status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@pytest.mark.nightly
@pytest.mark.parametrize(("keep", "setting"), [(True, "on"), (False, "on"), (True, "off")])
def test_the_next_search_starts_with_optimised_code(
    keep: bool, setting: str, tmp_path: Path
) -> None:
    (tmp_path / "compiler").write_text(COMPILER.format(tmp_path, sys.executable), "utf-8")
    (tmp_path / "compiler").chmod(0o755)
    for name in ("started", "gate"):
        os.mkfifo(tmp_path / name)
    # This returns only when nobody has the pipes of the command open any more.
    done = subprocess.run(
        [sys.executable, "-c", SEARCH, str(tmp_path), str(keep)],
        env=os.environ | {"MODELCHECK_BACKGROUND_COMPILE": setting, "PYTHONWARNINGS": "error"},
        capture_output=True,
        timeout=300,
        check=True,
    )
    pid, is_kept = int(done.stdout), keep and setting == "on"
    try:
        assert _has_ended(pid) != is_kept and not done.stderr
        if is_kept:
            (tmp_path / "gate").write_text("go\n", "utf-8")
            while not _has_ended(pid):
                time.sleep(0.05)  # it is not our child, so there is nothing to block on
    finally:
        if not _has_ended(pid):
            os.kill(pid, 9)
    model = loader.load_source(loader.decode("p.model", TEXT.encode()))["c"].model
    code = prepare(model).program
    assert (code.native is not code.first) == is_kept


def test_only_an_interrupted_search_cancels_its_compiler(monkeypatch: pytest.MonkeyPatch) -> None:
    kept = list[bool]()
    for module in (engine, searcher):
        monkeypatch.setattr(module, "stop_optimising", lambda keep: kept.append(keep))
    check = loader.load_source(loader.decode("p.model", TEXT.encode()))["c"]
    plain_search(check)
    plain_search(check, Limits(depth=1))

    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(
        "modelcheck.engines.native.search.breadth_first.BreadthFirstSearch._advance", interrupt
    )
    with pytest.raises(KeyboardInterrupt):
        plain_search(check)
    assert kept == [True, True, False]


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> Iterator[SimpleNamespace]:
    """Let `supervise` run in this process, with a clock that counts its pauses as seconds."""
    fake = SimpleNamespace(now=0, priority=None, process_time=lambda: 0, each=lambda: None)
    fake.monotonic = lambda: fake.now

    def sleep(_: float) -> None:
        fake.now += 1
        assert fake.now <= handover.MOST_SECONDS
        fake.each()

    fake.sleep = sleep
    opened, real_open = set[int](), os.open
    system = SimpleNamespace(**vars(os))
    system.chdir = lambda _: None
    system.setpriority = lambda *arguments: setattr(fake, "priority", arguments[-1])
    system.open = lambda *how: (opened.add(slot := real_open(*how)), slot)[1]
    system.close = lambda slot: (opened.remove(slot), os.close(slot))
    monkeypatch.setattr(handover, "time", fake)
    monkeypatch.setattr(handover, "os", system)
    yield fake
    for slot in opened:
        os.close(slot)


@pytest.mark.parametrize("limit", ["seconds", "processor", "memory", "folder"])
def test_an_unattended_compiler_ends_at_each_limit(
    limit: str, clock: SimpleNamespace, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    growth = handover.MOST_BYTES // 4 if limit == "memory" else 0
    monkeypatch.setattr(budget, "_resident", lambda: clock.now * growth)
    if limit == "processor":
        clock.process_time = lambda: clock.now
    elif limit == "folder":
        clock.each = lambda: shutil.rmtree(folder)
    handover.supervise(Mock(is_held=True, is_awaited=lambda: False), Budget(memory=1 << 40))
    ends = {"seconds": handover.MOST_SECONDS, "processor": handover.MOST_CPU_SECONDS}
    assert (clock.now, clock.priority) == ((ends | {"memory": 5, "folder": 1})[limit], 19)


@pytest.mark.parametrize("is_starved", [False, True])
def test_an_awaited_compiler_gives_way_only_if_it_gets_no_processor(
    is_starved: bool, clock: SimpleNamespace
) -> None:
    clock.process_time = lambda: 0 if is_starved else clock.now
    handover.supervise(Mock(is_held=True, is_awaited=lambda: True), Mock(memory=0))
    assert clock.now == (handover.MOST_STARVED_SECONDS if is_starved else handover.MOST_CPU_SECONDS)


def test_a_compiler_that_only_waits_for_another_ends_with_its_search(
    clock: SimpleNamespace,
) -> None:
    handover.supervise(Mock(is_held=False), Budget())
    assert clock.now == 0


@pytest.mark.usefixtures("clock")
def test_two_compilers_run_unattended(folder: Path) -> None:
    assert [handover._take_slot(folder) for _ in range(3)] == [True, True, False]
