"""Cuts a counterexample to induction down to the variables that matter.

The solver gives every variable some value, and most of them are noise. A variable matters if the
broken conjunct reads it, or if another value of it disables the step or changes what the step does
to the conjunct. This is finer than the static slice, which has all that a module's guards read.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice
from random import Random

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Model
from modelcheck.core.model.values import State, Value, cardinality, is_finite, values_of
from modelcheck.core.model.variables import Variable
from modelcheck.core.results.proof import Counterexample
from modelcheck.core.results.trace import Step
from modelcheck.engines.reference.replay import selector
from modelcheck.engines.reference.semantics import Semantics

_MOST_LISTED = 1024
_MOST_TRIED = 8
"""The size of a type from whose values some are drawn, and how many are."""


def variables_that_matter(counterexample: Counterexample) -> tuple[Variable, ...]:
    """Return the variables that explain a counterexample to induction; () if it needs all."""
    if len(counterexample.trace.steps) != 1:
        return ()
    conjunct = None if counterexample.failure else counterexample.part
    return variables_of_step(
        counterexample.model,
        counterexample.trace.states[0],
        counterexample.trace.steps[0],
        conjunct,
    )


def variables_of_step(
    model: Model, before: State, step: Step, conjunct: object, reachable: Iterable[State] = ()
) -> tuple[Variable, ...]:
    """Return the variables that a conjunct reads, and those that decide what the step does to them.

    reachable  some states, whose values are tried besides initial and random ones

    Cost: the interpreter takes the step about ten times for each variable that its action reads.
    """
    semantics = Semantics(model)
    read = sorted(positions_read(conjunct))
    select = selector(step.action, step.arguments)

    def effect(state: State) -> object:
        for instance in semantics.steps_of(step.action.name, state, select):
            if instance.arguments == step.arguments:
                return (
                    instance.failure
                    if instance.after is None
                    else [instance.after[at] for at in read]
                )
        return None

    def matters(variable: Variable) -> bool:
        at = variable.position
        values = dict.fromkeys((*(example[at] for example in examples), *_some_values(variable)))
        others = [
            (*before[:at], value, *before[at + 1 :]) for value in values if value != before[at]
        ]
        return not others or any(effect(state) != original for state in others)

    original = effect(before)
    taken = semantics.steps_of(step.action.name, before, select)
    examples = [*reachable, *(instance.after for instance in taken if instance.after is not None)]
    with suppress(Failed):
        examples += islice(semantics.combinations(), 1)
    in_action = positions_read(step.action)
    return tuple(
        variable
        for variable in model.variables
        if variable.position in read or (variable.position in in_action and matters(variable))
    )


def _some_values(variable: Variable) -> Iterator[Value]:
    type_ = variable.whole_type
    if is_finite(type_) and cardinality(type_) <= _MOST_LISTED:
        values = values_of(type_)
        yield from (*values[:1], *values[-1:])
        yield from Random(0).sample(values, min(len(values), _MOST_TRIED))
