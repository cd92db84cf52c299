"""Checks: what they set, which faults they allow, what they expect."""

from __future__ import annotations

from collections.abc import Mapping

from .actions import mostly
from .draft import Draft
from .kinds import Sort

ERROR_KINDS = ("deadlock", "range", "capacity", "undefined", "two-writes")


def settings(d: Draft, *, base: bool) -> dict[str, str]:
    """Values for parameters and sorts; `base` sets everything, the others may leave defaults."""
    chosen: dict[str, str] = {}
    for sort in [*d.world.sorts, *d.world.hidden]:
        chosen[sort.ref] = str(_count(d, sort, base))
    for each in d.world.parameters:
        if base or each.default is None or d.chance.roll(0.5):
            chosen[each.name] = d.chance.pick(each.values)
            if base and each.default is not None and d.chance.roll(0.4):
                del chosen[each.name]
    return chosen


def _count(d: Draft, sort: Sort, base: bool) -> int:
    return sort.most if base and d.chance.roll(0.7) else d.chance.between(sort.least, sort.most)


def own_lines(d: Draft) -> list[str]:
    """What a check says for itself: of faults, of rules, where it begins and how far it goes."""
    lines = [line] if (line := _faults(d)) else []
    rules = d.chance.shuffled(d.world.rules)
    if rules:
        lines.append(f"without {rules[0]}")
    if rules[1:] and d.chance.roll(0.3):
        lines.append(f"with {', '.join(rules[1:])}")
    for word in ("init", "constraint"):
        if d.chance.feature(f"own {word}", 0.09):
            lines.append(f"{word} {mostly(d).text}")
    return lines


def _faults(d: Draft) -> str | None:
    """A `faults` line, if there is one."""
    names = [action.name for action in d.world.actions if action.fault]
    if not d.chance.feature("faults line", 0.45):
        return None
    if not names or d.chance.feature("faults none", 0.35):
        return "faults none"
    budgets = [
        f"{name} = {'any' if d.chance.roll(0.65) else d.chance.between(0, 2)}"
        for name in d.chance.some(names, 1, len(names))
    ]
    only = "only " if d.chance.roll(0.6) else ""
    return f"faults {only}{', '.join(budgets)}"


def check_lines(
    name: str, like: str | None, chosen: dict[str, str], own: list[str], expected: list[str]
) -> list[str]:
    """The text of a check."""
    lines = [f"check {name}{f' like {like}' if like else ''}"]
    if chosen:
        lines.append("  " + ", ".join(f"{key} = {value}" for key, value in chosen.items()))
    lines += [f"  {line}" for line in own]
    return [*lines, *(f"  expect {each}" for each in expected)]


def expectations(d: Draft, kinds: Mapping[str, str]) -> list[str]:
    """What a check expects: that everything holds, or any verdicts of some properties.

    kinds  of the properties, by name
    """
    chance = d.chance
    lines: list[str] = []
    if chance.roll(0.25) or not kinds:
        lines.append("holds")
    else:
        listed = [_expected(d, name, kinds[name]) for name in chance.some(list(kinds), 1, 2)]
        for each in ERROR_KINDS:
            if chance.feature(f"expect {each}", 0.09):
                listed.append(each)
        lines = [", ".join(listed)] if chance.roll(0.7) else listed
    for word in ("distinct", "generated", "depth"):
        if chance.feature(f"expect {word}", 0.09):
            lines.append(f"{word} {chance.between(1, 99)}")
    return lines


def _expected(d: Draft, name: str, kind: str) -> str:
    broken = ["blocks", "livelocks"] if kind == "liveness" else ["fails"]
    verdict = "holds" if d.chance.roll(0.3) else d.chance.pick(broken)
    takes_steps = verdict in ("fails", "blocks") and kind != "reachable"
    if takes_steps and d.chance.feature("in steps", 0.35):
        return f"{name} {verdict} in {d.chance.between(0, 4)} steps"
    return f"{name} {verdict}"
