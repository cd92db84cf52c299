"""Bounded model checking, with every run that the solver finds replayed by the reference engine.

The solver returns only states. Replaying them recovers the actions of the steps, and ensures that a
mistake in the formulas cannot become a verdict.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from attrs import evolve

from modelcheck.core.model.model import ERROR_KINDS, Check, Model, Property
from modelcheck.core.results.conclude import conclude
from modelcheck.core.results.outcome import (
    KINDS,
    Outcome,
    PropertyKind,
    PropertyResult,
    Stats,
    Verdict,
)
from modelcheck.core.results.reasons import (
    NoFormula,
    NotWithinSteps,
    Reason,
    SolverGaveUp,
    UndecidedReason,
)
from modelcheck.engines.reference.search import explore
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.reference.verdicts import Case, find_all
from modelcheck.engines.solver import bounded
from modelcheck.engines.solver.bounded import CHECKED_KINDS, Bounded, Witness
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.limits import Limits


class NotARun(AssertionError):
    """Raised when a run from the solver fails to replay, which is a bug in modelcheck.

    name    the property that the run was to violate or satisfy
    reason  the end of the error message
    """

    def __init__(self, name: str, reason: str) -> None:
        super().__init__(f"the solver's run to `{name}` {reason}")
        self.name = name
        self.reason = reason


def check(
    check: Check,
    most: int,
    options: ProofOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Outcome:
    """Run bounded model checking for `most` steps, and return an outcome that is never complete.

    If the model cannot be encoded, everything is undecided for that reason. Raises NotARun if the
    formulas are wrong.

    progress  called with the current and the maximum number of steps
    """
    options = options or ProofOptions()
    try:
        result = bounded.search(check, most, options, progress, options.deadline.remaining())
    except Unsupported as unsupported:
        return outcome(check, Bounded(-1, {}, {}), NoFormula(unsupported.what))
    return outcome(check, result)


def outcome(check: Check, result: Bounded, nothing: Reason = UndecidedReason.NO_TIME) -> Outcome:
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
        (prop.name, KINDS[type(prop)]) for prop in check.model.properties
    ]
    return [*names, ("deadlock", "deadlock"), *((kind, kind) for kind in ERROR_KINDS)]


def _open(name: str, kind: PropertyKind, result: Bounded) -> Reason | None:
    """Return the reason why a property is undecided; None if no query was made."""
    if kind in ("always possible", "liveness", "refines"):
        return UndecidedReason.BEYOND_BOUNDED
    if name in result.unsolved:
        return SolverGaveUp(*result.unsolved[name])
    return None if result.steps < 0 else NotWithinSteps(result.steps)


def retraced(model: Model, met: Mapping[str, Witness]) -> dict[str, PropertyResult]:
    """Replay the solver's runs, and return each result with its trace. Raises NotARun."""
    properties: list[Property] = [p for p in model.properties if isinstance(p, CHECKED_KINDS)]
    semantics = Semantics(evolve(model, properties=tuple(properties)))
    for name, witness in met.items():
        if semantics.solved(witness.states[0]) not in semantics.combinations():
            raise NotARun(name, "does not begin with the declared initial values")
    # The search follows only real steps, so it misses the violation at the end of a wrong run.
    runs = [witness.states for witness in met.values()]
    seen = explore(semantics, Limits(), lambda _: False, runs=runs)
    results = find_all(Case(evolve(seen, complete=False), UndecidedReason.ONLY_SOME_RUNS))
    replayed = {
        result.name: evolve(result, coverage=()) for result in results if result.trace is not None
    }
    for name, witness in met.items():
        steps = replayed[name].steps if name in replayed else None
        if steps != witness.steps:
            came = "has no violation" if steps is None else f"has the violation after {steps} steps"
            raise NotARun(name, f"of {witness.steps} steps {came}")
    return {name: replayed[name] for name in met}
