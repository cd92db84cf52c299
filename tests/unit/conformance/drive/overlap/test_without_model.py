"""Without a model, the code's own serial runs judge its overlapping calls."""

from __future__ import annotations

import asyncio
import gc
import random
import threading
import uuid
from decimal import Decimal
from functools import lru_cache, reduce
from itertools import count
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck import SpecError, Status
from modelcheck.conformance.drive.adapters.python_adapter import _snapshot
from modelcheck.conformance.drive.races import comparison, serial
from modelcheck.support.deadline import Deadline
from modelcheck.support.recursion import DEEPEST_RECURSION

from .test_races import Awaiting

pytestmark = pytest.mark.slow


class Settings:
    """The first read stores the default. `compares` is false for the bug."""

    def __init__(self, compares=False):
        self._stored, self._compares = None, compares

    def write(self, w):
        modelcheck.pause()
        self._stored = w

    def read(self):
        if self._stored is None:
            modelcheck.pause()
            self._stored = (self._compares and self._stored) or "default"
        return self._stored


class WithCounter(Settings):
    _count = 0

    def count(self):
        count = self._count
        modelcheck.pause()
        self._count = min(count + 1, 2)
        return count


def open_gaps(result):
    assert result.status is Status.UNDECIDED, result
    return {gap.name for gap in result.caveats.open}


def test_a_race_is_reported_with_what_each_order_would_give(drive_alone, tmp_path):
    result = drive_alone(Settings, svg=tmp_path / "race.svg")
    text = " ".join(str(result).split())
    for part in (
        "FAIL Settings a race: read is not atomic",
        "in read modelcheck.pause() 2 write(w1) 3 read continues and returns 'default'",
        "if read, then write(w1): a later read would return 'w1', but returned 'default'",
        "if write(w1), then read: read would return 'w1', but returned 'default'",
        'waive=["read/write:later-read.differs"]',
        'schedule=["read [pause 1] write(w1)"]',
    ):
        assert part in text
    assert "write(w1)" in ElementTree.parse(tmp_path / "race.svg").getroot().itertext()


@pytest.mark.slow
def test_a_pass_claims_only_what_was_tried(drive_alone):
    result = drive_alone(Settings, True)
    assert result and f"no race in {result.tried.schedules} schedules" in str(result)
    assert result.tried.scope[0] == "3 states within 3 calls of the start"


@pytest.mark.nightly
def test_a_pass_names_the_overlaps_that_it_has_skipped(drive_alone):
    sampled, complete = (drive_alone(Settings, True, steps=each) for each in (None, 100_000))
    assert sampled and "further overlaps in these states" in sampled.tried.not_tried[-1]
    assert complete.tried.not_tried == sampled.tried.not_tried[:-1]


def test_two_calls_that_both_have_an_effect_are_tried_early(drive_alone, monkeypatch):
    class Leases:
        """A late `check` revokes the lease that was given after another `check`."""

        atomic = ("get", "expire", "look")
        _lease = "free"

        def get(self, c):
            self._lease = "held" if self._lease == "free" else self._lease

        def expire(self):
            self._lease = "expired" if self._lease == "held" else self._lease

        def look(self, c):
            return self._lease

        def check(self, c):
            if self._lease == "expired":
                modelcheck.pause()
                self._lease = "free"

        def observe(self):
            return self._lease

    monkeypatch.setattr(serial, "DEFAULT_OVERLAP_STEPS", 20)
    assert drive_alone(Leases).status is Status.FAIL


@pytest.mark.nightly
def test_a_failure_says_if_the_search_was_cut_short(drive_alone, monkeypatch):
    whole = drive_alone(WithCounter)
    assert "cut short" not in str(whole)
    cut = drive_alone(WithCounter, steps=whole.steps * 3 // 4)
    assert "cut short by `steps`, so other pairs may race too" in " ".join(str(cut).split())
    # The time is up as soon as there is a race.
    monkeypatch.setattr(Deadline, "has_expired", False)
    monkeypatch.setattr(
        comparison, "timeline", lambda *_: setattr(Deadline, "has_expired", True) or ()
    )
    assert "cut short by `seconds`" in " ".join(str(drive_alone(WithCounter)).split())


@pytest.mark.nightly
def test_each_pair_is_reported_once_and_can_be_accepted(drive_alone):
    def pairs(*waive):
        return sorted(each.pair for each in drive_alone(WithCounter, waive=waive).races)

    assert pairs() == ["count/count", "read/write"]
    assert pairs("read/write") == ["count/count"]
    waivers = []
    while races := (result := drive_alone(WithCounter, waive=waivers)).races:
        waivers += [n for r in races for each in (r, *r.other_outcomes) for n in each.waivers]
    assert result and not result.caveats.unused_waivers


def test_an_accepted_interruption_counts_as_reached(drive_alone):
    class Torn:
        atomic, interrupts = True, {"add": "kill"}
        _halves = 0

        def add(self):
            self._halves += 1
            modelcheck.pause()
            self._halves += 1

        def observe(self):
            return self._halves

    assert drive_alone(Torn).failure.pair == "add/kill"
    # The only gap is that no other pair is left.
    assert open_gaps(drive_alone(Torn, waive="add/kill")) == {None}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("decorator", [staticmethod, classmethod, lru_cache(maxsize=0)])
def test_a_decorated_method_is_an_operation(drive_alone, decorator):
    counter = WithCounter()

    def count(_=None):
        return counter.count()

    members = {"count": decorator(count), "setup": lambda _: setattr(counter, "_count", 0)}
    assert drive_alone(type("Decorated", (Settings,), members), True).failure.pair == "count/count"


class Box:
    def __init__(self, content):
        self.content, self.itself = content, self


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "wrap", [float, Decimal, lambda n: [n], lambda n: {"n": n}, lambda n: Box({Box(n)})]
)
def test_the_fields_of_an_object_without_a_repr_are_compared(drive_alone, wrap):
    class Account:
        def __init__(self, balance):
            self.is_used, self.balance, self.all = balance > 0, wrap(balance), [self]

    class Bank:
        _balance = 0

        def pay(self):
            balance = self._balance
            modelcheck.pause()
            self._balance = balance + 1

        def observe(self):
            return Account(self._balance)

    assert drive_alone(Bank).status is Status.FAIL


def test_the_slots_of_an_object_are_compared_too():
    class Account:
        __slots__ = ("balance",)

        def __init__(self, balance):
            self.balance = balance

    assert _snapshot(Account(1), {}) == _snapshot(Account(1), {}) != _snapshot(Account(2), {})


def test_objects_that_all_refer_to_each_other_are_each_shown_once():
    boxes = [Box(n) for n in range(30)]
    for each in boxes:
        each.others = boxes
    assert _snapshot(boxes, {}).count("content") == len(boxes)


def test_a_key_may_refer_to_the_owner_of_its_dictionary():
    def owner(number):
        box = Box({})
        box.content[Box(box)] = number
        return box

    assert _snapshot(owner(1), {}) == _snapshot(owner(1), {}) != _snapshot(owner(2), {})


def test_many_objects_with_sets_of_each_other_are_rejected_at_once():
    def peers(count):
        boxes = [Box(n) for n in range(count)]
        for each in boxes:
            each.others = set(boxes) - {each}
        return boxes

    assert _snapshot(peers(5), {}) == _snapshot(peers(5), {})
    with pytest.raises(RecursionError):
        _snapshot(peers(7), {})  # 12 of them would take hours


def test_a_reply_that_is_too_deep_to_compare_is_an_error():
    class Deep(Settings):
        def look(self):
            return reduce(lambda inner, _: Box(inner), range(DEEPEST_RECURSION), None)

    with pytest.raises(SpecError, match="`look` returned a value that contains itself"):
        modelcheck.drive(Deep, True)


def test_a_schedule_is_a_regression_test(drive_alone):
    schedule = ["read [pause 7] write(w1)"]  # a fix may have moved the pause
    assert drive_alone(Settings, schedule=schedule).status is Status.FAIL
    assert drive_alone(Settings, True, schedule=schedule)
    assert not drive_alone(Settings, True, schedule=["write(w1)", *schedule])
    for wrong in ["read"], ["reed [pause 1] read"]:
        with pytest.raises(SpecError, match="in the schedule"):
            drive_alone(Settings, schedule=wrong)


def test_an_exception_is_a_reply(drive_alone):
    class Unique:
        _owner = None

        def register(self, u):
            if self._owner is not None:
                raise KeyError(u)
            modelcheck.pause()
            if self._owner is not None:
                raise RuntimeError("a unique constraint")
            self._owner = u

    text = " ".join(str(drive_alone(Unique)).split())
    assert "would raise KeyError ('u1'), but raised RuntimeError (a unique constraint)" in text
    assert "`may_abort = (RuntimeError,)`" in text
    assert drive_alone(type("Aborting", (Unique,), {"may_abort": RuntimeError}))


def test_an_async_adapter_needs_no_model_either(drive_alone):
    assert drive_alone(Awaiting).failure.pair == "add/add"
    with pytest.raises(modelcheck.Mismatch, match="a race"):
        asyncio.run(modelcheck.drive_async(Awaiting))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("fresh", [uuid.uuid4, count().__next__])
def test_replies_that_differ_from_run_to_run_give_no_verdict(drive_alone, fresh):
    class Stamping(Settings):
        def write(self, w):
            super().write(w)
            return fresh()

    result = drive_alone(Stamping, True)
    assert "write/write" in open_gaps(result) and "two serial runs" in " ".join(str(result).split())


@pytest.mark.slow
def test_a_reply_with_few_random_values_is_no_race(drive_alone):
    class Tossing:
        def __init__(self, coin):
            self._coin = coin

        def toss(self):
            modelcheck.pause()
            return self._coin.random() < 0.5

        def observe(self):
            return None

    for seed in range(30):
        assert drive_alone(Tossing, random.Random(seed)).status is Status.UNDECIDED


def test_an_operation_that_always_raises_or_a_state_that_never_shows_is_a_gap(drive_alone):
    broken = type("Broken", (Settings,), {"erase": lambda self: self.missing})
    assert open_gaps(drive_alone(broken, True)) == {"erase"}
    assert open_gaps(drive_alone(type("Blind", (Settings,), {"read": None}))) == {None, "write"}


def test_a_budget_that_is_too_small_gives_no_pass(drive_alone):
    assert drive_alone(Settings, True, steps=20).status is Status.UNDECIDED
    assert drive_alone(Settings, True, seconds=1e-9).status is Status.UNDECIDED


def test_a_call_that_never_returns_gives_no_pass(drive_alone):
    class Hanging(Settings):
        def wait(self):
            while True:
                threading.Event().wait(0.05)

    result = drive_alone(Hanging, timeout=2)
    assert (result.status, result.failure.diagnostic.id) == (Status.UNDECIDED, "adapter-timeout")


@pytest.mark.parametrize(
    ("adapter", "problem"),
    [
        (type("Empty", (), {}), "has no operation"),
        (type("Wide", (), {"move": lambda self, a, b: None}), "several parameters"),
        (type("Own", (Settings,), {"by_itself": ()}), "needs a model"),
        (type("Wrong", (Settings,), {"atomic": ("reed",)}), "`reed`"),
        (type("Failing", (Settings,), {"setup": lambda _: 1 / 0}), "ZeroDivisionError"),
        (Settings(), "not a class"),
    ],
)
def test_an_adapter_that_does_not_fit_is_an_error(adapter, problem):
    with pytest.raises(SpecError, match=problem):
        modelcheck.drive(adapter)


@pytest.mark.parametrize("option", [{"overlap": False}, {"reproduce": "P"}, {"settings": {}}])
def test_an_option_that_needs_a_model_is_rejected(option):
    with pytest.raises(ValueError, match="need a model"):
        modelcheck.drive(Settings, **option)


class Cycle:
    """Garbage that only the collector frees. Its finalizer might use a database."""

    def __init__(self, on_free):
        self.itself, self.on_free = self, on_free

    def __del__(self):
        self.on_free()


def test_the_garbage_collector_runs_finalizers_only_between_runs(drive_alone):
    """One that made a contact could be paused while it held a lock of the driver."""
    is_running, freed_while_running, freed_before_run = [False], [], []

    class Littering(Settings):
        def __init__(self):
            super().__init__(compares=True)
            is_running[0] = True
            freed_before_run.append(len(freed_while_running))

        def read(self):
            for _ in range(2 * gc.get_threshold()[0]):
                Cycle(lambda: freed_while_running.append(is_running[0]))
            return super().read()

        def close(self):
            is_running[0] = False

    threshold = gc.get_threshold()
    gc.set_threshold(50)
    try:
        assert drive_alone(Littering).status is Status.PASS
    finally:
        gc.set_threshold(*threshold)
    assert gc.isenabled() and set(freed_while_running) == {False}
    assert freed_before_run[-1] > 0, "the garbage of all runs was kept until the end"
