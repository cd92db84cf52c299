"""Times the commands with which a user works on the proof of `kafka_replication.model`.

    python -m benchmarks.proofs.edits

It proves a copy with an empty `--cache`, and again after a line is added to an early lemma. It then
deletes a needed line, and asks with `--only` about one lemma and one action that need it. It prints
the processor seconds of each whole command as JSON.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

MODEL = Path(__file__).with_name("kafka_replication.model")

_EDITED = "  forall b in now.isr: b not in controller.fenced and b not in controller.elr\n"
_ADDED = "  forall b in now.isr: b not in controller.fenced\n"
_NEEDED = "  past.core[now.epoch] == now.isr union controller.elr\n"


def measure(folder: Path) -> dict[str, float]:
    """Return the three times. Raises an AssertionError if a verdict is not the expected one."""
    text = MODEL.read_text("utf-8")
    assert text.count(_EDITED) == text.count(_NEEDED) == 1
    edited = text.replace(_EDITED, _EDITED + _ADDED)
    only = "--only", "Inherited", "--only", "elect"
    return {
        "whole proof s": _seconds(folder, text, "proved"),
        "after the edit s": _seconds(folder, edited, "proved"),
        "counterexample s": _seconds(folder, text.replace(_NEEDED, ""), "not inductive", *only),
    }


def _seconds(folder: Path, text: str, verdict: str, *options: str) -> float:
    (folder / MODEL.name).write_text(text, "utf-8")
    command = [sys.executable, "-m", "modelcheck", "prove", str(folder / MODEL.name), "-j", "1"]
    command += ["--cache", str(folder / "cache"), "--format", "json", *options]
    before = os.times()
    report = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    after = os.times()
    (proof,) = json.loads(report)["files"][0]["proofs"]
    assert proof["verdict"] == verdict, proof["verdict"]
    user = after.children_user - before.children_user
    return user + after.children_system - before.children_system


if __name__ == "__main__":
    with TemporaryDirectory() as scratch:
        print(json.dumps(measure(Path(scratch))))
