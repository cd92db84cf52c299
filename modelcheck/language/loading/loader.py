"""Takes a model file from its path or text to a `File`.

The stages are decode, parse and resolve. Each raises `SpecError` with everything that it has found
wrong, or hands on a result that the next one can rely on. Lark is imported on first use.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path

from attrs import evolve

from modelcheck.language.loading import import_paths, shipped
from modelcheck.language.loading.file import File
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.language.loading.versions import Versions
from modelcheck.language.parse import tree
from modelcheck.language.parse.decode import decode as decode  # the commands get it from here
from modelcheck.language.parse.stored import parse, parse_library
from modelcheck.language.parse.tree import Import
from modelcheck.language.resolve.file import Read
from modelcheck.language.resolve.proof_file import named_proof_file, resolve_any
from modelcheck.language.resolve.symbols.uses import UNWANTED, Uses
from modelcheck.support.diagnostics import Collector, SpecError
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.source import Source, real_path


def load(path: str | os.PathLike[str]) -> File:
    """Load a model file by its path or its shipped name. Raises SpecError.

    >>> load("fencing/fenced_leader").path
    'protocols/fencing/fenced_leader.model'
    >>> load("fencing/fence_leader")
    Traceback (most recent call last):
    modelcheck.support.diagnostics.SpecError: no file `fencing/fence_leader`
    """
    return load_file(shipped.find(path))


def load_file(path: Path) -> File:
    """Load the model file at exactly this path, without any lookup. Raises SpecError."""
    file = load_source(read_source(path))
    return evolve(file, versions=Versions(file.resolved.sources))


@deep_recursion()
def load_source(source: Source) -> File:
    """Load a model file from text in memory, reading its imports from disk. Raises SpecError."""
    return load_parsed(source, parse(source))


def load_parsed(source: Source, parsed: tree.File) -> File:
    """Resolve a file that is already parsed, reading its imports from disk. Raises SpecError."""
    return load_tree(source, parsed, import_reader())


@deep_recursion()
def _load_proof_file(design: File) -> File | None:
    """Load the proof file that a design names with `proof import`, if any. Raises SpecError."""
    read = import_reader(design.resolved.sources)
    named = named_proof_file(design.syntax, read)
    return None if named is None else load_tree(*named, read)


@deep_recursion()
def proof_file_path(design: File) -> Path | None:
    """Return the absolute path of a design's proof file, without loading it. Raises SpecError."""
    named = named_proof_file(design.syntax, import_reader(design.resolved.sources))
    return None if named is None else Path(os.path.abspath(named[0].path))


def import_reader(loaded: Iterable[Source] = ()) -> Read:
    """Return a function that parses each import once, and reads it from disk unless `loaded`."""
    return partial(_read_import, known={}, loaded={source.real_path: source for source in loaded})


@rejecting_long_chains()
def load_tree(source: Source, parsed: tree.File, read: Read, uses: Uses | None = None) -> File:
    """Resolve a file that is already parsed, using `read` for its imports. Raises SpecError."""
    try:
        resolved = resolve_any(
            source, parsed, read, import_paths.importable, uses or UNWANTED, shipped.is_library
        )
    except SpecError as error:
        imports = [
            declaration for declaration in parsed.declarations if isinstance(declaration, Import)
        ]
        origins = {name.name: import_.path for import_ in imports for name in import_.names}
        origins |= {import_.path: import_.path for import_ in imports if not import_.names}
        raise import_paths.offering_local(error, source.path, origins) from None
    return File(source.path, resolved, load_proof_file=_load_proof_file)


def read_source(path: Path) -> Source:
    """Read and decode a model file. Raises SpecError."""
    return decode(path.as_posix(), shipped.read(path))


@deep_recursion()
def declared_names(source: Source, kind: str) -> list[str]:
    """Return the names of each "check" or "proof" that parses, whatever errors the file has."""
    from modelcheck.language.parse.parser import parse_partly

    wanted: type[tree.Check | tree.Proof] = tree.Check if kind == "check" else tree.Proof
    declarations = parse_partly(source, Collector()).written
    return [
        declaration.name.name for declaration in declarations if isinstance(declaration, wanted)
    ]


@deep_recursion()
def format_source(source: Source) -> str:
    """Return a source text in canonical layout. Raises SpecError if it does not parse.

    All lines end as the first line of the source does: with LF or with CRLF.
    """
    from modelcheck.language.parse.formatter import format_text

    first_line, line_feed, _ = source.text.partition("\n")
    ending = "\r\n" if line_feed and first_line.endswith("\r") else "\n"
    return format_text(source).replace("\n", ending)


def _read_import(
    importing: str,
    path: str,
    known: dict[Path, tuple[Source, tree.File]],
    loaded: Mapping[str, Source],
) -> tuple[Source, tree.File] | None:
    """Read and parse an imported file, unless it is `known`; None if it does not exist.

    Raises NotAModelFile.
    """
    if (found := import_paths.find_import(importing, path)) is None:
        return None
    if found not in known:
        source = loaded.get(real_path(found)) or read_source(shipped.shown(found))
        known[found] = source, (parse_library if shipped.is_library(source) else parse)(source)
    return known[found]
