"""`Graphs`: the compiled model, and the two graphs of `kernel/bounded.c`."""

from __future__ import annotations

import ctypes
import time
from collections.abc import Iterable, Mapping, Sequence
from enum import IntEnum

from attrs import evolve

from modelcheck.core.analysis.bounded.messages import Separated
from modelcheck.core.analysis.covering.items import Items
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.values import State
from modelcheck.core.results.word_steps import work_of_step
from modelcheck.engines.native.bounded.claims import Claims
from modelcheck.engines.native.bounded.elements import Messages
from modelcheck.engines.native.bounded.host import Host
from modelcheck.engines.native.covering.renamings import Renamings, define_no_symmetry
from modelcheck.engines.native.ir import low_bits
from modelcheck.engines.native.kernel.abi import C, KernelStatus, struct
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.layout import WORD
from modelcheck.engines.native.lower.claims import key_words, lower_bounded
from modelcheck.engines.native.lower.program import Program
from modelcheck.engines.native.memory import as_bytes, available_memory, state_words
from modelcheck.engines.native.search.prepare import config_of
from modelcheck.engines.native.stuttering import ghost_bits
from modelcheck.engines.native.symmetry import Symmetry
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.effort import charged_to

_FIRST_MASK_WORDS = 2

_WORK_OF_CALL = 30_000
_WORK_OF_LINE = 5_000
"""In word steps: a call in a thread of its own, and generating and compiling a line of IR."""


class Graph(IntEnum):
    """The two graphs."""

    BOUNDS = C.OF_BOUNDS
    STATES = C.OF_STATES


class MasksWidened(Exception):
    """Raised if more messages have occurred than the masks had bits. Both graphs are then lost."""


class Graphs:
    """Raises Unsupported, OutOfTime, OutOfMemory, TooManyElements and MasksWidened.

    model    the one that is `separated`, whose last variable is `beyond`
    losses   the faults that only lose any one message, with the position of its set
    initial  its initial states
    memory   the limit in bytes; None for most of the free memory
    """

    @charged_to("compiling")
    def __init__(
        self,
        model: Model,
        separated: Separated,
        claims: Claims,
        losses: Mapping[str, int],
        initial: Sequence[State],
        symmetry: Symmetry,
        memory: int | None,
        tuning: Tuning | None = None,
    ) -> None:
        self._model = model
        self._separated = separated
        self._claims = claims
        self._initial = initial
        self._symmetry = symmetry
        self._memory = memory
        self._items = Items(model, separated.sets)
        program = self._lowered(0)
        self._events, self._layout = program.events, program.layout
        config = config_of(program, tuning)
        self._code = TieredCode("bounded", config, program.module, self._lowered)
        self._host = Host(memory)
        self.c = c = struct("Bounded", host=self._host.c.address, mask_words=_FIRST_MASK_WORDS)
        c.number_element = self._host.callback(self._number_element, 1)
        c.allocate("work_area", self._code.native.function("words_of_work_area", 0)())
        c.work = _WORK_OF_LINE * self._code.lines
        c.step_work = work_of_step(self._code.lines, config.words, 1) // 2
        self._renamings = Renamings(symmetry)
        self._renamings.describe_to(c, config.tuning.listed)
        self._messages = Messages(c, separated, self._layout, self._renamings, losses)
        self._state = c.allocate("state", config.words + 1)
        c.allocate("after", config.words + 1)
        self._hits, _ = config.allocate_reports(c)
        self._describe_states()
        self._fill("traits", [_traits(action, losses) for action in model.actions])
        c.key_words, c.first_limit = key_words(model), max(1, len(model.actions))
        c.first_error, c.end_of_errors = self._events.expanding, self._events.deadlock
        c.guards_test, c.goals_test = bool(separated.in_guards), bool(separated.in_goals)
        c.claim_count, c.predicates = len(claims.all), len(claims.predicates)
        for field, words in zip(("claims", "conditions"), claims.fields(), strict=True):
            self._fill(field, words)
        self._fill("renamed_claims", list(claims.renamed(self._renamings)))

    def _lowered(self, level: int) -> Program:
        separated = self._separated
        predicates = [
            evolve(predicate, invariant=evolve(predicate.invariant, parts=(term,)))
            for predicate, term in zip(self._claims.predicates, separated.goals, strict=True)
        ]
        messages = {*separated.variables.values()}
        program = lower_bounded(separated.model, predicates, self._symmetry, messages, level)
        if not self._symmetry:
            define_no_symmetry(program.module)
        return program

    def _fill(self, field: str, words: Sequence[int]) -> None:
        self.c.allocate(field, len(words))[:] = [*words]

    def _describe_states(self) -> None:
        c, layout = self.c, self._layout

        def in_words(bits: int, positions: Iterable[int]) -> list[int]:
            return [bits >> WORD * at & low_bits(WORD) for at in positions]

        def positions_of(bits: int) -> list[int]:
            return [at for at, word in enumerate(in_words(bits, range(layout.words))) if word]

        used = sum(low_bits(entry.bits) << entry.offset for entry in layout.entries)
        core, outputs = used - self._messages.bits, self._messages.outputs
        core_at, output_at = positions_of(core), positions_of(outputs)
        c.core_words, c.output_words = len(core_at), len(output_at)
        self._fill("core_at", core_at)
        self._fill("core_bits", in_words(core, core_at))
        self._fill("output_at", output_at)
        self._fill("output_bits", in_words(outputs, output_at))
        word, c.beyond_bit = divmod(layout.entries[len(self._model.variables) - 1].offset, WORD)
        c.beyond_word = core_at.index(word)
        ghosts = ghost_bits(self._separated.model, layout).masks()
        c.ghost_count = len(ghosts)
        self._fill(
            "ghosts", [w for triple in ghosts for bits in triple for w in in_words(bits, core_at)]
        )
        c.allocate("visible", len(core_at))

    def _number_element(self, bit: int) -> None:
        self._messages.mask_of([self._messages.at_bit(bit)])
        self._widen_masks()

    def _widen_masks(self) -> None:
        if (needed := -(-len(self._messages.items) // WORD)) > self.c.mask_words:
            # The last messages occur late, when beginning again costs most.
            most = min(-(-self._messages.possible // WORD), C.MOST_MASK_WORDS)
            self.c.mask_words = min(max(needed, 4 * self.c.mask_words), most)
            raise MasksWidened

    def _call(self, name: str, *arguments: int) -> int:
        self.c.work += _WORK_OF_CALL
        function = self._code.native.function(name, 1 + len(arguments))
        return self._host.call(function, self.c.address, *arguments)

    def _ask(self, name: str, *arguments: int) -> int:
        """Call a function of the kernel that only reads."""
        answer = self._code.native.function(name, 1 + len(arguments))(self.c.address, *arguments)
        return answer & low_bits(WORD)

    def _work(self, work: int, name: str, *arguments: int) -> bool:
        self.c.most_work = self.c.work + work
        began = time.monotonic()
        with charged_to("searching"):
            status = self._call(name, *arguments)
        self._code.spent += time.monotonic() - began
        self._code.advance_in_long_work(self._memory or available_memory())
        return status == KernelStatus.DONE

    def close(self) -> None:
        """Release the graphs."""
        self._host.release()

    # --- searching ---

    def choose_claims(self, claims: int, *, keeps_all: bool) -> None:
        """Say which claims the next graphs are about.

        keeps_all  whether to expand the states within the limits after which none can be pending
        """
        self.c.open = claims
        self.c.waits_can_begin = keeps_all or self._claims.can_begin(claims)

    def begin(self, graph: Graph) -> None:
        """Empty a graph, and add the initial states. Real states then grow towards the marks."""
        self._call("begin", graph)
        own = len(self._model.variables)
        for state in self._initial:
            mask = state_words(self._messages.mask_of(self._items.of(state)), C.MOST_MASK_WORDS)
            self._widen_masks()
            copies = (state[set_] for (role, set_) in self._separated.variables if role)
            packed = self._layout.pack((*state[:own], *copies, *state[own:]))
            words = state_words(packed, self._layout.words)
            self._call("add_initial", graph, ctypes.addressof(words), ctypes.addressof(mask))

    def grow(self, graph: Graph, work: int, most_nodes: int) -> bool:
        """Expand nodes for this much work, or up to so many. Return true if none is left."""
        return self._work(work, "grow", graph, most_nodes)

    def begin_examination(self, graph: Graph) -> None:
        """Remove the marks of a graph, and find its components."""
        self._call("begin_examination", graph)

    def examine(self, graph: Graph, work: int, *, refines: bool) -> bool:
        """Mark the nodes that may lie on a violation, for this much work. Return true when done.

        refines  whether to apply the rule of renewal too
        """
        return self._work(work, "examine", graph, refines)

    def mark_cut(self, graph: Graph, claims: int) -> None:
        """Mark the cut nodes that may hide a violation of these claims, and no others."""
        self._call("mark_cut", graph, claims)

    def mark_where(self, predicate: int) -> None:
        """Mark the bounds within the limits in which a predicate may be true, and no others."""
        self._call("mark_where", predicate)

    # --- what is known ---

    @property
    def suspected(self) -> int:
        """The claims for which the latest examination has marked something."""
        return self._ask("suspected_claims")

    @property
    def exceeded(self) -> list[Inferred]:
        """The inferred bounds that a step has exceeded."""
        events = enumerate(self._events.bounds, self._events.exceeded)
        return [bound for event, bound in events if self._hits[event]]

    def cut(self, graph: Graph) -> int:
        """Return the claims of which a cut node may hide a violation."""
        return self._ask("cut_claims", graph)

    def size(self, graph: Graph) -> int:
        """Return the number of nodes."""
        return self._ask("node_count", graph)

    def has_seen(self, graph: Graph, predicate: int) -> bool:
        """Return true if a predicate may be true within the limits; for real states, if it is."""
        return bool(self._ask("was_seen", graph, predicate))

    def marked_states(self) -> list[State]:
        """Return the marked real states, without `beyond`."""
        return list(map(self._real_state, self._host.words_of(self._call("marked_states"))))

    def run_to_mark(self) -> list[State]:
        """Return the states of a shortest known run to one of them."""
        return list(map(self._real_state, self._host.words_of(self._call("run_to_mark"))))

    def _real_state(self, number: int) -> State:
        self._ask("write_real_state", number)
        code = as_bytes(self._state)[: 8 * self._layout.words]
        state = self._layout.unpack(int.from_bytes(code, "little"))
        own, whole = len(self._model.variables), len(self._separated.model.variables)
        return (*state[: own - 1], *state[whole:])


def _traits(action: Action, losses: Mapping[str, int]) -> int:
    if (fairness := action.fairness) is not None:
        return int(C.IS_STRONG * fairness.strong | C.COUNTS_STUTTERING * fairness.counts_stuttering)
    # An endless loss has edges, but they keep the core, and the kernel skips it only to widen.
    return int(
        C.IS_UNFAIR | C.IS_FINITE * action.is_finite | C.IS_PLAIN_LOSS * (action.name in losses)
    )
