"""A random protocol with modules has the same state graph and verdicts as its flat equivalent."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable

import pytest

from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.values import State
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.differential.solver.agreement import walked
from tests.outcomes import NEVER, compare
from tests.searching import plain_search
from tests.seeds import NewSeeds

from .flat import flat_name, flat_text
from .generator import generate
from .program import text

MOST_STATES = 150
"""Of a larger graph, only the steps from this many states are compared, and no verdicts."""


def graph(model: Model, names: list[str]) -> tuple[list[tuple[Hashable, Hashable, bool]], bool]:
    """Return each state's steps and whether a `limit` cuts it; also whether that is all states.

    names  the flat name of each variable
    """
    semantics = Semantics(model)

    def values(state: State) -> Hashable:
        return tuple(sorted(zip(names, state, strict=False))), sum(state[len(names) :])

    queue = [state for state, _ in semantics.initial_states()]
    seen, found = set(queue), []
    for state in queue:
        if len(found) == MOST_STATES:
            break
        steps = {}
        for each in semantics.successors(state):
            assert each.after is not None, each.failure
            steps[each.action.name.replace(".", "_"), each.arguments] = each.after
        ordered = sorted(steps.items())
        edges = tuple((label, values(after)) for label, after in ordered)
        found.append((values(state), edges, bool(semantics.limits_at(state))))
        for _, after in ordered:
            if after not in seen:
                seen.add(after)
                queue.append(after)
    return found, len(found) == len(queue)


def verdicts(check: Check, engine: str) -> tuple[int, dict[str, int | None]]:
    """Return the number of states, and the length of the shortest violation of each property."""
    outcome = plain_search(check, engine=engine, keep_going=True)
    return outcome.stats.distinct, {each.name: each.steps for each in outcome.results if each.trace}


def agree(seed: int, *, all_engines: bool = False) -> Counter[str]:
    """Compare one protocol; return the words in it and the kinds of its results."""
    program = generate(seed)
    written, flattened = text(program), flat_text(program)
    context = f"seed {seed}\n{written}\n{flattened}"
    check = loader.load_source(Source("modules.model", written))["only"]
    flat = loader.load_source(Source("flat.model", flattened))["only"]
    names = [
        flat_name(tuple(filter(None, each.module.split("."))), each.short_name[0])
        for each in check.model.variables
    ]
    ours, is_complete = graph(check.model, names)
    assert ours == graph(flat.model, [each.name for each in flat.model.variables])[0], context
    kinds = set(re.findall(r"on lose|lose all|[a-z]+", written))
    if any(is_cut for _, _, is_cut in ours):
        kinds.add("cut by a limit")
    _, first_steps, _ = ours[0]
    if is_complete and first_steps:  # a check in which no step is possible is rejected
        expected = verdicts(flat, "reference")
        assert verdicts(check, "reference") == expected, context
        kinds |= {"complete", *expected[1]}
        if all_engines:
            assert verdicts(check, "native") == expected, context
            compare(check, NEVER, threads=(1,))
            walked(check.model, 6).compare()
    return Counter(kinds)


@pytest.mark.parametrize("seed", range(4))
def test_a_random_protocol_agrees_with_its_flat_equivalent(seed: int) -> None:
    agree(seed, all_engines=True)


@pytest.mark.nightly
def test_many_random_protocols_agree_on_all_engines_and_use_every_construct() -> None:
    seen = sum((agree(seed, all_engines=seed % 4 == 0) for seed in range(100, 140)), Counter[str]())
    constructs = (
        "returns",
        "else",
        "fault",
        "on lose",
        "lose all",
        "cut by a limit",
        "used",
        "stop",
    )
    for kind in (*constructs, "complete", "Claim", "deadlock"):
        assert seen[kind] >= 3, kind


def test_new_random_protocols_agree_with_their_flat_equivalents(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        agree(seed)
