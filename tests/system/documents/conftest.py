"""Fixtures for the tests that run the commands shown in documents."""

from __future__ import annotations

import pytest


@pytest.fixture
def as_in_a_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    """Wrap long result lines, so that a document shows what its reader will see."""
    monkeypatch.setattr("modelcheck.frontends.commands.terminal._wraps_lines", lambda: True)
