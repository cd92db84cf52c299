"""Proves candidate lemmas for any size, or finds a larger instance that shows why they fail.

The solver proves a true query quickly or not at all, and seldom shows that one is false. A finite
instance shows that at once. So each query gets a short try, then one size at a time is enlarged for
its action alone, and only then does the solver get much time.

The attempt that succeeds is the proof. So the engine builds and asks the queries, and this file
only tells it how long to try.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice

from attrs import Factory, evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Goal, Proof, ProofStep
from modelcheck.core.results.proof import StepResult
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.samples import Samples
from modelcheck.engines.proving.lemmas.solver import Solver
from modelcheck.engines.solver.counterexample import (
    BRIEF_WORK,
    LARGER_CAPACITIES,
    LARGEST,
    Examples,
)
from modelcheck.engines.solver.engine import try_induction
from modelcheck.engines.solver.formulas.listing import listing_for
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.instances import with_capacities
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.stopping import OutOfTime, WorkLimit

_FIRST_WORK = 1_500_000
"""Z3's work for a query before larger instances are tried."""

_EXAMPLE_WORK = 10_000_000
_PROBE_WORK = 25_000_000
"""Z3's work for a query about an instance of other sizes, and about a larger instance."""

_HARD_QUERY_WORK = 40_000_000
"""Z3's work for a hard query. Another lemma often does as well."""

_MORE_SLOTS = 6
"""The size of listed sets and bags in an instance with larger capacities: see `solver/steps.py`."""

_NEAREST_INSTANCES = 2
"""The number of larger instances that are tried before a query gets more time."""


@frozen
class Failure:
    """A query for any size that was not proved.

    goal      the goal or candidate that it is about
    instance  one that has a counterexample; None if none was found
    """

    query: Query
    goal: Goal
    instance: FiniteInstance | None


@define(eq=False)
class AnySize:
    """Checks the candidates of one search for any size. Raises Unsupported.

    _known     invariants that were proved before
    _probes    a solver for each instance and action name; None if it could not be encoded
    _enlarged  for given sizes, the instance with larger capacities
    """

    task: Task
    _samples: Samples
    _proof_step: ProofStep
    _known: tuple[Invariant, ...]
    _probes: dict[tuple[FiniteInstance, str], Solver | None] = Factory(dict)
    _enlarged: dict[frozenset[tuple[str, int]], FiniteInstance] = Factory(dict)

    def attempt(
        self,
        name: str,
        lemmas: Sequence[Invariant],
        solved: Sequence[FiniteInstance],
        refute: Callable[[], bool],
    ) -> StepResult | Failure:
        """Have the engine prove the goals by induction with these lemmas, as the conjuncts of one.

        name    for that lemma
        solved  the instances in which they are known to be inductive
        refute  called before much time is spent on a query; returns true if a lemma was refuted
        """
        lemma = Invariant(name, tuple(lemma.parts[0] for lemma in lemmas), lemma=True)
        whole = self._proof_step
        if lemmas:
            whole = evolve(whole, lemmas=(*whole.lemmas, lemma))
        induction = self.task.induction(whole, self._known)
        options = self.task.options
        failures: list[Failure] = []

        def retries(query: Query) -> Iterator[ProofOptions]:
            """Alternate between looking for a counterexample and giving the solver more time.

            It yields the options for each further try of a query that is not proved yet, and to
            return gives up. The last entry of `failures` then says why.
            """
            own = (claim for claim in whole.claims if claim.name == query.name)
            goal = lemmas[query.conjunct] if query.name == name else next(own)

            def is_shown_in(instances: Iterable[FiniteInstance]) -> bool:
                """Record the query as failed; return true if an instance has a counterexample."""
                found = next((i for i in instances if self._breaks(i, query, goal, lemmas)), None)
                failures.append(Failure(query, goal, found))
                return found is not None

            if is_shown_in(islice(self._larger(solved), _NEAREST_INSTANCES)):
                return
            yield evolve(options, work=_FIRST_WORK)
            if is_shown_in(self._larger(solved)) or refute():
                return
            failures.append(Failure(query, goal, self._with_example(induction, query)))
            if failures[-1].instance in (None, *solved):
                yield evolve(options, work=_HARD_QUERY_WORK)

        result = try_induction(self.task, whole, self._known, retries=retries)
        if result is not None:
            return evolve(result, lemma=lemma if lemmas else None)
        if not failures:
            deque(induction.queries(), maxlen=0)  # raises what has ended the attempt: Unsupported
        return failures[-1]

    def _larger(self, solved: Sequence[FiniteInstance]) -> Iterator[FiniteInstance]:
        """Yield instances beyond the solved ones: with larger sizes, then larger capacities."""
        largest = max(reversed(solved), key=lambda instance: sum(instance.sizes.values()))
        instances = map(self._samples.instance, self._samples.sizes.larger(largest.sizes))
        yield from (
            instance for instance in instances if instance is not None and instance not in solved
        )
        longer = self._samples.instance(self._samples.sizes.longer(largest.sizes))
        enlarged = map(self._with_larger_capacities, filter(None, (largest, longer)))
        yield from (instance for instance in enlarged if instance not in solved)

    def _with_larger_capacities(self, instance: FiniteInstance) -> FiniteInstance:
        """Return an instance of the same sizes whose numbers and collections may be larger."""
        key = frozenset(instance.sizes.items())
        if key not in self._enlarged:
            proof = with_capacities(instance.proof, LARGER_CAPACITIES[0])
            if proof is not instance.proof or listing_for(proof.model, _MORE_SLOTS):
                instance = FiniteInstance(instance.sizes, proof, _MORE_SLOTS)
            self._enlarged[key] = instance
        return self._enlarged[key]

    def _breaks(
        self, instance: FiniteInstance, query: Query, goal: Goal, lemmas: Sequence[Invariant]
    ) -> bool:
        """Return true if the query's action, or an initial state, breaks the goal there."""
        # No action has the empty name, so that leaves only the initial states.
        action = query.about.action if isinstance(query.about, InductiveStep) else ""
        if (instance, action) not in self._probes:
            self._probes[instance, action] = self._probe(instance, action)
        with suppress(Unsupported, OutOfTime):
            probe = self._probes[instance, action]
            # There is no unsat core exactly if the solver has a counterexample.
            return probe is not None and probe.core(goal, lemmas) is None
        return False

    def _probe(self, instance: FiniteInstance, action: str) -> Solver | None:
        """Encode one action; None if that fails, or takes long beyond the usual sizes."""
        is_usual = max(instance.sizes.values(), default=0) <= LARGEST
        asking = evolve(self.task.options, work=_PROBE_WORK)
        brief = WorkLimit(asking.deadline.is_over, BRIEF_WORK)
        with suppress(Unsupported, OutOfTime), asking.stopping() if is_usual else brief.applied():
            return Solver(instance, self._proof_step.claims, self._known, asking, action)
        return None

    def _with_example(self, induction: Induction, query: Query) -> FiniteInstance | None:
        """Look for a counterexample at other sizes, among them those that the solver suggests."""

        def instance(sizes: Mapping[str, int]) -> Proof | None:
            declared = {prop.name for prop in self.task.proof.model.properties}
            lemmas = (*induction.known, *induction.proof_step.lemmas)
            found = tuple(lemma for lemma in lemmas if lemma.name not in declared)
            return with_lemmas(self._samples.instances(sizes), sizes, found)

        options = evolve(self.task.options, work=_EXAMPLE_WORK)
        found = Examples(induction, instance).find(query, options, BRIEF_WORK // 2)
        return None if found is None else self._samples.instance(dict(found.sizes))


def with_lemmas(
    instance: Proof | None, sizes: Mapping[str, int], lemmas: tuple[Invariant, ...]
) -> Proof | None:
    """Add candidate lemmas to the properties of a finite instance; None if there is no instance.

    An instance with larger inferred bounds is built from the file again, so it gets them as well.
    """
    if instance is None:
        return None
    properties = (*instance.model.properties, *FiniteInstance(sizes, instance).instantiated(lemmas))
    made = evolve(instance, model=evolve(instance.model, properties=properties))
    if (resized := instance.resized) is None:
        return made
    return evolve(made, resized=lambda bounds: with_lemmas(resized(bounds), sizes, lemmas))
