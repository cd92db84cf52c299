"""The context of type checking: diagnostics, coercions, and the variables read.

The ways to elaborate an operand differ in what they demand. For `x` of the type `0..3`:

    term(x, scope, hint)       `x`, whatever the hint is
    wanted(x, scope, int?)     `x` wrapped in an option; for `bool`, an error
    number(x, scope)           `x`; for anything but a number, an error
    condition(x, scope)        an error; for a Boolean, also the names that its patterns bind
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, Self

from attrs import Factory, evolve, field

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import terms as core
from modelcheck.core.model.subtypes import agree, covers, join
from modelcheck.core.model.types import NOTHING, Bag, Nothing, Option, Range, Set, Type
from modelcheck.core.model.visit import dependence
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.let_cache import LetCache, Reads
from modelcheck.language.resolve.expressions.mismatch import help_for_comparison, help_for_mismatch
from modelcheck.language.resolve.expressions.narrowing import unwrapped
from modelcheck.language.resolve.expressions.notes import ElaborationNotes
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.symbols import intervals
from modelcheck.language.resolve.symbols.builtins import size_interval
from modelcheck.language.resolve.symbols.facts import FileFacts
from modelcheck.language.resolve.symbols.intervals import is_number
from modelcheck.language.resolve.symbols.names import (
    ParameterEntity,
    SortEntity,
    SymbolTable,
)
from modelcheck.language.resolve.symbols.scope import (
    Bound,
    ExpressionSite,
    Lets,
    Scope,
    TypedCondition,
    wrap,
)
from modelcheck.language.resolve.symbols.types import BoundInference, TypeTable, describe, fits
from modelcheck.language.resolve.symbols.uses import UNWANTED, Uses
from modelcheck.support.diagnostics import Collector, Label
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

CONSTANT = ExpressionSite("a constant expression", state=False)


@frozen(eq=False)
class ElaborationContext(ABC):
    """What the type checking of all expressions of one file shares.

    These are given by the creator, and never change:

    sort            returns the type that a sort stands for
    parameter_term  returns the expression that a parameter stands for
    constant_value  evaluates a constant number; returns None if it has no value yet
    general         whether a proof leaves some sorts or parameters open
    without         the rules that the check removes; that of a module is qualified: `db.fenced`
    inference       how `types` chooses the bounds that the file does not write
    is_for_message  true in a copy from `for_message`

    These change only through their own methods, as do `collector`, `lets`, `notes` and `types`:

    uses            which declaration each name refers to, for the language server
    facts           receives the named rules outside modules
    evaluators      the compiled constant expressions

    `watch` pushes and pops `_watchers`, the records of its active blocks.
    """

    collector: Collector
    purpose: Purpose
    sort: Callable[[SortEntity], Type]
    parameter_term: Callable[[ParameterEntity, Span], core.Term]
    constant_value: Callable[[core.Term], int | None]
    general: bool = False
    without: tuple[str, ...] = ()
    inference: BoundInference | None = None
    is_for_message: bool = False

    uses: Uses = UNWANTED
    facts: FileFacts = Factory(FileFacts)
    lets: LetCache = Factory(LetCache)
    notes: ElaborationNotes = Factory(ElaborationNotes)
    evaluators: Evaluators = Factory(Evaluators)
    _watchers: list[Reads] = field(factory=list, init=False)
    types: TypeTable = field(init=False)

    @types.default
    def _type_table(self) -> TypeTable:
        return TypeTable(
            self.collector,
            self.purpose.instantiated,
            self.constant,
            self.sort,
            self.general,
            self.bound_term,
            inference=self.inference,
            uses=self.uses,
            interpreted=self.is_for_message or self.purpose is Purpose.INTERPRETED,
        )

    def for_message(self) -> Self:
        """Return a copy for elaborating a message, which leaves no mark on the model.

        Under the settings of a check or proof it also keeps its errors to itself. Only the
        interpreter evaluates a message, so the sizes of the native engine do not apply.
        """
        made = evolve(
            self,
            collector=Collector() if self.purpose.instantiated else self.collector,
            inference=None,
            is_for_message=True,
            lets=self.lets.for_message(),
            notes=self.notes.for_message(),
        )
        made.types.continue_from(self.types)
        return made

    @abstractmethod
    def term(self, term: tree.Term, scope: Scope, hint: Type | None = None) -> core.Term:
        """Type-check an expression and build its typed form.

        `hint` is the expected type. It gives literals such as `{}` and `none` a type, and is not
        enforced.
        """

    @abstractmethod
    def condition(self, term: tree.Term, scope: Scope) -> TypedCondition:
        """Type-check a Boolean expression, with the names and variant facts its patterns give."""

    def leaves_out(self, part: tree.Node, module: SymbolTable) -> bool:
        """Return true if a syntax node is a named rule that the check removes with `without`."""
        if not isinstance(part, tree.MayBeRule) or part.rule is None:
            return False
        if not module.instance:
            self.facts.add_rule(part.rule.name, part.rule.span)
        is_removed = module.qualified(part.rule.name) in self.without
        if is_removed and part.span not in self.notes.removed:
            self.notes.add_removed(part, "nothing")
        return is_removed

    def constant(self, term: tree.Term, module: SymbolTable) -> int | None:
        """Evaluate a constant number expression; None if a parameter is unset or after an error."""
        elaborated = self.bound_term(term, module)
        if isinstance(elaborated.type, Nothing):
            return None
        exact = intervals.constant(elaborated.type)
        if exact is not None:
            return exact
        # A proof turns a set or map that it leaves open into a state variable.
        if self.general and (variables := variables_read(elaborated)):
            read = next(iter(variables)).name
            self.collector.error(
                "for-any-in-type",
                f"this bound depends on `{read}`, which has no fixed value in this proof",
                term.span,
                notes=(
                    "in a proof, the bounds of a type can depend on arbitrary numbers, but not "
                    "on arbitrary sets or maps",
                ),
                help=(f"use a numeric parameter as the bound, or set `{read}` in the proof",),
            )
            return None
        return self.constant_value(elaborated) if self.purpose.instantiated else None

    def bound_term(self, term: tree.Term, module: SymbolTable) -> core.Term:
        """Elaborate a bound of a range or collection type as a constant number expression."""
        return self.number(term, Scope(module, CONSTANT))

    def settled(self, part: core.Term | core.Domain) -> bool:
        """Return true if all parameters of a constant expression or domain have values."""
        return self.purpose.instantiated and not (self.general and dependence(part) is not None)

    def wanted(self, term: tree.Term, scope: Scope, type_: Type) -> core.Term:
        """Elaborate an expression and coerce it to `type_`, reporting a type mismatch."""
        return self.fit(self.term(term, scope, type_), type_, term.span)

    def plain(self, term: tree.Term, scope: Scope, hint: Type | None = None) -> core.Term:
        """Elaborate an expression where no option is allowed; unwrap one that cannot be `none`."""
        return unwrapped(self.term(term, scope, hint), scope)

    def plain_operands(
        self, left: tree.Term, right: tree.Term, scope: Scope
    ) -> tuple[core.Term, core.Term]:
        """Elaborate two operands as `operands` does, for an operator that takes no options."""
        first, second = self.operands(left, right, scope)
        return unwrapped(first, scope), unwrapped(second, scope)

    def number(self, term: tree.Term, scope: Scope) -> core.Term:
        """Elaborate an expression that must be a number, and report an error if it is not."""
        return self.as_number(self.plain(term, scope), term.span)

    def as_number(self, term: core.Term, span: Span) -> core.Term:
        """Return an expression if it is a number; otherwise report an error at `span`."""
        if is_number(term.type) or isinstance(term.type, Nothing):
            return term
        return self.error(
            "not-a-number",
            f"expected a number, found {describe(term.type)}",
            span,
            help=("to get a number from a collection, use `size`, `len`, `count` or `sum`",),
        )

    def constant_condition(self, term: tree.Term, scope: Scope) -> core.Term:
        """Elaborate a condition for a site without state; it may read constant fields of records.

        Only the result shows whether a field is constant, so the state is allowed at first.
        """
        with self.watch(aside=True):
            made = self.condition(term, scope.at(evolve(scope.site, state=True, ghosts=True))).term
        return self.condition(term, scope).term if variables_read(made) else made

    def conjunction(
        self, lines: Sequence[tree.Term | tree.LocalLet], scope: Scope
    ) -> tuple[tuple[core.Term, ...], Scope]:
        """Elaborate lines of conditions in order; return the expressions and the final scope.

        A name that a pattern or a `let` binds in one line is in scope in the lines below.
        """
        parts: list[core.Term] = []
        lets: Lets = ()
        for line in lines:
            if isinstance(line, tree.LocalLet):
                value, scope = self.local(line, scope)
                lets = (*lets, (line.name.name, value))
                continue
            condition = self.condition(line, scope)
            parts.append(wrap(lets, condition.term))
            scope = self.after(condition, scope, line.span)
            lets = lets + condition.lets
        if lines and isinstance(lines[-1], tree.LocalLet):
            self.collector.error(
                "let-without-body",
                "this `let` has no body",
                lines[-1].span,
                notes=("a `let` names a value for the lines below it",),
                help=("add a condition below it, or remove it",),
            )
        return tuple(parts), scope

    def let_value(self, let: tree.LocalLet | tree.LetTerm, scope: Scope) -> core.Term:
        """Elaborate the value of a `let`; a value outside a declared type is a runtime error."""
        if let.type is None:
            return self.term(let.value, scope)
        declared = self.types.of(let.type, scope.module)
        return self.checked(let, self.wanted(let.value, scope, declared), declared)

    def checked(
        self, let: tree.LocalLet | tree.LetTerm, value: core.Term, declared: Type
    ) -> core.Term:
        """Wrap the value of a `let` so that it is a runtime error if it is outside its type."""
        type_ = intervals.narrowed(declared, value.type)
        return checked_as("let", let.name.span.text, type_, value, let.value.span)

    def local(self, let: tree.LocalLet | tree.LetTerm, scope: Scope) -> tuple[core.Term, Scope]:
        """Elaborate the value of a local `let`; return it and the scope that has its name."""
        name = let.name
        with self.watch() as reads:
            elaborated = self.let_value(let, scope)
        # Where ghosts may not be read, the read has been reported already.
        ghost = reads.ghost is not None and scope.site.ghosts
        scope = self.declare(name, elaborated.type, scope, ghost)
        self.uses.add(name.span, scope.names[name.name])
        return elaborated, scope

    def after(self, condition: TypedCondition, scope: Scope, span: Span) -> Scope:
        """Extend a scope with the names and variant facts that hold when a condition is true."""
        scope = scope.know(condition.when_true)
        for name, value in condition.lets:
            ghost = self._is_ghost(value)
            places = tuple(place for place in condition.places if place.text == name)
            scope = scope.bind(name, Bound(value.type, value.span or span, ghost, places))
            self.uses.add(next(iter(places), None), scope.names[name])
        return scope

    def _is_ghost(self, term: core.Term) -> bool:
        """Return true if a value bound by a pattern is a part of a ghost variable."""
        match term:
            case (
                core.Get(inner)
                | core.Item(inner)
                | core.Next(inner)
                | core.Lookup(inner)
                | core.At(inner)
            ):
                return self._is_ghost(inner)
            case core.Read(variable):
                return variable.ghost
            case core.If():
                return any(variable.ghost for variable in variables_read(term))
            case _:
                return False

    @contextmanager
    def watch(self, *, aside: bool = False) -> Iterator[Reads]:
        """Record in a `Reads` what the expressions elaborated inside the `with` block read.

        The reads also count for the enclosing `watch`, unless `aside` is true.
        """
        reads = Reads()
        self._watchers.append(reads)
        try:
            yield reads
        finally:
            self._watchers.pop()
            if not aside:
                self.note(reads)

    def note(self, reads: Reads) -> None:
        """Add reads to the record of the innermost active `watch` block, if there is one."""
        if self._watchers:
            self._watchers[-1].add(reads)

    def wrong(self, span: Span) -> core.Term:
        """Build the placeholder, of type `Nothing`, for an erroneous or unreachable expression."""
        return core.Item(core.Absent(type=Option(NOTHING)), type=NOTHING, span=span)

    def error(self, id: str, headline: str, at: Span, **details: Any) -> core.Term:
        """Report an error as `Collector.error` does, and return a placeholder for its place."""
        self.collector.error(id, headline, at, **details)
        return self.wrong(at)

    def fit(
        self,
        term: core.Term,
        wanted: Type,
        span: Span,
        advise: Callable[[Type, Type], tuple[str, ...]] = help_for_mismatch,
    ) -> core.Term:
        """Coerce an expression to the type `wanted`, or report a type mismatch.

        A value is wrapped in an option, and a set is converted to a bag, where that is wanted.

        advise  returns the help for a mismatch, given the actual and the wanted type
        """
        if fits(term.type, wanted):
            if isinstance(term.type, Nothing):
                return term
            if isinstance(wanted, Option):
                return self.as_option(term, wanted)
            return self.as_bag(term) if isinstance(wanted, Bag) else term
        absent = term.type == Option(NOTHING)
        if isinstance(term.type, Option) and agree(term.type.item, wanted) and not absent:
            self.collector.error(
                "optional-not-unwrapped",
                f"expected {describe(wanted)}, found {describe(term.type)}",
                span,
                help=(
                    f"the value may be `none`; unwrap it first with `{shortened(span)} is "
                    "some(x)`, and use `x`",
                ),
            )
        else:
            self.collector.error(
                "type-mismatch",
                f"expected {describe(wanted)}, found {describe(term.type)}",
                span,
                help=advise(term.type, wanted),
            )
        return self.wrong(span)

    def operands(
        self, left: tree.Term, right: tree.Term, scope: Scope
    ) -> tuple[core.Term, core.Term]:
        """Elaborate both operands of an operator, using one's type as the hint for the other."""
        if (is_literal(left) or is_shared_variant(left, scope.module)) and not is_literal(right):
            second = self.term(right, scope)
            return self.term(left, scope, second.type), second
        first = self.term(left, scope)
        return first, self.term(right, scope, first.type)

    def alike(
        self, left: tree.Term, right: tree.Term, scope: Scope
    ) -> tuple[core.Term, core.Term] | None:
        """Elaborate both sides of an equality and coerce them to one type; None after an error."""
        first, second = self.operands(left, right, scope)
        if isinstance(first.type, Nothing) or isinstance(second.type, Nothing):
            return None
        if {type(first.type), type(second.type)} == {Set, Bag}:
            first, second = self.as_bag(first), self.as_bag(second)
        joined = join(first.type, second.type)
        if joined is None:
            self.collector.error(
                "incomparable",
                f"cannot compare {describe(first.type)} with {describe(second.type)}",
                between(left.span, right.span),
                labels=(
                    Label(left.span, describe(first.type)),
                    Label(right.span, describe(second.type)),
                ),
                help=help_for_comparison(first.type, second.type)
                or ("both sides must have the same type; compare a field, or convert one side",),
            )
            return None
        if isinstance(joined, Option):
            first, second = self.as_option(first, joined), self.as_option(second, joined)
        return first, second

    def as_option(self, term: core.Term, type_: Option) -> core.Term:
        """Wrap an expression in an option, unless it already has an option type."""
        if isinstance(term, core.Absent):
            return evolve(term, type=intervals.narrowed(type_, Option(NOTHING)))
        if isinstance(term.type, Option):
            return term
        # Engines rely on an expression's value lying in its type.
        own = Option(term.type)
        wanted = intervals.narrowed(type_, own)
        fitting = agree(wanted, own) and covers(wanted, own)
        return core.Present(term, type=wanted if fitting else own, span=term.span)

    def as_bag(self, term: core.Term) -> core.Term:
        """Convert a set expression to a bag; return any other expression unchanged."""
        if not isinstance(term.type, Set):
            return term
        size = size_interval(term)
        most = size.high if isinstance(size, Range) else None
        return core.AsBag(term, type=Bag(term.type.element, most), span=term.span)

    def within_64_bits(self, term: core.Term, span: Span) -> core.Term:
        """Return a number expression if its range fits 64 bits; otherwise report an error."""
        # Only native code is limited to 64 bits, and an `interpreted` model has none.
        if self.types.interpreted or intervals.fits_64_bits(term.type):
            return term
        return self.error(
            "number-too-large",
            "this expression may overflow 64 bits",
            span,
            notes=(f"its possible values are {_shown(term.type)}",),
            help=("use smaller ranges for the variables and parameters in it",),
        )

    def declare(
        self, name: tree.Identifier, type_: Type, scope: Scope, ghost: bool = False
    ) -> Scope:
        """Return the scope with one more local name; report a name that it already has."""
        self.reject_shadowing(name.name, name.span, scope)
        return scope.bind(name.name, Bound(type_, name.span, ghost))

    def reject_shadowing(
        self,
        name: str,
        span: Span,
        scope: Scope,
        *,
        matched: bool = False,
        also: Span | None = None,
    ) -> None:
        """Report an error if a newly bound name shadows one that is already in scope.

        matched  whether a pattern binds the name
        also     the position of another binding of the name that the scope does not show
        """
        self.notes.add_binding(name, span)
        # A name from an import without a list of names may be hidden.
        declared = None if scope.module.is_unlisted(name) else scope.module.find_lower(name)
        known = scope.names.get(name) or scope.module.object_variables.get(name) or declared
        where = also if known is None else known.span
        if where is None:
            return
        self.collector.error(
            "shadowed-name",
            f"`{name}` is already defined",
            span,
            label="redefined here",
            labels=(Label(where, "first defined here"),),
            notes=(
                "a pattern, quantifier or parameter always introduces a new name, and shadowing "
                "is not allowed",
            ),
            help=(
                f"choose another name, and compare: `... is Variant(x) and x == {name}`"
                if matched
                else "rename the new one",
            ),
        )

    def state_read(self, span: Span, scope: Scope, what: str, labels: Sequence[Label] = ()) -> None:
        """Record a read of the state, and report an error if the scope needs a constant.

        what  the start of the message, such as "`store.fence` cannot be read"
        """
        self.note(Reads(state=span))
        if not scope.site.state:
            self.collector.error(
                "state-in-constant",
                f"{what} in {scope.site.word}",
                span,
                labels=labels,
                notes=("only parameters and literals can be used here",),
                help=("move what depends on the state into a guard, an update or a property",),
            )

    def ghost_read(self, span: Span, scope: Scope, what: str, labels: Sequence[Label] = ()) -> None:
        """Record a read of a ghost variable, and report an error if the scope forbids it.

        what  the start of the message, such as "the ghost `g.total` is read"
        """
        self.note(Reads(ghost=span))
        if not scope.site.ghosts:
            self.collector.error(
                "ghost-read",
                f"{what} in {scope.site.word}",
                span,
                labels=labels,
                notes=(
                    "a ghost variable records history for properties; it must not affect behaviour",
                ),
                help=("remove `ghost` from the variable if the protocol needs to read it",),
            )


def checked_as(
    owner: str, name: str, type_: Type, value: core.Term, span: Span | None
) -> core.Term:
    """Wrap an expression so that a value outside `type_` is a runtime error about `name`."""
    # The argument of a function is checked against the type of its parameter.
    identity = core.Function(owner, ((name, type_),), type_, core.Name(name, type=type_))
    return core.Call(identity, (value,), type=type_, span=span)


def is_literal(term: tree.Term) -> bool:
    """Return true for a collection literal, set comprehension or `none`: context types these."""
    kinds = tree.SetLiteral | tree.SeqLiteral | tree.NoneLiteral | tree.Comprehension
    return isinstance(bare(term), kinds)


def is_shared_variant(term: tree.Term, module: SymbolTable) -> bool:
    """Return true if an expression is a constructor whose name several unions declare."""
    match bare(term):
        case tree.Upper(name) | tree.Make(tree.Identifier(name)):
            return bool(getattr(module.find_upper(name), "others", ()))
    return False


def bare(term: tree.Term) -> tree.Term:
    """Strip the parentheses around an expression, except those that carry a rule name."""
    while isinstance(term, tree.Parenthesized) and term.rule is None:
        term = term.inner
    return term


def _shown(type_: Type) -> str:
    assert isinstance(type_, Range)
    return f"{_bound(type_.low)}..{_bound(type_.high)}"


def _bound(number: int) -> str:
    if abs(number) < 10**21:
        return str(number)
    return f"{'-' if number < 0 else ''}2^{abs(number).bit_length() - 1}"


def between(left: Span, right: Span) -> Span:
    """Return the span of the operator between two operands, or else of the whole expression."""
    gap = Span(left.source, left.end, right.start)
    operator = gap.text.strip()
    if gap.start > gap.end or not operator or " " in operator or "\n" in operator:
        return left.to(right)
    start = gap.start + gap.text.index(operator)
    return Span(left.source, start, start + len(operator))


def shortened(span: Span) -> str:
    """Return the source text of a span on one line for a message, or `...` if it is long."""
    text = " ".join(span.text.split())
    return text if len(text) <= 30 else "..."
