"""Converts a discovered clause to an expression, and prints lemmas as source text.

The atoms that are true in the forbidden combination become premises, and the others conclusions. So
"`n.leader` is true and `n.voted` is false" becomes `forall n in Node: n.leader implies n.voted`.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator, Sequence
from itertools import count
from typing import Any

from attrs import evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import (
    Absent,
    And,
    Arithmetic,
    At,
    BagOf,
    Binder,
    Call,
    Collect,
    Combine,
    Compare,
    Concat,
    Count,
    End,
    Equal,
    Exists,
    Extreme,
    ExtremeOfTwo,
    Forall,
    Function,
    Get,
    If,
    Implies,
    In,
    Interval,
    IsEmpty,
    IsPresent,
    IsVariant,
    Item,
    Lookup,
    Majority,
    Make,
    Multiplicity,
    Name,
    Not,
    Number,
    Or,
    Parameter,
    Present,
    Read,
    Rest,
    SeqOf,
    SetOf,
    Size,
    Slice,
    Subset,
    Sum,
    Term,
    Truth,
    Typed,
    Universe,
    Values,
)
from modelcheck.core.model.types import END, Int, Option, Range, Seq, Type, Union
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import conjuncts, rebuilt, renamed, walk
from modelcheck.engines.proving.lemmas.atoms import conjunction, negation, substituted, type_name
from modelcheck.engines.proving.lemmas.clauses import Clause
from modelcheck.engines.proving.lemmas.operands import domain_of
from modelcheck.engines.proving.lemmas.patterns import is_copyable
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary

# Precedence levels, loosest first. An expression looser than its context gets parentheses.
_OPEN, _IMPLIES, _OR, _AND, _NOT, _RELATION, _SUM, _PRODUCT, _ATOM = range(9)

_WIDTH = 96


def term_of(clause: Clause, vocabulary: Vocabulary, taken: Container[str]) -> Term:
    """Convert a clause to a universally quantified implication, avoiding the names in `taken`."""
    used: set[str] = set()

    def named(binders: Sequence[Binder]) -> dict[str, str]:
        names = {}
        for binder in binders:
            names[binder.name] = next(
                n for n in _names(binder.type) if n not in used and n not in taken
            )
            used.add(names[binder.name])
        return names

    binders: list[Binder] = []
    elements: list[list[str]] = []
    for kind in clause.schema.kinds:
        names = named(vocabulary.binders((0, kind)))
        binders += renamed(vocabulary.binders((0, kind)), names.__getitem__)
        elements.append(list(names.values()))
    premises: dict[Term, None] = {}
    conclusions: list[tuple[Term, ...]] = []
    for atom, block, true in clause.literals:
        inner = [node for node in walk(atom.term, called=False) if isinstance(node, Binder)]
        # An atom has its own names for the elements that it mentions.
        outer = (name for position in block.positions for name in elements[position])
        names = dict(zip(block.family.names, outer, strict=True))
        parts = renamed(atom.parts, (names | named(inner)).__getitem__)
        if true:
            premises.update(dict.fromkeys(parts))
        else:
            conclusions.append(parts)
    # A clause that only forbids `a and b` is written `a implies not b`.
    if not conclusions:
        conclusions.append((negation(premises.popitem()[0]),))
    for domain in filter(None, map(_conditional_domain, binders)):
        premises.update(dict.fromkeys(conjuncts(domain.condition)))
    premises = {_narrowed(premise, premises): None for premise in premises}
    conclusions = [
        tuple(_narrowed(part, premises) for part in conclusion) for conclusion in conclusions
    ]
    # A conclusion need not repeat a guard that is already a premise.
    ends = [
        conjunction([p for p in conclusion if p not in premises] or conclusion)
        for conclusion in conclusions
    ]
    body = ends[0] if len(ends) == 1 else Or(tuple(ends))
    return _for_all(tuple(binders), tuple(premises), body)


def _for_all(binders: tuple[Binder, ...], premises: tuple[Term, ...], conclusion: Term) -> Term:
    """Quantify an implication. If a domain may not exist, that it does becomes a condition.

    So `forall m in (if s is some(t) then t.sent else {}): ...` is written
    `s is some(t) implies forall m in t.sent: ...`. After another binder, it is its `where`.
    """
    for index, binder in enumerate(binders):
        if (domain := _conditional_domain(binder)) is not None:
            guards = set(conjuncts(domain.condition))
            others = tuple(premise for premise in premises if premise not in guards)
            binders, others, conclusion = _replaced((binders, others, conclusion), domain)
            if index == 0:
                return Implies(domain.condition, _for_all(binders, others, conclusion))
            filtered = evolve(binders[index - 1], where=domain.condition)
            return _for_all((*binders[: index - 1], filtered, *binders[index:]), others, conclusion)
    body = Implies(conjunction(premises), conclusion) if premises else conclusion
    return Forall(binders, body) if binders else body


def _conditional_domain(binder: Binder) -> If | None:
    """Return the collection over whose elements or positions a binder ranges, if it is an `if`."""
    match binder.domain:
        case Values(If() as collection) | Interval(_, Size(If() as collection)):
            return collection
        case _:
            return None


def _replaced(part: Any, conditional: If) -> Any:
    """Replace each occurrence of an `if` by its first branch."""
    if isinstance(part, Function | Variable | Type):
        return part
    if part == conditional:
        return conditional.then
    return rebuilt(part, lambda child: _replaced(child, conditional))


def _narrowed(term: Term, premises: Container[Term]) -> Term:
    """Replace `x is A or x is B` by the one of them that is a premise, if there is one."""
    if isinstance(term, Or) and all(isinstance(operand, IsVariant) for operand in term.operands):
        return next((operand for operand in term.operands if operand in premises), term)
    return term


def _names(type_: Type) -> Iterator[str]:
    """Yield variable names for a type: `n`, `n2`, ... for a `Node`."""
    stem = (type_name(type_) or "i").rpartition(".")[2][0].lower()
    yield stem
    yield from (f"{stem}{number}" for number in count(2))


def _is_whole_type(binder: Binder) -> bool:
    return type_name(binder.type) is not None and binder.domain == domain_of(binder.type)


def declaration(lemma: Invariant, proof: Proof) -> str:
    """Format a lemma whose lines come from `term_of` as source text for the proof's file."""
    lines = [f"lemma {lemma.name}"]
    printer = _Printer(proof)
    for part in lemma.parts:
        lines.append("  ")
        for piece in re.split(r"(?<=:) | (?=implies |and |or )", printer.line(part, lemma)):
            if len(lines[-1]) + len(piece) >= _WIDTH and lines[-1].strip():
                lines.append(" " * 6)
            lines[-1] += f" {piece}" if lines[-1].strip() else piece
    if lacking := ", ".join(f"`{name}`" for name in sorted(printer.lacking)):
        lines[0] += f"  # needs names from a module or another file: {lacking}"
    for name in _ambiguous_names(lemma, proof):
        lines[0] += f"  # first rename the local `{name}`: here it means the variable"
    return "\n".join(lines)


def place_text(
    binders: Sequence[Binder], premises: Sequence[Term], values: Sequence[Term], proof: Proof
) -> list[str]:
    """Format some expressions, and last their binders with the premises: `m in sent where ...`."""
    names: dict[str, str] = {}
    for binder in binders:
        taken = {*proof.names, *names.values()}
        names[binder.name] = next(name for name in _names(binder.type) if name not in taken)
    *outer, last = binders
    last = evolve(last, where=And(tuple(premises)) if premises else None)
    whole = Collect(SeqOf(tuple(values)), (*outer, last))
    return _Printer(proof).pieces(renamed(whole, lambda name: names.get(name, name)))


def _ambiguous_names(lemma: Invariant, proof: Proof) -> list[str]:
    """List the variables that the lemma reads together with a process that has such a local.

    After `n at write`, no expression tells the variable `n.tries` from the local `n.tries`. The
    search uses the variable all the same, so that the name of a local does not hide it.
    """
    read = {node.variable for node in walk(lemma.parts, called=False) if isinstance(node, Read)}
    names = {
        variable.written_name
        for variable in read
        for process in read
        if variable.owner == process.owner
        and (process.position, variable.written_name) in proof.process_locals
    }
    return sorted(names)


class _Printer:
    """Prints the expressions of a lemma as source text.

    lacking  the printed names that the file lacks, or that mean something else there
    """

    def __init__(self, proof: Proof) -> None:
        self._proof = proof
        self._names = set(proof.names)
        self._parameters = proof.fixed
        self._processes = [
            variable.owner for variable in proof.model.variables if variable.is_process
        ]
        self._taken: set[str] = set()
        """The names that a pattern in the current line must not bind."""
        self._unwrapped: set[Term] = set()
        """The options whose item the current line reads."""
        self._items: dict[Term, str] = {}
        """The name that `is some(...)` has bound for each of those."""
        self.lacking: set[str] = set()

    def line(self, term: Term, lemma: Invariant) -> str:
        """Format one line of the lemma."""
        # A name that `is some(...)` binds in a conjunction is visible in the later lines too.
        near = walk(lemma.parts if isinstance(term, And) else term, called=False)
        self._taken = {*self._names, *(node.name for node in near if isinstance(node, Binder))}
        self._unwrapped = {n.option for n in walk(term, called=False) if isinstance(n, Item)}
        text = self.format(_OPEN, term)
        self._names.update(self._items.values())
        self._items = {}
        return text

    def pieces(self, whole: Collect) -> list[str]:
        """Format the items of a comprehension's head, which is a sequence, and then its binders."""
        assert isinstance(whole.head, SeqOf)
        self._taken = {*self._names, *(binder.name for binder in whole.binders)}
        self._unwrapped = {n.option for n in walk(whole, called=False) if isinstance(n, Item)}
        binders = self._binders(whole.binders)
        return [*(self.format(_OPEN, item) for item in whole.head.items), binders]

    def format(self, context: int, term: Term) -> str:
        """Format an expression, in parentheses if its precedence is below `context`."""
        outer = dict(self._items)
        text, precedence = self._formatted(term)
        if not isinstance(term, And | IsPresent):
            self._items = outer
        return text if precedence >= context else f"({text})"

    def _isolated(self, context: int, term: Term) -> str:
        """Format an expression whose patterns bind nothing for the expressions after it."""
        outer = dict(self._items)
        text = self.format(context, term)
        self._items = outer
        return text

    def _formatted(self, term: Term) -> tuple[str, int]:
        match term:
            case Present(item):
                return self._formatted(item)
            case Call(function, arguments) if self._is_inlined(function):
                names = (name for name, _ in function.parameters)
                values = dict(zip(names, arguments, strict=True))
                return self._formatted(substituted(function.body, values))
            case Majority(Collect() as members, Int() | Range() as of) if not self._can_name(of):
                # `majority` needs a named type, and the members are printed as plain numbers.
                whole = self._atom(Size(Universe(of)))
                return f"2 * {self._atom(Size(members))} > {whole}", _RELATION
            case Combine(_, left, right) | Concat(left, right):
                sign = term.operator if isinstance(term, Combine) else "++"
                return (f"{self.format(_ATOM, left)} {sign} {self.format(_ATOM, right)}", _SUM)
            case If(test, then, otherwise):
                outer = dict(self._items)
                start = f"if {self.format(_OR, test)} then {self.format(_OR, then)}"
                self._items = outer
                return f"{start} else {self.format(_OR, otherwise)}", _OPEN
            case Number(value) if value < 0:
                return str(value), _SUM
            case Arithmetic(operator, left, right):
                own = _PRODUCT if operator in ("*", "div", "mod") else _SUM
                return (f"{self.format(own, left)} {operator} {self.format(own + 1, right)}", own)
            case IsVariant(Read(variable) as state, variant) if variable.is_process:
                return self._at(state, variant, positive=True)
            case Not(IsVariant(Read(variable) as state, variant)) if variable.is_process:
                return self._at(state, variant, positive=False)
            case Equal() | In() | IsVariant() | IsPresent() | Compare() | Subset():
                return self._relation(term, positive=True), _RELATION
            case Not(Equal() | In() | IsVariant() | IsPresent() as relation):
                return self._relation(relation, positive=False), _RELATION
            case Not(operand):
                return f"not {self.format(_ATOM, operand)}", _NOT
            case And(operands):
                return " and ".join(self.format(_NOT, operand) for operand in operands), _AND
            case Or(operands):
                return " or ".join(self._isolated(_AND, operand) for operand in operands), _OR
            case Implies(left, right):
                premise = self.format(_OR, left)
                least = _OPEN if isinstance(right, Exists | Forall) else _OR
                return f"{premise} implies {self.format(least, right)}", _IMPLIES
            case Forall() | Exists() | Count() | Sum():
                word = type(term).__name__.lower()
                binders = term.binders
                body = term.body
                return f"{word} {self._binders(binders)}: {self.format(_OPEN, body)}", _OPEN
            case _:
                return self._atom(term), _ATOM

    def _at(self, state: Read, variant: int, *, positive: bool) -> tuple[str, int]:
        """Format the test that a process is at a control point, or that it is not."""
        assert isinstance(state.variable.type, Union)
        variants = state.variable.type.variants
        # Each control point is a variant, whose name is its test, such as `at charge`.
        test = variants[variant].name
        if (
            END in variants[variant].next_actions
            and self._processes.count(state.variable.owner) > 1
        ):
            # `at end` would not say which of the member's processes is meant.
            actions = (name for point in variants for name in point.next_actions if name != END)
            test = f"at {{{', '.join(actions)}}}"
            positive = not positive
        text = f"{self._atom(state)} {test}"
        return (text, _RELATION) if positive else (f"not {text}", _NOT)

    def _atom(self, term: Term) -> str:
        match term:
            case Truth(value) | Number(value):
                return str(value).lower()
            case Absent():
                return "none"
            case Parameter(name) | Name(name):
                return name
            case Item(option):
                return self._items[option]
            # An open set or map is a variable of the model, but a parameter in the file.
            case Read(variable, _) if variable.position in self._parameters:
                return variable.name
            case Read(variable, index) if variable.is_process:
                # It occurs only before `at` or before the name of a local.
                return variable.owner.name if index is None else self.format(_ATOM, index)
            case Read(variable, None):
                return variable.full_name
            case Read(variable, index) if index is not None:
                return f"{self.format(_ATOM, index)}.{variable.written_name}"
            case Get(subject, field):
                return f"{self.format(_ATOM, subject)}.{field}"
            case Lookup(whole, key) | At(whole, key) | Multiplicity(whole, key):
                return f"{self.format(_ATOM, whole)}[{self.format(_OPEN, key)}]"
            case Make(variant, arguments, type=Union(_, variants)):
                return self._applied(self._declared(variants[variant].name, term.type), *arguments)
            case Call(function, arguments):
                if (let := self._proof.visible_let(function)) is None:
                    self.lacking.add(function.name)
                return self._applied((let or function).name, *arguments)
            case Universe(Int() | Range() as of) if not self._can_name(of):
                name = self._unused_name(of)
                domain = domain_of(of)
                assert domain is not None, "`int` has no universe"
                return self._atom(Collect(Name(name), (Binder(name, domain),)))
            case Universe(of):
                return self._declared(str(type_name(of)), of)
            case Size(operand):
                return self._applied("len" if isinstance(operand.type, Seq) else "size", operand)
            case IsEmpty(operand) | Majority(operand) | Rest(operand):
                word = {IsEmpty: "empty", Majority: "majority", Rest: "rest"}[type(term)]
                return self._applied(word, operand)
            case End(word, operand) | Extreme(word, operand):
                return self._applied(word, operand)
            case ExtremeOfTwo(word, left, right):
                return self._applied(word, left, right)
            case Slice(whole, Number(1), high) if high is not None:
                return self._applied("prefix", whole, high)
            case Slice(whole, low, high):
                end = "" if high is None else self.format(_SUM, high)
                return f"{self.format(_ATOM, whole)}[{self.format(_SUM, low)} .. {end}]"
            case SetOf(items):
                return f"{{{self._listed(items)}}}"
            case SeqOf(items) | BagOf(items):
                return f"[{self._listed(items)}]"
            case Collect(head, binders):
                bound = self._binders(binders)  # first, because a `where` may bind names
                return f"{{{self.format(_OPEN, head)} | {bound}}}"
            case _:
                raise AssertionError(f"no vocabulary has {term}")

    def _declared(self, name: str, type_: Type) -> str:
        """Return the name of a type or of one of its variants, and note if the file lacks it."""
        if not self._proof.can_name(name, type_):
            self.lacking.add(name)
        return name

    def _unused_name(self, type_: Type) -> str:
        """Choose a name for the current line to bind."""
        name = next(name for name in _names(type_) if name not in self._taken)
        self._taken.add(name)
        return name

    def _is_inlined(self, function: Function) -> bool:
        """Return true for a `let` that the file cannot call, and whose body can stand for it."""
        return self._proof.visible_let(function) is None and is_copyable(function.body)

    def _applied(self, name: str, *arguments: Term) -> str:
        return f"{name}({self._listed(arguments)})" if arguments else name

    def _listed(self, terms: Sequence[Term]) -> str:
        return ", ".join(self.format(_OR if len(terms) > 1 else _OPEN, term) for term in terms)

    def _relation(self, term: Term, positive: bool) -> str:
        match term:
            case IsPresent(option) if positive and option in self._unwrapped:
                assert isinstance(option.type, Option)
                subject = self.format(_SUM, option)
                name = self._unused_name(option.type.item)
                self._items[option] = name
                return f"{subject} is some({name})"
            case IsPresent(option):
                return f"{self.format(_SUM, option)} {'!=' if positive else '=='} none"
            case IsVariant(Typed(type=Union(_, variants)) as subject, variant):
                test = "is" if positive else "is not"
                return f"{self.format(_SUM, subject)} {test} {variants[variant].name}"
            case Equal(subject, (Make() as made) | Present(Make() as made)) if self._lacks(made):
                # A pattern can name a variant that the file has not imported.
                assert isinstance(made.type, Union)
                test = "is" if positive else "is not"
                return (
                    f"{self.format(_SUM, subject)} {test} {made.type.variants[made.variant].name}"
                )
            case Equal(left, right):
                operator = "==" if positive else "!="
            case In(left, right):
                operator = "in" if positive else "not in"
            case Subset(left, right):
                operator = "subset"
            case Compare(sign, (left,), (right,)):
                operator = sign
            case _:
                assert isinstance(term, Compare)
                return f"({self._listed(term.left)}) {term.operator} ({self._listed(term.right)})"
        return f"{self.format(_SUM, left)} {operator} {self.format(_SUM, right)}"

    def _lacks(self, value: Make) -> bool:
        """Return true for a variant without fields that the file has not imported."""
        assert isinstance(value.type, Union)
        name = value.type.variants[value.variant].name
        return not value.arguments and not self._proof.can_name(name, value.type)

    def _can_name(self, type_: Type) -> bool:
        """Return false for a type that has no name, that a module declares, or is not imported."""
        name = type_name(type_)
        return name is not None and self._proof.can_name(name, type_)

    def _binders(self, binders: Sequence[Binder]) -> str:
        return ", ".join(map(self._binder, binders))

    def _binder(self, binder: Binder) -> str:
        match binder.domain:
            case Values(term):
                domain = self.format(_SUM, term)
            case Interval(low, high) if not (
                _is_whole_type(binder) and self._can_name(binder.type)
            ):
                domain = f"{self.format(_SUM, low)}..{self.format(_SUM, high)}"
            case _:
                domain = str(type_name(binder.type))
        where = "" if binder.where is None else f" where {self.format(_OR, binder.where)}"
        return f"{binder.name} in {domain}{where}"
