"""Finds the files that a model imports.

The text of an import says where its file is, whatever files exist: `"./lease.model"` is relative to
the importing file, and `"lease.model"` is shipped. Neither ever stands in for the other.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from attrs import evolve

from modelcheck.language.loading import shipped
from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import NotAModelFile, is_local, real_path

# The word boundary is tested afterwards: a pattern that begins with a literal is found much faster.
_IMPORTS = [re.compile(rf'{word}(?<!\w{word})\s*"([^"\n]*)"') for word in ("import", "extends")]


def find_import(importing: str, path: str) -> Path | None:
    """Return the regular file that an import names, or None. Reads no file.

    Raises NotAModelFile.
    """
    found = next(filter(os.path.isfile, _locations(importing, path)), None)
    if found is not None and not shipped.leads_to_model(found):
        raise NotAModelFile
    return found


def imported(importing: str, path: str) -> Path | None:
    """Return the file that an import names; None if it is missing or not a model file."""
    try:
        return find_import(importing, path)
    except NotAModelFile:
        return None


def _locations(importing: str, path: str) -> list[Path]:
    """Return the places that the path of an import can denote."""
    if is_local(path):
        return [_local(importing, path)]
    if ".." in Path(path).parts:  # it could lead out of the shipped files
        return []
    return [shipped.specs_directory() / path, shipped.protocols_directory() / path]


def _local(importing: str, path: str) -> Path:
    # A file must import the same files through whichever link it was reached.
    real = real_path(Path(real_path(importing)).parent / path)
    # Diagnostics and editors show the path, so the user's spelling is kept where it is accurate.
    spelled = os.path.normpath(Path(importing).parent / path)
    return Path(spelled if real_path(spelled) == real else real)


def importable(importing: str, path: str) -> list[str]:
    """Return the import paths of the model files in the directory that `path` points into.

    For a path without `./`, the user's files come first, with `./`, and then the shipped ones.
    """
    folder = path[: path.rfind("/") + 1]
    prefixes = [folder] if is_local(path) else [f"./{folder}", folder]
    found: list[str] = []
    for prefix in prefixes:
        for directory in _locations(importing, prefix):
            with suppress(OSError, ValueError):
                found += [
                    prefix + file.name
                    for file in sorted(directory.glob(f"*{shipped.SUFFIX}"))
                    if file.is_file() and real_path(file) != real_path(importing)
                ]
    return list(dict.fromkeys(found))


def offering_local(error: SpecError, importing: str, origins: Mapping[str, str]) -> SpecError:
    """Offer `./` where a shipped file lacks an imported name, and the user has a file of its name.

    origins  for each imported name, the path as it is written; without a list, the path is the name
    """
    diagnostics = []
    for diagnostic in error.diagnostics:
        path = origins.get(str(diagnostic.subject))
        if (
            diagnostic.id == "unknown-import"
            and path
            and f"./{path}" in importable(importing, path)
        ):
            offer = f'`"{path}"` is the shipped file; to import your own, write `"./{path}"`'
            diagnostic = evolve(diagnostic, help=(offer, *diagnostic.help))
        diagnostics.append(diagnostic)
    return SpecError(diagnostics)


def imports_in(text: str) -> list[str]:
    """Return the paths after `import` and `extends` in a source text, which need not parse."""
    return [path for pattern in _IMPORTS for path in pattern.findall(text)]


def with_imports(paths: Iterable[Path]) -> Iterator[tuple[Path, bytes]]:
    """Yield each of the files and of their transitive imports that can be read, with its bytes."""
    todo = list(paths)
    seen = set(map(real_path, todo))
    for path in todo:  # the loop appends the imports that it finds
        with suppress(SpecError, OSError, ValueError):
            data = shipped.read(path)
            yield path, data
            for name in imports_in(text_of(data, "replace")):
                found = imported(str(path), name)
                if found and real_path(found) not in seen:
                    seen.add(real_path(found))
                    todo.append(found)


def stamp(paths: Iterable[Path]) -> str:
    """Return a hash that changes whenever one of the files, or one of their imports, is saved."""
    digest = sha256()
    for path, data in with_imports(paths):
        with suppress(OSError):
            digest.update(repr((str(path), path.stat().st_mtime_ns, len(data))).encode() + data)
    return digest.hexdigest()
