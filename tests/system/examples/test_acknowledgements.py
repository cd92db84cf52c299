"""The guide's adapters for FastAPI and Celery find the work that follows an acknowledgement."""

import sqlite3
from contextlib import closing
from typing import Annotated

import httpx
import pytest
from fastapi import BackgroundTasks, Depends, FastAPI

import modelcheck
from examples.payment_webhook import conftest as example
from tests.unit.conformance.drive.overlap.test_redelivery import gaps, result_of

pytestmark = pytest.mark.filterwarnings("ignore:Using `httpx` with")

provider, clients = example.provider, example.clients

CREDIT = "insert or ignore into credits values ('e1')"
KILL = ["paid(w1) [kill 1]"]


@pytest.fixture(params=["TestClient", "ASGITransport"])
def webhook(request, tmp_path):
    """Return a function that makes the adapter for a path of one application."""
    from fastapi.testclient import TestClient

    from examples.payment_webhook.test_webhook import acknowledging

    app = FastAPI()

    def session():
        with closing(sqlite3.connect(tmp_path / "db", check_same_thread=False)) as db:
            yield db
            db.commit()

    def sql(statement):
        with closing(sqlite3.connect(tmp_path / "db")) as db, db:
            return db.execute(statement).fetchall()

    @app.post("/background")
    def background(tasks: BackgroundTasks):
        tasks.add_task(sql, CREDIT)

    @app.post("/dependency")
    def dependency(db: Annotated[object, Depends(session)]):
        db.execute(CREDIT)

    @app.post("/repaired")
    def repaired():
        sql(CREDIT)

    def adapter(path, wrap=acknowledging):
        class Webhook:
            redelivered = ("paid",)

            def __init__(self):
                sql("delete from credits")

            def paid(self, w):
                TestClient(wrap(app)).post(path).raise_for_status()

            def observe(self):
                return {"credits": sql("select * from credits")}

        class AsyncWebhook(Webhook):
            async def paid(self, w):
                async with httpx.AsyncClient(transport=httpx.ASGITransport(wrap(app))) as client:
                    (await client.post(f"http://shop{path}")).raise_for_status()

        return Webhook if request.param == "TestClient" else AsyncWebhook

    sql("create table credits (event unique)")
    return adapter


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("path", ["/background", "/dependency"])
def test_work_after_the_response_is_lost_in_a_kill(webhook, path):
    text = str(result_of(webhook(path), schedule=KILL))
    assert "lost: `credits`" in text and "paid(w1) had acknowledged the message" in text


@pytest.mark.ci_cases(1)
def test_work_before_the_response_survives_a_kill(webhook):
    modelcheck.drive(webhook("/repaired"), schedule=KILL)


@pytest.mark.ci_cases(1)
def test_an_adapter_that_does_not_report_the_response_is_undecided(webhook):
    assert gaps(webhook("/background", lambda app: app), schedule=KILL) == ["paid.response"]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("requeue", [None, False, True])
def test_a_celery_task_that_raises_is_lost_unless_it_is_requeued(
    postgres, provider, clients, requeue
):
    celery = pytest.importorskip("celery")
    from examples.payment_webhook.celery_task import Reject, Task

    app = celery.Celery(task_acks_late=True, task_reject_on_worker_lost=True)

    @app.task(name="charge", shared=False)
    def charge(order):
        try:
            clients[1].post(f"/charges/{order}", headers={"Idempotency-Key": order})
        except httpx.HTTPError as error:
            raise error if requeue is None else Reject(requeue=requeue) from None

    class Connected(Task):
        def __init__(self):
            super().__init__(app, postgres.db, provider.charges)

    result = result_of(Connected)
    assert result if requeue else result.failure.pair == "shipped/lost-connection", str(result)
