"""From the arguments of a command to files, and to names of checks or proofs in them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from attrs import Factory

from modelcheck import api, shipped
from modelcheck.classes import define
from modelcheck.commands.console import Console
from modelcheck.commands.settings import Options
from modelcheck.model.model import Check
from modelcheck.report.refusals import unknown_proof

_CHECK, _PROOF = re.compile(r"[a-z][a-z0-9_]*"), re.compile(r"[A-Z][A-Za-z0-9_]*")


@define
class Loader:
    """The files of a call. What cannot be loaded is reported, and the rest goes on.

    proofs  the words after the files name proofs, not checks
    inside  the files that were named by their directory
    """

    out: Console
    proofs: bool = False
    files: list[api.File] = Factory(list)
    inside: list[api.File] = Factory(list)
    _paths: set[Path] = Factory(set)

    def load(self, arguments: Sequence[str]) -> list[tuple[api.File, list[str]]]:
        """The files of which something is asked, each with the names asked for; none for all.

        The first argument is a file. A later bare word is a name, unless only a file is called so.
        """
        words: list[str] = []
        for number, argument in enumerate(arguments):
            is_name = (_PROOF if self.proofs else _CHECK).fullmatch(argument)
            if number > 0 and (is_name or any(argument in f.properties for f in self.files)):
                words.append(argument)
            else:
                self._load(argument)
        for word in [w for w in words if w not in self._names(*self.files) and shipped.look_up(w)]:
            words.remove(word)
            self._load(word)
        known = self._names(*self.files)
        if not self.out.codes:  # else the name may be in a file that cannot be read
            self.out.tell(
                unknown_proof(w, known) if self.proofs else api.unknown_check(w, self.files)
                for w in words
                if w not in known
            )
        asked = [(file, [n for n in self._names(file) if n in words]) for file in self.files]
        asked = [(file, names) for file, names in asked if names or not words]
        if self.out.wants_cases:
            from modelcheck.commands.reports import not_run

            for file, names in asked:
                for each in file.proofs if self.proofs else file.checks:
                    if not names or each.name in names:
                        self.out.record(not_run(file.path, each.name, each.span))
        return asked

    def to_check(self, arguments: Sequence[str]) -> list[tuple[api.File, list[str]]]:
        """As `load`, without the libraries in a directory, if there is anything else to check."""
        asked = self.load(arguments)
        return [(f, names) for f, names in asked if f.protocol or f not in self.inside] or asked

    def _names(self, *files: api.File) -> list[str]:
        return [each.name for f in files for each in (f.proofs if self.proofs else f.checks)]

    def _load(self, argument: str) -> None:
        before = len(self.files)
        with self.out.guarded(f"finding {argument}"):
            for path in shipped.files(argument):
                if path not in self._paths:
                    self._paths.add(path)
                    with self.out.guarded(f"reading {path.as_posix()}"):
                        self.files.append(api.load_file(path))
            if shipped.find(argument).is_dir():
                self.inside += self.files[before:]


def instance(options: Options, out: Console, file: api.File, name: str) -> Check | None:
    """A check with the settings of the call; None if that is refused, which has been reported."""
    with out.guarded(f"instance {name} of {file.path}"):
        return file.instance(name, options.settings, options.faults, options.shown)
    return None
