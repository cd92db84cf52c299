"""A statement is paused before its implicit commit, and does what it does without the proxy."""

from __future__ import annotations

import shutil
import socket
import subprocess
from contextlib import closing
from types import SimpleNamespace

import pytest

import modelcheck
from examples.seat_booking import seats
from examples.support.servers import Postgres
from modelcheck import Status
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.pauses import Breakpoint, Contact
from modelcheck.conformance.drive.pausing.postgres import encoded
from modelcheck.conformance.drive.pausing.proxy import Proxy
from modelcheck.conformance.drive.races import serial

from .availability import require

asyncpg = pytest.importorskip("asyncpg")
psycopg = pytest.importorskip("psycopg")
psycopg2 = pytest.importorskip("psycopg2")
pytestmark = pytest.mark.xdist_group("examples")

UNLESS_BOOKED = "insert into bookings (customer) select ? where not exists (select * from bookings)"


class Psycopg:
    """Runs one statement in autocommit mode, on a connection that no other call is using."""

    _driver = psycopg

    def __init__(self, server, idle, sql):
        self._server, self._idle, self._sql = server, idle, sql
        self._port = modelcheck.through(server.port)
        server.db.execute("delete from bookings")

    def book(self, c):
        address = self._server.address
        db = self._idle.pop() if self._idle else self._driver.connect(address, port=self._port)
        db.autocommit = True
        self._execute(db, c)
        self._idle.append(db)

    def _execute(self, db, c):
        db.cursor().execute(self._sql.replace("?", "%s"), [c])

    def observe(self):
        return self._server.db.execute("select customer from bookings order by 1").fetchall()


class Psycopg2(Psycopg):
    _driver = psycopg2


class PsycopgSimple(Psycopg):
    def _execute(self, db, c):
        db.execute(self._sql.replace("?", f"'{c}'"), prepare=False)


class PsycopgPipeline(Psycopg):
    def _execute(self, db, c):
        with db.pipeline():
            db.execute("select 1")
            super()._execute(db, c)


class Asyncpg(Psycopg):
    async def book(self, c):
        db = await asyncpg.connect(f"postgres://test@127.0.0.1:{self._port}/postgres", ssl=False)
        try:
            await self._execute(db, c)
        finally:
            db.terminate()

    def _execute(self, db, c):
        return db.fetchval(self._sql.replace("?", "$1::text"), c)


class AsyncpgSimple(Asyncpg):
    def _execute(self, db, c):
        return db.execute(self._sql.replace("?", f"'{c}'"))


CLIENTS = [Psycopg, Psycopg2, PsycopgSimple, PsycopgPipeline, Asyncpg, AsyncpgSimple]


@pytest.fixture(autouse=True)
def _only_required_goals(monkeypatch):
    monkeypatch.setattr(serial, "DEFAULT_OVERLAP_STEPS", 0)


def drive(server, client, sql, schema=seats.SCHEMA):
    server.db.execute(f"drop table if exists bookings; {schema}")
    idle = []
    try:
        return modelcheck.drive(client, server, idle, sql)
    except (modelcheck.Mismatch, modelcheck.Undecided) as error:
        return error.result
    finally:
        for each in idle:
            each.close()


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("client", CLIENTS)
def test_an_insert_where_not_exists_is_a_race(postgres, client):
    result = drive(postgres, client, UNLESS_BOOKED)
    assert result.status is Status.FAIL, str(result)
    assert "before the implicit commit of" in result.failure.timeline[0].detail


@pytest.mark.parametrize(
    "client", [*CLIENTS[:2], *(pytest.param(c, marks=pytest.mark.nightly) for c in CLIENTS[2:])]
)
def test_the_repair_of_the_guide_is_right_on_postgresql(postgres, client):
    statements = []
    seats.book_atomically(SimpleNamespace(execute=lambda sql, _: statements.append(sql)), "c1")
    result = drive(postgres, client, *statements, schema=seats.UNIQUE_SCHEMA)
    assert result and "implicit commits" in result.tried.scope[-1], str(result)
    assert not any("commit" in each or "the lock" in each for each in result.assumptions)


def test_a_function_that_a_query_calls_is_paused_before_its_commit(postgres):
    body = UNLESS_BOOKED.replace("?", "$1")
    function = f"create or replace function book(text) returns void language sql as '{body}'"
    result = drive(postgres, Psycopg2, "select book(?)", f"{seats.SCHEMA}; {function}")
    assert result.status is Status.FAIL


def test_the_result_names_a_commit_that_cannot_be_held(postgres):
    result = drive(postgres, Psycopg2, f"begin; {UNLESS_BOOKED}; commit")
    (clause,) = (each for each in result.assumptions if "cannot hold its commit (book)" in each)
    assert clause.startswith("`begin; insert into bookings")


def test_the_result_says_that_one_connection_per_caller_prevents_a_double_click(postgres):
    connections = {}

    class PerCaller(Psycopg):
        def book(self, c):
            if c not in connections:
                connections[c] = psycopg.connect(postgres.address, port=self._port, autocommit=True)
                self._idle.append(connections[c])
            self._execute(connections[c], c)

    result = drive(postgres, PerCaller, "insert into bookings values (?)")
    assert result and "two calls of one caller" not in result.tried.scope
    assert "two calls of one caller on separate connections (book)" in result.tried.not_tried


@pytest.mark.nightly
@pytest.mark.skipif(not shutil.which("openssl"), reason="it makes the server's certificate")
def test_the_result_says_that_encryption_hides_the_commits():
    require("postgresql")
    with closing(Postgres({"ssl": "on"})) as server:
        server.initialise()
        command = "openssl req -x509 -nodes -subj /CN=test -out server.crt -keyout server.key"
        subprocess.run(command.split(), cwd=server.folder / "data", user=server.user, check=True)
        server.start()
        server.address += " sslmode=require"
        result = drive(server, Psycopg, UNLESS_BOOKED)
    assert any("`sslmode=disable` (book)" in each for each in result.assumptions), str(result)


# --- the bytes that the client gets, with the server itself as the reference ---

TABLE = """
create table if not exists held (n int check (n > 0) unique deferrable initially deferred);
truncate held;
insert into held values (1)"""
INSERT = "insert into held values (2)"
SYNC = encoded(b"S")


def query(sql):
    return encoded(b"Q", sql.encode() + b"\0")


def execute(sql, rows=0):
    parse = encoded(b"P", b"\0" + sql.encode() + bytes(3))
    return parse + encoded(b"B", bytes(8)) + encoded(b"E", b"\0" + rows.to_bytes(4))


def conversation(postgres, port, requests):
    """Return the server's messages, and the rows that are committed afterwards."""
    postgres.db.execute(TABLE)
    with socket.create_connection(("127.0.0.1", port), 60) as client, client.makefile("rb") as file:

        def ask(request):
            client.sendall(request)
            replies = [b""]
            while not replies[-1].startswith(b"Z") and (head := file.read(5)):
                replies.append(head + file.read(int.from_bytes(head[1:]) - 4))
            return replies

        ask(encoded(b"", b"\0\3\0\0user\0test\0database\0postgres\0\0"))
        return [ask(each) for each in requests], committed(postgres)


def committed(postgres):
    return postgres.db.execute("select n from held order by 1").fetchall()


IN_BOTH_PROTOCOLS = {
    "insert": INSERT,
    "many rows": "insert into held select generate_series(2, 9000) returning *",
    "error": "insert into held values (0)",
    "error at the commit": "insert into held values (1) returning n",
    "syntax error": "insert into held valeus (2)",
    "with": "with gone as (delete from held returning n) select * from gone",
    "quoted commit": f"/* ; commit */ {INSERT} returning ';end', $a$;end$a$, E'\\';end' -- ;end",
    "own text": f"{INSERT} returning current_query()",
    "setting": f"{INSERT} returning set_config('application_name', 'a', false)",
    "server exits": f"{INSERT} returning pg_terminate_backend(pg_backend_pid()), pg_sleep(9)",
}
HELD = {
    **{f"simple, {name}": [query(sql)] for name, sql in IN_BOTH_PROTOCOLS.items()},
    **{f"extended, {name}": [execute(sql) + SYNC] for name, sql in IN_BOTH_PROTOCOLS.items()},
    "two statements, error at the commit": [query(f"{INSERT}; {INSERT}")],
    "pipeline with an error": [execute(INSERT) + execute("select 1/0") + execute(INSERT) + SYNC],
    "suspended portal": [execute(f"{INSERT}, (3) returning n", rows=1) + SYNC],
    "extended vacuum": [execute("vacuum held") + SYNC],
    "later requests": [query(INSERT), query("vacuum held"), execute("table held") + SYNC],
}
NOT_HELD = {
    "vacuum": [query("vacuum held")],
    "commit in a procedure": [query(f"do $$ begin {INSERT}; commit; end $$")],
    "own block": [query(f"begin; {INSERT}; commit")],
    "savepoint": [query(f"{INSERT}; savepoint s")],
    "nested comment": [query("/* /* */ insert */ vacuum held")],
    "commit in a pipeline": [query("begin"), execute(INSERT) + execute("commit") + SYNC],
}
NO_COMMIT = {
    "read": [query("select count(*) from held")],
    "rolled back": [query("begin"), query(INSERT), query("rollback")],
    "left open": [query(f"{INSERT}; begin")],
    "failed block": [query("begin; select 1/0"), query(INSERT)],
}
REQUESTS = HELD | NOT_HELD | NO_COMMIT


class AtCommit(Breakpoint):
    def counts(self, point):
        return point.contact is Contact.COMMIT


@pytest.mark.parametrize("name", REQUESTS)
def test_a_pause_changes_neither_the_replies_nor_the_effect(postgres, name):
    seen_in_pause = []

    def on_hold():
        seen_in_pause.extend(committed(postgres))
        monitor.resume()

    monitor = CallMonitor([AtCommit()], on_hold)
    with closing(Proxy(("127.0.0.1", postgres.port), lambda: monitor)) as proxy:
        proxied = conversation(postgres, proxy.port, REQUESTS[name])
    assert proxied == conversation(postgres, postgres.port, REQUESTS[name])
    if "server exits" not in name:  # the proxy may notice that before the pause, or after it
        assert seen_in_pause == ([(1,)] if name in HELD else [])
    assert name in HELD or bool(monitor.unheld_commits) == (name in NOT_HELD)
