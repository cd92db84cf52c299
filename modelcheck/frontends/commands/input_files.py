"""Recognises the kinds of file that modelcheck reads, so that no report replaces one."""

from __future__ import annotations

import os
import re
from contextlib import suppress

from modelcheck.support.decoding import text_of

_KINDS = {
    ".model": "a model",
    ".jsonl": "a log",
    ".ndjson": "a log",
    ".py": "a Python program",
}

_SARIF = re.compile(r'\{\s*"version": "2\.1\.0",\s*"runs":')
"""The beginning of the only report that is JSON too."""

_HEAD_BYTES = 1 << 16


def input_kind(path: str) -> str | None:
    """Return what kind of input a path or its target is, such as "a log"; None if it is none."""
    for name in (path, os.path.realpath(path)):
        if kind := _KINDS.get(os.path.splitext(name)[1].lower()):
            return kind
    # A log can have any name, and `.json` may be a SARIF report, so the content decides.
    with suppress(OSError):
        if os.path.isfile(path):  # reading a pipe or a terminal would block
            with open(path, "rb") as file:
                head = text_of(file.read(_HEAD_BYTES), "replace")
            if head.lstrip().startswith("{") and not _SARIF.match(head):
                return "a log or a recorded trace"
    return None
