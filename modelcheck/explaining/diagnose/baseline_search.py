"""Searches a baseline, to find out whether a failure needs the edits that it undoes.

A replay only shows that one trace needs an edit. The property may still fail in another way.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import TypeAlias

from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.engines.search.small_searches import MOST_INTERPRETED, interpreted_if_small
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import current_condition

_MOST_STATES = 300_000
"""For each baseline. It counts states, so the blame does not depend on the machine."""

_MOST_COMPILED = 6
"""The number of baselines of one failure that may be too large for the interpreter."""


@frozen
class BaselineVerdicts:
    """The result of searching a baseline.

    passes    whether it has the expected result, apart from its scenarios; None if undecided
    verdicts  of its properties, deadlock and runtime errors, by name
    """

    passes: bool | None
    verdicts: Mapping[str, Verdict]
    was_compiled: bool = False


_UNDECIDED = BaselineVerdicts(None, {})


SearchedBaselines: TypeAlias = list[tuple[Check, BaselineVerdicts]]
"""What the violations of one check have searched so far. They mostly suspect the same edits."""


@define
class BaselineSearches:
    """The searches that one failure may cost."""

    _searched: SearchedBaselines
    _compiled: int = 0

    def verdicts_of(self, baseline: Check) -> BaselineVerdicts:
        """Search a baseline, unless too many large ones have been. Each is searched only once."""
        if self._compiled >= _MOST_COMPILED:
            return _UNDECIDED
        # A check builds each of its baselines once, and `==` would traverse two whole models.
        found = next((found for check, found in self._searched if check is baseline), None)
        if found is None:
            found = _search(baseline)
            self._searched.append((baseline, found))
        self._compiled += found.was_compiled
        return found


def _search(baseline: Check) -> BaselineVerdicts:
    options = SearchOptions(
        limits=Limits(states=_MOST_STATES),
        stop_at_failure=False,
        traced=(),
        liveness_traces=False,
        is_reported=False,
    )
    deadline = Deadline().interrupted_by(current_condition())
    search = partial(dispatch.search, baseline, control=Control(deadline))
    try:
        outcome = interpreted_if_small(search, options, MOST_INTERPRETED)
    except SpecError, MemoryError:
        return _UNDECIDED
    passes = outcome.as_expected
    if passes is None and outcome.complete:  # an engine does not run the scenarios
        passes = True
    verdicts = {result.name: result.verdict for result in outcome.results}
    return BaselineVerdicts(passes, verdicts, was_compiled=outcome.stats.measured is not None)
