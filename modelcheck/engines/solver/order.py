"""Rewrites a query so that quantifiers range over ordered sorts instead of the integers.

The solver answers a quantified query by guessing a model and looking for an instance
that refutes it. Over the integers there is always one more to try. Over a sort of its own it
tries the terms that the query has, which is enough for numbers that are only compared.

So the variables, arguments and results that meet in the query become one sort: one for
ballots, another for positions. A function gives each member its number, and no two members
the same. Comparisons and sums are of these numbers, and so stay exact. A number that is no
member but stands where one is wanted, `0` or `len + 1`, becomes a constant with this number.
Where such a term has a variable of a quantifier, as in `log[i + 1]`, the integers stay.

Soundness: a model of the query is one of the new query, with all integers for each
sort. So "unsat" carries over. "sat" does not: a sort may lack numbers.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import Any

import z3
from attrs import Factory

from modelcheck.support.lazy_attrs import define

_UNINTERPRETED = z3.Z3_OP_UNINTERPRETED
_IF = z3.Z3_OP_ITE
_EQUAL = z3.Z3_OP_EQ
_COMPARISONS = (_EQUAL, z3.Z3_OP_LE, z3.Z3_OP_LT, z3.Z3_OP_GE, z3.Z3_OP_GT)
_QUANTIFIER = -1
_INTEGERS = "the places that stay integers"


def ordered(assertions: Sequence[Any]) -> list[Any] | None:
    """Rewrite assertions to quantify over ordered sorts; None if no quantifier allows that.

    The result is unsatisfiable only if the given assertions are. It is made in their Z3 context,
    and Boolean constants keep their names.
    """
    if not assertions or not has_quantifier(assertions):
        return None
    places = _Places(assertions[0].ctx)
    try:
        nodes = [places.read(assertion) for assertion in assertions]
        sorts = places.sorts()
        if not sorts:
            return None
        rewriter = _Rewriter(places, sorts)
        rewritten = [rewriter.term(node) for node in nodes]
    except RecursionError:  # a lookup in a large table is a deep term
        return None
    for sort in sorts.values():
        x, y = z3.Consts("x y", sort)
        rewritten.append(z3.ForAll([x, y], z3.Implies(_number(x) == _number(y), x == y)))
    return [*rewritten, *rewriter.constants]


def has_quantifier(assertions: Sequence[Any]) -> bool:
    """Return true if one of the formulas, of which there must be some, contains a quantifier."""
    goal = z3.Goal(ctx=assertions[0].ctx)
    goal.add(*assertions)
    return bool(z3.Probe("has-quantifiers", goal.ctx)(goal))


def _number(member: Any) -> Any:
    sort = member.sort()
    return z3.Function(f"number of {sort.name()}", sort, z3.IntSort(member.ctx))(member)


@define(eq=False)
class _Node:
    """A Z3 term with its subterms and the results of their analysis.

    kind      Z3's code for its operator, or `_QUANTIFIER`
    function  the id of its function; 0 for a quantifier
    parts     the arguments; for a quantifier its body, then its variables as constants
    places    for a number, the results of uninterpreted functions that it may equal
    bound     whether a variable of a quantifier is in it
    """

    term: Any
    kind: int
    function: int
    parts: list[_Node]
    is_number: bool
    bound: bool
    places: Sequence[Hashable] = ()
    patterns: Sequence[list[_Node]] = ()


@define(eq=False)
class _Places:
    """A union-find structure over places that hold the same kind of numbers.

    A place is an argument position of a function, or its result: the function's id with the
    index of the argument, or with None. A constant or variable is a function without arguments.
    """

    context: z3.Context
    _nodes: dict[int, _Node] = Factory(dict)
    _leads_to: dict[Hashable, Hashable] = Factory(dict)
    _variables: list[_Node] = Factory(list)

    def find(self, place: Hashable) -> Hashable:
        """Return the representative of the place's equivalence class."""
        while place in self._leads_to:
            place = self._leads_to[place]
        return place

    def _join(self, places: Iterable[Hashable]) -> None:
        found = list(dict.fromkeys(map(self.find, places)))
        self._leads_to.update((place, found[0]) for place in found[1:])

    def sorts(self) -> dict[Hashable, Any]:
        """Declare a Z3 sort for each class of places that holds a quantified variable."""
        found = dict.fromkeys(self.find(p) for variable in self._variables for p in variable.places)
        found.pop(self.find(_INTEGERS), None)
        return {place: z3.DeclareSort(f"order {i}", self.context) for i, place in enumerate(found)}

    def read(self, term: Any) -> _Node:
        """Analyse a Z3 term into a `_Node`, merging the places that it connects."""
        key = term.ast.value
        if key not in self._nodes:
            read = self._quantifier if isinstance(term, z3.QuantifierRef) else self._application
            self._nodes[key] = read(term)
        return self._nodes[key]

    def _quantifier(self, term: Any) -> _Node:
        constants = [z3.FreshConst(term.var_sort(i), "x") for i in range(term.num_vars())]
        variables = [self.read(constant) for constant in constants]
        for variable in variables:
            variable.bound = True
        self._variables += variables

        def read(inside: Any) -> _Node:
            return self.read(z3.substitute_vars(inside, *reversed(constants)))

        patterns = [list(map(read, term.pattern(i).children())) for i in range(term.num_patterns())]
        return _Node(
            term,
            _QUANTIFIER,
            0,
            [read(term.body()), *variables],
            is_number=False,
            bound=True,
            places=(),
            patterns=patterns,
        )

    def _application(self, term: Any) -> _Node:
        c = self.context.ref()
        function = z3.Z3_get_app_decl(c, term.ast)
        parts = [
            self._nodes.get(z3.Z3_get_app_arg(c, term.ast, i).value) or self.read(term.arg(i))
            for i in range(z3.Z3_get_app_num_args(c, term.ast))
        ]
        kind = z3.Z3_get_decl_kind(c, function)
        is_number = isinstance(term, z3.ArithRef)
        node = _Node(term, kind, function.value, parts, is_number, any(p.bound for p in parts))
        if kind == _UNINTERPRETED:
            node.places = [(node.function, None)] if is_number else []
            for i, part in enumerate(parts):
                self._join([(node.function, i), *part.places])
        elif kind == _IF:
            node.places = [*parts[1].places, *parts[2].places]
        elif kind in _COMPARISONS:
            self._join(p for part in parts for p in part.places if p != _INTEGERS)
        elif is_number and node.bound:
            node.places = [_INTEGERS]
        return node


@define(eq=False)
class _Rewriter:
    """Rebuilds analysed Z3 terms with members of the ordered sorts in place of integers.

    constants  for each number that became a member, the assertion that the member has this number
    """

    places: _Places
    sorts: dict[Hashable, Any]
    constants: list[Any] = Factory(list)
    _made: dict[tuple[_Node, Any], Any] = Factory(dict)

    def _sort(self, place: Hashable) -> Any:
        return self.sorts.get(self.places.find(place))

    def term(self, node: _Node, sort: Any = None) -> Any:
        """Rewrite a term as a member of `sort`, or with its original sort if `sort` is None."""
        key = node, id(sort)
        if key not in self._made:
            self._made[key] = self._as_it_was(node) if sort is None else self._member(node, sort)
        return self._made[key]

    def _member(self, node: _Node, sort: Any) -> Any:
        if node.kind == _UNINTERPRETED:
            return self._uninterpreted(node)
        if node.kind == _IF:
            condition, *arms = node.parts
            return z3.If(self.term(condition), *(self.term(arm, sort) for arm in arms))
        assert not node.bound, "its places stay integers"
        member = z3.FreshConst(sort, "number")
        self.constants.append(_number(member) == self.term(node))
        return member

    def _as_it_was(self, node: _Node) -> Any:
        if node.kind == _QUANTIFIER:
            return self._quantifier(node)
        if node.kind == _UNINTERPRETED:
            made = self._uninterpreted(node)
            return _number(made) if node.is_number and not z3.is_arith(made) else made
        if node.kind == _EQUAL:
            places = [place for part in node.parts for place in part.places]
            if places and _INTEGERS not in places and (sort := self._sort(places[0])) is not None:
                return self.term(node.parts[0], sort) == self.term(node.parts[1], sort)
        parts = [self.term(part) for part in node.parts]
        if all(new is old.term for new, old in zip(parts, node.parts, strict=True)):
            return node.term
        context = node.term.ctx
        array = (z3.Ast * len(parts))(*[part.ast for part in parts])
        made = z3.Z3_update_term(context.ref(), node.term.ast, len(parts), array)
        return type(node.term)(made, context)

    def _uninterpreted(self, node: _Node) -> Any:
        parts = [self.term(p, self._sort((node.function, i))) for i, p in enumerate(node.parts)]
        result = self._sort((node.function, None))
        if result is None:
            if all(new is old.term for new, old in zip(parts, node.parts, strict=True)):
                return node.term
            result = node.term.sort()
        name = node.term.decl().name()
        return z3.Function(name, *(part.sort() for part in parts), result)(*parts)

    def _quantifier(self, node: _Node) -> Any:
        body, *variables = node.parts
        make = z3.ForAll if node.term.is_forall() else z3.Exists
        # `MultiPattern` drops its references before Z3 reads the terms, so this list must own them.
        triggers = [list(map(self._uninterpreted, pattern)) for pattern in node.patterns]
        patterns = [z3.MultiPattern(*terms) for terms in triggers]
        constants = [self._uninterpreted(variable) for variable in variables]
        return make(constants, self.term(body), node.term.weight(), patterns=patterns)
