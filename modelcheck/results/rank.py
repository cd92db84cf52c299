"""The result of a liveness proof by rank that fails. The proof rule is in `model/rank.py`."""

from __future__ import annotations

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Action
from modelcheck.model.rank import (
    Condition,
    Ranking,
)
from modelcheck.model.terms import Term
from modelcheck.model.values import Binding, Value


@frozen
class FailedCondition:
    """A condition that fails in the last state of a trace, or in its last step.

    ranking  as the finite instance has it
    about    the term that is to blame; None for the rank as a whole
    ranks    the values of its parts in that state, or before and after that step; None for a part
             that has no value
    helper   of "disabled": the fair action that helped before the step, and its arguments
    """

    condition: Condition
    ranking: Ranking
    binding: Binding
    about: Term | None
    ranks: tuple[tuple[Value | None, ...], ...]
    helper: tuple[Action, tuple[Value, ...]] | None = None
