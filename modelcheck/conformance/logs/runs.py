"""`check_run`: decides whether the model explains the events of one key.

A search that fails may only have met a bound. That bound is lifted, and the search is repeated. A
run is rejected only if its last search met no obstacle, and larger bounds and sorts do not help.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import NamedTuple

from modelcheck.conformance.logs.closest import dead_end, early_end
from modelcheck.conformance.logs.events import EventBeyondBounds
from modelcheck.conformance.logs.index import RunIndex
from modelcheck.conformance.logs.lifter import BoundLifter
from modelcheck.conformance.logs.result import DeadEnd, Disabled, EarlyEnd
from modelcheck.conformance.logs.search import LogSearch
from modelcheck.conformance.logs.searcher import Searcher
from modelcheck.conformance.tracking.assumptions import gaps_of_growth, gaps_of_sizes
from modelcheck.conformance.tracking.bounds import UNBOUNDED, Bound, WidenedCheck
from modelcheck.conformance.tracking.influence import Role
from modelcheck.conformance.tracking.obstacles import (
    BeyondType,
    NeedsSettings,
    Obstacle,
    bounds_behind,
)
from modelcheck.conformance.tracking.patterns import numbers_in
from modelcheck.conformance.tracking.properties import PropertyViolation
from modelcheck.conformance.tracking.transitions import beyond_types
from modelcheck.conformance.tracking.triggers import PropertyLine
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.terms import Universe
from modelcheck.core.model.visit import walk
from modelcheck.core.results.caveats import Gap
from modelcheck.engines.reference.attempts import GuardFalse, NothingToChoose
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Stop

_MOST_FAILED_LIFTS = 3
"""Bounds stop growing once they have grown this often in a row without explaining more events."""

_MOST_NEW_MEMBERS = 3
"""Before a rejection, a sort is tried with up to this many further members."""

_VISITS_FOR_NEW_MEMBERS = 2000
"""Such a try may visit this many states, and twice as many as the search that has failed."""


class Explained(NamedTuple):
    """One or more runs that the model explains, with what a pass has to say about them.

    unapplied        the lines of properties that may not have applied, so that the runs are no
                     evidence for them
    unlogged         the number of unlogged steps
    disabled_within  the `if_enabled` actions that a larger parameter might enable, each with it
    raised_alone     the raised bounds of the runs that pass only with their own, smaller sorts
    gaps             what such runs leave unexamined
    """

    unapplied: frozenset[PropertyLine]
    unlogged: int = 0
    disabled_within: Mapping[str, str] = {}
    raised_alone: Mapping[Bound, int] = {}
    gaps: tuple[Gap, ...] = ()

    def combined(self, other: Explained) -> Explained:
        """Return what holds for the runs of both."""
        return Explained(
            self.unapplied & other.unapplied,
            self.unlogged + other.unlogged,
            {**self.disabled_within, **other.disabled_within},
            {**self.raised_alone, **other.raised_alone},
            tuple(dict.fromkeys(self.gaps + other.gaps)),
        )


class Unexplained(NamedTuple):
    """A run that is rejected, or undecided because of its `obstacles`.

    instance     the one in which it failed
    run          None if the first pass failed, or a limit ended the whole check
    explained    the number of its events that the closest run of the model explains
    assumptions  the sizes of sorts up to which a rejection is known to stand
    """

    instance: WidenedCheck
    run: RunIndex | None
    obstacles: tuple[Obstacle, ...]
    explained: int = 0
    dead_end: DeadEnd | None = None
    early_end: EarlyEnd | None = None
    violation: PropertyViolation | None = None
    assumptions: tuple[str, ...] = ()

    @property
    def is_rejected(self) -> bool:
        """True if the search was complete, so that no run of the model explains the events."""
        return not self.obstacles


def check_run(
    run: RunIndex, lifter: BoundLifter, searcher: Searcher, unapplied: frozenset[PropertyLine]
) -> Explained | Unexplained:
    """Check the events of one key, and lift the bounds that they need. Raises OutOfTime.

    unapplied  the lines of properties for which the earlier runs are no evidence
    """
    shared = _search_and_lift(run, lifter, searcher, unapplied)
    if isinstance(shared, Explained):
        return shared
    own_sorts = lifter.sorts_for([run])
    if own_sorts == lifter.instance.request.sorts:
        return shared
    # Other keys have made a sort larger than this run needs, so it gets a second try without them.
    own = lifter.fork(own_sorts)
    try:
        alone = _search_and_lift(run, own, searcher, unapplied)
    except EventBeyondBounds as beyond:  # a bound cannot be lifted at these sizes
        alone = Unexplained(own.instance, run, (BeyondType(beyond.cause.key, beyond.cause.number),))
    if isinstance(alone, Explained):
        # The logs do not show whether the further members belong to this run. Its pass also rests
        # on bounds that other keys may not be free to lift.
        gaps = (*gaps_of_sizes(lifter.instance, own_sorts), *gaps_of_growth(own.instance))
        return alone._replace(raised_alone=own.instance.raised, gaps=gaps)
    if alone.is_rejected:
        return alone
    return shared._replace(obstacles=shared.obstacles or alone.obstacles)


def _search_and_lift(
    run: RunIndex, lifter: BoundLifter, searcher: Searcher, unapplied: frozenset[PropertyLine]
) -> Explained | Unexplained:
    """Search one run, and again with larger bounds as long as a bound is in the way."""
    best_depth = -1
    failed_lifts = 0
    must_stop = lifter.instance.request.require_stop
    while True:
        instance = lifter.instance
        search, obstacles = searcher.attempt(
            instance, run, len(run), main=True, must_stop=must_stop, unapplied=unapplied
        )
        transitions = search.problem.transitions
        if search.found is not None:
            # Copied first, because the searches of `always_applies` add those of other runs.
            doubts = dict(transitions.disabled_within)
            applied = unapplied - search.found.unapplied
            certain = {
                line for line in applied if searcher.always_applies(line, instance, run, search)
            }
            return Explained(unapplied - certain, search.found.unlogged, doubts)
        end = dead_end(search)
        if end is not None:
            for event in (end.event, *end.others):
                obstacles += tuple(beyond_types(event, transitions.actions))
        obstacles = tuple(o for o in dict.fromkeys(obstacles) if not _is_wrong_number(o, instance))
        if obstacles:
            bounds = bounds_behind(instance, obstacles)
        else:
            bounds = _bounds_that_help(instance, run, end, searcher)
        failed_lifts = failed_lifts + 1 if search.depth <= best_depth else 0
        best_depth = max(best_depth, search.depth)
        # Larger bounds only add states to a search that already has too many.
        has_too_many_states = any(isinstance(obstacle, Stop) for obstacle in obstacles)
        is_hopeless = failed_lifts >= (1 if has_too_many_states else _MOST_FAILED_LIFTS)
        # No `limit` or type was reached, and a guard ranges over a bound's type. Lifting that
        # bound would change the rule, so it is left to the user.
        is_design = not obstacles and _stopped_by_quantifier(end, instance, bounds)
        if is_hopeless or is_design or not lifter.lift_for_run(bounds, run):
            break
    failure = Unexplained(
        instance,
        run,
        obstacles=(*obstacles, *lifter.advice(bounds, in_rule=not obstacles)),
        explained=max(0, search.depth),
        dead_end=end,
        early_end=early_end(search),
        violation=search.violation,
    )
    return _with_new_members(failure, search, searcher) if failure.is_rejected else failure


def _is_wrong_number(obstacle: Obstacle, instance: WidenedCheck) -> bool:
    """Return true for a logged number outside a type that no bound could extend to it."""
    if not isinstance(obstacle, BeyondType):
        return False
    return abs(obstacle.number) < UNBOUNDED and not bounds_behind(instance, [obstacle])


def _bounds_that_help(
    instance: WidenedCheck, run: RunIndex, end: DeadEnd | None, searcher: Searcher
) -> dict[Bound, int]:
    """Return the bounds with whose increase the model explains more than the closest run.

    A bound can stop a step without being reached: in a `when`, or as the end of a domain.
    """
    if end is None or isinstance(end.mismatch, PropertyViolation):
        return {}
    events = (end.event, *end.others)
    patterns = [(*e.arguments.values(), *(fact.pattern for fact in e.facts)) for e in events]
    patterns += [(pattern,) for event in events for _, pattern in event.returned]
    needed = max(numbers_in(tuple(patterns)), default=0)
    # More members would change the design, and an enumerated type must stay small.
    suspects = [
        bound
        for bound, influence in instance.influences.items()
        if isinstance(bound, str) and not instance.is_set_by_user(bound)
        if Role.MEMBERS not in influence.roles
    ]
    groups = [[bound] for bound in suspects] + ([suspects] if len(suspects) > 1 else [])
    for group in groups:
        sizes: dict[Bound, int] = {}
        for bound in group:
            is_enumerated = Role.ENUMERATED in instance.influences[bound].roles
            sizes[bound] = instance.larger(bound, min(needed, 256) if is_enumerated else needed)
        larger = instance.with_values(sizes)
        # The bound may also raise the first key of a map, or add keys to a map in a set.
        with suppress(EventBeyondBounds, SpecError):
            if larger and searcher.attempt(larger, run, end.explained + 1).search.found:
                return sizes
    return {}


def _stopped_by_quantifier(
    end: DeadEnd | None, instance: WidenedCheck, bounds: Iterable[Bound]
) -> bool:
    """Return true if the closest run ends at a false condition that enumerates a bound's type.

    `when exists t in Slot: is_free(t)` compares with the size of `Slot` as `when used < MAX` does.
    """
    if end is None or not isinstance(end.mismatch, Disabled):
        return False
    answers = [attempt.answer for attempt in end.mismatch.attempts]
    guards = tuple(answer.guard for answer in answers if isinstance(answer, GuardFalse))
    filters = tuple(
        answer.binder.where for answer in answers if isinstance(answer, NothingToChoose)
    )
    enumerated = {node.of for node in walk((guards, filters)) if isinstance(node, Universe)}
    parameters = (bound for bound in bounds if isinstance(bound, str))
    return any(enumerated & instance.influences[parameter].types for parameter in parameters)


def _with_new_members(failure: Unexplained, search: LogSearch, searcher: Searcher) -> Unexplained:
    """Turn a rejection into an undecided run if members that no line names explain more.

    The size of a sort may be part of the design, so only the user may raise it for a pass.
    """
    sizes = failure.instance.check.sizes().numbers
    assert failure.run is not None
    named = failure.run.members
    # How many more members each sort needs if every unknown argument is another new member.
    lacking = {
        sort: len(named.get(sort, ())) + most - sizes[sort]
        for sort, most in searcher.survey.unnamed.most.items()
        if sort in sizes and not failure.instance.is_set_by_user(sort)
    }
    sorts = [sort for sort, number in lacking.items() if number > 0]
    # The number of further members with which the rejection is known to stand.
    covered = dict.fromkeys(sorts, 0)
    sort_groups = [[sort] for sort in sorts]
    if len(sorts) > 1:
        sort_groups.append(sorts)
    for group in sort_groups:
        for new in range(1, int(min(_MOST_NEW_MEMBERS, max(lacking[s] for s in group))) + 1):
            larger = {sort: sizes[sort] + int(min(new, lacking[sort])) for sort in group}
            explains_more = _explains_more(larger, failure, search, searcher)
            if explains_more is None:
                break
            if explains_more:
                current = tuple((sort, sizes[sort]) for sort in group)
                advice = NeedsSettings(tuple(larger.items()), current, in_rule=True)
                return failure._replace(obstacles=(advice,))
            if len(group) == 1:
                covered[group[0]] = new
    assumed = (
        f"{sort} has at most {sizes[sort] + new} members"
        for sort, new in covered.items()
        if new < lacking[sort]
    )
    return failure._replace(assumptions=tuple(assumed))


def _explains_more(
    sizes: dict[str, int], failure: Unexplained, failed: LogSearch, searcher: Searcher
) -> bool | None:
    """Return whether larger sorts get further than a search that failed; None if unknown."""
    run = failure.run
    assert run is not None
    sorts = failure.instance.request.sorts | Settings(sizes)
    with suppress(EventBeyondBounds, SpecError):  # a logged map may need all its keys
        search, obstacles = searcher.attempt(
            failure.instance.with_sorts(sorts),
            run,
            min(failed.depth + 1, len(run)),
            # With an `early_end` all events were explained, but `stops when` was false.
            must_stop=failure.early_end is not None,
            most_visits=_VISITS_FOR_NEW_MEMBERS + 2 * failed.visited,
        )
        if search.found is not None or not obstacles:
            return search.found is not None
    return None
