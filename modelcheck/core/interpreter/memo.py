"""Memoizes expression values across states that agree on the variables that are read.

A step changes few variables, so most `let`s and invariants have the value they had before it.
"""

from __future__ import annotations

from operator import itemgetter
from typing import Any, TypeAlias, assert_never

from modelcheck.core.interpreter.frame import Evaluator, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.terms import Call, Function, Next, OperationResult, Read, Stateless, Term
from modelcheck.core.model.visit import walk

_MOST = 20_000
"""The maximum number of cached values per expression."""

_Values: TypeAlias = dict[tuple[object, ...], Any]
"""The values of an expression, by the variables that it reads and then by its bound names."""


class MemoizingEvaluators(Evaluators):
    """Evaluators that cache the values of functions and of state properties.

    Runtime errors are not cached, nor are expressions that refer to a step.
    """

    def __init__(self) -> None:
        super().__init__()
        self._reads: dict[int, tuple[Term, set[int | None]]] = {}
        self._values: dict[int, _Values] = {}  # by the `id` of a function, which `_calls` keeps

    def _build_function(self, function: Function) -> Evaluator:
        known = self._values.setdefault(id(function), {})
        return self._remembered(super()._build_function(function), function.body, known)

    def _build_call(self, term: Call) -> Evaluator:
        """Look up a `let` without parameters before a frame is built for its call."""
        call = super()._build_call(term)
        reads = self._read_by(term.function.body)
        if term.arguments or None in reads:
            return call
        variables = itemgetter(*reads) if reads else itemgetter(slice(0))
        known = self._values[id(term.function)]

        def looked_up(frame: Frame) -> Any:
            value = known.get((variables(frame.state),))
            return call(frame) if value is None else value

        return looked_up

    def of_state(self, term: Term) -> Evaluator:
        """Build a memoizing evaluator for an expression without free names."""
        evaluator = self._remembered(self.of(term), term, {})
        return lambda frame: evaluator(Frame(frame.state, {}, frame.after, frame.result))

    def _remembered(self, evaluator: Evaluator, term: Term, known: _Values) -> Evaluator:
        """Wrap an evaluator in a cache keyed by the variables read and the bound names.

        Frames must bind exactly the expression's free names, always in the same order.
        """
        reads = self._read_by(term)
        if None in reads:
            return evaluator
        variables = itemgetter(*reads) if reads else itemgetter(slice(0))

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
            for node in walk(term, called=False):
                if not isinstance(node, Term) or isinstance(node, Stateless):
                    continue
                if isinstance(node, Read):
                    reads.add(node.variable.position)
                elif isinstance(node, Next | OperationResult):
                    reads.add(None)
                elif isinstance(node, Call):
                    reads |= self._read_by(node.function.body)
                else:
                    assert_never(node)
            self._reads[id(term)] = (term, reads)
        return self._reads[id(term)][1]
