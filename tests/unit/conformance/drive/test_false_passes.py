"""Systems that are wrong, or hardly tested, and that `drive` once passed."""

from __future__ import annotations

from functools import partial
from itertools import count

import pytest

import modelcheck
from modelcheck import Mismatch, Undecided
from modelcheck.frontends.api import driving
from modelcheck.support.deadline import Deadline

STORE = "protocol Store\nstate\n  g\n    fence: 0..2 = 0\n{}\ncheck c\n  expect holds\n"
WRITE = "action write(t in 1..2)\n  g.fence := t\n"
FENCED = [
    "action write(t in 1..2 where t >= g.fence)\n  g.fence := t",
    "action write(t in g.fence..2)\n  g.fence := t",
    "action write(t in {u | u in 1..2 where u >= g.fence})\n  g.fence := t",
    "effect put(t: 1..2)\n  if t >= g.fence\n    g.fence := t\naction write(t in 1..2)\n  put(t)",
]


class Unfenced:
    atomic = True
    fence = 0

    def write(self, t):
        self.fence = t

    def observe(self):
        return {"g.fence": self.fence}


class Fenced(Unfenced):
    def write(self, t):
        self.fence = max(t, self.fence)


@pytest.mark.slow
@pytest.mark.parametrize("action", FENCED)
def test_a_condition_is_tested_wherever_it_is_written(write_model, action) -> None:
    path = write_model(STORE.format(action))
    assert modelcheck.drive(path, "c", Fenced, steps=100)
    with pytest.raises(Mismatch):
        modelcheck.drive(path, "c", Unfenced, steps=100)


@pytest.mark.parametrize("text", ["step P\n  g.fence' >= g.fence", "invariant P\n  g.fence < 2"])
def test_a_violated_property_is_a_failure(write_model, text) -> None:
    with pytest.raises(Mismatch, match="P fails after"):
        modelcheck.drive(write_model(STORE.format(WRITE + text)), "c", Unfenced)


@pytest.mark.parametrize("schedule", [None, ["write(2)"]])
@pytest.mark.parametrize(("kind", "fence"), [("invariant", "g.fence"), ("step", "g.fence'")])
def test_a_property_that_is_undefined_in_a_run_is_a_gap(write_model, kind, fence, schedule) -> None:
    path = write_model(STORE.format(f"{WRITE}{kind} P\n  (the t in 0..1: t == {fence}) >= 0"))
    with pytest.raises(Undecided, match="`P` is false or undefined"):
        modelcheck.drive(path, "c", Unfenced, schedule=schedule, steps=100)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ('step P on write(t)\n  t >= g.fence\n  otherwise "{t} after {g.fence}"', "1 after 2"),
        ('invariant P\n  g.fence < 2\n  otherwise "the fence is {g.fence}"', "the fence is 2"),
    ],
)
def test_the_failure_has_the_message_of_the_property(write_model, text, message) -> None:
    with pytest.raises(Mismatch, match=f"P fails after . steps?: {message}"):
        modelcheck.drive(write_model(STORE.format(WRITE + text)), "c", Unfenced, overlap=False)


@pytest.mark.slow
def test_a_slow_clock_gives_the_same_verdict_or_none(write_model, monkeypatch) -> None:
    path = write_model(STORE.format(FENCED[0]))
    steps = modelcheck.drive(path, "c", Fenced).steps
    monkeypatch.setattr(driving, "Deadline", partial(Deadline, clock=count(0, 100).__next__))
    assert modelcheck.drive(path, "c", Fenced).steps == steps
    with pytest.raises(Mismatch):
        modelcheck.drive(path, "c", Unfenced)
    with pytest.raises(Undecided, match="time ran out"):
        modelcheck.drive(path, "c", Fenced, seconds=20_000)
