"""Searches larger instances of a check that holds, the smallest first.

An instance is tried when all that are smaller by one have held. So the largest ones that hold stand
for everything between the check and them. Nothing below the check is tried.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator
from operator import ge

from modelcheck.checking.too_large import LEAST_SECONDS_TO_TRY
from modelcheck.core.model.related_checks import Growth
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.beyond_limits import unexamined_goals
from modelcheck.core.results.check_result import LargerInstances, Sizes
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import INTERRUPTION


def grow(
    first: Outcome, growth: Growth, seconds: float, search: Callable[[Settings, float], Outcome]
) -> LargerInstances:
    """Search ever larger instances of a check that holds, for at most `seconds`.

    search  called with the sizes that differ and a time limit; may raise SpecError
    """
    given = growth.sizes.numbers
    deadline = Deadline(seconds)
    start = tuple(given.values())
    failed = None
    held = {start: first.stats.distinct}  # the instances that hold, with their numbers of states
    skipped: list[tuple[Sizes, str | Outcome]] = []
    unexamined: dict[str, None] = {}
    # A heap of (sum of the sizes, most states of an instance just below, sizes).
    waiting = [(sum(sizes), 0, sizes) for sizes in sorted(_neighbours(start, 1))]
    while waiting and failed is None:
        left = deadline.remaining()
        assert left is not None
        if left <= LEAST_SECONDS_TO_TRY:
            break
        *_, sizes = heapq.heappop(waiting)
        changed = growth.sizes.changes_to(dict(zip(given, sizes, strict=True)))
        try:
            outcome = search(changed, round(left / 2 if waiting else left, 1))
        except SpecError as error:
            skipped.append((sizes, error.diagnostics[0].headline))
            continue
        if INTERRUPTION in outcome.limits:
            break
        if outcome.verdict == "violated":  # a runtime error too: `check` fails on that instance
            failed = sizes, outcome
        elif outcome.verdict != "holds":
            skipped.append((sizes, outcome))
        else:
            held[sizes] = outcome.stats.distinct
            unexamined |= dict.fromkeys(unexamined_goals(outcome))
            for larger in _neighbours(sizes, 1):
                below = [
                    sizes
                    for sizes in _neighbours(larger, -1)
                    if all(map(ge, sizes, start, strict=False))
                ]
                if all(sizes in held for sizes in below):
                    heapq.heappush(waiting, (sum(larger), max(held[s] for s in below), larger))
    top = (s for s in held if s != start and held.keys().isdisjoint(_neighbours(s, 1)))
    frontier = tuple(sorted(top, key=lambda sizes: -held[sizes]))
    return LargerInstances(
        growth.sizes, frontier, failed, tuple(skipped), growth.left_alone, tuple(unexamined)
    )


def _neighbours(sizes: Sizes, by: int) -> Iterator[Sizes]:
    return ((*sizes[:i], size + by, *sizes[i + 1 :]) for i, size in enumerate(sizes))


def lack_of_capacity(outcome: Outcome) -> str | None:
    """Return the message of a range or capacity error, if the outcome has no other violation."""
    shown = [
        result for result in outcome.results if result.verdict is Verdict.FAILS and result.trace
    ]
    if any(result.kind not in ("range", "capacity", "always possible") for result in shown):
        return None
    return next((result.failure.reason for result in shown if result.failure), None)
