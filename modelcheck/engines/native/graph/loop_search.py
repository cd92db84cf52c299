"""Builds the loop of a livelock with the breadth-first searches of `kernel/lasso.c`.

The counterexample needs one loop in a fair component. `loop_in` joins shortest paths that each meet
a *demand*: to treat a fairness instance fairly, to visit a state that misses the goal or meets
an assumption, or to return to the start. This module finds those paths.

A loop must return to the very same state, and not to a renaming of it. So the graph is explored
again here, without symmetry reduction.
"""

from __future__ import annotations

import ctypes
import time
from collections.abc import Sequence
from typing import NamedTuple

from modelcheck.core.model.values import State
from modelcheck.core.results.lasso import Demands, loop_in
from modelcheck.core.results.trace import Step
from modelcheck.engines.native import record
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.engine import MOST_STEPS, NativeRun
from modelcheck.engines.native.graph.labels import Labels
from modelcheck.engines.native.jit import NativeFunction
from modelcheck.engines.native.kernel.abi import C, KernelStatus, Struct, struct
from modelcheck.engines.native.link import kernel_alone
from modelcheck.engines.native.memory import Region, Words, as_bytes, available_memory, state_words
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.passes import Bitmap
from modelcheck.engines.native.passes.predicates import PassCode
from modelcheck.engines.native.record import joined
from modelcheck.engines.native.search.prepare import config_of
from modelcheck.engines.native.stuttering import ghost_bits
from modelcheck.engines.native.threads import stoppable
from modelcheck.engines.native.tier_up import TierUp

MOST_BYTES = 1 << 30
"""The size of the graph at which the search for a loop gives up: about a minute's work."""

_KEPT_BYTES = 1 << 26
"""A graph up to this size is kept for the next loop, and grows without a check of free memory."""

_STATES_PER_CALL = 256
_SECONDS_PER_CALL = 0.01
"""A call expands more states than that while it takes less than this."""

_WORD_BYTES = 8


class TooFar(Exception):
    """Raised when a loop has too many steps, or its search meets too many states."""


class Hop(NamedTuple):
    """The kernel's `struct edge`: the numbers of a step's target and of its label."""

    target: int
    label: int


class LoopBuilder:
    """Builds the loops of one model's livelocks. They share the states that it has expanded."""

    def __init__(self, code: PassCode, monitor: PassMonitor) -> None:
        self._code = code
        self._monitor = monitor
        self._graph: UnreducedGraph | None = None

    def loop(
        self, run: NativeRun, fair: Bitmap, marks: Region, visits: Sequence[int], entry: State
    ) -> list[tuple[Step, State]]:
        """Return the steps of a fair loop through `entry`, each with the state after it.

        fair    the states of `run` in fair components, one of which contains `entry`
        marks   tells these components apart: see `ComponentFinder`
        visits  see `BoundObligation.visits`

        Raises OutOfTime, TooFar.
        """
        # A graph whose search raises is half changed, so it is kept only afterwards.
        graph = self._graph or UnreducedGraph(run, self._code, self._monitor)
        self._graph = None
        try:
            start = graph.enter(run, fair, marks, visits, run.prepared.lowered.layout.pack(entry))
            hops = loop_in(graph, start)
        except OutOfMemory:  # the verdict stands
            raise TooFar from None
        if len(hops) > MOST_STEPS:
            raise TooFar
        if graph.bytes <= _KEPT_BYTES:
            self._graph = graph
        sources = [start, *(hop.target for hop in hops)]
        return [graph.decode(source, hop) for source, hop in zip(sources, hops, strict=False)]


class UnreducedGraph:
    """The part of a model's state graph that searches for loops have explored.

    Its states are numbered as they are met, without symmetry reduction. Like all memory for traces,
    it does not count against the limit of the search. The methods raise OutOfTime, OutOfMemory.

    After `enter`, it is the `Component` in which `core/results/lasso.py` builds a loop.

    Memory: 44 bytes for each state beside the state itself, 8 for each edge, and spare capacity.
    """

    def __init__(self, run: NativeRun, predicates: PassCode, monitor: PassMonitor) -> None:
        self._predicates = predicates
        self._monitor = monitor
        self._stepper = stepper = run.stepper
        self._memory = run.store.budget
        self._native = kernel_alone("lasso")
        self._arrays = dict[tuple[int, str], Words]()
        self._enabled = dict[int, frozenset[int]]()
        self.labels = Labels(run.model)
        self.instances = self.labels.instances
        program = stepper.program
        # A `Numbering` gives consecutive numbers to keys of `words` words. A label's key is a word
        # for the action and for whether the step stutters, followed by the arguments.
        self._states = struct("Numbering", words=program.layout.words)
        self._labels = struct("Numbering", words=1 + program.argument_words)
        self._context = stepper.new_struct()
        self.c = c = struct(
            "LoopSearch",
            stepper=self._context.address,
            entry_words=stepper.entry_words,
            record_words=program.record_words,
            states=self._states.address,
            labels=self._labels.address,
        )
        c.allocate("buffer", max(self._states.words, self._labels.words) + 1)
        c.allocate("argument_words", len(run.model.actions))[:] = [
            sum(record.words_of(binder.type) for binder in action.binders)
            for action in run.model.actions
        ]
        c.allocate("is_finite", len(run.model.actions))[:] = [
            a.is_finite for a in run.model.actions
        ]
        c.hit_words = config_of(predicates.program).hit_words
        self._hits = as_bytes(c.allocate("hits", c.hit_words))
        self._polls = program.module.polls or predicates.program.module.polls
        # Triples of masks, by which the kernel recognises a step that changes only ghosts.
        ghosts = ghost_bits(run.model, program.layout).masks()
        size = _WORD_BYTES * program.layout.words
        masks = b"".join(mask.to_bytes(size, "little") for entry in ghosts for mask in entry)
        as_bytes(c.allocate("ghosts", len(masks) // _WORD_BYTES))[:] = masks
        c.ghost_count = len(ghosts)

    @property
    def bytes(self) -> int:
        """The memory that is allocated for the states and edges."""
        return sum(map(ctypes.sizeof, self._arrays.values()))

    # --- states and steps ---

    def enter(
        self, run: NativeRun, fair: Bitmap, marks: Region, visits: Sequence[int], code: int
    ) -> int:
        """Confine the searches to the component of a packed state, and return that state's number.

        `marks` has a 32-bit number for each index of the run's store. The component consists of the
        states in `fair` that have the same mark as `code`.
        """
        self._visits = visits
        self.required = len(visits)
        self._ensure_capacity(1)
        c = self.c
        c.find = run.store.program.native.address("find")
        c.store = run.store.c.address
        c.marks = marks.address
        c.mark = ctypes.c_uint32.from_address(marks.address + 4 * run.store.index_of(code)).value
        c.fair = fair.address
        c.check = self._predicates.code.native.address("check_predicates")
        self._kernel("forget_places", 1)(c.address)
        words = state_words(code, self._states.words)
        return self._kernel("number_key", 2)(self._states.address, ctypes.addressof(words))

    def _code(self, state: int) -> int:
        """Return the packed state that has this number."""
        return joined(self._key(self._states, state))

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""
        if state not in self._enabled:
            hops = self._hops("list_edges", state)
            instances = frozenset(self.labels.instance_of[hop.label] for hop in hops)
            self._enabled[state] = instances - {-1}
        return self._enabled[state]

    def sets_of(self, state: int) -> frozenset[int]:
        """Return the positions of the `visits` that a state meets."""
        stoppable(self._kernel("check_state", 2), polls=self._polls)(self.c.address, state)
        pairs = enumerate(divmod(visit, 2) for visit in self._visits)
        return frozenset(n for n, (at, value) in pairs if value != bool(self._hits[at]))

    def nearest(self, start: int, demands: Demands) -> list[tuple[Hop, int | None]]:
        """Return the first shortest path that meets one of the demands. Raises TooFar.

        Each edge comes with the fairness instance that it takes, or None. The path may end by
        taking one of `demands.instances`, in a state that disables one of the `weak` ones among
        them, in a state of one of `demands.visits`, or in `demands.state` if that is not None.
        """
        for instance in demands.instances:
            self.labels.demands[instance] = C.STRONG_DEMAND
        for instance in demands.weak:
            self.labels.demands[instance] = C.WEAK_DEMAND
        self.c.weak_demands = len(demands.weak)
        self.c.visit_count = len(demands.visits)
        self.c.allocate("visits", len(demands.visits))[:] = [
            self._visits[n] for n in demands.visits
        ]
        self.c.home = -1 if demands.state is None else demands.state
        self._kernel("begin_path", 2)(self.c.address, start)
        hops = self._hops("find_path")
        for instance in demands.instances:
            self.labels.demands[instance] = C.NO_DEMAND
        assert hops, "in a fair component every demand can be met"
        if len(hops) > MOST_STEPS:
            raise TooFar
        takers = (self.labels.instance_of[hop.label] for hop in hops)
        return [(hop, None if at < 0 else at) for hop, at in zip(hops, takers, strict=True)]

    def decode(self, source: int, hop: Hop) -> tuple[Step, State]:
        """Return an edge as a step, with its process and result, and the state after it."""
        seen = self._stepper.taken(self._code(source), *self.labels.calls[hop.label])
        assert seen is not None, "the state has this step"
        assert seen.after is not None
        return self._stepper.step_of(seen), seen.after

    # --- calling the kernel ---

    def _kernel(self, name: str, arguments: int) -> NativeFunction:
        """Return a function of `kernel/lasso.c`."""
        return self._native.function(name, arguments)

    def _hops(self, name: str, *arguments: int) -> list[Hop]:
        """Call a kernel function until it is done, and return the edges that are its result.

        The kernel returns early when it has expanded `fuel` states, when it needs space for
        `wanted` steps, or when it has met labels beyond the first `described`. For those, `labels`
        supplies the fairness instance and the sort key. The next call resumes the work.
        """
        function = stoppable(self._kernel(name, 1 + len(arguments)), polls=self._polls)
        tier_up = TierUp(self._memory, [self._stepper.tiers])
        fuel = _STATES_PER_CALL
        while True:
            self._monitor.check()
            self.c.list_steps = self._stepper.tiers.native.address("list_steps_of")
            self.c.fuel = fuel
            began = time.monotonic()
            status = function(self.c.address, *arguments)
            if not self.c.fuel and time.monotonic() - began < _SECONDS_PER_CALL:
                fuel *= 2
            self._stepper.raise_if_broken()
            tier_up.tick()
            if status == KernelStatus.DONE:
                break
            if status == KernelStatus.NEED_CAPACITY:
                self._ensure_capacity(self.c.wanted)
            for label in range(self.c.described, self._labels.count):
                self.labels.add(self._key(self._labels, label))
            self.labels.publish(self.c)
        numbers = (ctypes.c_uint32 * (2 * self.c.length)).from_address(self.c.result)
        return list(map(Hop, numbers[::2], numbers[1::2], strict=False))

    def _key(self, numbering: Struct, number: int) -> list[int]:
        """Return the words of the state or label that has this number."""
        keys = self._arrays[numbering.address, "keys"]
        return keys[number * numbering.words : (number + 1) * numbering.words]

    # --- growth ---

    def _ensure_capacity(self, steps: int) -> None:
        """Enlarge the arrays so that a state with this many steps can be expanded.

        Lengths are in words: an edge takes one, and an entry of the queue takes half.
        """
        if steps > self.c.list_capacity:
            self.c.list_capacity = _capacity_for(steps)
            self._enlarge(self.c, "list", self.c.list_capacity * self.c.entry_words + 1)
        if self.c.edge_count + steps > self.c.edge_capacity:
            self.c.edge_capacity = _capacity_for(self.c.edge_count + steps)
            self._enlarge(self.c, "edges", self.c.edge_capacity)
        if self._labels.count + steps > self._labels.capacity:
            self._enlarge_numbering(self._labels, steps)
        if self._states.count + steps > self._states.capacity:
            self._enlarge_numbering(self._states, steps)
            self._enlarge(self.c, "nodes", self._states.capacity * C.NODE_WORDS)
            self._enlarge(self.c, "queue", self._states.capacity // 2)
            self._enlarge(self.c, "path", self._states.capacity)

    def _enlarge_numbering(self, numbering: Struct, more: int) -> None:
        numbering.capacity = _capacity_for(numbering.count + more)
        self._enlarge(numbering, "keys", numbering.capacity * numbering.words + 1)
        self._arrays.pop((numbering.address, "slots"), None)  # the new table begins empty
        self._enlarge(numbering, "slots", numbering.capacity)
        self._kernel("index_keys", 1)(numbering.address)

    def _enlarge(self, owner: Struct, field: str, words: int) -> None:
        """Replace an array of a struct by a longer one that begins with the same words."""
        old = self._arrays.pop((owner.address, field), None)
        size = _WORD_BYTES * words
        total = self.bytes + size
        if total > MOST_BYTES or (total > _KEPT_BYTES and 2 * size > available_memory()):
            raise OutOfMemory("the search for a loop has met too many states")
        new = self._arrays[owner.address, field] = owner.allocate(field, words)
        if old is not None:
            ctypes.memmove(new, old, ctypes.sizeof(old))


def _capacity_for(count: int) -> int:
    """Return the least power of two above `count`, which is at least 1."""
    return 1 << count.bit_length()
