"""Run the command line in the test's own process, as if it wrote to a terminal."""

from __future__ import annotations

import io
from contextlib import redirect_stderr, redirect_stdout

import pytest
from rich.cells import cell_len

from modelcheck.frontends import cli


class _Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def on_terminal(*arguments: str, columns: int = 80) -> tuple[int, str]:
    """Return the exit code and the standard output of a command on a terminal without colour."""
    screen = _Terminal()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLUMNS", str(columns))
        patch.setenv("NO_COLOR", "1")
        patch.setattr("sys.stdin", io.StringIO())
        with (
            redirect_stdout(screen),
            redirect_stderr(io.StringIO()),
            pytest.raises(SystemExit) as exited,
        ):
            cli.entry_point(list(arguments))
    assert isinstance(exited.value.code, int)
    return exited.value.code, screen.getvalue()


def too_wide(text: str, columns: int = 80) -> list[str]:
    """Return the lines that a terminal would wrap."""
    return [line for line in text.splitlines() if cell_len(line) > columns]
