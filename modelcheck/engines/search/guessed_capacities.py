"""Guesses the inferred bounds from a few random runs, after a *miss*: a search that exceeded one.

Each miss costs a compilation and the search so far. The runs use generous bounds, and the guess is
the smallest size that holds what they have seen. Their length is counted in steps, so that the
guess is the same on every machine. It is only a starting point: see `capacities.py`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from random import Random
from typing import Any, assert_never

from attrs import Factory

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.members import types_in
from modelcheck.core.analysis.unread_ghosts import maybe_unread
from modelcheck.core.linearizability.numbering import with_new_history
from modelcheck.core.model.capacities import AMPLE, MODERATE, SIZES, BoundTooLarge, Inferred
from modelcheck.core.model.failure import Overflow
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.statements import Assign, Change
from modelcheck.core.model.types import (
    Bag,
    Bool,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.effort import charged_to
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import current_condition, giving_up_after

_STEPS_OF_A_COMPILATION = 1_500
"""A step and a compilation both grow with the model, and this many steps take about as long."""

_LONGEST_RUN = 60
_BEYOND_A_MISS = 8
"""The length of a run, which may also be this multiple of the depth of the miss."""

_MOST_POLLS = 150_000
"""A cap on the interpreter's work, for models in which a single step takes long."""

_MOST_WIDENINGS = 3
_HEADROOM = 256
"""A range that the runs exceed is widened to this multiple of the number that did not fit."""

_INITIAL_TRIES = 10
_MOST_WEIGHT_RATIO = 30
"""In each run, one action is up to this many times as likely to be tried first as another."""


class _WrittenBoundExceeded(Exception):
    """Raised when a run has a `range` or `capacity` error of the protocol itself."""


@define(eq=False)
class Guesser:
    """Chooses the sizes after each miss of one check."""

    check: Check
    options: SearchOptions
    _misses: list[Outcome] = Factory(list)

    def after_miss(self, needed: dict[Inferred, int], miss: Outcome) -> dict[Inferred, int]:
        """Return the sizes for the next search, which are at least `needed`."""
        # The reference engine compiles nothing, and shared code is compiled once for many searches.
        is_compiled = self.options.engine != "reference" and self.options.shared is None
        # A ghost is not stored if nothing reads it and its updates cannot fail, and the types
        # decide whether they can. So larger bounds than needed may change the number of states.
        if not is_compiled or maybe_unread(self.check.model):
            return needed
        self._misses.append(miss)
        return _guess(self.check, needed, self._misses, self.options.limits.steps)


def _guess(
    check: Check, needed: dict[Inferred, int], misses: Sequence[Outcome], steps: int | None
) -> dict[Inferred, int]:
    """Return the sizes for the search after a miss, so that few further misses follow.

    The runs take about as long as the discarded compilation. Then the bounds of the variables that
    an exceeded one is copied to are raised with it, in case that the runs do not get so far.

    needed  the sizes that are known to be necessary
    misses  the searches that have exceeded bounds, the latest last
    steps   the most steps of a run
    """
    *earlier, miss = misses
    longest = max(_LONGEST_RUN, _BEYOND_A_MISS * miss.stats.depth)
    runs = _Runs(check, longest if steps is None else min(steps, longest), seed=len(misses))
    if not runs.make_all(needed):
        return needed
    sizes = runs.sizes
    for bound in miss.exceeded:
        size = needed[bound]
        if any(bound in m.exceeded for m in earlier):  # it has missed before, so skip a size
            size = bound.after(size) or size
        # A wider number takes two bits, but a larger collection doubles in size.
        is_shared = bound.kind == "range" or earlier
        to_raise = _copies(check.model, bound) & sizes.keys() if is_shared else {bound}
        for raised_bound in to_raise:
            sizes[raised_bound] = max(sizes[raised_bound], min(size, MODERATE[raised_bound.kind]))
    return sizes


def _copies(model: Model, bound: Inferred) -> set[Inferred]:
    """Return a bound, and those of its kind in the variables that are computed from its values."""
    bounds_by_variable = [_bounds_in(variable.type, bound.kind) for variable in model.variables]
    updates = (
        node for node in walk(model.actions, terms=False) if isinstance(node, Assign | Change)
    )
    # For each update: the positions of the variables that it reads, and the bounds of its target.
    flows = [
        (positions_read(update.value), bounds_by_variable[update.place.variable.position])
        for update in updates
    ]
    found = set[Inferred]()
    more = {bound}
    while not more <= found:
        found |= more
        holders = {position for position, bounds in enumerate(bounds_by_variable) if bounds & found}
        more = {
            written_bound for read, written in flows if read & holders for written_bound in written
        }
    return found


def _bounds_in(type_: Type, kind: str | None = None) -> set[Inferred]:
    """Return the inferred bounds in a type: of the kind "range" or "capacity", or all for None."""
    bounded = (
        inner_type
        for inner_type in types_in(type_)
        if isinstance(inner_type, Range | Set | Bag | Seq)
    )
    return {t.inferred for t in bounded if t.inferred and kind in (None, t.inferred.kind)}


class _Runs:
    """The random runs of one check, each of at most `longest` steps.

    `sizes` are the smallest sizes that hold all values so far. The runs themselves use the sizes
    `_generous`.
    """

    def __init__(self, check: Check, longest: int, seed: int) -> None:
        self.sizes = {bound: SIZES[bound.kind][0] for bound in check.model.inferred}
        self._check = check
        self._longest = longest
        self._dice = Random(seed)
        self._steps = 0
        self._widenings = 0
        self._generous = {bound: AMPLE[bound.kind] for bound in self.sizes}
        self._semantics: Semantics
        self._measured: list[tuple[int, Type]]

    @charged_to("guessing")
    def make_all(self, needed: dict[Inferred, int]) -> bool:
        """Make the runs; return false if the protocol exceeds a bound that its file writes.

        needed  the sizes to start from
        """
        # Machine code may need less time, memory and stack than the interpreter.
        # The search may also need smaller bounds than the generous ones of these runs.
        with (
            suppress(BoundTooLarge, MemoryError, RecursionError),
            giving_up_after(_MOST_POLLS, current_condition()),
        ):
            self._interpret(self._starting_from(needed))
            try:
                while not self._is_enough() and (state := self._initial_state()) is not None:
                    self._run(state)
            except _WrittenBoundExceeded:
                return False
        return True

    def _starting_from(self, needed: dict[Inferred, int]) -> Model:
        """Choose the generous sizes, and return the model for the runs."""
        assert self._check.resized is not None
        self.sizes |= needed
        # Collections often have no end, so they get more capacity only if a search has needed it.
        are_long = any(b.kind == "capacity" and n > AMPLE[b.kind] for b, n in needed.items())
        for bound, size in needed.items():
            ample = MODERATE if are_long and bound.kind == "capacity" else AMPLE
            self._generous[bound] = max(size, ample[bound.kind])
        with suppress(SpecError):
            model, self._generous = self._check.resized(self._generous)
            return model
        return self._check.model

    def _is_enough(self) -> bool:
        return self._steps >= _STEPS_OF_A_COMPILATION

    def _interpret(self, model: Model) -> None:
        """Use this model from now on, and list its variables that have inferred bounds."""
        # The numbers that the search gives to histories must not depend on these runs.
        self._semantics = Semantics(with_new_history(model))
        self._measured = [
            (variable.position, variable.whole_type)
            for variable in model.variables
            if _bounds_in(variable.type)
        ]

    def _initial_state(self) -> State | None:
        """Draw a state that satisfies `init`, or else take the first; None if there is none."""
        semantics = self._semantics
        counts = [len(values) for _, _, values in semantics.choices()]
        for _ in range(_INITIAL_TRIES):
            chosen = [self._dice.randrange(count) for count in counts]
            if (state := semantics.initial_state(chosen)) is not None:
                return state
        return next((state for state, error in semantics.initial_states() if error is None), None)

    def _run(self, state: State) -> None:
        """Make one run. After a failed step that widens a range, it goes on from the same state."""
        odds = {
            action.name: _MOST_WEIGHT_RATIO ** self._dice.random()
            for action in self._check.model.actions
        }
        self._steps += 1
        self._measure(state, None)
        for _ in range(self._longest):
            if self._is_enough() or not self._semantics.is_within_constraint(state):
                return
            if (step := self._step(state, odds)) is None:
                return
            self._steps += 1
            if step.after is not None:
                self._measure(step.after, state)
                state = step.after
            elif not self._widened_for(step):
                return

    def _step(self, state: State, odds: dict[str, float]) -> ActionInstance | None:
        """Choose a step that changes the state, or that fails; None if there is none."""
        for action in sorted(odds, key=lambda name: self._dice.expovariate(odds[name])):
            steps = [s for s in self._semantics.steps_of(action, state) if s.after != state]
            if steps:
                return self._dice.choice(steps)
        return None

    def _widened_for(self, failed: ActionInstance) -> bool:
        """Widen the range that a step has exceeded; return true if the run can go on.

        Raises _WrittenBoundExceeded if the bound is not an inferred one.
        """
        overflow: Overflow | None = failed.failure.overflow if failed.failure else None
        if overflow is None:
            return False
        if (bound := overflow.inferred) is None:
            raise _WrittenBoundExceeded
        # A collection that outgrows its generous capacity often has no end, and then the search
        # may stop at a violation long before it needs such wide states.
        if bound.kind != "range" or self._widenings == _MOST_WIDENINGS:
            return False
        assert self._check.resized is not None
        self._widenings += 1
        self._generous[bound] = bound.size_for(overflow.number * _HEADROOM)
        try:
            model, self._generous = self._check.resized(self._generous)
            self._interpret(model)
        except SpecError:  # too wide for the arithmetic on it
            self._widenings = _MOST_WIDENINGS
            return False
        self._note(bound, overflow.number)
        return True

    def _measure(self, state: State, before: State | None) -> None:
        """Raise `sizes` for the variables that differ from `before`; for all if that is None."""
        for position, type_ in self._measured:
            if before is None or state[position] != before[position]:
                for bound, number in _numbers(type_, state[position]):
                    self._note(bound, number)

    def _note(self, bound: Inferred, number: int) -> None:
        """Raise the size of a bound if `number` does not fit it."""
        if bound in self.sizes and not bound.holds(self.sizes[bound], number):
            self.sizes[bound] = bound.size_for(number)


def _numbers(type_: Type, value: Any) -> Iterator[tuple[Inferred, int]]:
    """Yield each number and each length in a value that an inferred bound must hold."""
    match type_:
        case Range() if type_.inferred is not None:
            yield type_.inferred, value
        case Union(_, variants):
            for field, part in zip(variants[value[0]].fields, value[1:], strict=True):
                yield from _numbers(field.type, part)
        case Option(inner) | Map(_, inner) | Set(inner) | Bag(inner) | Seq(inner):
            if isinstance(type_, Set | Bag | Seq) and type_.inferred is not None:
                yield type_.inferred, len(value)
            for part in value:
                yield from _numbers(inner, part)
        case Bool() | Int() | Range() | Sort() | Nothing():
            pass
        case _:
            assert_never(type_)
