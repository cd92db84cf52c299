"""Each way in which Python reads or changes the file system is a contact."""

from __future__ import annotations

import io
import os
import shutil
import sys

import pytest

from modelcheck import Status
from modelcheck.conformance.drive.pausing import files
from modelcheck.conformance.drive.pausing.patches import patched
from modelcheck.conformance.drive.pausing.pauses import Contact

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="uses functions of Linux")
fcntl = pytest.importorskip("fcntl")

READS = {
    "lstat": lambda path, file: os.path.islink(path),
    "access": lambda path, file: os.access(path, os.R_OK),
    "readlink": lambda path, file: os.readlink("/proc/self"),
    "listxattr": lambda path, file: os.listxattr(path),
    "fstat": lambda path, file: os.fstat(file.fileno()),
    "pread": lambda path, file: os.pread(file.fileno(), 1, 0),
    "lseek": lambda path, file: os.lseek(file.fileno(), 0, os.SEEK_END),
    "read": lambda path, file: (file.read(), file.readline()),
    "seek": lambda path, file: file.seek(0, os.SEEK_END),
    "open": lambda path, file: io.FileIO(path).close(),
}
CHANGES = {
    "chmod": lambda path, file: shutil.copymode(path, path),
    "chown": lambda path, file: os.chown(path, -1, -1),
    "utime": lambda path, file: path.touch(),
    "mkfifo": lambda path, file: os.mkfifo(path.with_name("fifo")),
    "flock": lambda path, file: fcntl.flock(file, fcntl.LOCK_EX),
    "lockf": lambda path, file: fcntl.lockf(file, fcntl.LOCK_SH),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", [*READS, *CHANGES])
def test_an_operation_is_a_contact_that_names_its_file(name, tmp_path, monkeypatch):
    (path := tmp_path / "data").write_text("1")
    seen = {}

    def contact(kind, signature, describe):
        seen[signature.split()[0]] = kind, describe()

    monkeypatch.setattr(files, "contact", contact)
    monkeypatch.setattr(files, "is_in_system", lambda: True)
    with patched([*files.file_patches()]), path.open() as file:
        seen.clear()
        assert isinstance(sys.__stdout__.buffer, io.BufferedIOBase | io.FileIO)
        (READS | CHANGES)[name](path, file)
    operand = {"readlink": "self", "mkfifo": "fifo"}.get(name, "data")
    kind = Contact.READ if name in READS else Contact.WRITE
    assert seen[name] == (kind, f"before `{name}({operand})`")


def test_an_older_file_keeps_its_class(tmp_path):
    with io.FileIO(tmp_path / "data", "w") as file, patched([*files.file_patches()]):
        assert isinstance(file, io.FileIO)


@pytest.mark.slow
def test_a_race_at_lstat_is_found_and_a_random_name_is_shortened(drive_alone, tmp_path):
    path = tmp_path / "8ce4b16b22b58894aa86c421e8759df3"

    class Marker:
        def __init__(self):
            self.remove()

        def create(self):
            path.open("w").close()
            os.lstat(path)

        def remove(self):
            path.unlink(missing_ok=True)

        def observe(self):
            return path.exists()

    result = drive_alone(Marker)
    assert result.status is Status.FAIL and "`lstat(8ce4b1...)`" in str(result)


@pytest.mark.slow
def test_a_killed_call_does_not_keep_its_lock(drive_alone, tmp_path):
    class Locking:
        atomic, interrupts = True, {"add": "kill"}

        def __init__(self):
            self._descriptor = os.open(tmp_path / "lock", os.O_CREAT)
            self._is_done = False

        def add(self):
            fcntl.flock(self._descriptor, fcntl.LOCK_EX)
            try:
                os.fsync(self._descriptor)
                self._is_done = True
            finally:
                fcntl.flock(self._descriptor, fcntl.LOCK_UN)

        def observe(self):
            with (tmp_path / "lock").open() as file:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return self._is_done

        def close(self):
            os.close(self._descriptor)

    assert drive_alone(Locking)
