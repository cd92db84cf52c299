"""The failure of a pipeline points at the stage whose settings allow it, not at the sink."""

from __future__ import annotations

import json
from pathlib import Path
from unittest.mock import patch

import pytest

from tests.command import run
from tests.loading import load

from .repository import edited

RELAY = """protocol Relay
template Reader(skips: bool = true, is_lazy: bool = true, counts: bool = false)
  state
    reader
      offset: 0..1 = 0
      dropped: 0..1 = 0
  let output = reader.offset
  ## The record is dropped.
  action skip
    when skips and is_lazy and reader.offset == 0
    reader.offset := 1
    reader.dropped := if counts then 1 else 0
  show offset = reader.offset
  setting skips, is_lazy, counts
template Table(input: int)
  invariant NoLoss
    input == 0
  show lost = input
  summary "nothing is lost"
use Reader() as app
use Table(input = app.output) as table
stops when true
check main
  expect holds
"""


def checked(text: str, *options: str) -> str:
    Path("m.model").write_text(text, "utf-8")
    return " ".join(run("check", "m.model", *options).out.replace("\n>", "").split())


@pytest.mark.usefixtures("here")
def test_each_setting_that_the_step_needs_is_named_and_no_other() -> None:
    out = checked(RELAY)
    assert (
        "Step 1, `app.skip`, is possible only with `skips = true` and `is_lazy = true`, "
        "the defaults (m.model:20). The record is dropped."
    ) in out
    assert "--> m.model:20:1" in out
    assert "file=m.model,line=20," in checked(RELAY, "--format", "github")
    (check,) = json.loads(checked(RELAY, "--format", "json"))["files"][0]["checks"]
    assert check["unexpected"][0]["place"]["line"] == 20


def test_an_edited_argument_points_at_its_stage(here: Path) -> None:
    edited(here, RELAY.replace("Reader()", "Reader(skips = false)"))
    out = checked(RELAY)
    assert "since your edit (m.model:20). The record is dropped." in out
    assert "--> m.model:20:1" in out


@pytest.mark.usefixtures("here")
def test_the_settings_are_tried_for_an_expected_failure_only_if_its_run_is_shown() -> None:
    expecting = RELAY.replace("expect holds", "expect table.NoLoss fails")
    with patch("modelcheck.language.loading.file.stage_changes", return_value=[]) as listed:
        checked(expecting)
        assert not listed.called
        checked(expecting, "--format", "json")
        assert listed.called


@pytest.mark.nightly
@pytest.mark.usefixtures("here")
def test_librdkafka_loses_an_event_because_it_stores_offsets_at_once() -> None:
    out = checked("""protocol Views
import "pipeline.model"
use Events(keys = 2) as views
use KafkaTopic(input = views.output) as topic
use Consumer(input = topic.output, client = Librdkafka) as app
use JdbcSink(input = app.output, insert_mode = Upsert, primary_key = EventId) as table
check mine
  expect holds
""")
    assert "`app.commit_early`, is possible only with" in out
    assert "`enable_auto_offset_store = true`" in out
    assert "before it is processed" in out
    assert "use Consumer" in out and "use JdbcSink" not in out


@pytest.mark.usefixtures("here")
def test_no_setting_is_tried_for_the_cells_of_a_matrix_that_have_no_check() -> None:
    text = RELAY.replace("use Reader()", "axis COUNTS: bool = false\nuse Reader(counts = COUNTS)")
    Path("m.model").write_text(text.replace("expect holds", "expect table.NoLoss fails"), "utf-8")
    with patch("modelcheck.language.loading.file.stage_changes", return_value=[]) as listed:
        # With other faults, no cell is a check of the file.
        assert "app.skip" in run("matrix", "m.model", "--faults", "none", "--format", "json").out
    assert not listed.called


@pytest.mark.usefixtures("here")
def test_a_setting_that_has_its_safest_value_is_not_blamed() -> None:
    settings = "skips\n  setting is_lazy in {false}\n    safest true"
    out = checked(RELAY.replace("skips, is_lazy, counts", settings))
    assert "is possible only with `skips = true`, the default" in out


def test_one_model_is_built_for_a_setting_with_only_what_a_replay_compares() -> None:
    text = RELAY.replace("counts: bool = false", "counts: bool = false, tries: int = 0")
    check = load(text.replace("skips, is_lazy, counts", "tries in {1, 2}\n    safest 3"))["main"]
    ((undone, build),) = check.stage_baselines("app")
    baseline = build()
    assert undone.before == "3" and baseline is not None and baseline is build()
    assert [(each.name, len(each.shown)) for each in baseline.model.views] == [("table", 1)]


@pytest.mark.usefixtures("here")
def test_a_rule_in_an_argument_is_blamed_where_the_sink_first_differs() -> None:
    steps = """  action prepare
    when reader.dropped == 0
    reader.dropped := if counts then 2 else 1
  action write
    when reader.dropped > 0
    reader.offset := 2 - reader.dropped
"""
    text = RELAY.replace(RELAY[RELAY.index("  ## The") : RELAY.index("  show offset")], steps)
    text = text.replace("dropped: 0..1", "dropped: 0..2")
    out = checked(text.replace("Reader()", "Reader(counts = rule safe)"), "--without", "safe")
    assert "Step 2, `app.write`, has this result only without `safe`" in out
    assert "use Reader" in out and "use Table" not in out
