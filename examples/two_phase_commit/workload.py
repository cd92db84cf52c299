"""Runs transactions one after another under random delays and crashes, and writes their log."""

import random
from contextlib import closing
from pathlib import Path

from examples.support.events import log_step, logging_to
from examples.support.processes import Launcher
from examples.support.servers import Postgres, running_postgres
from examples.support.workloads import LogFile, workload_options
from examples.two_phase_commit import commit
from examples.two_phase_commit.adapter import CommitAdapter
from examples.two_phase_commit.commit import Message

_CALLS_PER_TRANSACTION = 50


def run(
    first: Postgres, second: Postgres, log: Path, events: int, bug: str | None = None, seed: int = 0
) -> None:
    """Write a log of at least `events` lines. The `key` of a line is its transaction."""
    chance = random.Random(seed)
    lines = LogFile(log)
    with logging_to(log), Launcher(commit, bug, log) as launcher:
        while len(lines) < events:
            with closing(CommitAdapter(launcher, first, second)) as system:
                for _ in range(_CALLS_PER_TRANSACTION):
                    _random_call(system, chance)


def _random_call(system: CommitAdapter, chance: random.Random) -> None:
    draw = chance.random()
    p = chance.choice(list(system.servers))
    in_flight = {kind for kind, participant in system.network if participant == p}
    if draw < 0.002:
        system.reboot(p)
        log_step("reboot", key=system.txn, args={"p": p})
    elif draw < 0.015:
        system.crash()
        log_step("crash", key=system.txn)
        system.recover()
    elif draw < 0.03:
        system.abort_unilaterally(p)
    elif draw < 0.04:
        system.time_out()
    elif draw < 0.4:
        # The model sends a message again only when the last copy has left the network.
        if "Prepare" not in in_flight:
            system.send_prepare(p)
        if not in_flight & {"Commit", "Abort"}:
            system.resend_decision(p)
    elif draw < 0.6:
        system.commit()
    elif system.network:
        _deliver(system, chance.choice(sorted(system.network)))


def _deliver(system: CommitAdapter, message: Message) -> None:
    if message.kind == "Prepare":
        system.vote_yes(message.participant)
    elif message.kind == "Yes":
        system.count_vote(message.participant)
    else:
        system.receive_decision({"to": message.participant, "decision": message.kind})


if __name__ == "__main__":
    options = workload_options(__doc__)
    with running_postgres() as first, running_postgres() as second:
        run(first, second, **vars(options))
