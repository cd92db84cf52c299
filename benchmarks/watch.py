"""Measures how long `check --watch` takes from a save to the last line of its answer.

    python -m benchmarks.watch

Each edit is one that no cache has seen, and every second one breaks the protocol. A wrong verdict
ends the measurement.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median

PROTOCOL = Path(__file__).resolve().parents[1] / "protocols" / "fencing" / "fenced_leader.model"
GUARD = "when w.token >= store.fence"
EDITS = 20


@contextmanager
def watching(folder: Path, *arguments: str) -> Iterator[subprocess.Popen[str]]:
    """`check --watch` in the folder, with a cache of its own."""
    call = [sys.executable, "-m", "modelcheck", "check", "--watch", *arguments]
    environment = os.environ | {"XDG_CACHE_HOME": str(folder / "cache")}
    with subprocess.Popen(
        call,
        cwd=folder,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.terminate()


def save(path: Path, text: str) -> None:
    """As editors do: aside, and then into place."""
    path.with_suffix(".new").write_text(text, "utf-8")
    path.with_suffix(".new").replace(path)


def answer(process: subprocess.Popen[str]) -> str:
    """All that is printed up to the end of the next round."""
    assert process.stdout is not None
    lines = []
    for line in process.stdout:
        lines.append(line)
        if "Save to check again" in line:
            break
    return "".join(lines).strip()


def measure(*checks: str, edits: int = EDITS) -> list[float]:
    """The seconds of each edit."""
    text, seconds = PROTOCOL.read_text("utf-8"), []
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "a.model")
        path.write_text(text, "utf-8")
        with watching(Path(folder), path.name, *checks) as process:
            answer(process)
            for number in range(edits):
                broken = number % 2 == 0
                kept = "when true" if broken else GUARD
                began = time.perf_counter()
                save(path, text.replace(GUARD, f"{kept} and w.token != {number + 9}"))
                said = answer(process)
                seconds.append(time.perf_counter() - began)
                wanted = "-> NoLostUpdate fails" if broken else "-> holds in 1,080 states"
                assert wanted in said and "from the cache" not in said, said
    return seconds


if __name__ == "__main__":
    for label, names in (("all three checks", ()), ("the check `fenced`", ("fenced",))):
        taken = measure(*names)
        print(f"{label}: median {median(taken):.2f} s, at most {max(taken):.2f} s")
