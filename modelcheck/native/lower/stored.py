"""A disk cache of lowered models, so that a second run generates no LLVM IR.

An entry is found by everything that the code generator reads: the closed model, the options in the
`Context`, and the source of modelcheck itself. It holds IR, which is the same for every processor.
The machine code is then found by that IR and the processor: see `background_compile.py`.
"""

from __future__ import annotations

import pickle
import sys
import zlib
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from attrs import evolve, fields

from modelcheck.analysis.fingerprint import Content, digest
from modelcheck.cache import code_digest, is_code_current, read_entry, write_entry
from modelcheck.model.model import Model
from modelcheck.native.cancellation import poll_address
from modelcheck.native.ir import Module
from modelcheck.native.lower.context import LENT_ADDRESS, Context

_NOT_OPTIONS = frozenset(
    {"model", "layout", "histories", "lender"}  # these four are described separately
    | {"events", "evaluate", "branch_on", "module", "f", "weights", "sizes", "shared"}
    | {"outlined", "property_names", "sites", "result_types", "may_meet"}
)
"""The fields of a `Context` that follow from the others or are outputs. Every other field is part
of the key, so that a new option cannot be forgotten."""


class _Same:
    """A key that compares a node by identity, and keeps it alive so that its `id` is not reused."""

    def __init__(self, node: object) -> None:
        self.node = node

    def __hash__(self) -> int:
        return id(self.node)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Same) and other.node is self.node


@lru_cache(maxsize=128)
def _digest(same: _Same) -> str:
    return digest(same.node)


def digest_of(node: object) -> str:
    """Return a hash of the `Content` of a model node. It is remembered for the last few nodes."""
    return _digest(_Same(node))


def _digests(model: Model) -> list[str]:
    """Describe a model in pieces: a check lowers the same actions with various properties."""
    rest = evolve(model, actions=(), properties=(), shown=(), scenarios=())
    rest = evolve(rest, actions_with_proof_updates=None, shows_private=False)
    return [Content(rest).text, *map(digest_of, (model.actions, *model.properties))]


class StoredCode:
    """The cache entry for the code that is about to be generated in an unused context.

    inputs     all else that the code depends on, as tuples of model nodes and plain values
    addresses  the values in this process of the address constants that only this code declares

    Costs at most one traversal of the model.
    """

    def __init__(self, c: Context, inputs: object, addresses: Mapping[str, int]) -> None:
        self._histories = c.histories
        self._addresses = dict(addresses)
        borrowed = None
        if c.lender is not None:
            self._addresses[LENT_ADDRESS] = c.lender.address
            borrowed = c.lender.hit_words, c.lender.polls
        # The code contains the numbers of markers, which depend on those that exist already.
        markers = () if c.histories is None else c.histories.markers()
        self._known_markers = len(markers)
        self._key: list[str] | None = None
        if is_code_current():
            names = (each.name for each in fields(Context) if each.name not in _NOT_OPTIONS)
            options = tuple(getattr(c, name) for name in names)
            content = Content((c.layout.entries, options, borrowed, markers, inputs))
            self._key = ["lowered", code_digest(), sys.version, content.text, *_digests(c.model)]

    def load(self) -> tuple[Module, dict[str, Any]] | None:
        """Return the module and the tables that `save` was given; None if they are not cached."""
        if self._key is None or (content := read_entry(self._key)) is None:
            return None
        module, tables, markers = pickle.loads(zlib.decompress(content))
        for number, marker in enumerate(markers, self._known_markers):
            assert self._histories is not None
            if self._histories.number(marker) != number:  # another thread has added a marker
                return None
        module.relocate(self._address)
        return module, tables

    def save(self, module: Module, tables: dict[str, Any]) -> None:
        """Store a finished module, with the tables that describe what its code reports."""
        if self._key is None or not is_code_current(recheck=True):
            return
        markers = () if self._histories is None else self._histories.markers()
        content = pickle.dumps((module, tables, markers[self._known_markers :]))
        write_entry(self._key, zlib.compress(content, 1))

    def _address(self, name: str) -> int:
        if name == "POLL":
            return poll_address()
        if name in self._addresses:
            return self._addresses[name]
        assert self._histories is not None, f"the address `{name}` has no value in this process"
        return self._histories.addresses[name]
