"""The runner, on shell scripts that stand in for the programs."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from benchmarks import report
from benchmarks.__main__ import main, run_table
from benchmarks.cases import Case, Failed, Figures, Output, Program, Table, script
from benchmarks.measure import Run, Series, Settings, measure
from benchmarks.search.waiting import _read_summary
from benchmarks.versions import WORKING_TREE, Version, extract

TABLE = Table("table", ("states", "search s"), ())


def shell(text: str, label: str = "sh", **more: Any) -> Program:
    """A script that prints its figures as JSON."""
    return Program(label, ("sh", "-c", text), lambda output: json.loads(output.text), **more)


def prints(figures: Figures, label: str = "sh", **more: Any) -> Program:
    return shell(f"echo '{json.dumps(figures)}'", label, **more)


def values(runs: list[Run], name: str) -> list[object]:
    return [run.figures[name] for run in runs]


# --- measuring ----------------------------------------------------------------------------


def test_each_first_run_has_an_empty_cache_and_the_repeated_run_keeps_it() -> None:
    """Otherwise our cached code would be compared with the compilation of the other tools."""
    program = shell(
        'mkdir -p "$XDG_CACHE_HOME"; cd "$XDG_CACHE_HOME"; echo "{\\"n\\": $(ls | wc -l)}"; touch a'
    )
    (series,) = measure(Case("case", (program,)), Settings(rounds=2))
    assert values(series.first, "n") == [0, 0]
    assert values(series.repeated, "n") == [1, 1]


def test_programs_take_turns_and_only_a_first_run_builds(tmp_path: Path) -> None:
    log = tmp_path / "log"
    build = (("sh", "-c", f"echo build >> {log}"),)
    a, b = shell(f"echo a >> {log}; echo {{}}"), shell(f"echo b >> {log}; echo {{}}", build=build)
    measure(Case("case", (a, b)), Settings(rounds=2))
    assert log.read_text("utf-8").split() == ["a", "a", "build", "b", "b"] * 2


def test_repeated_runs_can_be_left_out() -> None:
    case = Case("c", (prints({"states": 7, "search s": 1.5}),))
    (series,) = measure(case, Settings(rounds=2, repeats=False))
    assert (len(series.first), series.repeated) == (2, [])
    (row,) = report.rows(TABLE, "c", [series])
    assert row.startswith("| c | sh | 7 | 1.50 | ") and " | - | - | " in row


def test_each_program_gets_its_own_copy_of_the_inputs() -> None:
    def prepare(directory: Path) -> None:
        (directory / "input").write_text('{"n": 1}', "utf-8")

    program = shell("""cat input; echo '{"n": 2}' > input""")
    every = measure(Case("case", (program, program), prepare=prepare), Settings())
    assert [values(series.first, "n") for series in every] == [[1], [1]]


def test_a_repeated_run_does_not_find_what_the_first_has_written() -> None:
    """It would resume from the first run's checkpoint."""
    program = shell("mkdir -p written/below; printf abc >> written/below/file")
    program = evolve(program, read=lambda output: {"bytes": output.written})
    (series,) = measure(Case("case", (program,)), Settings())
    assert values(series.first + series.repeated, "bytes") == [3, 3]


@pytest.mark.parametrize(
    ("program", "problem"),
    [
        (prints({"states": 8}), "`states` is 8, not 7"),
        (prints({}, is_ours=True), "`states` is missing, not 7"),
        (shell("echo crashed >&2"), "crashed"),
        (prints({}, build=(("false",),)), "`false` failed"),
        (evolve(prints({}), command=("no-such-command",)), "cannot run `no-such-command`"),
    ],
)
def test_a_program_without_the_expected_result_gets_no_times(
    program: Program, problem: str, capsys: pytest.CaptureFixture[str]
) -> None:
    case = Case("case", (program, prints({"states": 7}, "good")), {"states": 7})
    assert not run_table(evolve(TABLE, cases=(case,)), Settings())
    out = capsys.readouterr().out
    assert problem in out.partition("Failed: case, sh: ")[2]
    assert "| case | good | 7 |" in out
    assert "| case | sh |" not in out and "×" not in out


def test_another_tool_need_not_report_every_figure() -> None:
    (series,) = measure(Case("case", (prints({}),), {"depth": 7}), Settings())
    assert series.problem is None


def test_a_command_that_takes_too_long_is_stopped() -> None:
    (series,) = measure(Case("case", (shell("sleep 600"),)), Settings(limit=0.1))
    assert series.problem == "`sh` took longer than 0.1 s"


def with_patience(text: str) -> Series:
    """Run a script with the least limit, a processor second, beside one that takes no time."""
    program = shell(text, patience=1)
    program = evolve(program, read=lambda output: {"text": output.text, "cut": output.is_cut})
    return measure(Case("case", (prints({}), program)), Settings(limit=60))[1]


def test_a_program_that_outlasts_its_patience_is_read_and_not_repeated() -> None:
    series = with_patience("printf begun; while :; do :; done")
    assert [run.figures for run in series.first] == [{"text": "begun", "cut": True}]
    assert (series.problem, series.repeated) == (None, [])


@pytest.mark.parametrize("text", ["true", "kill -KILL $$"])
def test_a_program_that_ends_earlier_has_not_reached_that_limit(text: str) -> None:
    assert values(with_patience(text).first, "cut") == [False]


def test_a_program_that_is_not_installed_or_not_wanted_is_left_out(
    capsys: pytest.CaptureFixture[str],
) -> None:
    programs = prints({}, "here"), shell("", "absent", needs=("no-such",)), shell("", "unwanted")
    assert run_table(evolve(TABLE, cases=(Case("case", programs),)), Settings(), ["unwanted"])
    out = capsys.readouterr().out
    assert "| here |" in out and "not installed: no-such." in out
    assert "absent" not in out and "unwanted" not in out


def test_a_case_without_its_input_fails(capsys: pytest.CaptureFixture[str]) -> None:
    def prepare(directory: Path) -> None:
        raise Failed("no input")

    assert not run_table(evolve(TABLE, cases=(Case("case", (), prepare=prepare),)), Settings())
    assert "Failed: case: no input" in capsys.readouterr().out


# --- another commit -----------------------------------------------------------------------


def test_against_a_commit_our_programs_import_the_package_of_that_commit(tmp_path: Path) -> None:
    repository = tmp_path / "repository"
    for folder in "modelcheck", "specs", "protocols", "examples":
        (repository / folder).mkdir(parents=True)
        (repository / folder / "__init__.py").touch()
    (module := repository / "modelcheck" / "old.py").write_text("print('{\"n\": 1}')", "utf-8")
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=no"]
    for words in ["init"], ["add", "."], ["commit", "-m", "old"]:
        subprocess.run([*git, *words], cwd=repository, check=True, capture_output=True)
    module.write_text("print('{\"n\": 2}')", "utf-8")
    (folder := tmp_path / "commit").mkdir()

    settings = Settings(against=extract("HEAD", folder, repository))
    now, then, other = measure(Case("case", (script("modelcheck.old"), prints({}))), settings)
    assert "No module named modelcheck.old" in str(now.problem)
    assert (report.label(then), values(then.first, "n")) == ("modelcheck at HEAD", [1])
    assert other.version == WORKING_TREE


# --- the report ---------------------------------------------------------------------------


def measured(label: str, *seconds: float, commit: str | None = None) -> Series:
    """A round for each time, whose other times are multiples of it."""
    return Series(
        shell("", label),
        Version(Path(), commit),
        first=[Run({"states": 1000, "search s": 99.0}, 4 * s, 5 * s, 7 << 20) for s in seconds],
        repeated=[Run({"states": 1000, "search s": s}, 2 * s, 3 * s, 0) for s in seconds],
    )


def test_times_are_medians_with_their_ratio_to_the_first_program() -> None:
    assert list(report.rows(TABLE, "c", [measured("a", 1.0, 2.0, 9.0), measured("b", 3.0)])) == [
        "| c | a | 1,000 | 2.00 | 8.00 | 10.00 | 4.00 | 6.00 | 7 |",
        "| c | b | 1,000 | 3.00 (1.50×) | 12.00 (1.50×) | 15.00 (1.50×) | 6.00 (1.50×) "
        "| 9.00 (1.50×) | 7 |",
    ]


def test_another_commit_is_compared_with_the_same_program() -> None:
    every = [measured("a", 1.0), measured("b", 2.0), measured("b", 6.0, commit="old")]
    assert list(report.rows(TABLE, "c", every))[-1].startswith(
        "| c | b at old | 1,000 | 6.00 (3.00×) |"
    )


def test_a_result_that_differs_between_runs_is_shown_with_all_its_values() -> None:
    series = measured("a", 1.0)
    series.repeated[0] = Run({"states": 5}, 1.0, 1.0, 0)
    assert next(report.rows(TABLE, "c", [series])).startswith("| c | a | 1,000 / 5 | - |")


# --- the command line ---------------------------------------------------------------------


@pytest.mark.parametrize(
    ("words", "cases"),
    [
        ("search/options/", ["search/options/twophase-n9"]),
        ("search/options --quick", ["search/options/twophase-n3"]),
        (
            "proofs/*/paxos",
            ["proofs/with_lemmas/paxos", "proofs/missing_lemma/paxos", "proofs/inferred/paxos"],
        ),
    ],
)
def test_names_select_cases(
    words: str, cases: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert main([*words.split(), "--list"]) == 0
    assert capsys.readouterr().out.split() == cases


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("search search/tool", "no case matches `search/tool`"),
        ("search -n 0", "at least 1"),
        ("search --against no-such-commit", "cannot read no-such-commit"),
    ],
)
def test_a_wrong_command_line_runs_nothing(
    words: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit, match="2"):
        main(words.split())
    assert message in capsys.readouterr().err


def test_an_expected_failure_counts_as_passed() -> None:
    assert _read_summary(Output("1 passed, 2 failed as expected in 3 s", 0)) == {"passed": 3}
    with pytest.raises(Failed):
        _read_summary(Output("1 failed, 1 passed in 3 s", 0))
