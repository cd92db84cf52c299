"""Looks for hints after the verdict is known: sufficient bounds, and checks that allow the run.

No verdict depends on these searches, so they share a budget of states and may be incomplete.

Both hints are for logs that were not explained. One gives values of parameters with which the model
gets further. The other names the broken checks of the same file that explain the events.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Final

from attrs import evolve

from modelcheck.conformance.logs.events import EventBeyondBounds
from modelcheck.conformance.logs.index import RunIndex, names_in
from modelcheck.conformance.logs.options import LogOptions
from modelcheck.conformance.logs.result import LogResult
from modelcheck.conformance.logs.runs import Unexplained
from modelcheck.conformance.logs.searcher import MatchAttempt, Searcher
from modelcheck.conformance.records.json_lines import JsonLines
from modelcheck.conformance.tracking.bounds import LARGEST_GROWTH, Bound, Kind, WidenedCheck
from modelcheck.conformance.tracking.broken_checks import BrokenCheck, checks_allowing
from modelcheck.conformance.tracking.obstacles import NeedsSettings, Obstacle
from modelcheck.conformance.tracking.properties import PropertyViolation
from modelcheck.core.model.settings import Settings
from modelcheck.language.loading.file import sort_sizes
from modelcheck.support.diagnostics import SpecError

LEAST_BUDGET = 20_000
"""The searches may visit this many states, and twice as many as those for the verdict did."""

_LOOKAHEAD = 100
"""A broken check allows a run if it also explains this many events after the rejected one."""


def with_hints(
    result: LogResult,
    failure: Unexplained,
    logs: Sequence[JsonLines],
    options: LogOptions,
    searcher: Searcher,
) -> LogResult:
    """Return the result with the hints for its failure. Raises OutOfTime."""
    if not failure.is_rejected:
        obstacles = (_for_whole_logs(o, failure, logs, options, searcher) for o in result.obstacles)
        return evolve(result, obstacles=tuple(obstacles))
    run = failure.run
    end = failure.dead_end
    if run is None or end is None or isinstance(end.mismatch, PropertyViolation):
        return result
    hints = Hints(failure.instance, run, searcher)
    allowing = hints.allowing(min(len(run), end.explained + 1 + _LOOKAHEAD))
    return evolve(result, allowed_by=tuple(allowing), untried=tuple(hints.untried))


def _for_whole_logs(
    advice: Obstacle,
    failure: Unexplained,
    logs: Sequence[JsonLines],
    options: LogOptions,
    searcher: Searcher,
) -> Obstacle:
    """Raise the suggested values, so that the user need not come back for the next event."""
    if not isinstance(advice, NeedsSettings):
        return advice
    sizes = dict(advice.settings)
    if not sizes.keys() <= failure.instance.values.keys():
        return advice  # it is about sorts
    # Without a run, it was the survey that stopped, at a key outside its type.
    if failure.run is None:
        sizes = _admitting_all_keys(failure.instance, sizes, logs, options)
    elif failure.dead_end is not None:
        hints = Hints(failure.instance, failure.run, searcher)
        sizes = hints.sufficient(sizes, failure.dead_end.explained)
    return evolve(advice, settings=tuple(sizes.items()))


def _admitting_all_keys(
    instance: WidenedCheck, sizes: dict[str, int], logs: Sequence[JsonLines], options: LogOptions
) -> dict[str, int]:
    """Raise parameters until every logged key of a map or a group is within its type."""
    while max(sizes.values()) <= LARGEST_GROWTH:
        larger = instance.with_values(dict[Bound, int](sizes.items()))
        if larger is None:
            break
        try:
            options.new_survey(larger).read(logs, lambda _: None)
        except EventBeyondBounds as beyond:
            # Larger values do not help a key that lies below its type.
            if beyond.cause.number > beyond.cause.key.high:
                sizes = {name: larger.larger(name, beyond.cause.number) for name in sizes}
                continue
        except SpecError:
            pass  # the next run reports that line
        break
    return sizes


class Hints:
    """The searches for the hints about one run of the logs, which failed in `instance`.

    untried  the broken checks about which the budget has left the question open
    """

    def __init__(self, instance: WidenedCheck, run: RunIndex, searcher: Searcher) -> None:
        self.untried: list[str] = []
        self._instance: Final = instance
        self._run: Final = run
        self._searcher: Final = searcher
        self._budget = LEAST_BUDGET + 2 * searcher.states

    def sufficient(self, sizes: Mapping[str, int], explained: int) -> dict[str, int]:
        """Double the values of parameters for as long as that explains more of the events.

        Return the last values that got further, or `sizes` if none did.

        sizes      the first values to try, by parameter
        explained  how many of the run's events are explained with the present values
        """
        events = len(self._run)
        best = trial = dict(sizes)
        while explained < events and self._budget > 0 and max(trial.values()) <= LARGEST_GROWTH:
            larger = self._instance.with_values(dict[Bound, int](trial.items()))
            attempt = None if larger is None else self._attempt(larger, events)
            if attempt is None or attempt.search.depth <= explained:
                break
            best = trial
            explained = attempt.search.depth
            trial = {name: 2 * value for name, value in trial.items()}
        return best

    def allowing(self, events: int) -> list[BrokenCheck]:
        """List the broken checks that explain this many events."""
        request = self._instance.request

        def allows(check: str) -> bool:
            if self._budget > 0:
                with suppress(SpecError):  # its sizes do not fit the logs
                    if self._allows(check, events):
                        return True
            if self._budget <= 0:
                self.untried.append(check)
            return False

        return checks_allowing(request.file, request.check, allows)

    def _allows(self, check: str, events: int) -> bool:
        """Return true if another check of the file explains the first `events` events.

        That check has its own small bounds, which must be raised as those of `instance` were. A
        cheap attempt comes first. Raises SpecError if the check cannot have these sizes.
        """
        # A sort grows to hold the names in the logs, but never shrinks.
        own = sort_sizes(self._instance.request.file, check)
        names = names_in([self._run])
        sorts = {
            sort: len(members) for sort, members in names.items() if len(members) > own.get(sort, 0)
        }
        request = self._instance.request._replace(check=check, sorts=Settings(sorts))
        # `kept_limits=()` drops the `limit` guards without finding out which bounds they belong to.
        grown = self._instance.grown
        attempt = self._attempt(WidenedCheck(request, grown, kept_limits=()), events)
        if attempt is None or (attempt.search.found is None and attempt.obstacles):
            # Only now is it worth analysing the bounds, which this check may use in another way.
            other = WidenedCheck(request, grown).without_removable_limits()
            # A bound that was removed for the user's check gets a second try here, on its own.
            for bound in self._instance.removed:
                if bound in other.influences and other.kind(bound) is Kind.REMOVABLE:
                    other = other.lifted(bound) or other
            attempt = self._attempt(other, events)
        return attempt is not None and attempt.search.found is not None

    def _attempt(self, instance: WidenedCheck, events: int) -> MatchAttempt | None:
        """Search within the budget. Return None if a line does not fit the instance's types."""
        try:
            attempt = self._searcher.attempt(
                instance, self._run, events, for_hint=True, most_visits=self._budget
            )
        except EventBeyondBounds, SpecError:
            return None
        self._budget -= attempt.search.visited
        return attempt
