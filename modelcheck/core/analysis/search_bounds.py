"""Finds the open parameters of a proof that only bound the search, and the limits that they lift.

A *search bound* is a number such as `MAX` that the design does not read. It occurs only

- in limits;
- as the upper bound of types and capacities;
- as the upper end of what an action, an initial value, `exists` or `forall` chooses from;
- in axioms and conditions on sizes that stay true as it rises.

A limit is *liftable* if it is true of any given step once the search bounds are high enough, as
`term < MAX` is (`rising.py`). In doubt a parameter is no search bound.
"""

from __future__ import annotations

from collections.abc import Iterator
from collections.abc import Set as Names

from modelcheck.core.analysis.members import is_unbounded, types_in
from modelcheck.core.analysis.rising import becomes_true, rises
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Initial, Obligation
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.rank import Ranking
from modelcheck.core.model.statements import Bind, Effect, Guard
from modelcheck.core.model.terms import Binder, Domain, Term
from modelcheck.core.model.types import Int, Map, Range
from modelcheck.core.model.variables import Owner
from modelcheck.core.model.visit import children, conjuncts, dependencies, names_read, walk


def search_bounds(proof: Proof, claims: object) -> frozenset[str]:
    """Return the search bounds that some limit reads. The `claims` count as design."""
    model = proof.model
    of_design = _parameters_read((model.initial, model.init, model.actions, claims))
    of_limits = _parameters_read(tuple(guard.condition for _, guard in _limits(proof)))
    assumed = conditions_on_sizes(proof)
    return frozenset(
        name
        for name in {number.name for number in proof.numbers} & of_limits - of_design
        if all(name not in _parameters_read(c) or becomes_true(c, {name}) for c in assumed)
    )


def conditions_on_sizes(proof: Proof) -> list[Term]:
    """Return all that a proof assumes of its open parameters, apart from initial values."""
    return [
        *conjuncts(*(line for axiom in proof.axioms for line in axiom.parts)),
        *(condition.term for condition in proof.size_conditions),
    ]


def parameters_computed_with(part: object) -> set[str]:
    """Return the parameters that code reads outside limits and the upper ends of any ranges."""
    return _parameters_read(part, any_range=True)


def liftable_limits(proof: Proof, bounds: Names[str]) -> frozenset[str]:
    """Return the texts of the liftable limits. Two uses of a module may share a text."""
    limits = (guard for _, guard in _limits(proof))
    fixed = {guard.limit for guard in limits if not becomes_true(guard.condition, bounds)}
    return frozenset(text for text in proof.model.limits if text not in fixed)


def parameters_of_rank(ranking: Ranking) -> set[str]:
    """Return the parameters on which the rank depends. A map depends on the number of its keys."""
    types = (type_ for part in ranking.parts for type_ in types_in(part.type))
    keys = tuple(type_.key for type_ in types if isinstance(type_, Map))
    return _parameters_read(ranking.parts) | dependencies(keys)


def has_finitely_many_steps(action: Action, bounds: Names[str]) -> bool:
    """Return true if higher search bounds give the action no more choices in a state."""
    domains = tuple(binder.domain for binder in action.binders)
    wholes = (node.of for node in walk(domains) if isinstance(node, core.Universe))
    return bounds.isdisjoint(_parameters_read(domains)) and not any(map(is_unbounded, wholes))


def limits_on_arguments(proof: Proof) -> set[str]:
    """Return the limits that read a number which the action chooses from a range."""
    found = set()
    for action, guard in _limits(proof):
        read = names_read(guard)
        for line in reversed(action.guards):
            if isinstance(line, Bind) and line.name in read:
                read |= names_read(line)
        if any(binder.name in read and _is_range(binder) for binder in action.binders):
            assert guard.limit is not None
            found.add(guard.limit)
    return found


def _is_range(binder: Binder) -> bool:
    match binder.domain:
        case core.Interval() | core.Values(core.Universe(Int() | Range())):
            return True
        case _:
            return False


def _limits(proof: Proof) -> Iterator[tuple[Action, Guard]]:
    for action in proof.model.actions:
        for line in action.guards:
            if isinstance(line, Guard) and line.limit:
                yield action, line


def _parameters_read(part: object, *, any_range: bool = False) -> set[str]:
    """Return the parameters on which code depends, apart from the places of a search bound.

    any_range  also leave out the upper ends of loops, comprehensions, `count` and the like
    """
    found: set[str] = set()
    seen: set[int] = set()
    waiting = [part]
    while waiting:
        match node := waiting.pop():
            case tuple():
                waiting += node
            case core.Parameter(name):
                found.add(name)
            case core.Universe(type_) | core.Majority(_, type_):
                found |= dependencies(type_)
                waiting += [node.members] if isinstance(node, core.Majority) else []
            case Guard(_, str()):
                pass
            case Owner() if any_range:  # `lose a` does not compute with the key type of the group
                pass
            case core.Function() | Effect():  # the types of its parameters only ask for room
                waiting += [] if id(node) in seen else [node.body]
                seen.add(id(node))
            case Action() | core.Exists() | core.Forall() | Obligation():
                waiting += (child for child in children(node) if child is not node.binders)
                for binder in node.binders:
                    found |= _parameters_of_choice(binder.domain, any_range)
                    waiting += (binder.where, binder.lets)
            case Binder(_, domain, where, lets) if any_range:
                found |= _parameters_of_choice(domain, any_range)
                waiting += (where, lets)
            case Initial(value, choice):
                found |= set() if choice is None else _parameters_of_choice(choice, any_range)
                waiting.append(value)
            case _:
                waiting += children(node)
    return found


def _parameters_of_choice(domain: Domain, any_range: bool) -> set[str]:
    """Return the parameters of a domain, except those that only add values as they rise."""
    ranges: list[tuple[Term | None, Term]]
    match domain:
        case core.Interval(low, high):
            ranges = [(low, high)]
        case core.Values(core.Universe(type_)):
            numbers = (part for part in types_in(type_) if isinstance(part, Int))
            ranges = [(part.low, part.high) for part in numbers if part.high is not None]
        case _:
            return _parameters_read(domain, any_range=any_range)
    found = set()
    for first, last in ranges:
        found |= _parameters_read(first)
        found |= {name for name in _parameters_read(last) if not rises(last, {name})}
    return found
