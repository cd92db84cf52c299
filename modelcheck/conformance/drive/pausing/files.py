"""Hooks that let `drive` pause or kill a call before a file operation or the start of a process."""

from __future__ import annotations

import io
import multiprocessing
import os
import re
import stat
import subprocess
import sys
import threading
from abc import ABCMeta
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import IO, Any
from weakref import WeakKeyDictionary

from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.patches import FunctionPatch, MethodPatch
from modelcheck.conformance.drive.pausing.pauses import Contact, Killed
from modelcheck.conformance.drive.pausing.stacks import interesting_lines, thread_frames
from modelcheck.conformance.drive.pausing.stage import contact, current_monitor, is_in_system
from modelcheck.conformance.drive.pausing.wire import hidden, quoted

_CHANGES = (
    *("rename", "replace", "link", "symlink", "remove", "unlink", "mkdir", "rmdir", "truncate"),
    *("fsync", "fdatasync", "ftruncate", "write", "pwrite", "writev", "pwritev", "open"),
    *("sendfile", "splice", "copy_file_range", "posix_fallocate", "mkfifo", "mknod", "utime"),
    *("chmod", "fchmod", "lchmod", "chown", "fchown", "lchown", "chflags", "lchflags"),
    *("setxattr", "removexattr"),
)
_READS = (
    *("stat", "lstat", "fstat", "statvfs", "fstatvfs", "access", "readlink", "listdir", "scandir"),
    *("read", "readinto", "pread", "readv", "preadv", "lseek", "getxattr", "listxattr"),
)
_WITH_TWO_PATHS = ("rename", "replace", "link", "symlink")
_STARTS = ("system", "posix_spawn", "posix_spawnp", "fork")
_ORIGINALS = {n: getattr(os, n) for n in (*_CHANGES, *_READS, *_STARTS) if hasattr(os, n)}
_UNLOCK: int | None = None
if sys.platform != "win32":
    import fcntl

    _ORIGINALS |= {name: getattr(fcntl, name) for name in ("flock", "lockf", "fcntl", "ioctl")}
    _UNLOCK = fcntl.LOCK_UN
_OPEN = open
_FILE_IO = io.FileIO

_open_files: WeakKeyDictionary[IO[Any], CallMonitor | None] = WeakKeyDictionary()
"""The files that are open, each with the monitor of the call that has opened it."""


def file_patches() -> Iterator[FunctionPatch | MethodPatch]:
    """Yield the replacements for `open`, `FileIO`, processes, and functions of `os` and `fcntl`."""
    yield FunctionPatch(_OPEN, _Builtin(_OPEN, _open))
    yield FunctionPatch(_FILE_IO, _File)
    for name, original in _ORIGINALS.items():
        replacement = _starting(original) if name in _STARTS else _operation(name)
        yield FunctionPatch(original, _Builtin(original, replacement))
    yield MethodPatch(subprocess.Popen, "__init__", _starting(subprocess.Popen.__init__))
    # Of the start methods of `multiprocessing`, only `fork` calls one of the functions above.
    for method in {*multiprocessing.get_all_start_methods()} - {"fork"}:
        process: Any = multiprocessing.get_context(method).Process  # type: ignore[attr-defined]
        yield MethodPatch(process, "_Popen", staticmethod(_starting(process._Popen)))


def forget_buffers(monitor: CallMonitor) -> None:
    """Lose what the process of a killed call had not yet written, and close the call's files."""
    for file, opener in list(_open_files.items()):
        with suppress(OSError, ValueError):  # it is closed
            file.flush()  # `_File` drops the data
            if opener is monitor:
                file.close()


class _Builtin:
    """Stands in for a built-in function, which does not become a method as a class attribute."""

    def __init__(self, original: Callable[..., Any], replacement: Callable[..., Any]) -> None:
        self.__name__ = original.__name__
        self._original = original
        self._replacement = replacement

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        # The driver's own thread and forked processes get the original.
        return (self._replacement if is_in_system() else self._original)(*arguments, **keywords)

    # `shutil` looks for functions in sets such as `os.supports_dir_fd`.
    def __eq__(self, other: object) -> bool:
        return other is self or other is self._original

    def __hash__(self) -> int:
        return hash(self._original)


class _FileType(ABCMeta):
    """Keeps `isinstance(file, io.FileIO)` true for all files while `_File` has that name."""

    def __instancecheck__(cls, instance: object) -> bool:
        return issubclass(type(instance), _FILE_IO if cls is _File else cls)


class _File(io.FileIO, metaclass=_FileType):
    """The layer below Python's buffers, so that a contact is where data enters or leaves."""

    def __init__(self, file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> None:
        if not isinstance(file, int):
            _report_contact(
                Contact.WRITE if set(mode) & set("wax+") else Contact.READ, "open", file
            )
        super().__init__(file, mode, *arguments, **keywords)

    def read(self, size: Any = -1, /) -> bytes:
        _report_contact(Contact.READ, "read", self.name)
        return super().read(size)

    def readall(self) -> bytes:
        _report_contact(Contact.READ, "read", self.name)
        return super().readall()

    def readinto(self, buffer: Any, /) -> int:
        _report_contact(Contact.READ, "read", self.name)
        return super().readinto(buffer)

    def seek(self, offset: int, whence: int = os.SEEK_SET, /) -> int:
        if whence == os.SEEK_END:  # that reads the size
            _report_contact(Contact.READ, "seek", self.name)
        return super().seek(offset, whence)

    def write(self, data: Any, /) -> int:
        if (monitor := current_monitor()) is not None and monitor.is_killed:
            return memoryview(data).nbytes
        _report_contact(Contact.WRITE, "write", self.name)
        return super().write(data)

    def truncate(self, size: int | None = None, /) -> int:
        _report_contact(Contact.WRITE, "truncate", self.name)
        return super().truncate(size)


def _open(
    file: Any,
    mode: str = "r",
    buffering: int = -1,
    encoding: str | None = None,
    errors: str | None = None,
    newline: str | None = None,
    closefd: bool = True,
    opener: Any = None,
) -> Any:
    file = file if isinstance(file, int) else os.fspath(file)
    is_invalid = (encoding or errors or newline) if "b" in mode else buffering == 0
    if is_invalid or not _is_file(file):
        return _OPEN(file, mode, buffering, encoding, errors, newline, closefd, opener)
    stream: Any = _File(file, mode.replace("t", ""), closefd, opener)
    if buffering:
        size = buffering if buffering > 1 else io.DEFAULT_BUFFER_SIZE
        one_way: Any = io.BufferedReader if "r" in mode else io.BufferedWriter
        stream = (io.BufferedRandom if "+" in mode else one_way)(stream, size)
    if "b" not in mode:
        stream = io.TextIOWrapper(stream, encoding, errors, newline, line_buffering=buffering == 1)
        stream.mode = mode
    _open_files[stream] = current_monitor()
    return stream


def _operation(name: str) -> Callable[..., Any]:
    def operate(*arguments: Any, **keywords: Any) -> Any:
        flags = arguments[1] if len(arguments) > 1 else keywords.get("flags", 0)
        is_read = name == "open" and not flags & (os.O_WRONLY | os.O_RDWR | os.O_CREAT)
        kind = Contact.READ if name in _READS or is_read else Contact.WRITE
        try:
            _report_contact(kind, name, *arguments[: 2 if name in _WITH_TWO_PATHS else 1])
        except Killed:
            if (name, flags) != ("flock", _UNLOCK):  # the death of a process releases its locks
                raise
        return _ORIGINALS[name](*arguments, **keywords)

    return operate


def _starting(original: Callable[..., Any]) -> Callable[..., Any]:
    def start(*arguments: Any, **keywords: Any) -> Any:
        # The command is not shown, because it may contain a password.
        contact(Contact.PROCESS, "", lambda: "before it starts a process")
        return original(*arguments, **keywords)

    return start


def _is_file(operand: object) -> bool:
    """Return false for the descriptor of a pipe, a socket or a terminal, or an invalid one."""
    try:
        mode = _ORIGINALS["fstat"](operand).st_mode if isinstance(operand, int) else stat.S_IFREG
    except OSError:
        return False
    return stat.S_ISREG(mode) or stat.S_ISDIR(mode)


def _report_contact(kind: Contact, name: str, *operands: Any) -> None:
    """Report the contact before the operation `name`, unless it is on a pipe or the like."""
    files = [operand.fileno() if hasattr(operand, "fileno") else operand for operand in operands]
    if not all(map(_is_file, files)):
        return
    # Unlike an SQL statement, `read` or `rename` does not tell two paths through the code apart.
    lines = interesting_lines(thread_frames(threading.get_ident()))
    signature = " ".join([name, *(f"{line.function}:{line.line}" for line in lines)])
    contact(kind, signature, lambda: "before " + quoted(f"{name}({', '.join(map(_name, files))})"))


def _name(file: object) -> str:
    """Return the name of a file, or only its start if it may be a token; "" if it is unknown."""
    if isinstance(file, int):
        with suppress(OSError, KeyError):  # only Linux has this folder
            file = _ORIGINALS["readlink"](f"/proc/self/fd/{file}")
    if not isinstance(file, str | bytes | os.PathLike):
        return ""
    name = os.path.basename(os.fsdecode(file))
    return name if hidden(name) == name else re.sub(r"([\w+-]{6})[\w+-]{14,}", r"\1...", name)
