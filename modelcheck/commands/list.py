"""The `list` command, which prints the checks and proofs of files."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck import shipped
from modelcheck.commands.console import Console
from modelcheck.commands.loader import Loader
from modelcheck.commands.terminal import Printer
from modelcheck.report.overview import overview


def list_files(files: Sequence[str]) -> int:
    """Print the checks and proofs of the files, or of all shipped ones; return the exit code."""
    out = Console(Printer("never"))
    loader = Loader(out)
    for argument in files or shipped.shipped_names():
        loader.load_path(argument)
    for file in loader.files:
        checks = [(each.name, each.expectations, each.settings) for each in file.checks]
        proofs = [(each.name, each.general, each.settings) for each in file.proofs]
        out.printer.show(overview(shipped.called(file.path), file.protocol, checks, proofs))
    return out.code
