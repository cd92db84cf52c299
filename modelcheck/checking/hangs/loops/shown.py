"""Converts a loop of the sparse design to a run of a dense one for reports, and back."""

from __future__ import annotations

from collections.abc import Iterator

from attrs import evolve

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.flow import key_slot
from modelcheck.checking.hangs.loops.found import FoundLoop
from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.graph.sampled import numbers_in
from modelcheck.checking.hangs.loops.guesses import growth
from modelcheck.checking.hangs.loops.proof.numbers import NotProved
from modelcheck.checking.hangs.loops.rounds import Repeated, loop_fairness
from modelcheck.checking.hangs.loops.tables import converted, converted_state, leaves
from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.values import Value
from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.trace import Growth, Trace
from modelcheck.engines.reference.semantics import Semantics

_MARGINS = (1, 4, 64)
"""How far the keys go beyond the numbers of the run. Steps that it does not take may need more."""


def shown_loop(design: Design, goal: LoopGoal, shown: Trace, repeated: Repeated) -> FoundLoop:
    """Describe a loop, of which `shown` has the stem and one round. Raises NotProved."""
    run = repeated.run
    assert run.loop is not None
    for highest in _key_bounds(design, goal, shown):
        model = design.shown(highest)
        semantics = Semantics(model)
        try:
            trace = _replayed(shown, design.model, semantics, is_sparse=False)
            fairness = loop_fairness(semantics, trace)
        except NotProved:
            continue
        limited = {action.name for action in design.searched.actions if limits_of(action)}
        on_loop = dict.fromkeys(step.action.name for step in shown.steps[shown.loop :])
        loop = EndlessLoop(
            model,
            growth(design.model, run.states[run.loop], run.states[-1]) or (),
            tuple(action for action in on_loop if action in limited),
            # The others have an affine argument, and so are enabled in only a few rounds.
            tuple(entry for entry in fairness if entry.taken or entry.disabled is not None),
            is_proved=repeated.claim is not None,
            highest=highest,
        )
        liveness = liveness_of(model.property(design.liveness.name))
        assert liveness is not None
        at = [id(line) for line in design.liveness.obligations].index(id(goal.line))
        line = liveness.obligations[at]
        part = line if len(liveness.obligations) > 1 else None
        return FoundLoop(loop, trace, part, goal._replace(line=line).binding, bool(line.assumed))
    raise NotProved("the run cannot be shown")


def shown_doubt(design: Design, goal: LoopGoal, run: Trace) -> FoundLoop:
    """Describe a round that only leads to a similar state. Raises NotProved."""
    found = shown_loop(design, goal, run, Repeated(run, None))
    first, last = run.states[run.loop or 0], run.states[-1]
    changed = (v for v in design.model.variables if first[v.position] != last[v.position])
    if not (differences := tuple(Growth(v.full_name, 0, "other") for v in changed)):
        raise NotProved("the round changes nothing")
    return found._replace(loop=evolve(found.loop, growth=differences))


def _key_bounds(design: Design, goal: LoopGoal, run: Trace) -> Iterator[int | None]:
    """Yield ever higher ends for the open domains and keys; None if the design has none."""
    if not design.is_opened:
        yield None
        return
    kind_of, found = numbers_in(design, run.states)
    slots = [*design.bounds.domains.values(), *map(key_slot, design.flow.keys.values())]
    kinds = set(map(kind_of, slots))
    numbers = [number for kind, number in found if kind in kinds]
    numbers += [source.high for source in design.bounds.keys]
    numbers += [
        c.value
        for slot in design.bounds.domains.values()
        for c in design.flow.constants(design.flow.find(slot))
        if design.bounds.is_mention(c.source)
    ]
    highest = max([0, *numbers, *leaves(tuple(goal.names.values()))])
    yield from (highest + margin for margin in _MARGINS)


def sparse_run(design: Design, model: Model, trace: Trace) -> Trace:
    """Return a run of a dense design as one of the sparse design. Raises NotProved."""
    return _replayed(trace, model, design.semantics, is_sparse=True)


def _replayed(run: Trace, source: Model, semantics: Semantics, *, is_sparse: bool) -> Trace:
    """Take the steps of a run in the other form of its design, comparing them in the dense one."""

    def dense(arguments: tuple[Value, ...], action: Action, like: Action) -> list[Value]:
        triples = zip(arguments, action.binders, like.binders, strict=True)
        return [converted(value, old.type, new.type) for value, old, new in triples]

    target = semantics.model
    states, steps = [converted_state(run.states[0], source, target)], []
    for step, after in zip(run.steps, run.states[1:], strict=True):
        for own in semantics.steps_of(step.action.name, states[-1]):
            if own.after is None:
                continue
            ours, theirs = (own, step) if is_sparse else (step, own)
            if dense(ours.arguments, ours.action, theirs.action) == list(theirs.arguments):
                break
        else:
            raise NotProved("a step cannot be taken")
        if not is_sparse and own.after != converted_state(after, source, target):
            raise NotProved("a step leads elsewhere")
        states.append(own.after)
        steps.append(own.step)
    return Trace(tuple(states), tuple(steps), run.loop)
