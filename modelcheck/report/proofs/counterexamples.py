"""Formats the counterexamples of a proof: runs that violate a line, and steps that break one.

The state in which a counterexample to induction starts is labelled `assumed`, and shows only the
variables that matter for the step.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence

from modelcheck.core.model.proof import NO_RUNTIME_ERRORS
from modelcheck.core.results.proof import Counterexample, ProofResult, Reach
from modelcheck.core.results.proof_runs import as_property_result, run_of
from modelcheck.core.results.runs.cells import step_name
from modelcheck.report.proofs import rank
from modelcheck.report.trace.table import table
from modelcheck.report.trace.violation import excerpt_of, violation
from modelcheck.support.text import visible, wrap

_REACH = {
    Reach.REACHABLE: "the assumed state is reachable, so no lemma can rule it out",
    Reach.NOT_IN_SCOPE: "the assumed state is unreachable in this instance",
    Reach.UNKNOWN: "it is not known whether the assumed state is reachable",
}


def of_proof(proof_result: ProofResult) -> list[Counterexample]:
    """List the counterexamples of all lines, each once: runs first, then steps by broken line."""
    every: dict[tuple[str, int, str | None], Counterexample] = {}
    for result in proof_result.steps:
        names = [*result.proof_step.names, *(lemma.name for lemma in result.proof_step.lemmas)]
        order = {name: position for position, name in enumerate(names)}
        in_order = sorted(result.counterexamples, key=lambda c: (order.get(c.name, 0), c.conjunct))
        for counterexample in in_order:
            every.setdefault(query_of(counterexample), counterexample)
    return sorted(every.values(), key=lambda counterexample: not counterexample.initial)


def query_of(counterexample: Counterexample) -> tuple[str, int, str | None]:
    """Return what a counterexample is about: a goal or lemma, its line, and `action_of` it."""
    return counterexample.name, counterexample.conjunct, action_of(counterexample)


def action_of(counterexample: Counterexample) -> str | None:
    """Return the action of a counterexample to induction; None for a run, or without a step."""
    if counterexample.initial:
        return None
    if counterexample.action is not None:  # an error in a guard leaves no step in the trace
        return counterexample.action.partition("(")[0]
    return counterexample.trace.steps[-1].action.name if counterexample.trace.steps else None


def instance(sizes: Iterable[tuple[str, str]]) -> str:
    """Format the sizes and parameter values of an instance: `Node = 2, MAX = 3`."""
    return ", ".join(f"{name} = {value}" for name, value in sizes)


def paragraphs(
    every: Sequence[Counterexample], goals: Container[str], command: str, width: int
) -> list[str]:
    """Format counterexamples. The source of a line that several actions break is quoted once.

    goals    the names of the proof's goals, as opposed to its lemmas
    command  the command line that repeats the proof; "" to leave it out

    A run, or the `failed_condition` of a ranking function, is shown as a trace with the source
    below it. A counterexample to induction has the source first.
    """
    parts: list[str] = []
    quoted = set()
    for counterexample in every:
        if counterexample.initial or counterexample.failed_condition is not None:
            parts += [
                trace_table(counterexample, width),
                _below_trace(counterexample, goals, command, width),
            ]
        else:
            is_repeated = (
                counterexample.failure is None
                and (counterexample.name, counterexample.conjunct) in quoted
            )
            parts += _step(counterexample, is_repeated, width)
            quoted.add((counterexample.name, counterexample.conjunct))
    return parts


def trace_table(counterexample: Counterexample, width: int) -> str:
    """Format the run of a counterexample, or else its steps from the assumed state."""
    assert counterexample.explanation is not None and counterexample.explanation.trace is not None
    return table(
        counterexample.explanation.trace,
        width=width,
        start="assumed" if run_of(counterexample) is None else "init",
        only=[variable.full_name for variable in counterexample.variables],
    )


def _below_trace(
    counterexample: Counterexample, goals: Container[str], command: str, width: int
) -> str:
    """Format the source excerpt for a run, or for a failed condition of a ranking function."""
    notes = (
        [f"the instance is {instance(counterexample.instance)}"] if counterexample.instance else []
    )
    if counterexample.failed_condition is not None:
        notes = notes if run_of(counterexample) else [*assumed_notes(counterexample), *notes]
        return rank.explained(
            counterexample, counterexample.failed_condition, notes, command, width
        )
    notes += false_lemma_notes(counterexample, goals)
    return violation(as_property_result(counterexample), command, width, notes)


def assumed_notes(counterexample: Counterexample) -> list[str]:
    """Say what is known about the state in which a counterexample to induction starts."""
    is_rank = counterexample.failed_condition is not None
    satisfied = (
        "the lemmas of this line" if is_rank else "the goals and lemmas up to its proof line"
    )
    return [f"the assumed state satisfies {satisfied}", _REACH[counterexample.reach]]


def false_lemma_notes(run: Counterexample, goals: Container[str]) -> list[str]:
    """Return a note if what a run violates is only a lemma."""
    is_goal = run.name in goals or run.name == NO_RUNTIME_ERRORS.name
    if is_goal or as_property_result(run).kind == "liveness":
        return []
    return [f"the lemma `{run.name}` is false in a reachable state, so the proof cannot use it"]


def step_headline(counterexample: Counterexample) -> str:
    """Say what the step of a counterexample to induction breaks."""
    if counterexample.failure is not None:
        return f"{counterexample.failure.reason}, in {counterexample.action}"
    is_step = as_property_result(counterexample).kind == "step"
    kept = "is violated by" if is_step else "is not preserved by"
    return f"{counterexample.name} {kept} {step_name(counterexample.trace.steps[-1])}"


def _step(counterexample: Counterexample, is_repeated: bool, width: int) -> Iterator[str]:
    """Yield the paragraphs of a counterexample to induction: what breaks, and then the step."""
    result = as_property_result(counterexample)
    headline = f"unproved[{result.kind}]: {step_headline(counterexample)}"
    sizes = (
        [f"the instance is {instance(counterexample.instance)}"] if counterexample.instance else []
    )
    if is_repeated:
        notes = "; ".join(["the same line", *excerpt_of(result).notes, *sizes])
        lines = [*wrap(headline, width, "    "), *wrap(f"  = note: {notes}", width, "    ")]
        yield "\n".join(map(visible, lines))
    else:
        yield violation(result, "", width, sizes, headline)
    yield trace_table(counterexample, width)
