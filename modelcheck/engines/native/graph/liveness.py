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

An assumption `eventually always p` leaves out the states in which `p` is false. For
`always eventually p`, and for each choice of an `exists`, the component must have a certain state.
A second sweep, within the components, finds those that do, and follows the renamings on its way.
"""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import ExitStack, closing
from copy import copy
from functools import cache, cached_property, partial, reduce
from itertools import groupby
from operator import and_, or_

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
from modelcheck.engines.native.passes.edges import has_finite_faults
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
        config = run.config
        threads = run.options.threads
        search_steps = run.prepared.steps

        def compile_predicates(whole: Model) -> PassCode:
            model = evolve(whole, properties=(), stops=None)
            write = partial(
                lower_claims,
                model,
                predicates,
                symmetry=config.symmetry,
                fair=True,
                search_steps=search_steps,
            )
            strong = any(action.fairness and action.fairness.strong for action in model.actions)
            constants = {"KEY_WORDS": key_words(model), "HAS_STRONG": strong}
            constants["HAS_FINITE"] = has_finite_faults(model)
            return PassCode("components", write, config, threads, **constants)

        code = run.compiled(("liveness", names, config, threads), compile_predicates)
        back = partial(
            run.compiled,
            ("backwards", config, threads),
            lambda model: compile_possible(model, (), config, threads, search_steps),
        )
        return cls(run, code, cache(back), LoopBuilder(code, monitor), monitor)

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
        self._families = families(claims, self.run.config.symmetry, self.run.store.group.pinned)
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
        if any(claim.predicates & self.truths.unclear for claim in claims):
            return result(Verdict.UNDECIDED, reason=UndecidedReason.NO_VALUE)
        best: PropertyResult | None = None
        for claim in self._one_of_each_family(claims):
            if (found := self.broken(claim, best, expected_as)) is not None:
                best = found if best is None else preferred([best, found])
        if best is not None:
            return evolve(best, name=liveness.name)
        lines = range(len(liveness.obligations))
        return result(Verdict.HOLDS, coverage=tuple(self._coverage(n, claims) for n in lines))

    def lines_that_hold(self, claims: Sequence[BoundObligation]) -> list[int]:
        """Return the positions of the lines that have claims, all of which hold."""

        def is_violated(claim: BoundObligation) -> bool:
            with ExitStack() as memory:
                return self._fair_states(claim, memory) is not None

        lines = groupby(self._one_of_each_family(claims), lambda claim: claim.line)
        return [line for line, own in lines if not any(map(is_violated, own))]

    def _one_of_each_family(self, claims: Sequence[BoundObligation]) -> list[BoundObligation]:
        return [claim for claim in claims if next(iter(self._families[claim].members)) is claim]

    def _coverage(self, line: int, claims: Sequence[BoundObligation]) -> Coverage:
        """Return the coverage of one line of a property: see `core/analysis/antecedent.py`."""
        own = [claim for claim in claims if claim.line == line]
        has_states = self.run.explored.counts.distinct > 0
        triggered = any(
            has_states if c.premise is None else self.truths.maps[c.premise] for c in own
        )
        needed = any(claim.obligation.unstable or self._open(claim) for claim in own)
        return Coverage(bool(own), triggered, needed)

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
        if family.table is None or (kind == "eventually always" and claim.premise is None):
            # The claim counts as pending in every state, and no goal ends that.
            made = struct("Obligation", goal=nowhere.address)
            begins = self._used
        elif kind == "eventually always":
            made = self._following(claim, family, nowhere)
            begins = self._used
        else:
            made = self._following(claim, family, self.truths.maps[claim.goal])
            begins = self._open(claim)
        if family.table is not None and claim.premise is not None:
            begins &= self.truths.maps[claim.premise].bits
        elif family.table is not None and kind == "eventually":
            begins &= _bits(self.run.explored.levels.ranges(0))
        self._pending[claim] = self._bitmap(begins)
        made.pending = self._pending[claim].address
        return made

    def _following(self, claim: BoundObligation, family: Family, goal: Bitmap) -> Struct:
        """Build an `Obligation` that follows the renamings of a claim's members until a goal."""
        assert family.table is not None
        made = struct("Obligation", goal=goal.address, renamed=ctypes.addressof(family.table))
        numbers = [self.run.config.symmetry.numbers(s)[m] for s, m in family.members[claim]]
        made.allocate("members", len(numbers))[:] = numbers
        made.arity = len(numbers)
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

        It may also be None if this claim cannot replace `best`.
        `name` is the `expected_as` of `answer`, and says whether a trace is needed.

        `best` is the property's least violation so far by `order`: one that blocks comes before a
        livelock, and then the shorter stem.
        """
        with ExitStack() as memory:
            if (found := self._fair_states(claim, memory)) is None:
                return None
            checker, fair = found
            return checker._violation(claim, fair, best, name, memory)

    def _fair_states(
        self, claim: BoundObligation, memory: ExitStack
    ) -> tuple[Obligations, Bitmap] | None:
        """Return the states of the fair components that violate a claim; None if it holds.

        They come with the checker of their search, which may have pinned some members.
        """
        # A step between representatives renames members, so a run on which this claim stays pending
        # appears in the store as one on which some claim of its family is pending in each state.
        # Hence the claim holds if the union of these states has no fair component.
        family = self._families[claim].members
        allowed, open_ = self._fair & self._pending_any(family), self._used
        # Without a table the renamed predicates are not known, so any state counts.
        if self._families[claim].table is not None:
            allowed &= reduce(or_, map(self._lasting, family))
            # The goal must be false somewhere in the component. That matters for
            # `eventually always`, which is pending everywhere.
            open_ = reduce(or_, map(self._open, family)) if claim.must_miss else open_
        if not allowed & open_:
            return None
        # The states of those fair components of `allowed` that contain a state of `open_`.
        within, must = self._bitmap(allowed, memory), self._bitmap(open_, memory)
        fair = memory.enter_context(closing(self._finder.components(within, self._roots, must)))
        if not fair:
            return None
        # The converse does not hold: members may take turns at waiting. Once its members are
        # pinned, the claim is its whole family and the test is exact.
        pinned = self.run.store.group.pinned
        recurring = (
            families(claim.recurring, self.run.config.symmetry, pinned) if not family[claim] else {}
        )
        lacking = (m for c, own in recurring.items() if own.table is None for m in own.members[c])
        if members := [*dict.fromkeys((*family[claim], *lacking))]:
            runs = self.runs.pinning([*pinned, *members], memory)
            alone = memory.enter_context(closing(Obligations(runs, runs.truths(), [claim])))
            return alone._fair_states(claim, memory)
        if recurring:
            fair.bits = self._visiting(claim.recurring, recurring, fair, memory)
        return (self, fair) if fair else None

    def _lasting(self, claim: BoundObligation) -> int:
        return reduce(and_, (self.truths.maps[at].bits for at in claim.lasting), self._used)

    def _visiting(
        self,
        claims: Sequence[BoundObligation],
        of_claim: Mapping[BoundObligation, Family],
        fair: Bitmap,
        memory: ExitStack,
    ) -> int:
        """Return the states of those components in which each claim's goal is true somewhere.

        Without symmetry reduction, a state reaches exactly the states of its own component by
        the steps within these. So the sweep brings it each goal that is true there.
        """
        nowhere = self._bitmap(0, memory)
        seen = [self._bitmap(fair.bits & self.truths.maps[c.goal].bits, memory) for c in claims]
        obligations = [self._following(claim, of_claim[claim], nowhere) for claim in claims]
        for obligation, states in zip(obligations, seen, strict=True):
            obligation.pending = states.address
        dirty = self._bitmap(reduce(or_, (states.bits for states in seen)), memory)
        self._finder.sweep_components(obligations, dirty, self._roots, self.run.explored)
        return reduce(and_, (states.bits for states in seen))

    def _violation(
        self,
        claim: BoundObligation,
        fair: Bitmap,
        best: PropertyResult | None,
        name: str,
        memory: ExitStack,
    ) -> PropertyResult | None:
        """Choose the verdict and the trace of a claim that the `fair` states violate."""
        blocked = None if claim.obligation.assumed else self._blocked(claim, memory)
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
        stem = self._stem(claim, blocked or fair, memory)
        at_best = violation(stem.steps)
        if best is not None and order(best) <= order(at_best):
            return None
        if blocked and self.run.is_unseen(name, stem.steps, verdict):
            return at_best
        if stem.steps > MOST_STEPS:
            return violation(stem.steps, reason=TraceTooLong(stem.steps))
        trace = evolve(stem.trace(), loop=stem.steps)  # it stutters in its last state
        try:
            trace = trace if blocked else self._lasso(trace, fair, claim)
        except TooFar:
            return violation(reason=TraceTooLong(None))
        steps = max(stem.steps, len(trace.steps) - 1)  # not the step that closes the loop
        return violation(steps, trace, claim.obligation, claim.binding, shortest=not any_will_do)

    def _blocked(self, claim: BoundObligation, memory: ExitStack) -> Bitmap:
        """Return the states where the claim is pending and no fault-free path reaches its goal."""
        # A step from a pending state leads to another, or to the goal. So only these need a path,
        # and the kept edges often have one, without computing any step again.
        reach = self._bitmap(self._pending[claim].bits & self._open(claim), memory)
        self._finder.remove_escaping(reach)
        if not reach:
            return reach
        reach.bits = self._used & ~reach.bits
        with self.runs.backwards().passes(self.run.store, self.runs.monitor) as passes:
            spread_back(reach, passes)
        reach.bits = self._pending[claim].bits & ~reach.bits
        return reach

    def _stem(self, claim: BoundObligation, targets: Bitmap, memory: ExitStack) -> Stem:
        """Return the shortest path to a target in which the claim is pending."""
        # For these kinds, being pending depends on the path, which takes a new search. For the
        # others, any shortest path to a target will do.
        kind = claim.obligation.kind
        if claim.premise is not None or kind == "eventually":
            premise = None if claim.premise is None else self.truths.maps[claim.premise]
            keeps = self._used if kind == "eventually always" else self._open(claim)
            open_ = self._bitmap(keeps, memory)
            return shortest_pending(self.run, premise, open_, targets, self.runs.monitor, memory)
        levels = self.run.explored.levels
        steps = next(
            depth
            for depth in range(len(levels))
            if any(targets.count(*piece) for piece in levels.ranges(depth))
        )
        is_target = Test(self.runs.code.code.native.function("is_set", 3), targets.address)
        return Stem(steps, lambda: self.run.path_to(Goal(steps, state=is_target)).trace)

    def _lasso(self, stem: Trace, fair: Bitmap, claim: BoundObligation) -> Trace:
        """Extend the stem by a fair loop that visits all that the claim's violation must."""
        loop = self.runs.loops.loop(
            self.run, fair, self._finder.marks, claim.visits, stem.states[-1]
        )
        states = (*stem.states, *(state for _, state in loop))
        return Trace(states, (*stem.steps, *(step for step, _ in loop)), len(stem.steps))


def _bits(ranges: Iterable[Range]) -> int:
    """Return the bitset of all indices in the ranges."""
    bits = 0
    for first, stop in ranges:
        bits |= (1 << stop) - (1 << first)
    return bits
