"""States what a pass of logs rests on: the files, their order, and the sizes of the sorts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from modelcheck.conformance.logs.survey import Survey
from modelcheck.conformance.tracking.bounds import Instance
from modelcheck.model.settings import Settings
from modelcheck.results.caveats import Gap
from modelcheck.text import listed, plural


def of_logs(survey: Survey, *, unordered: bool) -> Iterator[str]:
    """Yield the assumptions about the files, their order, and what the events leave out."""
    if survey.empty_files:
        yield f"no step is missing from {listed(survey.empty_files)} (no events)"
    yield from survey.order_assumptions(unordered=unordered)
    if survey.known_replies and survey.unknown_replies:  # the result line says if all are unknown
        yield f"any reply for {plural(survey.unknown_replies, 'event')} without one"


def of_members(instance: Instance, names: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield an assumption for each sort of which the keys together name more than each has."""
    for sort, size in instance.check.sizes().numbers.items():
        if (named := len(names.get(sort, ()))) > size:
            yield f"each key has {plural(size, 'member')} of `{sort}` (all keys name {named:,})"


def gaps_of_sizes(instance: Instance, own: Settings) -> Iterator[Gap]:
    """Yield a gap for each sort that has grown beyond the `own` sizes, with which a key passes."""
    for sort, size in instance.request.sorts.numbers.items():
        if size != own.numbers.get(sort):
            yield Gap(
                sort,
                f"whether all keys have {size} members of `{sort}`: some pass only with fewer",
                f"if they have, give `-D {sort}={size}`",
            )
