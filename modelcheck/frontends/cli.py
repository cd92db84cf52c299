"""The entry point of the `modelcheck` command line, which has these exit codes:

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

import click

from modelcheck.frontends.commands.help import HELP_WIDTH
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.program import Program, all_commands
from modelcheck.frontends.commands.terminal import (
    CLOSED,
    INVALID_INPUT,
    NOT_DECIDED,
    OutputClosed,
    OutputLost,
    complain,
    complete_output,
    ensure_streams,
    give_up_output,
    report_unexpected,
)
from modelcheck.support.garbage import OBJECTS_BETWEEN_COLLECTIONS
from modelcheck.support.lazy_imports import lazy_imports
from modelcheck.support.version import installed_version


def entry_point(arguments: list[str] | None = None) -> None:
    """Run the command line and raise SystemExit."""
    ensure_streams()
    gc.set_threshold(OBJECTS_BETWEEN_COLLECTIONS, 2, 100)
    atexit.register(gc.freeze)  # skips the useless garbage collection at exit
    sys.exit(_run(arguments))


def _run(arguments: list[str] | None) -> int:
    try:
        with complete_output(), interruption.listening():
            code = program.main(arguments, prog_name="modelcheck", standalone_mode=False)
            interruption.leave()
        return code if isinstance(code, int) else 0
    except click.ClickException as error:
        error.show()
        return INVALID_INPUT
    except click.Abort, KeyboardInterrupt:
        complain(interruption.name)
        return interruption.code
    except OutputClosed:
        give_up_output()
        return CLOSED
    except OutputLost as error:
        give_up_output()
        complain(f"cannot write the output: {error}")
        return NOT_DECIDED
    except MemoryError:
        complain("out of memory")
        return NOT_DECIDED
    except Exception as error:
        return report_unexpected("command line", error)


def _version(context: click.Context, _: click.Parameter, wanted: bool) -> None:
    if wanted and not context.resilient_parsing:
        click.echo(f"modelcheck {installed_version()}")
        context.exit()


@click.group(
    cls=Program,
    commands=all_commands(),
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": HELP_WIDTH},
)
@click.option(
    "--version", is_flag=True, is_eager=True, expose_value=False, callback=_version,
    help="Show the version and exit.",
)  # fmt: skip
@click.pass_context
def program(context: click.Context) -> None:
    """Check protocols and show shortest counterexamples.

    `modelcheck FILE` is short for `modelcheck check FILE`. Run `modelcheck COMMAND --help` for the
    options of a command.
    """
    # These two run the user's Python code, which must import as it does anywhere else.
    if context.invoked_subcommand not in ("drive", "conform"):
        context.with_resource(lazy_imports())
