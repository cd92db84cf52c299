"""The arguments and options of `modelcheck lsp`."""

from __future__ import annotations

import click

from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.support.version import installed_version


@click.command("lsp", cls=GroupedCommand)
def run() -> int:
    """Run the language server for an editor.

    The editor starts this command and communicates with it over standard input and output. It
    requires modelcheck to be installed with the `lsp` extra.
    """
    from modelcheck.frontends.commands.lsp import serve

    return serve(installed_version())
