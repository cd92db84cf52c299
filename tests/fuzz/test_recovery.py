"""The runs that test recovery fail no live design, and find most hangs.

Each design has a counter that grows for ever, and an exact finite twin that a search decides.
`python -m tests.fuzz.test_recovery FIRST LAST` prints the figures.
"""

import sys
from collections import Counter

import pytest

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.outcome import VIOLATED
from modelcheck.core.results.reasons import NotInRuns
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.support.limits import Limits
from tests.loading import load
from tests.searching import search_without_proofs

from .test_without_limits import gaps_pair, messages_pair


def compared(seed):
    """Return what the twin does, and what the runs say. Fail if they call a live design broken."""
    design, twin = (gaps_pair, messages_pair)[seed % 2](seed)
    outcome = search_without_proofs(load(twin)["c"], Limits(states=30_000))
    if not outcome.complete:
        return "too large", ""
    hangs = outcome["L"].verdict in VIOLATED
    result = run_simulation(load(design)["c"], SimulationOptions(200, seed, 100)).outcome["L"]
    assert hangs or not result.is_refuted, f"seed {seed}:\n{design}\n{twin}"
    finding = "clean" if isinstance(result.reason, NotInRuns) else "undecided"
    return "hangs" if hangs else "live", "fails" if result.is_refuted else finding


@pytest.mark.nightly
def test_most_hangs_fail_and_most_live_designs_are_clean():
    tally = Counter(map(compared, range(40)))
    assert tally["hangs", "fails"] > 4 * (tally["hangs", "clean"] + tally["hangs", "undecided"])
    assert tally["live", "clean"] > tally["live", "undecided"]


def test_no_live_design_fails_for_new_seeds(new_seeds):
    for seed in new_seeds:
        compared(seed)


def _print_figures(first, last):
    seeds = {}
    for seed in range(first, last):
        seeds.setdefault(compared(seed), []).append(seed)
    for row, found in sorted(seeds.items()):
        print(*row, len(found), found[:8], sep="\t")


if __name__ == "__main__":
    _print_figures(*map(int, sys.argv[1:]))
