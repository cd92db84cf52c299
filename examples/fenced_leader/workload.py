"""Runs two nodes under random delays, crashes and lease expiries, and writes their log."""

import random
from contextlib import closing, suppress
from pathlib import Path

from examples.fenced_leader import leader
from examples.fenced_leader.adapter import ExpiringLeaderAdapter, LeaderAdapter
from examples.fenced_leader.etcd import LeaseNotFound
from examples.support.events import log_step, logging_to
from examples.support.processes import Launcher
from examples.support.servers import Etcd, Postgres, running_etcd, running_postgres
from examples.support.workloads import LogFile, workload_options

_LOSSES_PER_EXPIRY = 25
"""An expiry takes over a second. So the first lease and every 25th expire; others are revoked."""


def run(
    etcd: Etcd,
    postgres: Postgres,
    log: Path,
    events: int,
    bug: str | None = None,
    seed: int = 0,
    *,
    expiries: bool = True,
) -> None:
    """Write a log of at least `events` lines. Nobody logs the loss of a lease.

    With `expiries=False` all leases are revoked, so the steps depend on the seed and on no clock.
    """
    adapter = ExpiringLeaderAdapter if expiries else LeaderAdapter
    chance = random.Random(seed)
    lines = LogFile(log)
    losses = 0
    with (
        logging_to(log),
        Launcher(leader, bug, log) as launcher,
        closing(adapter(launcher, etcd, postgres)) as system,
    ):
        while len(lines) < events:
            draw = chance.random()
            n = chance.choice(list(system.nodes))
            if draw < 0.08:
                if lock := system.lock():
                    if losses % _LOSSES_PER_EXPIRY == 0:
                        system.suspect(lock["value"])
                    else:
                        with suppress(LeaseNotFound):  # it has just expired
                            system.etcd.call("lease/revoke", ID=lock["lease"])
                    losses += 1
            elif draw < 0.12:
                system.crash(n)
                log_step("crash", args={"n": n})
                system.restart(n)
                log_step("restart", args={"n": n})
            elif draw < 0.3:
                if system.writes:
                    system.deliver(chance.choice(system.writes))
            else:
                chance.choice([system.acquire, system.take_over, system.send])(n)


if __name__ == "__main__":
    options = workload_options(__doc__)
    with running_etcd() as etcd, running_postgres() as postgres:
        run(etcd, postgres, **vars(options))
