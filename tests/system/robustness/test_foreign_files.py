"""No command deletes or replaces a file that it did not write, unless the user names that file."""

from __future__ import annotations

import shutil
from pathlib import Path
from xml.etree.ElementTree import parse

import pytest

from modelcheck.engines.native.search.checkpoint import Checkpoint, discard
from modelcheck.support import cache
from tests.command import run

from .test_links import MODEL

RECORD = ("record", "m.model", "--into", "out")
PROVE = ("prove", "m.model", "--certificate", "out")


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    Path("m.model").write_text(MODEL, "utf-8")
    Path("out/m").mkdir(parents=True)


def contents(folder: str = "out") -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path(folder).rglob("*") if path.is_file()}


def edit(path: Path) -> None:
    path.write_bytes(path.read_bytes().replace(b"\n", b" \n", 1))


@pytest.mark.parametrize("name", ["m/c.md", "m/c.json", "m/c.svg", "README.md"])
def test_record_writes_nothing_if_a_file_of_the_user_is_in_the_way(name: str) -> None:
    Path("out", name).write_text("# Counterexamples\n\nMy notes.\n", "utf-8")
    Path("out/m/c.sketch.svg").write_text("my drawing", "utf-8")
    before = contents()
    ran = run(*RECORD)
    assert ran.code == 2
    assert f"`out/{name}`" in ran.out and "move that file away" in ran.out
    assert contents() == before


@pytest.mark.parametrize(
    ("command", "pattern"),
    [
        (RECORD, "m/c.md"),
        (RECORD, "m/c.json"),
        (RECORD, "README.md"),
        (PROVE, "P/certificate.json"),
        (PROVE, "P/001-*.smt2"),
    ],
)
def test_a_file_is_replaced_until_it_is_edited(command: tuple[str, ...], pattern: str) -> None:
    assert run(*command).code == 0
    assert run(*command).code == 0
    (path,) = Path("out").glob(pattern)
    edit(path)
    edited = path.read_bytes()
    assert run(*command).code == 2
    assert path.read_bytes() == edited


def test_record_deletes_only_its_own_files_of_a_check_that_is_gone() -> None:
    Path("out/m/c.sketch.svg").write_text("my drawing", "utf-8")
    assert run(*RECORD).code == 0
    shutil.copytree("out/m", "out/m/backup")
    backup = contents("out/m/backup")
    shutil.copy("out/m/c.svg", "out/m/c.copy.svg")
    edit(Path("out/m/c.md"))
    Path("m.model").write_text(MODEL.replace("check c", "check d"), "utf-8")
    assert run(*RECORD).code == 0
    left = {each.name for each in Path("out/m").glob("c.*")}
    assert left == {"c.sketch.svg", "c.copy.svg", "c.md"}
    assert contents("out/m/backup") == backup


def test_the_line_ends_of_a_checkout_on_windows_are_not_an_edit() -> None:
    assert run(*RECORD).code == 0
    for path, data in contents().items():
        path.write_bytes(data.replace(b"\n", b"\r\n"))
    assert run(*RECORD).code == 0


def test_a_sealed_picture_is_valid_xml() -> None:
    assert run(*RECORD).code == 0
    assert parse("out/m/c.svg").getroot().tag.endswith("svg")


def test_a_full_cache_keeps_a_file_that_is_only_named_like_an_entry(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(cache, "_MOST_BYTES", 0)
    mine = Path("out", "a" * 64)
    mine.write_bytes(b"mine")
    for number in range(1000):
        cache.store(Path("out"), [str(number)], b"")
    assert len(contents()) < 1000
    assert mine.exists()


def test_a_checkpoint_keeps_a_file_that_the_user_has_added() -> None:
    mine = Path("out/m/states-per-level.csv")
    mine.write_bytes(b"mine")
    Checkpoint(mine.parent).close()
    discard(mine.parent)
    assert contents() == {mine: b"mine"}
