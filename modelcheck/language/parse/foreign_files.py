"""Recognises the `.model` files of other programs: tokenizers, trained weights, 3D meshes.

This does not parse, because a model with any number of syntax errors is still ours. In doubt, a
file is ours: a needless error is noticed, and a skipped check is not.
"""

from __future__ import annotations

import re
from difflib import get_close_matches
from pathlib import Path

from modelcheck.language.parse.words import DECLARATIONS

_BYTES_TO_READ = 1 << 20

_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0e-\x1f]")
_HEADING = re.compile(r"^[ \t]*(protocol|check|proof) +\w", re.MULTILINE)
# A list of words, each followed by numbers, also has lines that begin with our keywords.
_DECLARATION = re.compile(rf"({'|'.join(sorted(DECLARATIONS))})($|\s+[a-z\"])", re.IGNORECASE)


def is_foreign(path: Path) -> bool:
    """Return true if a file is plainly not written in our language; false if it is unreadable."""
    try:
        with path.open("rb") as file:
            # Our keywords are ASCII.
            text = file.read(_BYTES_TO_READ).decode("ascii", errors="ignore")
    except OSError:
        return False
    if _CONTROL_CHARACTER.search(text):
        # Binary data, or a model in UTF-16, in which every second byte is zero.
        return not _HEADING.search(text.replace("\0", ""))
    lines = (line.partition("#")[0].strip() for line in text.splitlines())
    code = [line for line in lines if line]
    if not code or any(_DECLARATION.match(line) for line in code):
        return False
    first_word = code[0].split()[0].lower()
    return not get_close_matches(first_word, ["protocol"], cutoff=0.75)
