"""Estimates the work of a search from its counts, so that no decision about it reads the clock.

The unit is one step from a state of one word without symmetry reduction. A processor does about 100
million of them in a second, within a factor of three for most models.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cached_property

from modelcheck.checking.allowance import stored_states
from modelcheck.core.model.model import Model
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.lazy_attrs import define

_INTERPRETED_STEP = 2_000


@define(eq=False)
class WorkMeter:
    """Measures the searches of a model, and of its variants with the same variables."""

    model: Model
    options: SearchOptions

    def so_far(self, report: Snapshot) -> int:
        """Return the work of a running search."""
        return self._work(report.generated, report.stored or report.distinct, report.distinct)

    def of(self, outcome: Outcome) -> int:
        """Return the work of a search that has ended."""
        return self._work(outcome.stats.generated, stored_states(outcome), outcome.stats.distinct)

    def _work(self, generated: int, stored: int, distinct: int) -> int:
        # `generated` includes the steps from the states that symmetry reduction has skipped.
        steps = generated * stored // max(1, distinct)
        return steps and steps * self._cost_of_step

    @cached_property
    def _cost_of_step(self) -> int:
        """A new state is hashed word by word, and is first renamed member by member."""
        if self.options.engine == "reference":
            return _INTERPRETED_STEP
        from modelcheck.engines.native.layout import Unsupported, layout_of
        from modelcheck.engines.native.symmetry import symmetry_of

        words = 1
        with suppress(Unsupported):  # a ghost that the search does not store may be too large
            words = layout_of(self.model).words
        members = symmetry_of(self.model).members if self.options.symmetry else 0
        return words * max(1, members)
