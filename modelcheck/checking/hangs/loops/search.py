"""Examines one liveness property beyond the limits, within budgets of work."""

from __future__ import annotations

from collections.abc import Collection, Generator, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from functools import cached_property
from itertools import islice, product
from typing import NamedTuple

from modelcheck.checking.hangs.loops.absence import Absence, out_of_reach, widest
from modelcheck.checking.hangs.loops.dead_end import is_dead_end
from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.doubts import SampledSearch
from modelcheck.checking.hangs.loops.found import FoundLoop
from modelcheck.checking.hangs.loops.goals import Goals, LoopGoal, goals_of
from modelcheck.checking.hangs.loops.graph.classes import Classes, Precision
from modelcheck.checking.hangs.loops.graph.sampled import SampledGraph
from modelcheck.checking.hangs.loops.open_bounds import require_for_higher_bounds
from modelcheck.checking.hangs.loops.proof.induction import Claim
from modelcheck.checking.hangs.loops.proof.numbers import NotProved
from modelcheck.checking.hangs.loops.proposals import Proposal
from modelcheck.checking.hangs.loops.rounds import Repeated, Rounds
from modelcheck.checking.hangs.loops.shown import shown_doubt, shown_loop, sparse_run
from modelcheck.checking.hangs.shared_budget import SharedBudget, why_over
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.types import Range
from modelcheck.core.model.values import Binding
from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.trace import Trace
from modelcheck.core.results.without_limits import OUT_OF_WORK, WithoutLimits
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import listing
from modelcheck.support.stopping import giving_up_after

PROOF_WORK = 180_000
LOOP_WORK = 25_000
"""The budgets of the exact and the sampled graphs, in the units of `ShapeGraph.work`."""

_IF_UNDECIDED = 3
_WITH_FINITE_FAULTS = 5
"""They are so many times larger if the search has left the property undecided. With finite faults,
no higher limit would decide it either."""

_POLLS_PER_WORK = 25
"""The allowance of the interpreter's own count. It ends a search in which single steps are huge."""

_DEEP_SHARE = 0.75
_SHARE_AFTER_RUNS = 0.3
_MOST_CYCLES = 40
"""The number of cycles that are tried in one sampled graph. Some are no runs of the design."""
_MOST_PROPOSALS = 8
_MOST_EARLY_ROUNDS = 3


class _Candidate(NamedTuple):
    goal: LoopGoal
    repeated: Repeated


class Examination:
    """The proof that a property holds without limits, and the search for a loop that violates it.

    holds    whether it holds within the limits
    is_brief  true to spend no more on the proof than on the search for a loop, whatever holds
    outgrown  as in `Flow`
    """

    def __init__(
        self,
        check: Check,
        name: str,
        holds: bool,
        deadline: Deadline,
        *,
        is_brief: bool = False,
        outgrown: Collection[Range] = (),
    ) -> None:
        self._outgrown = outgrown
        self._check = check
        self._name = name
        self._holds = holds
        has_finite = any(action.is_finite for action in check.model.actions)
        if_undecided = _WITH_FINITE_FAULTS if has_finite else _IF_UNDECIDED
        self._factor = 1 if holds or is_brief else if_undecided
        self._is_brief = is_brief
        self._deadline = deadline
        self._best: _Candidate | None = None
        self._searches: list[SampledSearch] = []
        self._unfinished_dead_end: Trace | None = None
        self._was_hurried = False
        self.has_met_cycle = False
        self.has_given_up = False

    @property
    def failure(self) -> Failure | None:
        """A runtime error of a real run that the search for a loop has met."""
        return next(filter(None, (search.graph.failure for search in self._searches)), None)

    @property
    def has_repeated(self) -> bool:
        """True if some run has repeated a round that misses the goal, with or without a proof."""
        return self._best is not None

    @cached_property
    def design(self) -> Design:
        """The design without limits."""
        return Design(self._check, self._name, self._outgrown)

    @cached_property
    def _rounds(self) -> Rounds:
        return Rounds(self.design)

    def _limited(self, polls: int) -> AbstractContextManager[None]:
        return giving_up_after(self._factor * polls, self._deadline.is_over)

    def _unless_passing(self, budget: SharedBudget | None) -> SharedBudget:
        """A goal that passes if nothing is found has a budget of its own.

        Or else a true property could hide the loop of a later one.
        """
        return SharedBudget() if budget is None or self._holds else budget

    def prove(
        self, budget: SharedBudget | None = None, *, gives_up_early: bool = False
    ) -> WithoutLimits:
        """Try to prove the property. This ends early if it meets a loop.

        gives_up_early  as in `Absence`. If that ends the attempt, `has_given_up` is true
        """
        budget = self._unless_passing(budget)
        work = min(PROOF_WORK, LOOP_WORK) if self._is_brief else self._factor * PROOF_WORK
        result = OUT_OF_WORK
        with self._limited(_POLLS_PER_WORK * LOOP_WORK):
            absence = Absence(
                self.design, budget.grant(work), self._is_loop, gives_up_early=gives_up_early
            )
            try:
                result = absence.prove_all(goals_of(self.design))
            finally:
                self.has_met_cycle |= absence.has_met_cycle
                self.has_given_up = absence.has_given_up
                if not (result.is_proved or self._has_proved_loop()):
                    budget.charge(absence.spent, work)
        if result is OUT_OF_WORK and self._deadline.is_over():
            return WithoutLimits(why_over(self._deadline).value)
        return result

    def find_loop(self, budget: SharedBudget | None = None) -> FoundLoop | None:
        """Return the first loop that is proved, or else the first that repeats for many rounds.

        Only the first call searches, unless `budget` has cut that one short and is now None. A
        later one also knows what a proof has met since.
        """
        if self._was_hurried and budget is None:
            self._searches.clear()
        if not (self._has_proved_loop() or self._searches):
            budget, work = self._unless_passing(budget), self._factor * LOOP_WORK
            self._was_hurried = not budget.grants_all
            with self._limited(_POLLS_PER_WORK * LOOP_WORK):
                proposals = self._proposals(budget.grant(work))
                any(map(self._is_loop, islice(proposals, _MOST_PROPOSALS)))
            if not self._has_proved_loop():
                budget.charge(sum(search.graph.work for search in self._searches), work)
        found = None
        if self._best is not None:
            goal, repeated = self._best
            with self._limited(_POLLS_PER_WORK * LOOP_WORK), suppress(NotProved):
                found = shown_loop(self.design, goal, repeated.run, repeated)
                found = self._with_short_stem(self._best) or found
        return found

    def find_loop_after(self, model: Model, runs: Sequence[Trace]) -> FoundLoop | None:
        """Do as `find_loop` does, near the ends of these runs of a model."""
        with self._limited(_POLLS_PER_WORK * LOOP_WORK):
            sparse = []
            for run in runs:
                with suppress(NotProved):
                    sparse.append(sparse_run(self.design, model, run))
            any(map(self._is_loop, islice(self._proposals_after(sparse), _MOST_PROPOSALS)))
        return None if self._best is None else self.find_loop()

    def _proposals_after(self, runs: Sequence[Trace]) -> Iterator[Proposal]:
        groups = [group for group in goals_of(self.design) if group.goals]
        for goals in groups:
            graph = SampledGraph(Classes(self.design, 1, Precision(), is_exact=False), goals)
            search = SampledSearch(graph, 0, 0)
            search.explorer.start_at([end for run in runs for end in graph.along(run.states)])
            work = graph.work + int(_SHARE_AFTER_RUNS * LOOP_WORK) // len(groups)
            for cycle in islice(search.cycles(work), _MOST_CYCLES):
                yield from search.proposals(cycle)

    def doubt(self) -> FoundLoop | WithoutLimits | None:
        """Return a sign of a hang that `find_loop` has not confirmed, if possible with its run."""
        design = self.design
        if (end := self._unfinished_dead_end) is not None:
            return out_of_reach(design, [step.action.name for step in end.steps])
        # The cycle with the most actions is likeliest to be a whole retry, and not just its wait.
        doubts = [doubt for search in self._searches for doubt in search.doubts()]
        doubts.sort(key=lambda doubt: (doubt.is_retry, len(doubt.actions)), reverse=True)
        with self._limited(_POLLS_PER_WORK * LOOP_WORK), suppress(NotProved):
            while doubts and doubts[0].is_refuted(design):
                del doubts[0]
            if doubts and doubts[0].is_retry:
                shown = shown_doubt(design, doubts[0].goal, doubts[0].run.trace(1))
                return shown._replace(is_doubt=True)
        if not doubts:
            return None
        names = listing([action.name for action in doubts[0].actions])
        reason = f"the design may repeat {names} forever"
        if doubts[0].is_wait:
            reason = f"a retry may follow the repeated {names}"
        return WithoutLimits(reason, doubts[0].goal.line.span, may_fail=True)

    def is_clear_with_more_keys(self) -> bool:
        """Search again with more keys, if `failure` only needs these.

        Return true if each goal then has a graph that is expanded in full, and nothing is found.
        That design is not the one that reports and records show, so its loops decide nothing.
        """
        keys = None if self.failure is None else self.failure.outgrown
        if keys is None or keys in self._outgrown:
            return False
        wider = Examination(
            self._check,
            self._name,
            holds=True,
            deadline=self._deadline,
            outgrown=(*self._outgrown, keys),
        )
        if wider.find_loop() is not None or wider.has_repeated or wider.doubt() is not None:
            return False
        if wider.failure is not None:
            return wider.is_clear_with_more_keys()
        finished = {id(s.graph.goals) for s in wider._searches if s.explorer.is_complete()}
        return len(finished) == sum(bool(group.goals) for group in goals_of(wider.design))

    def confirm(self, loop: EndlessLoop, trace: Trace) -> FoundLoop | None:
        """Prove that the round of a trace, a run of `loop.model`, repeats and misses some goal."""
        with suppress(NotProved):
            run = sparse_run(self.design, loop.model, trace)
            highest = loop.highest or 0
            for goals in goals_of(self.design):
                names = [variable.name for variable in goals.frozen]
                choices = product(*(variable.values(highest) for variable in goals.frozen))
                for values, goal in product(choices, goals.goals):
                    own = goal._replace(names=goal.names | dict(zip(names, values, strict=True)))
                    if self._is_loop(Proposal(own, run)) or self._best is not None:
                        assert self._best is not None
                        return shown_loop(self.design, own, run, self._best.repeated)
        return None

    def prove_round(
        self, line: int, binding: Binding, model: Model, run: Trace
    ) -> FoundLoop | None:
        """Prove that the round of a run repeats for ever, and misses the goal of one line.

        run  a run of `model`, which is the check's with higher limits. It is only a proposal
        """
        names = {name: value for name, _, value in binding}
        wanted = self.design.liveness.obligations[line]
        with self._limited(_POLLS_PER_WORK * LOOP_WORK), suppress(NotProved):
            sparse = sparse_run(self.design, model, run)
            for goal in (goal for goals in goals_of(self.design) for goal in goals.goals):
                own = goal._replace(names=names | goal.names)
                is_meant = goal.line is wanted and names.items() <= own.names.items()
                if is_meant and self._is_loop(Proposal(own, sparse)):
                    break
        return self.find_loop() if self._has_proved_loop() else None

    def _has_proved_loop(self) -> bool:
        return self._best is not None and self._best.repeated.claim is not None

    def _is_loop(self, proposal: Proposal) -> bool:
        """Keep a proposal if it repeats, also with higher bounds. Return true if that is proved."""
        if self.design.is_possibility:
            return self._is_dead_end(proposal)
        with suppress(NotProved):
            repeated = self._rounds.repeated(*proposal)
            require_for_higher_bounds(self.design, proposal.goal, repeated)
            if self._best is None or repeated.claim is not None:
                self._best = _Candidate(proposal.goal, repeated)
        return self._has_proved_loop()

    def _is_dead_end(self, proposal: Proposal) -> bool:
        goal, run = proposal
        if self._unfinished_dead_end is not None:  # the next one would hardly be smaller
            return False
        with suppress(NotProved):
            if (is_dead := is_dead_end(self.design, goal, run)) is None:
                self._unfinished_dead_end = run
            elif is_dead:
                claim = Claim(self.design.searched, goal, run, run.states[-1], ())
                self._best = _Candidate(goal, Repeated(run, claim))
        return self._has_proved_loop()

    def _proposals(self, total: int) -> Iterator[Proposal]:
        groups = [group for group in goals_of(self.design) if group.goals]
        for goals in groups:
            work = total // len(groups)
            # Closing a gap may hide a loop or invent one. If the first graph has proved too coarse,
            # or is small, the rest of the budget goes to a finer one.
            wide = widest(self.design, {})
            kept = work // 3 if wide > 3 else 0
            for width in (1, 3):
                if work > 0:
                    work -= yield from self._in_graph(goals, width, work)
            if kept:
                yield from self._in_graph(goals, wide, max(work, kept))

    def _in_graph(self, goals: Goals, width: int, work: int) -> Generator[Proposal, None, int]:
        graph = SampledGraph(Classes(self.design, width, Precision(), is_exact=False), goals)
        self._searches.append(search := SampledSearch(graph, _DEEP_SHARE, work))
        for cycle in islice(search.cycles(work), _MOST_CYCLES):
            yield from search.proposals(cycle)
        return graph.work

    def _with_short_stem(self, candidate: _Candidate) -> FoundLoop | None:
        """Show the loop from an earlier round on, if that can be proved just as well."""
        goal, repeated = candidate
        if self.design.is_possibility:
            return None
        for early in islice(self._rounds.earlier_rounds(goal, repeated.run), _MOST_EARLY_ROUNDS):
            with suppress(NotProved):
                again = self._rounds.repeated(goal, early)
                if (again.claim is None) == (repeated.claim is None):
                    return shown_loop(self.design, goal, early, again)
        return None
