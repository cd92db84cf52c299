"""The entry of a file in the list of files, which is read from its text without parsing it.

Parsing and resolving all shipped protocols takes about ten seconds with an empty cache, which is
too long for a list of links. The list shows no verdicts, and a file's errors appear when it is
opened.
"""

from __future__ import annotations

import re
from pathlib import Path

from modelcheck import api
from modelcheck.browse.page import Document
from modelcheck.diagnostics import SpecError
from modelcheck.text import prose

_DESCRIPTION = re.compile(r"\A\s*(?:#(?!#).*\n\s*)*((?:##.*\n)+)")
_CHECK = re.compile(r"^check +(\w+).*((?:\n(?:[ \t#].*)?)*)", re.MULTILINE)
_EXPECT = re.compile(r"^[ \t]+expect +([^#\n]*)", re.MULTILINE)
_AXIS = re.compile(r"^axis\b", re.MULTILINE)


def outline(name: str, path: Path) -> Document:
    """Describe a file for the list of files: its first paragraph, its checks, and if it has axes.

    Each check is a pair of its name and its `expect` lines as written. A file that cannot be read
    has the error as its description.
    """
    try:
        text = api.read_source(path).text.replace("\r\n", "\n")
    except SpecError as error:
        return {"file": name, "about": prose(f"error: {error}"), "checks": [], "matrix": False}
    description = _DESCRIPTION.search(text)
    comment = re.sub(r"(?m)^## *", "", description[1]) if description else ""
    checks = [
        (check, prose(", ".join(each.strip() for each in _EXPECT.findall(body))))
        for check, body in _CHECK.findall(text)
    ]
    return {
        "file": name,
        "about": prose(comment.partition("\n\n")[0]),
        "checks": checks,
        "matrix": _AXIS.search(text) is not None,
    }
