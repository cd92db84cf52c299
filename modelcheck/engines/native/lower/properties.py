"""Emits the code that checks properties and records which of their cases were exercised.

Each line of a property is a conjunct. A conjunct has three coverage events, which show whether it
holds only vacuously:

    + 0  `chosen` was true: its outermost quantifier had values to range over
    + 1  `triggered` was true: its premise held
    + 2  `stronger`, the conjunct without its premise, was false: the premise is needed
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.analysis.antecedent import lines_of
from modelcheck.core.model.model import Invariant, StepProperty
from modelcheck.core.model.terms import And, Term
from modelcheck.core.model.types import Type
from modelcheck.engines.native.layout import placed
from modelcheck.engines.native.lower.bits import from_operand, placeholder
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.fragments import define
from modelcheck.engines.native.lower.reporting import report_event, report_failure
from modelcheck.engines.native.lower.scope import ErrorSite, Memory, Scope, Value, Word
from modelcheck.engines.native.lower.terms import branch_on

MOST_CONJUNCTS = 255
"""The greatest number of a conjunct that fits into an event's byte. It also means later ones."""


def report_unless(c: Context, number: int, parts: Sequence[Term], scope: Scope, holds: str) -> None:
    """Emit code that jumps to `holds` if all conjuncts hold, and else reports a violation.

    In code that traces use, the report is the number of the first false conjunct, counted from 1.
    """
    f = c.f
    if not c.target.describes_steps:
        broken = f.label("broken")
        branch_on(c, And(tuple(parts)), scope, holds, broken)
        f.begin(broken)
        report_event(c, number)
        return
    after = f.label("broken")
    for index, part in enumerate(parts):
        further = f.label("further")
        broken = f.label("broken")
        with placed(part.span):
            branch_on(c, part, scope, further, broken)
        f.begin(broken)
        report_event(c, number, min(index + 1, MOST_CONJUNCTS))
        f.jump(after)
        f.begin(further)
    f.jump(holds)
    f.begin(after)


def property_function(
    c: Context, number: int, prop: StepProperty, names: Sequence[str], types: Sequence[Type]
) -> str:
    """Return the name of the LLVM function that checks a step property, generating it if needed.

    The function takes the states before and after the step, `hits`, and the values of `names`. It
    reports its events, and returns the kind of a runtime error, or -1.
    """
    return define(c, _write_property, number, prop, tuple(names), tuple(types))


def _write_property(
    c: Context, number: int, prop: StepProperty, names: Sequence[str], types: Sequence[Type]
) -> str:
    operands = ["ptr readonly %s", "ptr readonly %after", "ptr %hits"]
    for index, type_ in enumerate(types):
        if isinstance(placeholder(c, type_), Word):
            operands.append(f"i64 %v{index}")
        else:
            operands += [f"ptr %v{index}", f"i64 %o{index}"]
    if c.target.detailed:
        operands.append("ptr %rec")
    f = c.begin_function(f"internal i64 @property({', '.join(operands)})")
    bound: dict[str, Value] = {}
    for index, (bound_name, type_) in enumerate(zip(names, types, strict=True)):
        if not isinstance(placeholder(c, type_), Word):
            bound[bound_name] = Memory(type_, f"%v{index}", f"%o{index}")
        else:
            bound[bound_name] = from_operand(c, type_, f"%v{index}")
    result = bound["result"] if prop.reads_result else None

    def fail(site: ErrorSite, shown: Sequence[Value]) -> None:
        kind = report_failure(c, site, shown, c.events.stepping)
        report_event(c, c.events.unclear + number)
        f.ret(f"i64 {kind}")

    scope = Scope("%s", bound, fail, "%after", result)
    report_antecedents(c, number, prop, scope)
    holds = f.label("holds")
    report_unless(c, number, prop.parts, scope, holds)
    f.begin(holds)
    f.ret("i64 -1")
    return c.module.add_helper(f, "property")


def report_antecedents(
    c: Context, number: int, prop: Invariant | StepProperty, scope: Scope
) -> None:
    """Emit code that reports the coverage events of a property's conjuncts, to detect vacuity."""
    by_step = scope.after is not None
    for index, conjunct in enumerate(lines_of(prop)):
        event = c.events.of_line(number, index)
        if conjunct.chosen is not None:
            _once(c, event, conjunct.chosen, scope, wanted=True)
        elif by_step:
            report_event(c, event)
        if conjunct.triggered is not None:
            _once(c, event + 1, conjunct.triggered, scope, wanted=True)
        if conjunct.stronger is not None:
            _once(c, event + 2, conjunct.stronger, scope, wanted=False)


def _once(c: Context, event: int, condition: Term, scope: Scope, *, wanted: bool) -> None:
    """Emit code that reports `event` if a condition has the wanted value, unless already hit.

    An undefined condition counts as false.
    """
    f = c.f
    known = f.value(f"load i8, ptr {f.byte('%hits', event)}, align 1", "known")
    yes = f.label("said")
    end = f.label("known")
    f.leave_unless(f.value(f"icmp eq i8 {known}, 0", "c"), end)
    if_true = yes if wanted else end
    if_false = end if wanted else yes
    branch_on(
        c, condition, evolve(scope, fail=lambda site, shown: f.jump(if_false)), if_true, if_false
    )
    f.begin(yes)
    report_event(c, event)
    f.begin(end)
