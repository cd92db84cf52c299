"""Both engines agree with the independent interpreter on random processes.

The interpreter keeps every local, so it has more states. They are compared by what can be observed:
the variables, the faults that have happened, and the next actions of each process. The distance of
each such observation from the initial state must be the same, and so must the length of the
shortest violation of each invariant.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Any

import pytest

from modelcheck.core.model.model import ERROR_KINDS, Model
from modelcheck.core.model.plain import Record
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.frontends.api.readable import state_as_dict
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source
from tests.differential.solver.agreement import walked
from tests.markers import nightly_after
from tests.outcomes import NEVER, compare
from tests.searching import plain_search
from tests.seeds import NewSeeds

from .generator import generate
from .interpreter import Interpreter, State, evaluate
from .program import Program, text

MOST_STATES = 1500
"""A program for which the interpreter finds more states is skipped."""


class TooLarge(Exception):
    """Raised when a program has more than `MOST_STATES` states."""


def distances[S: Hashable](
    initial: Iterable[S], successors: Callable[[S], Iterator[S]]
) -> dict[S, int]:
    """Search breadth first; return the distance of each state, in the order of discovery."""
    found = dict.fromkeys(initial, 0)
    queue = list(found)
    for state in queue:
        for after in successors(state):
            if after not in found:
                found[after] = found[state] + 1
                queue.append(after)
        if len(found) > MOST_STATES:
            raise TooLarge
    return found


def nearest[S: Hashable](
    found: dict[S, int], observe: Callable[[S], Hashable]
) -> dict[Hashable, int]:
    """Return the least distance of each observation."""
    return {observe(state): distance for state, distance in reversed(found.items())}


def observed(state: State) -> Hashable:
    """Return what can be observed of a state of the interpreter."""
    positions = frozenset((thread.me, thread.next_actions()) for thread in state.threads)
    return state.a, state.b, state.seen, state.owner, state.spent, positions


def observed_in_model(model: Model, state: Any) -> Hashable:
    """Return the same for a state of the model, from the values that the API shows."""
    values: dict[str, Any] = state_as_dict(model, state)
    spent = {name.removeprefix("faults.") for name in values if "faults." in name and values[name]}
    positions = set()
    for name, value in values.items():
        if name.endswith((".worker", ".process")):
            test = value.name if isinstance(value, Record) else value
            me = None if name == "main.process" else name.partition(".")[0]
            positions.add((me, tuple(re.findall(r"\w+\b(?!\.)", test)[1:])))
    a, b, seen, owner = (values[f"store.{name}"] for name in ("a", "b", "seen", "owner"))
    return a, b, frozenset(seen), owner, frozenset(spent), frozenset(positions)


def shortest_violations(program: Program, found: dict[State, int]) -> dict[str, int | None]:
    """Return the length of the shortest violation of each invariant; None if it holds."""
    return {
        name: next((d for state, d in found.items() if not evaluate(claim, state, {})), None)
        for name, claim in program.invariants.items()
    }


def explored(program: Program) -> dict[State, int]:
    """Return the distance of each state of the interpreter. Raises TooLarge."""
    interpreter = Interpreter(program)
    return distances([interpreter.initial()], interpreter.successors)


def agree(seed: int) -> Counter[str]:
    """Compare one program; return the words in it and the kinds of its results."""
    program = generate(seed)
    source = Source("random.model", text(program))
    try:
        expected = explored(program)
    except TooLarge:
        return Counter()
    context = f"seed {seed}\n{source.text}"
    check = loader.load_source(source)["only"]
    semantics = Semantics(check.model)
    found = distances(
        (state for state, _ in semantics.initial_states()),
        lambda state: (
            each.after for each in semantics.successors(state) if each.after is not None
        ),
    )
    ours = nearest(found, lambda state: observed_in_model(check.model, state))
    assert ours == nearest(expected, observed), context
    assert len(found) <= len(expected), context

    violations = shortest_violations(program, expected)
    outcome = plain_search(check, engine="native", keep_going=True)
    assert outcome.stats.distinct == len(found), context
    assert {name: outcome[name].steps for name in violations} == violations, context
    assert not any(each.name in ERROR_KINDS and each.trace for each in outcome.results), context
    compare(check, ({}, Limits()), NEVER, threads=(1,))

    formatted = loader.format_source(source)
    assert loader.format_source(Source("random.model", formatted)) == formatted, context
    kinds = ["holds" if steps is None else "fails" for steps in violations.values()]
    if len(found) < len(expected):
        kinds.append("fewer states")
    return Counter({*re.findall(r"[a-z]+", source.text), *kinds, "compared"})


@pytest.mark.parametrize("seed", nightly_after(1, range(12)))
def test_a_random_process_agrees_with_the_interpreter(seed: int) -> None:
    agree(seed)


@pytest.mark.release
def test_many_random_processes_agree_and_use_every_construct() -> None:
    seen = sum(map(agree, range(100, 160)), Counter[str]())
    assert seen["compared"] >= 45
    constructs = "loop while either elif else break continue lose without where some at fault"
    constructs += " for goto procedure return"
    for word in (*constructs.split(), "holds", "fails", "fewer states"):
        assert seen[word] >= 3, word


def test_new_random_processes_agree_with_the_interpreter(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        agree(seed)


def proved_claims(seed: int) -> int:
    """Compare the solver's steps and proofs with searches; return how many claims are proved."""
    program = generate(seed)
    try:
        violations = shortest_violations(program, explored(program))
    except TooLarge:
        return 0
    goals = "".join(f"  {name} by k-induction 2\n" for name in violations)
    file = loader.load_source(
        Source("random.model", f"{text(program)}proof All\n  for any Worker\n{goals}")
    )
    walked(file["only"].model, 6).compare()
    if program.removes:
        return 0  # the proof is about the model with all its named rules
    results = decide(file, "All", ProofOptions(suggest=False))[0].goal_results
    proved = [
        name
        for name, each in zip(violations, results, strict=False)
        if each.verdict is ProofVerdict.PROVED
    ]
    assert all(violations[name] is None for name in proved), f"seed {seed}"
    return len(proved)


def test_the_solver_follows_a_condition_on_a_local_of_an_unreachable_action() -> None:
    """Seed 3 has such a condition, which the resolver replaces by a placeholder."""
    file = loader.load_source(Source("random.model", text(generate(3))))
    walked(file["only"].model, 6).compare()


@pytest.mark.parametrize("seeds", nightly_after(1, [range(2), range(2, 7)]), ids=str)
def test_no_claim_that_is_proved_about_a_random_process_is_false(seeds: range) -> None:
    assert sum(map(proved_claims, seeds)) >= 0.3 * len(seeds)
