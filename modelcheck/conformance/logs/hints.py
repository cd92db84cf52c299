"""Looks for hints after the verdict is known: sufficient bounds, and checks that allow the run.

No verdict depends on these searches, so they share a budget of states and may be incomplete.

Both hints are for logs that were not explained. One gives values of parameters with which the model
gets further. The other names the *broken checks* that explain the events: these are checks of the
same file that expect a property to fail, so the system may have the mistake that they describe.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import TypeAlias

from modelcheck.conformance.logs.events import EventBeyondBounds
from modelcheck.conformance.logs.search import MatchAttempt
from modelcheck.conformance.tracking.bounds import LARGEST_GROWTH, Bound, Kind, WidenedCheck
from modelcheck.conformance.tracking.broken_checks import BrokenCheck, checks_allowing
from modelcheck.core.model.settings import Settings
from modelcheck.language.loading.file import sort_sizes
from modelcheck.support.diagnostics import SpecError

LEAST_BUDGET = 20_000
"""The searches may visit this many states, and twice as many as those for the verdict did."""

Explain: TypeAlias = Callable[[WidenedCheck, int, int], MatchAttempt]
"""Searches for a run of an instance that explains some events, within a number of states."""


class Hints:
    """The searches for the hints about one run of the logs.

    instance  the check in which the run was not explained, with its bounds as they were raised. Its
              `request` has what the user asked for: the file, the check's name, and settings
    explain   takes an instance, a number of events and a budget of states. In its result,
              `search.depth` counts the explained events, `search.found` is None unless that is all,
              and `obstacles` has what made the search incomplete, such as a type that is too small
    visited   the number of states that the verdict took
    untried   the broken checks about which the budget has left the question open
    """

    def __init__(self, instance: WidenedCheck, explain: Explain, visited: int) -> None:
        self.untried: list[str] = []
        self._instance = instance
        self._explain = explain
        self._budget = LEAST_BUDGET + 2 * visited

    def sufficient(self, sizes: Mapping[str, int], explained: int, events: int) -> dict[str, int]:
        """Double the values of parameters for as long as that explains more of the events.

        Return the last values that got further, or `sizes` if none did.

        sizes      the first values to try, by parameter
        explained  how many of the run's `events` are explained with the present values
        """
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

    def allowing(self, events: int, names: Mapping[str, Sequence[str]]) -> list[BrokenCheck]:
        """List the broken checks that explain this many events, given the logs' names by sort."""
        request = self._instance.request

        def allows(check: str) -> bool:
            if self._budget > 0:
                with suppress(SpecError):  # its sizes do not fit the logs
                    if self._allows(check, events, names):
                        return True
            if self._budget <= 0:
                self.untried.append(check)
            return False

        return checks_allowing(request.file, request.check, allows)

    def _allows(self, check: str, events: int, names: Mapping[str, Sequence[str]]) -> bool:
        """Return true if another check of the file explains the first `events` events.

        That check has its own small bounds, which must be raised as those of `instance` were. A
        cheap attempt comes first. Raises SpecError if the check cannot have these sizes.
        """
        # A sort grows to hold the names in the logs, but never shrinks.
        own = sort_sizes(self._instance.request.file, check)
        sorts = {sort: len(each) for sort, each in names.items() if len(each) > own.get(sort, 0)}
        request = self._instance.request._replace(check=check, sorts=Settings(sorts))
        # `grown` has the parameters that were raised to a finite value, with these values.
        # `kept_limits=()` drops the `limit` guards without finding out which bounds they belong to.
        grown = self._instance.grown
        attempt = self._attempt(WidenedCheck(request, grown, kept_limits=()), events)
        if attempt is None or (attempt.search.found is None and attempt.obstacles):
            # Only now is it worth analysing the bounds, which this check may use in another way.
            other = WidenedCheck(request, grown).without_removable_limits()
            # `removed` names the parameters that got a value which no log reaches. One that is
            # still in `other.influences` was not removed there. If it only keeps that check finite
            # (REMOVABLE), `lifted` tries again, or else raises it; None means that neither works.
            for bound in self._instance.removed:
                if bound in other.influences and other.kind(bound) is Kind.REMOVABLE:
                    other = other.lifted(bound) or other
            attempt = self._attempt(other, events)
        return attempt is not None and attempt.search.found is not None

    def _attempt(self, instance: WidenedCheck, events: int) -> MatchAttempt | None:
        """Search within the budget. Return None if a line does not fit the instance's types."""
        try:
            attempt = self._explain(instance, events, self._budget)
        except (EventBeyondBounds, SpecError):
            return None
        self._budget -= attempt.search.visited
        return attempt
