"""Infers when a lane crashes, is down, restarts, or goes on as a zombie."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.model.types import Set, Union
from modelcheck.model.values import State
from modelcheck.report.trace.cells import Lane, Slot
from modelcheck.report.trace.picture.activity import Condition, Marker
from modelcheck.report.trace.picture.run import Run
from modelcheck.results.trace import Step

_DOWN = ("Down", "Crashed", "Dead")
"""The variants that say the same as `up = false`."""


def is_crash(step: Step) -> bool:
    """Return true for a fault that the model calls a crash, a restart or a reboot."""
    words = step.action.name.rpartition(".")[2].split("_")
    return step.action.fault and not {"crash", "restart", "reboot"}.isdisjoint(words)


def markers_of(run: Run, number: int, step: Step) -> dict[str, Marker]:
    """Return the symbols of a step: on its actor, and on each lane that goes down or comes up."""
    act = run.acts[number]
    before, after = run.states[number - 1 : number + 1]
    markers: dict[str, Marker] = {act.actor: "fault" if act.fault else "step"}
    if is_crash(step):
        markers[act.actor] = "crash"
    for lane in run.owners:
        was_down = _is_down(lane, before)
        is_down = _is_down(lane, after)
        if was_down and not is_down:
            markers[lane.head] = "restart"
        elif is_down and not was_down and act.fault:
            markers[lane.head] = "crash"
    return markers


def conditions_of(run: Run) -> list[dict[str, Condition]]:
    """Return for each state the lanes that are down or zombies."""
    conditions: list[dict[str, Condition]] = [
        {lane.head: "down" for lane in run.owners if _is_down(lane, state)} for state in run.states
    ]
    for first, lane, slot in _evictions(run):
        for number in range(first, len(run.states)):
            act = run.acts[number]
            has_stopped = conditions[number].get(lane) == "down"
            has_reset = act.actor == lane and bool(act.observed.written.lost)
            if has_stopped or has_reset or lane in run.held(slot, run.states[number]):
                break
            conditions[number][lane] = "zombie"
    return conditions


def _is_down(lane: Lane, state: State) -> bool:
    statuses = (e for e in lane.slots if isinstance(e.variable.type, Union))
    return not lane.is_up(state) or any(each.text(state) in _DOWN for each in statuses)


def _evictions(run: Run) -> Iterator[tuple[int, str, Slot]]:
    """Yield each step in which a fault takes a role from a member that does not notice.

    The role is a variable of another lane that named the member, as in `lock.holder := none`.
    """
    for number, act in run.acts.items():
        if not act.fault:
            continue
        before, after = run.states[number - 1 : number + 1]
        for slot in (each for head in act.changed for each in run.lanes[head].slots):
            if slot.member is None and not isinstance(slot.variable.type, Set):
                aware = (*run.held(slot, after), *act.changed)
                yield from ((number, e, slot) for e in run.held(slot, before) if e not in aware)
