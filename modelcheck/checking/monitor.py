"""`SearchMonitor`: how a front end follows the phases of a check, and stops them."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from threading import get_ident
from typing import override

from attrs import evolve

from modelcheck.core.results.control import Control
from modelcheck.core.results.phase import Phase
from modelcheck.core.results.progress import NOTHING, Snapshot
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, OutOfTime, stopping_when

_MOST_SILENT_SECONDS = 0.5


class SearchMonitor:
    """Follows the searches of `decide`, and may stop them. This base class does neither."""

    def searching(
        self, label: str, seconds: float | None, deadline: Deadline
    ) -> AbstractContextManager[Control]:
        """Return the context of a search with this time limit, which provides its control.

        deadline  the caller's, from which that of the control must be derived
        """
        return nullcontext(Control(deadline))

    def should_stop(self) -> bool:
        """Return true if the current stage must end although it has time left."""
        return False

    def guard_optional(self, stage: str) -> AbstractContextManager[object]:
        """Return the context of a stage that only adds to a verdict."""
        return suppress(OutOfTime)


class CountsOnly(SearchMonitor):
    """Shows the searches of another check as a part of one phase, without what they find."""

    def __init__(self, phase: Control) -> None:
        self._phase = phase

    @override
    def searching(
        self, label: str, seconds: float | None, deadline: Deadline
    ) -> AbstractContextManager[Control]:
        return nullcontext(Control(deadline, self._phase.child().forward))


class PhaseProgress:
    """Puts the name of the current phase into the progress reports of a check."""

    def __init__(self, monitor: SearchMonitor, deadline: Deadline) -> None:
        self._monitor = monitor
        self._deadline = deadline
        self._thread = get_ident()
        self.begin(Phase.SEARCH)

    def begin(self, phase: Phase) -> None:
        """Note that a phase begins now."""
        self._name = None if phase in (Phase.SEARCH, Phase.SAMPLING) else phase.value
        self._began = self._reported = time.monotonic()

    @contextmanager
    def limited(self, label: str, seconds: float | None) -> Iterator[Control]:
        """Open a time limit. Searches watch it themselves; this stops what is evaluated too."""
        monitor = self._monitor
        limit = Deadline() if seconds is None else self._deadline.within(seconds)
        with (
            stopping_when(lambda: monitor.should_stop() or limit.has_expired, TRACE_GRACE_SECONDS),
            monitor.searching(label, seconds, self._deadline) as outer,
        ):
            # A proof has no counts to report, but it polls its deadline.
            deadline = outer.deadline.interrupted_by(lambda: self._break_silence(outer))
            yield Control(deadline, outer.forward, view=self._named)

    def _named(self, so_far: Snapshot) -> Snapshot:
        self._reported = time.monotonic()
        return evolve(so_far, phase=self._name)

    def _break_silence(self, control: Control) -> None:
        now = time.monotonic()
        is_silent = now - self._reported > _MOST_SILENT_SECONDS
        if is_silent and self._name is not None and get_ident() == self._thread:
            waiting = evolve(NOTHING, seconds=now - self._began, checking=self._name)
            control.forward(self._named(waiting))
