"""`conform --object`: orders across files, limits, bad input and reports."""

from __future__ import annotations

import json
from itertools import chain, count
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck.conformance.histories.checker import HistoryChecker
from modelcheck.conformance.histories.objects import load_object
from modelcheck.support import memory_watch, stopping
from modelcheck.support.limits import Limits, Stop
from tests.command import Ran, run

ROOT = Path(__file__).resolve().parents[4]
REGISTER = "Register(Value = int, first = 0)"


def write(value: Any, by: Any = 1, **more: Any) -> list[dict[str, Any]]:
    return [
        {"call": "write", "args": [value], "by": by, **more},
        {"return": None, "by": by, **more},
    ]


def read(value: Any, by: Any = 1, **more: Any) -> list[dict[str, Any]]:
    return [{"call": "read", "by": by, **more}, {"return": value, "by": by, **more}]


def saved(folder: Path, *files: list[Any]) -> list[Path]:
    paths = [folder / f"{number}.jsonl" for number in range(len(files))]
    for path, lines in zip(paths, files, strict=True):
        texts = (each if isinstance(each, str) else json.dumps(each) for each in lines)
        path.write_text("".join(f"{text}\n" for text in texts), "utf-8")
    return paths


def conform(
    folder: Path, *files: list[Any], object: str = REGISTER, options: tuple[str, ...] = ()
) -> Ran:
    names = [path.name for path in saved(folder, *files)]
    return run("conform", "--object", object, *options, *names, cwd=folder, COLUMNS="80")


def test_files_with_times_are_one_history(tmp_path: Path) -> None:
    assert conform(tmp_path, write(1, time=1), read(1, time=2)).code == 0
    stale = conform(tmp_path, write(1, time=1), read(0, time=2))
    assert stale.code == 1
    assert "not linearizable at 1.jsonl:2" in stale.out


def test_all_digits_of_a_time_count(tmp_path: Path) -> None:
    lines = [
        f'{json.dumps(event)[:-1]}, "time": 1700000000.00000000{digit}}}'
        for digit, event in enumerate(write(1, "a") + read(0, "b"))
    ]
    assert conform(tmp_path, lines).code == 1


def test_times_that_cannot_order_the_callers_are_a_gap(tmp_path: Path) -> None:
    standing = write(1, "a", time=0) + read(0, "b", time=0)
    in_two_units = write(1, "a", time=1_700_000_001_000) + read(0, "b", time=1_700_000_005)
    later = read(1, "b", time=1_700_000_009_000)
    for lines in standing, in_two_units, in_two_units + later:
        assert conform(tmp_path, lines).code == 3
        assert conform(tmp_path, lines, options=("--waive", "time")).code == 0
    assert conform(tmp_path, write(1, time=0) + read(1, time=0)).code == 0


def test_a_result_says_how_many_pairs_the_times_order(tmp_path: Path) -> None:
    lines = write(1, "a", time=1) + read(1, "b", time=1) + read(1, "b", time=2)
    assert "times order 4 of 8 pairs" in " ".join(conform(tmp_path, lines).out.split())
    (record,) = json.loads(conform(tmp_path, lines, options=("--format", "json")).out)["histories"]
    assert record["ordering"] == {"pairs": 8, "ordered": 4}


def test_a_pass_says_that_a_caller_is_not_ordered_across_files(tmp_path: Path) -> None:
    first = read(0, "a", time=1) + write(1, "a", time=2)
    assert "`a` is a different caller" in conform(tmp_path, first, read(0, "a", time=2)).out
    assert "assumed" not in conform(tmp_path, first, read(1, "a", time=3)).out


@pytest.mark.parametrize("field", ["error", "args", "maybe"])
def test_a_pass_names_a_field_of_a_return_that_is_not_read(tmp_path: Path, field: str) -> None:
    call, returned = write(1, level="info")
    assert "assumed" not in conform(tmp_path, [call, returned]).out
    assert f"the field `{field}` does not" in conform(tmp_path, [call, returned | {field: 1}]).out


def test_a_file_that_is_named_twice_is_read_once(tmp_path: Path) -> None:
    (path,) = saved(tmp_path, write(1, time=1))
    assert modelcheck.check_history([path, f"{tmp_path}/./{path.name}"], REGISTER).operations == 1


@pytest.mark.parametrize(
    "lines",
    [
        [read(0)[0], {"ret": 0, "client": 1}],
        [read(0)[0], {"outcome": 0, "who": "worker"}],
        [read(0)[0], {"fields": read(0)[1]}],
        [read(0)[0], {"msg": json.dumps(read(0)[1])}],
        [{**read(0)[0], "result": 0}],
        [{"op": "read", "client": 1}, {"ret": 0, "client": 1}],
        [read(0)[0], '{"return": 0, "by": 1, "return": 1}'],
    ],
)
def test_a_misnamed_event_is_an_error(tmp_path: Path, lines: list[Any]) -> None:
    assert conform(tmp_path, write(1) + lines).code == 2


def test_foreign_lines_may_follow_a_call(tmp_path: Path) -> None:
    call, foreign = read(0)[0], {"disk": "full"}
    lines = [call, foreign, read(0)[1], call, foreign, {"abandon": 1}, call, {"msg": "bye"}]
    assert conform(tmp_path, lines).code == 0


def test_files_are_separate_histories_only_on_request(tmp_path: Path) -> None:
    stale = conform(tmp_path, write(1), read(0))
    assert stale.code == 2 and "--separately" in stale.out
    separately = ("--separately",)
    assert conform(tmp_path, write(1, time=1), read(0, time=2), options=separately).code == 0
    ran = conform(tmp_path, write(1), read(1), read(0), options=separately)
    assert ran.code == 1
    assert "1 failed, 2 passed" in ran.out
    with pytest.raises(modelcheck.SpecError, match="one history"):
        modelcheck.check_history(saved(tmp_path, write(1), read(0)), REGISTER)


def test_equal_times_are_concurrent_except_within_a_caller(tmp_path: Path) -> None:
    assert (
        conform(tmp_path, read(0, time=1) + write(1, "a", time=5) + read(0, "b", time=5)).code == 0
    )
    assert conform(tmp_path, write(1, "a", time=5) + read(0, "a", time=5)).code == 1


@pytest.mark.parametrize("time", [7, [7, 9]])
def test_a_caller_keeps_its_order_across_keys(tmp_path: Path, time: object) -> None:
    def crossing(seen: int) -> Ran:
        first = write(1, "a", key="x", time=time) + read(0, "a", key="y", time=time)
        second = write(1, "b", key="y", time=time) + read(seen, "b", key="x", time=time)
        return conform(tmp_path, first, second, options=("--waive", "time"))

    assert crossing(1).code == 0
    assert crossing(0).code == 1
    assert "each key alone is linearizable" in crossing(0).out


def test_a_timestamp_that_contradicts_the_lines_is_a_gap(tmp_path: Path) -> None:
    assert conform(tmp_path, write(1, ts=1) + read(1, 2, ts=2)).code == 0
    early = write(1, ts=2) + read(1, 2, ts=1)
    ran = conform(tmp_path, early)
    assert ran.code == 3 and "--waive ts" in ran.out
    assert conform(tmp_path, early, options=("--waive", "ts")).code == 0
    assert modelcheck.check_history(saved(tmp_path, early), REGISTER, waive="ts")


def test_the_time_limit_covers_reading(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stopping, "_BETWEEN_CHECKS_SECONDS", 0)
    paths = saved(tmp_path, [*write(1), "this line is never reached"])
    result = modelcheck.check_history(paths, REGISTER, seconds=0)
    assert result.obstacle == Stop(modelcheck.StopReason.SECONDS, 0)
    assert modelcheck.describe(result).startswith("UNDECIDED")


def test_the_memory_limit_stops_a_history(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stopping, "_BETWEEN_CHECKS_SECONDS", 0)
    monkeypatch.setattr(memory_watch, "_resident", count(0, 1000).__next__)
    paths = saved(tmp_path, write(1) + read(1))
    assert modelcheck.check_history(paths, REGISTER, memory=10**9)
    result = modelcheck.check_history(paths, REGISTER, memory=1500)
    assert result.obstacle == Stop(modelcheck.StopReason.MEMORY, 1500)


def test_an_unknown_result_matches_every_value(tmp_path: Path) -> None:
    assert "any value for 1 unknown result" in conform(tmp_path, write(1) + read("?")).out
    assert conform(tmp_path, write(1) + read("?")).code == 0
    assert conform(tmp_path, write(1) + read("?") + read(0)).code == 1


@pytest.mark.parametrize("number", [2**31, 2**63, -(2**64), 10**30])
def test_integers_are_unbounded(tmp_path: Path, number: int) -> None:
    assert conform(tmp_path, write(number) + read(number)).code == 0
    assert conform(tmp_path, write(number) + read(number + 1)).code == 1


@pytest.mark.slow
@pytest.mark.parametrize("callers", [63, 64, 65, 300])
def test_any_number_of_reads_can_be_pending(tmp_path: Path, callers: int) -> None:
    calls, returns = zip(*(read(by % 2, by) for by in range(callers)), strict=True)
    assert conform(tmp_path, [*calls, *write(1, "w"), *returns]).code == 0
    wrong = conform(tmp_path, [*calls, *write(2, "w"), *returns])
    assert wrong.code == 1
    assert max(map(len, wrong.out.splitlines())) <= 80


@pytest.mark.slow
def test_the_work_is_linear_in_the_length_of_the_history(tmp_path: Path) -> None:
    lines = [line for value in range(2000) for line in write(value) + read(value, 2)]
    result = modelcheck.check_history(saved(tmp_path, lines + read(5)), REGISTER)
    assert result.verdict == "not linearizable" and not result
    assert result.states <= result.operations


@pytest.mark.parametrize(("limit", "code"), [(2, 3), (3, 0)])
def test_a_bound_of_the_object_is_no_violation(tmp_path: Path, limit: int, code: int) -> None:
    lines = [e for n in range(3) for e in ({"call": "next", "by": 1}, {"return": n, "by": 1})]
    ran = conform(tmp_path, lines, object=f"Counter(LIMIT = {limit})")
    assert ran.code == code
    assert ("outside 0..2" in " ".join(ran.out.split())) == (code == 3)


def hard_history(**more: Any) -> list[Any]:
    """Many concurrent writes, and then a read of a value that nobody wrote."""
    calls, returns = zip(*(write(by, by, **more) for by in range(1, 26)), strict=True)
    return [*calls, *returns, *read(99, **more)]


@pytest.mark.parametrize("limit", [("--states", "50"), ("--seconds", "0")])
def test_a_stopped_search_is_undecided(tmp_path: Path, limit: tuple[str, str]) -> None:
    assert conform(tmp_path, hard_history(), options=limit).code == 3


def test_a_violation_outweighs_an_undecided_key(tmp_path: Path) -> None:
    limit = ("--states", "50")
    assert conform(tmp_path, hard_history(key="a") + read(0, key="b"), options=limit).code == 3
    ran = conform(tmp_path, hard_history(key="a") + read(1, key="b"), options=limit)
    assert ran.code == 1
    assert 'the key "b"' in ran.out


def test_an_interrupted_search_is_undecided(tmp_path: Path) -> None:
    checker = HistoryChecker(load_object(REGISTER), Limits())
    (history,) = checker.read([str(path) for path in saved(tmp_path, hard_history())])
    result = checker.check(history, lambda _: True)
    assert result.obstacle == Stop(modelcheck.StopReason.INTERRUPTED)
    assert not result


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ([], "has a `call`"),
        ([{"fail": 1}], "has no open call"),
        ([*write(1), '{"call": "re'], "ends before"),
        ([{"call": "raed", "by": 1}], "did you mean `read`"),
        ([{"call": ["read"], "by": 1}], "has no operation"),
        ([{"call": "read"}], "`by` is missing"),
        ([{"call": "read", "return": 0, "by": 1}], "both `call` and `return`"),
        ([*read(0), read(0)[0], {"retrun": 7, "by": 1}], "has `by`, but no `call`"),
        ([{"call": "write", "by": 1}], "takes 1 argument"),
        ([{"call": "write", "args": {"value": 1}, "by": 1}], "takes 1 argument"),
        (write("?"), "unknown"),
        (write(True), "expected an integer"),
        (read(0.5), "expected an integer"),
        (read(0)[1:], "has no open call"),
        (read(0)[:1] * 2, "in line 1 has not returned"),
        ([write(1)[0], {"return": False, "by": 1}], "has no result"),
        (read(0, key="a") + read(0), "only some calls have a `key`"),
        ([read(0, key="a")[0], read(0, key="b")[1]], "differs from that of the call"),
        (read(0, time=1) + read(0), "only some events have a `time`"),
        (read(0, time=2) + read(0, time=1), "before that of an earlier event"),
        (read(0, time="noon"), "neither a moment"),
    ],
)
def test_an_invalid_history_is_an_error(tmp_path: Path, lines: list[Any], message: str) -> None:
    ran = conform(tmp_path, lines)
    assert ran.code == 2
    assert message in " ".join(ran.out.split())
    assert "0.jsonl" in ran.out


def test_files_must_agree_on_times_and_keys(tmp_path: Path) -> None:
    assert conform(tmp_path, read(0, time=1), read(0)).code == 2
    assert conform(tmp_path, read(0, time=1, key="a"), read(0, time=1)).code == 2


@pytest.mark.parametrize(
    ("object", "message"),
    [
        ("Regster(Value = int, first = 0)", "did you mean `Register`"),
        ("Register", "missing argument `Value`"),
        ("Register(Value = int, first = none)", "--object"),
        ("Register(Value = Nothing, first = 0)", "`Nothing`"),
        ("Register(", "error["),
        ("", "error["),
    ],
)
def test_an_invalid_object_is_an_error(tmp_path: Path, object: str, message: str) -> None:
    ran = conform(tmp_path, read(0), object=object)
    assert ran.code == 2
    assert message in ran.out


OWN = """\
protocol Bank

param MOST: int
sort Text
type Account(owner: Text, balance: int)

object Ledger
  state
    total: int = 0
  operation deposit(amount: int): int
    total += amount
    returns total + amount

type Amount = 0..MOST

object Capped
  state
    total: int = 0
  operation read(): int
    returns min(total, MOST)

object Anything
  state
    total: Amount in Amount
  operation read(): int
    returns total

object Table
  state
    rows: map Amount to int = 0
  operation read(): int
    returns rows[0]

object Everyone
  state
    seen: set of Text = {}
  operation read(): bool
    returns forall t in Text: t in seen

state
  bank
    open: bool = true
"""


def test_a_file_supplies_objects_and_types(tmp_path: Path) -> None:
    (tmp_path / "bank.model").write_text(OWN, "utf-8")

    def code(object: str, lines: list[Any]) -> int:
        return conform(tmp_path, lines, object=object, options=("bank.model",)).code

    deposit = {"call": "deposit", "args": {"amount": 10**12}, "by": 1}
    assert code("Ledger", [deposit, {"return": 10**12, "by": 1}]) == 0
    assert code("Ledger", [deposit, {"return": 0, "by": 1}]) == 1
    add = {"call": "add", "args": [{"owner": "ann", "balance": 7}], "by": 1}
    assert code("Set(Value = Account)", [add, {"return": True, "by": 1}]) == 0
    assert code("Set(Value = Account)", [add, {"return": True, "by": 1}] * 2) == 1
    assert code("Capped", read(0)) == 2
    assert code("Anything", read(0)) == 2
    assert code("Table", read(0)) == 2
    assert code("Everyone", read(True)) == 2


def test_the_reports_name_the_violation(tmp_path: Path) -> None:
    lines = write("<a>", "<w>") + read("b\x1b", "r")
    options = ("--format", "json", "--junit", "out.xml", "--svg", "out.svg")
    object = "Register(Value = OptionalText, first = none)"
    ran = conform(tmp_path, lines, object=object, options=options)
    (record,) = json.loads(ran.out)["histories"]
    assert (record["status"], record["violation"]["return"]) == ("fail", 4)
    assert record["violation"]["possible"] == ["<a>"]
    page = (ROOT / "docs" / "reference" / "recorded-histories.md").read_text("utf-8")
    assert all(f"`{key}`" in page for key in [*record, *record["violation"]])
    assert ElementTree.parse(tmp_path / "out.xml").find(".//failure") is not None
    texts = {each.text for each in ElementTree.parse(tmp_path / "out.svg").iter()}
    assert {"write(<a>)", "<w>"} <= texts


@pytest.mark.parametrize("text", ["a\ud800", "a\x00\x1b", "a\uffff", "a\u202e", "a\nPASS"])
def test_every_report_escapes_what_is_not_printable(tmp_path: Path, text: str) -> None:
    lines = write(text, text, key=text) + read(f"other {text}", key=text, **{text: 1})
    files = {"--svg": "a.svg", "--junit": "a.xml", "--markdown": "a.md", "--sarif": "a.sarif"}
    object = "Register(Value = OptionalText, first = none)"
    ran = conform(tmp_path, lines, object=object, options=tuple(chain(*files.items())))
    assert ran.code == 1
    described = modelcheck.describe(modelcheck.check_history(tmp_path / "0.jsonl", object))
    for report in ran.out, described, *((tmp_path / f).read_text("utf-8") for f in files.values()):
        assert text not in report
        assert all(each.isprintable() for each in report.split("\n"))
    assert ElementTree.parse(tmp_path / "a.svg").find("{*}text") is not None


def test_the_guide_shows_its_example_file_and_real_objects() -> None:
    page = (ROOT / "docs" / "how-to" / "check-histories.md").read_text("utf-8")
    assert (ROOT / "docs/examples/logs/stale_read.jsonl").read_text("utf-8") in page
    rows = [line.split("`") for line in page.splitlines() if line.startswith("| `")]
    assert len(rows) == 9
    for row in rows:
        assert load_object(row[1]).name == row[1].partition("(")[0]


COLLECTIONS = """
protocol Collections
sort Node
type Numbers = set of 0..3
type Flags = map bool to bool
type Votes = map Node to bool
state
  s
    x: bool = false
"""


def queued(folder: Path, type_: str, given: Any, returned: Any) -> str:
    """Return the verdict on a queue that is given one value and returns another."""
    file = folder / "collections.model"
    file.write_text(COLLECTIONS, "utf-8")
    lines = [
        {"call": "enqueue", "args": [given], "by": 1},
        {"return": None, "by": 1},
        {"call": "dequeue", "by": 1},
        {"return": returned, "by": 1},
    ]
    queue = f"Queue(Value = {type_}, CAPACITY = 2)"
    result = modelcheck.check_history(saved(folder, lines), queue, file=file)
    assert modelcheck.describe(result)
    return result.verdict


def test_a_repeated_element_is_not_dropped_from_a_set(tmp_path: Path) -> None:
    assert queued(tmp_path, "Numbers", [2, 1], [1, 2]) == "linearizable"
    assert queued(tmp_path, "Numbers", [1], [1, 1]) == "not linearizable"
    with pytest.raises(modelcheck.SpecError, match="same element twice"):
        queued(tmp_path, "Numbers", [1, 1], [1])


def test_a_map_with_all_keys_can_be_an_argument(tmp_path: Path) -> None:
    flags = {"true": True, "false": False}
    assert queued(tmp_path, "Flags", flags, {"false": False, "true": True}) == "linearizable"
    assert queued(tmp_path, "Flags", flags, {"false": True, "true": False}) == "not linearizable"
    for type_, part in [
        ("Flags", {"false": True}),
        ("Flags", {"false": True, "true": "?"}),
        ("Votes", {"n1": True}),  # a history does not say how many members a sort has
    ]:
        with pytest.raises(modelcheck.SpecError, match="a part of this value is unknown"):
            queued(tmp_path, type_, part, "?")


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ([{"Call": "get", "By": 2}, {"Return": 0, "By": 2}], "no field `Call`"),
        ([read(0)[0], {"Return": 0}, {"abandon": 1}], "no field `Return`"),
        ([read(0)[0], {"abandon": 1, "msg": {"return": 0}}], "holds another event"),
        (read(1, msg=json.dumps(read(0, by=2)[0])), "holds another event"),
        (read(1, msg=json.dumps(read(0, by=2)[1])), "holds another event"),
    ],
)
def test_a_hidden_event_is_an_error(tmp_path: Path, lines: list[Any], message: str) -> None:
    with pytest.raises(modelcheck.SpecError, match=message):
        modelcheck.check_history(saved(tmp_path, write(1) + lines), REGISTER)


def test_a_number_is_not_taken_for_the_string_with_its_digits(tmp_path: Path) -> None:
    register = "Register(Value = OptionalText, first = none)"
    assert modelcheck.check_history(saved(tmp_path, write(1) + read(1)), register)
    with pytest.raises(modelcheck.SpecError, match="both the number 1 and the string"):
        modelcheck.check_history(saved(tmp_path, write(1) + read("1")), register)


@pytest.mark.parametrize("result", [{}, {"a": 0}, {"a": 0, "b": "?"}])
def test_a_result_that_is_partly_unknown_is_counted(tmp_path: Path, result: Any) -> None:
    (types := tmp_path / "pair.model").write_text("type Pair(a: int, b: int)\n", "utf-8")
    register = "Register(Value = Pair, first = Pair(0, 0))"
    history = saved(tmp_path, read(result) + read({"a": 0, "b": 0}))
    checked = modelcheck.check_history(history, register, file=types)
    assert checked.caveats.assumptions == ("any value for the missing parts of 1 result",)


def test_unix_times_next_to_those_of_another_clock_are_undecided(tmp_path: Path) -> None:
    files = saved(tmp_path, write(1, time=1_700_000_000), read(0, by=2, time=5))
    assert not modelcheck.check_history(files, REGISTER)
    assert modelcheck.check_history(files, REGISTER, waive=["time"])


def test_an_argument_of_the_object_cannot_be_given_twice() -> None:
    with pytest.raises(modelcheck.SpecError, match="`first` is set twice"):
        load_object("Register(Value = int, first = 0, first = 1)")


def test_the_memory_limit_is_named_if_it_stops_the_search_after_the_reading(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stopping, "_BETWEEN_CHECKS_SECONDS", 0)
    monkeypatch.setattr(memory_watch, "_resident", lambda: 0)
    checker = HistoryChecker(load_object(REGISTER), Limits(memory=1500))
    (history,) = checker.read([str(path) for path in saved(tmp_path, hard_history())])
    monkeypatch.setattr(memory_watch, "_resident", lambda: 2000)
    result = checker.check(history)
    assert result.verdict == "undecided"
    assert result.obstacle == Stop(modelcheck.StopReason.MEMORY, 1500)
