"""Explains a violated liveness property: since when its goal is pending, and why it is missed."""

from __future__ import annotations

from itertools import pairwise

from modelcheck.diagnose.fair_loop import changing_only_ghosts, put_off
from modelcheck.diagnostics import listing
from modelcheck.interpreter.frame import Failed, Frame
from modelcheck.interpreter.terms import Evaluators
from modelcheck.model.model import Liveness, Model, Obligation
from modelcheck.model.terms import Term
from modelcheck.model.values import State, Value, show
from modelcheck.reference.semantics import Semantics
from modelcheck.report.disabled import only_faults
from modelcheck.report.snippet import Mark
from modelcheck.results.outcome import PropertyResult, Verdict
from modelcheck.results.trace import Trace
from modelcheck.text import visible


def broken_promise(
    model: Model, prop: Liveness, found: PropertyResult
) -> tuple[tuple[Mark, ...], tuple[str, ...]]:
    """Return the source marks and the notes that explain a violated liveness property."""
    owed = _obligation(prop, found)
    notes = []
    bound = ", ".join(f"{name} = {visible(show(t, value))}" for name, t, value in found.binding)
    if bound:
        notes.append(f"with {bound}")
    notes += manner(model, owed, found)
    if owed is None:
        marks = () if prop.span is None else (Mark(prop.span),)
        return marks, tuple(notes)
    return _marks(owed, found), tuple(notes)


def _obligation(prop: Liveness, found: PropertyResult) -> Obligation | None:
    """The obligation that is broken: the one found, or the only one."""
    for each in prop.obligations:
        if found.part is not None and found.part.span == each.span:
            return each
    return prop.obligations[0] if len(prop.obligations) == 1 else None


def manner(model: Model, owed: Obligation | None, found: PropertyResult) -> tuple[str, ...]:
    """Return notes that explain how a liveness property blocks or livelocks.

    owed  the violated obligation, if it is known
    """
    trace = found.trace
    if found.verdict is Verdict.BLOCKS:
        blocks = "it blocks: no path of actions, faults excluded, leads from there to the goal"
        return (blocks, *only_faults(model, trace))
    avoids = "it livelocks: the goal stays within reach, and a fair run never takes the way to it"
    if trace is None or trace.loop is None:
        return (avoids,)
    semantics = Semantics(model)
    idle = [each.name for each in put_off(semantics, trace)]
    are = f"{'is' if len(idle) == 1 else 'are'} not `fair`"
    ghosts = _ghost_notes(semantics, trace)
    if trace.loop == len(trace.states) - 1:
        since = f", since {listing(idle)} {are}" if idle else ""
        return (f"it livelocks: the run may stay in the last state{since}", *ghosts)
    undone = None if owed is None else _undone(owed, trace, trace.loop, _names(owed, found))
    if undone is not None:
        return (f"it livelocks: the goal is reached again and again, and step {undone} undoes it",)
    unfair = (f"{listing(idle)} could be taken on the loop, but {are}",) if idle else ()
    return (avoids, *unfair, *ghosts)


def _ghost_notes(semantics: Semantics, trace: Trace) -> tuple[str, ...]:
    """A note on the actions that the loop may ignore, `fair` or not; none if there are none."""
    names = [each.name for each in changing_only_ghosts(semantics, trace)]
    if not names:
        return ()
    reason = "fairness does not force such a step"
    return (f"{listing(names)} would change only ghost variables there, and {reason}",)


def _undone(owed: Obligation, trace: Trace, loop: int, names: dict[str, Value]) -> int | None:
    """The first step of the loop that leaves the goal; None if the loop never reaches it."""
    seen = trace.mapped or trace.states
    met = [_holds(owed.goal, state, names) for state in seen[loop:]]
    changes = enumerate(pairwise(met), loop + 1)
    return next((step for step, change in changes if change == (True, False)), None)


def _marks(owed: Obligation, found: PropertyResult) -> tuple[Mark, ...]:
    goal = owed.goal.span
    if goal is None:
        return () if owed.span is None else (Mark(owed.span),)
    never = {
        "leads to": "never holds after that",
        "always eventually": "holds no more from some point on",
        "eventually": "never holds",
        "eventually always": "never holds for good",
    }
    marks = [Mark(goal, never[owed.kind])]
    if owed.premise is not None and owed.premise.span is not None:
        marks.append(Mark(owed.premise.span, _since(owed, found), primary=False))
    return tuple(marks)


def _since(owed: Obligation, found: PropertyResult) -> str:
    """Describe from which state on the goal of a `~>` is pending."""
    trace = found.trace
    assert owed.premise is not None
    if trace is None:
        return ""
    names = _names(owed, found)
    last_goal = max(
        (i for i, s in enumerate(trace.states) if _holds(owed.goal, s, names)), default=-1
    )
    since = _first_after(owed.premise, trace, last_goal, names)
    if since is None:
        return ""
    return "holds in the initial state" if since == 0 else f"holds after step {since}"


def _first_after(premise: Term, trace: Trace, index: int, names: dict[str, Value]) -> int | None:
    later = range(index + 1, len(trace.states))
    return next((i for i in later if _holds(premise, trace.states[i], names)), None)


def _names(owed: Obligation, found: PropertyResult) -> dict[str, Value]:
    """Return the values of an obligation's quantified names, and of names that `where` binds."""
    frame = Frame((), {name: value for name, _, value in found.binding})
    for name, term in (each for binder in owed.binders for each in binder.lets):
        frame.names[name] = Evaluators().of(term)(frame)
    return frame.names


def _holds(term: Term, state: State, names: dict[str, Value]) -> bool:
    try:
        return bool(Evaluators().of(term)(Frame(state, dict(names))))
    except Failed:
        return False
