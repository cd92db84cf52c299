"""The time limit of the searches for a page. A page that has used it up offers a longer one."""

from __future__ import annotations

import re
from urllib.parse import parse_qs

from attrs import Factory

from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.neighbour import NeighbourVerdict
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.reasons import NoTimeForTrace
from modelcheck.core.results.result import Status
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import StopReason

DEFAULT_SECONDS = 30.0
"""No other page is served while one waits for its search."""

_GROWTH = 4  # a search starts again, so the earlier ones waste at most a third of its time


@define
class TimeLimit:
    """The seconds that each search or proof may take.

    usual    those of `--seconds`
    seconds  those for the current request
    """

    usual: float = DEFAULT_SECONDS
    seconds: float = Factory(lambda self: self.usual, takes_self=True)

    def choose(self, query: str) -> None:
        """Begin a request, whose key `seconds` may raise the limit."""
        asked = parse_qs(query).get("seconds", [""])[-1]
        self.seconds = max(self.usual, int(asked) if re.fullmatch("[0-9]{1,7}", asked) else 0)

    @property
    def around_searches(self) -> float:
        """The limit for loading a file, and for drawing a result. A short search needs both too."""
        return max(self.seconds, DEFAULT_SECONDS)

    @property
    def longer(self) -> int:
        """The limit that a page offers once this one is used up."""
        return round(_GROWTH * self.around_searches)


def lacked_time(outcome: Outcome) -> bool:
    """Return true if the time limit has cost a check its verdict, or a violation its trace."""
    if any(isinstance(result.reason, NoTimeForTrace) for result in outcome.results):
        return True
    neighbours = CheckResult.of(outcome).neighbours
    is_stopped = StopReason.SECONDS in outcome.stop_reasons or any(
        neighbour.verdict is NeighbourVerdict.STOPPED for neighbour in neighbours
    )
    return is_stopped and outcome.status is Status.UNDECIDED
