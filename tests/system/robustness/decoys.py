"""Files that pose as modules, libraries and programs in the current directory.

A decoy only records that it was loaded.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import sysconfig
from importlib.util import find_spec
from pathlib import Path

import pytest

needs_decoys = pytest.mark.skipif(
    sys.platform != "linux" or not shutil.which("gcc"), reason="needs gcc, and Linux"
)

_PACKAGES = (
    *("attr", "attrs", "click", "lark", "llvmlite", "modelcheck", "psutil", "pygls", "pytest"),
    *("greenlet", "ray", "rich", "sitecustomize", "tqdm", "usercustomize", "z3"),
)

_MODULE = """\
with open({record!r}, "a") as record:
    print(__file__, file=record)
"""

_LIBRARY = """
#include <stdio.h>
__attribute__((constructor)) static void loaded(void) {
    FILE *record = fopen(RECORD, "a");
    fputs("a native library\\n", record);
    fclose(record);
}
"""


class Decoys:
    """A decoy for each standard module, our dependencies, their native libraries, and Git.

    home  an empty directory, in which the decoys and their record are kept
    """

    def __init__(self, home: Path) -> None:
        self._record = home / "record"
        self._module = home / "module"
        self._library = home / "library"
        self._module.write_text(_MODULE.format(record=str(self._record)), "utf-8")
        build = ["gcc", "-shared", "-fPIC", f'-DRECORD="{self._record}"', "-o", str(self._library)]
        subprocess.run([*build, "-x", "c", "-"], input=_LIBRARY, text=True, check=True)

    def plant(self, folder: Path) -> None:
        """Put the decoys into a directory, and forget what was loaded before."""
        self._record.write_text("", "utf-8")
        for name in (*sys.stdlib_module_names, *_PACKAGES):
            (folder / f"{name}.py").hardlink_to(self._module)
        for name in _library_names():
            (folder / name).hardlink_to(self._library)
        (folder / "git").write_text(f"#!/bin/sh\necho git >> '{self._record}'\n", "utf-8")
        (folder / "git").chmod(0o755)

    def loaded(self) -> list[str]:
        """Return the decoys that any process has loaded since they were planted."""
        return self._record.read_text("utf-8").splitlines()


def _library_names() -> set[str]:
    names = {"libgcc_s.so.1", "libm.so.6", "libstdc++.so.6", "libz.so.1", "libz3.so"}
    for package in ("llvmlite", "z3"):
        spec = find_spec(package)
        assert spec is not None and spec.origin is not None
        names |= {path.name for path in Path(spec.origin).parent.rglob("lib*.so*")}
    return names


def installed(program: str) -> str:
    """Return the path of a program of this environment.

    `python -m` would import from the current directory by itself. `python -P -m` would pass its
    option on to the children of multiprocessing, which the installed program does not.
    """
    return os.path.join(sysconfig.get_path("scripts"), program)
