"""`redelivered` on real servers."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, nullcontext
from typing import ClassVar

import asyncpg
import psycopg
import pytest
import sqlalchemy
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

import modelcheck
from examples.support.servers import Postgres
from tests.markers import nightly_if
from tests.system.documents import test_readme

from .availability import require
from .catalog import FOLDER
from .handlers import HANDLERS, Servers, Shop, result_of, running_servers

IN_CI = "InboxGood", "RemembersInMemory"
PAGE = FOLDER / "payment_webhook" / "README.md"
GUIDE = test_readme.ROOT / "docs" / "how-to" / "exactly-once.md"


@pytest.fixture(scope="module")
def servers(postgres: Postgres) -> Iterator[Servers]:
    require("redis-server")
    with running_servers(postgres) as running:
        yield running


@pytest.mark.parametrize("name", nightly_if(lambda name: name not in IN_CI, HANDLERS))
def test_a_handler_gets_its_verdict_and_a_failure_is_replayed(servers: Servers, name: str) -> None:
    handler = HANDLERS[name]
    result = result_of(handler, servers)
    if handler.fails is None:
        assert tuple(gap.name for gap in result.gaps) == handler.gaps, str(result)
        assert not result.failure and bool(result) == (not handler.gaps), str(result)
        return
    assert result.failure, str(result)
    for each in result, result_of(handler, servers, schedule=result.failure.schedule):
        assert each.failure and each.failure.delivery, str(each)
        assert (each.failure.pair, each.failure.delivery.effects[0].kind) == handler.fails


@pytest.mark.nightly
@pytest.mark.parametrize("is_atomic", [True, False])
def test_an_async_handler_with_a_pool(servers: Servers, is_atomic: bool) -> None:
    class Pooled(Shop):
        interrupts: ClassVar = {"handle": "cancellation"}

        async def setup(self) -> None:
            address = f"test@127.0.0.1:{modelcheck.through(servers.postgres.port)}/postgres"
            self.pool = await asyncpg.create_pool(f"postgres://{address}", min_size=2, ssl=False)

        async def handle(self, w: str) -> None:
            async with self.pool.acquire() as db, db.transaction() if is_atomic else nullcontext():
                if await db.fetch(
                    "insert into inbox values (1) on conflict do nothing returning 1"
                ):
                    await db.execute("update wallet set n = n + 1")

        async def close(self) -> None:
            self.pool.terminate()

    result = result_of(Pooled, servers)
    assert bool(result) == is_atomic, str(result)
    assert [each.pair for each in result.races] == ([] if is_atomic else ["handle/kill"])


@pytest.mark.nightly
@pytest.mark.parametrize("connects", [True, False])
def test_a_new_sqlalchemy_engine_has_to_connect_in_setup(servers: Servers, connects: bool) -> None:
    class NewEngine(Shop):
        async def setup(self) -> None:
            address = f"test@127.0.0.1:{modelcheck.through(servers.postgres.port)}/postgres"
            self.engine = create_async_engine(f"postgresql+asyncpg://{address}?ssl=disable")
            if connects:
                async with self.engine.connect():
                    pass

        async def handle(self, w: str) -> None:
            async with AsyncSession(self.engine) as db:
                await db.execute(sqlalchemy.text("update wallet set n = 1"))
                await db.commit()

        async def close(self) -> None:
            await self.engine.dispose()

    if connects:
        assert (result := result_of(NewEngine, servers)), str(result)
    else:
        (gap,) = result_of(NewEngine, servers, schedule=["handle(w1) [pause 1] handle(w2)"]).gaps
        assert gap.name == "handle.blocked" and "connect once there" in gap.help


@pytest.mark.nightly
@pytest.mark.filterwarnings("ignore:Using `httpx` with")
def test_the_guides_adapter_for_an_async_pool_passes(postgres: Postgres) -> None:
    from examples.payment_webhook.async_pool import SCHEMA, AsyncWebhook

    postgres.db.execute(SCHEMA)
    try:
        result = modelcheck.drive(AsyncWebhook, postgres.db, postgres.port)
    finally:
        postgres.db.execute("drop table payments")
    assert "PASS  AsyncWebhook  no failure in " in str(result)


def test_a_connection_that_is_never_opened_again_is_no_failure(servers: Servers) -> None:
    class OneConnection(Shop):
        def setup(self) -> None:
            port = modelcheck.through(servers.postgres.port)
            self.db = psycopg.connect(servers.postgres.address, port=port, autocommit=True)

        def handle(self, w: str) -> None:
            self.db.execute("update wallet set n = 1")

        def close(self) -> None:
            self.db.close()

    result = result_of(OneConnection, servers, schedule=["handle(w1) [kill 1]"])
    assert result.failure is None
    assert [each.name for each in result.gaps] == ["handle.reconnect"]


def test_what_a_handler_does_after_a_kill_at_its_commit_is_no_failure(servers: Servers) -> None:
    class AlertsOnAnyError(Shop):
        def setup(self) -> None:
            self.port = modelcheck.through(servers.postgres.port)
            self.alerts = 0

        def handle(self, w: str) -> None:
            address = servers.postgres.address
            with closing(psycopg.connect(address, port=self.port, autocommit=True)) as db:
                try:
                    db.execute("update wallet set n = %s", [1])
                except BaseException:  # a dead process would not get here
                    self.alerts += 1
                    raise

        def observe(self) -> object:
            return {"shop": super().observe(), "alerts": self.alerts}

    waive = ["handle/lost-connection", "handle/lost-reply"]
    result = result_of(AlertsOnAnyError, servers, waive=waive)
    assert result.failure is None, str(result)
    assert "handle.after-kill" in [each.name for each in result.gaps]


@pytest.mark.nightly
def test_the_example_service_works_as_its_page_shows(accept: bool) -> None:
    require("postgresql")
    test_readme.test_a_command_prints_what_the_document_shows(test_readme.commands([PAGE]), accept)


@pytest.mark.nightly
def test_the_repaired_example_needs_no_waiver_outside_linux() -> None:
    require("postgresql")
    root = test_readme.ROOT
    paths = os.pathsep.join(map(str, (root, root / ".ci" / "imitate_macos")))
    command = [sys.executable, "-m", "pytest", "-qs", "-p", "no:cacheprovider", PAGE.parent]
    output = subprocess.check_output(command, env=os.environ | {"PYTHONPATH": paths}, text=True)
    assert "PASS  Webhook  no failure" in output and "only through the proxy" in output


def test_the_guide_quotes_the_example() -> None:
    source = "".join(each.read_text("utf-8") for each in PAGE.parent.glob("*.py"))
    code = [text for *_, text in test_readme.blocks("python", [GUIDE])]
    assert [each for each in code if each not in source] == []
    page = PAGE.read_text("utf-8").replace("\nE   ", "\n")
    reports = [text for *_, text in test_readme.blocks("text", [GUIDE])]
    assert reports and [each for each in reports if each not in page] == []
