"""Resolves command-line arguments to loaded files and the selected checks or proofs."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click
from attrs import Factory

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.events import Selected
from modelcheck.frontends.commands.terminal import AS_EXPECTED
from modelcheck.frontends.commands.usage_errors import ambiguous_argument, skipped_models
from modelcheck.frontends.running.proof_names import named_proofs, proofs_in_directory
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, unknown_check
from modelcheck.language.loading.loader import load_file
from modelcheck.pipelines.proofs.usage_errors import unknown_proof
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.effort import charged_to
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span, real_path

if TYPE_CHECKING:
    from modelcheck.frontends.commands.file_cache import CachedFile, FileCache


_CHECK = re.compile(r"[a-z][a-z0-9_]*")
_PROOF = re.compile(r"[A-Z][A-Za-z0-9_]*")


@frozen
class Selection:
    """The files, and the checks or proofs in them, that a command line selects.

    arguments   the positional arguments: files, directories, and names of checks or proofs
    names       the checks or proofs given with `--name`
    paths_only  every argument is a path on disk: not a check, a proof or a shipped file
    """

    arguments: Sequence[str]
    names: Sequence[str] = ()
    paths_only: bool = False

    @property
    def has_only_paths(self) -> bool:
        """True if neither an option nor an argument can select a check."""
        return not self.names and (self.paths_only or all(map(_is_path, self.arguments[1:])))


def _is_path(word: str) -> bool:
    """A directory counts even if a check has its name, because `Loader.load` rejects that."""
    if os.path.isdir(word) and not os.path.exists(word + shipped.SUFFIX):
        return True
    return word.endswith(shipped.SUFFIX) or not word.replace(".", "_").isidentifier()


@define
class Loader:
    """Loads the files of a command. A file that cannot be loaded is reported and skipped.

    proofs  whether names select proofs instead of checks
    inside  the files that were found in a directory, and that no argument names itself
    cache   if given, a file whose result it has is not loaded; the selection must have no names
    before_prove  whether `prove` runs next on the same paths, so that no check need be left
    """

    out: Console
    proofs: bool = False
    files: list[File] = Factory(list)
    inside: list[File] = Factory(list)
    cache: FileCache | None = None
    before_prove: bool = False
    _paths: set[str] = Factory(set)
    _in_order: list[File | CachedFile] = Factory(list)

    def load(self, selection: Selection) -> list[tuple[File, list[str]]]:
        """Load the selected files; return each with its selected names, or none to mean all.

        The first argument is a file. A later bare word is a name if a loaded file has a check
        (or proof) of that name, and otherwise a file. A word that is both a name and a path on
        disk is an error, and then nothing is selected.
        """
        return self._announced(self._selected(selection))

    def _selected(self, selection: Selection) -> list[tuple[File, list[str]]]:
        bare_words: list[str] = []
        for number, argument in enumerate(selection.arguments):
            if number > 0 and not selection.paths_only and self._may_be_name(argument):
                bare_words.append(argument)
            else:
                self.load_path(argument, disk_only=selection.paths_only)
        words = list(selection.names)
        for word in bare_words:
            is_name = word in self._names(*self._in_order)
            if is_name and (path := self._hidden_path(word, selection)):
                self.out.report([ambiguous_argument(word, path.as_posix(), proof=self.proofs)])
                self._in_order.clear()
                return []
            if not is_name and shipped.look_up(word):
                self.load_path(word)
            else:
                words.append(word)
        known = self._names(*self.files)
        if not self.has_errors():  # else the name may be in a file that cannot be read
            self.out.report(
                unknown_proof(w, known) if self.proofs else unknown_check(w, self.files)
                for w in words
                if w not in known
            )
        selected = [(file, [n for n in self._names(file) if n in words]) for file in self.files]
        if words and not self.has_errors():
            unmatched = [f.path for f, names in selected if not names and f not in self.inside]
            kind = "proof" if self.proofs else "check"
            self.out.skip(unmatched, f"no {kind} of a selected name")
        return [(file, names) for file, names in selected if names or not words]

    def _announced[AnyFile: File | CachedFile](
        self, selected: list[tuple[AnyFile, list[str]]]
    ) -> list[tuple[AnyFile, list[str]]]:
        counts = {file.path: len(names or self._names(file)) for file, names in selected}
        self.out.emit(Selected(counts))
        for file, names in selected:
            for name, at in self._declared(file).items():
                if not names or name in names:
                    self.out.announce(file.path, name, at)
        return selected

    def to_check(self, selection: Selection) -> list[tuple[File, list[str]]]:
        """Load like `load`, but skip a directory's libraries and mere proofs if more remains."""
        return self._announced(self._without_libraries(self._selected(selection)))

    def to_check_from(
        self, selection: Selection, start: str, options: CheckOptions
    ) -> tuple[CheckOptions, list[tuple[File, list[str]]]]:
        """Load the one check that `--from` is about, and return it with its options."""
        selected = self._selected(selection)
        if len(selected) > 1:
            raise click.UsageError("`--from` takes a single file")
        for file, names in selected:
            if found := starting_from(start, options, self.out, file, names):
                return found[0], self._announced([(file, [found[1]])])
        return options, []

    def to_check_or_cached(self, selection: Selection) -> list[tuple[File | CachedFile, list[str]]]:
        """Like `to_check`, with the files that `cache` has in their places."""
        selected: list[tuple[File | CachedFile, list[str]]] = list(self._selected(selection))
        if not all(isinstance(file, File) for file in self._in_order):
            selected = [(file, []) for file in self._in_order]
        return self._announced(self._without_libraries(selected))

    def _without_libraries[AnyFile: File | CachedFile](
        self, selected: list[tuple[AnyFile, list[str]]]
    ) -> list[tuple[AnyFile, list[str]]]:
        files = [file for file, _ in selected if isinstance(file, File)]
        optional = files if self.before_prove else [file for file in files if file in self.inside]
        to_prove = [file.path for file in optional if _has_only_proofs(file)]
        libraries = [f.path for f in files if f in self.inside and not _has_own_checks(f)]
        kept = [pair for pair in selected if pair[0].path not in (*to_prove, *libraries)]
        if not kept and not (self.before_prove and to_prove):
            return selected
        self.out.skip([path for path in to_prove if path not in libraries], "only proofs, no check")
        return kept

    def has_errors(self) -> bool:
        """Return true if an error has been reported, such as a file that cannot be loaded."""
        return self.out.ledger.exit_code() != AS_EXPECTED

    def _may_be_name(self, argument: str) -> bool:
        # A property is taken for a name too, so that the error can say what it is.
        is_name = (_PROOF if self.proofs else _CHECK).fullmatch(argument)
        if any(map(_CHECK.fullmatch, self._names(*self.files))):  # as in a pipeline's proofs
            is_name = is_name or _CHECK.fullmatch(argument)
        return bool(is_name) or any(argument in file.properties for file in self.files)

    def _hidden_path(self, word: str, selection: Selection) -> Path | None:
        """The path on disk that would be skipped if the word were read as a name."""
        path = shipped.on_disk(word)
        if path is None:
            return None
        # In `check lease.model lease` the file is already named, so the word can only be a check.
        others = (shipped.on_disk(argument) for argument in selection.arguments if argument != word)
        return None if path.is_file() and path in others else path

    def _names(self, *files: File | CachedFile) -> list[str]:
        return [name for file in files for name in self._declared(file)]

    def _declared(self, file: File | CachedFile) -> Mapping[str, Span]:
        if not isinstance(file, File):
            return file.checks
        if not self.proofs:
            return {check.name: check.span for check in file.checks}
        proofs = proofs_in_directory(file) if file in self.inside else named_proofs(file)
        return {proof.name: proof.span for proof in proofs}

    @charged_to("reading")
    def load_path(self, argument: str, *, disk_only: bool = False) -> None:
        """Add the file, or the files of the directory, to `files`."""
        before = len(self.files)
        with self.out.guarded(f"finding {argument}"):
            if disk_only:
                shipped.require_on_disk(argument)
            for path in shipped.files(argument):
                if real_path(path) not in self._paths:
                    self._paths.add(real_path(path))
                    self.out.start_item()
                    with self.out.guarded(f"reading {path.as_posix()}"):
                        self._add(path)
            found = shipped.find(argument)
            if found.is_dir():
                self.inside += self.files[before:]
                self.out.report(map(skipped_models, shipped.skipped_in(found)))
            else:  # an earlier directory may have brought the same file
                named = real_path(found)
                self.inside = [file for file in self.inside if real_path(file.path) != named]

    def _add(self, path: Path) -> None:
        file = (self.cache and self.cache.look_up(path)) or load_file(path)
        if self.proofs and isinstance(file, File) and file.for_proofs is not file:
            # A design stands for the proof file that it names, which a directory may have too.
            file = file.for_proofs
            if real_path(file.path) in self._paths:
                return
            self._paths.add(real_path(file.path))
        self._in_order.append(file)
        if isinstance(file, File):
            self.files.append(file)


def _has_only_proofs(file: File) -> bool:
    """Return false if the proof file has an error, which is reported where that is loaded."""
    try:
        return not file.checks and bool(file.proofs)
    except SpecError:
        return False


def _has_own_checks(file: File) -> bool:
    return file.protocol is not None and not file.is_proof_file


def load_single(out: Console, argument: str, otherwise: str) -> list[File]:
    """Load the one file that an argument names; a list that is empty if loading failed.

    Raises click.UsageError with the message `otherwise` if the argument names several files.
    """
    loader = Loader(out)
    loader.load_path(argument)
    files = loader.files
    if len(files) > 1:
        raise click.UsageError(otherwise)
    return files


def starting_from(
    argument: str, options: CheckOptions, out: Console, file: File, names: Sequence[str]
) -> tuple[CheckOptions, str] | None:
    """Return the options for `--from`, and the name of its check; None after reporting an error."""
    from modelcheck.frontends.running.start import start_of, starting_at  # slow to load

    with out.guarded(f"reading {argument}"):
        start, name = start_of(argument, file, names)
        return starting_at(start, options), name
    return None


def only_check(checks: Iterable[str]) -> str:
    """Return the name of a file's only check. Raises click.UsageError unless there is one."""
    names = list(checks)
    if len(names) != 1:
        raise click.UsageError(f"say which check: {', '.join(names) or 'there is none'}")
    return names[0]


def instance(options: CheckOptions, out: Console, file: File, name: str) -> Check | None:
    """Instantiate a check with the command line's overrides; None after reporting an error."""
    out.start_item()
    with out.guarded(f"instance {name} of {file.path}"):
        return file.instance(name, options.settings, shown=options.shown, private=options.private)
    return None
