"""The arguments and options of `modelcheck browse`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.options import (
    COLOR,
    MEMORY,
    SETTINGS,
    THREADS,
    TIME_LIMITS,
    shared,
    start_from,
)

if TYPE_CHECKING:
    from modelcheck.checking.options import CheckOptions
    from modelcheck.frontends.commands.console import Console


@click.command("browse", cls=GroupedCommand)
@click.argument("file", required=False, shell_complete=completion.files)
@click.argument("check", required=False, shell_complete=completion.checks)
@click.argument("name", required=False, metavar="[PROPERTY]")
@click.option(
    "--at", type=click.IntRange(min=0), metavar="STEP", help="Open the trace at this step."
)
@click.option(
    "--port", type=click.IntRange(0, 65535), default=0, metavar="N",
    help="Listen on this port of 127.0.0.1.  [default: any free port]",
)  # fmt: skip
@click.option("--no-open", is_flag=True, help="Print the address, but do not open a browser.")
@start_from
@shared(*SETTINGS, *TIME_LIMITS, MEMORY, THREADS, COLOR)
def run(
    options: CheckOptions,
    out: Console,
    file: str | None,
    check: str | None,
    name: str | None,
    at: int | None,
    port: int,
    no_open: bool,
    start: str | None,
) -> None:
    """Explore runs in the browser, step by step.

    On the page you can take any enabled step, see why the other steps are disabled, change sizes
    and faults, and save a run. All checks and proofs run again when you save FILE.
    Without FILE, it lists the shipped protocols. A search stops after 30 seconds unless you set
    --seconds.

    Without CHECK, the page shows the first check that fails in a short search, or else the first
    that expects a counterexample. CHECK may also name a proof. FILE may also be a JSON file that
    `record` has written, or a directory of such files; these need no search.
    """
    from modelcheck.frontends.commands.browse import Browsing

    Browsing(options, out).browse(
        file, check, name, at=at, port=port, opens=not no_open, start=start
    )
