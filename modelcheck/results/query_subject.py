"""The subjects of solver queries: which states or steps a query is about.

Code decides by the class of a subject. Its `str` is only for reports and certificates.
"""

from __future__ import annotations

from typing import TypeAlias

from modelcheck.lazy_attrs import frozen
from modelcheck.model.rank import Condition
from modelcheck.model.variables import Variable


@frozen
class BaseCase:
    """The states that are reached from an initial state in exactly `steps` steps."""

    steps: int = 0

    def __str__(self) -> str:
        if not self.steps:
            return "initial states"
        return f"{self.steps} step{'s' if self.steps > 1 else ''} from the initial states"


@frozen
class BaseStep:
    """The steps that are taken after exactly `steps` steps from an initial state."""

    steps: int

    def __str__(self) -> str:
        return f"step {self.steps + 1} of a run"


@frozen
class InductiveStep:
    """The steps of one action, from the states that the induction hypothesis allows."""

    action: str

    def __str__(self) -> str:
        return self.action


@frozen
class Consequence:
    """The states that satisfy the invariants which earlier lines of the proof have proved."""

    def __str__(self) -> str:
        return "what was proved before"


@frozen
class InitialValue:
    """The constant that a variable starts with, for all values of the open parameters."""

    variable: Variable

    def __str__(self) -> str:
        return f"the initial value of {self.variable.full_name}"


@frozen
class RankCondition:
    """One condition of the proof rule for ranking functions."""

    condition: Condition

    def __str__(self) -> str:
        condition = self.condition
        action = condition.action
        fair = f"{condition.fair} at level {condition.level}"
        return {
            "undefined": "whether an expression is undefined",
            "negative": "whether the rank is negative",
            "uncovered": "whether the expression after `while` is false at first",
            "dropped": f"whether {action} gives up the goal",
            "raised": f"whether {action} raises the rank",
            "stuck": "whether no fair step lowers the rank",
            "disabled": f"whether {action} disables {fair}",
            "in vain": f"whether {fair} is taken in vain",
        }[condition.kind]


@frozen
class NonVacuity:
    """An instance in which the axioms hold and a step can be taken from an initial state."""

    def __str__(self) -> str:
        return "the axioms hold and a step can be taken"


Subject: TypeAlias = (
    BaseCase | BaseStep | InductiveStep | Consequence | InitialValue | RankCondition | NonVacuity
)
