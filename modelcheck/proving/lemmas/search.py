"""Finds lemmas that are inductive together with the goals.

The solver shows a step that breaks a goal in a small instance. The shortest clauses that exclude
the state before the step, and no reachable one, become candidates. When no step breaks the goal
any more, the candidates that prevent it become goals in their turn. If no clause excludes a state,
the state after the step must be allowed too, and candidates that are false there are dropped.
This is Houdini (Flanagan and Leino, 2001), with candidates that are made when they are needed.

What is inductive in small instances is tried for any size. If it fails, a larger one is added.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from itertools import chain, cycle, islice, product
from typing import TypeAlias

from attrs import evolve

from modelcheck.model.model import Invariant
from modelcheck.model.proof import NO_RUNTIME_ERRORS, Argument, Goal, Instances, Proof
from modelcheck.model.terms import Term
from modelcheck.proving.lemmas.instance import Instance
from modelcheck.proving.lemmas.separate import Clause, Rows, Sample, Separator
from modelcheck.proving.lemmas.text import term_of
from modelcheck.proving.lemmas.vocabulary import HEAVIEST, Vocabulary
from modelcheck.solver.counterexample import Example, example, scopes, sizable
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.induction import Induction
from modelcheck.solver.instances import sizes_for_axioms
from modelcheck.solver.queries import ProofOptions, Query, ask, ask_all
from modelcheck.solver.steps import NoAnswer, Steps

MOST_COST = 7
"""The maximum cost of a clause: for example three quantified elements and four literals."""

SAMPLED = ((1,), (2,), (3,), (4, 3), (3, 4))
"""The sizes of the instances whose reachable states are looked at first. See `Search._sized`."""

_COMPARED, _TAKEN = 40, 3
"""How many of the cheapest clauses against a state are compared, and how many are kept."""

_REMEMBERED = 30
"""The number of recent counterexamples to induction by which clauses are compared."""

_QUICK = 3.0
"""Seconds for a query about any size before small instances are tried."""

Claim: TypeAlias = int | Clause
"""A goal or a given lemma, by its number, or a candidate."""


def with_lemmas(
    instance: Proof | None, sizes: Mapping[str, int], lemmas: tuple[Invariant, ...]
) -> Proof | None:
    """Add candidate lemmas to the properties of a finite instance; None if there is no instance.

    An instance with larger inferred bounds is built from the file again, so it gets them as well.
    """
    if instance is None:
        return None
    properties = (*instance.model.properties, *Instance(sizes, instance).closed(lemmas))
    made = evolve(instance, model=evolve(instance.model, properties=properties))
    if (resized := instance.resized) is None:
        return made
    return evolve(made, resized=lambda bounds: with_lemmas(resized(bounds), sizes, lemmas))


class Search:
    """The search for lemmas that make the goals of one proof argument inductive.

    Raises NoAnswer at the deadline of the settings.

    known        invariants that were proved before
    on_progress  called with a short description of the current activity
    earlier      a search in the same proof, whose atoms and reachable states are used again
    """

    def __init__(
        self,
        proof: Proof,
        argument: Argument,
        known: tuple[Invariant, ...],
        instances: Instances,
        settings: ProofOptions,
        on_progress: Callable[[str], None],
        earlier: Search | None = None,
    ) -> None:
        self._proof = proof
        self._argument = argument
        self._known = known
        self._instances = instances
        self._settings = settings
        self._on_progress = on_progress
        self._goals: list[Goal] = [*argument.goals, *(e for e in argument.lemmas if e not in known)]
        self._vocabulary: Vocabulary = earlier._vocabulary if earlier else Vocabulary(proof)
        self._vocabulary.check_time = self._check_time
        self._samples: list[Sample] = earlier._samples if earlier else []
        self._separator = Separator(self._vocabulary, self._samples, self._check_time)
        self._solvers: list[tuple[Instance, Steps]] = []
        self._lemmas: dict[Clause, Invariant] = {}
        self._alive: list[Clause] = []
        self._dropped: set[Clause] = set()
        self._needs: dict[Claim, list[Clause]] = {}
        """The candidates that keep steps from breaking a claim."""
        self._unwanted: deque[Rows] = deque(maxlen=_REMEMBERED)

    def lemmas(self) -> list[Term] | None:
        """Find lemma lines that prove the argument for any size; None if no clauses do.

        Raises Unsupported and Violated.
        """
        for sizes in SAMPLED:
            self._sample(self._sized(*sizes))
        first = chain([self._sized(2)], (each for each, _ in scopes(self._proof, self._instances)))
        if not any(map(self._solve_in, first)):
            return None
        self._solve_in(self._sized(1))
        while (chosen := self._inductive()) is not None:
            found = tuple(evolve(self._lemmas[e], name=f"#{n}") for n, e in enumerate(chosen))
            argument = evolve(self._argument, lemmas=(*self._argument.lemmas, *found), k=1)
            solvers = len(self._solvers)
            query = self._unproved(argument)
            if query is None:
                return [each.parts[0] for each in found]
            if len(self._solvers) > solvers or any(self._solve_in(self._sized(n)) for n in (3, 4)):
                continue
            self._check_time()
            if not chosen:
                break
            # The solver cannot decide, or all instances are too small: drop the likeliest cause.
            suspect = chosen[int(query.name[1:]) if query.name.startswith("#") else -1]
            self._dropped.add(suspect)
            self._keep([each for each in self._alive if each != suspect])
        return None

    def against(self, wrong: Example) -> list[Term]:
        """Return a few candidate lemmas that exclude a counterexample's first state.

        Raises Violated.
        """
        instance = self._sample(dict(wrong.sizes))
        if instance is None or wrong.initial:
            return []
        clauses = self._excluding(Rows(self._vocabulary, instance, wrong.states[0]))
        return [term_of(each, self._vocabulary, self._proof.names) for each in clauses[:_TAKEN]]

    def _check_time(self) -> None:
        if self._settings.deadline.has_expired:
            raise NoAnswer

    # --- instances ---

    def _sized(self, *sizes: int) -> Mapping[str, int]:
        """Assign the sizes cyclically to the open sorts and parameters, as the axioms allow.

        A Boolean parameter is true for an even size.
        """
        pairs = zip(sizable(self._proof), cycle(sizes))
        wanted = {name: 1 - n % 2 if name in self._proof.truths else n for name, n in pairs}
        return wanted if self._instances(wanted) else sizes_for_axioms(self._proof, wanted)

    def _sample(self, sizes: Mapping[str, int]) -> Instance | None:
        """Build an instance whose reachable states candidates must allow; None if rejected."""
        for each in self._samples:
            if each.instance.sizes == sizes:
                return each.instance
        self._check_time()
        self._on_progress("looking for lemmas: running small instances")
        proof = self._instances(sizes)
        if proof is None:
            return None
        instance = Instance(sizes, proof)
        states = instance.reachable([each.name for each in self._goals], self._settings)
        sample = Sample(self._vocabulary, instance, states)
        self._samples.append(sample)
        self._keep([each for each in self._alive if sample.allows(each)])
        return instance

    def _solve_in(self, sizes: Mapping[str, int]) -> bool:
        """Add a solver for this instance's steps. Return false if it exists or is impossible."""
        instance = self._sample(sizes)
        if instance is None or any(instance is each for each, _ in self._solvers):
            return False
        given = [instance.closed(each) for each in self._goals if isinstance(each, Invariant)]
        try:
            known = instance.closed(self._known)
            errors = NO_RUNTIME_ERRORS in self._goals
            steps = Steps(instance.proof, given, known, self._settings, errors=errors)
        except Unsupported:
            return False
        self._solvers.append((instance, steps))
        self._needs.clear()
        return True

    # --- for any size ---

    def _unproved(self, argument: Argument) -> Query | None:
        """Return the first induction query for any size that is not proved, or None.

        An instance that is likely to have a counterexample to it is added to the solvers.
        """
        self._on_progress("looking for lemmas: trying them for any size")
        queries = Induction(self._proof, argument, self._known).queries()
        with closing(ask_all(queries, self._settings.each_within(_QUICK))) as answers:
            for query, answer in (each for each in answers if each[1].status != "unsat"):
                false = answer.status == "sat"
                if (false and self._solve_in(self._sized(3))) or self._has_example(argument, query):
                    return query
                if false or ask(query, self._settings).status != "unsat":
                    return query
        self._check_time()  # past the deadline, queries are left out
        return None

    def _has_example(self, argument: Argument, query: Query) -> bool:
        """Add a new instance that has a counterexample to the query; false if none is found."""

        def instance(sizes: Mapping[str, int]) -> Proof | None:
            return with_lemmas(self._instances(sizes), sizes, argument.lemmas)

        induction = Induction(self._proof, argument, self._known)
        quick = self._settings.within(_QUICK)
        found = example(induction, query, instance, quick)
        return found is not None and self._solve_in(dict(found.sizes))

    # --- in the instances ---

    def _inductive(self) -> list[Clause] | None:
        """Find a minimal set of candidates that is inductive with the goals; None on failure."""
        while True:
            wanted: list[Claim] = list(range(len(self._goals)))
            for each in wanted:
                wanted += [clause for clause in self._needs.get(each, ()) if clause not in wanted]
            chosen = [each for each in self._alive if each in wanted]
            claim = next((each for each in wanted if each not in self._needs), None)
            if claim is None:
                return self._without_spare(chosen)
            self._on_progress(
                f"looking for lemmas: {len(chosen)} of {len(self._lemmas)} seem needed"
            )
            if not self._support(claim, chosen):
                return None

    def _support(self, claim: Claim, chosen: list[Clause]) -> bool:
        """Find the candidates that the claim needs, or drop it. Return false if a goal has none."""
        core = self._prevented(claim, chosen)
        while core is None and (core := self._prevented(claim, self._alive)) is None:
            instance, steps = self._last
            state = steps.before()
            if state is not None and self._learn(Rows(self._vocabulary, instance, state)):
                continue
            if not isinstance(claim, Clause):
                return False
            after = Rows(self._vocabulary, instance, steps.after())
            self._separator.assumed.append(after)
            self._dropped.add(claim)
            self._keep([e for e in self._alive if e != claim and not after.excluded_by(e)])
            return True
        for spare in [each for each in reversed(core) if each not in chosen]:
            if spare in core:
                rest = [e for e in self._alive if e != spare and (e in core or e in chosen)]
                smaller = self._prevented(claim, rest)
                if smaller is not None:
                    core = smaller
        self._needs[claim] = core
        return True

    def _prevented(self, claim: Claim, assumed: Sequence[Clause]) -> list[Clause] | None:
        """Return the assumed clauses that keep steps from violating the claim; None if one does."""
        self._check_time()
        goal = self._lemmas[claim] if isinstance(claim, Clause) else self._goals[claim]
        used: set[int] = set()
        for instance, steps in self._solvers:
            self._last = instance, steps
            lemmas = [instance.closed(self._lemmas[each]) for each in assumed]
            core = steps.ask(instance.closed(goal), lemmas)
            if core is None:
                return None
            used.update(core)
        return [assumed[number] for number in sorted(used)]

    def _learn(self, unwanted: Rows) -> bool:
        """Add candidates that exclude the state. Return true if there are any."""
        found = self._excluding(unwanted)[:_TAKEN]
        self._unwanted.append(unwanted)
        self._alive = sorted([*self._alive, *found], key=lambda each: each.cost)
        for each in found:
            if each not in self._lemmas:
                term = term_of(each, self._vocabulary, self._proof.names)
                self._lemmas[each] = Invariant("", (term,), lemma=True)
        return bool(found)

    def _excluding(self, unwanted: Rows) -> list[Clause]:
        """The cheapest new clauses that exclude the state; first those that exclude most others."""
        for cost, weight in sorted(product(range(MOST_COST, 0, -1), range(HEAVIEST + 1)), key=sum):
            clauses = self._separator.clauses(unwanted, cost, weight)
            new = (
                each for each in clauses if each not in self._dropped and each not in self._alive
            )
            if found := list(dict.fromkeys(islice(new, _COMPARED))):
                return sorted(found, key=lambda e: -sum(r.excluded_by(e) for r in self._unwanted))
        return []

    def _keep(self, clauses: list[Clause]) -> None:
        """Drop all candidates but these, and the conclusions that relied on dropped ones."""
        self._alive = clauses
        left = set(clauses)
        self._needs = {each: some for each, some in self._needs.items() if left.issuperset(some)}

    def _without_spare(self, chosen: list[Clause]) -> list[Clause]:
        """Remove the candidates that induction does not need, the most costly first."""
        for spare in chosen[::-1]:
            rest = [each for each in chosen if each != spare]
            claims: list[Claim] = [*range(len(self._goals)), *rest]
            for claim in (each for each in claims if spare in self._needs[each]):
                core = self._prevented(claim, rest)
                if core is None:
                    break
                self._needs[claim] = core
            else:
                chosen = rest
        return chosen
