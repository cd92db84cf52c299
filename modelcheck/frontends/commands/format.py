"""The `format` command, which rewrites files atomically in the canonical layout."""

from __future__ import annotations

import io
import os
import sys
from codecs import BOM_UTF8
from collections.abc import Sequence
from pathlib import Path

from modelcheck.frontends.commands.console import rejecting_unwritable
from modelcheck.frontends.commands.terminal import (
    AS_EXPECTED,
    INVALID_INPUT,
    NOT_AS_EXPECTED,
    complain,
    worst,
    write,
)
from modelcheck.language.loading import loader, shipped
from modelcheck.report import snippet
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.text import visible
from modelcheck.support.writing import write_inside


def format_files(arguments: Sequence[str], only_check: bool) -> int:
    """Format the files, or only check their layout, and return the exit code."""
    codes = []
    for argument in arguments:
        try:
            if argument == "-":
                codes.append(_format_input(only_check))
            else:
                paths = shipped.files(argument)
                named = Path(os.path.realpath(shipped.find(argument)))
                folder = named if named.is_dir() else named.parent
                codes += [_format_file(folder, path, only_check) for path in paths]
        except SpecError as error:
            codes.append(_report_error(error))
    return worst(codes)


def _report_error(error: SpecError) -> int:
    for diagnostic in error.diagnostics:
        complain(snippet.diagnostic(diagnostic) + "\n")
    return INVALID_INPUT


def _formatted(path: str, data: bytes) -> str:
    """Return the formatted text of a file's bytes. Raises SpecError."""
    # An editor hides a byte order mark from the language server and writes it back on saving.
    # If this command removed it, a file formatted in the editor would never pass `--check`.
    mark = "\ufeff" if data.startswith(BOM_UTF8) else ""
    return mark + loader.format_source(loader.decode(path, data))


def _format_input(only_check: bool) -> int:
    data = sys.stdin.buffer.read()
    text = _formatted("<stdin>", data)
    if only_check:
        return AS_EXPECTED if text.encode() == data else NOT_AS_EXPECTED
    if isinstance(sys.stdout, io.TextIOWrapper):  # it is a file, whatever the system prefers
        sys.stdout.reconfigure(encoding="utf-8", newline="\n")
    write(text)
    return AS_EXPECTED


def _format_file(folder: Path, path: Path, only_check: bool) -> int:
    """Format one file of `folder`. An error does not keep the others from being formatted."""
    try:
        data = shipped.read(path)
        formatted = _formatted(path.as_posix(), data).encode()
        if formatted == data:
            return AS_EXPECTED
        if not only_check:
            with rejecting_unwritable(path):  # a link stays, and its target is formatted
                write_inside(folder, path.resolve(), formatted)
    except SpecError as error:
        return _report_error(error)
    write(f"{'would format' if only_check else 'formatted'} {visible(path.as_posix())}\n")
    return NOT_AS_EXPECTED if only_check else AS_EXPECTED
