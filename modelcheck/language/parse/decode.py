"""Decodes the bytes of a model file as UTF-8."""

from __future__ import annotations

from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError
from modelcheck.support.source import Source, Span


def decode(path: str, data: bytes) -> Source:
    """Decode a file's bytes as UTF-8.

    Raises SpecError with `not-utf8`; its place is the first character that cannot be read.
    """
    try:
        return Source(path, text_of(data))
    except UnicodeDecodeError as error:
        # The rest is read as well as it can be, so that there is an excerpt to show.
        source = Source(path, text_of(data, "replace"))
        at = len(error.object[: error.start].decode())
        byte = error.object[error.start]
        guess = _other_encoding(data)
        raise SpecError(
            [
                Diagnostic(
                    "not-utf8",
                    "the file is not valid UTF-8",
                    Label(Span(source, at, at + 1), f"invalid byte {byte:#04x}"),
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
