"""A trace is accepted exactly if it is a run."""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.core.model.model import ExpectProperty
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.replay import replay

from .build import run
from .fenced_leader import fenced_leader

MODEL = fenced_leader(fence_on_takeover=False)


@pytest.fixture(scope="module")
def trace() -> Trace:
    found = run(MODEL, ExpectProperty("NoLostUpdate", "fails"))["NoLostUpdate"].trace
    assert found is not None
    return found


def test_what_the_search_found_replays(trace):
    assert replay(MODEL, trace) is None


def test_a_step_that_is_not_enabled_is_named(trace):
    steps = (trace.steps[1], *trace.steps[1:])
    assert replay(MODEL, evolve(trace, steps=steps)) == "step 1, `take_over`, is not enabled"


def test_a_step_that_leads_elsewhere_is_named(trace):
    states = (trace.states[0], trace.states[0], *trace.states[2:])
    assert (
        replay(MODEL, evolve(trace, states=states))
        == "step 1, `acquire`, leads to a different state"
    )


def test_a_trace_begins_in_an_initial_state(trace):
    states = (trace.states[1], *trace.states[1:])
    assert replay(MODEL, evolve(trace, states=states)) == "it does not start in an initial state"


def test_a_loop_returns_to_where_it_began(trace):
    assert replay(MODEL, evolve(trace, loop=len(trace.states) - 1)) is None
    assert replay(MODEL, evolve(trace, loop=0)) is not None


def test_the_fixed_model_does_not_have_the_run_of_the_broken_one(trace):
    assert replay(fenced_leader(), trace) is not None
