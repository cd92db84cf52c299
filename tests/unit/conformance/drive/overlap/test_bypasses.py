"""A connection at which calls cannot be paused or overlapped gives no pass."""

from __future__ import annotations

import asyncio
import math
import os
import socket
import sqlite3
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from itertools import count

import pytest

import modelcheck
from modelcheck.conformance.drive.pausing import bypasses, sockets

from .subjects import COUNTER, Counter
from .test_blind_spots import assumes, gaps
from .test_races import Remote

on_linux = pytest.mark.skipif(sys.platform != "linux", reason="only Linux shows what is in use")

OVERLAP = ["add(c1) [pause 1] add(c2)"]
WITH_PEEK = COUNTER.replace("stops", "action peek\n  when true\nstops")


class Using(Counter):
    """Has a contact that is seen, and then does something else."""

    def __init__(self, use):
        self.use = use

    def add(self, c):
        modelcheck.pause()
        self.value += 1
        self.use()


def ask(connection):
    connection.sendall(b"GET\n")
    connection.recv(100)


@pytest.fixture
def connect_once(server):
    """Return a function that uses the server without the proxy, but only in its 40th call."""
    calls = count(1)

    def use():
        if next(calls) == 40:
            with socket.create_connection(server.server_address) as connection:
                ask(connection)

    return use


@pytest.fixture
def outside_linux(monkeypatch):
    monkeypatch.setattr(bypasses, "DESCRIPTORS", "/no such folder")


def test_one_late_connection_is_a_gap_on_any_platform(
    drive, connect_once, outside_linux, monkeypatch
):
    monkeypatch.setattr(bypasses, "connected_servers", set)  # the hook alone must find it
    result = drive(COUNTER, Using, connect_once, steps=200)
    assert gaps(result) == ["add.bypass"]
    assert assumes(result, "calls reach servers only through the proxy")


@on_linux
@pytest.mark.parametrize("is_unix", [False, True], ids=["TCP", "Unix"])
def test_one_use_of_an_open_connection_is_a_gap(drive, is_unix):
    address = f"\0{id(drive)}" if is_unix else ("127.0.0.1", 0)
    family, calls = socket.AF_UNIX if is_unix else socket.AF_INET, count(1)
    with socket.create_server(address, family=family) as listener, socket.socket(family) as client:
        client.connect(listener.getsockname())
        with listener.accept()[0] as accepted:

            def use():
                if next(calls) == 40:
                    accepted.sendall(b"reply")
                    client.recv(100)

            assert gaps(drive(COUNTER, Using, use, steps=200)) == ["add.bypass"]
            result = drive(COUNTER, Using, use, schedule=OVERLAP)
    assert result and not assumes(result, "only through the proxy")


def test_a_pass_says_that_a_short_connection_of_c_code_may_be_missed(drive, server, monkeypatch):
    def use():
        connection = socket.SocketType()  # the class in C, whose `connect` has no hook
        connection.connect(server.server_address)
        connection.close()

    monkeypatch.setattr(bypasses.Bypasses, "poll_seconds", math.inf)
    result = drive(COUNTER, Using, use, steps=200)
    assert result and assumes(result, "a short connection that it opens without the proxy")


def test_a_bypass_that_only_an_overlap_leads_to_is_a_gap(drive, server):
    class Retrying(Counter):
        def add(self, c):
            before = self.value
            modelcheck.pause()
            if before != self.value:
                socket.create_connection(server.server_address).close()
            self.value += 1

    assert gaps(drive(COUNTER, Retrying, schedule=OVERLAP)) == ["add.bypass"]


@on_linux
@pytest.mark.parametrize(("host", "expected"), [("localhost", []), ("127.0.0.2", ["add.bypass"])])
def test_the_port_of_the_proxy_on_another_host_is_a_bypass(drive, server, host, expected):
    class Connecting(Using):
        def __init__(self):
            self.port = modelcheck.through(server.server_address[1])

        def use(self):
            with socket.socket() as connection:
                connection.connect_ex((host, self.port))

    assert gaps(drive(COUNTER, Connecting, schedule=OVERLAP)) == expected


def test_an_await_does_not_hide_a_blocking_driver(drive, server):
    class Blocking(Counter):
        async def add(self, c):
            await asyncio.sleep(0)
            self.value += 1
            socket.create_connection(server.server_address).close()

    assert gaps(drive(COUNTER, Blocking, schedule=OVERLAP)) == ["add.bypass"]


@on_linux
def test_the_connection_of_observe_is_no_bypass(drive, server):
    class Observed(Using):
        def observe(self):
            ask(connection)
            return super().observe()

    with socket.create_connection(server.server_address) as connection:
        assert drive(COUNTER, Observed, int, steps=200)


def test_an_sqlite_connection_from_before_the_test_is_a_gap(drive):
    with closing(sqlite3.connect(":memory:", check_same_thread=False)) as db:
        db.execute("create table t (n)")
        result = drive(COUNTER, Using, lambda: db.execute("insert into t values (1)"), steps=200)
    assert gaps(result) == ["add.bypass"] and "from before the test" in result.gaps[0].description


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("asks_first", [False, True])
def test_an_own_connection_does_not_hide_a_shared_one(drive, server, asks_first):
    class Sharing(Remote):
        def setup(self):
            # Like a driver, this keeps its callers waiting in code that is not the user's.
            self.driver = ThreadPoolExecutor(1)
            self.driver.submit(int).result()

        def add(self, c):
            if asks_first:
                self.peek()
            self.driver.submit(super().add, c).result()

        def peek(self):
            with self._connect() as connection:
                self._ask(connection, "PEEK")

        def close(self):
            self.driver.shutdown()

    schedule = ["peek [pause 1] peek", *OVERLAP]
    assert gaps(drive(WITH_PEEK, Sharing, server, schedule=schedule)) == ["add.blocked"]


@on_linux
def test_ending_an_old_connection_is_no_use_of_it(server):
    # redis-py does this when the garbage collector frees the client of an earlier run.
    with (
        closing(bypasses.Bypasses({})) as watched,
        socket.create_connection(server.server_address) as old,
    ):
        ask(old)
        watched.attribute_to("add")
        old.shutdown(socket.SHUT_RDWR)
        watched.attribute_to(None)
    assert watched.by_action() == {}


@on_linux
def test_a_mock_servers_socket_is_no_use_although_it_got_a_clients_descriptor(monkeypatch):
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(listener.getsockname()) as client,
        listener.accept()[0] as accepted,
        client.dup() as reused,
        closing(sockets.LinuxSockets()) as watched,
    ):
        listed = sockets._socket_inodes

        def reused_during_the_poll():
            yield from listed()
            os.dup2(accepted.fileno(), reused.fileno())

        monkeypatch.setattr(sockets, "_socket_inodes", reused_during_the_poll)
        assert listener.getsockname() in [each.peer for each in watched.used()]
        client.sendall(b"request")
        assert client.getsockname() not in [each.peer for each in watched.used()]


class Handler(Using):
    redelivered = ("add",)

    def add(self, c):
        modelcheck.pause()
        self.value = 1
        self.use()


def says(result, text):
    return gaps(result) == ["add.bypass"] and text in result.gaps[0].description


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("is_imitated", [False, True], ids=["here", "outside Linux"])
@pytest.mark.parametrize("method", ["send", "sendall", "sendmsg", "TLS"])
def test_sending_on_an_open_connection_is_a_gap(drive_alone, request, method, is_imitated):
    name = "sendall" if method == "TLS" else method
    if not hasattr(socket.socket, name):
        pytest.skip(f"this system has no {name}")
    if is_imitated:
        request.getfixturevalue("outside_linux")

    def use():
        with suppress(ssl.SSLWantReadError):  # the server never answers
            getattr(client, name)([b"x"] if method == "sendmsg" else b"x")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        host, port = listener.getsockname()
        client = socket.create_connection((host, port))
        client.setblocking(False)
        if method == "TLS":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            client = context.wrap_socket(client, do_handshake_on_connect=False, server_hostname="x")
        with client:
            result = drive_alone(Handler, use, schedule=["add(c1)", "add(c2)"])
    assert says(result, f"uses {host}:{port} without the proxy"), str(result)
    assert "modelcheck.through" in result.gaps[0].help


@pytest.mark.slow
def test_outside_linux_an_open_connection_of_c_code_is_a_gap(drive_alone, server, outside_linux):
    with closing(socket.SocketType()) as connection:  # the class in C has no hooks
        connection.connect(server.server_address)
        result = drive_alone(Handler, lambda: ask(connection))
        assert says(result, "may use") and str(server.server_address[1]) in str(result)
        assert drive_alone(Handler, int, waive=["add.bypass"])


@pytest.mark.slow
def test_outside_linux_observe_may_connect_to_a_proxied_server(drive_alone, server, outside_linux):
    port = server.server_address[1]

    def use():
        with socket.create_connection(("127.0.0.1", modelcheck.through(port))) as connection:
            ask(connection)

    with socket.create_connection(server.server_address):
        result = drive_alone(Handler, use, schedule=["add(c1)", "add(c2)"])
    # The fixtures of other tests may be connected to further servers.
    assert all("may use" in each.description for each in result.gaps)
    assert result.tried and f":{port}" not in str(result)
