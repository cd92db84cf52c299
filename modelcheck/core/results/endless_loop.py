"""A loop that a design can repeat for ever once its limits are removed."""

from __future__ import annotations

from attrs import field

from modelcheck.core.model.model import Model
from modelcheck.core.results.trace import Growth, LoopFairness
from modelcheck.support.lazy_attrs import frozen


@frozen
class EndlessLoop:
    """What is known about the loop of a trace whose last state is a shifted copy of an earlier one.

    model      the design without limits and with widened types, in which the trace is a run
    growth     what differs after each round. It is empty for an ordinary loop, or a run that only
               stutters, which lies beyond a limit
    limited    the names of the actions on the loop that have a `limit`
    fairness   why the round is fair
    is_proved  false if many rounds replay, but a growing collection is read in a way that the proof
               cannot follow; or if only one round is known, and `growth` then `is_rough`
    highest    where the domains and the keys of counters end in `model`; None if as in the check
    """

    model: Model = field(eq=False, repr=False)
    growth: tuple[Growth, ...]
    limited: tuple[str, ...]
    fairness: tuple[LoopFairness, ...] = field(repr=False)
    is_proved: bool = True
    highest: int | None = None
