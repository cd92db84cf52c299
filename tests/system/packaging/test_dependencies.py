"""The dependencies install without a compiler, and their lowest and newest versions work.

These tests need a package index, whose content changes, so they run before a release.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.corpus import ROOT
from tests.system.deciding.repository import git
from tests.system.documents.test_readme import BLOCK
from tests.system.documents.test_tutorial import break_sink, follow

pytestmark = [pytest.mark.release, pytest.mark.xdist_group("dependencies")]

COMMAND = re.compile(
    r"(?m)^\$ (?:.* && )?((?:modelcheck|pytest) .*)\n(?:(?!\$ ).*\n)*(?:\$ echo \$\?\n(\d+))?"
)
"""A command of the README, and its exit code if that is shown."""


@pytest.fixture(scope="module")
def uv(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Unlike pip, uv can choose the lowest versions, and evaluate markers for another platform."""
    folder = tmp_path_factory.mktemp("uv")
    subprocess.check_call([sys.executable, "-m", "pip", "install", "-q", "--target", folder, "uv"])
    return folder / "bin" / "uv"


@pytest.mark.parametrize("platform", ["aarch64-manylinux_2_35", "aarch64-apple-darwin", "windows"])
def test_each_dependency_has_a_release_with_a_wheel(uv: Path, platform: str) -> None:
    """The README installs with `--prefer-binary`, so pip then chooses that release."""
    target = ["--python-version=3.14", f"--python-platform={platform}", "--only-binary=:all:"]
    subprocess.check_call([uv, "pip", "compile", ROOT / "pyproject.toml", *target])


def environment(uv: Path, folder: Path, *requirements: object) -> Path:
    """Create a virtual environment with these packages, and return its interpreter."""
    python = folder / "venv" / "bin" / "python"
    subprocess.check_call([uv, "venv", "--python", sys.executable, folder / "venv"])
    subprocess.check_call([uv, "pip", "install", "--python", python, *map(str, requirements)])
    return python


@pytest.fixture(scope="module")
def lowest(uv: Path, checkout: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A wheel, with the lowest version of each dependency, and of pytest for the plugin."""
    folder = tmp_path_factory.mktemp("lowest")
    subprocess.check_call([uv, "build", "--wheel", "--out-dir", folder, checkout])
    (wheel,) = folder.glob("*.whl")
    direct = ("--resolution=lowest-direct", "-r", checkout / "pyproject.toml")
    return environment(uv, folder, *direct, wheel, "pytest>=7.3.2", "pluggy>=1.6")


@pytest.fixture(scope="module")
def newest(uv: Path, checkout: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An installation from a Git URL, with the newest version of each dependency."""
    folder = tmp_path_factory.mktemp("newest")
    repository = shutil.copytree(checkout, folder / "repository")
    for arguments in (("init", "-q"), ("add", "."), ("commit", "-qm", "all")):
        git(repository, *arguments)
    return environment(uv, folder, f"git+{repository.as_uri()}", "pytest")


@pytest.fixture(params=["lowest", "newest"])
def python(request: pytest.FixtureRequest) -> Path:
    return request.getfixturevalue(request.param)


def execute(python: Path, folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    """Run a program of an environment outside the checkout."""
    variables = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    command = [python.with_name(words[0]), *words[1:]]
    return subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True)


def test_the_examples_of_the_readme_have_their_results(python: Path, tmp_path: Path) -> None:
    """The output is not compared, because another Z3 may find other lemmas."""
    election = tmp_path / "election.model"
    break_sink(tmp_path)
    ran = 0
    for block in BLOCK.finditer((ROOT / "README.md").read_text("utf-8")):
        if block["kind"] != "console":
            follow(election, block)
        for line, code in COMMAND.findall(block["text"]):
            done = execute(python, tmp_path, *shlex.split(line))
            assert done.returncode == int(code or 0), done.stdout + done.stderr
            ran += 1
    assert ran >= 6


@pytest.mark.timeout(7200)
def test_every_shipped_proof_proves(python: Path, tmp_path: Path) -> None:
    names = [
        path.relative_to(ROOT / "protocols").with_suffix("").as_posix()
        for path in sorted((ROOT / "protocols").rglob("*.model"))
        if re.search(r"(?m)^proof [A-Z]", path.read_text("utf-8"))
    ]
    assert len(names) > 40
    done = execute(python, tmp_path, "modelcheck", "prove", *names)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_smoke_test_passes_with_the_lowest_versions(lowest: Path, tmp_path: Path) -> None:
    subprocess.check_call([lowest, ROOT / ".ci" / "smoke.py"], cwd=tmp_path)
    # The smoke test may end before any code is optimised.
    subprocess.check_call([lowest, "-c", AT_EVERY_LEVEL], cwd=tmp_path)


AT_EVERY_LEVEL = """
import modelcheck
from modelcheck.engines.native import jit
from modelcheck.engines.native.kernel import build
from modelcheck.engines.native.search import prepare

assert all(jit.object_code("", 2, [part]) for part in build.PARTS)
for prepare.AT_ONCE in (0, 1, 2):
    assert modelcheck.check("commit/two_phase", "correct")
"""
