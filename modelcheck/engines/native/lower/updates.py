"""Lowers the update statements of an action, which write the successor state.

The successor starts as a copy of the state. Updates that cannot conflict are applied at once. The
others are collected with their values, compared at the end of the step, and then applied.

If a step has several runtime errors, it reports the same one as the reference engine. A failed
evaluation ends the step immediately. Next comes the first update with a missing target or a
conflicting write, and last the first value that does not fit. So errors of these two classes are
only recorded when they occur, and the one with the highest priority is reported.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any, assert_never

from attrs import evolve

from modelcheck.core.model.statements import (
    AbandonOperation,
    Assign,
    AtField,
    AtKey,
    Bind,
    CallOperation,
    Change,
    Choice,
    Guard,
    Invoke,
    Lose,
    Repeat,
    ReturnOperation,
    Statement,
)
from modelcheck.core.model.terms import Term, fields_of
from modelcheck.core.model.types import Map, Seq, Type, Union
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.engines.native.ir import Flag, Operand
from modelcheck.engines.native.layout import placed
from modelcheck.engines.native.lower.bits import clearing, offset_of, write_value
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.domains import each_choice
from modelcheck.engines.native.lower.failures import passed_arguments, slot_of
from modelcheck.engines.native.lower.markers import (
    abandon_operation,
    call_operation,
    return_operation,
)
from modelcheck.engines.native.lower.scope import Scope, Value
from modelcheck.engines.native.lower.terms import branch_on, evaluate
from modelcheck.engines.native.lower.values import retype
from modelcheck.engines.native.lower.writes.apply import apply_group, apply_update
from modelcheck.engines.native.lower.writes.conflicts import check_conflict, overlap
from modelcheck.engines.native.lower.writes.deferred import Deferred, Field, Operator, Update
from modelcheck.engines.native.lower.writes.places import (
    MISFITS,
    PASSES,
    StepWrites,
    WriteTarget,
    resolve_place,
)
from modelcheck.engines.native.lower.writes.plan import Chain, contains_lose
from modelcheck.engines.native.lower.writes.tables import enter_in_table, write_tables
from modelcheck.engines.native.record import first_processes

# --- statements ---


def lower_block(
    c: Context, statements: Sequence[Statement], chain: Chain, scope: Scope, step: StepWrites
) -> Scope:
    """Emit a block of statements in order, and return the scope with the names that they bind.

    Expressions read the state before the step, from `scope`, and updates write to `step.out`.
    Deferred updates are added to `step`, so `apply_deferred` must follow the outermost block.
    """
    for index, statement in enumerate(statements):
        with placed(statement.span):
            scope = _statement(c, statement, (*chain, index), scope, step)
    return scope


def _statement(
    c: Context, statement: Statement, here: Chain, scope: Scope, step: StepWrites
) -> Scope:
    match statement:
        case Bind(name, value):
            scope = scope.bind(name, evaluate(c, value, scope))
        case Assign() | Change():
            _write(c, statement, here, scope, step)
        case Choice():
            _choice(c, statement, here, scope, step, lower_block)
        case Repeat():
            _repeat(c, statement, here, scope, step)
        case Invoke(effect, arguments):
            names = passed_arguments(c, effect, arguments, scope)
            lower_block(c, effect.body, here, evolve(scope, names=names), step)
        case Lose():
            _lose(c, statement, scope, step)
        case CallOperation():
            call_operation(c, statement, scope, step)
        case ReturnOperation():
            return_operation(c, statement, scope, step)
        case AbandonOperation():
            abandon_operation(c, statement, scope, step)
        case Guard():
            raise ValueError("a guard stands before every update, and in no block")
        case _:
            assert_never(statement)
    return scope


def _choice(
    c: Context,
    statement: Choice,
    chain: Chain,
    scope: Scope,
    step: StepWrites,
    block: Callable[..., Scope],
) -> None:
    """Emit an `if`, whose branches `block` lowers.

    A chain gets 1 for `then` and 0 for `else`, which must agree with the chains in `step.plan`.
    """
    f = c.f
    yes = f.label("if")
    no = f.label("else")
    end = f.label("endif")
    branch_on(c, statement.condition, scope, yes, no)
    for label, side, statements in ((yes, 1, statement.then), (no, 0, statement.otherwise)):
        f.begin(label)
        if f.reachable:
            block(c, statements, (*chain, side), scope, step)
        f.jump(end)
    f.begin(end)


def _repeat(c: Context, statement: Repeat, chain: Chain, scope: Scope, step: StepWrites) -> None:
    """Emit a loop of updates.

    Meanwhile `step.passes` is the most times that the body runs in a step, which sizes the tables.
    The outermost loop starts the clock of `_next_order`.
    """
    passes = step.passes
    looping = step.looping
    step.passes *= c.sizes.most_choices(statement.binders, scope.most_of)
    if not looping:
        step.looping = True
        c.f.store(step.orders << PASSES, step.clock)

    def one(inner: Scope) -> None:
        lower_block(c, statement.body, chain, inner, step)

    each_choice(c, statement.binders, scope, one, c.weights.of(statement.body))
    step.passes = passes
    step.looping = looping


# --- `lose` statements ---


def lose_all(
    c: Context, statements: Sequence[Statement], chain: Chain, scope: Scope, step: StepWrites
) -> Scope:
    """Emit only the `lose` statements of a block, so that they take effect before any update.

    A failed evaluation ends this pass early. The step then fails too, and has no successor.
    """
    losing = [index for index, statement in enumerate(statements) if contains_lose(statement)]
    if not losing:
        return scope
    for index, statement in enumerate(statements[: losing[-1] + 1]):
        here = (*chain, index)
        match statement:
            case Bind(name, value):
                scope = scope.bind(name, evaluate(c, value, scope))
            case _ if index not in losing:
                pass
            case Choice():
                _choice(c, statement, here, scope, step, lose_all)
            case Repeat():

                def one(inner: Scope, s: Repeat = statement, at: Chain = here) -> None:
                    lose_all(c, s.body, at, inner, step)

                weight = c.weights.of(statement.body)
                each_choice(c, statement.binders, scope, one, weight)
            case Invoke(effect, arguments):
                names = passed_arguments(c, effect, arguments, scope)
                lose_all(c, effect.body, here, evolve(scope, names=names), step)
            case Lose():
                _forget(c, statement, _lost_slot(c, statement, scope), step)
            case (
                Guard()
                | Assign()
                | Change()
                | CallOperation()
                | ReturnOperation()
                | AbandonOperation()
            ):
                pass
            case _:
                assert_never(statement)
    return scope


def _lost_slot(c: Context, statement: Lose, scope: Scope) -> Operand | None:
    """Emit the slot of the member that a `lose` names; None if it names the whole owner."""
    if statement.index is None:
        return None
    assert statement.owner.key is not None
    index = evaluate(c, statement.index, scope)
    return slot_of(c, statement.owner.key, index, scope, statement.span)


def _lose(c: Context, statement: Lose, scope: Scope, step: StepWrites) -> None:
    slot = _lost_slot(c, statement, scope)
    # If `lose_all` has made the reset already, a second one would undo earlier updates.
    if not step.loses_done:
        _forget(c, statement, slot, step)
    _touch(c, statement.owner, slot, step)


def _forget(c: Context, lose: Lose, slot: Operand | None, step: StepWrites) -> None:
    """Emit a reset of an owner's volatile variables, or one member's, to their initial values."""
    for variable, first in zip(c.model.variables, c.model.initial, strict=True):
        if lose.resets(variable):
            assert first.value is not None, "a volatile variable has one initial value"
            write_initial(c, step.out, variable, first.value, slot)


def write_initial(
    c: Context, out: str, variable: Variable, term: Term, slot: Operand | None
) -> None:
    """Emit a write of a variable's initial value to one member's copy, or else to all copies."""
    entry = c.layout.entries[variable.position]
    scope = Scope("null", {}, lambda site, shown: c.f.unreachable())
    value = retype(c, evaluate(c, term, scope), entry.type)
    slots: Sequence[Operand] = [0]
    # Only a variable of an `each` group has copies, one for each member.
    if entry.copies is not None:
        slots = range(entry.copies) if slot is None else [slot]
    for target_slot in slots:
        write_value(c, out, offset_of(c, entry.offset, entry.stride, target_slot), value)


def _touch(c: Context, owner: Owner, slot: Operand | None, step: StepWrites) -> None:
    """Record the first owner written, which is the process of a step that names none."""
    f = c.f
    if step.process is None or step.channel is None:
        return
    cell = step.channel if owner.kind == "channel" else step.process
    owners = first_processes(c.model)[owner.name]
    code = owners if slot is None else f.add(slot, owners + 1)
    known = f.load(cell)
    f.store(f.select(f.icmp("slt", known, 0), code, known), cell)


# --- writes ---


def _write(
    c: Context, statement: Assign | Change, chain: Chain, scope: Scope, step: StepWrites
) -> None:
    """Emit the evaluation of an update's target and value, and then apply or defer the update."""
    operator: Operator = statement.operator if isinstance(statement, Change) else ":="
    place = statement.place
    span = statement.span
    repeated = place.variable.position in step.plan.repeated
    # The dry run that sizes the tables needs no other updates.
    if step.seen is not None and not repeated:
        return
    member = slot = None
    owner = place.variable.owner
    if place.index is not None:
        assert owner.key is not None
        member = evaluate(c, place.index, scope)
        slot = slot_of(c, owner.key, member, scope, place.span)
    keys = [
        evaluate(c, path_step.key, scope)
        for path_step in place.path
        if isinstance(path_step, AtKey)
    ]
    value = evaluate(c, statement.value, scope)
    if not c.f.reachable:
        return
    _touch(c, owner, slot, step)
    order = _next_order(c, step)
    # A field may have another type in each variant. At run time at most one path finds its target.
    for number, path in enumerate(_paths(place.variable.type, place.path, keys)):
        write = Update(
            order,
            operator,
            place,
            span,
            executed=True,
            member=member,
            slot=slot,
            keys=path,
            value=value,
        )
        if chain not in step.plan.together:
            apply_update(c, [write], step)
        elif repeated:
            enter_in_table(c, write, (*chain, number), step)
        else:
            waiting = Deferred.put(c, write)
            # The cell must read as "not executed" in a step that does not come this way.
            step.cleared.append(clearing(c, waiting.executed, 1))
            step.waiting.append(waiting)


def _next_order(c: Context, step: StepWrites) -> Operand:
    """Emit the sequence number of the next update, which decides the priority of its errors.

    Outside loops it is a constant. Inside, a run-time clock counts on in the low `PASSES` bits.
    """
    f = c.f
    step.orders += 1
    if not step.looping:
        return step.orders << PASSES
    order = f.add(f.load(step.clock), 1)
    f.store(order, step.clock)
    return order


def apply_deferred(c: Context, step: StepWrites) -> None:
    """Emit code that checks the step's deferred updates for conflicts, and then applies them.

    None is applied if a target was missing or written twice: then there is no successor, and the
    computed offsets may be invalid.
    """
    f = c.f
    if not step.tables and not step.waiting:
        return
    # Read the updates back from their cells.
    writes = [waiting.loaded(c) for waiting in step.waiting]
    targets: list[WriteTarget | None] = []
    for index, write in enumerate(writes):
        writes[index], target = _placed(c, write, step)
        targets.append(target)
        for earlier, other in zip(writes[:index], targets[:index], strict=True):
            check_conflict(c, earlier, other, writes[index], target, step)
    end = f.label("done")
    # `noted` ranks the step's first error. Only missing targets and conflicts are below `MISFITS`.
    f.leave_if(f.icmp("slt", f.load(step.noted), MISFITS), end)
    write_tables(c, step)
    # Write outer places first, so that an inner place is located in the value's new variant.
    for index, write in sorted(enumerate(writes), key=lambda pair: len(pair[1].keys)):
        if write.operator == ":=":
            f.when(write.executed, partial(apply_update, c, [write], step))
        else:
            _apply_changes(c, index, writes, targets, step)
    f.begin(end)


def _placed(c: Context, write: Update, step: StepWrites) -> tuple[Update, WriteTarget | None]:
    """Resolve an update's target; return the update (disabled if it is missing) and the target.

    The target is None if it is already known that it is never found. Otherwise its operands are
    valid only at those times when the returned update is `executed`.
    """
    f = c.f
    skipped = f.label("skipped")
    missing = f.label("missing")
    end = f.label("end")
    f.leave_unless(write.executed, skipped)
    target = resolve_place(c, write, step, missing)
    flags: list[tuple[Flag, str]] = []
    f.leave_with(value=True, arms=flags, label=end)
    is_found = bool(flags)
    for label in (missing, skipped):
        f.begin(label)
        f.leave_with(value=False, arms=flags, label=end)
    f.begin(end)

    def merged(value: Operand | Field) -> Any:
        if not isinstance(value, str):
            return value  # a constant, or a field
        return f.phi([(value if flag else 0, block) for flag, block in flags])

    executed = f.phi_flag(flags)
    if target is None or not is_found:
        return evolve(write, executed=executed), None
    positions = tuple(merged(p) for p in target.positions)
    moved = WriteTarget(merged(target.offset), target.type, positions)
    return evolve(write, executed=executed), moved


# --- applying deferred updates ---


def _apply_changes(
    c: Context,
    index: int,
    writes: list[Update],
    targets: list[WriteTarget | None],
    step: StepWrites,
) -> None:
    """Emit all `+=` and `-=` to the target of update `index`, if it is the first to change it."""
    f = c.f
    write = writes[index]
    target = targets[index]
    if target is None:
        return
    # Changes cannot be applied one by one: only the final value has to fit the type, and a set
    # loses elements before it gains any. But which targets are equal is known only at run time. So
    # every update gets code for its whole group, guarded by `first`. Among the executed updates of
    # one target exactly one has the least `order`, so each is applied once.
    first = write.executed
    group = [evolve(write, executed=True)]
    for other, at in zip(writes, targets, strict=True):
        if other is write or at is None or other.operator == ":=":
            continue
        if other.place.variable.position != write.place.variable.position:
            continue
        # `same` is true if the targets overlap. Like `earlier`, it is a Python bool if it is known
        # now, and else the name of a run-time flag. The other two say which contains which.
        same, covers, covered = overlap(c, write, target, other, at)
        # If one target lies strictly inside the other, `check_conflict` has rejected the step.
        if same is False or not (covers and covered):
            continue
        meet = f.both(other.executed, same)
        earlier = f.icmp("slt", other.order, write.order)
        first = f.both(first, f.not_(f.both(meet, earlier)))
        # An earlier update need not be in the group: whenever it meets this one, `first` is false.
        if earlier is not True:
            group.append(evolve(other, executed=meet))
    end = f.label("together")
    f.leave_unless(first, end)
    if f.reachable:
        apply_group(c, group, target, step, end)
    f.begin(end)


def _paths(
    type_: Type, path: Sequence[AtKey | AtField], keys: Sequence[Value]
) -> Iterator[tuple[Value | Field, ...]]:
    """Yield the path with its keys filled in, once for each type that a field on it may have."""
    if not path:
        yield ()
    elif isinstance(path[0], AtField):
        assert isinstance(type_, Union)
        name = path[0].name
        places = fields_of(type_, path[0].name, path[0].type)
        fields = [f.fields[i] for f, i in zip(type_.variants, places, strict=True) if i is not None]
        for inside in dict.fromkeys(field.type for field in fields):
            for rest in _paths(inside, path[1:], keys):
                yield (Field(name, inside), *rest)
    else:
        assert isinstance(type_, Map | Seq)
        inside = type_.value if isinstance(type_, Map) else type_.element
        for rest in _paths(inside, path[1:], keys[1:]):
            yield (keys[0], *rest)
