"""Type-checks `lose`, and expands it into resets and the `on lose` blocks of modules."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from modelcheck.diagnostics import Collector
from modelcheck.lazy_attrs import frozen
from modelcheck.model import statements as stmt
from modelcheck.model import terms as core
from modelcheck.model.types import Nothing, Type, Union
from modelcheck.model.variables import Owner, Variable
from modelcheck.parse import tree
from modelcheck.resolve.declarations import connections
from modelcheck.resolve.expressions.calls import parameter_types
from modelcheck.resolve.expressions.context import shortened
from modelcheck.resolve.expressions.terms import Elaborator
from modelcheck.resolve.symbols.names import EffectEntity, GroupEntity, Module
from modelcheck.resolve.symbols.scope import Bound, Scope
from modelcheck.resolve.symbols.types import describe
from modelcheck.resolve.symbols.variables import (
    all_of_one_type,
    ambiguous_member,
    groups_of,
    is_member,
)
from modelcheck.source import Span


def reaction_of(declared: tree.OnLose, module: Module, collector: Collector) -> EffectEntity:
    """Convert an `on lose` block to an effect that takes the member.

    Raises SpecError if the type of the member is not known.
    """
    if declared.type is None:
        collector.error(
            "on-lose-type",
            f"cannot infer the type of `{declared.name.name}`",
            declared.name.span,
            notes=("the type can be left out only if the module has exactly one `each` group",),
            help=(f"name the type: `on lose {declared.name.name} in Client`",),
        )
        collector.raise_if_errors()  # otherwise each `lose` could be reported as well
    assert declared.type is not None
    member = tree.ValueParameter(declared.name, declared.type, span=declared.name.span)
    effect = tree.Effect(declared.name, (member,), declared.body, span=declared.span)
    return EffectEntity("on lose", declared.name.span, module, effect)


@frozen
class Losing:
    """Elaborates a `lose` statement at one place in a body.

    reactions   the `on lose` blocks of all modules
    note_write  records that the body writes a variable
    call        elaborates a call of an `on lose` block in a scope
    """

    terms: Elaborator
    scope: Scope
    reactions: Sequence[EffectEntity]
    note_write: Callable[[Variable, Span, Scope], None]
    call: Callable[[EffectEntity, tree.EffectCall, Scope], tuple[list[stmt.Statement], object]]

    def elaborate(self, lose: tree.Lose) -> list[stmt.Statement]:
        """Return the resets of a `lose`, followed by the calls of its `on lose` blocks."""
        scope, module = self.scope, self.scope.module
        owner = lose.owner
        if isinstance(owner, tree.Name) and owner.name not in scope.names:
            group = module.find_lower(owner.name)
            self.terms.uses.add(owner.span, group)
            if isinstance(group, GroupEntity):
                owners = [o for o in module.owners if o.name == group.name and o.kind != "each"]
                named = connections.of_group(group.name, self._union_keys(), lose.span)
                resets = self._with_connections(lose, self._resets(lose, owners, None), named)
                if not resets:
                    self._reject_nothing_to_lose(lose, owner.name, module, "")
                return resets
        member = self.terms.plain(owner, scope)
        if isinstance(member.type, Nothing):
            return []
        owners = self._owners(member.type)
        resets, reactions, types = self._of_member(lose, member)
        own = resets + self._calls(lose, reactions, owner, scope)
        linked = connections.of_member(member, types, self._union_keys(), lose.span)
        made = self._with_connections(lose, own, linked)
        if made or reactions:
            return made
        if not owners:
            self.terms.error(
                "invalid-lose-target",
                f"cannot apply `lose` to {describe(member.type)}",
                owner.span,
                notes=(
                    "`lose` resets the volatile variables of a group, or of one member of an "
                    "`each` group",
                ),
                help=("name a group, or a member of an `each` group",),
            )
        else:
            self._reject_nothing_to_lose(lose, owners[0].name, module, _within(lose, module))
        return []

    def _owners(self, type_: Type) -> list[Owner]:
        """Return the `each` groups that a value of a type may be a member of."""
        tables = self.scope.module.enclosing()
        return groups_of(type_, list(dict.fromkeys(e for table in tables for e in table.owners)))

    def _of_member(
        self, lose: tree.Lose, member: core.Term
    ) -> tuple[list[stmt.Statement], list[EffectEntity], list[Type]]:
        """Return the resets and the `on lose` blocks for a member, and the types it belongs to."""
        owners = self._owners(member.type)
        resets = self._resets(lose, owners, member)
        # A plain number is a member of the group whose variables it resets, if there is one.
        losing = [each.owner for each in resets if isinstance(each, stmt.Lose)] or owners
        types = [member.type, *(each.key for each in losing if each.key is not None)]
        # The blocks of the module to which the `lose` is limited do not run.
        within = _within(lose, self.scope.module)
        reactions = [
            reaction
            for reaction in self.reactions
            if not within or reaction.module.instance.startswith(f"{within}.")
            if any(is_member(each, self._key(reaction)) for each in types)
        ]
        return resets, reactions, types

    def _key(self, reaction: EffectEntity) -> Type:
        (key,) = parameter_types(self.terms, reaction.declaration.parameters, reaction.module)
        return key

    def _calls(
        self, lose: tree.Lose, reactions: Sequence[EffectEntity], member: tree.Term, scope: Scope
    ) -> list[stmt.Statement]:
        """Build the calls of some `on lose` blocks for a member."""
        made: list[stmt.Statement] = []
        for reaction in reactions:
            call = tree.EffectCall(reaction.declaration.name, (member,), span=lose.span)
            made += self.call(reaction, call, scope)[0]
        return made

    def _union_keys(self) -> list[Union]:
        """Return the unions that have an `each` group or an `on lose` block, each once."""
        keys = [*(each.key for each in self.scope.module.owners), *map(self._key, self.reactions)]
        return list({each.origin: each for each in keys if isinstance(each, Union)}.values())

    def _with_connections(
        self,
        lose: tree.Lose,
        own: list[stmt.Statement],
        linked: Iterable[stmt.Bind | core.Binder],
    ) -> list[stmt.Statement]:
        """Add the crashes of some connections to the statements for a member or group itself."""
        binds: list[stmt.Statement] = []
        crashes: list[stmt.Statement] = []
        loops: list[stmt.Statement] = []
        at = lose.owner.span
        for each in linked:
            type_ = each.type if isinstance(each, core.Binder) else each.value.type
            resets, reactions, _ = self._of_member(lose, core.Name(each.name, type=type_, span=at))
            scope = self.scope.bind(each.name, Bound(type_, at))
            crash = resets + self._calls(lose, reactions, tree.Name(each.name, span=at), scope)
            if crash and isinstance(each, core.Binder):
                loops.append(stmt.Repeat((each,), tuple(crash), span=lose.span))
            elif crash and not isinstance(each, core.Binder):
                binds.append(each)
                crashes += crash
        # The resets and calls stay together, because `sequential.py` checks them as one crash.
        return [*binds, *own, *crashes, *loops]

    def _resets(
        self, lose: tree.Lose, owners: Sequence[Owner], member: core.Term | None
    ) -> list[stmt.Statement]:
        """Build the statements that reset the volatile variables and processes of some groups."""
        module = self.scope.module
        within = "" if member is None else _within(lose, module)
        volatile = [
            v
            for v in module.variables
            if v.owner in owners and (v.volatile or v.is_process) and v.is_within(within)
        ]
        if not volatile:
            return []
        self.note_write(volatile[0], lose.span, self.scope)
        losing = list(dict.fromkeys(v.owner for v in volatile))
        if member is not None and not all_of_one_type(losing):
            ambiguous_member(self.terms.collector, "`lose`", losing, lose.owner.span)
        restarts = [
            each.restart(member, lose.span)
            for each in module.processes
            if each.variable in volatile and not each.starts_with_constant
        ]
        return [*(stmt.Lose(owner, member, within, span=lose.span) for owner in losing), *restarts]

    def _reject_nothing_to_lose(
        self, lose: tree.Lose, name: str, module: Module, within: str
    ) -> None:
        # This is no error if `without` may have made all variables durable, or for `lose all` in a
        # module, which does not know the variables of the protocol that uses it.
        if self.terms.closed or (module.instance and not within):
            return
        help = ["mark the variables that a crash resets: `volatile role: Role = Idle`"]
        if within:
            help.append(
                "to reset the variables of the protocol and of other modules too, write `lose all "
                f"{shortened(lose.owner.span)}`"
            )
        self.terms.error(
            "nothing-to-lose",
            f"`{name}` has no volatile variables{' in this module' if within else ''}",
            lose.owner.span,
            notes=("`lose` resets only `volatile` variables; all others survive a crash",),
            help=help,
        )


def _within(lose: tree.Lose, module: Module) -> str:
    """Return the module instance to which a `lose` of a member is limited; "" if there is none."""
    return "" if lose.everything else module.instance
