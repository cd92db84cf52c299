"""Measures checkpoints and clusters, and works out on paper what a large cluster would do.

python -m benchmarks.scale checkpoints    # beside the same search without them
python -m benchmarks.scale parts          # 16 parts in one process; from that, the paper
python -m benchmarks.scale ray            # two nodes on this machine, beside `-j 2`
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import time
from math import ceil
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any

from modelcheck import api
from modelcheck.model.limits import Limits
from modelcheck.native.cluster.exchange import InProcess
from modelcheck.results.outcome import Measured, Outcome

MODELS = Path(__file__).parent / "models"
CHECKS = {
    "twophase": "n9",
    "fenced": "n3e3w2l3",
    "fenced_fair": "one",
    "filter": "n5",
    "kafka": "p2r2e4t2l3",
    "paxos": "a3b4v2",
    "mutex": "c7",
    "chain": "w15k3",
    "replicated_log": "e3n3",
    "window": "l50000",
}
ON_PAPER = ("twophase", "kafka", "replicated_log")
LIMITS = Limits(states=12_000_000)
PARTS = 16

# Assumed of a rented machine.
BYTES_FOR_STATES = 200 << 30
AS_FAST_AS_CORES = 8
NETWORK_BYTES_A_SECOND = 1e9
DISK_BYTES_A_SECOND = 2e8
DOLLARS_AN_HOUR = 2


def searched(model: str, **how: Any) -> tuple[Outcome, Measured, float]:
    """Without symmetry; with the seconds of the search and of what is judged after it."""
    check = api.load(MODELS / f"{model}.model")[CHECKS[model]]
    outcome = api.check(check, LIMITS, symmetry=False, **how)
    cost = outcome.stats.measured
    assert cost is not None and outcome.as_expected is not False
    return outcome, cost, outcome.stats.seconds + cost.checking


def size_of(folder: str) -> int:
    return sum(each.stat().st_size for each in Path(folder).glob("*/*"))


def table(*header: str) -> None:
    row(*header)
    print("|---" + "|--:" * (len(header) - 1) + "|")


def row(*cells: object) -> None:
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def checkpoints(runs: int) -> None:
    table("model", "words", "states", "plain s", "writing", "reading back", "bytes a state")
    for model in CHECKS:
        straight, cost, _ = searched(model)  # and compiles
        plain, writing, reading = list[float](), list[float](), list[float]()
        for _ in range(runs):
            with TemporaryDirectory() as folder:
                for times, place in ((plain, None), (writing, folder), (reading, folder)):
                    outcome, _, seconds = searched(model, checkpoint=place)
                    assert outcome.stats == straight.stats
                    times.append(seconds)
                size = size_of(folder)
        more, back = (median(each) / median(plain) for each in (writing, reading))
        figures = f"{median(plain):.2f}", f"{more:.2f}", f"{back:.2f}", f"{size / cost.stored:.1f}"
        row(model, cost.words, f"{cost.stored:,}", *figures)


def parts(runs: int) -> None:
    """One thread does everything, so that its time is the processor time of all parts."""
    table("model", "states a second", "in parts", "bytes a state", "sent", "written", "fullest")
    measured = []
    for model in ON_PAPER:
        _, whole, _ = searched(model, threads=1)
        alone, spread = list[float](), list[float]()
        for _ in range(runs):
            alone.append(whole.stored / searched(model, threads=1)[2])
            exchange = InProcess(PARTS)
            with TemporaryDirectory() as folder:
                how = {"cluster": exchange, "hand_over": 20_000, "checkpoint": folder}
                _, cost, seconds = searched(model, threads=1, **how)
                written = size_of(folder) / cost.stored
            spread.append(cost.stored / seconds)
        assert cost.machines is not None and cost.stored == whole.stored
        each, sent = whole.bytes / whole.stored, cost.machines.sent / cost.stored
        figures = median(spread), each, sent, written, cost.machines.uneven
        rates = (f"{median(rate) / 1e6:.2f}M" for rate in (alone, spread))
        row(model, *rates, *(f"{figure:.1f}" for figure in figures[1:4]), f"{figures[4]:.2f}")
        measured.append((model, median(alone), *figures))
    print()
    table(
        "like", "states", "machines", "minutes", "of these network, disk", "checkpoint", "dollars"
    )
    for figures in measured:
        on_paper(*figures)


def on_paper(
    model: str, plain: float, rate: float, each: float, sent: float, written: float, fullest: float
) -> None:
    """The fullest machine sets the pace. It computes, receives and writes one after the other."""
    for exponent in (10, 11, 12):
        states = 10**exponent
        alone = states * each <= BYTES_FOR_STATES
        count = 1 if alone else ceil(states * each * fullest / BYTES_FOR_STATES)
        most = states if alone else states * fullest / count
        network = 0 if alone else most * sent / NETWORK_BYTES_A_SECOND / 60
        disk = most * written / DISK_BYTES_A_SECOND / 60
        minutes = most / ((plain if alone else rate) * AS_FAST_AS_CORES) / 60 + network + disk
        times = f"{minutes:.0f}", f"{network:.0f}, {disk:.0f}"
        dollars = count * minutes / 60 * DOLLARS_AN_HOUR
        row(
            model,
            f"10^{exponent}",
            count,
            *times,
            f"{states * written / 1e12:.2f} TB",
            f"{dollars:.0f}",
        )


def ray(runs: int) -> None:
    from tests.system.ray.nodes import Nodes

    def timed(check: str, *more: str) -> tuple[float, float]:
        """Seconds of the search without the start of the workers, and of the whole command."""
        call = [sys.executable, "-m", "modelcheck", "check", str(MODELS / "twophase.model"), check]
        call += ["--symmetry", "off", "-j", "2", "--format", "json", *more]
        began = time.monotonic()
        done = subprocess.run(call, capture_output=True, check=True)  # so the counts are right
        stats = json.loads(done.stdout)["files"][0]["checks"][0]["stats"]
        starting = stats["machines"]["starting"] if more else 0
        return stats["seconds"] - starting, time.monotonic() - began

    table("check", "`-j 2`, search s", "command s", "Ray, search s", "command s", "ratios")
    with Nodes(2):
        for check in ("n9", "n10"):
            hows = (), ("--cluster", "auto", "--hand-over", "30000")
            rounds = [[s for how in hows for s in timed(check, *how)] for _ in range(runs + 1)]
            a, b, c, d = (median(each) for each in zip(*rounds[1:], strict=True))
            row(check, *(f"{each:.2f}" for each in (a, b, c, d)), f"{c / a:.2f}, {d / b:.2f}")


def main() -> None:
    benchmarks = {each.__name__: each for each in (checkpoints, parts, ray)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("benchmark", choices=benchmarks)
    parser.add_argument("-n", type=int, default=5, help="runs, of which the median counts")
    options = parser.parse_args()
    benchmarks[options.benchmark](options.n)


if __name__ == "__main__":
    main()
