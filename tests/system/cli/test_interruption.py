"""Ctrl-C and SIGTERM: what was found by then is told, and the exit code is no other than theirs."""

from __future__ import annotations

import gc
import io
import json
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

import pytest
import z3

from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.frontends.commands.interruption import StopSignals
from modelcheck.frontends.commands.terminal import progress

pytestmark = [
    pytest.mark.skipif(os.name == "nt", reason="signals as POSIX has them"),
    pytest.mark.usefixtures("interruptible"),
]

LONG = """protocol Long

axis FREE: bool

type Number = 0..999

state
  it
    first: Number = 0
    second: Number = 0
    third: Number = 0

action choose(n in Number)
  when it.first == 0
  it.first := n

action go(n in Number)
  when it.first > 0 and it.second == 0
  it.second := n

action end(n in Number)
  when it.second > 0 and it.third == 0
  it.third := n

action never
  when FREE and it.first > 999
  it.first := 0

stops when it.third > 0

invariant Hoisted
  it.first != 5

check all
  FREE = true
  expect holds

check again like all
  expect holds
"""
"""A violation is one step away; there are some 10^9 states."""

SHORT = """protocol Short

state
  it
    at: 0..3 = 0

fair action go
  it.at := if it.at == 3 then 0 else it.at + 1

invariant Low
  it.at <= 3

liveness Returns
  always eventually it.at == 0

check one
  expect holds

check two
  expect Low holds
"""

SIGNALS = {"SIGINT": (130, "interrupted"), "SIGTERM": (143, "terminated")}


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    (here / "long.model").write_text(LONG, encoding="utf-8")
    (here / "short.model").write_text(SHORT, encoding="utf-8")


def started(here: Path, *command: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [sys.executable, *command],
        cwd=here,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


# --- a signal when the first violation was told -------------------------------------------------


UNBOUNDED = (
    "import runpy; from modelcheck.core.results import control, word_steps\n"
    "control.STATES_OF_A_FAILED_CHECK = word_steps.QUICK_WORK = 10**12\n"
    "runpy.run_module('modelcheck', run_name='__main__')"
)
"""Runs a command whose searches go on after a failure. Not every command has `--keep-going`."""


def interrupted(here: Path, name: str, *arguments: str) -> str:
    """What is printed of a search that is sent the signal as soon as it tells of a violation."""
    process = started(here, "-c", UNBOUNDED, *arguments)
    assert process.stderr is not None
    first = process.stderr.readline()
    process.send_signal(signal.Signals[name])
    out, err = process.communicate(timeout=120)
    assert first.startswith("note: "), first + err
    assert "Hoisted fails after 1 step; the search continues" in first
    code, word = SIGNALS[name]
    assert process.returncode == code
    assert err.strip() == word
    return out


@pytest.mark.nightly
@pytest.mark.parametrize("name", SIGNALS)
def test_finished_checks_are_kept_and_summed_up(here: Path, name: str) -> None:
    out = interrupted(here, name, "check", "short.model", "long.model")
    assert out.startswith("short.model:\nPASS  one") and "\nPASS  two" in out
    assert "expected to hold, but Hoisted fails after 1 step" in out
    assert re.search(r"stopped by an interruption; at least [\d,]+ states, depth at least", out)
    assert "choose(5)" in out  # the trace
    assert out.splitlines()[-1].startswith("1 failed, 2 passed, 1 not run in ")


@pytest.mark.nightly
def test_json_is_whole(here: Path) -> None:
    out = interrupted(here, "SIGTERM", "check", "long.model", "--format", "json")
    (check,) = json.loads(out)["files"][0]["checks"]
    assert (check["verdict"], check["as_expected"]) == ("violated", False)
    assert check["limits"] == ["an interruption"]
    assert check["distinct"] > 1000
    early = next(each for each in check["properties"] if each["name"] == "Hoisted")
    assert early["trace"] is not None


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (("trace", "long.model", "all"), "choose(5)"),
        (("matrix", "long.model"), "Hoisted fails"),
        (("record", "long.model"), "not recorded: all"),
        (("why-not", "long.model", "all", "go", "--at", "0"), "stopped by an interruption"),
    ],
    ids=lambda given: given[0] if isinstance(given, tuple) else "",
)
def test_every_search_tells_what_it_has(here: Path, arguments: tuple[str, ...], said: str) -> None:
    assert said in interrupted(here, "SIGINT", *arguments)


# --- a signal at a certain place ----------------------------------------------------------------

HOOKED = """
import os, signal, sys, time
import {module} as module
from modelcheck.frontends.commands import interruption
interruption._PATIENCE_SECONDS = {patience}
whole = module.{place}
command = os.getpid()
def hook(*given, **named):
    module.{place} = whole
    os.kill(command, signal.{name})
    {then}
    return whole(*given, **named)
module.{place} = hook
from modelcheck.frontends.cli import entry_point
entry_point(sys.argv[1:])
"""


def at(
    here: Path, name: str, place: str, *arguments: str, then: str = "pass", patience: float = 0.5
) -> str:
    """What is printed if the signal comes when a function is called for the first time.

    patience  the seconds after which code that does not poll is interrupted by an exception
    """
    module, _, function = place.rpartition(".")
    script = HOOKED.format(
        module=f"modelcheck.{module}", place=function, name=name, then=then, patience=patience
    )
    process = started(here, "-c", script, *arguments)
    out, err = process.communicate(timeout=120)
    code, word = SIGNALS[name]
    assert (process.returncode, err.strip()) == (code, word)
    return out


ASKS = "time.sleep(0.2)"
"""So that the search is asked again how far it is."""

WORKS_ON = "time.sleep(100)"
"""As a compiler does, which asks nobody whether to go on."""


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", SIGNALS)
@pytest.mark.parametrize("then", [ASKS, WORKS_ON], ids=["asks", "works on"])
def test_what_was_decided_before_liveness_is_kept(here: Path, name: str, then: str) -> None:
    place = "engines.native.graph.liveness.lower_claims"
    out = at(here, name, place, "check", "short.model", "-j1", then=then)
    first, *_, last = out.splitlines()
    assert first.startswith("UNDECIDED  one")
    assert "Returns is undecided" in first and "4 states, depth 4" in first
    assert last.startswith("1 undecided, 1 not run in ")


@pytest.mark.nightly
def test_a_worker_that_does_not_poll_keeps_what_was_decided(here: Path) -> None:
    place = "engines.native.graph.liveness.lower_claims"  # which the long check never reaches
    call = ("check", "short.model", "long.model", "one", "all", "--keep-going", "-j2")
    out = at(here, "SIGINT", place, *call, then=WORKS_ON)
    assert "UNDECIDED  one" in out and "4 states, depth 4" in out


def test_the_compiler_is_left_alone_with_its_work(here: Path) -> None:
    place = "engines.native.engine.prepare"
    out = at(here, "SIGTERM", place, "check", "short.model", "two", then=WORKS_ON)
    assert out.startswith("UNDECIDED  two  stopped by an interruption; at least 0 states")
    assert out.splitlines()[-1].startswith("1 undecided in ")


def test_no_success_is_claimed_if_the_rest_was_not_run(here: Path) -> None:
    """The first check is as expected, and a signal comes while its line is printed."""
    out = at(here, "SIGINT", "report.checks.summary.line", "check", "short.model", "-j1")
    assert out.splitlines()[-1].startswith("1 passed, 1 not run in ")


def test_a_document_that_is_being_written_is_finished(here: Path) -> None:
    out = at(
        here, "SIGTERM", "report.json_output.document", "check", "short.model", "--format", "json"
    )
    assert len(json.loads(out)["files"][0]["checks"]) == 2


def test_a_question_is_answered_as_far_as_the_search_went(here: Path) -> None:
    # The search must get to poll, however long a busy machine takes to compile it.
    call = ("why-not", "long.model", "all", "never")
    out = at(here, "SIGINT", "explaining.nearest_enabled.NativeRun", *call, patience=100)
    assert (
        "never cannot be taken in any visited state: a limit stopped the search (an interr" in out
    )


# --- the time of the whole command --------------------------------------------------------------


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    "command",
    [
        "check short.model long.model",
        "trace short.model one",
        "matrix long.model",
        "record short.model",
        "simulate short.model one --runs 1000000000000",
        "why-not long.model all never",
        "prove commit/two_phase",
        "prove --bounded 50 short.model",
        f"replay {Path(__file__).parents[3] / 'counterexamples'}",
    ],
    ids=lambda each: " ".join(each.split()[: 1 + ("--bounded" in each)]),
)
def test_without_time_no_command_claims_success(here: Path, command: str) -> None:
    process = started(here, "-m", "modelcheck", *command.split(), "--total-seconds", "0")
    _, err = process.communicate(timeout=120)
    assert (process.returncode, err.strip()) == (3, "stopped by --total-seconds")


@pytest.mark.nightly
def test_what_is_done_in_time_is_not_disturbed(here: Path) -> None:
    process = started(here, "-m", "modelcheck", "short.model", "--total-seconds", "inf")
    assert (process.communicate(timeout=120)[1], process.returncode) == ("", 0)


def test_the_time_ends_what_asks_nobody_and_a_surprise_still_counts(here: Path) -> None:
    script = (
        "import time; from modelcheck.frontends import cli\n"
        "from modelcheck.frontends.commands.console import Console\n"
        "from modelcheck.frontends.commands.events import ExitCode\n"
        "Console.empty_ci_files = lambda out: (out.emit(ExitCode(1)), time.sleep(1000))\n"
        "cli.entry_point(['short.model', '--total-seconds', '1'])"
    )
    process = started(here, "-c", script)
    _, err = process.communicate(timeout=120)
    assert (process.returncode, err.strip()) == (1, "stopped by --total-seconds")


def test_the_exit_code_is_kept_if_the_time_ends_inside_exec(here: Path) -> None:
    # attrs and `namedtuple` execute strings while a module is imported.
    (here / "late.py").write_text(
        "import time; from modelcheck.frontends import cli\n"
        "from modelcheck.frontends.commands.console import Console\n"
        "Console.empty_ci_files = lambda out: exec('time.sleep(1000)')\n"
        "cli.entry_point(['short.model', '--total-seconds', '0'])",
        "utf-8",
    )
    process = started(here, "-m", "late")
    _, err = process.communicate(timeout=120)
    assert (process.returncode, err.strip()) == (3, "stopped by --total-seconds")


# --- what is told while a search goes on --------------------------------------------------------


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.mark.parametrize("stream", [io.StringIO, Terminal])
def test_a_violation_is_told_once(
    stream: type[io.StringIO], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "stderr", stream())
    found = PropertyResult("Small", "invariant", Verdict.FAILS, 3)
    with progress("large") as advance:
        assert not advance(Snapshot(10, 20, 3, 5, 1, 0, 0.5, (found,)))  # may soon be over
        assert "Small fails" not in sys.stderr.getvalue()
        for seconds in (1.5, 2.0):
            assert not advance(Snapshot(10, 20, 3, 5, 1, 0, seconds, (found,)))
        told = sys.stderr.getvalue()
    line = "note: large: Small fails after 3 steps; the search continues\n"
    assert told.count(line) == 1


def test_the_progress_line_says_what_is_judged(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "stderr", Terminal())
    monkeypatch.setattr("modelcheck.frontends.commands.terminal._QUIET_SECONDS", 0.0)
    with progress("it") as advance:
        for done in (25, 50):
            time.sleep(0.11)  # it is not written more often
            advance(Snapshot(100, 200, 3, 100, done, 0, 1.0, checking="Answered"))
    assert "checking Answered, 50% of this pass" in sys.stderr.getvalue()


# --- a trace that is asked for ------------------------------------------------------------------


@pytest.mark.nightly
def test_a_trace_ends_the_search_as_soon_as_it_is_known(here: Path) -> None:
    """All 10^9 states would take minutes, and more memory than there is."""
    process = started(here, "-m", "modelcheck", "trace", "long.model", "all", "Hoisted")
    out, _ = process.communicate(timeout=120)
    assert process.returncode == 1
    assert "but Hoisted fails after 1 step" in out and "stopped by" not in out
    assert "choose(5)" in out


def test_a_trace_says_what_it_did_not_look_for(here: Path) -> None:
    """The check expects more than the wanted violation, and that was not looked for."""
    more = LONG + "\ncheck both like all\n  expect Hoisted fails, distinct 7\n"
    (here / "both.model").write_text(more, encoding="utf-8")
    process = started(here, "-m", "modelcheck", "trace", "both.model", "both", "Hoisted")
    out, _ = process.communicate(timeout=120)
    assert process.returncode == 0
    assert "choose(5)" in out and "the check's other expectations were not examined" in out


def test_an_interruption_that_meets_a_destructor_is_not_lost() -> None:
    class Slow:
        def __del__(self) -> None:
            signal.raise_signal(signal.SIGTERM)
            time.sleep(60)

    with pytest.raises(KeyboardInterrupt), StopSignals().listening():
        Slow()
        time.sleep(60)


def test_an_object_whose_construction_was_interrupted_is_dropped_silently(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def interrupted(_: object) -> None:
        signal.raise_signal(signal.SIGINT)
        time.sleep(60)

    reported: list[str] = []
    monkeypatch.setattr(sys, "unraisablehook", lambda lost: reported.append(repr(lost.exc_value)))
    # The destructor of a context reads an attribute that is set after this call.
    monkeypatch.setattr(z3.z3, "Z3_mk_context_rc", interrupted)
    with suppress(KeyboardInterrupt), StopSignals().listening():
        z3.Context()
    gc.collect()
    assert reported == []


def test_without_an_interruption_an_error_in_a_destructor_is_reported(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class Broken:
        def __del__(self) -> None:
            raise AttributeError("missing")

    reported: list[str] = []
    monkeypatch.setattr(sys, "unraisablehook", lambda lost: reported.append(str(lost.exc_value)))
    with StopSignals().listening():
        Broken()
    assert reported == ["missing"]
