"""On a machine with many cores, the memory limits the number of worker processes."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from modelcheck.auditing.mutation import workers
from modelcheck.engines.native import process_count
from tests import selection


@pytest.mark.parametrize(("mebibytes", "pools"), [(512, []), (1024, [3]), (100_000, [16])])
def test_an_audit_starts_a_worker_for_each_256_mib_and_at_most_16(
    mebibytes: int, pools: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A fifth of the memory stays free."""
    started: list[int] = []
    monkeypatch.setattr(process_count, "available_memory", lambda: mebibytes << 20)
    monkeypatch.setattr(workers, "can_fork", lambda: True)
    monkeypatch.setattr(workers, "WorkerPool", lambda _, count, __: started.append(count))
    workers.Workers(Mock(), Mock(), 64)
    assert started == pools


def test_pytest_starts_a_worker_for_each_gib(
    pytestconfig: pytest.Config, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("PYTEST_XDIST_AUTO_NUM_WORKERS", raising=False)
    monkeypatch.setattr(selection, "processors", lambda: 64)
    monkeypatch.setattr(process_count, "available_memory", lambda: 4 << 30)
    assert pytestconfig.hook.pytest_xdist_auto_num_workers(config=pytestconfig) == 3
