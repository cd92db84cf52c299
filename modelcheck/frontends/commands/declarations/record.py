"""The arguments and options of `modelcheck record`."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.options import (
    COLOR,
    DISK,
    MEMORY,
    THREADS,
    TIME_LIMITS,
    selection,
    shared,
)

if TYPE_CHECKING:
    from modelcheck.checking.options import CheckOptions
    from modelcheck.frontends.commands.console import Console
    from modelcheck.frontends.commands.loader import Selection


@click.command("record", cls=GroupedCommand)
@click.option(
    "--into",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("counterexamples"),
    show_default=True,
    metavar="DIR",
    help="Output directory.",
)
@shared(*TIME_LIMITS, MEMORY, DISK, THREADS, COLOR)
@selection("check")
def run(options: CheckOptions, out: Console, selected: Selection, into: Path) -> None:
    """Save counterexamples as files, to replay or to read.

    For each check that finds the violation it expects, the command writes a JSON trace, a picture
    and a Markdown page into a directory named after the file. For the first check that holds, it
    saves a trace to each `reachable` property. DIR/README.md lists all traces.
    """
    from attrs import evolve

    from modelcheck.frontends.commands.loader import Loader
    from modelcheck.frontends.commands.record import Recording

    recording = Recording(evolve(options, notes_neighbours=False), out, into)
    source = click.get_current_context().get_parameter_source("into")
    if recording.prepare(is_named=source is not click.core.ParameterSource.DEFAULT):
        try:
            for file, names in Loader(out).to_check(selected):
                recording.record(file, names)
        finally:
            recording.index()
