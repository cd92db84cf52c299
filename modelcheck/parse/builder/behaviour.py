"""Trees of names, state and actions."""

from __future__ import annotations

from typing import Any

from attrs import evolve
from lark import Token

from modelcheck.lazy_attrs import frozen
from modelcheck.parse import tree as t
from modelcheck.parse.builder.base import Block, Names, Parameters, present
from modelcheck.parse.builder.terms import TermMaker
from modelcheck.source import Span


@frozen
class Protocol(t.Node):
    """The line `protocol X`."""

    name: t.Identifier


def modifier_of(token: Token | None) -> Any:
    """The word before a variable."""
    return None if token is None else str(token)


class BehaviourMaker(TermMaker):
    """Methods for the rules of a declaration that says what can happen, and of a statement."""

    # --- declarations of names ---------------------------------------------------

    def protocol(self, span: Span, name: t.Identifier) -> Protocol:
        return Protocol(name, span=span)

    def import_(self, span: Span, path: Token, *names: t.Identifier) -> t.Import:
        return t.Import(
            str(path)[1:-1], names, path_span=self._span(path), doc=self._doc(span), span=span
        )

    def param(
        self, span: Span, word: Token, names: Names, type: t.TypeRef, default: t.Term | None
    ) -> t.Parameter:
        axis = word.type == "AXIS"
        return t.Parameter(names, type, default, axis, doc=self._doc(span), span=span)

    def rule_axis(self, span: Span, word: Token, *names: t.Identifier) -> t.RuleAxis:
        return t.RuleAxis(names, doc=self._doc(span), span=span)

    def named(self, span: Span, rule: t.Identifier, part: Any) -> Any:
        doc = {"doc": self._doc(span)} if isinstance(part, t.Declaration) else {}
        return evolve(part, rule=rule, **doc)

    def named_variable(self, span: Span, rule: t.Identifier, *parts: Any) -> t.Variable:
        return evolve(self.variable_with_initial(span, *parts), rule=rule)

    def dotted(self, span: Span, *names: t.Identifier | None) -> t.Identifier:
        return t.Identifier(".".join(each.name for each in present(names)), span=span)

    def union(self, span: Span, name: t.Identifier, *forms: t.Form) -> t.Union:
        return t.Union(name, forms, doc=self._doc(span), span=span)

    def record(
        self, span: Span, name: t.Identifier, fields: tuple[t.FieldDeclaration, ...]
    ) -> t.Union:
        form_span = Span(self.source, name.span.start, span.end)
        form = t.Form(name, fields, span=form_span)
        return t.Union(name, (form,), doc=self._doc(span), span=span)

    def type_parameter(self, span: Span, name: t.Identifier, kind: Token) -> t.TypeParameter:
        return t.TypeParameter(name, "sort" if kind.type == "SORT" else "type", span=span)

    # --- state -------------------------------------------------------------------

    def state(self, span: Span, *groups: t.Group) -> t.State:
        return t.State(groups, doc=self._doc(span), span=span)

    def each_group(
        self,
        span: Span,
        member: t.Identifier | None,
        name: t.Identifier,
        variables: tuple[t.Variable, ...],
    ) -> t.Group:
        return t.Group("each", name, variables, member, doc=self._doc(span), span=span)

    def single_group(
        self, span: Span, name: t.Identifier, variables: tuple[t.Variable, ...]
    ) -> t.Group:
        self.structure.place_name(name, "group")
        return t.Group("single", name, variables, doc=self._doc(span), span=span)

    def channel_group(
        self, span: Span, name: t.Identifier, variables: tuple[t.Variable, ...]
    ) -> t.Group:
        self.structure.place_name(name, "group")
        return t.Group("channel", name, variables, doc=self._doc(span), span=span)

    def variable(
        self, span: Span, modifier: Token | None, name: t.Identifier, type: t.TypeRef
    ) -> t.Variable:
        return t.Variable(name, type, modifier_of(modifier), doc=self._doc(span), span=span)

    def variable_with_initial(
        self,
        span: Span,
        modifier: Token | None,
        name: t.Identifier,
        type: t.TypeRef,
        initial: t.Term,
    ) -> t.Variable:
        doc = self._doc(span)
        return t.Variable(name, type, modifier_of(modifier), initial=initial, doc=doc, span=span)

    def variable_with_choice(
        self,
        span: Span,
        modifier: Token | None,
        name: t.Identifier,
        type: t.TypeRef,
        choice: t.Domain,
    ) -> t.Variable:
        doc = self._doc(span)
        return t.Variable(name, type, modifier_of(modifier), choice=choice, doc=doc, span=span)

    # --- actions -----------------------------------------------------------------

    def action(
        self,
        span: Span,
        fairness: t.Fairness | None,
        name: t.Identifier,
        binders: tuple[t.Binder, ...] | None,
        at_most: t.Term | None,
        body: Block,
    ) -> t.Action:
        self.structure.guards(body)
        if at_most is not None:
            self.structure.bound_on_action(name, at_most)
        return t.Action(
            name, False, fairness, binders or (), at_most, body, doc=self._doc(span), span=span
        )

    def fault(
        self,
        span: Span,
        fairness: t.Fairness | None,
        name: t.Identifier,
        binders: tuple[t.Binder, ...] | None,
        at_most: t.Term | None,
        body: Block,
    ) -> t.Action:
        self.structure.guards(body)
        if fairness is not None:
            self.structure.fair_fault(name, fairness)
        return t.Action(
            name, True, None, binders or (), at_most, body, doc=self._doc(span), span=span
        )

    def fairness(self, span: Span, strongly: Token | None, per: Names | None) -> t.Fairness:
        return t.Fairness(strongly is not None, per, span=span)

    def fair_group(self, span: Span, fairness: t.Fairness, *names: t.Identifier) -> t.FairGroup:
        return t.FairGroup(fairness, names, doc=self._doc(span), span=span)

    def choices(self, span: Span, binders: tuple[t.Binder, ...]) -> tuple[t.Binder, ...]:
        return binders

    def effect(
        self, span: Span, name: t.Identifier, parameters: Parameters, body: Block
    ) -> t.Effect:
        self.structure.place_name(name, "effect")
        self.structure.no_guards(body, "an effect")
        return t.Effect(name, parameters, body, doc=self._doc(span), span=span)

    def limit(self, span: Span, word: Token, condition: t.Term) -> t.When:
        return t.When(condition, limit=True, span=span)

    def update(self, span: Span, place: t.Term, operator: Token, value: t.Term) -> t.Update:
        match str(operator):
            case "+=":
                return t.Update(place, "+=", value, span=span)
            case "-=":
                return t.Update(place, "-=", value, span=span)
        return t.Update(place, ":=", value, span=span)

    def if_statement(
        self, span: Span, condition: t.Term, block: Block, *rest: Any
    ) -> t.IfStatement:
        elifs: list[tuple[t.Term, Block]] = list(rest[:-1])
        otherwise: Block | None = rest[-1]
        branches = ((condition, block), *elifs)
        for _, branch in branches:
            self.structure.no_guards(branch, "an `if` block")
        self.structure.no_guards(otherwise or (), "an `else` block")
        return t.IfStatement(branches, otherwise, span=span)

    def elif_(self, span: Span, condition: t.Term, block: Block) -> tuple[t.Term, Block]:
        return condition, block

    def for_(self, span: Span, binders: tuple[t.Binder, ...], body: Block) -> t.For:
        self.structure.no_guards(body, "a `for` block")
        return t.For(binders, body, span=span)

    def effect_call(
        self, span: Span, effect: t.Identifier, arguments: tuple[t.Term, ...] | None
    ) -> t.EffectCall:
        return t.EffectCall(effect, arguments or (), span=span)

    def part_effect(self, span: Span, *parts: Any) -> t.EffectCall:
        call = self.part_call(span, *parts)
        return t.EffectCall(call.function, call.arguments, span=span)

    def call_marker(
        self,
        span: Span,
        object: t.Identifier,
        operation: t.Identifier,
        arguments: tuple[t.Term, ...] | None,
        caller: t.Term,
    ) -> t.CallMarker:
        return t.CallMarker(object, operation, arguments or (), caller, span=span)

    def return_nothing(self, span: Span, caller: t.Term) -> t.ReturnMarker:
        return t.ReturnMarker(None, caller, span=span)
