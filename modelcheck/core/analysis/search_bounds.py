"""Finds the open parameters of a proof that only bound the search, and the limits that they lift.

A *search bound* is a number such as `MAX` that the design does not read. It occurs only

- in limits;
- as the upper bound of types and capacities;
- as the upper end of what an action, an initial value, `exists` or `forall` chooses from;
- in axioms and conditions on sizes that stay true as it rises.

A limit is *liftable* if it is true of any given step once the search bounds are high enough, as
`term < MAX` is. All tests are syntactic, and in doubt a parameter is no search bound.
"""

from __future__ import annotations

from collections.abc import Iterator
from collections.abc import Set as Names

from modelcheck.core.analysis.members import is_unbounded, types_in
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Initial, Obligation
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.rank import Ranking
from modelcheck.core.model.statements import Bind, Effect, Guard
from modelcheck.core.model.terms import Binder, Domain, Term
from modelcheck.core.model.types import Int, Map, Range, Type
from modelcheck.core.model.visit import children, conjuncts, dependencies, names_read, walk


def search_bounds(proof: Proof, obligation: Obligation) -> frozenset[str]:
    """Return the search bounds that some limit reads. The liveness line counts as design."""
    model = proof.model
    of_design = _parameters_read((model.initial, model.init, model.actions, obligation))
    of_limits = _parameters_read(tuple(guard.condition for _, guard in _limits(proof)))
    assumed = [
        *conjuncts(*(line for axiom in proof.axioms for line in axiom.parts)),
        *(core.Compare("<=", (c.low,), (c.high,)) for c in proof.size_conditions),
    ]
    return frozenset(
        name
        for name in {number.name for number in proof.numbers} & of_limits - of_design
        if all(name not in _parameters_read(c) or _becomes_true(c, {name}) for c in assumed)
    )


def liftable_limits(proof: Proof, bounds: Names[str]) -> frozenset[str]:
    """Return the texts of the liftable limits. Two uses of a module may share a text."""
    limits = (guard for _, guard in _limits(proof))
    fixed = {guard.limit for guard in limits if not _becomes_true(guard.condition, bounds)}
    return frozenset(text for text in proof.model.limits if text not in fixed)


def parameters_of_rank(ranking: Ranking) -> set[str]:
    """Return the parameters on which the rank depends. A map depends on the number of its keys."""
    types = (type_ for part in ranking.parts for type_ in types_in(part.type))
    keys = tuple(type_.key for type_ in types if isinstance(type_, Map))
    return _parameters_read(ranking.parts) | dependencies(keys)


def is_infinite(type_: Type, bounds: Names[str]) -> bool:
    """Return true if a type has infinitely many values in the design without limits."""
    return is_unbounded(type_) or not bounds.isdisjoint(dependencies(type_))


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


def _parameters_read(part: object) -> set[str]:
    """Return the parameters on which code depends, apart from the places of a search bound."""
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
            case core.Function() | Effect():  # the types of its parameters only ask for room
                waiting += [] if id(node) in seen else [node.body]
                seen.add(id(node))
            case Action() | core.Exists() | core.Forall() | Obligation():
                waiting += (child for child in children(node) if child is not node.binders)
                for binder in node.binders:
                    found |= _parameters_of_choice(binder.domain)
                    waiting += (binder.where, binder.lets)
            case Initial(value, choice):
                found |= set() if choice is None else _parameters_of_choice(choice)
                waiting.append(value)
            case _:
                waiting += children(node)
    return found


def _parameters_of_choice(domain: Domain) -> set[str]:
    """Return the parameters of a domain, except those that only add values as they rise."""
    ranges: list[tuple[Term | None, Term]]
    match domain:
        case core.Interval(low, high):
            ranges = [(low, high)]
        case core.Values(core.Universe(type_)):
            numbers = (part for part in types_in(type_) if isinstance(part, Int))
            ranges = [(part.low, part.high) for part in numbers if part.high is not None]
        case _:
            return _parameters_read(domain)
    found = set()
    for first, last in ranges:
        found |= _parameters_read(first)
        found |= {name for name in _parameters_read(last) if not _rises(last, {name})}
    return found


def _becomes_true(condition: Term, bounds: Names[str]) -> bool:
    """Return true if the condition holds in any given state for all high enough `bounds`."""
    match condition:
        case core.And(operands):
            return all(_becomes_true(operand, bounds) for operand in operands)
        case core.Or(operands):
            return any(_becomes_true(operand, bounds) for operand in operands)
        case core.Implies(_, right):
            return _becomes_true(right, bounds)
        case core.Let(_, value, body):
            return _is_fixed(value, bounds) and _becomes_true(body, bounds)
        case core.Call(function, arguments):
            return _is_fixed(arguments, bounds) and _becomes_true(function.body, bounds)
        case core.Forall(binders, body):
            is_finite = not any(is_infinite(binder.type, bounds) for binder in binders)
            return is_finite and _is_fixed(binders, bounds) and _becomes_true(body, bounds)
        case core.Compare("<" | "<=", (low,), (high,)) | core.Compare(">" | ">=", (high,), (low,)):
            return _is_fixed(low, bounds) and _rises(high, bounds)
        case _:
            return False


def _rises(number: Term, bounds: Names[str]) -> bool:
    """Return true if the number exceeds every value as the `bounds` rise."""
    match number:
        case core.Parameter(name):
            return name in bounds
        case core.Call(function, ()):
            return _rises(function.body, bounds)
        case core.Arithmetic("+", left, right):
            moving = [side for side in (left, right) if not _is_fixed(side, bounds)]
            return bool(moving) and all(_rises(side, bounds) for side in moving)
        case core.Arithmetic("-", left, right):
            return _rises(left, bounds) and _is_fixed(right, bounds)
        case core.Arithmetic("*", core.Number(factor), other) | core.Arithmetic(
            "*", other, core.Number(factor)
        ):
            return factor > 0 and _rises(other, bounds)
        case _:
            return False


def _is_fixed(part: object, bounds: Names[str]) -> bool:
    return bounds.isdisjoint(_parameters_read(part))
