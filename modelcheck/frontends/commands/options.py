"""The command-line options that several commands share, and their parameter types.

`--help` and completion import this module, so it imports the checker only inside functions.
"""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Sequence
from functools import partial, wraps
from pathlib import Path
from typing import Any, TypeAlias

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.input_files import input_kind
from modelcheck.frontends.commands.option_groups import (
    LimitsGroup,
    OptionGroup,
    OutputGroup,
    SearchGroup,
    SettingsGroup,
)
from modelcheck.support.writing import names_a_page

Command: TypeAlias = Callable[..., object]
Decorator: TypeAlias = Callable[[Command], Command]


def _definitions(
    _: click.Context, __: click.Parameter, values: tuple[str, ...]
) -> tuple[tuple[str, str], ...]:
    pairs = []
    for value in values:
        name, equals, expression = value.partition("=")
        if not equals or not name.strip() or not expression.strip():
            raise click.BadParameter(f"{value!r} is not of the form NAME=value")
        pairs.append((name.strip(), expression.strip()))
    return tuple(pairs)


def _disk(context: click.Context, option: click.Parameter, value: str | None) -> Path | bool:
    if value is None or value == "off":
        return value is None
    click.Path(exists=True, file_okay=False, writable=True).convert(value, option, context)
    return Path(value)


class Seconds(click.FloatRange):
    """A click parameter type for a duration in seconds, such as `30` or `30s`."""

    def convert(
        self, value: Any, param: click.Parameter | None, ctx: click.Context | None
    ) -> float:
        """Parse a duration. NaN is rejected, because it passes every bound and never expires."""
        value = str(value).removesuffix("s")
        seconds: float = super().convert(value, param, ctx)
        if math.isnan(seconds):
            self.fail(f"{value!r} is not a number of seconds.", param, ctx)
        return seconds


class Output(click.Path):
    """A click parameter type for an output file, which must not replace an input."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Validate an output path. After a forgotten OUT, it is the first of the input files."""
        if kind := input_kind(os.fspath(value)):
            advice = "Give the name of the output file directly after the option."
            self.fail(f"{value!r} looks like {kind}, and is never replaced. {advice}", param, ctx)
        return super().convert(value, param, ctx)


class ReportPath(Output):
    """A click parameter type for an HTML report: a directory, or one page."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Validate the path of a report."""
        path = super().convert(value, param, ctx)
        if os.path.isfile(path) and not names_a_page(path):
            self.fail(f"{value!r} is a file. Give a directory, or an .html file.", param, ctx)
        return path


class Bytes(click.ParamType):  # type: ignore[type-arg]
    """A click parameter type for a size in bytes, such as 500M, 8G or 1.5G."""

    name = "size"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        """Parse a size with an optional binary unit (K, M, G, T) into a number of bytes."""
        from modelcheck.support.text import parse_size

        size = parse_size(str(value))
        if size is None:
            self.fail(f"{value!r} is not a size such as 500M or 8G.", param, ctx)
        return size


OUTPUT_FILE = Output(dir_okay=False, path_type=Path)


class SharedOption(click.Option):
    """A click option whose value goes into a field of a group, not to the command's function."""

    def __init__(
        self, names: Sequence[str], *, group: type[OptionGroup], **attributes: Any
    ) -> None:
        super().__init__(names, **attributes)
        self.group = group


def option_in(group: type[OptionGroup], *names: str, **attributes: Any) -> Decorator:
    """Declare an option as `click.option` does, for the field of its name in `group`."""
    return click.option(*names, cls=SharedOption, group=group, **attributes)


_DEFINE = option_in(
    SettingsGroup, "-D", "definitions", multiple=True, metavar="NAME=VALUE", callback=_definitions,
    help="Set a parameter or the size of a sort, as in `-D Node=3`. May be repeated. "
    "The file's expectations still apply.",
)  # fmt: skip
_WITHOUT = option_in(
    SettingsGroup, "--without", multiple=True, metavar="NAME",
    help="Remove a named rule from the model, or leave a property out. May be repeated. "
    "The file's expectations still apply.",
)  # fmt: skip
_FAULTS = option_in(
    SettingsGroup, "--faults", metavar="BUDGETS",
    help="Set how often each fault may happen, as in `crash=2,suspect=any`, `only crash=1` "
    "or `none`.",
)  # fmt: skip
STATES = option_in(
    LimitsGroup, "--states", type=click.IntRange(min=1), metavar="N",
    help="Stop once N states are found, after finishing the current depth.",
)  # fmt: skip
DEPTH = option_in(
    LimitsGroup, "--depth", type=click.IntRange(min=1), metavar="N",
    help="Stop at depth N. The initial states have depth 1, and each step adds 1.",
)  # fmt: skip
_SECONDS = option_in(
    LimitsGroup, "--seconds", type=Seconds(min=0), metavar="T",
    help="Stop after T seconds of wall time, and report partial results. The limit starts again "
    "for each search and each proof, and one check can make several searches.",
)  # fmt: skip
TOTAL_SECONDS = option_in(
    LimitsGroup, "--total-seconds", type=Seconds(min=0), metavar="T",
    help="Stop the whole command after T seconds, and report partial results.",
)  # fmt: skip
MEMORY = option_in(
    LimitsGroup, "--memory", type=Bytes(), metavar="SIZE",
    help="Limit the memory for stored states, as in 500M or 8G.  "
    "[default: 80% of free memory]",
)  # fmt: skip
DISK = option_in(
    SearchGroup, "--disk", metavar="DIR", callback=_disk,
    help="When memory is full, continue the search in a temporary file in DIR, or stop if DIR "
    "is `off`.  [default: a temporary directory that is on a disk]",
)  # fmt: skip
THREADS = option_in(
    SearchGroup, "-j", "threads", type=click.IntRange(min=1, max=256), metavar="N",
    help="Use N threads. The verdicts do not depend on N.  [default: one per processor]",
)  # fmt: skip
_CHECKPOINT = option_in(
    SearchGroup, "--checkpoint", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Save the progress of each search in DIR. After a crash or a limit, run the same "
    "command again to resume.",
)  # fmt: skip
_CLUSTER = option_in(
    SearchGroup, "--cluster", metavar="ADDRESS",
    help="Move a search to a Ray cluster when it becomes large. ADDRESS is HOST:PORT or "
    "`auto`. To check liveness, all states must still fit in this machine's memory.",
)  # fmt: skip
_HAND_OVER = option_in(
    SearchGroup, "--hand-over", type=click.IntRange(min=1), metavar="N", hidden=True,
    help="With --cluster, move the search when a level has N states or memory runs low.  "
    "[default: one million]",
)  # fmt: skip
_KEEP_GOING = option_in(
    SearchGroup, "--keep-going", is_flag=True,
    help="Search all states, even after the check has failed or is decided.",
)  # fmt: skip
_ENGINE = option_in(
    SearchGroup, "--engine", type=click.Choice(["native", "reference"]), default="native",
    hidden=True,
    help="Search engine: native compiles the model to machine code; reference is the slow "
    "reference implementation.",
)  # fmt: skip
_SYMMETRY = option_in(
    SearchGroup, "--symmetry", type=click.Choice(["on", "off"]), default="on", hidden=True,
    help="Whether to use symmetry reduction. Verdicts and final counts do not depend on it.",
)  # fmt: skip
STATS = option_in(
    OutputGroup, "--stats", is_flag=True,
    help="Also print time, memory, and all settings, limits, assumptions and violations.",
)  # fmt: skip
COLOR = option_in(
    OutputGroup, "--color", type=click.Choice(["auto", "always", "never"]), default="auto",
    show_default=True, help="When to use colours.",
)  # fmt: skip

SETTINGS = (_DEFINE, _WITHOUT, _FAULTS)
TIME_LIMITS = (_SECONDS, TOTAL_SECONDS)
LIMITS = (STATES, DEPTH, *TIME_LIMITS, MEMORY)
SEARCH = (DISK, THREADS, _CHECKPOINT, _CLUSTER, _HAND_OVER, _KEEP_GOING, _ENGINE, _SYMMETRY)

start_from = click.option(
    "--from", "start", metavar="RUN",
    help="Begin where RUN ends: a scenario of the check (scenario-1), or a recorded trace "
    "(FILE.json, or FILE.json:PROPERTY). Finding no violation from there is undecided.",
)  # fmt: skip
"""The option of the commands that can search on from a run."""

waive = click.option(
    "--waive", "waivers", multiple=True, metavar="NAME",
    help="Accept that NAME was not examined, which otherwise makes the result undecided. "
    "May be repeated.",
)  # fmt: skip
"""The option of the commands whose results can have gaps with names."""


_REPORTS = {
    "junit": "Write the results to OUT as JUnit XML.",
    "sarif": "Write failures and diagnostics to OUT as SARIF, for code scanning.",
    "markdown": "Write a summary with diagrams to OUT, to post as a pull request comment.",
}


def output_format(*formats: str, help: str = "Output format.") -> Decorator:
    """Give a command the option `--format`, whose default is "text"."""
    return option_in(
        OutputGroup, "--format", "format_", type=click.Choice(formats), default="text",
        show_default=True, help=help,
    )  # fmt: skip


def reports(
    *, markdown: bool = True, formats: tuple[str, ...] = ("text", "json", "github")
) -> Decorator:
    """Give a command that has the shared options `--format` and the options for CI files.

    markdown  false if the command gives Markdown another meaning
    formats   the choices of `--format`, which selects what goes to the standard output
    """

    def add(command: Command) -> Command:
        for name, help in reversed(_REPORTS.items()):
            if markdown or name != "markdown":
                flag = f"--{name}"
                option_in(OutputGroup, flag, type=OUTPUT_FILE, metavar="OUT", help=help)(command)
        help = "Output format. `github` adds annotations and a job summary for GitHub Actions."
        return output_format(*formats, help=help)(command)

    return add


def html_report(command: Command) -> Command:
    """Give a command that has the shared options `--html OUT` and `--append-html`."""
    option_in(
        OutputGroup, "--append-html", "appends_html", is_flag=True,
        help="Add to the report that --html names, instead of replacing it.",
    )(command)  # fmt: skip
    return option_in(
        OutputGroup, "--html", "html_report", type=ReportPath(path_type=Path), metavar="OUT",
        help="Write a report that needs no server: an index, and a page for each trace. OUT is a "
        "directory, or one file if it ends in .html.",
    )(command)  # fmt: skip


def selection(kind: str) -> Decorator:
    """Give a command the arguments `FILE... [NAME]...` and the options that disambiguate them.

    The command receives them as one `Selection`. Apply this before (that is, below) `shared`.

    kind  what the names select: "check" or "proof"
    """

    def add(command: Command) -> Command:
        @wraps(command)
        def run(
            *shared: Any,
            arguments: tuple[str, ...],
            names: tuple[str, ...],
            paths_only: bool,
            **others: Any,
        ) -> object:
            from modelcheck.frontends.commands.loader import Selection

            return command(*shared, Selection(arguments, names, paths_only), **others)

        click.option(
            "--paths-only", is_flag=True,
            help=f"Treat every argument as a path, never as the name of a {kind} or of a "
            "shipped file.",
        )(run)  # fmt: skip
        click.option(
            "--name", "names", multiple=True, metavar=kind.upper(),
            shell_complete=partial(completion.checks_or_proofs, kind),
            help=f"Run only this {kind}, even if a path has the same name. May be repeated.",
        )(run)  # fmt: skip
        click.argument(
            "arguments", nargs=-1, required=True, metavar=f"FILE... [{kind.upper()}]...",
            shell_complete=partial(completion.files_or_names, kind),
        )(run)  # fmt: skip
        return run

    return add


def shared(*options: Decorator) -> Decorator:
    """Give a command these shared options, and call it with `CheckOptions` and a `Console` first.

    Both are built only from the options that were declared with `option_in`. Every other option
    reaches the command's function as a keyword argument, whatever its name.
    """

    def add(command: Command) -> Command:
        @wraps(command)
        def run(**_: object) -> int:
            from modelcheck.frontends.commands.invocation import invoke

            context = click.get_current_context()
            search = SearchGroup(**_values(context, SearchGroup))
            _reject_conflicts(search)
            _reject_same_files(context.params)
            output = OutputGroup(**_values(context, OutputGroup))
            if output.appends_html and output.html_report is None:
                raise click.UsageError("`--append-html` needs `--html`")
            return invoke(
                partial(command, **_values(context, group=None)),
                name=context.command.name or "",
                settings=SettingsGroup(**_values(context, SettingsGroup)),
                limits=LimitsGroup(**_values(context, LimitsGroup)),
                search=search,
                output=output,
            )

        for option in reversed(options):
            option(run)
        return run

    return add


def _values(context: click.Context, group: type[OptionGroup] | None) -> dict[str, Any]:
    """Return the values of the parameters that were declared in a group, or (None) in no group."""
    parameters = context.command.params
    groups = {
        parameter.name: parameter.group
        for parameter in parameters
        if isinstance(parameter, SharedOption)
    }
    return {name: value for name, value in context.params.items() if groups.get(name) is group}


def _reject_conflicts(search: SearchGroup) -> None:
    """Raise click.UsageError if the options of a search do not go together."""
    if search.hand_over and not search.cluster:
        raise click.UsageError("`--hand-over` needs `--cluster`")
    if isinstance(search.disk, Path) and search.cluster:
        raise click.UsageError("a search with `--cluster` does not use `--disk`")
    native_only = {
        "--checkpoint": search.checkpoint,
        "--cluster": search.cluster,
        "--disk": isinstance(search.disk, Path),
    }
    for name, value in native_only.items():
        if value and search.engine != "native":
            raise click.UsageError(f"`{name}` requires the native engine")


def _reject_same_files(given: dict[str, Any]) -> None:
    """Raise click.UsageError if an output file is also an input or another output."""
    read = filter(None, (given.get("file"), *given.get("arguments", ()), *given.get("traces", ())))
    named = {os.path.realpath(path): "FILE" for path in read if os.path.isfile(path)}
    for name in filter(given.get, (*_REPORTS, "svg", "html", "html_report")):
        option = f"`--{name.removesuffix('_report')}`"
        if (other := named.setdefault(os.path.realpath(given[name]), option)) != option:
            raise click.UsageError(f"{other} and {option} name the same file")
