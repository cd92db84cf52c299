"""Estimates the work of a search from its counts, so that no decision about it reads the clock.

The unit is the word step of `core/results/word_steps.py`.
`allowance.work_of` has another unit, the state, which suffices for a series of small searches.
"""

from __future__ import annotations

from functools import cached_property

from modelcheck.checking.allowance import stored_states
from modelcheck.core.model.model import Model
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Progress, Snapshot
from modelcheck.core.results.word_steps import word_steps
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.symmetry import symmetry_of
from modelcheck.support.callbacks import ignore
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import Stop, StopReason

_INTERPRETED_STEP = 2_000


@define(eq=False)
class WorkMeter:
    """Measures the searches of a model, and of its variants with the same variables."""

    model: Model
    options: SearchOptions

    def so_far(self, report: Snapshot) -> int:
        """Return the work of a running search, in word steps."""
        stored = report.stored or report.distinct
        return self._work(report.generated, stored, report.distinct, report.words)

    def of(self, outcome: Outcome) -> int:
        """Return the work of a search that has ended, in word steps."""
        stats = outcome.stats
        words = stats.measured.words if stats.measured else 0
        return self._work(stats.generated, stored_states(outcome), stats.distinct, words)

    def _work(self, generated: int, stored: int, distinct: int, words: int) -> int:
        if self.options.engine == "reference":
            return generated * _INTERPRETED_STEP
        members = self._members if stored < distinct else 1
        return word_steps(generated, stored, distinct, words, members)

    @cached_property
    def _members(self) -> int:
        return symmetry_of(self.model).members


class WorkBudget:
    """The work that some searches may do together, whatever the speed of the machine.

    control  for these searches; it is stopped once one of them reports more work than is left
    """

    def __init__(
        self, meter: WorkMeter, work: int, deadline: Deadline, progress: Progress = ignore
    ) -> None:
        self.control = Control(deadline, self._follow)
        self._meter = meter
        self._left = work
        self._progress = progress
        self.is_spent = False

    def charge(self, outcome: Outcome) -> None:
        """Subtract the work of a search. Its outcome must not be used if the budget `is_spent`."""
        self._left -= self._meter.of(outcome)
        # On a fast machine, a search can get to its end before a progress report would stop it.
        self.is_spent |= self._left < 0

    def _follow(self, so_far: Snapshot) -> None:
        self._progress(so_far)
        if self._meter.so_far(so_far) > self._left:
            self.is_spent = True
            self.control.stop(Stop(StopReason.WORK))
