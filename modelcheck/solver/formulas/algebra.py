"""Truth values and numbers that are folded where they are known.

An `Expr` is a Python `bool` or `int`, or a term of the solver. Most of a formula
about a finite instance is known beforehand; folding it here keeps what the
solver gets small, and a model's text out of its way.

Terms are made through the solver's C interface: its Python operators check and convert
their operands, which takes several times as long as making the term.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cache
from typing import Any, TypeAlias

import z3

from modelcheck.model.stopping import poll

Expr: TypeAlias = "z3.ExprRef | bool | int"

_CONTEXT = z3.main_ctx()
_C = _CONTEXT.ref()
TRUTH, NUMBER = z3.BoolSort(), z3.IntSort()
_TRUTHS = z3.BoolVal(False), z3.BoolVal(True)
_numeral = cache(z3.IntVal)
_AT_A_GLANCE = 4


def term_of(expr: Expr) -> Any:
    """As the solver takes it."""
    if isinstance(expr, bool):
        return _TRUTHS[expr]
    return _numeral(expr) if isinstance(expr, int) else expr


def _array(terms: Sequence[Expr]) -> Any:
    return (z3.Ast * len(terms))(*[term_of(each).ast for each in terms])


def _truth(make: Any, *operands: Expr) -> Any:
    return z3.BoolRef(make(_C, *[term_of(each).ast for each in operands]), _CONTEXT)


def applied(name: str, sort: Any, arguments: Sequence[Expr]) -> Any:
    """The unknown function of this name at the arguments; without any, a constant."""
    poll()
    sorts = [z3.Z3_get_sort(_C, term_of(each).ast) for each in arguments]
    domain = (z3.Sort * len(sorts))(*sorts)
    symbol = z3.Z3_mk_string_symbol(_C, name)
    function = z3.FuncDeclRef(z3.Z3_mk_func_decl(_C, symbol, len(sorts), domain, sort.ast))
    kind = {z3.BoolSortRef: z3.BoolRef, z3.ArithSortRef: z3.ArithRef}.get(type(sort), z3.ExprRef)
    return kind(z3.Z3_mk_app(_C, function.ast, len(sorts), _array(arguments)), _CONTEXT)


def both(*operands: Expr) -> Any:
    """All of them."""
    return every(operands)


def either(*operands: Expr) -> Any:
    """One of them at least."""
    return some(operands)


def every(operands: Iterable[Expr]) -> Any:
    """All of them; True of none."""
    open_: list[Any] = []
    for each in operands:
        if each is False:
            return False
        if each is not True:
            open_.append(each)
    if not open_:
        return True
    return _joined(z3.Z3_mk_and, open_)


def some(operands: Iterable[Expr]) -> Any:
    """One of them at least; False of none."""
    open_: list[Any] = []
    for each in operands:
        if each is True:
            return True
        if each is not False:
            open_.append(each)
    if not open_:
        return False
    return _joined(z3.Z3_mk_or, open_)


def _joined(make: Any, operands: list[Any]) -> Any:
    poll()
    if len(operands) == 1:
        return operands[0]
    return z3.BoolRef(make(_C, len(operands), _array(operands)), _CONTEXT)


def negated(operand: Expr) -> Any:
    """Not the operand."""
    if isinstance(operand, bool):
        return not operand
    truth: Any = operand
    return truth.arg(0) if _kind(truth.ast) == z3.Z3_OP_NOT else _truth(z3.Z3_mk_not, truth)


def _kind(ast: Any) -> Any:
    if z3.Z3_get_ast_kind(_C, ast) != z3.Z3_APP_AST:
        return None
    return z3.Z3_get_decl_kind(_C, z3.Z3_get_app_decl(_C, ast))


def excludes(premise: Expr, condition: Expr) -> bool:
    """Whether one sees at a glance that not both hold.

    The premise is, or has among a few conjuncts, the condition's negation, or `x == 1` where the
    condition is `x == 2`.
    """
    if isinstance(premise, int) or isinstance(condition, int):
        return False
    return _excludes(premise.ast, condition.ast)


def _excludes(premise: Any, condition: Any) -> bool:
    def part(ast: Any, index: int) -> Any:
        return z3.Z3_get_app_arg(_C, ast, index)

    kind, other = _kind(premise), _kind(condition)
    if other == z3.Z3_OP_NOT and part(condition, 0).value == premise.value:
        return True
    if kind == z3.Z3_OP_NOT:
        return bool(part(premise, 0).value == condition.value)
    if kind == z3.Z3_OP_AND and (count := z3.Z3_get_app_num_args(_C, premise)) <= _AT_A_GLANCE:
        return any(_excludes(part(premise, i), condition) for i in range(count))
    if kind == other == z3.Z3_OP_EQ and part(premise, 0).value == part(condition, 0).value:
        a, b = part(premise, 1), part(condition, 1)
        return a.value != b.value and all(z3.Z3_is_numeral_ast(_C, each) for each in (a, b))
    return False


def implied(left: Expr, right: Expr) -> Any:
    """The left, and so the right."""
    if left is True:
        return right
    if left is False or right is True:
        return True
    if right is False:
        return negated(left)
    return _truth(z3.Z3_mk_implies, left, right)


def equal(left: Expr, right: Expr) -> Any:
    """Of two truth values, two numbers or two members."""
    if isinstance(left, bool | int) and isinstance(right, bool | int):
        return left == right
    if isinstance(left, bool):
        return right if left else negated(right)
    if isinstance(right, bool):
        return left if right else negated(left)
    return True if _is_same(left, right) else _truth(z3.Z3_mk_eq, left, right)


def choose(condition: Expr, then: Expr, otherwise: Expr) -> Any:
    """The one or the other, of one kind."""
    if isinstance(condition, bool):
        return then if condition else otherwise
    if _is_same(then, otherwise):
        return then
    if isinstance(then, bool):
        return either(condition, otherwise) if then else both(negated(condition), otherwise)
    if isinstance(otherwise, bool):
        return either(negated(condition), then) if otherwise else both(condition, then)
    first = term_of(then)
    kind = z3.BoolRef if isinstance(first, z3.BoolRef) else z3.ExprRef
    made = z3.Z3_mk_ite(_C, condition.ast, first.ast, term_of(otherwise).ast)  # type: ignore[union-attr]
    return (z3.ArithRef if isinstance(first, z3.ArithRef) else kind)(made, _CONTEXT)


def _is_same(left: Expr, right: Expr) -> bool:
    if isinstance(left, bool | int) or isinstance(right, bool | int):
        return type(left) is type(right) and bool(left == right)
    return bool(left.ast.value == right.ast.value)


def plus(left: Expr, right: Expr) -> Any:
    """Of numbers"""
    if _is(left, 0):
        return right
    return left if _is(right, 0) else left + right


def minus(left: Expr, right: Expr) -> Any:
    """Of numbers"""
    return left if _is(right, 0) else left - right


def total(numbers: Iterable[Expr]) -> Any:
    """The sum of numbers"""
    known, open_ = 0, []
    for each in numbers:
        if isinstance(each, int):
            known += each
        else:
            open_.append(each)
    if not open_:
        return known
    parts = [*open_, z3.IntVal(known)] if known else open_
    return parts[0] if len(parts) == 1 else z3.Sum(parts)


def counted(truths: Iterable[Expr]) -> Any:
    """How many of the truth values hold."""
    return total(choose(each, 1, 0) for each in truths)


def at_most(left: Expr, right: Expr) -> Any:
    """left <= right"""
    if isinstance(left, int) and isinstance(right, int):
        return left <= right
    return _truth(z3.Z3_mk_le, left, right)


def less(left: Expr, right: Expr) -> Any:
    """left < right"""
    if isinstance(left, int) and isinstance(right, int):
        return left < right
    return _truth(z3.Z3_mk_lt, left, right)


def _is(number: Expr, value: int) -> bool:
    return isinstance(number, int) and number == value


def for_all(variables: Sequence[Any], body: Expr) -> Any:
    """The body, whatever the variables are."""
    return _quantifier(True, variables, body)


def exists(variables: Sequence[Any], body: Expr) -> Any:
    """The body, for some values of the variables."""
    return _quantifier(False, variables, body)


def _quantifier(universal: bool, variables: Sequence[Any], body: Any) -> Any:
    """Its variables are named by its depth, which no quantifier inside it has.

    So what is said twice is one term. Were the names to differ, the solver would have to
    prove that a line which a step leaves alone still holds, and it often fails to.
    """
    if isinstance(body, bool) or not variables:
        return body
    count, depth = len(variables), z3.Z3_get_depth(_C, body.ast)
    made = z3.Z3_mk_quantifier_const(_C, universal, 1, count, _array(variables), 0, None, body.ast)
    named = z3.QuantifierRef(made, _CONTEXT)
    sorts = (z3.Sort * count)(*[z3.Z3_get_sort(_C, each.ast) for each in variables])
    names = (z3.Symbol * count)(*[z3.to_symbol(f"x{depth}_{i}") for i in range(count)])
    inside = z3.Z3_get_quantifier_body(_C, named.ast)
    made = z3.Z3_mk_quantifier(_C, universal, 1, 0, None, count, sorts, names, inside)
    return z3.QuantifierRef(made, _CONTEXT)


def occurs(variable: Any, body: Any) -> bool:
    """Whether the variable stands in the formula."""
    if isinstance(body, bool):
        return False
    seen, todo = set(), [body]
    while todo:
        each = todo.pop()
        if each.get_id() in seen:
            continue
        seen.add(each.get_id())
        if each.eq(variable):
            return True
        todo += each.children() if not z3.is_quantifier(each) else [each.body()]
    return False


def formula(truth: Expr) -> z3.BoolRef:
    """The truth value as the solver takes it."""
    if isinstance(truth, bool):
        return z3.BoolVal(truth)
    assert isinstance(truth, z3.BoolRef)
    return truth
