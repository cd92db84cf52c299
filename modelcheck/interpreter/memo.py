"""Values that are computed once for all states that agree in what they depend on.

A step changes few variables, so most `let`s and invariants have the value they had before it.
"""

from __future__ import annotations

from operator import itemgetter
from typing import Any

from modelcheck.interpreter.frame import Evaluator, Frame
from modelcheck.interpreter.terms import Evaluators
from modelcheck.model.terms import Call, Function, Next, Read, Result, Term
from modelcheck.model.visit import walk

_MOST = 20_000
"""So many values of one term are kept."""


class MemoizingEvaluators(Evaluators):
    """The same meanings. Failures are not remembered, nor is what speaks of a step."""

    def __init__(self) -> None:
        super().__init__()
        self._reads: dict[int, tuple[Term, set[int | None]]] = {}

    def _build_function(self, function: Function) -> Evaluator:
        return self._remembered(super()._build_function(function), function.body)

    def of_state(self, term: Term) -> Evaluator:
        """The meaning of a term without free names."""
        meaning = self._remembered(self.of(term), term)
        return lambda frame: meaning(Frame(frame.state, {}, frame.after, frame.result))

    def _remembered(self, meaning: Evaluator, term: Term) -> Evaluator:
        """For frames that have the term's free names, in one order, and no others."""
        reads = self._read_by(term)
        if None in reads:
            return meaning
        variables = itemgetter(*reads) if reads else itemgetter(slice(0))
        known: dict[object, Any] = {}

        def remembered(frame: Frame) -> Any:
            key = (variables(frame.state), *frame.names.values())
            value = known.get(key)
            if value is None:
                if len(known) >= _MOST:
                    known.clear()
                value = known[key] = meaning(frame)
            return value

        return remembered

    def _read_by(self, term: Term) -> set[int | None]:
        """The positions of the variables that it may read; None stands for the step."""
        if id(term) not in self._reads:
            reads: set[int | None] = set()
            for each in walk(term, called=False):
                if isinstance(each, Read):
                    reads.add(each.variable.position)
                elif isinstance(each, Next | Result):
                    reads.add(None)
                elif isinstance(each, Call):
                    reads |= self._read_by(each.function.body)
            self._reads[id(term)] = (term, reads)
        return self._reads[id(term)][1]
