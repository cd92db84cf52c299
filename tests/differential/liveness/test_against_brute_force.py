"""Liveness on random graphs, against a search that shares nothing with it."""

from __future__ import annotations

import random
from collections import Counter

import pytest

from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.reference.liveness import check_liveness
from modelcheck.engines.reference.search import explore
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.limits import Limits
from tests.markers import nightly_after, release_after

from .brute_force import BruteForce
from .check_lasso import complaint
from .random_graph import model_of, random_formula, random_graph

FORMULAS = 100
BATCHES = (range(20), range(20, 60), range(100, 150), range(150, 200))


@pytest.mark.sample(1)
@pytest.mark.parametrize("batch", release_after(2, nightly_after(1, range(len(BATCHES)))))
def test_verdicts_traces_and_lengths_agree_with_brute_force(batch):
    shares: Counter[str] = Counter()
    for seed in BATCHES[batch]:
        shares.update(_compare(seed))
    # The comparison would be worth little if nearly all formulas held, or nearly none.
    total = sum(shares.values())
    assert shares["holds"] >= 0.2 * total, shares
    assert shares["blocks"] + shares["livelocks"] >= 0.2 * total, shares
    assert min(shares["blocks"], shares["livelocks"]) >= 0.05 * total, shares


def _compare(seed: int) -> Counter[str]:
    chance = random.Random(seed)
    graph = random_graph(chance)
    formulas = [random_formula(chance, graph.size) for _ in range(FORMULAS)]
    model = model_of(graph, formulas)
    run = explore(Semantics(model), Limits(), lambda _: False)
    expected = BruteForce(graph)
    assert len(run.graph.states) == len(expected.nodes)
    seen: Counter[str] = Counter()
    for formula, each in zip(formulas, model.properties, strict=True):
        found = check_liveness(run, each, None)
        verdict, steps = expected.verdict(formula)
        assert found.verdict.value == verdict, (seed, graph, formula)
        seen[verdict] += 1
        if verdict == "holds":
            continue
        assert complaint(model, each.obligations[0], found) is None, (seed, graph, formula)
        assert found.trace.loop == steps, (seed, graph, formula)
        if found.verdict is Verdict.BLOCKS:
            assert found.steps == steps
    return seen
