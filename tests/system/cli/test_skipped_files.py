"""A named file is examined even if a directory has it too, and no file is skipped silently."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.language.loading import shipped
from tests.command import run

MODEL = """\
protocol Cell
state
  s
    x: 0..2 = 0
action write
  s.x := {value}
stops when true
invariant Low
  s.x < 2
check writes_{value}
  expect holds
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    sound = MODEL.format(value=1) + "proof Always\n  Low by induction\n"
    (tmp_path / "sound.model").write_text(sound, "utf-8")
    (tmp_path / "broken.model").write_text(MODEL.format(value=2), "utf-8")
    (tmp_path / "library.model").write_text("type Bit = 0..1\n", "utf-8")
    return tmp_path


@pytest.mark.parametrize(
    "arguments", [(".", "broken.model"), ("broken.model", "."), (".", "./broken.model", ".")]
)
def test_prove_examines_a_named_file_in_any_order(folder: Path, arguments: tuple[str, ...]) -> None:
    ran = run("prove", *arguments, cwd=folder)
    assert ran.code == 1
    assert "violated" in ran.out and "skipped (" not in ran.out


@pytest.mark.parametrize("command", ["check", "prove --bounded 1", "prove"])
def test_a_named_library_is_an_error_in_any_order(folder: Path, command: str) -> None:
    (folder / "broken.model").unlink()
    assert run(*command.split(), ".", cwd=folder).code != 2
    assert run(*command.split(), "library.model", ".", cwd=folder).code == 2
    assert run(*command.split(), ".", "library.model", cwd=folder).code == 2


@pytest.mark.parametrize(
    "line",
    ["prove .", "prove sound.model broken.model Always", "check sound.model broken.model writes_1"],
)
def test_a_skipped_protocol_is_listed(folder: Path, line: str) -> None:
    ran = run(*line.split(), cwd=folder)
    assert ran.code == 0
    assert ran.out.startswith("skipped (") and "broken.model" in ran.out
    document = json.loads(run(*line.split(), "--format", "json", cwd=folder).out)
    assert [each["path"] for each in document["skipped"]] == ["broken.model"]


def test_a_file_of_a_virtual_environment_hides_no_folder(folder: Path) -> None:
    (folder / "hall").mkdir()
    (folder / "hall" / "pyvenv.cfg").touch()
    (folder / "broken.model").rename(folder / "hall" / "broken.model")
    assert run("check", ".", "--engine", "reference", cwd=folder).code == 1


@pytest.mark.parametrize(
    ("path", "skipped"),
    [(".old/deep/a.model", ".old"), ("site-packages/a.model", "site-packages"), (".a.model", ".a")],
)
def test_a_model_that_a_directory_leaves_out_gets_a_warning(
    folder: Path, path: str, skipped: str
) -> None:
    (folder / path).parent.mkdir(parents=True, exist_ok=True)
    (folder / "broken.model").rename(folder / path)
    ran = run("check", ".", "--engine", "reference", "--format", "github", cwd=folder)
    (annotation,) = (line for line in ran.out.splitlines() if "title=skipped models" in line)
    assert ran.code == 0 and annotation.startswith("::warning") and f"`{skipped}" in annotation
    assert run("check", ".", path, "--engine", "reference", cwd=folder).code == 1


def test_the_models_of_this_installation_and_of_other_programs_get_no_warning(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    package = folder.resolve() / ".venv" / "modelcheck"
    package.mkdir(parents=True)
    (folder / "broken.model").rename(package / "shipped.model")
    (folder / ".venv" / "tokenizer.model").write_bytes(b"\x00\x01\x02")
    (folder / ".#sound.model").symlink_to("the lock of an editor")
    assert shipped.skipped_in(folder) == [folder / ".venv"]
    monkeypatch.setattr(shipped, "_PACKAGE", package)
    assert shipped.skipped_in(folder) == []
