"""The result of the search for a loop."""

from __future__ import annotations

from typing import NamedTuple

from modelcheck.core.model.model import Obligation
from modelcheck.core.model.values import Binding
from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.trace import Trace


class FoundLoop(NamedTuple):
    """A counterexample of a liveness property in the design without limits.

    trace    a run of `loop.model`: the stem, and from `trace.loop` on one round
    part     the violated line of the property in `loop.model`; None if it has only one
    binding  the values of that line's `forall` variables
    is_assumed  whether that line has an assumption
    is_doubt    true if the round is only known to lead to a similar state (`doubts.py`)
    """

    loop: EndlessLoop
    trace: Trace
    part: Obligation | None
    binding: Binding
    is_assumed: bool
    is_doubt: bool = False
