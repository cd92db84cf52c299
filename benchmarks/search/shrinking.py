"""Measures how well the runs of a simulation are shrunk: `python -m benchmarks.search.shrinking`.

Each bug is a shipped check that expects a violation after a known number of steps, which is the
shortest at its small size. Here the check has more members, work and faults. The shrinking was
developed on the half `tuning`, and the half `held-out` was only measured.

    large     whether the instance has more than `MOST_STATES` states
    needless  a fault of the shown run is needless if a search of the small instance finds the
              violation with the faults of that run, less one step of this fault
"""

from __future__ import annotations

import argparse
import time
from collections import Counter
from statistics import median
from typing import NamedTuple
from unittest.mock import patch

from attrs import evolve

import modelcheck
from modelcheck.checking.search import search
from modelcheck.core.model.model import Check, ExpectProperty
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.simulation.shorten import Shortener
from modelcheck.engines.native.simulation.shrink import Shrinker
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.search.simulate import simulate
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits

MOST_STATES = 1_000_000
RUNS = 500_000
STEPS = 250
BUDGET = 3
"""How often each fault of the file may happen in the large instance."""

HALVES = {
    "tuning": """
        commit/paxos_commit does_not_ask Participant=4 BALLOTS=3
        commit/two_phase no_log Participant=7
        consensus/paxos forgets Acceptor=3 Value=3 BALLOTS=5
        consensus/raft elects_any_log TERMS=4 LENGTH=3 IN_FLIGHT=3
        consensus/raft never_overwrites TERMS=4 LENGTH=3 IN_FLIGHT=3
        consensus/raft forgets_vote Server=5 TERMS=3 IN_FLIGHT=3
        exactly_once/stored_results overwrites Receiver=4 EVENTS=4 IDS=6
        fencing/epoch_allocator majority_in_memory Node=5 Client=4 MAX_EPOCH=8
        fencing/tas_epoch tests_then_sets Worker=4 Value=3 MAX_EPOCH=5
        streams/flink_2pc_db zombie_commits EVENTS=5 CHECKPOINTS=8
        streams/flink_async no_copy Source=3 RECORDS=3 CHECKPOINTS=4
        streams/kafka_late_requests late_request Partition=3 EPOCHS=6 TXNS=4
        streams/millwheel seen_late EVENTS=3 WORKERS=3 IDS=6
        streams/spark_microbatch zombie_overwrites EVENTS=4 KEYS=3 ZOMBIES=2
        zoo/commit_broadcast broken Participant=5
    """,
    "held-out": """
        commit/paxos_commit forgets Participant=4 BALLOTS=3
        commit/replicated_coordinator no_register Coordinator=4 Participant=5
        commit/two_phase_acks counts_old_vote Participant=4 TRANSACTIONS=4
        consensus/paxos ignores_votes Acceptor=5 Value=3 BALLOTS=4
        consensus/raft obeys_old_leader TERMS=4 LENGTH=3 IN_FLIGHT=3
        consensus/raft answers_before_disk TERMS=4 LENGTH=3 IN_FLIGHT=3
        consensus/raft_election counts_old_votes Server=5 MAX_TERM=4
        fencing/insert_registry deletes Id=5 Successor=3
        fencing/lock_lease asks_first Client=4 LEASES=5 WRITES=5
        streams/flink_2pc_kafka zombie_initializes EVENTS=5 CHECKPOINTS=8 ZOMBIES=2
        streams/flink_barrier channels_lost Source=3 RECORDS=3
        streams/flink_incremental reuses_names Key=3 PUTS=5 FILES=6
        streams/spark_structured zombie_appends EVENTS=4 KEYS=3 ZOMBIES=2
        streams/two_sinks goes_back Sink=4 EVENTS=5
        zoo/one_ballot_variable broken Acceptor=5 Value=3 BALLOTS=6
    """,
}


class Row(NamedTuple):
    """The figures of one bug. The times are processor seconds, and finding includes compiling."""

    shortest: int
    found: int
    shown: int
    finding: float
    shrinking: float
    needless: list[str]


def _searched(check: Check, *, keep_going: bool = False) -> Outcome:
    options = SearchOptions(limits=Limits(states=MOST_STATES), keep_going=keep_going, traced=())
    return search(check, options)


def measure(line: str, seed: int, *, checks_size: bool) -> Row | None:
    """Find and shrink the bug on a line of `HALVES`, and print a row; None if no run finds it."""
    path, name, *sizes = line.split()
    file = modelcheck.load(path)
    expected = next(
        e for e in file[name].expectations if isinstance(e, ExpectProperty) and e.steps is not None
    )
    assert expected.steps is not None

    def instance(settings: Settings) -> Check:
        wanted = (ExpectProperty(expected.name, "fails"),)
        check = evolve(file.instance(name, settings), expectations=wanted)
        return check.with_model(lambda model: evolve(model, scenarios=()))

    faults = [fault for fault, action in file.resolved.module.actions.items() if action.fault]
    values = {size.split("=")[0]: int(size.split("=")[1]) for size in sizes}
    large = instance(Settings(values, budgets=dict.fromkeys(faults, BUDGET)))
    shrinking = 0.0
    shrink = Shrinker.shrink

    def timed(shrinker: Shrinker[Shortener]) -> None:
        nonlocal shrinking
        began = time.process_time()
        shrink(shrinker)
        shrinking += time.process_time() - began

    began = time.process_time()
    with patch.object(Shrinker, "shrink", timed):
        simulated = simulate(large, SimulationOptions(RUNS, seed, STEPS), Deadline())
    finding = time.process_time() - began - shrinking
    result = simulated.outcome[expected.name]
    if result.origin is None or result.trace is None:
        print(f"{path} {name}: not found", flush=True)
        return None
    taken = Counter(step.action.name for step in result.trace.steps if step.action.fault)
    needless = []
    for fault in taken:
        budgets = {**taken, fault: taken[fault] - 1}
        if _searched(instance(Settings(budgets=budgets, other_faults=False))).as_expected:
            needless.append(fault)
    shown = len(result.trace.steps)
    size = f", large {not _searched(large, keep_going=True).complete}" if checks_size else ""
    print(
        f"{path} {name}: {result.origin.steps} -> {shown} steps, shortest {expected.steps}, "
        f"{finding:.1f} s + {shrinking:.1f} s, faults {dict(taken)}, needless {needless}{size}",
        flush=True,
    )
    return Row(expected.steps, result.origin.steps, shown, finding, shrinking, needless)


def main() -> None:
    """Measure the halves that the command line names, and print the totals of each."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("halves", nargs="*", choices=list(HALVES))
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--sizes", action="store_true", help="also search the large instances")
    arguments = parser.parse_args()
    for half in arguments.halves or HALVES:
        lines = HALVES[half].strip().splitlines()
        measured = (measure(line, arguments.seed, checks_size=arguments.sizes) for line in lines)
        rows = [row for row in measured if row is not None]
        print(
            f"{half}: {len(rows)} of {len(lines)} found; in the median, "
            f"{median(row.found / row.shortest for row in rows):.2f} times the shortest as found "
            f"and {median(row.shown / row.shortest for row in rows):.2f} as shown; "
            f"{sum(not row.needless for row in rows)} without a needless fault; "
            f"{sum(row.shrinking <= max(row.finding, 2) for row in rows)} shrunk in time"
        )


if __name__ == "__main__":
    main()
