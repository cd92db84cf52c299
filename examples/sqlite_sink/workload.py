"""Runs the sink under random load and crashes, and writes its log."""

import random
from contextlib import closing
from pathlib import Path

from examples.sqlite_sink import sink
from examples.sqlite_sink.adapter import SinkAdapter
from examples.support.events import log_step, logging_to
from examples.support.processes import Launcher
from examples.support.workloads import LogFile, workload_options


def run(log: Path, events: int, bug: str | None = None, seed: int = 0) -> None:
    """Write a log of at least `events` lines. The worker logs its steps, and this loop the rest."""
    chance = random.Random(seed)
    lines = LogFile(log)
    with logging_to(log), Launcher(sink, bug, log) as launcher:
        log_step("crash")  # the model starts with a worker, and the first one logs a `restart`
        with closing(SinkAdapter(launcher)) as system:
            while len(lines) < events:
                draw = chance.random()
                if draw < 0.25:
                    system.append()
                    log_step("append")
                elif draw < 0.75:
                    system.write()
                elif draw < 0.92:
                    system.commit()
                else:
                    if draw < 0.96:
                        system.crash()
                    else:
                        system.crash_in_commit()
                    # A worker that is killed may have committed without logging it.
                    log_step("commit", maybe=True)
                    log_step("crash")
                    system.restart()


if __name__ == "__main__":
    run(**vars(workload_options(__doc__)))
