"""Renames the symbols of formulas by the order in which they first occur.

Z3 hashes and compares names, so its search depends on them: renaming a variable of a model could
make a query ten times as hard. The solver therefore gets copies with the functions `f0`, `f1`, ...
and the sorts `S0`, `S1`, .... Certificates and counterexamples keep the names of the model.

Soundness: different symbols get different names, and nothing else changes. So formulas that one
`PositionalNames` has renamed are satisfiable together exactly if the originals are.

Like `formulas/algebra.py`, this uses Z3's C interface, because its Python classes are slow.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import z3

from modelcheck.support.stopping import poll

_CONTEXT = z3.main_ctx()
_C = _CONTEXT.ref()


class PositionalNames:
    """One numbering of symbols, which grows with each formula. Only for Z3's main context."""

    def __init__(self) -> None:
        # The keys are addresses, which stay valid because `_alive` holds the originals.
        self._terms: dict[int, Any] = {}
        self._functions: dict[int, Any] = {}
        self._sorts: dict[int, Any] = {}
        self._alive = z3.AstVector()

    def renamed(self, formula: Any) -> Any:
        """Return the formula with positional names. Raises OutOfTime.

        Cost: about 20 microseconds for each subterm that no earlier formula had.
        """
        self._alive.push(formula)
        # A lookup in a large table is too deep for recursion.
        waiting: list[tuple[Any, list[Any] | None]] = [(formula.ast, None)]
        while waiting:
            term, parts = waiting.pop()
            if parts is not None:
                made = self._rebuilt(term, [self._terms[part.value] for part in parts])
                self._terms[term.value] = self._kept(made)
            elif term.value not in self._terms:
                poll()
                parts = _parts(term)
                waiting.append((term, parts))
                waiting += [(part, None) for part in reversed(parts)]
        kind = z3.QuantifierRef if isinstance(formula, z3.QuantifierRef) else z3.BoolRef
        return kind(self._terms[formula.ast.value], _CONTEXT)

    def _kept(self, term: Any) -> Any:
        z3.Z3_ast_vector_push(_C, self._alive.vector, term)
        return term

    def _rebuilt(self, term: Any, parts: Sequence[Any]) -> Any:
        """Build the copy of a term from the copies of its `_parts`."""
        match z3.Z3_get_ast_kind(_C, term):
            case z3.Z3_APP_AST:
                return self._application(z3.Z3_get_app_decl(_C, term), parts)
            case z3.Z3_QUANTIFIER_AST:
                return self._quantifier(term, parts)
            case z3.Z3_VAR_AST:
                sort = self._sort(z3.Z3_get_sort(_C, term))
                return z3.Z3_mk_bound(_C, z3.Z3_get_index_value(_C, term), sort)
            case _:  # a numeral
                return term

    def _application(self, function: Any, arguments: Sequence[Any]) -> Any:
        count = len(arguments)
        match z3.Z3_get_decl_kind(_C, function):
            # Z3 has one of these three for each sort, which may have been renamed.
            case z3.Z3_OP_EQ:
                return z3.Z3_mk_eq(_C, *arguments)
            case z3.Z3_OP_ITE:
                return z3.Z3_mk_ite(_C, *arguments)
            case z3.Z3_OP_DISTINCT:
                return z3.Z3_mk_distinct(_C, count, _array(z3.Ast, arguments))
            case z3.Z3_OP_UNINTERPRETED:
                function = self._function(function)
            case _:
                pass
        return z3.Z3_mk_app(_C, function, count, _array(z3.Ast, arguments))

    def _quantifier(self, term: Any, parts: Sequence[Any]) -> Any:
        body, *triggers = parts
        patterns = []
        remaining = iter(triggers)
        for original in _patterns(term):
            terms = _array(z3.Ast, [next(remaining) for _ in original])
            patterns.append(z3.Z3_mk_pattern(_C, len(terms), terms))
            self._kept(z3.Z3_pattern_to_ast(_C, patterns[-1]))
        variables = range(z3.Z3_get_quantifier_num_bound(_C, term))
        sorts = [self._sort(z3.Z3_get_quantifier_bound_sort(_C, term, i)) for i in variables]
        depth = z3.Z3_get_depth(_C, body)
        return z3.Z3_mk_quantifier_ex(
            _C,
            z3.Z3_is_quantifier_forall(_C, term),
            z3.Z3_get_quantifier_weight(_C, term),
            z3.Z3_get_quantifier_id(_C, term),
            z3.Z3_get_quantifier_skolem_id(_C, term),
            len(patterns),
            _array(z3.Pattern, patterns),
            0,
            None,
            len(variables),
            _array(z3.Sort, sorts),
            _array(z3.Symbol, [z3.to_symbol(f"x{depth}_{i}") for i in variables]),
            body,
        )

    def _function(self, function: Any) -> Any:
        if function.value not in self._functions:
            places = range(z3.Z3_get_arity(_C, function))
            domain = [self._sort(z3.Z3_get_domain(_C, function, i)) for i in places]
            result = self._sort(z3.Z3_get_range(_C, function))
            name = z3.to_symbol(f"f{len(self._functions)}")
            made = z3.Z3_mk_func_decl(_C, name, len(domain), _array(z3.Sort, domain), result)
            self._functions[function.value] = z3.FuncDeclRef(made)
        return self._functions[function.value].ast

    def _sort(self, sort: Any) -> Any:
        if z3.Z3_get_sort_kind(_C, sort) != z3.Z3_UNINTERPRETED_SORT:
            return sort
        if sort.value not in self._sorts:
            self._sorts[sort.value] = z3.DeclareSort(f"S{len(self._sorts)}")
        return self._sorts[sort.value].ast


def _parts(term: Any) -> list[Any]:
    """List the arguments of a term; for a quantifier, its body and the terms of its patterns."""
    match z3.Z3_get_ast_kind(_C, term):
        case z3.Z3_APP_AST:
            return [z3.Z3_get_app_arg(_C, term, i) for i in range(z3.Z3_get_app_num_args(_C, term))]
        case z3.Z3_QUANTIFIER_AST:
            triggers = (trigger for pattern in _patterns(term) for trigger in pattern)
            return [z3.Z3_get_quantifier_body(_C, term), *triggers]
        case _:
            return []


def _patterns(quantifier: Any) -> list[list[Any]]:
    count = z3.Z3_get_quantifier_num_patterns(_C, quantifier)
    patterns = (z3.Z3_get_quantifier_pattern_ast(_C, quantifier, i) for i in range(count))
    return [
        [z3.Z3_get_pattern(_C, pattern, i) for i in range(z3.Z3_get_pattern_num_terms(_C, pattern))]
        for pattern in patterns
    ]


def _array(kind: Any, items: Sequence[Any]) -> Any:
    return (kind * len(items))(*items)
