"""Runs checks with the kernel compiled as plain C, for a sanitizer or a debugger.

    gdb --args python -m tests.unit.engines.native.kernel.driver --cflags=-O0 FILE

Each model becomes a shared library with the kernel's source. Every array comes from `malloc` with
its exact size, so that AddressSanitizer sees where it ends. Blocks and tables are small, so that
small models grow them, and threads meet.
"""

from __future__ import annotations

import argparse
import ctypes
import os
import subprocess
import sys
import tempfile
import weakref
from functools import cache, partial
from itertools import count
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import llvmlite.binding as llvm

from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns
from modelcheck.checking.search import search
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.model.model import Liveness
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.engines.native import jit, memory
from modelcheck.engines.native.compiler import _initialize
from modelcheck.engines.native.kernel.abi import FOLDER
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.language.loading import loader
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits
from tests.covering_alone import covering_search, differences, whole_search
from tests.in_process import InProcess
from tests.outcomes import written_once
from tests.searching import plain_search

_LIBC = ctypes.CDLL(None)
_LIBC.calloc.restype = ctypes.c_void_p


def allocate(words: int) -> memory.Words:
    address = _LIBC.calloc(words, 8)
    array = (ctypes.c_int64 * words).from_address(address)
    weakref.finalize(array, _LIBC.free, ctypes.c_void_p(address))
    return array


def replace_allocator() -> None:
    """Install `allocate`, also in the modules that have already imported the real one."""
    real = memory.allocate
    for name, module in list(sys.modules.items()):
        if name.startswith("modelcheck.") and vars(module).get("allocate") is real:
            patch.object(module, "allocate", allocate).start()


def region(size: int, **_: bool) -> Any:
    kept = [allocate(-(-size // 8))]
    place = {"size": size, "address": ctypes.addressof(kept[0])}
    return SimpleNamespace(**place, close=kept.clear, use_huge_pages=lambda after=0: None)


def compiler(source: Path, flags: list[str], scratch: Path) -> Any:
    """What stands in for `compile_ir`."""
    numbers = count()
    _initialize()
    target = llvm.Target.from_default_triple()
    machine = target.create_target_machine(opt=0, reloc="pic", codemodel="small")

    @cache
    def gcc(*arguments: str | Path) -> Path:
        out = scratch / f"{next(numbers)}.o"
        subprocess.run(
            [
                "gcc",
                "-std=gnu23",
                "-g",
                "-fPIC",
                "-fno-strict-aliasing",
                *flags,
                *arguments,
                "-o",
                out,
            ],
            env=os.environ | {"LD_PRELOAD": ""},  # a sanitizer's library would slow gcc down
            check=True,
        )
        return out

    @cache
    def compile_ir(text: str, level: int, parts: tuple[str, ...], addresses: str) -> jit.Native:
        model = scratch / f"{next(numbers)}.o"
        module = llvm.parse_assembly(text)
        module.link_in(llvm.parse_assembly(addresses))
        model.write_bytes(machine.emit_object(module))
        kernel = [gcc("-c", source / f"{part}.c") for part in parts]
        library = ctypes.CDLL(str(gcc("-shared", "-Wl,-Bsymbolic", model, *kernel)))

        def address(name: str) -> int | None:
            if not hasattr(library, name):
                return 0  # as LLVM does: only some modules have a function to export
            return ctypes.cast(library[name], ctypes.c_void_p).value

        return jit.Native(SimpleNamespace(get_function_address=address))

    return compile_ir


@written_once()
def run(name: str, checks: int, limits: Limits) -> None:
    """A file's first checks: searched by one thread and by two, the last also in parts, from a
    checkpoint, on disk, and simulated."""
    file = loader.load(name)
    for check in map(file.instance, list(file)[:checks]):
        one, two = (plain_search(check, limits, threads=n) for n in (1, 2))
        assert one.as_expected is not False and one.results == two.results, check.name
        assert one.stats.distinct == two.stats.distinct, check.name
        print(name, check.name, one.verdict, one.stats.distinct)
    with tempfile.TemporaryDirectory() as folder:
        for parts in (InProcess(3, threads=2), None):  # the second reads what the first has written
            other = plain_search(check, limits, checkpoint=folder, cluster=parts, hand_over=10)
            assert other.stats == one.stats, check.name
    tuning = Tuning(buffer=8, block=16, segment=256, lines=4, capacity=400)
    on_disk = SearchOptions(limits=limits, threads=2, tuning=tuning, disk=True)
    other = search(check, on_disk)
    assert other.stats == one.stats, check.name
    run_simulation(check, SimulationOptions(runs=200, threads=2))


def cover(name: str) -> None:
    """The covering search of a file's first check."""
    file = loader.load(name)
    check = file.instance(next(iter(file)))
    covering = covering_search(check)
    assert covering.work and differences(covering, whole_search(check)) == [], name


def bound(name: str) -> None:
    """The search for bounded liveness of each check of a file."""
    file = loader.load(name)
    for check in map(file.instance, file):
        names = [prop.name for prop in check.model.properties if isinstance(prop, Liveness)]
        results = BoundedTurns(check, names, SearchOptions()).finish(Deadline())
        assert all(isinstance(result, PropertyResult) for result in results.values()), results


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+")
    parser.add_argument("--checks", type=int, default=1, help="how many of each file")
    parser.add_argument("--states", type=int, default=20_000, help="the limit of each search")
    parser.add_argument("--covering", action="store_true", help="make only the covering search")
    parser.add_argument("--bounded", action="store_true", help="only that for bounded liveness")
    parser.add_argument("--cflags", default="")
    parser.add_argument("--source", type=Path, default=FOLDER, help="another copy of the kernel")
    options = parser.parse_args()
    replace_allocator()
    with tempfile.TemporaryDirectory() as scratch:
        for name, value in {
            "link.compile_ir": compiler(options.source, options.cflags.split(), Path(scratch)),
            "memory.Region.of": region,
            "search.prepare.Tuning": partial(Tuning, buffer=8, block=16, segment=256, lines=4),
            "search.store.Store._largest_table_bytes": lambda _: 1 << 14,
            "search.in_memory.available_memory": lambda: 1 << 28,
            "search.in_memory._LARGE_LEVEL": 64,
            "tier_up._KERNEL_SECONDS": float("inf"),
            "tier_up.is_cached": lambda _: False,
            "search.packets.PACKET_WORDS": 200,
            "search.marks._CHUNK_WORDS": 200,
            "cluster.partition.OUTBOX_WORDS": 400,
            "bounded.host._FIRST_WORDS": 0,
            "bounded.graphs._FIRST_MASK_WORDS": 1,
            "passes.passes._FEW": 64,
            "passes.passes.CHUNK": 100,
        }.items():
            patch(f"modelcheck.engines.native.{name}", value).start()
        for name in options.files:
            if options.covering:
                cover(name)
            elif options.bounded:
                bound(name)
            else:
                run(name, options.checks, Limits(states=options.states))


if __name__ == "__main__":
    main()
