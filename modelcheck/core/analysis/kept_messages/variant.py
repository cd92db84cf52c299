"""Builds the variant that never removes messages, and finds the properties that carry over.

The docstring of this package has the conditions 1 to 3, and the argument.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from attrs import Factory, evolve

from modelcheck.core.analysis.dependencies import Update, positions_read
from modelcheck.core.analysis.monotonicity import Direction, Monotonicity, Names
from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.model.model import Action, Invariant, Model, Property, StepProperty
from modelcheck.core.model.statements import (
    Assign,
    Bind,
    Change,
    Choice,
    Effect,
    Guard,
    Invoke,
    Repeat,
    Statement,
)
from modelcheck.core.model.terms import (
    And,
    Binder,
    Call,
    Exists,
    Forall,
    Implies,
    Let,
    Not,
    Or,
    Term,
    Truth,
)
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.visit import walk
from modelcheck.support.lazy_attrs import define


def kept_sets(model: Model) -> frozenset[int]:
    """Return the positions of the sets of messages that meet the condition together.

    Cost: a few traversals of the actions for each set from which messages are removed.
    """
    kept: frozenset[int] = frozenset()
    for position in _sets_of_messages(model):
        if meets_condition(model, kept | {position}):
            kept |= {position}
    return kept


def meets_condition(model: Model, kept: frozenset[int]) -> bool:
    """Return true if no step can notice that these sets have more messages than they should."""
    remover = _Remover(kept)
    condition = _Condition(Monotonicity(kept))
    actions = (remover.action(action) for action in possible_actions(model))
    return not (positions_read(model.constraint) & kept) and all(map(condition.allows, actions))


def carried_over(model: Model, kept: frozenset[int]) -> list[str]:
    """Return the names of the properties that hold in the model if they hold in its variant."""
    monotonicity = Monotonicity(kept)

    def carries_over(prop: Property) -> bool:
        if isinstance(prop, Invariant):
            only_falls = monotonicity.of(prop.parts, {}) in Direction.DOWN
            return only_falls and not _may_hide_an_error(prop, kept)
        return isinstance(prop, StepProperty) and not (positions_read(prop) & kept)

    return [prop.name for prop in model.properties if carries_over(prop)] if kept else []


def keeping_messages(model: Model, kept: frozenset[int], names: Collection[str]) -> Model:
    """Return the variant that never removes from these sets, with only the named properties."""
    properties = tuple(prop for prop in model.properties if prop.name in names)
    step_properties = [prop for prop in properties if isinstance(prop, StepProperty)]
    remover = _Remover(kept)

    def changed(action: Action) -> Action:
        is_watched = any(prop.events_of(action.name) for prop in step_properties)
        if only_loses(action, kept) and not is_watched:
            return evolve(action, binders=(), body=(Guard(Truth(False)),), process=None)
        return remover.action(action)

    # The history of calls disables no step, and only the properties that were left out read it.
    actions = tuple(map(changed, model.actions))
    return evolve(model, actions=actions, properties=properties, history=None)


def removals(model: Model, kept: Collection[int]) -> Iterator[tuple[Action, Change]]:
    """Yield each `-=` on these sets that the model may execute, with its action."""
    for action in possible_actions(model):
        for update in _updates(action.body):
            if isinstance(update, Change) and is_removal(update, kept):
                yield action, update


def only_loses(action: Action, kept: Collection[int]) -> bool:
    """Return true for a fault that removes messages from these sets, and does nothing else."""
    updates = _updates(action.body)
    return action.fault and bool(updates) and all(is_removal(update, kept) for update in updates)


def unseen_limits(model: Model, kept: frozenset[int]) -> tuple[str, ...]:
    """Return the `limit` guards that may block a step of the model, yet none of the variant."""
    monotonicity = Monotonicity(kept)
    found = []
    for action in possible_actions(model):
        _, names = monotonicity.of_choices(action.binders, {})
        for guard in action.guards:
            if isinstance(guard, Bind):
                names = {**names, guard.name: monotonicity.of(guard.value, names)}
            elif isinstance(guard, Guard) and guard.limit:
                is_same = monotonicity.of(guard.condition, names) is Direction.SAME
                if only_loses(action, kept) or not is_same:
                    found.append(guard.limit)
    return tuple(dict.fromkeys(found))


def is_deleted(statement: Statement, kept: Collection[int]) -> bool:
    """Return true for a removal, and for an `if`, `for` or call that has no other update."""
    if isinstance(statement, Guard | Bind):
        return False
    return all(is_removal(update, kept) for update in _updates([statement]))


def is_removal(statement: Statement, kept: Collection[int]) -> bool:
    """Return true for a `-=` on one of these sets."""
    match statement:
        case Change(place, "-="):
            return place.variable.position in kept
        case _:
            return False


def possible_actions(model: Model) -> list[Action]:
    """Return the actions and faults of a model, except the faults with a budget of 0."""
    return [action for action in model.actions if action.at_most != 0]


def _may_hide_an_error(invariant: Invariant, kept: frozenset[int]) -> bool:
    """Return true if an invariant may be true in one state, but undefined with fewer messages.

    In `not (m in net.msgs or log[i] > 0) or done`, the message hides a wrong index. More messages
    must only make the invariant false.
    """

    def is_independent(part: object) -> bool:
        return not (positions_read(part) & kept)

    def is_harmless(part: object) -> bool:
        return is_independent(part) or not errors_of(part)

    def is_harmless_binder(binder: Binder) -> bool:
        parts = (binder.domain, binder.where)
        return is_independent(binder.lets) and all(map(is_harmless, parts))

    # Each entry is an expression with its value in the state that has more messages. The cases are
    # those in which that state evaluates all that the other one does, with equal local names.
    waiting: list[tuple[Term, bool]] = [(line, True) for line in invariant.parts]
    seen: set[tuple[int, bool]] = set()
    while waiting:
        term, value = waiting.pop()
        if (id(term), value) in seen or is_harmless(term):
            continue
        seen.add((id(term), value))
        match term, value:
            case Not(operand), _:
                waiting.append((operand, not value))
            case (And(operands), True) | (Or(operands), False):
                waiting += ((operand, value) for operand in operands)
            case Implies(condition, body), True if is_harmless(condition):
                waiting.append((body, value))
            case (Forall(binders, body), True) | (Exists(binders, body), False) if all(
                map(is_harmless_binder, binders)
            ):
                waiting.append((body, value))
            case Let(_, bound, body), _ if is_independent(bound):
                waiting.append((body, value))
            case Call(function, arguments), _ if is_independent(arguments):
                waiting.append((function.body, value))
            case _:
                return True
    return False


def _sets_of_messages(model: Model) -> list[int]:
    """Return the sets with removals that are in a channel, or from which the remover chooses."""
    sets = [
        variable.position
        for variable in model.variables
        if _has_sets(variable.type) and not variable.ghost
    ]
    found = set()
    for action, removal in removals(model, sets):
        variable = removal.place.variable
        if variable.owner.kind == "channel" or variable.position in positions_read(action.binders):
            found.add(variable.position)
    return sorted(found)


def _has_sets(type_: Type) -> bool:
    """A bag or a sequence would grow with each retry, and a sequence has positions."""
    return _has_sets(type_.value) if isinstance(type_, Map) else isinstance(type_, Set)


def _updates(block: Sequence[Statement]) -> list[Update]:
    return [node for node in walk(tuple(block), terms=False) if isinstance(node, Update)]


@define(eq=False)
class _Remover:
    """Deletes the removals from some sets, and each `if`, `for` or call that has no update left."""

    kept: frozenset[int]
    _effects: dict[int, Effect] = Factory(dict)

    def action(self, action: Action) -> Action:
        """Return what is left of an action."""
        return evolve(action, body=self._block(action.body))

    def _block(self, block: Sequence[Statement]) -> tuple[Statement, ...]:
        left = map(self._statement, block)
        return tuple(statement for statement in left if not is_deleted(statement, self.kept))

    def _statement(self, statement: Statement) -> Statement:
        match statement:
            case Choice(_, then, otherwise):
                return evolve(statement, then=self._block(then), otherwise=self._block(otherwise))
            case Repeat(_, body):
                return evolve(statement, body=self._block(body))
            case Invoke(effect):
                if id(effect) not in self._effects:
                    self._effects[id(effect)] = evolve(effect, body=self._block(effect.body))
                return evolve(statement, effect=self._effects[id(effect)])
            case _:
                return statement


@define(eq=False)
class _Condition:
    """Checks the three parts of the condition on actions from which the removals are deleted."""

    monotonicity: Monotonicity
    _effects: dict[tuple[int, tuple[Direction, ...]], bool] = Factory(dict)

    def allows(self, action: Action) -> bool:
        """Return true if an action meets the condition."""
        choices, names = self.monotonicity.of_choices(action.binders, {})
        return choices in Direction.UP and self._block(action.body, names)

    def _block(self, block: Sequence[Statement], names: Names) -> bool:
        for statement in block:
            if isinstance(statement, Bind):
                names = {**names, statement.name: self.monotonicity.of(statement.value, names)}
            elif not self._statement(statement, names):
                return False
        return True

    def _statement(self, statement: Statement, names: Names) -> bool:
        of = self.monotonicity.of
        match statement:
            case Guard(condition):
                return of(condition, names) in Direction.UP
            case Choice(condition, then, otherwise):
                is_same = of(condition, names) is Direction.SAME
                return is_same and self._block(then, names) and self._block(otherwise, names)
            case Repeat(binders, body):
                choices, inner = self.monotonicity.of_choices(binders, names)
                return choices is Direction.SAME and self._block(body, inner)
            case Invoke(effect, arguments):
                return self._effect(effect, tuple(of(argument, names) for argument in arguments))
            case Assign(place, value) | Change(place, "+=", value) if (
                place.variable.position in self.monotonicity.growing
            ):
                return of(place, names) is Direction.SAME and of(value, names) in Direction.UP
            case _:
                return of(statement, names) is Direction.SAME

    def _effect(self, effect: Effect, arguments: tuple[Direction, ...]) -> bool:
        key = (id(effect), arguments)
        if key not in self._effects:
            names = dict(zip((name for name, _ in effect.parameters), arguments, strict=True))
            self._effects[key] = self._block(effect.body, names)
        return self._effects[key]
