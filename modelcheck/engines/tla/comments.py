"""Writes any text as a comment of a module or a configuration."""

from __future__ import annotations

from modelcheck.engines.tla.layout import WIDTH
from modelcheck.support.text import prose, visible_lines, wrap


def comment(text: str | None, indent: str = "") -> list[str]:
    """Return the lines of a comment. An item of a list, after "- ", gets a hanging indent."""
    if not text:
        return []
    # The marks of a block comment are significant even in a line comment.
    text = text.replace("(*", "( *").replace("*)", "* )")
    start = f"{indent}\\* "
    width = WIDTH - len(start)
    lines: list[str] = []
    for paragraph in text.split("\n\n"):
        own = visible_lines(paragraph)
        is_prose = not any(line.startswith(("- ", " ")) for line in own)
        if is_prose and max(map(len, own)) > width:
            own = [prose(paragraph)]
        for line in own:
            lines += wrap(line, width, "  " if line.startswith("- ") else "")
        lines.append("")
    return [(start + line).rstrip() for line in lines[:-1]]
