"""The entries of a file in the index of `browse`, which are read from its text without parsing it.

Parsing and resolving all shipped protocols takes about ten seconds with an empty cache, which is
too long for a list of links. The text says what a check expects, which is no result, so each
check is listed as `not run`.
"""

from __future__ import annotations

import re
from pathlib import Path
from urllib.parse import urlencode

from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.proof_pages import PROOF
from modelcheck.frontends.browse.static_report import entry
from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.text import prose

_DESCRIPTION = re.compile(r"\A\s*(?:#(?!#).*\n\s*)*((?:##.*\n)+)")
_CHECK = re.compile(r"^((?:#.*\n)*)check +(\w+).*((?:\n(?:[ \t].*|#(?!#).*)?$)*)", re.MULTILINE)
_EXPECT = re.compile(r"^[ \t]+expect +([^#\n]*)", re.MULTILINE)
_PROOF = re.compile(r"^((?:#.*\n)*)proof +([A-Z]\w*)", re.MULTILINE)
_AXIS = re.compile(r"^axis\b", re.MULTILINE)


def outline(name: str, path: Path) -> tuple[str, list[Document]]:
    """Return a file's first paragraph, and an index entry for its checks, proofs and matrix.

    A file that cannot be read has one entry, with the error.
    """
    try:
        text = loader.read_source(path).text.replace("\r\n", "\n")
    except SpecError as error:
        return "", [entry(name, path.name, "error", str(error))]
    entries = []
    for comment, check, body in _CHECK.findall(text):
        expects = ", ".join(expectation.strip() for expectation in _EXPECT.findall(body))
        address = f"run?{urlencode({'file': name, 'check': check})}"
        link = f"expect {expects}" if expects else "scenarios", address
        entries.append(entry(name, check, "not run", about=_uncommented(comment), links=[link]))
    for comment, proof in _PROOF.findall(text):
        entries.append(proof_entry(name, PROOF + proof, _uncommented(comment)))
    if _AXIS.search(text):
        link = "all combinations", f"matrix?{urlencode({'file': name})}"
        entries.append(entry(name, "matrix", "matrix", links=[link]))
    description = _DESCRIPTION.search(text)
    about = _uncommented(description[1]).partition("\n\n")[0] if description else ""
    return prose(about), entries


def proof_entry(file: str, name: str, about: str = "") -> Document:
    """Build the index entry of a proof that has not run."""
    link = "goals and lemmas", f"run?{urlencode({'file': file, 'check': name})}"
    return entry(file, name, "not run", about=about, links=[link])


def _uncommented(comment: str) -> str:
    """The text of the doc comment among some lines of comments."""
    return "\n".join(re.findall(r"(?m)^##(?!#) *(.*)", comment))
