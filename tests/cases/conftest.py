"""Every test function in this folder runs in the CI tier, unless it has its own `always_in`."""

from __future__ import annotations

from pathlib import Path

import pytest


def pytest_itemcollected(item: pytest.Item) -> None:
    if item.get_closest_marker("always_in") is not None:
        return
    if item.path.parent == Path(__file__).parent:
        item.add_marker(pytest.mark.always_in("ci"))
    else:
        # The subfolders have long tables of similar cases. The others are chosen by their cost.
        item.add_marker(pytest.mark.always_in("ci", cases=2))
