"""The page of checked and proved guarantees agrees with the model files."""

from __future__ import annotations

import pytest

from modelcheck.core.results.proof_assumptions import assumptions
from modelcheck.language.resolve.proof import open_proof

from .mechanisms import shipped_protocol
from .systems import PAGE, page


@pytest.mark.nightly
def test_the_page_says_what_the_files_declare() -> None:
    assert PAGE.read_text("utf-8") == page(), "run `python -m tests.protocols.systems`"


def test_flinks_kafka_sink_rests_on_its_guards_unless_a_check_removes_them() -> None:
    file = shipped_protocol("streams/flink_2pc_kafka")
    guards = {"commits_in_time", "no_late_init"}
    assert guards <= set(file["correct"].model.assumptions)
    assert guards <= set(assumptions(open_proof(file.resolved, file.proofs[0].name), ()))
    assert "commits_in_time" not in file["slow_checkpoint"].model.assumptions
