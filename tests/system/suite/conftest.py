from __future__ import annotations

import pytest

from tests.conftest import pytest_plugins as our_plugins
from tests.corpus import ROOT


@pytest.fixture
def project(project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> pytest.Pytester:
    """A project without tests that has our plugins and our `pyproject.toml`."""
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("PYTEST_XDIST_AUTO_NUM_WORKERS", "1")
    project.makepyprojecttoml((ROOT / "pyproject.toml").read_text("utf-8"))
    project.makeconftest(f"pytest_plugins = {our_plugins}")
    return project
