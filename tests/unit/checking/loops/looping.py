"""Helpers that search for the loop of a check."""

from modelcheck.checking.hangs.loops.find import BeyondLimits, may_loop
from modelcheck.checking.hangs.loops.found import FoundLoop
from modelcheck.checking.hangs.loops.search import Examination
from modelcheck.checking.search import search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline


def searched(check, engine="reference"):
    """Return the outcome of a complete search, and the result of its one liveness property."""
    outcome = search(check, SearchOptions(engine=engine, keep_going=True, loops_of=()))
    (result,) = (result for result in outcome.results if result.kind == "liveness")
    return outcome, result


def loop_of(check, engine="reference"):
    """Return the loop that a limit hides from the one liveness property of a check, or None."""
    return hidden_loop(*searched(check, engine))


def hidden_loop(outcome, result, folder=None):
    """Return the loop that a limit hides from a result of a search, or None."""
    if not may_loop(outcome, result):
        return None
    beyond = BeyondLimits(outcome, result, folder, Deadline())
    found = None if (unproved := beyond.prove()).is_proved else beyond.find_loop(unproved)
    return found if isinstance(found, FoundLoop) else None


def proof_of(check, name="L"):
    """Try to prove a liveness property without the limits, whatever a search would find."""
    return Examination(check, name, holds=True, deadline=Deadline()).prove()


def growth_of(found):
    """Return how much each place grows in a round of a proved loop."""
    assert found.loop.is_proved
    return {growth.place: growth.by for growth in found.loop.growth}
