"""The subjects of solver queries: which states or steps a query is about.

Code decides by the class of a subject. Its `str` is only for reports and certificates.
"""

from __future__ import annotations

from typing import TypeAlias

from modelcheck.core.model.rank import RankObligation
from modelcheck.core.model.variables import Variable
from modelcheck.support.lazy_attrs import frozen


@frozen
class BaseCase:
    """Query subject: the states reached from an initial state in exactly `steps` steps."""

    steps: int = 0

    def __str__(self) -> str:
        if not self.steps:
            return "initial states"
        return f"{self.steps} step{'s' if self.steps > 1 else ''} from the initial states"


@frozen
class BaseStep:
    """Query subject: the steps taken after exactly `steps` steps from an initial state."""

    steps: int

    def __str__(self) -> str:
        return f"step {self.steps + 1} of a run"


@frozen
class InductiveStep:
    """Query subject: the steps of one action from states that satisfy the induction hypothesis."""

    action: str

    def __str__(self) -> str:
        return self.action


@frozen
class Consequence:
    """Query subject: the states that satisfy the invariants proved earlier in the proof.

    of_lemmas  whether they also satisfy the other goals and lemmas of the same proof step
    """

    of_lemmas: bool = False

    def __str__(self) -> str:
        return "the other goals and lemmas" if self.of_lemmas else "the invariants proved earlier"


@frozen
class InitialValue:
    """Query subject: a variable's initial value, for all values of the open parameters."""

    variable: Variable

    def __str__(self) -> str:
        return f"the initial value of {self.variable.full_name}"


@frozen
class RankCondition:
    """Query subject: one condition of the proof rule for ranking functions."""

    condition: RankObligation

    def __str__(self) -> str:
        condition = self.condition
        action = condition.action
        fair = f"{condition.fair} at level {condition.level}"
        return {
            "undefined": "whether an expression is undefined",
            "negative": "whether the rank is negative",
            "uncovered": "whether the `while` condition is false when the goal becomes pending",
            "dropped": f"whether {action} loses track of the pending goal",
            "raised": f"whether {action} increases the rank",
            "stuck": "whether no fair step decreases the rank",
            "disabled": f"whether {action} disables {fair}",
            "in vain": f"whether {fair} is taken without decreasing the rank",
            "kept": f"whether {action} leaves the rank unchanged",
        }[condition.kind]


@frozen
class NonVacuity:
    """Query subject: an instance in which the axioms hold and an initial state has a step."""

    def __str__(self) -> str:
        return "the axioms hold and a step can be taken"


Subject: TypeAlias = (
    BaseCase | BaseStep | InductiveStep | Consequence | InitialValue | RankCondition | NonVacuity
)
