"""A result prints its report in a process that has never called the public API."""

from __future__ import annotations

import pickle
import subprocess
import sys
from pathlib import Path

import pytest

import modelcheck

LAMP = """\
protocol Lamp
state
  lamp
    level: 0..2 = 0
action toggle
  lamp.level := if lamp.level == 0 then 1 else 0
invariant Dim
  lamp.level < 2
check small
  expect holds
"""

FROM_A_WORKER = """
from modelcheck.checking.search import search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.frontends.commands.parallel.transfer import decode, encode
from modelcheck.language.loading.loader import load

file = load("lamp.model")
outcome = search(file["small"], SearchOptions(engine="reference"))
print(decode(encode(outcome, file), file))
"""

UNDER_PYTEST = """
from modelcheck.checking.search import search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading.loader import load

def test_lamp():
    assert not search(load("lamp.model")["small"], SearchOptions(engine="reference"))
"""


def printed_by(script: str, given: bytes = b"") -> str:
    return subprocess.check_output([sys.executable, "-c", script], input=given).decode()


def test_a_result_out_of_a_pickle(here: Path) -> None:
    (here / "lamp.model").write_text(LAMP)
    result = modelcheck.prove("lamp.model")
    script = "import pickle, sys; print(pickle.load(sys.stdin.buffer))"
    report = modelcheck.describe(result)
    assert printed_by(script, pickle.dumps(result)).splitlines() == report.splitlines()


def test_a_result_as_a_worker_sends_it(here: Path) -> None:
    (here / "lamp.model").write_text(LAMP)
    assert printed_by(FROM_A_WORKER).startswith("PASS  small  holds: 2 states")


@pytest.mark.nightly
def test_a_result_in_a_failed_assertion(project: pytest.Pytester) -> None:
    project.makefile(".model", lamp=LAMP)
    run = project.runpytest_subprocess(project.makepyfile(UNDER_PYTEST))
    run.stdout.fnmatch_lines(["E * assert not <PASS small: holds: 2 states*"])
