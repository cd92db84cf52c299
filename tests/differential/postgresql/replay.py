"""Checks that the module `Sql` can do what the server did in a history.

Every reply must be the module's result, and a statement must be blocked exactly if its action is
disabled. The module gets no freedom beyond this:

- `wait` is taken when a statement is sent and is disabled or has to wait, and at no other time.
- `abort` is taken when the server ends a session. Otherwise it is taken only at Serializable, for a
  serialization failure that the module does not have, or for a COMMIT whose response was lost and
  so may have been one.
- `time_out` is taken only for a COMMIT whose connection was cut, with the loss that took place.
- On a row with a shared lock, the server may hold up a statement that the module could finish. The
  reference page lists this difference, and `Module._is_held_up` says when it applies.
- The comparison ends early if FOR KEY SHARE and another statement wait for one row: see `_is_race`.
- Replies of the same round may have happened in any order.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection
from itertools import permutations
from pathlib import Path

import modelcheck
from modelcheck.core.model.plain import Plain, plain
from modelcheck.core.model.values import State
from modelcheck.engines.reference.semantics import Semantics
from tests.differential.servers.proxy import Loss

from .history import ENDS_SESSION, Error, History, Level, Reply, Statement

CLIENTS_MODEL = Path(__file__).with_name("clients.model")

WAITING = ("insert", "update", "delete", "lock", "lock_no_key", "share", "key_share")
"""The statements that can wait for a lock."""

READING = ("select", "scan", "nextval")
"""The statements whose failure only `select_fails` reports."""


class Disagreement(AssertionError):
    """The server did something that the module cannot do."""


def _is_race(waiting: Collection[Statement]) -> bool:
    """Return true if FOR KEY SHARE and another statement wait for the same row.

    If the other one wakes first, the server departs from its table of conflicts: FOR KEY SHARE then
    waits for an UPDATE, or is granted beside FOR UPDATE. The reference page lists this difference.
    """
    keys = Counter(each.key for each in waiting)
    return any(each.verb == "key_share" and keys[each.key] > 1 for each in waiting)


class Module:
    """The module at one isolation level, run by the reference engine.

    path  `clients.model`, or a copy of it beside a changed `sql.model`
    """

    def __init__(self, level: Level, path: Path = CLIENTS_MODEL) -> None:
        model = modelcheck.load(path).instance("any_statement", {"LEVEL": level.name}).model
        self._level = level
        self._semantics = Semantics(model)
        self._variables = {each.full_name: each for each in model.variables}
        self._abort_counter = model.counters[0].counter  # the only fault with a budget
        ((self._initial, _),) = self._semantics.initial_states()

    def replay(self, history: History) -> Counter[str]:
        """Replay a history, and count its events by kind. Raises Disagreement."""
        states = {self._initial}
        pending: dict[int, Statement] = {}
        counts = Counter[str]()
        held_up: set[int] = set()
        for number, each in enumerate(history.rounds):
            if each.sent.verb not in ENDS_SESSION:
                pending[each.sent.client] = each.sent
            running = list(pending.values())
            finished = [(pending.pop(client), reply) for client, reply in each.replies.items()]
            states = {
                after
                for before in states
                for state in self._with_unseen_abort(before, each.sent)
                for order in permutations(finished)
                if (after := self._round(state, each.sent, order, running)) is not None
                and all(self._is_blocked(after, one, pending.values()) for one in pending.values())
            }
            if not states:
                raise Disagreement(f"the module cannot follow round {number} of\n{history}")
            counts["statements"] += 1
            counts["blocked"] += pending.get(each.sent.client) is each.sent
            counts["ended sessions"] += each.sent.verb in ENDS_SESSION
            held_up |= {
                id(one) for one in pending.values() if all(self._execute(s, one) for s in states)
            }
            for statement, reply in finished:
                counts["cut connections"] += reply is Error.CONNECTION_FAILURE
                counts["deadlocks"] += reply is Error.DEADLOCK
                counts["serialization failures"] += reply is Error.SERIALIZATION_FAILURE
                counts["commits"] += statement.verb == "commit" and reply is None
            # A deadlock lets statements wait and wake within one round.
            has_deadlock = Error.DEADLOCK in each.replies.values()
            if _is_race(running if has_deadlock else pending.values()):
                counts["ended early"] = 1
                break
        else:
            states = {state for state in states if self._rows(state) == history.rows}
        if not states:
            raise Disagreement(f"the module ends with other rows than\n{history}")
        counts["uses of abort"] = min(state[self._abort_counter] for state in states)
        counts["uses of abort"] -= counts["ended sessions"]
        counts["held up"] = len(held_up)
        return counts

    def _is_blocked(
        self, state: State, statement: Statement, running: Collection[Statement]
    ) -> bool:
        """Return true if the module explains why a statement has no reply yet."""
        after = self._execute(state, statement)
        return after is None or self._is_held_up(state, after, statement, running)

    def _is_held_up(
        self, before: State, after: State, statement: Statement, running: Collection[Statement]
    ) -> bool:
        """Return true if a shared lock may hold up a statement that the module can finish.

        Either the statement is queued behind one that waits for the shared lock, or it waits for
        that lock itself, and only then finds out that it has to fail.
        """
        kept = self._variables["Client.kept_locks"]
        others = (of for c, of in enumerate(before[kept.position]) if c != statement.client)
        locks = [*(plain(kept.type, of) for of in others), self._read(before, "db.delayed_locks")]
        held = {each[statement.key] for each in locks}
        if statement.verb not in WAITING or not held & {"ForKeyShare", "ForShare"}:
            return False
        rivals = (each for each in running if each != statement and each.key == statement.key)
        is_queued = any(self._execute(before, each) is None for each in rivals)
        return is_queued or self._reply(after, statement) is Error.SERIALIZATION_FAILURE

    def _with_unseen_abort(self, state: State, sent: Statement) -> list[State]:
        """Add the state after `abort`, if a lost response may have been a serialization failure."""
        if self._level is not Level.Serializable or sent.loss is not Loss.ResponseLost:
            return [state]
        doomed = self._step(state, "db.abort", c=sent.client)
        return [state] if doomed is None else [state, doomed]

    def _round(
        self,
        state: State,
        sent: Statement,
        order: tuple[tuple[Statement, Reply], ...],
        running: Collection[Statement],
    ) -> State | None:
        """Send a statement, and finish statements in this order. None if the module cannot."""
        if sent.verb in ENDS_SESSION:
            ended = self._step(state, "db.abort", c=sent.client)
            if ended is None:
                return None
            state = ended
        is_answered = any(statement is sent for statement, _ in order)
        if (
            sent.verb in WAITING
            and not sent.loss
            and not (is_answered and self._execute(state, sent))
        ):
            state = self._step(state, "db.wait", c=sent.client, k=sent.key) or state
        for statement, reply in order:
            if reply is Error.DEADLOCK:
                # The module does not detect deadlocks. Its statement must be blocked, though.
                is_blocked = self._is_blocked(state, statement, running)
                after = self._step(state, "disconnect", c=statement.client) if is_blocked else None
            else:
                after = self._finish(state, statement, reply)
            may_abort = self._level is Level.Serializable and reply is Error.SERIALIZATION_FAILURE
            if after is None and may_abort:
                after = self._abort(state, statement)
            if after is None:
                return None
            state = after
        return state

    def _finish(self, state: State, statement: Statement, reply: Reply) -> State | None:
        """Return the state after a statement, or None if the module does not give this reply."""
        if statement.loss:
            return self._cut(state, statement, statement.loss)
        after = self._execute(state, statement)
        if reply is Error.SESSION_ENDED and statement.verb != "rollback":
            reply = Error.SERIALIZATION_FAILURE  # the module has one result for all errors
        elif reply is Error.SESSION_ENDED:
            reply = None
        if after is None or self._reply(after, statement) != reply:
            return None
        if statement.verb in READING and isinstance(reply, Error):
            return self._step(after, "rollback", c=statement.client)
        return after

    def _cut(self, state: State, statement: Statement, loss: Loss) -> State | None:
        """Return the state after a statement whose connection was cut."""
        if statement.verb != "commit":
            return self._step(state, "disconnect", c=statement.client)
        variant = (list(Loss).index(loss),)  # as the reference engine stores it
        armed = self._step(state, "db.time_out", loss=variant)
        after = armed and self._execute(armed, statement)
        return after if after and self._read(after, "last.status") == "InDoubt" else None

    def _abort(self, state: State, statement: Statement) -> State | None:
        """Make a statement fail with the fault `abort`."""
        doomed = self._step(state, "db.abort", c=statement.client)
        return doomed and self._finish(doomed, statement, Error.SERIALIZATION_FAILURE)

    def _reply(self, after: State, statement: Statement) -> Plain | Reply:
        failure = Error.SERIALIZATION_FAILURE
        if statement.verb in READING and self._read(after, "last.read_fails"):
            return failure
        match statement.verb:
            case "select":
                return self._read(after, "last.row")
            case "scan":
                return self._rows(after, "last.rows")
            case "nextval":
                return self._read(after, "last.id")
            case "commit":
                return None if self._read(after, "last.status") == "CommitSucceeded" else failure
            case "rollback" | "commit_late":
                return None
            case _:
                result = self._read(after, "last.result")
                return {"Written": 1, "Locked": 1, "NoRow": 0, "Aborted": failure}[result]

    def _execute(self, state: State, statement: Statement) -> State | None:
        if statement.verb == "commit_late":
            # The module does not store a delayed COMMIT of a transaction that has no locks.
            return self._step(state, "db.commit_late") or state
        return self._step(
            state, statement.verb, c=statement.client, key=statement.key, value=statement.value
        )

    def _step(self, state: State, action: str, **arguments: object) -> State | None:
        """Return the state after an action, or None if the action is disabled."""
        for each in self._semantics.steps_of(action, state, lambda p, _: [arguments[p.name]]):
            assert each.failure is None, each.failure
            return each.after
        return None

    def _rows(self, state: State, name: str = "db.rows") -> dict[int, int]:
        return {k: v for k, v in self._read(state, name).items() if v is not None}

    def _read(self, state: State, name: str) -> Plain:
        variable = self._variables[name]
        return plain(variable.type, state[variable.position])
