"""What an adapter leaves out, misspells or never gets to do is visible in the result."""

from __future__ import annotations

import sys
from itertools import count

import pytest

import modelcheck
from modelcheck import Status, must_take, take_if_enabled
from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.adapters.json_lines import child_adapter

STORE = """\
protocol Store
sort Key
state
  db
    values: map Key to 0..1 = 0
action put(k in Key)
  db.values[k] := 1
fault restart at most 1
  when true
stops when true
check c
  Key = 2
  expect holds
"""

COPY = """\
protocol Copy
state
  s
    x: 0..2 = 0
    y: 0..2 = 0
action add
  when s.x < 2
  s.x += 1
fair action flush
  when s.y != s.x
  s.y := s.x
stops when true
check c
  expect holds
"""


@pytest.fixture
def drive(write_model):
    def run(text, adapter, *arguments):
        try:
            return modelcheck.drive(
                write_model(text), "c", adapter, *arguments, steps=200, overlap=False
            )
        except (modelcheck.Mismatch, modelcheck.Undecided) as error:
            return error.result

    return run


def open_gaps(result):
    assert result.status is Status.UNDECIDED, result
    return {gap.name for gap in result.caveats.open}


def assumes(result, *texts):
    return any(all(text in each for text in texts) for each in result.assumptions)


class Store:
    """Reports its own dict, which has no entry for a key that was not written."""

    def __init__(self, after_restart=lambda value: value):
        self.values, self.after_restart = {}, after_restart

    def put(self, k):
        self.values[k] = 1

    def restart(self):
        if "k2" in self.values and (value := self.after_restart(self.values.pop("k2"))):
            self.values["k2"] = value

    def observe(self):
        return {"db.values": {"k1": 0} | self.values}


class LeadingStore(Store):
    def events(self):
        return [("put", "k1"), ("put", "k2"), "restart"]

    def put(self, k):
        super().put(k)
        return [must_take("put", k=k)]

    def restart(self):
        super().restart()
        return [must_take("restart")]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("adapter", [Store, LeadingStore])
def test_an_entry_that_a_restart_loses_is_not_taken_for_unknown(drive, adapter):
    assert open_gaps(drive(STORE, adapter, lambda _: None)) == {"db.values"}
    assert drive(STORE, adapter)


@pytest.mark.parametrize("adapter", [Store, LeadingStore])
def test_an_entry_that_is_sometimes_unknown_on_purpose_is_an_assumption(drive, adapter):
    result = drive(STORE, adapter, lambda _: "?")
    assert result and assumes(result, "while `observe` leaves them out", "db.values[k2]")


def test_events_name_an_entry_that_is_never_observed(drive):
    class OneKey(LeadingStore):
        def observe(self):
            return {"db.values": {"k1": self.values.get("k1", 0)}}

    result = drive(STORE, OneKey)
    assert result and result.unobserved == ("db.values[k2]",)


class Copier:
    x = y = 0

    def __init__(self, last_flushed=2):
        self.last_flushed = last_flushed

    def events(self):
        return ["add"] * (self.x < 2) + ["flush"] * (self.y < self.x <= self.last_flushed)

    def add(self):
        self.x += 1
        return [must_take("add")]

    def flush(self):
        self.y = self.x
        return [take_if_enabled("flush")]

    def observe(self):
        return {"s.x": self.x, "s.y": self.y}


def test_events_name_a_variable_that_is_sometimes_left_out(drive):
    class Hiding(Copier):
        def observe(self):
            return {"s.x": self.x} | ({"s.y": self.y} if self.y < 2 else {})

    assert assumes(drive(COPY, Hiding), "while `observe` leaves them out (s.y)")
    assert not assumes(drive(COPY, Copier), "leaves them out")


def test_a_system_that_is_stuck_before_a_fair_step_does_not_pass(drive):
    assert open_gaps(drive(COPY, Copier, 1)) == {"flush"}
    assert drive(COPY, Copier)
    assert drive(COPY.replace("fair ", ""), Copier, 1)


def test_an_adapter_may_stop_a_fair_action_at_its_limit(drive):
    bounded = "param MAX: int = 1\naction add"
    text = COPY.replace("action add", bounded).replace("s.y := ", "limit s.x <= MAX\n  s.y := ")
    assert drive(text, Copier, 1)


GROWING = """\
protocol Growing
param MAX: int
type Slot = 0..MAX
state
  s
    x: Slot = 0
    marked: map Slot to bool = false
action add
  limit s.x < MAX
  s.x := s.x + 1
action mark(slot in Slot)
  when slot > 2 and slot >= s.x
  s.marked[slot] := true
stops when true
check c
  MAX = 2
  expect holds
"""


def test_a_step_that_a_bound_may_have_disabled_stays_a_gap_after_the_bound_has_grown(drive):
    runs = count()

    class MarksOnlyAtFirst(Copier):
        def __init__(self):
            self.left = ["add"] * 3 if next(runs) else ["mark"]

        def events(self):
            return self.left[self.x :]

        def mark(self):
            self.left = []
            return [take_if_enabled("mark")]

        def observe(self):
            return {"s.x": self.x}

    result = drive(GROWING, MarksOnlyAtFirst)
    assert "whether `mark` is enabled with a larger MAX" in [g.description for g in result.gaps]


def test_an_event_that_is_never_picked_is_a_gap(drive):
    class Rare(Copier):
        weights = {"wipe": 1e-9}

        def events(self):
            return super().events() + ["wipe"] * (self.x == 1)

        def wipe(self):
            self.x = 0
            return []

    assert open_gaps(drive(COPY, Rare)) == {"wipe"}


@pytest.mark.slow
@pytest.mark.parametrize("is_torn", [False, True])
def test_a_skipped_observation_that_fits_no_state_is_an_assumption(drive, is_torn):
    class Background:
        by_itself = ("flush",)
        x = y = 0

        def add(self):
            self.x = min(self.x + 1, 2)

        def observe(self):
            seen = 2 if is_torn and self.y < self.x == 1 else self.y
            self.y = self.x
            return {"s.x": self.x, "s.y": seen}

    result = drive(COPY, Background)
    assert result and assumes(result, "fit no state") == is_torn


@pytest.mark.parametrize("name", ["interupts", "interrupt", "Interrupts"])
def test_misspelled_interruptions_are_an_error(drive, name):
    with pytest.raises(modelcheck.SpecError, match=name):
        drive(STORE, type("Adapter", (Store,), {name: {"put": ("kill",)}}))


def test_a_misspelled_error_of_a_child_is_not_a_normal_reply():
    script = """input(); print('{"id": 1, "errors": "disk full"}', flush=True); input()"""
    with child_adapter([sys.executable, "-S", "-c", script], 60) as adapter:
        with pytest.raises(AdapterFailure) as caught:
            adapter.begin_observation().result()
        assert caught.value.invalid
