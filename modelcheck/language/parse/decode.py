"""Decodes the bytes of a model file as UTF-8."""

from __future__ import annotations

import codecs

from modelcheck.support.diagnostics import Diagnostic, Label, SpecError
from modelcheck.support.source import Source, Span


def decode(path: str, data: bytes) -> Source:
    """Decode a file's bytes as UTF-8, dropping a byte order mark.

    Raises SpecError with `not-utf8`; its place is the first character that cannot be read.
    """
    # The mark is removed first, because the position of an error does not count its bytes.
    data = data.removeprefix(codecs.BOM_UTF8)
    try:
        return Source(path, data.decode("utf-8"))
    except UnicodeDecodeError as error:
        # The rest is read as well as it can be, so that there is an excerpt to show.
        source = Source(path, data.decode("utf-8", errors="replace"))
        at = len(data[: error.start].decode("utf-8", errors="replace"))
        guess = _other_encoding(data)
        raise SpecError(
            [
                Diagnostic(
                    "not-utf8",
                    "the file is not valid UTF-8",
                    Label(Span(source, at, at + 1), f"invalid byte {data[error.start]:#04x}"),
                    notes=(f"the file looks like {guess}",) if guess else (),
                    help=("save the file as UTF-8",),
                )
            ]
        ) from None


def _other_encoding(data: bytes) -> str | None:
    if data.startswith((b"\xff\xfe", b"\xfe\xff")):
        return "UTF-16"
    if b"\0" in data[:1024]:
        return "binary data"
    return None
