"""`redelivered` without servers: its reports, its gaps, and how faithful its kills are."""

from __future__ import annotations

import asyncio
import http.client
import sqlite3
import threading
import time
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from itertools import count
from pathlib import Path
from typing import Any

import pytest

import modelcheck
from modelcheck.conformance.drive.adapters.python_values import observed_value
from modelcheck.conformance.drive.pausing import waits
from modelcheck.conformance.drive.pausing.stage import current_monitor
from modelcheck.conformance.drive.redelivery.effects import differing_parts, name_of
from modelcheck.conformance.drive.redelivery.memory.worker_memory import WorkerMemory
from modelcheck.conformance.drive.result import DriveResult
from modelcheck.core.results.result import Status


def result_of(adapter: type, **options: Any) -> DriveResult:
    try:
        return modelcheck.drive(adapter, **options)
    except (modelcheck.Mismatch, modelcheck.Undecided) as error:
        return error.result


def failures(adapter: type, **options: Any) -> list[str]:
    return [each.pair for each in result_of(adapter, **options).races]


def gaps(adapter: type, **options: Any) -> list[str | None]:
    result = result_of(adapter, **options)
    assert result.status is Status.UNDECIDED, str(result)
    return [each.name for each in result.gaps]


class WithKey:
    redelivered: tuple[str, ...] = ("handle",)

    def __init__(self) -> None:
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.executescript("create table charge (key unique); create table seen (id unique)")
        self.memory: list[str] = []

    def _is_new(self) -> bool:
        return bool(self.db.execute("insert or ignore into seen values (1)").rowcount)

    def _charge(self, key: str | None = None) -> None:
        self.db.execute("insert or ignore into charge values (?)", [key])

    def handle(self, w: str) -> Any:
        if not self.db.execute("select * from seen").fetchall():
            self._charge("order")
            self._is_new()

    def observe(self) -> object:
        return {"charges": len(self.db.execute("select * from charge").fetchall()), "same": 0}

    def close(self) -> None:
        self.db.close()


class MarksFirst(WithKey):
    def handle(self, w: str) -> None:
        if self._is_new():
            self._charge()


class Claims(WithKey):
    def handle(self, w: str) -> None:
        if not self._is_new():
            raise BlockingIOError("claimed")
        try:
            self._charge("order")
        finally:
            self.db.execute("delete from seen")


@pytest.mark.slow
def test_a_pass_says_what_was_tried() -> None:
    text = str(modelcheck.drive(WithKey))
    # There is a contact before each of three statements, and after each of two commits.
    assert "duplicate (1), kill (5), zombie (5), overtaken (5)" in text
    assert "installed packages" in text and "503" in text and "overlap" not in text


@pytest.mark.nightly
def test_a_repeated_effect_is_shown_alone_and_at_its_line(tmp_path: Path) -> None:
    class NoInbox(WithKey):
        def handle(self, w: str) -> None:
            self._charge()

    text = str(result_of(NoInbox, svg=tmp_path / "run.svg"))
    assert "repeated: `charges` is 2, but 1 after a clean run" in text
    assert "self._charge()" in text and "same" not in text
    assert "an effect is repeated" in (tmp_path / "run.svg").read_text("utf-8")


@pytest.mark.nightly
@pytest.mark.slow
def test_a_schedule_fails_again_and_passes_after_the_repair() -> None:
    (failure,) = result_of(MarksFirst).races
    assert failure.schedule == ("handle(w1) [kill 2]",)
    assert failures(MarksFirst, schedule=failure.schedule) == ["handle/kill"]
    assert failures(MarksFirst, schedule=["handle(w1) [kill 99]"]) == ["handle/kill"]
    assert result_of(WithKey, schedule=failure.schedule)
    assert result_of(WithKey, schedule=["handle(w1) [lost reply 1]"]).status is Status.UNDECIDED


@pytest.mark.slow
def test_a_waiver_hides_no_other_fault() -> None:
    assert failures(MarksFirst, waive=["handle/kill"]) == ["handle/overtaken"]
    result = result_of(MarksFirst, waive=["handle/kill", "handle/overtaken"])
    assert result


@pytest.mark.slow
def test_a_pass_claims_only_the_schedules_that_were_tried() -> None:
    result = result_of(WithKey)
    assert result and f"no failure in {result.tried.schedules} schedules" in str(result)


@pytest.mark.nightly
@pytest.mark.slow
def test_a_waiver_hides_no_other_effect() -> None:
    class Logs(MarksFirst):
        def handle(self, w: str) -> None:
            self.memory.append("line")
            super().handle(w)

        def observe(self) -> object:
            return {"log": self.memory, "db": super().observe()}

    assert 'waive=["log.repeated"]' in str(result_of(Logs))
    assert 'waive=["db.charges.lost"]' in str(result_of(Logs, waive="log.repeated"))
    modelcheck.drive(Logs, waive=["log.repeated", "db.charges.lost"])


@pytest.mark.slow
def test_a_message_that_was_never_stopped_is_not_exactly_once() -> None:
    class Atomic(MarksFirst):
        atomic = ("handle",)

    assert gaps(Atomic) == ["handle.atomic"]
    assert "no failure in 1 " in str(modelcheck.drive(Atomic, waive=["handle.atomic"]))
    duplicate = ["handle(w1)", "handle(w2)"]
    assert "no failure in 1 " in str(modelcheck.drive(MarksFirst, schedule=duplicate))


@pytest.mark.slow
def test_a_message_without_contacts_is_not_told_to_be_atomic() -> None:
    class InMemory(WithKey):
        def handle(self, w: str) -> None:
            self.memory = ["mail"]

        def observe(self) -> object:
            return self.memory

    (gap,) = result_of(InMemory).gaps
    assert gap.name == "handle.unseen" and "atomic" not in gap.help


@pytest.mark.slow
def test_a_message_with_parallel_requests_is_not_told_to_be_atomic() -> None:
    both_have_arrived = threading.Barrier(2)

    class Provider(BaseHTTPRequestHandler):
        def do_PUT(self) -> None:
            both_have_arrived.wait()
            self.wfile.write(b"HTTP/1.0 204 Sent\r\n\r\n")

    async def put() -> None:
        port = modelcheck.through(server.server_port)
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        with closing(writer):
            writer.write(b"PUT / HTTP/1.0\r\n\r\n")
            await reader.read()

    class Gathers(WithKey):
        async def handle(self, w: str) -> None:
            await asyncio.gather(put(), put())
            self._charge("order")

    with ThreadingHTTPServer(("127.0.0.1", 0), Provider) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            (gap,) = result_of(Gathers, schedule=["handle(w1)", "handle(w2)"]).gaps
        finally:
            server.shutdown()
    assert gap.name == "handle.parallel" and "atomic" not in gap.help


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("is_in_thread", [False, True])
def test_an_acknowledged_message_is_not_delivered_again(is_in_thread: bool) -> None:
    class AcksFirst(WithKey):
        def handle(self, w: str) -> None:
            thread = threading.Thread(target=modelcheck.acknowledge)
            if is_in_thread:
                thread.start()
                thread.join()
            else:
                modelcheck.acknowledge()
            super().handle(w)

    modelcheck.acknowledge()  # outside a test, it does nothing
    assert failures(AcksFirst) == ["handle/kill"]


@pytest.mark.slow
def test_a_dead_worker_acknowledges_nothing() -> None:
    class AcksFinally(WithKey):
        def handle(self, w: str) -> None:
            try:
                super().handle(w)
            finally:
                modelcheck.acknowledge()

    modelcheck.drive(AcksFinally)


@pytest.mark.slow
def test_an_effect_in_memory_after_the_acknowledgement_is_a_gap() -> None:
    class MailsLater(WithKey):
        def handle(self, w: str) -> None:
            super().handle(w)
            modelcheck.acknowledge()
            self.memory = ["mail"]

        def observe(self) -> object:
            return self.memory

    assert gaps(MailsLater) == ["handle.after-kill"]


@pytest.mark.slow
def test_the_thread_of_a_killed_async_call_does_not_release_its_claim(monkeypatch) -> None:
    monkeypatch.setattr(waits, "_LONG_SECONDS", 60)

    class InThread(Claims):
        def _charge(self, key: str | None = None) -> None:
            try:
                super()._charge(key)
            except BaseException:
                time.sleep(0.05)  # the cancelled task ends first
                unwound.append(current_monitor().is_killed)
                raise

        async def handle(self, w: str) -> None:
            await asyncio.to_thread(super().handle, w)

    unwound: list[bool] = []
    assert failures(InThread, schedule=["handle(w1) [kill 3]"]) == ["handle/kill"]
    assert unwound and all(unwound)


def test_the_time_for_reading_the_memory_does_not_lengthen_the_waits(monkeypatch) -> None:
    def noting(memory: WorkerMemory, *moment: Any) -> None:
        is_studied.append(memory.is_studying)
        observe(memory, *moment)

    observe = WorkerMemory.observe
    is_studied: list[bool] = []
    timed: list[bool] = []
    monkeypatch.setattr(WorkerMemory, "observe", noting)
    monkeypatch.setattr(waits.Waits, "record", lambda *_: timed.append(is_studied[-1]))
    result_of(WithKey, schedule=["handle(w1) [pause 1] handle(w2)"])
    assert any(is_studied) and timed and not any(timed)


@pytest.mark.slow
def test_a_budget_that_ends_is_undecided() -> None:
    assert result_of(WithKey, steps=12).status is Status.UNDECIDED


@pytest.mark.nightly
@pytest.mark.slow
def test_a_dead_worker_does_not_release_its_claim() -> None:
    class Expires(Claims):
        def expire(self) -> None:
            self.db.execute("delete from seen")

    assert "never acknowledged if `handle` is killed" in str(result_of(Claims))
    modelcheck.drive(Expires)


@pytest.mark.slow
def test_a_redelivery_that_waits_for_a_lease_gets_its_expiry() -> None:
    class Waits(WithKey):
        def setup(self) -> None:
            self.expired = threading.Event()

        def handle(self, w: str) -> None:
            if not self._is_new():
                self.expired.wait()
            self._charge("order")

        def expire(self) -> None:
            self.expired.set()

        atomic = ("expire",)

    modelcheck.drive(Waits, schedule=["handle(w1) [kill 2]"])


@pytest.mark.slow
def test_a_dead_worker_does_not_commit_by_switching_to_autocommit() -> None:
    class Switches(WithKey):
        def handle(self, w: str) -> None:
            self.db.execute("begin")
            try:
                if self._is_new():
                    self._charge()
                self.db.commit()
            finally:
                self.db.isolation_level = None

    # No kill fails. Zombies cannot be tested, because the workers share their connection.
    assert set(gaps(Switches)) == {"handle.transaction"}


@pytest.mark.slow
def test_a_worker_is_killed_while_another_waits_for_its_sqlite_lock(tmp_path: Path) -> None:
    class OnDisk(WithKey):
        def __init__(self) -> None:
            self.db = sqlite3.connect(tmp_path / "db")
            self.db.executescript("drop table if exists charge; create table charge (key unique)")

        def handle(self, w: str) -> None:
            with closing(sqlite3.connect(tmp_path / "db", timeout=30)) as db, db:
                db.execute("insert or ignore into charge values (1)")

    schedule = ["handle(w1) [pause 2] handle(w2) [kill 2]"]
    assert "overtaken (4)" in str(modelcheck.drive(OnDisk, schedule=schedule))


@pytest.mark.slow
def test_an_effect_of_a_dead_worker_is_a_gap() -> None:
    class MailsFinally(WithKey):
        def handle(self, w: str) -> None:
            try:
                self._charge("order")
            finally:
                self.memory = ["mail"]

        def observe(self) -> object:
            return self.memory

    assert gaps(MailsFinally) == ["handle.after-kill"]


@pytest.mark.slow
def test_a_loss_that_needs_the_memory_of_a_dead_worker_is_a_gap() -> None:
    class Caches(WithKey):
        def setup(self) -> None:
            self.seen = threading.Event()  # a library's object, which a kill does not reset

        def handle(self, w: str) -> None:
            if not self.seen.is_set():
                self.seen.set()
                self._charge("order")

    assert gaps(Caches, schedule=["handle(w1) [kill 1]"]) == ["handle.memory"]


@pytest.mark.slow
def test_a_lock_of_the_whole_process_is_a_gap(tmp_path: Path) -> None:
    fcntl = pytest.importorskip("fcntl")

    class Locks(WithKey):
        def handle(self, w: str) -> None:
            with open(tmp_path / "lock", "w") as file:
                fcntl.lockf(file, fcntl.LOCK_EX)
                if not self.db.execute("select * from charge").fetchall():
                    self._charge()

    assert gaps(Locks) == ["handle.lockf"]


@pytest.mark.slow
def test_a_provider_in_the_same_process_does_not_die_with_its_client(tmp_path: Path) -> None:
    class Provider(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            (tmp_path / "charge").touch()
            self.wfile.write(b"HTTP/1.0 204 Charged\r\n\r\n")

    class Posts:
        redelivered = ("handle",)

        def __init__(self) -> None:
            (tmp_path / "charge").unlink(missing_ok=True)

        def handle(self) -> None:
            port = modelcheck.through(server.server_port)
            with closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
                connection.request("POST", "/")
                connection.getresponse().close()

        def observe(self) -> bool:
            return (tmp_path / "charge").exists()

    with HTTPServer(("127.0.0.1", 0), Provider) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            modelcheck.drive(Posts, schedule=["handle [kill 1]"])
        finally:
            server.shutdown()


@pytest.mark.slow
def test_a_message_does_not_overtake_one_that_was_refused() -> None:
    class Refunds(WithKey):
        redelivered = "handle", "refund"

        def handle(self, w: str) -> None:
            if self.memory:
                raise BlockingIOError("busy")
            self.memory.append(w)
            try:
                self._charge("order")
            finally:
                self.memory.clear()

        def refund(self, w: str) -> None:
            self.db.execute("insert or ignore into charge select 'refund' from charge")

    assert "first deliveries that overlap" in " ".join(modelcheck.drive(Refunds).tried.not_tried)


@pytest.mark.nightly
def test_a_relay_meets_a_later_message() -> None:
    class EmptiesOutbox(WithKey):
        redelivered = "handle", "second"

        def handle(self, w: str) -> None:
            self._is_new()

        def second(self, w: str) -> None:
            self.db.execute("insert or ignore into seen values (2)")

        def relay(self, w: str) -> None:
            self.db.execute("insert or ignore into charge select * from seen")
            self.db.execute("delete from seen")

    assert failures(EmptiesOutbox) == ["relay/zombie"]


@pytest.mark.slow
def test_a_lease_expires_before_any_redelivery() -> None:
    class AcksWhenFenced(WithKey):
        atomic = ("expire",)

        def handle(self, w: str) -> None:
            if not self._is_new():
                raise BlockingIOError("claimed")
            self.db.execute("insert or ignore into charge select 'order' from seen")

        def expire(self) -> None:
            self.db.execute("delete from seen")

    (failure,) = result_of(AcksWhenFenced).races
    assert failure.schedule == ("handle(w1) [pause 2] expire",)


@pytest.mark.slow
def test_a_worker_is_overtaken_after_its_lease_has_expired(tmp_path: Path) -> None:
    fcntl = pytest.importorskip("fcntl")

    class SkipsLocked(WithKey):
        atomic = ("expire",)

        def handle(self, w: str) -> None:
            if not self._is_new():
                raise BlockingIOError("claimed")
            with open(tmp_path / "lock", "w") as file, suppress(BlockingIOError):
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                self._charge("order")

        def expire(self) -> None:
            self.db.execute("delete from seen")

    assert failures(SkipsLocked) == ["handle/overtaken"]


class TwoJobs(WithKey):
    """`consume` comes before `relay`, so it has no work in the first round."""

    key: str | None = "order"

    def handle(self, w: str) -> None:
        self._is_new()

    def consume(self, w: str) -> None:
        if self.db.execute("select max(id) from seen").fetchall() == [(2,)]:
            self._charge(self.key)
            self.db.execute("insert or ignore into seen values (3)")

    def relay(self, w: str) -> None:
        self.db.execute("insert or ignore into seen select 2 from seen")


@pytest.mark.nightly
def test_background_work_meets_the_faults_in_each_round_that_has_work() -> None:
    class NoKey(TwoJobs):
        key = None

    (failure,) = result_of(NoKey).races
    assert failure.pair == "consume/kill"
    assert failures(NoKey, schedule=failure.schedule) == ["consume/kill"]
    modelcheck.drive(TwoJobs, schedule=failure.schedule)


@pytest.mark.slow
def test_a_duplicate_gets_the_rounds_that_it_needs_to_show() -> None:
    class Delays(WithKey):
        atomic = ("handle", "tick")

        def setup(self) -> None:
            self.ages: list[int] = []

        def handle(self, w: str) -> None:
            if min(self.ages, default=3) >= 3:  # only a pending job stops a duplicate
                self.ages.append(0)

        def tick(self) -> None:
            self.ages = [each + 1 for each in self.ages]

        def observe(self) -> object:
            return sum(each >= 3 for each in self.ages)

    assert failures(Delays) == ["handle/duplicate"]


@pytest.mark.slow
def test_a_cancellation_runs_the_cleanup_that_a_kill_does_not() -> None:
    class Cancelled(WithKey):
        interrupts = {"handle": "cancellation"}

        async def handle(self, w: str) -> None:
            await asyncio.sleep(0)
            self._charge("order")

    class Refunds(Cancelled):
        async def handle(self, w: str) -> None:
            try:
                await super().handle(w)
            except asyncio.CancelledError:
                self._charge("refund")
                raise

    assert "cancellation (1)" in " ".join(str(modelcheck.drive(Cancelled)).split())
    (failure,) = result_of(Refunds).races
    assert failure.schedule == ("handle(w1) [cancellation 1]",)
    assert failures(Refunds, schedule=failure.schedule) == ["handle/cancellation"]


@pytest.mark.slow
def test_a_declared_interruption_that_never_happens_is_a_gap() -> None:
    class NeverAwaits(WithKey):
        interrupts = {"handle": "cancellation"}

    assert gaps(NeverAwaits) == ["handle.interrupts"]


@pytest.mark.nightly
def test_the_report_shows_the_background_call_that_repeats_an_effect() -> None:
    class Job(WithKey):
        atomic = ("expire",)

        def handle(self, w: str) -> None:
            self._is_new()

        def work(self, w: str) -> None:
            if self.db.execute("update seen set id = 'running' where id = 1").rowcount:
                self._charge()
                self.db.execute("update seen set id = 'done'")

        def expire(self) -> None:
            self.db.execute("update seen set id = 1 where id = 'running'")

    (failure,) = result_of(Job, schedule=["handle(w1)", "work(w1) [kill 4]"]).races
    assert [each.text for each in failure.timeline[2:]] == [
        "work(w2) returns",
        "expire returns",
    ] * 2


@pytest.mark.nightly
def test_a_fault_that_spoils_later_runs_is_named(tmp_path: Path) -> None:
    class LeavesLock(WithKey):
        def handle(self, w: str) -> None:
            if not (lock := tmp_path / "lock").exists():
                lock.touch()
                self._charge("order")
                lock.unlink()

    result = result_of(LeavesLock)
    assert result.status is Status.UNDECIDED
    assert "after `handle(w1) [kill " in result.gaps[0].description
    assert "no failure" not in str(result)


@pytest.mark.nightly
def test_effects_of_one_line_show_it_once() -> None:
    class TwoParts(MarksFirst):
        def observe(self) -> object:
            return {"a": super().observe(), "b": super().observe()}

    text = str(result_of(TwoParts))
    assert text.count("lost: ") == 2
    assert text.count("self._charge()") == 1


@pytest.mark.slow
def test_an_async_handler_is_a_zombie_at_an_await() -> None:
    class Awaits(WithKey):
        async def handle(self, w: str) -> None:
            if not self.memory:
                await asyncio.sleep(0)
                self.memory.append("mail")

        def observe(self) -> object:
            return self.memory

    assert failures(Awaits) == ["handle/zombie"]
    with pytest.raises(modelcheck.Mismatch, match="repeated if `handle` stalls"):
        asyncio.run(modelcheck.drive_async(Awaits))


NUMBERS = count()


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("members", "phrase"),
    [
        ({"handle": lambda self: 403}, "changes nothing: handle returns 403"),
        ({"handle": lambda self: 1 / 0}, "raises ZeroDivisionError"),
        ({"observe": lambda self: next(NUMBERS)}, "keeps changing"),
        ({"observe": lambda self: vars(self).setdefault("n", next(NUMBERS))}, "clean runs differ"),
        ({"idle": lambda self: None}, "`idle` has no contact"),
    ],
)
@pytest.mark.slow
def test_an_unusable_adapter_is_undecided(members: dict[str, object], phrase: str) -> None:
    result = result_of(type("Adapter", (WithKey,), members))
    assert result.status is Status.UNDECIDED
    assert phrase in result.gaps[0].description


@pytest.mark.parametrize(
    ("members", "phrase"),
    [
        ({"redelivered": "handle"}, "not a list of names"),
        ({"redelivered": ()}, "each message once"),
        ({"redelivered": ("handle", "handle")}, "each message once"),
        ({"redelivered": ("handel",)}, "no such operation"),
        ({"redelivered": ("handle",)}, "no method `observe`"),
        ({"redelivery": ("handle",)}, "does not know"),
        ({"redelivered": ("handle",), "observe": lambda self: 1 / 0}, "ZeroDivisionError"),
    ],
)
def test_a_bad_declaration_gets_a_diagnostic(members: dict[str, object], phrase: str) -> None:
    with pytest.raises(modelcheck.SpecError, match=phrase):
        modelcheck.drive(type("Adapter", (), {"handle": lambda self: None, **members}))


@pytest.mark.parametrize("entry", ["handle(w1)", "other [kill 1]", "handle(w1) [kill 1] [pause 2]"])
def test_a_bad_schedule_gets_a_diagnostic(entry: str) -> None:
    with pytest.raises(modelcheck.SpecError, match="in the schedule"):
        modelcheck.drive(WithKey, schedule=[entry])


@pytest.mark.parametrize(
    ("values", "kind"),
    [
        ((100, 90, 80), "repeated"),
        ((100, 80, 90), "lost"),
        ((None, b"4", b"8"), "repeated"),
        ((None, b"4", b"2"), "lost"),
        ((None, b"paid", b"new"), "different"),
        ((100, 90, 110), "different"),
        (([], [1, 2], [2]), "lost"),
        (([], [1], [1, 1]), "repeated"),
        (([], [1], [1, 2]), "different"),
        (([], [1, 2], [2, 1]), "reordered"),
    ],
)
def test_a_difference_gets_its_word(values: tuple[object, ...], kind: str) -> None:
    initial, clean, found = (observed_value({"a": each, "b": 0}, repr) for each in values)
    assert [(name_of(p), k) for p, k in differing_parts(initial, clean, found)] == [("a", kind)]
