"""The module `Redis` allows everything that real servers do on random schedules."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from tests.differential.servers.mutants import beside_mutant
from tests.system.examples.availability import require

from .cluster import running_cluster
from .schedules import record

pytestmark = pytest.mark.xdist_group("redis")

MODEL = Path(__file__).with_name("commands.model")

MUTANTS = {
    "no request is lost": ("elif loss != RequestLost", "else"),
    "no response is lost": ("loss != RequestLost", "loss == none"),
    "no request arrives late": ("-= command\n    execute(command)", "-= command"),
    "a failover loses nothing": (":= server.replica_values", ":= server.values"),
    "no key expires": ("== Expiring\n    remove(k)", "== Expiring"),
    "no key with a time to live is evicted": ("has_expiry(k)\n    remove(k)", "has_expiry(k)"),
    "only those keys are evicted": ("when get(k) != none", "when has_expiry(k)"),
    "SET keeps the time to live": ("expires then Persistent", "expires then server.expiry[k]"),
    "SET NX overwrites": ("Command(k, IfAbsent,", "Command(k, Always,"),
    "a delete does not compare": ("IfEqual(v), none, false", "IfPresent, none, false"),
}


def recorded(path: Path, *batches: range) -> Path:
    require("redis-server")
    with running_cluster() as cluster:
        lines = [line for seeds in batches for line in record(cluster, seeds)]
    path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
    return path


@pytest.fixture(scope="module")
def sample(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return recorded(tmp_path_factory.mktemp("redis") / "sample.jsonl", range(10))


def test_the_module_explains_what_redis_does(sample: Path) -> None:
    result = modelcheck.conform(MODEL, "logs", sample)
    assert result, modelcheck.describe(result)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", MUTANTS)
def test_a_module_that_differs_from_redis_is_noticed(
    name: str, sample: Path, tmp_path: Path
) -> None:
    mutant = beside_mutant(MODEL, "redis.model", *MUTANTS[name], tmp_path)
    assert modelcheck.conform(mutant, "logs", sample).verdict == "rejected"


@pytest.mark.release
def test_the_module_explains_1000_schedules(tmp_path: Path) -> None:
    batches = [range(first, first + 50) for first in range(100, 1100, 50)]
    result = modelcheck.conform(MODEL, "logs", recorded(tmp_path / "many.jsonl", *batches))
    assert result, modelcheck.describe(result)
