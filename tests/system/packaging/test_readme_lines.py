"""The lines that install modelcheck, as a newcomer would paste them. See also `.ci/readme`."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]

pytestmark = pytest.mark.xdist_group("packaging")


def lines() -> list[str]:
    return re.findall(r"^\$ (python3 -m venv .*)$", (ROOT / "README.md").read_text("utf-8"), re.M)


def test_one_line_installs_and_runs_the_main_job_and_another_the_tests() -> None:
    use, test = lines()
    assert use.endswith("activate && pip install --prefer-binary . && modelcheck new lease")
    assert test.endswith("-e '.[test]' && .venv/bin/pytest")


def test_ci_runs_the_command_of_the_first_line_before_the_tests() -> None:
    arguments = lines()[0].rpartition("&& modelcheck ")[2]
    script = (ROOT / ".ci" / "run").read_text("utf-8")
    assert script.index(f'"$bin/modelcheck" {arguments}\n') < script.index('"$bin/pytest"')


@pytest.mark.release
@pytest.mark.parametrize("tool", ["uvx", "pipx", "pip"])
def test_a_line_of_the_page_on_installing_works(tool: str, checkout: Path, tmp_path: Path) -> None:
    """Installs the tool and the dependencies, so it needs a package index."""
    page = (ROOT / "docs" / "how-to" / "install.md").read_text("utf-8")
    (line,) = re.findall(rf"^{tool} .*?(?= +#)", page, re.M)
    line = line.replace(" .", f' "{checkout}"')
    script = f"""
        "{sys.executable}" -m venv venv && . venv/bin/activate && pip install --quiet uv pipx
        {line}
        [ -f lease.model ] || PATH="$PATH:$PIPX_BIN_DIR" modelcheck new lease
    """
    homes = {name: str(tmp_path / name) for name in ("PIPX_HOME", "PIPX_BIN_DIR", "UV_CACHE_DIR")}
    environment = {k: v for k, v in os.environ.items() if k != "PYTHONPATH"} | homes
    # Otherwise the command of the environment that runs the tests would stand in.
    environment["PATH"] = os.defpath
    environment["UV_PYTHON"] = sys.executable  # uv would download one, as that PATH may have none
    done = subprocess.run(
        ["sh", "-ec", script], cwd=tmp_path, env=environment, capture_output=True, check=False
    )
    assert done.returncode == 0, done.stderr.decode()
    assert b"\n1 passed, 1 failed as expected in " in done.stdout
