"""The arguments and options of `modelcheck trace`."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.options import (
    COLOR,
    LIMITS,
    OUTPUT_FILE,
    SEARCH,
    SETTINGS,
    Output,
    output_format,
    shared,
)

if TYPE_CHECKING:
    from modelcheck.checking.options import CheckOptions
    from modelcheck.frontends.commands.console import Console
    from modelcheck.report.trace.picture.svg import Theme


@click.command("trace", cls=GroupedCommand)
@click.argument("file", shell_complete=completion.files)
@click.argument("check", required=False, shell_complete=completion.checks)
@click.argument("properties", nargs=-1, metavar="[PROPERTY]...")
@click.option("--full", is_flag=True, help="Show the whole state at each step, not only changes.")
@click.option(
    "--only", multiple=True, metavar="NAME",
    help="Show only this process, sort or variable, such as n1, Node or n1.role. May be repeated.",
)  # fmt: skip
@click.option(
    "--show", "shown", multiple=True, metavar="EXPRESSION",
    help="Add a column with the value of an expression at every step. May be repeated.",
)  # fmt: skip
@click.option("--private", is_flag=True, help="Also show the private variables of modules.")
@click.option("--svg", type=OUTPUT_FILE, metavar="OUT", help="Write the trace to OUT as a picture.")
@click.option(
    "--html", type=Output(path_type=Path), metavar="OUT",
    help="Write the trace to OUT as a web page. For a directory of records, write a report, as "
    "`check --html` does.",
)  # fmt: skip
@click.option(
    "--theme", type=click.Choice(["auto", "light", "dark"]), default="auto", show_default=True,
    help="Colours of the --svg picture. `auto` follows the viewer's colour scheme.",
)  # fmt: skip
@output_format("text", "mermaid", "json")
@shared(*SETTINGS, *LIMITS, *SEARCH, COLOR)
def run(
    options: CheckOptions,
    out: Console,
    file: str,
    check: str | None,
    properties: tuple[str, ...],
    full: bool,
    only: tuple[str, ...],
    shown: tuple[str, ...],
    private: bool,
    svg: Path | None,
    html: Path | None,
    theme: Theme,
) -> None:
    """Show a check's counterexample step by step.

    CHECK is optional if the file has only one check. Without PROPERTY, the command shows the same
    run as `check`, or else an expected violation, or else a trace to a `reachable` property.
    With PROPERTY, the search stops when it finds that property's trace, and the exit code is 0
    if the check expects that failure.

    PROPERTY may also be `deadlock` or a runtime error: `range`, `capacity`, `undefined` or
    `two-writes`.

    FILE may also be a JSON file that `record` has written, or a directory of such files. They are
    replayed without a search. The exit code is then 1 if one no longer fits its model.
    """
    from attrs import evolve

    from modelcheck.frontends.commands.loader import load_single, only_check
    from modelcheck.frontends.commands.trace import Tracing
    from modelcheck.frontends.commands.trace_records import TracingRecords
    from modelcheck.frontends.running.records import names_records

    options = evolve(options, shown=shown, private=private)
    if names_records(file):
        if out.as_json:
            raise click.UsageError("`--format json` needs a model; a record is JSON already")
        if Path(file).is_dir() and (svg or check):
            raise click.UsageError("`--svg` and PROPERTY need a single record, not a directory")
        wanted = () if check is None else (check, *properties)
        records = TracingRecords(
            options, out, full=full, only=only, svg=svg, html=html, theme=theme
        )
        records.show(Path(file), wanted)
        return
    for loaded in load_single(out, file, "`trace` takes a single file"):
        tracing = Tracing(options, out, full=full, only=only, svg=svg, html=html, theme=theme)
        tracing.trace(loaded, check or only_check(loaded), properties)
