"""Tests that messages which stay cannot hide a runtime error, as in `m in net.msgs or log[i] > 0`.

The docstring of this package has the conditions 4 to 7, and the argument. As there, t is a state of
the variant that covers the state s of the model.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import Factory

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.kept_messages.variant import (
    is_deleted,
    is_removal,
    only_loses,
    possible_actions,
)
from modelcheck.core.analysis.monotonicity import Direction, Monotonicity
from modelcheck.core.analysis.possible_errors import errors_of, has_own_errors, may_be_missing
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Model, Reachable
from modelcheck.core.model.statements import (
    Assign,
    Bind,
    Change,
    Choice,
    Effect,
    Invoke,
    Repeat,
    Statement,
)
from modelcheck.core.model.visit import children, walk
from modelcheck.support.lazy_attrs import define

_STRICT = (
    *(core.Not, core.In, core.Subset, core.Size, core.IsEmpty, core.Majority, core.Compare),
    *(core.Values, core.Binder),
)
"""These cannot fail themselves, and t evaluates each of their parts that s evaluates.

For the parameters of an action, and no other binder is visited, that follows from condition 1.
"""


def hides_no_error(model: Model, kept: frozenset[int]) -> bool:
    """Return true if the actions and goals of a model have a runtime error only if its variant has.

    The model must meet the conditions 1 to 3.
    """
    safety = _Safety(kept)
    goals = (core.And(prop.parts) for prop in model.properties if isinstance(prop, Reachable))
    return (
        model.history is None
        and all(map(safety.of_action, possible_actions(model)))
        and all(map(safety.of_expression, goals))
    )


def has_plain_updates(action: Action, kept: frozenset[int]) -> bool:
    """Return true if the writes of a step depend only on its arguments and the other variables."""
    return not (positions_read((_definitions(action), action.updates)) & kept)


def writes_to(action: Action, position: int) -> list[Assign | Change]:
    """Return the statements of an action and its effects that write to a variable, each once."""
    writes = (node for node in walk(action.body, terms=False) if isinstance(node, Assign | Change))
    return [write for write in writes if write.place.variable.position == position]


def _definitions(action: Action) -> tuple[object, ...]:
    """Return the values of the names that the patterns of parameters and the `let` lines bind."""
    lines = (node for node in walk(action.body, terms=False) if isinstance(node, Bind))
    return (*(binder.lets for binder in action.binders), *lines)


@define(eq=False)
class _Safety:
    """Code is *safe* if a runtime error in s implies one in t. Each method tests for that."""

    kept: frozenset[int]
    _called: dict[int, bool] = Factory(dict)

    def of_action(self, action: Action) -> bool:
        """Return true if the parameters, guards and updates of an action are safe."""
        if not all(self._of_writes(action, position) for position in self.kept):
            return False
        if only_loses(action, self.kept) or self._reads(_definitions(action)):
            return not errors_of(action)
        guards = tuple(part for guard in action.guards for part in children(guard))
        return self.of_expression((*action.binders, *guards)) and self._of_block(action.updates)

    def of_expression(self, part: object) -> bool:
        """Return true if an expression is safe, given that its local names are equal in s and t."""
        if not self._reads(part) or not errors_of(part):
            return True
        match part:
            case tuple(parts):
                return all(map(self.of_expression, parts))
            case core.And(operands):
                return self._of_operands(operands, Direction.UP)
            case core.Or(operands):
                return self._of_operands(operands, Direction.DOWN)
            case core.Implies(left, right):
                return self._of_operands((left, right), Direction.UP)
            case core.Let(_, value, body):
                return not self._reads(value) and self.of_expression(body)
            case core.Call(function, arguments):
                return not self._reads(arguments) and self._of_called(function)
            case core.Read(_, index):
                return not self._reads(index)
            case core.Lookup(whole, key):
                return not self._reads(key) and self.of_expression(whole)
            case _:
                return isinstance(part, _STRICT) and self.of_expression(tuple(children(part)))

    def _of_operands(self, operands: Sequence[core.Term], goes_on: Direction) -> bool:
        """An operand may fail only if t goes on to it whenever s does."""
        direction = Monotonicity(self.kept).of
        return all(
            self.of_expression(operand)
            and (not errors_of(operand) or direction(tuple(operands[:number]), {}) in goes_on)
            for number, operand in enumerate(operands)
        )

    def _of_called(self, called: core.Function | Effect) -> bool:
        if id(called) not in self._called:
            if isinstance(called, Effect):
                is_safe = self._of_block(called.body)
            else:  # its result may differ in s and t, so it must always fit the result type
                is_safe = not has_own_errors(called) and self.of_expression(called.body)
            self._called[id(called)] = is_safe
        return self._called[id(called)]

    def _of_block(self, block: Sequence[Statement]) -> bool:
        return all(map(self._of_statement, block))

    def _of_statement(self, statement: Statement) -> bool:
        if not errors_of(statement):
            return True
        if is_deleted(statement, self.kept):
            return False
        match statement:
            case Choice(condition, then, otherwise):
                return not self._reads(condition) and self._of_block((*then, *otherwise))
            case Repeat(binders, body):
                return not self._reads(binders) and self._of_block(body)
            case Invoke(effect, arguments):
                return not self._reads(arguments) and self._of_called(effect)
            case _:
                return not self._reads(statement)

    def _of_writes(self, action: Action, position: int) -> bool:
        """Test the errors of writing to a kept set that `errors_of` leaves out."""
        writes = writes_to(action, position)
        removals = [write for write in writes if is_removal(write, self.kept)]
        if any(may_be_missing(removal.place) for removal in removals):
            return False
        if not any(isinstance(write, Assign) for write in writes):
            return True
        # A statement in a loop or an effect may be executed twice, and conflict with itself.
        is_only_write = len(writes) == 1 and any(line is writes[0] for line in action.body)
        return is_only_write or (not removals and has_plain_updates(action, self.kept))

    def _reads(self, part: object) -> bool:
        return bool(positions_read(part) & self.kept)
