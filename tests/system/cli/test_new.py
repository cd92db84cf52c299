"""The first minutes: `modelcheck new`, a file without a command, and `modelcheck` alone."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

import modelcheck
from modelcheck.frontends.cli import program
from modelcheck.frontends.commands.new import STARTERS, renamed, text_of
from tests.command import run
from tests.markers import nightly_if

pytestmark = pytest.mark.usefixtures("here")


def typed(call: str) -> tuple[int, str]:
    """The exit code, and the usage error or else all that was printed."""
    done = run(*shlex.split(call))
    if done.usage_error is not None:
        return done.code, done.usage_error
    return done.code, done.both


def proposed(output: str) -> list[str]:
    return re.findall(r"^  modelcheck (.*?)(?:  .*)?$", output, re.MULTILINE)


# --- new -------------------------------------------------------------------------------


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    "starter", nightly_if(lambda name: name in ("migration", "outbox", "pipeline"), STARTERS)
)
def test_a_starter_checks_at_once_and_what_it_proposes_works(starter: str) -> None:
    code, output = typed(f"new {starter} 'my designs/first try'")
    counts = "2 passed, 1 sampled, 3" if starter == "election" else "1 passed, 1"
    assert code == 0 and f"\n{counts} failed as expected in " in output
    assert "warning" not in output
    report = output[output.index("PASS ") : output.index(" as expected in ")]
    lines = [line for line in report.splitlines() if "note: not tried in full" not in line]
    assert len(lines) <= (12 if starter in ("pipeline", "election") else 5)
    most_steps = 12 if starter == "pipeline" else 8  # each of its stages runs to its end
    trace, without, browse = proposed(output)
    code, output = typed(f"{trace} --svg run.svg --html run.html")
    assert Path("run.svg").is_file() and Path("run.html").is_file()
    steps = re.search(r"XFAIL .* (?:fails|blocks) after (\d+) steps", output)
    assert code == 0 and steps and int(steps[1]) <= most_steps
    code, output = typed(without)
    assert code == 1 and "FAIL  " in output
    screen = output.replace("'my designs/first try.model'", f"{starter}.model").splitlines()
    assert sum(len(line) // 101 + 1 for line in screen) <= 45, "one screen"
    for deciding in re.findall(r"^> Step (\d+),", output, re.MULTILINE):
        assert re.search(rf"^> *{deciding}\b", output, re.MULTILINE), "its row is shown"
    assert browse == "browse 'my designs/first try.model' correct"
    assert typed("format --check 'my designs'")[0] == 0
    file = modelcheck.load("my designs/first try")
    assert file.protocol == "FirstTry" and file.reachable


@pytest.mark.nightly
def test_the_steps_after_the_cause_of_a_blocked_goal_are_only_named(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # This note takes the solver seconds, and changes no row of the trace.
    monkeypatch.setattr("modelcheck.checking.hangs.traps.find.frozen_guards", lambda *_: None)
    Path("worker.model").write_text(text_of("worker"), "utf-8")
    call = "trace worker.model correct DoneOrReported --without keeps_failed_jobs --faults none"
    _, brief = typed(call)
    assert " 4  delete(w1)\n      sqs.delete(" in brief
    assert re.search(r"steps 5 to 7: receive\(.*\); handle\(w1\); delete\(w1\)\n", brief)
    assert brief.count("sqs.delete(") == 1
    _, full = typed(f"{call} --full")
    assert full.count("sqs.delete(") == 2 and "steps 5 to 7" not in full


@pytest.mark.nightly
def test_a_new_file_may_have_the_name_of_a_library_file_that_it_imports() -> None:
    assert 'import "sql.model"' in text_of("payment")
    assert typed("new payment sql")[0] == 0


def test_the_command_can_be_repeated_until_the_file_is_edited() -> None:
    assert typed("new lock")[0] == 0
    code, output = typed("new lock")
    assert code == 0 and "\n1 passed, 1 failed as expected in " in output
    assert output.startswith("lock.model already contains this starter\n")
    Path("lock.model").write_text(text_of("lock") + "# mine\n", "utf-8")
    assert typed("new lock")[0] == 2


def test_every_starter_is_offered_and_is_short() -> None:
    folder = Path(modelcheck.__file__).parent / "frontends" / "starters"
    assert {path.stem for path in folder.iterdir()} == set(STARTERS)
    for starter in STARTERS:
        design, _, proof = text_of(starter).partition("\n# The rest is for `modelcheck prove`")
        most = 90 if starter == "election" else 75  # it has six checks, and the others two
        assert 35 <= design.count("\n") <= most and proof.count("\n") <= 30
        assert starter in typed("new --help")[1]


@pytest.mark.parametrize(
    ("stem", "name"),
    [("job-lock", "JobLock"), ("my_DB.v2", "MyDBV2"), ("2pc", "Lock"), ("锁", "Lock"),
     ("worker", "Lock"), ("_", "Lock")],
)  # fmt: skip
def test_the_protocol_is_called_after_the_file_where_it_can_be(stem: str, name: str) -> None:
    Path("it.model").write_text(renamed(text_of("lock"), stem), "utf-8")
    assert modelcheck.load("it.model").protocol == name


def test_a_file_is_never_replaced() -> None:
    Path("lock.model").write_text("mine", "utf-8")
    for call in ("new lock", "new lease lock", "new lock ."):
        code, output = typed(call)
        assert code == 2 and "cannot write `lock.model`: the file already exists" in output
    assert Path("lock.model").read_text("utf-8") == "mine"
    assert typed(re.findall(r"`modelcheck (.*)`", output)[0])[0] == 0


def test_a_file_that_cannot_be_written_is_refused() -> None:
    Path("plain").touch()
    code, output = typed("new lock plain/lock.model")
    assert code == 2 and "error[unwritable-file]" in output


@pytest.mark.parametrize(
    ("call", "said"),
    [
        ("new", "as in `modelcheck new lease`"),
        ("new mine.model", "as in `modelcheck new lease mine.model`"),
        ("new leas", "did you mean `lease`?"),
    ],
)
def test_without_a_starter_and_a_terminal_the_starters_are_listed(call: str, said: str) -> None:
    code, output = typed(call)
    assert code == 2 and said in output and not os.listdir()
    assert re.findall(r"^  (\w+)  +[A-Z]", output, re.MULTILINE) == list(STARTERS)


@pytest.mark.nightly
@pytest.mark.skipif(os.name == "nt", reason="needs a pseudo-terminal")
def test_in_a_terminal_it_asks_until_it_has_a_starter() -> None:
    ours, theirs = os.openpty()
    os.write(ours, b"raft\nlock\n")
    call = [sys.executable, "-m", "modelcheck", "new", "mine.model"]
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    done = subprocess.run(call, stdin=theirs, stdout=theirs, env=environment, timeout=120)
    os.close(ours)
    os.close(theirs)
    assert done.returncode == 0
    assert Path("mine.model").read_text("utf-8") == renamed(text_of("lock"), "mine")


# --- no command ------------------------------------------------------------------------


def test_alone_it_shows_three_commands_that_work_and_is_no_success() -> None:
    code, output = typed("")
    assert code == 2
    assert [typed(each)[0] for each in proposed(output)] == [0, 0, 0]


@pytest.mark.ci_cases(5)
@pytest.mark.parametrize(
    "call",
    ["mine.model", "mine blind_write", ".", "mine --states 5", "mine --without cleans_up",
     "fencing/fenced_leader fenced --states 5", "missing.model", "fencing/fenced_leadr"],
)  # fmt: skip
def test_a_file_in_place_of_a_command_is_checked(call: str) -> None:
    Path("mine.model").write_text(text_of("lock"), "utf-8")
    assert typed(f"{call} --engine reference") == typed(f"check {call} --engine reference")


def test_a_command_wins_over_a_file_of_its_name() -> None:
    Path("explain.model").touch()
    assert typed("explain --list")[0] == 0


def test_a_mistyped_word_is_compared_with_commands_and_files() -> None:
    Path("payment.model").touch()
    assert typed("chekc payment") == (2, "no command or file `chekc`; did you mean `check`?")
    assert typed("paymnet") == (2, "no command or file `paymnet`; did you mean `payment`?")
    assert typed("zzz") == (2, "no command or file `zzz`")


def test_the_help_begins_with_new_and_has_every_command_once() -> None:
    listed = re.findall(r"^  ([a-z][a-z-]+)  ", typed("--help")[1], re.MULTILINE)
    assert listed[0] == "new" and sorted(listed) == sorted(program.commands)


# --- no check --------------------------------------------------------------------------


def test_a_file_without_checks_is_given_one_to_copy() -> None:
    text = text_of("lease").partition("\ncheck ")[0].replace("TOKEN: int = 3", "TOKEN: int")
    Path("mine.model").write_text(text, "utf-8")
    code, output = typed("mine.model")
    check = output.split("\n\n")[1].replace("\n" + " " * 10, "\n").strip()
    assert (code, check) == (2, "check small\n  MAX_TOKEN = ..., Node = 2\n  expect holds")
    Path("mine.model").write_text(f"{text}\n{check.replace('...', '2')}\n", "utf-8")
    assert typed("mine.model")[0] == 0
