"""The proofs of the cases `proof_*` come to the verdicts that their comments call right."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.proof_runs import run_of
from modelcheck.engines.reference.replay import replay
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from tests.markers import nightly_if

# For each case the instance with the violation; None if the proof goes through.
VIOLATED_IN = {
    "proof_behind_range": {"SEATS": "1"},
    "proof_breaks_check": None,
    "proof_equal_messages_with_a_set": None,
    "proof_error_blocks_step": {"Node": "2"},
    "proof_fifo_has_no_proof": None,
    "proof_history_with_int_keys": None,
    "proof_last_to_arrive": None,
    "proof_local_set_from_a_parameter": None,
    "proof_loop_needs_open_state": None,
    "proof_non_vacuity_query_too_slow": None,
    "proof_number_that_is_no_position": None,
    "proof_proved_hides_overflow": {"Client": "4"},
    "proof_range_inside_an_option": None,
    "proof_rank_needs_six_members": {"Node": "6"},
    "proof_rank_raised_above_small_sizes": {"MAX": "31"},
    "proof_reads_a_polled_record": None,
    "proof_reads_shifted_positions": None,
    "proof_record_equals_itself": None,
    "proof_sent_message_with_a_map": None,
    "proof_set_of_records_with_sets": None,
    "proof_watch_with_informers": None,
}


@pytest.mark.slow
@pytest.mark.parametrize("name", nightly_if(lambda name: "watch" in name, VIOLATED_IN))
def test_a_proof_is_violated_exactly_if_some_instance_is(name: str) -> None:
    (result,) = decide(loader.load_file(Path(__file__).with_name(f"{name}.model")))
    if VIOLATED_IN[name] is None:
        assert result.verdict is ProofVerdict.PROVED
        return
    assert result.verdict is ProofVerdict.VIOLATED
    assert ProofVerdict.PROVED not in [each.verdict for each in result.goal_results]
    (met,) = [each.counterexample for each in result.steps if each.counterexample]
    assert dict(met.instance) == VIOLATED_IN[name]
    run = run_of(met)
    assert run is not None and replay(met.model, run) is None
