"""Which tests each tier runs, and in which order. `tests/README.md` describes the tiers.

Nothing here depends on pytest: `tests/plugin.py` turns its items into `Test` values.
"""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from enum import Enum, IntEnum, auto
from itertools import zip_longest

from attrs import frozen

from tests.durations import UNLISTED


class Tier(IntEnum):
    """A selection of tests. Each tier includes the lower ones."""

    QUICK = auto()
    CI = auto()
    FULL = auto()


BUDGETS = {Tier.QUICK: 112.0, Tier.CI: 580.0}
"""The measured CPU seconds that a tier may hold. The full tier is limited by the clock instead."""

CHANGED_BUDGET = 60.0
"""Further CPU seconds in the CI tier, for the tests of protocols that have changed."""
LEAST_CHANGED_COST = 0.5
"""Tests of one protocol share searches, so they may have been measured as cheaper than they are."""

ROTATION_SHARE = 480.0
"""The measured CPU seconds of one test function in the rotation; its further cases come last."""

FIRST_CASE_DISCOUNT = 4
"""The cheapest case of a test function is ranked as if it cost this many times less.

One case of a further function finds more mistakes than a further case of the same function.
"""


class Sweep(Enum):
    """The role of the shipped protocol on which a test is run."""

    COVERING = auto()
    OTHER = auto()


@frozen(eq=False)
class Test:
    """One test case, with all that decides where it runs.

    id         the node id
    measured   its CPU seconds; None if it is not listed in `durations.json`
    always_in  the tier that runs it whatever it costs, if any
    slow       it is kept out of the quick tier
    large      it has the mark `full`: it runs only in the rotation of the full tier
    random     it draws new seeds, which only the full tier does
    sweep      None unless it is one case of a sweep over the shipped protocols
    changed    the protocol of that case has changed
    """

    __test__ = False

    id: str
    measured: float | None = None
    always_in: Tier | None = None
    slow: bool = False
    large: bool = False
    random: bool = False
    sweep: Sweep | None = None
    changed: bool = False

    @property
    def cost(self) -> float:
        return UNLISTED if self.measured is None else self.measured

    @property
    def function(self) -> str:
        return self.id.partition("[")[0]

    @property
    def lowest_tier(self) -> Tier:
        """The lowest tier that may run the test, if its protocol has not changed."""
        if self.large or self.random or self.sweep is Sweep.OTHER or self.always_in is Tier.FULL:
            return Tier.FULL
        return Tier.CI if self.slow else Tier.QUICK


@frozen
class FullRun:
    """The tests of the full tier, in the order in which they start.

    required  these run however long they take
    regular   the remaining ordinary tests, after the random ones; they run while there is time
    rotation  acceptance sizes and sweeps, in an order drawn from the seed; likewise
    """

    required: list[Test]
    regular: list[Test]
    rotation: list[Test]


def select(tests: Sequence[Test], tier: Tier) -> list[Test]:
    """The tests of the quick or the CI tier, in their given order.

    First come those that must run. The rest of the budget is filled with the cheapest tests.
    """
    eligible = [test for test in tests if test.lowest_tier <= tier]
    chosen = {test for test in eligible if _must_run(test, tier)}
    if tier is Tier.CI:
        chosen.update(select(tests, Tier.QUICK))
    left = BUDGETS[tier] - sum(test.cost for test in chosen)
    candidates = [test for test in _ranked(eligible) if test not in chosen]
    chosen.update(_fill(candidates, left, lambda test: test.cost))
    if tier is Tier.CI:
        chosen.update(_for_changed_protocols(test for test in tests if test not in chosen))
    return [test for test in tests if test in chosen]


def full_run(tests: Sequence[Test], seed: int) -> FullRun:
    """Arrange all tests for the full tier."""
    chance = random.Random(seed)
    in_ci = select(tests, Tier.CI)
    taken = set(in_ci)
    pinned, drawing, regular, rotation = [], [], [], []
    for test in tests:
        if test in taken:
            continue
        if test.random:
            drawing.append(test)
        elif test.always_in is not None and not test.large:
            pinned.append(test)
        elif test.large or test.sweep is not None:
            rotation.append(test)
        else:
            regular.append(test)
    # If time runs out early, different tests are left out in each run.
    chance.shuffle(drawing)
    files = _grouped(regular, lambda test: test.id.partition("::")[0])
    chance.shuffle(files)
    regular = [test for file in files for test in file]
    rotation = sorted(_in_turns(rotation, chance), key=lambda test: not test.changed)
    within_share = {
        test
        for cases in _grouped(rotation, lambda test: test.function)
        for test in _fill(cases, ROTATION_SHARE, lambda test: test.cost)
    }
    rotation.sort(key=lambda test: test not in within_share)
    return FullRun(in_ci + pinned, drawing + regular, rotation)


def _must_run(test: Test, tier: Tier) -> bool:
    return test.measured is None or (test.always_in is not None and test.always_in <= tier)


def _ranked(tests: Sequence[Test]) -> list[Test]:
    functions = _grouped(tests, lambda test: test.function)
    first_cases = {min(cases, key=lambda test: test.cost) for cases in functions}
    return sorted(
        tests, key=lambda test: test.cost / (FIRST_CASE_DISCOUNT if test in first_cases else 1)
    )


def _for_changed_protocols(tests: Iterable[Test]) -> list[Test]:
    changed = [test for test in tests if test.changed and not test.large]
    changed.sort(key=lambda test: (test.always_in is None, test.cost))
    return _fill(changed, CHANGED_BUDGET, lambda test: max(test.cost, LEAST_CHANGED_COST))


def _fill(tests: Iterable[Test], seconds: float, cost: Callable[[Test], float]) -> list[Test]:
    """Take each test in turn if it still fits into `seconds`."""
    taken = []
    for test in tests:
        if cost(test) <= seconds:
            taken.append(test)
            seconds -= cost(test)
    return taken


def _in_turns(tests: Sequence[Test], chance: random.Random) -> list[Test]:
    """Shuffle so that every function has one case before any function has two."""
    functions = _grouped(tests, lambda test: test.function)
    chance.shuffle(functions)
    for cases in functions:
        chance.shuffle(cases)
    return [test for turn in zip_longest(*functions) for test in turn if test is not None]


def _grouped(tests: Iterable[Test], key: Callable[[Test], str]) -> list[list[Test]]:
    groups: dict[str, list[Test]] = defaultdict(list)
    for test in tests:
        groups[key(test)].append(test)
    return list(groups.values())
