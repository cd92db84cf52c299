"""The lines that `list` and the gallery show about a file, remembered by the file's contents.

Finding them takes a minute for the shipped protocols and records, which is too long even for a
build. So the repository has them in `.ci/summaries.json`, which its tests keep current, and the
wheel has a copy. A checkout never reads that table, because its code may have been edited since.
All other summaries go into the user's cache, where the key includes the code.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from functools import cache
from hashlib import sha256
from pathlib import Path

from modelcheck.language.loading.import_paths import with_imports
from modelcheck.support.cache import code_stamp, is_code_current, read_entry, write_entry

_TABLE = Path(__file__).parents[2] / "shipped" / "summaries.json"


def key_of(model: Path, record: bytes = b"") -> str:
    """Hash the contents of a model, of all that it imports, and of a record of it, if any."""
    contents = [record, *(data for _, data in with_imports([model]))]
    return sha256(b"".join(sha256(data).digest() for data in contents)).hexdigest()


def known(key: str) -> list[str] | None:
    """Return the lines for a key; None if they have to be worked out."""
    lines = _shipped().get(key)
    if lines is None and is_code_current() and (entry := read_entry(_in_cache(key))):
        lines = json.loads(entry)
    return lines


def remember(key: str, lines: Sequence[str]) -> None:
    """Store the lines for a key. The caller must know that they come from the key's contents."""
    if is_code_current():
        write_entry(_in_cache(key), json.dumps(lines).encode())


def _in_cache(key: str) -> list[str]:
    return ["summary", code_stamp(), key]


@cache
def _shipped() -> dict[str, list[str]]:
    return json.loads(_TABLE.read_bytes()) if _TABLE.exists() else {}
