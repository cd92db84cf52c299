"""Runs a proof, combining the solver's answers with searches of finite instances.

The written lines are proved in their order. Then comes the absence of runtime errors, which may
assume all of them, and last the self-check.

When a line fails, the solver says that goals and lemmas allow a state from which a step breaks one
of them. Whether the protocol ever gets there is for the search to say, in the same finite
instance. It also says whether the goals are false, there or in larger instances, which no choice
of lemmas would mend.

A false goal ends the proof, because the remaining lines could take the solver minutes. The goals of
all lines are searched for (`goal_search.py`) before the solver starts if a check expects one to
fail, and otherwise as soon as a query is undecided or a line fails.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from ctypes import ArgumentError

from attrs import Factory, evolve

from modelcheck.lazy_attrs import define, frozen
from modelcheck.model.model import Invariant
from modelcheck.model.proof import Argument, CheckModels, CheckScope, Goal, Instances, Proof
from modelcheck.model.size_conditions import SizeCondition
from modelcheck.model.stopping import OutOfTime
from modelcheck.proving.goal_search import GoalSearch
from modelcheck.proving.lemmas import prove_by_pdr, suggest_lemma
from modelcheck.proving.non_vacuity import live_instance
from modelcheck.proving.proof_search import nearest, reached, with_searches
from modelcheck.proving.rank import by_rank
from modelcheck.proving.self_check import self_check
from modelcheck.proving.solver_trace import Disagreement, replayed
from modelcheck.results.proof import (
    Counterexample,
    GoalResult,
    Interrupted,
    ProofResult,
    ProofVerdict,
    Reach,
)
from modelcheck.results.trace import Trace
from modelcheck.solver import engine
from modelcheck.solver.assumed_sizes import assumed_sizes
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import SMALL, Example, scopes
from modelcheck.solver.memory import Memory
from modelcheck.solver.queries import TIME_UP, ProofOptions, ask_with_little_work

_FALSE_GOAL = "a goal is false, so the rest of the proof was skipped"

_SECONDS_IN_DOUBT = 10.0
"""The time for searches after the first undecided query, when the proof may still succeed."""


def prove(
    proof: Proof,
    instances: Instances,
    check_models: CheckModels,
    settings: ProofOptions,
    on_progress: Callable[[str], None] | None = None,
    early: Callable[[ProofResult], None] | None = None,
    checks: Sequence[CheckScope] = (),
) -> ProofResult:
    """Run a proof and return its result, which is partial if the deadline expires.

    check_models  builds the models for the self-check
    on_progress  called with what is being done, in a few words
    early        called with the counterexamples to induction, if there are any, before larger
                 instances are searched and lemmas are looked for
    checks       the sizes and fault budgets with which to search for a false goal

    Raises Interrupted at Ctrl-C, Disagreement if the solver and a search contradict each other,
    and OSError where a certificate is wanted and cannot be written.
    """
    settings = evolve(settings, memory=settings.memory or Memory())
    certificate = None
    if settings.certificate is not None:
        certificate = Certificate(settings.certificate / proof.name, proof.name)
    on_progress = on_progress or (lambda _: None)
    goal_search = GoalSearch(proof, instances, checks, on_progress)
    run = _Run(proof, instances, check_models, settings, certificate, on_progress, goal_search)
    try:
        with settings.stopping():
            run.carry_out(early)
    except _FalseGoal:
        return run.result(_FALSE_GOAL)
    except OutOfTime:
        return run.result(TIME_UP)
    except (KeyboardInterrupt, ArgumentError) as error:
        if "KeyboardInterrupt" not in repr(error):  # ctypes wraps one that meets a call of Z3
            raise
        raise Interrupted(run.result("it was interrupted")) from None
    finally:
        if certificate is not None:
            certificate.close()
    return run.result(TIME_UP if settings.deadline.has_expired else None)


class _FalseGoal(Exception):
    """Ends a proof after the violation of a goal has been recorded in the result of its line."""


@frozen
class _NotInductive:
    """A proof line that has a counterexample to induction, kept for later analysis.

    number  its position among all lines
    known   the invariants that it could assume
    """

    number: int
    example: Example
    known: tuple[Invariant, ...]


@define(eq=False)
class _Run:
    """The state of one running proof, whose partial result is available at any time.

    lines  the latest result of each written line, then that of the absence of runtime errors
    alive  the sizes of an instance in which the axioms hold and a step can be taken
    known   the declared invariants that are proved so far
    lemmas  the lemmas that lines `by pdr` have found and proved
    module_lines  the lemmas of modules that are proved; None until a goal has asked for them
    in_doubt  whether the solver has left a query undecided
    sizes   the conditions on the open parameters that the proof assumes
    """

    proof: Proof
    instances: Instances
    check_models: CheckModels
    settings: ProofOptions
    certificate: Certificate | None
    on_progress: Callable[[str], None]
    goal_search: GoalSearch
    in_doubt: bool = False
    started: float = Factory(time.monotonic)
    lines: list[GoalResult] = Factory(list)
    alive: dict[str, int] | None = None
    known: tuple[Invariant, ...] = ()
    lemmas: tuple[Invariant, ...] = ()
    module_lines: list[GoalResult] | None = None
    sizes: tuple[SizeCondition, ...] = ()
    not_inductive: list[_NotInductive] = Factory(list)

    def __attrs_post_init__(self) -> None:
        arguments = (*self.proof.arguments, self.proof.runtime_errors)
        self.lines = [GoalResult(each, ProofVerdict.UNKNOWN, ()) for each in arguments]

    def result(self, stopped: str | None = None) -> ProofResult:
        """Return the result so far. `stopped` is the reason if the proof ended early."""
        *written, errors = self.lines
        of_modules = self.module_lines or []
        if errors.verdict is not ProofVerdict.PROVED:
            written, of_modules = _conditional(written), _conditional(of_modules)
        alive = None if self.alive is None else self.proof.shown(self.alive)
        seconds = time.monotonic() - self.started
        searched = tuple(self.goal_search.searched) if self._only_lemmas_are_false() else ()
        result = ProofResult(
            self.proof, tuple(written), errors, alive, seconds, stopped, searched, self.sizes
        )
        return evolve(result, module_results=tuple(of_modules))

    def carry_out(self, early: Callable[[ProofResult], None] | None) -> None:
        """Prove each line and the absence of runtime errors, then self-check or suggest lemmas."""
        proof, settings = self.proof, self.settings
        if settings.suggest:
            self._stop_at(self.goal_search.expected(settings))
        self.alive = live_instance(proof, self.instances, settings, self.certificate)
        for number, argument in enumerate(proof.arguments):
            if not settings.deadline.has_expired:
                self._prove_line(number, argument)
                if self.lines[number].verdict is not ProofVerdict.PROVED:
                    self._search_after_failure()
        if not settings.deadline.has_expired:
            self._prove_no_runtime_errors()
        if settings.deadline.has_expired:
            return
        if self.result().verdict is ProofVerdict.PROVED and settings.self_check:
            assert self.alive is not None
            how = self.instances, self.check_models, settings, self.on_progress
            brought = [name for each in self.module_lines or () for name in each.argument.names]
            self_check(proof, self.alive, *how, brought)
        if self.not_inductive and settings.suggest:
            if early is not None:
                early(self.result())
            for line in self.not_inductive:
                # A later line may lack only what the first was to prove: it gets no suggestion.
                for each in self._advice(line, suggest=line is self.not_inductive[0]):
                    self.lines[line.number] = each

    # --- false goals ---

    def _violated(self) -> set[str]:
        """Return the names of the goals and lemmas that a run is known to violate."""
        lines = (each for each in self.lines[:-1] if each.verdict is ProofVerdict.VIOLATED)
        return {each.counterexample.name for each in lines if each.counterexample is not None}

    def _has_false_goal(self) -> bool:
        ranked = (each.name for line in self.proof.arguments for each in line.rankings)
        return not self._violated().isdisjoint((*self.proof.goal_names, *ranked))

    def _only_lemmas_are_false(self) -> bool:
        return bool(self._violated()) and not self._has_false_goal()

    def _search_in_doubt(self) -> None:
        """React to an undecided query, which is how the solver often answers for a false goal."""
        if not self.settings.suggest:
            return
        if self._has_false_goal():
            raise _FalseGoal
        if not self.in_doubt:
            self.in_doubt = True
            self._stop_at(self.goal_search.in_checks(self.settings.within(_SECONDS_IN_DOUBT)))

    def _search_after_failure(self) -> None:
        """Find out whether a line has failed because a goal, perhaps of a later line, is false."""
        if not self.settings.suggest or self._has_false_goal():
            return
        self._stop_at(self.goal_search.in_checks(self.settings))
        if self._only_lemmas_are_false():
            self._stop_at(self.goal_search.in_small_instances(self.settings))

    def _stop_at(self, violations: Mapping[int, Counterexample]) -> None:
        """Record violations of goals by the position of their line, and end the proof if any."""
        for number, met in violations.items():
            line = self.lines[number]
            if line.verdict is ProofVerdict.PROVED:
                raise Disagreement(f"the solver proves `{met.name}`, but a search violates it")
            self.lines[number] = GoalResult(line.argument, ProofVerdict.VIOLATED, line.queries, met)
        if violations:
            raise _FalseGoal

    # --- lines ---

    def _prove_line(self, number: int, argument: Argument) -> None:
        induction = self._without_inference(argument) if argument.method == "pdr" else None
        induction = induction or self._prove_argument(argument, self.known, self.instances)
        for each in self._conclusions(induction):
            if argument.rankings and each.verdict is ProofVerdict.PROVED:  # only the lemmas so far
                how = self.instances, self.settings, self.certificate, self.on_progress
                each = by_rank(self.proof, each, self.known, *how)
            self.lines[number] = each
        if self.lines[number].verdict is ProofVerdict.NOT_INDUCTIVE and induction.example:
            self.not_inductive.append(_NotInductive(number, induction.example, self.known))
        if induction.proved:
            self.known = _with(self.known, (*argument.goals, *argument.lemmas))
            self.lemmas = _with(self.lemmas, [induction.lemma] if induction.lemma else [])

    def _without_inference(self, argument: Argument) -> engine.InductionResult | None:
        """Try a plain induction, then one with the lemmas of the modules; None if both fail.

        The search for lemmas first compiles and runs several instances, which takes seconds.
        """

        def attempt() -> engine.InductionResult | None:
            known = (*self.known, *self.lemmas)
            return engine.try_induction(
                self.proof, argument, known, self.settings, self.certificate
            )

        self.on_progress("trying a plain induction")
        return attempt() or (attempt() if self._prove_module_lemmas() else None)

    def _prove_module_lemmas(self) -> bool:
        """Prove the lemmas of the modules, at most once. Return true if more is known afterwards.

        They are proved anew for each protocol, because a protocol can write a module's variables.
        If that has broken a lemma, the proof goes on without the lemmas of that module. So it does
        if one is hard to prove: it may not be needed, and the file can still name it as a goal.
        """
        if self.module_lines is not None:
            return False
        self.module_lines = []
        for line in self.proof.module_lemmas:
            if all(each in self.known for each in line.goals):
                continue
            self.on_progress(f"proving {', '.join(line.names)}")
            how = self.known, self.settings, self.certificate, ask_with_little_work
            if (induction := engine.try_induction(self.proof, line, *how)) is not None:
                self.module_lines.append(GoalResult(line, ProofVerdict.PROVED, induction.queries))
                self.known = _with(self.known, line.goals)
        return bool(self.module_lines)

    def _prove_argument(
        self, argument: Argument, known: tuple[Invariant, ...], instances: Instances
    ) -> engine.InductionResult:
        how = instances, self.settings, self.certificate, self.on_progress
        if argument.method == "pdr":
            return prove_by_pdr(self.proof, argument, _with(known, self.lemmas), *how)
        return engine.prove_by_induction(self.proof, argument, known, *how, self._search_in_doubt)

    def _prove_no_runtime_errors(self) -> None:
        *written, _ = self.lines
        how = self.instances, self.settings, self.certificate
        self.sizes = assumed_sizes(self.proof, self.settings)
        initial = engine.prove_initial_values(self.proof, self.sizes, *how)
        induction = self._prove_steps() if initial.proved else evolve(initial, queries=())
        induction = evolve(induction, queries=(*initial.queries, *induction.queries))
        lacks_a_line = any(each.verdict is not ProofVerdict.PROVED for each in written)
        for each in self._conclusions(induction, search_larger=not lacks_a_line):
            if lacks_a_line and each.verdict in (ProofVerdict.NOT_INDUCTIVE, ProofVerdict.UNKNOWN):
                # The line that failed may be just what is missing here. Only a real run is news.
                each = GoalResult(each.argument, ProofVerdict.UNKNOWN, ())
            self.lines[-1] = each
        if self.lines[-1].verdict is not ProofVerdict.NOT_INDUCTIVE or induction.example is None:
            return
        if any(each.method == "pdr" for each in self.proof.arguments):
            by_pdr = evolve(self.proof.runtime_errors, method="pdr", k=1)
            again = self._prove_argument(by_pdr, self.known, self.instances)
            if again.proved:
                queries = (*initial.queries, *again.queries)
                self.lines[-1] = next(self._conclusions(evolve(again, queries=queries)))
                return
        self.not_inductive.append(_NotInductive(len(written), induction.example, self.known))

    def _prove_steps(self) -> engine.InductionResult:
        """Try to prove that `init` and the steps have no runtime errors."""
        argument = self.proof.runtime_errors
        may_get_help = self.proof.module_lemmas and self.module_lines is None
        if may_get_help and (induction := self._without_inference(argument)):
            return induction
        if self.lemmas:
            # The file does not declare these lemmas, so its instances give no counterexamples.
            induction = self._prove_argument(
                argument, (*self.known, *self.lemmas), lambda sizes: None
            )
            if induction.proved:
                return induction
        return self._prove_argument(argument, self.known, self.instances)

    # --- what the solver's answers mean ---

    def _conclusions(
        self, induction: engine.InductionResult, *, search_larger: bool = True
    ) -> Iterator[GoalResult]:
        """Yield successively more informative results for one line; each is valid by itself."""
        proof, example = self.proof, induction.example
        result = GoalResult(
            induction.argument, ProofVerdict.UNKNOWN, induction.queries, None, induction.lemma_text
        )
        if induction.proved:
            name = None if induction.lemma is None else induction.lemma.name
            yield evolve(result, verdict=ProofVerdict.PROVED, lemma_name=name)
        elif induction.rejected is not None:
            yield evolve(result, verdict=ProofVerdict.VIOLATED, rejected=induction.rejected)
        elif example is None:
            result = evolve(result, reason=induction.unknown, partial=induction.partial)
            yield result
            if search_larger:
                among = scopes(proof, self.instances, also=induction.broken_in)
                yield from self._in_larger(result, among)
        else:
            met = replayed(proof, example)
            result = _with_counterexample(result, met)
            yield result
            own = (dict(example.sizes), example.proof)
            small = [each for each in scopes(proof, self.instances, SMALL) if each[0] != own[0]]
            small = sorted([*small, own], key=lambda each: sum(each[0].values()))
            for result in with_searches(proof, result, small, self.settings, self.on_progress):  # noqa: B020
                yield result
            if result.verdict is ProofVerdict.NOT_INDUCTIVE:
                yield _with_counterexample(result, _classified(met, example.proof, self.settings))

    def _in_larger(
        self, each: GoalResult, among: Iterable[tuple[dict[str, int], Proof]]
    ) -> Iterator[GoalResult]:
        for each in with_searches(self.proof, each, among, self.settings, self.on_progress):  # noqa: B020
            yield each
        yield evolve(each, searched_larger=not self.settings.deadline.has_expired)

    def _advice(self, line: _NotInductive, *, suggest: bool) -> Iterator[GoalResult]:
        """Yield refined results for a line that is not inductive: search, then suggest a lemma.

        Larger instances are searched first, because no lemma can help if the goal is false.
        """
        proof, settings, example = self.proof, self.settings, line.example
        larger = {name: size + 1 for name, size in example.sizes}
        each = self.lines[line.number]
        for each in self._in_larger(each, scopes(proof, self.instances, also=[larger])):  # noqa: B020
            yield each
        if each.verdict is ProofVerdict.VIOLATED or settings.deadline.has_expired or not suggest:
            return
        met = each.counterexample
        assert met is not None
        how = self.instances, settings, self.on_progress
        suggestion = suggest_lemma(proof, each.argument, line.known, example, *how)
        if suggestion is not None:
            yield evolve(each, counterexample=evolve(met, suggestion=suggestion))
        elif met.reach is Reach.NOT_IN_SCOPE and not settings.deadline.has_expired:
            state = nearest(example.proof, example.states[0], settings)
            yield evolve(each, counterexample=evolve(met, nearest=state))


def _with(known: tuple[Invariant, ...], proved: Iterable[Goal]) -> tuple[Invariant, ...]:
    new = (each for each in proved if isinstance(each, Invariant) and each not in known)
    return (*known, *new)


def _conditional(lines: Iterable[GoalResult]) -> list[GoalResult]:
    return [
        evolve(each, verdict=ProofVerdict.CONDITIONAL)
        if each.verdict is ProofVerdict.PROVED
        else each
        for each in lines
    ]


def _with_counterexample(each: GoalResult, met: Counterexample) -> GoalResult:
    verdict = ProofVerdict.VIOLATED if met.reach is Reach.REACHABLE else ProofVerdict.NOT_INDUCTIVE
    return evolve(each, verdict=verdict, counterexample=met)


def _classified(met: Counterexample, instance: Proof, settings: ProofOptions) -> Counterexample:
    """Add to a counterexample whether its first state is reachable, and a run to that state."""
    reach, path = reached(instance, met.trace.states[0], settings)
    if path is None:
        return evolve(met, reach=reach)
    witness = Trace((*path.states, *met.trace.states[1:]), (*path.steps, *met.trace.steps))
    return evolve(met, reach=reach, witness=witness)
