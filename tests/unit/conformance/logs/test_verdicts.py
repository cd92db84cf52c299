"""Bounds, properties, keys, names and limits: small logs on both sides of each border."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeAlias

import pytest

import modelcheck
from benchmarks.real_code.workloads import write_counter_logs
from modelcheck import LogResult, SpecError, StopReason
from modelcheck.conformance.logs import index, search
from modelcheck.conformance.logs.result import Differs, OutOfOrder
from modelcheck.conformance.tracking.obstacles import (
    FaultSwitchedOff,
    NeedsSettings,
    TooManyChoices,
)
from modelcheck.conformance.tracking.properties import PropertyViolation
from modelcheck.core.model.settings import Settings
from modelcheck.support.limits import Stop
from tests import corpus
from tests.random_logs import Line, write_log
from tests.reporters import ProgressCall, StopWhen

FENCED = corpus.FENCED_LEADER
Conform: TypeAlias = Callable[..., LogResult]


@pytest.fixture
def conform(tmp_path: Path) -> Conform:
    """Check lines against FENCED, or against the check `small` of a protocol's text."""

    def run(model: str, lines: list[Line], **options: Any) -> LogResult:
        log = write_log(tmp_path / "log.jsonl", lines)
        if model == FENCED:
            result = modelcheck.conform(model, "fenced", log, **options)
        else:
            (tmp_path / "small.model").write_text(f"protocol Small\n{model}", "utf-8")
            result = modelcheck.conform(tmp_path / "small.model", "small", log, **options)
        assert modelcheck.describe(result)
        return result

    return run


def step(name: str, after: dict[str, Any] | None = None, **arguments: Any) -> Line:
    return {"step": name, "args": arguments, "after": after or {}}


def needs(result: LogResult) -> dict[str, int]:
    assert result.verdict == "undecided"
    return dict(next(e for e in result.obstacles if isinstance(e, NeedsSettings)).settings)


def counter(guard: str, type_: str = "0..MAX", more: str = "") -> str:
    return f"""
param MAX: int
state
  s
    x: {type_} = 0
action up
  {guard}
  s.x := s.x + 1
{more}
check small
  MAX = 2
  expect holds
"""


UP = [step("up")]

# --- bounds ----------------------------------------------------------------------------


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "model",
    [
        counter("limit s.x < MAX"),
        counter("limit s.x < 3", "int"),
        counter("limit s.x < MAX", "int"),
    ],
    ids=["parameter", "literal", "inferred range"],
)
def test_a_limit_is_lifted(conform: Conform, model: str) -> None:
    assert conform(model, [*UP * 1999, step("up", {"s.x": 2000})])
    assert conform(model, [*UP * 1999, step("up", {"s.x": 2001})]).verdict == "rejected"


def test_a_bound_that_the_user_sets_is_never_a_rejection(conform: Conform) -> None:
    model = counter("limit s.x < MAX")
    assert conform(model, UP * 5, settings={"MAX": 5})
    assert needs(conform(model, UP * 6, settings={"MAX": 5})) == {"MAX": 10}


WINDOW = """
param N: int
type Key = N..2 * N
state
  s
    seen: map Key to bool = false
    calls: 0..N = 0
action see(k in Key)
  GUARD
  s.seen[k] := true
  s.calls := s.calls + 1
check small
  N = 1
  expect holds
"""


@pytest.mark.parametrize("after", [{}, {"s.seen": {"1": True}}])
def test_a_parameter_that_also_starts_a_range_keeps_its_value(
    conform: Conform, after: dict[str, Any]
) -> None:
    lines = [step("see", after, k=1)] * 2
    assert needs(conform(WINDOW.replace("GUARD", "limit s.calls < N"), lines)) == {"N": 2}
    assert conform(WINDOW.replace("GUARD", "when not s.seen[k]"), lines).verdict == "rejected"


def test_a_range_that_no_parameter_ends_is_undecided(conform: Conform) -> None:
    model = counter("limit s.x < MAX", "0..2")
    assert conform(model, UP * 2)
    assert conform(model, UP * 3).verdict == "undecided"


def test_a_parameter_in_a_guard_and_a_type_has_to_be_confirmed(conform: Conform) -> None:
    model = counter("when s.x < MAX")
    assert conform(model, UP * 2)
    assert needs(conform(model, UP * 3)) == {"MAX": 4}
    assert conform(model, UP * 3, settings={"MAX": 4})
    assert conform(model, UP * 3, settings={"MAX": 2}).verdict == "rejected"


def test_a_parameter_that_only_a_guard_reads_is_part_of_the_design(conform: Conform) -> None:
    assert conform(counter("when s.x < MAX", "int"), UP * 3).verdict == "rejected"


def test_a_parameter_of_an_invariant_is_not_lifted(conform: Conform) -> None:
    model = counter("when true", "0..MAX + 1", "invariant Low\n  s.x <= MAX")
    assert conform(model, UP * 2)
    assert conform(model, UP * 3).verdict == "rejected"


POOL = """
param MAX: int
{declarations}
state
  s
    calls: int = 0
    used: {type} = {initial}
action take
  when {guard}
  limit s.calls < 2 * MAX
  s.calls += 1
  s.used  += 1
check small
  MAX = 2
  expect holds
"""


@pytest.mark.parametrize(
    "design",
    [
        {"guard": "exists i in 1..MAX: s.used < i"},
        {"declarations": "type Slot = 1..MAX", "guard": "exists i in Slot: s.used < i"},
        {"declarations": "type Slot = 0..1 + MAX div 2", "guard": "s.used + 1 in Slot"},
        {"declarations": "invariant Few\n  s.used <= MAX"},
        {"type": "0..MAX"},
        {"type": "seq of 0..1 up to MAX", "initial": "[]"},
    ],
    ids=["interval", "domain", "rounded", "invariant", "range", "capacity"],
)
def test_a_parameter_of_the_design_is_not_lifted_with_a_limit_that_mentions_it(
    conform: Conform, design: dict[str, str]
) -> None:
    plain = {"declarations": "", "type": "int", "initial": "0", "guard": "true"}
    model = POOL.format(**plain | design)
    assert conform(model, [step("take")] * 2)
    assert not conform(model, [step("take")] * 3)


@pytest.mark.slow
def test_a_rounded_bound_of_an_enumerated_type_grows_instead_of_being_removed(
    conform: Conform, monkeypatch: pytest.MonkeyPatch
) -> None:
    """`Slot` is the same for MAX = 2 and 3, so at first MAX does not seem to affect it."""
    # If MAX were removed, its usual value would make this test exhaust the memory.
    monkeypatch.setattr("modelcheck.conformance.tracking.bounds.UNBOUNDED", 10_000)
    guard = "when exists i in Slot: i == s.x\n  limit 2 * s.x < MAX"
    model = counter(guard, "Slot", "type Slot = 0..MAX div 2")
    result = conform(model, [step("up")] * 3)
    assert result and result.removed == ()


def test_a_capacity_that_no_limit_mentions_is_not_lifted(conform: Conform) -> None:
    model = QUEUE.replace("  limit len(s.q) < MAX\n", "").replace("v mod 2 == 1", "true")
    assert needs(conform(model, [step("push", v=1)] * 3)) == {"MAX": 4}


def test_a_map_over_a_limited_range_grows_with_the_log(conform: Conform) -> None:
    model = counter("limit s.x < MAX\n  s.seen[s.x + 1] := true").replace(
        "    x:", "    seen: map 0..MAX to bool = false\n    x:"
    )
    assert conform(model, UP * 40)
    assert conform(model, [*UP * 39, step("up", {"s.seen": {"40": True, "41": False}})])
    assert conform(model, [*UP * 39, step("up", {"s.seen": {"41": True}})]).verdict == "rejected"


def test_a_bound_stops_growing_when_that_explains_nothing_more(conform: Conform) -> None:
    more = "action broken\n  when [1][s.x + 2] == 1\n  s.x := 0\n"
    more += "type Count = 0..MAX\ninvariant Enumerates\n  exists n in Count: n == s.x"
    result = conform(counter("limit s.x < MAX", more=more), [step("broken")])
    assert result.verdict == "undecided"
    assert result.model.settings.written()["MAX"] == "16"


QUEUE = """
param MAX: int
type Item = 1..3
state
  s
    q: seq of Item up to MAX = []
action push(v in Item)
  limit len(s.q) < MAX
  s.q += v
action keep_odd
  s.q := [v | v in s.q where v mod 2 == 1]
check small
  MAX = 2
  expect holds
"""


@pytest.mark.slow
def test_a_sequence_comprehension_grows_as_far_as_the_language_allows(conform: Conform) -> None:
    pushes = [step("push", v=1), step("push", v=2)] * 128
    assert conform(QUEUE, [*pushes, step("keep_odd", {"s.q": [1] * 128})])
    assert needs(conform(QUEUE, [*pushes, step("push", v=1)])) == {"MAX": 512}


def test_an_inferred_capacity_is_lifted(conform: Conform) -> None:
    model = QUEUE.replace(" up to MAX", "").replace("[v | v in s.q where v mod 2 == 1]", "[]")
    assert conform(model, [step("push", v=1)] * 300)
    assert conform(model, [step("push", v=4)]).verdict == "rejected"


REGISTER = """
param VALUES: int
type Value = 0..VALUES
state
  s
    x: Value = 0
action write(v in Value)
  s.x := v
action read(v in Value)
  when v == s.x
  s.x := v
check small
  VALUES = 2
  expect holds
"""


WIDE = REGISTER.replace("VALUES = 2", f"VALUES = {10**15}")


def test_a_type_that_no_limit_bounds_is_raised_only_by_the_user(conform: Conform) -> None:
    written = step("write", v=10**15)
    assert needs(conform(REGISTER, [written])) == {"VALUES": 10**15}
    assert conform(WIDE, [written, step("read", v=10**15)])
    assert conform(WIDE, [step("write", {"s.x": 10**15}), step("read")])
    assert conform(WIDE, [written, step("read", v=7)]).verdict == "rejected"
    assert conform(REGISTER, [step("write", v=-1)]).verdict == "rejected"
    assert conform(REGISTER, [step("write", v=2**64)]).verdict == "undecided"


def test_guessing_an_argument_never_leads_to_a_rejection(conform: Conform) -> None:
    result = conform(WIDE, [step("write", v=10**15), step("write"), step("read", v=777)])
    assert result.verdict == "undecided"
    assert TooManyChoices("write", "v") in result.obstacles


@pytest.mark.slow
def test_a_fault_budget_is_lifted_unless_it_is_zero(conform: Conform) -> None:
    lines = [step("crash", n="a"), step("restart", n="a")] * 3
    assert conform(FENCED, lines, settings=Settings(budgets={"crash": None}))
    with pytest.raises(SpecError, match="not counted"):
        conform(FENCED, lines, settings=Settings(budgets={"crash": 1}))
    assert conform(FENCED, lines, settings=Settings(other_faults=False)).obstacles == (
        FaultSwitchedOff("crash"),
    )
    hidden = [{"step": "?"}, step("restart")]
    assert conform(FENCED, hidden, settings=Settings(budgets={"crash": None}))
    assert conform(FENCED, hidden, settings=Settings(other_faults=False)).verdict == "rejected"


# --- properties ------------------------------------------------------------------------

ZERO = REGISTER.replace("check small", "invariant NotTwo\n  s.x != 2\ncheck small")


def test_a_log_fails_only_if_every_explaining_run_violates_a_property(conform: Conform) -> None:
    assert conform(ZERO, [step("write")])
    result = conform(ZERO, [step("write", v=2)])
    assert result.verdict == "rejected"
    assert result.dead_end and isinstance(result.dead_end.mismatch, PropertyViolation)
    later = conform(ZERO, [step("write"), step("read", v=2)])
    assert later.verdict == "rejected"
    assert "abandoned because NotTwo fails" in modelcheck.describe(later)


def test_the_initial_state_is_checked(conform: Conform) -> None:
    result = conform(ZERO.replace("!= 2", "!= 0"), [step("write", v=1)])
    assert "NotTwo fails in the initial state" in modelcheck.describe(result)
    assert result.verdict == "rejected"


def test_a_property_that_the_check_expects_to_fail_is_not_checked(conform: Conform) -> None:
    assert conform(ZERO.replace("expect holds", "expect NotTwo fails"), [step("write", v=2)])


# --- keys, names, opaque numbers -------------------------------------------------------


def test_each_key_is_a_run_of_its_own(conform: Conform) -> None:
    lines = [step("write", v=1) | {"key": "a"}, step("read", v=0) | {"key": 7}]
    assert conform(REGISTER, lines).runs == 2
    assert conform(REGISTER, [*lines, step("read", v=1) | {"key": "a"}])
    result = conform(REGISTER, [*lines, step("read", v=1) | {"key": 7}])
    assert (result.verdict, result.key) == ("rejected", '"7"')


def test_a_file_that_is_named_twice_is_read_once(conform: Conform, tmp_path: Path) -> None:
    assert conform(counter("limit s.x < MAX"), [step("up", {"s.x": 1})]).events == 1
    logs = [tmp_path / "log.jsonl", f"{tmp_path}/./log.jsonl"]
    result = modelcheck.conform(tmp_path / "small.model", "small", logs)
    assert (result.events, result.explained) == (1, 1)


def test_an_undecided_key_does_not_hide_a_rejected_one(conform: Conform) -> None:
    undecided = step("write", v=9) | {"key": "a"}
    pinned = {"VALUES": 2}
    good, bad = (step("read", v=v) | {"key": "b"} for v in (0, 1))
    assert conform(REGISTER, [undecided, good], settings=pinned).verdict == "undecided"
    assert conform(REGISTER, [undecided, bad], settings=pinned).verdict == "rejected"


QUOTA = """
sort Node
param MAX: int = 2
param QUOTA: int = {quota}
state
  s
    ticks: 0..100 = 0
    taken: 0..100 = 0
action tick(p in Node)
  limit s.ticks < MAX
  s.ticks += 1
action take(p in Node)
  when s.taken < QUOTA
  s.taken += 1
check small
  Node = 1
  expect holds
"""


def steps_of_key(key: str, action: str, nodes: str) -> list[Line]:
    return [{"key": key, **step(action, p=node)} for node in nodes]


@pytest.mark.parametrize(
    ("quota", "ticking", "taking"),
    [("MAX * (size(Node) - 1)", "xxx", "xyx"), ("MAX * (2 - size(Node))", "xyx", "xxx")],
)
def test_a_bound_is_not_lifted_at_a_size_at_which_a_rule_reads_it(
    conform: Conform, quota: str, ticking: str, taking: str
) -> None:
    def result_of(nodes: str) -> LogResult:
        lines = [*steps_of_key("a", "tick", ticking), *steps_of_key("b", "take", nodes)]
        return conform(QUOTA.format(quota=quota), lines, waive=["Node"])

    assert result_of(taking).verdict == "undecided"
    assert (within_quota := result_of(taking[:2]))
    assert "MAX and the size of Node only bound the check" in within_quota.caveats.assumptions


def test_a_bound_that_a_map_key_needs_is_examined_again_when_a_sort_grows(conform: Conform) -> None:
    model = QUOTA.format(quota="MAX * (size(Node) - 1)")
    model = model.replace("0..100 = 0", "0..MAX = 0\n    seen: map 0..MAX to bool = false", 1)
    model = model.replace("s.ticks += 1", "s.ticks += 1\n  s.seen[s.ticks] := true")
    beyond = step("take", {"s.seen": {"3": False}}, p="x")
    lines = [step("take", p="x"), step("take", p="y"), beyond]
    assert conform(model, lines).verdict == "undecided"


def test_a_deeply_nested_key_of_a_map_is_an_error(conform: Conform) -> None:
    model = "state\n  s\n    m: map bool to bool = false\naction up\n  s.m[true] := true\n"
    lines = [step("up", {"s.m": {'{"a":' * 20_000: True}})]
    with pytest.raises(modelcheck.SpecError, match="a key written as JSON"):
        conform(f"{model}check small\n  expect holds\n", lines)


def test_a_sort_grows_with_the_names_but_never_shrinks(conform: Conform) -> None:
    many = conform(FENCED, [step("crash", n=f"web-{n}") for n in range(65)])
    assert many and many.model.settings.written()["Node"] == "65"
    assert conform(FENCED, [step("crash", n="web")]).model.settings.written()["Node"] == "2"


@pytest.mark.slow
def test_opaque_numbers_may_jump_but_not_fall_or_change(conform: Conform) -> None:
    def granting(*tokens: object) -> LogResult:
        lines = [
            line
            for token in tokens
            for line in (
                step("acquire", {"service.granted": token}),
                step("crash"),
                step("restart"),
            )
        ]
        return conform(FENCED, lines, opaque=["Token"])

    assert granting(70, "?", 4711)
    for wrong in granting(70, 69), granting(70, 70), granting(0):
        assert wrong.verdict == "rejected"
        assert wrong.dead_end and isinstance(wrong.dead_end.mismatch, OutOfOrder)


def test_a_rejection_names_the_variable_and_the_broken_check(conform: Conform) -> None:
    lines = [step("acquire", n="ash"), step("take_over", {"store.fence": 0})]
    result = conform(FENCED, lines)
    assert result.dead_end and isinstance(result.dead_end.mismatch, Differs)
    assert [each.name for each in result.allowed_by] == ["read_before_fence"]
    assert "store.fence: the model has 1, the log has 0" in modelcheck.describe(result)
    assert not result


# --- limits and memory -----------------------------------------------------------------


def test_a_broken_check_is_named_although_the_log_exceeds_its_limit(conform: Conform) -> None:
    model = counter("once: when s.x == 0\n  limit s.x < MAX") + "check broken\n  MAX = 2\n"
    model += "  without once\n  expect Low fails\ninvariant Low\n  s.x <= 1\n"
    assert [each.name for each in conform(model, UP * 4).allowed_by] == ["broken"]


def test_endless_unlogged_steps_are_undecided(conform: Conform) -> None:
    model = counter("limit s.x < MAX", more="action probe\n  when s.x == 50\n  s.x := 0")
    assert conform(model, [step("probe")], unlogged=["up"], states=60)
    result = conform(model, [step("probe")], unlogged=["up"], states=40)
    assert (result.verdict, result.obstacles) == ("undecided", (Stop(StopReason.STATES, 40),))


def test_a_gap_that_the_search_did_not_try_is_not_blamed(conform: Conform) -> None:
    model = "state\n  s\n    x: 0..9 = 0\naction put(n in 0..9)\n  s.x := n\n"
    lines = [step("put"), {"step": "?"}]
    result = conform(f"{model}check small\n  expect holds\n", lines, states=5)
    assert result.obstacles == (Stop(StopReason.STATES, 5),)
    assert "no action is enabled" not in modelcheck.describe(result)


def test_an_interruption_says_how_far_the_search_got(conform: Conform) -> None:
    def stop(so_far: ProgressCall) -> bool:
        return so_far.stage == "checking" and so_far.done > 1000

    result = conform(counter("limit s.x < MAX"), UP * 3000, reporter=StopWhen(stop))
    assert (result.verdict, result.obstacles) == ("undecided", (Stop(StopReason.INTERRUPTED),))
    assert 1000 < result.explained < 3000
    assert f"after {result.explained:,} of 3,000 events" in modelcheck.describe(result)


def test_an_interruption_is_reported_although_an_earlier_key_is_undecided(conform: Conform) -> None:
    def stop(so_far: ProgressCall) -> bool:
        return so_far.stage == "checking" and so_far.done > 100

    lines = [step("write", v=9) | {"key": "a"}, *[step("read", v=0) | {"key": "b"}] * 1100]
    result = conform(REGISTER, lines, settings={"VALUES": 2}, reporter=StopWhen(stop))
    assert result.obstacles == (Stop(StopReason.INTERRUPTED),)


def test_a_time_limit_is_undecided(conform: Conform) -> None:
    result = conform(counter("limit s.x < MAX"), UP * 2000, seconds=0)
    assert (result.verdict, result.obstacles) == ("undecided", (Stop(StopReason.SECONDS, 0),))


@pytest.mark.nightly
@pytest.mark.slow
def test_work_is_linear_and_old_events_are_forgotten(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    held = []
    release = index.Window.release

    def counting(self: index.Window, position: int) -> None:
        held.append(len(self._events))
        release(self, position)

    monkeypatch.setattr(index.Window, "release", counting)
    monkeypatch.setattr(search, "LEVELS_KEPT", 50)
    logs = write_counter_logs(tmp_path, 3000)
    result = modelcheck.conform(FENCED, "fenced", logs, unlogged=["suspect"])
    assert result
    assert result.states < 2 * 3000
    assert 0 < max(held) < 3 * 50


# --- values ----------------------------------------------------------------------------


def stored(type_: str, initial: str, declarations: str = "", sizes: str = "") -> str:
    """Return a model whose action `keep` leaves the variable `s.v` as it is."""
    return f"""
{declarations}
state
  s
    v: {type_} = {initial}
action keep
  s.v := s.v
check small
  {sizes}
  expect holds
"""


def test_a_repeated_element_matches_no_set(conform: Conform) -> None:
    model = stored("set of 0..3", "{1}")
    assert conform(model, [step("keep", {"s.v": [1]})]).verdict == "explained"
    assert conform(model, [step("keep", {"s.v": [1, 1]})]).verdict == "rejected"


@pytest.mark.parametrize(
    ("type_", "value", "is_logged"),
    [
        ("R", {}, False),
        ("R", {"a": "?"}, False),
        ("R", {"a": False}, True),
        ("Outer", {"inner": {}}, False),
        ("Table", {"true": {}}, False),
        ("R?", {}, True),
        ("Choice", "Some", True),
    ],
)
def test_a_record_without_known_fields_is_not_logged(
    conform: Conform, type_: str, value: object, is_logged: bool
) -> None:
    initial = {"Outer": "Outer(R(false))", "Choice": "Other"}.get(type_, "R(false)")
    model = f"""
type R = R(a: bool)
type Outer = Outer(inner: R)
type Table = map bool to R
type Choice = Some(a: bool) | Other
type T = {type_}
state
  s
    v: T = {initial}
action put(x in T)
  s.v := x
check small
  expect holds
"""
    result = conform(model, [step("put", {"s.v": value}, x=value)])
    assert result.verdict == "explained"
    assert result.no_arguments == result.no_variables == (not is_logged)


def maps_in_a_set(key: str, declarations: str = "", sizes: str = "") -> str:
    return f"""
{declarations}
type Flags = map {key} to bool
state
  s
    flags: Flags = false
    v: set of Flags = {{}}
action save
  s.v := {{s.flags}}
check small
  {sizes}
  expect holds
"""


def test_a_map_in_a_set_needs_all_keys(conform: Conform) -> None:
    model = maps_in_a_set("bool")
    whole = {"false": False, "true": False}
    assert conform(model, [step("save", {"s.v": [whole]})]).verdict == "explained"
    for part in ({}, {"false": False}, {"true": False}):
        with pytest.raises(SpecError, match="unknown part"):
            conform(model, [step("save", {"s.v": [part]})])


def test_a_map_in_a_set_needs_all_members_of_a_sort_that_grows(conform: Conform) -> None:
    model = maps_in_a_set("Node", "sort Node", "Node = 2")
    two, three = (step("save", {"s.v": [dict.fromkeys(names, False)]}) for names in ("ab", "abc"))
    assert conform(model, [three]).verdict == "explained"
    with pytest.raises(SpecError, match="unknown part"):
        conform(model, [two, three])


def test_a_whole_map_in_a_set_can_be_wrong_if_a_bound_ends_its_keys(conform: Conform) -> None:
    model = maps_in_a_set("0..MAX", "param MAX: int", "MAX = 1")
    assert conform(model, [step("save", {"s.v": [{"0": True, "1": False}]})]).verdict == "rejected"


def test_a_number_below_a_range_is_rejected_even_if_a_parameter_starts_it(conform: Conform) -> None:
    model = stored("LO..9", "9", "param LO: int", "LO = 5")
    assert conform(model, [step("keep", {"s.v": 2})]).verdict == "rejected"


def test_a_string_is_one_name(conform: Conform) -> None:
    model = counter("limit s.x < MAX", "Count", "type Count = 0..MAX")
    assert conform(model, [step("up", {"s.x": 2})], unlogged="up").verdict == "explained"
    assert conform(model, [step("up", {"s.x": 70})], opaque="Count").verdict == "explained"


def test_a_report_says_where_the_model_has_a_runtime_error(conform: Conform) -> None:
    report = modelcheck.describe(conform(counter("when [1][s.x + 2] == 1"), UP))
    assert "small.model:8:" in "".join(report.partition("has a runtime error at")[2].split())


def test_a_report_names_the_argument_that_where_excludes(conform: Conform) -> None:
    model = counter("when true", more="action pick(n in 0..2 where n > 1)\n  s.x := n")
    assert "`where` excludes 1" in modelcheck.describe(conform(model, [step("pick", n=1)]))


def test_a_limit_is_lifted_although_a_range_grows_downwards_with_it(conform: Conform) -> None:
    assert conform(counter("limit s.x < MAX", "-MAX..MAX"), UP * 5)
