"""The correspondence between each row of streams/exactly_once_matrix and its detailed model.

Each entry of `observed` pairs an expression over the matrix with one over the detailed model. A set
of rows equals a bag that has each of them once.
"""

from __future__ import annotations

from collections.abc import Mapping

from attrs import frozen


@frozen
class Row:
    """The refinement mapping from a detailed model to its row of the matrix.

    file      the detailed model
    observed  for each expression over the matrix, the equal expression over the detailed model
    done      when the detailed model has finished; the row's own `done` must then be true
    """

    file: str
    observed: Mapping[str, str]
    done: str = "done"


SINK_ROWS = "{r | r in sink.rows}"


def _millwheel() -> Row:
    # The operator is the worker with the valid sequencer, and the matrix numbers the events in the
    # order of the journal.
    def rows(records: str) -> str:
        return f"{{Row(position(r.event), r.total) | r in {records}}}"

    worker = "backing_store.sequencer"
    computed = f"{worker}.phase is Computed"
    return Row(
        "streams/millwheel",
        {
            "operator.offset": f"size(backing_store.journal) + (if {computed} then 1 else 0)",
            "operator.total": f"if {computed} then {worker}.total else backing_store.total",
            "storage.saved.offset": "size(backing_store.journal)",
            "storage.saved.total": "backing_store.total",
            "storage.productions": rows("backing_store.productions"),
            SINK_ROWS: rows("receiver.records"),
            "size(sink.rows)": "size(receiver.records) + size(receiver.duplicates)",
        },
    )


def _kafka_streams() -> Row:
    # The operator is the counter, whose transaction commits at PrepareCommit. The connector is the
    # copier, whose offset counts as committed once its results are visible too.
    instance = "max({i | i in Instance where task(i) == Counter and is_current(i)})"
    decided = "not empty(Counter.needs_marker)"
    offset = f"(if {decided} then last(Counter.txn).offset else Counter.offset)"
    total = f"(if {decided} then last(Counter.txn).row.total else Counter.changelog)"
    return Row(
        "streams/kafka_streams",
        {
            "operator.offset": f"if is_running(Counter) then {instance}.position else {offset}",
            "operator.total": f"if is_running(Counter) then {instance}.store else {total}",
            "storage.saved.offset": offset,
            "storage.saved.total": total,
            "storage.topic": (
                f"{{r | r in middle.rows}} union {{w.row | w in Counter.txn where {decided}}}"
            ),
            "storage.connector_offset": "min(Copier.offset, size(outside.rows))",
            "sink.rows": "outside.rows",
        },
    )


def _spark(deterministic: bool) -> Row:
    committed = "logged_end(storage.commit_log)"
    observed = {
        "storage.batch_end": "logged_end(len(storage.offset_log))",
        "storage.batches": "storage.commit_log",
        "storage.saved.offset": committed,
        "sink.rows": "sink.rows",
    }
    # The matrix saves the total at the commit. The detailed model saves it later, and until then
    # recomputes it from the lineage, so it has a definite value only if the job is deterministic.
    # For the same reason, a non-deterministic job does not refine the row with an idempotent sink:
    # it can recompute a committed batch, and so has further ways to write the duplicate row.
    if deterministic:
        since_checkpoint = f"{committed} - logged_end(storage.state_version)"
        observed["storage.saved.total"] = f"storage.state_total + {since_checkpoint}"
    return Row("streams/spark_microbatch", observed)


def _flink() -> Row:
    # The operator is the whole job, as far as its results have reached the sink task. The detailed
    # model has no external sink, so it accounts only for the rows up to the operator's offset. The
    # matrix also has the rows that the sink task wrote before it was rolled back.
    def total(log: str) -> str:
        return f"(if empty({log}) then 0 else last({log}).total)"

    acknowledged = "(if acknowledged(Sink) then pending else completed).sink_state"
    return Row(
        "streams/flink_barrier",
        {
            "operator.offset": "size(records(sink.results))",
            "operator.total": total("sink.results"),
            "storage.pending.offset": f"size(records({acknowledged}))",
            "storage.pending.total": total(acknowledged),
            "storage.saved.offset": "sum s in Source: completed_cut(s)",
            "storage.saved.total": total("completed.sink_state"),
            "{r | r in sink.rows where r.event <= operator.offset}": "rows(sink.results)",
        },
        done="done and forall s in Source: completed_cut(s) == RECORDS",
    )


def _flink_two_phase() -> Row:
    # The operator is the current attempt. The uncommitted rows of zombies have no counterpart.
    def rows(condition: str) -> str:
        return f"{{Row(r.event, r.total) | r in database.rows where {condition}}}"

    prepared = "r.txn in current.pending_commit and r.txn in database.pending"
    return Row(
        "streams/flink_2pc_db",
        {
            "operator.offset": "current.offset",
            "operator.total": "current.total",
            "storage.pending.offset": "jobmanager.acknowledged.offset",
            "storage.pending.total": "jobmanager.acknowledged.total",
            "storage.saved.offset": "jobmanager.completed.offset",
            "storage.saved.total": "jobmanager.completed.total",
            "{w.row | w in sink.open}": rows("r.txn == open_txn(current)"),
            "{w.row | w in sink.prepared}": rows(prepared),
            SINK_ROWS: rows("visible(r)"),
            "size(sink.rows)": "sum e in Event: copies(e)",
        },
    )


MILLWHEEL = _millwheel()
KAFKA_STREAMS = _kafka_streams()
SPARK = _spark(deterministic=True)
SPARK_RANDOM = _spark(deterministic=False)
FLINK = _flink()
FLINK_TWO_PHASE = _flink_two_phase()
