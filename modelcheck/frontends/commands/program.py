"""The top-level `modelcheck` command group: its commands, help text and default command."""

from __future__ import annotations

import os
from importlib import import_module

import click

from modelcheck.frontends.commands.terminal import INVALID_INPUT, complain
from modelcheck.support.recursion import deep_recursion

_START = """\
modelcheck explores every state that a protocol can reach, and shows the
shortest sequence of steps that makes it fail.

  modelcheck new lease                   write an example model, lease.model
  modelcheck check lease.model           run its checks
  modelcheck trace lease.model unfenced  show a counterexample step by step

`modelcheck --help` lists all commands."""

_SECTIONS = {
    "Start here": ("new", "check", "trace", "tour"),
    "Understand a result": ("browse", "why-not", "explain"),
    "Go further": ("audit", "simulate", "prove", "matrix"),
    "Test a real system": ("drive", "conform"),
    "Keep counterexamples as tests": ("record", "replay"),
    "Other commands": ("format", "list", "lsp"),
}
"""All commands, under their headings in `--help`."""


def all_commands() -> dict[str, click.Command]:
    """Return the commands by name. Each is `run` in its module of `declarations`."""
    package = "modelcheck.frontends.commands.declarations"
    names = (name for names in _SECTIONS.values() for name in names)
    return {name: import_module(f"{package}.{name.replace('-', '_')}").run for name in names}


class Program(click.Group):
    """The click group of all commands, which treats `modelcheck FILE` as `check FILE`."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments; if there are none, print an introduction and exit with 2."""
        if not args and not ctx.resilient_parsing:
            complain(_START)
            ctx.exit(INVALID_INPUT)  # `modelcheck $FILES` without files has checked nothing
        return super().parse_args(ctx, args)

    def invoke(self, ctx: click.Context) -> object:
        """Run the command, under a recursion limit that suffices for deeply nested expressions."""
        with deep_recursion():
            return super().invoke(ctx)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command that the first argument names; a file name selects `check`."""
        word = args[0]
        if word in self.commands or word.startswith("-") or ctx.resilient_parsing:
            return super().resolve_command(ctx, args)
        from modelcheck.language.loading import shipped
        from modelcheck.support.diagnostics import did_you_mean

        if word.endswith(shipped.SUFFIX) or os.path.dirname(word) or shipped.look_up(word):
            return super().resolve_command(ctx, ["check", *args])
        close = did_you_mean(word, [*self.commands, "--help", *shipped.siblings(word)])
        raise click.UsageError(f"no command or file `{word}`{close and '; '}{close}", ctx)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the list of commands for `--help`, grouped into sections."""
        width = max(map(len, self.commands))
        for title, names in _SECTIONS.items():
            with formatter.section(title):
                formatter.write_dl(
                    [(n.ljust(width), self.commands[n].get_short_help_str(60)) for n in names]
                )
