"""Chooses an instance that is small enough to analyse, and derives the advice from its states."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from math import factorial, prod
from random import Random

from attrs import evolve

from modelcheck.analysis.unread_ghosts import read_by_properties, unread_ghosts
from modelcheck.checking.advice.conditions import Candidate
from modelcheck.checking.advice.entries import Numbering
from modelcheck.checking.advice.refutation import Refutation, random_states
from modelcheck.checking.advice.state_table import StateTable, with_renamings
from modelcheck.checking.bisection import Bisection
from modelcheck.checking.engines import search
from modelcheck.checking.smaller_instances import at_any_size, candidates, lacks_something
from modelcheck.diagnostics import SpecError
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import Limits
from modelcheck.model.model import ERROR_KINDS, Check, Model
from modelcheck.model.settings import Settings
from modelcheck.model.stopping import OutOfTime, polling, stopping_when
from modelcheck.model.types import Sort
from modelcheck.model.values import State, cardinality
from modelcheck.native.engine import NotCompiled, Run
from modelcheck.native.options import SearchOptions
from modelcheck.native.symmetry import symmetry_of
from modelcheck.reference.semantics import Semantics
from modelcheck.results.advice import LEAST_FACTOR, Advice, DeadData, Multiplier
from modelcheck.results.outcome import VIOLATED, Outcome

MOST_STATES = 500_000
MOST_STORED = 40_000
"""The limits of an analysed instance. All states are counted, and the stored ones interpreted."""
_STORED_PER_SECOND = 1000
"""A short time limit lowers `MOST_STORED`, so that the analysis can finish."""
_MOST_RENAMINGS = 3_000_000
_LEAST_GAIN = 1.15
"""A finding that divides the number of states by less is not worth an edit."""
_MOST_FINDINGS = 4


def advise(
    check: Check,
    resized: Callable[[Settings], Check],
    deadline: Deadline,
    first: Outcome | None = None,
) -> Advice:
    """Analyse a check, or if it is too large the largest smaller instance that is not.

    resized  instantiates the check with other sizes; may raise SpecError
    first    the outcome of an earlier search of the check, which may save another one

    The result has no model if there is no such instance, or if the deadline or the memory runs out.
    """
    seconds = deadline.remaining()
    most = MOST_STORED if seconds is None else min(MOST_STORED, round(seconds) * _STORED_PER_SECOND)
    with suppress(OutOfTime, NotCompiled, MemoryError), stopping_when(deadline.is_over):
        if first is None or not (first.complete or _is_too_large(first, most)):
            first = _search(check, deadline)
        if first.complete and not _is_too_large(first, most):
            return _analyse(first, None, deadline)
        if found := _smaller_instance(first, resized, most, deadline):
            sizes, small = found
            return evolve(_analyse(small, first.check.model, deadline), sizes=sizes)
    return Advice()


def _search(check: Check, deadline: Deadline) -> Outcome:
    options = SearchOptions(
        limits=Limits(states=MOST_STATES + 1),
        keep_going=True,
        unexpected_only=True,
        liveness_traces=False,
    )
    outcome = search(at_any_size(check), options, lambda _: deadline.is_over())
    if deadline.is_over():
        raise OutOfTime
    return outcome


def _symmetric_sorts(outcome: Outcome) -> tuple[Sort, ...]:
    """The sorts by which the analysis reduces the states. It cannot rename a history."""
    model, stats = outcome.check.model, outcome.stats
    if model.history is not None or stats.measured is None:
        return ()
    sorts = symmetry_of(model).sorts if stats.measured.stored < stats.distinct else ()
    renamings = prod(factorial(cardinality(each)) for each in sorts) * stats.measured.stored
    return sorts if renamings <= _MOST_RENAMINGS else ()


def _is_too_large(outcome: Outcome, most_stored: int) -> bool:
    stats = outcome.stats
    stored = stats.measured.stored if stats.measured and _symmetric_sorts(outcome) else None
    return stats.distinct > MOST_STATES or (stored or stats.distinct) > most_stored


def _smaller_instance(
    first: Outcome, resized: Callable[[Settings], Check], most: int, deadline: Deadline
) -> tuple[Settings, Outcome] | None:
    """Bisect for the largest instance within the limits that has all behaviour seen in `first`."""
    found = None

    def is_too_large(sizes: Settings) -> bool:
        nonlocal found
        try:
            small = _search(resized(sizes), deadline)
        except SpecError:
            return False
        if not small.complete or _is_too_large(small, most):
            return True
        if not lacks_something(small, first) and _errors(small) <= _errors(first):
            found = sizes, small
        return False

    bisection = Bisection(list(candidates(first.check.sizes(ranges=True))), prefer_larger=True)
    while not bisection.is_over:
        bisection.step(is_too_large)
    return found


def _errors(outcome: Outcome) -> set[str]:
    return {e.kind for e in outcome.results if e.kind in ERROR_KINDS and e.verdict in VIOLATED}


def _as_searched(model: Model) -> Model:
    return unread_ghosts(model).removed_from(model)


def _analyse(outcome: Outcome, original: Model | None, deadline: Deadline) -> Advice:
    """Analyse a complete search. `original` is the larger instance that the advice is for."""
    model, sorts = _as_searched(outcome.check.model), _symmetric_sorts(outcome)
    stored = _stored_states(model, bool(sorts), deadline)
    if not stored or not stored[0]:
        return Advice(outcome.check.model, states=outcome.stats.distinct)
    numbering = Numbering(len(stored[0]))
    table = with_renamings(model, numbering, stored, sorts)
    assert len(table) == outcome.stats.distinct
    read = read_by_properties(model)
    multipliers = [
        Multiplier(each, len(table) / table.count_without([each.position]), each.position in read)
        for each in model.variables
        if table.varies(each.position)
    ]
    multipliers.sort(key=lambda each: -each.factor)
    # Clearing a variable cannot gain more than removing it.
    positions = [each.variable.position for each in multipliers if each.factor >= _LEAST_GAIN]
    refutation = Refutation(model, numbering, positions)
    _test_all(refutation, stored, table)
    if original is not None and refutation.alive:
        _test_at_full_size(refutation, _as_searched(original))
    dead = _most_effective(model, refutation, table)
    return Advice(outcome.check.model, Settings(), len(table), tuple(multipliers), dead)


def _stored_states(model: Model, symmetry: bool, deadline: Deadline) -> list[State]:
    """List the states within the constraint, in an order that mixes all depths."""
    options = SearchOptions(keep_going=True, symmetry=symmetry)
    with closing(Run(Check("advice", model, ()), options, lambda _: deadline.is_over())) as run:
        if not run.explored.complete:
            raise OutOfTime
        depths = range(len(run.explored.levels))
        states = [run.unpack(code) for depth in depths for code in polling(run.codes(depth))]
    states = list(filter(Semantics(model).is_within_constraint, polling(states)))
    Random(0).shuffle(states)
    return states


def _test_all(refutation: Refutation, stored: Sequence[State], table: StateTable) -> None:
    """Test the conjectures on all states, and give up those that cannot lead to advice."""
    for count, state in enumerate(stored, start=1):
        refutation.test(state)
        if count == 300:  # most false conjectures are refuted by now
            refutation.alive = list(filter(table.is_changed_by, refutation.alive))
        if count in (300, 3000):
            left = table.count_without({each.position for each in refutation.alive})
            if len(table) < LEAST_FACTOR * left:
                refutation.alive = []
        if not refutation.alive:
            return


def _test_at_full_size(small: Refutation, model: Model) -> None:
    """Give up the conjectures that random runs of the original instance refute."""
    states = list(dict.fromkeys(random_states(model)))
    if not states:
        return
    conjectures = {(each.position, each.condition) for each in small.alive}
    large = Refutation(model, Numbering(len(states[0])), {each for each, _ in conjectures})
    large.alive = [each for each in large.alive if (each.position, each.condition) in conjectures]
    for state in states:
        large.test(state)
    conjectures = {(each.position, each.condition) for each in large.alive}
    small.alive = [each for each in small.alive if (each.position, each.condition) in conjectures]


def _most_effective(
    model: Model, refutation: Refutation, table: StateTable
) -> tuple[DeadData, ...]:
    """Choose findings greedily, each time the one that leaves the fewest states."""
    states, open_ = len(table), refutation.alive
    chosen: list[Candidate] = []
    found: list[DeadData] = []
    while len(found) < _MOST_FINDINGS:
        ranked = sorted(zip(table.counts_after(open_), open_, strict=True), key=lambda e: e[0])
        useful = (each for count, each in ranked if count * _LEAST_GAIN <= len(table))
        best = next((each for each in useful if refutation.keeps_progress([*chosen, each])), None)
        if best is None:
            break
        chosen.append(best)
        table = table.after(best)
        variable = model.variables[best.position]
        found.append(DeadData(variable, best.condition, best.initial, len(table)))
        open_ = [each for each in open_ if each is not best and _are_independent(each, best)]
    return tuple(found) if states >= LEAST_FACTOR * len(table) else ()


def _are_independent(one: Candidate, other: Candidate) -> bool:
    """Return true if neither clears the variable that the other's condition reads."""
    return one.tested != other.position and other.tested != one.position
