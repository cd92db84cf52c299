"""What elaboration notices on its way, apart from the expressions that it builds."""

from __future__ import annotations

from attrs import Factory, evolve

from modelcheck.core.model.removed_rules import RemovedRule, Replacement
from modelcheck.language.parse import tree
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span


@define(eq=False)
class ElaborationNotes:
    """The notes of one elaboration. Each field is changed by one method of this class.

    bindings          where each name was last bound, even if it is now out of scope
    removed           the places of the named rules that `without` has removed
    absent            the false condition of each `use ... if`, by symbol table and name
    usage_questions   for each `used(...)` of a module instance, the declarations that it names
    has_fresh_values  whether a `fresh(T)` has been elaborated, whose placeholder must be expanded
    """

    bindings: dict[str, Span] = Factory(dict)
    removed: dict[Span, RemovedRule] = Factory(dict)
    absent: dict[tuple[SymbolTable, str], Span] = Factory(dict)
    usage_questions: dict[Declared, set[Declared]] = Factory(dict)
    has_fresh_values: bool = False

    def for_message(self) -> ElaborationNotes:
        """Return notes that share the containers of these, except `removed`, which is reported."""
        return evolve(self, removed={})

    def add_binding(self, name: str, at: Span) -> None:
        """Note that a local name is bound."""
        self.bindings[name] = at

    def add_removed(self, part: tree.Node, becomes: Replacement) -> None:
        """Note what a named rule that the check removes turns into."""
        assert isinstance(part, tree.MayBeRule) and part.rule is not None
        self.removed[part.span] = RemovedRule(part.rule.name, part.span, becomes)

    def add_absent(self, table: SymbolTable, name: str, condition: Span) -> None:
        """Note that the settings rule out a `use ... if`."""
        self.absent[table, name] = condition

    def add_usage_question(self, question: Declared, named: set[Declared]) -> None:
        """Note a `used(...)`."""
        self.usage_questions[question] = named

    def add_fresh_value(self) -> None:
        """Note a `fresh(T)`."""
        self.has_fresh_values = True
