"""The covering search says about a random design only what the plain search says.

Most random designs violate something. So every second one loses the properties that it violates,
which leaves those that a union of states is most likely to violate wrongly.

    python -m tests.fuzz.test_covering FIRST COUNT

tries these seeds, prints each design that differs, and ends with a tally.
"""

from __future__ import annotations

import sys
import traceback
from collections import Counter
from collections.abc import Iterable

import pytest

from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.results.outcome import Verdict
from tests.covering_alone import (
    covered_names,
    covering_search,
    decided_by,
    differences,
    whole_search,
)
from tests.fuzz.networks import CHANNELS, random_design
from tests.loading import load


def examine(seed: int) -> Counter[str]:
    """Assert that the two searches agree on a design, and count what kind of design it is."""
    design = random_design(seed)
    text = design.text()
    check = load(text)["c"]
    plain = whole_search(check, "native")
    if seed % 2 and plain.complete and plain.verdict != "holds":
        text = design.text({r.name for r in plain.results if r.verdict is not Verdict.HOLDS})
        check = load(text)["c"]
        plain = whole_search(check, "native")
    if not plain.complete:
        return Counter(["too large"])
    try:
        search = covering_search(check)
        assert differences(search, plain) == []
    except Exception as error:
        error.add_note(f"seed {seed}:\n{text}")
        raise
    is_correct = all(result.verdict is Verdict.HOLDS for result in plain.results)
    is_decided = len(decided_by(search)) == len(plain.results)
    kinds = {
        "designs": True,
        "correct": is_correct,
        "covered at first": bool(search.work),
        "covered in the end": bool(covered_names(search)),
        "decided": is_decided,
        "decided and correct": is_decided and is_correct,
        "ended by a runtime error": not search.found.keys().isdisjoint(ERROR_KINDS),
        "with tracked elements": bool(search.tracked.items),
    } | {f"decided with {feature}": is_decided for feature in design.features}
    return Counter(kind for kind, is_so in kinds.items() if is_so)


def examine_all(seeds: Iterable[int]) -> Counter[str]:
    return sum(map(examine, seeds), Counter())


def test_a_few_random_designs_get_the_results_of_the_plain_search() -> None:
    assert examine_all(range(4))["decided"]


@pytest.mark.nightly
def test_most_random_designs_are_decided_as_by_the_plain_search() -> None:
    seeds = range(150)
    counts = examine_all(seeds)
    assert counts["decided"] > len(seeds) / 2 and counts["correct"] >= len(seeds) / 3


@pytest.mark.release
def test_designs_with_each_feature_are_decided() -> None:
    counts = examine_all(range(150, 700))
    rare = ("budget", "constraint", "crash", "goal", "history", "let", "limit", "process", "step")
    assert [name for name in (*CHANNELS, *rare) if counts[f"decided with {name}"] < 5] == []


def test_new_random_designs_get_the_results_of_the_plain_search(new_seeds: Iterable[int]) -> None:
    examine_all(new_seeds)


def main(first: int, count: int) -> int:
    tally = Counter({"differed": 0})
    for seed in range(first, first + count):
        try:
            tally.update(examine(seed))
        except Exception:
            traceback.print_exc(limit=-3)
            tally["differed"] += 1
    for kind, number in sorted(tally.items()):
        print(f"{number:6} {kind}")
    return bool(tally["differed"])


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
