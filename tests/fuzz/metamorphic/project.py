"""A model with its libraries as text, and a variant of it."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from textwrap import dedent

from attrs import Factory, evolve, frozen

WORD = re.compile(r"\b[A-Za-z]\w*")


@frozen
class Project:
    """The user's files, and how they are checked. All paths are relative to a scratch folder.

    files        the texts by path, without comments, blank lines and continued lines
    links        the targets of symbolic links, by path
    directory    the current directory
    is_absolute  whether the main file is named by its absolute path
    """

    files: Mapping[str, str]
    main: str = "app/main.model"
    links: Mapping[str, str] = Factory(dict)
    directory: str = "app"
    is_absolute: bool = False

    @classmethod
    def of(cls, text: str) -> Project:
        """Return a project with one file."""
        return cls({"app/main.model": normalized(text)})

    @property
    def text(self) -> str:
        """The text of the main file."""
        return self.files[self.main]

    @property
    def checks(self) -> tuple[str, ...]:
        """The names of the checks, in the order of the file."""
        return tuple(re.findall(r"(?m)^check (\w+)", self.files.get(self.main, "")))

    def with_file(self, path: str, text: str) -> Project:
        """Add or replace a file."""
        return evolve(self, files={**self.files, path: text})

    def with_text(self, text: str) -> Project:
        """Replace the text of the main file."""
        return self.with_file(self.main, text)

    def argument(self, root: Path) -> str:
        """Return the path of the main file as the user would type it."""
        if self.is_absolute:
            return str(root / self.main)
        return posixpath.relpath(self.main, self.directory)

    def write(self, root: Path) -> None:
        """Create the files and links below `root`."""
        (root / self.directory).mkdir(parents=True, exist_ok=True)
        for path, text in self.files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text, encoding="utf-8")
        for path, target in self.links.items():
            (root / path).unlink(missing_ok=True)
            (root / path).symlink_to(posixpath.relpath(target, posixpath.dirname(path)))


@frozen
class Variant:
    """A project that must have the same results as the one from which it was made.

    kind       what was changed, without names
    detail     the names that were involved
    new_name   translates the name of a check, property or assumption of the original
    may_clash  whether the language allows the variant to be rejected for a clash of names
    checks     the checks to run, in order; None if any check will do
    parts      variants with one of the changes each, to find the cause of a failure
    original   what to compare it with, if that is not the project from which it was made
    """

    project: Project
    kind: str
    detail: str = ""
    new_name: Callable[[str], str] = str
    may_clash: bool = False
    checks: tuple[str, ...] | None = None
    parts: Callable[[], Iterable[Variant]] = tuple
    original: Project | None = None


def normalized(text: str) -> str:
    """Remove comments and blank lines, and join the lines of lists and unions."""
    text = re.sub(r" *#.*", "", text)
    text = re.sub(r"(?<=[,(])\n\s*|\n\s*(?=[|)])", " ", text)
    return "".join(f"{line}\n" for line in text.splitlines() if line.strip())


def blocks(text: str) -> list[str]:
    """Split a text into its lines without indentation, each with the indented lines below it."""
    return re.findall(r"(?m)^\S.*\n(?: .*\n)*", text)


def header(block: str) -> str:
    """Return the first line of a block."""
    return block.partition("\n")[0]


def members(block: str) -> list[str]:
    """Return the blocks inside a block, without their indentation."""
    return blocks(dedent(block.partition("\n")[2]))


def words(text: str) -> set[str]:
    """Return the names and keywords in a text."""
    return set(WORD.findall(text))


def replace_words(text: str, replacements: Mapping[str, str]) -> str:
    """Replace whole words, all at once."""
    return WORD.sub(lambda found: replacements.get(found[0], found[0]), text)


def listed(line: str) -> list[str]:
    """Return the items between the first parenthesis of a line and its partner."""
    items = [""]
    depth = 0
    for character in line.partition("(")[2]:
        depth += (character in "([{") - (character in ")]}")
        if depth < 0:
            break
        if character == "," and depth == 0:
            items.append("")
        else:
            items[-1] += character
    return [each.strip() for each in items if each.strip()]


def first_word(text: str) -> str:
    """Return the first name or keyword of a text."""
    return next(WORD.finditer(text))[0]


def import_path(importing: str, imported: str) -> str:
    """Return the path by which one of the user's files imports another."""
    path = posixpath.relpath(imported, posixpath.dirname(importing))
    return path if path.startswith("../") else f"./{path}"
