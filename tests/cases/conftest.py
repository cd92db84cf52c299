"""Every test in this folder runs in the CI tier, unless it has a mark that says otherwise."""

from __future__ import annotations

import pytest


def pytest_itemcollected(item: pytest.Item) -> None:
    if item.get_closest_marker("always_in") is None:
        item.add_marker(pytest.mark.always_in("ci"))
