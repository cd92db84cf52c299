"""A model cannot have a file read, and so quoted, that is not a `.model` file."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

import pytest

from modelcheck import describe
from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.loading import import_paths, loader, shipped
from modelcheck.support.diagnostics import SpecError
from tests.command import run

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs links and named pipes")

RECORD = Path(__file__).parents[3] / "counterexamples/fencing/tas_epoch/reads_unfenced.json"
MAIN = 'protocol Peek\n\nimport "{}" (X)\n\nstate\n  box\n    x: X = 0\n'


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """With a secret and a library, and links to both. To open the secret fails the test."""
    (tmp_path / "secret.env").write_text("CANARY=visible\n", "utf-8")
    (tmp_path / "library.model").write_text("type X = 0..1\n", "utf-8")
    (tmp_path / "link.model").symlink_to("secret.env")
    (tmp_path / "chain.model").symlink_to("link.model")
    (tmp_path / "alias.model").symlink_to("library.model")
    (tmp_path / "alias").symlink_to("library.model")
    (tmp_path / "folder.model").mkdir()
    (tmp_path / "folder.model" / "inside").symlink_to("../secret.env")
    os.mkfifo(tmp_path / "pipe.model")
    really_open = Path.open

    def guarded_open(path: Path, *arguments, **more):
        assert path.resolve().name not in ("secret.env", "environ", "pipe.model")
        return really_open(path, *arguments, **more)

    monkeypatch.setattr(Path, "open", guarded_open)
    return tmp_path


def importing(folder: Path, path: str) -> Path:
    (folder / "main.model").write_text(MAIN.format(path), "utf-8")
    return folder / "main.model"


@pytest.mark.parametrize(
    ("path", "error"),
    [
        ("./secret.env", "not-a-model-file"),
        ("./link.model", "not-a-model-file"),
        ("./chain.model", "not-a-model-file"),
        ("./folder.model/inside", "not-a-model-file"),
        ("./library.model/../secret.env", "not-a-model-file"),
        pytest.param(
            "/proc/self/environ",
            "not-a-model-file",
            marks=pytest.mark.skipif(sys.platform != "linux", reason="needs /proc"),
        ),
        ("./pipe.model", "no-such-import"),
        ("./folder.model", "no-such-import"),
    ],
)
def test_an_import_of_another_kind_of_file_is_rejected_unread(
    folder: Path, path: str, error: str
) -> None:
    file = importing(folder, path)
    with pytest.raises(SpecError) as refused:
        loader.load_file(file)
    assert [each.id for each in refused.value.diagnostics] == [error]
    assert f'import "{path}"' in describe(refused.value)
    assert [each.id for each in Workspace().analysis(str(file)).diagnostics] == [error]
    assert import_paths.stamp([file])  # as `--watch` and `browse` do


@pytest.mark.parametrize("path", ["./library.model", "./alias.model", "./alias"])
def test_an_import_that_leads_to_a_model_file_is_read(folder: Path, path: str) -> None:
    assert loader.load_file(importing(folder, path)).path


def test_a_record_cannot_name_another_kind_of_file(folder: Path) -> None:
    record = json.loads(RECORD.read_text("utf-8")) | {"file": "secret.env"}
    (folder / "record.json").write_text(json.dumps(record), "utf-8")
    arguments = ["replay", str(folder / "record.json")]
    result = run(*arguments)
    assert result.code == 1
    assert "`secret.env` is not a `.model` file" in result.both


def test_a_link_that_is_named_like_a_model_is_rejected_unread(folder: Path) -> None:
    assert folder / "link.model" in shipped.files(str(folder))
    with pytest.raises(SpecError) as refused:
        loader.load_file(folder / "link.model")
    assert [each.id for each in refused.value.diagnostics] == ["not-a-model-file"]
