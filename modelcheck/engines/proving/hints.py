"""Keeps in the user's cache which strategy has proved each hard query of a proof.

The next run tries that strategy first, and so skips the attempts that failed. A hint is not
trusted: it only chooses among the usual strategies, and the solver proves the query again. So hints
are kept by the names of the action and the lemma, and survive edits. A wrong one costs an attempt.
"""

from __future__ import annotations

import json
from collections import Counter

from modelcheck.core.model.proof import Proof
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.strategies import Strategy
from modelcheck.support.cache import is_code_current, read_entry, write_entry


class StrategyHints:
    """The hints for one proof and seed. Those that are recorded take effect in the next run."""

    def __init__(self, proof: Proof, seed: int) -> None:
        # A strategy that only `--query-seconds` allows must not help a run without that option.
        self._strategies = SolverEffort.ALL.strategies
        self._key = "hints", repr((proof.model.name, proof.name, seed, self._strategies))
        entry = read_entry(self._key) if is_code_current() else None
        self._read: dict[str, int] = json.loads(entry or "{}")
        self._recorded = dict(self._read)
        self._wins = Counter[int]()

    def preferred(self) -> list[Strategy]:
        """List the strategies that have proved a query in this run, the most successful first.

        The hard queries of one design are alike, and those of two designs differ a lot.
        """
        return [self._strategies[index] for index, _ in self._wins.most_common()]

    def strategy_for(self, query: Query) -> Strategy | None:
        """Return the strategy to try first, if there is one. Any thread may call this."""
        index = self._read.get(_label(query))
        return None if index is None else self._strategies[index]

    def record(self, query: Query, answer: Answer) -> None:
        """Note the strategy that has proved the query, or forget a hint that has not."""
        if answer.strategy is not None and answer.strategy in self._strategies:
            index = self._recorded[_label(query)] = self._strategies.index(answer.strategy)
            self._wins[index] += 1
        elif answer.status != "unsat":
            self._recorded.pop(_label(query), None)

    def save(self) -> None:
        """Write the hints to the cache, if they have changed."""
        if self._recorded != self._read and is_code_current():
            write_entry(self._key, json.dumps(self._recorded).encode())


def _label(query: Query) -> str:
    return f"{query.about}: {query.name} {query.conjunct}"
