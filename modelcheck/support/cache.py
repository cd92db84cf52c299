"""A disk cache for generated code, syntax trees and parser tables. Cache failures are ignored.

A key contains everything that its entry depends on, so no entry is ever stale. An entry begins with
a digest of key and content, which detects corruption. Entries are executed as the user, and an
attacker can compute digests too, so the folder and the entry must belong to the user and be
writable by nobody else. `load` and `store` are for data that is never executed, in a folder that
the user names. `prebuilt` also reads the entries that came with the wheel, which are as trusted as
the code beside them.
"""

from __future__ import annotations

import os
import re
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache
from hashlib import sha256
from pathlib import Path

from modelcheck.support.writing import remove_inside, write_inside

_PREBUILT = Path(__file__).parents[1] / "shipped" / "prebuilt"
"""The entries that `.ci/prebuild.py` has put into the wheel. A checkout has no such folder."""

_STARTED_NS = time.time_ns()
_MOST_BYTES = 256 << 20
_DIGEST_BYTES = sha256().digest_size
_SUFFIXES = (".py", ".lark", ".c", ".h", ".bc")
_ENTRY = re.compile(r"[0-9a-f]{64}(\.[0-9a-f]{16})?")


def cached(key: Sequence[str], make: Callable[[], bytes]) -> bytes:
    """Return the cached bytes for a key; on a miss, call `make` and store its result.

    Exceptions from `make` propagate.
    """
    content = read_entry(key)
    if content is None:
        content = make()
        write_entry(key, content)
    return content


def prebuilt(key: Sequence[str], make: Callable[[], bytes]) -> bytes:
    """Do as `cached`, unless the wheel has the entry.

    The wheel may come from any machine, so the key must name all that the content needs to run.
    """
    content = _read(_PREBUILT / _name(key), lambda _: True, marks_use=False)
    return cached(key, make) if content is None else content


def read_entry(key: Sequence[str]) -> bytes | None:
    """Return the bytes that the user's cache has for a key; None if it has no valid entry."""
    path = _path(key)
    return None if path is None else _read(path, _is_private)


def write_entry(key: Sequence[str], content: bytes) -> None:
    """Store bytes for a key in the user's cache, replacing any earlier entry."""
    if (path := _path(key)) is not None:
        with suppress(OSError):
            _write(path, content)


def is_cached(key: Sequence[str]) -> bool:
    """Return true if the user's cache has a valid entry for the key."""
    return read_entry(key) is not None


def load(folder: Path, key: Sequence[str]) -> bytes | None:
    """Return the bytes that `store` wrote for a key in `folder`, or None.

    The entry's owner is not checked, because CI services restore files with any owner.
    """
    return _read(folder / _name(key), lambda _: True)


def store(folder: Path, key: Sequence[str], content: bytes) -> None:
    """Write a cache entry into `folder`; if the folder is new, also give it a `.gitignore`."""
    with suppress(OSError):
        if not folder.exists():
            write_inside(folder, folder / ".gitignore", b"*\n")
        _write(folder / _name(key), content)


@cache
def code_digest() -> str:
    """Return a hash of the package's source and bitcode, for keys that other machines may share.

    A version number would not change while the code is being edited.
    """
    digests = (sha256(Path(path).read_bytes()).digest() for path in _code())
    return sha256(b"".join(digests)).hexdigest()


@cache
def code_stamp() -> str:
    """Return what identifies the installed code in keys of the user's cache, if `is_code_current`.

    It comes from the times of the files, since reading them would take a tenth of a short check.
    """
    return sha256(repr((__file__, _file_times(len(sys.modules)))).encode()).hexdigest()


def is_code_current() -> bool:
    """Return true if the user's cache is on, and the files have the code that is running.

    After an upgrade or an edit of the package, a process that is still running has other code than
    the files. It must neither read nor write entries whose key is the stamp of those files.
    """
    if user_folder() is None:
        return False
    code_stamp()  # look at the files first: a change after this line is seen below
    times = _file_times(len(sys.modules))
    return bool(times) and max(times)[0] <= _STARTED_NS


@cache
def _file_times(imported: int) -> list[tuple[int, int, int]]:
    """Look at the files. That takes milliseconds, so it is repeated only after further imports."""
    with suppress(OSError):
        # No tool can set `st_ctime`. But on Windows it is the time of creation, hence the others.
        statuses = map(os.stat, _code())
        return [(status.st_ctime_ns, status.st_mtime_ns, status.st_size) for status in statuses]
    return []


@cache
def _code() -> list[str]:
    # Every command lists these files, and `rglob` with a sort of paths takes several times as long.
    paths = []
    for folder, folders, names in os.walk(Path(__file__).parents[1]):
        folders[:] = [name for name in folders if name != "__pycache__"]
        paths += [f"{folder}{os.sep}{name}" for name in names if name.endswith(_SUFFIXES)]
    return sorted(paths)


def _name(key: Sequence[str]) -> str:
    digests = b"".join(sha256(part.encode(errors="surrogatepass")).digest() for part in key)
    return sha256(digests).hexdigest()


def _path(key: Sequence[str]) -> Path | None:
    return (folder := user_folder()) and folder / _name(key)


def user_folder(*, create: bool = True) -> Path | None:
    """Return the folder of the user's cache; None if the cache is off or cannot be trusted."""
    base = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    folder = Path(base, "modelcheck")
    with suppress(OSError):
        if folder.is_absolute() and os.environ.get("MODELCHECK_CACHE") != "off":
            if create:
                folder.mkdir(parents=True, exist_ok=True, mode=0o700)
            return folder if _is_private(folder.lstat()) else None
    return None


def _is_private(status: os.stat_result) -> bool:
    return os.name == "nt" or (status.st_uid == os.geteuid() and not status.st_mode & 0o022)


def _digest(path: Path, content: bytes) -> bytes:
    return sha256(path.name.encode() + content).digest()


def _read(
    path: Path, is_trusted: Callable[[os.stat_result], bool], *, marks_use: bool = True
) -> bytes | None:
    with suppress(OSError):
        if not path.is_file():  # a pipe would block
            return None
        with path.open("rb") as file:
            digest = file.read(_DIGEST_BYTES)
            content = file.read()
            if is_trusted(os.fstat(file.fileno())) and digest == _digest(path, content):
                if marks_use:  # for `_trim`
                    with suppress(OSError):
                        os.utime(path)
                return content
    return None


def _write(path: Path, content: bytes) -> None:
    """Write an entry atomically, and now and then delete old ones."""
    write_inside(path.parent, path, _digest(path, content) + content, is_private=True)
    if path.name.startswith("00"):  # one in 256
        _trim(path.parent)


def _trim(folder: Path) -> None:
    """Delete the least recently used entries above the size limit, and no other files."""
    left = _MOST_BYTES
    is_own_folder = folder == user_folder(create=False)
    entries = (entry for entry in os.scandir(folder) if _ENTRY.fullmatch(entry.name))
    for entry in sorted(entries, key=lambda entry: -entry.stat().st_mtime):
        left -= entry.stat().st_size
        # In a folder that the user has named, another tool's files may be named by hashes too.
        if left < 0 and (is_own_folder or _read(Path(entry), lambda _: True) is not None):
            remove_inside(folder, Path(entry))
