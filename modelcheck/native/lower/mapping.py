"""A model with a mapping to an abstract one, as code.

    i64 @map(ptr s, ptr out)   the state as the abstract model sees it, at `out`. 0 if all is
                               well; 1 if a value is outside its type there; 2 and more if a term
                               has no value, 2 + k for an error of kind k

What is at `out` counts only after 0. Cost: of each term once, for each member of its group.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.model.model import ERROR_KINDS, Invariant, Model, Refinement
from modelcheck.model.terms import Binder, Forall, Let, Term, Truth, Universe, Values
from modelcheck.native.ir import Function
from modelcheck.native.layout import Entry, Layout, layout_of
from modelcheck.native.lower.bits import offset_of, write_value, zero_words
from modelcheck.native.lower.context import Context
from modelcheck.native.lower.domains import each_value
from modelcheck.native.lower.enumeration import rank_of
from modelcheck.native.lower.program import Program, context_of, write_program
from modelcheck.native.lower.scope import Scope, Site, Value
from modelcheck.native.lower.terms import evaluate
from modelcheck.native.lower.values import coerce

MISFIT = 1
FIRST_KIND = 2

_WEIGHT = 8


def abstract_of(each: Refinement) -> Model:
    """The abstract model as steps are compared with it: faults unbounded, and so without their
    counters in its states; nothing is judged."""
    actions = tuple(evolve(action, at_most=None, counter=None) for action in each.abstract.actions)
    return evolve(each.abstract, actions=actions, properties=(), stops=None, constraint=None)


def evaluated(each: Refinement) -> Invariant:
    """An invariant that holds, and has no value where the mapping has none."""
    parts: list[Term] = []
    for variable, (name, term) in zip(each.abstract.variables, each.mapping, strict=True):
        part: Term = Let("mapped", term, Truth(True), type=Truth(True).type)
        key = variable.owner.key
        if key is not None:
            assert name is not None, "the mapping of a group's variable names the member"
            part = Forall((Binder(name, Values(Universe(key)), type=key),), part)
        parts.append(part)
    return Invariant(each.name, tuple(parts))


def lower_mapped(model: Model, each: Refinement, level: int) -> tuple[Program, Layout]:
    """The model's code, and the layout of the states to which `@map` leads. Raises Unsupported."""
    abstract = layout_of(abstract_of(each))
    c = context_of(evolve(model, properties=()), level)
    map_function(c, each, abstract)
    return write_program(c), abstract


def map_function(c: Context, each: Refinement, abstract: Layout, function: str = "@map") -> None:
    """Write the function that maps a state."""
    heading = f"i64 {function}(ptr noalias readonly %s, ptr noalias %out)"
    f = c.f = Function(c.module, heading)

    # A state without a value is an error even where some other value does not fit.
    misfits = f.alloca(hint="misfits")
    f.store(0, misfits)

    def fail(site: Site, shown: Sequence[Value]) -> None:
        c.may_meet.add(site.kind)
        f.ret(f"i64 {FIRST_KIND + ERROR_KINDS.index(site.kind)}")

    zero_words(c, "%out", abstract.words)
    variables = each.abstract.variables
    scope = Scope("%s", {}, fail)
    for variable, (name, term) in zip(variables, each.mapping, strict=True):
        entry, key = abstract.entries[variable.position], variable.owner.key
        if key is None:
            _put_mapped(c, entry, 0, term, scope, misfits)
            continue
        assert name is not None, "the mapping of a group's variable names the member"

        def one(member: Value, entry: Entry = entry, name: str = name, term: Term = term) -> None:
            inner, rank = scope.bind(name, member), rank_of(c, member)
            _put_mapped(c, entry, rank, term, inner, misfits)

        weight = c.weights.of(term) + _WEIGHT
        each_value(c, Values(Universe(key)), scope, one, weight)
    f.ret(f"i64 {f.load(misfits)}")
    c.module.add(f)


def _put_mapped(
    c: Context, entry: Entry, rank: int | str, term: Term, scope: Scope, misfits: str
) -> None:
    """The value of a term where the abstract state has it."""
    f = c.f
    end = f.label("mapped")

    def misfit(*_: object) -> None:
        f.store(MISFIT, misfits)
        f.jump(end)

    value = coerce(c, evaluate(c, term, scope), entry.type, misfit)
    write_value(c, "%out", offset_of(c, entry.offset, entry.stride, rank), value)
    f.begin(end)
