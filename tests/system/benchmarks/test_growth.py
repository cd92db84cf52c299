"""The benchmark of growth covers every command, and each of its rows runs."""

from __future__ import annotations

import subprocess
import sys

import pytest

from benchmarks import ROOT, growth
from modelcheck.frontends.commands.program import all_commands


def test_each_command_with_input_has_a_row() -> None:
    names = {row.name for row in growth.ROWS}
    assert set(all_commands()) - names == set(growth.WITHOUT_INPUT)
    assert {"API", "pytest"} <= names


@pytest.mark.nightly
def test_each_row_runs_at_a_tiny_size() -> None:
    # In a process of its own, because one row runs pytest.
    code = "from benchmarks.growth import *; assert all(measure(row, 2) >= 0 for row in ROWS)"
    subprocess.run([sys.executable, "-c", code], cwd=ROOT, check=True)
