"""Histories as others record them: Jepsen's EDN and JSON, failed calls, and mapped records."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import modelcheck
from modelcheck import SpecError, Status
from modelcheck.conformance.histories import edn
from modelcheck.conformance.histories.objects import load_object
from modelcheck.conformance.histories.result import HistoryResult
from tests.command import run
from tests.random_logs import Line, write_log

REGISTER = "CasRegister(Value = OptionalInt, first = none)"


def op(process: Any, kind: str, f: str, value: Any = None, **more: Any) -> Line:
    return {"process": process, "type": kind, "f": f, "value": value} | more


def both(process: int, kind: str, f: str, value: Any = None, **more: Any) -> list[Line]:
    return [op(process, "invoke", f, value, **more), op(process, kind, f, value, **more)]


def read(value: Any, **more: Any) -> list[Line]:
    return [op(9, "invoke", "read", **more), op(9, "ok", "read", value, **more)]


def as_edn(value: Any, between: str = ", ") -> str:
    if isinstance(value, dict):
        keywords = {k: f":{v}" for k, v in value.items() if k in ("type", "f") or v == "nemesis"}
        pairs = (f":{k} {keywords.get(k) or as_edn(v)}" for k, v in value.items())
        return "{" + between.join(pairs) + "}"
    if isinstance(value, list):
        return f"[{' '.join(map(as_edn, value))}]"
    return "nil" if value is None else json.dumps(value)


FORMATS = {
    "EDN lines": lambda ops: "\n".join(map(as_edn, ops)),
    "EDN vector": lambda ops: "[" + "\r\n ".join(map(as_edn, ops)) + "]\r\n",
    "EDN on one line": lambda ops: "[" + " ".join(map(as_edn, ops)) + "]",
    "EDN list": lambda ops: "; a { comment\n(" + "\n".join(as_edn(e, ",\n ") for e in ops) + "\n)",
    "EDN records": lambda ops: "\n".join(f"#jepsen.history.Op{as_edn(each)}" for each in ops),
    "JSON lines": lambda ops: "\n".join(map(json.dumps, ops)),
    "JSON array": lambda ops: json.dumps(ops, indent=1),
    "JSON on one line": json.dumps,
}


def checked(folder: Path, text: str, object: str = REGISTER) -> HistoryResult:
    (folder / "history").write_bytes(text.encode("utf-8"))
    return modelcheck.check_history(folder / "history", object)


@pytest.mark.slow
@pytest.mark.parametrize("format", FORMATS)
def test_all_formats_give_the_same_verdicts(tmp_path: Path, format: str) -> None:
    start = both(0, "ok", "write", 1)
    start += [op("nemesis", "info", "start", 'cut off ["n1" {n2; #x')]
    start += both(1, "fail", "cas", [1, 2], error=["timeout", {"node": 1}])
    start += both(2, "info", "cas", [1, 3])
    good = checked(tmp_path, FORMATS[format](start + read(3)))
    assert good
    assert (good.operations, good.unfinished, good.failed, good.skipped) == (3, 1, 1, 1)
    text = FORMATS[format](start + read(2))
    violation = checked(tmp_path, text).violation
    assert violation is not None and violation.operation.returned is not None
    assert violation.operation.returned.line == text.count("\n", 0, text.rindex("{")) + 1


def pair(process: int, f: str, key: int, argument: Any, result: Any) -> list[Line]:
    return [op(process, "invoke", f, [key, argument]), op(process, "ok", f, [key, result])]


def get(value: str, key: str) -> list[Line]:
    return [op(0, "invoke", "get", key=key), op(0, "ok", "get", value, key=key)]


STORE = "KeyValue(Element = Character, CAPACITY = 9)"
APPENDS = both(0, "ok", "put", "ab", key="k") + both(0, "ok", "append", "c", key="k")
KEYED = pair(0, "write", 7, 1, 1) + pair(0, "cas", 7, [1, 2], [1, 2])
ACQUIRED = both(0, "ok", "acquire")

VERDICTS = {
    "a cas that is ok has succeeded": (REGISTER, both(0, "ok", "cas", [1, 2]), False),
    "a failed cas says nothing": (REGISTER, both(0, "fail", "cas", [None, 2]) + read(None), True),
    "a failed write has no effect": (REGISTER, both(0, "fail", "write", 1) + read(1), False),
    "info may take effect late": (
        REGISTER,
        both(0, "info", "write", 1) + read(None) + read(1),
        True,
    ),
    "nil is a result": (REGISTER, both(0, "ok", "write", 1) + read(None), False),
    "independent keys": (REGISTER, KEYED + pair(0, "read", 8, None, None), True),
    "a stale independent key": (REGISTER, KEYED + pair(0, "read", 7, None, 1), False),
    "a mutex": ("Mutex()", ACQUIRED + both(1, "ok", "release") + both(2, "ok", "acquire"), True),
    "two holders": ("Mutex()", ACQUIRED + both(1, "ok", "acquire"), False),
    "a release of nothing": ("Mutex()", both(1, "ok", "release"), False),
    "appends": (STORE, APPENDS + get("abc", "k") + get("", "other"), True),
    "a lost append": (STORE, APPENDS + get("ab", "k"), False),
    "true is not 1": (
        "Set(Value = int)",
        [op(0, "invoke", "add", 1), op(0, "ok", "add", True)] * 2,
        False,
    ),
    "an add that repeats its value": ("Set(Value = int)", both(0, "ok", "add", 1) * 2, True),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", VERDICTS)
def test_operations_mean_what_they_mean_in_jepsen(tmp_path: Path, name: str) -> None:
    object, ops, is_linearizable = VERDICTS[name]
    result = checked(tmp_path, FORMATS["EDN lines"](ops), object)
    assert result.verdict == ("linearizable" if is_linearizable else "not linearizable")


@pytest.mark.parametrize(
    "ops",
    [[op("nemesis", "info", "start")], both(0, "fail", "write", 1), both(0, "info", "write", 1)],
)
def test_a_history_without_a_success_is_undecided_and_says_so(
    tmp_path: Path, ops: list[Line]
) -> None:
    (tmp_path / "history.edn").write_text(FORMATS["EDN vector"](ops), "utf-8")
    ran = run("conform", "--object", REGISTER, "history.edn", cwd=tmp_path)
    assert ran.code == 3
    assert "no operation succeeded" in ran.out


FIRST = as_edn(op(0, "invoke", "write", 1, index=5)) + "\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "line", "message"),
    [
        (FIRST + "{:process 0, :type :ok", 2, "the file ends before this operation does"),
        (FIRST + '{:process 0, :error "cut}', 2, "the file ends before this operation does"),
        ("[" + FIRST, 1, "the file ends before the `]`"),
        ("[" + FIRST + "]\n" + FIRST, 3, "expected an operation"),
        (FIRST + "{:value [1 2}\n" + FIRST, 2, "where a `]` is missing"),
        (FIRST + "{:process}\n" + FIRST, 2, "not valid EDN"),
        (FIRST + "{:value 1/0}", 2, "not valid EDN"),
        (FIRST + "7", 2, "expected an operation"),
        (FIRST + "{:process 0, :type :ok}", 2, "not an operation of Jepsen"),
        (FIRST + '{:call "read", :by 1, :time 1.5}', 2, "not an operation of Jepsen"),
        (FIRST + "{:type :ok, :f :write}", 2, "lacks its `process`"),
        (FIRST + "{:process 0, :type :fail, :type :ok, :f :write}", 2, "the key `type` twice"),
        (FIRST + '{:value ["a"#tag 1]}', 2, "not valid EDN"),
        (as_edn(op(0, "invoke", "cas", [1, 2])) + as_edn(op(0, "ok", "cas", "no")), 1, "differs"),
        (FIRST + as_edn(op(0, "okay", "write", 1)), 2, "did you mean `ok`"),
        (FIRST + as_edn(op(1, "ok", "write", 1)), 2, "has no open operation"),
        (FIRST + as_edn(op(0, "ok", "read", 1)), 2, "but completes `read`"),
        (FIRST + as_edn(op(0, "ok", "write", 2)), 2, "differs from that of the call"),
        (FIRST + as_edn(op(0, "ok", "write", 1, index=4)), 2, "the index 4 comes after 5"),
        (FIRST + as_edn(op(0, "invoke", "read")), 2, "has not returned"),
        (FIRST + as_edn(op(1, "invoke", "txn")), 2, "has no operation `txn`"),
        (json.dumps(read(None), indent=1)[:-2], 13, "expected a comma"),
        (json.dumps(read(None), indent=1)[:-5], 12, "invalid JSON"),
    ],
)
def test_a_bad_file_is_an_error_at_its_line(
    tmp_path: Path, text: str, line: int, message: str
) -> None:
    (tmp_path / "history").write_text(text, "utf-8")
    ran = run("conform", "--object", REGISTER, "history", cwd=tmp_path)
    assert ran.code == 2
    assert f"history:{line}:" in ran.out
    assert message in ran.out


@pytest.mark.parametrize("value", [None, 1, [7], [7, 1, 1]], ids=str)
def test_the_result_of_a_call_with_a_key_needs_the_key(tmp_path: Path, value: Any) -> None:
    ops = [op(0, "invoke", "read", [7, None]), op(0, "ok", "read", value)]
    with pytest.raises(SpecError, match="the value has no key"):
        checked(tmp_path, FORMATS["EDN lines"](ops))


@pytest.mark.parametrize("value", [[7], [7, 1, 2]], ids=str)
def test_only_a_list_of_two_is_a_key_and_a_value(tmp_path: Path, value: list[int]) -> None:
    with pytest.raises(SpecError):
        checked(tmp_path, FORMATS["EDN lines"](both(0, "ok", "write", value)))


@pytest.mark.parametrize("format", ["EDN lines", "JSON lines", "JSON array"])
def test_named_fields_are_not_ignored_for_jepsen(tmp_path: Path, format: str) -> None:
    (tmp_path / "history").write_text(FORMATS[format](read(None, k=1)), "utf-8")
    with pytest.raises(SpecError, match="`--field`"):
        modelcheck.check_history(tmp_path / "history", REGISTER, fields={"key": "k"})


@pytest.mark.parametrize("format", ["EDN lines", "JSON lines"])
@pytest.mark.parametrize("field", ["time", "timestamp"])
def test_times_that_contradict_the_lines_are_a_gap(tmp_path: Path, format: str, field: str) -> None:
    def result(ops: list[Line], *times: int) -> HistoryResult:
        timed = [each | {field: time} for each, time in zip(ops, times, strict=True)]
        return checked(tmp_path, FORMATS[format](timed))

    written = both(0, "ok", "write", 1)
    assert result(read(None) + written, 0, 1, 1, 2)
    stale = result(read(None) + written, 9, 9, 0, 0)
    assert (stale.status, [gap.name for gap in stale.caveats.open]) == (Status.UNDECIDED, [field])
    assert "did not examine the order" in modelcheck.describe(result(read(1) + written, 3, 4, 1, 2))


CELL = """\
object Cell
  state
    value: int = 0
  operation {name}(old: int, new: int): bool
    {update}
    returns {result}
"""
SWAP = "if value == old\n      value := new"


@pytest.mark.parametrize(
    ("update", "result", "status"),
    [
        (SWAP, "value == old", Status.FAIL),
        (SWAP, "value != old", Status.UNDECIDED),
        ("value := if value == old then new else value", "value == old", Status.UNDECIDED),
        ("value := max(value, new)", "value == old", Status.UNDECIDED),
        ("value := new", "value == old", Status.PASS),
        ("when value >= old\n    value := new", "true", Status.PASS),
    ],
)
def test_no_verdict_depends_on_the_name_of_an_operation(
    tmp_path: Path, update: str, result: str, status: Status
) -> None:
    model, history = tmp_path / "cell.model", tmp_path / "history.edn"
    for name in ("cas", "try_acquire", "compare_and_set", "read", "get", "txn", "add", "enqueue"):
        model.write_text(CELL.format(name=name, update=update, result=result), "utf-8")
        swaps = both(0, "ok", name, [0, 1]) + both(1, "ok", name, [0, 2])
        history.write_text(FORMATS["EDN lines"](swaps), "utf-8")
        assert modelcheck.check_history(history, "Cell", file=model).status is status, name


@pytest.mark.slow
@pytest.mark.parametrize("name", VERDICTS)
def test_a_renamed_object_of_the_library_gets_the_same_verdict(tmp_path: Path, name: str) -> None:
    object, ops, is_linearizable = VERDICTS[name]
    declared = load_object(object).object
    assert declared.span is not None
    text = re.search(rf"^object {declared.name}.*\n(  .*\n)+", declared.span.source.text, re.M)
    assert text is not None
    model = tmp_path / "renamed.model"
    model.write_text(text[0].replace("operation ", "operation my_"), "utf-8")
    history = write_log(tmp_path / "history", [each | {"f": f"my_{each['f']}"} for each in ops])
    assert bool(modelcheck.check_history(history, object, file=model)) == is_linearizable


@pytest.mark.parametrize("format", ["EDN lines", "JSON lines", "JSON array"])
def test_a_function_maps_the_operations_of_jepsen(tmp_path: Path, format: str) -> None:
    def with_key(record: Line) -> Line | None:
        if record["f"] == "ping":
            return None
        key, *rest = record["value"]
        return record | {"key": key, "value": rest if len(rest) > 1 else rest[0]}

    ops = pair(2, "write", 7, 1, 1) + both(3, "ok", "ping") + both(1, "ok", "cas", [7, 1, 2])
    path = tmp_path / "history"
    for seen, status in (2, Status.PASS), (1, Status.FAIL):
        path.write_text(FORMATS[format](ops + pair(0, "read", 7, None, seen)), "utf-8")
        result = modelcheck.check_history(path, REGISTER, map=with_key)
        assert (result.status, result.skipped) == (status, 2)
    with pytest.raises(SpecError) as raised:
        checked(tmp_path, FORMATS[format](ops[-2:]))
    assert "`--map`" in raised.value.diagnostics[0].help[0]


def test_a_function_maps_any_edn_to_events_with_named_fields(tmp_path: Path) -> None:
    def events(record: Line) -> list[Line]:
        call = {"call": record["op"], "args": record["in"], "by": record["client"]}
        return [call, {"return": None, "by": record["client"]}]

    path = tmp_path / "history.edn"
    read_, write = "{:op :read :in [] :client 1 :at 2.5}", "{:op :write :in [1] :client 2 :at 1.5}"
    path.write_text(f"{read_}\n{write}", "utf-8")
    assert modelcheck.check_history(path, REGISTER, map=events).status is Status.UNDECIDED
    timed = modelcheck.check_history(path, REGISTER, map=events, fields={"time": "at"})
    assert timed.status is Status.FAIL


def test_line_numbers_go_on_across_batches(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(edn, "_BATCH", 4)
    result = checked(tmp_path, FORMATS["EDN lines"](read(None) * 4 + read(1)))
    assert result.violation is not None
    assert result.violation.operation.called.line == 9


def test_a_failed_call_in_our_own_format_has_no_effect(tmp_path: Path) -> None:
    def verdict(end: str) -> str:
        lines = [{"call": "write", "args": [1], "by": 1}, {end: 1}]
        lines += [{"call": "read", "by": 1}, {"return": 1, "by": 1}]
        return checked(tmp_path, FORMATS["JSON lines"](lines)).verdict

    assert (verdict("abandon"), verdict("fail")) == ("linearizable", "not linearizable")


def test_a_function_maps_one_record_to_a_call_and_its_return(tmp_path: Path) -> None:
    def events(record: Line) -> Iterator[Line]:
        by = {"by": record["client"]}
        yield by | {"call": record["op"], "args": record["in"], "time": record["start"]}
        yield by | {"return": record["out"], "time": record["end"]}

    def record(client: int, second: int, **fields: Any) -> Line:
        times = {"start": f"2025-03-01T12:00:0{second}Z", "end": f"2025-03-01T12:00:0{second}.5Z"}
        return {"client": client, **times, **fields}

    lines = [record(1, 0, op="write", out=None) | {"in": [1]}]
    lines += [record(2, 1, op="read", out=None) | {"in": []}]
    path = write_log(tmp_path / "history.jsonl", lines)
    assert modelcheck.check_history(path, REGISTER, map=events).verdict == "not linearizable"
    assert not modelcheck.check_history(path, REGISTER, map=events, skew=0.499)
    assert modelcheck.check_history(path, REGISTER, map=events, skew=0.5)
    with pytest.raises(SpecError, match="cannot name a field for `step`"):
        modelcheck.check_history(path, REGISTER, fields={"step": "op"})
