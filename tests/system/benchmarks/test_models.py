"""The models of `benchmarks/search/` have the states that the peers' models have.

The numbers are read from the table in `benchmarks/search/peers/README.md`, where TLC, Spin and
Rumur agree. None of them is ours.
"""

from __future__ import annotations

from functools import cache

import pytest
from _pytest.mark import ParameterSet

import modelcheck
from benchmarks.search.instances import (
    LARGER,
    LARGEST,
    MODELS,
    PARAMETERS,
    Instance,
    Row,
    known,
    table,
)
from modelcheck.core.model.model import ExpectCount
from modelcheck.engines.native.symmetry import symmetry_of
from tests.searching import plain_search

QUICK = 25_000
"""The number of generated states up to which a row is in CI."""

NIGHTLY = 10_000_000
"""The number of generated states up to which an instance is not left to a release."""

MAX_STATES = 100_000_000
"""A row with more distinct states needs gigabytes of memory, and is in the table `search/large`."""


@cache
def file_of(model: str) -> modelcheck.File:
    return modelcheck.load(MODELS / f"{model}.model")


def tier(instance: Instance) -> list[pytest.MarkDecorator]:
    generated = instance.counts.generated
    if generated <= QUICK:
        return []
    return [pytest.mark.nightly if generated <= NIGHTLY else pytest.mark.release]


def rows(broken: bool) -> list[ParameterSet]:
    """All rows, or those of them that say how BUG=1 fails."""
    found = []
    for row in table():
        instance, counts = row.instance, row.instance.counts
        if counts.distinct > MAX_STATES or (broken and row.violation is None):
            continue
        found.append(pytest.param(row, marks=tier(instance), id=instance.name))
    return found


def test_the_table_was_read() -> None:
    assert len(table()) == 28
    assert {instance.model for instance in known().values()} == set(PARAMETERS)
    fenced = next(row for row in table() if row.instance.name == "fenced-n2e2w2l3")
    counts = fenced.instance.counts
    assert (counts.distinct, counts.generated, counts.depth) == (19_700, 90_877, 23)
    assert fenced.violation == 9


@pytest.mark.ci_cases(4)
@pytest.mark.sample(2)
@pytest.mark.parametrize("row", rows(broken=False))
def test_a_row_of_the_table_comes_out(row: Row) -> None:
    comes_out(row.instance)


@pytest.mark.sample(2)
@pytest.mark.parametrize(
    "instance", [pytest.param(each, marks=tier(each), id=each.name) for each in LARGER]
)
def test_a_larger_instance_comes_out(instance: Instance) -> None:
    comes_out(instance)


def comes_out(instance: Instance) -> None:
    counts = instance.counts
    check = file_of(instance.model)[instance.check]
    outcome = plain_search(check, symmetry=False)
    assert not symmetry_of(check.model) or plain_search(check).stats == outcome.stats
    assert outcome.as_expected, outcome.unmet_expectations
    assert outcome.complete
    stats = outcome.stats
    assert (stats.distinct, stats.generated, stats.depth) == (
        counts.distinct,
        counts.generated,
        counts.depth,
    )


@pytest.mark.parametrize("row", rows(broken=True))
def test_the_broken_variant_fails_where_the_table_says(row: Row) -> None:
    outcome = plain_search(file_of(row.instance.model)[f"{row.instance.check}_bug"])
    assert outcome.as_expected, outcome.unmet_expectations
    lengths = {each.steps for each in outcome.results if each.verdict is modelcheck.Verdict.FAILS}
    # The table counts states.
    assert lengths == ({row.violation - 1} if row.violation else set())


@pytest.mark.parametrize("instance", known().values(), ids=lambda instance: instance.name)
def test_a_check_states_the_counts_and_sets_the_parameters_of_its_instance(
    instance: Instance,
) -> None:
    check = file_of(instance.model)[instance.check]
    stated = {each.kind: each.count for each in check.expectations if isinstance(each, ExpectCount)}
    counts = instance.counts
    assert stated == {
        "distinct": counts.distinct,
        "generated": counts.generated,
        "depth": counts.depth,
    }
    settings = check.model.settings.written()
    for name, value in instance.settings:
        assert settings[PARAMETERS[instance.model][name]] == str(value)


def test_every_check_belongs_to_an_instance() -> None:
    ours_alone = {"fenced_fair", "stack"}  # for liveness, and for the search on disk
    models = {path.stem for path in MODELS.glob("*.model")} - ours_alone
    checks = {(model, check) for model in models for check in file_of(model)}
    whole = {(row.instance.model, row.instance.check) for row in table()}
    broken = {
        (row.instance.model, f"{row.instance.check}_bug")
        for row in table()
        if row.violation is not None
    }
    others = {(instance.model, instance.check) for instance in (*LARGER, *LARGEST)}
    assert checks == whole | broken | others


@pytest.mark.parametrize(
    "instance", [row.instance for row in table() if row.instance.model == "twophase"]
)
def test_two_phase_commit_has_as_many_states_as_its_closed_form(instance: Instance) -> None:
    n = dict(instance.settings)["N"]
    assert instance.counts.distinct == 6**n + 4**n + 2**n


@pytest.mark.parametrize("bits", [21, 28])
def test_the_stack_has_as_many_states_as_its_closed_form(bits: int) -> None:
    check = file_of("stack")[f"b{bits}"]
    stated = [each.count for each in check.expectations if isinstance(each, ExpectCount)]
    stacks = 2 ** (bits + 1) - 1
    assert stated == [stacks, 1 + 2 * (stacks - 1), bits + 1]


def test_a_fair_network_has_the_states_of_an_unfair_one() -> None:
    unfair = known()["fenced-n1e2w1l2"]
    settings = {PARAMETERS["fenced"][name]: value for name, value in unfair.settings}
    stats = plain_search(file_of("fenced_fair").instance("plain", settings)).stats
    assert (stats.distinct, stats.generated) == (unfair.counts.distinct, unfair.counts.generated)
