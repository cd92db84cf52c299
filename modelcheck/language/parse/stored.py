"""A disk cache of syntax trees. A cache hit needs neither the grammar nor Lark."""

from __future__ import annotations

import io
import pickle
import re
from contextlib import suppress
from functools import partial

from attrs import evolve

from modelcheck.language.parse import tree
from modelcheck.support.cache import cached, code_stamp, is_code_current
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source, Span

_TEMPLATE = re.compile(r"^(?:##.*\n)*(template (\w+).*\n(?:(?:[ )].*|#(?!#).*)?\n)*)", re.MULTILINE)
"""Matches a template in a formatted file: its doc comment, and its lines up to the next piece."""


def parse(source: Source) -> tree.File:
    """Parse a file like `parser.parse`, but use the disk cache. Raises SpecError.

    The source is not stored in the cache: the spans of the result refer to the given `source`.
    """
    return _parse_text(source, source.text)


def parse_library(source: Source) -> tree.File:
    """Parse a formatted file, leaving its templates to be parsed on first use.

    A model uses a few of the templates that it imports, and they are most of a library's text.
    Raises SpecError, as does the first use of a template that has a syntax error.
    """
    outline = None
    with suppress(SpecError):  # a file of nothing but templates has an empty outline
        outline = _parse_text(source, _TEMPLATE.sub(lambda found: _blank(found[0]), source.text))
    if outline is None or outline.protocol is not None:
        return parse(source)
    deferred = (
        tree.DeferredTemplate(
            tree.Identifier(found[2], span=Span(source, *found.span(2))),
            partial(_parse_template, source, *found.span()),
            span=Span(source, *found.span(1)),
        )
        for found in _TEMPLATE.finditer(source.text)
    )
    declarations = sorted((*outline.declarations, *deferred), key=lambda d: d.span.start)
    return evolve(outline, declarations=tuple(declarations))


def _parse_template(source: Source, start: int, end: int) -> tree.Template:
    text = _blank(source.text[:start]) + source.text[start:end]
    (template,) = _parse_text(source, text).declarations
    assert isinstance(template, tree.Template)
    return template


def _blank(text: str) -> str:
    return "\n".join(" " * len(line) for line in text.split("\n"))


def _parse_text(source: Source, text: str) -> tree.File:
    """Parse a text whose code is at the same offsets as in `source`, or load it from the cache."""

    # Each `Source` is pickled as the call `Source()`, which the reader answers with `source`.
    class Reader(pickle.Unpickler):
        def find_class(self, module: str, name: str) -> object:
            found = super().find_class(module, name)
            return (lambda: source) if found is Source else found

    def make() -> bytes:
        from modelcheck.language.parse import parser

        writer = pickle.Pickler(written := io.BytesIO())
        writer.dispatch_table = {Source: lambda _: (Source, ())}
        writer.dump(parser.parse(source if text is source.text else Source(source.path, text)))
        return written.getvalue()

    content = cached(["tree", code_stamp(), text], make) if is_code_current() else make()
    file: tree.File = Reader(io.BytesIO(content)).load()
    return file
