"""Tries each engine and the main commands of an installed modelcheck, in an empty folder.

    python .ci/smoke.py

It needs modelcheck and pytest, and one example of this repository. Warnings are errors. It ends
with 0 if every command ends and prints as it should.
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

MODEL = """\
## Überall gleich: ∀
protocol Counters

sort Node

state
  each Node
    ticks: 0..9 = 0

fair action tick(n in Node)
  when n.ticks < 9
  n.ticks += 1

stops when forall n in Node: n.ticks == 9

liveness Ends
  eventually forall n in Node: n.ticks == 9

check small
  Node = 2
  expect holds
"""
MINE = "my größe.model"
WEBHOOK = Path(__file__).resolve().parents[1] / "examples" / "payment_webhook" / "no_server.py"
LEADER = ["fencing/fenced_leader", "reused_token"]

# The arguments, the exit code, and a piece of the output.
COMMANDS = [
    (["check", "fencing/fenced_leader"], 0, "holds exhaustively: 1,080 states"),
    (["check", MINE, "-D", "Node=6", "--symmetry", "off", "-j", "2"], 0, "1,000,000 states"),
    (["check", MINE, "-D", "Node=9", "--states", "100"], 3, "UNDECIDED"),
    (["check", "commit/two_phase", "never_recovers"], 0, "Decide blocks"),
    (["check", "registers/linear_reads", "deposed_leader"], 0, "as expected"),
    (
        ["check", MINE, "fencing/fenced_leader", "-j", "2"],
        0,
        "1 passed, 1 sampled, 2 failed as expected",
    ),
    (["check", "missing"], 2, "no-such-file"),
    (["trace", *LEADER, "--html", "run.html"], 0, "wrote run.html"),
    (["record", *LEADER], 0, "1 counterexample"),
    (["replay", "counterexamples"], 0, "as recorded"),
    (
        ["simulate", *LEADER, "--runs", "100000", "--steps", "60", "--seed", "1"],
        0,
        "found in run 5, after 16 steps",
    ),
    (["prove", "commit/two_phase"], 0, "proved"),
    (["format", MINE], 0, "formatted"),
    (["format", "--check", MINE], 0, ""),
]


def works(folder: Path, words: list[str], code: int, said: str) -> bool:
    """Whether `python -m WORDS` ends with the code, prints the text, and warns of nothing."""
    done = subprocess.run(
        [sys.executable, "-m", *words],
        cwd=folder,
        env=os.environ | {"PYTHONWARNINGS": "error", "XDG_CACHE_HOME": str(folder / "cache")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    output = done.stdout.decode("ascii", "backslashreplace")
    good = done.returncode == code and said in output and "Warning" not in output
    print("ok    " if good else "FAILED", ascii(" ".join(words)), flush=True)
    if not good:
        print(f"{output}\nexit code {done.returncode}; expected {code} and {said!r}")
    return good


def main() -> int:
    print(platform.system(), platform.machine(), "Python", platform.python_version())
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / MINE).write_text(MODEL.replace(" += ", "+="), "utf-8")
        results = [works(folder, ["modelcheck", *words], *end) for words, *end in COMMANDS]
        results.append(works(folder, ["pytest", MINE], 0, "1 passed"))
        shutil.copy(WEBHOOK, folder)
        results.append(works(folder, [WEBHOOK.stem], 1, "an effect is lost"))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
