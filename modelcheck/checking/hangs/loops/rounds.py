"""Repeats a proposed loop until its proof succeeds, and finds the earliest similar iteration."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Any, NamedTuple

from attrs import evolve

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.guesses import AHEAD, extrapolated, growth, guessed_state
from modelcheck.checking.hangs.loops.proof.induction import (
    Claim,
    Instance,
    enabled_in,
    fairness_instance,
    prove,
    require_run,
)
from modelcheck.checking.hangs.loops.proof.numbers import (
    Alternates,
    CannotTell,
    ChangesLater,
    NotProved,
)
from modelcheck.checking.hangs.loops.proof.symbolic import SymbolicSemantics
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Action
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.model.types import Bag, Int, Map, Option, Seq, Set, Type, Union
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import LoopFairness, Step, Trace
from modelcheck.engines.reference.semantics import ActionInstance, Semantics

_PROOFS_AFTER = (0, 2, 4, 7, 12, 20)
"""The numbers of rounds after which a proof is tried. Early rounds may be untypical."""

_LONG_STEM = (40, 80, 160)
"""Further numbers of rounds, for a design that compares its counter with a high constant."""

_LONGEST_PERIOD = 6
"""The most rounds that are taken as one."""


class Repeated(NamedTuple):
    """A round that repeats for ever, or at least many times.

    run    the stem and the rounds; the typical round begins at `run.loop`, and is the last
    claim  what was proved; None if only `run` is known
    """

    run: Trace
    claim: Claim | None


class _Move(NamedTuple):
    """A step of a round, described so that it can be found in the other rounds.

    outline  its arguments without their numbers
    rank     how many steps with that outline follow it. Those with old messages come first
    """

    action: str
    outline: tuple[Any, ...]
    changes: bool
    rank: int


class Rounds:
    """Repeats and proves the rounds of a design."""

    def __init__(self, design: Design) -> None:
        self._design = design
        self.searched = design.searched
        self.model = design.model
        self.semantics = design.semantics

    @cached_property
    def symbolic(self) -> SymbolicSemantics:
        """The interpreter of the proofs."""
        return SymbolicSemantics(self.model)

    def repeated(self, goal: LoopGoal, trace: Trace) -> Repeated:
        """Repeat the round at the end of a trace, until it is proved. Raises NotProved."""
        moves = self._moves(trace)
        try:
            return self._repeated(goal, trace, moves)
        except Alternates as alternates:
            if alternates.period > _LONGEST_PERIOD:
                raise
            return self._repeated(goal, trace, moves * alternates.period)

    def _repeated(self, goal: LoopGoal, trace: Trace, moves: list[_Move]) -> Repeated:
        assert trace.loop is not None
        states, steps = list(trace.states), list(trace.steps)
        length = len(moves)
        for rounds in (*_PROOFS_AFTER, *_LONG_STEM):
            start = trace.loop + rounds * length
            while len(steps) < start + AHEAD * length:
                self._take(moves[(len(steps) - start) % length :], states, steps)
            run = Trace(tuple(states[: start + length + 1]), tuple(steps[: start + length]), start)
            if not self._misses(goal, run):
                raise NotProved("the run reaches the goal")
            samples = [states[trace.loop + n * length] for n in range(rounds + AHEAD + 1)]
            try:
                claim = self._claim(goal, run, samples, steps[start + length :])
                prove(self.symbolic, claim)
                return Repeated(run, claim)
            except Alternates:
                raise
            except NotProved as reason:
                if rounds < _PROOFS_AFTER[-1] or isinstance(reason, ChangesLater):
                    continue
                if isinstance(reason, CannotTell) and self._is_fair_and_grows(run):
                    require_run(self.semantics, self.searched, run)
                    return Repeated(run, None)
                raise
        raise NotProved("the loop may end")

    def _claim(
        self, goal: LoopGoal, run: Trace, samples: list[State], later: Sequence[Step]
    ) -> Claim:
        assert run.loop is not None
        steps = tuple(
            evolve(step, arguments=extrapolated(step.arguments, after.arguments))
            for step, after in zip(run.steps[run.loop :], later, strict=False)
        )
        stem = Trace(run.states[: run.loop + 1], run.steps[: run.loop])
        return Claim(self.searched, goal, stem, guessed_state(self.model, samples), steps)

    def _misses(self, goal: LoopGoal, run: Trace) -> bool:
        assert run.loop is not None
        if any(step.action.is_finite for step in run.steps[run.loop :]):
            return False
        try:
            is_pending = goal.is_pending_after(self.semantics, run.states)
            return is_pending and goal.is_missed_in(self.semantics, run.states[run.loop :])
        except Failed:
            return False

    def _is_fair_and_grows(self, run: Trace) -> bool:
        assert run.loop is not None
        found = growth(self.model, run.states[run.loop], run.states[-1]) or ()
        is_fair = all(
            entry.taken or entry.disabled is not None
            for entry in loop_fairness(self.semantics, run)
        )
        return is_fair and any(place.kind == "collection" for place in found)

    def earlier_rounds(self, goal: LoopGoal, run: Trace) -> Iterator[Trace]:
        """Yield the run with shorter stems, shortest first, where the same round can be taken."""
        assert run.loop is not None
        moves = self._moves(run)
        typical = self._summary(run)
        for start in range(run.loop):
            for first in range(len(moves) or 1):
                states, steps = list(run.states[: start + 1]), list(run.steps[:start])
                with suppress(NotProved):
                    self._take(moves[first:] + moves[:first], states, steps)
                    early = Trace(tuple(states), tuple(steps), start)
                    if self._summary(early, typical[0]) == typical and self._misses(goal, early):
                        yield early

    def _summary(self, run: Trace, expected: object = None) -> tuple[object, object]:
        """Return what two rounds must share to look the same. Fairness is costly, and last."""
        assert run.loop is not None
        found = growth(self.model, run.states[run.loop], run.states[-1])
        if expected is not None and found != expected:
            return found, None
        served = (
            (f.action.name, bool(f.taken), f.disabled is None)
            for f in loop_fairness(self.semantics, run)
        )
        return found, set(served)

    def _moves(self, trace: Trace) -> list[_Move]:
        assert trace.loop is not None
        moves = []
        for n, step in enumerate(trace.steps[trace.loop :], trace.loop):
            state = trace.states[n]
            move = _Move(
                step.action.name,
                outline(step.action, step.arguments),
                state != trace.states[n + 1],
                0,
            )
            arguments = [instance.arguments for instance in self._candidates(move, state)]
            if step.arguments not in arguments:
                raise NotProved("a step cannot be taken")
            moves.append(move._replace(rank=arguments[::-1].index(step.arguments)))
        return moves

    def _candidates(self, move: _Move, state: State) -> list[ActionInstance]:
        return [
            instance
            for instance in self._design.steps[move.action].taken_at(state)
            if (instance.after != state, outline(instance.action, instance.arguments))
            == (move.changes, move.outline)
        ]

    def _take(self, moves: Sequence[_Move], states: list[State], steps: list[Step]) -> None:
        """Extend a run by one round. Raises NotProved."""
        for move in moves:
            if not (candidates := self._candidates(move, states[-1])):
                raise NotProved("the round cannot be repeated")
            instance = candidates[max(0, len(candidates) - 1 - move.rank)]
            assert instance.after is not None
            states.append(instance.after)
            steps.append(instance.step)


def loop_fairness(semantics: Semantics, run: Trace) -> list[LoopFairness]:
    """Say how the last round of a run serves each fairness instance that it enables.

    One that is neither taken nor excused has None for both.
    """
    assert run.loop is not None
    numbers = range(run.loop, max(run.loop + 1, len(run.steps)))
    enabled = {n: set(enabled_in(semantics, run.states[n])) for n in numbers}
    taken: dict[Instance, int] = {}
    for n, step in enumerate(run.steps[run.loop :], run.loop):
        if counts_for_fairness(semantics.model, step.action, run.states[n], run.states[n + 1]):
            taken.setdefault(fairness_instance(step.action, step.arguments), n + 1)
    instances = sorted(set().union(*enabled.values()))
    found = []
    for action in semantics.model.actions:
        for instance in (instance for instance in instances if instance.action == action.name):
            disabled = (n for n in numbers if instance not in enabled[n])
            disabled_at = None if instance in taken or instance.is_strong else next(disabled, None)
            found.append(LoopFairness(action, instance.arguments, taken.get(instance), disabled_at))
    return found


def outline(action: Action, arguments: Sequence[Any]) -> tuple[Any, ...]:
    """Return the arguments of a step without their numbers and collections."""
    return tuple(
        map(_without_numbers, (binder.type for binder in action.binders), arguments, strict=False)
    )


def _without_numbers(type_: Type, value: Any) -> Any:
    match type_:
        case Int() | Set() | Bag() | Seq() | Map():
            return None
        case Option(item):
            return tuple(_without_numbers(item, part) for part in value)
        case Union(_, variants):
            types = (field.type for field in variants[value[0]].fields)
            return value[0], *map(_without_numbers, types, value[1:], strict=False)
    return value
