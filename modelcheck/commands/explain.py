"""`modelcheck explain`: the page of a diagnostic, or the answer to a question."""

from __future__ import annotations

from modelcheck import shipped
from modelcheck.commands.terminal import terminal_width
from modelcheck.diagnostics import did_you_mean
from modelcheck.report import explanations, topics
from modelcheck.text import WIDTH


def explanation(phrase: str) -> str | None:
    """The page of the diagnostic with this id, or else the topic; None if there is neither."""
    if page := explanations.page("-".join(phrase.lower().split())):
        return page
    topic = topics.find(phrase)
    if topic is None:
        return None
    text = shipped.document(topic.page).read_text("utf-8")
    return topics.section(topic, text, min(terminal_width(), WIDTH))


def contents(with_ids: bool) -> str:
    """The topics, and after them the ids of the diagnostics or the way to them."""
    ids = "A diagnostic has its id in brackets: `modelcheck explain two-writes`. --list shows all."
    return f"{topics.overview()}\n\n{explanations.overview() if with_ids else ids}"


def no_page(phrase: str) -> str:
    """That there is no page, with near names."""
    names = [*(each.name for each in topics.TOPICS), *explanations.ids()]
    hint = did_you_mean(phrase, names) or "`modelcheck explain` lists the topics"
    return f"no page about `{phrase}`; {hint}"
