"""`examples/support/releases.py` runs Python with a pinned release, and installs it only once."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from examples.support import releases

from .availability import require_releases

VERSION = "import examples, pysyncobj.version as v; print(v.VERSION)"


@pytest.mark.nightly
@pytest.mark.parametrize("version", ["0.3.11", "0.3.17"])
def test_a_child_imports_the_pinned_release(version: str, monkeypatch: pytest.MonkeyPatch) -> None:
    pinned = [f"pysyncobj=={version}"]
    require_releases(*pinned)
    assert releases.run(pinned, "-c", VERSION).stdout == f"{version}\n"
    assert releases.main([*pinned, "--", "-c", "raise SystemExit(3)"]) == 3
    monkeypatch.delattr(subprocess, "run")  # pip is not started again
    assert (releases.installed(pinned) / "pysyncobj").is_dir()


@pytest.mark.parametrize("words", [[], ["--"], ["pysyncobj", "--"], ["--upgrade", "--"]])
def test_a_release_must_be_pinned(words: list[str]) -> None:
    assert releases.main(words) == 2


def test_a_failed_installation_leaves_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    failed = subprocess.CompletedProcess([], 1, "", "no network")
    monkeypatch.setattr(subprocess, "run", lambda *_, **__: failed)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    with pytest.raises(releases.InstallError, match="no network"):
        releases.installed(["pysyncobj==0.3.17"])
    assert list(tmp_path.glob("*/*")) == []
