"""Chooses the sizes with which the inferred bounds of a check start, and remembers the final ones.

There are three sources. The sizes that a search of the very same check has used come first.
Otherwise random runs make a guess, and the bounds that the guess missed before the file was edited
are added to it.

All of these are only a starting point. A search with any bounds is repeated until none is exceeded,
so a wrong entry can cost time or memory, but cannot change a verdict.
"""

from __future__ import annotations

import json
from contextlib import suppress
from functools import cached_property

from attrs import Factory, evolve

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.analysis.unread_ghosts import maybe_unread
from modelcheck.core.model.capacities import MODERATE, SIZES, Inferred, Raised
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.guessed_capacities import guess, guess_again
from modelcheck.support.cache import (
    code_digest,
    is_code_current,
    load,
    read_entry,
    store,
    write_entry,
)
from modelcheck.support.lazy_attrs import define

MOST_USES = 10
"""How often the bounds that a guess has missed are used, before a search must show them again."""

_MALFORMED = (ValueError, TypeError, KeyError, RecursionError)


@define(eq=False)
class RememberedCapacities:
    """The stored bounds of one check.

    With a checkpoint they are kept in its folder, for all limits, because its levels can only be
    read with the bounds that they were written with. Otherwise they are kept in the user's cache,
    separately for each set of options.

    _guessed  the guess of this search, if it has made one
    _latest   the sizes that were last given to `remember`
    _uses     how often the bounds from before an edit have been used; 0 if they are not in use

    A search calls `start` once, then `after_miss` and `remember` as it raises bounds, and
    `keep_across_edits` at its end.
    """

    check: Check
    options: SearchOptions
    _guessed: Raised | None = None
    _latest: Raised | None = None
    _uses: int = 0
    _misses: list[Outcome] = Factory(list)

    @property
    def _may_guess(self) -> bool:
        # The reference engine compiles nothing, and shared code is compiled once for many searches.
        is_compiled = self.options.engine != "reference" and self.options.shared is None
        # A ghost is not stored if nothing reads it and its updates cannot fail, and the types
        # decide whether they can. So larger bounds than needed may change the number of states.
        return is_compiled and not maybe_unread(self.check.model)

    def start(self) -> Raised | None:
        """Return the sizes to start with; None for the smallest. May make random runs."""
        if (recalled := self._recall()) is not None:
            return recalled
        self._guessed = guess(self.check, self.options.limits.steps) if self._may_guess else None
        if self._guessed is None:
            return None
        start = self._with_missed(self._guessed)
        self.remember(start)
        return start

    def after_miss(self, needed: dict[Inferred, int], miss: Outcome) -> dict[Inferred, int]:
        """Return the sizes for the next search, which are at least `needed`. Makes random runs."""
        if not self._may_guess:
            return needed
        self._misses.append(miss)
        return guess_again(self.check, needed, self._misses, self.options.limits.steps)

    # --- the very same check ---

    @cached_property
    def _key(self) -> list[str]:
        options = "" if self.options.checkpoint else self.options.cache_key()
        return ["capacities", code_digest(), options, digest(self.check)]

    @property
    def _is_worth_caching(self) -> bool:
        # Searches that share their code are many and short: the key would cost more than they do.
        return self.options.shared is None

    def _recall(self) -> Raised | None:
        """Return the bounds that a search of this very check has stored; None if none are valid."""
        content = None
        if self.options.checkpoint is not None:
            content = load(self.options.checkpoint, self._key)
        elif self._is_worth_caching and is_code_current():
            content = read_entry(self._key)
        # Others may be able to write to a checkpoint, so nothing is assumed about the content.
        with suppress(*_MALFORMED):
            pairs, is_raised, is_guess = json.loads(content or b"")
            sizes = {Inferred(*fields): n for fields, n in pairs}
            raised = Raised(sizes, is_raised, is_guess)
            if self._is_valid(raised):
                return raised
        return None

    def remember(self, raised: Raised) -> None:
        """Store the bounds for later searches of this check. Failures to write are ignored."""
        self._latest = raised
        if self._uses and raised.is_guess:  # bounds from before an edit must be able to expire
            return
        entry = [list(raised.sizes.items()), raised.is_raised, raised.is_guess]
        content = json.dumps(entry).encode()
        if self.options.checkpoint is not None:
            store(self.options.checkpoint, self._key, content)
        elif self._is_worth_caching and is_code_current():
            write_entry(self._key, content)

    def _is_valid(self, raised: Raised) -> bool:
        has_all = raised.sizes.keys() >= set(self.check.model.inferred)
        sizes = raised.sizes.items()
        return has_all and all(type(n) is int and n in SIZES[bound.kind] for bound, n in sizes)

    # --- the same check before an edit ---

    @cached_property
    def _name_key(self) -> list[str] | None:
        """The key of the check by its name; None if nothing is kept across edits."""
        check = self.check
        limits = self.options.limits
        # What a search prints when it reaches one of these limits must not depend on the cache.
        is_limited = limits.states is not None or limits.depth is not None
        if check.span is None or is_limited or self.options.checkpoint or not is_code_current():
            return None
        path = check.span.source.real_path
        return ["missed capacities", path, check.name, str(check.model.settings)]

    def _with_missed(self, guessed: Raised) -> Raised:
        """Add to a guess the sizes that an earlier guess has missed, unless they are outdated.

        Suppose that the earlier guess was 4, and its search needed 8. A new guess of 4 then becomes
        8 (but at most `MODERATE`), whereas one of 2 or 16 stays. Sets `_uses` if a size is raised.
        """
        content = None if self._name_key is None else read_entry(self._name_key)
        with suppress(*_MALFORMED):
            uses, entries = json.loads(content or b"")
            missed = {}
            for fields, guessed_then, needed in entries:
                bound = Inferred(*fields)
                # If the runs see smaller values than they did, the edit has made the model smaller.
                if guessed_then <= guessed.sizes.get(bound, 0) < needed:
                    # A larger size could hide that a number now keeps growing.
                    missed[bound] = min(needed, MODERATE[bound.kind])
            sizes = {bound: max(n, missed.get(bound, 0)) for bound, n in guessed.sizes.items()}
            start = evolve(guessed, sizes=sizes, is_guess=True)
            if sizes != guessed.sizes and uses < MOST_USES and self._is_valid(start):
                self._uses = uses + 1
                return start
        return guessed

    def keep_across_edits(self, final: Outcome) -> None:
        """Store the sizes that the guess has missed, given the outcome of the last search."""
        # They are worth keeping only if no limit has cut it short, and no value has outgrown them.
        if final.limits or any(warning.id == "keeps-growing" for warning in final.warnings):
            return
        if self._guessed is None or self._latest is None or self._name_key is None:
            return
        entries = [
            (bound, guessed, self._latest.sizes[bound])
            for bound, guessed in self._guessed.sizes.items()
            if self._latest.sizes.get(bound, 0) > guessed
        ]
        write_entry(self._name_key, json.dumps([self._uses, entries]).encode())
