"""`drive` with an adapter that has `events`: the code leads, and the model follows."""

from __future__ import annotations

import importlib
import itertools
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, ClassVar
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck import Status, may_take, must_take, take_if_enabled
from modelcheck.conformance.drive.following import events as follower

EXAMPLE = Path(__file__).resolve().parents[4] / "examples" / "replication"

Write = Callable[[str], Path]


def driven(
    path: Path, adapter: type, *arguments: object, settings: Any = None, **options: Any
) -> modelcheck.DriveResult:
    chosen = {"steps": 300} | options
    try:
        return modelcheck.drive(path, "correct", adapter, *arguments, settings=settings, **chosen)
    except (modelcheck.Mismatch, modelcheck.Undecided) as error:
        return error.result


def open_gaps(result: modelcheck.DriveResult) -> set[str | None]:
    assert result.status is Status.UNDECIDED and result.failure is None, result
    return {gap.name for gap in result.caveats.open}


# --- a system that passes messages ---


@pytest.fixture(scope="module")
def example() -> Iterator[Any]:
    sys.path.append(str(EXAMPLE))
    try:
        yield importlib.import_module("test_replication")
    finally:
        sys.path.remove(str(EXAMPLE))


def storing_old_updates(example: Any) -> type:
    class Backup(example.Backup):
        def on_update(self, version: int) -> None:
            self.stored = 0
            super().on_update(version)

    return Backup


def test_a_correct_system_passes_far_beyond_the_bounds_of_the_check(example: Any) -> None:
    versions = []

    class Adapter(example.Adapter):
        def close(self) -> None:
            versions.append(self.primary.committed)

    result = driven(example.MODEL, Adapter)
    assert result and result.steps == 300 and max(versions) > 2
    assert "WRITES only bounds the check" in result.assumptions
    assert [(each.covered, each.total) for each in result.coverage] == [(6, 6)]


def test_a_late_update_is_found_shrunk_and_blamed_on_its_guard(example: Any) -> None:
    bug = (example.Primary, storing_old_updates(example))
    failure = driven(example.MODEL, example.Adapter, *bug).failure
    assert failure is not None and failure.reproduced
    # It takes two writes, and their updates in the wrong order.
    b = failure.differences[0].variable.removesuffix(".stored")
    updates = [f"deliver(update, {b}, {version})" for version in (2, 1)]
    assert failure.schedule == ("write", "write", *updates)
    assert failure.false_guard == f"store(Update({b}, 1)) is disabled by `m.version > m.to.stored`"
    assert "only_newer" in failure.guard and failure.allowed_by == ("stores_old_updates",)


def test_an_optional_step_is_not_allowed_while_it_is_disabled(example: Any, tmp_path: Path) -> None:
    class Hasty(example.Primary):
        def on_ack(self, backup: str, version: int) -> None:
            super().on_ack(backup, version)
            self.committed = max(self.acked.values())

    with pytest.raises(modelcheck.Mismatch, match="all_acked") as caught:
        modelcheck.drive(example.MODEL, "correct", example.Adapter, Hasty, svg=tmp_path / "a.svg")
    schedule = caught.value.result.failure.schedule
    assert len(schedule) - schedule.count("write") == 2  # one update and its acknowledgement
    assert "primary.committed" in "".join(
        ElementTree.parse(tmp_path / "a.svg").getroot().itertext()
    )


@pytest.mark.slow
def test_only_a_step_that_may_be_taken_may_be_left_out(example: Any) -> None:
    class SkipsOddVersions(example.Primary):
        def on_ack(self, backup: str, version: int) -> None:
            super().on_ack(backup, version)
            self.committed -= self.committed % 2

    class IgnoresAcks(example.Primary):
        def on_ack(self, backup: str, version: int) -> None:
            pass

    assert driven(example.MODEL, example.Adapter, SkipsOddVersions)
    failure = driven(example.MODEL, example.Adapter, IgnoresAcks).failure
    assert failure is not None and failure.differences[0].variable == "primary.acked"


def test_a_schedule_is_run_exactly_once(example: Any) -> None:
    schedule = ("write", "write", "write", "deliver(update, b1, 2)", "deliver(update, b1, 1)")
    bug = (example.Primary, storing_old_updates(example))
    failed = driven(example.MODEL, example.Adapter, *bug, schedule=schedule)
    assert failed.failure is not None and failed.failure.schedule == schedule
    fixed = driven(example.MODEL, example.Adapter, schedule=schedule)
    assert fixed and (fixed.runs, fixed.steps) == (1, 5)
    assert "only the given schedule matters" in fixed.assumptions
    impossible = driven(example.MODEL, example.Adapter, schedule=schedule[2:])
    assert impossible.status is Status.UNDECIDED and schedule[3] in impossible.reason


def test_the_events_depend_on_the_seed_and_not_on_their_order(example: Any) -> None:
    def calls(seed: int, order: Callable[[list[object]], object]) -> list[object]:
        made: list[object] = []

        class Adapter(example.Adapter):
            def events(self) -> object:
                return order(list(super().events()))

            def deliver(self, *message: object) -> object:
                made.append(message)
                return super().deliver(*message)

        driven(example.MODEL, Adapter, seed=seed, steps=60)
        return made

    assert calls(1, list) == calls(1, reversed) != calls(2, list)


# --- a counter, for verdicts and bad input ---

COUNTER = """
protocol Counter
param MOST: int
state
  counter
    value: 0..MOST = 0
    lit: bool = false
action add
  limit counter.value < MOST
  counter.value += 1
action toggle
  counter.lit := not counter.lit
MORE
check correct
  MOST = 2
  expect holds
"""


@pytest.fixture
def counter(write_model: Write) -> Write:
    return lambda more="": write_model(COUNTER.replace("MORE", more))


class Counter:
    def __init__(self) -> None:
        self.value = 0

    def events(self) -> Any:
        return ["tick"] if self.value < 6 else []

    def tick(self) -> Any:
        self.value += 1
        return self.steps()

    def steps(self) -> Any:
        return [must_take("add"), must_take("toggle")]

    def observe(self) -> Any:
        return {"counter.value": self.value}


def changed(**members: object) -> type:
    return type("Changed", (Counter,), members)


def claiming(*steps: object) -> type:
    return changed(steps=lambda _: list(steps))


def test_async_methods_and_generators_are_accepted(counter: Write) -> None:
    class Adapter(Counter):
        async def events(self) -> Any:
            return super().events()

        def tick(self) -> Any:
            yield from super().tick()

    assert driven(counter(""), Adapter, steps=20)


@pytest.mark.parametrize(
    "line",
    ["invariant Small\n  counter.value != 4", "step Small on add\n  counter.value != 3"],
    ids=["invariant", "step"],
)
def test_a_property_is_checked_beyond_the_bounds_and_inside_an_event(
    counter: Write, line: str
) -> None:
    class Triple(Counter):
        def tick(self) -> Any:
            self.value += 3
            return [must_take("add")] * 3

    failure = driven(counter(line), Triple).failure
    assert failure is not None and failure.violated == "Small"
    assert (failure.schedule, len(failure.trace.steps)) == (("tick", "tick"), 4)


def test_a_violation_that_the_observations_leave_open_is_a_gap(counter: Write) -> None:
    model = counter("invariant Dark\n  counter.value != 4 or not counter.lit")
    adapter = claiming(must_take("add"), may_take("toggle"))
    assert open_gaps(driven(model, adapter)) == {"Dark", "toggle"}


def test_a_required_step_that_is_disabled_fails(counter: Write) -> None:
    model = counter("action check_in(n in 0..1)\n  when counter.value != 3")
    result = driven(model, claiming(must_take("add"), must_take("check_in", n=1)))
    assert result.failure is not None and len(result.failure.schedule) == 3
    assert "tick takes check_in(1), which is disabled" in str(result)
    assert "counter.value != 3" in result.failure.guard


def test_an_argument_outside_a_fixed_range_fails(counter: Write) -> None:
    model = counter("type Bit = 0..1\naction check_in(n in Bit)\n  when true")
    assert driven(model, claiming(must_take("add"), must_take("check_in", n=2))).failure


@pytest.mark.slow
def test_an_action_that_was_never_seen_is_a_gap_unless_it_is_left_out(counter: Write) -> None:
    model, adapter = counter(""), claiming(must_take("add"))
    assert open_gaps(driven(model, adapter)) == {"toggle"}
    assert driven(model, adapter, waive=("toggle",))
    result = driven(model, type("Left", (adapter,), {"toggle": None}))
    assert result and result.left_out == ("toggle",)


def test_a_scenario_is_named_as_not_played(write_model: Write) -> None:
    text = COUNTER.replace("MORE", "") + "  scenario\n    add\n    add\n"
    result = driven(write_model(text), Counter, steps=10)
    assert "scenarios, which are not played, hold" in " ".join(result.assumptions)


@pytest.mark.slow
def test_an_optional_step_without_an_effect_is_not_seen(counter: Write) -> None:
    model = counter("action idle\n  when true")
    steps = (must_take("add"), must_take("toggle"))
    assert open_gaps(driven(model, claiming(*steps, may_take("idle")))) == {"idle"}
    assert driven(model, claiming(*steps, take_if_enabled("idle")))


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("seen", [{}, {"counter.value": "?"}, {"counter.lit": False}])
def test_a_system_in_which_no_change_is_observed_is_undecided(counter: Write, seen: Any) -> None:
    adapter = changed(observe=lambda _: seen, steps=lambda _: [must_take("add")], toggle=None)
    assert driven(counter(""), adapter).reason.startswith("nothing was tested")


def test_an_effect_that_is_only_observed_at_other_times_is_a_gap(counter: Write) -> None:
    def observe(self: Counter) -> object:
        return {"counter.value": self.value} if self.value else {"counter.lit": False}

    assert open_gaps(driven(counter(""), changed(observe=observe))) == {"toggle"}


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("step", [must_take, may_take, take_if_enabled])
def test_a_system_that_passes_a_fixed_bound_neither_fails_nor_passes(
    counter: Write, step: Any
) -> None:
    model, adapter = counter(""), claiming(step("add"), must_take("toggle"))
    result = driven(model, adapter, settings={"MOST": 5})
    assert open_gaps(result) == {"incomplete-runs"} and "raise MOST" in str(result)
    assert driven(model, adapter, settings={"MOST": 6})


def test_an_unobserved_step_that_a_bound_stops_is_not_skipped(counter: Write) -> None:
    adapter = changed(
        steps=lambda _: [take_if_enabled("add"), must_take("toggle")],
        observe=lambda self: {"counter.lit": self.value % 2 == 1},
    )
    assert open_gaps(driven(counter(""), adapter, settings={"MOST": 5})) == {"incomplete-runs"}


def test_a_bound_that_is_enumerated_grows_as_needed(write_model: Write) -> None:
    text = """
protocol Marks
param MOST: int
type Slot = 0..MOST
state
  counter
    value: Slot = 0
    marked: map Slot to bool = false
action add
  limit counter.value < MOST
  counter.value += 1
  counter.marked[counter.value + 1] := true
check correct
  MOST = 2
  expect holds
"""

    def adapter(forgets: int) -> type:
        return changed(
            steps=lambda _: [must_take("add")],
            observe=lambda self: {
                "counter.marked": {n: n not in (0, forgets) for n in range(self.value + 1)}
            },
        )

    assert driven(write_model(text), adapter(forgets=0), steps=20)
    failure = driven(write_model(text), adapter(forgets=6)).failure
    assert failure is not None and len(failure.schedule) == 6

    # In the check's own instance this guard is false at the limit; after growth it is true.
    weakened = text.replace("  limit", "  when exists s in Slot: s > counter.value\n  limit")
    assert not driven(write_model(weakened), adapter(forgets=0), steps=20)


def test_too_many_possible_states_are_a_gap(
    counter: Write, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(follower, "MOST_STATES", 3)
    adapter = claiming(*[may_take("add")] * 3, must_take("toggle"))
    assert "incomplete-runs" in open_gaps(driven(counter(""), adapter))


def test_an_unused_initial_state_is_a_gap(write_model: Write) -> None:
    text = COUNTER.replace("0..MOST = 0", "0..MOST in {0, 1}").replace("MORE", "")
    assert open_gaps(driven(write_model(text), Counter)) == {"initial-states"}


def test_the_reply_of_an_event_is_compared_or_a_gap(write_model: Write) -> None:
    text = COUNTER.replace("MORE", "action read(c in Client)\n  return counter.value by c")
    text = text.replace("state\n", "sort Client\nstate\n").replace(
        "MOST = 2", "MOST = 2, Client = 1"
    )
    adapter = claiming(must_take("add"), must_take("toggle"), must_take("read"))
    assert open_gaps(driven(write_model(text), adapter)) == {"read.return"}

    def replying(step: Any, reply: Callable[[int], object]) -> type:
        steps = must_take("add"), must_take("toggle")
        return changed(steps=lambda self: [*steps, step("read").returning(reply(self.value))])

    assert driven(write_model(text), replying(must_take, int), steps=20)
    for step in must_take, may_take, take_if_enabled:
        failure = driven(write_model(text), replying(step, lambda n: min(n, 2))).failure
        assert (failure.reply.model, failure.reply.system, len(failure.schedule)) == ("3", "2", 3)


def test_a_wrong_initial_state_fails(counter: Write) -> None:
    failure = driven(counter(""), changed(observe=lambda _: {"counter.lit": True})).failure
    assert failure is not None and not failure.schedule and failure.differences


def test_running_out_of_time_is_undecided(counter: Write) -> None:
    assert None in open_gaps(driven(counter(""), Counter, seconds=1e-9))


def test_an_event_that_raises_fails_and_every_system_is_closed(counter: Write) -> None:
    class Adapter(Counter):
        systems: ClassVar[list[int]] = []

        def setup(self) -> None:
            self.systems.append(1)

        def events(self) -> Any:
            return ["tick", "wait"]

        def wait(self) -> Any:
            return []

        def steps(self) -> Any:
            return super().steps() if self.value < 3 else {}["missing"]

        def close(self) -> None:
            self.systems.pop()

    with pytest.raises(modelcheck.Mismatch, match="adapter-raised") as caught:
        modelcheck.drive(counter(""), "correct", Adapter)
    assert isinstance(caught.value.__cause__, KeyError) and not Adapter.systems
    assert caught.value.result.failure.schedule == ("tick",) * 3


def test_a_failure_that_does_not_recur_is_reported_as_such(counter: Write) -> None:
    calls = itertools.count()
    adapter = changed(observe=lambda self: {"counter.value": self.value + (next(calls) == 2)})
    failure = driven(counter(""), adapter).failure
    assert failure is not None and failure.reproduced is False


def listing(*events: object) -> type:
    return changed(events=lambda _: list(events))


@pytest.mark.parametrize(
    ("adapter", "id_", "text"),
    [
        (listing(), "invalid-events", "lists nothing"),
        (changed(events=lambda _: "tick"), "invalid-events", "is not a list"),
        (listing((1, 2)), "invalid-events", "does not start with a name"),
        (listing(("tick", object())), "invalid-events", "is not plain data"),
        (listing(("tick", 1), ("tick", "1")), "invalid-events", "both written `tick(1)`"),
        (listing("tock"), "invalid-events", "no method"),
        (listing("observe"), "invalid-events", "no method"),
        (changed(events=lambda _: 1 / 0), "adapter-raised", "ZeroDivisionError"),
        (changed(steps=lambda _: None), "invalid-events", "not a list of steps"),
        (claiming("add"), "invalid-events", "not a list of steps"),
        (claiming(may_take("ad")), "invalid-events", "no action `ad`"),
        (claiming(may_take("add", n=1)), "invalid-events", "no parameter `n`"),
        (claiming(may_take("crash", hard=3)), "invalid-events", "expected true or false"),
        (claiming(must_take("crash")), "invalid-events", "`crash` does not happen"),
        (changed(observe=lambda _: {"counter.valu": 0}), "invalid-observation", "counter.valu"),
        (changed(observe=lambda _: []), "invalid-observation", "does not map"),
        (changed(events=()), "invalid-adapter", "not a method"),
        (changed(by_itself=("add",)), "invalid-adapter", "both `events` and `by_itself`"),
        (changed(weights={"tick": 0}), "invalid-adapter", "invalid `weights`"),
        (changed(weights={"tock": 1}), "invalid-adapter", "`tock`"),
    ],
    ids=lambda each: each if isinstance(each, str) else "",
)
def test_bad_input_gets_a_diagnostic(counter: Write, adapter: type, id_: str, text: str) -> None:
    with pytest.raises(modelcheck.SpecError) as caught:
        driven(counter("fault crash(hard in bool) at most 0\n  counter.lit := hard"), adapter)
    [diagnostic] = caught.value.diagnostics
    assert diagnostic.id == id_ and text in diagnostic.headline


def test_shrinking_does_not_slip_to_the_failure_of_another_event(counter: Write) -> None:
    class TwoBugs(Counter):
        """The first run is tick, check, finish. Without the tick, `check` would fail alike."""

        is_checked = False
        has_failed = False

        def events(self) -> Any:
            if TwoBugs.has_failed:
                return ["finish"] if self.is_checked else ["tick", "check"]
            return ["finish" if self.is_checked else "check" if self.value else "tick"]

        def check(self) -> Any:
            self.is_checked = True
            self.value = 1
            return []

        def finish(self) -> Any:
            TwoBugs.has_failed = True
            self.value = 0
            return []

    failure = driven(counter(), TwoBugs).failure
    assert failure is not None and failure.schedule == ("tick", "check", "finish")
