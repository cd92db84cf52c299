"""A run of a model: states and the steps between them, finite or a lasso."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, NamedTuple

from attrs import field

from modelcheck.core.model.model import Action
from modelcheck.core.model.values import State, Value
from modelcheck.support.lazy_attrs import frozen


@frozen
class Process:
    """The process that takes a step: a group and, for an `each` group, one of its members."""

    owner: str
    member: Value | None = None


@frozen
class Step:
    """One step of a trace: an action, its arguments, and the process that takes it.

    result  (value,) if the step returned a value from an operation, else ()
    """

    action: Action
    arguments: tuple[Value, ...]
    process: Process
    result: tuple[Value, ...] = ()


class Growth(NamedTuple):
    """One place of the state that differs after each round of a loop.

    place  as a user would write it: `broker.epoch`, `n1.log`
    by     how much a number rises (negative if it falls), or how many elements a collection gains
    kind   "other", with `by` 0, if the rounds are not known to be alike: it only has another value
    """

    place: str
    by: int
    kind: Literal["number", "collection", "other"]


def is_rough(shift: Iterable[Growth]) -> bool:
    """Return true if a round is only known to lead to a similar state, and not to repeat."""
    return any(growth.kind == "other" for growth in shift)


@frozen
class Trace:
    """A run of a model, as a finite sequence of states and steps or as a lasso.

    `states[0]` is initial; `steps[i]` leads from `states[i]` to `states[i + 1]`.

    loop    index of the state to which the run returns after the last one (a lasso: the last
            state equals `states[loop]`, or only stutters if `loop` is the last index); None for
            a finite trace. The two states may differ in ghosts that no property reads
    mapped  for a refinement, each state as the abstract protocol sees it, else ()
    shift   for a loop whose numbers never repeat, how the last state differs from `states[loop]`.
            Every further round adds the same again

    A step that leaves a type or writes a place twice is not taken: the trace of such an error
    ends with that step, and has as many steps as states.
    """

    states: tuple[State, ...] = field(repr=False)
    steps: tuple[Step, ...]
    loop: int | None = None
    mapped: tuple[State, ...] = field(default=(), repr=False)
    shift: tuple[Growth, ...] = ()

    @property
    def loops(self) -> bool:
        """True if the run ends in a loop of at least one step."""
        return self.loop is not None and self.loop < len(self.steps)


class LinkedRun(NamedTuple):
    """A run, as a list that is linked backwards. `state` is None after a step with an error."""

    state: State | None
    step: Step | None = None
    before: LinkedRun | None = None

    def trace(self) -> Trace:
        """Return the states and steps of the run in order."""
        runs = [self]
        while runs[-1].before is not None:
            runs.append(runs[-1].before)
        states = tuple(run.state for run in reversed(runs) if run.state is not None)
        return Trace(states, tuple(run.step for run in reversed(runs) if run.step is not None))


@frozen
class LoopFairness:
    """The evidence that a livelock's loop is fair to one action instance that is enabled on it.

    arguments  the values of the parameters that the action is fair for, in declaration order
    taken      the first step of the loop that takes it, from 1; None if there is none
    disabled   if it is not taken, the index of the loop's first state that disables it, which only
               satisfies weak fairness; otherwise None
    """

    action: Action
    arguments: tuple[Value, ...]
    taken: int | None
    disabled: int | None
