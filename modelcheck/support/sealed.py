"""Output folders in which a command replaces and deletes only the files that it has written.

The last line of each file is its seal: a checksum of its name and content. A file that the user
has added, renamed or edited has no valid seal, and stays as it is.
"""

from __future__ import annotations

import errno
import os
from hashlib import sha256
from pathlib import Path

from modelcheck.support.writing import remove_inside, require_inside, write_inside

_MARKUP = b"<!-- written by modelcheck: %b -->\n"
_TLA = b"\\* written by modelcheck: %b\n"
_SEALS = {
    ".html": _MARKUP,
    ".md": _MARKUP,
    ".svg": _MARKUP,
    ".tla": _TLA,
    ".cfg": _TLA,
    ".smt2": b"; written by modelcheck: %b\n",
    ".json": b',\n "checksum": "%b"}\n',
}


class ForeignFile(FileExistsError):
    """A file is in the way that modelcheck has not written, or that was edited since."""


def is_replaceable(folder: Path, path: Path) -> bool:
    """Return true if nothing is at `path`, or a file as `write_sealed` wrote it. Raises OSError."""
    return not os.path.lexists(path) or _is_sealed(folder, path)


def require_replaceable(folder: Path, path: Path) -> None:
    """Raise ForeignFile, or another OSError, unless `write_sealed` may write to `path`."""
    require_inside(folder, path.parent)
    if not is_replaceable(folder, path):
        reason = "the file was not written by modelcheck, or was edited"
        raise ForeignFile(errno.EEXIST, reason, str(path))


def write_sealed(folder: Path, path: Path, content: bytes) -> None:
    """Create or replace a file in `folder`, with a seal. Raises OSError, such as ForeignFile."""
    require_replaceable(folder, path)
    if path.suffix == ".json":  # JSON has no comments, so the seal is the object's last key
        content = content.rstrip().removesuffix(b"}").rstrip()
    write_inside(folder, path, content + _seal(folder, path, content))


def remove_if_sealed(folder: Path, path: Path) -> None:
    """Delete a file in `folder` if it is as `write_sealed` wrote it. Raises OSError."""
    require_inside(folder, path.parent)
    if _is_sealed(folder, path):
        remove_inside(folder, path)


def _seal(folder: Path, path: Path, content: bytes) -> bytes:
    name = os.fsencode(path.relative_to(folder).as_posix())
    return _SEALS[path.suffix] % sha256(name + _normalized(content)).hexdigest().encode()


def _is_sealed(folder: Path, path: Path) -> bool:
    if path.suffix not in _SEALS or path.is_symlink() or not path.is_file():
        return False
    data = _normalized(path.read_bytes())
    length = len(_seal(folder, path, b""))
    return data[-length:] == _seal(folder, path, data[:-length])


def _normalized(content: bytes) -> bytes:
    """Drop carriage returns. Git adds them in a checkout on Windows, which is not an edit."""
    return content.replace(b"\r", b"")
