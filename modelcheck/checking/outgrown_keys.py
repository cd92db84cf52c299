"""Recognises a neighbour that only needs more keys in a map, or more members in a group."""

from __future__ import annotations

from contextlib import suppress

from attrs import evolve

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.model import Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.types import Map, Range, identity
from modelcheck.core.results.outcome import Outcome
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.diagnostics import SpecError


def outgrown_keys(outcome: Outcome) -> Range | None:
    """Return the range of keys above which the search has met its first undefined value."""
    failure = outcome["undefined"].failure
    return None if failure is None else failure.outgrown


def has_keys(model: Model, keys: Range) -> bool:
    """Return true if a map or a group in the state of a model has just these keys."""
    types = (part for variable in model.variables for part in types_in(variable.whole_type))
    ranges = (part.key for part in types if isinstance(part, Map))
    return any(own == keys and identity(own) == identity(keys) for own in ranges)


def more_keys(check: LoadedCheck, settings: Settings, keys: Range, change: Settings) -> Settings:
    """Double the parameter on which a check's keys depend; no setting if there is none.

    settings  those that the user has overridden
    change    those of the neighbour, which stay
    """
    for name in check.growth().sizes.values:
        if name not in change.values:
            doubled = Settings({name: 2 * check.numbers[name]})
            with suppress(SpecError):  # an axiom may forbid the value
                if not has_keys(check.file.instance(check.name, settings | doubled).model, keys):
                    return doubled
    return Settings()


def as_range_error(outcome: Outcome) -> Outcome:
    """Count the undefined value of an outcome as what it is: a number beyond a declared range."""
    results = (evolve(r, kind="range") if r.kind == "undefined" else r for r in outcome.results)
    return evolve(outcome, results=tuple(results))
