"""The schedulers that choose the steps of a run through a large graph.

A loop may need many steps of one kind and none of another, so each run draws its own weights. A
random walk seldom returns to a shape, so most runs use a round-robin rule, which becomes periodic.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from random import Random
from typing import TypeAlias

from modelcheck.core.model.model import Action
from modelcheck.core.model.types import Union
from modelcheck.core.results.graph import Edge

Choose: TypeAlias = Callable[[list[Edge]], Edge]

_FAIR_WEIGHTS = (1, 8, 64)
_OTHER_WEIGHTS = (0.01, 1, 8)
"""Steps that nothing forces tend to pile up messages, so they are rarer."""


def scheduler(number: int, actions: Sequence[Action], random: Random) -> Choose:
    """Return the function with which the run with this number chooses among edges."""
    of = _Schedulers(actions, random)
    ways = (of.round_robin, of.in_lockstep, of.round_robin, of.at_random)
    return ways[number % len(ways)]


class _Schedulers:
    def __init__(self, actions: Sequence[Action], random: Random) -> None:
        self._actions = actions
        self._random = random
        self._weights: dict[Hashable, float] = {}
        self._turn = 0
        self._last_turn: dict[Hashable, int] = {}
        self._burst: list[Edge] = []

    def at_random(self, edges: list[Edge]) -> Edge:
        """Choose at random."""
        return self._random.choices(edges, list(map(self._weight, edges)))[0]

    def round_robin(self, edges: list[Edge]) -> Edge:
        """Choose the most overdue kind of step of any process."""
        return self._most_overdue(edges, lambda edge: (self._kind(edge), edge.process))

    def in_lockstep(self, edges: list[Edge]) -> Edge:
        """Take all steps of one kind before another kind has its turn, as in a split vote."""
        kinds = {self._kind(edge) for edge in self._burst[:1]}
        taken = {edge.arguments for edge in self._burst}
        rest = [e for e in edges if self._kind(e) in kinds and e.arguments not in taken]
        if not rest:
            self._burst.clear()
        self._burst.append(rest[0] if rest else self._most_overdue(edges, self._kind))
        return self._burst[-1]

    def _most_overdue(self, edges: list[Edge], who: Callable[[Edge], Hashable]) -> Edge:
        self._turn += 1

        def overdue(edge: Edge) -> float:
            return (self._turn - self._last_turn.get(who(edge), 0)) * self._weight(edge)

        chosen = max(edges, key=overdue)
        self._last_turn[who(chosen)] = self._turn
        return chosen

    def _weight(self, edge: Edge) -> float:
        if (kind := self._kind(edge)) not in self._weights:
            is_fair = self._actions[edge.action].fairness is not None
            self._weights[kind] = self._random.choice(_FAIR_WEIGHTS if is_fair else _OTHER_WEIGHTS)
        return self._weights[kind]

    def _kind(self, edge: Edge) -> Hashable:
        """Return the action and the variants of its arguments, which tell messages apart."""
        pairs = zip(self._actions[edge.action].binders, edge.arguments, strict=True)
        return edge.action, *(
            value[0] for b, value in pairs if isinstance(b.type, Union) and isinstance(value, tuple)
        )
