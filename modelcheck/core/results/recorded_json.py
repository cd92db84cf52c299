"""Reads the JSON file of a recorded run. `report/checks/recorded.py` writes it."""

from __future__ import annotations

import json
from typing import Any

from modelcheck.core.results.outcome import AtLimit
from modelcheck.core.results.recorded import Entry, Recorded, RecordedLoop, RecordedRun, shown
from modelcheck.core.results.trace import Growth
from modelcheck.core.results.trap import FrozenGuard, Trap

SCHEMA = 1


class Unreadable(ValueError):
    """Raised for a text that is not a valid recorded counterexample; the message says why."""


def parse_record(text: str) -> Recorded:
    """Parse the JSON text of a recorded counterexample. Raises Unreadable."""
    try:
        data = json.loads(text)
    except ValueError, RecursionError:
        raise Unreadable("it is not JSON") from None
    if not isinstance(data, dict) or "findings" not in data:
        raise Unreadable("it is not what `modelcheck record` writes")
    if data.get("schema") != SCHEMA:
        raise Unreadable(f"its schema is {data.get('schema')!r}, and {SCHEMA} is understood")
    if not data["findings"]:
        raise Unreadable("it has no findings")
    try:
        return Recorded(
            _text(data["file"]),
            _text(data["about"]),
            _text(data["check"]),
            _text(data["story"]),
            tuple(parse_run(finding) for finding in data["findings"]),
            is_local=data.get("local") is True,
            title=_text(data.get("title", "")),
        )
    except (KeyError, TypeError, ValueError, AttributeError, RecursionError) as error:
        raise Unreadable(f"something is missing or misplaced in it: {error}") from None


def parse_run(data: Any) -> RecordedRun:
    """Parse an item of `findings`, and rebuild its whole states from the changes.

    Malformed data raises one of the built-in errors that `read` turns into Unreadable.
    """
    entries: list[Entry] = []
    state: dict[str, Any] = {}
    for step in data["trace"]:
        changes = step["changes"]
        state = state if changes is None else {**state, **changes}
        shown(list((changes or {}).values()))  # raises for a value that is not in the encoding
        action = None if step["action"] is None else _text(step["action"])
        after = None if changes is None else state
        entries.append(Entry(_text(step["step"]), action, dict(step["arguments"]), after))
    if entries and (entries[0].action is not None or entries[0].state is None):
        raise TypeError("a trace begins with its initial state")
    steps = data["steps"]
    if steps is not None and not isinstance(steps, int):
        raise TypeError(f"{steps!r} is no number of steps")
    if any(entry.state is None for entry in entries[:-1]):
        raise TypeError("only the last step of a trace can be one that was not taken")
    loop = data["loop"]
    if loop is not None:
        is_position = isinstance(loop, int) and 0 <= loop < len(entries)
        # Only the model knows in which ghosts the two states may differ, so `follow` compares them.
        if not is_position or entries[-1].state is None:
            raise TypeError(f"the trace does not return to its state {loop!r}")
    if data["verdict"] not in ("holds", "fails", "blocks", "livelocks"):
        raise TypeError(f"{data['verdict']!r} is no verdict")
    return RecordedRun(
        _text(data["name"]),
        data["verdict"],
        steps,
        tuple(entries),
        loop,
        at_limit=None if data.get("at_limit") is None else _at_limit(data["at_limit"]),
        trap=_trap(data["trap"]) if "trap" in data else None,
        is_beyond_limits=data.get("beyond_limits") is True,
        endless_loop=_loop(data["endless_loop"], loop) if "endless_loop" in data else None,
        is_free_of_limits="at_limit" in data and data["at_limit"] is None,
    )


def _loop(data: Any, start: int | None) -> RecordedLoop:
    if start is None:
        raise TypeError("`endless_loop` belongs to a trace without a loop")
    growth = tuple(map(_growth, data["shift"]))
    if not ((highest := data.get("highest")) is None or type(highest) is int):
        raise TypeError(f"{highest!r} is no number")
    limited = tuple(map(_text, data["limited"]))
    return RecordedLoop(growth, limited, data["proved"] is True, highest)


def _growth(data: Any) -> Growth:
    if type(data["by"]) is not int or data["kind"] not in ("number", "collection"):
        raise TypeError(f"{data!r} is no shift")
    return Growth(_text(data["place"]), data["by"], data["kind"])


def _trap(data: Any) -> Trap:
    guards = (
        FrozenGuard(_text(g["action"]), _text(g["guard"]), g.get("all_arguments") is not False)
        for g in data["disabled"]
    )
    return Trap(tuple(map(_text, data["facts"])), tuple(guards), tuple(map(_text, data["unfair"])))


def _at_limit(data: Any) -> AtLimit:
    if not data["limits"]:
        raise TypeError("`at_limit` names no limit")
    action = None if data["action"] is None else _text(data["action"])
    all_rely = data.get("all_rely_on_limit")
    if not isinstance(all_rely, bool | None):
        raise TypeError("`all_rely_on_limit` is not true, false or null")
    return AtLimit(tuple(map(_text, data["limits"])), action, all_rely)


def _text(data: Any) -> str:
    if not isinstance(data, str):
        raise TypeError(f"{data!r} is no text")
    return data
