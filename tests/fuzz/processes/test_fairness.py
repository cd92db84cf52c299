"""`fair process` gives the verdicts that its definition gives on the interpreter's state graph."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from random import Random

import pytest

from modelcheck import Verdict
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.samples import Sample
from tests.searching import plain_search
from tests.seeds import NewSeeds

from .generator import generate
from .interpreter import Interpreter
from .program import text
from .test_processes import TooLarge, explored

MOST_STATES = 300
"""The search for components takes quadratic time, so a larger program is skipped."""

Graph = Mapping[int, Collection[tuple[int, int]]]
"""For each state, its steps that are no faults: the thread, and the state after the step."""


def components(graph: Graph, states: frozenset[int]) -> Iterator[frozenset[int]]:
    """Yield the strongly connected components of a part of the graph, also those of one state."""
    reach = {}
    for start in states:
        reach[start] = found = {start}
        queue = [start]
        for state in queue:
            new = {after for _, after in graph[state] if after in states} - found
            found |= new
            queue += new
    yield from {frozenset(b for b in reach[a] if a in reach[b]) for a in states}


def can_stay(graph: Graph, states: frozenset[int], fairness: list[str]) -> bool:
    """Return true if a run can stay in these states forever, and be fair to each thread."""
    for component in components(graph, states):
        taken = {thread for s in component for thread, after in graph[s] if after in component}
        unfair: set[int] = set()
        for thread in set(range(len(fairness))) - taken:
            enabled = {s for s in component if any(each == thread for each, _ in graph[s])}
            if fairness[thread] == "strongly fair" or (fairness[thread] and enabled == component):
                unfair |= enabled
        if not unfair or can_stay(graph, component - unfair, fairness):
            return True
    return False


def agree(seed: int) -> Counter[str]:
    """Compare the liveness of one program; return how many properties fail and hold."""
    program = generate(seed)
    try:
        numbers = {state: number for number, state in enumerate(explored(program))}
    except TooLarge:
        return Counter()
    # Each fault has a budget, so no cycle contains one.
    steps = {
        state: [each for each in Interpreter(program).steps(state) if each[1].spent == state.spent]
        for state in numbers
    }
    if len(numbers) > MOST_STATES:
        return Counter()
    graph = {numbers[s]: [(thread, numbers[after]) for thread, after in steps[s]] for s in steps}

    random = Random(seed)
    words = ("", "fair", "fair", "strongly fair")
    drawn = {each.name: random.choice(words) for each in program.processes}
    fairness = [drawn[each.process.name] for each in next(iter(numbers)).threads]
    written = re.sub(
        r"^process (\w+)", lambda m: f"{drawn[m[1]]} {m[0]}".strip(), text(program), flags=re.M
    )
    written += "stops when true\n"
    expected, seen = {}, Counter[str]()
    places = {(t.process.name, a) for s in numbers for t in s.threads for a in t.next_actions()}
    for process, action in random.sample(sorted(places), min(3, len(places))):
        name = f"Leaves{len(expected)}"
        each, who = ("", "main") if process == "main" else ("forall w in Worker: ", "w")
        written += f"liveness {name}\n  {each}always eventually not {who} at {action}\n"
        # The workers are alike, so the first one stands for both.
        staying = frozenset(n for state, n in numbers.items() if state.of(process)[0].at(action))
        expected[name] = fails = can_stay(graph, staying, fairness)
        seen["fails" if fails else "holds"] += 1
    check = loader.load_source(Source("random.model", written))["only"]
    outcome = plain_search(check, engine="reference" if seed % 4 else "native", keep_going=True)
    found = {name: outcome[name].verdict is not Verdict.HOLDS for name in expected}
    assert found == expected, f"seed {seed}\n{written}"
    return seen


@pytest.mark.nightly
@pytest.mark.parametrize(
    "seeds", [range(8), pytest.param(range(8, 150), marks=pytest.mark.release)], ids=str
)
def test_fair_random_processes_are_live_exactly_if_the_interpreter_is(
    seeds: range, sample: Sample
) -> None:
    seen = sum(map(agree, sample(seeds, 50)), Counter[str]())
    assert seen["fails"] and seen["holds"], seen


def test_new_fair_random_processes_agree_with_the_interpreter(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        agree(seed)
