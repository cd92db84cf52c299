"""What a search of finite instances says of a proof that does not go through."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from attrs import evolve

from modelcheck.combine.engines import search
from modelcheck.diagnostics import Refused
from modelcheck.model.constant import constant
from modelcheck.model.limits import Limits
from modelcheck.model.model import (
    Check,
    ExpectProperty,
    Invariant,
    Model,
    Property,
    Reachable,
    StepProperty,
)
from modelcheck.model.outcome import Found, Outcome, Verdict
from modelcheck.model.progress import Progress, Snapshot
from modelcheck.model.proof import Concluded, Counterexample, Proof, Reach, Searched, Standing
from modelcheck.model.terms import And, Equal, Read, Term
from modelcheck.model.trace import Trace
from modelcheck.model.types import Bag, Map, Set, Type
from modelcheck.model.values import State, values_of
from modelcheck.native.search.settings import SearchSettings
from modelcheck.referee.search import explore
from modelcheck.referee.semantics import Semantics
from modelcheck.solver.queries import Settings

FIRST = "the first state"
"""The name of the claim that a state is reached."""

LIMITS = Limits(states=500_000, seconds=10.0)
"""Of a search in an instance. What it leaves open is told as such."""

_FEW = Limits(states=200, seconds=0.3)
"""So far the referee gets while the model would be compiled."""

_COMPARED = Limits(states=5_000, seconds=3.0)
"""Among these states the nearest is looked for."""


def with_searches(
    proof: Proof,
    each: Concluded,
    among: Iterable[tuple[dict[str, int], Proof]],
    settings: Settings,
    told: Callable[[str], None],
) -> Iterator[Concluded]:
    """The conclusion after each search of one more instance, until a run breaks a goal.

    A goal that is false needs no other explanation; a lemma that is false explains the rest.
    An instance is passed over if a smaller one was too large, unless a check is as large.
    """
    goals = [goal.name for goal in each.argument.goals]
    names = [*goals, *(lemma.name for lemma in each.argument.lemmas)]
    too_large: list[Mapping[str, int]] = []
    for sizes, instance in among if names else ():
        shown, model = proof.shown(sizes), instance.model
        if settings.late:
            return
        if any(done.instance == shown for done in each.searched):
            continue
        checked = any(_covers(dict(check), sizes) for check in proof.checked)
        if not checked and any(_covers(sizes, other) for other in too_large):
            continue
        label = ", ".join(f"{name} = {size}" for name, size in shown)

        def advance(so_far: Snapshot, label: str = label) -> None:
            told(f"searching {label}, {so_far.distinct:,} states")

        claims = tuple(model.property(name) for name in names)
        outcome = _searched(model, claims, settings, advance, symmetry=not instance.sampled)
        if outcome is None:
            continue
        found = next((outcome[n] for n in names if outcome[n].verdict is Verdict.FAILS), None)
        if not outcome.complete:
            too_large.append(sizes)
        if found is None and outcome.stats.distinct:
            complete = outcome.complete and not instance.sampled
            each = evolve(
                each, searched=(*each.searched, Searched(shown, outcome.stats.distinct, complete))
            )
        elif found is not None and (found.name in goals or each.standing is not Standing.VIOLATED):
            assert found.trace is not None
            line = _line(model.property(found.name), found)
            met = Counterexample(shown, model, found.trace, found.name, line, True, Reach.REACHABLE)
            each = evolve(each, standing=Standing.VIOLATED, counterexample=met, reason=None)
        yield each
        if found is not None and found.name in goals:
            return


def _covers(sizes: Mapping[str, int], other: Mapping[str, int]) -> bool:
    return all(sizes.get(name, size) >= size for name, size in other.items())


def _line(each: Property, found: Found) -> int:
    assert isinstance(each, Invariant | StepProperty)
    return next((i for i, part in enumerate(each.parts) if part is found.part), 0)


def reached(model: Model, state: State, settings: Settings) -> tuple[Reach, Trace | None]:
    """Whether the state is reached, and how."""
    claim = Reachable(FIRST, (_is_state(model, state),))
    outcome = _searched(model, (claim,), settings, symmetry=False)
    if outcome is None:
        return Reach.UNKNOWN, None
    found = outcome[FIRST]
    if found.verdict is Verdict.HOLDS and found.trace is not None:
        # Budgets of faults are part of a state, and no term reads them.
        exact = found.trace.states[-1] == state
        return (Reach.REACHABLE, found.trace) if exact else (Reach.UNKNOWN, None)
    return (Reach.NOT_IN_SCOPE if outcome.complete else Reach.UNKNOWN), None


def _searched(
    model: Model,
    claims: tuple[Property, ...],
    settings: Settings,
    progress: Progress | None = None,
    *,
    symmetry: bool,
) -> Outcome | None:
    """The search ends when something was found of each of the claims; None if it cannot begin.

    symmetry  False where terms name members of sorts, as no file can
    """
    expected = tuple(ExpectProperty(each.name, "fails") for each in claims)
    check = Check("scope", evolve(model, properties=claims, history=None), expected)
    how = SearchSettings(settings.threads, symmetry=symmetry)
    outcome = None
    for engine, limits in (("referee", _FEW), ("native", LIMITS)):
        if settings.late or (outcome is not None and not outcome.limits):
            break
        try:
            outcome = search(check, _within(limits, settings), engine, how, None, progress)
        except Refused:
            break
    return outcome


def _within(limits: Limits, settings: Settings) -> Limits:
    return evolve(limits, seconds=settings.left(limits.seconds))


def _is_state(model: Model, state: State) -> Term:
    """What is true in this state only, budgets apart."""
    parts = []
    for variable in model.variables:
        value: Any = state[variable.position]
        key, type_ = variable.owner.key, variable.type
        members = [None] if key is None else [constant(key, each) for each in values_of(key)]
        for member, entry in zip(members, [value] if key is None else value, strict=True):
            parts.append(Equal(Read(variable, member, type=type_), constant(type_, entry)))
    return And(tuple(parts))


def nearest(instance: Proof, state: State, settings: Settings) -> State | None:
    """The reachable state that differs from this one in the fewest values; of many, the first ones.

    One with the same open sets and maps is preferred.
    """
    model = evolve(instance.model, properties=(), history=None)
    run = explore(Semantics(model), _within(_COMPARED, settings), lambda _: False)
    types = [v.type if v.owner.key is None else Map(v.owner.key, v.type) for v in model.variables]

    def distance(other: State) -> tuple[bool, int, bool]:
        apart = sum(map(_distance, types, state, other))
        budgets = state[len(types) :] != other[len(types) :]
        return any(state[each] != other[each] for each in instance.fixed), apart, budgets

    return min(run.graph.states, key=distance, default=None)


def _distance(type_: Type, one: Any, other: Any) -> int:
    """In how many entries and elements two values differ."""
    if one == other:
        return 0
    if isinstance(type_, Map):
        return sum(_distance(type_.value, a, b) for a, b in zip(one, other, strict=True))
    if isinstance(type_, Set | Bag):
        counts = Counter(one)
        counts.subtract(other)
        return sum(map(abs, counts.values()))
    return 1
