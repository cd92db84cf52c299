"""Compares the samples of two processes, and tries whether their differences change the effects."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import count, islice
from typing import Any, Final

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.options import DriveOptions
from modelcheck.conformance.drive.pausing.pauses import Breakpoint, Route, route_of
from modelcheck.conformance.drive.pausing.stacks import short_place
from modelcheck.conformance.drive.races.racer import OutOfBudget
from modelcheck.conformance.drive.redelivery.broker import DeliveryRun
from modelcheck.conformance.drive.redelivery.oracle import CleanRunOracle, NoBaseline
from modelcheck.conformance.drive.redelivery.schedules import DeliverySchedule
from modelcheck.conformance.drive.redelivery.second_process import launch
from modelcheck.conformance.drive.redelivery.second_process.sampler import (
    Disguise,
    Sample,
    Sampler,
    Samples,
)
from modelcheck.conformance.drive.redelivery.second_process.tracer import NoTracing, Spot
from modelcheck.conformance.drive.redelivery.second_process.values import text_of, translated
from modelcheck.core.results.caveats import Gap

_NOT_COMPARED = "second-process"

_SEEDS_FOR_SETS = 7
"""Every second seed keeps the order of two strings, so all of these do for one set in 128."""

_TIMEOUTS = 10
"""The time of a second process, in multiples of the time of a call."""


class Comparison:
    """The comparisons of one test. A process is started only when its samples are needed."""

    def __init__(
        self,
        sampler: Sampler,
        oracle: CleanRunOracle,
        call: launch.DriveCall,
        options: DriveOptions,
        is_over_budget: Callable[[], bool],
    ) -> None:
        self._sampler: Final = sampler
        self._oracle: Final = oracle
        self._call: Final = call
        self._options: Final = options
        self._is_over_budget: Final = is_over_budget
        self._theirs: Final[dict[str, Samples | launch.NoSecondProcess]] = {}

    @cached_property
    def _ours(self) -> Samples:
        return self._sampler.samples()

    def _with_seed(self, seed: str) -> Samples:
        if seed not in self._theirs:
            seconds = _TIMEOUTS * self._options.timeout
            message = self._ours.second.message
            try:
                found = launch.samples(self._call, message, seed, seconds, self._is_over_budget)
                self._theirs[seed] = found
            except launch.NoSecondProcess as error:
                self._theirs[seed] = error
        if isinstance(theirs := self._theirs[seed], launch.NoSecondProcess):
            raise theirs
        return theirs

    def doubt(self, schedule: DeliverySchedule) -> Gap | None:
        """Return a gap if a failed schedule ends well when its workers are different processes.

        A handler may rely on that, as when it takes over the claims of an earlier start.
        """
        if not schedule.loses_memory or _NOT_COMPARED in self._options.waive:
            return None
        if schedule.phases:  # a contact whose text is new in each run is only found by its number
            schedule = schedule.at(Breakpoint(schedule.phases[0].stop.number))
        # Without a comparison, the failure stands: it is what a worker with the same values does.
        with suppress(launch.NoSecondProcess, NoTracing, NoBaseline, OutOfBudget):
            disguise = _disguise(self._ours, self._with_seed(next(_seeds())))
            if not (disguise.spots or disguise.variables) or self._try(schedule, disguise)[1]:
                return None
            disguise = self._without_outside_values(self._ours, disguise)
            if not self._try(schedule, disguise)[1] and self._try(schedule, None)[1]:
                action = schedule.call.action
                return Gap(
                    f"{action}.restart",
                    f"`{action}` survives a kill only with the values of a second process",
                    "waive this if it relies on a value that each start changes, such as an id of "
                    "the worker; if the value is part of the test's message, make it a constant",
                )
        return None

    def gaps(self, schedules: Sequence[DeliverySchedule]) -> list[Gap]:
        """Return why schedules with a new process do not pass after all. Raises OutOfBudget."""
        if _NOT_COMPARED in self._options.waive:
            return [_not_compared("none was started")]
        if not schedules:
            return []
        gaps: dict[str | None, Gap] = {}
        try:
            ours = self._ours
            for seed in islice(
                _seeds(), _SEEDS_FOR_SETS if self._sampler.may_depend_on_seed else 1
            ):
                for gap in self._compare(ours, self._with_seed(seed), schedules):
                    gaps.setdefault(gap.name, gap)
                    if gap.name not in self._options.waive:
                        return list(gaps.values())
                if gaps.keys() >= {f"{schedule.call.action}.key" for schedule in schedules}:
                    break  # further processes could show only what is waived
        except launch.NoSecondProcess as error:
            gaps[_NOT_COMPARED] = _not_compared(str(error))
        except NoTracing:
            gaps[_NOT_COMPARED] = _not_compared("other tools use all of `sys.monitoring`")
        except NoBaseline as error:
            gaps[_NOT_COMPARED] = _not_compared(error.gap.description)
        except AdapterFailure as failure:
            gaps[_NOT_COMPARED] = _not_compared(failure.diagnostic.headline)
        return list(gaps.values())

    def _compare(
        self, ours: Samples, theirs: Samples, schedules: Sequence[DeliverySchedule]
    ) -> Iterator[Gap]:
        message = self._oracle.clean.scheduled[0].input.action
        if (line := _other_path(ours, theirs)) is not None:
            yield _gap(message, f"runs {line} only in one of two processes")
        disguise = _disguise(ours, theirs)
        if (line := self._untraced_request(ours, theirs, disguise)) is not None:
            yield _gap(message, f"sends something else from {line} in a second process")
        if not (disguise.spots or disguise.variables) or not any(
            self._failing(schedules, disguise)
        ):
            return
        disguise = self._without_outside_values(ours, disguise)
        for schedule in self._failing(schedules, disguise):
            origin = self._origin(ours.second, disguise, schedule)
            problem = f"goes wrong after a kill, because {origin} is different in a second process"
            yield _gap(schedule.call.action, problem)

    def _untraced_request(self, ours: Samples, theirs: Samples, disguise: Disguise) -> str | None:
        """Return a line whose request differs, although all values in sight have been replaced."""

        def texts(sample: Sample | None) -> set[bytes]:
            given = ours.second.given
            return {translated(t, sample.given, given) for t in sample.sent} if sample else set()

        own = texts(ours.first) & texts(ours.second)
        if own := own - texts(theirs.second) - texts(theirs.with_message):
            self._clean_run(disguise)
            own &= texts(self._sampler.latest)
        return next((short_place(ours.second.sent[text]) for text in sorted(own)), None)

    # --- runs with the other values ---

    def _failing(
        self, schedules: Sequence[DeliverySchedule], disguise: Disguise
    ) -> Iterator[DeliverySchedule]:
        """Yield for each schedule the first contact at which only the disguise makes it fail."""
        for schedule in schedules:
            for number in count(1):
                stopped = schedule.at(Breakpoint(number))
                run, has_failed = self._try(stopped, disguise)
                if has_failed and not self._try(stopped, None)[1]:  # else it has been waived
                    yield stopped
                    break
                if run is None or not run.scheduled[-1].stops:
                    break

    def _try(
        self, schedule: DeliverySchedule, disguise: Disguise | None
    ) -> tuple[DeliveryRun | None, bool]:
        if self._is_over_budget():
            raise OutOfBudget
        if disguise is None:
            return self._oracle.try_out(schedule)
        try:
            with self._sampler.tracing(disguise):
                return self._oracle.try_out(schedule)
        except NoBaseline:  # the other values make a call raise
            return None, True

    def _clean_run(self, disguise: Disguise) -> tuple[object, list[Route]]:
        if self._is_over_budget():
            raise OutOfBudget
        with self._sampler.tracing(disguise):
            run = self._sampler.clean_run()
        return run.state, [route_of(call.points) for call in run.records]

    def _without_outside_values(self, ours: Samples, disguise: Disguise) -> Disguise:
        """Spare the values that a server gives out anew in each run, such as the id of a row.

        They are known by this: even without a fault, the calls go differently with another value.
        """
        self._sampler.sample()  # it replaces the connections that the kills have cut
        usual = self._clean_run(Disguise(disguise.sample))
        values = ours.second.values
        outside = [
            text_of(value)
            for value, spots in _by_value(ours.second, disguise).items()
            if not any(_has(ours.first, spot, ours.second) for spot in spots)
            if self._clean_run(Disguise(disguise.sample, spots)) != usual
        ]

        def is_outside(spot: Spot) -> bool:
            is_new = not _has(ours.first, spot, ours.second)
            words = "".join(c if c.isalnum() else " " for c in text_of(values[spot])).split()
            return is_new and any(
                text in words or (not text.isalnum() and text in text_of(values[spot]))
                for text in outside
            )

        return disguise._replace(
            spots=dict.fromkeys(s for s in disguise.spots if not is_outside(s))
        )

    def _origin(self, sample: Sample, disguise: Disguise, schedule: DeliverySchedule) -> str:
        """Name the first value that is enough for the failure, or else the first of all."""
        parts = {
            _described(spots[0], sample): Disguise(disguise.sample, spots)
            for spots in _by_value(sample, disguise).values()
        }
        for name in disguise.variables:
            parts[f"an entry of `{name}`"] = Disguise(disguise.sample, variables=[name])
        enough = (name for name, part in parts.items() if self._try(schedule, part)[1])
        return next(enough, next(iter(parts), "a value"))


def _seeds() -> Iterator[str]:
    return (seed for seed in map(str, count(1)) if seed != os.environ.get("PYTHONHASHSEED"))


def _disguise(ours: Samples, theirs: Samples) -> Disguise:
    return Disguise(theirs.second, _spots(ours, theirs), _variables(ours, theirs))


def _has(sample: Sample | None, spot: Spot, ours: Sample) -> bool:
    """Return true if a sample has our value at a spot, apart from what the test has given."""
    if sample is None or spot not in sample.values:
        return False
    return bool(translated(sample.values[spot], sample.given, ours.given) == ours.values[spot])


def _spots(ours: Samples, theirs: Samples) -> dict[Spot, None]:
    """Return the spots at which the second process has another value, in the order of the run."""
    return dict.fromkeys(
        spot
        for spot in ours.second.values
        if spot in theirs.second.values
        if not any(_has(other, spot, ours.second) for other in (theirs.second, theirs.with_message))
    )


def _variables(ours: Samples, theirs: Samples) -> list[str]:
    """Return the variables of mocks that have held something which those of the other have not."""
    own = set(ours.second.kept)
    for other in filter(None, (theirs.second, theirs.with_message)):
        own -= {(name, translated(v, other.given, ours.second.given)) for name, v in other.kept}
    return sorted({name for name, _ in own})


def _other_path(ours: Samples, theirs: Samples) -> str | None:
    """Return a line that one process runs each time, and the other never."""
    for one, other in (ours, theirs), (theirs, ours):
        for site, line in one.second.lines.items():
            is_missing = site not in other.first.lines and site not in other.second.lines
            if not site.callee and site in one.first.lines and is_missing:
                return short_place(line)
    return None


def _by_value(sample: Sample, disguise: Disguise) -> dict[Any, list[Spot]]:
    groups = defaultdict(list)
    for spot in disguise.spots:
        groups[sample.values[spot]].append(spot)
    return groups


def _described(spot: Spot, sample: Sample) -> str:
    site = spot.site
    place = short_place(sample.lines[site])
    if site.callee:
        return f"an argument of `{site.callee.rpartition('.')[2]}` ({place})"
    return f"`{spot.steps[0]}` ({place})"


def _gap(action: str, problem: str) -> Gap:
    return Gap(
        f"{action}.key",
        f"`{action}` {problem}",
        "derive an idempotency key from the message alone, as with `hashlib.sha256` of sorted "
        "items, or store it in the database first; waive this if the value is no key, or is the "
        "same for all workers",
    )


def _not_compared(reason: str) -> Gap:
    return Gap(
        _NOT_COMPARED,
        f"the keys were not compared with those of a second process: {reason}",
        "call `drive` from a script or a test that can run twice at the same time, with its own "
        "ports and files",
    )
