"""Evaluates the steps of a trace again, for all that its table and its pictures show."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import Model
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.runs.channels import Message
from modelcheck.core.results.runs.explained import (
    MOST_STEPS,
    ExplainedTrace,
    Interactions,
    ValueByState,
    kept_numbers,
)
from modelcheck.core.results.runs.run import Run
from modelcheck.core.results.trace import Trace
from modelcheck.explaining.diagnose.calls import CallFinder
from modelcheck.explaining.diagnose.proof_variables import with_proof_variables
from modelcheck.explaining.runs.actors import analysed_run
from modelcheck.explaining.runs.messages import messages_of
from modelcheck.explaining.runs.no_op_steps import no_op_steps
from modelcheck.explaining.runs.readings import Readings
from modelcheck.explaining.runs.requests import requests_and_replies
from modelcheck.support.stopping import OutOfTime


def explain_trace(model: Model, trace: Trace) -> ExplainedTrace:
    """Explain the steps of a run of `model`. Cost: at worst the square of `MOST_STEPS`."""
    shown_model, shown_trace = with_proof_variables(model, trace)
    # The interpreter may need hours for what machine code did in a second.
    with suppress(OutOfTime):
        explained = _evaluated(shown_model, shown_trace)
        if shown_trace is trace:
            return explained
        return evolve(explained, without_proof_variables=_evaluated(model, trace))
    return ExplainedTrace(shown_model, shown_trace)


def _evaluated(model: Model, trace: Trace) -> ExplainedTrace:
    numbers = kept_numbers(trace, MOST_STEPS)
    is_too_long = len(trace.steps) > MOST_STEPS
    # The last step of a runtime error leads to no state.
    states = {number: trace.states[number] for number in numbers if number < len(trace.states)}
    finder = CallFinder(model)
    calls = {n: finder.calls(trace.states[n - 1], trace.steps[n - 1]) for n in numbers if n}
    known = set(model.visible_variables)
    return ExplainedTrace(
        model,
        trace,
        is_evaluated=True,
        calls=calls,
        shown=tuple(
            _values(term, states) if variables_read(term) <= known else {}
            for _, term in model.shown
        ),
        views={
            view.name: {name: _values(term, states) for name, term in view.shown}
            for view in model.views
            if view.name in model.collapsed
        },
        interactions=None
        if is_too_long
        else _interactions(analysed_run(model, trace, calls), trace),
    )


def _values(term: Term, states: Mapping[int, State]) -> ValueByState:
    evaluator = Evaluators().of(term)
    values: dict[int, Value] = {}
    for number, state in states.items():
        with suppress(Failed):
            values[number] = evaluator(Frame(state, {}))
    return values


def _interactions(run: Run, trace: Trace) -> Interactions:
    requests = list(requests_and_replies(run))

    def arrows(*, field_names: bool) -> tuple[Message, ...]:
        every = [*messages_of(run, field_names), *requests]
        return tuple(sorted(every, key=lambda arrow: arrow.sent))

    messages = arrows(field_names=False)
    readings = Readings(run, trace, messages)
    reasons = no_op_steps(run, trace, messages, private=run.model.shows_private)
    hides_some = bool(run.private) and not run.model.shows_private
    return Interactions(
        run,
        messages,
        arrows(field_names=True),
        {number: tuple(readings.of(number)) for number in run.acts},
        reasons,
        no_op_steps(run, trace, messages, private=True) if hides_some else reasons,
    )
