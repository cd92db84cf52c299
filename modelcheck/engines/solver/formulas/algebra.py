"""Constructors for Boolean and integer Z3 terms, with constant folding.

An `Expr` is a Python `bool` or `int`, or a Z3 term. Most of a formula about a finite instance is
known in advance, and folding those parts here keeps the solver's input small.

Terms are made through Z3's C interface. Its Python operators check and convert their operands,
which takes several times as long as making the term.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cache
from typing import Any, TypeAlias

import z3

from modelcheck.engines.solver.formulas.origins import note_body
from modelcheck.support.stopping import poll

Expr: TypeAlias = "z3.ExprRef | bool | int"

_CONTEXT = z3.main_ctx()
_C = _CONTEXT.ref()
TRUTH = z3.BoolSort()
NUMBER = z3.IntSort()
_TRUTHS = z3.BoolVal(False), z3.BoolVal(True)
_numeral = cache(z3.IntVal)
_MOST_INSPECTED = 4
"""The most operands of a conjunction that `excludes` looks into."""


def term_of(expr: Expr) -> Any:
    """Convert a Python bool or int to a Z3 term. A Z3 term is returned unchanged."""
    if isinstance(expr, bool):
        return _TRUTHS[expr]
    return _numeral(expr) if isinstance(expr, int) else expr


def _array(terms: Sequence[Expr]) -> Any:
    return (z3.Ast * len(terms))(*[term_of(term).ast for term in terms])


def _truth(make: Any, *operands: Expr) -> Any:
    return z3.BoolRef(make(_C, *[term_of(operand).ast for operand in operands]), _CONTEXT)


def _number(make: Any, *operands: Expr) -> Any:
    return z3.ArithRef(make(_C, len(operands), _array(operands)), _CONTEXT)


def applied(name: str, sort: Any, arguments: Sequence[Expr]) -> Any:
    """Apply the uninterpreted function `name` to the arguments; a constant if there are none."""
    poll()
    sorts = [z3.Z3_get_sort(_C, term_of(argument).ast) for argument in arguments]
    domain = (z3.Sort * len(sorts))(*sorts)
    symbol = z3.Z3_mk_string_symbol(_C, name)
    function = z3.FuncDeclRef(z3.Z3_mk_func_decl(_C, symbol, len(sorts), domain, sort.ast))
    kind = {z3.BoolSortRef: z3.BoolRef, z3.ArithSortRef: z3.ArithRef}.get(type(sort), z3.ExprRef)
    return kind(z3.Z3_mk_app(_C, function.ast, len(sorts), _array(arguments)), _CONTEXT)


def both(*operands: Expr) -> Any:
    """Build the conjunction of the arguments, folding constants."""
    return every(operands)


def either(*operands: Expr) -> Any:
    """Build the disjunction of the arguments, folding constants."""
    return some(operands)


def every(operands: Iterable[Expr]) -> Any:
    """Build the conjunction of an iterable of formulas; True if it is empty."""
    return _joined(z3.Z3_mk_and, operands, decisive=False)


def some(operands: Iterable[Expr]) -> Any:
    """Build the disjunction of an iterable of formulas; False if it is empty."""
    return _joined(z3.Z3_mk_or, operands, decisive=True)


def _joined(make: Any, operands: Iterable[Expr], decisive: bool) -> Any:
    """Build an `and` or an `or`. One operand that is the constant `decisive` decides it."""
    neutral = not decisive
    open_ = []
    for operand in operands:
        if operand is decisive:
            return decisive
        if operand is not neutral:
            open_.append(operand)
    if not open_:
        return neutral
    poll()
    if len(open_) == 1:
        return open_[0]
    return z3.BoolRef(make(_C, len(open_), _array(open_)), _CONTEXT)


def negated(operand: Expr) -> Any:
    """Build the negation of a formula, folding constants and double negation."""
    if isinstance(operand, bool):
        return not operand
    truth: Any = operand
    return truth.arg(0) if _kind(truth.ast) == z3.Z3_OP_NOT else _truth(z3.Z3_mk_not, truth)


def _kind(ast: Any) -> Any:
    if z3.Z3_get_ast_kind(_C, ast) != z3.Z3_APP_AST:
        return None
    return z3.Z3_get_decl_kind(_C, z3.Z3_get_app_decl(_C, ast))


def excludes(premise: Expr, condition: Expr) -> bool:
    """Return true if a cheap syntactic test shows that the two formulas contradict each other.

    The premise is, or has among a few conjuncts, the condition's negation, or `x == 1` or
    `x == 1 or x == 3` where the condition is `x == 2`.
    """
    if isinstance(premise, int) or isinstance(condition, int):
        return False
    return _excludes(premise.ast, condition.ast, set())


def _excludes(premise: Any, condition: Any, seen: set[int]) -> bool:
    # A conjunct may be shared, and there may be exponentially many paths to it.
    if premise.value in seen:
        return False
    seen.add(premise.value)

    def part(ast: Any, index: int) -> Any:
        return z3.Z3_get_app_arg(_C, ast, index)

    kind = _kind(premise)
    other = _kind(condition)
    if other == z3.Z3_OP_NOT and part(condition, 0).value == premise.value:
        return True
    if kind == z3.Z3_OP_NOT:
        return bool(part(premise, 0).value == condition.value)
    if kind == z3.Z3_OP_AND and (count := z3.Z3_get_app_num_args(_C, premise)) <= _MOST_INSPECTED:
        return any(_excludes(part(premise, i), condition, seen) for i in range(count))
    if kind == z3.Z3_OP_OR and other == z3.Z3_OP_EQ:  # as for `w.x` after `w at {read, write}`
        cases = (part(premise, i) for i in range(z3.Z3_get_app_num_args(_C, premise)))
        return all(_kind(case) == other and _excludes(case, condition, seen) for case in cases)
    if kind == other == z3.Z3_OP_EQ and part(premise, 0).value == part(condition, 0).value:
        a = part(premise, 1)
        b = part(condition, 1)
        return a.value != b.value and all(z3.Z3_is_numeral_ast(_C, side) for side in (a, b))
    return False


def implied(left: Expr, right: Expr) -> Any:
    """Build the implication from `left` to `right`, folding constants."""
    if left is True:
        return right
    if left is False or right is True:
        return True
    if right is False:
        return negated(left)
    return _truth(z3.Z3_mk_implies, left, right)


def equal(left: Expr, right: Expr) -> Any:
    """Build the equation of two scalars: Booleans, numbers or members of a sort."""
    if isinstance(left, bool | int) and isinstance(right, bool | int):
        return left == right
    if isinstance(left, bool):
        return right if left else negated(right)
    if isinstance(right, bool):
        return left if right else negated(left)
    return True if _is_same(left, right) else _truth(z3.Z3_mk_eq, left, right)


def equal_with_trigger(left: Any, right: Any) -> Any:
    """Build the equation of two Z3 terms, in a form that a fact can have a pattern for.

    An equation is no pattern. That fact must also say that `trigger_of_equation` is the equation.
    """
    return either(equal(left, right), trigger_of_equation(left, right))


def trigger_of_equation(left: Any, right: Any) -> Any:
    """Apply a predicate that stands for the equation of two Z3 terms."""
    return applied(f"same {left.sort().name()}", TRUTH, [left, right])


def sides_of(truth: Any) -> list[Any]:
    """Return the two sides of an equation, which may have a trigger; [] for any other formula."""
    if _kind(truth.ast) == z3.Z3_OP_OR and truth.num_args() == 2:
        sides = truth.arg(0).children() if z3.is_eq(truth.arg(0)) else []
        return sides if sides and truth.arg(1).eq(trigger_of_equation(*sides)) else []
    return truth.children() if z3.is_eq(truth) else []


def choose(condition: Expr, then: Expr, otherwise: Expr) -> Any:
    """Build the if-then-else term over two scalars of the same sort, folding constants."""
    if isinstance(condition, bool):
        return then if condition else otherwise
    if _is_same(then, otherwise):
        return then
    if isinstance(then, bool):
        return either(condition, otherwise) if then else both(negated(condition), otherwise)
    if isinstance(otherwise, bool):
        return either(negated(condition), then) if otherwise else both(condition, then)
    first = term_of(then)
    kind = z3.ExprRef
    if isinstance(first, z3.BoolRef):
        kind = z3.BoolRef
    elif isinstance(first, z3.ArithRef):
        kind = z3.ArithRef
    made = z3.Z3_mk_ite(_C, condition.ast, first.ast, term_of(otherwise).ast)  # type: ignore[union-attr]
    return kind(made, _CONTEXT)


def _is_same(left: Expr, right: Expr) -> bool:
    if isinstance(left, bool | int) or isinstance(right, bool | int):
        return type(left) is type(right) and bool(left == right)
    return bool(left.ast.value == right.ast.value)


def plus(left: Expr, right: Expr) -> Any:
    """Build the term `left + right`, dropping an operand that is 0."""
    if _is(left, 0):
        return right
    if isinstance(left, int) and isinstance(right, int):
        return left + right
    return left if _is(right, 0) else _number(z3.Z3_mk_add, left, right)


def minus(left: Expr, right: Expr) -> Any:
    """Build the term `left - right`, dropping a subtrahend that is 0."""
    if isinstance(left, int) and isinstance(right, int):
        return left - right
    return left if _is(right, 0) else _number(z3.Z3_mk_sub, left, right)


def total(numbers: Iterable[Expr]) -> Any:
    """Build the sum of integer terms, adding up the constants in advance."""
    known = 0
    open_ = []
    for number in numbers:
        if isinstance(number, int):
            known += number
        else:
            open_.append(number)
    if not open_:
        return known
    parts = [*open_, z3.IntVal(known)] if known else open_
    return parts[0] if len(parts) == 1 else z3.Sum(parts)


def counted(truths: Iterable[Expr]) -> Any:
    """Build the term for the number of the given formulas that are true."""
    return total(choose(truth, 1, 0) for truth in truths)


def at_most(left: Expr, right: Expr) -> Any:
    """Build the formula `left <= right`, folding constants."""
    if isinstance(left, int) and isinstance(right, int):
        return left <= right
    return _truth(z3.Z3_mk_le, left, right)


def less(left: Expr, right: Expr) -> Any:
    """Build the formula `left < right`, folding constants."""
    if isinstance(left, int) and isinstance(right, int):
        return left < right
    return _truth(z3.Z3_mk_lt, left, right)


def _is(number: Expr, value: int) -> bool:
    return isinstance(number, int) and number == value


def for_all(variables: Sequence[Any], body: Expr) -> Any:
    """Quantify the body universally over the variables."""
    return _quantifier(universal=True, variables=variables, body=body)


def exists(variables: Sequence[Any], body: Expr) -> Any:
    """Quantify the body existentially over the variables."""
    return _quantifier(universal=False, variables=variables, body=body)


def always(variables: Sequence[Any], fact: Any, *when: Any, name: str = "") -> Any:
    """Quantify a fact universally, with the terms `when` as its instantiation pattern."""
    if not variables:
        return fact
    return z3.ForAll(list(variables), fact, qid=name, patterns=[z3.MultiPattern(*when)])


def _quantifier(universal: bool, variables: Sequence[Any], body: Any) -> Any:
    """Build a quantifier whose variables are named after its depth, which no inner one shares.

    This makes equal formulas the same Z3 term. If the names differed, the solver would have to
    prove that a line which a step leaves alone still holds, and it often fails to.
    """
    if isinstance(body, bool) or not variables:
        return body
    count = len(variables)
    depth = z3.Z3_get_depth(_C, body.ast)
    made = z3.Z3_mk_quantifier_const(_C, universal, 1, count, _array(variables), 0, None, body.ast)
    named = z3.QuantifierRef(made, _CONTEXT)
    sorts = (z3.Sort * count)(*[z3.Z3_get_sort(_C, variable.ast) for variable in variables])
    names = (z3.Symbol * count)(*[z3.to_symbol(f"x{depth}_{i}") for i in range(count)])
    inside = z3.Z3_get_quantifier_body(_C, named.ast)
    made = z3.Z3_mk_quantifier(_C, universal, 1, 0, None, count, sorts, names, inside)
    quantifier = z3.QuantifierRef(made, _CONTEXT)
    note_body(quantifier, body)
    return quantifier


def occurs(variable: Any, body: Any) -> bool:
    """Return true if the Z3 variable occurs in the formula."""
    if isinstance(body, int):
        return False
    # Z3 substitutes far faster than Python can walk through a term.
    other = applied("another", variable.sort(), ())
    replaced = z3.Z3_substitute(_C, body.ast, 1, _array([variable]), _array([other]))
    return bool(replaced.value != body.ast.value)


def operands_of(truth: Any, kind: int) -> list[Any]:
    """List the distinct operands of nested conjunctions or disjunctions, from left to right.

    kind  `Z3_OP_AND` or `Z3_OP_OR`; a formula of another kind is its own only operand
    """
    found = []
    seen: set[int] = set()
    waiting = [truth]
    while waiting:
        formula = waiting.pop()
        if formula.get_id() in seen:
            continue
        seen.add(formula.get_id())
        if _kind(formula.ast) == kind:
            waiting += reversed(formula.children())
        else:
            found.append(formula)
    return found
