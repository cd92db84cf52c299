"""Encodes a model as a symbolic transition system: initial states, steps and properties.

A symbolic state is a list: the value of each variable, then a counter for each fault with a budget.
An action gives one `Transition` for each case of its arguments. A case is a single value if the
domain can be listed, and otherwise a skeleton, with Z3 constants for the fields.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Any, assert_never

from attrs import Factory, field

from modelcheck.core.model.model import Action, Initial, Model, StepProperty
from modelcheck.core.model.statements import Bind, Guard
from modelcheck.core.model.terms import Binder, Domain, Interval, Subsets, Term, Universe, Values
from modelcheck.core.model.types import Bag, Int, Range, Set, Type, Union
from modelcheck.core.model.values import is_finite
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import dependence, has_open_size, rebuilt
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    both,
    equal,
    every,
    implied,
    negated,
    plus,
    some,
)
from modelcheck.engines.solver.formulas.bounds import check_bounds
from modelcheck.engines.solver.formulas.choices import (
    Alternative,
    accepted,
    alternatives,
    bind_lets,
)
from modelcheck.engines.solver.formulas.containers import contains, is_subset
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.lines import defined_and_true
from modelcheck.engines.solver.formulas.names import fresh_name
from modelcheck.engines.solver.formulas.next_state import state_after
from modelcheck.engines.solver.formulas.path_condition import (
    INFERRED_BOUND,
    FailureKind,
    PathCondition,
)
from modelcheck.engines.solver.formulas.space import Space
from modelcheck.engines.solver.formulas.symbols import (
    Entries,
    Members,
    Sym,
    Unsupported,
    for_every,
    is_small,
    of_all_entries,
    same,
)
from modelcheck.engines.solver.formulas.terms import evaluate
from modelcheck.engines.solver.formulas.unknowns import (
    has_unseen_capacity,
    of_any_variant,
    typed,
    unknown,
)
from modelcheck.engines.solver.formulas.updates import Written, execute
from modelcheck.support.lazy_attrs import define, frozen

COUNTER = Range(0, 1 << 62)

MOST_SKELETONS = 16
"""The most skeletons of a parameter that get a step each. Each line is encoded anew after each
step, and a quantifier over the same type has as many cases again, so the work is quadratic."""


@frozen(eq=False)
class Transition:
    """A symbolic step: an action applied to a state, with arguments that may be Z3 constants.

    enabled  the condition that every guard holds
    errors   for each kind of runtime error, the condition under which the step has it
    after    the state after the step; arbitrary if the step is not taken
    result   the condition under which the step returns a value, and that value
    variables  if the system `binds`, the constants that the arguments consist of
    """

    action: Action
    arguments: tuple[Sym, ...]
    enabled: Expr
    errors: dict[FailureKind, Expr]
    after: Sequence[Sym] = field(repr=False)
    result: tuple[Expr, Sym] | None = None
    variables: tuple[Any, ...] = ()

    @cached_property
    def taken(self) -> Expr:
        """The formula that the step is enabled and has no runtime error."""
        return both(self.enabled, negated(some(self.errors.values())))


@define(eq=False)
class System:
    """Builds the Z3 formulas for the states, steps and properties of one model.

    strict  whether the `errors` of a step include every runtime error, and perhaps some that a
            quantifier never reaches because an earlier value settles it. Otherwise they include
            only real errors, and perhaps not all. So a proof asks a strict system whether a step
            can fail, and a non-strict one where a step leads. Over small types the two agree.
    binds   whether a quantifier may bind the arguments of steps: what depends on them, such as a
            majority, is then a function of them
    """

    model: Model
    strict: bool = True
    space: Space = Factory(
        lambda self: Space(is_open(self.model), probed=self.model.probed), takes_self=True
    )
    binds: bool = False

    # --- states ---

    def state(self, name: str) -> list[Sym]:
        """Create an unconstrained symbolic state whose constants' names begin with `name`."""
        values = [
            unknown(variable.whole_type, f"{name}.{_symbol(variable)}", listing=self.space.listing)
            for variable in self.model.variables
        ]
        for action in self.model.counters:
            values.append(unknown(COUNTER, f"{name}.{action.name}:count"))  # no variable's name
        return values

    def typed(self, state: Sequence[Sym]) -> Expr:
        """Build the formula that every variable of the state is within the bounds of its type."""
        parts = [
            typed(variable.whole_type, state[variable.position])
            for variable in self.model.variables
        ]
        for action in self.model.counters:
            assert action.counter is not None and action.at_most is not None
            parts.append(typed(Range(0, action.at_most), state[action.counter]))
        return every(parts)

    def within_capacities(self, state: Sequence[Sym]) -> Expr:
        """Build the formula that large sets and bags keep their capacity, which `typed` omits.

        Only a query about exceeding such a capacity needs it, and counting is costly.
        """
        parts = []
        for variable in self.model.variables:
            type_ = variable.whole_type
            if has_unseen_capacity(type_):
                frame = Frame(evaluate, self.space, PathCondition(strict=True), state)
                with suppress(Unsupported):  # to assume less is sound
                    check_bounds(type_, state[variable.position], _without_capacities(type_), frame)
                    parts.append(frame.reach.fine())
        return every(parts)

    def initial(self, state: Sequence[Sym]) -> tuple[Expr, dict[FailureKind, Expr]]:
        """Build the formula that the state is initial, and the conditions for errors in `init`."""
        frame = self.frame(state)
        parts = [
            self._first(variable, first, state[variable.position], frame)
            for variable, first in zip(self.model.variables, self.model.initial, strict=True)
        ]
        for action in self.model.counters:
            assert action.counter is not None
            parts.append(equal(state[action.counter], 0))
        combination = every(parts)
        with frame.reach.under(combination):
            holds = self.lines(self.model.init, frame)
        return both(combination, holds), frame.reach.failed

    def _first(self, variable: Variable, first: Initial, value: Sym, frame: Frame) -> Expr:
        """Build the formula that a variable has an initial value; in a group, for every member."""
        if variable.owner.key is None:
            return _begins(variable, first, value, frame)
        assert isinstance(value, Entries)
        return of_all_entries(value, lambda entry: _begins(variable, first, entry, frame))

    # --- terms ---

    def frame(self, state: Sequence[Sym], after: Sequence[Sym] | None = None) -> Frame:
        """Create the environment for evaluating expressions about a state or a step."""
        return Frame(evaluate, self.space, PathCondition(self.strict), state, after=after)

    def lines(self, parts: Sequence[Term], frame: Frame) -> Expr:
        """Build the formula that all lines are defined and true, evaluating them in order."""
        return both(*in_order(parts, frame), frame.reach.fine())

    def holds(self, parts: Sequence[Term], state: Sequence[Sym], assumed: bool = False) -> Expr:
        """Build the formula that the lines of an invariant are defined and true in the state.

        A quantifier stops at the element that decides it, but over an unbounded domain the encoding
        does not know which element comes first. So the formula requires the body to be defined for
        all elements, which may be stronger than the invariant. An assumption must not be stronger:
        with `assumed`, one deciding element is enough.
        """
        frame = Frame(evaluate, self.space, PathCondition(strict=True, assumed=assumed), state)
        return every(defined_and_true(line, frame) for line in parts)

    def step_holds(
        self, prop: StepProperty, line: int | None, step: Transition, before: Sequence[Sym]
    ) -> Expr:
        """Build the formula that a step property holds for the step, up to and including `line`.

        If `line` is None, the formula covers all lines.
        """
        parts = prop.parts if line is None else prop.parts[: line + 1]
        events = self.events(prop, step, before)
        return every(implied(applies, self.lines(parts, frame)) for applies, frame in events)

    def events(
        self, prop: StepProperty, step: Transition, before: Sequence[Sym]
    ) -> Iterator[tuple[Expr, Frame]]:
        """For each event of a step property that names the step's action, yield a frame for it.

        Each comes with the condition that the property applies: that the step returns a value, if
        the property reads it.
        """
        returns = False if step.result is None else step.result[0]
        # A property without a list of events applies to every step, and names no arguments.
        for event in (None,) if prop.events is None else prop.events:
            if event is None or event.action == step.action.name:
                pairs = () if event is None else zip(event.names, step.arguments, strict=True)
                names = {name: argument for name, argument in pairs if name is not None}
                reach = PathCondition(strict=True)
                frame = Frame(evaluate, self.space, reach, before, names, step.after, step.result)
                yield returns if prop.reads_result else True, frame

    # --- steps ---

    def steps(self, state: Sequence[Sym]) -> Iterator[Transition]:
        """Yield the symbolic steps of all actions from the state, one per choice of arguments.

        A runtime error while choosing the arguments also yields a step, which is never enabled.
        """
        for action in self.model.actions:
            yield from self.steps_of(action, state)

    def steps_of(self, action: Action, state: Sequence[Sym]) -> Iterator[Transition]:
        """Yield the symbolic steps of one action from the state, one per choice of arguments."""
        frame = self.frame(state)
        if action.at_most is not None:
            assert action.counter is not None
            frame.reach.settle(state[action.counter] < action.at_most)  # type: ignore[operator]
            if frame.reach.path[0] is False:
                return
        yield from self._choose(action, 0, frame)

    def _choose(self, action: Action, depth: int, frame: Frame) -> Iterator[Transition]:
        """Yield the steps for all choices of the arguments from the index `depth` on."""
        if depth == len(action.binders):
            step = self._step(action, frame)
            if step is not None:
                yield step
            return
        binder = action.binders[depth]
        domain = (alternatives if self.binds else _header_alternatives)(binder, frame)
        options = [alternative for alternative in domain if alternative.condition is not False]
        if not options and frame.reach.failed:
            yield _failing(action, frame, depth)
        for option in options:
            inner = frame.branch()
            inner.names[binder.name] = option.value
            if self.binds:
                inner.reach.bound = [*frame.reach.bound, *option.variables]
            inner.reach.settle(option.condition)
            fits = accepted(binder, inner)
            if fits is False:
                if len(inner.reach.failed) > 0:
                    yield _failing(action, inner, depth + 1)
                continue
            inner.reach.settle(fits)
            bind_lets(binder, inner)
            yield from self._choose(action, depth + 1, inner)

    def _step(self, action: Action, frame: Frame) -> Transition | None:
        """The step whose arguments are in the frame; None if no guard can hold or fail."""
        reach = frame.reach
        # The body binds names of its own; arguments are kept apart from them.
        arguments = tuple(frame.names[binder.name] for binder in action.binders)
        for statement in action.guards:
            match statement:
                case Guard(condition):
                    holds = frame.truth(condition)
                    if holds is False:
                        if not reach.failed:
                            return None
                        return Transition(
                            action,
                            arguments,
                            enabled=False,
                            errors=dict(reach.failed),
                            after=frame.state,
                        )
                    reach.settle(holds)
                case Bind(name, value):
                    frame.names[name] = frame.value(value)
                case _:
                    raise ValueError("a guard stands before every update")
        enabled = reach.here()
        # `execute` only collects the writes in `written`, and `state_after` applies them. Both add
        # their runtime errors to `reach.failed`.
        written = Written(len(reach.path))
        execute(action.updates, frame, written)
        after = state_after(self.model, frame, written)
        if action.counter is not None:
            after[action.counter] = plus(after[action.counter], 1)
        failed = dict(reach.failed)
        variables = tuple(reach.bound)
        return Transition(action, arguments, enabled, failed, after, written.returned, variables)


def in_order(lines: Sequence[Term], frame: Frame) -> list[Expr]:
    """Build the formula of each line, which is evaluated only if those before it are true."""
    values = []
    with frame.reach.going_on():
        for line in lines:
            values.append(frame.truth(line))
            frame.reach.settle(values[-1])
    return values


def equals(one: Sequence[Sym], other: Sequence[Sym]) -> Expr:
    """Build the formula that two symbolic states, or lists of arguments, are equal."""
    return every(same(a, b) for a, b in zip(one, other, strict=True))


def runtime_error(failed: Mapping[FailureKind, Expr]) -> Expr:
    """The condition that an evaluation with these failures ends in a runtime error.

    `INFERRED_BOUND` is none: the exceeded bound exists only in a finite instance of a proof.
    """
    return some(condition for kind, condition in failed.items() if kind != INFERRED_BOUND)


def _without_capacities(part: Any) -> Any:
    """A type, or a part of one, in which sets and bags have no capacity."""
    if isinstance(part, Set | Bag):
        return type(part)(_without_capacities(part.element))
    return part if isinstance(part, Int | Range) else rebuilt(part, _without_capacities)


def is_open(model: Model) -> bool:
    """Return true if the model has a type of unbounded or open size."""
    types = (
        t
        for variable in model.variables
        for t in (variable.type, variable.owner.key)
        if t is not None
    )
    if any(dependence(type_) or not is_finite(type_) for type_ in types):
        return True
    # A loop or a count can range over an open type of which no variable has a value.
    return has_open_size((model.actions, model.properties, model.init))


def _failing(action: Action, frame: Frame, depth: int) -> Transition:
    """Return a disabled step that carries the errors met while choosing its arguments."""
    arguments = tuple(frame.names[binder.name] for binder in action.binders[:depth])
    return Transition(
        action, arguments, enabled=False, errors=dict(frame.reach.failed), after=frame.state
    )


def _header_alternatives(binder: Binder, frame: Frame) -> list[Alternative]:
    """List a parameter's alternatives, with one for all subsets of a set or for many skeletons."""
    if not isinstance(binder.domain, Subsets):
        options = alternatives(binder, frame)
        most = 1 if _is_record_with_open_set(binder.type) else MOST_SKELETONS
        if not frame.space.is_open or sum(bool(option.variables) for option in options) <= most:
            return options
        value = of_any_variant(binder.type, binder.name)
        is_allowed = both(typed(binder.type, value), _in_domain(binder.domain, value, frame))
        return [Alternative(value, is_allowed)]
    whole = frame.value(binder.domain.of)
    assert isinstance(whole, Members) and isinstance(binder.type, Set)
    label = fresh_name(binder.name)
    element = whole.element
    chosen = unknown(Set(element), label)
    assert isinstance(chosen, Members)
    if is_small(element):
        bits = (implied(bit, whole.table.get(v, False)) for v, bit in chosen.table.items())
        return [Alternative(chosen, every(bits))]
    inside = for_every(
        element, "x", lambda x: implied(chosen.has(x.value), both(x.typed, whole.has(x.value)))
    )
    return [Alternative(chosen, inside)]


def _is_record_with_open_set(type_: Type) -> bool:
    """Each skeleton of such a record would repeat the quantifiers about its set."""
    if not isinstance(type_, Union) or len(type_.variants) > 1:
        return False
    fields = type_.variants[0].fields
    return any(isinstance(field.type, Set) and not is_small(field.type.element) for field in fields)


def _begins(variable: Variable, first: Initial, value: Sym, frame: Frame) -> Expr:
    """Build the formula that a value is the declared initial one, or among the declared choices."""
    if first.value is not None:
        return same(value, frame.value(first.value))
    assert first.choice is not None, f"{variable.full_name} has no initial value"
    return _in_domain(first.choice, value, frame)


def _in_domain(domain: Domain, value: Sym, frame: Frame) -> Expr:
    """Build the formula that a value belongs to the domain."""
    match domain:
        case Values(Universe(of)):
            return typed(of, value)
        case Values(term):
            return contains(frame.value(term), value)
        case Interval(low, high):
            first: Any = frame.value(low)
            last: Any = frame.value(high)
            return both(first <= value, value <= last)
        case Subsets(whole):
            members = frame.value(whole)
            assert isinstance(members, Members) and isinstance(value, Members)
            return is_subset(value, members)
        case _:
            assert_never(domain)


def _symbol(variable: Variable) -> str:
    """Name a variable, so that a module's `db.item` differs from the item of the option `db`."""
    return f"{variable.owner.name}.{variable.name.replace('.', '/')}"
