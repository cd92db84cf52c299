"""Symbolic evaluation of expressions: the Z3 counterpart of `core/interpreter/terms.py`.

Connectives, `if` and quantifiers short-circuit as the language specifies, so an expression is
undefined under the same conditions as in the other engines. These conditions are recorded in the
frame's `PathCondition`.

For example, `if c then first(s) else 0` evaluates both branches, merges their values by `c`, and
records the error `undefined` for `c and empty(s)`.
"""

from __future__ import annotations

from functools import partial
from typing import Any, assert_never

from modelcheck.core.analysis.shared_calls import is_shared
from modelcheck.core.model.terms import (
    Absent,
    And,
    Arithmetic,
    Call,
    Collect,
    Compare,
    Count,
    Equal,
    Exists,
    ExtremeOfTwo,
    Fold,
    Forall,
    Get,
    If,
    Implies,
    IsPresent,
    IsVariant,
    Item,
    Let,
    Make,
    Name,
    Next,
    Not,
    Number,
    OperationResult,
    Or,
    Parameter,
    Present,
    Read,
    Replace,
    Sum,
    Term,
    The,
    Truth,
)
from modelcheck.core.model.types import Union
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    at_most,
    both,
    choose,
    either,
    equal,
    implied,
    less,
    minus,
    negated,
    plus,
)
from modelcheck.engines.solver.formulas.bounds import called, check_bounds, converted
from modelcheck.engines.solver.formulas.choices import quantified
from modelcheck.engines.solver.formulas.containers import container, entry, field_of
from modelcheck.engines.solver.formulas.folds import fold
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.origins import note_equation
from modelcheck.engines.solver.formulas.scalars import value_of
from modelcheck.engines.solver.formulas.shared_calls import (
    call_once_per_state,
    call_shared,
    is_fresh_value,
)
from modelcheck.engines.solver.formulas.symbols import (
    ABSENT,
    Sym,
    Tagged,
    Unsupported,
    field_types,
    merge,
    present,
    same,
    scalar,
    tagged,
)
from modelcheck.engines.solver.formulas.unknowns import anything
from modelcheck.support.stopping import poll


def evaluate(term: Term, frame: Frame) -> Sym:
    """Evaluate an expression to a symbolic value, recording runtime errors in `frame.reach`.

    The value is arbitrary where the expression is undefined.
    """
    poll()
    match term:
        case Truth() | Number():
            return term.value
        case Absent():
            return ABSENT
        case Parameter():
            value: Sym = value_of(term)
            return value
        case Name():
            return frame.names[term.name]
        case Read():
            return _read(term, frame)
        case Next():
            assert frame.after is not None, "only a step has a state after"
            return frame.later().value(term.term)
        case OperationResult():
            if frame.result is None:
                raise Unsupported("the return value of an operation")
            frame.reach.fail("undefined", negated(frame.result[0]))
            return frame.result[1]
        case Let():
            frame.names[term.name] = frame.value(term.value)
            return frame.value(term.body)
        case Call():
            return _call(term, frame)
        case Make():
            return _make(term, frame)
        case Present():
            return present(frame.value(term.item))
        case IsPresent():
            return _tagged(term.option, frame).is_variant(1)
        case Item():
            option = _tagged(term.option, frame)
            frame.reach.fail("undefined", option.is_variant(0))
            fields = option.variants[1]
            return anything(term.type) if fields is None else fields[0]
        case IsVariant():
            return _tagged(term.subject, frame).is_variant(term.variant)
        case Get():
            return field_of(_tagged(term.subject, frame), term.places, term.type, frame)
        case Replace():
            return _replace(term, frame)
        case Not() | And() | Or() | Implies() | If():
            return _connective(term, frame)
        case Equal(left, right):
            equation = same(compared := frame.value(left), frame.value(right))
            note_equation(equation, compared)
            return equation
        case Compare():
            lefts = [scalar(frame.value(operand)) for operand in term.left]
            rights = [scalar(frame.value(operand)) for operand in term.right]
            return _compare(term.operator, lefts, rights)
        case Arithmetic():
            return _arithmetic(term, frame)
        case ExtremeOfTwo(which, left, right):
            a = scalar(frame.value(left))
            b = scalar(frame.value(right))
            return choose(at_most(a, b) if which == "min" else at_most(b, a), a, b)
        case Collect() | Forall() | Exists() | Count() | Sum() | The():
            return quantified(term, frame)
        case Fold():
            return fold(term, frame)
        case _:
            return container(term, frame)


def _read(term: Read, frame: Frame) -> Sym:
    value = frame.state[term.variable.position]
    if term.index is None:
        return value
    key = term.variable.owner.key
    assert key is not None, "only variables of an `each` group have an index"
    return entry(value, key, frame.value(term.index), term.index.type, frame)


def _call(term: Call, frame: Frame) -> Sym:
    """Inline a call, and record the errors of arguments and a result that do not fit their types.

    Results are reused for `fresh(T)`, and for a shared function: see `shared_calls.py`.
    """
    function = term.function
    inside = called(function.parameters, term.arguments, frame)
    body = partial(converted, function.result, function.body)
    if is_fresh_value(function):
        return call_once_per_state(function, inside, body)
    if is_shared(function):
        return call_shared(function, inside, body)
    return body(inside)


# --- unions, options ---------------------------------------------------------------


def _tagged(term: Term, frame: Frame) -> Tagged:
    value = frame.value(term)
    assert isinstance(value, Tagged)
    return value


def _make(term: Make, frame: Frame) -> Sym:
    assert isinstance(term.type, Union)
    pairs = zip(field_types(term.type, term.variant), term.arguments, strict=True)
    fields = (converted(type_, argument, frame) for type_, argument in pairs)
    return tagged(term.variant, len(term.type.variants), tuple(fields))


def _replace(term: Replace, frame: Frame) -> Sym:
    """Evaluate a `with`: keep the tag, and replace the fields in each variant that is possible."""
    old = _tagged(term.subject, frame)
    union = term.type
    assert isinstance(union, Union)
    new: list[list[Sym] | None] = [None if f is None else list(f) for f in old.variants]
    for name, written in term.fields:
        # A variant without the field fails before the new value is evaluated.
        for number, variant in enumerate(union.variants):
            if variant.position(name) is None:
                frame.reach.fail("undefined", old.is_variant(number))
        value = frame.value(written)
        for number, variant in enumerate(union.variants):
            position = variant.position(name)
            fields = new[number]
            if position is not None and fields is not None:
                with frame.reach.under(old.is_variant(number)):
                    check_bounds(variant.fields[position].type, value, written.type, frame)
                fields[position] = value
    return Tagged(old.tag, tuple(None if f is None else tuple(f) for f in new))


# --- connectives, numbers ----------------------------------------------------------


def _connective(term: Not | And | Or | Implies | If, frame: Frame) -> Sym:
    reach = frame.reach
    match term:
        case Not(operand):
            return negated(frame.truth(operand))
        case And(operands) | Or(operands):
            conjunction = isinstance(term, And)
            values = []
            with reach.going_on():
                for part in operands:
                    value = frame.truth(part)
                    values.append(value)
                    # Only a Python constant ends the loop: False in an `and`, True in an `or`.
                    if value is (not conjunction):
                        break
                    reach.settle(value if conjunction else negated(value))
            return both(*values) if conjunction else either(*values)
        case Implies(left, right):
            premise = frame.truth(left)
            if premise is False:
                return True
            with reach.under(premise):
                return implied(premise, frame.truth(right))
        case If(condition, then, otherwise):
            decided = frame.truth(condition)
            if isinstance(decided, bool):
                return frame.value(then if decided else otherwise)
            with reach.under(decided):
                first = frame.value(then)
            with reach.under(negated(decided)):
                second = frame.value(otherwise)
            return merge(decided, first, second)
        case _:
            assert_never(term)


def _compare(operator: str, lefts: list[Any], rights: list[Any]) -> Expr:
    """Build the lexicographic comparison of two lists of numbers.

    It is built from the right: `(a, b) <= (c, d)` is `a < c or (a == c and b <= d)`.
    """
    if operator in (">", ">="):
        lefts, rights = rights, lefts
    result: Expr = operator in ("<=", ">=")
    for a, b in zip(reversed(lefts), reversed(rights), strict=True):
        if result is True:
            result = at_most(a, b)
        elif result is False:
            result = less(a, b)
        else:
            result = either(less(a, b), both(equal(a, b), result))
    return result


def _arithmetic(term: Arithmetic, frame: Frame) -> Expr:
    left, right = scalar(frame.value(term.left)), scalar(frame.value(term.right))
    match term.operator:
        case "+":
            return plus(left, right)
        case "-":
            return minus(left, right)
        case "*":
            return left * right
        case "div" | "mod":
            return _division(term.operator, left, right, frame)
        case _:
            assert_never(term.operator)


def _division(operator: str, dividend: Any, divisor: Any, frame: Frame) -> Any:
    frame.reach.fail("undefined", at_most(divisor, 0))
    if isinstance(divisor, int) and divisor <= 0:
        return 0
    # By a positive divisor the solver's division is the Euclidean one, and so is Python's.
    if isinstance(dividend, int) and isinstance(divisor, int):
        return dividend // divisor if operator == "div" else dividend % divisor
    return dividend / divisor if operator == "div" else dividend % divisor
