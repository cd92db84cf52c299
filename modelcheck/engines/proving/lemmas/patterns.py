"""Takes expressions of a file as patterns for the atoms and operands of lemmas.

A lemma usually speaks in the terms of the protocol. So each condition in a guard, an update, a goal
or a `let` is a pattern, unless the vocabulary has it anyway (`client_server`). So is each key that
the file constructs, such as `Event(id)` in the starter `outbox`. The free names of a pattern are
*holes*, which the vocabulary fills with operands.

A comparison of the size of a set is a `Threshold`, and becomes a quantifier like `majority`.

For example, `when n.log[i] > n.term + 1` gives the pattern

    term    ?0.log[?1] > ?0.term + 1
    holes   n, i
    guards  1 <= ?1, ?1 <= len(?0.log)
    weight  1

The *weight* is 0 for what a lemma is most likely to need: keys, and the simple conditions of
properties. It is 1 for the rest. Names that a pattern binds itself become `$0`, `$1` and so on.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import count
from typing import Any

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.integers import needs_window
from modelcheck.core.model.model import Invariant, StepProperty
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.subtypes import always_fits, covers
from modelcheck.core.model.terms import Name, Term
from modelcheck.core.model.types import INT, Map, Seq, Set, Type
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import (
    bound_names,
    children,
    conjuncts,
    free_names,
    names_read,
    rebuilt,
    walk,
)
from modelcheck.engines.proving.lemmas.atoms import (
    COUNT,
    Threshold,
    constructed_type,
    substituted,
    type_name,
)
from modelcheck.support.lazy_attrs import frozen

_MOST_NODES = 60
_MOST_HOLES = 3
_MOST_PATTERNS = 80
"""The limits on the size of one pattern, on its holes, and on the patterns of a file."""

_UNPRINTABLE = (
    core.Next | core.OperationResult | core.The | core.Fold | core.MapOf | core.Replace | core.BagOf
    | core.AsBag | core.Subsets
)  # fmt: skip

_ARITHMETIC = core.Arithmetic | core.ExtremeOfTwo
_TYPED_BY_OPERANDS = (
    core.Binder | core.If | core.Sum | core.Present | core.SetOf | core.SeqOf | core.Collect
)
"""The nodes, besides arithmetic, whose types have bounds that follow from numeric operands."""


@frozen(eq=False)
class Pattern:
    """An expression of the file, in which the names `?0`, `?1` and so on stand for its holes.

    holes   what the file has in their places
    guards  the conditions under which it is defined
    """

    term: Term
    holes: tuple[Term, ...]
    guards: tuple[Term, ...]
    weight: int

    def accepts(self, values: Sequence[Term]) -> bool:
        """Return false if a value may exceed a bound that the type checker derived from its hole.

        The engines trust such bounds. For an `i` in `0..1`, the `j` of `forall j in 0..i` has that
        type too, and `m[j]` needs no check. `filled` corrects only the types of arithmetic.
        """
        if not (exceeded := self._exceeded(values)):
            return True
        for node in walk(self.term, called=False):
            if isinstance(node, _TYPED_BY_OPERANDS) and not always_fits(node.type):
                operands = children(node.domain if isinstance(node, core.Binder) else node)
                if _is_computed_from(tuple(operands), exceeded):
                    return False
        return True

    def filled(self, values: Sequence[Term]) -> tuple[Term, tuple[Term, ...]]:
        """Return the expression and its guards with these values in the holes."""
        names = {f"?{index}": value for index, value in enumerate(values)}
        parts = self.term, self.guards
        if exceeded := self._exceeded(values):
            parts = _widened(parts, exceeded)
        term, guards = substituted(parts, names)
        return term, tuple(guard for guard in guards if not _is_trivial(guard))

    def _exceeded(self, values: Sequence[Term]) -> set[str]:
        """Return the names of the holes whose types may be too small for these values."""
        pairs = enumerate(zip(self.holes, values, strict=True))
        return {f"?{index}" for index, (hole, value) in pairs if not covers(hole.type, value.type)}


def _is_computed_from(part: object, holes: Container[str]) -> bool:
    """Return true for one of the holes, and for arithmetic, calls and tuples that have one."""
    if isinstance(part, tuple | _ARITHMETIC | core.Call):
        return any(_is_computed_from(child, holes) for child in children(part, called=False))
    return isinstance(part, Name) and part.name in holes


def _widened(part: Any, holes: Container[str]) -> Any:
    """Copy an expression, and give the type `int` to all arithmetic on these holes."""
    if isinstance(part, core.Function | Variable | Type):
        return part
    copy = rebuilt(part, lambda child: _widened(child, holes))
    if isinstance(part, _ARITHMETIC) and _is_computed_from(part, holes):
        return evolve(copy, type=INT)
    return copy


def is_copyable(term: Term) -> bool:
    """Return true if an expression binds no name, and can be printed in a lemma as it is."""
    nodes = walk(term, called=False)
    return not any(bound_names(node) or isinstance(node, _UNPRINTABLE) for node in nodes)


def _is_trivial(guard: Term) -> bool:
    """Return true for `x <= x`, which the guards of `log[1]` and of `log[len(log)]` include."""
    return isinstance(guard, core.Compare) and guard.operator == "<=" and guard.left == guard.right


class _Unusable(Exception):
    """Raised for an expression that is too large for a lemma, or that a lemma cannot contain."""


def patterns(proof: Proof) -> list[Pattern]:
    """List the patterns of the file, those of its goals first. Code in modules is left out."""
    model = proof.model
    claims = (prop for prop in model.properties if isinstance(prop, Invariant | StepProperty))
    unwritten = {name for s in (*proof.module_lemmas, *proof.limit_lemmas) for name in s.names}
    goals = tuple(claim.parts for claim in claims if claim.name not in unwritten)
    actions = [action for action in model.actions if "." not in action.name]
    effects = (n for n in walk(tuple(actions)) if isinstance(n, stmt.Effect) and not n.module)
    code = (
        *(let.body for let in proof.lets if not let.module),
        *((action.binders, _without_limits(action.body)) for action in actions),
        *(effect.body for effect in effects),
    )
    keys = key_types(proof)
    sources = [(node, 0) for node in walk(goals, called=False) if _is_new(node, keys)]
    sources += [(node, 1) for node in walk(code, called=False) if _is_new(node, keys)]
    found: dict[object, Pattern] = {}
    for term, weight in sources:
        if needs_window(term):
            continue
        if isinstance(term, core.Make):
            weight = 0
        elif isinstance(term, core.Forall | core.Exists | core.Or):
            weight = 1
        with suppress(_Unusable):
            pattern = _Abstraction(proof).pattern(term, weight)
            hole_types = (hole.type for hole in pattern.holes)
            found.setdefault((pattern.term, constructed_type(term), *hole_types), pattern)
    return list(found.values())[:_MOST_PATTERNS]


def key_types(proof: Proof) -> list[Type]:
    """List the types of the keys of the state's maps and groups."""
    keys = [
        variable.owner.key for variable in proof.model.variables if variable.owner.key is not None
    ]
    for variable in proof.model.variables:
        type_ = variable.type
        while isinstance(type_, Map):
            keys.append(type_.key)
            type_ = type_.value
    return keys


def _without_limits(body: Sequence[stmt.Statement]) -> tuple[stmt.Statement, ...]:
    return tuple(
        statement
        for statement in body
        if not (isinstance(statement, stmt.Guard) and statement.limit)
    )


def _is_new(node: object, keys: Sequence[Type]) -> bool:
    """Return true for a constructed key, and for a condition that is no ordinary atom.

    `a.term < b.term` only relates two paths, so the vocabulary has it anyway. `a.term < 3` and
    `a.term == b.term + 1` are new.
    """
    match node:
        case core.Make(_, arguments):
            return bool(arguments) and node.type in keys
        case core.Compare(_, (left,), (right,)):
            return any(isinstance(s, core.Number) or not _is_path(s) for s in (left, right))
        case core.Equal(a, b) | core.In(a, b) | core.Subset(a, b):
            is_lookup = isinstance(node, core.In) and isinstance(a, core.Make)
            return not (_is_path(a) or is_lookup) or not _is_path(b)
        case _:
            return isinstance(node, core.Compare | core.Forall | core.Exists | core.Or)


def _is_path(term: Term) -> bool:
    """Return true for a constant, or a read of a part of the state or of a bound value."""
    match term:
        case core.Get(x) | core.Item(x) | core.Present(x) | core.Size(core.Typed(type=Seq()) as x):
            return _is_path(x)
        case core.Lookup(whole, key):
            return _is_path(whole) and _is_path(key)
        case core.Make(_, items) | core.SetOf(items) | core.SeqOf(items):
            return not items
        case core.Call(_, arguments):
            return len(arguments) <= 1
        case _:
            constant = core.Number | core.Truth | core.Absent | core.Parameter
            return isinstance(term, Name | core.Read | constant)


class _Abstraction:
    """Turns one expression into a pattern.

    Local `let`s, and functions that a lemma cannot call, are inlined. Bound names and holes are
    numbered, so that expressions that differ only in them give equal patterns.
    """

    def __init__(self, proof: Proof) -> None:
        self._proof = proof
        self._holes: list[Term] = []
        self._bound = count()
        self._nodes = count()

    def pattern(self, term: Term, weight: int) -> Pattern:
        """Build the pattern. Raises _Unusable, also if a guard reads a name such as `$0`."""
        copy = self._copy(term, {})
        guards = tuple(dict.fromkeys(_conditions(copy, frozenset(), strict=True)))
        is_inner = any(name.name.startswith("$") for name in free_names(core.And(guards)))
        if is_inner or len(self._holes) > _MOST_HOLES:
            raise _Unusable
        return Pattern(copy, tuple(self._holes), guards, weight)

    def _copy(self, node: Any, scope: Mapping[str, Term]) -> Any:
        """Copy a node with holes for its free names and for the locals of processes.

        scope  what replaces each name that the expression binds: `$0`, or the value of a `let`
        """
        if isinstance(node, Variable | Type):
            return node
        if isinstance(node, _UNPRINTABLE) or (
            isinstance(node, Term) and next(self._nodes) > _MOST_NODES
        ):
            raise _Unusable
        match node:
            case Name(name) if name in scope:
                return scope[name]
            case Name():
                return self._hole(node)
            case core.Get(core.Read(process)) if process.is_process:
                if not names_read(node).isdisjoint(scope):
                    raise _Unusable
                return self._hole(node)
            case core.Universe(of) if type_name(of) is None:
                raise _Unusable
            case core.Let(name, value, body):
                return self._copy(body, {**scope, name: self._copy(value, scope)})
            case core.Call(function, arguments):
                values = self._copy(arguments, scope)
                if (let := self._proof.visible_let(function)) is not None:
                    return core.Call(let, values, type=let.result)
                if _checks_bounds(node):
                    raise _Unusable  # the types in its body and around it rely on that check
                names = (name for name, _ in function.parameters)
                return self._copy(function.body, dict(zip(names, values, strict=True)))
            case core.Forall() | core.Exists() | core.Count() | core.Sum():
                binders, inner = self._binders(node.binders, scope)
                return evolve(node, binders=binders, body=self._copy(node.body, inner))
            case core.Collect(head):
                binders, inner = self._binders(node.binders, scope)
                return evolve(node, binders=binders, head=self._copy(head, inner))
            case _:
                return rebuilt(node, lambda child: self._copy(child, scope))

    def _hole(self, term: Term) -> Name:
        if term not in self._holes:
            self._holes.append(term)
        return Name(f"?{self._holes.index(term)}", type=term.type)

    def _binders(
        self, binders: Sequence[core.Binder], outer: Mapping[str, Term]
    ) -> tuple[tuple[core.Binder, ...], dict[str, Term]]:
        scope = dict(outer)
        copies = []
        for binder in binders:
            domain = self._copy(binder.domain, scope)
            name = f"${next(self._bound)}"
            scope[binder.name] = Name(name, type=binder.type)
            copies.append(
                core.Binder(name, domain, self._copy(binder.where, scope), type=binder.type)
            )
            for matched, value in binder.lets:
                scope[matched] = self._copy(value, scope)
        return tuple(copies), scope


def _checks_bounds(call: core.Call) -> bool:
    """Return true if an argument or the result of a call may be outside its declared type."""
    function = call.function
    types = (*(type_ for _, type_ in function.parameters), function.result)
    values = (*call.arguments, function.body)
    return not all(covers(type_, value.type) for type_, value in zip(types, values, strict=True))


def _conditions(node: Any, known: frozenset[Term], *, strict: bool) -> Iterator[Term]:
    """Yield the conditions under which an expression is defined, inner ones first.

    known   the tests that the enclosing expression has made
    strict  whether the expression is always evaluated. If not, the file is trusted to have tested
            an index or for emptiness, which can be written in many ways. The samples show the rest
    """
    tests: list[Any] = []
    rest = children(node, called=False)
    match node:
        case core.And(operands):
            tests = list(operands)
            rest = ()
        case core.Implies(test, then):
            tests = [test]
            rest = (then,)
        case core.If(test, then, otherwise):
            yield from _conditions(otherwise, known, strict=False)
            tests = [test]
            rest = (then,)
        case core.Or():
            strict = False
        case core.Forall() | core.Exists() | core.Count() | core.Sum() | core.Collect():
            tests = [part for binder in node.binders for part in (binder.domain, binder.where)]
            rest = (node.head if isinstance(node, core.Collect) else node.body,)
        case _:
            pass
    for condition in tests:
        yield from _conditions(condition, known, strict=strict)
        known = known.union(conjuncts(condition))
        strict = False
    for part in rest:
        yield from _conditions(part, known, strict=strict)
    match node:
        case core.Item(option) if core.IsPresent(option) not in known:
            yield core.IsPresent(option)
        # Some variant lacks the field. Unless one that has it was tested for, demand the first.
        case core.Get(subject) if None in node.places:
            variants = [
                core.IsVariant(subject, n) for n, at in enumerate(node.places) if at is not None
            ]
            yield from variants[:1] if known.isdisjoint(variants) else ()
        case core.At(sequence, index) if strict:
            yield from within(index, sequence)
        case core.End(_, whole) | core.Rest(whole) | core.Extreme(_, whole) if strict:
            yield core.Not(core.IsEmpty(whole))


def within(index: Term, sequence: Term) -> tuple[Term, Term]:
    """Build the conditions that a number is a position in a sequence."""
    length = core.Size(sequence, type=INT)
    return core.Compare("<=", (core.literal(1),), (index,)), core.Compare("<=", (index,), (length,))


# --- thresholds ----------------------------------------------------------------------


def thresholds(proof: Proof) -> list[Threshold]:
    """List the file's conditions on a number of members that depend only on its parameters."""
    model = proof.model
    found: dict[tuple[Type, Term], Threshold] = {}
    size = Name(COUNT, type=INT)
    for node in walk((model.actions, model.properties, model.init, proof.lets)):
        match node:
            case core.Majority(_, of):
                whole = core.Size(core.Universe(of, type=Set(of)), type=INT)
                twice = core.Arithmetic("+", size, size, type=INT)
                condition = core.Compare("<", (whole,), (twice,))
                found[of, condition] = Threshold(of, condition, is_majority=True)
            case core.Compare(_, (_,), (_,)) | core.Equal():
                if (threshold := _threshold(node)) is not None:
                    found.setdefault((threshold.element, threshold.condition), threshold)
            case _:
                pass
    return list(found.values())


def _threshold(comparison: core.Compare | core.Equal) -> Threshold | None:
    """Turn `size(n.votes) >= QUORUM` into the type of the voters and `COUNT >= QUORUM`.

    Returns None unless exactly one size is compared, and the rest reads no state or bound name.
    """
    counted: list[Type] = []
    size = Name(COUNT, type=INT)

    def abstracted(node: Any) -> Any:
        match node:
            case core.Size(core.Universe()):
                return node
            case core.Size(core.Typed(type=Set(element))) | core.Count((core.Typed(type=element),)):
                counted.append(element)
                return size
            case core.Arithmetic() | core.Compare() | core.Equal() | tuple():
                return rebuilt(node, abstracted)
            case _:
                return node

    condition = abstracted(comparison)
    if len(counted) != 1 or type_name(counted[0]) is None or variables_read(condition):
        return None
    # With a literal bound, such as 1, the condition is a plain clause and not a quorum.
    is_open = any(isinstance(node, core.Parameter | core.Universe) for node in walk(condition))
    is_large = any(isinstance(node, core.Number) and node.value > 1 for node in walk(condition))
    if names_read(condition) != {COUNT} or not (is_open or is_large) or not is_copyable(condition):
        return None
    if isinstance(condition, core.Equal):  # what holds for so many members holds for more
        low, high = sorted((condition.left, condition.right), key=lambda s: COUNT in names_read(s))
        condition = core.Compare(">=", (high,), (low,))
    return Threshold(counted[0], condition)
