"""Decides whether one model refines another if some variables of each are hidden.

`refines` needs a mapping for every abstract variable, and matches each step with at most one
abstract step. Two models that were written independently rarely allow that without history,
prophecy and stuttering variables (Abadi and Lamport, "The Existence of Refinement Mappings", 1991).
The subset construction needs none of these: it follows each run of the detailed model with the set
of all abstract states that a run with the same observations can be in.

An *observation* is the tuple of values of a model's `shown` expressions. A detailed step is matched
by any number of abstract steps, during which each expression has either its old or its new value.
So the abstract model may take hidden steps, and may need several steps for what the detailed model
does atomically. Fault budgets apply in both models. Fairness is ignored.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from functools import cache

from attrs import frozen

from modelcheck.model.model import Model
from modelcheck.model.values import State, Value
from modelcheck.reference.semantics import Semantics

Observation = tuple[Value, ...]


class Observed:
    """A model whose first `shown` expression says that it has finished. The others are observed."""

    def __init__(self, model: Model) -> None:
        self._semantics = Semantics(model)
        self._finished, *self._terms = (term for _, term in model.shown)
        self.observation = cache(self._observation)
        self.steps = cache(self._steps)

    def initial_states(self) -> list[State]:
        """Return the initial states."""
        return [state for state, failure in self._semantics.initial_states() if failure is None]

    def has_finished(self, state: State) -> bool:
        """Return true if the model has finished its work in this state."""
        return bool(self._semantics.evaluate(self._finished, state))

    def _observation(self, state: State) -> Observation:
        return tuple(self._semantics.evaluate(term, state) for term in self._terms)

    def _steps(self, state: State) -> dict[State, str]:
        """Return each successor of the state, with the name of an action that leads to it."""
        steps = self._semantics.successors(state)
        return {step.after: step.action.name for step in steps if step.after is not None}


@frozen
class Comparison:
    """The result of comparing a detailed model with an abstract one.

    unmatched  the actions of a shortest detailed run that the abstract model cannot match; None if
               the detailed model refines the abstract one
    finishes   whether a matched run finishes, which shows that the comparison is not vacuous
    """

    unmatched: tuple[str, ...] | None
    finishes: bool


def compare(detailed: Observed, abstract: Observed) -> Comparison:
    """Search for a run of `detailed` that `abstract` cannot match.

    If a run has finished, one of the abstract runs that match it must have finished too.
    """

    def reach(starts: Iterable[State], old: Observation, new: Observation) -> frozenset[State]:
        """Return the abstract states with the observation `new` that follow from `starts`."""
        seen = set(starts)
        stack = list(seen)
        while stack:
            for state in abstract.steps(stack.pop()):
                values = zip(abstract.observation(state), old, new, strict=True)
                if state not in seen and all(value in (a, b) for value, a, b in values):
                    seen.add(state)
                    stack.append(state)
        return frozenset(state for state in seen if abstract.observation(state) == new)

    follow = cache(reach)
    runs: dict[tuple[State, frozenset[State]], tuple[str, ...]] = {}
    for state in detailed.initial_states():
        first = detailed.observation(state)
        starts = [each for each in abstract.initial_states() if abstract.observation(each) == first]
        runs[state, reach(starts, first, first)] = ()
    queue = deque(runs)
    finishes = False
    while queue:
        state, matches = queue.popleft()
        run = runs[state, matches]
        if not matches:
            return Comparison(run, finishes)
        if detailed.has_finished(state):
            if not any(abstract.has_finished(each) for each in matches):
                return Comparison(run, finishes)
            finishes = True
        old = detailed.observation(state)
        for after, action in detailed.steps(state).items():
            pair = after, follow(matches, old, detailed.observation(after))
            if pair not in runs:
                runs[pair] = (*run, action)
                queue.append(pair)
    return Comparison(None, finishes)
