"""What differs on Windows, as far as any system can show it."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path, PureWindowsPath

import pytest

from tests.command import run

LAMP = """\
## Überall gleich: ∀
protocol Lamp

state
  lamp
    lit: bool = false

action switch
  lamp.lit := true

invariant Dark
  not lamp.lit

check one
  expect Dark fails
"""


def test_a_record_stays_in_its_folder_whatever_a_path_begins_with(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.frontends.commands.record.PurePath", PureWindowsPath)
    (model := tmp_path / "lamp.model").write_text(LAMP, "utf-8")
    run("record", str(model), "--into", str(tmp_path / "into"))
    assert tmp_path.joinpath("into", *tmp_path.parts[1:], "lamp", "one.json").exists()


def test_a_formatted_file_is_utf_8_whatever_the_encoding_of_the_output() -> None:
    done = subprocess.run(
        [sys.executable, "-m", "modelcheck", "format", "-"],
        input=LAMP.encode(),
        env=os.environ | {"PYTHONIOENCODING": "cp1252"},
        capture_output=True,
        check=False,
    )
    assert done.stdout == LAMP.encode(), done.stderr
