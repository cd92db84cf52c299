"""Elaborates fairness declarations: `fair`, `fair per`, `fair one of` and `fair process`.

Each fair action gets a `Fairness(strong, per, among)`. `per` has the positions of the parameters
for whose values fairness is assumed separately; a plain `fair` means all of them. `among` names the
actions that share one assumption, which a step of any of them satisfies.

For `send(n in Node, m in Msg)`, a plain `fair` has `per == (0, 1)`: no message of any node is put
off for ever. `fair per n` has `per == (0,)`: each node sends something, but may avoid one message.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Fairness
from modelcheck.core.model.types import identity
from modelcheck.core.model.visit import conjuncts, names_read, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.repeated_updates import reads_place
from modelcheck.support.diagnostics import Collector, Label, Severity, hint


def fairness_of(
    declared: tree.Action,
    binders: tuple[core.Binder, ...],
    body: Sequence[stmt.Statement],
    collector: Collector,
) -> Fairness | None:
    """Return the fairness that an action's own declaration asks for; None if it is not fair."""
    fairness = declared.fairness
    if fairness is None:
        return None
    if fairness.per is None:
        _warn_of_wide_fairness(collector, declared, binders, body)
        return Fairness(fairness.strong, tuple(range(len(binders))))
    return Fairness(fairness.strong, _positions(fairness, declared.name.name, binders, collector))


def share_fairness(group: tree.FairGroup, actions: list[Action], collector: Collector) -> None:
    """Give the actions named by a `fair one of` their shared fairness, in place in `actions`."""
    numbers = {action.name: number for number, action in enumerate(actions)}
    among = tuple(name for name in numbers if any(i.name == name for i in group.actions))
    types = set[tuple[object, ...]]()
    for identifier in group.actions:
        if identifier.name not in numbers:
            help_ = hint(identifier.name, numbers)
            collector.error(
                "unknown-action",
                f"unknown action `{identifier.name}`",
                identifier.span,
                help=(help_,),
            )
            continue
        action = actions[numbers[identifier.name]]
        per = _positions(group.fairness, identifier.name, action.binders, collector)
        if len(per) == len(group.fairness.per or ()):
            types.add(tuple(identity(action.binders[position].type) for position in per))
        if action.fault:
            _reject_action(
                identifier,
                "is a fault and cannot be fair",
                "remove it from the list: a fault is never guaranteed to happen",
                collector,
            )
        elif action.fairness is not None:
            _reject_action(
                identifier,
                "is already fair",
                "declare the fairness of an action in only one place",
                collector,
            )
        elif len(types) > 1:
            advice = "give the parameters named after `per` the same types in all listed actions"
            _reject_action(identifier, "has `per` parameters of different types", advice, collector)
        fairness = Fairness(group.fairness.strong, per, among)
        actions[numbers[identifier.name]] = evolve(action, fairness=fairness)


def make_process_fair(process: tree.Process, actions: list[Action], collector: Collector) -> None:
    """Apply `fair process`, in place in `actions`, to the steps that have no fairness of their own.

    They share one assumption for each member. So the process does not stop while it can take a
    step, but it need not be fair to the branches of an `either` or to the values of a parameter.
    A step that changes nothing satisfies the assumption too, or else an endless retry would count
    as unfair just because its loop has only one action.
    """
    if process.fairness is None:
        return
    steps = {action.name.name for action in process.actions if not action.fault}
    among = tuple(
        action.name for action in actions if action.name in steps and action.fairness is None
    )
    _validate_alternatives(process, steps, among, collector)
    # If each member runs the process, the member is the first parameter of every step.
    per = (0,) if process.member else ()
    fairness = Fairness(process.fairness.strong, per, among, counts_stuttering=True)
    actions[:] = (evolve(a, fairness=fairness) if a.name in among else a for a in actions)


def _validate_alternatives(
    process: tree.Process, steps: Collection[str], among: Collection[str], collector: Collector
) -> None:
    """Report a step with its own fairness that the process can repeat in place of those `among`.

    Such a run is fair to the process, but not to the steps `among`, so it would be ignored. Under
    weak fairness they must stay enabled meanwhile, which takes an `either` that offers both.
    """
    assert process.fairness is not None
    eithers = (node for node in tree.nodes(process.body) if isinstance(node, tree.Either))
    offers = [
        [b[0] for b in either.branches if isinstance(b[0], tree.Action)] for either in eithers
    ]
    for offer in [list(process.actions)] if process.fairness.strong else offers:
        names = [action.name for action in offer if action.name.name in steps]
        own = next((identifier for identifier in names if identifier.name not in among), None)
        other = next((identifier for identifier in names if identifier.name in among), None)
        if own and other:
            collector.error(
                "mixed-fairness",
                f"`{own.span.text}` has its own fairness, but its alternative "
                f"`{other.span.text}` has that of the process",
                own.span,
                labels=(Label(other.span, "this would be assumed to happen eventually"),),
                notes=(f"a fair process may prefer `{own.span.text}` forever",),
                help=(
                    f"remove the fairness of `{own.span.text}`, or declare the fairness of each "
                    "action in place of that of the process",
                ),
            )


def _reject_action(name: tree.Identifier, reason: str, advice: str, collector: Collector) -> None:
    collector.error("fair-one-of", f"`{name.name}` {reason}", name.span, help=(advice,))


def _positions(
    fairness: tree.Fairness, action: str, binders: tuple[core.Binder, ...], collector: Collector
) -> tuple[int, ...]:
    """Return the positions of the parameters named after `per`; report and omit unknown ones."""
    names = [binder.name for binder in binders]
    per = fairness.per or ()
    for identifier in per:
        if identifier.name not in names:
            collector.error(
                "unknown-per",
                f"`{action}` has no parameter `{identifier.name}`",
                identifier.span,
                help=("`per` must name parameters of the action",),
            )
    return tuple(names.index(identifier.name) for identifier in per if identifier.name in names)


def _warn_of_wide_fairness(
    collector: Collector,
    declared: tree.Action,
    binders: tuple[core.Binder, ...],
    body: Sequence[stmt.Statement],
) -> None:
    assert declared.fairness is not None
    for written, binder in zip(declared.binders, binders, strict=True):
        if not isinstance(binder.domain, core.Subsets | core.Interval) or _is_member(binder, body):
            continue
        # Weak fairness asks nothing for a value that is disabled whenever another is chosen.
        if not declared.fairness.strong and _disables_itself(body, binder.name):
            continue
        others = ", ".join(b.name for b in binders if b is not binder)
        narrower = f"fair per {others} action" if others else f"fair one of {declared.name.name}"
        collector.error(
            "fairness-per-choice",
            f"`fair` assumes that every single value of `{binder.name}` is eventually chosen",
            written.span,
            help=(f"if any value will do, write `{narrower}`",),
            severity=Severity.WARNING,
        )


def _is_member(binder: core.Binder, body: Sequence[stmt.Statement]) -> bool:
    """Return true for `w in 1..N` in an action that tests and writes `pc[w]`: it is a process."""
    if not isinstance(binder.domain, core.Interval) or variables_read(binder.domain):
        return False
    tested = list(walk(tuple(line for line in body if isinstance(line, stmt.Guard))))
    return any(
        isinstance(update, stmt.Assign | stmt.Change)
        and binder.name in names_read((update.place.index, update.place.path))
        and any(reads_place(node, update.place) for node in tested)
        for update in walk(tuple(body), terms=False)
    )


def _disables_itself(body: Sequence[stmt.Statement], choice: str) -> bool:
    """Return true if the action needs a place to have one value, and then assigns another."""
    guards = (line.condition for line in body if isinstance(line, stmt.Guard))
    tests = [test for test in conjuncts(*guards) if choice not in names_read(test)]
    updates = [line for line in body if isinstance(line, stmt.Assign)]
    return any(_falsifies(update, test) for update in updates for test in tests)


def _falsifies(update: stmt.Assign, test: core.Term) -> bool:
    match test, update.value:
        case (core.IsVariant(subject, needed), core.Make(variant=made)) if made != needed:
            return reads_place(subject, update.place)
        case (core.Equal(subject, core.Number(needed)), core.Number(value)) if value != needed:
            return reads_place(subject, update.place)
        case (core.Equal(subject, core.Make(variant=needed)), core.Make(variant=made)):
            return made != needed and reads_place(subject, update.place)
        case (
            (core.Not(core.IsPresent(subject)), core.Present())
            | (core.Equal(subject, core.Absent()), core.Present())
            | (core.Not(subject), core.Truth(True))
            | (subject, core.Truth(False))
        ):
            return reads_place(subject, update.place)
        case _:
            return False
