"""Bounded liveness is right about each small design."""

from __future__ import annotations

import pytest

from modelcheck.checking.hangs.bounded.verdicts import NotBounded
from modelcheck.core.model.model import ExpectError
from modelcheck.core.results.outcome import Verdict
from tests.command import run
from tests.covering_alone import whole_search

from .designs import (
    HERE,
    PATHS,
    check_of,
    designs_in,
    holds,
    is_refuted,
    is_triggered,
    passes_by_the_rules,
    result_of,
)

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("design", designs_in("hangs"))
def test_no_hang_passes_and_one_without_limits_is_found(design: str) -> None:
    check, result = check_of(design), result_of(design)
    assert not holds(result) and not passes_by_the_rules(design)
    if check.model.limits:
        return
    plain = whole_search(check)
    assert plain.as_expected
    if not isinstance(check.expectations[0], ExpectError):
        assert not isinstance(result, NotBounded)
        assert result.verdict in (Verdict.FAILS, plain["Ends"].verdict)


@pytest.mark.parametrize("design", designs_in("live"))
def test_the_rules_pass_a_live_design(design: str) -> None:
    assert passes_by_the_rules(design) and is_triggered(result_of(design))
    assert check_of(design).model.limits or whole_search(check_of(design)).as_expected


@pytest.mark.parametrize("design", designs_in("undecided"))
def test_a_higher_limit_does_not_invent_a_hang(design: str) -> None:
    assert not is_refuted(result_of(design))


@pytest.mark.parametrize("design", designs_in("vacuous"))
def test_a_vacuous_goal_is_not_said_to_be_triggered(design: str) -> None:
    assert not is_triggered(result_of(design))


@pytest.mark.nightly
@pytest.mark.parametrize("design", [*designs_in("hangs"), *designs_in("vacuous")])
def test_check_never_says_that_a_hang_or_a_vacuous_goal_passes(design: str) -> None:
    ran = run("check", str(PATHS[design]))
    assert not ran.out.startswith(("PASS", "SAMPLED"))
    assert "expected Ends to fail, but" not in ran.out


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "code"),
    [
        ("gap_needs_more_faults", 1),
        ("stale_messages_defeat_proof", 0),
        ("wait_begins_beyond_the_limit", 1),
    ],
)
def test_the_claim_counts_only_after_the_search_beyond_the_limits(name: str, code: int) -> None:
    assert run("check", str(HERE / f"{name}.model")).code == code
