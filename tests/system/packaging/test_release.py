"""What a release says of itself."""

from __future__ import annotations

import re
import runpy
import tomllib
from pathlib import Path

import modelcheck

ROOT = Path(__file__).resolve().parents[3]
README = "![A run](a/run.svg) [more](docs/b.md#c) [up](#d) [out](https://example.org) `x[i](j)`"


def test_the_version_is_the_same_everywhere() -> None:
    version = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]["version"]
    cited = re.findall(r"^version: (.*)$", (ROOT / "CITATION.cff").read_text("utf-8"), re.M)
    assert cited == [version]
    assert modelcheck.__version__ == version, "install it again"


def index_page(repository: str | None) -> str:
    return runpy.run_path(str(ROOT / ".ci" / "index_page.py"))["index_page"](README, repository)


def test_links_on_the_index_page_lead_to_the_repository() -> None:
    assert index_page("R") == (
        "![A run](R/raw/HEAD/a/run.svg) [more](R/blob/HEAD/docs/b.md#c) "
        "[up](R/blob/HEAD/README.md#d) [out](https://example.org) `x[i](j)`"
    )


def test_without_a_repository_they_become_text() -> None:
    assert index_page(None) == (
        "*A run* (the picture is `a/run.svg` in the source) more "
        "up [out](https://example.org) `x[i](j)`"
    )
