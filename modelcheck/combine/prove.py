"""Joins the solver and the search: what a counterexample to induction means.

The solver says that goals and lemmas allow a state from which a step breaks one
of them. Whether the protocol ever gets there is for the search to say, in the
same finite instance. It also says whether the goals are false, there or in larger
instances, which no choice of lemmas would mend.

Everything that the solver shows is replayed by the referee: the two must agree on
the step and on what it breaks, or there is a bug of ours.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from ctypes import ArgumentError
from itertools import pairwise
from typing import Any

from attrs import evolve

from modelcheck.combine.proof_search import nearest, reached, with_searches
from modelcheck.combine.rank import by_rank
from modelcheck.interpreter.frame import Failed, Frame
from modelcheck.lemmas import judge_pdr, suggest_lemma
from modelcheck.model.model import (
    Invariant,
    Property,
    StepProperty,
)
from modelcheck.model.proof import (
    Concluded,
    Counterexample,
    Instances,
    Interrupted,
    Proof,
    Proved,
    Reach,
    Standing,
)
from modelcheck.model.terms import Term
from modelcheck.model.trace import Step, Trace
from modelcheck.model.values import State
from modelcheck.referee.safety import step_frame
from modelcheck.referee.semantics import Instance, Semantics
from modelcheck.solver import engine
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import SMALL, Example, scopes
from modelcheck.solver.formulas.deadline import OutOfTime, building_until
from modelcheck.solver.queries import TIME_UP, Settings


class Disagreement(Exception):
    """The solver shows what the referee does not confirm: a bug of ours."""


def prove(
    proof: Proof,
    instances: Instances,
    settings: Settings,
    told: Callable[[str], None] | None = None,
    early: Callable[[Proved], None] | None = None,
) -> Proved:
    """What comes of a proof, or has come of it by the deadline of the settings.

    told   called with what is being done, in a few words
    early  called with the counterexamples to induction, if there are any, before larger instances
           are searched and lemmas are looked for

    Raises Interrupted at Ctrl-C, Disagreement if solver and referee do not agree, and OSError
    where a certificate is wanted and cannot be written.
    """
    told = told or (lambda _: None)
    started = time.monotonic()
    certificate = None
    if settings.certificate is not None:
        certificate = Certificate(settings.certificate / proof.name, proof.name)
    concluded = [Concluded(each, Standing.UNKNOWN, ()) for each in proof.arguments]
    alive = None
    stack = ExitStack()

    def so_far(stopped: str | None = None) -> Proved:
        proved = Proved(proof, tuple(concluded), alive, time.monotonic() - started)
        return proved if proved.standing is Standing.PROVED else evolve(proved, stopped=stopped)

    try:
        stack.enter_context(building_until(settings.deadline))
        alive = engine.alive(proof, instances, settings, certificate)
        known: tuple[Invariant, ...] = ()
        later = []
        for number, argument in enumerate(proof.arguments):
            if settings.late:
                break
            judge = judge_pdr if argument.method == "pdr" else engine.judge
            judged = judge(proof, argument, known, instances, settings, certificate, told)
            for each in _conclusions(proof, judged, instances, settings, told):
                if argument.rankings and each.standing is Standing.PROVED:  # only its lemmas are
                    each = by_rank(proof, each, known, instances, settings, certificate, told)
                concluded[number] = each
            if concluded[number].standing is Standing.PROVED:
                known = _with(known, (*argument.goals, *argument.lemmas))
            elif concluded[number].standing is Standing.NOT_INDUCTIVE and judged.example:
                later.append((number, judged.example, known))
        if later and settings.suggest and not settings.late:
            if early is not None:
                early(so_far())
            for number, example, known in later:
                # A later line may lack only what the first was to prove: it gets no suggestion.
                first, how = concluded[number], evolve(settings, suggest=number == later[0][0])
                for each in _advice(proof, first, example, known, instances, how, told):
                    concluded[number] = each
    except OutOfTime:
        return so_far(TIME_UP)
    except (KeyboardInterrupt, ArgumentError) as error:
        if "KeyboardInterrupt" not in repr(error):  # ctypes wraps one that meets a call of Z3
            raise
        raise Interrupted(so_far("it was interrupted")) from None
    finally:
        stack.close()
        if certificate is not None:
            certificate.close()
    return so_far(TIME_UP if settings.late else None)


def _with(known: tuple[Invariant, ...], proved: Iterable[Property]) -> tuple[Invariant, ...]:
    new = (each for each in proved if isinstance(each, Invariant) and each not in known)
    return (*known, *new)


def _conclusions(
    proof: Proof,
    judged: engine.Judged,
    instances: Instances,
    settings: Settings,
    told: Callable[[str], None],
) -> Iterator[Concluded]:
    """What the solver's answers mean. Each is true, and says more than the one before."""
    example = judged.example
    result = Concluded(judged.argument, Standing.UNKNOWN, judged.queries, None, judged.found)
    if judged.proved:
        yield evolve(result, standing=Standing.PROVED)
    elif example is None:
        yield (result := evolve(result, reason=judged.unknown))
        among = scopes(proof, instances, also=judged.broken_in)
        yield from _in_larger(proof, result, among, settings, told)
    else:
        met = _counterexample(proof, example)
        yield (result := _with_counterexample(result, met))
        own = (dict(example.sizes), example.proof)
        small = [each for each in scopes(proof, instances, SMALL) if each[0] != own[0]]
        small = sorted([*small, own], key=lambda each: sum(each[0].values()))
        for result in with_searches(proof, result, small, settings, told):  # noqa: B020
            yield result
        if result.standing is Standing.NOT_INDUCTIVE:
            yield _with_counterexample(result, _classified(met, settings))


def _with_counterexample(each: Concluded, met: Counterexample) -> Concluded:
    standing = Standing.VIOLATED if met.reach is Reach.REACHABLE else Standing.NOT_INDUCTIVE
    return evolve(each, standing=standing, counterexample=met)


def _in_larger(
    proof: Proof,
    each: Concluded,
    among: Iterable[tuple[dict[str, int], Proof]],
    settings: Settings,
    told: Callable[[str], None],
) -> Iterator[Concluded]:
    for each in with_searches(proof, each, among, settings, told):  # noqa: B020
        yield each
    yield evolve(each, searched_larger=not settings.late)


def _advice(
    proof: Proof,
    each: Concluded,
    example: Example,
    known: tuple[Invariant, ...],
    instances: Instances,
    settings: Settings,
    told: Callable[[str], None],
) -> Iterator[Concluded]:
    """More and more about a counterexample to induction. No lemma mends a broken protocol."""
    larger = {name: size + 1 for name, size in example.sizes}
    among = scopes(proof, instances, also=[larger])
    for each in _in_larger(proof, each, among, settings, told):  # noqa: B020
        yield each
    if each.standing is Standing.VIOLATED or settings.late or not settings.suggest:
        return
    met = each.counterexample
    assert met is not None
    suggestion = suggest_lemma(proof, each.argument, known, example, instances, settings, told)
    if suggestion is not None:
        yield evolve(each, counterexample=evolve(met, suggestion=suggestion))
    elif met.reach is Reach.NOT_IN_SCOPE and not settings.late:
        state = nearest(example.proof, example.states[0], settings)
        yield evolve(each, counterexample=evolve(met, nearest=state))


# --- a counterexample to induction -----------------------------------------------------


def _counterexample(proof: Proof, example: Example) -> Counterexample:
    """As the referee confirms it."""
    model, initial = example.proof.model, example.initial
    trace = _replayed(Semantics(model), example)
    reach = Reach.REACHABLE if initial else Reach.UNKNOWN
    shown = proof.shown(dict(example.sizes))
    return Counterexample(shown, model, trace, example.name, example.line, initial, reach)


def _classified(met: Counterexample, settings: Settings) -> Counterexample:
    """With whether its first state is reached, and how."""
    reach, way = reached(met.model, met.trace.states[0], settings)
    if way is None:
        return evolve(met, reach=reach)
    witness = Trace((*way.states, *met.trace.states[1:]), (*way.steps, *met.trace.steps))
    return evolve(met, reach=reach, witness=witness)


def _replayed(semantics: Semantics, example: Example) -> Trace:
    """The example as a trace of the referee's, which must break the line as the solver says."""
    states, steps = list(example.states), []
    if example.initial and not _is_initial(semantics, states[0]):
        raise Disagreement("a state is initial for the solver only")
    for before, after in pairwise(states):
        steps.append(_step(_some_instance(semantics, before, after)))
    last: Instance | None = None
    if example.action is not None:
        last = _instance(semantics, example)
        assert last.after is not None
        states.append(last.after)
        steps.append(_step(last))
    each = semantics.model.property(example.name)
    if _holds(semantics, each, states, last, example.line):
        raise Disagreement(f"`{example.name}` is broken for the solver only")
    return Trace(tuple(states), tuple(steps))


def _is_initial(semantics: Semantics, state: State) -> bool:
    return any(s == state and failure is None for s, failure in semantics.initial_states())


def _step(instance: Instance) -> Step:
    return Step(instance.action, instance.arguments, instance.process, instance.result)


def _some_instance(semantics: Semantics, before: State, after: State) -> Instance:
    for each in semantics.successors(before):
        if each.after == after:
            return each
    raise Disagreement("a step is possible for the solver only")


def _instance(semantics: Semantics, example: Example) -> Instance:
    for each in semantics.successors(example.states[-1]):
        if each.action.name == example.action and each.arguments == example.arguments:
            if each.after == example.after:
                return each
            raise Disagreement(f"`{example.action}` leads elsewhere for the solver")
    raise Disagreement(f"`{example.action}` is possible for the solver only")


def _holds(
    semantics: Semantics,
    each: Property,
    states: Sequence[State],
    last: Instance | None,
    line: int,
) -> bool:
    """Whether the lines up to this one hold, in the last state or of the last step."""
    if isinstance(each, Invariant):
        return _true(semantics, each.parts[: line + 1], Frame(states[-1], {}))
    assert isinstance(each, StepProperty) and last is not None and last.after is not None
    edge: Any = last  # it has the arguments and the result that a frame asks for
    events = (None,) if each.events is None else each.events
    return all(
        _true(semantics, each.parts[: line + 1], step_frame(states[-2], edge, last.after, event))
        for event in events
        if event is None or event.action == last.action.name
    )


def _true(semantics: Semantics, parts: Sequence[Term], frame: Frame) -> bool:
    try:
        return all(semantics.meanings.of(part)(frame) for part in parts)
    except Failed:
        return False
