"""The `list` command, which prints the checks and proofs of files.

The list of the shipped files is usually known, so the resolver is imported only when it is needed.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.terminal import Printer
from modelcheck.frontends.running import summaries
from modelcheck.language.loading import shipped
from modelcheck.support.text import visible

if TYPE_CHECKING:
    from modelcheck.language.loading.file import File


def list_files(files: Sequence[str]) -> int:
    """Print the checks and proofs of the files, or of all shipped ones; return the exit code."""
    out = Console(Printer("never"))
    if files:
        _list_named(files, out)
    else:
        _list_shipped(out)
    return out.ledger.exit_code()


def _list_named(arguments: Sequence[str], out: Console) -> None:
    from modelcheck.frontends.commands.loader import Loader

    loader = Loader(out)
    for argument in arguments:
        loader.load_path(argument)
    for file in loader.files:
        with out.guarded(f"listing {file.path}"):  # the proof file that it names may have errors
            out.printer.show(_with_name(file.path, listing(file)))


def _list_shipped(out: Console) -> None:
    for path in [*shipped.protocols(), *shipped.library()]:
        out.start_item()
        with out.guarded(f"listing {path.as_posix()}"):
            out.printer.show(_with_name(path.as_posix(), _remembered_listing(path)))


def _remembered_listing(path: Path) -> list[str]:
    key = summaries.key_of(path)
    if (lines := summaries.known(key)) is None:
        from modelcheck.language.loading.loader import load_file

        lines = listing(load_file(path))
        if summaries.key_of(path) == key:
            summaries.remember(key, lines)
    return lines


def _with_name(path: str, lines: Sequence[str]) -> str:
    return f"{visible(shipped.called(path))}  " + "\n".join(lines)


def listing(file: File) -> list[str]:
    """Format a file's protocol, and a line for each of its checks and proofs. Raises SpecError."""
    from modelcheck.report.checks.words import expectation
    from modelcheck.report.proofs.text import claim

    rows = [
        (
            check.name,
            "expect " + ", ".join(map(expectation, check.expectations)),
            str(check.settings),
        )
        for check in file.checks
    ]
    expects = max((len(expected) for _, expected, _ in rows), default=0)
    rows += [
        (f"proof {proof.name}", claim(proof.general, proof.settings), "") for proof in file.proofs
    ]
    names = max((len(name) for name, _, _ in rows), default=0)
    lines = [file.protocol or "(library)"]
    lines += [
        f"  {name.ljust(names)}  {expected.ljust(expects)}  {settings}".rstrip()
        for name, expected, settings in rows
    ]
    return lines
