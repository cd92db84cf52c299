"""The `modelcheck` command line: its commands, their options, and these exit codes:

    0    every verdict as the file expects, and decided
    1    a verdict differs from what the file expects
    2    the specification or the call is wrong
    3    not decided: a limit was hit
    70   a bug of ours
    130  interrupted
    143  terminated

Of several results the first of 70, 2, 1, 3 that occurs wins.
"""

from __future__ import annotations

import atexit
import gc
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from modelcheck.commands.interruption import interruption
from modelcheck.commands.options import Output, Seconds, reports, selection, shared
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

if TYPE_CHECKING:
    from modelcheck.api import File
    from modelcheck.commands.console import Console
    from modelcheck.commands.loader import Selection
    from modelcheck.commands.settings import Options

_OUT = Output(dir_okay=False, path_type=Path)


def main(arguments: list[str] | None = None) -> None:
    """Run the command line and exit."""
    ensure_streams()
    gc.set_threshold(50_000, 20, 100)  # syntax trees and expressions have no reference cycles
    atexit.register(gc.freeze)  # skips the useless garbage collection at exit
    sys.exit(_run(arguments))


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
    cls=Program, context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100}
)
@click.option(
    "--version", is_flag=True, is_eager=True, expose_value=False, callback=_version,
    help="Show the version and exit.",
)  # fmt: skip
def program() -> None:
    """Check protocols and show shortest counterexamples.

    `modelcheck FILE` is short for `modelcheck check FILE`.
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
    help="How to report vacuous (trivially true) properties and actions that are never enabled, "
    "in the checks that run (default: warn, if all checks of the file run without overrides).",
)  # fmt: skip
@click.option(
    "--explain-fairness", is_flag=True,
    help="Show which `fair` marks each liveness property needs, if it holds. Drops one mark at a "
    "time and checks the property again.",
)  # fmt: skip
@click.option(
    "--cross-check", is_flag=True,
    help="Compare each search with a few steps of bounded model checking and with the file's "
    "proofs. A disagreement is a bug in modelcheck: it saves a reproducer in a directory and "
    "exits with 70.",
)  # fmt: skip
@click.option(
    "--grow", type=Seconds(min=0), metavar="SECONDS",
    help="After each check that holds, search larger instances for so long: more members, higher "
    "bounds, more faults. Shows the smallest that fails.",
)  # fmt: skip
@click.option(
    "--cache", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Keep verdicts in DIR, and search again only what has changed.",
)  # fmt: skip
@click.option("--watch", is_flag=True, help="Check again after each save, and show what changed.")
@reports
@shared(but="--format")
@selection("check")
def check(
    options: Options, out: Console, selected: Selection, emit: str | None, watch: bool
) -> None:
    """Run all checks in the files, or only the named ones.

    A FILE is a path (`.model` may be left out), a directory with all its *.model
    files (but for hidden ones and those in virtual environments), or the name of a
    shipped file: fencing/fenced_leader.

    Exit code: 0 if all verdicts are as expected, 1 if not, 2 if a file or the command
    line is invalid, 3 if a limit left something undecided.
    """
    from modelcheck.commands.check import Checking
    from modelcheck.commands.loader import Loader

    if (emit or watch) and out.wants_cases:
        raise click.UsageError("`--emit` and `--watch` write no reports")
    if watch:
        from modelcheck.commands.watch import watch_files

        if emit or out.format != "text":
            raise click.UsageError("`--watch` shows text: leave out `--emit` and `--format`")
        watch_files(options, out, selected)
        return
    files = Loader(out).to_check(selected)
    if emit is None and len(files) > 1 and options.allows_workers:
        from modelcheck.commands.workers import check_files

        if check_files(options, out, files):
            return
    for file, names in files:
        if emit is None:
            Checking(options, out).check_file(file, names)
        else:
            Checking(options, out).emit(file, names, emit)


@program.command()
@click.argument("file")
@click.argument("check", required=False)
@click.argument("properties", nargs=-1, metavar="[PROPERTY]...")
@click.option("--full", is_flag=True, help="Show whole states instead of what has changed.")
@click.option(
    "--only", multiple=True, metavar="NAME",
    help="Show only this column or variable: n1, Node, n1.role, service.holder. May be repeated.",
)  # fmt: skip
@click.option(
    "--show", "shown", multiple=True, metavar="TERM",
    help="Add a column with the value of a term at every step. May be repeated.",
)  # fmt: skip
@click.option("--svg", type=_OUT, metavar="OUT", help="Write the trace as a picture.")
@click.option("--html", type=_OUT, metavar="OUT", help="Write a single-file interactive page.")
@click.option(
    "--theme", type=click.Choice(["auto", "light", "dark"]), default="auto", show_default=True,
    help="Colours of the --svg picture; auto follows the viewer's colour scheme.",
)  # fmt: skip
@click.option(
    "--format", "format_", type=click.Choice(["text", "mermaid", "json"]), default="text",
    show_default=True, help="Output format.",
)  # fmt: skip
@shared(but="--format")
def trace(options: Options, out: Console, file: str, check: str | None, **how: Any) -> None:
    """Show a check's counterexample, expected or not.

    CHECK may be left out if the file has only one. Without PROPERTY, shows the first violation,
    or else the first reachability witness. With PROPERTY, the search stops at its first violation.
    A PROPERTY may also be deadlock, range, capacity, undefined or two-writes.
    """
    from modelcheck.commands.trace import Tracing

    properties = how.pop("properties")
    for each in _single(out, file, "a trace is of one file"):
        Tracing(options, out, **how).trace(each, check or _only(each), properties)


@program.command()
@click.argument("file", required=False)
@click.argument("check", required=False)
@click.argument("name", required=False, metavar="[PROPERTY]")
@click.option("--at", type=click.IntRange(min=0), metavar="STEP", help="Open at this step.")
@click.option(
    "--port", type=click.IntRange(0, 65535), default=0, metavar="N",
    help="Listen on this port of 127.0.0.1 (default: any free port).",
)  # fmt: skip
@click.option("--open/--no-open", "opens", default=True, help="Whether to open the browser.")
@shared("-D", "--without", "--faults", "--seconds", "--memory", "-j", "--trace", "--color")
def browse(options: Options, out: Console, **where: Any) -> None:
    """Explore runs in the browser, step by step.

    Take any enabled step, see what disables the others, change sizes and faults, run checks. The
    page reloads when you save FILE. Without FILE it lists the shipped protocols. A search stops
    after 30 seconds unless you set --seconds.
    """
    from modelcheck.commands.browse import Browsing

    Browsing(options, out).browse(**where)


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
@click.option("--no-new-pages", is_flag=True, help="Write JSON, and update existing pages only.")
@shared("-j", "--seconds", "--memory", "--color")
@selection("check")
def record(options: Options, out: Console, selected: Selection, **how: Any) -> None:
    """Record counterexamples and witnesses, to replay and to read.

    Each check that is expected to fail, and does, gets a trace in JSON, a picture and a page,
    under the name of its file. So does the first check that holds, with a trace to each of its
    `reachable` properties. DIR/README.md lists them all.
    """
    from modelcheck.commands.loader import Loader
    from modelcheck.commands.record import Recording

    recording = Recording(options, out, how["into"], not how["no_new_pages"])
    if recording.prepare():
        try:
            for file, names in Loader(out).to_check(selected):
                recording.record(file, names)
        finally:
            recording.index()


@program.command()
@click.argument("traces", nargs=-1, required=True, metavar="TRACE...")
@shared("--total-seconds", "-j", "--color")
def replay(options: Options, out: Console, traces: tuple[str, ...]) -> None:
    """Replay recorded counterexamples as regression tests.

    A TRACE is a JSON file that `record` has written, or a directory of them. If the current
    protocol no longer allows a trace, the report names the step and what has changed.

    Exit code: 0 if all traces replay and still show what was recorded, 1 if not.
    """
    from modelcheck.commands.replay import Replay

    replaying = Replay(options, out)
    for each in traces:
        replaying.replay(each)
    replaying.close()


# --- matrix ----------------------------------------------------------------------------


@program.command()
@click.argument("file")
@click.argument("check", required=False)
@click.option(
    "--traces/--no-traces", default=True, show_default=True,
    help="Whether to show the trace of each violated cell below the table.",
)  # fmt: skip
@click.option(
    "--format", "format_", type=click.Choice(["text", "markdown", "json"]), default="text",
    show_default=True, help="Output format.",
)  # fmt: skip
@click.option("--html", type=_OUT, metavar="OUT", help="Write a page with each cell's trace.")
@shared(
    "-D", "--without", "--faults", "--states", "--depth", "--seconds", "--memory", "-j", "--color"
)
def matrix(
    options: Options, out: Console, file: str, check: str | None, traces: bool, html: Path | None
) -> None:
    """Tabulate verdicts for every combination of axis values.

    An axis is a parameter declared with `axis`. Other settings come from CHECK, or from the first
    check of the file. Where the file has a check for a combination, its expectations apply.
    The file's other checks are run too, unless an option changes their settings.
    """
    from modelcheck.commands.matrix import MatrixSearch

    for each in _single(out, file, "a matrix is of one file"):
        MatrixSearch(options, out, traces and not html, html).span(each, check)


# --- simulate --------------------------------------------------------------------------


@program.command()
@click.argument("file")
@click.argument("check", required=False)
@click.option(
    "--runs",
    type=click.IntRange(min=1, max=1 << 48),
    metavar="N",
    help="Number of runs.  [default: 1000; with --seconds as many as there is time for]",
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
    help="End a run after K steps.",
)
@click.option(
    "--keep-going",
    is_flag=True,
    help="Do all runs, even after finding every expected result or an unexpected one.",
)
@shared("-D", "--without", "--faults", "--seconds", "-j", "--format", "--color")
def simulate(options: Options, out: Console, file: str, check: str | None, **how: Any) -> None:
    """Simulate random runs of a check too large to search.

    CHECK may be left out if the file has only one. Simulation stops once it finds everything
    the check lists, or an unexpected result. Each violation comes with a shortened trace.
    Finding no violation proves nothing: the exit code is then 3.
    """
    from modelcheck.commands.simulate import simulate

    for each in _single(out, file, "a simulation is of one file"):
        simulate(options, out, each, check or _only(each), **how)


# --- why-not ---------------------------------------------------------------------------


@program.command("why-not")
@click.argument("file")
@click.argument("check")
@click.argument("action")
@click.argument("arguments", nargs=-1, metavar="[ARGUMENT]...")
@click.option(
    "--at",
    type=click.IntRange(min=0),
    metavar="STEP",
    help="Ask about the state after this step of a trace, 0 being the initial state.  "
    "[default: the initial state, or with --trace the trace's last]",
)
@click.option(
    "--trace", metavar="PROPERTY",
    help="Property whose trace to use (default: first violation).",
)  # fmt: skip
@shared(
    "-D",
    "--without",
    "--faults",
    "--states",
    "--depth",
    "--seconds",
    "--memory",
    "-j",
    "--format",
    "--color",
)
def why_not(options: Options, out: Console, file: str, check: str, **query: Any) -> None:
    """Explain why an action is disabled.

    Also finds the nearest state that enables it. An ARGUMENT is a value as traces show it, or `_`
    for any (default: all choices). Uses the initial state unless you give --at or --trace.
    """
    from modelcheck.commands.why_not import WhyNot
    from modelcheck.diagnose.why_not import WhyNotQuery

    out.answer["why_not"] = None
    for each in _single(out, file, "the question is about one file"):
        WhyNot(options, out).ask(each, check, WhyNotQuery(**query))


# --- prove -----------------------------------------------------------------------------


@program.command()
@click.option(
    "--query-seconds",
    type=Seconds(min=0, min_open=True),
    metavar="T",
    help="Give up a query after T seconds.  [default: 20]",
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
    help="Write every query into DIR, in SMT-LIB, for another solver to check.",
)
@click.option(
    "--bounded", "bound", type=click.IntRange(min=0), metavar="K",
    help="Instead of proofs, run bounded model checking on CHECKs, to depth K.",
)  # fmt: skip
@reports
@shared("-D", "--without", "--faults", "--seconds", "-j", "--color")
@selection("proof")
def prove(options: Options, out: Console, selected: Selection, **how: Any) -> None:
    """Run all proofs in the files, or only the named ones.

    A proof holds for every size of the sorts and every value of the parameters that it leaves
    open; -D fixes one to a single value. With --bounded the words after the files are names of
    checks, and -D and --faults change them.

    Exit code: 0 if everything is proved, 1 if something is violated or not inductive, 2 if a
    file or the command line is invalid, 3 if the solver has no answer, the time is up, or a bounded
    search finds no violation.
    """
    from modelcheck.commands.prove import Proving

    bound = how.pop("bound")
    how["seconds"] = how.pop("query_seconds")
    if bound is None and options.faults is not None:
        raise click.UsageError("`--faults` is for checks: a proof has the budgets of the file")
    if bound is not None and how["certificate"] is not None:
        raise click.UsageError("`--certificate` is for proofs")
    proving = Proving(options, out, {k: v for k, v in how.items() if v is not None})
    if bound is None:
        proving.prove(selected)
    else:
        proving.search(selected, bound)


# --- new, tour -------------------------------------------------------------------------


@program.command()
@click.argument("starter", required=False)
@click.argument("file", required=False)
@shared("--color")
def new(options: Options, out: Console, starter: str | None, file: str | None) -> None:
    """Write a first specification to start from, and check it.

    STARTER is lock, lease (a leader with a lease), queue (a queue and its consumers), commit
    (two-phase commit) or log (a replicated log). Without it, asks which. FILE is STARTER.model
    unless you name another. An existing file is never replaced.
    """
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

    Without CHAPTER, lists the chapters. With a chapter (6) or one of its stations (6.2), states
    each claim, shows the run that bears it out, and suggests one thing to change.
    """
    from modelcheck.commands.tour import Tour

    guide = Tour.read(language)
    if chapter is None:
        Printer("never").show(guide.contents())
        return 0
    if not (stations := guide.stations(chapter)):
        raise click.UsageError(f"no chapter or station `{chapter}`; `modelcheck tour` lists them")
    return guide.visit(
        stations, lambda words: program.main(words, "modelcheck", standalone_mode=False)
    )


# --- lsp -------------------------------------------------------------------------------


@program.command()
def lsp() -> int:
    """Run the language server, for an editor.

    The editor starts it, and talks to it on the standard streams. It needs the extra `lsp`.
    """
    import modelcheck
    from modelcheck.commands.lsp import serve

    return serve(modelcheck.__version__)


# --- format, explain, list -------------------------------------------------------------


@program.command("format")
@click.argument("files", nargs=-1, required=True, metavar="FILE...")
@click.option(
    "--check",
    "only_check",
    is_flag=True,
    help="Change nothing; exit with 1 if a file would be changed.",
)
def format_(files: tuple[str, ...], only_check: bool) -> int:
    """Format files in place.

    `-` reads the standard input and writes to the standard output.
    """
    from modelcheck.commands.format import format_files

    return format_files(files, only_check)


@program.command()
@click.argument("words", nargs=-1, metavar="[TOPIC | ID]")
@click.option("--list", "list_", is_flag=True, help="List the ids of all diagnostics too.")
def explain(words: tuple[str, ...], list_: bool) -> int:
    """Explain how to model something, or a diagnostic.

    A TOPIC is a word such as timeout, crash or quorum; without one, all are listed. An ID appears
    in brackets in the first line of a diagnostic: two-writes.
    """
    from modelcheck.commands.explain import contents, explanation, no_page

    phrase = " ".join(words)
    text = explanation(phrase) if words and not list_ else contents(with_ids=list_)
    if text is None:
        raise click.UsageError(no_page(phrase))
    Printer("never").show(text)
    return 0


@program.command("list")
@click.argument("files", nargs=-1, metavar="[FILE]...")
def list_(files: tuple[str, ...]) -> int:
    """List checks, their expectations, and proofs.

    Without FILE, lists the shipped files under the names that `check` and `trace` accept.
    """
    from modelcheck.commands.list import list_files

    return list_files(files)
