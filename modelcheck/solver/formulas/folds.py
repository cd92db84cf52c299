"""Encodes `fold` by writing its body out once for each possible element of its domain."""

from __future__ import annotations

from modelcheck.model.terms import Fold, Term, Values
from modelcheck.model.types import Seq, Set, Type
from modelcheck.solver.formulas.algebra import both, choose, less
from modelcheck.solver.formulas.bounds import check_bounds
from modelcheck.solver.formulas.choices import Alternative, accepted, alternatives, bind_lets
from modelcheck.solver.formulas.frame import Frame
from modelcheck.solver.formulas.shared_calls import remembering
from modelcheck.solver.formulas.symbols import (
    Members,
    Slots,
    Sym,
    Unsupported,
    is_small,
    members_by,
    merge,
)

MOST_ROUNDS = 64
"""The maximum number of rounds of a `reach`, whose encoding is cubic in that number."""


def fold(term: Fold, frame: Frame) -> Sym:
    """Encode a fold. Raises Unsupported unless its elements can be listed in their order."""
    binder = term.binder
    accumulator = _checked(term, term.initial, frame)
    for element in _elements(term, frame):
        frame.names[binder.name] = element.value
        with frame.reach.under(element.condition):
            fits = accepted(binder, frame)
            if fits is False:
                continue
            with frame.reach.under(fits):
                bind_lets(binder, frame)
                frame.names[term.name] = accumulator
                after = _checked(term, term.body, frame)
        accumulator = merge(both(element.condition, fits), after, accumulator)
    return accumulator


def _elements(term: Fold, frame: Frame) -> list[Alternative]:
    domain = term.binder.domain
    of_set = isinstance(domain, Values) and isinstance(domain.term.type, Set)
    listed = alternatives(term.binder, frame, once=of_set)
    is_too_long = term.until_stable and len(listed) > MOST_ROUNDS
    if is_too_long or any(each.variables or not each.ordered for each in listed):
        place = "" if term.span is None else f" in line {term.span.line}"
        what = "`reach`" if term.until_stable else "`fold` or sequence comprehension"
        raise Unsupported(f"the {what}{place}, over this many possible values")
    return [each for each in listed if each.condition is not False]


def _checked(term: Fold, part: Term, frame: Frame) -> Sym:
    """Encode a new value of the accumulator, with the error that it does not fit its type."""
    value = frame.value(part)
    check_bounds(term.type, value, part.type, frame)
    return _compact(value, term.type)


def _compact(value: Sym, type_: Type) -> Sym:
    """Return a value of the type in a form that does not grow with each element.

    A value that does not fit the type may change. That is a runtime error, after which any value
    will do.
    """
    match value, type_:
        case Slots(element, length, slots), Seq(_, int(most)) if len(slots) > most:
            return Slots(element, choose(less(most, length), most, length), slots[:most])
        case Members(element), _ if is_small(element):
            return members_by(element, value.table)
        case _:
            return remembering(value)
