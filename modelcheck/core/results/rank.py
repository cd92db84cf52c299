"""The result of a liveness proof by rank that fails. The proof rule is in `core/model/rank.py`."""

from __future__ import annotations

from modelcheck.core.model.model import Action
from modelcheck.core.model.rank import Ranking, RankObligation
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import Binding, Value
from modelcheck.support.lazy_attrs import frozen


@frozen
class FailedCondition:
    """A condition of a ranking-function proof that fails in a trace's last state or step.

    ranking  the ranking function in the finite instance
    binding  the name, type and value of each `forall` variable of the liveness property's line
    about    the expression that is to blame; None for the ranking function as a whole
    ranks    the values of its components in that state, or before and after that step; None for an
             undefined component
    helper   for "disabled": the fair action that lowered the rank before the step, and its
             arguments
    """

    condition: RankObligation
    ranking: Ranking
    binding: Binding
    about: Term | None
    ranks: tuple[tuple[Value | None, ...], ...]
    helper: tuple[Action, tuple[Value, ...]] | None = None
