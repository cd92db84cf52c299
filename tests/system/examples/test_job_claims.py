"""The races of examples/job_claims are found, and its correct versions pass, with the defaults."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Iterator
from contextlib import closing
from itertools import product

import pytest

import modelcheck
from examples.job_claims.adapters import Pool, PostgresAdapter, SqliteAdapter
from examples.job_claims.claims import Jobs, LockingJobs
from modelcheck import Status
from modelcheck.conformance.drive import campaign
from tests.command import run
from tests.markers import nightly_after
from tests.system.documents import test_readme
from tests.unit.conformance.drive.overlap.test_races import has_overlapped, is_race

from .catalog import FOLDER

pytestmark = pytest.mark.xdist_group("examples")

EXAMPLE = FOLDER / "job_claims"
MODEL = EXAMPLE / "claims.model"
NODE_MODULES = FOLDER.parent / "tests" / "node_modules"
BUGS = ["claim", "complete", "rescue", "cancel"]
REPETITIONS = 3


def drive(*arguments: object) -> modelcheck.DriveResult:
    try:
        return modelcheck.drive(MODEL, "correct", *arguments)
    except (modelcheck.Mismatch, modelcheck.Undecided) as error:
        return error.result


@pytest.fixture
def pool(postgres) -> Iterator[Pool]:
    with closing(Pool(postgres)) as opened:
        yield opened


@pytest.fixture
def drive_node(postgres, monkeypatch):
    """Return the JSON result for adapter.js with some arguments."""
    if not shutil.which("node") or not (NODE_MODULES / "pg").exists():
        pytest.skip("the packages of tests/package.json are not installed")
    monkeypatch.setenv("NODE_PATH", os.fspath(NODE_MODULES))

    def result_of(*arguments: str) -> dict:
        adapter = ["node", str(EXAMPLE / "adapter.js"), str(postgres.port), *arguments]
        ran = run("drive", str(MODEL), "correct", "--format", "json", "--", *adapter)
        return json.loads(ran.out)["files"][0]["drive"]

    return result_of


@pytest.mark.parametrize(
    "version",
    nightly_after(
        1, [(LockingJobs, "claim"), *product([Jobs], BUGS), *product([LockingJobs], BUGS[1:])]
    ),
    ids=lambda version: f"{version[0].__name__}-{version[1]}",
)
def test_a_race_is_found_through_psycopg(pool, version):
    jobs_class, bug = version
    result = drive(PostgresAdapter, pool, jobs_class, bug)
    assert is_race(result), str(result)
    (paused,) = (each for each in result.failure.timeline if each.stack)
    assert any(each.call.startswith(bug) for each in result.failure.timeline)
    # Only an observation during the pause shows the race of `rescue`, and none is made at a reply.
    window = "before it sends `update job" if bug == "rescue" else "`select 1 from job where"
    if version == (Jobs, "cancel"):  # it reads the job before a correct `claim` has committed
        window = "before the implicit commit of `update job"
    assert window in paused.detail
    assert "change" in [each.function for each in paused.stack]


@pytest.mark.nightly
@pytest.mark.parametrize("jobs_class", [Jobs, LockingJobs])
def test_correct_code_passes_through_psycopg(pool, jobs_class, monkeypatch):
    monkeypatch.setattr(campaign, "DEFAULT_OVERLAP_STEPS", 500)  # the last test has the default
    result = drive(PostgresAdapter, pool, jobs_class)
    assert result and has_overlapped(result), str(result)


@pytest.mark.nightly
@pytest.mark.parametrize(
    "arguments",
    list(product(["conditional", "locking"], ["rescue", "claim", "complete", "cancel"])),
    ids="-".join,
)
def test_a_race_is_found_in_node(drive_node, arguments):
    failure = drive_node(*arguments)["failure"]
    assert failure["message"].startswith("a race: ")
    assert any(each["call"].startswith(arguments[1]) for each in failure["timeline"])
    assert any(" job " in each["detail"] for each in failure["timeline"])


@pytest.mark.nightly
@pytest.mark.parametrize("style", ["conditional", "locking"])
def test_correct_code_passes_in_node(drive_node, style):
    result = drive_node(style)
    assert result["status"] == "pass"
    assert "overlapping pairs" in [each["name"] for each in result["coverage"]]


@pytest.mark.nightly
def test_the_example_works_as_its_page_shows(postgres, accept):
    commands = test_readme.commands([EXAMPLE / "README.md"])
    test_readme.test_a_command_prints_what_the_document_shows(commands, accept)


@pytest.mark.release
@pytest.mark.parametrize("repetition", range(REPETITIONS))
def test_correct_code_passes_again_and_again(pool, drive_node, repetition):
    assert drive(SqliteAdapter).status is Status.PASS
    for jobs_class, style in (Jobs, "conditional"), (LockingJobs, "locking"):
        assert drive(PostgresAdapter, pool, jobs_class).status is Status.PASS
        assert drive_node(style)["status"] == "pass"
