"""The methods for `Queue` and `KeyValue` agree with the general search, and keys take turns.

A copy of an object in a file of the user's gets only the general search.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from pathlib import Path
from random import Random
from typing import Any

import pytest
from attrs import evolve

import modelcheck
from modelcheck.conformance.histories.checker import HistoryChecker
from modelcheck.conformance.histories.objects import load_object
from modelcheck.conformance.histories.reasons import result_notes
from modelcheck.conformance.histories.result import HistoryResult
from modelcheck.conformance.tracking.patterns import UNKNOWN
from modelcheck.language.loading import shipped
from modelcheck.support.limits import Limits
from tests.random_logs import Line, write_log

QUEUE = "Queue(Value = int, CAPACITY = 100)"
STORE = "KeyValue(Element = Character, CAPACITY = 100)"

Simulate = Callable[[Random, int, list[Any]], tuple[Line, Any]]
"""Draws the call with a number, applies it to a state, and returns it with its result."""


def on_queue(random: Random, number: int, items: list[Any]) -> tuple[Line, Any]:
    if random.random() < 0.5:
        items.append(number)
        return {"call": "enqueue", "args": [number]}, None
    return {"call": "dequeue"}, items.pop(0) if items else None


def on_store(random: Random, number: int, pieces: list[Any]) -> tuple[Line, Any]:
    name = random.choice(("get", "get", "append", "append", "put"))
    if name == "get":
        return {"call": "get"}, "?" if random.random() < 0.1 else "".join(pieces)
    if name == "put":
        pieces.clear()
    pieces.append(random.choice(("a", "b", "ab", "")))
    return {"call": name, "args": [pieces[-1]]}, None


def drawn(random: Random, simulate: Simulate, *, grain: int = 0, size: int = 10) -> list[Line]:
    """Draw a correct history, and usually change results. With a `grain` it has coarse times."""
    state: list[Any] = []
    timed: list[tuple[float, Line]] = []
    width = random.choice((1, 3, 6))
    for number in range(random.randint(size // 3, size)):
        is_abandoned = random.random() < 0.2
        is_lost = is_abandoned and random.random() < 0.5
        call, result = simulate(random, number, list(state) if is_lost else state)
        timed.append((number - random.uniform(0, width), call | {"by": number}))
        if not is_abandoned:
            timed.append((number + random.uniform(0, width), {"return": result, "by": number}))
    reads = {line["by"] for _, line in timed if "call" in line and "args" not in line}
    returns = [line for _, line in timed if "return" in line and line["by"] in reads]
    wrong = ["", "a", "ba", "aab"] if simulate is on_store else [None, None, *range(6)]
    for line in random.sample(returns, min(len(returns), random.choice((0, 1, 1, 2)))):
        line["return"] = random.choice(wrong)
    timed.sort(key=lambda pair: pair[0])
    return [line | ({"time": int(time // grain)} if grain else {}) for time, line in timed]


def compare(
    object: str, file: str, simulate: Simulate, seeds: Iterable[int], folder: Path
) -> Counter[str]:
    """Count the verdicts, and the faults of queues."""
    copy = folder / file
    copy.write_text((shipped.specs_directory() / file).read_text("utf-8"), "utf-8")
    fast = HistoryChecker(load_object(object), Limits())
    general = HistoryChecker(load_object(object, modelcheck.load(copy)), Limits())
    counts = Counter[str]()
    for seed in seeds:
        lines = drawn(Random(seed), simulate, grain=seed % 3)
        path = str(write_log(folder / "history.jsonl", lines))
        result, expected = (each.check(each.read([path])[0]) for each in (fast, general))
        assert result.verdict == expected.verdict, (seed, lines)
        assert modelcheck.describe(result)
        assert expected.violation is None or expected.violation.queue_fault is None
        counts[result.verdict] += 1
        counts["states"] += result.states
        counts["states of the general search"] += expected.states
        if result.violation is not None and result.violation.queue_fault is not None:
            counts[result.violation.queue_fault.pattern.value] += 1
    return counts


@pytest.mark.nightly
@pytest.mark.parametrize("seeds", [range(500), range(500, 2000)], ids=str)
def test_queues_get_the_verdict_of_the_general_search_without_a_search(
    tmp_path: Path, seeds: range
) -> None:
    counts = compare(QUEUE, "queue.model", on_queue, seeds, tmp_path)
    assert counts["states"] == 0
    assert min(counts["linearizable"], counts["not linearizable"]) >= 100
    assert min(counts[each] for each in ("not enqueued", "repeated", "overtaken", "not empty")) >= 5


@pytest.mark.nightly
def test_stores_get_the_verdict_of_the_general_search(tmp_path: Path) -> None:
    counts = compare(STORE, "key_value.model", on_store, range(400), tmp_path)
    assert min(counts["linearizable"], counts["not linearizable"]) >= 80
    assert counts["states"] < counts["states of the general search"]


@pytest.mark.nightly
def test_new_histories_get_the_verdict_of_the_general_search(
    new_seeds: Iterable[int], tmp_path: Path
) -> None:
    for seed in new_seeds:
        seeds = range(100 * seed, 100 * seed + 100)
        assert compare(QUEUE, "queue.model", on_queue, seeds, tmp_path)["states"] == 0
        compare(STORE, "key_value.model", on_store, seeds, tmp_path)


def checked(folder: Path, object: str, lines: list[Line], **options: Any) -> HistoryResult:
    return modelcheck.check_history(write_log(folder / "history.jsonl", lines), object, **options)


def call(name: str, *arguments: Any, result: Any = None, by: Any = 0, **more: Any) -> list[Line]:
    return [{"call": name, "args": arguments, "by": by} | more, {"return": result, "by": by} | more]


@pytest.mark.parametrize(
    ("result", "reason"),
    [
        (7, "returns 7, but no `enqueue` of that value was called before"),
        (1, "returns 1, but the `dequeue` at line 7 has returned that value too"),
        (3, "returns 3, but 2 (enqueued at line 3) entered earlier and cannot have left yet"),
        (None, "returns none, but at every moment of that call the queue holds 2 (enqueued at"),
    ],
)
def test_the_report_of_a_queue_names_the_fault(tmp_path: Path, result: Any, reason: str) -> None:
    lines = [line for value in (1, 2, 3) for line in call("enqueue", value)]
    lines += call("dequeue", result=1) + call("dequeue", result=result)
    assert reason in " ".join(modelcheck.describe(checked(tmp_path, QUEUE, lines)).split())


def test_a_queue_keeps_the_order_of_a_caller_whose_times_are_equal(tmp_path: Path) -> None:
    enqueues = call("enqueue", 1, time=1) + call("enqueue", 2, time=1)
    assert checked(tmp_path, QUEUE, enqueues + call("dequeue", result=1, time=2))
    overtaken = checked(tmp_path, QUEUE, enqueues + call("dequeue", result=2, time=2))
    assert overtaken.verdict == "not linearizable"


def test_a_queue_that_exceeds_its_capacity_is_undecided(tmp_path: Path) -> None:
    lines = call("enqueue", 1) + call("enqueue", 2)
    assert checked(tmp_path, "Queue(Value = int, CAPACITY = 2)", lines)
    assert checked(tmp_path, "Queue(Value = int, CAPACITY = 1)", lines).verdict == "undecided"


def test_an_object_of_the_user_is_not_taken_for_the_queue_of_the_library(tmp_path: Path) -> None:
    text = (shipped.specs_directory() / "queue.model").read_text("utf-8")
    stack = tmp_path / "queue.model"
    stack.write_text(text.replace("items += v", "items := [v] ++ items"), "utf-8")
    lines = call("enqueue", 1) + call("enqueue", 2) + call("dequeue", result=2)
    assert checked(tmp_path, QUEUE, lines, file=stack)
    assert not checked(tmp_path, QUEUE, lines)


def concurrent(name: str, values: Iterable[Any], result: Any, **more: Any) -> list[Line]:
    pairs = [call(name, value, result=result, by=n, **more) for n, value in enumerate(values)]
    return [each[0] for each in pairs] + [each[1] for each in pairs]


def test_concurrent_appends_need_no_state_for_each_order(tmp_path: Path) -> None:
    lines = concurrent("append", "abcdefgh", None) + call("get", result="hgfedcbx")
    result = checked(tmp_path, STORE, lines, states=5000)  # 8! is 40,320
    assert result.verdict == "not linearizable"
    report = " ".join(modelcheck.describe(result).split())
    assert 'returns "hgfedcbx", which no valid order gives' in report


def test_a_report_shows_a_text_that_is_only_partly_known(tmp_path: Path) -> None:
    result = checked(tmp_path, STORE, call("put", "ab") + call("get", result=["x", "?"]))
    assert result.verdict == "not linearizable"
    assert ", _]" in modelcheck.describe(result)


def test_an_unknown_result_does_not_tell_the_orders_of_appends_apart(tmp_path: Path) -> None:
    lines = concurrent("append", "abcdef", None) + call("get", result="?") + call("get", result="x")
    result = checked(tmp_path, STORE, lines, states=500)  # 6! is 720
    assert result.verdict == "not linearizable"


def test_an_unknown_result_can_be_reported(tmp_path: Path) -> None:
    declared = load_object(STORE).object
    lines = call("put", "a") + call("get", result="b")
    violation = checked(tmp_path, STORE, lines).violation
    assert violation is not None
    unknown = violation.operation._replace(answer=(UNKNOWN,))
    changed = evolve(violation, history=(unknown,), position=0)
    assert list(result_notes(declared, changed)) == ["the recorded result is _"]


def test_a_hard_key_does_not_hide_a_violation_on_an_easy_one(tmp_path: Path) -> None:
    lines = concurrent("append", range(12), "?", key="hard") + call("length", result=0, key="hard")
    lines += call("length", result=7, key="easy")
    result = checked(tmp_path, "Log(Value = int, CAPACITY = 99)", lines)
    assert result.violation is not None
    assert result.violation.operation.key == '"easy"'
    assert result.states < 2000


def test_a_key_that_outlasts_its_first_turn_is_still_decided(tmp_path: Path) -> None:
    lines = concurrent("append", range(6), "?", key="hard") + call("length", result=0, key="hard")
    lines += call("length", result=0, key="easy")
    result = checked(tmp_path, "Log(Value = int, CAPACITY = 99)", lines)
    assert result.verdict == "not linearizable"
    assert result.states > 2000  # more than one turn


BANK = """
type Account = 0..1
type Balances = map Account to int

object Bank()
  state
    balance: Balances = 5
  operation read(): Balances
    returns balance
"""


@pytest.mark.parametrize(
    ("result", "shown"), [({"0": 5, "1": 77}, "{0: 5, 1: 77}"), ({"1": 77}, "{1: 77, ...}")]
)
def test_a_report_shows_a_wrong_map_and_where_it_differs(
    tmp_path: Path, result: Any, shown: str
) -> None:
    (tmp_path / "bank.model").write_text(BANK, "utf-8")
    failed = checked(tmp_path, "Bank()", call("read", result=result), file=tmp_path / "bank.model")
    report = " ".join(modelcheck.describe(failed).split())
    assert shown in report
    assert "at the key 1: 77 instead of 5" in report
