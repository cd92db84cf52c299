"""Builds the instance of a check with higher limits, and takes its messages out of the state."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import islice
from typing import NamedTuple

from attrs import evolve

from modelcheck.checking.hangs.loops.raised import relaxing_parameters
from modelcheck.checking.hangs.unlimited import without_idle_updates
from modelcheck.core.analysis.bounded.higher_limits import (
    NotApplicable,
    with_beyond,
    with_limits_as_guards,
    with_original_goals,
)
from modelcheck.core.analysis.bounded.messages import NeedsExactValue, Separated, plain_losses
from modelcheck.core.analysis.covering.variant import set_in, sets_of_messages
from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import Check, Liveness, Model, Obligation
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.values import Binding, State, cardinality
from modelcheck.engines.native.bounded.claims import MOST_CLAIMS, Claims
from modelcheck.engines.native.lower.claims import Names
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search.covering.instance import sizes_in
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.stopping import polling

RAISED_BY = (6, 3)
"""What is added to each parameter of a limit; the second if the first gives too many messages."""

_NARROW_BITS = 1 << 12
_MOST_BITS = 1 << 15
"""For all possible messages together, and for those of one variable. Each step copies them."""

_FIRST_SIZES = {"range": 16, "capacity": 7}
_MOST_INITIAL_STATES = 2_000


class RaisedInstance(NamedTuple):
    """A check with higher limits, and what is searched in its place.

    raised    the parameters with their higher values
    sizes     those of the inferred bounds
    low       the model of the check itself, with these sizes
    high      that with higher limits, whose only properties are the goals
    searched  `high` without the updates of the ghosts that nothing here reads
    marking   that with the ghost `beyond`
    """

    raised: dict[str, int]
    sizes: dict[Inferred, int]
    low: Model
    high: Model
    searched: Model
    marking: Model
    claims: Claims
    separated: Separated
    losses: dict[str, int]
    initial: list[State]


def instance_of(
    check: Check,
    names: Sequence[str],
    least: Mapping[Inferred, int],
    excluded: Collection[int],
    lines: Mapping[str, Obligation] | None = None,
    *,
    stops_at_limits: bool = False,
) -> RaisedInstance:
    """Build an instance for the goals of these names. Raises NotApplicable and SpecError.

    least     the sizes that some inferred bounds must have
    excluded  the positions of the sets that must stay in the state
    lines     if given, lines of its `high` to examine by these names, in place of the goals
    stops_at_limits  whether the limits stay as they are, and disable steps as in the plain search
    """
    if check.model.history is not None or check.model.constraint is not None:
        raise NotApplicable("the check has a constraint, or a history of operations")
    for raised_by in RAISED_BY:
        raised, higher = ({}, check) if stops_at_limits else _raised(check, raised_by)
        first = _first_sizes(check, higher, raised) | dict(least)
        high, sizes = _sized(higher, first)
        bits = {v.position: _bits_of(v.whole_type) for v in sets_of_messages(high)}
        if not raised or sum(n for n in bits.values() if n <= _MOST_BITS << 3) <= _NARROW_BITS:
            break
    sets = {p for p, n in bits.items() if n <= _MOST_BITS and not high.variables[p].volatile}
    sets -= {*excluded}
    while True:
        high, sizes = _sized(higher, first | _capacities(high, sets))
        low = _sized(check, sizes)[0] if raised else high
        high = with_original_goals(high, low, names)
        high = with_limits_as_guards(high) if stops_at_limits else high
        if lines is not None:
            high = evolve(high, properties=tuple(Liveness(n, (o,)) for n, o in lines.items()))
        ghosts = {variable.position for variable in high.variables if variable.ghost}
        searched = evolve(high, actions=without_idle_updates(high, ghosts)[0])
        marking = with_beyond(searched, low)
        claims = Claims([p for p in high.properties if isinstance(p, Liveness)], _choices)
        if len(claims.all) > MOST_CLAIMS:
            raise NotApplicable(f"the goals have more than {MOST_CLAIMS} choices")
        fitting = {position for position in sets if _never_fills(high, position)}
        separated = _separated(marking, fitting, claims)
        if separated.sets == sets:
            break
        sets = {*separated.sets}  # the others get their small capacities back
    losses = plain_losses(searched, sets)
    initial = _initial_states(marking)
    return RaisedInstance(
        raised, sizes, low, high, searched, marking, claims, separated, losses, initial
    )


def _raised(check: Check, by: int) -> tuple[dict[str, int], Check]:
    if not (check.model.limits and isinstance(check, LoadedCheck) and check.settings is not None):
        return {}, check
    raised = {name: value + by for name, value in relaxing_parameters(check).items()}
    if not raised:
        return {}, check
    return raised, check.file.instance(check.name, check.settings | Settings({**raised}))


def _first_sizes(check: Check, higher: Check, raised: Mapping[str, int]) -> dict[Inferred, int]:
    """Each `int` in a message multiplies the bits of a state, so its range begins narrow."""
    own = check.limit_parameters(check.model.limits) if isinstance(check, LoadedCheck) else {}
    highest = max((own | dict(raised)).values(), default=_FIRST_SIZES["range"])
    sizes = _FIRST_SIZES | {"range": max(highest + 2, 4)}
    return {bound: sizes[bound.kind] for bound in higher.model.inferred}


def _sized(check: Check, sizes: Mapping[Inferred, int]) -> tuple[Model, dict[Inferred, int]]:
    if check.resized is None or not check.model.inferred:
        return check.model, {}
    return check.resized(sizes)


def _bits_of(type_: Type) -> int:
    if isinstance(type_, Map):
        return cardinality(type_.key) * _bits_of(type_.value)
    assert isinstance(type_, Set)
    return cardinality(type_.element)


def _capacities(model: Model, sets: Collection[int]) -> dict[Inferred, int]:
    """Return the sizes with which these sets can have all their possible elements."""
    sizes: dict[Inferred, int] = {}
    for set_ in filter(None, (set_in(model.variables[position].type) for position in sets)):
        if set_.inferred and set_.inferred not in sizes_in(set_.element):
            sizes[set_.inferred] = max(cardinality(set_.element), sizes.get(set_.inferred, 0))
    return sizes


def _never_fills(model: Model, position: int) -> bool:
    set_ = set_in(model.variables[position].type)
    return set_ is not None and (set_.bound is None or set_.bound >= cardinality(set_.element))


def _separated(model: Model, sets: set[int], claims: Claims) -> Separated:
    """Take out as many of the sets as allow it."""
    goals = [predicate.invariant.parts[0] for predicate in claims.predicates]
    while True:
        try:
            return Separated(model, sets, goals)
        except NeedsExactValue as refusal:
            sets = sets - {*refusal.args}


def _choices(line: Obligation, outer: Names) -> Iterator[tuple[Binding, Names]]:
    frame = Frame((), {name: value for name, (_, value) in outer.items()})
    types = {name: part.type for b in line.binders for name, part in ((b.name, b), *b.lets)}
    for count, _ in enumerate(choices(line.binders, Evaluators().of)(frame)):
        if count > MOST_CLAIMS:
            raise NotApplicable(f"the goals have more than {MOST_CLAIMS} choices")
        binding = tuple((b.name, b.type, frame.names[b.name]) for b in line.binders)
        yield binding, {**outer, **{name: (t, frame.names[name]) for name, t in types.items()}}


def _initial_states(model: Model) -> list[State]:
    found = list(islice(polling(Semantics(model).initial_states()), _MOST_INITIAL_STATES + 1))
    if len(found) > _MOST_INITIAL_STATES:
        raise NotApplicable(f"the check has more than {_MOST_INITIAL_STATES:,} initial states")
    if not found or any(failure for _, failure in found):
        raise NotApplicable("with higher limits, `init` has no state or a runtime error")
    return [state for state, _ in found]
