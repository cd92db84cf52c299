"""Builds `NEVER_STUCK`, the invariant of the variant that rules out a deadlock of the model.

The docstring of this package has the cases 8 to 11, and the argument. The invariant is evaluated in
a state t of the variant. Only its guards are narrowed to fewer messages than t has.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import takewhile

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.kept_messages.errors import (
    has_plain_updates,
    hides_no_error,
    writes_to,
)
from modelcheck.core.analysis.kept_messages.expressions import (
    FALSE,
    Narrowing,
    any_of,
    call_of,
    each_value,
    executes,
    keys_of,
    message_names,
    some_step,
    value_at,
)
from modelcheck.core.analysis.limits import held_back, is_ordinary
from modelcheck.core.analysis.monotonicity import Direction, Monotonicity
from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Invariant, Model
from modelcheck.core.model.statements import Assign, Change, Lose
from modelcheck.core.model.terms import And, Name, Not, Term, Truth, is_positive
from modelcheck.core.model.types import Range, Seq, Set
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import walk

NEVER_STUCK = "never stuck"  # no property can have this name


def never_stuck(model: Model, kept: frozenset[int]) -> Invariant:
    """Build the invariant for a model that meets the conditions 1 to 3.

    It is false if the variant may hide a runtime error, so if it holds, it rules those out too.
    """
    if not hides_no_error(model, kept):
        return Invariant(NEVER_STUCK, (FALSE,))
    return Invariant(NEVER_STUCK, (any_of(*_Cases(model, kept).in_order()),))


class _Cases:
    """The conditions on t, each of which shows that no state that t covers is a deadlock."""

    def __init__(self, model: Model, kept: frozenset[int]) -> None:
        self._model = model
        self._kept = kept
        self._plain = [
            action
            for action in model.actions
            if not action.fault and has_plain_updates(action, kept)
        ]
        self._without_messages = Narrowing(kept, lambda *_: FALSE)
        self._with_resent = Narrowing(kept, self._is_resent)

    def in_order(self) -> Iterator[Term]:
        """Yield the cases, the cheap ones first. The first that is true ends the evaluation."""
        held, stops = _reasons_to_rest(self._model, self._kept)
        if not errors_of(stops):
            held = [stops, *held]
        steps = [(action, self._changes_state(action)) for action in self._plain]
        # The empty sets are a lower bound on the messages of s too, and need no computation.
        for narrow in (self._without_messages, self._with_resent):
            is_first = narrow is self._without_messages
            for reason in held:
                if is_first or self._reads(reason):
                    yield self._is_true_between(reason, narrow)
            for action, changes_state in steps:
                if is_first or self._reads(action):
                    yield some_step(action, changes_state, narrow)
        # This comes last because it may have no value in a state that has a step.
        if errors_of(stops) and not self._reads(stops):
            yield stops

    def _is_true_between(self, condition: Term, narrow: Narrowing) -> Term:
        """Case 11: the condition is true of all messages between the narrowed ones and t's."""
        direction = Monotonicity(self._kept).of(condition, {})
        if direction in Direction.DOWN:
            return condition
        return narrow.copy(condition) if direction in Direction.UP else FALSE

    def _changes_state(self, action: Action) -> Term:
        """Cases 8 to 10: a step of a plain action is no stuttering step in s."""
        changes = executes(action.updates, partial(self._changes_value, action))
        sets = (self._model.variables[position] for position in sorted(self._kept))
        return any_of(changes, *(self._consumes(action, variable) for variable in sets))

    def _changes_value(self, action: Action, write: Assign | Change) -> Term:
        """Cases 8 and 9: this write changes its place in s, whatever else the step writes."""
        variable = write.place.variable
        keys = keys_of(write.place)
        if variable.ghost or variable.ghost_locals or keys is None:
            return FALSE
        old = value_at(variable, keys)
        # An assignment and an addition to a set always take effect: another write agrees with
        # them, is applied before them, or is a runtime error.
        if isinstance(write, Change) and write.operator == "+=" and isinstance(old.type, Set):
            return Not(core.Subset(write.value, old))
        if variable.position in self._kept:  # `old` is its value in t, and s may have less
            return FALSE
        if isinstance(write, Assign):
            return Not(core.Equal(old, write.value))
        # Other changes can cancel each other, or restore what `lose` has reset.
        writes = writes_to(action, variable.position)
        changes = [other for other in writes if isinstance(other, Change)]
        if _loses(action, variable) or any(other.operator != write.operator for other in changes):
            return FALSE
        match old.type:
            case Set():
                element = message_names(variable)[-1]
                return core.Exists((each_value(element, old),), core.In(element, write.value))
            case Range():
                return Truth(all(is_positive(change.value) for change in changes))
            case _:
                return Truth(isinstance(old.type, Seq))

    def _consumes(self, action: Action, variable: Variable) -> Term:
        """Case 10: the step removes a resent message from a kept set, and does not send it."""
        *keys, element = message = message_names(variable)
        removes = _writes(action, variable, "-=", message)
        if removes == FALSE:
            return FALSE
        sends = _writes(action, variable, "+=", message)
        binders = [each_value(key, core.Universe(key.type, type=Set(key.type))) for key in keys]
        binders.append(each_value(element, value_at(variable, keys)))
        is_consumed = And((removes, Not(sends), self._is_resent(variable, message)))
        return core.Exists(tuple(binders), is_consumed)

    def _is_resent(self, variable: Variable, message: Sequence[Name]) -> Term:
        """Build the condition that a step which needs no message sends this one."""
        senders = (
            some_step(action, _writes(action, variable, "+=", message), self._without_messages)
            for action in self._plain
        )
        return call_of(message, any_of(*senders), message)

    def _reads(self, part: object) -> bool:
        return bool(positions_read(part) & self._kept)


def _reasons_to_rest(model: Model, kept: frozenset[int]) -> tuple[list[Term], Term]:
    """Split `model.stops` into its conditions that a `limit` holds an action back, and the rest."""
    stops = model.stops or FALSE
    operands = stops.operands if isinstance(stops, core.Or) else (stops,)
    of_limits = [held_back(action) for action in model.actions]
    held = list(takewhile(of_limits.__contains__, operands))
    rest = any_of(*operands[len(held) :])
    # More messages may enable a step, and yet make it change less, so that the whole condition has
    # no direction. That the step changes another variable is enough, and may have one.
    for action, whole in zip(model.actions, of_limits, strict=True):
        if whole in held:
            others = held_back(action, lambda v: is_ordinary(v) and v.position not in kept)
            if others is not None and others not in held:
                held.append(others)
    return held, rest


def _writes(action: Action, variable: Variable, operator: str, message: Sequence[Name]) -> Term:
    """Build the exact condition that a step has a `+=` or `-=` of a message to a kept set."""
    *message_keys, element = message

    def has_message(write: Assign | Change) -> Term:
        is_wanted = isinstance(write, Change) and write.operator == operator
        if not is_wanted or write.place.variable.position != variable.position:
            return FALSE
        keys = keys_of(write.place)
        assert keys is not None, "a kept set is inside maps only"
        is_same_set = (core.Equal(*pair) for pair in zip(keys, message_keys, strict=True))
        return And((*is_same_set, core.In(element, write.value)))

    return executes(action.updates, has_message, message)


def _loses(action: Action, variable: Variable) -> bool:
    statements = walk(action.body, terms=False)
    return any(isinstance(node, Lose) and node.resets(variable) for node in statements)
