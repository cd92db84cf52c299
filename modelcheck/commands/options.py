"""The command-line options that several commands share, and their parameter types."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Callable
from contextlib import closing
from functools import partial, wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeAlias

import click

from modelcheck.commands import completion
from modelcheck.commands.interruption import TimeUp, interruption
from modelcheck.commands.terminal import NOT_DECIDED, Printer, complain

if TYPE_CHECKING:
    from modelcheck.commands.console import Console
    from modelcheck.model.settings import Settings
    from modelcheck.native.options import SearchOptions

Command: TypeAlias = Callable[..., object]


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


def weights(
    _: click.Context, __: click.Parameter, values: tuple[str, ...]
) -> tuple[tuple[str, float], ...]:
    """Parse the values of `--weight` into pairs of an action's name and its weight."""
    if not values:
        return ()
    from modelcheck.native.simulation.walker import HEAVIEST, LIGHTEST

    parsed = {}
    for value in values:
        match = re.fullmatch(r"\s*([^=\s]+)\s*=\s*(\d+(?:\.\d+)?)\s*", value, re.ASCII)
        if match is None:
            raise click.BadParameter(f"{value!r} is not of the form ACTION=number")
        weight = parsed[match[1]] = float(match[2])
        if weight and not LIGHTEST <= weight <= HEAVIEST:
            raise click.BadParameter(f"{match[2]} is neither 0 nor from {LIGHTEST} to {HEAVIEST}")
    return tuple(parsed.items())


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
    """A click parameter type for an output file, which must not be a `.model` file."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Validate an output path, and reject one that is or links to a `.model` file."""
        if str(value).endswith(".model") or os.path.realpath(value).endswith(".model"):
            self.fail(f"{value!r} is the name of a specification.", param, ctx)
        return super().convert(value, param, ctx)


class Bytes(click.ParamType):  # type: ignore[type-arg]
    """A click parameter type for a size in bytes, such as 500M, 8G or 1.5G."""

    name = "size"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        """Parse a size with an optional binary unit (K, M, G, T) into a number of bytes."""
        from modelcheck.text import parse_size

        size = parse_size(str(value))
        if size is None:
            self.fail(f"{value!r} is not a size such as 500M or 8G.", param, ctx)
        return size


_SHARED = (
    click.option(
        "-D", "definitions", multiple=True, metavar="NAME=VALUE", callback=_definitions,
        help="Set a parameter or the size of a sort, as in `-D Node=3`. May be repeated. "
        "The file's expectations still apply.",
    ),
    click.option(
        "--without", multiple=True, metavar="NAME",
        help="Remove a named rule from the model, or leave a property out. May be repeated. "
        "The file's expectations still apply.",
    ),
    click.option(
        "--faults", metavar="BUDGETS",
        help="Set how often each fault may happen, as in `crash=2,suspect=any`, `only crash=1` "
        "or `none`.",
    ),
    click.option(
        "--states", type=click.IntRange(min=1), metavar="N",
        help="Stop once N states are found, after finishing the current depth.",
    ),
    click.option(
        "--depth", type=click.IntRange(min=0), metavar="N",
        help="Search at most N steps from the initial states.",
    ),
    click.option(
        "--seconds", type=Seconds(min=0), metavar="T",
        help="Stop each check or proof after T seconds, and report partial results.",
    ),
    click.option(
        "--total-seconds", type=Seconds(min=0), metavar="T",
        help="Stop the whole command after T seconds, and report partial results.",
    ),
    click.option(
        "--memory", type=Bytes(), metavar="SIZE",
        help="Limit the memory for stored states, as in 500M or 8G.  "
        "[default: 80% of free memory]",
    ),
    click.option(
        "--disk", metavar="DIR", callback=_disk,
        help="When memory is full, continue the search in a temporary file in DIR, or stop if DIR "
        "is `off`.  [default: a temporary directory that is on a disk]",
    ),
    click.option(
        "-j", "threads", type=click.IntRange(min=1, max=256), metavar="N",
        help="Use N threads. The results do not depend on N.  [default: one per processor]",
    ),
    click.option(
        "--checkpoint", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
        help="Save the progress of each search in DIR. After a crash or a limit, run the same "
        "command again to resume.",
    ),
    click.option(
        "--cluster", metavar="ADDRESS",
        help="Move a search to a Ray cluster when it becomes large. ADDRESS is HOST:PORT or "
        "`auto`. To check liveness, all states must still fit in this machine's memory.",
    ),
    click.option(
        "--hand-over", type=click.IntRange(min=1), metavar="N", hidden=True,
        help="With --cluster, move the search when a level has N states or memory runs low.  "
        "[default: one million]",
    ),
    click.option(
        "--keep-going", is_flag=True,
        help="Search all states, even after the check has failed or is decided.",
    ),
    click.option(
        "--engine", type=click.Choice(["native", "reference"]), default="native",
        hidden=True,
        help="Search engine: native compiles the model to machine code; reference is the slow "
        "reference implementation.",
    ),
    click.option(
        "--symmetry", type=click.Choice(["on", "off"]), default="on", hidden=True,
        help="Whether to use symmetry reduction. Verdicts, counts and traces do not depend on it.",
    ),
    click.option(
        "--trace-order", type=click.Choice(["fewest-switches", "file"]),
        default="fewest-switches", hidden=True,
        help="Which shortest trace to show: the one with the fewest context switches and faults, "
        "or the first in file order.",
    ),
    click.option(
        "--stats", is_flag=True, help="Print search statistics, such as time and memory."
    ),
    click.option(
        "--color", type=click.Choice(["auto", "always", "never"]), default="auto",
        show_default=True, help="When to use colours.",
    ),
)  # fmt: skip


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


def output_format(*formats: str, help: str = "Output format.") -> Callable[[Command], Command]:
    """Give a command the option `--format`, whose default is "text"."""
    return click.option(
        "--format", "format_", type=click.Choice(formats), default="text", show_default=True,
        help=help,
    )  # fmt: skip


def reports(
    *, markdown: bool = True, formats: tuple[str, ...] = ("text", "json", "github")
) -> Callable[[Command], Command]:
    """Give a command that has the shared options `--format` and the options for CI files.

    markdown  false if the command gives Markdown another meaning
    formats   the choices of `--format`, which selects what goes to the standard output
    """

    def add(command: Command) -> Command:
        file = Output(dir_okay=False, path_type=Path)
        for name, help in reversed(_REPORTS.items()):
            if markdown or name != "markdown":
                click.option(f"--{name}", type=file, metavar="OUT", help=help)(command)
        help = "Output format. `github` adds annotations and a job summary for GitHub Actions."
        return output_format(*formats, help=help)(command)

    return add


def selection(kind: str) -> Callable[[Command], Command]:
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
            from modelcheck.commands.loader import Selection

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


def _name(option: Callable[[Any], Any]) -> str:
    """Return the flag of a click option decorator, such as `--seconds`."""
    added: Any = option(lambda: None)
    (parameter,) = added.__click_params__
    name: str = parameter.opts[0]
    return name


def _reject_same_files(given: dict[str, Any]) -> None:
    """Raise click.UsageError if an output file is also an input or another output."""
    read = filter(None, (given.get("file"), *given.get("arguments", ()), *given.get("traces", ())))
    named = {os.path.realpath(each): "FILE" for each in read if os.path.isfile(each)}
    for name in filter(given.get, (*_REPORTS, "svg", "html")):
        option = f"`--{name}`"
        if (other := named.setdefault(os.path.realpath(given[name]), option)) != option:
            raise click.UsageError(f"{other} and {option} name the same file")


def take_fields(kind: type[Any], given: dict[str, Any]) -> dict[str, Any]:
    """Pop and return the entries of `given` whose keys are fields of the attrs class `kind`."""
    from attrs import fields_dict

    return {name: given.pop(name) for name in fields_dict(kind) if name in given}


def _take_search_options(given: dict[str, Any]) -> SearchOptions:
    """Remove the options of a search from a command's arguments. Raises click.UsageError."""
    from modelcheck.model.limits import Limits
    from modelcheck.native.control_groups import processors
    from modelcheck.native.options import HAND_OVER, Hunting, SearchOptions

    if given.get("hand_over") and not given.get("cluster"):
        raise click.UsageError("`--hand-over` needs `--cluster`")
    if isinstance(given.get("disk"), Path) and given.get("cluster"):
        raise click.UsageError("a search with `--cluster` does not use `--disk`")
    # These need a conversion or a default. Any other option goes into the field of its name.
    given["limits"] = Limits(**take_fields(Limits, given))
    given["least"] = given.pop("trace_order", None) == "file"
    given["symmetry"] = given.get("symmetry") != "off"
    given["threads"] = given.get("threads") or processors()
    given["hand_over"] = given.get("hand_over") or HAND_OVER
    given["hunt"] = Hunting() if given.get("hunt") == "on" else None
    options = SearchOptions(**take_fields(SearchOptions, given))
    native_only = {
        "--trace-order file": options.least,
        "--checkpoint": options.checkpoint,
        "--cluster": options.cluster,
        "--disk": isinstance(options.disk, Path),
    }
    for name, value in native_only.items():
        if value and options.engine != "native":
            raise click.UsageError(f"`{name}` requires the native engine")
    return options


def _read_settings(
    definitions: tuple[tuple[str, str], ...], faults: str | None, out: Console
) -> Settings | None:
    """Read `-D`, `--without` and `--faults`. Report an error in them, and return None then."""
    from modelcheck.api.settings import read_options
    from modelcheck.diagnostics import SpecError

    try:
        return read_options(definitions, faults)
    except SpecError:
        with out.guarded("reading the options"):  # so that JSON output has the diagnostics too
            raise
        return None


def shared(*names: str, but: tuple[str, ...] = ()) -> Callable[[Command], Command]:
    """Give a command the shared options of these names, or all except those in `but`.

    `-D` brings `--without` and `--faults`, and `--seconds` brings `--total-seconds`. The command is
    called with `CheckOptions` and a `Console` first. An option of its own goes into
    `SearchOptions` or `CheckOptions` if one of them has a field of its name.
    """
    if "-D" in names:
        names += ("--without", "--faults")
    if "--seconds" in names:
        names += ("--total-seconds",)

    def add(command: Command) -> Command:
        @wraps(command)
        def run(**given: Any) -> int:
            from modelcheck.commands.console import HTML_REPORT, Console
            from modelcheck.running.options import CheckOptions

            removed = ((rule, "without") for rule in given.pop("without", ()))
            definitions = (*given.pop("definitions", ()), *removed)
            faults = given.pop("faults", None)
            search = _take_search_options(given)
            options = CheckOptions(search, **take_fields(CheckOptions, given))
            format_, color = given.pop("format_", "text"), given.pop("color", "auto")
            _reject_same_files(given)
            files = {
                name: path for name in (*_REPORTS, HTML_REPORT) if (path := given.pop(name, None))
            }
            printer = Printer(color if format_ == "text" else "never", verbatim=format_ != "text")
            out = Console(printer, format_, files, seconds=search.limits.seconds)
            out.start_item()
            try:
                with interruption.within(given.pop("total_seconds", None)), closing(out):
                    if out.empty_ci_files():
                        settings = _read_settings(definitions, faults, out)
                        if settings is not None:
                            command(options.with_settings(settings), out, **given)
            except TimeUp as stopped:
                complain(str(stopped))
                out.codes.append(NOT_DECIDED)
            return out.code

        for option in reversed(_SHARED):
            if _name(option) in names if names else _name(option) not in but:
                option(run)
        return run

    return add
