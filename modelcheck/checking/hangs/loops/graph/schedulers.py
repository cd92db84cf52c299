"""The schedulers that choose the steps of a run through a large graph.

A loop may need many steps of one kind and none of another, so each run draws its own weights. A
random walk seldom returns to a shape, so most runs use a round-robin rule, which becomes periodic.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from random import Random
from typing import NamedTuple, TypeAlias

from modelcheck.core.model.model import Action
from modelcheck.core.model.types import Union
from modelcheck.core.results.graph import Edge


class ScheduledEdge(NamedTuple):
    """An edge, with what the schedulers tell it from others by.

    kind  the action and the variants of its arguments, which tell messages apart
    turn  the kind, and the process that takes the step
    """

    edge: Edge
    is_fair: bool
    kind: Hashable
    turn: Hashable

    @classmethod
    def of(cls, edge: Edge, action: Action) -> ScheduledEdge:
        """Describe an edge of this action."""
        pairs = zip(action.binders, edge.arguments, strict=True)
        variants = (v[0] for b, v in pairs if isinstance(b.type, Union) and isinstance(v, tuple))
        kind = edge.action, *variants
        return cls(edge, action.fairness is not None, kind, (kind, edge.process))


Choose: TypeAlias = Callable[[list[ScheduledEdge]], ScheduledEdge]

_FAIR_WEIGHTS = (1, 8, 64)
_OTHER_WEIGHTS = (0.01, 1, 8)
"""Steps that nothing forces tend to pile up messages, so they are rarer."""


def scheduler(number: int, random: Random) -> Choose:
    """Return the function with which the run with this number chooses among edges."""
    of = _Schedulers(random)
    ways = (of.round_robin, of.in_lockstep, of.round_robin, of.at_random)
    return ways[number % len(ways)]


class _Schedulers:
    def __init__(self, random: Random) -> None:
        self._random = random
        self._weights: dict[Hashable, float] = {}
        self._turn = 0
        self._last_turn: dict[Hashable, int] = {}
        self._burst: list[ScheduledEdge] = []

    def at_random(self, choices: list[ScheduledEdge]) -> ScheduledEdge:
        """Choose at random."""
        return self._random.choices(choices, self._weights_of(choices))[0]

    def round_robin(self, choices: list[ScheduledEdge]) -> ScheduledEdge:
        """Choose the most overdue kind of step of any process."""
        return self._most_overdue(choices, [choice.turn for choice in choices])

    def in_lockstep(self, choices: list[ScheduledEdge]) -> ScheduledEdge:
        """Take all steps of one kind before another kind has its turn, as in a split vote."""
        kinds = {choice.kind for choice in self._burst[:1]}
        taken = {choice.edge.arguments for choice in self._burst}
        rest = (c for c in choices if c.kind in kinds and c.edge.arguments not in taken)
        if (chosen := next(rest, None)) is None:
            self._burst.clear()
            chosen = self._most_overdue(choices, [choice.kind for choice in choices])
        self._burst.append(chosen)
        return chosen

    def _most_overdue(self, choices: list[ScheduledEdge], whose: list[Hashable]) -> ScheduledEdge:
        self._turn += 1
        turn, last = self._turn, self._last_turn
        pairs = zip(whose, self._weights_of(choices), strict=True)
        overdue = [(turn - last.get(who, 0)) * weight for who, weight in pairs]
        chosen = overdue.index(max(overdue))
        last[whose[chosen]] = turn
        return choices[chosen]

    def _weights_of(self, choices: list[ScheduledEdge]) -> list[float]:
        return [self._weights.get(choice.kind) or self._drawn_weight(choice) for choice in choices]

    def _drawn_weight(self, choice: ScheduledEdge) -> float:
        weight = self._random.choice(_FAIR_WEIGHTS if choice.is_fair else _OTHER_WEIGHTS)
        self._weights[choice.kind] = weight
        return weight
