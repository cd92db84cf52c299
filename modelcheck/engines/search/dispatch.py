"""Runs a search with the chosen engine, with capacity inference and the verdict cache.

The local functions of `search` are layers around the engine. From the outside in:

1. `with_enough_capacity` repeats the search until no value exceeds a bound that the tool has
   inferred. It passes on `sized`, the check with the current bounds.
2. `reduced` removes the ghost variables that nothing reads, and searches a pipeline by stages.
3. `look_up` returns a cached outcome, if there is one.
4. `by_engine` calls the native engine or the reference engine.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from contextlib import suppress

from attrs import evolve

from modelcheck.core.analysis.unread_ghosts import unread_ghosts
from modelcheck.core.model.capacities import BoundTooLarge, Raised
from modelcheck.core.model.model import Check, Model
from modelcheck.core.results.conclude import broken_off
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import NOTHING, LatestProgress, Progress
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search.capacities import with_enough_capacity
from modelcheck.engines.search.ghosts import without_storing
from modelcheck.engines.search.remembered_capacities import RememberedCapacities
from modelcheck.engines.search.stages.search import search_by_stages
from modelcheck.support.deadline import Deadline
from modelcheck.support.effort import charged_to, count_one, effort_so_far
from modelcheck.support.stopping import NOTE_GRACE_SECONDS, OutOfTime, stopping_when


def search(
    check: Check,
    options: SearchOptions,
    progress: Progress | None = None,
    annotate: Callable[[Outcome], Outcome] = lambda outcome: outcome,
    deadline: Deadline | None = None,
    interpreter: Callable[[Model], Semantics] = Semantics,
) -> Outcome:
    """Search a check, again with larger inferred bounds where needed. Raises SpecError.

    annotate  adds explanations to the outcome; they are left out if the time limit ends it
    deadline  the caller's; the search ends at this or after `options.limits.seconds`
    interpreter  makes the interpreter with which the reference engine searches a model
    """
    began = effort_so_far()
    on_progress = _reporting(progress, deadline)
    callers_time = (deadline or Deadline()).only_time()
    deadline = callers_time.within(options.limits.seconds).interrupted_by(
        lambda: on_progress is not None and on_progress(on_progress.last)
    )

    @functools.cache
    def engine_deadline() -> Deadline:
        """The one deadline of all tries. It starts with the first, once the engine is imported."""
        return callers_time.within(options.limits.seconds)

    capacities = RememberedCapacities(check, options)
    searched: list[Model] = []

    def remember(raised: Raised) -> None:
        capacities.remember(raised)
        if options.checkpoint is not None:  # no search will read the levels with smaller bounds
            from modelcheck.engines.native.engine import discard_checkpoints

            for model in searched:
                discard_checkpoints(options.checkpoint, model)
        searched.clear()

    def by_engine(sized: Check, options: SearchOptions, on_progress: Progress | None) -> Outcome:
        if options.engine == "reference":
            from modelcheck.engines.reference import engine as reference

            count_one("searches")
            with charged_to("searching"):
                return reference.check(
                    sized,
                    options.limits,
                    options.keep_going,
                    on_progress,
                    options.until,
                    engine_deadline(),
                    stop_at_failure=options.stop_at_failure,
                    needs_only_goals=options.needs_only_goals,
                    interpreter=interpreter,
                )
        from modelcheck.engines.search.native import native

        return native(sized, options, on_progress, engine_deadline())

    def reduced(
        sized: Check, options: SearchOptions = options, on_progress: Progress | None = on_progress
    ) -> Outcome:
        if options.shared is None:
            ghosts = unread_ghosts(sized.model)
        else:  # shared code is found by the identity of the actions
            ghosts = options.shared.compiled(sized.model, "ghosts", unread_ghosts)
        return without_storing(
            ghosts,
            sized,
            lambda reduced_check: search_by_stages(reduced_check, options, on_progress, look_up),
        )

    def look_up(sized: Check, options: SearchOptions, on_progress: Progress | None) -> Outcome:
        searched.append(sized.model)
        if options.cache is None:
            return by_engine(sized, options, on_progress)
        from modelcheck.engines.search.verdict_cache import cached_search

        key = options.cache_key()
        return cached_search(
            options.cache, sized, key, lambda: by_engine(sized, options, on_progress)
        )

    def probe(sized: Check, steps: int | None) -> Outcome:
        """Search on past all violations, for an overflow that another error has hidden."""
        limits = options.limits if steps is None else evolve(options.limits, depth=steps + 1)
        # A probe reports errors under other kinds, so the user is not shown what it finds.
        counts = (
            None if on_progress is None else lambda so_far: on_progress(evolve(so_far, violated=()))
        )
        return reduced(sized, evolve(options, limits=limits, keep_going=True, until=()), counts)

    try:
        # The engines stop by themselves. This covers what is evaluated before and between them.
        with stopping_when(deadline.is_over, NOTE_GRACE_SECONDS):
            outcome = with_enough_capacity(
                check, reduced, probe, capacities.start, remember, capacities.after_miss
            )
    except OutOfTime:
        return broken_off(
            check, NOTHING if on_progress is None else on_progress.last, deadline.reason
        )
    except BoundTooLarge:
        # The caller has chosen to give up here, so this counts as an interruption.
        return broken_off(check, NOTHING if on_progress is None else on_progress.last)
    except KeyboardInterrupt:
        if on_progress is None or not on_progress(on_progress.last):
            raise
        return broken_off(check, on_progress.last)
    # The final bounds are worth keeping for an edited file only if no limit has cut the search
    # short, and no value has outgrown them.
    if not outcome.limits and not any(
        warning.id == "keeps-growing" for warning in outcome.warnings
    ):
        capacities.keep_across_edits()
    with suppress(OutOfTime), stopping_when(deadline.is_over, NOTE_GRACE_SECONDS):
        outcome = annotate(outcome)
    return evolve(outcome, stats=evolve(outcome.stats, effort=effort_so_far().since(began)))


def _reporting(progress: Progress | None, deadline: Deadline | None) -> LatestProgress | None:
    """Return the callback for the engines, which also tells them if the deadline is interrupted.

    They read the clock at every state, but an interrupt callback may be too expensive for that.
    """
    if deadline is None:
        return None if progress is None else LatestProgress(progress)
    return LatestProgress(
        lambda so_far: (progress is not None and progress(so_far)) or deadline.is_interrupted()
    )
