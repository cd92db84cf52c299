"""`drive` is right about a race and its repair on the usual web stacks, and in the example."""

from __future__ import annotations

import importlib
from collections.abc import Iterator
from types import ModuleType

import pytest

import modelcheck
from modelcheck import Status
from modelcheck.conformance.drive import campaign
from tests.system.documents import test_readme

from .availability import require
from .catalog import FOLDER

pytestmark = [
    pytest.mark.xdist_group("examples"),
    pytest.mark.filterwarnings("ignore:Using `httpx` with"),
]

STACKS = [
    *("DjangoClient", "SqlalchemyPsycopg2", "FastapiTestClient", "FastapiAsyncpg"),
    *("SqlalchemyPsycopg", "FastapiDefEndpoint"),
]


@pytest.fixture(scope="session")
def stacks() -> Iterator[tuple[ModuleType, object]]:
    from examples.support.servers import running_postgres

    require("postgresql")
    module = importlib.import_module(f"{__package__}.stacks")
    with running_postgres() as server:
        module.connect(server)
        yield module, server.db
        for engine in module.engines.values():
            engine.dispose()


@pytest.fixture
def drive(stacks, tmp_path, monkeypatch):
    """Drive a stack. With the model, only the required goals are run."""
    monkeypatch.setattr(campaign, "DEFAULT_STEPS", 0)
    monkeypatch.setattr(campaign, "DEFAULT_OVERLAP_STEPS", 0)
    module, db = stacks
    (model := tmp_path / "booking.model").write_text(module.MODEL, "utf-8")

    def result_of(stack: str, *, locks: bool, has_model: bool = True) -> modelcheck.DriveResult:
        arguments = *([model, "correct"] if has_model else []), getattr(module, stack), db, locks
        try:
            return modelcheck.drive(*arguments)
        except (modelcheck.Mismatch, modelcheck.Undecided) as error:
            return error.result

    return result_of


@pytest.mark.parametrize("has_model", [True, False], ids=["model", "no model"])
@pytest.mark.parametrize("stack", STACKS)
def test_the_race_is_found_with_its_statement_and_line(drive, stack: str, has_model: bool) -> None:
    result = drive(stack, locks=False, has_model=has_model)
    assert result.status is Status.FAIL and result.failure.orders, str(result)
    paused = result.failure.timeline[0]
    assert "`select * from booking`" in paused.detail
    assert paused.stack[-1].file.endswith("stacks.py")
    assert paused.stack[-1].function.startswith("book") and "(READ)" in str(result)


@pytest.mark.parametrize("stack", STACKS)
def test_the_repair_passes(drive, stack: str) -> None:
    result = drive(stack, locks=True)
    assert result, str(result)


@pytest.mark.nightly
def test_a_kill_at_the_commit_of_a_view_shows_no_line_of_django(stacks) -> None:
    module, db = stacks
    with pytest.raises(modelcheck.Mismatch, match="COMMIT") as caught:
        modelcheck.drive(module.DjangoWebhook, db, False, schedule=["paid(w1) [kill 1]"])
    assert [each.function for each in caught.value.result.failure.timeline[0].stack] == ["paid"]


@pytest.mark.release
@pytest.mark.sample(12)
@pytest.mark.parametrize("stack", STACKS)
@pytest.mark.parametrize("repetition", range(20))
def test_the_verdicts_are_right_again_and_again(drive, stack: str, repetition: int) -> None:
    assert drive(stack, locks=False).status is Status.FAIL
    assert (result := drive(stack, locks=True)), str(result)


@pytest.mark.nightly
def test_the_example_service_works_as_its_page_shows(accept: bool) -> None:
    require("postgresql")
    commands = test_readme.commands([FOLDER / "coupon_service" / "README.md"])
    test_readme.test_a_command_prints_what_the_document_shows(commands, accept)
