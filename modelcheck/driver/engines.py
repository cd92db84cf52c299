"""A search by either engine, with room enough, or its outcome from the cache of verdicts."""

from __future__ import annotations

import functools
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from attrs import evolve

from modelcheck.driver.capacities import with_enough_room
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.model.stopping import NOTE_GRACE_SECONDS, OutOfTime, stopping_when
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
    deadline = Deadline(limits.seconds).interrupted_by(lambda: told is not None and told(told.last))

    @functools.cache
    def engine_deadline() -> Deadline:
        """The one deadline of all tries. It starts with the first, once the engine is imported."""
        return Deadline(limits.seconds)

    def by_engine(
        sized: Check, limits: Limits, how: SearchSettings, told: Progress | None
    ) -> Outcome:
        if engine == "referee":
            from modelcheck.reference import engine as referee

            return referee.check(sized, limits, how.keep_going, told, how.until, engine_deadline())
        from modelcheck.driver.search import native

        return native(sized, limits, how, told, engine_deadline())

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
        with stopping_when(deadline.is_over, NOTE_GRACE_SECONDS):
            outcome = with_enough_room(check, look_up, probe)
    except OutOfTime:
        return broken_off(check, NOTHING if told is None else told.last, deadline.reason)
    except KeyboardInterrupt:
        if told is None or not told(told.last):
            raise
        return broken_off(check, told.last)
    with suppress(OutOfTime), stopping_when(deadline.is_over, NOTE_GRACE_SECONDS):
        outcome = annotate(outcome)
    return outcome
