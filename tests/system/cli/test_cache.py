"""Whatever is in the cache, and whoever checks a file, the output is the same."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from modelcheck.engines.native import compiler, jit
from modelcheck.frontends.commands.new import text_of
from modelcheck.language.loading import loader
from modelcheck.language.parse import stored
from modelcheck.support import cache


@pytest.fixture(autouse=True)
def folder(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return tmp_path / "modelcheck"


def check(*arguments: str, before: str = "", seed: int = 0) -> tuple[int, str, str]:
    program = f"{before}\nfrom modelcheck.frontends.cli import entry_point\nentry_point()"
    done = subprocess.run(
        [sys.executable, "-c", program, "check", *arguments],
        capture_output=True,
        text=True,
        env=os.environ | {"PYTHONHASHSEED": str(seed)},
    )
    return done.returncode, re.sub(r" in [\d.]+ s\b", " in 0.0 s", done.stdout), done.stderr


@pytest.mark.parametrize("harm", ["cut", "bit", "empty", "swap", "writable", "open folder", "pipe"])
def test_a_harmed_entry_is_not_used(folder: Path, harm: str) -> None:
    cache.cached(["one"], lambda: b"old")
    (entry,) = folder.iterdir()
    assert cache.cached(["one"], lambda: b"new") == b"old"
    cache.cached(["two"], lambda: b"other")
    (other,), data = set(folder.iterdir()) - {entry}, entry.read_bytes()
    if harm == "pipe":
        entry.unlink()
        os.mkfifo(entry)
    elif harm in ("writable", "open folder"):
        (entry if harm == "writable" else folder).chmod(0o777)
    else:
        damaged = {"cut": data[:-1], "bit": data[:-1] + b"e", "swap": other.read_bytes()}
        entry.write_bytes(damaged.get(harm, b""))
    assert cache.cached(["one"], lambda: b"new") == b"new"


def test_the_folder_of_another_user_is_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    cache.cached(["one"], lambda: b"old")
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
    assert cache.cached(["one"], lambda: b"new") == b"new"


@pytest.mark.nightly
def test_old_entries_go(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache, "_MOST_BYTES", 1000)
    for number in range(2000):
        cache.cached([str(number)], bytes)
    assert len(list(folder.iterdir())) < 1000


@pytest.mark.parametrize("part", [0, 1])
def test_another_processor_has_other_keys(part: int, monkeypatch: pytest.MonkeyPatch) -> None:
    key, processor = jit.cache_key("; a model", 0, ()), list(compiler.processor())
    processor[part] = "other"
    monkeypatch.setattr(compiler, "processor", lambda: processor)
    assert jit.cache_key("; a model", 0, ()) != key


def test_the_kernel_has_one_key_for_the_processors_that_can_run_it(monkeypatch) -> None:
    def key(name: str, features: str) -> list[str]:
        monkeypatch.setattr(compiler, "processor", lambda: (name, features))
        used = compiler.processor_for("")
        assert not used[0] and set(used[1].split(",")) <= {"", *features.split(",")}
        return jit.cache_key("", 1, ["search"])

    usual = key("znver3", "+avx2,-avx512f,+popcnt")
    assert key("icelake-server", "+popcnt,+avx512f,+avx2") == usual
    assert key("nehalem", "-avx2,-avx512f,+popcnt") != usual
    assert key("generic", "") != usual


@pytest.mark.parametrize(
    ("name", "other"),
    [("get_default_triple", lambda: "x86_64-pc-windows-msvc"), ("llvm_version_info", (99, 0, 0))],
    ids=["platform", "LLVM"],
)
def test_the_kernel_of_another_installation_has_another_key(name, other, monkeypatch) -> None:
    key = jit.cache_key("", 1, ["search"])
    monkeypatch.setattr(compiler, "version", compiler.version.__wrapped__)
    monkeypatch.setattr(compiler.llvm, name, other)
    assert jit.cache_key("", 1, ["search"]) != key


def test_an_entry_of_the_wheel_is_used_if_it_is_whole(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(cache, "_PREBUILT", shipped := tmp_path / "prebuilt")
    shipped.mkdir()
    cache.store(shipped, ["one"], b"shipped")
    (entry,) = shipped.iterdir()
    os.utime(entry, (0, 0))
    assert cache.prebuilt(["one"], lambda: b"own") == b"shipped"
    assert entry.stat().st_mtime == 0  # an installation is not written to
    assert cache.prebuilt(["two"], lambda: b"own") == b"own"
    entry.write_bytes(entry.read_bytes()[:-1])
    assert cache.prebuilt(["one"], lambda: b"own") == b"own"


def test_another_parser_makes_its_own_trees(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    stored.parse(source := loader.decode("a.model", b"sort A\n"))
    before = len(list(folder.iterdir()))
    assert stored.parse(source).span.source is source
    monkeypatch.setattr(stored, "code_stamp", lambda: "changed")
    stored.parse(source)
    assert len(list(folder.iterdir())) == before + 1


@pytest.mark.nightly
def test_processes_share_it_and_get_over_rubbish(folder: Path, tmp_path: Path) -> None:
    (model := tmp_path / "lock.model").write_text(text_of("lock"), "utf-8")
    with ThreadPoolExecutor(4) as pool:
        (first,) = set(pool.map(check, [str(model)] * 4))
    assert first[0] == 0
    for entry in folder.iterdir():
        entry.write_bytes(entry.read_bytes()[::-1])
    assert check(str(model)) == first


@pytest.mark.nightly
def test_a_second_run_neither_parses_nor_compiles(folder: Path) -> None:
    """With histories and broken liveness, whose code uses addresses."""
    asked = "commit/two_phase", "registers/quorum_register", "--states", "2000", "-j1"
    calm = "from modelcheck.engines.native import tier_up\ntier_up._KERNEL_SECONDS = 1e9"
    first, entries = check(*asked, before=calm), set(folder.iterdir())
    assert "blocks" in first[1]
    lacking = f"{calm}\nimport sys\nsys.modules |= dict.fromkeys(['lark.lark', 'z3'])"
    assert check(*asked, before=lacking, seed=1)[:2] == first[:2]
    assert set(folder.iterdir()) == entries


@pytest.mark.nightly
def test_a_worker_quotes_the_message_of_an_expected_failure_in_a_module(tmp_path: Path) -> None:
    text = """\
protocol P
state
  s
    x: 0..1 = 0
action send
  s.x := 1
template Promise(copies: int)
  invariant Never
    copies == 0
    otherwise "it has {copies}"
  summary "it has none"
use Promise(copies = s.x) as inbox
check c
  expect inbox.Never fails
"""
    for name in "abcd":
        (tmp_path / f"{name}.model").write_text(text)
    code, out, _ = check(str(tmp_path), "-j3")
    assert code == 0 and out.count("it has 1") == 4, out
