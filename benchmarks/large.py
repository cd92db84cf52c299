"""Searches instances that need too much memory for the test suite, and prints their verdicts.

    python -m benchmarks.large

The replicated logs have three servers, two entries and two changes of the leader. Each search must
end within its memory limit, and the exit code is 1 if one of them does not pass.
"""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]

INSTANCES = (
    "consensus/raft three_terms -D LENGTH=2 --memory 8G",
    "consensus/raft late_start -D TERMS=3 -D READS=1 -D LENGTH=2 --memory 8G",
    "consensus/zab many_faults -D EPOCHS=3 -D LENGTH=2 --memory 8G",
    "consensus/viewstamped correct -D VIEWS=2 -D LENGTH=2 --memory 8G",
    # The check expects the number of states in `peers/README.md`.
    "benchmarks/models/twophase.model n11 --symmetry off --memory 10G",
)


def main() -> int:
    failures = 0
    for instance in INSTANCES:
        print(f"$ modelcheck check {instance}", flush=True)
        command = [sys.executable, "-m", "modelcheck", "check", *instance.split()]
        if subprocess.run(command, cwd=ROOT, check=False).returncode != 0:
            failures += 1
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
