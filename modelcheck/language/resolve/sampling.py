"""Validates and reads the expectations about random runs: `expect no failure in 50000 runs`."""

from __future__ import annotations

from collections.abc import Mapping

from modelcheck.core.model import model as core
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.module_uses import Named
from modelcheck.support.diagnostics import Collector, Label
from modelcheck.support.source import Span


def _written(expectation: tree.Expectation) -> tree.Sampling | None:
    return None if isinstance(expectation, tree.ExpectCount) else expectation.sampling


def runs_of(expectation: tree.Expectation) -> core.Sampling | None:
    """Return the runs that an expectation asks for; None if it is about a search."""
    written = _written(expectation)
    return None if written is None else core.Sampling(written.runs, written.steps)


def validate_sampling(
    check: tree.Check, properties: Mapping[str, tuple[Named, Span]], collector: Collector
) -> None:
    """Report an expectation about random runs that these could never meet."""
    expected = next(filter(_written, check.expectations), None)
    if expected is None or (written := _written(expected)) is None:
        return
    if others := [other for other in check.expectations if other is not expected]:
        collector.error(
            "invalid-sampling",
            "a check with random runs can have only one expectation",
            others[0].span,
            labels=(Label(written.span, "the runs"),),
            help=(f"move this one into another check: `check NAME like {check.name.name}`",),
        )
    counts = ("runs", written.runs, core.MOST_RUNS), ("steps", written.steps, core.MOST_STEPS)
    for noun, count, most in counts:
        if count is not None and not 1 <= count <= most:
            collector.error(
                "invalid-sampling",
                f"the number of {noun} must be from 1 to {most:,}",
                written.span,
                help=("write, for example, `in 50000 runs of 200 steps`",),
            )
    if isinstance(expected, tree.ExpectProperty) and expected.name in properties:
        declared, span = properties[expected.name]
        if isinstance(declared, tree.Reachable | tree.AlwaysPossible | tree.Refines):
            collector.error(
                "invalid-sampling",
                f"random runs cannot show that `{expected.name}` fails",
                written.span,
                labels=(Label(span, "declared here"),),
                help=(f"write `{expected.name} fails`, at a size that can be searched",),
            )
