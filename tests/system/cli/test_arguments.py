"""Files and names on the command line: the name of a check or proof never hides a path."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import Ran, run

PROTOCOL = """\
protocol Lock

state
  s
    on: bool = false

action flip
  s.on := not s.on

invariant Off
  not s.on
"""
LOCKS = f"""{PROTOCOL}
invariant Either
  s.on or not s.on

check leases
  expect Off fails

check other
  expect holds

proof Leases
  Either by induction
"""
FAILING = f"{PROTOCOL}\ncheck small\n  expect holds\n"


def write(path: str, text: str) -> None:
    Path(path).parent.mkdir(exist_ok=True)
    Path(path).write_text(text, "utf-8")


def call(line: str) -> Ran:
    ran = run(*line.split())
    assert ran.usage_error is None
    return ran


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    write("locks/a.model", LOCKS)


@pytest.mark.parametrize(
    ("line", "path", "advice"),
    [
        ("check locks leases", "leases/b.model", "./leases"),
        ("check locks leases", "leases.model", "./leases.model"),
        ("check locks/a.model leases", "leases/b.model", "./leases"),
        ("check . leases", "leases.model", "./leases.model"),
        ("locks leases", "leases/b.model", "./leases"),
        ("record locks leases", "leases/b.model", "./leases"),
        ("prove --bounded 2 locks leases", "leases/b.model", "./leases"),
        ("prove locks Leases", "Leases/b.model", "./Leases"),
    ],
)
def test_a_word_that_is_both_a_name_and_a_path_is_an_error(
    line: str, path: str, advice: str
) -> None:
    assert call(line).code == 0
    write(path, FAILING)
    result = call(line)
    assert result.code == 2
    assert result.both.startswith("error[ambiguous-argument]")
    assert f"write `{advice}` for the path" in result.both
    assert "PASS" not in result.both


def test_the_name_may_come_from_a_directory_that_is_a_bare_word_too() -> None:
    write("first.model", FAILING)
    write("leases/b.model", FAILING)
    assert call("check first locks leases").code == 2


@pytest.mark.parametrize("line", ["check locks ./leases", "check --paths-only locks leases"])
def test_an_explicit_path_runs_all_checks(line: str) -> None:
    write("leases/b.model", FAILING)
    result = call(line)
    assert result.code == 1
    assert (
        "leases/b.model:\nFAIL  " in result.both and "2 failed, 1 failed as expected" in result.both
    )


def test_an_explicit_name_selects_the_check_or_proof() -> None:
    write("leases/b.model", FAILING)
    assert "\n1 failed as expected in " in call("check locks --name leases").both
    assert call("check locks --name leases --name other").code == 1
    assert call("prove locks --name Leases").code == 0
    assert call("check locks --name missing").code == 2


def test_with_paths_only_a_missing_directory_is_not_taken_for_a_check() -> None:
    result = call("check --paths-only locks leases")
    assert result.code == 2 and "no file `leases`" in result.both


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("arguments", ["./fencing", "--paths-only fencing"])
def test_a_shipped_directory_does_not_stand_in_for_a_missing_local_one(arguments: str) -> None:
    assert call("list fencing").code == 0
    result = call(f"check {arguments}")
    assert result.code == 2 and "error[no-such-file]" in result.both


def test_a_check_may_have_the_name_of_its_file_or_of_a_shipped_one() -> None:
    write("leases.model", LOCKS)
    assert "\n1 failed as expected in " in call("check leases.model leases").both
    write("b.model", LOCKS.replace("leases", "fencing"))
    assert "\n1 failed as expected in " in call("check b.model fencing").both


def test_list_reads_every_argument_as_a_path() -> None:
    write("leases/b.model", FAILING)
    assert "leases/b.model" in call("list locks leases").both


@pytest.mark.parametrize("command", ["check", "check --emit layout", "record", "prove --bounded 2"])
def test_a_protocol_without_checks_is_an_error(command: str) -> None:
    write("hollow/a.model", PROTOCOL)
    write("hollow/b.model", f"{PROTOCOL}\ncheck small\n  expect Off fails\n")
    result = call(f"{command} hollow -j 1")
    assert result.code == 2
    assert "error[no-checks]: `hollow/a.model` has no checks" in result.both
    write("hollow/a.model", "type Colour = Red | Blue\n")
    assert call(f"{command} hollow -j 1").code == 0
