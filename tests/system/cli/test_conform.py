"""`modelcheck conform` for logs: exit codes, reports, and every kind of invalid input."""

from __future__ import annotations

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.command import Ran, run
from tests.corpus import ROOT

LOGS = ROOT / "docs" / "examples" / "logs"
GOOD = b'{"step": "acquire", "time": 5}\n'


def conform(*words: object, input: str | None = None, cwd: Path = LOGS) -> Ran:
    command = ("conform", "fencing/fenced_leader", "fenced", *map(str, words))
    return run(*command, input=input, cwd=cwd, COLUMNS="80")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("words", "code", "status", "element"),
    [
        (["store.jsonl"], 0, "PASS", "system-out"),
        (["stale.jsonl"], 1, "FAIL", "failure"),
        (["store.jsonl", "-D", "MAX_VALUE=2"], 3, "UNDECIDED", "error"),
    ],
)
def test_exit_code_text_json_and_junit_agree(
    words: list[str], code: int, status: str, element: str, tmp_path: Path
) -> None:
    text = conform(*words, "--junit", tmp_path / "junit.xml")
    assert (text.code, text.out.split()[0]) == (code, status)
    assert all(len(line) <= 80 for line in text.out.splitlines() if "-->" not in line)
    [case] = ElementTree.parse(tmp_path / "junit.xml").iter("testcase")
    assert [child.tag for child in case] == [element]
    data = conform(*words, "--format", "json")
    record = json.loads(data.out)["files"][0]["logs"]
    assert (data.code, record["status"]) == (code, status.lower())


def test_the_reference_page_lists_the_json_keys() -> None:
    record = json.loads(conform("stale.jsonl", "--format", "json").out)["files"][0]["logs"]
    page = (ROOT / "docs" / "reference" / "json.md").read_text("utf-8")
    section = page.partition("\n## Logs\n")[2].partition("\n## ")[0]
    cells = re.findall(r"^\| (`.*?`) \|", section, re.MULTILINE)
    assert set(re.findall(r"`(\w+)`", " ".join(cells))) == {*record, *record["dead_end"]}
    assert record["allowed_by"] == ["read_before_fence"]
    assert record["dead_end"]["event"]["line"] == 7


def test_a_log_can_come_from_the_standard_input() -> None:
    assert conform("-", input=(LOGS / "stale.jsonl").read_text("utf-8")).code == 1


@pytest.mark.parametrize(
    ("line", "id", "column"),
    [
        (b'{"step": "send"', "invalid-json", 15),
        (b'{"step": send}', "invalid-json", 10),
        (b'{"step": "send"}{"step": "send"}', "invalid-json", 17),
        (b'["send"]', "invalid-json", 1),
        (b"\x00\x00", "invalid-json", 1),
        (b'{"step": ' + b"9" * 5000 + b"}", "invalid-json", 1),
        (b'{"step": "\xff"}', "not-utf8", 11),
        (b'{"step": "sned"}', "invalid-event", 10),
        (b'{"step": 3}', "invalid-event", 10),
        (b'{"step": null}', "invalid-event", 2),
        (b'{"step": "send", "args": {"m": "a"}}', "invalid-event", 27),
        (b'{"step": "send", "args": ["a"]}', "invalid-event", 26),
        (b'{"step": "send", "arg": {"n": "a"}}', "invalid-event", 18),
        (b'{"step": "?", "args": {"n": "a"}}', "invalid-event", 15),
        (b'{"step": "send", "after": {"store.x": 1}}', "invalid-event", 28),
        (b'{"step": "send", "after": {"store.value": true}}', "invalid-event", 43),
        (b'{"step": "send", "after": {"store.value": 1.0}}', "invalid-event", 43),
        (b'{"step": "send", "after": {"a.role": "Led"}}', "invalid-event", 38),
        (b'{"step": "send", "after": {"network.writes": [{}]}}', "invalid-event", 46),
        (b'{"step": "send", "time": [9, 8]}', "invalid-event", 26),
        (b'{"step": "send", "time": NaN}', "invalid-event", 26),
        (b'{"step": "send", "time": "noon"}', "invalid-event", 26),
        (b'{"step": "send", "maybe": 1}', "invalid-event", 27),
        (b'{"step": "send", "key": 1}', "invalid-event", 18),
        (b'{"step": "send", "time": 4}', "time-order", 18),
    ],
    ids=lambda value: repr(value)[:60],
)
def test_an_invalid_line_is_an_error_with_its_place(
    line: bytes, id: str, column: int, tmp_path: Path
) -> None:
    (tmp_path / "log").write_bytes(GOOD + b"\n" + line)
    ran = conform("log", cwd=tmp_path)
    assert ran.code == 2
    assert ran.out.startswith(f"error[{id}]")
    assert f"--> log:3:{column}\n" in ran.out


@pytest.mark.parametrize(
    "content", [b"", b'{"level": "info"}\n', b'{"step": "?"}\n{"step": "send", "maybe": true}\n']
)
def test_a_log_without_events_is_no_pass(content: bytes, tmp_path: Path) -> None:
    (tmp_path / "log").write_bytes(content)
    ran = conform("log", cwd=tmp_path)
    assert (ran.code, ran.out.partition(":")[0]) == (2, "error[no-events]")


@pytest.mark.parametrize(
    ("words", "id"),
    [
        (["missing.jsonl"], "unreadable-file"),
        (["."], "unreadable-file"),
        (["store.jsonl", "--unlogged", "crash,suspected"], "log-option"),
        (["store.jsonl", "--opaque", "Node"], "log-option"),
        (["store.jsonl", "-D", "Node=1"], "log-option"),
    ],
)
def test_an_invalid_command_line_is_an_error(words: list[str], id: str) -> None:
    ran = conform(*words)
    assert (ran.code, ran.out.partition(":")[0]) == (2, f"error[{id}]")


def test_a_report_does_not_overwrite_a_log(tmp_path: Path) -> None:
    (tmp_path / "log").write_bytes(GOOD)
    assert conform("log", "--junit", "log", cwd=tmp_path).code == 2
    assert (tmp_path / "log").read_bytes() == GOOD
