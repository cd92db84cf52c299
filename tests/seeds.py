"""New seeds for random tests in the full run, for as long as a test's time budget lasts."""

from __future__ import annotations

import time
from collections.abc import Iterator

from attrs import define


@define
class NewSeeds:
    """Consecutive seeds from `first` on. Iteration gives at least one, and ends after `seconds`.

    A test gets this from the fixture `new_seeds`. It must not assert statistics of what it draws,
    since those could fail by chance; its counterpart with fixed seeds does that.
    """

    first: int
    seconds: float
    current: int | None = None
    """The seed that was handed out last."""

    def __iter__(self) -> Iterator[int]:
        end = time.monotonic() + self.seconds
        self.current = self.first
        yield self.current
        while time.monotonic() < end:
            self.current += 1
            yield self.current
