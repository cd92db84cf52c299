"""The graph that over-approximates the design: each run is a path. Methods may raise `Refusal`."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from math import prod
from typing import Any, NamedTuple

from modelcheck.checking.hangs.loops.bounds import NAMES_THE_BOUND
from modelcheck.checking.hangs.loops.goals import Goals, LoopGoal
from modelcheck.checking.hangs.loops.graph.classes import Classes
from modelcheck.checking.hangs.loops.graph.evaluators import DomainOf, FarEvaluators, FarStatements
from modelcheck.checking.hangs.loops.graph.graph import Arrow, Instance, Marks, ShapeGraph
from modelcheck.checking.hangs.loops.graph.numbers import (
    ANY_CASE,
    MOST_LISTED,
    TOO_MANY_NUMBERS,
    Cases,
    GapCase,
    Refusal,
    key,
)
from modelcheck.checking.hangs.loops.graph.shapes import ExactShapes, Opened, Shape, Shift
from modelcheck.checking.hangs.loops.tables import TableSemantics
from modelcheck.core.interpreter.choices import acceptance
from modelcheck.core.interpreter.frame import Evaluator, Failed, Frame
from modelcheck.core.interpreter.statements import guard_evaluator
from modelcheck.core.model.model import Action
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State
from modelcheck.core.results.graph import Edge
from modelcheck.core.results.trace import Process
from modelcheck.engines.reference.semantics import is_disabled
from modelcheck.support.source import Span
from modelcheck.support.stopping import poll

_WORK_OF_A_SHAPE = 10
_WORK_OF_A_STEP = 5
_WITH_SUMMARIES = 5
"""A step that changes a number also costs 1 for each number of the state, or else this much."""

_NOTHING: frozenset[Instance] = frozenset()


class _Compiled(NamedTuple):
    """An action, with the name, the domain and the `where` of each parameter."""

    number: int
    action: Action
    header: list[tuple[str, DomainOf, Evaluator | None]]
    guards: list[Evaluator]


class _Step(NamedTuple):
    arguments: tuple[Any, ...]
    process: Process
    own: Instance | None
    is_visible: bool
    shape: Shape
    shift: Shift | None


class ExactGraph(ShapeGraph):
    """The shapes of the design without its idle variables, expanded in all their cases."""

    def __init__(self, classes: Classes, goals: Goals) -> None:
        super().__init__(design := classes.design, goals)
        if design.bounds.variables:
            variable = design.bounds.variables[0]
            reason = (
                f"`{variable.full_name}` starts at a value that depends on the bound of a limit"
            )
            raise Refusal(reason, variable.span)
        if goals.mention is not None:
            raise Refusal(NAMES_THE_BOUND, goals.mention)
        self.cases = Cases()
        self._shapes = ExactShapes(classes, self.cases, [variable.slot for variable in self.frozen])
        self._evaluators = evaluators = FarEvaluators(classes, self.cases)
        with self._refusing(None):
            self._semantics = TableSemantics(design.active, evaluators)
        self._semantics.statements = FarStatements(evaluators)
        self._compiled = [
            _Compiled(
                number,
                action,
                [
                    (b.name, evaluators.domain(b), acceptance(b, evaluators.of))
                    for b in action.binders
                ],
                [guard_evaluator(guard, evaluators) for guard in action.guards],
            )
            for number, action in enumerate(design.active.actions)
            if not is_disabled(action)
        ]
        self._per_number = _WITH_SUMMARIES if self._shapes.summaries else 1
        self._opened: dict[int, Opened] = {}
        self._patterns: dict[int, int] = {}  # how many there were at the first use of a shape
        for state in design.initial_states():
            self._begin(classes, state)

    def _begin(self, classes: Classes, state: State) -> None:
        # A frozen number that lies a wide gap above all others has the shape of any higher one.
        highest = 0
        lows = tuple(variable.low for variable in self.frozen)
        for kind, numbers in self._shapes.numbers((*state, *lows)).items() if lows else ():
            floor, width, stride = classes.scale(kind)
            highest = max(highest, max(floor, *numbers) + len(lows) * (width + stride))
        if prod(len(variable.values(highest)) for variable in self.frozen) > MOST_LISTED:
            raise Refusal(TOO_MANY_NUMBERS, self.goals[0].line.span)
        for whole in self._with_frozen([state], highest):
            self.initial.setdefault(self._node(self.shape_of(whole)), whole)

    @property
    def forgets(self) -> bool:
        """True if the graph has summaries, so that a path may be no run even with wider gaps."""
        return self._count_patterns() > 0

    def shape_of(self, state: State) -> Shape:
        """Return the shape of a real state. With summaries, a run may arrive at a coarser one."""
        self.cases.now = ANY_CASE
        return self._shapes.of_plain(self.design.without_idle(state))

    def refresh(self) -> bool:
        """Forget what was computed from a summary that has gained patterns since."""
        now = self._count_patterns()
        older = (node for node, count in self._patterns.items() if count != now)
        stale = {node for node in older if self._shapes.has_forgotten(self.shapes[node])}
        for node in stale & self.arrows.keys():
            del self.arrows[node], self.enabled[node]
        self._marks = {pair: marks for pair, marks in self._marks.items() if pair[0] not in stale}
        self._patterns = {node: now for node in self._opened if node not in stale}
        return bool(stale)

    def _count_patterns(self) -> int:
        return sum(len(summary.patterns) for summary in self._shapes.summaries.values())

    def _open(self, node: int) -> Opened:
        if node not in self._opened:
            self._shapes.require_small(self.shapes[node])
            self._opened[node] = self._shapes.opened(self.shapes[node])
        self._patterns.setdefault(node, self._count_patterns())
        self.cases.gaps = self._opened[node].layout.gaps
        return self._opened[node]

    @contextmanager
    def _refusing(self, span: Span | None) -> Iterator[None]:
        try:
            yield
        except Failed as failed:
            reason = failed.failure.reason
            if reason != NAMES_THE_BOUND:
                reason = f"there may be a runtime error: {reason}"
            raise Refusal(reason, failed.failure.span or span) from None
        except Refusal as refusal:
            refusal.span = refusal.span or span
            raise
        except TypeError:
            raise Refusal("the design needs the exact value of a counter", span) from None

    def _evaluate(self, node: int, goal: LoopGoal) -> Marks:
        whole = self._open(node).state
        names = self.names(goal, whole)

        def may_be(term: Term, own: dict[str, Any], *, wanted: bool) -> bool:
            evaluate, frame = self._evaluators.of(term), Frame(whole[: self.size], names | own)
            self.cases.now = ANY_CASE
            with self._refusing(term.span):
                return self.cases.is_possible(lambda: evaluate(frame) == wanted)

        premise = goal.line.premise
        is_triggered = (
            goal.line.kind != "eventually" if premise is None else may_be(premise, {}, wanted=True)
        )
        conditions = tuple(may_be(line.goal, own, wanted=True) for line, own in goal.on_loop)
        return Marks(is_triggered, not may_be(goal.line.goal, {}, wanted=False), conditions)

    def _expand(self, node: int) -> None:
        source = self._open(node)
        state = source.state[: self.size]
        arrows: list[Arrow] = []
        enabled = set[Instance]()
        tried = self.cases.tried
        self.work += _WORK_OF_A_SHAPE
        for compiled in self._compiled:
            action = compiled.action
            if action.at_most is None or state[action.counter or 0] < action.at_most:
                with self._refusing(action.span):
                    enabled |= self._choose(compiled, source, Frame(state, {}), 0, ANY_CASE, arrows)
        self.work += self.cases.tried - tried
        self.arrows[node], self.enabled[node] = arrows, frozenset(enabled)

    def _choose(
        self,
        compiled: _Compiled,
        source: Opened,
        frame: Frame,
        bound: int,
        within: GapCase,
        arrows: list[Arrow],
    ) -> frozenset[Instance]:
        """Add the steps whose first parameters are as in the frame, `bound` of them.

        Return the instances that these enable in all states of the case `within`.
        """
        header = compiled.header
        accept = header[bound - 1][2] if bound else None

        def compute() -> Any:
            if accept is not None and not accept(frame):
                return None
            return (
                header[bound][1](frame)
                if bound < len(header)
                else self._step(compiled, source, frame)
            )

        def with_next(value: Any, case: GapCase) -> frozenset[Instance]:
            poll()
            frame.names[header[bound][0]] = value
            return self._choose(compiled, source, frame, bound + 1, case, arrows)

        always = None
        for case, found in self.cases.each(compute, within):
            enabled = _NOTHING
            if type(found) is _Step:
                arrows.append(self._arrow(compiled, found, case))
                enabled = frozenset([found.own] if found.own and found.is_visible else ())
            elif found is not None:
                enabled = enabled.union(*[with_next(value, case) for value in found.listed])
                # A value that is not listed may not exist, so it enables nothing for sure.
                other: Callable[[], Any] | None = found.other
                for narrower, value in self.cases.each(other, case) if other else ():
                    with_next(value, narrower)
            always = enabled if always is None else always & enabled
        return always or _NOTHING

    def _step(self, compiled: _Compiled, source: Opened, frame: Frame) -> _Step | None:
        for guard in compiled.guards:
            if not guard(frame):
                return None
        action, state = compiled.action, frame.state
        step = self._semantics.execute(action.name, frame)
        if step.failure is not None:
            raise Failed(step.failure)
        assert step.after is not None
        arguments = key(step.arguments)
        is_visible = counts_for_fairness(self.design.active, action, state, step.after)
        own = None
        if action.fairness and (is_visible or action.name in self.design.silent):
            own = Instance(
                self.groups[compiled.number], tuple(arguments[at] for at in action.fairness.per)
            )
        shape, shift = self._shapes.closed(step.after + source.state[self.size :], source)
        self.work += _WORK_OF_A_STEP + (self._per_number * len(shift.renamed) if shift else 0)
        return _Step(arguments, step.process, own, is_visible, shape, shift)

    def _arrow(self, compiled: _Compiled, step: _Step, case: GapCase) -> Arrow:
        target = self._node(step.shape)
        edge = Edge(compiled.number, step.arguments, compiled.action.fault, step.process, target)
        return Arrow(target, edge, step.own, step.shift, case)
