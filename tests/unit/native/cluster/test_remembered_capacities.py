"""A search starts with the inferred bounds that an earlier one reached, and reports the same."""

from __future__ import annotations

import json
import logging
from collections.abc import Iterator
from pathlib import Path

import pytest

from modelcheck import api, cache
from modelcheck.checking import search
from modelcheck.checking.remembered_capacities import RememberedCapacities
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.native.cluster.exchange import InProcess
from modelcheck.native.options import SearchOptions
from tests.outcomes import differences
from tests.uncached import cached

TEXT = """\
protocol Counters
state
  grid
    a: int = 0
    b: 0..2 = 0
action ia
  when grid.a < 20
  grid.a += 1
action ib
  when grid.b < 2
  grid.b += 1
stops when true
invariant Low
  grid.a + grid.b < 22
check c
  expect Low fails in 22 steps
"""


def check_of(text: str = TEXT) -> Check:
    return api.load_source(api.decode("counters.model", text.encode()))["c"]


@pytest.fixture(autouse=True)
def sizes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[list[int]]:
    """The size of the range of `grid.a` in each search."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    seen, native = list[int](), search.native

    def noting(check: Check, *more: object) -> object:
        seen.append(-check.model.variables[0].type.low)
        return native(check, *more)

    monkeypatch.setattr(search, "native", noting)
    with cached():
        yield seen


@pytest.mark.parametrize("limits", [Limits(), Limits(depth=18)])
def test_a_second_run_searches_once(limits: Limits, sizes: list[int]) -> None:
    first, second = (api.check(check_of(), limits) for _ in range(2))
    assert sizes == [4, 16, 64, 64]
    assert not list(differences(second, first))
    assert any(each.id == "keeps-growing" for each in second.warnings) == bool(limits.depth)


def test_another_model_or_limit_starts_small(sizes: list[int]) -> None:
    api.check(check_of())
    sizes.clear()
    assert not api.check(check_of(), Limits(depth=2)).warnings
    api.check(check_of(TEXT.replace("a < 20", "a < 2")))
    assert sizes == [4, 4]


@pytest.mark.slow
def test_a_cluster_searches_once(sizes: list[int]) -> None:
    for _ in range(2):
        outcome = api.check(check_of(), cluster=InProcess(2), hand_over=2)
        assert outcome.as_expected and outcome.stats.measured.machines
    assert sizes == [4, 16, 64, 64]


def test_a_checkpoint_has_one_folder_and_resumes_once(
    sizes: list[int],
    tmp_path: Path,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    saved = tmp_path / "saved"
    api.check(check_of(), Limits(depth=18), checkpoint=saved)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "another machine"))
    logger = logging.getLogger("modelcheck.native.search.checkpoint")
    monkeypatch.setattr(logger, "handlers", [caplog.handler])
    monkeypatch.setattr(logger, "propagate", False)
    caplog.clear()
    with caplog.at_level(logging.INFO, logger.name):
        assert api.check(check_of(), checkpoint=saved).as_expected
    assert sizes == [4, 16, 64, 64]
    assert caplog.messages == ["resuming from the checkpoint, which has 19 levels"]
    assert sum(each.is_dir() for each in saved.iterdir()) == 1


A = ["range", "grid", "a"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("entry", "first"),
    [
        ([[[A, 16]], A, "ia"], 16),  # too small
        ([[[A, 1024]], A, "ia"], 1024),
        ([[[A, 17]], A, "ia"], 4),
        ([[[A, 16.0]], A, "ia"], 4),
        ([[[A, 16]], A, "\x1b[2J"], 4),
        ([[[A, 16]], A[:2], "ia"], 4),
        ([[], A, "ia"], 4),
        ([[[A, 16], [["other", "", ""], 3]], A, "ia"], 4),
        (None, 4),
    ],
)
def test_a_forged_entry_changes_no_verdict(
    entry: object, first: int, sizes: list[int], tmp_path: Path
) -> None:
    key = RememberedCapacities(check_of(), SearchOptions(checkpoint=tmp_path))._key
    cache.store(tmp_path, key, json.dumps(entry).encode())
    assert api.check(check_of(), checkpoint=tmp_path).as_expected
    assert sizes[0] == first
