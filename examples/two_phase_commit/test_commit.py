"""Tests two-phase commit against its model."""

import pytest

import modelcheck
from examples.support.processes import Launcher

pytest.importorskip("psycopg", reason="psycopg is not installed (pip install 'psycopg[binary]')")

from examples.two_phase_commit import commit
from examples.two_phase_commit.adapter import CommitAdapter


@pytest.fixture
def system(bug, postgres, second_postgres):
    with Launcher(commit, bug) as launcher:
        yield launcher, postgres, second_postgres


def test_two_phase_commit_follows_its_model(system):
    one_reboot = modelcheck.Settings(budgets={"reboot": 1})
    modelcheck.drive("commit/two_phase", "correct", CommitAdapter, *system, settings=one_reboot)
