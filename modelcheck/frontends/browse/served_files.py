"""The models that `modelcheck browse` serves. Each is read again after it has been saved."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from modelcheck.language.loading import import_paths, loader, shipped
from modelcheck.language.loading.file import File, saved_after
from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import real_path

_EXTENDS = re.compile(r'^extends *"', re.MULTILINE)
_PROOF_IMPORT = re.compile(r'^proof +import *"([^"\n]*)"', re.MULTILINE)


@frozen
class Version:
    """A file as it was read at a time of day, when it had this `stamp`."""

    file: File
    stamp: str
    read_at: str


def name_of(path: Path) -> str:
    """Return the name under which a model is served."""
    return shipped.called(path.as_posix())


class ServedFiles:
    """The models by their names.

    named   the names of those that the user has named, or that are in the user's `folder`
    saved   the names of those that have changed since they were first read
    """

    def __init__(
        self, paths: Iterable[Path], named: Iterable[Path] = (), folder: Path | None = None
    ) -> None:
        self.paths = {name_of(path): path for path in paths}
        self.named = list(map(name_of, named))
        self.saved: set[str] = set()
        self._folder = folder
        self._versions: dict[str, Version] = {}

    def look_into_folder(self) -> None:
        """Bring `named` up to date with the models that have been added and removed."""
        if self._folder is None:
            return
        paths: list[Path] = []
        with suppress(SpecError):  # the folder is empty by now
            paths = shipped.files(f"{self._folder}/")
        found = {name_of(path): path for path in _without_proof_files(paths)}
        self.saved -= set(self.named) - found.keys()
        self.named = list(found)
        # A file that is gone keeps its page, which shows the error until the file is back.
        self.paths |= found

    def listed(self) -> dict[str, Path]:
        """Return the models of the index: the user's own, or else all that are served."""
        if self._folder is None and set(self.named) <= set(shipped.shipped_names()):
            return self.paths
        return {name: self.paths[name] for name in self.named}

    def stamp(self, name: str) -> str:
        """Return a text that changes when the file, or one that it imports, is saved."""
        return import_paths.stamp([self.paths[name]])

    def current(self, name: str) -> Version:
        """Return the file as it is on disk. Raises SpecError."""
        version = self._versions.get(name)
        while (stamp := self.stamp(name)) != (version and version.stamp):
            if version is not None:
                self.saved.add(name)
            previous = None if version is None else version.file
            file = saved_after(loader.load_file(self.paths[name]), previous)
            version = self._versions[name] = Version(file, stamp, time.strftime("%H:%M:%S"))
        assert version is not None
        return version

    def load(self, called: str) -> File:
        """Load the model that a record names, and serve it from now on. Raises SpecError."""
        path = shipped.find(called)
        self.paths.setdefault(name_of(path), path)
        return self.current(name_of(path)).file


def _without_proof_files(paths: Sequence[Path]) -> list[Path]:
    """Leave out each proof file that one of the designs names, which has its checks and proofs."""
    proof_files = set()
    named = set()
    for path in paths:
        with suppress(SpecError):  # the index shows why it cannot be read
            if _EXTENDS.search(text := text_of(shipped.read(path), "replace")):
                proof_files.add(path)
                continue
            for name in _PROOF_IMPORT.findall(text):
                if found := import_paths.imported(str(path), name):
                    named.add(real_path(found))
    return [path for path in paths if path not in proof_files or real_path(path) not in named]
