"""Neither a verdict nor a repair depends on the keys or the number of the events."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import run

from .chains import text_of


def output_of(text: str, folder: Path, command: str, *arguments: str) -> str:
    (folder / "mine.model").write_text(text, "utf-8")
    ran = run(command, "mine.model", *arguments, cwd=folder)
    assert ran.code in (0, 1), ran.err
    return ran.out


@pytest.mark.nightly
def test_compaction_is_not_proposed_for_a_reader_of_every_event(tmp_path: Path) -> None:
    text = text_of("Events(keys = 2) | KafkaTopic(longest_lag_ms = 700000000) | Reader")
    output = output_of(text, tmp_path, "matrix", "only")
    assert "retention_ms" in output and "cleanup_policy" not in output


@pytest.mark.nightly
def test_an_object_for_each_record_is_not_proposed(tmp_path: Path) -> None:
    text = text_of("S3Sink(flush_size = 1000, input_pauses = true, failures = 0)")
    output = output_of(text, tmp_path, "matrix", "only")
    assert "never arrives" in output and "flush_size = 1 " not in output


@pytest.mark.parametrize("own", ["", "invariant OneRow\n  len(sink.rows) <= 1\n"])
def test_a_users_property_of_the_rows_assumes_equal_keys(own: str, tmp_path: Path) -> None:
    text = text_of("Reader(keeps_latest = true)") + own
    output = output_of(text, tmp_path, "check", "--stats", "--engine", "reference")
    assert ("rows_are_read_with_equal_keys" in output) == bool(own)
