"""The `explain` command, which prints the help page for a diagnostic or a modelling topic."""

from __future__ import annotations

from modelcheck import shipped
from modelcheck.commands.terminal import line_width, terminal_width
from modelcheck.diagnostics import did_you_mean
from modelcheck.report import explanations, handbook, topics
from modelcheck.report.fit import reflow
from modelcheck.text import WIDTH


def explanation(phrase: str) -> str | None:
    """Return the help page for a diagnostic id or a topic, or the handbook for `all`.

    Returns None if the phrase is none of these.
    """
    if phrase.lower() == "all":
        return handbook_text()
    if page := explanations.page("-".join(phrase.lower().split())):
        width = line_width()
        return page if width is None else reflow(page, width)
    topic = topics.find(phrase)
    if topic is None:
        return None
    text = shipped.document(topic.page).read_text("utf-8")
    return topics.section(topic, text, min(terminal_width(), WIDTH))


def handbook_text() -> str:
    """Return the language, library, patterns and check-fix loop as one Markdown text."""
    pages = {name: shipped.document(name).read_text("utf-8") for name in handbook.PAGES}
    return handbook.handbook(pages)


def contents(with_ids: bool) -> str:
    """Return the list of help topics, followed by all diagnostic ids if `with_ids` is true."""
    ids = "A diagnostic has its id in brackets: `modelcheck explain two-writes`. --list shows all."
    everything = "`modelcheck explain all` prints the whole language, for coding agents."
    return f"{topics.overview()}\n\n{everything}\n\n{explanations.overview() if with_ids else ids}"


def no_page(phrase: str) -> str:
    """Return the error message for an unknown help topic, with similar names."""
    names = [*(each.name for each in topics.TOPICS), *explanations.ids()]
    hint = did_you_mean(phrase, names) or "`modelcheck explain` lists the topics"
    return f"no page about `{phrase}`; {hint}"
