"""With a plain `check`, each public safety bug fails, and each repair passes."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from tests.command import run

PAIRS = Path(__file__).with_name("pairs")

pytestmark = pytest.mark.nightly


def pairs(prefix: str) -> pytest.MarkDecorator:
    paths = sorted(PAIRS.glob(f"{prefix}*.model"))
    return pytest.mark.parametrize("path", paths, ids=lambda path: path.stem)


def checked(path: Path, name: str, *options: str) -> tuple[int, dict[str, Any]]:
    ran = run("check", str(path), name, "--format", "json", *options)
    (said,) = json.loads(ran.out)["files"][0]["checks"]
    return ran.code, said


@pairs("s")
def test_a_safety_bug_fails(path: Path) -> None:
    code, said = checked(path, "bug")
    failed = {prop["kind"] for prop in said["properties"] if prop["verdict"] == "fails"}
    assert code == 1 and failed and failed <= {"invariant", "step"}


@pairs("s")
def test_its_repair_passes(path: Path) -> None:
    code, said = checked(path, "repair")
    assert (code, said["verdict"]) == (0, "holds")


@pairs("h")
def test_the_repair_of_a_hang_passes_without_its_liveness(path: Path) -> None:
    (name,) = re.findall(r"(?m)^liveness (\w+)", path.read_text("utf-8"))
    code, said = checked(path, "repair", "--without", name)
    assert (code, said["verdict"]) == (0, "holds")


@pairs("h")
def test_a_hang_fails(path: Path) -> None:
    code, said = checked(path, "bug")
    failed = {prop["kind"] for prop in said["properties"] if prop["steps"] is not None}
    assert code == 1 and failed and failed <= {"liveness", "deadlock"}


@pairs("h[12356]")  # the fourth has millions of cores beyond its limit
def test_the_repair_of_a_hang_passes(path: Path) -> None:
    code, said = checked(path, "repair")
    assert (code, said["verdict"]) == (0, "holds")
