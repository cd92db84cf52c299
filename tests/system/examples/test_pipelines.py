"""Real pipelines fail as the stage library predicts, and not after their repair.

Only the test with the marker `release` needs Java. The others check the logs of earlier runs.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from examples.pipelines.catalog import PIPELINES, RUNS
from examples.pipelines.command import report
from examples.pipelines.pipeline import CHECKS, FOLDER, Pipeline, method_name, symptoms
from examples.pipelines.run import Row
from examples.support.ties import read_log, write_log
from tests.markers import nightly_after
from tests.searching import plain_search
from tests.system.documents import test_readme

from .availability import require

each_pipeline = pytest.mark.parametrize("pipeline", PIPELINES, ids=lambda each: each.name)
first_pipeline_in_ci = pytest.mark.parametrize(
    "pipeline", nightly_after(1, PIPELINES), ids=lambda each: each.name
)

PAGE = FOLDER / "README.md"


def test_each_pipeline_file_is_listed_and_has_at_most_25_lines() -> None:
    assert {each.path for each in PIPELINES} == set(FOLDER.glob("*.model"))
    assert max(len(each.path.read_text("utf-8").splitlines()) for each in PIPELINES) <= 25


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ([Row(1), Row(2)], []),
        ([Row(1, 1), Row(2, 2)], []),
        ([Row(1), Row(2), Row(1)], ["NoDuplicates"]),
        ([Row(2)], ["NoLoss"]),
        ([], ["NoLoss"]),
        ([Row(1, 1), Row(2, 3)], ["RightValues"]),
        ([Row(2), Row(1)], ["InOrder"]),
    ],
)
def test_the_symptoms_of_real_rows(rows: list[Row], expected: list[str]) -> None:
    assert symptoms(rows) == expected


@pytest.mark.nightly
@each_pipeline
def test_the_recorded_runs_ended_as_predicted_and_as_the_page_shows(pipeline: Pipeline) -> None:
    for check in CHECKS:
        comparison = pipeline.compare(check, pipeline.log_in(RUNS, check))
        assert comparison, report(pipeline, check, comparison)
        assert report(pipeline, check, comparison) in PAGE.read_text("utf-8")


@pytest.mark.nightly
@first_pipeline_in_ci
def test_the_model_fails_by_steps_that_the_harness_can_take_and_holds_after_the_repair(
    pipeline: Pipeline,
) -> None:
    steps = pipeline.predict().steps
    assert [each.text for each in steps if not hasattr(pipeline.new_run, method_name(each))] == []
    assert plain_search(pipeline.file["repaired"]).verdict == "holds"


@pytest.mark.nightly
@each_pipeline
@pytest.mark.parametrize(("check", "other"), [CHECKS, CHECKS[::-1]])
def test_the_model_rejects_a_run_that_ends_with_the_rows_of_the_other_settings(
    pipeline: Pipeline, check: str, other: str, tmp_path: Path
) -> None:
    steps = read_log(pipeline.log_in(RUNS, check))[:-1]
    other_rows = read_log(pipeline.log_in(RUNS, other))[-1]
    write_log(tmp_path / "log.jsonl", [*steps, other_rows])
    comparison = pipeline.compare(check, tmp_path / "log.jsonl")
    assert not comparison.is_expected
    assert comparison.explanation.verdict == "rejected"
    assert comparison.explanation.explained == len(steps)


@pytest.mark.release
@pytest.mark.timeout(1800)
@each_pipeline
def test_the_real_engine_fails_as_predicted_and_not_after_the_repair(
    pipeline: Pipeline, accept: bool
) -> None:
    """The command's exit code says so, and its output is the one that the page shows."""
    require(*pipeline.tools)
    (command,) = [each for each in test_readme.commands([PAGE]) if pipeline.name in each.words]
    test_readme.test_a_command_prints_what_the_document_shows([command], accept)
