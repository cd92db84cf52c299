"""Code that is compiled by a process of its own: the same, and given up with an interruption."""

from __future__ import annotations

import marshal
import math
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

from modelcheck.engines.native import background_compile, compiler, memory
from modelcheck.engines.native.background_compile import NoCompiler, compile_ir, optimise_ir
from modelcheck.engines.native.budget import OutOfMemory

ADD = "define i64 @add(i64 %a, i64 %b) {{\n  %c = add i64 %a, {}\n  ret i64 %c\n}}\n"


@pytest.fixture(autouse=True)
def always(monkeypatch: pytest.MonkeyPatch) -> None:
    """However short the code is."""
    monkeypatch.setattr(background_compile, "_MANY_LINES", 0)


@pytest.mark.slow
def test_what_is_compiled_apart_runs_here(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise AssertionError("it was compiled in this process")

    monkeypatch.setattr(background_compile, "object_code", refuse)
    assert compile_ir(ADD.format("%b"), 2).function("add", 2)(2, 3) == 5


@pytest.mark.skipif(os.name == "nt", reason="a script as a program")
@pytest.mark.parametrize("moment", ["OrphanGuard", "resident_bytes"])
def test_an_interruption_does_not_wait_for_the_compiler(
    moment: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, interruptible: None
) -> None:
    script = tmp_path / "compiler"
    script.write_text(f"#!/bin/sh\ntouch {tmp_path}/begun\nexec sleep 100\n", "utf-8")
    script.chmod(0o755)
    monkeypatch.setattr(background_compile.sys, "executable", str(script))

    def interrupt(*_: object) -> None:
        while not (tmp_path / "begun").exists():
            time.sleep(0.01)
        signal.raise_signal(signal.SIGINT)

    others = set(psutil.Process().children())  # what earlier tests keep, such as workers
    monkeypatch.setattr(f"{background_compile.__name__}.{moment}", interrupt)
    with pytest.raises(KeyboardInterrupt):
        compile_ir(ADD.format("7"), 2)
    _, alive = psutil.wait_procs(set(psutil.Process().children()) - others, timeout=30)
    assert not alive


def test_only_code_that_is_waited_for_is_compiled_here_if_no_process_starts(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("MODELCHECK_CACHE", "off")
    monkeypatch.setattr(background_compile.sys, "executable", str(tmp_path / "missing"))
    with pytest.raises(NoCompiler):
        optimise_ir(ADD.format("11"), 2, (), "", 1 << 30)
    assert compile_ir(ADD.format("11"), 2).function("add", 2)(2, 0) == 13


@pytest.mark.slow
def test_a_compiler_of_another_version_declines() -> None:
    for version, status in ((compiler.version(), 0), (("other",), 1)):
        job = marshal.dumps((version, ADD.format("1"), [], 2))
        assert background_compile._run_compiler(job, math.inf)[0] == status


@pytest.mark.slow
def test_the_compiler_starts_without_the_rest_of_the_engine() -> None:
    script = f"import sys, {compiler.__name__}; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", script], text=True).split()
    assert not {"attrs", "psutil", "modelcheck.engines.native.kernel.abi"} & set(loaded)


@pytest.mark.slow
def test_the_compiler_is_stopped_at_its_limit_of_memory() -> None:
    text = "".join(ADD.format(n).replace("@add", f"@add{n}") for n in range(5000))
    with pytest.raises(OutOfMemory):
        background_compile.object_code_in_subprocess(text, 2, 1 << 20)


@pytest.mark.slow
def test_the_compiler_has_an_address_space_of_its_own(monkeypatch: pytest.MonkeyPatch) -> None:
    text = ADD.format("%b")
    monkeypatch.setattr(memory, "left_in_address_space", lambda: 0)  # a search has filled ours
    monkeypatch.setattr(background_compile, "address_space_limit", lambda: 1 << 30)
    assert background_compile.object_code_in_subprocess(text, 2, math.inf)
    monkeypatch.setattr(background_compile, "address_space_limit", lambda: 100 << 20)
    with pytest.raises(OutOfMemory):
        background_compile.object_code_in_subprocess(text, 2, math.inf)
