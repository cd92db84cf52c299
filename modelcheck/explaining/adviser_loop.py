"""Runs advisers, each under a time limit and an error handler. `advisers.py` lists them."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, ExitStack, nullcontext, suppress
from enum import Enum, auto

from attrs import Factory

from modelcheck.checking.monitor import SearchMonitor
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import (
    NOTE_GRACE_SECONDS,
    TRACE_GRACE_SECONDS,
    OutOfTime,
    raising_timeout,
    stopping_when,
)


class AdviceMonitor(SearchMonitor):
    """Also follows the advisers, and handles their errors. This base class lets those propagate."""

    def finding_causes(self, name: str, deadline: Deadline) -> AbstractContextManager[Deadline]:
        """Return the context of a search for causes, whose deadline the user can interrupt."""
        return nullcontext(deadline.interrupted_by(self.should_stop))

    def guard(self, stage: str) -> AbstractContextManager[object]:
        """Return the context of a stage that the result needs, such as "search of c of x.model".

        If the context swallows an exception, the run continues, and the monitor must report it.
        """
        return raising_timeout(f"the time limit stopped the {stage}")


class Timing(Enum):
    """Which time limit an adviser gets."""

    READING = auto()
    """It evaluates a few states, in the time that the check has left."""
    REPORTING = auto()
    """Like READING, but the report needs the result, so the grace period is longer."""
    SEARCHING = auto()
    """It searches variants of the check, in the time that is left. The user sees its progress."""
    OWN_LIMIT = auto()
    """The time limit starts again for it."""
    LIMIT_PER_SEARCH = auto()
    """Each of its searches has a time limit of its own. Only an interruption ends it earlier."""


@frozen
class Adviser[Read, Value]:
    """A function from verdicts to a value of its own.

    name        in error messages
    advise      gets the verdicts and its deadline; returns None if it has nothing to say
    applies     a quick test whether to call it at all; None to call it always
    can_object  true if its value can take a pass away. Running out of time is then an error
    """

    name: str
    advise: Callable[[Read, Deadline], Value | None]
    applies: Callable[[Read], object] | None = None
    timing: Timing = Timing.READING
    can_object: bool = False


@frozen
class AdviceContext:
    """The check that is being explained, its time limit, and who handles errors.

    name, path  of the check and of its file, for messages; "" for what does not apply
    deadline    that of the check's search
    seconds     the time limit, for the advisers for which it starts again
    searching   a further limit for those that are SEARCHING
    """

    name: str
    path: str
    deadline: Deadline
    seconds: float | None = None
    monitor: AdviceMonitor = Factory(AdviceMonitor)
    searching: Deadline = Factory(Deadline)


def run_advisers[Subject, Value](
    advisers: Iterable[Adviser[Subject, Value]],
    subject: Subject,
    join: Callable[[Subject, Value], Subject],
    context: AdviceContext,
) -> Subject:
    """Run advisers in order, and return the subject with their values. Each sees the earlier ones.

    join  puts a value beside the verdicts of the subject

    An adviser that fails adds nothing. The others still run, if the monitor swallows its error.
    """
    for adviser in advisers:
        # The guards are entered one by one, since an outer one may swallow an error in entering an
        # inner. That of errors is first, so that it prints after the progress line has gone.
        with ExitStack() as guards:
            _guard_errors(guards, adviser, context)
            if adviser.applies is not None and not adviser.applies(subject):
                continue
            deadline = _guard_time(guards, adviser, context)
            if (value := adviser.advise(subject, deadline)) is not None:
                subject = join(subject, value)
    return subject


def _guard_errors[Subject, Value](
    guards: ExitStack, adviser: Adviser[Subject, Value], context: AdviceContext
) -> None:
    """Hand the errors of an adviser to the monitor."""
    stage = " of ".join(filter(None, (adviser.name, context.name, context.path)))
    if adviser.can_object:
        guards.enter_context(context.monitor.guard(stage))
    else:
        guards.enter_context(context.monitor.guard_optional(stage))
        guards.enter_context(suppress(OutOfTime))  # it must not change the exit code


def _guard_time[Subject, Value](
    guards: ExitStack, adviser: Adviser[Subject, Value], context: AdviceContext
) -> Deadline:
    """Stop an adviser at its deadline or an interruption, and return that deadline."""
    monitor = context.monitor
    own_time = {Timing.OWN_LIMIT: Deadline(context.seconds), Timing.LIMIT_PER_SEARCH: Deadline()}
    time_limit = own_time.get(adviser.timing, context.deadline)
    if adviser.timing is Timing.SEARCHING:
        time_limit = time_limit.within(context.searching.remaining())
    deadline = time_limit.interrupted_by(monitor.should_stop)
    grace = NOTE_GRACE_SECONDS if adviser.timing is Timing.READING else TRACE_GRACE_SECONDS
    guards.enter_context(stopping_when(deadline.is_over, grace))
    if adviser.timing is Timing.SEARCHING:
        return guards.enter_context(monitor.finding_causes(context.name, time_limit))
    return deadline
