"""Each `.model` file beside this one is a test: what its checks expect is what is right.

Both engines must come to it, with the same counts, verdicts, traces and warnings, so no check may
be left to the referee; and the native code must say the same as the referee of single states, also
as it is written for long searches.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests.differential.native.agreement import compare as compare_states
from tests.outcomes import NEVER, compare, written_once
from tests.rendering import report
from tests.searching import plain_search

FILES = sorted(Path(__file__).parent.glob("*.model"))
STATES = 5
"""Of which single steps are compared."""

SLOW = (
    "forms_that_share_a_field_name",
    "ghost_in_a_wide_state",
    "ghost_step_satisfies_fairness",
    "goal_that_does_not_last",
    "inferred_bound_behind_a_range_error",
    "liveness_names_a_set_of_large_values",
    "loop_with_many_fairness_instances",
    "message_answered_in_one_step",
    "module_variable_hides_a_local",
    "names_bound_in_a_parameter",
    "procedures_and_jumps",
    "reach_finds_no_cycle",
    "topic_ends_with_a_gap",
    "topic_log_written_by_hand",
    "topic_resets_an_offset_that_retention_deleted",
    "two_updates_of_one_set",
    "unrelated_name_switches_a_fault_on",
    "wide_element_of_a_collection_without_capacity",
    "wide_states_with_loops",
)
"""These take seconds each, so a plain `pytest` leaves them to CI."""

NIGHTLY = (
    "lets_that_call_each_other_twice",
    "proof_non_vacuity_query_too_slow",
    "proof_rank_needs_six_members",
    "proof_rank_raised_above_small_sizes",
    "proof_reads_a_polled_record",
    "proof_watch_with_informers",
    "watch_renews_a_lease_forever",
    "work_queue_redrives_each_dead_letter",
)
"""These take seconds too, and their checks are no regression tests of a wrong verdict."""

MARKS = dict.fromkeys(SLOW, pytest.mark.slow) | dict.fromkeys(NIGHTLY, pytest.mark.nightly)


@pytest.mark.parametrize(
    "path",
    [pytest.param(path, marks=MARKS.get(path.stem, ())) for path in FILES],
    ids=lambda path: path.stem,
)
@written_once()
def test_case(path: Path) -> None:
    file = loader.load_file(path)
    assert file.checks, "a case says in a check what is right"
    for name in file:
        check = file[name]
        outcome = plain_search(check)
        assert outcome.as_expected, (name, outcome.unmet_expectations, outcome.results)
        assert all(report(outcome, found) for found in outcome.results)
        compare(check, ({}, Limits()), NEVER, threads=(1, 2))
        compare_states(check.model, STATES)
