"""Elaborates actions, faults and the steps of processes into the actions of a model."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TypeAlias

from attrs import Factory, evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import (
    Action,
)
from modelcheck.core.model.settings import FINITE, FaultBudget
from modelcheck.core.model.types import Nothing, Type
from modelcheck.core.model.visit import walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.fairness import (
    fairness_of,
    make_process_fair,
    share_fairness,
)
from modelcheck.language.resolve.declarations.lose import key_of
from modelcheck.language.resolve.declarations.operations import with_guards_first
from modelcheck.language.resolve.declarations.ownership import Ownership
from modelcheck.language.resolve.declarations.processes.expansion import (
    Expansion,
)
from modelcheck.language.resolve.declarations.sequential import validate_order
from modelcheck.language.resolve.declarations.statements import ACTION, BodyWrites, Statements
from modelcheck.language.resolve.expressions.binders import bind
from modelcheck.language.resolve.expressions.terms import Elaborator
from modelcheck.language.resolve.symbols import intervals
from modelcheck.language.resolve.symbols.intervals import is_number
from modelcheck.language.resolve.symbols.names import (
    Placed,
    SymbolTable,
)
from modelcheck.language.resolve.symbols.scope import ExpressionSite, Scope
from modelcheck.language.resolve.symbols.variables import is_member
from modelcheck.support.lazy_attrs import frozen

GUARD = ExpressionSite("a guard")
BOUND = ExpressionSite("a fault bound", state=False)

Budgets: TypeAlias = Mapping[str, FaultBudget]
"""The fault budgets that a check sets, by fault name."""


@frozen(eq=False)
class ActionBuilder:
    """Builds the actions of one protocol, whose state and processes have been declared.

    budgets  the fault budgets that replace those of the file
    returns  the types of the values that each action returns; `_assemble` adds them
    """

    module: SymbolTable
    terms: Elaborator
    statements: Statements
    processes: Mapping[str, Expansion]
    budgets: Budgets
    returns: dict[str, list[Type]] = Factory(dict)

    def action(self, declared: tree.Action, module: SymbolTable) -> Action:
        """Elaborate an action or fault of the protocol or of one of its module instances."""
        with self.terms.collector.inside(module.instance):
            binders, inner = bind(self.terms, declared.binders, Scope(module, GUARD))
            written = BodyWrites()
            body = self.statements.body(declared.body, inner.at(ACTION), written)
            validate_order(body, binders, module, self.terms, written.calls)
            return self._assemble(declared, module, binders, body, written)

    def steps_of(self, process: Expansion) -> Iterator[Action]:
        """Yield the steps of a process as ordinary actions, in the order of the text."""
        owner = process.entity.owner
        for declared, binders, body, written in process.actions():
            action = self._assemble(declared, self.module, binders, body, written)
            # `process` is the index of the argument that acts. A process's member is always first.
            yield evolve(action, process=None if owner.key is None else 0, group=owner.name)

    def with_connections(self, actions: list[Action], placed: Sequence[Placed]) -> list[Action]:
        """Find which connections each `lose` crashes, and return the actions with these crashes.

        The `FileFacts` keep the connections for the models of checks and proofs.
        """
        volatile = (variable for variable in self.module.state.variables if variable.volatile)
        # Each type whose values have state that a crash resets, with the instance that keeps it.
        keys = [
            (variable.owner.key, variable.module)
            for variable in volatile
            if variable.owner.key is not None
        ]
        for reaction in self.statements.reactions:
            keys.append((key_of(reaction, self.terms), reaction.module.instance))
        crashes = list(self.statements.crashes.values())
        found = Ownership(self.module, actions, crashes, keys, self.terms.collector).connections()
        if found.keys() <= self.module.state.facts.connections.keys():
            return actions
        self.module.state.facts.add_connections(found)
        # The actions with these crashes now call more `on lose` blocks, which must be checked
        # against their other lines.
        spans = {crash.span for crash in found}
        stale = {a.name for a in actions if any(reset.span in spans for reset in _resets_in(a))}
        self.statements.forget_effects()
        again: list[Action] = []
        for declaration, module in placed:
            if isinstance(declaration, tree.Action) and declaration.name.name in stale:
                again.append(self.action(declaration, module))
        for process in self.module.lowered:
            if not stale.isdisjoint(process.steps):
                again += self.steps_of(self.processes[process.declaration.name.name])
        replaced = {action.name: action for action in again}
        return [replaced.get(action.name, action) for action in actions]

    def with_fairness(self, actions: Sequence[Action], placed: Sequence[Placed]) -> list[Action]:
        """Return the actions with the fairness that `fair one of` and `fair process` give them."""
        collector = self.terms.collector
        fair = list(actions)
        for declaration, _ in placed:
            if isinstance(declaration, tree.FairGroup):
                share_fairness(declaration, fair, collector)
        for process in self.module.lowered:
            make_process_fair(process.declaration, fair, collector)
        return fair

    def _assemble(
        self,
        declared: tree.Action,
        module: SymbolTable,
        binders: tuple[core.Binder, ...],
        body: tuple[stmt.Statement, ...],
        written: BodyWrites,
    ) -> Action:
        """Build an action from its elaborated parameters and body.

        `written.calls` are the body's calls of operations, whose guards may stand below updates.
        """
        name = declared.name.name
        if written.calls:
            body = with_guards_first(body)
        # An action that the check removes with `without` stays in the model, but is never enabled.
        if declared.rule is not None and self.terms.leaves_out(declared, module):
            never = core.Truth(False, span=declared.rule.span)
            body = (stmt.Guard(never, span=never.span), *body)
        self.returns[name] = written.returns
        budget = self._fault_budget(declared, module)
        # `faults crash = any` replaces the declared budget, so the fault need not stop.
        has_declared_budget = declared.at_most is not None and name not in self.budgets
        is_open = self.terms.general and has_declared_budget and budget is None
        fairness = fairness_of(declared, binders, body, self.terms.collector)
        member_position, group = self._acting_member(binders, body)
        return Action(
            name,
            fault=declared.fault,
            binders=binders,
            body=body,
            fairness=fairness,
            at_most=budget if isinstance(budget, int) else None,
            counter=None,
            process=member_position,
            group=group,
            is_finite=budget == FINITE or is_open,
            doc=declared.doc,
            span=declared.name.span,
        )

    def _acting_member(
        self, binders: tuple[core.Binder, ...], body: tuple[stmt.Statement, ...]
    ) -> tuple[int | None, str | None]:
        """Return the position of the first argument that indexes an `each` group, and the group.

        The group follows from the argument's type, or for a plain number from how the body uses it.
        Return (None, None) if there is no such argument.
        """
        if all(owner.key is None for owner in self.module.state.owners):
            return None, None
        for position, binder in enumerate(binders):
            for owner in self.module.state.owners:
                if owner.key is not None and is_member(binder.type, owner.key):
                    return position, owner.name
            if is_number(binder.type) and (
                group := _group_indexed_by(binder.name, (binders, body), set())
            ):
                return position, group
        return None, None

    def _fault_budget(self, declared: tree.Action, module: SymbolTable) -> FaultBudget:
        """Return how often a fault may happen; None if that is unlimited or has no value yet."""
        own: int | None = None
        if isinstance(declared.at_most, tree.Finite):
            return self.budgets.get(declared.name.name, FINITE)
        if declared.at_most is not None:
            elaborated = self.terms.number(declared.at_most, Scope(module, BOUND))
            own = intervals.constant(elaborated.type)
            if (
                own is None
                and self.terms.purpose.instantiated
                and not isinstance(elaborated.type, Nothing)
            ):
                own = self.terms.constant_value(elaborated)
                # A proof turns a set or map that it leaves open into a state variable.
                if self.terms.general and (read := variables_read(elaborated)):
                    self._reject_open_bound(declared, next(iter(read)).name)
            if own is not None and own < 0:
                self.terms.collector.error(
                    "negative-bound",
                    f"`at most` must not be negative, but is {own}",
                    declared.at_most.span,
                    help=("give the number of times that the fault may happen: 0 or more",),
                )
        if declared.fault and declared.name.name in self.budgets:
            return self.budgets[declared.name.name]
        return own

    def _reject_open_bound(self, declared: tree.Action, name: str) -> None:
        assert declared.at_most is not None
        self.terms.collector.error(
            "for-any-fault-bound",
            f"the bound of `{declared.name.name}` depends on `{name}`, which has no fixed value "
            "in this proof",
            declared.at_most.span,
            notes=("`at most` can depend on arbitrary numbers, but not on arbitrary sets or maps",),
            help=(f"use a numeric parameter as the budget, or set `{name}` in the proof",),
        )


def _resets_in(action: Action) -> Iterator[stmt.Lose]:
    return (node for node in walk(action.body, terms=False) if isinstance(node, stmt.Lose))


def _group_indexed_by(name: str, part: object, seen: set[tuple[int, str]]) -> str | None:
    """Return the first `each` group that `name` indexes, following calls of `let`s and effects."""
    for node in walk(part, called=False):
        match node:
            case core.Read(variable, core.Name(index)) | stmt.Place(variable, core.Name(index)) if (
                index == name
            ):
                return variable.owner.name
            case stmt.Lose(owner, core.Name(index)) if index == name:
                return owner.name
            case core.Call() | stmt.Invoke():
                called = node.function if isinstance(node, core.Call) else node.effect
                for (inner, _), given in zip(called.parameters, node.arguments, strict=True):
                    if (
                        isinstance(given, core.Name)
                        and given.name == name
                        and (id(called), inner) not in seen
                    ):
                        seen.add((id(called), inner))
                        if group := _group_indexed_by(inner, called.body, seen):
                            return group
    return None
