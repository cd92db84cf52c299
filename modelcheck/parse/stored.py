"""A disk cache of syntax trees. A cache hit needs neither the grammar nor Lark."""

from __future__ import annotations

import io
import pickle
import sys
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from modelcheck.cache import cached
from modelcheck.parse import tree
from modelcheck.source import Source


def parse(source: Source) -> tree.File:
    """Parse a file like `parser.parse`, but use the disk cache. Raises SpecError.

    The source is not stored in the cache: the spans of the result refer to the given `source`.
    """

    class Reader(pickle.Unpickler):
        def find_class(self, module: str, name: str) -> object:
            found = super().find_class(module, name)
            return (lambda: source) if found is Source else found

    def make() -> bytes:
        from modelcheck.parse import parser

        writer = pickle.Pickler(written := io.BytesIO())
        writer.dispatch_table = {Source: lambda _: (Source, ())}
        writer.dump(parser.parse(source))
        return written.getvalue()

    file: tree.File = Reader(io.BytesIO(cached([parser_source(), source.text], make))).load()
    return file


@cache
def parser_source() -> str:
    """Return the parser's own source code, for use in cache keys.

    A version number would not change while the parser is being edited.
    """
    here = Path(__file__).parent
    paths = [*sorted(here.rglob("*.py")), here / "grammar.lark"]
    paths += [here.parent / "source.py", here.parent / "lazy_attrs.py"]
    lark = find_spec("lark")  # its first file has its version
    paths += [Path(lark.origin)] if lark and lark.origin else []
    return sys.version + "".join(path.read_text("utf-8") for path in paths)
