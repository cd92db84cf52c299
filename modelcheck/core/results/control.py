"""`Control` owns a running search, and `StoppingRule` says when that has found enough.

These are all the ways in which a search ends, pauses or restarts. Only the first makes a safety
property hold, unless the covering search was complete. A hit in a cache begins none.

The engine ends it by itself:

1. It is *complete*: every reachable state has been expanded.
2. It has found all that it was asked for (`StoppingRule.is_enough`). That is at the initial states
   if the scenarios have decided the check.
3. The check has failed, and the search is no longer small (`StoppingRule.has_failed`). The native
   engine tests this and the previous one within a long level too.
4. It has reached a limit on states, depth or memory (`Limits`), the last perhaps while compiling.
   With a disk or a cluster it goes on there, until the disk is full, fails or is damaged, a machine
   is full, machines are lost too often, or only properties that need memory are left.
5. Its result would be of no use, so it restarts (12, 13). No new one follows if an inferred bound
   would exceed the largest size, or what an audit allows a mutant.

Its `Control` ends it, and `Control.reason` says why:

6. The time is up: that of the search (`--seconds`), or the caller's wall or processor time.
7. The deadline is interrupted: by Ctrl-C, SIGTERM, `--total-seconds`, a saved file under `--watch`,
   `Reporter.should_stop`, a proof's limit on memory, or a caller that no longer needs the result,
   as `browse` does when a page is closed, another is wanted first, or the file is saved.
8. Someone has called `Control.stop`. The covering search and random runs do so when they have
   decided the check.

An exception ends it:

9. The model is rejected (SpecError), a checkpoint or cluster is unusable, the process has no memory
   or is killed, the user's `Reporter` raises, or modelcheck has a bug. There is then no outcome,
   apart from a violation that was found before a value kept growing. A KeyboardInterrupt propagates
   too, unless the deadline is interrupted: the outcome is then that of the latest progress report.

It pauses, and its clock goes on:

10. Between two levels, for another phase (`checking/decide.py`).
11. In a report: while the user's `Reporter` runs, or while a worker process that is ahead of its
    turn leaves the cores or the memory to an earlier check.

It restarts. In 12 and 13, all tries share one time limit:

12. For inferred bounds: a value has exceeded one, a guess at them is dropped, or a `range` or
    `capacity` error turns out to be the model's own, so that the search must go on past it.
13. Without a reduction, by symmetry or by the stages of a pipeline, that turns out not to apply.
14. With the native engine, if the reference engine was tried first and did not get far enough.
15. In a cluster, from the last saved level: a machine is lost, or has too many of the states.
16. After its worker process was killed to free memory for an earlier check or to let the main
    process search, or could not send its result. A worker that dies by itself is case 9.
17. In a later command, from the levels that `--checkpoint` has saved.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from math import inf
from typing import TypeAlias

from attrs import Factory, evolve, field

from modelcheck.core.model.model import (
    ERROR_KINDS,
    Check,
    Invariant,
    Linearizable,
    Reachable,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.core.results.expectations import all_decided, is_expected
from modelcheck.core.results.outcome import KINDS, PropertyKind, PropertyResult, Verdict
from modelcheck.core.results.progress import NOTHING, Progress, Snapshot, only_counts
from modelcheck.core.results.reasons import Reason, UndecidedReason
from modelcheck.support.callbacks import ignore
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import Stop

_BETWEEN_REPORTS_SECONDS = 0.1

View: TypeAlias = Callable[[Snapshot], Snapshot]
"""Adds to a progress report, or leaves out what the observer must not take for the check's own."""

SideWork: TypeAlias = Callable[[Snapshot, "Control"], None]
"""Gets the counts of a search and its control, and may `stop` it."""


def unchanged(so_far: Snapshot) -> Snapshot:
    """The view that shows a report as it is."""
    return so_far


@define(eq=False)
class Control:
    """The deadline of one search, its observer, its side work, and the first reason to stop.

    An engine calls `report` as often as it likes, and ends as soon as there is a `reason`. Work
    that has no counts to report, such as compiling, asks `deadline.is_over`.

    deadline   derived from the given one, so `stop` does not end the caller's other work
    observer   gets the progress reports, and has no way to answer
    side_work  runs before each report. It steers the random runs of `checking/hunt.py`
    after_level  runs between two levels. With it, `checking/resumable.py` makes the search return
    view       is applied to each report first
    latest     the report that the observer has got last
    decided    the `reason`, if it is that other work has decided the check
    """

    deadline: Deadline = Factory(Deadline)
    observer: Progress = ignore
    side_work: SideWork | None = None
    view: View = unchanged
    after_level: SideWork | None = None
    latest: Snapshot = field(default=NOTHING, init=False)
    decided: UndecidedReason | None = field(default=None, init=False)
    _reported_at: float = field(default=-inf, init=False)

    def __attrs_post_init__(self) -> None:
        self.deadline = self.deadline.derived()

    def report(self, snapshot: Callable[[], Snapshot]) -> None:
        """Run the side work, tell the observer and look for an interruption, ten times a second."""
        now = time.monotonic()
        if now - self._reported_at <= _BETWEEN_REPORTS_SECONDS:
            return
        self._reported_at = now
        if self.deadline.is_interrupted():  # this also makes the deadline expire
            return
        self.latest = self.view(snapshot())
        if self.side_work is not None and self.reason is None:
            self.side_work(self.latest, self)
        self.observer(self.latest)
        self.deadline.is_interrupted()  # the user may have reacted to this report

    def pass_level(self, snapshot: Callable[[], Snapshot]) -> None:
        """Note that a level is finished, and that the search is about to expand the next."""
        if self.after_level is not None and self.reason is None:
            self.after_level(self.view(snapshot()), self)

    def forward(self, so_far: Snapshot) -> None:
        """Pass the report of a `part` or `child` on to the observer."""
        self.latest = self.view(so_far)
        self.observer(self.latest)

    def stop(self, reason: Stop | UndecidedReason) -> None:
        """End the search, unless it has a reason to end already.

        reason  a `Stop` also ends its parts and children, and the outcome lists it as a limit. An
                `UndecidedReason` says that the check needs no more states, and ends only this part
        """
        if self.reason is not None:
            return
        if isinstance(reason, Stop):
            self.deadline.cancel(reason)
        else:
            self.decided = reason

    @property
    def reason(self) -> Stop | UndecidedReason | None:
        """Why the search must end; None if it may go on. This is cheap enough for every state."""
        return self.decided or (self.deadline.reason if self.deadline.has_expired else None)

    def part(self, view: View = unchanged, *, seconds: float | None = None) -> Control:
        """Return the control for a part of this search, which keeps its side work."""
        deadline = self.deadline.within(seconds)
        return Control(deadline, self.forward, self.side_work, view, self.after_level)

    def child(self, view: View = only_counts) -> Control:
        """Return the control for a further search, which ends with this one, without side work."""
        return Control(self.deadline, self.forward, view=view)


ANY_VIOLATION = "*"
"""In `until`: the search ends with the first violation that the check does not expect."""

STATES_OF_A_FAILED_CHECK = 50_000
"""The search of a check that has failed ends with the first level that brings it to this size.

A smaller search takes less than a second, so it may as well finish and decide every property.
"""


class StoppingRule:
    """Decides between levels whether a search can end early, and adds violations to its progress.

    An engine makes one for each search, and uses it in this order:

        for each level:
            expand it, and report it `with_findings`
            stop if `is_over(steps)`
            stop if `has_failed()` and there are `STATES_OF_A_FAILED_CHECK` states
        ask `refined` why the remaining properties are undecided

    For example, a check that expects only `A` to fail is over with the level that violates `A`. If
    it expects everything to hold, that level makes `has_failed` true instead, and the engine goes
    on to decide the other properties while the search is small.

    keep_going  continue even when all expectations of the check are decided
    until       if given, end when each of these properties is decided, instead of when the
                expectations are
    stop_at_failure  end a large search at a violation that the check does not expect
    """

    def __init__(
        self,
        check: Check,
        *,
        keep_going: bool = False,
        until: Sequence[str] = (),
        stop_at_failure: bool = True,
    ) -> None:
        self._steps: Callable[[str], int | None] = lambda _: None
        self._check = check
        self._keep_going = keep_going
        self._until = until
        self._stops_at_failure = stop_at_failure and not (keep_going or until)
        safety = Invariant | StepProperty | Linearizable | SequentiallyConsistent
        self._kinds: dict[str, PropertyKind] = {
            prop.name: KINDS[type(prop)]
            for prop in check.model.properties
            if isinstance(prop, safety)
        }
        self._kinds["deadlock"] = "deadlock"
        self._kinds |= zip(ERROR_KINDS, ERROR_KINDS, strict=True)
        self._violated: tuple[PropertyResult, ...] = ()
        self._seen: tuple[str, ...] = ()

    def has_failed(self) -> bool:
        """Return true if a violation limits the search to `STATES_OF_A_FAILED_CHECK` states."""
        return self._stops_at_failure and bool(self._violated)

    def refined(self, reason: Reason | None) -> Reason | None:
        """Replace ENDED_EARLY by CHECK_FAILED if an unexpected violation cut the search short.

        reason  why properties are undecided: None after a complete search, `Stopped` at a limit,
                and otherwise ENDED_EARLY
        """
        is_decided = self.is_enough(lambda name: self._steps(name) is not None)
        if reason is UndecidedReason.ENDED_EARLY and self.has_failed() and not is_decided:
            return UndecidedReason.CHECK_FAILED
        return reason

    def with_findings(self, so_far: Snapshot) -> Snapshot:
        """Add to a progress report what the finished levels have violated, and have not reached."""
        goals = (prop.name for prop in self._check.model.properties if isinstance(prop, Reachable))
        unreached = tuple(name for name in goals if self._steps(name) is None)
        return evolve(so_far, violated=self._violated, seen=self._seen, goals=unreached)

    def is_over(self, steps: Callable[[str], int | None]) -> bool:
        """Return true if the search can end after the level that it has just finished.

        It also stores `steps` and the violations so far, which all other methods rely on. A
        violation is unexpected unless the check expects one (`is_expected`), of this length if it
        gives a length, or does not depend on that property.

        steps  given the name of a property, `deadlock` or a runtime error, returns the number of
               steps to its violation or witness; None if none was seen
        """
        # Such an error may only mean that the search must be repeated with a larger bound.
        if any(steps(bound.kind) is not None for bound in self._check.model.inferred):
            return True
        self._steps = steps
        self._seen = tuple(name for name in self._kinds if steps(name) is not None)
        self._violated = tuple(
            PropertyResult(name, kind, Verdict.FAILS, away)
            for name, kind in self._kinds.items()
            if (away := steps(name)) is not None and not is_expected(self._check, name, away)
        )
        return self.is_enough(lambda name: steps(name) is not None)

    def is_enough(self, is_settled: Callable[[str], bool]) -> bool:
        """Return true if the search has found all that it was asked for.

        is_settled  returns true for a property or error whose result more states cannot change
        """
        if ANY_VIOLATION in self._until:
            return bool(self._violated)
        if self._until:
            return all(map(is_settled, self._until))
        return not self._keep_going and all_decided(self._check, is_settled)
