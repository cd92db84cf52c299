"""Builds the syntax nodes for declarations of names, state and actions, and for statements."""

from __future__ import annotations

from typing import Any

from attrs import evolve
from lark import Token

from modelcheck.lazy_attrs import frozen
from modelcheck.parse import tree as t
from modelcheck.parse.builder.base import Block, Names, Parameters
from modelcheck.parse.builder.terms import TermMaker
from modelcheck.source import Span


@frozen
class Protocol(t.Node):
    """The syntax node for the header line `protocol X`."""

    name: t.Identifier


class BehaviourMaker(TermMaker):
    """Builder methods for the grammar rules of types, state, actions and statements."""

    # --- declarations of names ---------------------------------------------------

    def protocol(self, span: Span, name: t.Identifier) -> Protocol:
        """Build the node for the header line `protocol X`."""
        return Protocol(name, span=span)

    def import_(self, span: Span, path: Token, *names: t.Identifier) -> t.Import:
        """Build the node for an `import` declaration."""
        return t.Import(str(path)[1:-1], names, path_span=self._span(path), span=span)

    def param(
        self, span: Span, word: Token, names: Names, type: t.TypeRef, default: t.Term | None
    ) -> t.Parameter:
        """Build the node for a `param` or `axis` declaration of parameters."""
        axis = word.type == "AXIS"
        return t.Parameter(names, type, default, axis, span=span)

    def rule_axis(self, span: Span, word: Token, *names: t.Identifier) -> t.RuleAxis:
        """Build the node for an `axis` declaration that lists named rules."""
        return t.RuleAxis(names, span=span)

    def named(self, span: Span, rule: t.Identifier, part: Any) -> Any:
        """Attach a rule name to the node of a statement or declaration."""
        return evolve(part, rule=rule)

    def named_variable(self, span: Span, rule: t.Identifier, *parts: Any) -> t.Variable:
        """Build the node for a state variable whose declaration is a named rule."""
        return evolve(self.variable_with_initial(span, *parts), rule=rule)

    def dotted(self, span: Span, *names: t.Identifier) -> t.Identifier:
        """Build one identifier from names that are joined by dots."""
        return t.Identifier(".".join(each.name for each in names), span=span)

    def record(
        self, span: Span, name: t.Identifier, fields: tuple[t.FieldDeclaration, ...]
    ) -> t.Union:
        """Build the node for `type T(x: X)`: a union with the single variant `T`."""
        form_span = Span(self.source, name.span.start, span.end)
        form = t.Form(name, fields, span=form_span)
        return t.Union(name, (form,), span=span)

    # --- state -------------------------------------------------------------------

    def each_group(
        self,
        span: Span,
        member: t.Identifier | None,
        name: t.Identifier,
        variables: tuple[t.Variable, ...],
    ) -> t.Group:
        """Build the node for an `each` group, whose variables exist once for each member."""
        return t.Group("each", name, variables, member, span=span)

    def single_group(
        self, span: Span, name: t.Identifier, variables: tuple[t.Variable, ...]
    ) -> t.Group:
        """Build the node for a group of variables with a single owner."""
        self.structure.place_name(name, "group")
        return t.Group("single", name, variables, span=span)

    def channel_group(
        self, span: Span, name: t.Identifier, variables: tuple[t.Variable, ...]
    ) -> t.Group:
        """Build the node for a `channel` group of variables."""
        self.structure.place_name(name, "group")
        return t.Group("channel", name, variables, span=span)

    def variable(
        self,
        span: Span,
        private: Token | None,
        modifier: Token | None,
        name: t.Identifier,
        type: t.TypeRef,
    ) -> t.Variable:
        """Build the node for a state variable without an initial value."""
        word: Any = modifier and str(modifier)
        return t.Variable(name, type, word, private=private is not None, span=span)

    def variable_with_initial(self, span: Span, *parts: Any) -> t.Variable:
        """Build the node for a state variable with an initial value."""
        *head, initial = parts
        return evolve(self.variable(span, *head), initial=initial)

    def variable_with_choice(self, span: Span, *parts: Any) -> t.Variable:
        """Build the node for a state variable whose initial value is chosen from a domain."""
        *head, choice = parts
        return evolve(self.variable(span, *head), choice=choice)

    # --- actions -----------------------------------------------------------------

    def action(
        self,
        span: Span,
        fairness: t.Fairness | None,
        name: t.Identifier,
        binders: tuple[t.Binder, ...] | None,
        at_most: t.Term | None,
        body: Block | None,
    ) -> t.Action:
        """Build the node for an action, and report misplaced guards or an `at most`."""
        body = body or ()
        self.structure.guards(body)
        if at_most is not None:
            self.structure.bound_on_action(name, at_most)
        return t.Action(name, False, fairness, binders or (), at_most, body, span=span)

    def fault(
        self,
        span: Span,
        fairness: t.Fairness | None,
        name: t.Identifier,
        binders: tuple[t.Binder, ...] | None,
        at_most: t.Term | None,
        body: Block | None,
    ) -> t.Action:
        """Build the node for a fault, and report misplaced guards or a fairness annotation."""
        body = body or ()
        self.structure.guards(body)
        if fairness is not None:
            self.structure.fair_fault(name, fairness)
        return t.Action(name, True, None, binders or (), at_most, body, span=span)

    def fairness(self, span: Span, strongly: Token | None, per: Names | None) -> t.Fairness:
        """Build the node for a `fair` or `strongly fair` annotation."""
        return t.Fairness(strongly is not None, per, span=span)

    def choices(self, span: Span, binders: tuple[t.Binder, ...]) -> tuple[t.Binder, ...]:
        """Return the binders in an action's parameter list unchanged."""
        return binders

    def effect(
        self, span: Span, name: t.Identifier, parameters: Parameters, body: Block
    ) -> t.Effect:
        """Build the node for an `effect` declaration, and report any guard in its body."""
        self.structure.place_name(name, "effect")
        self.structure.no_guards(body, "an effect")
        return t.Effect(name, parameters, body, span=span)

    def local_let(
        self, span: Span, name: t.Identifier, type: t.TypeRef | None, value: t.Term
    ) -> t.LocalLet:
        """Build the node for a `let` in an action, a process or a property."""
        return t.LocalLet(name, value, type, span=span)

    let_line = local_let

    def if_statement(
        self, span: Span, condition: t.Term, block: Block, *rest: Any
    ) -> t.IfStatement:
        """Build the node for an `if` statement; `rest` is its `elif`s, then its `else` block."""
        elifs: list[tuple[t.Term, Block]] = list(rest[:-1])
        otherwise: Block | None = rest[-1]
        branches = ((condition, block), *elifs)
        for _, branch in branches:
            self.structure.no_guards(branch, "an `if` block")
        self.structure.no_guards(otherwise or (), "an `else` block")
        return t.IfStatement(branches, otherwise, span=span)

    def for_(self, span: Span, binders: tuple[t.Binder, ...], body: Block) -> t.For:
        """Build the node for a `for` statement, and report any guard in its body."""
        self.structure.no_guards(body, "a `for` block")
        return t.For(binders, body, span=span)

    def lose(self, span: Span, word: Token | None, owner: t.Term) -> t.Lose:
        """Build the node for `lose n` or `lose all n`."""
        return t.Lose(owner, word is not None, span=span)

    def on_lose(
        self, span: Span, member: t.Identifier, type: t.Identifier | None, body: Block
    ) -> t.OnLose:
        """Build the node for a module's `on lose` block, and report any guard in its body."""
        self.structure.no_guards(body, "`on lose`")
        named = t.NamedType(type.name, span=type.span) if type else None
        return t.OnLose(member, named, body, span=span)

    def part_effect(self, span: Span, *parts: Any) -> t.EffectCall:
        """Build the node for a statement that calls a module's effect: `module.effect(x)`."""
        call = self.part_call(span, *parts)
        return t.EffectCall(call.function, call.arguments, span=span)
