"""Searches larger instances of a check that holds, and smaller ones of one that is too large."""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve

from modelcheck.checking.monitor import SearchMonitor
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.search import search
from modelcheck.checking.too_large import allowance_after, has_memory_to_compile
from modelcheck.checking.variants.variants import in_memory
from modelcheck.core.model.model import Check, ExpectHolds, ExpectScenario
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import LargerInstances, Proposal, SmallerInstances
from modelcheck.core.results.control import ANY_VIOLATION
from modelcheck.core.results.expectations import wanted
from modelcheck.core.results.outcome import Outcome
from modelcheck.explaining.explanations import for_readers
from modelcheck.explaining.grow import grow
from modelcheck.explaining.smaller_instances import at_any_size, largest_that_fits
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, stopping_when
from modelcheck.support.text import command_line


def larger(
    first: Outcome, options: CheckOptions, seconds: float, monitor: SearchMonitor
) -> LargerInstances:
    """Search larger instances for at most `seconds`."""
    check = first.check
    assert isinstance(check, LoadedCheck)

    def attempt(sizes: Settings, seconds: float) -> Outcome:
        limits = evolve(options.limits, seconds=seconds)
        raised = options.with_settings(sizes).with_search(limits=limits)
        return _search_resized(check, raised, _expecting_to_hold, monitor)

    return grow(first, check.growth(), seconds, attempt)


def smaller(
    first: Outcome, options: CheckOptions, monitor: SearchMonitor, seconds: float | None
) -> SmallerInstances | None:
    """Find the largest smaller instance that finishes; None without the memory to compile one."""
    check = first.check
    assert isinstance(check, LoadedCheck)

    def attempt(sizes: Settings, limits: Limits) -> Proposal:
        reduced = options.with_settings(sizes)
        reduced = evolve(reduced, search=in_memory(evolve(reduced.search, limits=limits)))
        outcome = _search_resized(check, reduced, at_any_size, monitor)
        return Proposal(sizes, check_command(check, reduced), outcome)

    if not has_memory_to_compile():
        return None
    limits = allowance_after(first, options.limits)
    seconds = Deadline(limits.seconds).remaining(seconds)
    found, untried = largest_that_fits(first, check, evolve(limits, seconds=seconds), attempt)
    if untried is None:
        return found
    return evolve(found, untried=check_command(check, options.with_settings(untried)))


def check_command(check: LoadedCheck, options: CheckOptions) -> str:
    """Return the command line that runs a check with the settings of the options."""
    path = shipped.called(check.file.path)
    return command_line(["modelcheck", "check", path, check.name, *options.words])


def may_grow(outcome: Outcome) -> bool:
    """Return true if a check holds and has sizes that `--grow` can raise."""
    assert isinstance(outcome.check, LoadedCheck)
    return outcome.passes_search and bool(outcome.check.growth().sizes)


def _search_resized(
    check: LoadedCheck,
    options: CheckOptions,
    adapt: Callable[[Check], Check],
    monitor: SearchMonitor,
) -> Outcome:
    """Search a check with the sizes and limits of the options. Raises SpecError.

    adapt  replaces the expectations that are about the original sizes
    """
    seconds = options.limits.seconds
    deadline = Deadline(seconds).interrupted_by(monitor.should_stop)
    with stopping_when(deadline.is_over, TRACE_GRACE_SECONDS):
        resized = adapt(check.file.instance(check.name, options.settings))
        should_hold = ExpectHolds() in wanted(resized.expectations)
        search_options = evolve(
            options.search,
            keep_going=False,
            stop_at_failure=False,
            unexpected_only=True,
            until=(ANY_VIOLATION,) if should_hold else (),
            hunt=None,
        )
        label = f"{check.name} {' '.join(options.words)}"
        with monitor.searching(label, seconds, Deadline()) as control:
            return for_readers(search(resized, search_options, control), deadline)


def _expecting_to_hold(check: Check) -> Check:
    scenarios = (
        expectation for expectation in check.expectations if isinstance(expectation, ExpectScenario)
    )
    return evolve(check, expectations=(ExpectHolds(), *scenarios))
