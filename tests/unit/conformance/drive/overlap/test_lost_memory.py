"""A killed worker loses its memory, and the test's mocks keep theirs.

Each verdict is the one that real processes would give: a random key that is only in memory is
made again after a kill, and the provider then charges twice.
"""

from __future__ import annotations

import asyncio
import http.client
import importlib
import logging
import queue
import sqlite3
import sys
import threading
from argparse import Namespace
from collections import Counter, OrderedDict, UserDict, defaultdict, deque
from collections.abc import Callable, Iterator
from contextlib import closing
from contextvars import ContextVar
from dataclasses import dataclass
from functools import cache, lru_cache, partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock
from uuid import uuid4
from weakref import WeakKeyDictionary

import pytest

import modelcheck
from modelcheck.core.results.result import Status

from .test_redelivery import WithKey, failures, gaps, result_of

KILL = ["handle(w1) [kill 1]"]
"""A schedule that passes is repeated at every other contact, so this stands for all kills."""


def new_key() -> str:
    return str(uuid4())


def charging(key: Callable[[], str], *, is_async: bool = False) -> type:
    """Return an adapter that charges with a key, and resets nothing but its database."""

    class Plain(WithKey):
        def handle(self, w: str) -> None:
            self._charge(key())

    class Async(WithKey):
        async def handle(self, w: str) -> None:
            self._charge(key())

    return Async if is_async else Plain


# --- the places in which a key can be kept ---

KEYS: dict[str, str] = {}
KEY = ""


def in_global() -> Callable[[], str]:
    KEYS.clear()
    return lambda: KEYS.setdefault("A7", new_key())


def in_assigned_global() -> Callable[[], str]:
    global KEY
    KEY = ""

    def key() -> str:
        global KEY
        KEY = KEY or new_key()
        return KEY

    return key


def in_closure() -> Callable[[], str]:
    known = ""

    def key() -> str:
        nonlocal known
        known = known or new_key()
        return known

    return key


def in_default() -> Callable[[], str]:
    return lambda keys={}: keys.setdefault("A7", new_key())


def in_function_attribute() -> Callable[[], str]:
    def key() -> str:
        return vars(key).setdefault("known", new_key())

    return key


def in_class() -> Callable[[], str]:
    class Keys:
        known = ""

        @classmethod
        def get(cls) -> str:
            cls.known = cls.known or new_key()
            return cls.known

    return Keys.get


def in_cache() -> Callable[[], str]:
    return cache(lambda: new_key())


def in_warm_lru_cache() -> Callable[[], str]:
    key = partial(lru_cache(8)(lambda order: new_key()), "A7")
    key()
    return key


def in_default_of_context_variable() -> Callable[[], str]:
    keys: ContextVar[dict[str, str]] = ContextVar("keys", default={})  # noqa: B039
    return lambda: keys.get().setdefault("A7", new_key())


def in_nested_containers() -> Callable[[], str]:
    state = ({"shop": [SimpleNamespace(keys=UserDict())]},)
    return lambda: state[0]["shop"][0].keys.setdefault("A7", new_key())


def in_ordered_dict() -> Callable[[], str]:
    keys: OrderedDict[str, str] = OrderedDict()
    return lambda: keys.setdefault("A7", new_key())


def in_defaultdict() -> Callable[[], str]:
    keys: defaultdict[str, str] = defaultdict(new_key)
    return lambda: keys["A7"]


def in_deque() -> Callable[[], str]:
    keys: deque[str] = deque()
    return lambda: keys.append(new_key()) or keys[0]


def in_weak_dictionary() -> Callable[[], str]:
    keys: WeakKeyDictionary[object, str] = WeakKeyDictionary()
    return lambda: keys.setdefault(new_key, new_key())


def in_namespace() -> Callable[[], str]:
    options = Namespace()
    return lambda: vars(options).setdefault("key", new_key())


PLACES = [
    *(in_global, in_assigned_global, in_closure, in_default, in_function_attribute, in_class),
    *(in_cache, in_warm_lru_cache, in_default_of_context_variable, in_nested_containers),
    *(in_ordered_dict, in_defaultdict, in_deque),
    *(in_weak_dictionary, in_namespace),
]


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("place", PLACES)
def test_a_key_in_memory_is_lost(place: Callable[[], Callable[[], str]], is_async: bool) -> None:
    assert failures(charging(place(), is_async=is_async), schedule=KILL) == ["handle/kill"]


@pytest.mark.slow
def test_an_attribute_of_a_subclass_of_dict_may_be_a_mock_and_is_a_gap() -> None:
    class Orders(dict):
        pass

    orders = Orders()
    (gap,) = gaps(charging(lambda: vars(orders).setdefault("key", new_key())), schedule=KILL)
    assert gap.endswith(".orders.memory")


@pytest.mark.slow
def test_the_report_names_the_variable_and_a_waiver_keeps_it() -> None:
    text = " ".join(str(result_of(charging(in_global()))).split())
    assert "an effect is repeated if `handle` is killed" in text
    assert "has lost what was in `test_lost_memory.KEYS`" in text
    waiver = "test_lost_memory.KEYS.memory"
    assert f'waive=["{waiver}"]' in text
    result = modelcheck.drive(charging(in_global()), waive=[waiver])
    assert [gap.name for gap in result.gaps] == [waiver]


@pytest.mark.slow
def test_a_second_test_in_the_same_process_fails_too() -> None:
    adapter = charging(in_global())
    assert failures(adapter, schedule=KILL) == failures(adapter, schedule=KILL) == ["handle/kill"]


def test_a_thread_local_of_the_event_loop_is_lost() -> None:
    local = threading.local()
    adapter = charging(lambda: vars(local).setdefault("key", new_key()), is_async=True)
    assert failures(adapter, schedule=["handle(w1) [kill 2]"]) == ["handle/kill"]


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("is_async", [False, True])
def test_a_context_variable_is_lost(is_async: bool) -> None:
    known: ContextVar[str] = ContextVar("known", default="")

    def key() -> str:
        known.set(known.get() or new_key())
        return known.get()

    assert result_of(charging(key, is_async=is_async)).status is Status.FAIL


@pytest.fixture
def shop_modules(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    (tmp_path / "shop_keys.py").write_text("KEYS = {}\n")
    (tmp_path / "shop_views.py").write_text(
        "import shop_keys, uuid\n"
        "def key(): return shop_keys.KEYS.setdefault('A7', str(uuid.uuid4()))\n"
    )
    monkeypatch.syspath_prepend(tmp_path)
    importlib.import_module("shop_views")
    yield
    del sys.modules["shop_views"], sys.modules["shop_keys"]


@pytest.mark.slow
@pytest.mark.usefixtures("shop_modules")
def test_a_module_that_is_called_by_its_name_loses_its_memory() -> None:
    result = result_of(charging(lambda: importlib.import_module("shop_views").key()), schedule=KILL)
    assert result.failure and "`shop_keys.KEYS`" in result.failure.notes[0]


def test_an_attribute_of_the_handler_is_lost() -> None:
    @dataclass(slots=True)
    class Service:
        db: sqlite3.Connection
        key: str = ""

        def handle(self) -> None:
            self.key = self.key or new_key()
            self.db.execute("insert or ignore into charge values (?)", [self.key])

    class Serves(WithKey):
        def setup(self) -> None:
            self.service = Service(self.db)

        def handle(self, w: str) -> None:
            self.service.handle()

    assert failures(Serves) == ["handle/kill"]


@pytest.mark.slow
def test_an_attribute_of_the_adapter_may_be_a_mock_and_is_a_gap() -> None:
    class Remembers(WithKey):
        key = ""

        def handle(self, w: str) -> None:
            self.memory.append("a log, on which nothing depends")
            self.key = self.key or new_key()
            self._charge(self.key)

    assert gaps(Remembers, schedule=KILL) == ["self.key.memory"]
    modelcheck.drive(Remembers, schedule=KILL, waive=["self.key.memory"])


@pytest.mark.slow
def test_a_duplicate_comes_to_a_new_process_too() -> None:
    seen = set()

    class MailsLast(WithKey):
        def setup(self) -> None:
            seen.clear()

        def handle(self, w: str) -> None:
            self._is_new()
            if "A7" not in seen:
                seen.add("A7")
                self.memory.append("mail")

        def observe(self) -> object:
            return self.memory

    # A mock that records a mail once would change the same two variables.
    (gap,) = gaps(MailsLast)
    assert gap is not None and gap.endswith(".seen.memory")


@pytest.mark.slow
def test_what_an_earlier_call_has_left_in_memory_is_lost_too() -> None:
    jobs: queue.Queue[str] = queue.Queue()

    class Buffers(WithKey):
        def handle(self, w: str) -> None:
            if self._is_new():
                jobs.put("order")

        def relay(self, w: str) -> None:
            self.db.execute("select 1")
            while not jobs.empty():
                self._charge(jobs.queue[0])
                jobs.get()

    assert failures(Buffers, schedule=["handle(w1)", "relay(w1) [kill 1]"]) == ["relay/kill"]


def test_a_mark_in_memory_does_not_outlive_its_worker() -> None:
    busy = set()

    class Marks(WithKey):
        def setup(self) -> None:
            busy.clear()

        def handle(self, w: str) -> None:
            if busy:
                raise BlockingIOError("busy")
            busy.add("A7")
            self._charge("order")
            busy.clear()

    modelcheck.drive(Marks)


@pytest.mark.slow
def test_a_handler_that_calls_pause_itself_is_no_mock() -> None:
    key = in_closure()

    class Pauses(WithKey):
        def handle(self, w: str) -> None:
            modelcheck.pause()
            known = key()
            modelcheck.pause()
            self._charge(known)

    assert failures(Pauses, schedule=KILL) == ["handle/kill"]


@pytest.mark.slow
def test_a_generator_cannot_be_reset_and_is_a_gap() -> None:
    def keys() -> Iterator[str]:
        key = new_key()
        while True:
            yield key

    class Generates(WithKey):
        def setup(self) -> None:
            self.keys = keys()

        def handle(self, w: str) -> None:
            self._charge(next(self.keys))

    assert gaps(Generates, schedule=KILL) == ["self.keys.memory"]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("is_shared", [True, False])
def test_a_lock_in_memory_does_not_keep_workers_apart(is_shared: bool) -> None:
    class Locks(WithKey):
        def setup(self) -> None:
            self.locks = {"w1": threading.Lock(), "w2": threading.Lock()}

        def handle(self, w: str) -> None:
            with self.locks["w1" if is_shared else w]:
                if not self.db.execute("select * from charge").fetchall():
                    self._charge()

    result = result_of(Locks, schedule=["handle(w1) [pause 2] handle(w2)"])
    assert result.status is (Status.UNDECIDED if is_shared else Status.FAIL)
    assert [gap.name for gap in result.gaps] == (["handle.lock"] if is_shared else [])


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("place", ["state", "closure"])
def test_a_key_inside_a_web_application_is_lost(place: str) -> None:
    fastapi = pytest.importorskip("fastapi")

    class Routes(WithKey):
        def setup(self) -> None:
            app = self.app = fastapi.FastAPI()
            app.state.keys = {}
            keys: dict[str, str] = {}

            @app.post("/")
            def charge() -> None:
                known = app.state.keys if place == "state" else keys
                self._charge(known.setdefault("A7", new_key()))

        def handle(self, w: str) -> None:
            self.app.routes[-1].endpoint()

    assert result_of(Routes, schedule=KILL).status is not Status.PASS


# --- what stands for something outside ---


class Provider:
    """Only `charges` is observed, but a provider that lost `keys` would charge twice."""

    def __init__(self) -> None:
        self.keys: set[str] = set()
        self.charges: list[str] = []

    def charge(self, key: str) -> None:
        if key not in self.keys:
            self.keys.add(key)
            self.charges.append("A7")


class Pays(WithKey):
    def setup(self) -> None:
        self.provider = Provider()

    def handle(self, w: str) -> None:
        self.provider.charge("order")
        self._is_new()

    def observe(self) -> object:
        return self.provider.charges


def test_the_object_that_records_an_effect_survives_and_is_an_assumption() -> None:
    result = modelcheck.drive(Pays)
    assert "the memory of mocks survives a kill (self.provider.keys)" in result.assumptions


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("is_random", [False, True])
def test_a_private_method_of_the_adapter_that_records_an_effect_is_a_mock(is_random: bool) -> None:
    class Inline(WithKey):
        def setup(self) -> None:
            self._reset()

        def _reset(self) -> None:
            self.key = ""
            self.keys = set()
            self.charges = []

        def _provider(self, key: str) -> None:
            if key not in self.keys:
                self.keys.add(key)
                self.charges.append("A7")

        def handle(self, w: str) -> None:
            self.key = self.key or (new_key() if is_random else "order")
            self._provider(self.key)
            self._is_new()

        def observe(self) -> object:
            return self.charges

    if is_random:
        assert gaps(Inline, schedule=KILL) == ["self.key.memory"]
    else:
        assert modelcheck.drive(Inline)


def test_a_key_in_memory_is_lost_beside_a_mock() -> None:
    key = in_closure()

    class RandomKey(Pays):
        def handle(self, w: str) -> None:
            self.provider.charge(key())
            self._is_new()

    assert result_of(RandomKey, schedule=KILL).status is not Status.PASS


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("pauses_afterwards", [False, True])
def test_a_function_that_pauses_before_its_effect_is_a_mock(pauses_afterwards: bool) -> None:
    keys = set()
    charges = []

    def charge(key: str) -> None:
        modelcheck.pause()
        if key not in keys:
            keys.add(key)
            charges.append("A7")
        if pauses_afterwards:
            modelcheck.pause()

    class Calls(WithKey):
        def setup(self) -> None:
            keys.clear()
            charges.clear()

        def handle(self, w: str) -> None:
            charge("order")
            self._is_new()

        def observe(self) -> object:
            return charges

    modelcheck.drive(Calls, schedule=KILL)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("pauses", [False, True])
def test_a_store_that_is_not_observed_is_a_gap_unless_it_pauses(pauses: bool) -> None:
    pause = modelcheck.pause if pauses else lambda: None

    class Redis:
        def __init__(self) -> None:
            self.data: dict[str, str] = {}

        def set_if_absent(self, name: str, value: str) -> str:
            pause()
            value = self.data.setdefault(name, value)
            pause()
            return value

    class Stores(WithKey):
        def setup(self) -> None:
            self.redis = Redis()

        def handle(self, w: str) -> None:
            self._charge(self.redis.set_if_absent("key", new_key()))

    result = result_of(Stores, schedule=KILL)
    assert result.failure is None
    assert [gap.name for gap in result.gaps] == ([] if pauses else ["self.redis.data.memory"])


@pytest.mark.slow
def test_a_server_in_the_same_process_keeps_its_memory() -> None:
    keys: list[str] = []

    class Keys(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            keys.append(new_key())
            self.wfile.write(f"HTTP/1.0 200 {keys[0]}\r\n\r\n".encode())

    class Asks(WithKey):
        def setup(self) -> None:
            keys.clear()

        def handle(self, w: str) -> None:
            port = modelcheck.through(server.server_port)
            with closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
                connection.request("GET", "/")
                with connection.getresponse() as response:
                    self._charge(response.reason)

    with HTTPServer(("127.0.0.1", 0), Keys) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            modelcheck.drive(Asks, schedule=KILL)
        finally:
            server.shutdown()


@pytest.mark.nightly
def test_a_clock_that_an_atomic_operation_advances_does_not_go_back() -> None:
    class Ticks(WithKey):
        atomic = ("tick",)
        now = 0

        def handle(self, w: str) -> None:
            self._is_new()

        def tick(self) -> None:
            self.now += 1

        def work(self, w: str) -> None:
            self._charge("order")
            self.db.execute("insert or ignore into seen values (?)", [-self.now])
            assert self.db.execute("select min(id) from seen").fetchone() == (-self.now,)

    modelcheck.drive(Ticks, schedule=["handle(w1)", "tick", "work(w1) [kill 1]"])


@pytest.mark.slow
def test_connections_loggers_and_counters_are_no_obstacle() -> None:
    metrics: Counter[str] = Counter()
    calls = Mock()
    connections: dict[str, Any] = {}

    @cache
    def database() -> sqlite3.Connection:
        return sqlite3.connect(":memory:", isolation_level=None)

    class Busy:
        redelivered = ("handle",)

        def __init__(self) -> None:
            database.cache_clear()

        async def handle(self, w: str) -> None:
            metrics["calls"] += 1
            calls(w)
            logging.getLogger(__name__).info("handling")
            db = connections["db"] = database()
            await asyncio.sleep(0)
            db.execute("create table if not exists charge (key unique)")
            db.execute("insert or ignore into charge values (1)")

        def observe(self) -> object:
            return database().total_changes

        def close(self) -> None:
            database().close()

    result = modelcheck.drive(Busy)
    assert not result.gaps and result.tried is not None
    # The first worker's calls are counted in every schedule, although each kill has lost the count.
    assert result.tried.schedules < metrics["calls"] <= calls.call_count


@pytest.mark.slow
def test_a_mock_may_pause_under_its_own_lock() -> None:
    lock = threading.Lock()

    class Locks(Pays):
        def _pay(self) -> None:
            with lock:
                modelcheck.pause()
                self.provider.charge("order")

        def handle(self, w: str) -> None:
            self._pay()

    modelcheck.drive(Locks, schedule=["handle(w1) [pause 1] handle(w2)"])
