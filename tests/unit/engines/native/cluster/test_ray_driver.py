"""The parts of the Ray driver that need no cluster."""

from __future__ import annotations

import re
from pathlib import Path
from queue import SimpleQueue
from types import ModuleType

import pytest

pytestmark = pytest.mark.slow


@pytest.fixture
def driver() -> ModuleType:
    """The module under test. Importing Ray takes too long to do it during collection."""
    pytest.importorskip("ray")
    from modelcheck.engines.native.cluster import ray_driver

    return ray_driver


@pytest.mark.nightly
def test_an_actor_hands_its_worker_the_answers_and_nothing_else(driver: ModuleType) -> None:
    actor = driver.ModelcheckActor()
    answers: SimpleQueue[bytes] = actor._answers
    actor._queries.put(b"first")
    actor._queries.put(b"second")
    assert actor.next_query(None) == b"first"
    assert answers.empty()
    assert actor.next_query(b"answer") == b"second"
    assert answers.get_nowait() == b"answer"


def test_an_actor_that_has_died_is_reported_as_a_lost_worker(driver: ModuleType) -> None:
    lost = driver._explained(driver.exceptions.RayActorError(), "north")
    assert str(lost) == "the worker on north is gone"


def test_the_driver_imports_no_private_module_of_ray(driver: ModuleType) -> None:
    """One that an old Ray lacks would fail before the test of the version."""
    assert not re.search(r"(from|import) ray\S*\._", Path(driver.__file__).read_text("utf-8"))


def test_a_node_keeps_memory_free_below_the_threshold_of_ray(
    driver: ModuleType, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.engines.native.memory.available_memory", lambda: 800)
    monkeypatch.setattr("modelcheck.engines.native.control_groups.memory_limit", lambda: 1000)
    monkeypatch.setenv("RAY_memory_usage_threshold", "0.9")
    assert driver.ModelcheckActor().survey()[1] == pytest.approx(650)
