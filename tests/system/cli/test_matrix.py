"""`modelcheck matrix`: every combination of a file's axes, and what the file says of them."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.command import Ran, run

LAMP = """\
protocol Lamp

type Colour = Red | Green

axis COLOUR: Colour
axis LAST: 1..2
param STEP: int = 1

state
  lamp
    lit: 0..4 = 0

action add
  when lamp.lit + STEP <= 2 * LAST
  lamp.lit += STEP

stops when lamp.lit + STEP > 2 * LAST

invariant Dim
  COLOUR == Red implies lamp.lit < 4

check red
  COLOUR = Red, LAST = 1
  expect holds

check red_and_bright like red
  LAST = 2, STEP = 1
  expect Dim fails in 4 steps
"""


@pytest.fixture
def lamp(here: Path) -> Path:
    path = Path("lamp.model")
    path.write_text(LAMP, encoding="utf-8")
    return path


def matrix(*arguments: str) -> Ran:
    ran = run("matrix", *arguments)
    assert ran.usage_error is None
    return ran


def test_the_last_axis_runs_across(lamp: Path) -> None:
    result = matrix("lamp", "--no-traces")
    assert result.both.splitlines() == [
        "lamp.model",
        "",
        "COLOUR  LAST = 1  LAST = 2",
        "Red     holds     Dim fails, 4",
        "Green   holds     holds",
        "",
        "PASS   red             holds: 3 states, depth 3",
        "XFAIL  red_and_bright  Dim fails after 4 steps",
        "",
        "1 passed, 1 failed as expected in 0.0 s; 3 of 4 cells hold",
    ]
    assert result.code == 0


def test_a_violated_cell_has_its_trace_and_the_command_that_shows_it(lamp: Path) -> None:
    output = matrix("lamp", "-D", "STEP=2").both
    assert "\nCOLOUR = Red, LAST = 2\n" in output
    command = "modelcheck trace lamp.model red Dim -D STEP=2 -D COLOUR=Red -D LAST=2"
    assert f"reproduce: {command}" in output
    again = run(*command.split()[1:])
    assert "violated[invariant]: Dim, after step 2" in again.both


def test_a_cell_that_is_not_as_its_check_expects_is_marked_and_fails_the_run(lamp: Path) -> None:
    lamp.write_text(LAMP.replace("fails in 4 steps", "holds"), encoding="utf-8")
    result = matrix("lamp", "--no-traces")
    assert "FAIL: Dim fails, 4" in result.both
    assert "1 failed, 1 passed in " in result.both
    assert result.code == 1


def test_what_no_check_is_about_is_undecided_and_no_failure(lamp: Path) -> None:
    result = matrix("lamp", "-D", "STEP=2")  # no check has this step
    assert "Dim fails, 2" in result.both
    assert "\n1 undecided in " in result.both and "FAIL" not in result.both
    assert result.code == 3


def test_in_json_only_a_cell_with_a_check_has_a_status(lamp: Path) -> None:
    (file,) = json.loads(matrix("lamp", "--format", "json").both)["files"]
    assert [cell["status"] for cell in file["matrix"]["cells"]] == ["pass", "pass", None, None]


def test_an_axis_that_is_set_is_none(lamp: Path) -> None:
    lines = matrix("lamp", "-D", "COLOUR=Green", "--no-traces").both.splitlines()
    assert lines[0] == "lamp.model: COLOUR = Green"
    assert lines[2:4] == ["LAST = 1  LAST = 2", "holds     holds"]
    assert matrix("lamp", "-D", "COLOUR=Green", "-D", "LAST=1").code == 2


def test_a_limit_leaves_a_cell_open_and_says_so(lamp: Path) -> None:
    result = matrix("lamp", "--depth", "3", "--no-traces")
    assert "undecided" in result.both and "\nUNDECIDED  (cell)" in result.both
    assert result.code == 3


def test_a_narrow_terminal_has_a_row_for_each_cell(
    lamp: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    lamp.write_text(LAMP.replace("Dim", "TheLampNeverShinesAsBrightlyAsItCould"), encoding="utf-8")
    monkeypatch.setenv("COLUMNS", "60")
    lines = matrix("lamp", "--no-traces").both.splitlines()
    assert lines[2:5] == [
        "COLOUR  LAST  verdict",
        "Red     1     holds",
        "        2     TheLampNeverShinesAsBrightlyAsItCould fails, 4",
    ]


def test_markdown_is_a_table_and_a_section_for_each_violated_cell(lamp: Path) -> None:
    output = matrix("lamp", "--format", "markdown").both
    assert "| COLOUR | LAST = 1 | LAST = 2 |\n| --- | --- | --- |\n| Red |" in output
    assert "\n## COLOUR = Red, LAST = 2\n\n```\n" in output


def test_json_has_every_cell_with_its_place(lamp: Path) -> None:
    (file,) = json.loads(matrix("lamp", "--format", "json").both)["files"]
    found = file["matrix"]
    assert found["axes"][0] == {"name": "COLOUR", "values": ["Red", "Green"]}
    places = [(cell["place"], cell["in_file"], cell["verdict"]) for cell in found["cells"]]
    assert places[1] == ({"COLOUR": "Red", "LAST": "2"}, True, "violated")
    assert places[2] == ({"COLOUR": "Green", "LAST": "1"}, False, "holds")


def test_a_cell_that_cannot_be_run_is_told_and_left_empty(lamp: Path) -> None:
    lamp.write_text(LAMP.replace("lit: 0..4 = 0", "lit: 0..4 = 4 div (LAST - 1)"), encoding="utf-8")
    result = matrix("lamp", "--no-traces")
    assert "error[" in result.both
    assert "\nRed " in result.both
    assert result.code == 2


def test_a_matrix_that_nobody_would_read_is_refused(lamp: Path) -> None:
    axes = "axis LAST: 1..2\naxis A, B, C, D: 1..20"
    lamp.write_text(LAMP.replace("axis LAST: 1..2", axes), encoding="utf-8")
    result = matrix("lamp")
    assert "error[axis-values]: the matrix has 640,000 cells" in result.both
    assert result.code == 2


# --- every check counts ----------------------------------------------------------------

WRONG = "\ncheck wrong like red_and_bright\n  expect Dim fails in 5 steps\n"


@pytest.mark.parametrize("named", [(), ("wrong",), ("red_and_bright",)])
@pytest.mark.parametrize("before", ["\ncheck red_and_bright", None])
def test_each_of_several_checks_for_a_cell_counts(
    lamp: Path, named: tuple[str, ...], before: str | None
) -> None:
    text = LAMP + WRONG if before is None else LAMP.replace(before, WRONG + before)
    lamp.write_text(text, encoding="utf-8")
    result = matrix("lamp", *named, "--no-traces")
    assert "FAIL: Dim fails, 4" in result.both
    assert "1 failed, 1 passed, 1 failed as expected in 0.0 s; 3 of 4 cells hold" in result.both
    assert result.code == 1


def test_several_checks_for_a_cell_may_all_be_as_expected(lamp: Path) -> None:
    lamp.write_text(LAMP + WRONG.replace("5 steps", "4 steps"), encoding="utf-8")
    result = matrix("lamp", "--no-traces")
    assert "\n1 passed, 2 failed as expected in " in result.both
    assert result.code == 0


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("line", ["STEP = 2", "LAST = 1 + 1", "constraint lamp.lit < 9"])
def test_a_check_that_belongs_to_no_cell_counts(lamp: Path, line: str) -> None:
    lamp.write_text(LAMP + WRONG.replace("  expect", f"  {line}\n  expect"), encoding="utf-8")
    result = matrix("lamp", "--no-traces")
    (said,) = [each for each in result.both.splitlines() if " wrong " in each]
    assert (
        said.startswith("FAIL  ") and "1 failed, 1 passed, 1 failed as expected in " in result.both
    )
    assert result.code == 1
    (file,) = json.loads(matrix("lamp", "--format", "json").both)["files"]
    assert [each["name"] for each in file["matrix"]["other_checks"]] == ["wrong"]
    assert matrix("lamp", "-D", "COLOUR=Red").code == 1
    assert matrix("lamp", "-D", "COLOUR=Green").code == 0


@pytest.mark.parametrize("form", ["text", "markdown", "json"])
def test_violations_that_no_check_speaks_of_are_undecided(lamp: Path, form: str) -> None:
    result = matrix("lamp", "-D", "STEP=2", "--format", form)
    assert result.code == 3
    if form == "json":
        assert [each["name"] for each in json.loads(result.out)["files"][0]["gaps"]] == [
            "expectations"
        ]
    else:
        assert "UNDECIDED  (matrix)  no check applies" in result.out


def test_the_missing_expectations_can_be_waived(lamp: Path) -> None:
    result = matrix("lamp", "-D", "STEP=2", "--waive", "expectations")
    assert result.code == 0 and "waived: expectations" in result.out


def test_a_table_without_traces_builds_none(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "lamp.model").write_text(LAMP, "utf-8")
    monkeypatch.delattr("modelcheck.engines.native.engine.NativeRun.path_to")
    result = run("matrix", str(tmp_path / "lamp.model"), "--no-traces")
    assert result.code == 0 and "Dim fails, 4" in result.both
