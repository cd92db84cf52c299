"""The matrix that the stages give is the comparison of the essay on stream systems.

The expectations come from that essay, which the tour credits, and not from a search. Its sections
on sinks and on non-determinism say:

- Every engine needs a sink that is idempotent or takes part in its commit.
- With such a sink, every engine is exactly-once if the computation is deterministic.
- Otherwise only MillWheel, Kafka Streams and Flink with a two-phase commit are. Spark, and Flink
  without one, compute another result, which an idempotent sink does not recognise.

The essay has no sink that skips committed ids. It has no duplicates by construction. It keeps the
first attempt while the state continues from the second, as `random_by_batch` of
streams/spark_microbatch and streams/spark_structured shows.
"""

from __future__ import annotations

from itertools import product

import pytest

from modelcheck.checking.matrix import cells_at, free_axes
from modelcheck.core.model.model import ExpectHolds, ExpectProperty
from modelcheck.core.results.outcome import Verdict

from .mechanisms import outcome, shipped_protocol

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once

MATRIX = "streams/exactly_once_matrix"
HOLDS, DUPLICATES, WRONG_SUM = None, "table.NoDuplicates", "table.RightValues"

SINKS = ("Idempotent", "Deduplicating", "Plain")
ROWS = {
    ("MillWheel", "false"): (HOLDS, HOLDS, DUPLICATES),
    ("MillWheel", "true"): (HOLDS, HOLDS, DUPLICATES),
    ("KStreams", "false"): (HOLDS, HOLDS, DUPLICATES),
    ("KStreams", "true"): (HOLDS, HOLDS, DUPLICATES),
    ("SparkBatches", "false"): (DUPLICATES, WRONG_SUM, DUPLICATES),
    ("SparkBatches", "true"): (HOLDS, HOLDS, DUPLICATES),
    ("FlinkBarriers", "false"): (DUPLICATES, WRONG_SUM, DUPLICATES),
    ("FlinkBarriers", "true"): (HOLDS, HOLDS, DUPLICATES),
    ("FlinkViaTopic", "false"): (HOLDS, HOLDS, DUPLICATES),
    ("FlinkViaTopic", "true"): (HOLDS, HOLDS, DUPLICATES),
    ("FlinkTwoPhase", "false"): (HOLDS, HOLDS, HOLDS),
    ("FlinkTwoPhase", "true"): (HOLDS, HOLDS, HOLDS),
}
CELLS = {
    (*row, sink): failing
    for row, verdicts in ROWS.items()
    for sink, failing in zip(SINKS, verdicts, strict=True)
}
"""For each mechanism, determinism and sink: the property that fails."""

IN_CI = {("MillWheel", "false", "Idempotent"), ("FlinkBarriers", "false", "Deduplicating")}


def test_the_matrix_has_the_cells_of_the_comparison() -> None:
    assert list(product(*(axis.values for axis in free_axes(shipped_protocol(MATRIX))))) == list(
        CELLS
    )


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "place",
    [
        pytest.param(place, id="-".join(place), marks=[] if place in IN_CI else pytest.mark.nightly)
        for place in CELLS
    ],
)
def test_a_cell_has_the_verdict_of_the_essay(place: tuple[str, str, str]) -> None:
    cell = cells_at(shipped_protocol(MATRIX), "millwheel", place)[0]
    assert cell.named
    found, failing = outcome(MATRIX, cell.check.name), CELLS[place]
    assert found.as_expected is True
    if failing is None:
        assert found.verdict == "holds"
    else:
        assert found[failing].verdict is Verdict.FAILS
    if failing == WRONG_SUM:
        assert found[DUPLICATES].verdict is Verdict.HOLDS


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("check", "engine"),
    [
        ("millwheel", {"dataflow"}),
        ("spark", {"spark"}),
        ("flink_two_phase_plain", {"flink"}),
        ("kafka_streams", {"app", "topic", "connector"}),
    ],
)
def test_a_cell_has_only_its_own_stages(check: str, engine: set[str]) -> None:
    stages = {each.name.partition(".")[0] for each in shipped_protocol(MATRIX)[check].model.actions}
    assert stages == {*engine, "table"}


def expected_failures(file: str, check: str) -> set[str] | None:
    """The properties that a check expects to fail, as the matrix names them; None if all hold."""
    names = {"ExactlyOnce.OneEffect": DUPLICATES, "ExactlyOnce.Agree": WRONG_SUM}
    (info,) = (each for each in shipped_protocol(file).checks if each.name == check)
    if list(info.expectations) == [ExpectHolds()]:
        return None
    listed = (each for each in info.expectations if isinstance(each, ExpectProperty))
    return {names.get(each.name, each.name) for each in listed if each.verdict == "fails"}


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("file", "check", "cell"),
    [
        ("millwheel", "two_events", "millwheel_random"),
        ("millwheel", "weak", "millwheel_random_unstable"),
        ("kafka_streams", "correct", "kafka_streams_random_deduplicating"),
        ("spark_microbatch", "correct", "spark"),
        ("spark_microbatch", "by_batch", "spark_deduplicating"),
        ("spark_microbatch", "appends", "spark_plain"),
        ("spark_microbatch", "random", "spark_random"),
        ("spark_microbatch", "random_by_batch", "spark_random_deduplicating"),
    ],
)
def test_a_model_that_refines_no_stage_agrees_with_its_cell(
    file: str, check: str, cell: str
) -> None:
    """This compares what the checks expect. `test_protocols.py` runs them."""
    detailed, coarse = expected_failures(f"streams/{file}", check), expected_failures(MATRIX, cell)
    assert (detailed is None) == (coarse is None)
    assert (coarse or set()) <= (detailed or set())
