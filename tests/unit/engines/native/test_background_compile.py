"""Code that is compiled by a process of its own: the same, and given up with an interruption."""

from __future__ import annotations

import os
import signal
import time
from pathlib import Path

import psutil
import pytest

from modelcheck.engines.native import background_compile
from modelcheck.engines.native.background_compile import NoCompiler, compile_ir, optimise_ir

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
@pytest.mark.parametrize("moment", ["OrphanGuard", "Budget.count_subprocess"])
def test_an_interruption_does_not_wait_for_the_compiler(
    moment: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, interruptible: None
) -> None:
    compiler = tmp_path / "compiler"
    compiler.write_text(f"#!/bin/sh\ntouch {tmp_path}/begun\nexec sleep 100\n", "utf-8")
    compiler.chmod(0o755)
    monkeypatch.setattr(background_compile.sys, "executable", str(compiler))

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
    for digest, status in ((background_compile._digest(2, ()), 0), ("other", 1)):
        assert background_compile._run_compiler(ADD.format("1"), "2", "inf", digest)[0] == status
