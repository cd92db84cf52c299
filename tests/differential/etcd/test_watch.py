"""The module `Watch` allows everything that a real etcd does on random schedules."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterable
from pathlib import Path

import pytest

import modelcheck
from examples.support.servers import running_etcd
from tests.system.examples.availability import require

from .schedules import record

pytestmark = pytest.mark.xdist_group("etcd")

MODEL = Path(__file__).with_name("informers.model")
MODULE = Path(__file__).resolve().parents[3] / "specs" / "watch.model"

MUTANTS = {
    "the cache never lags": ("then as_of(k, r) else none", "then get(k) else none"),
    "an update ignores the version": (" and old.resource_version == resource_version", ""),
    "a new object keeps the uid": ("Object(v, latest + 1, latest + 1)", "Object(v, 0, latest + 1)"),
    "a list reports no deletion": (" != none or cached(c, k) != none", " != none"),
    "the first list is nearly fresh": ("in 0..latest - 1)", "in latest - 1..latest - 1)"),
    "a new list skips no event": ("and r < revision", "and r + 1 == revision"),
}


def recorded(path: Path, seeds: Iterable[int]) -> Path:
    require("etcd")
    with running_etcd() as server:
        lines = [line for seed in seeds for line in record(server.address, seed)]
    path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
    return path


@pytest.fixture(scope="module")
def sample(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return recorded(tmp_path_factory.mktemp("etcd") / "sample.jsonl", range(10))


def test_the_module_explains_what_etcd_does(sample: Path) -> None:
    result = modelcheck.conform(MODEL, "logs", sample)
    assert result, modelcheck.describe(result)


@pytest.mark.parametrize("name", MUTANTS)
def test_a_module_that_differs_from_etcd_is_noticed(
    name: str, sample: Path, tmp_path: Path
) -> None:
    old, new = MUTANTS[name]
    text = MODULE.read_text("utf-8")
    assert text.count(old) == 1
    (tmp_path / MODULE.name).write_text(text.replace(old, new), "utf-8")
    assert modelcheck.conform(shutil.copy(MODEL, tmp_path), "logs", sample).verdict == "rejected"


@pytest.mark.nightly
def test_the_module_explains_many_schedules(tmp_path: Path) -> None:
    result = modelcheck.conform(MODEL, "logs", recorded(tmp_path / "many.jsonl", range(100, 200)))
    assert result, modelcheck.describe(result)
