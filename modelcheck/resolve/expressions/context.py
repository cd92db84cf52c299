"""The context of type checking: diagnostics, coercions, and the variables read.

`ElaborationContext` is the part of the elaborator that the kinds of terms share; the
kinds themselves are functions in the modules beside this one, and `terms`
joins them. One walk does names, types and intervals. It runs twice: once for
the file with parameters open, where it finds what is wrong whatever a check
sets, and once for each check with everything set, where types are finite and
intervals exact.

A term that has an error becomes `core.Truth(False)` of type `Nothing`, which
agrees with everything: one mistake, one diagnostic.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

from attrs import Factory, evolve, field

from modelcheck.analysis.equations import variables_read
from modelcheck.diagnostics import Collector, Label
from modelcheck.lazy_attrs import define
from modelcheck.model import terms as core
from modelcheck.model.subtypes import agree, covers, join
from modelcheck.model.types import (
    NOTHING,
    Bag,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Type,
)
from modelcheck.model.values import is_finite
from modelcheck.model.visit import dependence, read_in
from modelcheck.parse import tree
from modelcheck.resolve.symbols import intervals
from modelcheck.resolve.symbols.builtins import size_interval
from modelcheck.resolve.symbols.intervals import is_number
from modelcheck.resolve.symbols.names import LetEntity, Module, ParameterEntity, SortEntity
from modelcheck.resolve.symbols.scope import Bound, Condition, Lets, Scope, Site, wrap
from modelcheck.resolve.symbols.types import TypeTable, describe, fits
from modelcheck.resolve.symbols.uses import Uses
from modelcheck.source import Span

CLOSED = Site("a constant term", state=False)


@define
class Reads:
    """What a term was seen to read: the first place of each kind."""

    state: Span | None = None
    ghost: Span | None = None
    result: Span | None = None


@define(eq=False)
class ElaborationContext(ABC):
    """Elaborates the terms of one file, open or with one check's settings.

    closed          whether every parameter has a value and every sort a size
    general         whether it is a proof's: what that generalises has none all the same
    for_proof       whether it makes the model of a proof, or of a finite instance of one
    parameter_term  what a parameter stands for
    """

    collector: Collector
    closed: bool
    sort: Callable[[SortEntity], Type]
    parameter_term: Callable[[ParameterEntity, Span], core.Term]
    constant_value: Callable[[core.Term], int | None]
    general: bool = False
    for_proof: bool = False
    types: TypeTable = field(init=False)
    _functions: dict[object, tuple[core.Function, Reads]] = Factory(dict)
    _open_lets: list[LetEntity] = Factory(list)
    _watchers: list[Reads] = Factory(list)
    bound: dict[str, Span] = Factory(dict)
    """Where each name was last bound, whether it is still known or not."""
    without: dict[Module, tuple[str, ...]] = Factory(dict)
    """The rules that are left out, by where they stand."""
    is_for_check: bool = False
    """Whether it makes the model that a check searches, which never updates `proof` variables."""

    def __attrs_post_init__(self) -> None:
        self.types = TypeTable(
            self.collector, self.closed, self.constant, self.sort, self.general, self.bound_term
        )

    @abstractmethod
    def term(self, term: tree.Term, scope: Scope, hint: Type | None = None) -> core.Term:
        """The term with its type. `hint` types literals (`{}`, `none`); it is not enforced."""

    @abstractmethod
    def condition(self, term: tree.Term, scope: Scope) -> Condition:
        """The term, where a condition is wanted, with what it binds and establishes."""

    @property
    def uses(self) -> Uses:
        """Where the meaning of each name is noted."""
        return self.types.uses

    def leaves_out(self, part: tree.Node, module: Module | None) -> bool:
        """Whether it is a rule that the check does without."""
        if not isinstance(part, tree.MayBeRule) or part.rule is None:
            return False
        while module is not None and module not in self.without:
            module = module.parent
        return module is not None and part.rule.name in self.without[module]

    def constant(self, term: tree.Term, module: Module) -> int | None:
        """The number a closed term comes to; None while a parameter is open, or after an error."""
        elaborated = self.bound_term(term, module)
        if isinstance(elaborated.type, Nothing):
            return None
        exact = intervals.constant(elaborated.type)
        if exact is not None:
            return exact
        read = read_in(elaborated) if self.general else None
        if read is not None:
            self.collector.error(
                "open-in-type",
                f"a bound of a type depends on `{read}`, which the proof leaves open",
                term.span,
                notes=("bounds depend on numbers, not on sets and maps",),
                help=(f"bound it by a number of its own, or set `{read}` in the proof",),
            )
            return None
        return self.constant_value(elaborated) if self.closed else None

    def bound_term(self, term: tree.Term, module: Module) -> core.Term:
        """A bound of a type as a term."""
        return self.number(term, Scope(module, CLOSED))

    def settled(self, part: core.Term | core.Domain) -> bool:
        """Whether a term or domain without state can be evaluated: all that it names is set."""
        return self.closed and not (self.general and dependence(part) is not None)

    def wanted(self, term: tree.Term, scope: Scope, type_: Type) -> core.Term:
        """The term, where a value of `type_` is wanted."""
        return self.fit(self.term(term, scope, type_), type_, term.span)

    def number(self, term: tree.Term, scope: Scope) -> core.Term:
        """The term, where a number is wanted."""
        elaborated = self.term(term, scope)
        if is_number(elaborated.type) or isinstance(elaborated.type, Nothing):
            return elaborated
        self.collector.error(
            "not-a-number",
            f"{describe(elaborated.type)} where a number is wanted",
            term.span,
            help=("numbers come from literals, ranges, `size`, `len`, `count` and `sum`",),
        )
        return self.wrong(term.span)

    def conjunction(
        self, lines: Sequence[tree.Term], scope: Scope
    ) -> tuple[tuple[core.Term, ...], Scope]:
        """Lines of a body, one after the other: a name bound in one is known in those below."""
        parts: list[core.Term] = []
        lets: Lets = ()
        for line in lines:
            condition = self.condition(line, scope)
            parts.append(wrap(lets, condition.term))
            scope = self.after(condition, scope, line.span)
            lets = lets + condition.lets
        return tuple(parts), scope

    def after(self, condition: Condition, scope: Scope, span: Span) -> Scope:
        """The scope in which a condition is known to be true."""
        scope = scope.know(condition.when_true)
        for name, value in condition.lets:
            ghost = self._is_ghost(value)
            places = tuple(each for each in condition.places if each.text == name)
            scope = scope.bind(name, Bound(value.type, value.span or span, ghost, places))
            self.uses.add(next(iter(places), None), scope.names[name])
        return scope

    def _is_ghost(self, term: core.Term) -> bool:
        """Whether a matched part comes from a ghost: parts are fields of what was read."""
        match term:
            case core.Get(subject, _):
                return self._is_ghost(subject)
            case core.Item(option):
                return self._is_ghost(option)
            case core.Next(inner):
                return self._is_ghost(inner)
            case core.Lookup(subject, _) | core.At(subject, _):
                return self._is_ghost(subject)
            case core.Read(variable):
                return variable.ghost
            case core.If():
                return any(variable.ghost for variable in variables_read(term))
            case _:
                return False

    @contextmanager
    def watch(self, *, aside: bool = False) -> Iterator[Reads]:
        """Notes what is read inside; it counts as read outside, too, unless it stands `aside`."""
        reads = Reads()
        self._watchers.append(reads)
        try:
            yield reads
        finally:
            self._watchers.pop()
            if not aside:
                self.note(reads)

    def note(self, reads: Reads) -> None:
        """Count something as read here."""
        if self._watchers:
            outer = self._watchers[-1]
            outer.state = outer.state or reads.state
            outer.ghost = outer.ghost or reads.ghost
            outer.result = outer.result or reads.result

    def wrong(self, span: Span) -> core.Term:
        """Stands for a term with an error, or of which there is never a value: it has none."""
        return core.Item(core.Absent(type=Option(NOTHING)), type=NOTHING, span=span)

    def fit(self, term: core.Term, wanted: Type, span: Span) -> core.Term:
        """The term as one of the wanted type: a value becomes an option where one is wanted."""
        if fits(term.type, wanted):
            if isinstance(term.type, Nothing):
                return term
            if isinstance(wanted, Option):
                return self.as_option(term, wanted)
            return self.as_bag(term) if isinstance(wanted, Bag) else term
        absent = term.type == Option(NOTHING)
        if isinstance(term.type, Option) and agree(term.type.item, wanted) and not absent:
            self.collector.error(
                "option-unopened",
                f"{describe(term.type)} where {describe(wanted)} is wanted",
                span,
                help=(f"match it first: `{shortened(span)} is some(x)` binds `x` to its value",),
            )
        else:
            self.collector.error(
                "type-mismatch",
                f"{describe(term.type)} where {describe(wanted)} is wanted",
                span,
                help=_enclosing(term.type, wanted),
            )
        return self.wrong(span)

    def operands(
        self, left: tree.Term, right: tree.Term, scope: Scope
    ) -> tuple[core.Term, core.Term]:
        """Both sides of an operator; the one tells what a literal on the other holds."""
        if (is_literal(left) or is_shared_form(left, scope.module)) and not is_literal(right):
            second = self.term(right, scope)
            return self.term(left, scope, second.type), second
        first = self.term(left, scope)
        return first, self.term(right, scope, first.type)

    def alike(
        self, left: tree.Term, right: tree.Term, scope: Scope
    ) -> tuple[core.Term, core.Term] | None:
        """Both sides of a comparison in one representation; None if they cannot be compared."""
        first, second = self.operands(left, right, scope)
        if isinstance(first.type, Nothing) or isinstance(second.type, Nothing):
            return None
        if {type(first.type), type(second.type)} == {Set, Bag}:
            first, second = self.as_bag(first), self.as_bag(second)
        joined = join(first.type, second.type)
        if joined is None:
            self.collector.error(
                "incomparable",
                f"{describe(first.type)} compared with {describe(second.type)}",
                between(left.span, right.span),
                labels=(
                    Label(left.span, describe(first.type)),
                    Label(right.span, describe(second.type)),
                ),
                help=(
                    "only values of one type can be equal; compare a field, or convert one side",
                ),
            )
            return None
        if isinstance(joined, Option):
            first, second = self.as_option(first, joined), self.as_option(second, joined)
        return first, second

    def as_option(self, term: core.Term, type_: Option) -> core.Term:
        if isinstance(term, core.Absent):
            return evolve(term, type=intervals.narrowed(type_, Option(NOTHING)))
        if isinstance(term.type, Option):
            return term
        own = Option(term.type)  # engines trust that a term's type has its value
        wanted = intervals.narrowed(type_, own)
        fitting = agree(wanted, own) and covers(wanted, own)
        return core.Present(term, type=wanted if fitting else own, span=term.span)

    def as_bag(self, term: core.Term) -> core.Term:
        if not isinstance(term.type, Set):
            return term
        size = size_interval(term)
        most = size.high if isinstance(size, Range) else None
        return core.AsBag(term, type=Bag(term.type.element, most), span=term.span)

    def within_64_bits(self, term: core.Term, span: Span) -> core.Term:
        """A number, refused if it might leave 64 bits."""
        if intervals.fits_64_bits(term.type):
            return term
        self.collector.error(
            "number-too-large",
            "a number that may need more than 64 bits",
            span,
            notes=(f"it may lie anywhere in {_shown(term.type)}",),
            help=("give the variables and parameters in it smaller ranges",),
        )
        return self.wrong(span)

    def refuse_shadowing(
        self,
        name: str,
        span: Span,
        scope: Scope,
        *,
        matched: bool = False,
        also: Span | None = None,
    ) -> None:
        """Refuse to bind a name that is known; `matched` says that a pattern binds it.

        also  where it is bound besides, if the scope does not show that
        """
        self.bound[name] = span
        known = scope.names.get(name) or scope.module.find_lower(name)
        where = also if known is None else known.span
        if where is None:
            return
        self.collector.error(
            "shadowed-name",
            f"`{name}` already has a meaning here",
            span,
            label="bound again",
            labels=(Label(where, "first meaning"),),
            notes=("a name in a pattern or binder is always a new one",),
            help=(
                f"choose another name, and compare: `... is Form(x) and x == {name}`"
                if matched
                else "choose another name for the new one",
            ),
        )

    def counted(
        self, what: str, type_: Type, span: Span, domain: core.Domain | None = None
    ) -> bool:
        """Whether values can be added up, or counted in a bag: not if a proof leaves them open.

        domain  where the values come from, if they are gone through
        """
        if not self.general or is_finite(type_):
            return True
        name = dependence(type_) or dependence(domain)
        if name is None:  # an `int` or a collection without a bound; the solver says if it cannot
            return True
        self.collector.error(
            "open-count",
            f"`{what}` over something of any size, in a proof",
            span,
            notes=(
                f"the proof leaves `{name}` open; it knows sizes of sets then, but no sums or bags",
            ),
            help=(
                "say it with `forall`, `exists` or the `size` of a set, "
                "or set the size in the proof",
            ),
        )
        return False

    def ghost_read(self, span: Span, scope: Scope, what: str, labels: Sequence[Label] = ()) -> None:
        """A ghost is read: "the ghost `g.total` is read", if that is not permitted here."""
        self.note(Reads(ghost=span))
        if not scope.site.ghosts:
            self.collector.error(
                "ghost-read",
                f"{what} in {scope.site.word}",
                span,
                labels=labels,
                notes=("a ghost records history for properties; it must not change behaviour",),
                help=("drop `ghost` from the variable if the protocol consults it",),
            )


def is_literal(term: tree.Term) -> bool:
    """Whether the term's type may depend on what it is compared with."""
    match bare(term):
        case tree.SetLiteral() | tree.SeqLiteral() | tree.NoneLiteral() | tree.Comprehension():
            return True
        case _:
            return False


def is_shared_form(term: tree.Term, module: Module) -> bool:
    """Whether it is a constructor that several unions have."""
    match bare(term):
        case tree.Upper(name) | tree.Make(tree.Identifier(name)):
            return bool(getattr(module.find_upper(name), "others", ()))
    return False


def bare(term: tree.Term) -> tree.Term:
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


def _enclosing(type_: Type, wanted: Type) -> tuple[str, ...]:
    """What to do if one element stands where a collection of such is wanted, or `none`."""
    if type_ == Option(NOTHING):
        return ("write a `?` behind the declared type if the value may be absent",)
    match wanted:
        case Set(element) | Bag(element) if agree(type_, element):
            return ("put braces around it: one element is no set",)
        case Seq(element) if agree(type_, element):
            return ("put brackets around it: one element is no sequence",)
        case _:
            return ()


def between(left: Span, right: Span) -> Span:
    """The operator between two operands; both and what is between them, if it is not alone."""
    gap = Span(left.source, left.end, right.start)
    operator = gap.text.strip()
    if gap.start > gap.end or not operator or " " in operator or "\n" in operator:
        return left.to(right)
    start = gap.start + gap.text.index(operator)
    return Span(left.source, start, start + len(operator))


def shortened(span: Span) -> str:
    """The user's own term, to be repeated in a help; `...` if it is long."""
    text = " ".join(span.text.split())
    return text if len(text) <= 30 else "..."
