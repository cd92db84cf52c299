"""The comparison with Spin's partial-order reduction runs, and accepts only passing searches."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from benchmarks import partial_order
from benchmarks.measure import Failed

pytestmark = pytest.mark.skipif(
    not (shutil.which("spin") and shutil.which("gcc")), reason="needs Spin"
)


def test_both_tools_find_all_three_protocols_correct(capsys: pytest.CaptureFixture[str]) -> None:
    assert partial_order.main(["--quick"]) == 0
    rows = capsys.readouterr().out.splitlines()[2:]
    assert [row.split()[1] for row in rows] == ["ring", "stages", "commit"]


def test_a_search_that_finds_an_error_is_not_timed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "ring.pml").write_text("init { assert(false) }\n", "utf-8")
    monkeypatch.setattr(partial_order, "MODELS", tmp_path)
    with pytest.raises(Failed, match="did not pass"):
        partial_order.with_spin(partial_order.Instance("ring", "N", 3), tmp_path, 60)
