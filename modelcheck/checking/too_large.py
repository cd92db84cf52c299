"""Whether a check was too large for its limits, and what the searches after it may spend."""

from __future__ import annotations

from math import inf

from attrs import evolve

from modelcheck.checking.allowance import stored_states
from modelcheck.core.model.model import has_only_scenarios
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.memory import available_memory
from modelcheck.support.limits import Limits, Stop, StopReason

LEAST_SECONDS_TO_TRY = 0.1
"""With less time than this, no further instance is searched."""

LEAST_SECONDS_OF_ADVICE = 3.0
_SHARE_OF_ADVICE = 0.2

_MIN_SECONDS = 10
_SHARE_OF_TIME = 0.25
_MAX_SECONDS = 60
"""The time for all attempts together: a share of the first search's time, within these bounds."""
_MAX_STORED = 2_000_000
"""The limit on stored states for each attempt, when the result must not depend on timing."""
_BYTES_TO_COMPILE = 64 << 20


def is_too_large(outcome: Outcome) -> bool:
    """Return true if a check is undecided only because of a state, time or memory limit."""
    return outcome.verdict == "undecided" and is_left_open_by_limit(outcome)


def is_left_open_by_limit(outcome: Outcome) -> bool:
    """Return true in the same case, and if that check has found a violation which it expects."""
    if outcome.as_expected is not None:
        return False
    # A smaller instance is searched without the scenarios, so it cannot stand in for them.
    searched = tuple(result for result in outcome.results if result.kind != "scenario")
    if has_only_scenarios(outcome.check.expectations):
        return False
    reasons = evolve(outcome, results=searched).stop_reasons
    if reasons & {StopReason.INTERRUPTED, StopReason.DEPTH}:
        return False
    return bool(reasons & {StopReason.STATES, StopReason.SECONDS, StopReason.MEMORY})


def allowance_after(first: Outcome, limits: Limits) -> Limits:
    """Return the limits of each try after an unfinished search, with the seconds for all together.

    Where only `states` limits the work, no clock does: the output is then the same every time.
    """
    stats = first.stats
    by_states = Stop(StopReason.STATES, limits.states) in first.limits
    if limits.seconds is None and limits.states and by_states:
        most = stats.distinct * _MAX_STORED // max(1, stored_states(first))
        return evolve(limits, states=min(limits.states, most))
    seconds = min(max(_MIN_SECONDS, _SHARE_OF_TIME * stats.seconds), _MAX_SECONDS)
    return evolve(limits, seconds=min(seconds, inf if limits.seconds is None else limits.seconds))


def seconds_of_advice(outcome: Outcome) -> float | None:
    """Return the time for all searches that only give advice; None if no limit has stopped one."""
    if not outcome.limits:
        return None
    effort = outcome.stats.effort
    took = outcome.stats.seconds if effort is None else effort.seconds
    return max(LEAST_SECONDS_OF_ADVICE, _SHARE_OF_ADVICE * took)


def has_memory_to_compile() -> bool:
    """Return true if enough memory is free to compile another model."""
    return available_memory() >= _BYTES_TO_COMPILE
