"""A search from a scenario is that of the model with the scenario's end as its initial state.

The twin of each random design is written as text: its variables begin with the values at the end of
a random run, and its fault has the budget that the run has left.
"""

from __future__ import annotations

from random import Random

import pytest

from modelcheck.core.model.values import show
from modelcheck.core.results.outcome import VIOLATED, Verdict
from modelcheck.core.results.start import Start
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search import dispatch
from tests.loading import load
from tests.searching import plain_search

VARIABLES = {
    "flag": ("bool", "false"),
    "total": ("int", "0"),
    "queue": ("seq of 1..2", "[]"),
    "seen": ("set of 1..2", "{}"),
    "phase": ("0..3", "0"),
}
GUARDS = ("g.flag", "not g.flag", "g.phase != 1", "k not in g.seen", "g.total >= k", "true")
UPDATES = (
    ("g.flag := not g.flag", "g.flag := k == 1"),
    ("g.seen += k", "g.seen -= k"),
    ("g.phase := (g.phase + k) mod 4", "g.phase := 0", "g.phase += 1"),
    ("if not empty(g.queue)\n    g.queue := rest(g.queue)",),
)
PROPERTIES = """
invariant Safe
  not (g.phase == 3 and g.total == 5 and size(g.seen) == 2)
step Steady on a0(k)
  g.phase' >= g.phase or len(g.queue) < 4
liveness Back
  always eventually g.phase == 0
always possible Off
  not g.flag
"""
BUDGET = 2


def actions(random: Random) -> str:
    lines = ["action grow(k in 1..2)", "  limit g.total < 6", "  g.total += 1", "  g.queue += k"]
    for number in range(3):
        lines += [f"fair action a{number}(k in 1..2)", f"  when {random.choice(GUARDS)}"]
        lines += [f"  {random.choice(row)}" for row in random.sample(UPDATES, 2)]
    return "\n".join(lines)


def design(body: str, values: list[str], budget: int, check: str) -> str:
    declared = zip(VARIABLES.items(), values, strict=True)
    state = "".join(f"    {name}: {type_} = {value}\n" for (name, (type_, _)), value in declared)
    fault = "fault wipe at most 9\n  g.seen := {}\n  g.phase := 2"
    settings = f"check it\n  faults wipe = {budget}\n  expect holds\n{check}"
    return f"protocol P\nstate\n  g\n{state}{body}\n{fault}\n{PROPERTIES}{settings}"


def compare(seed: int, engine: str) -> None:
    random = Random(seed)
    body = actions(random)
    first = [value for _, value in VARIABLES.values()]
    plain = load(design(body, first, BUDGET, ""))["it"]
    model = plain.resized(dict.fromkeys(plain.model.inferred, 15)).model
    semantics = Semantics(model)
    state, _ = next(semantics.initial_states())
    calls = []
    for _ in range(random.randint(1, 12)):
        if steps := [step for step in semantics.successors(state) if step.after is not None]:
            step = random.choice(steps)
            calls.append(step.action.call(step.arguments))
            state = step.after
    check = load(design(body, first, BUDGET, f"  scenario\n    {', '.join(calls)}\n"))["it"]
    later = plain_search(check, engine=engine, start=Start("scenario-1"), keep_going=True)
    values = [show(variable.type, state[variable.position]) for variable in model.variables]
    twin = load(design(body, values, BUDGET - calls.count("wipe"), ""))["it"]
    expected = dispatch.search(twin, SearchOptions(engine="reference", keep_going=True))
    assert later.as_expected is not True and later.began.is_exhausted == expected.complete
    assert (later.stats.distinct, later.stats.generated, later.stats.depth) == (
        expected.stats.distinct,
        expected.stats.generated,
        expected.stats.depth,
    )
    for wanted in expected.results:
        found = later[wanted.name]
        if found.scenario is not None:  # the given steps violate it themselves
            continue
        if wanted.verdict not in VIOLATED:
            assert found.verdict not in VIOLATED
            continue
        verdict = Verdict.FAILS if wanted.verdict is Verdict.LIVELOCKS else wanted.verdict
        assert (found.verdict, found.steps) == (verdict, wanted.steps + len(calls))
        assert replay(later.check.model, found.trace) is None


@pytest.mark.parametrize(("seed", "engine"), [(1, "reference"), (2, "reference"), (3, "native")])
def test_a_search_from_a_scenario_is_that_of_its_twin(seed, engine):
    compare(seed, engine)


def test_on_new_designs(new_seeds):
    for seed in new_seeds:
        compare(seed, "native" if seed % 4 == 0 else "reference")
