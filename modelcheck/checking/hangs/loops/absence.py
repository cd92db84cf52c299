"""Tries to prove that a design misses no goal, by refining the exact graph after each failure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from itertools import chain, islice
from typing import NamedTuple

from attrs import evolve

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.goals import Goals
from modelcheck.checking.hangs.loops.graph.classes import Classes, Precision
from modelcheck.checking.hangs.loops.graph.cycles import fair_parts
from modelcheck.checking.hangs.loops.graph.exact import ExactGraph
from modelcheck.checking.hangs.loops.graph.numbers import Refusal, Unrelated
from modelcheck.checking.hangs.loops.graph.shapes import Grows
from modelcheck.checking.hangs.loops.proposals import Cycle, CycleSearch, Proposal
from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model import terms as t
from modelcheck.core.model.statements import Change
from modelcheck.core.model.types import Int
from modelcheck.core.model.visit import walk
from modelcheck.core.results.without_limits import OUT_OF_WORK, WithoutLimits
from modelcheck.support.diagnostics import listing
from modelcheck.support.source import Span

_MOST_CYCLES = 4
"""The number of cycles that are proposed from one graph."""

_MOST_RETRIES = 3
"""With higher computed constants. A product of counters would be higher each time."""

_MOST_WIDTH = 64
_DEEP_SHARE = 0.5
_DEEP_WORK = 8_000
"""Only the first work includes random runs, which soon show what grows."""

_WORK_TO_ESTIMATE = 12_000
"""No attempt is given up before so much work. One that `gives_up_early` waits no longer."""

_SHARE_TO_ESTIMATE = 1 / 12
_MOST_EXCESS = 2
"""A full attempt also takes this share of its budget, and is given up only if it is expected to
need this multiple of it."""


def widest(design: Design, computed: Mapping[Span, int]) -> int:
    """Return a width above the constants that the design adds to a number, or to a difference.

    computed  as in `Precision`
    """
    sums = [0]
    for node in walk((design.active.actions, design.liveness)):
        is_sum = isinstance(node, Change) and isinstance(node.place.type, Int)
        if isinstance(node, t.Compare | t.Equal):
            parts = walk(node, called=False)
            is_sum = any(isinstance(part, t.Arithmetic) and part.operator == "-" for part in parts)
        if is_sum or isinstance(node, t.Arithmetic):
            numbers = (part for part in walk(node) if isinstance(part, t.Number))
            written = sum(abs(n.value) for n in numbers if not design.bounds.is_mention(n))
            spans = (
                {part.span for part in walk(node) if isinstance(part, t.Term)} if computed else ()
            )
            sums.append(written + sum(computed.get(span, 0) for span in spans if span))
    return min(max(sums) + 1, _MOST_WIDTH)


class _Attempt(NamedTuple):
    """How one graph has ended. `is_final` says that wider gaps would not change that."""

    result: WithoutLimits
    is_final: bool


class Absence:
    """The attempts at one design, which share a budget and what they learn.

    is_loop  is given proposals, and returns true to end the attempts
    gives_up_early  true to give up at the first sign that a graph is too large
    spent    the work so far
    has_given_up  true if such a sign has ended the attempts
    """

    def __init__(
        self,
        design: Design,
        work: int,
        is_loop: Callable[[Proposal], bool],
        *,
        gives_up_early: bool,
    ) -> None:
        self._gives_up_early = gives_up_early
        self.spent = 0
        self.has_given_up = False
        self._design = design
        self._work = work
        self._is_loop = is_loop
        self._precision = Precision()
        self.has_met_cycle = False

    def prove_all(self, groups: Iterable[Goals]) -> WithoutLimits:
        """Prove the goals of a property, or say why that has failed."""
        proofs = []
        for goals in groups:
            if not (result := self._prove(goals)).is_proved:
                return result
            proofs.append(result)
        return WithoutLimits(is_triggered=any(proof.is_triggered for proof in proofs))

    def _prove(self, goals: Goals) -> WithoutLimits:
        result = self._summarising(goals)
        precision = self._precision
        # A counter passes a constant only if it is exact up to there. The value of `3 * k` is not
        # known before a graph has met it.
        for _ in range(_MOST_RETRIES):
            if not result.may_fail or self._work <= 0 or precision.seen == precision.computed:
                break
            precision.computed = dict(precision.seen)
            if (again := self._summarising(goals)).is_proved or again.is_vacuous:
                return again
        return result

    def _summarising(self, goals: Goals) -> WithoutLimits:
        result = self._widening(goals)
        precision = self._precision
        if (
            result.is_proved
            or result.is_vacuous
            or precision.keeps_old
            or not precision.summaries
            or self._work <= 0
        ):
            return result
        # A collection may have been summarised although a fault budget keeps it small.
        precision.keeps_old, precision.summaries = True, set()
        again = self._widening(goals)
        return result if again is OUT_OF_WORK else again

    def _widening(self, goals: Goals) -> WithoutLimits:
        highest = max(2, widest(self._design, self._precision.computed))
        widths = [*(width for width in (1, 2, 4, 8) if width < highest), highest]
        widths += [2 * highest] * (highest <= 4)  # two steps may each add the highest constant
        result = OUT_OF_WORK
        for width in widths:
            latest, is_final = self._learning(goals, width)
            # A cycle is a doubt only if no gap is too narrow to rule it out.
            if latest.may_fail and not is_final and width < highest:
                latest = OUT_OF_WORK
            result = result if result.may_fail and latest is OUT_OF_WORK else latest
            if is_final:
                break
        return result

    def _learning(self, goals: Goals, width: int) -> _Attempt:
        """Build graphs of one width, until a failed attempt suggests no further refinement."""
        precision = self._precision
        while self._work > 0:
            graph = None
            try:
                graph = ExactGraph(Classes(self._design, width, precision, is_exact=True), goals)
                return self._attempt(graph)
            except Refusal as refusal:
                if not _learns(precision, refusal):
                    # Narrow gaps may lead to states that the design never has.
                    return _Attempt(WithoutLimits(refusal.reason, refusal.span), width > 1)
            finally:
                self._work -= 0 if graph is None else graph.work
                self.spent += 0 if graph is None else graph.work
        return _Attempt(OUT_OF_WORK, is_final=True)

    def _gives_up(self, search: CycleSearch) -> bool:
        least, most = _SHARE_TO_ESTIMATE * self._work, _MOST_EXCESS * self._work
        if self._gives_up_early:
            least, most = 0, self._work
        has_seen_enough = search.graph.work >= max(least, _WORK_TO_ESTIMATE)
        if has_seen_enough and search.explorer.expected_work > most:
            self.has_given_up, self._work = True, 0
        return self.has_given_up

    def _attempt(self, graph: ExactGraph) -> _Attempt:
        search = CycleSearch(graph, _DEEP_SHARE, _DEEP_WORK)
        cycles = search.cycles(self._work, partial(self._gives_up, search))
        if (first := next(cycles, None)) is None:
            result = _unless_vacuous(graph) if search.explorer.is_complete() else OUT_OF_WORK
            return _Attempt(result, is_final=True)
        self.has_met_cycle = True
        is_exact = not graph.forgets and self._design.searched.constraint is None
        result = _doubt(graph, first, is_exact)
        if graph.forgets:  # a real run has finer shapes, so it cannot follow the cycle
            return _Attempt(result, is_final=False)
        for cycle in islice(chain([first], search.known_cycles()), _MOST_CYCLES):
            if any(map(self._is_loop, search.proposals(cycle))):
                self._work = 0
                return _Attempt(result, is_final=True)
        return _Attempt(result, is_final=not graph.cases.splits)


def _unless_vacuous(graph: ExactGraph) -> WithoutLimits:
    """Return the result for a graph without a cycle that misses a goal."""

    def may_be_met(goal: int, among: Iterable[int]) -> bool:
        nodes = [node for node in among if graph.may_stay(node, goal)]
        return any(fair_parts(graph, nodes, graph.visits(goal, only_assumed=True)))

    def may_be_triggered(goal: int) -> bool:
        if (line := graph.goals[goal].line).premise is None:
            return True
        starts = [node for node in graph.arrows if graph.marks(node, goal).is_triggered]
        if not line.assumed:
            return bool(starts)
        return may_be_met(goal, reachable(starts, lambda n: (a.target for a in graph.arrows[n])))

    for line in {id(goal.line): goal.line for goal in graph.goals if goal.line.assumed}.values():
        own = (n for n, goal in enumerate(graph.goals) if goal.line is line)
        if not any(may_be_met(n, graph.arrows) for n in own):
            return WithoutLimits("no fair run meets its assumption", line.span, is_vacuous=True)
    return WithoutLimits(is_triggered=any(map(may_be_triggered, range(len(graph.goals)))))


def out_of_reach(design: Design, path: Sequence[str]) -> WithoutLimits:
    """Return the doubt that the goal of an `always possible` property follows these actions."""
    reason = f"its goal may be out of reach after {listing(path[-1:]) or 'no step'}"
    return WithoutLimits(reason, design.liveness.span, may_fail=True)


def _doubt(graph: ExactGraph, cycle: Cycle, is_exact: bool) -> WithoutLimits:
    path = [graph.actions[edge.action].name for edge in cycle.stem]
    if graph.design.is_possibility:
        return evolve(out_of_reach(graph.design, path), may_fail=is_exact)
    names = list(dict.fromkeys(graph.actions[edge.action].name for edge in cycle.loop))
    reason = f"the design may repeat {listing(names)} forever"
    if not names:
        reason = f"the design may stop for good after {listing(path[-1:]) or 'no step'}"
    return WithoutLimits(reason, graph.goals[cycle.goal].line.span, may_fail=is_exact)


def _learns(precision: Precision, refusal: Refusal) -> bool:
    """Refine the abstraction to avoid a refusal; return false if no refinement is left to try."""
    if isinstance(refusal, Unrelated) and len(refusal.kinds) > 1:
        precision.join(*refusal.kinds)
        return True
    if not isinstance(refusal, Grows):
        return False
    holder = refusal.holder
    if holder.length is not None and holder.length[0] not in precision.logs:
        precision.logs.add(holder.length[0])
        return True
    if holder.length is None and holder.name is not None and holder.name not in precision.summaries:
        precision.summaries.add(holder.name)
        return True
    return False
