"""Measures a search in 16 partitions, and extrapolates to a cluster. Prints the figures as JSON.

    python -m benchmarks.search.partitions FILE CHECK HAND_OVER

The partitions take turns on one thread, so the time is the processor time of all of them. No
command does that, which is why this is a script. README.md lists what the extrapolation assumes.
"""

from __future__ import annotations

import json
import sys
from math import ceil
from pathlib import Path
from tempfile import TemporaryDirectory

from attrs import frozen

from modelcheck.checking.search import search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading import loader
from tests.in_process import InProcess

PARTITIONS = 16

# What is assumed of a rented machine.
BYTES_FOR_STATES = 200 << 30
AS_FAST_AS_CORES = 8
NETWORK_BYTES_PER_SECOND = 1e9
DISK_BYTES_PER_SECOND = 2e8
DOLLARS_PER_HOUR = 2


@frozen
class Costs:
    """What a search costs on one core.

    rate, partitioned_rate  states per second, in one piece and in partitions
    memory, sent, written   bytes per state: in memory, between partitions, and in the checkpoint
    fullest                 the size of the largest partition divided by the mean
    """

    distinct: int
    rate: float
    partitioned_rate: float
    memory: float
    sent: float
    written: float
    fullest: float


def measure(path: str, name: str, hand_over: int) -> Costs:
    """Search a check without symmetry reduction: in one piece, and then in partitions."""
    check = loader.load(path)[name]
    whole = search(check, SearchOptions(symmetry=False, disk=True)).stats
    with TemporaryDirectory() as folder:
        options = SearchOptions(
            symmetry=False,
            threads=1,
            cluster=InProcess(PARTITIONS),
            hand_over=hand_over,
            checkpoint=Path(folder),
        )
        split = search(check, options).stats
        written = sum(each.stat().st_size for each in Path(folder).glob("*/*"))
    assert whole.measured and split.measured and split.measured.machines
    assert split.distinct == whole.distinct
    states, machines = whole.distinct, split.measured.machines
    return Costs(
        distinct=states,
        rate=states / (whole.seconds + whole.measured.checking),
        partitioned_rate=states / (split.seconds + split.measured.checking),
        memory=whole.measured.bytes / states,
        sent=machines.sent / states,
        written=written / states,
        fullest=machines.uneven,
    )


def extrapolated(costs: Costs, states: int) -> dict[str, float]:
    """Return the machines, the minutes and the price of a search of this many states.

    The fullest machine sets the pace. It computes, receives and writes one after the other.
    """
    if states * costs.memory <= BYTES_FOR_STATES:
        machines, share, rate, sent = 1, float(states), costs.rate, 0.0
    else:
        machines = ceil(states * costs.memory * costs.fullest / BYTES_FOR_STATES)
        share, rate, sent = states * costs.fullest / machines, costs.partitioned_rate, costs.sent
    computing = share / (rate * AS_FAST_AS_CORES)
    receiving = share * sent / NETWORK_BYTES_PER_SECOND
    writing = share * costs.written / DISK_BYTES_PER_SECOND
    minutes = (computing + receiving + writing) / 60
    dollars = machines * minutes / 60 * DOLLARS_PER_HOUR
    return {"machines": float(machines), "minutes": minutes, "dollars": dollars}


def main(path: str, name: str, hand_over: str) -> None:
    """Print the figures of one check."""
    costs = measure(path, name, int(hand_over))
    figures = {
        "distinct": costs.distinct,
        "states/s": costs.rate,
        "in partitions": costs.partitioned_rate,
        "bytes/state": costs.memory,
        "sent/state": costs.sent,
        "written/state": costs.written,
        "fullest": costs.fullest,
    }
    for exponent in (10, 11, 12):
        for unit, value in extrapolated(costs, 10**exponent).items():
            figures[f"10^{exponent}: {unit}"] = value
    print(json.dumps(figures))


if __name__ == "__main__":
    main(*sys.argv[1:])
