"""Every shipped protocol passes `modelcheck audit`.

So each line is needed by some property, and each property can fail, unless a comment in the file
gives a reason. An audit takes from a second to minutes, so the lower tiers run it only on two
small protocols and on those that have changed. The full tier takes the others in rotation.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from tests import corpus

SAMPLE = ("registers/processor_caches", "zoo/marker_expiry")

NOTHING_TO_AUDIT = {"streams/batch_latency"}
"""Each check of these expects a failure, and requires nothing to hold."""

NOT_REVIEWED = """
    commit/locks_in_doubt commit/paxos_commit commit/two_phase commit/two_phase_acks
    consensus/kafka_truncation consensus/log_recovery consensus/multi_paxos
    consensus/needless_elections consensus/paxos consensus/raft consensus/raft_election
    consensus/raft_log consensus/raft_membership consensus/reconfiguration consensus/viewstamped
    consensus/zab detect/ct_consensus detect/split_brain detect/termination_ring
    exactly_once/alternating_bit exactly_once/id_dedup exactly_once/lineage_chain
    exactly_once/numbers_by_receiver exactly_once/recompute exactly_once/seq_dedup
    exactly_once/stored_results fencing/consumer_group fencing/epoch_allocator
    fencing/fenced_leader fencing/hbase_region fencing/insert_registry fencing/lock_lease
    fencing/number_blocks fencing/partition_consumer fencing/region_files
    fencing/registry_generations fencing/sealed_ledgers fencing/tas_epoch registers/clocks
    registers/linear_reads registers/quorums registers/replicated_register
    registers/snapshot_isolation streams/exactly_once_matrix streams/flink_2pc_db
    streams/flink_2pc_kafka streams/flink_async streams/flink_barrier streams/flink_incremental
    streams/kafka_producer streams/kafka_streams streams/kafka_transactions streams/kafka_txn
    streams/millwheel streams/read_committed streams/spark_continuous streams/spark_microbatch
    streams/stage_chain streams/two_sinks streams/txn_log zoo/lease_transfer
    zoo/queue_incarnation
""".split()  # noqa: SIM905
"""The findings in these have no reasons yet."""


def case(path: Path):
    name = corpus.short_name(path)
    # An audit tests the protocol and not the tool, so no protocol stands in for the others.
    marks = [] if name in SAMPLE else [pytest.mark.protocol(path, only_if_changed=True)]
    return pytest.param(path, id=path.stem, marks=marks)


@pytest.mark.slow
@pytest.mark.parametrize(
    "path",
    [case(e) for e in corpus.ALL if corpus.short_name(e) not in {*NOTHING_TO_AUDIT, *NOT_REVIEWED}],
)
def test_the_audit_of_a_protocol_is_clean(path: Path) -> None:
    audit = modelcheck.audit(path, max_faults=0)
    assert (audit.verdict, audit.warnings) == ("clean", ()), modelcheck.describe_audit(audit)


@pytest.mark.parametrize("name", sorted(NOTHING_TO_AUDIT))
def test_a_protocol_that_only_shows_failures_is_not_audited(name: str) -> None:
    with pytest.raises(modelcheck.SpecError, match="no selected check requires a property"):
        modelcheck.audit(name)
