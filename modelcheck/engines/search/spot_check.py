"""The interpreter tests a finished native search on a sample of its states.

A complete search claims three things: its store has the initial states, the store is closed under
steps, and no stored state or step violates a property that holds. The interpreter can test each
claim at any single state, without the generated code. A counterexample is replayed instead.

The sample comes from the real store, so it covers the threads, the hash table and every tier of
compilation, on the user's own processor. It does not cover:

- a bug that only a few states show, or a state or trace that takes the interpreter more than a
  fixed amount of work;
- what both engines share: the parser, the resolver, the search by stages, and the numbering of
  histories;
- the generated code that chooses a representative under symmetry reduction;
- the verdict `holds` of liveness, `always possible` and `refines`, and that the goal is unreachable
  at the end of a blocked trace;
- an expected failure whose trace is not built, and the states of a search on disk or on a cluster;
- the searches whose verdicts are not shown one by one, such as those of an audit's mutants.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager
from itertools import islice
from random import Random

from modelcheck.core.model.model import AlwaysPossible, Check, Liveness, Refinement
from modelcheck.core.model.values import State
from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.core.results.graph import StateGraph
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import Where
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.reference.confirm import NotConfirmed, confirmed
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.safety import Safety
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import giving_up_after, spend

STATES = 8
"""The size of the sample. In trials with planted bugs, 32 states found no more of them."""

# One state can take the interpreter days. Its work is counted and not timed, so that a
# disagreement can be reproduced. The unit is about one call of a `let`, or one quantifier.
_WORK_FOR_A_STATE = 10_000
_WORK_FOR_A_TRACE = 200_000
_WORK_FOR_A_STEP = 50


def spot_check(run: NativeRun, outcome: Outcome, deadline: Deadline) -> None:
    """Raise EnginesDisagree if the interpreter contradicts the outcome of a native search.

    deadline  after it, the rest of the work is skipped

    Cost: a bounded amount of work for each trace, and for each of `STATES` states.
    """
    if run.exceeded or run.model.probed:
        return  # such a search only finds out which inferred bounds are too small
    for result in outcome.results:
        with _within(_WORK_FOR_A_TRACE, deadline):
            _confirm(run.check, result)
    if run.explored.complete and run.explored.is_in_memory and run.store.sound:
        with _within(_WORK_FOR_A_TRACE, deadline):
            _StoreTest(run).compare_with(outcome, deadline)


def _within(work: int, deadline: Deadline) -> AbstractContextManager[None]:
    return giving_up_after(work, lambda: deadline.has_expired)


def _confirm(check: Check, result: PropertyResult) -> None:
    if result.trace is None or (result.failure and result.failure.exceeds_inferred_bound):
        return
    spend(_WORK_FOR_A_STEP * len(result.trace.steps))
    try:
        if _is_decided_by_its_trace(check, result):
            confirmed(check.model, result)
        elif (why := replay(check.model, result.trace)) is not None:
            raise NotConfirmed(result, why)
    except NotConfirmed as error:
        raise EnginesDisagree(check, str(error)) from None


def _is_decided_by_its_trace(check: Check, result: PropertyResult) -> bool:
    """Return false if the reference engine would need the state graph to see the violation."""
    if isinstance(result.reason, Where) and result.reason.name:
        # A runtime error in a property is met only where that property is evaluated.
        where = check.model.find_property(result.reason.name)
        return not isinstance(where, Liveness | AlwaysPossible | Refinement)
    return not result.is_blocked and result.kind != "refines"


class _StoreTest:
    """Expands some states of a complete search, and looks their successors up in its store."""

    def __init__(self, run: NativeRun) -> None:
        self._run = run
        self._semantics = Semantics(run.model)
        self._safety = Safety(self._semantics)
        self._graph = StateGraph()

    def compare_with(self, outcome: Outcome, deadline: Deadline) -> None:
        """Raise EnginesDisagree if a state is missing, or a finding that `outcome` denies."""
        with _within(_WORK_FOR_A_STATE, deadline):
            for state, failure in islice(self._semantics.initial_states(), STATES):
                if failure is None:
                    self._require_stored(state, "an initial state")
        for state in self._sample():
            with _within(_WORK_FOR_A_STATE, deadline):
                self._expand(state)
        for result in outcome.results:
            not_found = Verdict.FAILS if result.kind == "reachable" else Verdict.HOLDS
            if result.verdict is not_found and self._safety.is_found(result.name):
                finding = f"the interpreter contradicts the native verdict on `{result.name}`"
                raise EnginesDisagree(self._run.check, finding)

    def _sample(self) -> Iterator[State]:
        """Yield stored states, spread evenly over the depths, so that thin last levels count."""
        levels = self._run.explored.levels
        numbers = set(range(min(levels.states, STATES)))
        if levels.states > STATES:
            random = Random(0)
            last = next(depth for depth in reversed(range(len(levels))) if levels.size(depth))
            depths = (number * last // (STATES - 1) for number in range(STATES))
            numbers = {
                levels.within(depth) + random.randrange(levels.size(depth)) for depth in depths
            }
        for number in sorted(numbers):
            ((index, _),) = levels.between(number, number + 1)
            yield self._run.unpack(self._run.store.state(index))

    def _expand(self, state: State) -> None:
        """Show a state and its steps to `Safety`, as the reference engine's search does."""
        graph = self._graph
        safety = self._safety
        number = graph.add(state, 0)
        safety.see_state(graph, number)
        if not safety.see_constraint(graph, number):
            return
        rests = True
        for step in self._semantics.successors(state):
            spend(_WORK_FOR_A_STEP)
            rests = rests and not self._semantics.prevents_deadlock(state, step)
            if step.after is None:
                safety.see_failure(graph, number, step, 0)
                continue
            self._require_stored(step.after, f"a state after `{step.action.call(step.arguments)}`")
            safety.see_step(graph, number, step.action.name, step.edge(0, graph.add(step.after, 0)))
        if rests:
            safety.see_rest(graph, number)

    def _require_stored(self, state: State, what: str) -> None:
        code = self._run.prepared.lowered.layout.pack(state)
        if self._run.unpack(code) != state:
            raise EnginesDisagree(self._run.check, f"the native engine cannot store {what}")
        if code not in self._run.store:
            raise EnginesDisagree(self._run.check, f"the native search has missed {what}")
