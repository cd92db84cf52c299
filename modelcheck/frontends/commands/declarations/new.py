"""The arguments and options of `modelcheck new`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.options import COLOR, shared

if TYPE_CHECKING:
    from modelcheck.checking.options import CheckOptions
    from modelcheck.frontends.commands.console import Console


@click.command("new", cls=GroupedCommand)
@click.argument("starter", required=False, shell_complete=completion.starters)
@click.argument("file", required=False, shell_complete=completion.files)
@shared(COLOR)
def run(options: CheckOptions, out: Console, starter: str | None, file: str | None) -> None:
    """Write an example model to start from, and check it.

    STARTER is a classic protocol: lock, lease (a leader with a lease), election (by majority),
    queue (a queue and its consumers), commit (two-phase commit) or log (a replicated log). Or it is
    a design from daily work: payment (an idempotent handler), outbox, migration (of a schema,
    online), reconcile (a Kubernetes controller), worker (with dead letters) or pipeline (Debezium,
    Kafka and Flink). Without STARTER, the command asks you. FILE defaults to STARTER.model. An
    existing file is never overwritten; it is checked again if it still has the starter's text.

    `modelcheck new adapter FILE` instead writes a Python test for the model FILE, with the skeleton
    of an adapter that connects the model to your code.
    """
    if starter == "adapter":
        from modelcheck.frontends.commands.new_adapter import new_adapter

        if file is None:
            raise click.UsageError("name the model, as in `modelcheck new adapter lease.model`")
        new_adapter(out, file)
    else:
        from modelcheck.frontends.commands.new import new

        new(options, out, starter, file)
