"""The plugin counts a check with random runs apart, and passes a seed on."""

from __future__ import annotations

import pytest

from tests.system.cli.test_sampled import LOCK


def test_a_sampled_check_is_green_and_counted_apart(project: pytest.Pytester) -> None:
    project.makefile(".model", lock=LOCK)
    run = project.runpytest("-v")
    assert run.ret == pytest.ExitCode.OK
    run.stdout.fnmatch_lines(["lock.model::large SAMPLED*", "*1 passed, 1 sampled in*"])


def test_a_failure_names_the_seed(project: pytest.Pytester) -> None:
    project.makefile(".model", lock=LOCK.replace("Node = 12", "Node = 12\n  without asks"))
    run = project.runpytest("lock.model::large", "--modelcheck-seed", "7")
    run.assert_outcomes(failed=1)
    run.stdout.fnmatch_lines(["*reproduce: modelcheck simulate lock.model large --seed 7*"])
    assert project.runpytest("--modelcheck-seed=-1").ret == pytest.ExitCode.USAGE_ERROR
