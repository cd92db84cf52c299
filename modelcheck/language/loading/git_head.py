"""Reads the committed text of a file from Git, without trusting its repository.

A repository's configuration can name programs to run. `git cat-file` reads neither the index nor
the working tree, and applies no filter unless it is asked to. But in a partial clone it fetches a
missing object, with a program of the repository's choice. The settings below prevent that.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

from modelcheck.language.loading.shipped import LARGEST_FILE

_TIMEOUT_SECONDS = 5.0
"""Git would wait forever for a configuration file that is a named pipe."""

_OPTIONS = ("--no-pager", "-c", "core.fsmonitor=false", "-c", f"core.hooksPath={os.devnull}")
_VARIABLES = {
    "GIT_NO_LAZY_FETCH": "1",
    # For versions without that variable. Unlike `protocol.allow`, a repository cannot override it.
    "GIT_ALLOW_PROTOCOL": "",
}


def committed(path: Path) -> bytes | None:
    """Return the content of a file in `HEAD`, given its real path. Starts Git at most twice.

    The result is None if Git, the repository or the committed file is missing, or after any error.
    """
    name = f"HEAD:./{path.name}"
    size = (_cat_file(path.parent, "-s", name) or b"").strip()
    if not size.isdigit() or int(size) > LARGEST_FILE:
        return None
    return _cat_file(path.parent, "blob", name)


def _cat_file(directory: Path, *arguments: str) -> bytes | None:
    git = shutil.which("git")
    if git is None or not os.path.isabs(git):  # the current directory may be the untrusted one
        return None
    # If a hook has started us, variables such as GIT_DIR describe the hook's directory.
    inherited = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith("GIT_") or name == "GIT_CEILING_DIRECTORIES"
    }
    try:
        return subprocess.run(
            [git, "-C", str(directory), *_OPTIONS, "cat-file", *arguments],
            env=inherited | _VARIABLES,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            timeout=_TIMEOUT_SECONDS,
            check=True,
        ).stdout
    except (OSError, subprocess.SubprocessError):
        return None
