"""Says in words how the state differs after each round of a loop."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.core.results.trace import Growth, is_rough
from modelcheck.support.text import listed, visible

_MOST_PLACES = 4  # that are named for one amount


def shift_text(shift: Sequence[Growth]) -> str:
    """Return a phrase such as "with `epoch` 2 higher each time"; "" if nothing differs."""
    if is_rough(shift):
        return visible(f"but with other values of {_places([f'`{g.place}`' for g in shift])}")
    by_change: dict[str, list[str]] = {}
    for growth in shift:
        by_change.setdefault(_change(growth), []).append(f"`{growth.place}`")
    phrases = [f"{_places(places)} {change}" for change, places in by_change.items()]
    return visible(f"with {', and '.join(phrases)} each time") if phrases else ""


def _change(growth: Growth) -> str:
    if growth.kind == "collection":
        return f"{growth.by} larger"
    return f"{abs(growth.by)} {'higher' if growth.by > 0 else 'lower'}"


def _places(places: Sequence[str]) -> str:
    if len(places) <= _MOST_PLACES:
        return listed(places)
    named = places[: _MOST_PLACES - 1]
    return listed([*named, f"{len(places) - len(named)} others"])
