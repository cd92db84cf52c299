"""Turns a run that misses a goal in a room into a hang of the design, if that can be proved."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Sequence
from itertools import islice
from typing import Any, cast

from attrs import evolve

from modelcheck.checking.hangs.hang_proofs import as_violation
from modelcheck.checking.hangs.limit_marks import marked_run
from modelcheck.checking.hangs.recovery.rooms import SMALL_ROOM, Room
from modelcheck.core.model.model import Check, Liveness, Model
from modelcheck.core.model.types import Bag, Int, Map, Option, Range, Seq, Set, Type, Union
from modelcheck.core.model.values import Binding
from modelcheck.core.results.outcome import Origin, PropertyResult, Verdict
from modelcheck.core.results.reasons import NotRecovered, RecoveryUntested
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.native.simulation.run_trace import path_of, trace_of
from modelcheck.engines.native.simulation.simulate import Miss, Simulation
from modelcheck.support.deadline import Deadline

_EXAMINED_STEPS = 1000
"""Of a calm phase, among which a round is sought that occurs `_REPEATS` times."""
_REPEATS = 4
_MOST_PROOFS = 4
_SHRINKING_WORK = 1 << 19
"""For each attempt at a shorter storm."""


def of_lasso(check: Check, room: Room, lasso: PropertyResult, deadline: Deadline) -> PropertyResult:
    """Return the result for a fair loop that a run in a room has closed."""
    # A run may have switched off an action that is not fair, and that a limit stops on its loop.
    lasso = marked_run(lasso)
    assert lasso.origin is not None and lasso.trace is not None
    if not room.names:
        return lasso
    goal = lasso.origin.model.property(lasso.name)
    assert isinstance(goal, Liveness)
    line = next((n for n, own in enumerate(goal.obligations) if own is lasso.part), 0)
    # A record or a page can rebuild the design without limits, but not a room.
    proved = proved_round(
        check, lasso, line, lasso.binding, lasso.origin.model, lasso.trace, deadline
    )
    if proved is not None:
        return evolve(proved, origin=lasso.origin)
    if room.is_design:
        return lasso
    why = "a run hangs with higher limits, but the design reads their parameters"
    return PropertyResult(lasso.name, lasso.kind, Verdict.UNDECIDED, reason=RecoveryUntested(why))


def of_misses(
    check: Check,
    result: PropertyResult,
    simulation: Simulation,
    misses: Sequence[Miss],
    deadline: Deadline,
) -> PropertyResult:
    """Prove that some miss is a hang, or else describe the one with the shortest storm.

    Call it in a cancellable thread. Raises OutOfTime.
    """
    found = sorted(_with_shorter(simulation, misses), key=lambda pair: pair[1].storm)
    rounds = (
        (run, miss) for source, miss in found if (run := _until_repeating(source, miss)) is not None
    )
    model, options = simulation.check.model, simulation.options
    for run, miss in sorted(islice(rounds, _MOST_PROOFS), key=lambda pair: len(pair[0].steps)):
        claim = miss.claim
        if proved := proved_round(check, result, claim.line, claim.binding, model, run, deadline):
            first = misses[0].met
            origin = Origin(first.run, first.steps, options.seed, options.steps, model)
            return evolve(proved, origin=origin)
    source, miss = found[0]
    replayer, log = source.replayer(), source.path(miss.met)
    storm = trace_of(replayer, path_of(replayer, log[: miss.storm + 1]))
    late = path_of(replayer, log[max(miss.storm, len(log) - _EXAMINED_STEPS) :])
    last = Counter(model.actions[label[0]].name for label in late.labels)
    steps = tuple(step.action.call(step.arguments) for step in storm.steps)
    reason = NotRecovered(steps, len(log) - 1 - miss.storm, tuple(n for n, _ in last.most_common()))
    return evolve(result, reason=reason)


def proved_round(
    check: Check,
    result: PropertyResult,
    line: int,
    binding: Binding,
    model: Model,
    run: Trace,
    deadline: Deadline,
) -> PropertyResult | None:
    """Return the violation if the round of a run with higher limits provably repeats for ever."""
    from modelcheck.checking.hangs.loops.search import Examination

    examination = Examination(check, result.name, holds=False, deadline=deadline)
    found = examination.prove_round(line, binding, model, run)
    return None if found is None else as_violation(result, found, [])


def _with_shorter(simulation: Simulation, misses: Sequence[Miss]) -> list[tuple[Simulation, Miss]]:
    """Add the misses of further runs, whose storms are ever shorter."""
    found = [(simulation, miss) for miss in misses]
    event = misses[0].event
    while shortest := min(miss.storm for _, miss in found):
        options = evolve(simulation.options, steps=shortest // 2)
        again = simulation.seeking(event, options, _SHRINKING_WORK)
        if not (shorter := [(again, miss) for miss in again.misses if miss.event == event]):
            break
        found += shorter
    return found


def _until_repeating(simulation: Simulation, miss: Miss) -> Trace | None:
    """Return a run up to the end of its first typical round; None if its steps do not repeat."""
    replayer = simulation.replayer()
    log = simulation.path(miss.met)[: min(miss.free, miss.storm + _EXAMINED_STEPS)]
    path = path_of(replayer, log)
    if (coarse := _period([label[0] for label in path.labels[miss.storm :]])) is None:
        return None
    # The arguments may take several of these periods to repeat. Decoding states is slow.
    trace = trace_of(replayer, path.up_to(miss.storm + 2 * coarse[0] + 6 * _REPEATS * coarse[1]))
    if (period := _period(list(map(_outline, trace.steps[miss.storm :])))) is None:
        return None
    start = miss.storm + period[0]
    end = start + period[1]
    return Trace(trace.states[: end + 1], trace.steps[:end], start)


def _outline(step: Step) -> Hashable:
    """Return a step without its counters and collections. A number with a small range stays."""

    def of(type_: Type, value: Any) -> Hashable:
        match type_:
            case Range(low, high) if high - low < SMALL_ROOM:
                return cast(int, value)
            case Range() | Int() | Set() | Bag() | Seq() | Map():
                return None
            case Option(item):
                return tuple(of(item, part) for part in value)
            case Union(_, variants):
                return value[0], *map(
                    of, (f.type for f in variants[value[0]].fields), value[1:], strict=False
                )
        return cast(Hashable, value)

    return step.action.name, *map(
        of, (b.type for b in step.action.binders), step.arguments, strict=False
    )


def _period(items: Sequence[Hashable]) -> tuple[int, int] | None:
    """Return where the items begin to repeat and after how many, if their second half does."""
    for length in range(1, len(items) // _REPEATS + 1):
        start = len(items) - length
        while start and items[start - 1] == items[start - 1 + length]:
            start -= 1
        if start <= len(items) // 2 and len(items) - start >= _REPEATS * length:
            return start, length
    return None
