"""A failed check shows one run, and every view shows the same one."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import pytest

import modelcheck
from modelcheck.frontends.api.description import picture
from modelcheck.frontends.browse.first_check import failed_check, usual_check
from modelcheck.frontends.browse.server import Server
from tests.command import run
from tests.loading import load
from tests.system.deciding.repository import BROKEN, STOCK

WAKEUP = """\
protocol Wakeup
state
  queue
    has_job: bool = false
    is_done: bool = false
    has_listener: bool = false
    is_notified: bool = false
    is_up: bool = true
fair process producer
  when queue.is_up
  action push
    queue.has_job := true
  action notify
    queue.is_notified := queue.has_listener
fair process consumer
  action look
    let found = queue.has_job
  if not found
    action listen
      queue.has_listener := true
    action wake
      when queue.is_notified
  action work
    queue.is_done := true
fault outage at most 1
  queue.is_up := false
stops when producer at end
liveness Done
  eventually queue.is_done
check main
  expect holds
"""
"""The shortest traces need the outage. The lost wakeup, which is the real bug, does not."""

LEADING = "Done blocks after 3 steps with no fault"

COUNTER = """\
protocol Counter
state
  s
    x: 0..9 = 0
    is_broken: bool = false
fair action add
  when s.x < 9
  s.x += 1
fault break_it at most 1
  s.is_broken := true
stops when true
invariant Whole
  not s.is_broken
always possible Restart
  s.x == 0
invariant Seven
  s.x < 7
invariant Five
  s.x < 5
invariant Three
  s.x < 3
lemma Two
  s.x < 2
invariant One
  s.x < 1
check main
  expect holds, One fails
check hopeful
  faults none
  expect Whole fails
"""


@pytest.fixture(autouse=True)
def _models(here: Path) -> None:
    Path("wakeup.model").write_text(WAKEUP, "utf-8")
    Path("counter.model").write_text(COUNTER, "utf-8")


def printed(call: str) -> str:
    done = run(*shlex.split(call), "--engine", "reference")
    assert done.code == 1, done.both
    return done.out


def steps_in(text: str) -> list[str]:
    """Return the actions in all trace tables of a text."""
    return re.findall(r"^[ >]*\d+[ !] (\w+)", text, re.MULTILINE)


def test_each_text_has_only_the_run_without_faults() -> None:
    result = modelcheck.check("wakeup.model", engine="reference")
    texts = [printed("check wakeup.model"), printed("trace wakeup.model")]
    for text in (*texts, str(result), str(result["main"])):
        assert LEADING in text.splitlines()[0]
        assert steps_in(text) == ["init", "look", "push", "notify", "listen"]
        assert len(text.splitlines()) <= 45
    drawn = picture(result)
    assert drawn is not None and "notify" in drawn and "outage" not in drawn


def test_pictures_and_reports_lead_with_that_run() -> None:
    assert "outage" not in printed("trace wakeup.model --format mermaid")
    printed("trace wakeup.model --svg run.svg --html run.html")
    assert "outage" not in Path("run.svg").read_text("utf-8")
    assert LEADING in Path("run.html").read_text("utf-8")
    printed("check wakeup.model --html out --sarif out.sarif --junit out.xml")
    first = re.findall(r"traces/[\w-]+\.html", Path("out/index.html").read_text("utf-8"))[0]
    assert LEADING in Path("out", first).read_text("utf-8")
    problems = json.loads(Path("out.sarif").read_text("utf-8"))["runs"][0]["results"]
    assert "main Done --faults none" in problems[0]["message"]["text"]
    assert "outage" not in steps_in(Path("out.xml").read_text("utf-8"))


def test_the_name_of_another_violation_selects_its_run() -> None:
    assert "a deadlock after 3 steps" in printed("check wakeup.model").splitlines()[0]
    assert "outage" in steps_in(printed("trace wakeup.model main deadlock"))


def test_browse_opens_the_same_run(monkeypatch: pytest.MonkeyPatch) -> None:
    answers: list[Callable[[str, str], str]] = []

    def serve(server: Server, answer: Callable[[str, str], str], _is_over: object) -> None:
        server.server_close()
        answers.append(answer)

    monkeypatch.setattr(Server, "serve", serve)
    query = urlsplit(run("browse", "wakeup.model", "main", "--no-open").out.split()[0]).query
    for more, has_fault in (("", False), ("&show=queue.is_up", False), ("&property=Done", True)):
        titles = re.findall(r'"title": ?"(.*?)"', answers[0]("run", query + more))
        assert titles and any("with no fault" in each for each in titles) != has_fault


def test_runs_are_ordered_by_faults_then_kind_then_length() -> None:
    text = printed("check counter.model main")
    assert steps_in(text) == ["init", "add", "add", "add"]
    assert "; also violated: Five, Seven, Restart, Two and 1 more" in text.splitlines()[0]


def test_failures_are_repeated_at_the_end_only_among_several_results() -> None:
    assert printed("check counter.model").splitlines()[-3:-1] == [
        "FAILED counter.model main: Three fails after 3 steps",
        "FAILED counter.model hopeful: expected Whole to fail, but it holds",
    ]
    assert "FAILED" not in printed("check counter.model main")


@pytest.mark.parametrize(
    ("text", "chosen"),
    [(BROKEN, "&check=main"), (STOCK, ""), ("protocol (", "")],
    ids=["fails", "passes", "rejected"],
)
def test_browse_opens_a_failed_check_rather_than_an_expected_failure(
    monkeypatch: pytest.MonkeyPatch, text: str, chosen: str
) -> None:
    monkeypatch.setattr(Server, "serve", lambda server, *_: server.server_close())
    monkeypatch.setattr("modelcheck.frontends.commands.browse._SECONDS_TO_CHOOSE", 3600.0)
    Path("stock.model").write_text(text, "utf-8")
    address = run("browse", "stock.model", "--no-open").out.split()[0]
    assert urlsplit(address).query == f"file=stock.model{chosen}"


@pytest.mark.parametrize(
    ("expected", "opened", "searched"),
    [("Whole fails", "last", ["main"]), ("holds", "main", ["main", "last"])],
)
def test_browse_does_not_search_a_last_check_that_it_opens_anyway(expected, opened, searched):
    file = load(f"{WAKEUP}invariant Whole\n  queue.is_up\ncheck last\n  expect {expected}\n")
    asked = []
    assert failed_check(file, asked.append) is None
    assert (usual_check(file), asked) == (opened, searched)
