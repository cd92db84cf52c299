"""Builds the formula that a line of an invariant is both defined and true, with flat quantifiers.

In general, an undefined case of a `forall` is an error only if no false case decides the result.
That condition repeats the body for each nested binder, and makes quantifiers alternate.

But where a part of a line has to be true, false and undefined are equally bad, and the order of
evaluation only decides which of them it is. With `ok(t)` for "`t` is defined and true":

    ok(a and b)          is  ok(a) and ok(b)
    ok(a implies b)      is  `a` is defined, and if it is true then ok(b)
    ok(let x = v: b)     is  `v` is defined, and ok(b); likewise a call and its arguments
    ok(forall x in D: b) is  `D` is defined, and ok(b) for each `x`
    ok(exists x in D: b) is  `D` is defined, and ok(b) for some `x`, if `any_case_decides`

Each is an equivalence, so it serves for goals and for hypotheses. There is none for `not`, `or` or
a premise, which treat false and undefined differently. They get the general encoding.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from modelcheck.core.analysis.shared_calls import is_shared
from modelcheck.core.model.terms import And, Binder, Call, Exists, Forall, Implies, Let, Term
from modelcheck.core.model.visit import walk
from modelcheck.engines.solver.formulas.algebra import both, exists, for_all, implied, some
from modelcheck.engines.solver.formulas.bounds import called
from modelcheck.engines.solver.formulas.choices import (
    any_case_decides,
    filtered,
    possible,
    quantify_in_order,
)
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.origins import note_term


def defined_and_true(line: Term, frame: Frame) -> Any:
    """Build the formula `ok(line)`. No error is recorded in the frame."""
    formula = _ok(line, frame)
    note_term(formula, line)
    return formula


def _ok(line: Term, frame: Frame) -> Any:
    reach = frame.reach
    # Without a quantifier the general encoding is smaller, since it drops the errors that a test
    # just before them excludes.
    has_quantifier = any(isinstance(node, Forall | Exists) for node in walk(line))
    with reach.held_back():
        match line if has_quantifier else None:
            case Forall(binders, body):
                return _for_all_cases(binders, body, frame)
            case Exists(binders, body):
                return _for_some_case(binders, body, frame)
            case And(operands):
                whole = True
                for operand in operands:
                    if whole is not False:
                        whole = both(whole, defined_and_true(operand, frame))
                return whole
            case Implies(left, right):
                premise = frame.truth(left)
                rest = premise is False or implied(premise, defined_and_true(right, frame))
                return both(reach.fine(), rest)
            case Let(name, value, body):
                frame.names[name] = frame.value(value)
                return both(reach.fine(), defined_and_true(body, frame))
            # To inline a shared function would take exponential time: see `shared_calls.py`.
            case Call(function, arguments) if not is_shared(function):
                inside = called(function.parameters, arguments, frame)
                return both(reach.fine(), defined_and_true(function.body, inside))
            case _:
                return both(frame.truth(line), reach.fine())


def _for_all_cases(binders: Sequence[Binder], body: Term, frame: Frame) -> Any:
    """Build the formula that domains and filters are defined, and the body `defined_and_true`."""
    if not binders:
        return defined_and_true(body, frame)
    parts = []
    reach = frame.reach
    with reach.held_back():
        for option in possible(binders[0], frame):
            with filtered(binders[0], option, frame, ordered=False) as fits:
                inner = fits is False or _for_all_cases(binders[1:], body, frame)
                case = both(implied(both(option.condition, fits), inner), reach.fine())
                # These are the errors of this case's filter. `case` excludes them, so they need
                # no quantifier of their own. Only those of the domain are left for the last line.
                reach.failed.clear()
            parts.append(for_all(option.variables, case))
        return both(*parts, reach.fine())


def _for_some_case(binders: Sequence[Binder], body: Term, frame: Frame) -> Any:
    """Build the formula that an `exists` is defined and true."""
    if not binders:
        return defined_and_true(body, frame)
    parts = []
    reach = frame.reach
    with reach.held_back():
        options = possible(binders[0], frame)
        if not any_case_decides(binders[0], options, frame):
            # An undefined case before the true one is an error, so the order matters.
            is_true = quantify_in_order(options, binders, body, frame, universal=False)
            return both(is_true, reach.fine())
        for option in options:
            with filtered(binders[0], option, frame, ordered=False) as fits:
                inner = fits is not False and _for_some_case(binders[1:], body, frame)
                case = both(option.condition, fits, inner, reach.fine())
                reach.failed.clear()  # as in `_for_all_cases`
            parts.append(exists(option.variables, case))
        return both(some(parts), reach.fine())
