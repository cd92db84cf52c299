"""Names the events of the covering search, so that they outlast one compilation of the model.

A *fact* is something that one run can show: the name of a property, of `deadlock` or of a kind of
runtime error, or that a part of the model was `Used`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from operator import eq
from typing import Literal, NamedTuple

from modelcheck.core.analysis.antecedent import lines_of
from modelcheck.core.model.model import ERROR_KINDS, Model, Property
from modelcheck.core.results.outcome import Coverage
from modelcheck.core.results.progress import Exercised
from modelcheck.engines.native.lower.events import Events


class Used(NamedTuple):
    """An action was enabled, a `limit` reached, or a line of a property met a test of vacuity."""

    what: Literal["enabled", "reached", "chosen", "triggered", "needed"]
    name: str
    line: int = 0


type Fact = str | Used


def facts_in(exercised: Exercised) -> set[Used]:
    """Return what a search has used."""
    model = exercised.model
    counted = zip(counters_of(model), exercised.counts, strict=False)
    facts = {fact for fact, count in counted if fact and count}
    for prop, lines in zip(model.properties, exercised.coverage, strict=False):
        facts.update(_facts_of_lines(prop, lines))
    return facts


def counters_of(model: Model) -> list[Used | None]:
    """Return what each counter of the machine code counts; None for the states at any limit."""
    enabled = (Used("enabled", action.name) for action in model.actions)
    return [*enabled, None, *(Used("reached", text) for text in model.limits)]


def coverage_from(facts: Collection[Fact], prop: Property) -> tuple[Coverage, ...]:
    """Return the coverage of each line of a property, if exactly these facts are real."""
    return tuple(
        Coverage(
            Used("chosen", prop.name, line) in facts,
            Used("triggered", prop.name, line) in facts,
            Used("needed", prop.name, line) in facts,
        )
        for line in range(len(lines_of(prop)))
    )


def facts_of_no_event(model: Model, events: Events) -> set[Used]:
    """Return the tests of vacuity that any state passes, since they do not apply to a line."""
    coverage = (events.coverage_of(n, lambda _: False) for n in range(len(model.properties)))
    return facts_in(Exercised(model, tuple(coverage), ()))


def facts_by_event(model: Model, events: Events, first_counter: int) -> dict[int, set[Fact]]:
    """Return what each event of a compiled variant stands for, failures first."""
    facts: dict[int, set[Fact]] = {}
    for first in (events.checking, events.expanding, events.stepping):
        facts |= {event: {kind} for event, kind in enumerate(ERROR_KINDS, first)}
    facts |= {number: {prop.name} for number, prop in enumerate(model.properties)}
    facts[events.deadlock] = {"deadlock"}
    for number, prop in enumerate(model.properties):
        for event in range(events.of_line(number, 0), events.of_line(number + 1, 0)):
            facts[event] = {*_facts_of_lines(prop, events.coverage_of(number, partial(eq, event)))}
    counters = enumerate(counters_of(model), first_counter)
    return facts | {event: {fact} for event, fact in counters if fact}


def _facts_of_lines(prop: Property, lines: Sequence[Coverage]) -> Iterator[Used]:
    for number, line in enumerate(lines):
        if line.chosen:
            yield Used("chosen", prop.name, number)
        if line.triggered:
            yield Used("triggered", prop.name, number)
        if line.needed:
            yield Used("needed", prop.name, number)
