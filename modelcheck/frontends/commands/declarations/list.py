"""The arguments and options of `modelcheck list`."""

from __future__ import annotations

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.help import GroupedCommand


@click.command("list", cls=GroupedCommand)
@click.argument("files", nargs=-1, metavar="[FILE]...", shell_complete=completion.files)
def run(files: tuple[str, ...]) -> int:
    """List checks, their expectations, and proofs.

    Without FILE, the command lists the shipped files by the names that `check` and `trace` accept.
    """
    from modelcheck.frontends.commands.list import list_files

    return list_files(files)
