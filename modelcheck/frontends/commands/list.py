"""The `list` command, which prints the checks and proofs of files."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.loader import Loader
from modelcheck.frontends.commands.terminal import Printer
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks.words import expectation
from modelcheck.report.proofs.text import claim
from modelcheck.support.text import visible


def list_files(files: Sequence[str]) -> int:
    """Print the checks and proofs of the files, or of all shipped ones; return the exit code."""
    out = Console(Printer("never"))
    loader = Loader(out)
    for argument in files or map(str, [*shipped.protocols(), *shipped.library()]):
        loader.load_path(argument)
    for file in loader.files:
        with out.guarded(f"listing {file.path}"):  # the proof file that it names may have errors
            out.printer.show(_listing(file))
    return out.ledger.exit_code()


def _listing(file: File) -> str:
    """Format a file's name and protocol, and a line for each of its checks and proofs."""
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
    lines = [f"{visible(shipped.called(file.path))}  {file.protocol or '(library)'}"]
    lines += [
        f"  {name.ljust(names)}  {expected.ljust(expects)}  {settings}".rstrip()
        for name, expected, settings in rows
    ]
    return "\n".join(lines)
