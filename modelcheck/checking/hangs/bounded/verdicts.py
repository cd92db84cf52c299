"""Decides bounded liveness with a fixed budget of work, after a check's own search."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from modelcheck.checking.hangs.bounded.search import BoundedSearch, NotBounded
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import OutOfTime, stopping_when

__all__ = ["WORK", "NotBounded", "bounded_verdicts"]

WORK = 1_500_000_000
"""In word steps (`word_steps.py`), about fifteen seconds."""


def bounded_verdicts(
    check: Check, names: Sequence[str], options: SearchOptions, deadline: Deadline
) -> dict[str, PropertyResult | NotBounded]:
    """Return for each liveness property that it holds within the limits, a violation, or neither.

    Raises NotConfirmed.
    """
    search = BoundedSearch(check, names, options)
    why = "the search beyond the limit needs more than its budget of work"
    try:
        slices = search.slices()
        with stopping_when(deadline.is_over), Budget(deadline).applied(), closing(slices):
            for _ in slices:
                if search.work > WORK:
                    break
    except OutOfTime:
        why = "the search beyond the limit was stopped"
    except OutOfMemory, MemoryError:
        why = "the search beyond the limit needs more memory"
    finally:
        stop_optimising()
    return dict.fromkeys(names, NotBounded(why)) | search.results
