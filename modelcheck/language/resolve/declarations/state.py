"""Elaborates the `state` block: groups, variables and initial values.

An initial value is a constant (`= 0`), a choice (`in S`), or computed from the member or from
variables above it. A computed one is expressed as a choice of any value of the type, together with
an `init` line `variable == value`.

In `each n in Node`:

    term: 0..3 = 0      Initial(value=0)
    vote: Node = n      Initial(choice=<any Node>), and `forall n in Node: n.vote == n`
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from attrs import Factory

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.analysis.equations import any_value, in_choice, of_all, read_of
from modelcheck.core.analysis.members import types_in
from modelcheck.core.interpreter.choices import domain_values
from modelcheck.core.interpreter.frame import Evaluator, Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import terms as core
from modelcheck.core.model.integers import ALL_INTEGERS, has_integer_keys
from modelcheck.core.model.model import Initial
from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.types import (
    BOOL,
    INT,
    Bag,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.core.model.values import Value, cardinality, is_finite, misfit, show
from modelcheck.core.model.variables import Owner, Variable, is_within
from modelcheck.core.model.visit import walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.privacy import reject_private_outside_module
from modelcheck.language.resolve.expressions.binders import domain_of
from modelcheck.language.resolve.expressions.constructors import big
from modelcheck.language.resolve.expressions.context import checked_as, is_literal
from modelcheck.language.resolve.expressions.fresh import reject_restored_value
from modelcheck.language.resolve.expressions.mismatch import help_for_initial_entry
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.expressions.terms import Elaborator
from modelcheck.language.resolve.symbols.builtins import number_of_values
from modelcheck.language.resolve.symbols.duplicates import is_new, twice
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.language.resolve.symbols.scope import ExpressionSite, Scope
from modelcheck.language.resolve.symbols.types import WIDEST_BIT_SET, describe
from modelcheck.support.diagnostics import Collector, Label
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

LARGEST_KEY = 1 << 17
"""The maximum number of keys of a map or an `each` group."""

_UNUSED_KEYS = Range(0, 0)
"""Stands for the `int` keys of a `proof` variable in a check, which neither reads nor writes it."""

INITIAL = ExpressionSite("an initial value", state=False, fresh="initial")
CHOICE = ExpressionSite("a set of initial values", state=False)


@define(eq=False)
class StateBlock:
    """Elaborates the state variables of a protocol or object and adds them to its symbol table.

    Call `groups` or `variables` first, and then `begin`.

    names  what the model calls the groups and variables, where that may differ from the text
    """

    terms: Elaborator
    module: SymbolTable
    names: Mapping[Declared, str] = Factory(dict)
    _waiting: list[tuple[tree.Variable, Variable, tree.Identifier | None]] = Factory(list)

    def groups(self, state: tree.State) -> None:
        """Declare all groups of a `state` block with their variables."""
        seen: dict[str, Span] = {}
        for group in state.groups:
            if is_new("duplicate-group", group.name, seen, self.terms.collector):
                self.variables(group.variables, self.owner(group), group.member)

    def owner(self, group: tree.Group) -> Owner:
        """Declare the owner of a group. The `each` blocks over one type share their owner."""
        name = group.name
        if group.kind != "each":
            return self.module.state.add_owner(Owner(name.name, group.kind, span=name.span))
        key = self.terms.types.named(name.name, name.span, self.module)
        indexable = isinstance(key, Sort | Range | Int | Nothing) or (
            isinstance(key, Union)
            and not any(isinstance(part, Set | Bag | Seq | Map) for part in types_in(key))
        )
        if not indexable or (self.terms.purpose.instantiated and self.terms.types.is_endless(key)):
            self.terms.error(
                "each-key",
                f"`each` cannot range over {describe(key)}",
                name.span,
                notes=(
                    "a group has one copy per value of a sort, a range, or a union or record "
                    "without collections and unbounded numbers",
                ),
                help=("name such a type, or keep a set of records in a single group instead",),
            )
            key = Range(0, 0)
        called = self._name_in_model(name)
        known = (owner for owner in self.module.state.owners if owner.name == called and owner.key)
        return next(known, None) or self.module.state.add_owner(
            Owner(called, "each", key, span=name.span)
        )

    def _name_in_model(self, name: tree.Identifier) -> str:
        return self.names.get(Declared(self.module.instance, name.span), name.name)

    def _clash(self, declared: tree.Variable, owner: Owner) -> Span | None:
        """Return the position of a namesake in the group, if one of the two declarers sees both.

        A protocol or module sees its own variables, and those of the modules inside it that are not
        private. So two modules side by side may both give a member a variable `reply`.
        """
        instance = self.module.instance
        for other in self.module.state.variables:
            if other.owner is not owner or other.short_name != declared.name.name:
                continue
            sees_other = other.is_within(instance) and not other.private
            is_seen = is_within(instance, other.module) and not declared.private
            if other.module == instance or sees_other or is_seen:
                return other.span
        return None

    def variables(
        self,
        variables: tuple[tree.Variable, ...],
        owner: Owner,
        member: tree.Identifier | None = None,
    ) -> None:
        """Declare the variables of one group in order; `begin` sets their initial values later."""
        instance = self.module.instance
        for declared in variables:
            name = declared.name
            if first := self._clash(declared, owner):
                twice("duplicate-variable", name.name, name.span, first, self.terms.collector)
                continue
            if declared.private and not instance:
                reject_private_outside_module(declared, self.terms.collector)
            called = self._name_in_model(name)
            type_ = self.terms.types.sized(self._type_of(declared), owner.name, called)
            self._validate_type(type_, declared, owner)
            variable = Variable(
                called,
                owner,
                type_,
                position=len(self.module.state.variables),
                volatile=self._is_volatile(declared),
                ghost=declared.modifier in ("ghost", "proof"),
                for_proofs=declared.modifier == "proof",
                module=instance,
                private=declared.private,
                doc=declared.doc,
                span=name.span,
            )
            self.terms.uses.add(name.span, variable)
            self.module.state.add_variable(variable)
            self._waiting.append((declared, variable, member))

    def _type_of(self, declared: tree.Variable) -> Type:
        """Resolve the type of a variable. That of a `proof` variable may have `int` keys."""
        purpose = self.terms.purpose
        # An auxiliary model, such as the abstract side of a refinement, updates `proof` variables.
        if declared.modifier != "proof" or purpose is Purpose.AUXILIARY:
            return self.terms.types.of(declared.type, self.module)
        keys = _UNUSED_KEYS if purpose.is_check else ALL_INTEGERS
        return self.terms.types.of_proof_variable(declared.type, self.module, keys)

    def begin(self, init: list[core.Term] | None = None) -> None:
        """Elaborate the initial values, once all variables have been declared.

        init  output: an equation for each value that reads the member or the state; if None,
              such values are errors
        """
        for declared, variable, member in self._waiting:
            first = Initial(choice=any_value(variable.type))
            if init is not None and (equation := self._equation(declared, variable, member)):
                init.append(equation)
            else:
                first = self._constant_start(declared, variable.type)
                if init is not None and (line := self._open_start(declared, variable, first)):
                    first = Initial(choice=any_value(variable.type))
                    init.append(line)
            self.module.state.set_initial(variable, first)
            if variable.volatile:
                reject_restored_value(self.terms.collector, declared.initial, variable.type)

    def _equation(
        self, declared: tree.Variable, variable: Variable, member: tree.Identifier | None
    ) -> core.Term | None:
        """Build the equation between a variable and its initial value; None for a constant."""
        written = declared.initial
        type_ = variable.type
        # `Primary.epoch` reads the state although it has no lower-case name as an expression.
        may_read = tree.Name | tree.Call | tree.Get
        if written is None or not any(isinstance(n, may_read) for n in tree.nodes((written,))):
            return None
        unnamed = variable.owner.name if variable.owner.key and not member else None
        site = ExpressionSite(
            INITIAL.word, ghosts=variable.ghost, unnamed_member=unnamed, fresh="initial"
        )
        scope = Scope(self.module, site)
        if member and variable.owner.key:
            scope = self.terms.declare(member, variable.owner.key, scope)
        with self.terms.watch(aside=True) as reads:
            value = self.initial(written, type_, scope)
        name = member.name if member else "<member>"
        # The value reads neither the state nor the member, so it is a constant after all.
        if reads.state is None and core.Name(name) not in walk(value, called=False):
            return None
        if has_integer_keys(type_):
            return self._reject_for_integer_keys(variable, written.span)
        later = [
            read_variable
            for read_variable in variables_read(value)
            if read_variable.position >= variable.position
        ]
        if later or variable.volatile:
            self.terms.error(
                "dependent-initial",
                f"the initial value of `{variable.name}` "
                + (
                    "reads a variable that is not declared above it"
                    if later
                    else "is not a constant"
                ),
                written.span,
                notes=() if later else ("`lose` resets a volatile variable to a constant",),
                help=(
                    "move the variables that it reads above this one"
                    if later
                    else "remove `volatile`, and reset the variable with an assignment",
                ),
            )
        self._validate_has_values(variable, declared, written.span)
        value = _checked(variable, value, written.span)
        return of_all(
            variable, name, core.Equal(read_of(variable, name), value, span=declared.span)
        )

    def _reject_for_integer_keys(self, variable: Variable, span: Span) -> core.Term:
        return self.terms.error(
            "dependent-initial",
            f"the initial value of `{variable.name}` is not a constant",
            span,
            notes=("a map with `int` keys starts with the same constant at every key",),
            help=("start with a constant such as `none`, and set the entries in actions",),
        )

    def _constant_start(self, declared: tree.Variable, type_: Type) -> Initial:
        """Elaborate `= constant` or `in S`, and report the values that are known not to fit."""
        initial: core.Term | None = None
        choice: core.Domain | None = None
        scope = Scope(self.module, INITIAL)
        if declared.choice is not None:
            choice = self._choice(declared.choice, type_, declared, scope.at(CHOICE))
            if declared.modifier == "volatile":
                self.terms.error(
                    "volatile-choice",
                    f"the volatile variable `{declared.name.name}` has several initial values",
                    declared.choice.span,
                    notes=(
                        "`lose` resets a volatile variable to its initial value, so there must "
                        "be exactly one",
                    ),
                    help=(
                        "give it one initial value with `=`, and choose other values in an action",
                    ),
                )
        elif declared.initial is not None:
            initial = self.initial(declared.initial, type_, scope)
            if not self.terms.collector.errors and self.terms.settled(initial):
                self._validate_constant(initial, type_, declared, declared.initial.span)
        else:
            self.terms.error(
                "no-initial-value",
                f"`{declared.name.name}` has no initial value",
                declared.name.span,
                help=(
                    "add `= value`"
                    if declared.modifier in ("volatile", "proof")
                    else "add `= value`, or `in S` to start with any member of `S`",
                ),
            )
        return Initial(initial, choice)

    def _is_volatile(self, declared: tree.Variable) -> bool:
        """Return true if a variable is volatile in this check, or in any if none is chosen yet.

        If the declaration is a named rule, `without` swaps volatile and durable.
        """
        if declared.rule is not None and not self.terms.purpose.instantiated:
            return True
        is_volatile = declared.modifier == "volatile"
        if not self.terms.leaves_out(declared, self.module):
            return is_volatile
        self.terms.notes.add_removed(declared, "durable" if is_volatile else "volatile")
        return not is_volatile

    def _open_start(
        self, declared: tree.Variable, variable: Variable, first: Initial
    ) -> core.Term | None:
        """Build an `init` line for an initial value that reads a set or map left open by a proof.

        Return None for any other initial value.
        """
        if not (self.terms.general and (variables := variables_read(first.choice or first.value))):
            return None
        if has_integer_keys(variable.type):
            return self._reject_for_integer_keys(variable, declared.span)
        read = next(iter(variables)).name
        if first.value is None:
            assert first.choice is not None and declared.choice is not None
            fits = _all_fit(variable, first.choice, declared.choice.span)
            chosen = in_choice(variable, first.choice)
            return fits if chosen is None else core.And((fits, chosen), span=declared.span)
        assert declared.initial is not None
        if variable.volatile:
            self.terms.error(
                "for-any-initial-value",
                f"the initial value of `{variable.name}` depends on `{read}`, which has no fixed "
                "value in this proof",
                declared.initial.span,
                notes=("`lose` resets a volatile variable to a constant",),
                help=("reset the variable with an assignment instead of declaring it `volatile`",),
            )
        value = _checked(variable, first.value, declared.initial.span)
        return of_all(variable, "<member>", core.Equal(read_of(variable, "<member>"), value))

    def _choice(
        self, written: tree.Domain, type_: Type, declared: tree.Variable, scope: Scope
    ) -> core.Domain:
        """Elaborate the domain from which a variable's initial value is chosen."""
        choice, of = domain_of(self.terms, written, scope)
        if isinstance(type_, Option) and agree(type_.item, of) and not isinstance(of, Nothing):
            binder = core.Binder("<choice>", choice, type=of, span=written.span)
            item = core.Name(binder.name, type=of, span=written.span)
            some = core.Present(item, type=Option(of), span=written.span)
            values = core.Collect(some, (binder,), type=Set(some.type), span=written.span)
            choice = core.Values(values, span=written.span)
        elif not agree(of, type_):
            self.terms.error(
                "choice-type",
                f"expected {describe(type_)} as the initial value, found {describe(of)}",
                written.span,
                help=("after `in`, give a set of values of the variable's type",),
            )
        if not self.terms.collector.errors and self.terms.settled(choice):
            evaluator = domain_values(choice, Evaluators().of)
            listed = _evaluated(evaluator, self.terms.collector, written.span)
            self._validate_values(listed or (), type_, declared, written.span)
        return choice

    def initial(self, term: tree.Term, type_: Type, scope: Scope, depth: int = 0) -> core.Term:
        """Elaborate an initial value. For a map, one entry's value may stand for all keys.

        For `map Node to map Key to int`, `0` becomes `each n in Node: each k in Key: 0`. `depth`
        counts the maps that have been entered.
        """
        if isinstance(type_, Map):
            is_entry = _is_no_map(term) or has_integer_keys(type_)
            value = None if is_entry else self.terms.term(term, scope, type_)
            if (
                value is None
                or not isinstance(value.type, Map)
                or _belongs_inside(value.type, type_)
            ):
                inner = self.initial(term, type_.value, scope, depth + 1)
                # This name cannot be written in a file, so it captures no user's name.
                # The map gets the type of its entries, which need not fit the declared type.
                entries = Map(type_.key, inner.type)
                return core.MapOf(f"<key {depth}>", inner, type=entries, span=term.span)
            return self.terms.fit(value, type_, term.span)
        if depth > 0:
            entry = self.terms.term(term, scope, type_)
            return self.terms.fit(entry, type_, term.span, help_for_initial_entry)
        return self.terms.wanted(term, scope, type_)

    # --- validation that needs the settings --------------------------------------------

    def _validate_type(self, type_: Type, declared: tree.Variable, owner: Owner) -> None:
        if not self.terms.purpose.instantiated:
            return
        has_bounds = self.terms.inference is not None
        if self.terms.purpose.is_proof and not has_bounds:
            return  # the solver stores no states
        if not has_bounds and self.terms.types.is_endless(type_):
            self.terms.error(
                "not-finite",
                f"`{owner.name}.{declared.name.name}` has infinitely many values",
                declared.type.span,
                notes=(
                    "bounds cannot be inferred for the abstract protocol of a refinement, "
                    "because it is not searched",
                ),
                help=(
                    "give each number a range, such as `0..MAX`, and each collection a capacity "
                    "with `up to`",
                ),
            )
            return
        copies = 1 if owner.key is None else number_of_values(owner.key) or 0
        if copies > LARGEST_KEY:
            self._too_many_keys(copies, owner.span or declared.span)
        else:
            self._validate_width(type_, declared.type.span, copies)

    def _too_many_keys(self, count: int, span: Span) -> None:
        self.terms.error(
            "too-many-keys",
            f"too many keys in a map or group: {big(count)}",
            span,
            notes=(f"a map or an `each` group can have at most {LARGEST_KEY:,} keys",),
            help=("use a smaller range in the check",),
        )

    def _validate_width(self, type_: Type, span: Span, copies: int) -> None:
        """Report sets and maps in a type that are too large, given `copies` of it in a state."""
        match type_:
            case Set(element, bound):
                count = cardinality(element) if is_finite(element) else 0
                # A model that is only `interpreted` is never packed into bits.
                if bound is None and count > WIDEST_BIT_SET and not self.terms.types.interpreted:
                    shown = f"{count:,}" if count < 10**15 else f"2^{count.bit_length() - 1}"
                    self.terms.error(
                        "set-needs-capacity",
                        f"a set over {shown} possible values needs a capacity",
                        span,
                        notes=(
                            "a set without a capacity uses one bit per possible value, and is "
                            f"limited to {WIDEST_BIT_SET} values",
                        ),
                        help=("add a capacity, `set of T up to k`, or use smaller parameters",),
                    )
            case Map(key, value):
                copies *= cardinality(key) if is_finite(key) else 1
                if copies > LARGEST_KEY:
                    self._too_many_keys(copies, span)
                else:
                    self._validate_width(value, span, copies)
            case Option(item):
                self._validate_width(item, span, copies)
            case Bag(element) | Seq(element):
                self._validate_width(element, span, copies)
            case Union(_, variants):
                for field in (field for variant in variants for field in variant.fields):
                    self._validate_width(field.type, span, copies)

    def _validate_has_values(self, variable: Variable, declared: tree.Variable, span: Span) -> None:
        """Reject a computed initial value if the type is empty, as a constant one would be.

        Such an instance has no state at all, so a proof says nothing about it.
        """
        whole = variable.whole_type
        if self.terms.purpose.instantiated and is_finite(whole) and cardinality(whole) == 0:
            self.terms.error(
                "initial-range",
                f"`{variable.name}` cannot have an initial value: its type is empty",
                span,
                labels=(Label(declared.type.span, "its type"),),
                help=(
                    "set the parameters so that the type has at least one value, or widen the type",
                ),
            )

    def _validate_constant(
        self, initial: core.Term, type_: Type, declared: tree.Variable, span: Span
    ) -> None:
        """Report an initial value that is undefined or does not fit; for `int` keys, its entry."""
        if has_integer_keys(type_):
            assert isinstance(initial, core.MapOf) and isinstance(type_, Map)
            self._validate_constant(initial.body, type_.value, declared, span)
        elif (value := evaluate(initial, self.terms.collector, span)) is not None:
            self._validate_values([value], type_, declared, span)

    def _validate_values(
        self, values: Iterable[Value], type_: Type, declared: tree.Variable, span: Span
    ) -> None:
        """Report the least of a variable's initial values that does not fit its type."""
        if outside := next(filter(None, (misfit(type_, value) for value in sorted(values))), None):
            self.terms.error(
                "initial-range",
                f"`{declared.name.name}` is initialised to {shown_misfit(*outside)}",
                span,
                labels=(Label(declared.type.span, "its type"),),
                help=("choose an initial value within the type, or widen the type",),
                subject=outside[1],
            )


def _checked(variable: Variable, value: core.Term, span: Span) -> core.Term:
    """Wrap an expression so that it raises a runtime error if it does not fit the variable."""
    return checked_as(variable.owner.name, variable.name, variable.type, value, span)


def _all_fit(variable: Variable, choice: core.Domain, span: Span) -> core.Term:
    """Build a true expression that raises a runtime error if a choice does not fit the variable."""

    def fits(value: core.Term) -> core.Term:
        return core.Let("<value>", _checked(variable, value, span), core.Truth(True), type=BOOL)

    if isinstance(choice, core.Subsets):  # all subsets fit if the largest does
        return fits(choice.of)
    element: Type = INT
    if isinstance(choice, core.Values) and isinstance(choice.term.type, Set | Bag | Seq):
        element = choice.term.type.element
    binder = core.Binder("<choice>", choice, type=element, span=span)
    return core.Forall((binder,), fits(core.Name(binder.name, type=element)), span=span)


def _is_no_map(term: tree.Term) -> bool:
    """Return true if the syntax alone shows that an expression is not a map."""
    match term:
        case tree.Parenthesized(inner):
            return _is_no_map(inner)
        case tree.If(_, then, otherwise):
            return _is_no_map(then) or _is_no_map(otherwise)
        case _:
            return is_literal(term)


def _belongs_inside(map_: Map, whole: Map) -> bool:
    """Return true if `map_` is the type of entries nested in `whole`, not of `whole` itself."""
    if agree(map_, whole):
        return False
    inner = whole.value
    while isinstance(inner, Map) and not agree(map_, inner):
        inner = inner.value
    return isinstance(inner, Map)


def shown_misfit(kind: str, type_: Type, value: Value) -> str:
    """Format a value that does not fit its type, with the reason: "5, outside 0..2"."""
    if kind == "range" and isinstance(type_, Range):
        return f"{show(type_, value)}, outside {type_.low}..{type_.high}"
    assert isinstance(type_, Set | Bag | Seq)
    return f"{show(type_, value)}, which exceeds its capacity of {type_.bound}"


def evaluate(
    term: core.Term, collector: Collector, span: Span, evaluators: Evaluators | None = None
) -> Value | None:
    """Evaluate a constant expression; on a runtime error report a diagnostic and return None.

    evaluators  those of earlier constants, so that a `let` is compiled only once
    """
    value: Value | None = _evaluated((evaluators or Evaluators()).of(term), collector, span)
    return value


def _evaluated(evaluator: Evaluator, collector: Collector, span: Span) -> Any:
    """Run an evaluator without a state; on a runtime error report it and return None."""
    try:
        return evaluator(Frame((), {}))
    except Failed as failed:
        overflow = failed.failure.overflow
        collector.error(
            "undefined-constant",
            f"undefined constant expression: {failed.failure.reason}",
            failed.failure.span or span,
            help=(
                failed.failure.help
                or "change the expression or the settings of the check so that the value is "
                "defined",
            ),
            subject=None if overflow is None else overflow.type,
        )
        return None
