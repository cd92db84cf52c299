"""Compares what a stopped command says with its full answer."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from tests.command import Ran

UNDECIDED = 3
"""The exit code of a command that has no answer."""

_OPEN = ("undecided", "stopped", "sampled", "unknown", "error", "not inductive", None)
"""A goal that is not inductive may be true or false: only the search that follows can tell."""


def assert_consistent(full: Ran, stopped: Ran, stop: object) -> None:
    """Assert that a stopped run decides nothing differently. Both have printed JSON."""
    context = f"stopped by {stop}\n{stopped.both}"
    assert stopped.code in (full.code, UNDECIDED), f"exit code {stopped.code}, {context}"
    right = dict(_decisions(json.loads(full.out)))
    for place, value in _decisions(json.loads(stopped.out)):
        assert right.get(place, value) == value, f"{place} is {value}, {context}"


def stop_reasons(ran: Ran) -> set[str]:
    """Return the kinds of limit that have stopped any search of a command, such as "states"."""
    found: set[str] = set()

    def note(entry: dict[str, Any]) -> dict[str, Any]:
        if "complete" in entry:
            found.update(limit.partition(":")[0] for limit in entry.get("limits", ()))
        return entry

    json.loads(ran.out, object_hook=note)
    return found


def _decisions(data: Any, path: str = "") -> Iterator[tuple[str, object]]:
    """Yield each verdict and status in a JSON document that is not open, with its place."""
    if isinstance(data, list):
        for index, each in enumerate(data):
            name = isinstance(each, dict) and (each.get("name") or each.get("values"))
            yield from _decisions(each, f"{path}[{index} {name}]")
    elif isinstance(data, dict):
        for key, value in data.items():
            if key == "incidents":  # Their verdicts assume the changes that the audit has found.
                yield from _decisions(value, f"{path}.{key} after {len(data['proposals'])} changes")
            elif isinstance(value, dict | list):
                yield from _decisions(value, f"{path}.{key}")
            elif key in ("verdict", "status", "as_expected") and value not in _OPEN:
                yield f"{path}.{key}", value
