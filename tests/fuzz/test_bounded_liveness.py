"""Bounded liveness says about a random design only what the plain search says about its twin.

Each design is decided twice: as in a check, and by the rules alone. In so small a design the search
of real states finds most loops first, and would hide the mistakes of the later rules.

    python -m tests.fuzz.test_bounded_liveness FIRST COUNT

tries these seeds, prints each design with a wrong result, and ends with a tally.
"""

from __future__ import annotations

import sys
import traceback
from collections import Counter
from collections.abc import Iterable
from unittest.mock import patch

import pytest

from modelcheck.checking.hangs.bounded import search
from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns, NotBounded
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from tests.cases.recovery.bounded.designs import rules_alone
from tests.covering_alone import whole_search
from tests.fuzz.recovering import CHANNELS, GOALS, random_design
from tests.loading import load

MOST_STATES = 40_000

FEW_STATES = 1 << 12
"""The real states in which a hang is sought. Further ones would take most of the time."""


def truth_of(twin: Outcome, name: str) -> str:
    """Return what a goal is.

    violated   a run within the claim has a fair loop that misses it
    unbounded  no such loop is known, but a run still waits at the twin's highest number
    vacuous    it is never triggered, or no fair run meets its assumption
    live       any other
    """
    results = {result.name: result for result in twin.results}
    own = results[name]
    if own.is_refuted:
        return "violated"
    if results.get(f"{name}Bounded", own).is_refuted:
        return "unbounded"
    return "live" if answer_of(own) == "passes" else "vacuous"


def answer_of(result: PropertyResult | NotBounded) -> str:
    if isinstance(result, NotBounded) or result.verdict is Verdict.UNDECIDED:
        return "is undecided"
    if result.verdict is not Verdict.HOLDS:
        return "fails"
    return "passes" if all(each.triggered for each in result.coverage) else "is never triggered"


WRONG = {
    "violated": ("passes", "is never triggered"),
    # A proof of an endless loop may show that such a goal is violated.
    "unbounded": ("passes", "is never triggered"),
    "vacuous": ("passes", "fails"),
    "live": ("fails", "is never triggered"),
}


def results_of(check: Check) -> dict[str, PropertyResult | NotBounded]:
    with patch.multiple(search, FEW_STATES=FEW_STATES, MANY_STATES=FEW_STATES):
        return BoundedTurns(check, GOALS, SearchOptions()).finish(Deadline())


def examine(seed: int) -> Counter[str]:
    """Assert that no goal of a design gets a wrong result, and count the results."""
    design = random_design(seed)
    twin = whole_search(load(design.twin)["c"], "native", MOST_STATES)
    if not twin.complete:
        return Counter(["designs too large"])
    tally = Counter(["designs"])
    try:
        check = load(design.text)["c"]
        with rules_alone():
            by_rules = results_of(check)
        for name, result in results_of(check).items():
            truth, answer, alone = (
                truth_of(twin, name),
                answer_of(result),
                answer_of(by_rules[name]),
            )
            assert answer not in WRONG[truth], f"{name} is {truth}, but {answer}"
            assert alone not in WRONG[truth], f"{name} is {truth}, but by the rules {alone}"
            if "limit" not in design.features and getattr(result, "verdict", 0) is Verdict.BLOCKS:
                assert twin[name].verdict is Verdict.BLOCKS, f"{name} does not block"
            tally.update([truth, f"{truth} and {answer}"])
            tally.update([f"{truth} and passes by the rules"] * (alone == "passes"))
    except Exception as error:
        error.add_note(f"seed {seed}:\n{design.text}")
        raise
    if tally["live and passes"] and tally["violated and fails"]:
        tally.update(f"both verdicts with {feature}" for feature in design.features)
    return tally


def examine_all(seeds: Iterable[int]) -> Counter[str]:
    return sum(map(examine, seeds), Counter())


def test_a_random_design_gets_the_results_of_its_twin() -> None:
    counts = examine(2)
    assert counts["live and passes"] and counts["violated and fails"]


@pytest.mark.nightly
def test_four_in_five_live_goals_pass_and_no_violated_one() -> None:
    counts = examine_all(range(100))
    assert min(counts["live"], counts["violated"]) > 100 and counts["unbounded"] > 10
    assert counts["live and passes by the rules"] >= 0.8 * counts["live"]
    assert counts["violated and fails"] >= 0.8 * counts["violated"]


@pytest.mark.release
@pytest.mark.timeout(2400)
def test_designs_with_each_feature_get_both_verdicts() -> None:
    counts = examine_all(range(100, 500))
    rare = ("endless fault", "ghost limit", "one of", "per", "process", "purge", "three nodes")
    features = (*CHANNELS, *rare, "terms in messages", "two messages")
    assert [name for name in features if counts[f"both verdicts with {name}"] < 3] == []


def test_new_random_designs_get_the_results_of_their_twins(new_seeds: Iterable[int]) -> None:
    examine_all(new_seeds)


def main(first: int, count: int) -> int:
    tally = Counter({"designs with a wrong result": 0})
    for seed in range(first, first + count):
        try:
            tally.update(examine(seed))
        except Exception:
            traceback.print_exc(limit=-3)
            tally["designs with a wrong result"] += 1
    for kind, number in sorted(tally.items()):
        print(f"{number:6} {kind}")
    for truth, answer in (
        ("live", "passes"),
        ("live", "passes by the rules"),
        ("violated", "fails"),
    ):
        share = tally[f"{truth} and {answer}"] / max(1, tally[truth])
        print(f"{share:6.1%} of the {truth} goals: {answer}")
    return bool(tally["designs with a wrong result"])


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
