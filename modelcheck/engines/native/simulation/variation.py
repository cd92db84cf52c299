"""Shrinks a path by random edits, where deleting steps is not enough.

A run often does something three times where once would do, or involves a member that it does not
need. To leave that out, several steps must go at once, and the later ones need other arguments. So
each edit is replayed loosely (`Replayer.imitate`). An edit that only changes the order is kept too,
because it may allow a deletion later. The seed is fixed, so every machine makes the same edits.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import accumulate
from random import Random

from modelcheck.core.model.model import Action
from modelcheck.engines.native import record
from modelcheck.engines.native.simulation.replay import ANY_STEP, Label

type Member = tuple[str | None, Label]
"""A group of processes, and the words of the argument that selects one of them."""

_STEPS_FOR_A_FAULT = 12
"""The most random steps that may make up for a fault that is deleted."""


class Editor:
    """Proposes random edits of a sequence of steps."""

    def __init__(self, actions: Sequence[Action]) -> None:
        self.random = Random(0)
        self._actions = actions
        self._places = [_place_of_member(action) for action in actions]
        self._edits: Sequence[Callable[[list[Label], int], None]] = (
            *(self._delete_step, self._delete_step, self._delete_some, self._delete_action),
            *(self._delete_member, self._replace_member, self._delete_fault),
            *(self._move, self._move, self._replace_step),
        )

    def edited(self, labels: Sequence[Label]) -> list[Label]:
        """Return the steps after one or more edits."""
        steps = list(labels)
        while steps:
            self.random.choice(self._edits)(steps, self.random.randrange(len(steps)))
            if self.random.random() < 0.5:
                break
        return steps

    def member(self, label: Label) -> Member | None:
        """Return the member that takes a step; None if no argument says so."""
        if label == ANY_STEP or (place := self._places[label[0]]) is None:
            return None
        return self._actions[label[0]].group, label[place]

    # Each edit changes the list in place, and is about the step at the position `at`.

    def _delete_step(self, steps: list[Label], at: int) -> None:
        del steps[at]

    def _delete_some(self, steps: list[Label], at: int) -> None:
        """Delete about half of the steps in a window: processes interleave, so a round has gaps."""
        window = slice(at, at + self.random.randint(2, max(2, len(steps) // 2)))
        steps[window] = [step for step in steps[window] if self.random.random() < 0.5]

    def _delete_action(self, steps: list[Label], at: int) -> None:
        """Delete the steps of one action from here on."""
        steps[at:] = [step for step in steps[at:] if step[0] != steps[at][0]]

    def _delete_member(self, steps: list[Label], at: int) -> None:
        """Delete the steps of one member from here on."""
        if (member := self.member(steps[at])) is not None:
            steps[at:] = [step for step in steps[at:] if self.member(step) != member]

    def _replace_member(self, steps: list[Label], at: int) -> None:
        """Give the steps of one member from here on to another, which acts in the run too."""
        old = self.member(steps[at])
        new = self.member(self.random.choice(steps))
        if old is None or new is None or old[0] != new[0]:
            return
        for position in range(at, len(steps)):
            if self.member(step := steps[position]) == old:
                place = self._places[step[0]]
                assert place is not None
                steps[position] = (*step[: place.start], *new[1], *step[place.stop :])

    def _delete_fault(self, steps: list[Label], _at: int) -> None:
        """Delete a fault, and scatter random steps behind it."""
        known = (position for position, step in enumerate(steps) if step != ANY_STEP)
        faults = [position for position in known if self._actions[steps[position][0]].fault]
        if not faults:
            return
        at = self.random.choice(faults)
        del steps[at]
        for _ in range(self.random.randint(0, _STEPS_FOR_A_FAULT)):
            steps.insert(self.random.randint(at, len(steps)), ANY_STEP)

    def _move(self, steps: list[Label], at: int) -> None:
        steps.insert(self.random.randrange(len(steps)), steps.pop(at))

    def _replace_step(self, steps: list[Label], at: int) -> None:
        del steps[at]
        steps.insert(self.random.randint(0, len(steps)), ANY_STEP)


def _place_of_member(action: Action) -> slice | None:
    """Return where a label of the action has the acting process."""
    if action.process is None:
        return None
    starts = list(accumulate((record.words_of(b.type) for b in action.binders), initial=1))
    return slice(starts[action.process], starts[action.process + 1])
