"""Bounded model checking, with every run that the solver finds replayed by the reference engine.

The solver returns only states. Replaying them recovers the actions of the steps, and ensures that a
mistake in the formulas cannot become a verdict.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from attrs import evolve, field

from modelcheck.interpreter.frame import Failed
from modelcheck.lazy_attrs import define
from modelcheck.model.model import (
    ERROR_KINDS,
    Check,
    Model,
    Property,
)
from modelcheck.model.values import State
from modelcheck.reference.safety import Safety
from modelcheck.reference.search import Exploration
from modelcheck.reference.semantics import Semantics
from modelcheck.reference.verdicts import Case, find_all
from modelcheck.results.conclude import conclude
from modelcheck.results.graph import Edge, Graph
from modelcheck.results.outcome import KINDS, Outcome, PropertyKind, PropertyResult, Stats, Verdict
from modelcheck.results.reasons import NoFormula, NotWithinSteps, Reason, SolverGaveUp, Undecided
from modelcheck.solver import bounded
from modelcheck.solver.bounded import CHECKED_KINDS, Bounded, Witness
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.queries import ProofOptions


class NotARun(Exception):
    """Raised when a run from the solver fails to replay, which is a bug in modelcheck.

    name    the property that the run was to violate or satisfy
    reason  the end of the error message
    """

    def __init__(self, name: str, states: tuple[State, ...], reason: str) -> None:
        super().__init__(f"the solver's run to `{name}` {reason}")
        self.name, self.states, self.reason = name, states, reason


def check(
    check: Check,
    most: int,
    settings: ProofOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
    seconds: float | None = None,
) -> Outcome:
    """Run bounded model checking to depth `most`, and return an outcome that is never complete.

    If the model cannot be encoded, everything is undecided for that reason. Raises NotARun if the
    formulas are wrong.

    progress  called with the current depth and the maximum depth
    seconds   the limit for the whole search; `settings` has the limit for one query
    """
    settings = settings or ProofOptions()
    try:
        result = bounded.search(
            check, most, settings, progress, settings.deadline.remaining(seconds)
        )
    except Unsupported as unsupported:
        return outcome(check, Bounded(-1, {}, {}), NoFormula(unsupported.what))
    return outcome(check, result)


def outcome(check: Check, result: Bounded, nothing: Reason = Undecided.NO_TIME) -> Outcome:
    """Convert the solver's results into an outcome with replayed traces. Raises NotARun.

    nothing  the reason to give if not even the initial states were queried
    """
    replayed = retraced(check.model, result.met)
    results = tuple(
        replayed.get(name)
        or PropertyResult(
            name, kind, Verdict.UNDECIDED, reason=_open(name, kind, result) or nothing
        )
        for name, kind in _result_kinds(check)
    )
    stats = Stats(0, 0, 0, (), result.seconds)
    return conclude(check, results, stats, complete=False, limits=result.limits, outside=0)


def _result_kinds(check: Check) -> list[tuple[str, PropertyKind]]:
    """Return the name and kind of each result that the check's outcome has, in order."""
    names: list[tuple[str, PropertyKind]] = [
        (each.name, KINDS[type(each)]) for each in check.model.properties
    ]
    return [*names, ("deadlock", "deadlock"), *((kind, kind) for kind in ERROR_KINDS)]


def _open(name: str, kind: PropertyKind, result: Bounded) -> Reason | None:
    """Return the reason why a property is undecided; None if no query was made."""
    if kind in ("always possible", "liveness", "refines"):
        return Undecided.BEYOND_BOUNDED
    if name in result.unsolved:
        return SolverGaveUp(*result.unsolved[name])
    return None if result.steps < 0 else NotWithinSteps(result.steps)


def retraced(model: Model, met: Mapping[str, Witness]) -> dict[str, PropertyResult]:
    """Replay the solver's runs, and return each result with its trace. Raises NotARun."""
    properties: list[Property] = [e for e in model.properties if isinstance(e, CHECKED_KINDS)]
    semantics = Semantics(evolve(model, properties=tuple(properties)))
    walk = _Walk(semantics, met)
    walk.run()
    results = find_all(Case(walk.seen, Undecided.ONLY_SOME_RUNS))
    replayed = {each.name: evolve(each, coverage=()) for each in results if each.trace is not None}
    for name, each in met.items():
        steps = replayed[name].steps if name in replayed else None
        if steps != each.steps:
            came = "has no violation" if steps is None else f"has the violation after {steps} steps"
            raise NotARun(name, each.states, f"of {each.steps} steps {came}")
    return {name: replayed[name] for name in met}


@define(eq=False)
class _Walk:
    """Replays all of the solver's runs together, and checks the properties along them.

    The runs are shortest, so a state has the same depth in every run that contains it.
    """

    semantics: Semantics
    met: Mapping[str, Witness]
    seen: Exploration = field(init=False)
    _numbers: dict[State, int] = field(factory=dict, init=False)

    def __attrs_post_init__(self) -> None:
        names = self.semantics.model.actions
        safety = Safety(self.semantics)
        self.seen = Exploration(self.semantics, Graph(), safety, enabled=[0] * len(names))

    def run(self) -> None:
        """Replay the runs breadth first, one depth at a time."""
        longest = max((len(each.states) for each in self.met.values()), default=0)
        for depth in range(longest):
            level: dict[State, str] = {}
            for name, each in self.met.items():
                if depth < len(each.states):
                    level.setdefault(each.states[depth], name)
            for state, name in level.items():
                self._arrive(state, depth, name)
            for state in level:
                self._leave(state, depth)

    def _arrive(self, state: State, depth: int, name: str) -> None:
        """Check a state that a run has reached. Raises NotARun if no step leads there."""
        if depth == 0 and not self._begins(state, name):
            return
        number, graph = self._numbers.get(state), self.seen.graph
        if number is None or graph.depths[number] != depth:
            where = "is not in the model" if number is None else "is not a shortest run"
            raise NotARun(name, self.met[name].states, f"{where} at step {depth}")
        graph.inside[number] = self.seen.safety.see_constraint(graph, number)
        self.seen.safety.see_state(graph, number)

    def _begins(self, state: State, name: str) -> bool:
        """Add an initial state to the graph; return false if `init` has a runtime error there."""
        if self.semantics.solved(state) not in self.semantics.combinations():
            raise NotARun(
                name, self.met[name].states, "does not begin with the declared initial values"
            )
        try:
            initial = self.semantics.is_initial(state)
        except Failed as failed:
            self.seen.no_initial.append((state, failed.failure))
            return False
        if not initial:
            raise NotARun(name, self.met[name].states, "does not begin in an initial state")
        self._numbers[state] = self.seen.graph.add(state, 0)
        return True

    def _leave(self, state: State, depth: int) -> None:
        """Add all steps from a state to the graph, and check them."""
        number, graph, safety = self._numbers.get(state), self.seen.graph, self.seen.safety
        if number is None or not graph.inside[number]:
            return
        rests, positions = True, [each.name for each in self.semantics.model.actions]
        for each in self.semantics.successors(state):
            rests = rests and not self.semantics.prevents_deadlock(state, each)
            action, fault = positions.index(each.action.name), each.action.fault
            if each.after is None:
                safety.see_failure(graph, number, each, action)
                continue
            target = self._numbers.get(each.after)
            if target is None:
                target = self._numbers[each.after] = graph.add(each.after, depth + 1)
            edge = Edge(action, each.arguments, int(fault), each.process, target, each.result)
            graph.edges[number].append(edge)
            safety.see_step(graph, number, each.action.name, edge)
        if rests:
            safety.see_rest(graph, number)
