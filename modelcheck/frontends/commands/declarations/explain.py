"""The arguments and options of `modelcheck explain`."""

from __future__ import annotations

import click

from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.terminal import Printer


@click.command("explain", cls=GroupedCommand)
@click.argument("words", nargs=-1, metavar="[TOPIC | ID | PAGE | WORD]")
@click.option("--list", "list_", is_flag=True, help="List the ids of all diagnostics too.")
def run(words: tuple[str, ...], list_: bool) -> int:
    """Explain a term, an error or a modelling pattern.

    A TOPIC is a word such as timeout, crash or quorum; without one, all are listed. An ID appears
    in brackets in the first line of a diagnostic: two-writes. Any term of the glossary works too,
    such as blocks or zombie.

    The name of a shipped module, such as Topic, or of a model file explains its assumptions.

    A PAGE is `sheet` (the syntax sheet), `skill` (a SKILL.md for coding agents), or one of the
    references `language`, `modules` and `templates`, followed by the heading of a section.

    Any other WORD is searched for in the headings, and then the text, of the documentation,
    library modules, shipped protocols and the tour. A setting can be spelled as its vendor does:
    enable.auto.commit.
    """
    from modelcheck.frontends.commands.explain import contents, explanation, no_page, search_result

    phrase = " ".join(words)
    text = explanation(phrase) if words and not list_ else contents(with_ids=list_)
    if text is None:
        text = search_result(phrase)
    if text is None:
        raise click.UsageError(no_page(phrase))
    Printer("never").show(text)
    return 0
