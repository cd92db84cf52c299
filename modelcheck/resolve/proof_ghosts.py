"""Ghosts that only proofs have. A check drops their updates, and the lemmas that read them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from attrs import evolve

from modelcheck.diagnostics import Collector
from modelcheck.model import statements as stmt
from modelcheck.model import terms as core
from modelcheck.model.model import Action, Invariant, Model, Refinement
from modelcheck.model.possible_errors import may_fail
from modelcheck.model.types import Int, Range, Seq
from modelcheck.model.variables import Variable
from modelcheck.model.visit import children, walk
from modelcheck.parse import tree
from modelcheck.resolve.builtins import literal
from modelcheck.resolve.names import Module


def is_for_proofs(part: object) -> bool:
    """Whether it is a lemma that reads such a ghost."""
    return isinstance(part, Invariant) and part.lemma and any(_reads(walk(part)))


def _reads(nodes: Iterable[object]) -> Iterator[core.Read]:
    return (each for each in nodes if isinstance(each, core.Read) and each.variable.for_proofs)


def judge_proof_ghosts(parts: Sequence[object], module: Module, collector: Collector) -> None:
    """Refuse whatever would let a check depend on one."""
    lemmas = [each.name for each in parts if isinstance(each, Invariant) and is_for_proofs(each)]
    spans = [each.span for each in _reads(_in_checks(parts))]
    for each in tree.nodes((module.file,)):
        if isinstance(each, tree.ExpectProperty) and each.name in lemmas:
            spans.append(each.span)
        elif isinstance(each, tree.Variable) and each.modifier == "proof" and each.choice:
            spans.append(each.choice.span)
    for span in spans:
        collector.error(
            "proof-ghost",
            "a check would depend on a variable that only proofs have",
            span,
            notes=("it begins with one value; only lemmas, and the updates of such, read it",),
            help=("declare it `ghost` instead of `proof`",),
        )


def _in_checks(parts: Sequence[object]) -> Iterator[object]:
    waiting, seen = list(parts), set[int]()
    while waiting:
        part = waiting.pop()
        is_dropped = isinstance(part, stmt.Assign | stmt.Change) and part.place.variable.for_proofs
        if id(part) not in seen and not is_dropped and not is_for_proofs(part):
            seen.add(id(part))
            yield part
            waiting += part.mapping if isinstance(part, Refinement) else children(part)


def refuse_failing_updates(model: Model, collector: Collector) -> None:
    """A step with an error is not taken, and no check would tell: a proof would lack it."""
    for action in model.actions:
        for write in walk(action.updates):
            if not (
                isinstance(write, stmt.Assign | stmt.Change) and write.place.variable.for_proofs
            ):
                continue
            twice = (
                isinstance(write, stmt.Assign) and _times(action.updates, write.place.variable) > 1
            )
            if twice or may_fail(_as_it_fits(write, action)):
                collector.error(
                    "proof-ghost",
                    "this update of a `proof` variable may fail, and so hold the protocol back",
                    write.span,
                    notes=("by its types it must have a value that fits, and a step has one `:=`",),
                    help=("add to a set, assign a value of the same type, or declare it `ghost`",),
                )


def _as_it_fits(write: stmt.Assign | stmt.Change, action: Action) -> stmt.Assign | stmt.Change:
    """With the type of its place for a number that plainly keeps the place's open bounds."""
    place, value = write.place.type, write.value
    if not (isinstance(write, stmt.Assign) and isinstance(place, Int) and place.low and place.high):
        return write
    is_own = any(each is write for each in walk(action.updates, called=False))
    domains = {each.name: each.domain for each in action.binders if is_own}
    fits = _keeps(value, place.low, "low", domains) and _keeps(value, place.high, "high", domains)
    # The place has a value, so its range is not empty and has its ends.
    if fits or value in (place.low, place.high):
        return evolve(write, value=evolve(value, type=place))
    return write


def _keeps(term: core.Term, bound: core.Term, end: str, domains: Mapping[str, core.Domain]) -> bool:
    """Whether the number is plainly within the bound at this end, "low" or "high"."""
    match term:
        case core.ExtremeOfTwo(which, left, right):
            sides = (_keeps(each, bound, end, domains) for each in (left, right))
            return any(sides) if (which == "max") == (end == "low") else all(sides)
        case core.Name(name) if isinstance(domain := domains.get(name), core.Interval):
            return _keeps(getattr(domain, end), bound, end, domains)
        case core.Size(of) if isinstance(of.type, Seq):
            capacity = of.type.open_bound
            return capacity == bound if end == "high" else _keeps(literal(0), bound, end, domains)
    own = getattr(term.type, end, None)
    if isinstance(term.type, Range) and isinstance(bound, core.Number):
        return bound.value <= term.type.low if end == "low" else term.type.high <= bound.value
    return bound in (term, own)


def _times(part: object, variable: Variable) -> int:
    """How often a step may write the variable; any number above 1 is many."""
    match part:
        case tuple():
            return sum(_times(each, variable) for each in part)
        case stmt.Assign(place) | stmt.Change(place):
            return place.variable == variable
        case stmt.Choice(_, then, otherwise):
            return max(_times(then, variable), _times(otherwise, variable))
        case stmt.Repeat(_, body):
            return 2 * _times(body, variable)
        case stmt.Invoke(effect):
            return _times(effect.body, variable)
    return 0
