"""Reads the committed text of a file from Git, without trusting its repository.

A repository's configuration can name programs to run. The commands used here compare only what Git
has stored, and apply no filter unless they are asked to. But in a partial clone they fetch a
missing object, with a program of the repository's choice. The settings below prevent that.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

from modelcheck.language.loading.shipped import LARGEST_FILE, SUFFIX

_TIMEOUT_SECONDS = 5.0
"""Git would wait forever for a configuration file that is a named pipe."""

_OPTIONS = ("--no-pager", "-c", "core.fsmonitor=false", "-c", f"core.hooksPath={os.devnull}")
_VARIABLES = {
    "GIT_NO_LAZY_FETCH": "1",
    # For versions without that variable. Unlike `protocol.allow`, a repository cannot override it.
    "GIT_ALLOW_PROTOCOL": "",
}


def committed(path: Path, commit: str = "HEAD") -> bytes | None:
    """Return the content of a file in a commit, given its real path. Starts Git at most twice.

    commit  `HEAD` or a result of `merge_base`; never a user's text, which could be an option

    The result is None if Git, the repository or the committed file is missing, or after any error.
    """
    # The commit may have a directory that is gone now.
    directory = next(filter(os.path.isdir, path.parents), path.parent)
    name = f"{commit}:./{path.relative_to(directory).as_posix()}"
    size = (_git(directory, "cat-file", "-s", name) or b"").strip()
    if not size.isdigit() or int(size) > LARGEST_FILE:
        return None
    return _git(directory, "cat-file", "blob", name)


def moved_since(directory: Path, commit: str) -> dict[Path, Path]:
    """Map each model that Git takes for moved or renamed to its path in a commit.

    directory  the real path of any directory in the repository
    commit     a result of `merge_base`
    """
    to_top = os.fsdecode(_git(directory, "rev-parse", "--show-cdup") or b"").strip()
    top = Path(os.path.normpath(directory / to_top))
    options = ("--cached", "--find-renames", "--diff-filter=R", "--name-status", "-z")
    listed = _git(top, "diff-index", *options, commit, "--", f"*{SUFFIX}") or b""
    fields = os.fsdecode(listed).split("\0")  # for each file: a status, the old and the new path
    return {top / new: top / old for old, new in zip(fields[1::3], fields[2::3], strict=False)}


def merge_base(directory: Path, revision: str) -> str | None:
    """Return the hash of the best common ancestor of a revision and `HEAD`; None if unknown."""
    found = _git(directory, "merge-base", "--", revision, "HEAD")  # no option follows `--`
    return found.decode().strip() if found else None


def _git(directory: Path, *arguments: str) -> bytes | None:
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
            [git, "-C", str(directory), *_OPTIONS, *arguments],
            env=inherited | _VARIABLES,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            timeout=_TIMEOUT_SECONDS,
            check=True,
        ).stdout
    except (OSError, ValueError, subprocess.SubprocessError):  # ValueError: a null character
        return None
