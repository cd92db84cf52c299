"""The measured cost of tests, which `pytest --record-durations` keeps in `durations.json`.

Costs are CPU seconds, including those of child processes, so that other load on the machine hardly
changes them. Cheap tests are not listed. A new test is not listed either, so it counts as cheap
and runs in every tier until it is measured.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import psutil

FILE = Path(__file__).with_name("durations.json")

LEAST_LISTED = 0.02
"""Tests that take fewer seconds are not listed."""
UNLISTED = 0.007
"""The seconds assumed for a test that is not listed."""


def read(path: Path) -> dict[str, float]:
    """The seconds of each listed test, by its node id."""
    return {
        f"{file}::{function}{f'[{case}]' if case else ''}": seconds
        for file, functions in json.loads(path.read_text("utf-8")).items()
        for function, cases in functions.items()
        for case, seconds in cases.items()
    }


def write(costs: Mapping[str, float], path: Path) -> None:
    """Write the costs with two significant digits, one line for each test function."""
    files: dict[str, dict[str, dict[str, float]]] = {}
    for node_id, seconds in sorted(costs.items()):
        if seconds >= LEAST_LISTED:
            file, _, name = node_id.partition("::")
            function, _, case = name.partition("[")
            if case == "]":  # An empty id must not be read back as a test without parameters.
                function, case = name, ""
            cases = files.setdefault(file, {}).setdefault(function, {})
            cases[case.removesuffix("]")] = round(float(f"{seconds:.2g}"), 2)
    blocks = []
    for file, functions in files.items():
        lines = [f'  "{name}": {json.dumps(cases)}' for name, cases in functions.items()]
        blocks.append(f'"{file}": {{\n' + ",\n".join(lines) + "\n}")
    path.write_text("{\n" + ",\n".join(blocks) + "\n}\n", "utf-8")


def cpu_seconds() -> float:
    """The CPU time used so far by this process and its children, ended or still running."""
    times = os.times()
    total = time.process_time() + times.children_user + times.children_system
    for child in psutil.Process().children(recursive=True):
        with suppress(psutil.Error):
            total += sum(child.cpu_times()[:4])
    return total
