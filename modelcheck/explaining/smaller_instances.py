"""Looks for a smaller instance of a check that a limit has left unfinished.

The candidates are listed from the largest to the smallest, and each lowers one size of the one
before it. Every candidate that is tried must be compiled, so the largest one whose search finishes
is found by bisection. Most bugs need only three members but several faults, so a check with more
members first tries three, with all else unchanged.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from math import inf
from time import monotonic

from attrs import evolve

from modelcheck.checking.too_large import LEAST_SECONDS_TO_TRY
from modelcheck.core.model.model import (
    Check,
    ExpectCount,
    ExpectProperty,
    ExpectScenario,
)
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import Proposal, SmallerInstances
from modelcheck.core.results.expectations import is_listed, matters
from modelcheck.core.results.outcome import Outcome
from modelcheck.explaining.grow import lack_of_capacity
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Clock, Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import INTERRUPTION, Limits, StopReason

_MAX_TRIES = 5
"""Each instance that is tried has to be compiled anew, so there are only a few."""

_ENOUGH_MEMBERS = 3


def largest_that_fits(
    first: Outcome,
    check: LoadedCheck,
    limits: Limits,
    search: Callable[[Settings, Limits], Proposal],
    clock: Clock = monotonic,
) -> tuple[SmallerInstances, Settings | None]:
    """Find the largest smaller instance of an unfinished check that fits the limits.

    limits  those of each search, but with the seconds for all together
    search  called with the sizes that differ and the limits; may raise SpecError

    `first` is the outcome of the unfinished search. An instance fits only if it passes, and
    exercises all that `first` did. If the time ends before any is found, the second result has the
    sizes to try next.
    """
    # Lowering the end of a range may cause a range error that the real instance does not have.
    without_ranges = check.sizes()
    untried = list(candidates(check.sizes(ranges=True)))
    instances = SmallerInstances()
    deadline = Deadline(limits.seconds, clock=clock)

    def in_share_of_time(share: float) -> Limits:
        left = deadline.remaining()
        return evolve(limits, seconds=None if left is None else round(share * left, 2))

    has_many = max(check.members().numbers.values(), default=0) > _ENOUGH_MEMBERS
    has_time = (deadline.remaining(inf) or 0) >= LEAST_SECONDS_TO_TRY
    if has_many and has_time and (three := fewer_members(check)) is not None:
        instances = evolve(instances, tried=1)
        with suppress(SpecError):  # the file may name a member that this instance lacks
            few = search(three, in_share_of_time(1 / 2))
            if violates_safety(few.outcome) and not lack_of_capacity(few.outcome):
                return evolve(instances, failed=few), None
            if INTERRUPTION in few.outcome.limits:
                return instances, None
    late = None  # the last instance that has run out of time
    while untried and instances.tried < _MAX_TRIES:
        if (deadline.remaining(inf) or 0) < LEAST_SECONDS_TO_TRY:
            late = untried[len(untried) // 2]
            break
        middle = len(untried) // 2
        sizes = untried[middle]
        smaller = untried[middle + 1 :]
        # Only an instance that does not finish is too large. If it is useless for another reason,
        # such as an error, the smaller ones are likely to be useless as well.
        untried = untried[:middle]
        instances = evolve(instances, tried=instances.tried + 1)
        try:
            tried = search(sizes, in_share_of_time(2 / 3 if smaller or untried else 1))
        except SpecError:
            tried = None
        if tried is None or (not tried.outcome.as_expected and lack_of_capacity(tried.outcome)):
            shortens_a_range = bool(sizes.values.keys() - without_ranges.values.keys())
            if shortens_a_range and instances.fits is None:
                # Start again, and leave the ends of range types alone.
                untried = list(candidates(without_ranges)) or untried
        elif INTERRUPTION in tried.outcome.limits:
            break
        elif tried.outcome.as_expected is None and not tried.outcome.complete:
            # Undecided, so it is still too large.
            untried = smaller
            late = sizes if StopReason.SECONDS in tried.outcome.stop_reasons else None
        elif tried.outcome.as_expected and not _lacks_something(tried.outcome, first):
            instances = evolve(instances, fits=tried)
        elif instances.failed is None and violates_safety(tried.outcome):
            instances = evolve(instances, failed=tried)
    return instances, None if instances.fits or instances.failed else late


def candidates(given: Settings) -> Iterator[Settings]:
    """Yield ever smaller instances, each as the sizes that differ from `given`.

    The largest size is reduced first; among equal sizes, a sort is reduced last. No size goes below
    two, since a single member interacts with nobody, but a fault budget may go down to one.

    From `Node = 3, MAX = 4` come `MAX = 3`, then `MAX = 2`, and last `Node = 2, MAX = 2`.
    """
    sizes = given.numbers

    def spare(name: str) -> int:
        return sizes[name] - (1 if name in given.budgets else 2)

    while high := [name for name in sizes if spare(name) > 0]:
        # A name in mixed case, such as `Node`, is taken to be a sort.
        name = max(high, key=lambda name: (spare(name), name.isupper() or name.islower()))
        sizes[name] -= max(1, sizes[name] // 6)
        yield given.changes_to(sizes)


def fewer_members(check: LoadedCheck) -> Settings | None:
    """Return the sizes that leave at most three members of a kind; None if none can be lowered."""
    members = check.members()
    sizes = members.numbers
    most = min(_ENOUGH_MEMBERS, max(sizes.values(), default=0) - 1)
    if most < 2:  # a single member interacts with nobody
        return None
    return members.changes_to({name: min(size, most) for name, size in sizes.items()})


def at_any_size(check: Check) -> Check:
    """Return a copy of a check without its scenarios, state counts and trace lengths."""
    kept = (
        evolve(expectation, steps=None) if isinstance(expectation, ExpectProperty) else expectation
        for expectation in check.expectations
        if not isinstance(expectation, ExpectCount | ExpectScenario)
    )
    return evolve(check, expectations=tuple(kept))


def violates_safety(outcome: Outcome) -> bool:
    """Return true if the outcome has an unexpected violation of safety, or a runtime error.

    A design that merely gets stuck in a smaller instance usually lacks the members for its quorum.
    """
    check = outcome.check
    unmet = {
        expectation.name
        for expectation in outcome.unmet_expectations
        if isinstance(expectation, ExpectProperty)
    }
    return any(
        result.is_refuted
        and result.kind not in ("reachable", "always possible", "liveness", "deadlock")
        and matters(check, result.name)
        and (result.name in unmet or not is_listed(check, result.name))
        for result in outcome.results
    )


def _lacks_something(small: Outcome, first: Outcome) -> bool:
    """Return true if an action or property line was exercised in `first` but not in `small`."""
    if not small.complete:  # it has found the failure that it looked for
        return False
    enabled = dict(small.stats.enabled)
    if any(count and not enabled.get(name) for name, count in first.stats.enabled):
        return True
    return any(
        in_first.triggered and not in_small.triggered
        for result in first.results
        if result.kind != "scenario"
        for in_first, in_small in zip(result.coverage, small[result.name].coverage, strict=False)
    )
