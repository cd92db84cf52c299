"""Remembers how far the inferred bounds of a check were raised, so the next search starts there.

What is remembered is only a starting point. A search with any bounds is repeated until none is
exceeded, so a wrong entry can cost time or memory, but cannot change a verdict.
"""

from __future__ import annotations

import json
from contextlib import suppress
from functools import cached_property

from modelcheck.analysis.fingerprint import Content
from modelcheck.cache import code_digest, is_code_current, load, read_entry, store, write_entry
from modelcheck.lazy_attrs import define, frozen
from modelcheck.model.capacities import SIZES, Inferred
from modelcheck.model.model import Check
from modelcheck.native.options import SearchOptions


@frozen
class Raised:
    """The inferred bounds of a check after some of them were raised.

    sizes   the size of each bound
    last    the bound that was raised last
    action  the action that exceeded it; "" if an initial state did, None if there was no trace
    """

    sizes: dict[Inferred, int]
    last: Inferred
    action: str | None


@define(eq=False)
class RememberedCapacities:
    """The stored bounds of one check.

    With a checkpoint they are kept in its folder, for all limits, because its levels can only be
    read with the bounds that they were written with. Otherwise they are kept in the user's cache,
    separately for each set of options, so that a search reports the same with and without them.
    """

    check: Check
    options: SearchOptions

    @cached_property
    def _key(self) -> list[str]:
        options = "" if self.options.checkpoint else self.options.cache_key()
        return ["capacities", code_digest(), options, Content(self.check).text]

    @property
    def _is_worth_caching(self) -> bool:
        # Searches that share their code are many and short: the key would cost more than they do.
        return self.options.shared is None

    def recall(self) -> Raised | None:
        """Return the bounds that an earlier search reached; None if there are no valid ones."""
        content = None
        if self.options.checkpoint is not None:
            content = load(self.options.checkpoint, self._key)
        elif self._is_worth_caching and is_code_current():
            content = read_entry(self._key)
        # Others may be able to write to a checkpoint, so nothing is assumed about the content.
        with suppress(ValueError, TypeError, KeyError, RecursionError):
            sizes, last, action = json.loads(content or b"")
            raised = Raised({Inferred(*each): n for each, n in sizes}, Inferred(*last), action)
            if self._is_valid(raised):
                return raised
        return None

    def remember(self, raised: Raised) -> None:
        """Store the bounds for later searches. Failures to write are ignored."""
        content = json.dumps([list(raised.sizes.items()), raised.last, raised.action]).encode()
        if self.options.checkpoint is not None:
            store(self.options.checkpoint, self._key, content)
        elif self._is_worth_caching and is_code_current(recheck=True):
            write_entry(self._key, content)

    def _is_valid(self, raised: Raised) -> bool:
        model = self.check.model
        return (
            raised.sizes.keys() >= set(model.inferred)
            and raised.last in model.inferred
            and all(type(n) is int and n in SIZES[each.kind] for each, n in raised.sizes.items())
            and raised.action in (None, "", *(each.name for each in model.actions))
        )
