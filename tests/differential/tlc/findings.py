"""What both tools can say about a check, in a form that can be compared and stored."""

from __future__ import annotations

from attrs import evolve, frozen

from modelcheck.core.model.model import Check
from modelcheck.core.model.pipeline import Pipeline
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.support.limits import Limits
from tests.searching import plain_search


@frozen
class TlcFindings:
    """The results of a breadth-first search by TLC.

    within    the number of steps after which runs were cut off; None if all states were searched
    shortest  for deadlock and each safety or `reachable` property, the steps of the shortest
              violation or witness; None if there is none
    liveness  for each liveness property, whether it holds
    """

    within: int | None
    distinct: int
    generated: int
    depth: int
    shortest: dict[str, int | None]
    liveness: dict[str, bool]


def search_as_tlc(check: Check, limits: Limits, engine: str, *, keep_going: bool) -> Outcome:
    """Search what the export describes: a pipeline as a whole, and nothing beyond a `limit`."""
    whole = check.with_model(lambda model: evolve(model, pipeline=Pipeline()))
    return plain_search(
        whole, limits, engine, threads=1, keep_going=keep_going, traced=(), loops_of=()
    )


def search_within(check: Check, steps: int | None, engine: str = "native") -> Outcome:
    """Search all runs of at most `steps` steps, or all runs for None, whatever is violated."""
    limits = Limits(depth=None if steps is None else steps + 1)
    return search_as_tlc(check, limits, engine, keep_going=True)


def differences(ours: Outcome, theirs: TlcFindings) -> list[str]:
    """Describe each figure or verdict on which the tools disagree."""
    pairs: list[tuple[str, object, object]] = [
        ("distinct states", ours.stats.distinct, theirs.distinct),
        ("generated states", ours.stats.generated, theirs.generated),
        ("depth", ours.stats.depth, theirs.depth),
    ]
    results = {each.name: each for each in ours.results}
    if missing := sorted({*theirs.shortest, *theirs.liveness} - results.keys()):
        return [f"{name}: only TLC has a result" for name in missing]
    for name, steps in theirs.shortest.items():
        result = results[name]
        if result.misses_a_goal and result.kind == "refines":
            # The liveness of the abstract model is checked only if every step refines it.
            result = evolve(result, verdict=Verdict.HOLDS, steps=None)
        pairs.append((f"steps of {name}", result.steps, steps))
        if steps is not None or theirs.within is None:
            holds = (steps is not None) == (result.kind == "reachable")
            pairs.append((f"{name} holds", _holds(result), holds))
    for name, holds in theirs.liveness.items():
        pairs.append((f"{name} holds", _holds(results[name]), holds))
    return [f"{what}: {our} here, {their} in TLC" for what, our, their in pairs if our != their]


def _holds(result: PropertyResult) -> bool | None:
    return None if result.verdict is Verdict.UNDECIDED else result.verdict is Verdict.HOLDS
