"""Rejects a loop that exists only because the design itself mentions the bound of a limit.

With `limit sent < MAX`, the goal `received == MAX` is missed by a source that goes on. That is true
of the model as it was searched, but of no larger instance. So the proof is made a second time, in
which each such mention (`bounds.py`) is any number from its value upwards.
"""

from __future__ import annotations

from math import inf
from typing import Any

from modelcheck.checking.hangs.loops.bounds import Bounds
from modelcheck.checking.hangs.loops.design import Design, with_only_resets
from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.graph.sampled import numbers_in
from modelcheck.checking.hangs.loops.proof.collections import Many
from modelcheck.checking.hangs.loops.proof.induction import enabled_in, prove, require_run
from modelcheck.checking.hangs.loops.proof.numbers import (
    CannotTell,
    NotProved,
    at_least,
    ends,
    is_exact,
)
from modelcheck.checking.hangs.loops.proof.symbolic import SymbolicEvaluators, SymbolicSemantics
from modelcheck.checking.hangs.loops.rounds import Repeated
from modelcheck.core.interpreter.frame import Evaluator, Failed
from modelcheck.core.model.terms import Majority, Number, Read, Size, Truth, Typed, Universe
from modelcheck.core.model.types import Range
from modelcheck.core.model.values import cardinality
from modelcheck.core.results.trace import Trace


def require_for_higher_bounds(design: Design, goal: LoopGoal, repeated: Repeated) -> None:
    """Raise NotProved unless a loop is the same whatever higher values the mentions have."""
    bounds = design.bounds
    if not (bounds.mentions or bounds.doubtful):
        return
    semantics = SymbolicSemantics(with_only_resets(design.model), _OpenEvaluators(bounds))
    if repeated.claim is not None:
        prove(semantics, repeated.claim)
        return
    require_run(semantics, design.searched, repeated.run)
    loop = repeated.run.states[repeated.run.loop :]
    try:
        goal.is_missed_in(semantics, loop)  # it raises CannotTell if a bound matters
    except Failed:
        raise NotProved("a higher bound makes the goal undefined") from None
    for state in loop:
        if len(enabled_in(semantics, state)) > len(enabled_in(design.semantics, state)):
            raise NotProved("a higher bound enables a further fair step")


def has_passed_a_bound(design: Design, run: Trace) -> bool:
    """Return true if a run may have counted beyond a mention, as in `received == MAX`.

    In `min(2 * backoff, MAX)`, the bound is an amount that no number exceeds.
    """
    bounds = design.bounds
    kind_of, numbers = numbers_in(design, run.states)
    closed = (bounds.mentions | bounds.doubtful) - bounds.domains.keys()
    for slot, value, source in design.flow.all_constants:
        if isinstance(source, Typed) and source.span in closed:
            own = (number for kind, number in numbers if kind == kind_of(slot))
            if max(own, default=inf) > value:  # what no state stores, such as a size, may be higher
                return True
    return bool(bounds.variables)


class _OpenEvaluators(SymbolicEvaluators):
    def __init__(self, bounds: Bounds) -> None:
        super().__init__()
        self._bounds = bounds.mentions | bounds.doubtful
        self._positions = {variable.position for variable in bounds.variables}

    def interval(self, low: Any, high: Any) -> Any:
        """Return the numbers `low..high`, where `high` may be open."""
        least = ends(high)[0]
        if is_exact(high) or least.slope or not isinstance(low, int):
            return super().interval(low, high)
        return Many(tuple(range(low, least.start + 1)), (at_least(max(low, least.start + 1)),))

    def _build(self, term: Any) -> Evaluator:
        match term:
            case Number(value) if term.span in self._bounds:
                return lambda frame: at_least(value)
            case Universe(Range(low, high)) if term.span in self._bounds:
                return lambda frame: self.interval(low, at_least(high))
            case Size(Universe(whole)) if term.span in self._bounds:
                return lambda frame: at_least(cardinality(whole))
            case Universe() | Majority() | Truth() if term.span in self._bounds:
                return _unknown
            case Read(variable) if variable.position in self._positions:
                return _unknown
        return super()._build(term)


def _unknown(frame: object) -> Any:
    raise CannotTell("the value depends on the bound of a limit")
