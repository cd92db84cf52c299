"""Finds and reads model files, both the user's own and those shipped with the package.

An argument that is spelled as a path is never a shipped file: one that ends in `.model`, begins
with `./` or `../`, is absolute, or is a `Path`. Any other, such as `fencing/fenced_leader`, is
looked up on disk, then among the shipped protocols, and then in the library. A copy of a shipped
protocol below `./protocols` takes its place, so that an edit in a checkout counts.

A directory stands for its files, except hidden ones and those of installed Python packages.
Imports have their own rule, in `import_paths.py`.
"""

from __future__ import annotations

import os
import re
from itertools import chain
from pathlib import Path

from modelcheck.support.diagnostics import Diagnostic, SpecError, listing, near
from modelcheck.support.source import Source, is_local, real_path
from modelcheck.support.text import visible

SUFFIX = ".model"
LARGEST_FILE = 10_000_000
_COPIES = Path("protocols")
_PACKAGE = Path(__file__).resolve().parents[2]


def protocols_directory() -> Path:
    """Return the directory of the shipped protocols, in an installed package or a checkout."""
    return _directory("protocols")


def specs_directory() -> Path:
    """Return the directory of the shipped library files (`specs/`)."""
    return _directory("specs")


def document(name: str) -> Path:
    """Return the path of a shipped file from docs/, such as `tour.toml`.

    pyproject.toml puts these files into the wheel.
    """
    return _directory("docs") / name


def _directory(name: str) -> Path:
    installed = _PACKAGE / "shipped" / name
    return installed if installed.is_dir() else _PACKAGE.parent / name


def find(argument: str | os.PathLike[str]) -> Path:
    """Resolve a path or a shipped name to a file or directory. Raises SpecError if none exists."""
    path = os.fspath(argument)
    found = look_up(path) if isinstance(argument, str) else on_disk(path)
    if found is not None:
        return found
    names = [*siblings(path), *shipped_names()]
    close = [visible(name) for name in near(path, names)]
    help = (f"did you mean {listing(close, 'or')}?",) if close else ()
    if (name := path.removesuffix(SUFFIX)) in shipped_names():
        help = (f"a path never names a shipped file; for that, use the name `{name}`",)
    if re.fullmatch(r"[A-Z]\w*=.+", path):
        help = (f"to set it, write `-D {path}`",)
    raise _file_error("no-such-file", f"no file `{path}`", help=help)


def require_on_disk(path: str) -> None:
    """Raise SpecError unless `path` exists on disk; the names of shipped files do not count."""
    if on_disk(path) is None:
        raise _file_error("no-such-file", f"no file `{path}`")


def on_disk(path: str) -> Path | None:
    """The user's own file or directory that `path` names, None if there is none."""
    found = _below(Path(), path)
    return found and shown(found)


def look_up(path: str) -> Path | None:
    """The file or directory that `path` names, on disk or shipped; None if there is none."""
    if found := on_disk(path):
        return found
    # `./consensus` is explicitly local. If it is missing, the shipped folder must not stand in.
    if is_local(path) or path.endswith(SUFFIX) or ".." in Path(path).parts:
        return None
    if os.path.lexists(path) or os.path.lexists(path + SUFFIX):  # nor for a broken link
        return None
    if found := _below(protocols_directory(), path):
        return shown(_own_copy(found))
    found = _below(specs_directory(), path)
    return found and shown(found)


def _below(root: Path, path: str) -> Path | None:
    if not path or "\0" in path:
        return None
    with_suffix = root / f"{path}{SUFFIX}"
    is_complete = path.endswith(SUFFIX) or os.path.basename(path) in ("", ".", "..")
    if not is_complete and os.path.isfile(with_suffix):
        return with_suffix
    return root / path if os.path.exists(root / path) else None


def _own_copy(protocol: Path) -> Path:
    copy = _COPIES / protocol.relative_to(protocols_directory())
    return copy if os.path.exists(copy) else protocol


def shown(path: Path) -> Path:
    """Return a path for display: relative to the working directory if it is inside that."""
    if not path.is_absolute():
        return path
    try:
        return path.relative_to(Path.cwd())
    except ValueError, FileNotFoundError:  # it lies elsewhere, or the directory is gone
        return path


def called(path: str) -> str:
    """Return a file's display name: `fencing/fenced_leader` if it is shipped, else its path."""
    absolute = Path(path).absolute()
    copies = [_COPIES.absolute()] if os.path.exists(_COPIES) else []
    for root in (*copies, protocols_directory(), specs_directory()):
        if absolute.is_relative_to(root):
            name = absolute.relative_to(root).with_suffix("").as_posix()
            found = look_up(name)
            if found is not None and found.absolute() == absolute:
                return name
    return path


def files(path: str) -> list[Path]:
    """Return the file at `path`, or the sorted model files of a directory. Raises SpecError."""
    found = find(path)
    if not found.is_dir():
        if os.path.isdir(path) and _models_in(Path(path)):
            # To choose either would let a command pass without a look at the other.
            headline = f"`{path}` is both a model file and a directory of models"
            advice = f"write `{path}{SUFFIX}` for the file, or `{path}/` for the directory"
            raise _file_error("ambiguous-argument", headline, help=(advice,))
        return [found]
    inside = _models_in(found)
    if not inside:
        raise _file_error("empty-directory", f"no `*{SUFFIX}` file in `{path}`")
    return inside


def skipped_in(directory: Path) -> list[Path]:
    """Return the folders and files that `files` leaves out although they have models of the user.

    Cost: it lists every folder that is left out, up to its first such model. Raises SpecError.
    """
    from modelcheck.language.parse.foreign_files import is_foreign

    def is_users_model(path: Path) -> bool:
        is_installed = Path(real_path(path)).is_relative_to(_PACKAGE)
        return os.path.isfile(path) and not is_installed and not is_foreign(path)

    def has_model(path: Path) -> bool:
        inside = (Path(here, name) for here, _, names in os.walk(path) for name in names)
        candidates = (file for file in chain([path], inside) if file.name.endswith(SUFFIX))
        return any(map(is_users_model, candidates))

    return [path for path in _entries(directory) if is_skipped(path.name) and has_model(path)]


def _models_in(directory: Path) -> list[Path]:
    """Return the model files below a directory, and broken links, so that reading them fails."""
    return [path for path in _entries(directory) if not is_skipped(path.name)]


def is_skipped(name: str) -> bool:
    """Return true for the name of a file or folder that is left out below a directory.

    A virtual environment has all shipped protocols, and other programs' `.model` files.
    """
    return name.startswith(".") or name == "site-packages"


def _entries(directory: Path) -> list[Path]:
    """List the model files below a directory, and the folders that it skips. Raises SpecError."""

    def raise_unreadable(error: OSError) -> None:
        raise _unreadable(error.filename, error)

    found: list[Path] = []
    seen: set[str] = set()
    for here, below, names in os.walk(directory, onerror=raise_unreadable, followlinks=True):
        if (real := os.path.realpath(here)) in seen:
            below.clear()
            continue
        seen.add(real)
        found += (Path(here, name) for name in below if is_skipped(name))
        found += (Path(here, name) for name in names if name.endswith(SUFFIX))
        below[:] = sorted(name for name in below if not is_skipped(name))
    return sorted(found, key=lambda path: path.relative_to(directory).parts)


def read(path: Path) -> bytes:
    """Read a model file's bytes. Raises SpecError if it is missing, unreadable or too large."""
    name = path.as_posix()
    if os.path.exists(path) and not path.is_file():
        raise _file_error("not-a-file", f"`{name}` is not a file")
    if name.endswith(SUFFIX) and os.path.isfile(path) and not leads_to_model(path):
        # A folder, a shell's `*.model` and pytest all pick up such a link by its name.
        headline = f"`{name}` is a link to a file whose name does not end in `{SUFFIX}`"
        raise _file_error("not-a-model-file", headline, help=("rename that file, or copy it here",))
    try:
        with path.open("rb") as file:
            data = file.read(LARGEST_FILE + 1)
    except FileNotFoundError:
        raise _file_error("no-such-file", f"no file `{name}`") from None
    except OSError as error:
        raise _unreadable(name, error) from None
    if len(data) > LARGEST_FILE:
        limit = f"a specification has at most {LARGEST_FILE:,} bytes"
        raise _file_error("file-too-large", f"`{name}` is too large", notes=(limit,))
    return data


def protocols() -> list[Path]:
    """Return the paths of all shipped protocols, preferring copies in `./protocols`.

    Their proof files are left out. Each protocol names its own.
    """
    paths = (path for path in _models_in(protocols_directory()) if not path.stem.endswith("_proof"))
    return [shown(_own_copy(path)) for path in paths]


def library() -> list[Path]:
    """Return the paths of all shipped library files."""
    return [shown(path) for path in _models_in(specs_directory())]


def shipped_names() -> list[str]:
    """Return the short names of all shipped files, such as `fencing/fenced_leader`."""
    return [
        path.relative_to(root).with_suffix("").as_posix()
        for root in (protocols_directory(), specs_directory())
        if root.is_dir()
        for path in _models_in(root)
    ]


def is_library(source: Source) -> bool:
    """Return true for one of the shipped library files, which the test suite has type-checked."""
    return Path(source.real_path).is_relative_to(real_path(specs_directory()))


def leads_to_model(path: Path) -> bool:
    """Return true if the path ends in `.model` after all symbolic links are followed.

    Diagnostics quote the files that are read, so an untrusted model or link must not be able to
    name an arbitrary file.
    """
    return os.path.realpath(path).endswith(SUFFIX)


def siblings(path: str) -> list[str]:
    """Return the model files in the directory of `path`, as suggestions for a misspelt path."""
    parent = Path(path).parent
    try:
        beside = sorted(filter(os.path.isfile, parent.glob(f"*{SUFFIX}")))
        return [
            (sibling if path.endswith(SUFFIX) else sibling.with_suffix("")).as_posix()
            for sibling in beside
        ]
    except OSError, ValueError:
        return []


def _unreadable(name: str, error: OSError) -> SpecError:
    reason = (error.strerror or type(error).__name__).lower()
    return _file_error("unreadable-file", f"cannot read `{name}`: {reason}")


def _file_error(
    id: str, headline: str, *, notes: tuple[str, ...] = (), help: tuple[str, ...] = ()
) -> SpecError:
    return SpecError([Diagnostic(id, headline, notes=notes, help=help)])
