"""The search in which messages stay never says that a shipped bug is absent."""

from __future__ import annotations

import pytest

from modelcheck.checking.kept_messages import may_exclude_errors
from modelcheck.core.analysis.kept_messages.variant import carried_over, kept_sets
from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.results.expectations import expected_failures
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
def test_no_deadlock_or_runtime_error_that_should_occur_is_ruled_out(name: str) -> None:
    file = load_once(path_of(name))
    for declared in file.checks:
        if {"deadlock", *ERROR_KINDS}.isdisjoint(expected_failures(declared.expectations)):
            continue
        check = file[declared.name]
        if may_exclude_errors(check.model):
            assert not excludes_errors(check, "native", states=2_000_000), declared.name
