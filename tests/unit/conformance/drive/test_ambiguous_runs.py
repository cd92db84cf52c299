"""If several runs of the model fit the observations, only what all of them show is credited."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import chain, repeat
from pathlib import Path
from typing import Any, TypeAlias

import pytest

import modelcheck
from modelcheck import must_take

Write: TypeAlias = Callable[[str], Path]
Event: TypeAlias = tuple[Sequence[str], dict[str, object]]
"""The actions that an event takes, with unknown arguments, and the observation after it."""

MODEL = """
protocol Lamp
state
  s
    done: bool = false
    lit: bool {initially}
action finish
  s.done := true
{more}
check correct
  expect holds
"""
RESET = "action reset\n  s.lit := false\n"


def playing(*runs: Sequence[Event]) -> type:
    """Return an adapter that makes these runs, and then repeats the last. Event 0 is the start."""
    scripts = chain(runs, repeat(runs[-1]))

    class Adapter:
        def setup(self) -> None:
            self.rest = list(next(scripts))

        def events(self) -> Any:
            return ["tick"] if self.rest[1:] else []

        def tick(self) -> Any:
            del self.rest[0]
            return [must_take(action) for action in self.rest[0][0]]

        def observe(self) -> Any:
            return self.rest[0][1]

    return Adapter


def gaps(path: Path, adapter: type) -> set[str | None]:
    try:
        modelcheck.drive(path, "correct", adapter, steps=60)
    except modelcheck.Undecided as error:
        assert error.result.caveats.open
        return {gap.name for gap in error.result.caveats.open}
    return set()


@pytest.mark.parametrize("merging", [[], ["reset"]], ids=["apart", "merged"])
def test_a_start_counts_once_it_is_certain(write_model: Write, merging: list[str]) -> None:
    path = write_model(MODEL.format(initially="in {false, true}", more=RESET if merging else ""))

    def run(lit: object) -> list[Event]:
        return [([], {}), (["finish"], {"s.done": True, "s.lit": lit}), (merging, {"s.done": True})]

    for lit in False, True:
        assert "initial-states" in gaps(path, playing(run("?"), run(lit)))
    assert "initial-states" not in gaps(path, playing(run(lit=False), run(lit=True)))


@pytest.mark.parametrize("merging", [[], ["reset"]], ids=["apart", "merged"])
@pytest.mark.parametrize("choice", [0, 1])
def test_a_property_that_may_never_have_applied_is_assumed(
    write_model: Write, merging: list[str], choice: int
) -> None:
    more = f"action pick(n in 0..1)\n  s.lit := n == {choice}\n{RESET if merging else ''}"
    more += "invariant Late\n  s.lit implies s.done"
    path = write_model(MODEL.format(initially="= false", more=more))

    def assumed(lit: object) -> Sequence[str]:
        picking: Event = (["finish", "pick"], {"s.done": True, "s.lit": lit})
        adapter = playing([([], {}), picking, (merging, {"s.lit": False} if merging else {})])
        return modelcheck.drive(path, "correct", adapter, steps=2, waive="pick").assumptions

    assert "Late holds (never applied)" in assumed("?")
    assert "Late holds (never applied)" not in assumed(lit=True)


@pytest.mark.parametrize("choice", [0, 1])
def test_an_effect_that_another_action_may_have_had_is_not_confirmed(
    write_model: Write, choice: int
) -> None:
    more = f"action pick(n in 0..1)\n  s.lit := true\n  s.done := n == {choice}"
    path = write_model(MODEL.format(initially="= false", more=more))
    start: Event = ([], {"s.lit": False})
    done: dict[str, object] = {"s.done": True}
    assert gaps(path, playing([start, (["pick", "finish"], done)])) == {"pick"}
    assert not gaps(path, playing([start, (["pick"], done), (["finish"], done)]))


@pytest.mark.parametrize("choice", [0, 1])
def test_a_change_that_may_have_been_left_out_is_a_gap(write_model: Write, choice: int) -> None:
    more = f"action pick(n in 0..1)\n  s.lit := n == {choice}"
    path = write_model(MODEL.format(initially="= false", more=more))
    adapter = playing([([], {"s.lit": False}), (["pick", "finish"], {"s.done": True})])
    assert gaps(path, adapter) == {"pick"}


def test_a_start_of_an_adapter_without_events_is_not_guessed(write_model: Write) -> None:
    path = write_model(MODEL.format(initially="in {false, true}", more=""))

    def starting(first: object, later: object) -> type:
        reports = chain([first], repeat(later))

        class Adapter:
            def setup(self) -> None:
                self.seen = {"s.done": False, "s.lit": next(reports)}

            def finish(self) -> None:
                self.seen["s.done"] = True

            def observe(self) -> Any:
                return dict(self.seen)

        return Adapter

    for lit in False, True:
        assert "initial-states" in gaps(path, starting("?", lit))
    assert "initial-states" not in gaps(path, starting(first=False, later=True))
