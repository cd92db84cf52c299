"""The search in which messages stay never says that a shipped bug is absent."""

from __future__ import annotations

import pytest

from modelcheck.checking.kept_messages import may_exclude_errors
from modelcheck.core.analysis.kept_messages.variant import carried_over, kept_sets
from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.results.expectations import expected_failures
from modelcheck.core.results.outcome import VIOLATED
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.dispatch import search
from modelcheck.support.limits import Limits
from tests.keeping import excludes_errors, said_to_hold
from tests.loading import load_once

from .catalog import FILES, path_of


@pytest.mark.release
@pytest.mark.parametrize("name", FILES)
def test_no_property_that_should_fail_is_said_to_hold(name: str) -> None:
    file = load_once(path_of(name))
    for declared in file.checks:
        if not (failing := set(expected_failures(declared.expectations))):
            continue
        check = file[declared.name]
        # Most checks are ruled out without a search.
        if failing.intersection(carried_over(check.model, kept_sets(check.model))):
            assert not failing & said_to_hold(check, "native", states=2_000_000), declared.name


@pytest.mark.release
@pytest.mark.parametrize("name", FILES)
def test_where_errors_are_ruled_out_the_search_of_the_model_finds_none(name: str) -> None:
    file = load_once(path_of(name))
    for declared in file.checks:
        check = file[declared.name]
        if may_exclude_errors(check.model) and excludes_errors(check, "native", states=200_000):
            options = SearchOptions(limits=Limits(states=2_000_000), keep_going=True)
            results = search(check, options).results
            violated = {result.kind for result in results if result.verdict in VIOLATED}
            assert not violated & {"invariant", "step", "deadlock", *ERROR_KINDS}, declared.name
