"""All work that runs beside the search of a user's check. No other search has side work.

| work | starts | budget | whose time | may conclude |
|---|---|---|---|---|
| advice | after `WORK_BEFORE_TRIAL` | `WORK_OF_TRIAL` | its own | nothing |
| kept messages | after `WORK_BEFORE_ATTEMPT` | `WORK_OF_ATTEMPT` | the search's | that all holds |
| random runs | after `Hunting.after` | `Hunting.share` | a thread's | that a property fails |

Each gets a turn before every progress report of the search, in this order. The first two pause the
search, once each, and may follow it instead if it ends before their turn. The last two can end it,
with the two calls of `stop` below. The passes over the stored states, the traces and any further
search still follow. `core/results/control.py` lists all other ways to end, pause or restart it.

The advice is the trial with fewer members. It must take nothing from a verdict, so it waits for the
end of the search under `--memory`, and is left out under `--total-seconds`, which cannot pause.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TypeAlias

from modelcheck.checking.hunt import Hunt
from modelcheck.checking.long_search import KeptMessagesAttempt
from modelcheck.checking.search import search
from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control, SideWork
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.support.deadline import Deadline

Advise: TypeAlias = Callable[[Snapshot, Deadline], None]
"""Gets the counts of a search, and a deadline that only an interruption of that search ends."""


def search_with_side_work(
    check: Check,
    options: SearchOptions,
    control: Control | None = None,
    *,
    advise: Advise | None = None,
    attempt: KeptMessagesAttempt | None = None,
) -> Outcome:
    """Do what `search` does, with the given side work, and random runs if the options have any."""
    # Those two are about the whole check, which a search from the end of a run does not cover.
    assert options.start is None or (advise is None and attempt is None)
    return search(check, options, control, partial(_explore, advise=advise, attempt=attempt))


def _explore(
    check: Check,
    options: SearchOptions,
    control: Control,
    *,
    advise: Advise | None,
    attempt: KeptMessagesAttempt | None,
) -> Outcome:
    side_work: list[SideWork] = []
    if advise is not None:
        side_work.append(partial(_advice, advise))
    if attempt is not None:
        side_work.append(partial(_kept_messages, attempt))
        control = control.part(attempt.with_findings)
    hunt = None
    if options.hunt is not None and options.engine == "native":
        hunt = Hunt(check, options, options.hunt, control.deadline)
        side_work.append(partial(_random_runs, hunt))
        control = control.part(hunt.with_findings)
    own = Control(control.deadline, control.forward, side_work)
    explore = partial(dispatch.search, check, options, own)
    return explore() if hunt is None else hunt.beside(explore)


def _advice(advise: Advise, so_far: Snapshot, control: Control) -> None:
    """Advice must not change a verdict. So it cannot stop the search, or use up its time."""
    with control.deadline.paused():
        advise(so_far, Deadline().interrupted_by(control.deadline.is_interrupted))


def _kept_messages(attempt: KeptMessagesAttempt, so_far: Snapshot, control: Control) -> None:
    """End the search if only its `reachable` goals were left open, and it has reached them."""
    attempt.make_if_due(so_far)
    if attempt.has_decided_all_but_goals() and not so_far.goals:
        control.stop(UndecidedReason.DECIDED_WITH_KEPT_MESSAGES)


def _random_runs(hunt: Hunt, so_far: Snapshot, control: Control) -> None:
    """End the search if the runs have found all that is still expected, or made the check fail."""
    hunt.start_if_due(so_far)
    if hunt.decides(so_far):
        control.stop(UndecidedReason.DECIDED_BY_RUNS)
