"""Keeps a run that goes beyond a `limit`. It is a run only with higher limits, or with none."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from attrs import evolve

from modelcheck.checking.hangs.loops.find import model_of_loop
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.model import Check, Invariant, StepProperty
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.runs.cells import step_name
from modelcheck.core.results.trace import Trace
from modelcheck.explaining.runs.as_scenario import as_scenario
from modelcheck.frontends.browse.page import Document, shortened
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.language.loading.file import File, LoadedCheck
from modelcheck.language.loading.settings import as_line
from modelcheck.support.diagnostics import SpecError

_RAISED_BY = 0, 1, 2, 4, 8, 16, 32
_MOST_STARTS = 100


def loop_key(result: PropertyResult) -> str | None:
    """Return the text from which `unlimited` rebuilds the model of a run; None if it has limits."""
    if (loop := result.endless_loop) is None:
        return None
    return result.name if loop.highest is None else f"{result.name} {loop.highest}"


def unlimited(check: Check, key: str, steps: int) -> Check:
    """Return a check with the model in which the run of a `loop_key` was found.

    steps  the length of the run by hand. Its maps need further keys as it goes round the loop
    """
    name, _, highest = key.partition(" ")
    model = model_of_loop(
        check, name, int(highest) + steps if re.fullmatch("[0-9]{1,4}", highest) else None
    )
    return without_safety(evolve(check, model=evolve(model, shown=check.model.shown)))


def without_safety(check: Check) -> Check:
    """Leave out the invariants and step properties of a model without limits.

    They still have the types of the limited model, and read ghosts that are no longer updated.
    """
    kept = (p for p in check.model.properties if not isinstance(p, Invariant | StepProperty))
    return evolve(check, model=evolve(check.model, properties=tuple(kept)))


def limited_scenario(file: File, check: Check, trace: Trace) -> Document | None:
    """Write a run of the model without limits as a scenario that the file can follow.

    It raises the parameters of the limits. If that is not enough, it ends where a limit stops it.
    """
    return _scenario(file, trace, _least_raised(file, check, trace))


def recovery_keys(file: File, check: Check, trace: Trace) -> Document:
    """Return the `scenario` of a recovery run, and the settings `raised` with which it can go on.

    The limits of that run itself are so high that a step by hand could take minutes.
    """
    best = _least_raised(file, check, trace)
    settings = best[0].settings if best and isinstance(best[0], LoadedCheck) else None
    return {"scenario": _scenario(file, trace, best), "raised": as_line(settings or Settings())}


def _least_raised(file: File, check: Check, trace: Trace) -> tuple[Check, Trace] | None:
    """Return the instance with the lowest limits that follows most of a trace, and those steps."""
    best: tuple[Check, Trace] | None = None
    for raised in _with_higher_limits(file, check):
        followed = _followed(raised, trace)
        if followed is not None and (best is None or len(followed.steps) > len(best[1].steps)):
            best = raised, followed
            if len(followed.steps) == len(trace.steps):
                break
    return best


def _scenario(file: File, trace: Trace, best: tuple[Check, Trace] | None) -> Document | None:
    if best is None or (scenario := as_scenario(file, *best)) is None:
        return None
    name, text = scenario
    for step in trace.steps[len(best[1].steps) :][:1]:
        text += f"    # The run goes on with {step_name(step)}, which a `limit` stops.\n"
    return {"name": name, "text": text}


def _with_higher_limits(file: File, check: Check) -> Iterator[Check]:
    own = (check.settings if isinstance(check, LoadedCheck) else None) or Settings()
    limits = file.instance(check.name, own).model.limits
    words = {word for text in limits for word in re.findall(r"[\w.]+", text)}
    numbers = {name: number for name, number in check.numbers.items() if name in words}
    for more in _RAISED_BY if numbers else (0,):
        higher = {name: number + more for name, number in numbers.items() if more}
        with suppress(SpecError):  # an axiom may forbid these values
            yield file.instance(check.name, own | higher)


def _followed(check: Check, trace: Trace) -> Trace | None:
    """Take as many steps of a trace as a check allows; None if it has no initial state."""
    model = check.model
    if model.inferred and check.resized is not None:
        model, _ = check.resized({bound: AMPLE[bound.kind] for bound in model.inferred})
    stepper = ManualStepper(model)
    names = [shortened(step_name(step)) for step in trace.steps]
    # The two models have other types, so the trace's own first state may be none of this one.
    starts = [state for state, _ in islice(stepper.semantics.initial_states(), _MOST_STARTS)]
    starts.sort(key=lambda state: state != trace.states[0])
    runs = (stepper.follow(state, names) for state in starts)
    return max(runs, key=lambda run: len(run.steps), default=None)
