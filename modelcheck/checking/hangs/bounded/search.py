"""`BoundedSearch`: builds the graph of bounds, examines it, and looks for real runs.

The graph of bounds gives a pass. Real states give a violation, show what is triggered, and in a
small design can give a pass too. Nothing here reads the clock, so all machines get one result.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from typing import NamedTuple

from modelcheck.checking.hangs.bounded.hangs import lasso_in, run_through, violation
from modelcheck.checking.hangs.bounded.instance import RaisedInstance, instance_of
from modelcheck.core.analysis.bounded.higher_limits import NotApplicable
from modelcheck.core.model.capacities import MODERATE, Inferred
from modelcheck.core.model.model import Check, Liveness, Obligation
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import Coverage, PropertyResult, Verdict
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.bounded.graphs import Graph, Graphs, MasksWidened
from modelcheck.engines.native.covering.numbering import TooManyElements
from modelcheck.engines.native.covering.renamings import small_part_of
from modelcheck.engines.native.layout import Unsupported, set_bits
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search.advance import NO_LIMIT
from modelcheck.engines.native.symmetry import NO_SYMMETRY, symmetry_of
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.effort import count_one
from modelcheck.support.limits import Stop, StopReason

_SLICE = 2_000_000
"""In word steps, between two progress reports."""

_FIRST_LOOK = 2_000
_LAST_LOOK = 200_000
"""An unfinished graph of bounds is examined for a hang at this size, and at each fourfold one."""

FEW_STATES = 1 << 13
MANY_STATES = 1 << 17
"""The real states of a first and of a last attempt to find something."""

_FIRST_STATES = 256
_MOST_ENLARGEMENTS = 3

_UNDEFINED = "the goal may be undefined in some state"

type _Work[T] = Generator[None, None, T]


class NotBounded(NamedTuple):
    """Why the bounded claim is not established, as a clause.

    may_hang  true if a fair cycle remains that is not known to be a violation
    run       the steps of a run that still waits at the higher limit, if one was found
    stop      the limit on memory, states or time that has ended the search, if any
    """

    why: str
    may_hang: bool = False
    run: tuple[str, ...] = ()
    stop: Stop | None = None


class _Rebuild(Exception):
    """Raised once the bounds or the excluded sets have changed."""


class BoundedSearch:
    """Decides some liveness properties of a check. Iterate over `slices` to do so.

    results  those so far. A PropertyResult is a violation, or holds within the limits
    lines    if given, only a fair loop is sought for each of them, and it then gets a result
    stops_at_limits  if true, `holds` is only what the plain search would say: see `instance_of`
    """

    def __init__(
        self,
        check: Check,
        names: Sequence[str],
        options: SearchOptions,
        lines: Mapping[str, Obligation] | None = None,
        *,
        stops_at_limits: bool = False,
    ) -> None:
        self._stops_at_limits = stops_at_limits
        self.results: dict[str, PropertyResult | NotBounded] = {}
        self._check = check
        self._names = names
        self._options = options
        self._lines = lines
        self._sizes: dict[Inferred, int] = {}
        self._excluded: set[int] = set()
        self._enlargements = 0
        self._earlier_work = 0
        self._current: Graphs | None = None
        self._instance: RaisedInstance

    @property
    def work(self) -> int:
        """The work so far, in word steps."""
        return self._earlier_work + (self._current.c.work if self._current else 0)

    @property
    def nodes(self) -> int:
        """The size of the current graph of bounds."""
        return self._current.size(Graph.BOUNDS) if self._current else 0

    @property
    def _open(self) -> list[str]:
        return [name for name in self._lines or self._names if name not in self.results]

    @property
    def _graphs(self) -> Graphs:
        assert self._current is not None
        return self._current

    def slices(self) -> Generator[None]:
        """Search until each goal has a result, and yield about fifty times a second.

        Raises OutOfTime, OutOfMemory and NotConfirmed.
        """
        while self._open:
            try:
                self._build()
                yield
                yield from self._rounds()
            except _Rebuild:
                pass
            except TooManyElements as many:
                self._excluded.update(many.args)
            except NotApplicable as refusal:
                self._give_up(self._open, NotBounded(str(refusal)))
            except SpecError, Unsupported:
                self._give_up(
                    self._open, NotBounded("the check cannot be built with higher limits")
                )
            finally:
                if self._current is not None:
                    self._current.close()
                self._earlier_work, self._current = self.work, None

    def _build(self) -> None:
        options = self._options
        wanted = self._check, self._names, self._sizes, self._excluded, self._lines
        self._instance = own = instance_of(*wanted, stops_at_limits=self._stops_at_limits)
        symmetry = small_part_of(symmetry_of(own.searched)) if options.symmetry else NO_SYMMETRY
        parts = own.marking, own.separated, own.claims, own.losses, own.initial
        self._current = Graphs(*parts, symmetry, options.limits.memory, options.tuning)

    def _give_up(self, names: Sequence[str], result: NotBounded) -> None:
        self.results |= dict.fromkeys(names, result)

    def _with(self, claims: int) -> list[str]:
        """Return the open goals that have one of these claims."""
        return [name for name in self._open if self._instance.claims.of(name) & claims]

    # --- the graph of bounds ---

    def _rounds(self) -> Iterator[None]:
        while self._open:
            try:
                yield from self._round()
            except MasksWidened:
                continue

    def _round(self) -> Iterator[None]:
        """Search until some goal has a result. The graph for the others is then a smaller one."""
        count_one("searches")
        graphs, claims, open_ = self._graphs, self._instance.claims, self._open
        chosen = sum(map(claims.of, open_))
        graphs.choose_claims(chosen, keeps_all=False)
        graphs.begin(Graph.BOUNDS)
        # Whether a goal is ever false shows only in the states after it has been reached.
        if not all(graphs.has_seen(Graph.BOUNDS, claims.all[k].missed) for k in set_bits(chosen)):
            graphs.choose_claims(chosen, keeps_all=True)
            graphs.begin(Graph.BOUNDS)
        next_look = _FIRST_LOOK
        most = min(self._options.limits.states or NO_LIMIT, NO_LIMIT)
        while not (is_whole := graphs.grow(Graph.BOUNDS, _SLICE, min(next_look, most))):
            if graphs.cut(Graph.BOUNDS):
                break
            if graphs.size(Graph.BOUNDS) >= most:
                why = "the search for bounded liveness needs more than `--states`"
                self._give_up(open_, NotBounded(why, stop=Stop(StopReason.STATES, most)))
                return
            if graphs.size(Graph.BOUNDS) >= next_look:
                next_look = 4 * next_look if 4 * next_look < _LAST_LOOK else NO_LIMIT
                if (yield from self._examined(Graph.BOUNDS, refines=True)):
                    yield from self._seek_hang(min(max(next_look, FEW_STATES), MANY_STATES))
                if self._open != open_:
                    return
            yield
        self._enlarge_if_exceeded()
        for refines, states in ((False, FEW_STATES), (True, MANY_STATES)):
            if not (suspected := (yield from self._examined(Graph.BOUNDS, refines=refines))):
                break
            yield from self._seek_hang(states)
            if self._open != open_:
                return
        if cut := self._with(graphs.cut(Graph.BOUNDS)):
            yield from self._explain_cut(cut, suspected)
        elif is_whole:
            why = "the design may have a fair cycle, but no run with one was found"
            self._give_up(self._with(suspected), NotBounded(why, may_hang=True))
            for name in self._open:
                yield from self._conclude(name)

    def _examined(self, graph: Graph, *, refines: bool = False) -> _Work[int]:
        """Mark the nodes that may lie on a violation, and return the claims that they are about."""
        self._graphs.begin_examination(graph)
        while not self._graphs.examine(graph, _SLICE, refines=refines):
            yield
        return self._graphs.suspected

    def _enlarge_if_exceeded(self) -> None:
        sizes = self._instance.sizes
        larger = {bound: bound.after(sizes[bound]) or 0 for bound in self._graphs.exceeded}
        fits = all(0 < size <= MODERATE[bound.kind] for bound, size in larger.items())
        if larger and fits and self._enlargements < _MOST_ENLARGEMENTS:
            self._enlargements += 1
            self._sizes |= larger
            raise _Rebuild

    # --- real states ---

    def _states(self, most: int, is_found: Callable[[], object] = bool) -> Iterator[bool | None]:
        """Search real states towards the marked bounds, until something is found.

        Yields None after a slice, and after each doubling whether that is all the states.
        """
        graphs = self._graphs
        graphs.begin(Graph.STATES)
        wanted = _FIRST_STATES
        while not is_found():
            is_whole = graphs.grow(Graph.STATES, _SLICE, wanted)
            if not is_whole and graphs.size(Graph.STATES) < wanted:
                yield None
                continue
            yield is_whole
            if is_whole or wanted >= most:
                return
            wanted *= 2

    def _seek_hang(self, most: int, is_found: Callable[[], object] = bool) -> Iterator[None]:
        """Give a goal its result if real states have a loop for it, or if there are no more."""
        graphs = self._graphs
        for is_whole in self._states(most, is_found):
            if is_whole is None:
                yield
            elif violated := (yield from self._examined(Graph.STATES)):
                self._note_hang(next(set_bits(violated)))
                return
            elif is_whole:
                cut = self._with(graphs.cut(Graph.STATES))
                for name in (name for name in self._open if name not in cut):
                    yield from self._conclude(name, has_all_states=True)
                return

    def _note_hang(self, number: int) -> None:
        graphs, instance = self._graphs, self._instance
        claim = instance.claims.all[number]
        if graphs.c.is_goal_undefined:  # the kernel takes that for true
            self.results[claim.name] = NotBounded(_UNDEFINED, may_hang=True)
            return
        lasso = lasso_in(instance, claim, graphs.run_to_mark(), graphs.marked_states())
        if self._lines is not None:
            self.results[claim.name] = PropertyResult(claim.name, "liveness", Verdict.FAILS)
            return
        why = f"a fair run at {self._higher} never reaches the goal"
        unproved = NotBounded(why, may_hang=True, run=_calls(lasso))
        self.results[claim.name] = violation(self._check, instance, claim, lasso) or unproved

    @property
    def _higher(self) -> str:
        values = (f"{name} = {value}" for name, value in self._instance.raised.items())
        return ", ".join(values) or "the limit"

    def _explain_cut(self, names: Sequence[str], suspected: int) -> Iterator[None]:
        """Look for a real run to a cut state. Without one, all real states may still decide."""
        graphs, instance, open_ = self._graphs, self._instance, self._open
        claims = sum(map(instance.claims.of, names))
        graphs.mark_cut(Graph.BOUNDS, claims)
        yield from self._seek_hang(MANY_STATES // 2, lambda: graphs.cut(Graph.STATES) & claims)
        if self._open != open_:
            return
        result = NotBounded(f"a run may still wait at {self._higher}")
        if real := graphs.cut(Graph.STATES) & claims:
            names = self._with(real)[:1]
            graphs.mark_cut(Graph.STATES, instance.claims.of(names[0]))
            result = self._waiting(graphs.run_to_mark())
        for name in names:
            may_hang = bool(suspected & instance.claims.of(name))
            self.results[name] = result._replace(may_hang=may_hang)

    def _waiting(self, states: Sequence[State]) -> NotBounded:
        model = self._instance.searched
        failures = (step.failure for step in Semantics(model).successors(states[-1]))
        if (failure := next(filter(None, failures), None)) is None:
            has_faults = any(action.is_finite for action in model.actions)
            run = "a run with no further finite fault" if has_faults else "a run"
            why = f"{run} still waits at {self._higher}"
        elif failure.exceeds_inferred_bound:
            why = "a value keeps growing while the goal waits"
        else:
            why = f"a step has a runtime error while the goal waits: {failure.reason}"
        return NotBounded(why, run=_calls(run_through(model, states)))

    # --- a pass ---

    def _conclude(self, name: str, *, has_all_states: bool = False) -> Iterator[None]:
        """Give its result to a goal that no run violates, once it is known what that is worth."""
        prop = self._instance.high.property(name)
        assert isinstance(prop, Liveness)
        if self._graphs.c.is_goal_undefined:
            self.results[name] = NotBounded(_UNDEFINED)
            return
        if self._lines is not None:
            self.results[name] = PropertyResult(name, "liveness", Verdict.HOLDS)
            return
        coverage = []
        for number, line in enumerate(prop.obligations):
            own = [c for c in self._instance.claims.all if (c.name, c.bound.line) == (name, number)]
            triggered: bool | None = bool(own)
            needed: bool | None = True
            if line.premise is not None:
                triggered = yield from self._is_ever([c.begins for c in own], has_all_states)
            if line.unstable is None:
                needed = yield from self._is_ever([c.missed for c in own], has_all_states)
            if own and line.assumed and triggered is not None:
                triggered = yield from self._with_assumption(name, line, is_triggered=triggered)
            if triggered is None or needed is None:
                why = "no run was found that triggers it, or that meets its assumption"
                self.results[name] = NotBounded(why)
                return
            coverage.append(Coverage(bool(own), triggered, needed))
        waits = (line.kind in ("leads to", "always eventually") for line in prop.obligations)
        if self._instance.raised and all(waits) and not any(seen.needed for seen in coverage):
            self.results[name] = NotBounded("no wait for the goal begins within the limit")
            return
        self.results[name] = PropertyResult(name, "liveness", Verdict.HOLDS, coverage=(*coverage,))

    def _is_ever(self, predicates: Sequence[int], has_all_states: bool) -> _Work[bool | None]:
        """Return whether a real state within the limits meets one of these; None if unknown."""
        graphs = self._graphs

        def seen(graph: Graph) -> list[int]:
            return [predicate for predicate in predicates if graphs.has_seen(graph, predicate)]

        if has_all_states:
            return bool(seen(Graph.STATES))
        if not (possible := seen(Graph.BOUNDS)) or not self._instance.separated.sets:
            return bool(possible)
        graphs.mark_where(possible[0])
        for is_whole in self._states(MANY_STATES, lambda: seen(Graph.STATES)):
            if is_whole:
                return bool(seen(Graph.STATES))
            yield
        return True if seen(Graph.STATES) else None

    def _with_assumption(
        self, name: str, line: Obligation, *, is_triggered: bool
    ) -> _Work[bool | None]:
        """Return whether a fair run meets the assumption and the premise; None if none is found."""
        wanted = line.unless_triggered if line.has_assumed_premise else line.unless_vacuous
        search = BoundedSearch(
            self._check,
            [name],
            self._options,
            {name: wanted},
            stops_at_limits=self._stops_at_limits,
        )
        before = self._earlier_work
        for _ in search.slices():
            self._earlier_work = before + search.work
            yield
        found = search.results[name]
        is_met = isinstance(found, PropertyResult) and found.verdict is Verdict.FAILS
        return is_triggered if is_met else None


def _calls(run: Trace) -> tuple[str, ...]:
    return tuple(step.action.call(step.arguments) for step in run.steps)
