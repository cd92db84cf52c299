"""Carries out the calls of one parallel task, and logs them as steps of streams/flink_2pc_db."""

from dataclasses import dataclass

from examples.flink_sink.database import Database, Txn, as_records
from examples.flink_sink.setups import Setup
from examples.support.gates import Call
from examples.support.ties import Event


@dataclass(eq=False)
class Attempt:
    """One execution of a task. Unlike Flink's own number, ours goes on in a resubmitted job.

    call               the callback in which the task's thread waits, if any
    notified           the newest checkpoint of which it has been notified
    has_failed_commit  whether a commit has thrown an exception
    is_hit             whether the test has injected a fault that may end it
    """

    subtask: Subtask
    number: int
    next_checkpoint: int
    call: Call | None = None
    notified: int = 0
    has_failed_commit: bool = False
    is_hit: bool = False
    has_ended: bool = False

    @property
    def waits_in(self) -> str | None:
        """The name of the call in which the task's thread waits."""
        return self.call and self.call.name

    @property
    def arguments(self) -> tuple:
        """The arguments of that call, without the two that name the caller."""
        return self.call.arguments[2:]

    @property
    def open_txn(self) -> Txn:
        """The transaction to which the task writes."""
        return Txn(self.number, self.next_checkpoint)

    @property
    def is_zombie(self) -> bool:
        """Whether the attempt still runs, although its successor has started."""
        return not self.has_ended and self is not self.subtask.current

    def observe(self) -> dict[str, object]:
        """Return what the waiting call says about Flink's state of the task."""
        match self.waits_in, self.call and self.arguments:
            case "poll", (offset, *pending):
                known = {f"{self.number}.offset": offset}
            case ("notify", (_, *pending)) | ("clean_up", (*pending,)):
                known = {}
            case _:
                return {}
        return known | {f"{self.number}.pending_commit": as_records(map(Txn.parse, pending))}


class Subtask:
    """The attempts of one parallel task, its database, and its part of the log.

    completed  what the task has put into the newest completed checkpoint
    """

    def __init__(self, index: int, setup: Setup, log: list[Event]) -> None:
        self.attempts: list[Attempt] = []
        self.database = Database(is_idempotent=setup.is_idempotent)
        self.completed: dict[str, object] = {"id": 0, "offset": 0, "total": 0, "txns": []}
        self._index = index
        self._setup = setup
        self._events = log
        self._snapshots: dict[int, dict[str, object]] = {}
        self._logged: dict[str, object] = {}

    @property
    def current(self) -> Attempt:
        """The attempt that has started last."""
        return self.attempts[-1]

    def start(self, restored: int, *, is_resubmitted: bool) -> Attempt:
        """Add an attempt that has restored this checkpoint, and log why it was needed."""
        self.attempts.append(Attempt(self, len(self.attempts), next_checkpoint=restored + 1))
        if len(self.attempts) == 1:
            return self.current
        previous = self.attempts[-2]
        after = {"jobmanager.completed": {"id": restored}}
        if not previous.has_ended:
            self._log("heartbeat_timeout", {}, after)
            return self.current
        self.database.abort(previous.open_txn)
        if is_resubmitted:
            self._log("resubmit", {"a": previous.number}, after)
        else:
            step = "restart" if previous.has_failed_commit else "crash"
            self._log(step, {"a": previous.number}, after)
        return self.current

    def end(self, attempt: Attempt) -> None:
        """Note that an attempt has closed or was killed."""
        if attempt.is_zombie:
            self.database.abort(attempt.open_txn)
            self._log("close", {"a": attempt.number})
        # The end of the current attempt is logged when its successor starts. The model has one step
        # for both, and in between the JobManager can still complete a checkpoint.
        attempt.has_ended = True

    def note_snapshot(self, checkpoint: int, offset: int, total: int, *pending: str) -> None:
        """Remember the state that the task is about to upload."""
        txns = as_records(map(Txn.parse, pending))
        snapshot = {"id": checkpoint, "offset": offset, "total": total, "txns": txns}
        self._snapshots[checkpoint] = snapshot

    def note_completion(self, checkpoint: int) -> None:
        """Log that the JobManager has completed a checkpoint."""
        self.completed = self._snapshots[checkpoint]
        after = {"jobmanager.completed": self.completed}
        self._log("complete_checkpoint", {"id": checkpoint}, after)

    def log_state_of(self, attempt: Attempt) -> None:
        """Log what the attempt's call says about its state, unless the log already says so."""
        if changed := self._changes(attempt.observe()):
            self._events.append({"key": self._index, "after": changed})

    def log_final_state(self) -> None:
        """Log all that is known, whether or not it has changed."""
        after = self.current.observe() | self.database.observe()
        self._events.append({"key": self._index, "after": after})

    def carry_out(self, attempt: Attempt) -> object:
        """Do what the attempt's call asks for, and return the answer."""
        caller = {"a": attempt.number}
        match attempt.waits_in, attempt.arguments:
            case "poll", _:
                return "idle"
            case "begin", _:
                return attempt.open_txn
            case "write", (event, total):
                self.database.write(attempt.open_txn, event, total)
                after = {f"{attempt.number}.offset": event, f"{attempt.number}.total": total}
                self._log("invoke", caller, after)
            case "pre_commit", (checkpoint,):
                txn = attempt.open_txn
                self.database.pre_commit(txn)
                attempt.next_checkpoint = checkpoint + 1
                self._log("snapshot_state", caller | {"id": checkpoint})
                return txn
            case "notify", (checkpoint, *_):
                attempt.notified = checkpoint
                self._log("notify_checkpoint_complete", caller | {"id": checkpoint})
            case "commit", (name,):
                had_effect = self.database.commit(Txn.parse(name))
                self._log_txn("commit" if had_effect else "skip_commit", attempt, Txn.parse(name))
            case "clean_up", own:
                self._clean_up(attempt, set(map(Txn.parse, own)))
            case "recover_and_abort", (name,):
                self._abort_if_pending(attempt, Txn.parse(name))
            case "close", _:
                self.end(attempt)
            case unknown:
                raise RuntimeError(f"unexpected call {unknown}")
        return "go"

    def reject_commit(self, attempt: Attempt) -> None:
        """Log that the database does not carry out the attempt's commit."""
        attempt.has_failed_commit = True
        self._log_txn("commit_fails", attempt, Txn.parse(*attempt.arguments))

    def commit_without_reply(self, attempt: Attempt) -> None:
        """Carry out the attempt's commit, of which it will only see a timeout."""
        txn = Txn.parse(*attempt.arguments)
        self.database.commit(txn)
        self._log_txn("lose_commit_reply", attempt, txn)

    def _clean_up(self, attempt: Attempt, own: set[Txn]) -> None:
        for txn in self.database.pending():
            is_spared = self._setup.spares_later and txn.attempt > attempt.number
            if txn not in own and not is_spared:
                self._abort_if_pending(attempt, txn)

    def _abort_if_pending(self, attempt: Attempt, txn: Txn) -> None:
        if txn in self.database.pending():
            self.database.abort(txn)
            self._log_txn("abort_lingering", attempt, txn)

    def _log_txn(self, step: str, attempt: Attempt, txn: Txn) -> None:
        self._log(step, {"a": attempt.number, "t": txn._asdict()})

    def _log(self, step: str, arguments: dict, after: dict | None = None) -> None:
        # To keep the logs small, a table is only included if it has changed.
        self._logged |= after or {}
        known = (after or {}) | self._changes(self.database.observe())
        self._events.append({"key": self._index, "step": step, "args": arguments, "after": known})

    def _changes(self, state: dict[str, object]) -> dict[str, object]:
        changed = {name: value for name, value in state.items() if self._logged.get(name) != value}
        self._logged |= changed
        return changed
