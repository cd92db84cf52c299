"""Skips the tests of an example whose servers are not installed."""

from __future__ import annotations

import os

import pytest

from examples.support.servers import missing


def require(*servers: str) -> None:
    """Skip the test if a server is missing; fail if `.ci/run` has listed it as required."""
    for server in servers:
        if reason := missing(server):
            is_required = server in os.environ.get("REQUIRED_SERVERS", "").split()
            (pytest.fail if is_required else pytest.skip)(reason)
