"""The arguments and options of `modelcheck format`."""

from __future__ import annotations

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.help import GroupedCommand


@click.command("format", cls=GroupedCommand)
@click.argument(
    "files", nargs=-1, required=True, metavar="FILE...", shell_complete=completion.files
)
@click.option(
    "--check",
    "only_check",
    is_flag=True,
    help="Do not write the files. Exit with 1 if a file would change.",
)
def run(files: tuple[str, ...], only_check: bool) -> int:
    """Format files in place.

    If FILE is `-`, the command reads standard input and writes to standard output.
    """
    from modelcheck.frontends.commands.format import format_files

    return format_files(files, only_check)
