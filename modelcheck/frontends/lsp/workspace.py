"""The editor's files, saved or not, and the cached result of parsing and resolving each."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from functools import cached_property, lru_cache
from pathlib import Path

from attrs import Factory

from modelcheck.core.model.model import Model
from modelcheck.explaining.lint.lint import no_fairness
from modelcheck.frontends.lsp.index import Index, index_of
from modelcheck.language.loading import import_paths, loader, shipped
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse, parse_partly
from modelcheck.language.resolve.file import Parsed
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.language.resolve.symbols.uses import Uses
from modelcheck.pipelines.proofs.errors import extension_errors
from modelcheck.support.diagnostics import Collector, Diagnostic, Severity, SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Source, real_path


@define(eq=False)
class Analysis:
    """The result of parsing and resolving one version of a file and its imports.

    parsed       the declarations that have no syntax error
    file         the resolved file; None if it has errors
    imports      the source of each import, by the importing file and the path as written
    models       the models of the checks that `close_checks` has instantiated so far
    diagnostics  the errors and warnings that need no search; `close_checks` adds to them
    """

    source: Source
    parsed: tree.File
    uses: Uses = Factory(Uses)
    file: File | None = None
    imports: dict[tuple[str, str], Source | None] = Factory(dict)
    models: dict[str, Model | None] = Factory(dict)
    diagnostics: tuple[Diagnostic, ...] = ()
    _closing: threading.Lock = Factory(threading.Lock)

    @property
    def module(self) -> SymbolTable:
        """The names that the file declares and imports."""
        return self.uses.modules.get(self.source.path) or SymbolTable(self.source, self.parsed)

    @property
    def sources(self) -> dict[str, Source]:
        """The file and all that it imports, by path."""
        return {source.path: source for source in (*self.imports.values(), self.source) if source}

    @property
    def errors(self) -> list[Diagnostic]:
        """The diagnostics whose severity is error."""
        return [
            diagnostic for diagnostic in self.diagnostics if diagnostic.severity is Severity.ERROR
        ]

    @cached_property
    def index(self) -> Index:
        """The symbol index of the file and its imports, built on first use."""
        return index_of(self.uses)

    def close_checks(self, wanted: Callable[[], bool] = lambda: True) -> None:
        """Instantiate each check and collect its diagnostics, while `wanted()` is true."""
        if self.file is None:
            return
        with self._closing:
            for name in self.file:
                if name in self.models or not wanted():
                    continue
                try:
                    check = self.file[name]
                except SpecError as error:
                    self.models[name] = None
                    self.diagnostics += error.diagnostics
                else:
                    self.models[name] = check.model
                    self.diagnostics += tuple(filter(None, [no_fairness(check)]))


@define(eq=False)
class Workspace:
    """The files that the editor works on, with their cached analyses.

    Paths are absolute. Several threads may use a workspace at once.

    buffers  the texts of the open files, which take precedence over the files on disk
    folders  the directories to search for files that import a given file
    """

    buffers: dict[str, str] = Factory(dict)
    folders: list[str] = Factory(list)
    latest: dict[str, Analysis] = Factory(dict)
    _analysing: threading.Lock = Factory(threading.Lock)

    def source(self, path: str) -> Source:
        """Return a file's text from its editor buffer, or else from disk. Raises SpecError."""
        text = self.buffers.get(path)
        if text is None:  # the editor may have opened the file through a link
            by_real_path = {
                real_path(buffer_path): text for buffer_path, text in self.buffers.copy().items()
            }
            text = by_real_path.get(real_path(path))
        return Source(path, loader.read_source(Path(path)).text if text is None else text)

    def analysis(self, path: str) -> Analysis:
        """Return the analysis of a file, cached until the file or an import changes.

        Raises SpecError if the file cannot be read.
        """
        with self._analysing:
            if path not in self.latest or not self.is_current(self.latest[path]):
                self.latest[path] = self._analyse(self.source(path))
            return self.latest[path]

    def is_current(self, analysis: Analysis) -> bool:
        """Return true if neither the file nor its imports have changed since the analysis."""
        pairs = ((old, self._text(imported(*key))) for key, old in analysis.imports.items())
        return self._text(analysis.source.path) == analysis.source.text and all(
            (old and old.text) == new for old, new in pairs
        )

    def _text(self, path: str | None) -> str | None:
        with suppress(SpecError):
            return None if path is None else self.source(path).text
        return None

    def read_import(self, importing: str, written: str) -> Parsed | None:
        """Find and parse an imported file; None if absent. Raises SpecError, NotAModelFile."""
        found = import_paths.find_import(importing, written)
        if found is None:
            return None
        path = os.path.abspath(found)
        return _parsed(path, self.source(path).text)

    def _analyse(self, source: Source) -> Analysis:
        syntax = Collector()
        made = Analysis(source, parse_partly(source, syntax))

        def read(importing: str, written: str) -> Parsed | None:
            path = imported(importing, written)
            text = self._text(path)
            made.imports[importing, written] = None if text is None else Source(path or "", text)
            return self.read_import(importing, written)

        # Resolve the declarations that parse, even if others do not, so that their names are known.
        try:
            made.file = loader.load_tree(source, made.parsed, read, made.uses)
            made.diagnostics = (*made.file.warnings, *made.file.proof_errors())
            if not made.file.is_proof_file:
                made.diagnostics += extension_errors(source, made.parsed, read, shipped.is_library)
        except SpecError as error:
            made.diagnostics = error.diagnostics
        if syntax.errors:
            made.file = None
            made.diagnostics = tuple(syntax.errors)
        return made

    def importers(self, paths: Collection[str]) -> set[str]:
        """Return the files that import any of `paths`, directly or indirectly."""
        written = {path: _saved_imports(path) for path in set(self._files(paths))}
        written |= {path: import_paths.imports_in(text) for path, text in self.buffers.items()}
        found = set[str]()
        last = set(paths)
        while last:
            names = tuple(map(os.path.basename, last))
            last = {
                path
                for path, imports in written.items()
                if any(
                    import_path.endswith(names) and imported(path, import_path) in last
                    for import_path in imports
                )
            } - found
            found |= last
        return found

    def link_among(self, paths: Collection[str]) -> str | None:
        """Return a symbolic link in the workspace that points to one of `paths`, if any."""
        real = set(map(os.path.realpath, paths))
        links = filter(os.path.islink, self._files(paths))
        return next((link for link in links if os.path.realpath(link) in real), None)

    def _files(self, beside: Collection[str]) -> Iterator[str]:
        for folder in {os.path.dirname(path) for path in beside}:
            yield from map(str, Path(folder).glob(f"*{shipped.SUFFIX}"))
        for root in self.folders:
            for folder, inner, names in os.walk(root):
                inner[:] = [name for name in inner if name[0] != "." and name != "node_modules"]
                yield from (os.path.join(folder, n) for n in names if n.endswith(shipped.SUFFIX))


def imported(importing: str, written: str) -> str | None:
    """The path of the file that an import names; None if there is none."""
    found = import_paths.imported(importing, written)
    return None if found is None else os.path.abspath(found)


@lru_cache(maxsize=64)
def _parsed(path: str, text: str) -> Parsed:
    source = Source(path, text)
    return source, parse(source)


def _saved_imports(path: str) -> list[str]:
    """The paths that a file on disk imports, as written."""
    with suppress(OSError, SpecError):
        status = os.stat(path)
        return _imports(path, status.st_mtime_ns, status.st_size)
    return []


@lru_cache(maxsize=4096)
def _imports(path: str, *_version: int) -> list[str]:
    return import_paths.imports_in(loader.read_source(Path(path)).text)
