"""An `expect` line changes neither a trace nor a note about it.

There is one exception: an expected failure is never said to happen "only since your edit".
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from modelcheck.frontends.browse.server import Server
from tests.command import run

STALE_KEY = """\
protocol StaleKey

state
  server
    key: 1..2 = 1
  client
    key: 1..2 = 1
    attempts: int = 0
    waiting: bool = false
    accepted: bool = false

fault rotate at most 1
  when client.attempts == 0
  server.key := 2

fair action attempt
  when not client.accepted and not client.waiting
  limit client.attempts < 3
  client.attempts += 1
  client.waiting  := true

fair action answer
  when client.waiting
  client.waiting  := false
  client.accepted := client.key == server.key

stops when client.accepted

liveness GetsIn
  eventually client.accepted

check found
  expect holds

check kept
  expect GetsIn blocks
"""

SHORTCUT = """\
protocol Shortcut
state
  counter
    value: 0..5 = 0
fault jump at most 1
  when counter.value == 0
  counter.value := 3
action up
  when counter.value < 3
  counter.value += 1
stops when true
invariant Small
  counter.value < 3
check kept
  expect Small fails
"""
WITH_A_LONGER_FAILURE = {
    "bounded fault": SHORTCUT,
    "unbounded fault": SHORTCUT.replace(" at most 1", ""),
    "expected length": SHORTCUT.replace("fails", "fails in 1 step"),
    "inferred bounds": SHORTCUT.replace("0..5 = 0", "int = 0\n    log: seq of bool = []").replace(
        "+= 1\n", "+= 1\n  counter.log := counter.log ++ [true]\n"
    ),
    "two violations": SHORTCUT.replace("check", "invariant Calm\n  not counter.jumped\ncheck")
    .replace("= 0\nfault", "= 0\n    jumped: bool = false\nfault")
    .replace(":= 3\n", ":= 3\n  counter.jumped := true\n")
    .replace("  expect", "  expect Calm fails\n  expect"),
}


@pytest.fixture(autouse=True)
def model(here: Path) -> Path:
    path = here / "m.model"
    path.write_text(STALE_KEY, "utf-8")
    return path


@pytest.mark.nightly
def test_an_expected_block_has_the_same_run_and_notes() -> None:
    found, kept = (run("trace", "m.model", name).out.partition("\n") for name in ("found", "kept"))
    assert kept[2] == found[2].replace("m.model found", "m.model kept")
    assert " 7  answer" in kept[2] and "whatever the limits" in kept[2]
    checked = run("check", "m.model", "kept").out
    assert "XFAIL" in checked and " at the limit `" not in checked and "false alarm" not in checked


def test_a_record_has_the_whole_run_and_the_step_that_blocks(model: Path) -> None:
    record = "counterexamples/m/kept.json"
    assert run("record", "m.model", "kept").code == 0
    shown = run("trace", record).out
    assert " 7  answer" in shown and "GetsIn blocks after step 1" in shown
    # The goal is now within reach after the blocking step, but not from the end of the run.
    refresh = "action refresh\n  when client.attempts == 0\n  client.key := server.key\n"
    model.write_text(STALE_KEY + refresh, "utf-8")
    assert "can be reached after step 1 now" in run("trace", record).out


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("case", WITH_A_LONGER_FAILURE)
def test_a_record_has_the_run_without_faults_that_trace_shows(model: Path, case: str) -> None:
    model.write_text(WITH_A_LONGER_FAILURE[case], "utf-8")
    record = Path("counterexamples/m/kept.json")
    checked = run("check", "m.model")
    assert checked.code == 0 and "Small fails after 1 step" in checked.out, checked.both
    assert " 3  up" in run("trace", "m.model", "kept").out
    assert run("record", "m.model", "kept").code == 0
    leading = json.loads(record.read_text("utf-8"))["findings"][0]
    assert [entry["step"] for entry in leading["trace"]] == ["init", "up", "up", "up"]
    assert run("replay", str(record)).code == 0
    assert "modelcheck trace ./kept.json Small" in record.with_suffix(".md").read_text("utf-8")
    assert " 3  up" in run("trace", "./kept.json", "Small", cwd=record.parent).out


def test_browse_opens_the_run_without_faults(model: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    model.write_text(SHORTCUT, "utf-8")
    answers: list[Callable[[str, str], str]] = []

    def serve(server: Server, answer: Callable[[str, str], str], _is_over: object) -> None:
        server.server_close()
        answers.append(answer)

    monkeypatch.setattr(Server, "serve", serve)
    query = urlsplit(run("browse", "m.model", "kept", "--no-open").out.split()[0]).query
    titles = re.findall(r'"title": ?"(.*?)"', answers[0]("run", query))
    assert "Small fails after 3 steps with no fault" in titles
