"""The module `Watch` allows everything that a real etcd does on random schedules."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable
from functools import cache
from pathlib import Path

import pytest

import modelcheck
from examples.support.servers import running_etcd
from tests.differential.servers.mutants import beside_mutant
from tests.system.examples.availability import require

from .schedules import record

pytestmark = pytest.mark.xdist_group("etcd")

MODEL = Path(__file__).with_name("informers.model")

SAMPLES = (range(5), range(5, 10), range(10, 15))
"""Each gives a log of its own, so that a mutant is done at the first log that it fails."""

MUTANTS = {
    "the cache never lags": ("Object? = c.cache[k]", "Object? = get(k)"),
    "an update ignores the version": (
        "write(k, HasVersion(resource_version), v)\n    returns response\n",
        "write(k, Exists, v)\n    returns response\n",
    ),
    "a delete ignores the version": ("HasVersion(resource_version), none)", "Exists, none)"),
    "a delete ignores the uid": ("Request(k, HasUid(uid), none)", "Request(k, Exists, none)"),
    "an update keeps the version": ("old.uid, version)", "old.uid, old.resource_version)"),
    "an update changes the uid": ("old.uid, version)", "fresh(Uid), version)"),
    "a write without a change counts": ("elif old.value == v then", "elif false then"),
    "a list reports no deletion": (" != none or c.cache[k] != none", " != none"),
    "the first list is nearly fresh": ("age in Age) at most", "age in 1..1) at most"),
    "a new list skips no event": ("and age < c.lag", "and age + 1 == c.lag"),
    "no informer falls out of the window": ("and c.lag > WINDOW", "and false"),
    "a response is never lost": (" or loss == ResponseLost", ""),
    "a request is never lost": ("loss == ResponseLost", "loss != RequestDelayed"),
    "a request is never delayed": ("elif loss == RequestDelayed", "elif false"),
    "a delayed request has no effect": (
        "apply(r, object)\n    else\n      apply(r, none)",
        "server.next_loss := server.next_loss",
    ),
    "a delayed request has no precondition": (
        "server.delayed += r",
        "server.delayed += r with (precondition = Exists)",
    ),
}


def recorded(path: Path, seeds: Iterable[int]) -> Path:
    require("etcd")
    with running_etcd() as server:
        lines = [line for seed in seeds for line in record(server.address, seed)]
    path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
    return path


@pytest.fixture(scope="module")
def sample(tmp_path_factory: pytest.TempPathFactory) -> Callable[[range], Path]:
    """Records the log of some seeds when a test first needs it."""
    folder = tmp_path_factory.mktemp("etcd")
    return cache(lambda seeds: recorded(folder / f"{seeds.start}.jsonl", seeds))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("seeds", SAMPLES, ids=str)
def test_the_module_explains_what_etcd_does(seeds: range, sample: Callable[[range], Path]) -> None:
    result = modelcheck.conform(MODEL, "logs", sample(seeds))
    assert result, modelcheck.describe(result)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", MUTANTS)
def test_a_module_that_differs_from_etcd_is_noticed(
    name: str, sample: Callable[[range], Path], tmp_path: Path
) -> None:
    model = beside_mutant(MODEL, "watch.model", *MUTANTS[name], tmp_path)
    logs = map(sample, SAMPLES)
    assert any(modelcheck.conform(model, "logs", each).verdict == "rejected" for each in logs)


@pytest.mark.release
def test_the_module_explains_many_schedules(tmp_path: Path) -> None:
    result = modelcheck.conform(MODEL, "logs", recorded(tmp_path / "many.jsonl", range(100, 200)))
    assert result, modelcheck.describe(result)
