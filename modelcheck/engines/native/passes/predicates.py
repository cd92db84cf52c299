"""Compiles the code of a pass, and evaluates its predicates in every stored state.

An event does not say where it occurred. So after a runtime error the predicates are evaluated
again, depth by depth, to find the nearest.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing

from modelcheck.core.model.model import ERROR_KINDS, ErrorKind
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.lower.program import Program
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.passes import Bitmap, Pass, Passes
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.prepare import AT_ONCE, config_of
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class Truths:
    """The values of a list of predicates in every stored state.

    maps     for each predicate, the states in which it is true
    unclear  the positions of the predicates that are undefined in some state
    errors   for each kind of runtime error that occurred, its least depth
    """

    maps: tuple[Bitmap, ...]
    unclear: frozenset[int]
    errors: dict[ErrorKind, int]


class PassCode:
    """A model compiled with a kernel file of passes, and its threads' buffers. Raises Unsupported.

    write  generates the model's IR for an optimisation level. Its invariants are the predicates
    """

    def __init__(
        self,
        part: str,
        write: Callable[[int], Program],
        config: KernelConfig,
        threads: int,
        **constants: int,
    ) -> None:
        self.program = write(AT_ONCE)
        self.code = TieredCode(part, config, self.program.module, write, AT_ONCE, constants)
        self.places = [Pass(config_of(self.program)) for _ in range(threads)]

    def passes(self, store: Store, monitor: PassMonitor, *called: TieredCode) -> closing[Passes]:
        """Start the threads for passes over a store, as a context manager."""
        return closing(Passes(store, self.places, monitor, self.code, *called))

    def truths(self, explored: Explored, passes: Passes) -> Truths:
        """Evaluate the predicates in every state of a complete search.

        Costs a bit per state and predicate. Raises OutOfTime, OutOfMemory.
        """
        store = passes.store
        count = len(self.program.model.properties)
        maps = tuple(Bitmap(store, store.c.next) for _ in range(count))
        for place in self.places:
            place.hits[:] = bytes(len(place.hits))  # the code may have served another search
            place.c.predicates = count
            place.c.allocate("truths", count)[:] = [bitmap.address for bitmap in maps]
        passes.go("evaluate", store.used())
        undefined = frozenset(n for n in range(count) if self._hit(self.program.events.unclear + n))
        return Truths(maps, undefined, self._errors(explored, passes))

    def _hit(self, event: int) -> bool:
        return any(place.hits[event] for place in self.places)

    def _errors(self, explored: Explored, passes: Passes) -> dict[ErrorKind, int]:
        """Return the least depth of each kind of runtime error that the predicates raised."""
        events = {kind: self.program.events.checking + n for n, kind in enumerate(ERROR_KINDS)}
        wanted = {kind for kind, event in events.items() if self._hit(event)}
        if not wanted:
            return {}
        for place in self.places:
            place.hits[:] = bytes(len(place.hits))
        found: dict[ErrorKind, int] = {}
        for depth in range(len(explored.levels)):
            passes.go("evaluate", explored.levels.ranges(depth))
            for kind in wanted - found.keys():
                if self._hit(events[kind]):
                    found[kind] = depth
            if len(found) == len(wanted):
                break
        return found
