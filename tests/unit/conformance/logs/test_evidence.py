"""What a verdict on logs rests on: the order, the properties, the end, unknowns, and limits."""

from __future__ import annotations

from collections.abc import Callable
from itertools import count
from pathlib import Path
from typing import Any, TypeAlias

import pytest

import modelcheck
from modelcheck import LogResult, SpecError, Status, StopReason
from modelcheck.conformance.logs import monitor
from modelcheck.conformance.logs.report import record
from modelcheck.conformance.tracking.bounds import WidenedCheck
from modelcheck.conformance.tracking.obstacles import NeedsSettings
from modelcheck.support import memory_watch, stopping
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Stop
from tests.command import run
from tests.random_logs import Line, write_log

Conform: TypeAlias = Callable[..., LogResult]


@pytest.fixture
def conform(tmp_path: Path) -> Conform:
    """Check files, each a list of lines, against the check `small` of a protocol's text."""

    def check(model: str, *files: list[Line], **options: Any) -> LogResult:
        logs = [write_log(tmp_path / f"{n}.jsonl", lines) for n, lines in enumerate(files)]
        (tmp_path / "small.model").write_text(f"protocol Small\n{model}", "utf-8")
        result = modelcheck.conform(tmp_path / "small.model", "small", logs, **options)
        assert modelcheck.describe(result)
        return result

    return check


def lock(more: str = "", check: str = "expect holds") -> str:
    return f"""
state
  s
    held: bool = false
    was_freed: bool = false
action take
  when not s.held
  s.held := true
action free
  when s.held
  s.held := false
  s.was_freed := true
{more}
check small
  {check}
"""


TAKE: Line = {"step": "take"}
FREE: Line = {"step": "free"}


def holding(field: str, begin: object, end: object) -> list[Line]:
    return [TAKE | {field: begin}, FREE | {field: end}]


def assumed(result: LogResult) -> str:
    assert result
    return "; ".join(result.caveats.assumptions)


# --- order -----------------------------------------------------------------------------


def test_files_that_nothing_orders_are_an_error(conform: Conform) -> None:
    outer, inner = holding("timestamp", 1, 4), holding("timestamp", 2, 3)
    with pytest.raises(SpecError, match="nothing orders") as raised:
        conform(lock(), outer, inner)
    assert "`timestamp`" in raised.value.diagnostics[0].notes[0]
    with pytest.raises(SpecError, match=r"1\.jsonl` have no `time`"):
        conform(lock(), holding("time", 1, 4), inner)
    assert "any order" in assumed(conform(lock(), outer, inner, unordered=True))
    timed = holding("time", 1, 4), holding("time", 2, 3)
    assert conform(lock(), *timed, unordered=True).verdict == "rejected"


def test_files_with_different_keys_need_no_order(conform: Conform) -> None:
    assert not assumed(conform(lock(), [TAKE | {"key": 1}], [TAKE | {"key": 2}]))


def test_events_without_a_time_among_several_files_are_counted(conform: Conform) -> None:
    result = conform(lock(), [TAKE | {"time": 1}, FREE], holding("time", 2, 3))
    assert "1 event without `time`" in assumed(result)


@pytest.mark.parametrize(
    ("field", "times"),
    [
        ("timestamp", [1, 2, 3, 10]),
        ("ts", ["1", "2", "3", "10"]),
        ("created_at", [1, 2, 3, 10]),
        ("timeUnixNano", [str(1_700_000_000 * 10**9 + n) for n in range(4)]),
        ("ts", [f"2024-05-01T10:00:00.00000000{n}Z" for n in range(4)]),
        ("ts", [f"2024-05-01 10:00:0{n}" for n in ("0,5", "0,75", "1", "1,25")]),
        ("@timestamp", [f"2024-05-01T10:00:0{n}Z" for n in range(4)]),
    ],
)
def test_timestamps_that_contradict_the_lines_are_a_gap(
    conform: Conform, field: str, times: list[object]
) -> None:
    first, second, third, last = times
    assert conform(lock(), holding(field, first, second) + holding(field, third, last))
    overlapping = holding(field, first, last) + holding(field, second, third)
    result = conform(lock(), overlapping)
    assert result.status is Status.UNDECIDED
    assert [gap.name for gap in result.caveats.open] == [field]
    assert conform(lock(), overlapping, waive=field)


@pytest.mark.parametrize(
    ("first", "second", "is_settled"),
    [
        ({"time": 1}, {}, False),
        ({}, {"time": 1}, False),
        ({"time": 1}, {"time": 1}, False),
        ({"time": [1, 5]}, {"time": [2, 6]}, False),
        ({"time": 1}, {"time": 2}, True),
    ],
)
def test_only_a_time_that_orders_two_events_overrules_their_timestamps(
    conform: Conform, first: Line, second: Line, is_settled: bool
) -> None:
    result = conform(lock(), [TAKE | first | {"ts": 9}, FREE | second | {"ts": 8}])
    assert [gap.name for gap in result.caveats.open] == ([] if is_settled else ["ts"])


@pytest.mark.parametrize("since_boot", [2, 86_400.5, 10**14])
def test_unix_times_next_to_those_of_another_clock_are_a_gap(
    conform: Conform, since_boot: float
) -> None:
    now = 1_700_000_000
    files = holding("time", now, now + 4), holding("time", since_boot, since_boot + 1)
    assert conform(lock(), *files).status is Status.UNDECIDED
    assert conform(lock(), *files, waive="time")


@pytest.mark.parametrize("field", ["when", "zeit", "response_time", "process_clock"])
def test_any_field_may_be_a_timestamp(conform: Conform, field: str) -> None:
    assert [gap.name for gap in conform(lock(), holding(field, 2, 1)).caveats.open] == [field]
    nested = conform(lock(), holding("meta", {field: 2}, {field: 1}))
    assert [gap.name for gap in nested.caveats.open] == [f"meta.{field}"]


@pytest.mark.parametrize(
    ("dates", "doubted"),
    [
        ((1_700_000_000, 1_700_000_001), []),
        (("2024-05-01T10:00:00Z", "2024-05-01T10:00:01Z"), []),
        ((1_700_000_000, 1_700_000_000), ["took"]),
        ((1, 2), ["took"]),
    ],
)
def test_a_small_number_is_no_timestamp_next_to_dates_that_advance(
    conform: Conform, dates: tuple[object, object], doubted: list[str]
) -> None:
    lines = [TAKE | {"at": dates[0], "took": 9}, FREE | {"at": dates[1], "took": 8}]
    assert [gap.name for gap in conform(lock(), lines).caveats.open] == doubted


@pytest.mark.parametrize("field", ["ts", "eventTime", "time_ms", "logged_at"])
@pytest.mark.parametrize(
    "times",
    [(9, 8), ("1970-01-01T00:00:09Z", "1970-01-01T00:00:08Z"), ("2024-05-02", "2024-05-01")],
)
def test_a_field_that_is_named_like_a_time_has_no_excuse(
    conform: Conform, field: str, times: tuple[object, object]
) -> None:
    now = 1_700_000_000
    lines = [TAKE | {"shipped": now, field: times[0]}, FREE | {"shipped": now + 1, field: times[1]}]
    assert [gap.name for gap in conform(lock(), lines).caveats.open] == [field]


def test_a_latency_is_no_timestamp_next_to_a_time_that_advances(conform: Conform) -> None:
    lines = holding("time", 1, 1) + holding("time", 2, 3)
    lines = [line | {"latency_ms": 9 - position} for position, line in enumerate(lines)]
    assert "`latency_ms` does not matter" in assumed(conform(lock(), lines))


def test_the_items_of_one_line_do_not_contradict_each_other(conform: Conform) -> None:
    assert conform(lock(), [TAKE | {"batch": [{"size": 2}, {"size": 1}]}])


def test_the_waiver_of_a_field_needs_no_quoting(conform: Conform) -> None:
    lines = holding("took $(ms)", 2, 1)
    assert [gap.name for gap in conform(lock(), lines).caveats.open] == ["took_ms_"]
    assert conform(lock(), lines, waive="took_ms_")


def test_one_date_does_not_overrule_another(conform: Conform) -> None:
    now = 1_700_000_000
    lines = [TAKE | {"seen": now, "at": now}, FREE | {"seen": now + 1, "at": now - 1}]
    assert [gap.name for gap in conform(lock(), lines).caveats.open] == ["at"]


@pytest.mark.parametrize("field", ["pid", "thread", "process", "level"])
def test_the_label_of_a_logger_is_no_timestamp(conform: Conform, field: str) -> None:
    assert conform(lock(), holding(field, 2, 1))


@pytest.mark.parametrize("stamp", ["Jan 31 23:59:58", {"seconds": 1}, [1, 2], "NaN"])
def test_a_timestamp_that_cannot_be_compared_is_named(conform: Conform, stamp: object) -> None:
    assert "`ts` does not matter" in assumed(conform(lock(), holding("ts", stamp, stamp)))


def test_timestamps_in_different_fields_are_named(conform: Conform) -> None:
    lines = holding("ts", 1, 4) + holding("timestamp", 2, 3)
    assert "`timestamp` and `ts` do not matter" in assumed(conform(lock(), lines))


def test_all_digits_of_a_time_count(conform: Conform, tmp_path: Path) -> None:
    def verdict(*files: tuple[int, int]) -> str:
        line = '{{"step": "{}", "time": 1700000000.00000000{}}}\n'
        paths = [tmp_path / f"{number}.jsonl" for number in range(len(files))]
        for path, (taken, freed) in zip(paths, files, strict=True):
            path.write_text(line.format("take", taken) + line.format("free", freed), "utf-8")
        return modelcheck.conform(tmp_path / "small.model", "small", paths).verdict

    conform(lock(), [TAKE])
    assert verdict((1, 2), (3, 4)) == "explained"
    assert verdict((1, 4), (2, 3)) == "rejected"


def test_times_in_different_units_are_a_gap(conform: Conform) -> None:
    now = 1_700_000_000
    files = holding("time", now + 1, now + 4), holding("time", (now + 2) * 1000, (now + 3) * 1000)
    (gap,) = conform(lock(), *files).caveats.open
    assert "the times jump from 1700000004 (" in gap.description
    assert not conform(lock(), *files, unordered=True)
    assert conform(lock(), *files, waive="time")
    nanoseconds_since_start = holding("time", 5, now // 2) + holding("time", now, now + 1)
    assert conform(lock(), nanoseconds_since_start, holding("time", 2 * now, 3 * now))


@pytest.mark.parametrize("early", [5, 1_700_000_003])
def test_a_clock_that_changes_within_a_file_is_a_gap(conform: Conform, early: int) -> None:
    now = 1_700_000_000_000
    changing = holding("time", early, early + 1) + holding("time", now + 8000, now + 9000)
    result = conform(lock(), changing, holding("time", now + 2000, now + 5000))
    assert [gap.name for gap in result.caveats.open] == ["time"]


def test_an_interval_without_a_known_end_is_no_other_clock(conform: Conform) -> None:
    now = 1_700_000_000
    open_ended = holding("time", now + 2, [now + 3, 2**63])
    assert conform(lock(), holding("time", now, now + 1), open_ended)
    assert not conform(lock(), holding("time", now * 1000, now * 1000), open_ended)


@pytest.mark.parametrize("time", [0, [1, 9]])
def test_times_that_order_nothing_are_a_gap(conform: Conform, time: object) -> None:
    lines = holding("time", time, time)
    assert conform(lock(), lines, lines).status is Status.UNDECIDED
    assert "any order" in assumed(conform(lock(), lines, lines, unordered=True))
    assert conform(lock(), lines)
    assert conform(lock(), lines[:1], lines[1:]).status is Status.UNDECIDED


def test_a_result_says_how_many_pairs_the_times_order(conform: Conform) -> None:
    # Only the two events at the time 2 are concurrent.
    result = conform(lock(), holding("time", 1, 2), holding("time", 2, 3))
    assert "times order 3 of 4 pairs" in modelcheck.describe(result)
    assert record(result)["ordering"] == {"pairs": 4, "ordered": 3}
    assert "times order" not in modelcheck.describe(conform(lock(), holding("time", 1, 2)))


def test_one_file_that_the_times_do_not_place_is_a_gap(conform: Conform) -> None:
    ordered = holding("time", 1, 2), holding("time", 3, 4)
    assert conform(lock(), *ordered, holding("time", [0, 9], [0, 9])).status is Status.UNDECIDED
    assert conform(lock(), *ordered, holding("time", [0, 9], [2, 9]))


def test_times_that_order_only_different_keys_are_a_gap(conform: Conform) -> None:
    lines = [each | {"key": time} for time in (1, 2) for each in holding("time", time, time)]
    assert conform(lock(), lines, lines).status is Status.UNDECIDED


@pytest.mark.parametrize(
    ("starts", "is_one_clock"),
    [
        ((0, 2), True),
        ((86_400, 86_500), True),
        ((86_400, 500_000), False),
        ((1_700_000_000_000, 1_700_000_060_000), True),
        ((-(10**15), 5), False),
        ((1, 3, 10**9, 10**9 + 2), False),
    ],
)
def test_files_that_are_far_apart_have_different_clocks(
    conform: Conform, starts: tuple[int, ...], is_one_clock: bool
) -> None:
    result = conform(lock(), *(holding("time", each, each + 1) for each in starts))
    assert (result.verdict, bool(result)) == ("explained", is_one_clock)


def test_the_fields_that_are_not_read_are_named(conform: Conform) -> None:
    assert not assumed(conform(lock(), [TAKE | {"level": "info", "pid": 1}]))
    denied = conform(lock(), [TAKE | {"error": "denied"}])
    assert assumed(denied) == "the field `error` does not matter (not read)"
    assert "`c` and 3 more" in assumed(conform(lock(), [TAKE | dict.fromkeys("abcdef", 1)]))


def test_events_without_their_reply_are_counted(conform: Conform) -> None:
    model = lock("sort C\naction ask(c in C)\n  return s.held by c", "C = 1\n  expect holds")
    answered: Line = {"step": "ask", "return": False}
    assert not assumed(conform(model, [answered, TAKE]))
    assert "any reply for 1 event" in assumed(conform(model, [answered, {"step": "ask"}]))


@pytest.mark.parametrize("lines", [[], [{"msg": "started"}]])
def test_a_file_without_events_is_named(conform: Conform, lines: list[Line]) -> None:
    assert "1.jsonl (no events)" in assumed(conform(lock(), [TAKE], lines))


# --- properties and bounds -------------------------------------------------------------


def test_a_pass_says_that_no_property_was_checked(conform: Conform) -> None:
    never_held = "invariant NeverHeld\n  not s.held"
    result = conform(lock(never_held, "scenario\n    take"), [TAKE])
    assert "no property checked" in modelcheck.describe(result)
    assert "NeverHeld may fail" in assumed(result)
    assert not conform(lock("invariant Any\n  s.held or not s.held"), [TAKE]).no_properties


@pytest.mark.slow
@pytest.mark.parametrize(
    ("claim", "name"),
    [
        ("invariant P\n  s.was_freed implies not s.held", "P"),
        ("invariant P\n  forall n in 0..1 where s.was_freed: not s.held", "P"),
        ("invariant P\n  s.held or not s.held\n  s.was_freed implies not s.held", "part of P"),
        ("step P on free\n  s.held", "P"),
        ("invariant P\n  not s.was_freed or not s.held", "P"),
        ("invariant P\n  s.was_freed != true or not s.held", "P"),
        ("invariant P\n  s.was_freed == false or not s.held", "P"),
        ("invariant P\n  not (s.was_freed and s.held)", "P"),
        ("invariant P\n  if s.was_freed then not s.held else true", "P"),
        ("invariant P\n  if not s.was_freed then true else not s.held", "P"),
        ("invariant P\n  not s.held implies s.was_freed implies not s.held", "P"),
        ("let fine(b: bool) = b implies not s.held\ninvariant P\n  fine(s.was_freed)", "P"),
    ],
)
def test_a_property_that_never_applied_is_named(conform: Conform, claim: str, name: str) -> None:
    assert assumed(conform(lock(claim), [TAKE])) == f"{name} holds (never applied)"
    assert not assumed(conform(lock(claim), [TAKE, FREE]))
    keyed = [TAKE | {"key": 1}, FREE | {"key": 1}, TAKE | {"key": 2}]
    assert not assumed(conform(lock(claim), keyed))


def test_a_property_of_results_applies_to_the_steps_that_return_one(conform: Conform) -> None:
    model = "sort Client\n" + lock(
        "action ask(c in Client)\n  return s.held by c\nstep P\n  result == false",
        "Client = 1\n  expect holds",
    )
    ask: Line = {"step": "ask", "args": {"c": "a"}}
    assert "P holds (never applied)" in assumed(conform(model, [TAKE, FREE]))
    assert "never applied" not in assumed(conform(model, [TAKE, FREE, ask]))
    assert conform(model, [TAKE, ask]).verdict == "rejected"


def test_a_property_does_not_apply_through_a_run_that_was_abandoned(conform: Conform) -> None:
    lines = [TAKE, FREE | {"maybe": True}, {"step": "look", "after": {"s.was_freed": False}}]
    model = lock("action look\n  s.held := s.held\nstep P on free\n  s.held")
    assert "never applied" in assumed(conform(model, lines))


def test_the_properties_that_no_log_can_check_are_named(conform: Conform) -> None:
    one = "reachable Held\n  s.held\n"
    assert assumed(conform(lock(one), [TAKE])) == "Held holds (not checked along a log)"
    many = f"{one}lemma A\n  true\nlemma B\n  true\nliveness C\n  s.held ~> not s.held"
    assert assumed(conform(lock(many), [TAKE])) == "4 properties hold (not checked along a log)"


COUNTER = """
param MAX: int
state
  s
    x: int = 0
    y: int = 0
action up
  limit s.x < MAX
  s.x += 1
fault slip
  limit s.y < 1
  s.y += 1
check small
  MAX = 2
  faults slip = 1
  constraint s.x < 2
  expect holds
"""


def test_a_pass_names_what_was_lifted(conform: Conform) -> None:
    assert assumed(conform(COUNTER, [{"step": "up"}] * 3)) == (
        "MAX, `limit s.y < 1`, the budget of slip and the constraint only bound the check"
    )


@pytest.mark.parametrize(
    "guard",
    [
        "\n  when exists t in Slot: t > s.x",
        "\n  when not forall t in Slot: t <= s.x",
        "(b in bool where exists t in Slot: t > s.x)",
    ],
)
def test_a_type_that_a_false_guard_enumerates_does_not_grow(conform: Conform, guard: str) -> None:
    model = COUNTER.replace("action up", f"type Slot = 0..MAX\naction up{guard}")
    assert conform(model, [{"step": "up"}] * 2)
    assert conform(model, [{"step": "up"}] * 3).verdict == "undecided"
    assert conform(model, [{"step": "up"}] * 3, settings={"MAX": 3})


@pytest.mark.parametrize("more", ["s.y == 7", "s.x < 3"])
def test_a_pass_names_a_limit_that_says_more_than_its_parameter(
    conform: Conform, more: str
) -> None:
    model = COUNTER.replace("limit s.x < MAX", f"limit s.x < MAX and {more}")
    assert f"`limit s.x < MAX and {more}`" in assumed(conform(model, [{"step": "up"}] * 4))


GROWING = """
param MAX: int
type Slot = 0..MAX
state
  s
    x: Slot = 0
    seen: set of Slot = {{0}}
    used: map Slot to bool = false
    found: bool = false
action up
  limit s.x < MAX
  s.x += 1
  s.seen += s.x + 1
  s.used[s.x] := true
action look
  {}
check small
  MAX = 2
  expect holds
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "depends_on_size"),
    [
        ("when exists t in Slot: t > s.x", True),
        ("when exists t in Slot: t not in s.seen", True),
        ("when not forall t in Slot: t <= s.x", True),
        ("when exists t in Slot: t > s.x and not s.used[t]", True),
        ("when (count t in Slot: t >= s.x) > 1", True),
        ("s.found := exists t in Slot: t == s.x + 1", True),
        ("s.found := true\ninvariant Room\n  s.found implies exists t in Slot: t > s.x", True),
        ("when exists t in Slot, u in Slot: t == u and t > s.x", True),
        ("when exists t in Slot: t in s.seen", False),
        ("when exists t in Slot: t in s.seen or t == s.x + 1", True),
        ("when exists t in Slot: t in s.seen or s.used[t]", False),
        ("when exists t in Slot: s.used[t]", False),
        ("when exists t in Slot: t > 1 and forall j in 0..t: j in s.seen", False),
        ("when exists t in Slot: not empty({b | b in bool where s.used[t]})", False),
        ("when exists t in Slot: empty({b | b in bool where s.used[t]})", True),
        ("when exists t in Slot: has(t)\nlet has(k: Slot) = k in s.seen", False),
        ("when exists t in Slot: has(s.x) and t > 3\nlet has(t: Slot) = t in s.seen", True),
        ("when (count t in Slot: t < s.x) == 3", False),
        ("s.found := true\ninvariant Seen\n  forall t in Slot: t in s.seen or t > s.x", False),
    ],
)
def test_growth_that_may_change_a_rule_is_a_gap(
    conform: Conform, rule: str, depends_on_size: bool
) -> None:
    lines: list[Line] = [*[{"step": "up"}] * 3, {"step": "look"}]
    model = GROWING.format(rule)
    result = conform(model, lines)
    assert result.verdict == "explained"
    assert [gap.name for gap in result.caveats.open] == (["MAX"] if depends_on_size else [])
    assert conform(model, lines, settings={"MAX": 4})


# --- the end ---------------------------------------------------------------------------

STOPPING = lock("stops when s.was_freed and not s.held")


def test_the_logs_can_be_required_to_stop(conform: Conform) -> None:
    assert conform(STOPPING, [TAKE])
    assert conform(STOPPING, [TAKE, FREE], require_stop=True)
    assert conform(STOPPING, [TAKE], require_stop=True, unlogged="free")
    for early in [TAKE], [TAKE, FREE, TAKE]:
        result = conform(STOPPING, early, require_stop=True)
        assert result.verdict == "rejected"
        assert "end before `stops when`" in modelcheck.describe(result)
    with pytest.raises(SpecError, match="stops when"):
        conform(lock(), [TAKE], require_stop=True)
    with pytest.raises(SpecError, match="any end"):
        conform(lock("stops when true"), [TAKE], require_stop=True)


def test_reaching_a_limit_is_no_stop(conform: Conform) -> None:
    model = COUNTER.replace("check small", "stops when s.y == 1\ncheck small")
    assert not conform(model, [{"step": "up"}] * 2, require_stop=True, settings={"MAX": 2})
    with pytest.raises(SpecError, match="stops when"):
        conform(COUNTER, [{"step": "up"}], require_stop=True)


def test_every_key_has_to_stop(conform: Conform) -> None:
    lines = [TAKE | {"key": "a"}, TAKE | {"key": "b"}, FREE | {"key": "a"}]
    result = conform(STOPPING, lines, require_stop=True)
    assert (result.verdict, result.key) == ("rejected", '"b"')


def test_a_parameter_of_the_required_end_is_not_lifted(conform: Conform) -> None:
    model = COUNTER.replace("check small", "stops when s.x < MAX\ncheck small")
    assert conform(model, [{"step": "up"}], require_stop=True)
    assert not conform(model, [{"step": "up"}] * 2, require_stop=True)


def test_the_command_takes_the_options(conform: Conform, tmp_path: Path) -> None:
    conform(STOPPING, holding("ts", 2, 1), [TAKE], unordered=True)

    def code(*options: str) -> int:
        words = ("conform", "small.model", "small", "0.jsonl", "1.jsonl", *options)
        return run(*words, cwd=tmp_path).code

    assert code() == 2
    assert code("--unordered") == 3
    assert code("--unordered", "--waive", "ts", "--memory", "8G") == 0
    assert code("--unordered", "--waive", "ts", "--require-stop", "--format", "json") == 1


# --- what the logs leave unknown -------------------------------------------------------

TOKENS = """
param MAX: int
type Token = 0..MAX
state
  s
    token: Token = 0
    held: bool = false
action take
  when not s.held
  limit s.token < MAX
  s.token += 1
  s.held := true
action free
  when s.held
  s.held := false
check small
  MAX = 2
  expect holds
"""


def test_the_number_of_a_maybe_counts_only_if_it_happened(conform: Conform) -> None:
    def verdict(*lines: Line) -> str:
        return conform(TOKENS, list(lines), opaque="Token").verdict

    certain = TAKE | {"after": {"s.token": 90}}
    smaller, larger = (TAKE | {"after": {"s.token": n}, "maybe": True} for n in (50, 95))
    assert verdict(smaller, certain) == verdict(larger, certain) == "explained"
    assert verdict(smaller, FREE, certain) == "explained"
    assert verdict(larger, FREE, certain) == "rejected"


JOBS = """
sort Job
state
  s
    done: set of Job = {}
action work(j in Job)
  when j not in s.done
  s.done += j
action close
  when (count j in Job: j in s.done) >= 4
  s.done := {}
check small
  Job = 2
  expect holds
"""


def work(*jobs: str) -> list[Line]:
    return [{"step": "work", "args": {"j": job}} for job in jobs]


@pytest.mark.parametrize(
    ("lines", "unlogged"),
    [
        ([*work("a", "b"), {"step": "?"}, *work("c")], ()),
        (work("a", "b", "?", "c"), ()),
        ([*work("a"), {"step": "close"}], ("work",)),
    ],
    ids=["gap", "argument", "unlogged"],
)
def test_a_member_that_no_line_names_prevents_a_rejection(
    conform: Conform, lines: list[Line], unlogged: tuple[str, ...]
) -> None:
    (advice,) = conform(JOBS, lines, unlogged=unlogged).obstacles
    assert isinstance(advice, NeedsSettings) and advice.settings == (("Job", 4),)
    assert conform(JOBS, lines, unlogged=unlogged, settings={"Job": 4})
    assert conform(JOBS, lines, unlogged=unlogged, settings={"Job": 3}).verdict == "rejected"


def test_a_pass_says_that_a_sort_has_grown(conform: Conform) -> None:
    assert not assumed(conform(JOBS, work("a", "b")))
    assert assumed(conform(JOBS, work("a", "b", "c"))) == "the size of Job only bounds the check"


def test_a_rejection_stands_if_new_members_do_not_help(conform: Conform) -> None:
    exact = conform(JOBS, work("a", "b", "a", "?"))
    assert (exact.verdict, exact.caveats.assumptions) == ("rejected", ())
    model = JOBS.replace("s.done := {}", "s.done := s.done")
    endless = conform(model, work("a", "a"), unlogged="work")
    assert endless.verdict == "rejected"
    assert endless.caveats.assumptions == ("Job has at most 5 members",)


VOTES = """
sort Node
state
  each Node
    has_voted: bool = false
  s
    is_committed: bool = false
action vote(n in Node)
  n.has_voted := true
action commit
  when forall n in Node: n.has_voted
  s.is_committed := true
check small
  Node = 2
  expect holds
"""


def transaction(key: int, voters: str) -> list[Line]:
    votes = [{"step": "vote", "args": {"n": n}, "after": {f"{n}.has_voted": True}} for n in voters]
    return [{**line, "key": key} for line in votes] + [{"step": "commit", "key": key}]


@pytest.mark.parametrize("voters", ["cd", "bc", "ca"])
def test_each_key_has_members_of_its_own(conform: Conform, voters: str) -> None:
    first, second = transaction(1, "ab"), transaction(2, voters)
    assert conform(VOTES, first) and conform(VOTES, second)
    interleaved = [line for pair in zip(first, second, strict=True) for line in pair]
    assert "each key has 2 members of `Node`" in assumed(conform(VOTES, interleaved))
    assert "all keys name" in assumed(conform(VOTES, interleaved, settings={"Node": 2}))
    assert conform(VOTES, interleaved, settings={"Node": 3}).verdict == "rejected"


def test_a_key_that_passes_only_without_the_members_of_another_is_undecided(
    conform: Conform,
) -> None:
    lines = transaction(1, "ab") + transaction(2, "abc") + transaction(3, "cde")
    assert conform(VOTES, lines).status is Status.UNDECIDED
    assert conform(VOTES, lines, waive="Node").explained == len(lines)
    assert conform(VOTES, lines, settings={"Node": 3}).verdict == "rejected"


def test_a_key_that_passes_alone_keeps_the_gaps_of_the_bounds_that_it_needs(
    conform: Conform,
) -> None:
    model = VOTES.replace("action vote", "    x: Slot = 0\naction vote").replace(
        "check small",
        "param MAX: int\ntype Slot = 0..MAX\naction up\n  limit s.x < MAX\n  s.x += 1\n"
        "action look\n  when exists t in Slot: t > s.x\ncheck small\n  MAX = 1",
    )
    grown = [*transaction(1, "ab"), *[{"step": "up", "key": 1}] * 2]
    assert [gap.name for gap in conform(model, grown).caveats.open] == ["MAX"]
    result = conform(model, grown + transaction(2, "abc"), waive="Node")
    assert [gap.name for gap in result.caveats.open] == ["MAX"]


def test_a_key_that_fails_alone_is_shown_with_its_own_names(conform: Conform) -> None:
    result = conform(VOTES, transaction(1, "abc") + transaction(2, "z"))
    assert (result.verdict, result.key, result.members) == ("rejected", '"2"', {"Node": ["z"]})
    assert "z.has_voted = true" in modelcheck.describe(result)


# --- limits ----------------------------------------------------------------------------


def test_the_memory_limit_stops_the_search(
    conform: Conform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(memory_watch, "_resident", count(0, 1000).__next__)
    lines = [TAKE, FREE] * 1000
    assert conform(lock(), lines, memory=10**9)
    result = conform(lock(), lines, memory=1500)
    assert result.obstacles == (Stop(StopReason.MEMORY, 1500),)


def test_the_time_limit_stops_the_lifting_of_bounds(
    conform: Conform, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Time passes only when a bound is changed: an hour each time.
    changes = []
    with_values = WidenedCheck.with_values

    def slowly(self: WidenedCheck, values: Any) -> WidenedCheck | None:
        changed = with_values(self, values)
        changes.append(values)
        return changed

    monkeypatch.setattr(WidenedCheck, "with_values", slowly)
    monkeypatch.setattr(stopping, "_BETWEEN_CHECKS_SECONDS", 0)
    monkeypatch.setattr(
        monitor, "Deadline", lambda seconds: Deadline(seconds, clock=lambda: 3600 * len(changes))
    )
    result = conform(COUNTER, [{"step": "up"}], seconds=60)
    assert result.obstacles == (Stop(StopReason.SECONDS, 60),)
    assert len(changes) == 1


MARKS = """\
param MAX: int
type Slot = 0..MAX
state
  s
    x: Slot = 0
    on: bool = false
    done: bool = false
    marked: map Slot to bool = false
action pick(b in bool)
  s.on := not b
action mark(slot in Slot)
  when s.on and slot >= s.x
  s.done := true
  s.marked[slot] := true
invariant P
  s.done implies s.on
action add
  limit s.x < MAX
  s.x := s.x + 1
stops when true
check small
  MAX = 2
  expect holds
"""


def test_a_run_that_only_tests_a_property_adds_no_gap_to_the_explaining_run(
    conform: Conform,
) -> None:
    # `mark` is enabled in the run that explains the log. It is disabled in the other run, which is
    # searched only to see whether `P` applies in every explanation.
    lines = [{"step": "pick"}, {"steps": [{"step": "mark", "mode": "if_enabled"}]}]
    assert conform(MARKS, lines).status is Status.PASS
