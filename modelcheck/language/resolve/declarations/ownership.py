"""Decides which connections each `lose` of a process crashes, from the calls of that process.

A module may keep state, such as locks, for each value of a client type. If the process `relay`
calls `db.begin(Relay)` and nothing else uses `Relay`, then the process *owns* that connection,
and the crash `lose relay` applies to `Relay` too.

Where the calls do not decide it, the file must say what it means: by a `lose` of the connection
beside that of the process, or by `lose only`. To guess would be unsound either way: state that
survives a crash hides bugs, and so does a lock that a crash releases by mistake.

use     a call of a module, or an access to a volatile variable, for some client
rival   a use of a possibly equal value by another process, or by an action outside processes
beside  in the same block, or in one around or inside it
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action
from modelcheck.core.model.types import Type, Union, origin_of
from modelcheck.core.model.visit import walk
from modelcheck.language.resolve.declarations.client_uses import ClientUse, ClientUses
from modelcheck.language.resolve.declarations.lose import Crash
from modelcheck.language.resolve.expressions.context import shortened
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.language.resolve.symbols.processes import ProcessEntity
from modelcheck.language.resolve.symbols.types import spelled
from modelcheck.language.resolve.symbols.value_patterns import (
    Known,
    OwnedConnection,
    Unknown,
    ValuePattern,
    overlap,
    parts,
    shown,
)
from modelcheck.language.resolve.symbols.variables import is_member
from modelcheck.support.diagnostics import Collector, Label, Severity
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import one_line


@define(eq=False)
class Ownership:
    """The analysis of one protocol, whose actions have been type-checked without errors.

    crashes  all its `lose` statements, also those of modules
    keys     each type with volatile variables or an `on lose` block, and the instance with these
    """

    protocol: SymbolTable
    actions: Sequence[Action]
    crashes: Sequence[Crash]
    keys: Sequence[tuple[Type, str]]
    collector: Collector

    @cached_property
    def _finder(self) -> ClientUses:
        nodes = walk(tuple(self.actions), terms=False)
        effects = (node for node in nodes if isinstance(node, stmt.Effect))
        return ClientUses(
            self.keys, {Declared(effect.module, effect.span): effect for effect in effects}
        )

    def connections(self) -> dict[Declared, list[OwnedConnection]]:
        """Return the connections of each `lose` that has any, and report the undecided ones."""
        found = {}
        if any(not self._has_owner(key) for key, _ in self.keys):
            for crash in self.crashes:
                if not crash.statement.only and (owned := self._connections_of(crash)):
                    found[crash.place] = owned
        return found

    def _connections_of(self, crash: Crash) -> list[OwnedConnection]:
        """Return the connections that a `lose` crashes implicitly; none after an ambiguity."""
        processes = [
            process for process in self.protocol.state.processes if process.owner in crash.groups
        ]
        owned: list[OwnedConnection] = []
        undecided: list[tuple[ClientUse, ClientUse | None]] = []
        for use in (use for process in processes for use in self._uses_by_process[process]):
            if self._belongs_to_member(use) or not _may_be_own(use, crash):
                continue
            rivals = [
                other_use
                for other_use in self._uses_by_other_processes(processes)
                if _also_claims(other_use, use)
            ]
            if not use.writes and any(r.writes and isinstance(r.pattern, Known) for r in rivals):
                continue  # it only looks at the connection of another process
            rivals += (
                other_use
                for _, other_use in self._uses_by_plain_actions
                if _also_claims(other_use, use)
            )
            # The declaration of the type. Only a union or a named range has one.
            origin = origin_of(use.type)
            if origin is None or rivals or not _is_definite(use, crash):
                undecided.append((use, next(iter(rivals), None)))
            elif self._is_sometimes_named(use, crash):
                self._reject(crash, use, None)
                return []
            elif other := self._overlapping_lose(use, crash):
                self._reject_overlap(crash, use, other)
                return []
            else:
                owned.append(OwnedConnection(origin, use.pattern))
        if crash.member is None:
            undecided += ((use, None) for use in self._possible_uses_by_group(crash))

        named = [c.member for c in self.crashes if c.member and c.is_beside(crash)]
        # The file settles an undecided use by a `lose` of that value beside this one.
        for use, rival in undecided:
            patterns = (pattern for _, pattern in self._loses_beside(crash, use.type))
            if not any(overlap(pattern, use.pattern) for pattern in patterns):
                self._reject(crash, use, rival)
                return []
        # An `on lose` block must not run twice for a connection that the file crashes itself.
        written = [
            (origin_of(member.type), self._finder.pattern_of(member, {})) for member in named
        ]
        return [connection for connection in dict.fromkeys(owned) if connection not in written]

    def _is_sometimes_named(self, use: ClientUse, crash: Crash) -> bool:
        """Return true if a value has its own `lose` beside a crash, which may not be executed."""
        for other, pattern in self._loses_beside(crash, use.type):
            # It must be in the same block or one around it, and no named rule that a check can
            # remove.
            is_certain = other.block.contains(crash.block) and other.statement.rule is None
            if pattern == use.pattern and not is_certain:
                return True
        return False

    def _overlapping_lose(self, use: ClientUse, crash: Crash) -> Crash | None:
        """Return a `lose` beside a crash that may or may not name an owned connection.

        To crash the connection as well could run its `on lose` block twice, and not to crash it
        could let its state survive.
        """
        for other, pattern in self._loses_beside(crash, use.type):
            if overlap(pattern, use.pattern):
                is_same_value = pattern == use.pattern and not _has_part(use, Unknown.ANY)
                if not is_same_value:
                    return other
        return None

    def _loses_beside(self, crash: Crash, type_: Type) -> Iterator[tuple[Crash, ValuePattern]]:
        """Yield each `lose` of a value of a type beside a crash, with the pattern of that value."""
        for other in self.crashes:
            if other.member and other.is_beside(crash) and is_member(other.member.type, type_):
                yield other, self._finder.pattern_of(other.member, {})

    @cached_property
    def _uses_by_process(self) -> dict[ProcessEntity, list[ClientUse]]:
        found = {}
        for process, lowered in zip(
            self.protocol.state.processes, self.protocol.lowered, strict=True
        ):
            steps = [action for action in self.actions if action.name in lowered.steps]
            found[process] = self._finder.of_process(process, steps)
        return found

    def _uses_by_other_processes(self, processes: Sequence[ProcessEntity]) -> Iterator[ClientUse]:
        for process, uses in self._uses_by_process.items():
            if process not in processes:
                yield from uses

    @cached_property
    def _uses_by_plain_actions(self) -> list[tuple[Action, ClientUse]]:
        """The uses by the protocol's own actions outside processes. A fault is nobody's step."""
        steps = {name for process in self.protocol.lowered for name in process.steps}
        own = (action for action in self.actions if "." not in action.name and not action.fault)
        plain = (action for action in own if action.name not in steps)
        return [(action, use) for action in plain for use in self._finder.of_action(action)]

    def _possible_uses_by_group(self, crash: Crash) -> list[ClientUse]:
        """Return the calls by actions that may be those of a group, as they use its variables."""
        found = []
        for action, use in self._calls_outside_processes():
            nodes = (node for node in walk(action) if isinstance(node, core.Read | stmt.Place))
            if any(n.variable.owner in crash.groups and not n.variable.module for n in nodes):
                found.append(use)
        return found

    def _calls_outside_processes(self) -> Iterator[tuple[Action, ClientUse]]:
        """Yield the calls of modules whose client is a constant that no process or member owns."""
        of_processes = [use for uses in self._uses_by_process.values() for use in uses]
        for action, use in self._uses_by_plain_actions:
            if not use.module or not isinstance(use.pattern, Known) or self._belongs_to_member(use):
                continue
            if not any(
                process_use.writes and _also_claims(process_use, use)
                for process_use in of_processes
            ):
                yield action, use

    def _has_owner(self, type_: Type) -> bool:
        """Return true if each value of a type runs a process, or is a part of a module."""
        if (origin := origin_of(type_)) and origin.instance:
            return True
        keys = (process.owner.key for process in self.protocol.state.processes)
        return any(key is not None and is_member(type_, key) for key in keys)

    def _belongs_to_member(self, use: ClientUse) -> bool:
        """Return true if a value is or contains a member, whose `lose` applies to it anyway."""
        lost = [crash.member.type for crash in self.crashes if crash.member]
        for position, (pattern, type_) in enumerate(parts(use.pattern, use.type)):
            if self._has_owner(type_):
                return True
            # A fault that cuts any connection says nothing about whose the connection is.
            is_connection = position == 0 and isinstance(type_, Union)
            is_lost = any(is_member(lost_type, type_) for lost_type in lost)
            if pattern is Unknown.ANY and is_lost and not is_connection:
                return True
        return False

    def _reject(self, crash: Crash, use: ClientUse, rival: ClientUse | None) -> None:
        target = shortened(crash.statement.owner.span)
        value = f"a `{spelled(use.type)}`"
        statement = "a `lose` of that value"
        if isinstance(use.pattern, Known):
            value = f"`{shown(use.pattern, use.type)}`"
        if all(isinstance(pattern, Known) for pattern, _ in parts(use.pattern, use.type)):
            statement = f"`lose {shown(use.pattern, use.type)}`"
        labels = [Label(one_line(use.span), "used here")] if use.span else []
        if rival is not None and rival.span is not None and rival.span != use.span:
            labels.append(Label(one_line(rival.span), "and by another process or action here"))
        advice = [
            f"if it is a connection of `{target}`, add {statement} beside this line",
            f"if it is not, write `lose only {target}`, which crashes no connection",
        ]
        if crash.place.instance:
            advice = ["if the process owns it, make the member a field of the connection: `Of(w)`"]
        self.collector.error(
            "ambiguous-connection",
            f"cannot tell whether `lose {target}` also crashes {value}",
            one_line(crash.statement.span),
            labels=labels,
            notes=("a process owns a connection if it names that value, and nothing else uses it",),
            help=advice,
            # The user of a module cannot change its `lose`.
            severity=Severity.WARNING if crash.place.instance else Severity.ERROR,
        )

    def _reject_overlap(self, crash: Crash, use: ClientUse, other: Crash) -> None:
        target = shortened(crash.statement.owner.span)
        value = shown(use.pattern, use.type)
        self.collector.error(
            "ambiguous-connection",
            f"`lose {target}` crashes `{value}`, which another `lose` may crash too",
            one_line(crash.statement.span),
            labels=[Label(one_line(other.statement.span), "this may be the same connection")],
            help=(f"write `lose only {target}`, and one `lose` for each connection that crashes",),
        )


def _may_be_own(use: ClientUse, crash: Crash) -> bool:
    """Return false for a use that is no sign of ownership, such as a read of any client's state."""
    if crash.member is None and _has_part(use, Unknown.VARYING):
        return use.writes or bool(use.module)
    return (use.writes and bool(use.module)) or _is_definite(use, crash)


def _is_definite(use: ClientUse, crash: Crash) -> bool:
    """Return true if a value tells the crashing process from others, and from its other members."""
    if _has_part(use, Unknown.VARYING):
        return False
    if crash.member is None:
        return isinstance(use.pattern, Known)
    return _has_part(use, Unknown.MEMBER)


def _has_part(use: ClientUse, unknown: Unknown) -> bool:
    return any(pattern is unknown for pattern, _ in parts(use.pattern, use.type))


def _also_claims(other: ClientUse, use: ClientUse) -> bool:
    """Return true if another process or action has as good a claim to a value."""
    is_claim = other.writes or (not use.writes and isinstance(other.pattern, Known))
    return is_claim and is_member(other.type, use.type) and overlap(other.pattern, use.pattern)
