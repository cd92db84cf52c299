"""The `explain` command, which prints the help page for a diagnostic or a modelling topic."""

from __future__ import annotations

from modelcheck import shipped
from modelcheck.commands.terminal import terminal_width
from modelcheck.diagnostics import did_you_mean
from modelcheck.report import explanations, topics
from modelcheck.text import WIDTH


def explanation(phrase: str) -> str | None:
    """Return the help page for a diagnostic id or a topic; None if there is neither."""
    if page := explanations.page("-".join(phrase.lower().split())):
        return page
    topic = topics.find(phrase)
    if topic is None:
        return None
    text = shipped.document(topic.page).read_text("utf-8")
    return topics.section(topic, text, min(terminal_width(), WIDTH))


def contents(with_ids: bool) -> str:
    """Return the list of help topics, followed by all diagnostic ids if `with_ids` is true."""
    ids = "A diagnostic has its id in brackets: `modelcheck explain two-writes`. --list shows all."
    return f"{topics.overview()}\n\n{explanations.overview() if with_ids else ids}"


def no_page(phrase: str) -> str:
    """Return the error message for an unknown help topic, with similar names."""
    names = [*(each.name for each in topics.TOPICS), *explanations.ids()]
    hint = did_you_mean(phrase, names) or "`modelcheck explain` lists the topics"
    return f"no page about `{phrase}`; {hint}"
