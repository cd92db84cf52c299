"""Runs modelcheck with time limits that count processor time, so that load changes no verdict.

    python -m benchmarks.proofs.cpu_clock prove FILE -j 1 --seconds 60

This patches the package. Use it only in a process that does nothing else, and with one thread.
"""

from __future__ import annotations

from modelcheck.support.deadline import Deadline, processor_time


def install() -> None:
    """Replace the clock of every deadline."""
    Deadline.__init__.__kwdefaults__ = {"clock": processor_time}


if __name__ == "__main__":
    install()
    # The command's own deadline is made on import, and must get the new clock too.
    from modelcheck.frontends.cli import entry_point
    from modelcheck.frontends.commands.interruption import interruption

    interruption._clock = processor_time
    entry_point()
