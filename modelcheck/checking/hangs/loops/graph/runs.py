"""Run-length encoding of long sequences. The position at which a run ends is a symbolic number."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from modelcheck.checking.hangs.loops.graph.numbers import Far


class RunLengths:
    """A sequence that forgets nothing. It has no `len`, so a use that is missing here raises.

    parts  each element with the position of its last copy. No run is empty, and neighbours differ
    """

    __slots__ = ("length", "parts")

    def __init__(self, parts: Iterable[tuple[Any, Any]]) -> None:
        self.parts = tuple(parts)
        self.length = self.parts[-1][1] if self.parts else 0

    @staticmethod
    def of(sequence: Any) -> RunLengths:
        """Return a tuple or `RunLengths` as `RunLengths`."""
        return sequence if type(sequence) is RunLengths else RunLengths(()) + sequence

    def elements(self) -> list[Any]:
        """List the element of each run."""
        return [element for element, _ in self.parts]

    def cut(self, low: Any, high: Any) -> RunLengths:
        """Return the slice `low..high`, counted from 1 and clamped."""
        skipped, begin, parts = max(1, low) - 1, 0, []
        for element, end in self.parts:
            if max(begin, skipped) < min(end, high):
                parts.append((element, min(end, high) - skipped))
            begin = end
        return RunLengths(parts)

    def __add__(self, other: Any) -> RunLengths:
        parts = list(self.parts)
        added = (
            other.parts if type(other) is RunLengths else [(x, n) for n, x in enumerate(other, 1)]
        )
        for element, end in added:
            if parts and parts[-1][0] == element:
                parts.pop()
            parts.append((element, self.length + end))
        return RunLengths(parts)

    def __radd__(self, other: Any) -> RunLengths:
        return RunLengths.of(other) + self

    def __getitem__(self, at: Any) -> Any:
        """Support `first`, `last` and `rest`."""
        if at == slice(1, None):
            return self.cut(2, self.length)
        if type(at) is not int or at not in (0, -1):
            raise TypeError("a long sequence has no particular positions")
        return self.parts[at][0]

    def __iter__(self) -> Iterator[Any]:
        begin = 0
        for element, end in self.parts:
            count = end - begin
            yield from [element] * (count.cases.settled(count) if type(count) is Far else count)
            begin = end

    def __contains__(self, element: Any) -> bool:
        return element in self.elements()

    def __bool__(self) -> bool:
        return bool(self.parts)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, RunLengths | tuple) and self.parts == RunLengths.of(other).parts

    def __hash__(self) -> int:
        return hash(self.parts)
