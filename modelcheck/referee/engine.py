"""The referee: a check in, an outcome out, by the slow and obvious way."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.model.conclude import conclude, why_open
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.model.outcome import Outcome
from modelcheck.model.progress import Progress, Watch
from modelcheck.referee.search import explore
from modelcheck.referee.semantics import Semantics
from modelcheck.referee.verdicts import Case, find_all

__all__ = ["Limits", "Progress", "check"]


def check(
    check: Check,
    limits: Limits | None = None,
    keep_going: bool = False,
    progress: Progress | None = None,
    until: Sequence[str] = (),
) -> Outcome:
    """What a search of the check's model finds.

    keep_going  search everything, even when all that the check lists is decided
    progress    called now and then with the counts so far; it may end the search
    until       if given, search until each of these properties or errors was seen violated
    """
    watch = Watch(check, progress, keep_going=keep_going, until=until)
    run = explore(
        Semantics(check.model),
        limits or Limits(),
        lambda run: watch.is_over(run.safety.steps),
        watch.progress,
    )
    found = find_all(Case(run, why_open(run.complete, run.limits)))
    return conclude(
        check, found, run.stats, complete=run.complete, limits=run.limits, outside=run.outside
    )
