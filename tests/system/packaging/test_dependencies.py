"""The dependencies install without a compiler, and their lowest versions work.

These tests need a package index, whose content changes, so they run before a release.
"""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.corpus import ROOT

pytestmark = [pytest.mark.release, pytest.mark.xdist_group("dependencies")]


@pytest.fixture(scope="module")
def uv(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Unlike pip, uv can choose the lowest versions, and evaluate markers for another platform."""
    folder = tmp_path_factory.mktemp("uv")
    subprocess.check_call([sys.executable, "-m", "pip", "install", "-q", "--target", folder, "uv"])
    return folder / "bin" / "uv"


@pytest.mark.parametrize(
    "platform", ["aarch64-manylinux_2_35", "x86_64-apple-darwin", "aarch64-apple-darwin", "windows"]
)
def test_each_dependency_has_a_release_with_a_wheel(uv: Path, platform: str) -> None:
    """The README installs with `--prefer-binary`, so pip then chooses that release."""
    target = ["--python-version=3.11", f"--python-platform={platform}", "--only-binary=:all:"]
    subprocess.check_call([uv, "pip", "compile", ROOT / "pyproject.toml", *target])


def test_the_smoke_test_passes_with_the_lowest_versions(
    uv: Path, checkout: Path, tmp_path: Path
) -> None:
    python = tmp_path / "venv" / "bin" / "python"
    subprocess.check_call([uv, "venv", "--python", sys.executable, tmp_path / "venv"])
    install = [uv, "pip", "install", "--python", python, "--resolution=lowest-direct"]
    subprocess.check_call([*install, "-r", checkout / "pyproject.toml", checkout, "pytest>=8"])
    subprocess.check_call([python, ROOT / ".ci" / "smoke.py"], cwd=tmp_path)
    # The smoke test may end before any code is optimised.
    subprocess.check_call([python, "-c", AT_EVERY_LEVEL], cwd=tmp_path)


AT_EVERY_LEVEL = """
import modelcheck
from modelcheck.engines.native import jit
from modelcheck.engines.native.kernel import build
from modelcheck.engines.native.search import prepare

assert all(jit.object_code("", 2, [part]) for part in build.PARTS)
for prepare.AT_ONCE in (0, 1, 2):
    assert modelcheck.check("commit/two_phase", "correct")
"""
