"""The arguments and options of `modelcheck lsp`."""

from __future__ import annotations

import click

import modelcheck
from modelcheck.commands.help import GroupedCommand


@click.command("lsp", cls=GroupedCommand)
def run() -> int:
    """Run the language server for an editor.

    The editor starts this command and communicates with it over standard input and output. It
    requires modelcheck to be installed with the `lsp` extra.
    """
    from modelcheck.commands.lsp import serve

    return serve(modelcheck.__version__)
