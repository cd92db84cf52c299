"""Type-checks the expressions that look at a process from outside: `h at charge` and `h.k`.

The state of a process is one variable of a union type. So `h at charge` tests its variant, and
`h.k` reads a field.

`h.k` is valid only if `k` has a value at every control point that the enclosing tests leave
possible, as in `h at charge implies h.k > 0`.

Control points are numbered like the variants.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from modelcheck.core.model import terms as core
from modelcheck.core.model.types import BOOL, END, Nothing, Type, Union
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.context import ElaborationContext, bare, shortened
from modelcheck.language.resolve.symbols.names import GroupEntity, SymbolTable
from modelcheck.language.resolve.symbols.processes import ProcessEntity
from modelcheck.language.resolve.symbols.scope import Scope, TypedCondition, Unavailable
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.language.resolve.symbols.variables import groups_of
from modelcheck.support.diagnostics import Label, hint, listing
from modelcheck.support.source import Span

_WHY_UNAVAILABLE: Final = {
    "some paths": (
        "a local can be read only where every path through the process has bound it",
        "bind it on every path, for example with a `let` above the `if` or the loop",
    ),
    "different types": (
        "the paths that lead here bind it to values of different types",
        "bind it to the same type on every path, or use different names",
    ),
    "ghost": (
        "its value depends on a ghost variable, so it is not kept after its action",
        "store the value in a ghost variable instead",
    ),
    "named rule": (
        "it is bound by an action that is a named rule, which a check may skip",
        "give it a default value with a `let` above that action",
    ),
    "ended": (
        "it belongs to a `for` loop or a procedure that has ended",
        "copy it to another local inside the loop, or `return` it from the procedure",
    ),
}
"""The note and the help for each reason why a local cannot be read."""


def reject_unavailable(e: ElaborationContext, name: str, why: Unavailable, span: Span) -> None:
    """Report a read, inside a process, of a local that may have no value at that place."""
    note, help_ = _WHY_UNAVAILABLE[why.reason]
    e.error(
        "local-without-value",
        f"the local `{name}` may have no value here",
        span,
        labels=(Label(why.span, "bound here"),),
        notes=(note,),
        help=(help_,),
    )


def _protocol_table(scope: Scope) -> SymbolTable:
    """Return the innermost symbol table that has processes; without any, the outermost one."""
    module = scope.module
    while not module.state.processes and module.parent is not None:
        module = module.parent
    return module


def processes_of_group(group: GroupEntity) -> list[ProcessEntity]:
    """Return the single process that belongs to a named group, if there is one."""
    single = (process for process in group.module.state.processes if process.owner.key is None)
    return [process for process in single if process.owner.name == group.name]


def processes_of_member(scope: Scope, type_: Type) -> list[ProcessEntity]:
    """Return the processes that each value of a type runs."""
    table = _protocol_table(scope)
    groups = groups_of(type_, table.state.owners)
    return [process for process in table.state.processes if process.owner in groups]


def has_value(process: ProcessEntity, member: core.Term | None, local: str, scope: Scope) -> bool:
    """Return true if a local has a value wherever the process may be, given the tests with `at`."""
    if process.variable is None:
        return False
    points = scope.facts.get(core.Read(process.variable, member), range(len(process.visible)))
    return bool(points) and all(local in process.visible[point] for point in points)


def at(e: ElaborationContext, term: tree.At, scope: Scope) -> TypedCondition:
    """Elaborate `h at charge` or `h not at {charge, record}` to a test of the process's state."""
    processes, member = _subject(e, term.subject, scope)
    process = _process_named(e, processes, term) if processes else None
    if process is None:
        return TypedCondition(e.wrong(term.span))
    state = _state(e, process, member, term.subject.span, scope)
    if not isinstance(state.type, Union):
        # The variable has no type yet, or may not be read here: use an unknown Boolean.
        return TypedCondition(core.Parameter("at", type=BOOL, span=term.span))
    points = frozenset(point for action in term.actions for point in process.points[action.name])
    tests = tuple(core.IsVariant(state, point, span=term.span) for point in sorted(points))
    test: core.Term = tests[0] if len(tests) == 1 else core.Or(tests, span=term.span)
    others = frozenset(range(len(state.type.variants))) - points
    if term.negated:
        test, points, others = core.Not(test, span=term.span), others, points
    return TypedCondition(test, lets=(), when_true={state: points}, when_false={state: others})


def _subject(
    e: ElaborationContext, subject: tree.Term, scope: Scope
) -> tuple[list[ProcessEntity], core.Term | None]:
    """Return the processes of the group or member before `at`, and the member if it is one."""
    written = bare(subject)
    member: core.Term | None = None
    is_global = isinstance(written, tree.Name) and written.name not in scope.names
    group = scope.module.find_lower(written.span.text) if is_global else None
    if isinstance(group, GroupEntity):
        e.uses.add(written.span, group)
        processes = processes_of_group(group)
        what = f"the group `{group.name}`"
    else:
        member = e.term(subject, scope)
        if isinstance(member.type, Nothing):
            return [], None
        processes = processes_of_member(scope, member.type)
        what = describe(member.type)
    if not processes:
        e.error(
            "invalid-at",
            f"{what} has no process",
            subject.span,
            notes=("`at` tests which action of a `process` comes next",),
            help=("before `at`, write the name of a single process, or a member that runs one",),
        )
    return processes, member


def _process_named(
    e: ElaborationContext, processes: Sequence[ProcessEntity], term: tree.At
) -> ProcessEntity | None:
    """Return the one process that has all the actions after `at`; None after an error."""
    known = list(dict.fromkeys(name for p in processes for names in p.labels for name in names))
    unknown = [
        action for action in term.actions if not any(action.name in p.points for p in processes)
    ]
    for action in unknown:
        e.error(
            "invalid-at",
            f"{listing([p.name for p in processes], 'or')} "
            + ("never ends" if action.name == END else f"has no action `{action.name}`"),
            action.span,
            help=(hint(action.name, known),),
        )
    if unknown:
        return None
    having = [p for p in processes if all(action.name in p.points for action in term.actions)]
    if len(having) == 1:
        return having[0]
    e.error(
        "invalid-at",
        f"this `at` does not identify one of {listing([p.name for p in processes])}",
        term.span,
        notes=(f"`{shortened(term.subject.span)}` runs several processes",),
        help=(
            "name the actions of one process only, and put the process in front of a name that "
            f"several have: `{processes[0].name}.{END}`",
        ),
    )
    return None


def _state(
    e: ElaborationContext,
    process: ProcessEntity,
    member: core.Term | None,
    span: Span,
    scope: Scope,
) -> core.Term:
    """Build the read of a process's variable; a placeholder if it has no type yet."""
    e.state_read(span, scope, f"the state of the process `{process.name}` cannot be read")
    if process.variable is None or not scope.site.state:
        return e.wrong(span)
    return core.Read(process.variable, member, type=process.variable.type, span=span)


def state_with_local(
    e: ElaborationContext,
    processes: Sequence[ProcessEntity],
    member: core.Term | None,
    term: tree.Get,
    scope: Scope,
) -> core.Term:
    """For `h.k`, build the read of the process's variable, and record that `k` must be stored.

    Return a placeholder after an error, and while the types of locals are being inferred.

    processes  the processes of `h` that have a local `k`; at least one
    """
    name = term.field.name
    found: list[tuple[ProcessEntity, core.Term, frozenset[int]]] = []
    for process in processes:
        state = _state(e, process, member, term.subject.span, scope)
        if not isinstance(state.type, Union):
            return state
        possible = scope.facts.get(state, frozenset(range(len(state.type.variants))))
        if all(name in process.visible[point] for point in possible):
            found.append((process, state, possible))
    if len(found) != 1:
        _reject_local(e, processes, term, is_ambiguous=bool(found))
        return e.wrong(term.span)
    process, state, possible = found[0]
    assert isinstance(state.type, Union)
    for point in possible:
        for place in process.visible[point][name]:
            e.uses.add(term.field.span, place)
        # While the file is type-checked, the read is recorded. The model of a check, which is built
        # later, then stores the local here even if the process itself no longer needs it.
        if not (e.purpose.instantiated or e.is_for_message):
            observed = _protocol_table(scope).state.observed
            observed.add_read((process.name, point, name), term.subject.span)
        elif state.type.variants[point].position(name) is None:
            # Only a message or an expression from the command line can get here.
            return e.error(
                "local-without-value",
                f"the local `{name}` is not stored {state.type.variants[point].name}",
                term.span,
                notes=("a local is stored only where the model can still read it",),
                help=("read it at that action in a property of the file, which keeps it stored",),
            )
    return state


def _reject_local(
    e: ElaborationContext, processes: Sequence[ProcessEntity], term: tree.Get, *, is_ambiguous: bool
) -> None:
    name = term.field.name
    subject = shortened(term.subject.span)
    if is_ambiguous:
        e.error(
            "local-without-value",
            f"`{name}` is a local of {listing([process.name for process in processes])}",
            term.span,
            help=("rename the local in one of the processes",),
        )
        return
    actions = [
        action
        for process in processes
        for labels, visible in zip(process.labels, process.visible, strict=True)
        if name in visible
        for action in labels
    ]
    e.error(
        "local-without-value",
        f"the local `{name}` may have no value here",
        term.span,
        labels=(Label(processes[0].locals[name], "bound here"),),
        notes=(f"it has a value at {listing(actions)}",) if actions else (),
        help=(
            f"test where the process is first: `{subject} at {actions[0]} implies ...`"
            if actions
            else "no later action can read it; store the value in a state variable instead",
        ),
    )
