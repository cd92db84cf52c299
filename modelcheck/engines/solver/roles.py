"""Lets Z3 instantiate each quantifier with the terms of the query that have the same *role*.

For `forall e: forall i: ...`, Z3 needs a pattern for `e` alone, and often finds none that matches.
It then gives up at once, even on the very hypothesis that the goal repeats. Two terms have the same
role if they are compared, or are the same argument of a function. So epochs, positions and versions
stay apart, although all are numbers. Each role gets a predicate. It is asserted of the role's terms
that have no variable, and is the pattern of a second copy of each quantifier.

Soundness: Z3's negation normal form is satisfiable if the query is. The predicates are new, and may
be true of everything. Patterns do not change what a formula means.

Like `formulas/algebra.py`, this uses Z3's C interface, because its Python classes are slow.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from typing import Any, NamedTuple, TypeAlias

import z3

_COMPARING = {z3.Z3_OP_EQ, z3.Z3_OP_LE, z3.Z3_OP_GE, z3.Z3_OP_LT, z3.Z3_OP_GT}
_COMPUTING = {z3.Z3_OP_ITE, z3.Z3_OP_ADD, z3.Z3_OP_SUB, z3.Z3_OP_MUL, z3.Z3_OP_UMINUS}

_Place: TypeAlias = Hashable
"""A bound variable, or an argument or the result of a function. A role is a class of places."""

_Scope: TypeAlias = tuple[_Place, ...]
"""The variables of the quantifiers around a term, the innermost last."""


def with_roles(assertions: Sequence[Any]) -> list[Any]:
    """Return assertions that are unsatisfiable only if these are, in the same context."""
    context = assertions[0].ctx
    goal = z3.Goal(ctx=context)
    goal.add(*assertions)
    # This turns the variables of the goal into constants, which are the terms that matter most.
    (normal,) = z3.Then("simplify", "nnf", ctx=context)(goal)
    formulas = list(normal)
    roles = _Roles(context)
    for formula in formulas:
        roles.read(formula.ast, ())
    for formula in formulas:  # this creates the predicates
        roles.rebuilt(formula.ast, ())
    return [roles.with_ground_terms(formula) for formula in formulas]


class _Term(NamedTuple):
    """What is known of a term in its scope. A formula or a numeral has no place.

    ground  the addresses of the constants in it, and of the arguments that have no variable
    """

    place: _Place | None
    has_quantifier: bool
    parts: Sequence[Any]
    ground: Sequence[int] = ()


class _Roles:
    """Call `read` for every formula, then `rebuilt`, and then `with_ground_terms`."""

    def __init__(self, context: z3.Context) -> None:
        self._context = context
        self._c = context.ref()
        self._parents: dict[_Place, _Place] = {}
        # These two are keyed by the address of a term and its innermost variable.
        self._terms: dict[Hashable, _Term] = {}
        self._rebuilt: dict[Hashable, Any] = {}
        self._ground: dict[int, tuple[Any, _Place]] = {}
        self._finished: dict[int, Any] = {}
        self._predicates: dict[Hashable, Any] = {}

    def _role(self, place: _Place) -> _Place:
        while (parent := self._parents.get(place, place)) != place:
            place = parent
        return place

    def _join(self, first: _Place, second: _Place) -> None:
        self._parents[self._role(first)] = self._role(second)

    def _variables(self, quantifier: Any) -> _Scope:
        count = z3.Z3_get_quantifier_num_bound(self._c, quantifier)
        return tuple(("variable", quantifier.value, index) for index in range(count))

    # --- finding the roles ---

    def read(self, term: Any, scope: _Scope) -> _Term:
        """Join the places that meet in a term."""
        if (key := (term.value, scope[-1:])) not in self._terms:
            match z3.Z3_get_ast_kind(self._c, term):
                case z3.Z3_VAR_AST:
                    variable = scope[-1 - z3.Z3_get_index_value(self._c, term)]
                    self._terms[key] = _Term(variable, has_quantifier=False, parts=())
                case z3.Z3_QUANTIFIER_AST:
                    body = z3.Z3_get_quantifier_body(self._c, term)
                    inner = self.read(body, scope + self._variables(term))
                    self._terms[key] = inner._replace(
                        place=None, has_quantifier=True, parts=(body,)
                    )
                case z3.Z3_APP_AST:
                    self._terms[key] = self._read_application(term, scope)
                case _:
                    self._terms[key] = _Term(None, has_quantifier=False, parts=())
        return self._terms[key]

    def _read_application(self, term: Any, scope: _Scope) -> _Term:
        c = self._c
        parts = [z3.Z3_get_app_arg(c, term, i) for i in range(z3.Z3_get_app_num_args(c, term))]
        read = [self.read(part, scope) for part in parts]
        placed = {i: part.place for i, part in enumerate(read) if part.place is not None}
        function = z3.Z3_get_app_decl(c, term)
        operator = z3.Z3_get_decl_kind(c, function)
        place: _Place | None = None
        if operator == z3.Z3_OP_UNINTERPRETED:
            place = "result", function.value
            for index, of_part in placed.items():
                self._join(of_part, ("argument", function.value, index))
                if z3.Z3_is_ground(c, parts[index]):
                    self._ground.setdefault(parts[index].value, (parts[index], of_part))
        elif placed and (operator in _COMPARING or operator in _COMPUTING):
            place, *others = placed.values()
            for other in others:
                self._join(place, other)
        if z3.Z3_get_sort_kind(c, z3.Z3_get_sort(c, term)) == z3.Z3_BOOL_SORT:
            place = None
        elif place is not None and not parts:
            self._ground.setdefault(term.value, (term, place))
        inside = (at for part in read for at in part.ground)
        own = (part.value for part in (*parts, term) if part.value in self._ground)
        ground = tuple(dict.fromkeys([*inside, *own]))
        return _Term(place, any(part.has_quantifier for part in read), parts, ground)

    # --- using them ---

    def rebuilt(self, term: Any, scope: _Scope) -> Any:
        """Return the term with a second copy of each quantifier that has no pattern."""
        c = self._c
        key = term.value, scope[-1:]
        _, has_quantifier, parts, _ = self._terms[key]
        if not has_quantifier:
            return term
        if key not in self._rebuilt:
            is_quantifier = z3.Z3_get_ast_kind(c, term) == z3.Z3_QUANTIFIER_AST
            inner = scope + self._variables(term) if is_quantifier else scope
            new = (z3.Ast * len(parts))(*[self.rebuilt(part, inner) for part in parts])
            made = z3.BoolRef(z3.Z3_update_term(c, term, len(parts), new), self._context)
            if is_quantifier and not z3.Z3_get_quantifier_num_patterns(c, term):
                made = z3.And(made, self._with_pattern(term, new[0]))
            self._rebuilt[key] = made
        return self._rebuilt[key].ast

    def _with_pattern(self, quantifier: Any, body: Any) -> Any:
        c = self._c
        variables = self._variables(quantifier)
        count = len(variables)
        sorts = [z3.Z3_get_quantifier_bound_sort(c, quantifier, i) for i in range(count)]
        names = [z3.Z3_get_quantifier_bound_name(c, quantifier, i) for i in range(count)]
        has_roles = []
        for index, variable in enumerate(variables):
            sort = z3.SortRef(sorts[index], self._context)
            if (key := (self._role(variable), sort.ast.value)) not in self._predicates:
                self._predicates[key] = z3.FreshFunction(sort, z3.BoolSort(self._context))
            has_roles.append(self._predicates[key](z3.Var(count - 1 - index, sort)))
        pattern = z3.MultiPattern(*has_roles)
        made = z3.Z3_mk_quantifier(
            c,
            z3.Z3_is_quantifier_forall(c, quantifier),
            1,
            1,
            (z3.Pattern * 1)(pattern.ast),
            count,
            (z3.Sort * count)(*sorts),
            (z3.Symbol * count)(*names),
            body,
        )
        return z3.BoolRef(made, self._context)

    def with_ground_terms(self, formula: Any) -> Any:
        """Return the `rebuilt` formula, in which each case gives its own terms their roles.

        A goal has many cases. With the terms of all at once, four variables get too many instances.
        """
        if (address := formula.ast.value) not in self._finished:
            if z3.is_and(formula) or z3.is_or(formula):
                join = z3.And if z3.is_and(formula) else z3.Or
                made = join(list(map(self.with_ground_terms, formula.children())))
            else:
                made = z3.BoolRef(self.rebuilt(formula.ast, ()), self._context)
                if has_roles := list(self._have_roles(self._terms[address, ()].ground)):
                    made = z3.And(made, *has_roles)
            self._finished[address] = made
        return self._finished[address]

    def _have_roles(self, addresses: Sequence[int]) -> Iterator[Any]:
        """Yield for each ground term that it has its role, if some variable has that too."""
        for address in addresses:
            term, place = self._ground[address]
            key = self._role(place), z3.Z3_get_sort(self._c, term).value
            if key in self._predicates:
                yield self._predicates[key](z3.ExprRef(term, self._context))
