"""Keeps two compiler processes of one user from compiling the same code at the same time.

Each job has two bytes of one empty file in the cache folder, at an offset given by its hash. The
process that compiles locks the first, and those that wait for it share a lock on the second. The
system releases both when a process ends, for whatever reason, so no lock is ever stale.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from contextlib import suppress
from hashlib import sha256

from modelcheck.support.cache import user_folder

try:
    import fcntl
except ImportError:  # not on Windows
    fcntl = None  # type: ignore[assignment]


class CompilerLock:
    """The right to compile the cache entry `key`, which is taken at once if it is free.

    is_held  true if this process may compile. It always may without a cache or without file locks
    """

    def __init__(self, key: Sequence[str]) -> None:
        self._compiling = 2 * int.from_bytes(sha256(repr(key).encode()).digest()[:7])
        self._waiting = self._compiling + 1
        self._file: int | None = None
        folder = user_folder(create=False)
        if fcntl is not None and folder is not None:
            with suppress(OSError):
                self._file = os.open(folder / "compiler-jobs", os.O_RDWR | os.O_CREAT, 0o600)
        self.is_held = self._try_lock(self._compiling)

    def acquire(self) -> None:
        """Wait until no other process has the lock, and keep it until this process exits."""
        if not self.is_held and self._file is not None:
            with suppress(OSError):
                fcntl.lockf(self._file, fcntl.LOCK_SH, 1, self._waiting)
                fcntl.lockf(self._file, fcntl.LOCK_EX, 1, self._compiling)
            self._unlock(self._waiting)
        self.is_held = True

    def is_awaited(self) -> bool:
        """Return true if another process is waiting in `acquire`."""
        is_free = self._try_lock(self._waiting)
        self._unlock(self._waiting)
        return not is_free

    def _try_lock(self, byte: int) -> bool:
        """Lock a byte; return false only if another process has locked it."""
        if self._file is not None:
            try:
                fcntl.lockf(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, byte)
            except OSError as error:
                return not isinstance(error, BlockingIOError | PermissionError)
        return True

    def _unlock(self, byte: int) -> None:
        if self._file is not None:
            with suppress(OSError):
                fcntl.lockf(self._file, fcntl.LOCK_UN, 1, byte)
