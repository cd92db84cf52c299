"""Every write to the file system, under one rule about links.

A path that the user names is used as it is, so it may be a link or a device. Every other path lies
in a folder that a command was given, where someone else may have put links: a cloned repository
can contain them, and its models choose the names. Nothing outside that folder is changed.

The rule holds for the links that exist when a function is called. It does not protect against a
process that changes the folder at the same time. Functions that write raise OSError.
"""

from __future__ import annotations

import errno
import os
import stat
import sys
from contextlib import suppress
from io import FileIO
from pathlib import Path


def write_named(path: Path, text: str, mode: str = "w") -> None:
    """Write to a path that the user has named, creating its directories. `mode` is for `open`."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open(mode, encoding="utf-8", newline="\n") as file:
        file.write(text)


def names_a_page(path: Path) -> bool:
    """Return true if a path that may name a directory is meant as one HTML file."""
    return path.suffix.lower() in (".html", ".htm") and not os.path.isdir(path)


def require_inside(folder: Path, directory: Path) -> None:
    """Raise PermissionError unless `directory`, which need not exist, is really in `folder`."""
    if not Path(os.path.realpath(directory)).is_relative_to(os.path.realpath(folder)):
        raise _forbidden("a symbolic link leads out of the directory", directory)


def require_writable(directory: Path) -> None:
    """Raise PermissionError if this process may not create files in an existing directory."""
    if not os.access(directory, os.W_OK | os.X_OK):
        raise _forbidden("the directory is read-only", directory)


def make_directory(folder: Path, directory: Path) -> None:
    """Create a directory in `folder`, with its parents, unless it exists."""
    require_inside(folder, directory)
    directory.mkdir(parents=True, exist_ok=True)


def write_inside(folder: Path, path: Path, content: bytes, *, is_private: bool = False) -> None:
    """Create or replace a file in `folder` atomically, creating its directories.

    A symbolic or hard link at `path` is replaced, and the file that it refers to stays as it is.

    is_private  true if only the user may read the file. Otherwise it keeps its permissions, and
                its owner and group as far as the system allows
    """
    make_directory(folder, path.parent)
    temporary = path.with_name(f"{path.name[:64]}.{os.urandom(8).hex()}")
    try:
        temporary.touch(mode=0o600 if is_private else 0o666, exist_ok=False)
        with temporary.open("wb") as file:
            with suppress(FileNotFoundError):
                old = path.lstat()
                if stat.S_ISREG(old.st_mode) and not is_private:
                    _copy_access(old, temporary)
            file.write(content)
        temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)


def _copy_access(old: os.stat_result, path: Path) -> None:
    """Give a new file the permissions of the one that it replaces, and its owner if possible."""
    path.chmod(stat.S_IMODE(old.st_mode))
    if sys.platform != "win32":
        # Only root can give a file away, but any member of the group can set the group.
        with suppress(OSError):
            os.chown(path, -1, old.st_gid, follow_symlinks=False)
            os.chown(path, old.st_uid, -1, follow_symlinks=False)


def open_inside(folder: Path, path: Path, mode: str) -> FileIO:
    """Open a file in `folder` to change it in place, without a buffer. It must not be a link."""
    require_inside(folder, path.parent)
    if path.is_symlink() or (path.exists() and path.stat().st_nlink > 1):
        raise _forbidden(f"`{path.name}` is a link", path)
    return FileIO(path, mode)


def remove_inside(folder: Path, path: Path) -> None:
    """Delete a file in `folder`. Of a link, only the link is deleted."""
    require_inside(folder, path.parent)
    path.unlink()


def has_content(path: Path, content: bytes) -> bool:
    """Return true if `path` leads to a readable regular file with exactly these bytes."""
    with suppress(OSError):
        if path.is_file() and path.stat().st_size == len(content):
            return path.read_bytes() == content
    return False


def _forbidden(reason: str, path: Path) -> PermissionError:
    return PermissionError(errno.EACCES, reason, str(path))
