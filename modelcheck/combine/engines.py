"""A search by either engine, with room enough, or its outcome from the cache of verdicts."""

from __future__ import annotations

import time
from pathlib import Path

from attrs import evolve

from modelcheck.combine.capacities import with_enough_room
from modelcheck.model.conclude import broken_off
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.model.outcome import Outcome
from modelcheck.model.progress import LatestProgress, Progress
from modelcheck.native.search.settings import SearchSettings


def search(
    check: Check,
    limits: Limits,
    engine: str,
    how: SearchSettings,
    cache: Path | None,
    progress: Progress | None,
) -> Outcome:
    """See `api.check`. Raises Refused."""
    tries = list[float]()
    told = None if progress is None else LatestProgress(progress)

    def by_engine(
        sized: Check, limits: Limits, how: SearchSettings, told: Progress | None
    ) -> Outcome:
        if engine == "referee":
            from modelcheck.referee import engine as referee

            return referee.check(sized, limits, how.keep_going, told, how.until)
        from modelcheck.combine.search import native

        tries.append(time.monotonic())
        return native(sized, limits, evolve(how, spent=tries[-1] - tries[0]), told)

    def look_up(
        sized: Check,
        limits: Limits = limits,
        how: SearchSettings = how,
        told: Progress | None = told,
    ) -> Outcome:
        if cache is None:
            return by_engine(sized, limits, how, told)
        from modelcheck.combine.verdict_cache import cached_search

        ends = limits.states, limits.depth, how.keep_going, how.until
        options = repr((engine, ends, how.least, how.surprises, how.symmetry))
        return cached_search(cache, sized, options, lambda: by_engine(sized, limits, how, told))

    def probe(sized: Check, depth: int | None) -> Outcome:
        within = limits if depth is None else evolve(limits, depth=depth)
        # A probe reports errors under other kinds, so the user is not shown what it finds.
        counts = None if told is None else lambda so_far: told(evolve(so_far, violated=()))
        return look_up(sized, within, evolve(how, keep_going=True, until=()), counts)

    try:
        return with_enough_room(check, look_up, probe)
    except KeyboardInterrupt:
        if told is None or not told(told.last):
            raise
        return broken_off(check, told.last)
