"""`QueryFilter`: the part of a proof that `--only` names.

A query that it leaves out is never asked, and so stays pending. Nothing here can make a proof pass.
"""

from __future__ import annotations

from collections.abc import Collection

from modelcheck.core.model.proof import Proof, ProofStep
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.solver.query import Query
from modelcheck.support.lazy_attrs import frozen


@frozen
class QueryFilter:
    """The queries about these goals and lemmas under these actions. An empty set means all."""

    claims: frozenset[str]
    actions: frozenset[str]

    @staticmethod
    def of(proof: Proof, names: Collection[str]) -> QueryFilter:
        """Sort names into those of the proof's actions and the others."""
        actions = frozenset(action.name for action in proof.model.actions if action.name in names)
        return QueryFilter(frozenset(names) - actions, actions)

    @property
    def is_partial(self) -> bool:
        """True if any name was given."""
        return bool(self.claims or self.actions)

    def has_step(self, step: ProofStep) -> bool:
        """Return true if some query of a proof step may be selected."""
        return not self.claims or not self.claims.isdisjoint(_names(step))

    def has_query(self, step: ProofStep, query: Query) -> bool:
        """Return true if a query is selected. A ranking function needs all lemmas of its step."""
        is_ranked = any(ranking.name in self.claims for ranking in step.rankings)
        has_claim = not self.claims or query.name in self.claims or is_ranked
        action = query.about.action if isinstance(query.about, InductiveStep) else None
        return has_claim and (not self.actions or action in self.actions)


def selectable(proof: Proof) -> list[str]:
    """List the names that `--only` accepts for a proof."""
    claims = (name for step in proof.steps for name in _names(step))
    return list(dict.fromkeys([*claims, *(action.name for action in proof.model.actions)]))


def _names(step: ProofStep) -> tuple[str, ...]:
    return (*step.names, *(lemma.name for lemma in step.lemmas))
