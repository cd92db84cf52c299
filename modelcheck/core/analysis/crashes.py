"""Finds the volatile state that no crash resets.

The analysis reads only the resolved statements. It knows nothing of the rules by which the resolver
decides what a `lose` reaches, so it notices a connection that they miss as well as a forgotten
line. In doubt it takes a value to be reset, so what it reports is certainly never reset.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import TypeAlias

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.types import Union
from modelcheck.core.model.variables import Variable
from modelcheck.support.identity_cache import cached_by_identity
from modelcheck.support.lazy_attrs import frozen

_Variants: TypeAlias = frozenset[int] | None
"""The numbers of the variants that a value may have; None if it may be any value of its type."""

_Names: TypeAlias = Mapping[str, _Variants]
_Update: TypeAlias = tuple[stmt.Place | stmt.Lose, _Variants]


@frozen
class NeverReset:
    """A volatile variable that is written, but is not reset.

    variants  the variants of its group's key type that this is true of; () for all members
    """

    variable: Variable
    variants: tuple[str, ...]


def never_reset_state(
    actions: Sequence[Action], variables: Sequence[Variable]
) -> Iterator[NeverReset]:
    """Yield what no crash resets, in the order of the variables.

    In a model without any crash, the volatile state of a module is no sign of a mistake.
    """
    volatile = [variable for variable in variables if variable.volatile and not variable.is_process]
    written = defaultdict[int, list[_Variants]](list)
    crashes: list[tuple[stmt.Lose, _Variants]] = []
    for action in actions if volatile else ():
        for update, variants in _updates(action.body, _bound(action.binders), set()):
            if isinstance(update, stmt.Place):
                written[update.variable.position].append(variants)
            # A module also uses `lose` to clear its own state for a client, as in a rollback.
            elif action.fault or not update.module:
                crashes.append((update, variants))
    for variable in volatile:
        if variable.position not in written or (variable.module and not crashes):
            continue
        key = variable.owner.key
        lost = _union([variants for lose, variants in crashes if lose.resets(variable)])
        if lost == frozenset():
            yield NeverReset(variable, ())
        elif lost is not None and isinstance(key, Union):
            changed = _union(written[variable.position]) or frozenset(range(len(key.variants)))
            if numbers := sorted(changed - lost):
                yield NeverReset(variable, tuple(key.variants[number].name for number in numbers))


@cached_by_identity
def uncrashed_in_modules(model: Model) -> list[str]:
    """Return a clause for each group of a module whose volatile state no crash resets."""
    examples: dict[str, str] = {}
    for found in never_reset_state(model.actions, model.variables):
        variable = found.variable
        if not variable.module:
            continue  # the user's own variable gets the warning `never-lost`
        subject = f"`{variable.module}`"
        if variable.owner.key is not None:
            members = " or ".join(found.variants) or f"any {variable.owner.name}"
            subject = f"{members} of {subject}"
        examples.setdefault(subject, variable.qualified_name)
    return [
        f"no crash of {subject} (nothing resets `{name}`)" for subject, name in examples.items()
    ]


def _updates(body: Sequence[stmt.Statement], names: _Names, seen: set[object]) -> Iterator[_Update]:
    """Yield each place that a body writes and each `lose`, with the variants of its member.

    seen  the calls that have been followed. A chain of effects can have exponentially many paths
    """
    for line in body:
        if isinstance(line, stmt.Bind):
            names = {**names, line.name: _of_value(line.value, names)}
        elif isinstance(line, stmt.Guard):
            names = _assuming(line.condition, names)
        elif isinstance(line, stmt.Assign | stmt.Change):
            yield line.place, _of_value(line.place.index, names)
        elif isinstance(line, stmt.Lose):
            yield line, _of_value(line.index, names)
        elif isinstance(line, stmt.Choice):
            yield from _updates(line.then, _assuming(line.condition, names), seen)
            yield from _updates(line.otherwise, _assuming(core.Not(line.condition), names), seen)
        elif isinstance(line, stmt.Repeat):
            yield from _updates(line.body, {**names, **_bound(line.binders)}, seen)
        elif isinstance(line, stmt.Invoke):
            pairs = zip(line.effect.parameters, line.arguments, strict=True)
            arguments = {name: _of_value(value, names) for (name, _), value in pairs}
            if (call := (id(line.effect), *arguments.values())) not in seen:
                seen.add(call)
                yield from _updates(line.effect.body, arguments, seen)


def _of_value(value: core.Term | None, names: _Names) -> _Variants:
    if isinstance(value, core.Make):
        return frozenset([value.variant])
    if isinstance(value, core.Call):
        return _of_value(value.function.body, {})
    return names.get(value.name) if isinstance(value, core.Name) else None


def _bound(binders: Sequence[core.Binder]) -> _Names:
    return {binder.name: _allowed_by(binder.where, binder.name) for binder in binders}


def _assuming(condition: core.Term, names: _Names) -> _Names:
    return {name: known or _allowed_by(condition, name) for name, known in names.items()}


def _allowed_by(condition: core.Term | None, name: str) -> _Variants:
    """Return the variants that the value of a name may have where a condition is true."""
    test = condition.operand if isinstance(condition, core.Not) else condition
    if (
        isinstance(test, core.Equal)
        and isinstance(test.right, core.Make)
        and not test.right.arguments
    ):
        test = core.IsVariant(test.left, test.right.variant)
    if isinstance(test, core.IsVariant) and test.subject == core.Name(name):
        if isinstance(condition, core.Not) and isinstance(union := test.subject.type, Union):
            return frozenset(range(len(union.variants))) - {test.variant}
        return frozenset([test.variant])
    if isinstance(condition, core.And):
        return next(
            filter(None, (_allowed_by(operand, name) for operand in condition.operands)), None
        )
    if isinstance(condition, core.Or):
        return _union([_allowed_by(operand, name) for operand in condition.operands])
    return None


def _union(alternatives: Sequence[_Variants]) -> _Variants:
    known = [alternative for alternative in alternatives if alternative is not None]
    return frozenset[int]().union(*known) if len(known) == len(alternatives) else None
