"""The sanitizers and the kernel's assertions report planted faults, and nothing else."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from modelcheck.engines.native.kernel.abi import FOLDER
from tests import corpus
from tests.markers import release_after

ROOT = Path(__file__).resolve().parents[5]
SOME = [
    corpus.FENCED_LEADER,
    corpus.TWO_PHASE,
    corpus.QUORUM_REGISTER,
    "tests/cases/wide_states_with_loops.model",
]
"""Together they use every part of the kernel but the covering search and bounded liveness."""

COVERED = ["unions_invent_two_leaders", "deadlock_needs_a_blocking_message", "wide_messages"]
"""These use its renamings, its test for deadlock, and its lists."""

HANGS = ["h1_prevote_resets_timer", "h5_timer_not_rearmed", "h6_client_trusts_pong"]
"""These have renamings, guards that test messages, wider masks, and real loops."""

SANITIZERS = {"asan": "address,undefined", "tsan": "thread"}

pytestmark = pytest.mark.skipif(
    sys.platform != "linux" or not shutil.which("gcc"), reason="needs gcc"
)


def drive(sanitizer: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    flags = f"-O1 -DASSERTIONS -fsanitize={SANITIZERS[sanitizer]} -fno-sanitize-recover=all"
    library = subprocess.check_output(["gcc", f"-print-file-name=lib{sanitizer}.so"], text=True)
    # Older sanitizers do not start under the address randomisation of newer systems.
    python = ["setarch", "-R", "env", f"LD_PRELOAD={library.strip()}", sys.executable]
    return subprocess.run(
        [*python, "-m", "tests.unit.engines.native.kernel.driver", f"--cflags={flags}", *arguments],
        env=os.environ
        | {
            "ASAN_OPTIONS": "detect_leaks=0:malloc_context_size=0",
            "TSAN_OPTIONS": "halt_on_error=1",
        },
        cwd=ROOT,
        capture_output=True,
        text=True,
    )


@pytest.mark.nightly
@pytest.mark.parametrize("sanitizer", SANITIZERS)
def test_the_kernel_is_clean(sanitizer: str) -> None:
    done = drive(sanitizer, "--checks=2", "--states=4000", *SOME)
    assert (done.returncode, done.stderr) == (0, ""), done.stdout


@pytest.mark.nightly
def test_the_covering_search_is_clean() -> None:
    done = drive("asan", "--covering", *(f"tests/cases/network/{name}.model" for name in COVERED))
    assert (done.returncode, done.stderr) == (0, ""), done.stdout


@pytest.mark.nightly
def test_the_search_for_bounded_liveness_is_clean() -> None:
    done = drive(
        "asan", "--bounded", *(f"tests/cases/network/pairs/{name}.model" for name in HANGS)
    )
    assert (done.returncode, done.stderr) == (0, ""), done.stdout


@pytest.mark.release
@pytest.mark.parametrize("path", corpus.sweep())
@pytest.mark.parametrize(
    "sanitizer", [pytest.param(name, marks=pytest.mark.sample(2, name)) for name in SANITIZERS]
)
def test_the_kernel_is_clean_on_a_protocol(sanitizer: str, path: Path) -> None:
    done = drive(sanitizer, str(path))
    assert (done.returncode, done.stderr) == (0, ""), done.stdout


PLANTED_FAULTS = [
    (
        "asan",
        "counts, counts, ACTIONS * COUNT_WORDS)",
        "counts, counts, (ACTIONS + 2) * COUNT_WORDS + 1)",
        "heap-buffer-overflow",
    ),
    ("asan", "hash >> 20", "hash >> (63 + WORDS)", "shift exponent"),
    (
        "tsan",
        "copy(t->saved_counts, counts, ACTIONS * COUNT_WORDS);",
        "copy(t->saved_counts, counts, ACTIONS * COUNT_WORDS); job->padding[0]++;",
        "data race",
    ),
    # One violation of each numbered invariant of search.c.
    (
        "asan",
        "copy(stored_at(store, t->next), state, STORED_WORDS);",
        "",
        "assertion failed: DIRECT || is_in_arena(store, value)",
    ),
    (
        "asan",
        "zero(t->recent, cache_words());",
        "",
        "assertion failed: t->abandoned != NEED_CAPACITY || is_cache_empty(t)",
    ),
    (
        "asan",
        "check_new_states(t); /* (3) */",
        "",
        "assertion failed: t->checked == t->next",
    ),
    (
        "asan",
        "copy(counts, t->saved_counts, ACTIONS * COUNT_WORDS);",
        "",
        "assertion failed: equal(t->counts, t->saved_counts",
    ),
]


def test_every_planted_fault_still_applies() -> None:
    source = (FOLDER / "search.c").read_text("utf-8")
    assert [right for _, right, _, _ in PLANTED_FAULTS if right not in source] == []


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("sanitizer", "right", "wrong", "report"),
    release_after(1, [pytest.param(*fault) for fault in PLANTED_FAULTS]),
)
def test_a_planted_fault_is_reported(
    sanitizer: str, right: str, wrong: str, report: str, tmp_path: Path
) -> None:
    for path in FOLDER.glob("*.[ch]"):
        (tmp_path / path.name).write_text(path.read_text("utf-8").replace(right, wrong), "utf-8")
    models = map(str, corpus.MODELS)
    assert report in drive(sanitizer, f"--source={tmp_path}", *SOME, *models).stderr
