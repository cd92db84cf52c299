"""Formats the progress line of a search.

main: 12.4M states, depth 14, about 5 min left, 345 MiB
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from modelcheck.core.results.progress import Snapshot

_SHORTEST_LABEL = 8

_TIME_UNITS = (("years", 365 * 86_400), ("days", 86_400), ("h", 3_600), ("min", 60))
_SIZE_UNITS = (("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20))


def progress_line(label: str, so_far: Snapshot, width: int) -> str:
    """Format a progress report in fewer than `width` columns, so that a terminal does not wrap it.

    If the line is too long, it loses the end of the label, and then its last fields.
    """
    fields = _fields(so_far)
    while True:
        counts = ", ".join(fields)
        space = width - 1 - len(f": {counts}")
        if space >= min(len(label), _SHORTEST_LABEL) or len(fields) == 1:
            break
        fields.pop()
    if len(label) > space:
        label = label[: max(0, space - 3)] + "..."
    return f"{label}: {counts}"


def _fields(so_far: Snapshot) -> list[str]:
    if so_far.runs is not None:
        return [f"{' of '.join(map(_count, so_far.runs))} runs"]
    if so_far.phase is not None:
        counted = f"{_count(so_far.distinct)} states"
        return [so_far.phase, counted if so_far.distinct else _duration(so_far.seconds)]
    fields = [f"{_count(so_far.distinct)} states", f"depth {so_far.depth:,}"]
    if so_far.checking is not None:
        done = so_far.expanded / max(1, so_far.frontier)
        return [fields[0], f"checking {so_far.checking}", f"{done:.0%} of this pass"]
    if (guess := so_far.estimate) is not None:
        left = _duration(so_far.seconds * (guess.factor - 1))
        fields.append(f"{left} left or far more" if guess.early else f"about {left} left")
    if (machines := so_far.machines) is not None:
        # At this number of states, the fullest machine runs out of memory.
        capacity = so_far.distinct * machines.allowed // machines.bytes
        fields.append(f"{machines.fullest} {machines.bytes / machines.allowed:.0%} full")
        fields += [f"capacity {_count(capacity)} states", f"{machines.waiting:.0%} waiting"]
    elif so_far.disk:
        fields += [f"{_size(so_far.disk)} on disk", f"{_size(so_far.bytes)} in memory"]
    elif so_far.bytes:
        fields.append(_size(so_far.bytes))
    return fields


def _count(count: int) -> str:
    """Format a count as `7,312`, `4.5M` or `8.1e38`, even if it is too large for a float."""
    if count < 10**9:
        return f"{count:,}" if count < 10**6 else f"{count / 1e6:.1f}M"
    digits = str(count)
    return f"{digits[0]}.{digits[1]}e{len(digits) - 1}"


def _duration(seconds: float) -> str:
    """Format a time in the largest unit of which it has at least two: `90 s`, `5 min`."""
    name, unit = next(
        (named_unit for named_unit in _TIME_UNITS if seconds >= 2 * named_unit[1]), ("s", 1)
    )
    return f"{_count(max(1, round(seconds / unit)))} {name}"


def _size(size: int) -> str:
    """Format a number of bytes as `3.1 MiB` or `345 MiB`."""
    name, unit = next((u for u in _SIZE_UNITS if size >= u[1]), ("KiB", 1 << 10))
    return f"{size / unit:.{1 if size < 10 * unit else 0}f} {name}"
