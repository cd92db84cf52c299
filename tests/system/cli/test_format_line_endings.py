"""`modelcheck format` keeps line endings and a byte order mark, as formatting in an editor does."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import run

TIDY = "protocol Lamp\n\n# A comment.\nstate\n  lamp\n    lit: bool = false\n"
UNTIDY = TIDY.replace("= false", "=   false")

styles = pytest.mark.parametrize(
    ("mark", "ending"), [("", "\n"), ("", "\r\n"), ("\ufeff", "\n"), ("\ufeff", "\r\n")]
)


def written(folder: Path, text: str) -> Path:
    path = folder / "lamp.model"
    path.write_bytes(text.encode())
    return path


@styles
def test_a_tidy_file_passes_the_check(tmp_path: Path, mark: str, ending: str) -> None:
    path = written(tmp_path, mark + TIDY.replace("\n", ending))
    ran = run("format", "--check", str(path))
    assert (ran.code, ran.out) == (0, "")


@styles
def test_an_untidy_file_keeps_its_style(tmp_path: Path, mark: str, ending: str) -> None:
    path = written(tmp_path, mark + UNTIDY.replace("\n", ending))
    assert run("format", "--check", str(path)).code == 1
    assert run("format", str(path)).code == 0
    assert path.read_bytes().decode() == mark + TIDY.replace("\n", ending)


@styles
def test_the_standard_input_keeps_its_style(mark: str, ending: str) -> None:
    tidy = mark + TIDY.replace("\n", ending)
    assert run("format", "-", input=mark + UNTIDY.replace("\n", ending)).out == tidy
    assert run("format", "--check", "-", input=tidy).code == 0


@pytest.mark.parametrize(("first", "others"), [("\r\n", "\n"), ("\n", "\r\n")])
def test_mixed_endings_follow_the_first_line(tmp_path: Path, first: str, others: str) -> None:
    path = written(tmp_path, TIDY.replace("\n", others).replace(others, first, 1))
    assert run("format", str(path)).code == 0
    assert path.read_bytes().decode() == TIDY.replace("\n", first)
