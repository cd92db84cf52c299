"""The project's own GitHub workflows are valid, and run `.ci/run`."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).parents[2]
WORKFLOWS = ROOT / ".github" / "workflows"


def job_of(workflow: str) -> dict[str, Any]:
    return yaml.safe_load((WORKFLOWS / workflow).read_text("utf-8"))["jobs"]["test"]


def test_actionlint_accepts_the_workflows() -> None:
    if not shutil.which("actionlint"):
        pytest.skip("there is no actionlint")
    paths = sorted(WORKFLOWS.glob("*.yml"))
    assert paths
    done = subprocess.run(["actionlint", *paths], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_no_checkout_leaves_its_credentials_to_the_later_steps() -> None:
    workflows = (yaml.safe_load(path.read_text("utf-8")) for path in WORKFLOWS.glob("*.yml"))
    jobs = (job for workflow in workflows for job in workflow["jobs"].values())
    steps = (step for job in jobs for step in job.get("steps", ()))
    checkouts = [step for step in steps if step.get("uses", "").startswith("actions/checkout@")]
    assert checkouts and all(step["with"]["persist-credentials"] is False for step in checkouts)


def test_the_nightly_workflow_differs_from_ci_only_in_the_arguments_of_the_script() -> None:
    ci, nightly = job_of("ci.yml"), job_of("nightly.yml")
    assert nightly["container"] == ci["container"]
    assert nightly["steps"][:-1] == ci["steps"][:-1]
    script = ci["steps"][-1]["run"]
    assert script == "bash .ci/run"
    assert nightly["steps"][-1]["run"] == f"{script} --full --unpinned"


@pytest.mark.parametrize(
    ("tag", "heading", "is_accepted"),
    [
        ("v1.2.3", "## 1.2.3, 2027-01-15", True),
        ("v1.2.3", "## 1.2.3, not released", False),
        ("v1.2.4", "## 1.2.4, 2027-01-15", False),
        ("v1.2", "## 1.2, 2027-01-15", False),
    ],
)
def test_a_release_needs_the_tag_of_its_version_and_a_dated_changelog(
    tag: str, heading: str, is_accepted: bool, tmp_path: Path
) -> None:
    jobs = yaml.safe_load((WORKFLOWS / "release.yml").read_text("utf-8"))["jobs"]
    assert set(jobs["publish"]["needs"]) == set(jobs) - {"publish"}
    (script,) = (each["run"] for each in jobs["build"]["steps"] if "name" in each)
    (tmp_path / "pyproject.toml").write_text('[project]\nversion = "1.2.3"\n')
    (tmp_path / "CHANGELOG.md").write_text(f"# Changelog\n\n{heading}\n")
    environment = os.environ | {"GITHUB_REF_NAME": tag}
    done = subprocess.run(["bash", "-ec", script], cwd=tmp_path, env=environment, check=False)
    assert (done.returncode == 0) == is_accepted
