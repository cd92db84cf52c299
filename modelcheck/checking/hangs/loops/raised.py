"""Finds the constants of a model that change if the bound of a limit is raised."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import NamedTuple

from modelcheck.core.analysis import limits
from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.types import Range
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.visit import walk
from modelcheck.language.loading.file import File, LoadedCheck, instance_for_verdicts
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.identity_cache import cached_by_identity
from modelcheck.support.source import Span

_FAR = 9
"""A second instance has twice the bound and this much more, which `MAX div 2` notices too."""


class HigherBounds(NamedTuple):
    """What higher bounds change outside of the `limit` lines.

    changed            the places of the constants that differ
    rising             those of them that are upper ends, and keep up with the bound
    has_literal_limit  true if some limit stays the same
    """

    changed: frozenset[Span] = frozenset()
    rising: frozenset[Span] = frozenset()
    has_literal_limit: bool = True


def raised(check: Check) -> HigherBounds:
    """Raise each parameter of the limits, and compare the constants."""
    if not isinstance(check, LoadedCheck):
        return HigherBounds()
    if not (parameters := check.limit_parameters(check.model.limits)):
        return HigherBounds()
    try:
        return _compared(check, parameters)
    except SpecError:  # an axiom may forbid the higher value
        return HigherBounds(
            frozenset(at for at in _constants(check.model) if not at.text.isdigit())
        )


def relaxing_parameters(check: LoadedCheck) -> dict[str, int]:
    """Return the parameters, with their values, of which a higher value only relaxes limits."""
    slack = _slack_of_limits(_instance(check, {}))
    found = {}
    for name, value in check.limit_parameters(check.model.limits).items():
        with suppress(SpecError):
            higher = _instance(check, {name: value + 1})
            gains = [n - slack.get(text, n) for text, n in _slack_of_limits(higher).items()]
            if min(gains, default=0) >= 0 and any(gains):
                found[name] = value
    return found


def _instance(check: LoadedCheck, values: dict[str, int]) -> Model:
    """Return the model with other values. Each property and each attempt asks for the same ones."""
    known = _instances(check.file)
    key = check.name, (check.settings or Settings()) | Settings({**values})
    if key not in known:
        known[key] = instance_for_verdicts(check.file, *key, (), is_described=False).model
    return known[key]


@cached_by_identity
def _instances(_file: File) -> dict[tuple[str, Settings], Model]:
    return {}


def _compared(check: LoadedCheck, parameters: dict[str, int]) -> HigherBounds:
    instance = partial(_instance, check)
    # The check may be a mutant, so it is not compared with an instance of its file.
    given = instance({})
    constants, slack = _constants(given), _slack_of_limits(given)
    changed, closed, relaxed = set[Span](), set[Span](), set[str]()
    for name, value in parameters.items():
        higher = {1: instance({name: value + 1})}
        gains = {text: n - slack.get(text, n) for text, n in _slack_of_limits(higher[1]).items()}
        least, most = min(gains.values(), default=0), max(gains.values(), default=0)
        if least < 0 and most <= 0:  # in `limit now + TTL <= MAX`, the design's own TTL is no bound
            continue
        relaxed |= {text for text, gain in gains.items() if gain > 0}
        with suppress(SpecError):
            higher[abs(value) + _FAR] = instance({name: value + abs(value) + _FAR})
        others = {by: _constants(model) for by, model in higher.items()}
        for span, values in constants.items():
            if any(other.get(span) != values for other in others.values()):
                changed.add(span)
                rises = (_rises(values, other.get(span, set()), by) for by, other in others.items())
                # A parameter that is not seen to relax a limit may be one of the design.
                if not (least >= 0 and most > 0 and all(rises)):
                    closed.add(span)
    is_relaxed = relaxed.issuperset(check.model.limits)
    return HigherBounds(frozenset(changed), frozenset(changed - closed), not is_relaxed)


def _constants(model: Model) -> dict[Span, set[object]]:
    """Return the values of each constant. The uses of a template share its places."""
    goals = tuple(filter(None, map(liveness_of, model.properties)))
    found: dict[Span, set[object]] = {}
    for node in walk((limits.without_limits(model).actions, goals, model.initial, model.init)):
        if isinstance(node, t.Number | t.Truth | t.Universe | t.Majority) and node.span is not None:
            value = node.value if isinstance(node, t.Number | t.Truth) else node.of
            found.setdefault(node.span, set()).add(value)
    return found


def _rises(given: set[object], higher: set[object], by: int) -> bool:
    match [*given], [*higher]:
        case [Range() as old], [Range() as new]:
            return old.low == new.low and old.high + by <= new.high
        case [int(old)], [int(new)]:
            return old + by <= new
    return False


def _slack_of_limits(model: Model) -> dict[str, int]:
    """Return for each limit a number that increases when the limit is relaxed."""

    def value(term: t.Term) -> int:
        match term:
            case t.Number(number):
                return number
            case t.Size(t.Universe(whole)):
                return cardinality(whole)
            case t.Arithmetic("+" | "-" as operator, left, right):
                return value(left) + (value(right) if operator == "+" else -value(right))
        return 0

    def slack(condition: t.Term) -> int:
        match condition:
            case t.Compare(operator, (left,), (right,)):
                return (value(right) - value(left)) * (1 if "<" in operator else -1)
            case t.And(operands) | t.Or(operands):
                return sum(map(slack, operands))
            case t.Call(function):
                return slack(function.body)
        return 0

    guards = (line for action in model.actions for line in action.body if isinstance(line, Guard))
    return {guard.limit: slack(guard.condition) for guard in guards if guard.limit}
