"""The results of checking liveness obligations with the reference engine."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Liveness, Obligation, Refinement
from modelcheck.model.values import Binding
from modelcheck.results.outcome import Coverage, PropertyKind, PropertyResult, Verdict
from modelcheck.results.reasons import AbstractLiveness
from modelcheck.results.trace import Trace


@frozen(eq=False)
class Broken:
    """A violated liveness obligation, with its counterexample trace."""

    verdict: Literal[Verdict.BLOCKS, Verdict.LIVELOCKS]
    steps: int
    trace: Trace
    obligation: Obligation
    binding: Binding

    def length(self) -> tuple[int, int]:
        """Return the key for choosing the shortest lasso: (steps before the loop, all steps)."""
        assert self.trace.loop is not None
        return self.trace.loop, self.steps

    def result(self, name: str, kind: PropertyKind) -> PropertyResult:
        """Build the result of the property that has this obligation."""
        found = PropertyResult(name, kind, self.verdict, self.steps, self.trace)
        return evolve(found, part=self.obligation, binding=self.binding)


def liveness_result(
    each: Liveness, broken: Broken | None, coverage: tuple[Coverage, ...]
) -> PropertyResult:
    """Build the result of a liveness property after all its obligations have been checked.

    broken    the violated obligation to report; None if the property holds
    coverage  the coverage of each line, used if the property holds
    """
    if broken is None:
        return PropertyResult(each.name, "liveness", Verdict.HOLDS, coverage=coverage)
    result = broken.result(each.name, "liveness")
    return result if len(each.obligations) > 1 else evolve(result, part=None)


def refined_liveness_result(
    each: Refinement, broken: Sequence[tuple[str, Broken]]
) -> PropertyResult:
    """Build the result of a refinement whose safety part holds, from its liveness violations.

    broken  the name and the violation of each violated liveness property of the abstract model
    """
    if not broken:
        return PropertyResult(each.name, "refines", Verdict.HOLDS)
    blocking = [each for each in broken if each[1].verdict is Verdict.BLOCKS]
    name, worst = min(blocking or broken, key=lambda named: named[1].length())
    reason = AbstractLiveness(name, worst.verdict is Verdict.BLOCKS)
    return evolve(worst.result(each.name, "refines"), reason=reason)
