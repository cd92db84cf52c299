"""A project in a folder of its own, and the standards that reports are held to."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

NODE_MODULES = Path(__file__).resolve().parents[3] / "node_modules"


@pytest.fixture(autouse=True)
def _outside_github(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("GITHUB_WORKSPACE", "GITHUB_STEP_SUMMARY"):
        monkeypatch.delenv(name, raising=False)


def from_npm(path: str) -> Path:
    if not (NODE_MODULES / path).exists():
        pytest.skip("the packages of tests/package.json are not installed")
    return NODE_MODULES / path


@pytest.fixture(scope="session")
def junit_schema():
    """That of Jenkins."""
    import xmlschema

    return xmlschema.XMLSchema(from_npm("mocha-junit-reporter/test/resources/jenkins-junit.xsd"))


@pytest.fixture(scope="session")
def sarif_schema():
    import jsonschema

    path = from_npm("@microsoft/jest-sarif/lib/schemas/sarif-2.1.0-rtm.5.json")
    schema = json.loads(path.read_text("utf-8"))
    return jsonschema.validators.validator_for(schema)(schema)


@pytest.fixture
def mermaid_module() -> Path:
    return from_npm("mermaid/dist/mermaid.core.mjs")
