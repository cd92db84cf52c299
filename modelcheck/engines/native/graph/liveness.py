"""Checks liveness under fairness on the stored states.

The results equal those of `engines/reference/liveness.py`, but this scales to millions of states.
An obligation is violated if the states in which it is pending contain a fair component. If they
contain none, it cannot block either, because some fair run continues from every state.

One sweep finds where each obligation is pending, and one walk finds the fair components among all
those states. Only an obligation that is pending in such a component needs its own walk. The
sweep keeps the edges for the walks, as far as memory allows.

With symmetry reduction, the claims of a family hold or fail together. A fair component may have
some claim of a family pending in every state without any single claim being pending throughout.
Then a second search decides, in which the members of one claim are pinned.
"""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack, closing
from copy import copy
from functools import cache, cached_property, partial, reduce
from operator import or_

from attrs import evolve

from modelcheck.core.analysis.members import Member
from modelcheck.core.model.model import Liveness, Model
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.obligations import order, preferred
from modelcheck.core.results.outcome import Coverage, PropertyResult, Verdict
from modelcheck.core.results.reasons import TraceTooLong, UndecidedReason
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.engine import MOST_STEPS, NativeRun
from modelcheck.engines.native.graph.claims import BoundObligation, Family, families
from modelcheck.engines.native.graph.loop_search import LoopBuilder, TooFar
from modelcheck.engines.native.graph.pending import Stem, search_again, shortest_pending
from modelcheck.engines.native.kernel.abi import Struct, struct
from modelcheck.engines.native.lower.claims import Predicate, key_words, lower_claims
from modelcheck.engines.native.passes.components import ComponentFinder
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.passes import Bitmap
from modelcheck.engines.native.passes.possible import compile_possible, make_indexed, spread_back
from modelcheck.engines.native.passes.predicates import PassCode, Truths
from modelcheck.engines.native.search.levels import Range
from modelcheck.engines.native.search.marks import Goal, Test
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class FairRuns:
    """A finished search, together with the compiled code for checking liveness on its states.

    `code` evaluates the predicates (the goals and premises) and finds components. `backwards`
    returns the code that finds the states from which a goal can be reached, compiled on first use.
    """

    run: NativeRun
    code: PassCode
    backwards: Callable[[], PassCode]
    loops: LoopBuilder
    monitor: PassMonitor

    @classmethod
    def of(
        cls,
        run: NativeRun,
        names: tuple[str, ...],
        predicates: Sequence[Predicate],
        monitor: PassMonitor,
    ) -> FairRuns:
        """Compile the liveness predicates and the fair-component search. Raises Unsupported.

        names  the properties that the predicates belong to, in their order
        """
        shape = run.shape
        threads = run.options.threads
        search_steps = run.prepared.steps

        def compile_predicates(whole: Model) -> PassCode:
            model = evolve(whole, properties=(), stops=None)
            write = partial(
                lower_claims,
                model,
                predicates,
                symmetry=shape.symmetry,
                fair=True,
                search_steps=search_steps,
            )
            strong = any(action.fairness and action.fairness.strong for action in model.actions)
            constants = {"KEY_WORDS": key_words(model), "HAS_STRONG": strong}
            return PassCode("components", write, shape, threads, **constants)

        code = run.compiled(("liveness", names, shape, threads), compile_predicates)
        back = partial(
            run.compiled,
            ("backwards", shape, threads),
            lambda model: compile_possible(model, (), shape, threads, search_steps),
        )
        return cls(run, code, cache(back), LoopBuilder(monitor), monitor)

    def truths(self) -> Truths:
        """Evaluate the predicates in every stored state. Raises OutOfTime, OutOfMemory, Stopped."""
        with self.code.passes(self.run.store, self.monitor) as passes:
            truths = self.code.truths(self.run.explored, passes)
            make_indexed(passes)
            return truths

    def pinning(self, members: Sequence[Member], memory: ExitStack) -> FairRuns:
        """Return a copy based on a new search in which symmetry does not rename `members`.

        `memory` frees the states of that search. Raises OutOfTime, OutOfMemory.
        """
        run = copy(self.run)
        program = run.prepared.program
        initial = run.combinations()
        run.explored = search_again(run, program, initial, members, self.monitor, memory)
        return evolve(self, run=run)


class Obligations:
    """Decides liveness claims on a finished search, and builds their counterexamples.

    Every method raises OutOfTime, OutOfMemory, Stopped.

    A violated claim also costs backward passes, and a search for its trace.

    A set of states is an int or a `Bitmap`, with a bit for each index of the store. `_used` has the
    indices that hold a state.
    """

    def __init__(self, runs: FairRuns, truths: Truths, claims: Sequence[BoundObligation]) -> None:
        self.runs = runs
        self.run = runs.run
        self.truths = truths
        self.claims = claims
        self._used = _bits(self.run.store.used())
        self._memory = ExitStack()
        self._families = families(claims, self.run.shape.symmetry, self.run.store.group.pinned)
        self._pending: dict[BoundObligation, Bitmap] = {}

    def close(self) -> None:
        """Free the bitmaps and auxiliary searches that the liveness check allocated."""
        self._memory.close()

    def answer(
        self, liveness: Liveness, claims: Sequence[BoundObligation], expected_as: str
    ) -> PropertyResult:
        """Check the claims of one liveness property.

        A violation is that of the claim that blocks soonest or, if none blocks, livelocks soonest.

        expected_as  the name under which the check's expectations refer to the property
        """
        result = partial(PropertyResult, liveness.name, "liveness")
        if any({claim.goal, claim.premise} & self.truths.unclear for claim in claims):
            return result(Verdict.UNDECIDED, reason=UndecidedReason.NO_VALUE)
        best: PropertyResult | None = None
        settled = set[Family]()
        for claim in claims:
            if self._families[claim] in settled:
                continue
            found = self.broken(claim, best, expected_as)
            if found is not None:
                best = found if best is None else preferred([best, found])
            # Only the length of the loop that is drawn may differ within a family.
            # So the other claims are tried only if this trace has steps beyond its stem.
            loops = (
                found is not None and found.trace is not None and found.steps != found.trace.loop
            )
            if not loops or self.run.is_unseen(expected_as, None, Verdict.LIVELOCKS):
                settled.add(self._families[claim])
        if best is not None:
            return evolve(best, name=liveness.name)
        lines = range(len(liveness.obligations))
        return result(Verdict.HOLDS, coverage=tuple(self._coverage(n, claims) for n in lines))

    def _coverage(self, line: int, claims: Sequence[BoundObligation]) -> Coverage:
        """Return the coverage of one line of a property: see `core/analysis/antecedent.py`."""
        own = [claim for claim in claims if claim.line == line]
        has_states = self.run.explored.counts.distinct > 0
        triggered = any(
            has_states if c.premise is None else self.truths.maps[c.premise] for c in own
        )
        return Coverage(bool(own), triggered, any(map(self._open, own)))

    def _bitmap(self, bits: int, owner: ExitStack | None = None) -> Bitmap:
        """Copy a bitset to native memory, which `owner` frees, or by default `close`."""
        made = Bitmap(self.run.store, self.run.store.c.next)
        made.bits = bits
        return (owner or self._memory).enter_context(closing(made))

    def _open(self, claim: BoundObligation) -> int:
        """Return the bitset of the states in which the claim's goal is false."""
        return self._used & ~self.truths.maps[claim.goal].bits

    # --- for all claims at once ---

    @cached_property
    def _finder(self) -> ComponentFinder:
        finder = ComponentFinder(self.runs.code, self.run.store, self.runs.monitor)
        return self._memory.enter_context(closing(finder))

    @cached_property
    def _roots(self) -> Bitmap:
        """A bitmap with a state of every fair component in which a claim is pending.

        Computing it also fills `_pending`.
        """
        roots = self._bitmap(0)
        nowhere = self._bitmap(0)
        obligations = [self._obligation(claim, nowhere) for claim in self.claims]
        dirty = self._bitmap(self._pending_any(self.claims))
        self._finder.sweep(obligations, dirty, roots, self.run.explored, self.run.history_bytes())
        return roots

    def _obligation(self, claim: BoundObligation, nowhere: Bitmap) -> Struct:
        """Build the kernel's `Obligation`, marking the states where the claim becomes pending.

        The marks go into a new `_pending[claim]`. `nowhere` is an empty bitmap.
        """
        family = self._families[claim]
        kind = claim.obligation.kind
        made = struct("Obligation", goal=self.truths.maps[claim.goal].address)
        begins = self._open(claim)
        if kind == "eventually always" or family.table is None:
            # The claim counts as pending in every state, and no goal ends that.
            made.goal = nowhere.address
            begins = self._used
        else:
            numbers = [self.run.shape.symmetry.numbers(s)[m] for s, m in family.members[claim]]
            made.allocate("members", len(numbers))[:] = numbers
            made.arity = len(numbers)
            made.renamed = ctypes.addressof(family.table)
            if claim.premise is not None:
                begins &= self.truths.maps[claim.premise].bits
            elif kind == "eventually":
                begins &= _bits(self.run.explored.levels.ranges(0))
        self._pending[claim] = self._bitmap(begins)
        made.pending = self._pending[claim].address
        return made

    def _pending_any(self, claims: Iterable[BoundObligation]) -> int:
        return reduce(or_, (self._pending[claim].bits for claim in claims), 0)

    @cached_property
    def _fair(self) -> int:
        """A superset of the states in which a fair run can stay while a claim is pending."""
        roots = self._roots  # first, because it fills `_pending`
        pending = self._pending_any(self.claims)
        # With one family, `broken` walks these same states, so a walk here would save nothing.
        if len(set(self._families.values())) == 1:
            return pending
        fair = self._finder.components(self._bitmap(pending), roots, None)
        with closing(fair):
            return fair.bits

    def is_pending_in(self, predicate: int, claims: Sequence[BoundObligation]) -> bool:
        """Return true if a goal is false and pending in a state where a predicate is true.

        The claims must have been answered, and must include all their renamings.
        """
        states = self.truths.maps[predicate].bits
        return any(states & self._pending[claim].bits & self._open(claim) for claim in claims)

    # --- for one claim ---

    def broken(
        self, claim: BoundObligation, best: PropertyResult | None, name: str
    ) -> PropertyResult | None:
        """Return the violation of one liveness claim, or None if the claim holds.

        It may also be None if neither this claim nor another of its family can replace `best`.
        `name` is the `expected_as` of `answer`, and says whether a trace is needed.

        `best` is the property's least violation so far by `order`: one that blocks comes before a
        livelock, then the shorter stem, then the shorter trace.
        """
        # A step between representatives renames members, so a run on which this claim stays pending
        # appears in the store as one on which some claim of its family is pending in each state.
        # Hence the claim holds if the union of these states has no fair component.
        family = self._families[claim].members
        allowed = self._fair & self._pending_any(family)
        # The goal must be false somewhere in the component. That matters for `eventually always`,
        # which is pending everywhere. Without a table the renamed goals are not known, so any state
        # counts.
        whole = self._families[claim].table is not None
        open_ = reduce(or_, map(self._open, family)) if whole else self._used
        if not allowed & open_:
            return None
        with ExitStack() as memory:
            within = self._bitmap(allowed, memory)
            must = self._bitmap(open_, memory)
            # The states of those fair components of `within` that contain a state of `must`.
            fair = self._finder.components(within, self._roots, must)
            if not memory.enter_context(closing(fair)):
                return None
            # The converse does not hold: members may take turns at waiting. Once its members are
            # pinned, the claim is its whole family and the test is exact, so this recurses once.
            if family[claim]:
                runs = self.runs.pinning(family[claim], memory)
                alone = memory.enter_context(closing(Obligations(runs, runs.truths(), [claim])))
                return alone.broken(claim, best, name)
            # The claim is violated. What follows only chooses the verdict and the trace.
            blocked = self._blocked(claim, memory)
            verdict = Verdict.BLOCKS if blocked else Verdict.LIVELOCKS
            violation = partial(PropertyResult, name, "liveness", verdict)
            # A result line gives the number of steps for a property that blocks, and only then.
            any_will_do = not blocked and self.run.is_unseen(name, None, verdict)
            if not blocked and best is not None and (any_will_do or best.verdict is Verdict.BLOCKS):
                return None
            # Even an unseen livelock needs some loop if it matters: the reference engine verifies
            # the fairness of that loop.
            needs_trace = not any_will_do or matters(self.run.check, name)
            if not (needs_trace and self.run.options.liveness_traces):
                return violation()
            stem = self._stem(claim, must, blocked or fair, memory)
            at_best = violation(stem.steps)  # a loop can only add steps
            if best is not None and order(best) <= order(at_best):
                return None
            if blocked and self.run.is_unseen(name, stem.steps, verdict):
                return at_best
            if stem.steps > MOST_STEPS:
                return violation(stem.steps, reason=TraceTooLong(stem.steps))
            trace = evolve(stem.trace(), loop=stem.steps)  # it stutters in its last state
            try:
                trace = trace if blocked else self._lasso(trace, fair, must)
            except TooFar:
                return violation(reason=TraceTooLong(None))
        steps = max(stem.steps, len(trace.steps) - 1)  # not the step that closes the loop
        return violation(steps, trace, claim.obligation, claim.binding, shortest=not any_will_do)

    def _blocked(self, claim: BoundObligation, memory: ExitStack) -> Bitmap:
        """Return the states where the claim is pending and no fault-free path reaches its goal."""
        reach = self._bitmap(self.truths.maps[claim.goal].bits, memory)
        with self.runs.backwards().passes(self.run.store, self.runs.monitor) as passes:
            spread_back(reach, passes)
        reach.bits = self._pending[claim].bits & ~reach.bits
        return reach

    def _stem(
        self, claim: BoundObligation, open_: Bitmap, targets: Bitmap, memory: ExitStack
    ) -> Stem:
        """Return the shortest path to a target in which the claim is pending."""
        # For these kinds, being pending depends on the path, which takes a new search. For the
        # others, any shortest path to a target will do.
        if claim.obligation.kind in ("leads to", "eventually"):
            premise = None if claim.premise is None else self.truths.maps[claim.premise]
            return shortest_pending(self.run, premise, open_, targets, self.runs.monitor, memory)
        levels = self.run.explored.levels
        steps = next(
            depth
            for depth in range(len(levels))
            if any(targets.count(*piece) for piece in levels.ranges(depth))
        )
        is_target = Test(self.runs.code.code.native.function("is_set", 3), targets.address)
        return Stem(steps, lambda: self.run.path_to(Goal(steps, state=is_target)).trace)

    def _lasso(self, stem: Trace, fair: Bitmap, open_: Bitmap) -> Trace:
        """Extend the stem by a fair loop that visits a state in which the goal is false."""
        loop = self.runs.loops.loop(self.run, fair, self._finder.marks, open_, stem.states[-1])
        states = (*stem.states, *(state for _, state in loop))
        return Trace(states, (*stem.steps, *(step for step, _ in loop)), len(stem.steps))


def _bits(ranges: Iterable[Range]) -> int:
    """Return the bitset of all indices in the ranges."""
    bits = 0
    for first, stop in ranges:
        bits |= (1 << stop) - (1 << first)
    return bits
