"""The declarations of a project and of the shipped libraries it imports, and where each is seen."""

from __future__ import annotations

import posixpath
import re
from enum import IntEnum
from functools import cache

from attrs import frozen

from .declarations import Declaration, Kind, Scope, declarations
from .observation import LIBRARY
from .project import Project, listed, normalized, words

IMPORT = re.compile(r'^import "(.*)".*\n', re.MULTILINE)
_USE = re.compile(r"^ *(?:use|refines) (\w+)(?:.* as (\w+)( if )?)?.*", re.MULTILINE)
_SHIPPED = "<shipped>/"


class Visibility(IntEnum):
    """How a top-level name reaches a file. A greater value hides a smaller one."""

    NONE = 0
    UNLISTED = 1
    DECLARED_OR_LISTED = 2


@frozen
class Use:
    """A `use` or `refines` line. `alias` is "" if it has no `as`."""

    line: str
    template: Scope
    alias: str
    is_conditional: bool


class Outline:
    """The files that a project loads, and their declarations. Template names must be unique."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.texts: dict[str, str] = {}
        self.imports: dict[str, list[tuple[str, list[str]]]] = {}
        self._load(project.main)
        self.declarations = [each for file in self.texts.items() for each in declarations(*file)]
        self.scopes = list(dict.fromkeys(each.scope for each in self.declarations))
        self.main = self.scopes[0]
        self._templates = {each.template: each for each in self.scopes}

    def _load(self, path: str) -> None:
        if path in self.texts:
            return
        self.texts[path] = _shipped_text(path) if is_shipped(path) else self.project.files[path]
        self.imports[path] = []
        for line in IMPORT.finditer(self.texts[path]):
            imported = imported_file(path, line[1])
            self.imports[path].append((imported, listed(line[0])))
            self._load(imported)

    def named(self, name: str) -> list[Declaration]:
        """Return all declarations with this spelling."""
        return [each for each in self.declarations if each.name == name]

    def declared_in(self, scope: Scope, *kinds: Kind) -> list[Declaration]:
        """Return the declarations of some kinds in a scope."""
        return [each for each in self.declarations if each.kind in kinds and each.scope == scope]

    def uses(self, scope: Scope) -> list[Use]:
        """Return the lines of a scope that instantiate a template."""
        return [
            Use(each[0], self._templates[each[1]], each[2] or "", is_conditional=bool(each[3]))
            for each in _USE.finditer(scope.text)
        ]

    def modules_in(self, scope: Scope) -> set[Scope]:
        """Return the templates that a scope uses, at any depth."""
        direct = {each.template for each in self.uses(scope)}
        return direct.union(*map(self.modules_in, direct))

    def visibility(self, declared: Declaration, file: str) -> Visibility:
        """Return how the top level of a file sees a declaration."""
        found = Visibility.NONE
        # Where its type is expected, a variant can be named without an import.
        if declared.kind is Kind.VARIANT and declared.name in words(self.texts[file]):
            is_inside = declared.scope.template and declared.scope.file == file
            found = Visibility.NONE if is_inside else Visibility.UNLISTED
        if declared.scope.template:
            return found
        if declared.scope.file == file:
            return Visibility.DECLARED_OR_LISTED
        for imported, names in self.imports[file]:
            is_listed = declared.name in names or declared.parent in names
            if is_listed and self.visibility(declared, imported):
                return Visibility.DECLARED_OR_LISTED
            if not names and self.visibility(declared, imported):
                found = Visibility.UNLISTED
        return found


def is_shipped(path: str) -> bool:
    """Return true for a file of the shipped library."""
    return path.startswith(_SHIPPED)


def imported_file(importing: str, written: str) -> str:
    """Return the path of the file that an import names."""
    beside = posixpath.normpath(posixpath.join(posixpath.dirname(importing), written))
    if written.startswith("."):
        return beside
    if is_shipped(importing) and (LIBRARY / beside.removeprefix(_SHIPPED)).exists():
        return beside
    return _SHIPPED + written


@cache
def _shipped_text(path: str) -> str:
    return normalized((LIBRARY / path.removeprefix(_SHIPPED)).read_text(encoding="utf-8"))
