"""`NotingReporter`: for a caller that has no progress line, such as pytest."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from modelcheck.core.results.control import Control
from modelcheck.core.results.progress import Snapshot
from modelcheck.frontends.running.reporter import RunReporter
from modelcheck.report.checks.unfinished import decided_note
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen


@frozen
class NotingReporter(RunReporter):
    """Passes one line to `say` when a long search has shown that some properties hold."""

    say: Callable[[str], None]

    @contextmanager
    def searching(self, label: str, seconds: float | None, deadline: Deadline) -> Iterator[Control]:
        has_said = False

        def advance(so_far: Snapshot) -> None:
            nonlocal has_said
            if not has_said and (note := decided_note(so_far, "the search continues")):
                has_said = True
                self.say(f"note: {label}: {note}")

        yield Control(deadline, advance)
