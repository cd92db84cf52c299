"""A search by either engine, with room enough, or its outcome from the cache of verdicts."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from attrs import evolve

from modelcheck.driver.capacities import with_enough_room
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.model.stopping import NOTE_GRACE_SECONDS, OutOfTime, TimeLimit, stopping_when
from modelcheck.native.settings import SearchSettings
from modelcheck.results.conclude import broken_off
from modelcheck.results.outcome import Outcome
from modelcheck.results.progress import NOTHING, LatestProgress, Progress


def search(
    check: Check,
    limits: Limits,
    engine: str,
    how: SearchSettings,
    cache: Path | None,
    progress: Progress | None,
    annotate: Callable[[Outcome], Outcome] = lambda outcome: outcome,
) -> Outcome:
    """See `api.check`. Raises Refused.

    annotate  adds explanations to the outcome; they are left out if the time limit ends it
    """
    told = None if progress is None else LatestProgress(progress)
    time_limit = TimeLimit(limits.seconds, lambda: told is not None and told(told.last))
    first_try: float | None = None

    def by_engine(
        sized: Check, limits: Limits, how: SearchSettings, told: Progress | None
    ) -> Outcome:
        nonlocal first_try
        if first_try is None:
            first_try = time.monotonic()
        spent = time.monotonic() - first_try
        if engine == "referee":
            from modelcheck.reference import engine as referee

            return referee.check(sized, limits, how.keep_going, told, how.until, spent)
        from modelcheck.driver.search import native

        return native(sized, limits, evolve(how, spent=spent), told)

    def look_up(
        sized: Check,
        limits: Limits = limits,
        how: SearchSettings = how,
        told: Progress | None = told,
    ) -> Outcome:
        if cache is None:
            return by_engine(sized, limits, how, told)
        from modelcheck.driver.verdict_cache import cached_search

        ends = limits.states, limits.depth, how.keep_going, how.until
        options = repr((engine, ends, how.least, how.surprises, how.symmetry))
        return cached_search(cache, sized, options, lambda: by_engine(sized, limits, how, told))

    def probe(sized: Check, depth: int | None) -> Outcome:
        within = limits if depth is None else evolve(limits, depth=depth)
        # A probe reports errors under other kinds, so the user is not shown what it finds.
        counts = None if told is None else lambda so_far: told(evolve(so_far, violated=()))
        return look_up(sized, within, evolve(how, keep_going=True, until=()), counts)

    try:
        # The engines stop by themselves. This covers what is evaluated before and between them.
        with stopping_when(time_limit.is_over, NOTE_GRACE_SECONDS):
            outcome = with_enough_room(check, look_up, probe)
    except OutOfTime:
        return broken_off(check, NOTHING if told is None else told.last, time_limit.reason)
    except KeyboardInterrupt:
        if told is None or not told(told.last):
            raise
        return broken_off(check, told.last)
    with suppress(OutOfTime), stopping_when(time_limit.is_over, NOTE_GRACE_SECONDS):
        outcome = annotate(outcome)
    return outcome
