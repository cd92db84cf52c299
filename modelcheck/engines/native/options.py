"""`SearchOptions`: every option of a search, from the command line to the engines.

Importing this module loads no compiler.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

from attrs import Factory, field, fields, has

from modelcheck.core.model.settings import as_names
from modelcheck.engines.native.control_groups import processors
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import NOT_IN_CACHE_KEY, Limits

if TYPE_CHECKING:
    from modelcheck.core.results.start import Start
    from modelcheck.engines.native.cluster.exchange import Exchange
    from modelcheck.engines.native.kernel_config import Tuning
    from modelcheck.engines.native.shared_code import SharedCode

HAND_OVER = 1_000_000


@frozen(kw_only=True)
class Hunting:
    """The start and the budget of the random runs beside a search: see `checking/hunt.py`.

    after  the seconds for which the search runs alone
    share  the processor time for random runs, as a fraction of that of the search
    grace  the seconds that a large search gets to find a shortest trace, once a run has made the
           check fail
    runs   for tests: if given, the search waits while this many runs are made, without a budget
    """

    after: float = 3.0
    share: float = 0.1
    grace: float = 2.0
    runs: int | None = None

    def allows(self, spent: float, total: float) -> bool:
        """Return true if the hunt may have used `spent` of the process's `total` seconds."""
        return spent <= self.share * (total - spent)


@frozen(eq=False, kw_only=True)
class SearchOptions:
    """The options of one search. A new field is part of `cache_key` unless it says otherwise.

    limits           how far the search may go
    engine           "native" or "reference". The reference engine uses `limits`, `keep_going`,
                     `until` and `stop_at_failure`
    keep_going       search every state, even when all expectations of the check are decided
    until            if given, search until each of these properties or errors was seen violated
    stop_at_failure  end a large search at a violation that the check does not expect: see
                     `STATES_OF_A_FAILED_CHECK`. `keep_going` and `until` take precedence
    unexpected_only  build only the traces of violations that the check does not expect. An expected
                     livelock still gets a loop that confirms it, but perhaps not the shortest
    traced           if given, it replaces `unexpected_only`: only these properties need a trace.
                     A livelock whose length the check expects gets one too, to measure that length
    liveness_traces  if false, a violated liveness property has a verdict, but no trace or length
    error_traces     if false, a runtime error in a step has a length, but no trace or description.
                     Inferred bounds cannot be raised without these
    is_reported      false if the user does not see the verdicts, as for a mutant. The interpreter
                     then does not check the search: see `engines/search/spot_check.py`
    loops_of         the properties that are examined beyond the limits, briefly and only if the
                     search has a sign of a loop; None to examine all that matter in full
    caches_unfinished  also cache an outcome that the limit on states has stopped
    samples_states   measure which variables make a large search large, if a limit stops it
    start            for `checking/search.py`: begin at the end of this run
    symmetry         store one state for all that differ by a renaming of members
    tuning           sizes and switches of the kernel, for tests
    threads          the number of threads that search
    shared           machine code to reuse; the model must come from its method `selecting`
    cache            the folder of the verdict cache
    checkpoint       the folder in which searches keep their finished levels
    disk             the folder in which a search without a cluster continues when memory is full;
                     true for a temporary folder, false to stop instead
    cluster          the address of a Ray cluster, or an exchange, that takes over a large search
    hand_over        the number of states in a level at which the cluster takes over
    hunt             if given, `checking/hunt.py` makes random runs beside a long search

    `checkpoint` and `cluster` need a model whose histories have no numbers yet: see
    `with_new_history`.
    """

    limits: Limits = Factory(Limits)
    engine: str = "native"
    keep_going: bool = False
    until: tuple[str, ...] = field(default=(), converter=as_names)
    stop_at_failure: bool = True
    unexpected_only: bool = False
    traced: tuple[str, ...] | None = None
    liveness_traces: bool = True
    error_traces: bool = True
    is_reported: bool = True
    caches_unfinished: bool = False
    samples_states: bool = field(default=False, metadata=NOT_IN_CACHE_KEY)
    start: Start | None = None
    symmetry: bool = True
    tuning: Tuning | None = None
    # The cache holds what an engine has found, and loops are sought afterwards.
    loops_of: tuple[str, ...] | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    # These say where the work is done. Verdicts, counts and traces do not depend on them.
    threads: int = field(default=1, metadata=NOT_IN_CACHE_KEY)
    shared: SharedCode | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    cache: Path | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    checkpoint: Path | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    cluster: Exchange | str | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    hand_over: int = field(default=HAND_OVER, metadata=NOT_IN_CACHE_KEY)
    # These decide where a search is stopped, and such an outcome is never cached. Besides, a search
    # on disk may choose another of the shortest traces.
    disk: Path | bool = field(default=False, metadata=NOT_IN_CACHE_KEY)
    hunt: Hunting | None = field(default=None, metadata=NOT_IN_CACHE_KEY)

    def cache_key(self) -> str:
        """Return the options that can affect a result, as a key for the verdict cache."""
        return repr(_key(self))


def default_search_options() -> SearchOptions:
    """Return the options of a user who has given none: all processors, the disk and random runs."""
    return SearchOptions(threads=processors(), disk=True, hunt=Hunting())


def _key(value: Any) -> object:
    """Return the value without the fields marked `NOT_IN_CACHE_KEY`, at any depth."""
    if not has(type(value)):
        return value
    included = (field.name for field in fields(type(value)) if field.metadata.get("in_key", True))
    return {name: _key(getattr(value, name)) for name in included}
