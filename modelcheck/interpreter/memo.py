"""Memoizes expression values across states that agree on the variables that are read.

A step changes few variables, so most `let`s and invariants have the value they had before it.
"""

from __future__ import annotations

from operator import itemgetter
from typing import Any

from modelcheck.interpreter.frame import Evaluator, Frame
from modelcheck.interpreter.terms import Evaluators
from modelcheck.model.terms import Call, Function, Next, OperationResult, Read, Term
from modelcheck.model.visit import walk

_MOST = 20_000
"""The maximum number of cached values per expression."""


class MemoizingEvaluators(Evaluators):
    """Evaluators that cache the values of functions and of state properties.

    Runtime errors are not cached, nor are expressions that refer to a step.
    """

    def __init__(self) -> None:
        super().__init__()
        self._reads: dict[int, tuple[Term, set[int | None]]] = {}

    def _build_function(self, function: Function) -> Evaluator:
        return self._remembered(super()._build_function(function), function.body)

    def of_state(self, term: Term) -> Evaluator:
        """Build a memoizing evaluator for an expression without free names."""
        evaluator = self._remembered(self.of(term), term)
        return lambda frame: evaluator(Frame(frame.state, {}, frame.after, frame.result))

    def _remembered(self, evaluator: Evaluator, term: Term) -> Evaluator:
        """Wrap an evaluator in a cache keyed by the variables read and the bound names.

        Frames must bind exactly the expression's free names, always in the same order.
        """
        reads = self._read_by(term)
        if None in reads:
            return evaluator
        variables = itemgetter(*reads) if reads else itemgetter(slice(0))
        known: dict[object, Any] = {}

        def remembered(frame: Frame) -> Any:
            key = (variables(frame.state), *frame.names.values())
            value = known.get(key)
            if value is None:
                if len(known) >= _MOST:
                    known.clear()
                value = known[key] = evaluator(frame)
            return value

        return remembered

    def _read_by(self, term: Term) -> set[int | None]:
        """Return the positions of the variables that `term` may read; None stands for the step."""
        if id(term) not in self._reads:
            reads: set[int | None] = set()
            for each in walk(term, called=False):
                if isinstance(each, Read):
                    reads.add(each.variable.position)
                elif isinstance(each, Next | OperationResult):
                    reads.add(None)
                elif isinstance(each, Call):
                    reads |= self._read_by(each.function.body)
            self._reads[id(term)] = (term, reads)
        return self._reads[id(term)][1]
