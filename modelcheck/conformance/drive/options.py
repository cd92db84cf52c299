"""The options of `drive`."""

from __future__ import annotations

from typing import Literal, TypeAlias, get_args

from attrs import field

from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen

Cover: TypeAlias = Literal["guards", "random"]

DEFAULT_STEPS = 1000
"""Without a budget, the optional goals are given up after this many steps in total."""

DEFAULT_OVERLAP_STEPS = 5000
"""Without a budget, the optional overlaps get this many steps: each pause needs a run."""

DEFAULT_EVENTS = 5000
"""The budget for an adapter that has `events`."""


@frozen
class DriveOptions:
    """What `drive` covers, and for how long. Raises ValueError if a field is out of range.

    cover     the required goals: "guards" (each outcome of each guard, and again after each kind
              of fault), or "random" for unplanned, enabled steps
    steps     the budget of the whole test, in calls of step methods. Without it the required
              goals are finished, and optional ones are added up to 1,000 steps in total
    seconds   a time limit; a test that reaches it is undecided
    seed      for the random choices among the optional goals
    patience  the seconds to wait for a fair step of `by_itself`
    timeout   the seconds that one call of the adapter may take
    overlap   false to make one call at a time, and to patch nothing in a Python process
    schedule  the schedule from the report of a failure, to run nothing but that
    reproduce  a property that fails in the check, to run nothing but its counterexample
    waive     the names of the gaps to accept, which would otherwise make the result undecided.
              Without a model, also those of the outcomes of races: "buy/buy:visits.less"
    deadline  once it is over, the test ends as if `seconds` had passed
    """

    cover: Cover = "guards"
    steps: int | None = None
    seconds: float | None = None
    seed: int = 0
    patience: float = 2.0
    timeout: float = 30.0
    waive: tuple[str, ...] = ()
    overlap: bool = True
    schedule: tuple[str, ...] | None = None
    reproduce: str | None = None
    deadline: Deadline = field(factory=Deadline, eq=False)

    def __attrs_post_init__(self) -> None:
        if self.cover not in get_args(Cover):
            raise ValueError(f"`cover` must be one of {get_args(Cover)}, not {self.cover!r}")
        if self.schedule is not None and not _are_texts(self.schedule):
            raise ValueError("`schedule` must be a list of strings, as a report prints it")
        if self.schedule is not None and self.reproduce is not None:
            raise ValueError("`schedule` and `reproduce` each name the only run; give one of them")
        for name in ("steps", "seconds", "patience", "timeout"):
            value = getattr(self, name)
            if value is not None and not value > 0:
                raise ValueError(f"`{name}` must be positive, not {value!r}")


def _are_texts(schedule: object) -> bool:
    if not isinstance(schedule, tuple | list) or not schedule:
        return False
    return all(isinstance(entry, str) for entry in schedule)
