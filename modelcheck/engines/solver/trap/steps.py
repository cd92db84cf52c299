"""Encodes the steps of a model without its limits, and tells apart the reasons why one fails."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import starmap
from typing import Any

import z3
from attrs import evolve

from modelcheck.core.analysis.dependencies import Influence
from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.analysis.unread_ghosts import without_updates
from modelcheck.core.model.model import Action
from modelcheck.core.model.open_model import OpenModel, TypeBound, bounds_of
from modelcheck.core.model.statements import Guard, Statement
from modelcheck.core.model.terms import Arithmetic, Call, Number, Parameter, Term
from modelcheck.core.model.types import INT, Bag, Int, Range, Seq, Set
from modelcheck.engines.solver.formulas.algebra import (
    NUMBER,
    Expr,
    at_most,
    both,
    less,
    negated,
    some,
    term_of,
)
from modelcheck.engines.solver.formulas.names import fresh
from modelcheck.engines.solver.formulas.scalars import value_of
from modelcheck.engines.solver.formulas.system import System, Transition
from modelcheck.engines.solver.formulas.unknowns import typed
from modelcheck.engines.solver.trap.own_values import OwnValues, own_name


class Steps:
    """The symbolic steps from one state that can influence some variables, without faults.

    A step has the error `INFERRED_BOUND` instead of `range`, `capacity` or an undefined key if it
    exceeds a bound whose switch is true. So a query can ask about each bound by itself.

    cone      the positions of these variables, and of all that can influence them
    actions   those that write one, without their limits and their updates of other variables. That
              can only add steps, where such an update would have had an error. They read the own
              values of the open parameters (`own_values.py`)
    switches  for each bound that the steps so far are checked against, a Boolean constant
    """

    def __init__(self, opened: OpenModel, positions: Collection[int]) -> None:
        self.opened = opened
        actions = tuple(action for action in opened.model.actions if not action.fault)
        model = without_limits(evolve(opened.model, actions=actions))
        influence = Influence(model)
        self.cone = influence.cone(positions)
        self.written = {a.name: influence.written_by(a) & self.cone for a in model.actions}
        self.with_own_values = OwnValues()
        actions = without_updates(
            [action for action in model.actions if self.written[action.name]],
            set(range(len(model.variables))) - self.cone,
        )
        self.actions: Sequence[Action] = self.with_own_values(tuple(actions))
        # An error that is recorded although evaluation never reaches it would hide a real step.
        self.system = System(opened.model, strict=False)
        self.system.space.exemptions = self._is_exempt
        self.state = self.system.state("s")
        self.switches: dict[TypeBound, Any] = {}
        self._encoded: dict[str, list[Transition]] = {}

    def of(self, action: Action) -> list[Transition]:
        """Return the steps of one of the `actions`. Raises Unsupported."""
        if action.name not in self._encoded:
            self._encoded[action.name] = self.with_body(action, action.body)
        return self._encoded[action.name]

    def with_body(self, action: Action, body: Sequence[Statement]) -> list[Transition]:
        """Encode an action with other statements. Raises Unsupported."""
        return list(self.system.steps_of(evolve(action, body=tuple(body)), self.state))

    def assumptions(self) -> list[Expr]:
        """Return what holds of every state: its types, and the range of each parameter.

        The file's axioms are left out. One such as `MAX <= 3` says how far the model was checked,
        and would keep the limit in place.
        """
        variables = (self.opened.model.variables[position] for position in sorted(self.cone))
        return [
            *(typed(variable.whole_type, self.state[variable.position]) for variable in variables),
            *starmap(_in_order, self.opened.least.items()),
        ]

    def tightening(self, action: Action, name: str) -> Expr:
        """Build the formula that an action's limits allow a step, but not with a higher `name`."""
        limits = [s for s in action.guards if not isinstance(s, Guard) or s.limit]
        cases = self.with_body(action, limits)
        parameter = _parameter(name)
        return some(
            both(
                case.enabled,
                negated(z3.substitute(term_of(case.enabled), (parameter, parameter + 1))),
            )
            for case in cases
        )

    def _is_exempt(self, type_: Int | Range | Set | Bag | Seq, number: Expr | None) -> Expr:
        number = fresh(NUMBER, "size") if number is None else number
        cases = []
        for bound in bounds_of(type_):
            end = bound.value if isinstance(bound.value, int) else value_of(bound.value)
            is_beyond = less(number, end) if bound.side == "low" else less(end, number)
            if is_beyond is not False:
                switch = self.switches.setdefault(bound, z3.Bool(f"bound {len(self.switches)}"))
                cases.append(both(switch, is_beyond))
        return some(cases)


def grows(bound: TypeBound) -> bool:
    """Return true if a bound moves outwards without end when all parameters rise."""
    outwards = -1 if bound.side == "low" else 1
    return not isinstance(bound.value, int) and _direction(bound.value) == outwards


def _direction(term: Term) -> int | None:
    """Return 1 if a bound rises without end with its parameters, -1 if it falls, 0 for a constant.

    None if that is not plain to see.
    """
    match term:
        case Number():
            return 0
        case Parameter():
            return 1
        case Call(function, ()):
            return _direction(function.body)
        case Arithmetic("*", Number(factor), other) | Arithmetic("*", other, Number(factor)):
            return _direction(other) if factor > 0 else None
        case Arithmetic("*", left, right):
            return 1 if _direction(left) == _direction(right) == 1 else None
        case Arithmetic("+" | "-" as operator, left, right):
            first, second = _direction(left), _direction(right)
            if first is None or second is None:
                return None
            second = second if operator == "+" else -second
            return None if first * second < 0 else first or second
        case _:
            return None


def _in_order(name: str, least: int) -> Expr:
    own = _parameter(own_name(name))
    return both(at_most(least, own), at_most(own, _parameter(name)))


def _parameter(name: str) -> Any:
    return value_of(Parameter(name, type=INT))
