"""The arguments and options of `modelcheck tour`."""

from __future__ import annotations

import click

from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.terminal import Printer


@click.command("tour", cls=GroupedCommand)
@click.argument("chapter", required=False)
@click.option(
    "--language", type=click.Choice(["en", "zh"]), default="en", show_default=True,
    help="English or Chinese.",
)  # fmt: skip
def run(chapter: str | None, language: str) -> int:
    """Take a guided tour through the shipped protocols.

    Without CHAPTER, the command lists the chapters. CHAPTER is the number of a chapter (6) or of
    one section (6.2). Each section makes a claim, shows a trace that demonstrates it, and suggests
    a change to try. On a terminal, the tour pauses after each section.
    """
    from modelcheck.frontends.commands.tour import Tour

    guide = Tour.read(language)
    if chapter is None:
        Printer("never").show(guide.contents())
        return 0
    if not (sections := guide.sections(chapter)):
        raise click.UsageError(f"no chapter or section `{chapter}`; `modelcheck tour` lists them")
    program = click.get_current_context().find_root().command
    return guide.visit(
        sections, lambda words: program.main(words, "modelcheck", standalone_mode=False)
    )
