"""The verdict of a user's check. Every front end that shows one gets it from `decide`."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from typing import override

from attrs import evolve

from modelcheck.checking.long_search import KeptMessagesAttempt
from modelcheck.checking.neighbours import has_neighbours, neighbours_of
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.schedule import Advise, search_with_side_work
from modelcheck.checking.sibling_sizes import note_sizes, with_sizes_of_siblings
from modelcheck.checking.stopped_faults import faults_in_doubt, stopped_faults
from modelcheck.checking.triggers import with_untriggered
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check, sampling_of
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.control import Control
from modelcheck.core.results.expectations import expecting_only
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, OutOfTime, stopping_when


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


def decide(
    check: Check,
    options: CheckOptions,
    monitor: SearchMonitor | None = None,
    *,
    label: str | None = None,
    deadline: Deadline | None = None,
    advise: Advise | None = None,
) -> CheckResult:
    """Return the verdicts of a check, without explanations. Raises SpecError.

    The verdict is `holds` only if all of these are true:

    1. Every scenario that the check expects can be followed, and violates no safety property on the
       way (`scenarios.py`).
    2. The search has expanded every reachable state, and found no violation, deadlock or runtime
       error (`search.py`). Or else the search in which messages stay has, its conditions are met,
       and the check's own search has reached every `reachable` goal (`kept_messages.py`).
    3. The model has an initial state and a step (`empty_check.py`).
    4. Wherever a `limit` may have ended an endless retry, the search for that loop has used up its
       budget of work, not its time, and has found none (`hang_proofs.py`).

    A search that begins at the end of a given run never gives it (`from_a_run.py`). Nor does a
    check that asks for random runs, whose conditions are in `sampled.py`.

    `core/results/expectations.py` compares the verdicts with the `expect` lines. A check that meets
    them passes only if these are true as well:

    - No `limit` keeps every run from using up a fault's budget (`stopped_faults.py`).
    - If it is small and holds, one more member or a higher limit breaks nothing (`neighbours.py`).
    - Some check of its file triggers each property that it needs to hold (`triggers.py`).

    A caller that wants only some expected violations names them in `options.search.until`. The
    check's other expectations are then dropped, if the search has left them open.

    label     names the search in progress reports; by default the name of the check
    deadline  the caller's, beside the time limit of the options
    advise    gets turns during the check's own search, while the clock of `deadline` is paused
    """
    monitor = monitor or SearchMonitor()
    label = label or check.name
    deadline = deadline or Deadline()
    seconds = options.limits.seconds
    if (sampling := sampling_of(check.expectations)) and options.search.start is None:
        from modelcheck.checking.sampled import sampled_result  # loads LLVM

        with _searching(monitor, label, seconds, deadline) as control:
            return sampled_result(check, sampling, options, control)
    check = with_sizes_of_siblings(check, options.search)
    if options.needs_real_states or options.search.start is not None:
        with _searching(monitor, label, seconds, deadline) as control:
            outcome = search_with_side_work(check, options.search, control, advise=advise)
            result = CheckResult.of(outcome)
    else:
        result = _with_kept_messages(check, options, monitor, label, deadline, advise)
    note_sizes(check, result)
    if options.tries_neighbours and (faults := faults_in_doubt(result)):
        with _searching(monitor, f"{label} (faults)", seconds, deadline) as control:
            gaps = stopped_faults(result, faults, _variants(options, control))
            result = evolve(result, stopped_faults=tuple(gaps))
    if options.tries_neighbours and has_neighbours(result):
        with _searching(monitor, f"{label} (larger)", seconds, deadline) as control:
            result = evolve(result, neighbours=neighbours_of(result, _variants(options, control)))
    result = _with_triggers(result, options, monitor, deadline)
    return CheckResult.of(expecting_only(result, options.search.until))


def _variants(options: CheckOptions, control: Control) -> Variants:
    """Return the searches of one stage, which share its time limit."""
    deadline = control.deadline.within(options.limits.seconds)
    return Variants(options.search, deadline, progress=control.forward)


class _CountsOnly(SearchMonitor):
    """Shows the searches of another check as a part of one stage, without what they find."""

    def __init__(self, stage: Control) -> None:
        self._stage = stage

    @override
    def searching(
        self, label: str, seconds: float | None, deadline: Deadline
    ) -> AbstractContextManager[Control]:
        return nullcontext(Control(deadline, self._stage.child().forward))


def _with_triggers(
    result: CheckResult, options: CheckOptions, monitor: SearchMonitor, deadline: Deadline
) -> CheckResult:
    """Look for the triggers that a check has not met. All these searches share one time limit."""
    shared = deadline.within(options.limits.seconds).interrupted_by(monitor.should_stop)
    # The seed of a sampled check must not change the verdict of one that is searched.
    as_written = evolve(options, settings=Settings(), vacuity="off", tries_neighbours=False)
    as_written = evolve(as_written, seed=0).with_search(keep_going=False, until=(), traced=())

    def whole(other: Check) -> CheckResult:
        label = f"{result.check.name} (triggers in {other.name})"
        with monitor.searching(label, shared.remaining(), shared) as control:
            return decide(other, as_written, _CountsOnly(control), deadline=control.deadline)

    with stopping_when(shared.is_over, TRACE_GRACE_SECONDS):
        return with_untriggered(result, options, Variants(options.search, shared), whole)


def _with_kept_messages(
    check: Check,
    options: CheckOptions,
    monitor: SearchMonitor,
    label: str,
    deadline: Deadline,
    advise: Advise | None,
) -> CheckResult:
    """Search a check, and try kept messages once that is long or a limit has stopped it."""
    with _searching(monitor, label, options.limits.seconds, deadline) as control:
        attempt = KeptMessagesAttempt(check, options, control)
        outcome = search_with_side_work(
            check, options.search, control, advise=advise, attempt=attempt
        )
    with monitor.guard_optional(f"kept messages of {label}"):
        if attempt.needs_finish(outcome):
            seconds = (attempt.limits_after(outcome) or options.limits).seconds
            with _searching(monitor, f"{label} (messages stay)", seconds, deadline) as control:
                attempt.finish(outcome, control)
    return attempt.added_to(outcome)


@contextmanager
def _searching(
    monitor: SearchMonitor, label: str, seconds: float | None, deadline: Deadline
) -> Iterator[Control]:
    """Open a search. It watches its time itself; this stops what is evaluated around it."""
    limit = Deadline() if seconds is None else deadline.within(seconds)  # advice pauses it too
    with (
        stopping_when(lambda: monitor.should_stop() or limit.has_expired, TRACE_GRACE_SECONDS),
        monitor.searching(label, seconds, deadline) as control,
    ):
        yield control
