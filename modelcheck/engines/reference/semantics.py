"""The reference semantics of a model: its initial states, and the steps from any state.

The code is deliberately slow and obvious. If engines disagree about a model, this file and
`core/interpreter/` define the right answer.

An instance of an action is a choice of arguments. It is *enabled* if every `where` and every guard
holds. Its updates then give the next state, or a runtime error, in which case the step is reported
and not taken. A runtime error before the last guard has been decided is reported too, but that
instance is not enabled.

`core/model/values.py` says how values and states are represented.
"""

from __future__ import annotations

import contextlib
from collections.abc import Container, Iterator, Sequence
from functools import cache, cached_property
from itertools import islice, product
from typing import Any, NamedTuple

from attrs import evolve

from modelcheck.core.analysis.collective import is_collective
from modelcheck.core.analysis.equations import least_value
from modelcheck.core.interpreter.choices import (
    Selector,
    acceptance,
    initial_values,
    selected_values,
)
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.memo import MemoizingEvaluators
from modelcheck.core.interpreter.next_state import Execution, Written, reset, write_all
from modelcheck.core.interpreter.statements import Statements, guard_evaluator
from modelcheck.core.linearizability.numbering import BEGIN, tracker_of
from modelcheck.core.model.events import Event, Reply
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Action, Initial, Model
from modelcheck.core.model.statements import Guard, Lose
from modelcheck.core.model.stuttering import is_stuttering
from modelcheck.core.model.terms import Term, Truth
from modelcheck.core.model.values import State, Value, cardinality, key_positions, misfit
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.results.graph import NOT_TAKEN, Edge
from modelcheck.core.results.trace import Process, Step
from modelcheck.support.stopping import polling


class ActionInstance(NamedTuple):
    """An action with concrete arguments, and the result of executing it in one state.

    after    the next state; None if the step cannot be taken
    failure  the runtime error in its updates, or in its parameters or guards
    enabled  False only where evaluation failed before the last guard had decided; `arguments` are
             then those that had been chosen
    collective  true if the acting process may depend on the order of a sort's members
    replies  all values that the step returns; `result` has only the first return
    """

    action: Action
    arguments: tuple[Value, ...]
    process: Process
    after: State | None
    result: tuple[Value, ...] = ()
    failure: Failure | None = None
    enabled: bool = True
    collective: bool = False
    replies: tuple[Reply, ...] = ()

    @property
    def step(self) -> Step:
        """The instance as a step of a trace."""
        return Step(self.action, self.arguments, self.process, self.result)

    def edge(self, action: int, target: int) -> Edge:
        """Return the instance as an edge, given the numbers of its action and of its next state."""
        fault = int(self.action.fault)
        result = () if target == NOT_TAKEN else self.result
        return Edge(action, self.arguments, fault, self.process, target, result, self.collective)


class Semantics:
    """An interpreter for one model, which computes initial states and successors in Python.

    evaluators  those of another interpreter for the same actions, so that they are built only once
    """

    def __init__(self, model: Model, evaluators: MemoizingEvaluators | None = None) -> None:
        self.model = model
        self.evaluators = evaluators or MemoizingEvaluators()
        history = model.history
        self.tracker = None if history is None else tracker_of(history)
        self.statements = Statements(self.evaluators, self.tracker)
        self.process = cache(Process)  # the edges of a graph share these objects
        self._actions = [_Steps(action, self) for action in model.actions]
        self._possible = [steps for steps in self._actions if not is_disabled(steps.action)]
        self._by_name = {steps.action.name: steps for steps in self._actions}
        self._filters = [self.evaluators.of(term) for term in model.init]

    # --- states ---

    def initial_states(self) -> Iterator[tuple[State, Failure | None]]:
        """Yield the initial states in ascending order, each paired with None.

        A candidate in which `init` is undefined is not initial, and is yielded with its runtime
        error.
        """
        for state in self.combinations():
            try:
                if self.is_initial(state):
                    yield state, None
            except Failed as failed:
                yield state, failed.failure

    def combinations(self) -> Iterator[State]:
        """Yield every candidate initial state in ascending order, before `init` filters them."""
        if self.model.start is not None:
            yield from self.model.start
            return
        counters = tuple(0 for _ in self.model.counters)
        history = () if self.tracker is None else (BEGIN,)
        owners = [variable.owner for variable in self.model.variables]
        copies = [None if owner.key is None else cardinality(owner.key) for owner in owners]
        slots: list[list[Value]] = []
        for values, count in zip(self._initial, copies, strict=True):
            slots += [values] if count is None else [values] * count
        for chosen in polling(product(*slots)):
            rest = iter(chosen)
            entries = (next(rest) if n is None else tuple(islice(rest, n)) for n in copies)
            yield self.solved((*entries, *counters, *history))

    def solved(self, state: State) -> State:
        """Return the state with the variables that `init` equations determine filled in.

        An equation is a line `variable == value`. If its value is undefined or does not fit, the
        variable gets the least value of its type, and `is_initial` then rejects the state or
        raises.
        """
        for equation in self.model.equations:
            variable = equation.variable
            key = equation.variable.owner.key
            for member in [None] if key is None else key_positions(key):
                value = least_value(variable.type)
                with contextlib.suppress(Failed):
                    computed = self.evaluate(
                        equation.value, state, {equation.member or "": member or 0}
                    )
                    value = value if misfit(variable.type, computed) else computed
                state = reset(state, variable.position, _slots(variable.owner, member), value)
        return state

    def choices(self) -> list[tuple[Variable, int | None, list[Value]]]:
        """List the variables that have several initial values, as (variable, member, values).

        `member` is a position in the variable's group, or None if it has no group.
        """
        return [
            (variable, member, values)
            for variable, values in zip(self.model.variables, self._initial, strict=True)
            if len(values) > 1
            for member in list[int | None](_slots(variable.owner, None) or ()) or [None]
        ]

    def choices_in(self, state: Sequence[Any]) -> list[int]:
        """Return, for each entry of `choices`, the index of the state's value, or -1 if absent."""
        had = (
            (state[v.position] if n is None else state[v.position][n], values)
            for v, n, values in self.choices()
        )
        return [values.index(value) if value in values else -1 for value, values in had]

    def initial_state(self, chosen: Sequence[int]) -> State | None:
        """Return the initial state given by a value index per entry of `choices`, or None."""
        state = self.candidate(chosen)
        with contextlib.suppress(Failed):
            return state if state is not None and self.is_initial(state) else None
        return None

    def candidate(self, chosen: Sequence[int]) -> State | None:
        """Return the state that `initial_state` would, but without asking `init`."""
        state = next(self.combinations(), None)
        choices = self.choices()
        if state is None or len(chosen) != len(choices):
            return None
        for (variable, member, values), at in zip(choices, chosen, strict=True):
            if not 0 <= at < len(values):
                return None
            state = reset(
                state, variable.position, None if member is None else [member], values[at]
            )
        return self.solved(state)

    def may_begin_in(self, state: State) -> bool:
        """Return true if `initial_states` has this state, without listing them."""
        if self.model.start is not None:
            return self.is_initial(state)
        return self.initial_state(self.choices_in(state)) == state

    def is_initial(self, state: State) -> bool:
        """Return true if a candidate initial state satisfies `init`. Raises Failed."""
        if self.model.start is not None:
            return state in self.model.start
        return all(accept(Frame(state, {})) for accept in self._filters)

    def is_within_constraint(self, state: State) -> bool:
        """Return true if the state satisfies the model's constraint, or there is none.

        A state in which the constraint is false or undefined is still checked against the
        properties, but it has no steps. `successors` does not ask this; its callers must.
        """
        if self.model.constraint is None:
            return True
        try:
            return bool(self.evaluate(self.model.constraint, state))
        except Failed:
            return False

    @cached_property
    def _initial(self) -> list[list[Value]]:
        # Only on demand: the search beyond a limit has its own states, and drops the equations.
        declared = zip(self.model.variables, self.model.initial, strict=True)
        return [self._first_values(variable, first) for variable, first in declared]

    def _first_values(self, variable: Variable, first: Initial) -> list[Value]:
        """Return the possible initial values of a variable (for one member), ascending."""
        if any(equation.variable == variable for equation in self.model.equations):
            return [least_value(variable.type)]
        return initial_values(first, self.evaluators.of)

    # --- steps ---

    def successors(self, state: State) -> Iterator[ActionInstance]:
        """Yield a state's enabled action instances, and those whose guards raise an error.

        They are ordered by action, then by arguments.
        """
        for steps in self._possible:
            yield from steps.at(state)

    def steps_of(
        self, action: str, state: State, select: Selector | None = None
    ) -> Iterator[ActionInstance]:
        """Yield the instances of the named action in a state, as `successors` would.

        select  restricts the arguments that are tried
        """
        steps = self._by_name.get(action)
        return iter(()) if steps is None else steps.at(state, select)

    def argument_choices(
        self, action: str, state: State, select: Selector | None = None
    ) -> Iterator[Frame]:
        """Yield a new frame for each choice of an action's arguments, whatever its guards say.

        A frame binds the parameters and the names of their patterns. Choices that a `where`
        excludes or that raise a runtime error are left out, and a spent fault has no choices.
        """
        return self._by_name[action].choices(state, select)

    def execute(self, action: str, frame: Frame) -> ActionInstance:
        """Execute an action's updates without evaluating its guards.

        The frame must bind the parameters and the names that the guards bind; KeyError otherwise.
        """
        steps = self._by_name[action]
        return steps.step(frame, tuple([frame.names[name] for name in steps.names]))

    def progress_steps(self, state: State) -> Iterator[ActionInstance]:
        """The steps from the state that can be taken and are not stuttering steps."""
        for instance in self.successors(state):
            if instance.after is not None and not is_stuttering(self.model, state, instance.after):
                yield instance

    def prevents_deadlock(self, state: State, instance: ActionInstance) -> bool:
        """Return true if this instance, one of the state's successors, rules out a deadlock."""
        if instance.action.fault:
            return False
        # A runtime error is reported as such, and not as a deadlock too.
        return instance.after is None or not is_stuttering(self.model, state, instance.after)

    def limits_at(self, state: State) -> set[str]:
        """Return the `limit` guards that disable a step in this state that `when` would allow."""
        return {limit for steps in self._actions for limit in steps.limits_at(state)}

    def limits_of(self, action: str, state: State, select: Selector | None = None) -> set[str]:
        """Return the `limit` guards that disable the named action, as `limits_at` would."""
        return set(self._by_name[action].limits_at(state, select))

    def events(self, state: State, step: Step) -> list[Event]:
        """Return the operation calls and returns that one step of a trace performs, in order."""
        return self._by_name[step.action.name].events(state, step.arguments)

    def after(self, state: State, written: Written) -> State:
        """Apply a step's resets, writes and history, but not its fault count. Raises Failed."""
        for lose, member in written.lost:
            state = self._forget(state, lose, member)
        state = write_all(state, written.writes)
        return state if written.history is None else (*state[:-1], written.history)

    def _forget(self, state: State, lose: Lose, member: Value | None) -> State:
        slots = _slots(lose.owner, member)
        for variable, first in zip(self.model.variables, self.model.initial, strict=True):
            if lose.resets(variable):
                (initial,) = initial_values(first, self.evaluators.of)
                state = reset(state, variable.position, slots, initial)
        return state

    # --- names ---

    def evaluate(self, term: Term, state: State, names: dict[str, Value] | None = None) -> Value:
        """Evaluate an expression in one state, with the given bound names. Raises Failed."""
        value: Value = self.evaluators.of(term)(Frame(state, dict(names or {})))
        return value


def is_disabled(action: Action) -> bool:
    """Return true for an action that evaluates nothing but `when false`."""
    match action.binders, action.guards:
        case (), (Guard(Truth(False), None), *_):
            return True
        case _:
            return False


def _slots(owner: Owner, member: Value | None) -> Sequence[int] | None:
    """Return a member's position in its group, or all positions for None; None without members."""
    if owner.key is None:
        return None
    positions = key_positions(owner.key)
    return list(positions.values()) if member is None else [positions[member]]


class _Steps:
    """The evaluators of one action: its parameters, guards and updates.

    header   for each parameter: its name, the evaluator of its domain, and the one that tests its
             `where` and binds its pattern (None if it has neither)
    limits   for each of `guards`, its text if it is a `limit`, and else None
    lane     the name of the acting process or its group, unless the step's writes determine that
    members  the members of the group `lane`; () if it is no group
    """

    def __init__(self, action: Action, semantics: Semantics) -> None:
        self.action = action
        self.semantics = semantics
        of = semantics.evaluators.of
        self.names = [binder.name for binder in action.binders]
        self.header = [
            (binder.name, selected_values(binder, of), acceptance(binder, of))
            for binder in action.binders
        ]
        self.guards = [guard_evaluator(guard, semantics.evaluators) for guard in action.guards]
        self.limits = [guard.limit if isinstance(guard, Guard) else None for guard in action.guards]
        self.lane = semantics.model.lane(action)
        keys = {o.name: o.key for o in semantics.model.owners if o.key is not None}
        self.members: Container[Value] = key_positions(keys[self.lane]) if self.lane in keys else ()

    @cached_property
    def updates(self) -> Execution:
        """The compiled updates. In a short run, most actions are never taken."""
        return self.semantics.statements.block(self.action.updates)

    @cached_property
    def collective(self) -> bool:
        """True if the acting process may depend on the order of a sort's members."""
        return is_collective(self.action)

    def at(self, state: State, select: Selector | None = None) -> Iterator[ActionInstance]:
        """Yield the action's instances that are enabled in a state, or raise in a guard."""
        if self._is_spent(state):
            return
        frame = Frame(state, {})
        for bound, failure in self._choose(frame, 0, select):
            if failure is None:
                try:
                    if self._first_false(frame) is not None:
                        continue
                except Failed as failed:
                    failure = failed.failure
            arguments = tuple([frame.names[name] for name in self.names[:bound]])
            if failure is None:
                yield self.step(frame, arguments)
            else:
                yield self._failed(arguments, failure)

    def choices(self, state: State, select: Selector | None) -> Iterator[Frame]:
        """Yield a new frame for each choice of arguments that raises no runtime error."""
        if self._is_spent(state):
            return
        frame = Frame(state, {})
        for _, failure in self._choose(frame, 0, select):
            if failure is None:
                yield Frame(state, dict(frame.names))

    def limits_at(self, state: State, select: Selector | None = None) -> Iterator[str]:
        """Yield, for each choice of arguments, the first false guard if that is a `limit`."""
        if not any(self.limits) or self._is_spent(state):
            return
        for _, failure in self._choose(frame := Frame(state, {}), 0, select):
            try:
                false = self._first_false(frame) if failure is None else None
            except Failed:
                continue
            if false is not None and (limit := self.limits[false]):
                yield limit

    def _is_spent(self, state: Any) -> bool:
        return self.action.at_most is not None and state[self.action.counter] >= self.action.at_most

    def events(self, state: State, arguments: tuple[Value, ...]) -> list[Event]:
        """Return the calls and returns performed by the enabled instance with these arguments."""
        frame = Frame(state, {})
        written = Written()
        for (name, _, accept), value in zip(self.header, arguments, strict=True):
            frame.names[name] = value
            if accept is not None:
                accept(frame)  # it binds names
        self._first_false(frame)  # so do guards
        with contextlib.suppress(Failed):  # a step that is not taken
            self.updates(frame, written)
        return written.events

    def _first_false(self, frame: Frame) -> int | None:
        """The position of the first guard that is false; None if the instance is enabled."""
        for position, guard in enumerate(self.guards):
            if not guard(frame):
                return position
        return None

    def _choose(
        self, frame: Frame, depth: int, select: Selector | None = None
    ) -> Iterator[tuple[int, Failure | None]]:
        """Bind the parameters from position `depth` on, yielding once per choice.

        Each item is the number of bound parameters, and a runtime error or None.

        Unlike in `choices`, a runtime error ends only the choice that raised it.
        """
        if depth == len(self.header):
            yield depth, None
            return
        name, domain, accept = self.header[depth]
        try:
            values = domain(frame, select)
        except Failed as failed:
            yield depth, failed.failure
            return
        for value in values:
            frame.names[name] = value
            try:
                accepted = accept is None or accept(frame)
            except Failed as failed:
                yield depth + 1, failed.failure
                continue
            if accepted and depth + 1 == len(self.header):
                yield depth + 1, None
            elif accepted:
                yield from self._choose(frame, depth + 1, select)

    def step(self, frame: Frame, arguments: tuple[Value, ...]) -> ActionInstance:
        """Execute the updates of the enabled instance whose arguments are in the frame."""
        written = Written()
        after = None
        failure = None
        try:
            self.updates(frame, written)
            after = self._counted(self.semantics.after(frame.state, written))
        except Failed as failed:
            failure = failed.failure
        result = written.returned[0][0] if written.returned else ()
        process = self._process(arguments, written)
        return ActionInstance(
            self.action,
            arguments,
            process,
            after,
            result,
            failure,
            collective=self.collective,
            replies=tuple(written.replies),
        )

    def _counted(self, after: State) -> State:
        """Increment this fault's counter in the state, if the fault has a budget."""
        counter = self.action.counter
        if counter is None:
            return after
        return (*after[:counter], after[counter] + 1, *after[counter + 1 :])  # type: ignore[operator]

    def _failed(self, arguments: tuple[Value, ...], failure: Failure) -> ActionInstance:
        process = self._process(arguments, Written())
        return ActionInstance(self.action, arguments, process, None, (), failure, enabled=False)

    def _process(self, arguments: tuple[Value, ...], written: Written) -> Process:
        """Return the acting process: an argument that indexes a group, else the first written."""
        position = self.action.process
        if position is not None and position < len(arguments):
            member: Value | None = arguments[position]
            return self.semantics.process(self.lane, member if member in self.members else None)
        if self.action.control_guard is not None:
            return self.semantics.process(self.lane)
        for owner, member in written.touched:
            if owner.kind != "channel":
                return self.semantics.process(owner.name, member)
        if written.touched:
            return self.semantics.process(written.touched[0][0].name)
        return self.semantics.process(self.lane)


def without_budgets(model: Model) -> Model:
    """Return the model with its fault budgets, and their counters in the state, removed."""
    actions = tuple(evolve(action, at_most=None, counter=None) for action in model.actions)
    return evolve(model, actions=actions)
