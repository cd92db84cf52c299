"""The `modelcheck` command line: its commands, their options, and these exit codes:

    0    every check passed: its verdict is the one that the file expects
    1    a check failed
    2    a file or the command line is invalid
    3    a check is undecided, because a limit was reached
    70   a bug in modelcheck
    130  interrupted
    143  terminated

If several apply, the order of precedence is 70, 2, 1, 3.
"""

from __future__ import annotations

import atexit
import gc
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from modelcheck.commands import completion
from modelcheck.commands.help import HELP_WIDTH
from modelcheck.commands.interruption import interruption
from modelcheck.commands.options import (
    Output,
    Seconds,
    output_format,
    reports,
    selection,
    shared,
    waive,
    weights,
)
from modelcheck.commands.program import Program
from modelcheck.commands.terminal import (
    CLOSED,
    INVALID_INPUT,
    NOT_DECIDED,
    OutputClosed,
    OutputLost,
    Printer,
    complain,
    ensure_streams,
    give_up_output,
    report_bug,
)
from modelcheck.model.effort import effort_so_far

if TYPE_CHECKING:
    from modelcheck.api import File
    from modelcheck.commands.console import Console
    from modelcheck.commands.loader import Selection
    from modelcheck.running.options import CheckOptions

_OUT = Output(dir_okay=False, path_type=Path)


def main(arguments: list[str] | None = None) -> None:
    """Run the command line and exit."""
    ensure_streams()
    collect_garbage_rarely()
    atexit.register(gc.freeze)  # skips the useless garbage collection at exit
    sys.exit(_run(arguments))


def collect_garbage_rarely() -> None:
    """Look for reference cycles less often: syntax trees and expressions have none."""
    gc.set_threshold(50_000, 20, 100)


def _run(arguments: list[str] | None) -> int:
    try:
        with interruption.listening():
            code = program.main(arguments, prog_name="modelcheck", standalone_mode=False)
            interruption.leave()
        return code if isinstance(code, int) else 0
    except click.ClickException as error:
        error.show()
        return INVALID_INPUT
    except (click.Abort, KeyboardInterrupt):
        complain(interruption.name)
        return interruption.code
    except OutputClosed:
        give_up_output()
        return CLOSED
    except OutputLost as error:
        give_up_output()
        complain(f"cannot write the output: {error}")
        return NOT_DECIDED
    except Exception as error:
        return report_bug("command line", error)


def _version(context: click.Context, _: click.Parameter, wanted: bool) -> None:
    if wanted and not context.resilient_parsing:
        import modelcheck

        click.echo(f"modelcheck {modelcheck.__version__}")
        context.exit()


@click.group(
    cls=Program,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": HELP_WIDTH},
)
@click.option(
    "--version", is_flag=True, is_eager=True, expose_value=False, callback=_version,
    help="Show the version and exit.",
)  # fmt: skip
def program() -> None:
    """Check protocols and show shortest counterexamples.

    `modelcheck FILE` is short for `modelcheck check FILE`. Run `modelcheck COMMAND --help` for the
    options of a command.
    """


# --- check, trace ----------------------------------------------------------------------


def _single(out: Console, argument: str, otherwise: str) -> list[File]:
    """Load the one file that an argument names; a list that is empty if loading failed.

    Raises click.UsageError with the message `otherwise` if the argument names several files.
    """
    from modelcheck.commands.loader import Loader

    loader = Loader(out)
    loader.load_path(argument)
    files = loader.files
    if len(files) > 1:
        raise click.UsageError(otherwise)
    return files


def _only(checks: Iterable[str]) -> str:
    """Return the name of a file's only check. Raises click.UsageError unless there is one."""
    names = list(checks)
    if len(names) != 1:
        raise click.UsageError(f"say which check: {', '.join(names) or 'there is none'}")
    return names[0]


@program.command()
@click.option(
    "--emit", type=click.Choice(["ir", "layout"]), hidden=True,
    help="Instead of searching, print the LLVM IR of each search, or the memory layout of a state.",
)  # fmt: skip
@click.option(
    "--vacuity", type=click.Choice(["error", "warn", "off"]),
    help="How to report properties that are vacuous (trivially true) and actions that are never "
    "enabled.  [default: warn, if all checks of the file run with their own settings]",
)  # fmt: skip
@click.option(
    "--grow", type=Seconds(min=0), metavar="SECONDS",
    help="After each check that holds, spend up to SECONDS on larger instances (more members, "
    "higher bounds, more faults), and show the smallest one that fails.",
)  # fmt: skip
@click.option(
    "--cache", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Cache verdicts in DIR, and skip the checks that have not changed.",
)  # fmt: skip
@click.option(
    "--hunt", type=click.Choice(["on", "off"]), default="on", show_default=True,
    help="Whether a long search spends a tenth of its time on random runs, which may find a "
    "violation that the search does not reach.",
)  # fmt: skip
@click.option("--watch", is_flag=True, help="Run the checks again whenever a file is saved.")
@click.option(
    "--html", "html_report", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Write a report into DIR that needs no server: an index, and a page for each trace.",
)  # fmt: skip
@reports()
@shared()
@selection("check")
def check(
    options: CheckOptions, out: Console, selected: Selection, emit: str | None, watch: bool
) -> None:
    """Run all checks in the files, or only the named ones.

    FILE is a path (`.model` is optional), a directory, or the name of a shipped protocol such as
    fencing/fenced_leader (without `.model`). A directory stands for all *.model files below it,
    except hidden ones and those in virtual environments.

    A check passes if its verdict is the one that the file expects. The exit code is 0 if all
    checks pass, 1 if one fails, 2 if a file or the command line is invalid, and 3 if a limit left
    a check undecided.
    """
    began = effort_so_far()
    from modelcheck.commands.check import Checking
    from modelcheck.commands.loader import Loader

    if (emit or watch) and out.wants_ci:
        raise click.UsageError("`--emit` and `--watch` cannot be combined with reports")
    if watch:
        from modelcheck.commands.watch import watch_checks

        if emit or out.format != "text":
            raise click.UsageError("`--watch` cannot be combined with `--emit` or `--format`")
        watch_checks(options, out, selected)
        return
    files = Loader(out).to_check(selected)
    checking = Checking(options, out)
    if emit is not None:
        for file, names in files:
            checking.emit(file, names, emit)
    elif len(files) > 1 and options.allows_workers:
        from modelcheck.commands.parallel_check import check_files

        check_files(checking, files)
    else:
        for file, names in files:
            checking.check_file(file, names)
        checking.show_effort(began)


@program.command()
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
@click.option("--svg", type=_OUT, metavar="OUT", help="Write the trace to OUT as a picture.")
@click.option(
    "--html", type=Output(path_type=Path), metavar="OUT",
    help="Write the trace to OUT as a web page. For a directory of records, write a report into "
    "the directory OUT.",
)  # fmt: skip
@click.option(
    "--theme", type=click.Choice(["auto", "light", "dark"]), default="auto", show_default=True,
    help="Colours of the --svg picture. `auto` follows the viewer's colour scheme.",
)  # fmt: skip
@output_format("text", "mermaid", "json")
@shared(but=("--stats",))
def trace(
    options: CheckOptions,
    out: Console,
    file: str,
    check: str | None,
    properties: tuple[str, ...],
    **own: Any,
) -> None:
    """Show a check's counterexample step by step.

    CHECK is optional if the file has only one check. Without PROPERTY, the command shows the first
    violation, even an expected one, or else the first trace that reaches a `reachable` property.
    With PROPERTY, the search stops when it finds that property's trace, and the exit code is 0
    if the check expects that failure.

    PROPERTY may also be `deadlock` or a runtime error: `range`, `capacity`, `undefined` or
    `two-writes`.

    FILE may also be a JSON file that `record` has written, or a directory of such files. They are
    replayed without a search. The exit code is then 1 if one no longer fits its model.
    """
    from modelcheck.api.records import names_records
    from modelcheck.commands.trace import Tracing
    from modelcheck.commands.trace_records import TracingRecords

    if names_records(file):
        if out.as_json:
            raise click.UsageError("`--format json` needs a model; a record is JSON already")
        if Path(file).is_dir() and (own["svg"] or check):
            raise click.UsageError("`--svg` and PROPERTY need a single record, not a directory")
        wanted = () if check is None else (check, *properties)
        TracingRecords(options, out, **own).show(Path(file), wanted)
        return
    for each in _single(out, file, "`trace` takes a single file"):
        Tracing(options, out, **own).trace(each, check or _only(each), properties)


@program.command()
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
@shared("-D", "--seconds", "--memory", "-j", "--trace-order", "--color")
def browse(options: CheckOptions, out: Console, no_open: bool, **own: Any) -> None:
    """Explore runs in the browser, step by step.

    On the page you can take any enabled step, see why the other actions are disabled, change sizes
    and faults, and run checks. The page reloads when you save FILE. Without FILE, it lists the
    shipped protocols. A search stops after 30 seconds unless you set --seconds.

    Without CHECK, the page shows the first check that expects a counterexample. FILE may also be a
    JSON file that `record` has written, or a directory of such files; these need no search.
    """
    from modelcheck.commands.browse import Browsing

    Browsing(options, out).browse(opens=not no_open, **own)


# --- record, replay --------------------------------------------------------------------


@program.command()
@click.option(
    "--into",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("counterexamples"),
    show_default=True,
    metavar="DIR",
    help="Output directory.",
)
@shared("-j", "--seconds", "--memory", "--disk", "--color")
@selection("check")
def record(options: CheckOptions, out: Console, selected: Selection, into: Path) -> None:
    """Save counterexamples as files, to replay or to read.

    For each check that finds the violation it expects, the command writes a JSON trace, a picture
    and a Markdown page into a directory named after the file. For the first check that holds, it
    saves a trace to each `reachable` property. DIR/README.md lists all traces.
    """
    from modelcheck.commands.loader import Loader
    from modelcheck.commands.record import Recording

    recording = Recording(options, out, into)
    source = click.get_current_context().get_parameter_source("into")
    if recording.prepare(is_named=source is not click.core.ParameterSource.DEFAULT):
        try:
            for file, names in Loader(out).to_check(selected):
                recording.record(file, names)
        finally:
            recording.index()


@program.command()
@click.argument(
    "traces", nargs=-1, required=True, type=click.Path(readable=False), metavar="TRACE..."
)
@reports()
@shared("--total-seconds", "-j", "--color")
def replay(options: CheckOptions, out: Console, traces: tuple[str, ...]) -> None:
    """Replay recorded counterexamples as regression tests.

    TRACE is a JSON file that `record` has written, or a directory of such files. If the protocol no
    longer allows a trace, the report names the step and explains what has changed.

    The exit code is 0 if every trace can be replayed with the recorded result, and 1 otherwise.
    """
    from modelcheck.commands.replay import Replay

    replaying = Replay(options, out)
    for each in traces:
        replaying.replay(each)


# --- matrix ----------------------------------------------------------------------------


@program.command()
@click.argument("file", shell_complete=completion.files)
@click.argument("check", required=False, shell_complete=completion.checks)
@click.option("--no-traces", is_flag=True, help="Show only the table, without counterexamples.")
@click.option("--html", type=_OUT, metavar="OUT", help="Write the table to OUT as a web page.")
@waive
@reports(markdown=False, formats=("text", "markdown", "json", "github"))
@shared("-D", "--states", "--depth", "--seconds", "--memory", "--disk", "-j", "--color")
def matrix(
    options: CheckOptions,
    out: Console,
    file: str,
    check: str | None,
    no_traces: bool,
    html: Path | None,
    waivers: tuple[str, ...],
) -> None:
    """Compare design variants in a table of verdicts.

    The command checks every combination of values of the parameters that are declared with `axis`.
    All other settings come from CHECK, or from the first check of the file. If the file has a check
    for a combination, the expectations of that check apply. The file's other checks are run too,
    unless an option changes their settings.

    For a data pipeline without axes, the command runs CHECK, or every check, and lists the changes
    of settings that repair each sink that fails.
    """
    from modelcheck.commands.matrix import MatrixSearch

    for each in _single(out, file, "`matrix` takes a single file"):
        MatrixSearch(options, out, not (no_traces or html), html, waivers).span(each, check)


# --- audit -----------------------------------------------------------------------------


@program.command()
@click.argument("file", shell_complete=completion.files)
@click.argument("checks", nargs=-1, metavar="[CHECK]...", shell_complete=completion.checks)
@click.option(
    "--line", "lines", type=click.IntRange(min=1), multiple=True, metavar="N",
    help="Only try the mutants of line N. May be repeated.",
)  # fmt: skip
@click.option(
    "--max-faults", type=click.IntRange(min=0), default=3, show_default=True, metavar="N",
    help="Try each fault budget from 0 to N, besides an unlimited one.",
)  # fmt: skip
@click.option(
    "--larger", type=click.IntRange(min=0, max=8), default=1, show_default=True, metavar="N",
    help="Try the mutants that no check notices with sizes that are larger by up to N in total.",
)  # fmt: skip
@click.option(
    "--strict", is_flag=True,
    help="Also fail for an ordinary line that no property depends on; this searches every mutant.",
)  # fmt: skip
@click.option(
    "--thorough", is_flag=True,
    help="Skip no search to save time, and exit with 3 if a larger instance does not finish.",
)  # fmt: skip
@click.option(
    "--seconds", type=Seconds(min=0), metavar="T",
    help="Stop the audit after T seconds, and report partial results.",
)  # fmt: skip
@click.option(
    "--states", type=click.IntRange(min=1), metavar="N",
    help="The unit of the audit's work: it searches a few times N states, besides the checks.  "
    "[default: 200,000]",
)  # fmt: skip
@reports()
@shared("-j", "--color")
def audit(
    options: CheckOptions, out: Console, file: str, checks: tuple[str, ...], **own: Any
) -> None:
    """Find gaps in the properties, and the fault tolerance.

    The command puts one small bug at a time into the protocol, and sees which property notices it.
    It fails for a property that is hollow or missing, a named rule that nothing depends on, and a
    check that is too small. Then it finds the fewest faults that violate each property. Without
    CHECK, all checks of the file are used.

    The exit code is 0 if there is no finding or the file accepts each with a comment such as
    `# audit(never-broken): REASON`, 1 if there is one or a check fails, and 3 if the audit did not
    finish.
    """
    from modelcheck.commands.audit import audit_file

    for loaded in _single(out, file, "`audit` takes a single file"):
        audit_file(options, out, loaded, checks, **own)


# --- simulate --------------------------------------------------------------------------


@program.command()
@click.argument("file", shell_complete=completion.files)
@click.argument("check", required=False, shell_complete=completion.checks)
@click.option(
    "--runs",
    type=click.IntRange(min=1, max=1 << 48),
    metavar="N",
    help="Number of runs.  [default: 10000, or with --seconds as many as time allows]",
)
@click.option(
    "--seed",
    type=click.IntRange(min=0, max=(1 << 64) - 1),
    metavar="S",
    default=0,
    show_default=True,
    help="Random seed. The same seed gives the same runs.",
)
@click.option(
    "--steps",
    type=click.IntRange(min=1, max=1_000_000),
    metavar="K",
    default=1000,
    show_default=True,
    help="End a run K steps away from its initial state.",
)
@click.option(
    "--weight",
    "weights",
    multiple=True,
    metavar="ACTION=W",
    callback=weights,
    help="Make an action or fault W times as likely, from 0.01 to 100, or never take it with 0. "
    "May be repeated.",
)
@click.option(
    "--keep-going",
    is_flag=True,
    help="Do all runs, even after the outcome of the check is known.",
)
@reports()
@shared("-D", "--seconds", "-j", "--color")
def simulate(options: CheckOptions, out: Console, file: str, check: str | None, **own: Any) -> None:
    """Try random runs of a model that is too large to search.

    CHECK is optional if the file has only one check. The simulation stops when it has found every
    result that the check expects, or an unexpected one. Each violation is shown with a shortened
    trace. Random runs cannot show that a property holds, so the exit code is 3 if they find no
    violation.
    """
    from modelcheck.commands.simulate import simulate
    from modelcheck.native.simulation.simulate import SimulationOptions

    simulation_options = SimulationOptions(
        seconds=options.limits.seconds,
        threads=options.search.threads,
        keep_going=options.search.keep_going,
        **own,
    )
    for each in _single(out, file, "`simulate` takes a single file"):
        simulate(options, out, each, check or _only(each), simulation_options)


# --- drive -----------------------------------------------------------------------------


@program.command()
@click.argument("file", shell_complete=completion.files)
@click.argument("check", shell_complete=completion.checks)
@click.argument("command", nargs=-1, required=True, metavar="-- COMMAND...")
@click.option(
    "--cover", type=click.Choice(["guards", "transitions", "random"]), default="guards",
    show_default=True, metavar="GOALS",
    help="What must be covered: `guards` (each outcome of each guard, again after each kind of "
    "fault), all `transitions`, or nothing, with `random` enabled steps.",
)  # fmt: skip
@click.option(
    "--steps", type=click.IntRange(min=1), metavar="N",
    help="Stop after N steps. Without this, the required goals are always finished, "
    "and optional ones are added for up to 1,000 steps.",
)  # fmt: skip
@click.option(
    "--seed", type=click.IntRange(min=0), default=0, show_default=True, metavar="S",
    help="Seed for the random choices among the optional goals.",
)  # fmt: skip
@click.option(
    "--patience", type=Seconds(min=0, min_open=True), default=2, show_default=True, metavar="T",
    help="Wait up to T seconds for a fair step that the system takes by itself.",
)  # fmt: skip
@click.option(
    "--timeout", type=Seconds(min=0, min_open=True), default=30, show_default=True, metavar="T",
    help="Fail if COMMAND does not answer a request within T seconds.",
)  # fmt: skip
@click.option(
    "--schedule", multiple=True, metavar="ENTRY",
    help="Run only the schedule that the report of a failure has printed, as a regression test.",
)  # fmt: skip
@click.option(
    "--reproduce", metavar="PROPERTY",
    help="Run only the counterexample of a property that fails in CHECK. The exit code is 0 if "
    "the system violates the property too.",
)  # fmt: skip
@click.option("--svg", type=_OUT, metavar="OUT", help="Write a failed run as a picture.")
@waive
@reports()
@shared("-D", "--seconds", "--color")
def drive(
    options: CheckOptions,
    out: Console,
    file: str,
    check: str,
    command: tuple[str, ...],
    schedule: tuple[str, ...],
    svg: Path | None,
    waivers: tuple[str, ...],
    **own: Any,
) -> None:
    """Generate tests from a model and run them on your code.

    COMMAND starts an adapter that reads requests and writes replies as JSON lines. The exit code
    is 0 if the system follows the model, 1 if it does not, 2 if the adapter is invalid, and 3 if
    too little was tested. See `modelcheck explain drive`.
    """
    from modelcheck.commands.drive import drive_command
    from modelcheck.conformance.drive.options import DriveOptions

    if options.limits.seconds == 0:
        raise click.UsageError("`--seconds` must be positive")
    if schedule and own["reproduce"] is not None:
        raise click.UsageError("--schedule and --reproduce each name the only run; give one")
    drive_options = DriveOptions(
        seconds=options.limits.seconds, waive=waivers, schedule=schedule or None, **own
    )
    for each in _single(out, file, "`drive` takes a single model file"):
        drive_command(options, out, each, check, drive_options, command=command, svg=svg)


# --- conform ---------------------------------------------------------------------------


@program.command()
@click.argument(
    "arguments",
    nargs=-1,
    required=True,
    type=click.Path(readable=False),
    metavar="FILE CHECK LOG...",
)
@click.option(
    "--object", metavar="OBJECT",
    help="Check histories of calls and returns for linearizability against this object, as in "
    "'Register(Value = int, first = 0)'. Leave out CHECK, and FILE for an object of the library.",
)  # fmt: skip
@click.option(
    "--svg", type=_OUT, metavar="OUT",
    help="With --object, write the timeline of the first violation to OUT as a picture.",
)  # fmt: skip
@click.option(
    "--separately", is_flag=True,
    help="With --object, check each file as a history of its own, and not all files as one.",
)  # fmt: skip
@click.option(
    "--field", "fields", multiple=True, metavar="ROLE=NAME",
    help="Read the step, process, key or time from the logs' own field NAME, as in "
    "`step=event.name`. May be repeated.",
)  # fmt: skip
@click.option(
    "--map", metavar="FILE:FUNCTION",
    help="Call this Python function for each record of the logs, to get its events.",
)  # fmt: skip
@click.option(
    "--skew", type=float, default=0, metavar="T",
    help="The clocks of the processes may differ by T: seconds for ISO 8601 times, and "
    "otherwise the unit of the times.",
)  # fmt: skip
@click.option(
    "--unlogged", multiple=True, metavar="ACTIONS",
    help="Let these actions happen without a line in the logs, as in `suspect,crash` or `all`.",
)  # fmt: skip
@click.option(
    "--opaque", multiple=True, metavar="TYPES",
    help="Compare the numbers of these types only by their order, because the system picks them.",
)  # fmt: skip
@click.option(
    "--unordered", is_flag=True,
    help="Accept logs that no times relate, whose events may then interleave in any order.",
)  # fmt: skip
@click.option(
    "--require-stop", is_flag=True,
    help="Fail unless the logs end in a state in which the model's `stops when` is true.",
)  # fmt: skip
@waive
@click.option(
    "--states", type=click.IntRange(min=1), metavar="N",
    help="Give up if more than N states must be kept in memory at once.  [default: 100,000, "
    "or 2,000,000 with --object]",
)  # fmt: skip
@reports()
@shared("-D", "--seconds", "--memory", "--color")
def conform(
    options: CheckOptions,
    out: Console,
    arguments: tuple[str, ...],
    object: str | None,
    svg: Path | None,
    separately: bool,
    fields: tuple[str, ...],
    map: str | None,
    skew: float,
    waivers: tuple[str, ...],
    **of_check: Any,
) -> None:
    """Check the logs of a real system against a model.

    Each LOG has one JSON object per line, such as {"step": "acquire", "args": {"n": "web-3"}}; `-`
    is the standard input. The exit code is 0 if a run of the model explains the logs, 1 if none
    does, 2 if a log is invalid, and 3 if the search was incomplete. See `modelcheck explain logs`.
    """
    from modelcheck.commands.conform import Conforming

    named = {role: name for role, _, name in (each.partition("=") for each in fields)}
    if len(named) < len(fields):
        raise click.UsageError("--field names two fields for one role")
    conforming = Conforming(options, out, named, map, skew, waivers)
    only_one = "`conform` takes a single model file"
    file, *rest = arguments
    if object is None:
        if separately:
            raise click.UsageError("--separately applies to histories, so it needs --object")
        if svg is not None:
            raise click.UsageError("--svg draws a history, so it needs --object")
        if len(rest) < 2:
            raise click.UsageError("give a model file, one of its checks, and at least one log")
        check, *logs = rest
        for each in _single(out, file, only_one):
            conforming.check_logs(each, check, logs, **of_check)
    elif any(of_check.values()) or options.settings:
        others = "-D, --without, --faults, --unlogged, --opaque, --unordered and --require-stop"
        raise click.UsageError(f"{others} apply to a check, and --object uses none")
    elif not file.endswith(".model"):
        conforming.check_histories(object, None, arguments, svg, separately=separately)
    elif not rest:
        raise click.UsageError("give at least one history")
    else:
        for each in _single(out, file, only_one):
            conforming.check_histories(object, each, rest, svg, separately=separately)


# --- why-not ---------------------------------------------------------------------------


@program.command("why-not")
@click.argument("file", shell_complete=completion.files)
@click.argument("check", shell_complete=completion.checks)
@click.argument("action")
@click.argument("arguments", nargs=-1, metavar="[ARGUMENT]...")
@click.option(
    "--at",
    type=click.IntRange(min=0),
    metavar="STEP",
    help="Use the state after this step of the trace. Step 0 is the initial state.  "
    "[default: the last step with --trace, otherwise 0]",
)
@click.option(
    "--trace", metavar="PROPERTY",
    help="Use the trace of this property.  [default: the first violation]",
)  # fmt: skip
@click.option("--private", is_flag=True, help="Also show the private variables of modules.")
@output_format("text", "json")
@shared("-D", "--states", "--depth", "--seconds", "--memory", "-j", "--color")
def why_not(
    options: CheckOptions,
    out: Console,
    file: str,
    check: str,
    action: str,
    arguments: tuple[str, ...],
    at: int | None,
    trace: str | None,
) -> None:
    """Explain why an action is disabled.

    The command shows which guard is false, and finds the nearest state in which the action is
    enabled. It looks at the initial state unless you give --at or --trace.

    ARGUMENT is a value for a parameter of the action, written as in a trace, or `_` for any value.
    Without arguments, all values are tried.
    """
    from modelcheck.commands.why_not import WhyNot

    out.answer["why_not"] = None
    for each in _single(out, file, "`why-not` takes a single file"):
        WhyNot(options, out, at, trace).ask(each, check, action, arguments)


# --- prove -----------------------------------------------------------------------------


@program.command()
@click.option(
    "--query-seconds",
    type=Seconds(min=0, min_open=True),
    metavar="T",
    help="Stop each solver query after T seconds.  [default: 20]",
)
@click.option(
    "--seed",
    type=click.IntRange(min=0, max=(1 << 32) - 1),
    metavar="S",
    help="Random seed for the solver.  [default: 0]",
)
@click.option(
    "--certificate",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Write every query to DIR in SMT-LIB format, so that another solver can check it.",
)
@click.option(
    "--bounded", "bound", type=click.IntRange(min=0), metavar="K",
    help="Run bounded model checking to depth K on the checks, instead of running the proofs.",
)  # fmt: skip
@click.option(
    "--watch", is_flag=True,
    help="Prove again whenever a file is saved, asking only the queries that the edit has changed.",
)  # fmt: skip
@waive
@reports()
@shared("-D", "--seconds", "-j", "--color")
@selection("proof")
def prove(
    options: CheckOptions,
    out: Console,
    selected: Selection,
    query_seconds: float | None,
    seed: int | None,
    certificate: Path | None,
    bound: int | None,
    watch: bool,
    waivers: tuple[str, ...],
) -> None:
    """Prove properties for every size of the model.

    The command runs all proofs in the files, or only the named ones. A proof covers every size of
    the sorts and every value of the parameters that it does not set. Use -D to set one of them.
    A file needs no `proof` block: the command then takes the invariants and `step` properties that
    checks expect to hold, leaves the sizes open, looks for lemmas, and prints a block to paste.
    With --bounded, the names after the files select checks, and -D and --faults apply to those.

    The exit code is 0 if everything is proved, 1 if a property is violated or not inductive, and 2
    if a file or the command line is invalid. It is 3 if the solver gives no answer, a time limit is
    reached, a safety property cannot be attempted, or bounded model checking finds no violation.
    """
    from modelcheck.commands.prove import Proving
    from modelcheck.solver.queries import ProofOptions

    if bound is None and options.settings.sets_faults:
        raise click.UsageError("`--faults` needs `--bounded`: a proof uses the file's budgets")
    if bound is not None and (certificate is not None or waivers or watch):
        option = "--waive" if waivers else "--watch" if watch else "--certificate"
        raise click.UsageError(f"`{option}` cannot be combined with `--bounded`")
    if watch and (certificate is not None or out.wants_ci or out.format != "text"):
        raise click.UsageError(
            "`--watch` cannot be combined with `--certificate`, `--format` or reports"
        )
    default = ProofOptions()
    proof_options = ProofOptions(
        seconds=default.seconds if query_seconds is None else query_seconds,
        threads=options.search.threads,
        seed=default.seed if seed is None else seed,
        certificate=certificate,
    )
    proving = Proving(options, out, proof_options, waivers)
    if watch:
        proving.watch(selected)
    elif bound is None:
        proving.prove(selected)
    else:
        proving.search(selected, bound)


# --- new, tour -------------------------------------------------------------------------


@program.command()
@click.argument("starter", required=False, shell_complete=completion.starters)
@click.argument("file", required=False, shell_complete=completion.files)
@shared("--color")
def new(options: CheckOptions, out: Console, starter: str | None, file: str | None) -> None:
    """Write an example model to start from, and check it.

    STARTER is a classic protocol: lock, lease (a leader with a lease), queue (a queue and its
    consumers), commit (two-phase commit) or log (a replicated log). Or it is a design from daily
    work: payment (an idempotent handler), outbox, migration (of a schema, online), reconcile (a
    Kubernetes controller), worker (with dead letters) or pipeline (Debezium, Kafka and Flink).
    Without STARTER, the command asks you. FILE defaults to STARTER.model. An existing file is never
    overwritten; it is checked again if it still has the starter's text.

    `modelcheck new adapter FILE` instead writes a Python test for the model FILE, with the skeleton
    of an adapter that connects the model to your code.
    """
    if starter == "adapter":
        from modelcheck.commands.new_adapter import new_adapter

        if file is None:
            raise click.UsageError("name the model, as in `modelcheck new adapter lease.model`")
        new_adapter(out, file)
    else:
        from modelcheck.commands.new import new

        new(options, out, starter, file)


@program.command()
@click.argument("chapter", required=False)
@click.option(
    "--language", type=click.Choice(["en", "zh"]), default="en", show_default=True,
    help="English or Chinese.",
)  # fmt: skip
def tour(chapter: str | None, language: str) -> int:
    """Take a guided tour through the shipped protocols.

    Without CHAPTER, the command lists the chapters. CHAPTER is the number of a chapter (6) or of
    one section (6.2). Each section makes a claim, shows a trace that demonstrates it, and suggests
    a change to try. On a terminal, the tour pauses after each section.
    """
    from modelcheck.commands.tour import Tour

    guide = Tour.read(language)
    if chapter is None:
        Printer("never").show(guide.contents())
        return 0
    if not (sections := guide.sections(chapter)):
        raise click.UsageError(f"no chapter or section `{chapter}`; `modelcheck tour` lists them")
    return guide.visit(
        sections, lambda words: program.main(words, "modelcheck", standalone_mode=False)
    )


# --- lsp -------------------------------------------------------------------------------


@program.command()
def lsp() -> int:
    """Run the language server for an editor.

    The editor starts this command and communicates with it over standard input and output. It
    requires modelcheck to be installed with the `lsp` extra.
    """
    import modelcheck
    from modelcheck.commands.lsp import serve

    return serve(modelcheck.__version__)


# --- format, explain, list -------------------------------------------------------------


@program.command("format")
@click.argument(
    "files", nargs=-1, required=True, metavar="FILE...", shell_complete=completion.files
)
@click.option(
    "--check",
    "only_check",
    is_flag=True,
    help="Do not write the files. Exit with 1 if a file would change.",
)
def format_(files: tuple[str, ...], only_check: bool) -> int:
    """Format files in place.

    If FILE is `-`, the command reads standard input and writes to standard output.
    """
    from modelcheck.commands.format import format_files

    return format_files(files, only_check)


@program.command()
@click.argument("words", nargs=-1, metavar="[TOPIC | ID | PAGE]")
@click.option("--list", "list_", is_flag=True, help="List the ids of all diagnostics too.")
def explain(words: tuple[str, ...], list_: bool) -> int:
    """Explain a term, an error or a modelling pattern.

    A TOPIC is a word such as timeout, crash or quorum; without one, all are listed. An ID appears
    in brackets in the first line of a diagnostic: two-writes. Any term of the glossary works too,
    such as blocks or zombie.

    The name of a shipped module, such as Topic, or of a model file explains its assumptions.

    A PAGE is `sheet` (the syntax sheet), `skill` (a SKILL.md for coding agents), or one of the
    references `language`, `modules` and `templates`, followed by the heading of a section.
    """
    from modelcheck.commands.explain import contents, explanation, no_page

    phrase = " ".join(words)
    text = explanation(phrase) if words and not list_ else contents(with_ids=list_)
    if text is None:
        raise click.UsageError(no_page(phrase))
    Printer("never").show(text)
    return 0


@program.command("list")
@click.argument("files", nargs=-1, metavar="[FILE]...", shell_complete=completion.files)
def list_(files: tuple[str, ...]) -> int:
    """List checks, their expectations, and proofs.

    Without FILE, the command lists the shipped files by the names that `check` and `trace` accept.
    """
    from modelcheck.commands.list import list_files

    return list_files(files)
