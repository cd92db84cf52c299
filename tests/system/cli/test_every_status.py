"""Each command that gives a verdict, with each status that it can have.

The text, the exit code, JSON, JUnit, SARIF and the result of the Python function must all agree.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck import Result, Status
from modelcheck.frontends.cli import program
from modelcheck.proving.bounded_check import run_bounded
from tests.command import run

PASS, FAIL, UNDECIDED = Status.PASS, Status.FAIL, Status.UNDECIDED

COUNTER = """\
protocol Counter

axis MAX: 1..3 = {top}

state
  counter
    value: 0..3 = 0

action up
  when counter.value < MAX
  counter.value += 1
{more}
stops when true

invariant Low
  counter.value < 3

check small
  expect {expected}

proof Always
  with MAX = {top}
  Low by induction
"""
GUARD_LINE = 10

MODELS = {
    "right": COUNTER.format(top=2, expected="holds", more=""),
    "wrong": COUNTER.format(top=3, expected="holds", more=""),
    "known": COUNTER.format(top=3, expected="Low fails", more=""),
    "growing": COUNTER.format(top=2, expected="holds\n  MAX = 2", more="").replace("axis", "param"),
    # No property needs the guard of `reset`, which is a finding of a strict audit.
    "weak": COUNTER.format(
        top=2,
        expected="holds",
        more="action reset\n  when counter.value == 2\n  counter.value := 0\n",
    ),
}

LOGS = {
    "two": [{"step": "up"}] * 2,
    "jump": [{"step": "up", "after": {"counter.value": 2}}],
}

CHILD = """\
import json, sys
for line in sys.stdin:
    request = json.loads(line)
    reply = {"id": request["id"]}
    if request["op"] == "hello":
        reply |= {"actions": ["up"], "atomic": True}
    elif request["op"] == "start":
        value = 0
    elif request["op"] == "observe":
        reply["state"] = {"counter.value": value}
    elif request["op"] == "step":
        value = min(value + 1, int(sys.argv[1]))
    print(json.dumps(reply), flush=True)
"""


class Counter:
    """The same system as CHILD."""

    atomic = True

    def __init__(self, top: int) -> None:
        self.top, self.value = top, 0

    def up(self) -> None:
        self.value = min(self.value + 1, self.top)

    def observe(self) -> dict[str, int]:
        return {"counter.value": self.value}


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    for name, text in MODELS.items():
        Path(f"{name}.model").write_text(text, "utf-8")
    for name, events in LOGS.items():
        Path(f"{name}.jsonl").write_text("\n".join(map(json.dumps, events)), "utf-8")
    Path("child.py").write_text(CHILD, "utf-8")


def small(name: str) -> modelcheck.Check:
    return modelcheck.load(name)["small"]


def prove(name: str, seconds: float | None = None) -> Result:
    return modelcheck.prove(name, seconds=seconds)


def conform(log: str, unlogged: tuple[str, ...] = (), states: int | None = None) -> Result:
    return modelcheck.conform("right", "small", [log], unlogged=unlogged, states=states)


def drive(top: int, steps: int | None = None) -> Result:
    try:
        return modelcheck.drive("right", "small", Counter, top, steps=steps)
    except (modelcheck.Mismatch, modelcheck.Undecided) as raised:
        return raised.result


CASES: list[tuple[str, Status, Callable[[], Result] | None]] = [
    ("check right", PASS, lambda: modelcheck.check(small("right"))),
    ("check known", PASS, lambda: modelcheck.check(small("known"))),
    ("check wrong", FAIL, lambda: modelcheck.check(small("wrong"))),
    ("check right --states 1", UNDECIDED, lambda: modelcheck.check(small("right"), states=1)),
    # The check holds as it is written, and fails with MAX = 3.
    ("check growing --grow 600s", FAIL, None),
    ("prove known --bounded 3", PASS, lambda: run_bounded(small("known"), 3)),
    ("prove wrong --bounded 3", FAIL, lambda: run_bounded(small("wrong"), 3)),
    ("prove right --bounded 3", UNDECIDED, lambda: run_bounded(small("right"), 3)),
    ("prove right", PASS, lambda: prove("right")),
    ("prove wrong", FAIL, lambda: prove("wrong")),
    ("prove right --seconds 0", UNDECIDED, lambda: prove("right", 0)),
    ("simulate known", PASS, lambda: modelcheck.simulate("known")),
    ("simulate wrong", FAIL, lambda: modelcheck.simulate("wrong")),
    ("simulate right --runs 5", UNDECIDED,
     lambda: modelcheck.simulate("right", runs=5)),
    (f"audit right --line {GUARD_LINE} --larger 0", PASS,
     lambda: modelcheck.audit("right", lines=[GUARD_LINE], larger=0)),
    ("audit wrong", FAIL, lambda: modelcheck.audit("wrong")),
    ("audit weak --strict", FAIL, lambda: modelcheck.audit("weak", strict=True)),
    ("audit right --seconds 0", UNDECIDED, lambda: modelcheck.audit("right", seconds=0)),
    ("conform right small two.jsonl", PASS, lambda: conform("two.jsonl")),
    ("conform right small jump.jsonl", FAIL, lambda: conform("jump.jsonl")),
    ("conform right small jump.jsonl --unlogged up --states 1", UNDECIDED,
     lambda: conform("jump.jsonl", ("up",), states=1)),
    ("drive right small -- PYTHON child.py 2", PASS, lambda: drive(2)),
    ("drive right small -- PYTHON child.py 3", FAIL, lambda: drive(3)),
    ("drive right small --steps 1 -- PYTHON child.py 2", UNDECIDED, lambda: drive(2, steps=1)),
    ("matrix right", PASS, None),
    ("matrix wrong", FAIL, None),
    ("matrix right --states 1", UNDECIDED, None),
    # The check has its verdict here, but the cell with MAX = 3 has none.
    ("matrix right --depth 3", UNDECIDED, None),
    # A record is replayed or it is not, so `replay` is never undecided.
    ("replay kept", PASS, None),
    ("replay outdated", FAIL, None),
]  # fmt: skip


def record_counterexample(directory: str) -> None:
    assert run("record", "known", "--into", directory).code == 0
    if directory == "outdated":
        Path("known.model").write_text(MODELS["right"], "utf-8")


def statuses_in(data: Any) -> Iterator[Status]:
    """Yield the status of each outermost result in JSON data."""
    if isinstance(data, dict) and "audit" in data:  # its checks are only a part of it
        yield from statuses_in(data["audit"])
    elif isinstance(data, dict) and data.get("status") is not None:
        yield Status(data["status"])
    elif isinstance(data, dict | list):
        for value in data.values() if isinstance(data, dict) else data:
            yield from statuses_in(value)


def last_status(text: str) -> Status:
    word = re.findall(r"(?m)^(PASS|XFAIL|FAIL|UNDECIDED)  ", text)[-1]
    return Status.PASS if word == "XFAIL" else Status[word]


@pytest.mark.parametrize(("call", "status", "function"), CASES, ids=[case[0] for case in CASES])
def test_every_output_has_the_same_status(
    call: str, status: Status, function: Callable[[], Result] | None
) -> None:
    command, *arguments = (sys.executable if word == "PYTHON" else word for word in call.split())
    if command == "replay":
        record_counterexample(*arguments)

    as_text = run(command, "--junit", "junit.xml", "--sarif", "out.sarif", *arguments)
    as_json = run(command, "--format", "json", *arguments)
    code = {PASS: 0, FAIL: 1, UNDECIDED: 3}[status]
    assert (as_text.code, as_json.code) == (code, code), as_text.out + as_text.err
    assert last_status(as_text.out) is status
    word = {PASS: "passed", FAIL: "failed", UNDECIDED: "undecided"}[status]
    if "XFAIL" in as_text.out and status is PASS:
        word = "failed as expected"
    assert word in as_text.out.strip().splitlines()[-1]

    in_json = list(statuses_in(json.loads(as_json.out)))
    assert in_json and Status.worst(in_json) is status

    marks = {("system-out", None): PASS, ("failure", "failed"): FAIL}
    marks["error", "not decided"] = UNDECIDED
    tests = ElementTree.parse("junit.xml").iter("testcase")
    in_junit = [marks[test[0].tag, test[0].get("type")] for test in tests]
    assert in_junit and Status.worst(in_junit) is status

    (sarif,) = json.loads(Path("out.sarif").read_text("utf-8"))["runs"]
    messages = sarif["results"] + sarif["invocations"][0]["toolExecutionNotifications"]
    assert any(message["level"] == "error" for message in messages) == (status is not PASS)

    if function is not None:
        result = function()
        assert (result.status, bool(result)) == (status, status is PASS)
        assert last_status(modelcheck.describe(result)) is status


def test_every_command_with_ci_files_has_cases() -> None:
    with_junit = {
        name
        for name, command in program.commands.items()
        if any(option.name == "junit" for option in command.params)
    }
    assert with_junit == {call.split()[0] for call, _, _ in CASES}
