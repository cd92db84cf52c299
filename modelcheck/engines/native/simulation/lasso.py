"""Confirms and shortens the lasso of a liveness violation that a random run has reported.

The kernel compares fingerprints (`kernel/loops.h`). This module decides again on the real states,
both for the run itself and for every shorter path that replaces it.

A lasso is a counterexample whatever the rest of the state space looks like. Its states are inside
the constraint, and a fair action counts as enabled even if its step would leave the constraint.

A lasso violates a claim if the goal stays pending and the loop is fair. The loop is fair if it
takes each weakly fair instance that is enabled in all its states, and each strongly fair one that
is enabled in any.
"""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Sequence
from functools import cached_property, partial
from itertools import accumulate

from attrs import Factory

from modelcheck.core.model.model import fair_number
from modelcheck.core.results.graph import Edge
from modelcheck.core.results.lasso import FairInstance, Taken, fair_loop
from modelcheck.core.results.trace import Process
from modelcheck.engines.native import record
from modelcheck.engines.native.graph.claims import BoundObligation
from modelcheck.engines.native.kernel.abi import C
from modelcheck.engines.native.memory import state_words
from modelcheck.engines.native.simulation.bounds import Bounds
from modelcheck.engines.native.simulation.replay import NO_EVENT, Label, Replayer
from modelcheck.engines.native.simulation.shorten import PackedPath, Shortener
from modelcheck.engines.native.simulation.walks import Walks
from modelcheck.engines.native.stuttering import GhostBits, ghost_bits
from modelcheck.engines.native.threads import stoppable
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.stopping import poll

_WORK_PER_STATE = 64
"""The cost of Python's work on a state or step, in the native steps of `Replayer.work`.

The successor of a step is copied several times, so a wider state costs one for each word."""

_NOBODY = Process("")


@frozen(eq=False)
class Lasso:
    """A path whose last state equals its state number `loop`, and which violates a claim.

    since  the position from which the claim's goal is pending without a break
    """

    path: PackedPath
    since: int
    loop: int


@define(eq=False)
class RunGraph:
    """The part of the state graph around a run, with fairness labels. It implements `Fair`.

    States are packed integers, and an edge's arguments are the words of its label.

    is_limited  returns true for a state in which a `limit` stops an action. No loop may pass it
    """

    walks: Walks
    replayer: Replayer
    bounds: Bounds
    is_limited: Callable[[bytes], bool]
    instances: list[FairInstance] = Factory(list)
    _numbers: dict[FairInstance, int] = Factory(dict)
    _of_label: dict[Label, int] = Factory(dict)
    _steps: dict[int, list[Taken]] = Factory(dict)
    _enabled: dict[int, frozenset[int]] = Factory(dict)
    _truths: dict[bytes, bytes] = Factory(dict)

    @cached_property
    def _ghosts(self) -> GhostBits:
        return ghost_bits(self.replayer.model, self.walks.program.layout)

    def packed(self, state: int) -> bytes:
        """Convert a state of this graph to the bytes that a `PackedPath` holds."""
        return state.to_bytes(8 * self.walks.config.words, "little")

    def steps(self, state: int) -> list[Taken]:
        """Return a state's edges in file order, each with its fairness instance or None.

        Those of finite faults are left out, since they lie on no loop.
        """
        if state not in self._steps:
            listed = self.replayer.steps(self.packed(state))
            self._charge(len(listed))
            edges = ((label, _number(after)) for label, after in listed)
            self._steps[state] = [
                (Edge(label[0], label[1:], 0, _NOBODY, after), self.instance(state, label, after))
                for label, after in edges
                if not self.is_finite(label)
            ]
        return self._steps[state]

    def _charge(self, steps: int) -> None:
        self.replayer.charge(steps * max(_WORK_PER_STATE, self.walks.config.words))

    def is_finite(self, label: Label) -> bool:
        """Return true for a step of a finite fault."""
        return self.replayer.model.actions[label[0]].is_finite

    def meets(self, visit: int, state: int) -> bool:
        """Return true if a state is one that an entry of `BoundObligation.visits` asks for."""
        wanted: int = C.IS_TRUE if visit % 2 else C.IS_FALSE
        return self.truths(self.packed(state))[visit // 2] == wanted

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""
        if state not in self._enabled:
            listed = self.replayer.steps(self.packed(state))
            self._charge(len(listed))
            numbers = (self.instance(state, label, _number(after)) for label, after in listed)
            self._enabled[state] = frozenset(n for n in numbers if n is not None)
        return self._enabled[state]

    def instance(self, before: int, label: Label, after: int) -> int | None:
        """Return the number of the fairness instance that a step takes; None if it takes none."""
        fairness = self.replayer.model.actions[label[0]].fairness
        if fairness is None:
            return None
        if not fairness.counts_stuttering and self._ghosts.is_stuttering(before, after):
            return None
        if label not in self._of_label:
            self._of_label[label] = self._numbered(label)
        return self._of_label[label]

    def _numbered(self, label: Label) -> int:
        actions = self.replayer.model.actions
        action = actions[label[0]]
        assert action.fairness is not None
        # Argument p begins at word `at[p]` of the label. `per` has the positions of the arguments
        # for which fairness holds separately.
        at = list(
            accumulate((record.words_of(binder.type) for binder in action.binders), initial=1)
        )
        key = tuple(word for p in action.fairness.per for word in label[at[p] : at[p + 1]])
        instance = FairInstance(fair_number(actions, action), key, action.fairness.strong)
        number = self._numbers.setdefault(instance, len(self._numbers))
        if number == len(self.instances):
            self.instances.append(instance)
        return number

    def truths(self, state: bytes) -> bytes:
        """Return IS_TRUE, IS_FALSE or IS_UNDEFINED for each liveness predicate in a state."""
        if state not in self._truths:
            walks = self.walks
            words = state_words(_number(state), walks.config.words)
            truths = ctypes.create_string_buffer(len(walks.predicates))
            function = walks.code.native.function("evaluate_predicates", 2)
            evaluate = stoppable(function, polls=walks.program.module.polls)
            evaluate(ctypes.addressof(words), ctypes.addressof(truths))
            self._truths[state] = truths.raw
        return self._truths[state]


def lasso_of(graph: RunGraph, claim: BoundObligation, path: PackedPath) -> Lasso | None:
    """Find the shortest fair loop at the end of a path that violates the claim; None if none does.

    The first candidate has no steps: it stutters in the last state.

    Cost: the predicates in every state, and the steps from the states of the candidate loops.
    """
    graph.replayer.charge(_WORK_PER_STATE * len(path.states))
    since = _pending_since(graph, claim, path.states)
    if since is None:
        return None
    last = path.states[-1]
    # Extend the loop backwards, tracking the instances that are always enabled in it, sometimes
    # enabled, and taken.
    always: frozenset[int] | None = None
    sometimes = set[int]()
    taken = set[int | None]()
    unvisited = claim.visits
    for position in range(len(path), path.states.index(last, since) - 1, -1):
        poll()
        state = path.states[position]
        # If too small an inferred bound hides a step, it is not known what is enabled here. Every
        # longer loop contains this state too.
        if not graph.replayer.stepper.inside(state) or graph.bounds.hide_steps(state):
            return None
        if not all(graph.truths(state)[predicate] == C.IS_TRUE for predicate in claim.lasting):
            return None
        enabled = graph.enabled_in(_number(state))
        always = enabled if always is None else always & enabled
        sometimes |= enabled
        if position < len(path):
            if graph.is_finite(path.labels[position]):
                return None
            after = _number(path.states[position + 1])
            taken.add(graph.instance(_number(state), path.labels[position], after))
        unvisited = [visit for visit in unvisited if not graph.meets(visit, _number(state))]
        starved = (n for n in sometimes - taken if n in always or graph.instances[n].strong)
        if state == last and not unvisited and next(starved, None) is None:
            is_limited = any(map(graph.is_limited, path.states[position:]))
            return None if is_limited else Lasso(path, since, position)
    return None


def _pending_since(graph: RunGraph, claim: BoundObligation, states: Sequence[bytes]) -> int | None:
    """Return the position from which the claim is pending to the end of a path.

    None if it is not pending at the end, or is undefined in some state.

    `eventually` is pending until its goal first holds, `always eventually` wherever its goal is
    false, and `leads to` from its premise until its goal. `eventually always` is pending
    throughout, or from its premise on, and the caller tests that its goal is false somewhere in
    the loop.
    """
    kind = claim.obligation.kind
    since = 0 if kind != "always eventually" and claim.premise is None else None
    for position, state in enumerate(states):
        truths = graph.truths(state)
        goal = truths[claim.goal]
        premise = C.IS_FALSE if claim.premise is None else truths[claim.premise]
        if C.IS_UNDEFINED in (goal, premise):
            return None
        if goal == C.IS_TRUE and kind != "eventually always":
            since = None
        elif since is None and (kind == "always eventually" or premise == C.IS_TRUE):
            since = position
    return since


@define(eq=False, kw_only=True)
class LassoShortener(Shortener):
    """Shortens a lasso while it remains a fair run that violates the same claim.

    lasso  the shortest lasso so far, which stays valid if the work is interrupted
    """

    graph: RunGraph
    claim: BoundObligation
    lasso: Lasso

    def shorten(self, editing_work: int) -> None:
        """Shorten the loop and the stem. A random edit would seldom close the loop again."""
        self._tighten()
        self.leave_out()
        self._tighten()

    def take_shortcuts(self) -> bool:
        """Search for shortcuts in the stem; return true if any helps."""
        # A shortcut across the point where the goal becomes pending may lose the violation.
        return self._shorten_stem(self.lasso.loop) or self._shorten_stem(self.lasso.since)

    def _accept(self, path: PackedPath) -> bool:
        """Make a path the current one if it ends in a violating loop; return true if it does."""
        lasso = lasso_of(self.graph, self.claim, path)
        if lasso is not None:
            self.lasso = lasso
            self.path = path
        return lasso is not None

    def _without(self, first: int, end: int) -> bool:
        """Try the path without the steps in `range(first, end)`; return true if it is accepted.

        Later steps that are no longer enabled are dropped too. The inherited `leave_out` calls
        this.
        """
        path = self.path
        moves = self.replayer.follow(path.states[first], path.labels[end:])
        shorter = path.up_to(first).followed_by(moves)
        # Most deletions only open the loop. Listing the steps of the new last state is costly.
        is_open = self.lasso.loop < len(path) and shorter.states[-1] not in shorter.states[:-1]
        return not is_open and self._accept(shorter)

    def _tighten(self) -> None:
        """Enter the loop as early as possible, and make it a short fair tour of its states."""
        graph = self.graph
        path = self.path
        since = self.lasso.since
        inside = set(map(_number, path.states[self.lasso.loop :]))
        entry = next(i for i in range(since, len(path) + 1) if _number(path.states[i]) in inside)
        required = [partial(graph.meets, visit) for visit in self.claim.visits]
        edges = fair_loop(graph, inside.__contains__, _number(path.states[entry]), required)
        loop = PackedPath(
            (path.states[entry], *(graph.packed(edge.target) for edge in edges)),
            tuple((edge.action, *edge.arguments) for edge in edges),  # type: ignore[arg-type]
        )
        # Detours are removed on each side of `since`, so that the path keeps that state.
        before = path.up_to(since).without_loops()
        tighter = before + path.up_to(entry).starting_at(since).without_loops() + loop
        if len(tighter) <= len(path):
            self._accept(tighter)

    def _shorten_stem(self, end: int) -> bool:
        """Look for shortcuts to the state at position `end`; return true if they were taken."""
        stem = Shortener(self.replayer, NO_EVENT, self.path.up_to(end), self.starts)
        return stem.take_shortcuts() and self._accept(stem.path + self.path.starting_at(end))


def _number(state: bytes) -> int:
    return int.from_bytes(state, "little")
