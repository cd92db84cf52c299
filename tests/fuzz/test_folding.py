"""A model with folded constants has the counts, verdicts and triggers of the model as written."""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.checking.variants.folding import ConstantFolder
from modelcheck.core.model.model import Check, ExpectHolds, Invariant, Reachable
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference import engine as reference
from modelcheck.engines.search.native import native
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.fuzz.generate.loading import fixed, resolve_files
from tests.fuzz.generate.population import model
from tests.loading import load
from tests.protocols.pipelines.chains import check_of

COUNTER = """\
protocol Counter
state
  s
    x: 0..2 = 0
action step
  limit s.x < 2
  s.x += 1
{}
check only
  expect holds
"""


def observed(check: Check, engine: str, states: int) -> object:
    limits = Limits(states=states)
    if engine == "native":
        outcome = native(check, SearchOptions(limits=limits, keep_going=True))
    else:
        outcome = reference.check(check, limits, keep_going=True)
    results = [
        (each.name, each.verdict, each.steps, [line.triggered for line in each.coverage])
        for each in outcome.results
    ]
    return results, outcome.stats.distinct, outcome.stats.enabled, outcome.stats.at_limits


def assert_same(check: Check, engine: str = "reference", states: int = 30) -> None:
    safety = tuple(e for e in check.model.properties if isinstance(e, Invariant | Reachable))
    written = evolve(check.model, properties=safety, scenarios=())
    check = evolve(check, model=written, expectations=(ExpectHolds(),))
    expected = observed(check, engine, states)
    folded = ConstantFolder().folded_model(written)
    assert folded is not written
    assert observed(evolve(check, model=folded), engine, states) == expected


@pytest.mark.parametrize(
    "declaration",
    [
        "fault off\n  when [1, 2][s.x] == 1 and 1 > 2\n  s.x := 0",
        "fault off(n in 1..[1, 2][s.x], m in 0..1)\n  when 1 > 2\n  s.x := m",
        "fault off\n  when 1 > 2\n  limit s.x > 0\n  s.x := 0",
        "fault held\n  limit 1 > 2\n  s.x := 0",
        "action jump\n  if 2 > 1\n    s.x := 2\n  else\n    s.x := 3",
        "action jump\n  if 1 > 2\n    s.x := 2\n  else\n    s.x := 3",
        "action jump\n  s.x := if 2 > 1 then 2 else 3",
        "action jump\n  s.x := if 1 > 2 then 2 else 3",
        "invariant Never\n  1 > 2 implies s.x == 0",
        "invariant Always\n  1 > 2 or (s.x > 2 implies s.x == 0)",
        "invariant Outer\n  s.x == 1 implies (s.x == 2 implies s.x == 0)",
        "invariant Undefined\n  [1, 2][s.x] == 1 implies 2 > 1",
    ],
)
def test_errors_limits_and_triggers_stay(declaration: str) -> None:
    assert_same(load(COUNTER.format(declaration))["only"])


@pytest.mark.parametrize(
    ("engine", "seeds"),
    [
        ("reference", range(10)),
        ("native", range(3)),
        pytest.param("reference", range(10, 60), marks=pytest.mark.nightly),
        pytest.param("native", range(3, 16), marks=pytest.mark.nightly),
    ],
)
def test_generated_protocols(engine: str, seeds: range) -> None:
    compared = 0
    for seed in seeds:
        check = fixed(resolve_files(model(seed).files).checks()[0])
        if check.model.history is None:
            try:
                assert_same(check, engine)
                compared += 1
            except SpecError as error:
                assert error.diagnostics[0].id == "no-initial-state"
    assert compared > len(seeds) / 2


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "chain",
    [
        "KafkaTopic | Flink | JdbcSink",
        "KafkaTopic | KafkaStreams | KafkaTopic | Consumer | JdbcSink",
        "Debezium | KafkaTopic | ConnectSink | JdbcSink",
    ],
)
def test_pipelines(chain: str) -> None:
    assert_same(check_of(chain), "native", states=20_000)
