"""Interprets the steps and properties of a state, and records the entries that they access."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from modelcheck.analysis.unread_ghosts import read_by_properties, read_in
from modelcheck.checking.advice.entries import Entries
from modelcheck.interpreter.frame import Evaluator, Failed, Frame
from modelcheck.interpreter.memo import MemoizingEvaluators
from modelcheck.interpreter.next_state import Write, Written
from modelcheck.interpreter.terms import Evaluators
from modelcheck.model.model import Action, AlwaysPossible, Invariant, Model, Reachable, Refinement
from modelcheck.model.statements import Lose, Place
from modelcheck.model.terms import Lookup, Read, Term
from modelcheck.model.types import Bag, Seq, Set
from modelcheck.model.values import State, Value
from modelcheck.model.visit import walk
from modelcheck.reference.semantics import Semantics

_OfOneState = Invariant | Reachable | AlwaysPossible


class Successor(NamedTuple):
    """One step from a state. `overwritten` has the entries that it assigns, by variable."""

    action: Action
    after: State
    overwritten: dict[int, int]


def always_read(model: Model) -> set[int]:
    """Return the positions of the variables whose reads `Accesses` cannot see in a state."""
    if model.constraint is not None:  # properties are also checked in states that are not stored
        return read_by_properties(model)
    others = (each for each in model.properties if not isinstance(each, _OfOneState))
    return read_in(tuple(each.mapping if isinstance(each, Refinement) else each for each in others))


class _Recording(MemoizingEvaluators):
    """Evaluators that add the entries that they read to `reads`, for the variables in `watched`."""

    def __init__(self, watched: dict[int, Entries]) -> None:
        super().__init__()
        self.watched = watched
        self._plain = Evaluators()
        self.reads = defaultdict[int, int](int)

    def _remembered(self, evaluator: Evaluator, term: Term) -> Evaluator:
        """Cache the entries that a function reads together with its value."""

        def with_reads(frame: Frame) -> object:
            outer, self.reads = self.reads, defaultdict(int)
            try:
                # The cache of shared calls would hide reads, and this cache does its work.
                return evaluator(Frame(frame.state, frame.names)), tuple(self.reads.items())
            finally:  # a runtime error is not cached
                inner, self.reads = self.reads, outer
                self._add(inner.items())

        remembered = super()._remembered(with_reads, term)

        def replaying(frame: Frame) -> object:
            value, reads = remembered(frame)
            self._add(reads)
            return value

        return replaying

    def _add(self, reads: Iterable[tuple[int, int]]) -> None:
        for position, mask in reads:
            self.reads[position] |= mask

    def _build(self, term: Term) -> Evaluator:
        chain = [term]
        while isinstance(last := chain[-1], Lookup):
            chain.append(last.map)
        if not isinstance(last, Read) or last.variable.position not in self.watched:
            return super()._build(term)
        position, below = last.variable.position, self.watched[last.variable.position].below
        keys = [each.key for each in reversed(chain) if isinstance(each, Lookup)]
        indexes = [self.of(each) for each in (last.index, *keys) if each is not None]
        # This evaluator records nothing, so `m[k]` does not count as a read of all of `m`.
        evaluate = self._plain.of(term)
        masks: dict[tuple[Value, ...], int] = {}

        def recording(frame: Frame) -> object:
            chosen = tuple([index(frame) for index in indexes])
            if chosen not in masks:
                masks[chosen] = below(chosen)
            self.reads[position] |= masks[chosen]
            return evaluate(frame)

        return recording


class Accesses(Semantics):
    """The semantics of a model, extended to tell which entries of some variables a state needs.

    watched  these variables, by position
    """

    def __init__(self, model: Model, watched: dict[int, Entries]) -> None:
        self._recording = _Recording(watched)
        super().__init__(model, self._recording)
        self._watched = watched
        self._overwritten = defaultdict[int, int](int)
        of_state = (each for each in model.properties if isinstance(each, _OfOneState))
        self._lines = [(line, read_in(line)) for each in of_state for line in each.parts]
        self._used = [(each.name, _used_by(model, each)) for each in model.actions]

    def of(self, state: State, wanted: set[int] | None) -> tuple[dict[int, int], list[Successor]]:
        """Return the entries that are read in a state, by variable, and the steps from it.

        wanted  if given, the actions and properties that use none of these variables are skipped
        """
        self._recording.reads.clear()
        successors = [
            Successor(each.action, each.after, self._overwritten)
            for name, used in self._used
            if wanted is None or used & wanted
            for each in self.steps_of(name, state)
            if each.after is not None
        ]
        for line, used in self._lines:
            if wanted is None or used & wanted:
                self._is_true(line, state)
        self.stops(state)
        return dict(self._recording.reads), successors

    def stops(self, state: State) -> bool:
        """Return true if `stops when` allows a state to have no step."""
        return self.model.stops is not None and self._is_true(self.model.stops, state)

    def _is_true(self, line: Term, state: State) -> bool:
        with suppress(Failed):
            return bool(self.evaluate(line, state))
        return False

    def after(self, state: State, written: Written) -> State:
        """Apply a step's updates as `Semantics` does, and record what they access."""
        self._overwritten = defaultdict[int, int](int)
        for lose, member in written.lost:
            for position, entries in self._watched.items():
                if lose.resets(entries.variable):
                    self._overwritten[position] |= entries.below(() if member is None else [member])
        for write, position, mask in self._writes(written.writes):
            is_whole = len(_indexes(write)) <= len(self._watched[position].types)
            if is_whole and write.operator == ":=":
                self._overwritten[position] |= mask
            elif not (is_whole and isinstance(write.place.type, Set | Bag | Seq)):
                # With another old value, a subtraction or a write to a field could fail.
                self._recording.reads[position] |= mask
        try:
            return super().after(state, written)
        except Failed:  # the error may depend on the old values
            for _, position, mask in self._writes(written.writes):
                self._recording.reads[position] |= mask
            raise

    def _writes(self, writes: Sequence[Write]) -> Iterator[tuple[Write, int, int]]:
        """Yield the writes to watched variables, with the position and the entries."""
        for write in writes:
            if (position := write.place.variable.position) in self._watched:
                yield write, position, self._watched[position].below(_indexes(write))


def _used_by(model: Model, action: Action) -> set[int]:
    """Return the positions of the variables that an action may read or write."""
    used: set[int] = set()
    for node in walk(action):
        if isinstance(node, Read | Place):
            used.add(node.variable.position)
        elif isinstance(node, Lose):
            used.update(each.position for each in model.variables if node.resets(each))
    return used


def _indexes(write: Write) -> list[Value]:
    """The member and the keys of a write. The steps into an entry follow, with any values."""
    member = [] if write.member is None else [write.member]
    return [*member, *(0 if isinstance(step, str) else step[0] for step in write.path)]
