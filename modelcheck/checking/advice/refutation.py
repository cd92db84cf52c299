"""Tests conjectures about dead data on states, and keeps those that no state refutes.

A conjecture survives a state if no step or property reads a dead entry there, and every step that
ends the condition overwrites the entry. If it survives all reachable states, then two states that
differ only in dead entries have the same steps, to states that again differ only in dead entries,
and satisfy the same properties. Resetting the dead entries is therefore a bisimulation.

One difference remains: a step that changes only dead entries becomes a stuttering step, which
matters to deadlock and fairness. `keeps_progress` rules that out.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from itertools import islice
from random import Random

from modelcheck.analysis.fairness_instances import checks_liveness
from modelcheck.checking.advice.accesses import Accesses, Successor, always_read
from modelcheck.checking.advice.conditions import MOST_ENTRIES, Candidate, conditions
from modelcheck.checking.advice.entries import Entries, Numbering, Row
from modelcheck.interpreter.frame import Failed
from modelcheck.model.model import Model
from modelcheck.model.stopping import poll
from modelcheck.model.values import State
from modelcheck.reference.semantics import Semantics

_RUNS, _STEPS, _MOST_COMBINATIONS = 30, 60, 2000
"""The number and length of random runs, and the candidates for their initial states."""


class Refutation:
    """The conjectures about some variables of a model that have survived so far, in `alive`."""

    def __init__(self, model: Model, numbering: Numbering, positions: Collection[int]) -> None:
        self._model = model
        self._numbering = numbering
        self._has_liveness = checks_liveness(model)
        watched = {each.variable.position: each for each in _clearable(model, positions)}
        self._accesses = Accesses(model, watched)
        self.alive: list[Candidate] = []
        for position, entries in watched.items():
            written = model.initial[position].value
            assert written is not None
            initial = self._accesses.evaluate(written, ())
            self.alive += (
                Candidate(model, numbering, entries, initial, each)
                for each in conditions(model, entries.variable)
            )
        self._progress: list[tuple[Row, list[Row]]] = []
        """States, each with successors of which at least one must remain different from it."""

    def test(self, state: State) -> None:
        """Remove the conjectures that a state refutes. Raises OutOfTime."""
        poll()
        row = self._numbering.row(state)
        claims = [(each, dead) for each in self.alive if (dead := each.dead(row[each.tested]))]
        if not claims:
            return
        needs_progress = self._has_liveness or not self._accesses.stops(state)
        wanted = {at for each, _ in claims for at in (each.position, each.tested)}
        reads, successors = self._accesses.of(state, None if needs_progress else wanted)
        steps = [(self._numbering.row(each.after), each) for each in successors]
        refuted = {
            each
            for each, dead in claims
            if dead & reads.get(each.position, 0) or _revives(each, dead, row, steps)
        }
        if refuted:
            self.alive = [each for each in self.alive if each not in refuted]
        if needs_progress:
            self._note_progress(row, steps, {e.position for e, _ in claims if e not in refuted})

    def _note_progress(
        self, row: Row, steps: Sequence[tuple[Row, Successor]], cleared: set[int]
    ) -> None:
        """Remember the steps that must not become stuttering steps, if they could."""
        ghosts = {each.position for each in self._model.variables if each.ghost}
        moves = []
        for after, step in steps:
            ordinary = tuple(row[at] if at in ghosts else each for at, each in enumerate(after))
            if ordinary != row and not step.action.fault:
                moves.append((ordinary, step.action))
        needed = [[after for after, _ in moves]] if moves else []
        if self._has_liveness:
            needed += ([after] for after, action in moves if action.fairness)
        for group in needed:
            changed = (at for after in group for at, each in enumerate(after) if each != row[at])
            if all(at in cleared for at in changed):
                self._progress.append((row, group))

    def keeps_progress(self, chosen: Sequence[Candidate]) -> bool:
        """Return true if clearing this data adds no deadlock, and weakens no fairness."""

        def cleared(row: Row) -> Row:
            for each in chosen:
                row = each.applied(row)
            return row

        return all(
            any(cleared(after) != cleared(row) for after in group) for row, group in self._progress
        )


def _clearable(model: Model, positions: Collection[int]) -> Iterator[Entries]:
    """Yield the variables among these that have one initial value to be reset to."""
    excluded = always_read(model) | {each.variable.position for each in model.equations}
    for position in sorted(set(positions) - excluded):
        entries = Entries(variable := model.variables[position])
        has_one_value = model.initial[position].value is not None
        if has_one_value and not variable.is_process and 0 < entries.count <= MOST_ENTRIES:
            yield entries


def _revives(
    candidate: Candidate, dead: int, row: Row, steps: Sequence[tuple[Row, Successor]]
) -> bool:
    """Return true if a step ends the condition for a dead entry without overwriting it."""
    tested = candidate.tested
    return any(
        dead & ~candidate.dead(after[tested]) & ~step.overwritten.get(candidate.position, 0)
        for after, step in steps
        if after[tested] != row[tested]
    )


def random_states(model: Model) -> Iterator[State]:
    """Yield the states of some random runs, which are the same every time. Raises OutOfTime."""
    semantics, chance = Semantics(model), Random(0)
    starts = []
    for state in islice(semantics.combinations(), _MOST_COMBINATIONS):
        with suppress(Failed):
            starts += [state] if semantics.is_initial(state) else []
    for _ in range(_RUNS if starts else 0):
        state = chance.choice(starts)
        for _ in range(_STEPS):
            poll()
            if not semantics.is_within_constraint(state):
                break
            yield state
            by_action: dict[str, list[State]] = {}
            for each in semantics.progress_steps(state):
                assert each.after is not None
                by_action.setdefault(each.action.name, []).append(each.after)
            if not by_action:
                break
            state = chance.choice(chance.choice(list(by_action.values())))
