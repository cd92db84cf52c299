"""Runs a proof, combining the solver's answers with searches of finite instances.

The lemmas of the modules are proved first, and then the written lines in their order. Then comes
the absence of runtime errors, which may assume all of them, and last the self-check.

A failure is explained in the order of what it costs. First every line gets its table of open pairs
(`table.py`), and one short search tests the lemmas (`violations.py`). That is reported at once.
Only then are the unanswered queries retried, a lemma suggested, and larger instances searched.

So that one failure does not cause many more, a line assumes the earlier lines by induction even if
they are not proved. It is then `conditional` at best. A false goal ends the proof, because no lemma
can help it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from ctypes import ArgumentError

from attrs import Factory, evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Argument, CheckModels, CheckScope, Goal, Instances, Proof
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.results.proof import (
    GoalResult,
    Interrupted,
    ProofResult,
    ProofVerdict,
    QueryResult,
)
from modelcheck.engines.proving.hints import StrategyHints
from modelcheck.engines.proving.lemmas import prove_by_inference, suggest_lemma
from modelcheck.engines.proving.non_vacuity import live_instance
from modelcheck.engines.proving.rank import by_rank
from modelcheck.engines.proving.self_check import self_check
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.proving.table import Table
from modelcheck.engines.proving.violations import FalseGoal, Violations
from modelcheck.engines.solver import engine
from modelcheck.engines.solver.assumed_sizes import assumed_sizes
from modelcheck.engines.solver.certificate import Certificate
from modelcheck.engines.solver.counterexample import SMALL, Example, scopes
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.queries import TIME_UP, ProofOptions, SolverEffort, ask, ask_by_cases
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime

_FALSE_GOAL = "a goal is false, so the rest of the proof was skipped"
_IN_SELF_CHECK = (
    "during the self-check; the solver has proved every line, but a proof is accepted only after "
    "it has been compared with searches of small instances"
)


def prove(
    proof: Proof,
    instances: Instances,
    check_models: CheckModels,
    options: ProofOptions,
    on_progress: Callable[[str], None] | None = None,
    early: Callable[[ProofResult], None] | None = None,
    checks: Sequence[CheckScope] = (),
) -> ProofResult:
    """Run a proof and return its result, which is partial if the deadline expires.

    check_models  builds the models for the self-check
    on_progress  called with what is being done, in a few words
    early        called with the result so far as soon as it has the table of open pairs, if there
                 are any, before larger instances are searched and lemmas are looked for
    checks       the sizes and fault budgets with which to search for violations

    Raises Interrupted at Ctrl-C, Disagreement if the solver and a search contradict each other,
    and OSError where a certificate is wanted and cannot be written.
    """
    solver_work: list[int] = []  # several threads append to it
    options = evolve(options, memory=options.memory or Memory(), on_work=solver_work.append)
    certificate = None
    if options.certificate is not None:
        certificate = Certificate(options.certificate / proof.name, proof.name)
    task = Task(proof, instances, options, on_progress or (lambda _: None), certificate)
    hints = StrategyHints(proof, options.seed)
    run = _Run(task, check_models, Violations(task, checks), hints, solver_work)
    try:
        with options.stopping():
            run.carry_out(early)
    except FalseGoal:
        run.check_agreement()
        return run.result(_FALSE_GOAL)
    except OutOfTime:
        return run.result(TIME_UP)
    except (KeyboardInterrupt, ArgumentError) as error:
        if "KeyboardInterrupt" not in repr(error):  # ctypes wraps one that meets a call of Z3
            raise
        raise Interrupted(run.result("it was interrupted")) from None
    finally:
        run.hints.save()
        if certificate is not None:
            certificate.close()
    return run.result(TIME_UP if options.deadline.has_expired else None)


@define(eq=False)
class _Run:
    """The state of one running proof, whose partial result is available at any time.

    Lines are numbered from 0, and the last is the absence of runtime errors.

    solver_work  that of each call of Z3 so far, in Z3's units
    tables   those of the lines by induction that have been started
    results  the results of other lines, and those that replace the result of a table
    alive    the sizes of an instance in which the axioms hold and a step can be taken
    known    the declared invariants that the next line assumes
    lemmas   the lemmas that lines `by inference` have found and proved
    module_lines  the lemmas of modules that are proved; None until a line has asked for them
    unproved_module_lines  those whose proof has failed
    sizes    the conditions on the open parameters that the proof assumes
    """

    task: Task
    check_models: CheckModels
    violations: Violations
    hints: StrategyHints
    solver_work: list[int]
    started: float = Factory(time.monotonic)
    tables: dict[int, Table] = Factory(dict)
    results: dict[int, GoalResult] = Factory(dict)
    alive: dict[str, int] | None = None
    known: tuple[Invariant, ...] = ()
    lemmas: tuple[Invariant, ...] = ()
    module_lines: list[GoalResult] | None = None
    unproved_module_lines: list[Argument] = Factory(list)
    sizes: tuple[SizeCondition, ...] = ()
    has_begun_self_check: bool = False

    def carry_out(self, early: Callable[[ProofResult], None] | None) -> None:
        """Prove each line and the absence of runtime errors, then self-check or explain."""
        proof = self.task.proof
        if self.task.options.suggest:
            # If a check expects a goal to fail, a search may end the proof before the solver
            # starts.
            self.violations.search_expected()
        self.alive = live_instance(self.task)
        for number, argument in enumerate(proof.arguments):
            self.task.options.check_time()
            self._prove_line(number, argument)
        self.task.options.check_time()
        self._prove_no_runtime_errors(len(proof.arguments))
        self._retry_open_queries()
        self.task.options.check_time()
        self.check_agreement()
        if self.result().verdict is not ProofVerdict.PROVED:
            self._explain(early)
        elif self.task.options.self_check:
            # Without such an instance the proof may be vacuous, and its verdict is unknown.
            assert self.alive is not None
            brought = [name for line in self.module_lines or () for name in line.argument.names]
            self.has_begun_self_check = True
            self_check(self.task, self.alive, self.check_models, brought)

    # --- the result ---

    def result(self, stopped: str | None = None) -> ProofResult:
        """Return the result so far. `stopped` is the reason if the proof ended early."""
        *written, errors = (
            self._with_runs(*numbered) for numbered in enumerate(self._solver_results())
        )
        of_modules = self.module_lines or []
        # The other lines cover only the steps that have no runtime error.
        if not errors.is_proved:
            written = [*map(_conditional, written)]
            of_modules = [*map(_conditional, of_modules)]
        alive = None if self.alive is None else self.task.proof.shown(self.alive)
        seconds = time.monotonic() - self.started
        if stopped is not None and self.has_begun_self_check:
            stopped = f"{stopped} {_IN_SELF_CHECK}"
        searched = tuple(self.violations.searched)
        return ProofResult(
            self.task.proof,
            goal_results=tuple(written),
            runtime_errors=errors,
            alive=alive,
            seconds=seconds,
            stopped=stopped,
            searched=searched,
            size_conditions=self.sizes,
            module_results=tuple(of_modules),
            unproved_module_lines=tuple(self.unproved_module_lines),
        )

    def _solver_results(self) -> Iterator[GoalResult]:
        """Yield the result of each line, without what the searches have found."""
        assumes_too_much = False
        proof = self.task.proof
        for number, argument in enumerate((*proof.arguments, proof.runtime_errors)):
            table = self.tables.get(number)
            # A line that was skipped or not reached has neither a result nor a table.
            result = GoalResult(argument, ProofVerdict.UNKNOWN, ())
            result = self.results.get(number) or (result if table is None else table.result())
            # Where no step can have a runtime error, nothing is asked, and so nothing is assumed.
            is_trivial = number == len(proof.arguments) and not result.queries
            yield _conditional(result) if assumes_too_much and not is_trivial else result
            if self.task.options.suggest and table is not None and not table.is_proved:
                assumes_too_much = True

    def _with_runs(self, number: int, result: GoalResult) -> GoalResult:
        """Add the runs that violate what a line has to prove, goals first."""
        table = self.tables.get(number)
        # The induction's argument lacks the lemmas of earlier lines, which report their own runs.
        claims = (result.argument if table is None else table.induction.argument).claims
        found = sorted(self.violations.found.values(), key=lambda run: run.line)
        runs = [run for claim in claims for run in found if run.name == claim.name]
        if not runs:
            return result
        # A run replaces the counterexamples to induction of the same conjunct (`e.line`).
        steps = (s for s in result.counterexamples if (s.name, s.line) not in self.violations.found)
        counterexamples = (*runs, *steps)
        return GoalResult(
            result.argument, ProofVerdict.VIOLATED, result.queries, counterexamples, result.unasked
        )

    def check_agreement(self) -> None:
        """Raise Disagreement if a search has violated a line that the solver has proved."""
        for number, result in enumerate(self._solver_results()):
            run = self._with_runs(number, result).counterexample
            if result.is_proved and run is not None:
                raise Disagreement(f"the solver proves `{run.name}`, but a search violates it")

    # --- lines ---

    def _prove_line(self, number: int, argument: Argument) -> None:
        if argument.method == "inference":
            self._prove_by_inference(number, argument)
            return
        self._prove_module_lemmas()
        table = self._fill_table(number, argument)
        if table.is_proved or self.task.options.suggest:
            self.known = _with(self.known, argument.claims)
        # A line `by rank` proves liveness. Its table covers only its lemmas, and so never has the
        # verdict `proved` by itself.
        if argument.rankings and self._assumptions_are_proved() and table.is_proved:
            lemmas = evolve(table.result(), verdict=ProofVerdict.PROVED)
            self.results[number] = by_rank(self.task, lemmas, self.known)

    def _fill_table(
        self, number: int, argument: Argument, proved: Iterable[QueryResult] = ()
    ) -> Table:
        """Create and register the table of a line, and ask each of its queries with little work.

        proved  results to list in the table from the start: those about the initial values
        """
        induction = self.task.induction(argument, self.known)
        table = Table(self.task, argument, induction, self.violations, self.hints, list(proved))
        self.tables[number] = table
        table.fill()
        if not self.task.options.suggest:  # later lines may assume this one only if it is proved
            for effort in (SolverEffort.MORE, SolverEffort.REST, SolverEffort.ALL):
                if effort is SolverEffort.MORE or not table.fails:
                    table.go_on(effort)
        return table

    def _retry_open_queries(self) -> None:
        """Examine the open queries, and then give them more work while the proof may succeed."""
        if self.task.options.suggest:
            for effort in (SolverEffort.MORE, SolverEffort.REST, SolverEffort.ALL):
                for table in self.tables.values():
                    fails = bool(self.violations.found) or any(
                        table.fails for table in self.tables.values()
                    )
                    if effort is SolverEffort.MORE or not fails:
                        table.go_on(effort, fails)

    def _assumptions_are_proved(self) -> bool:
        """Retry the open queries; return false if later lines would assume an unproved line.

        In that case the callers skip long work on later lines, which would delay the report.
        """
        self._retry_open_queries()
        return not self.task.options.suggest or all(t.is_proved for t in self.tables.values())

    def _prove_by_inference(self, number: int, argument: Argument) -> None:
        """Prove a line with inferred lemmas, unless it would assume an unproved line."""
        if not self._assumptions_are_proved():
            return
        # The sizes at which the search for lemmas has seen a run violate a claim, if it has.
        broken_in: Mapping[str, int] | None = None
        if (result := self._without_inference(argument)) is None:
            result, broken_in = prove_by_inference(
                self.task, argument, _with(self.known, self.lemmas)
            )
        self.results[number] = result
        if result.is_proved:
            self.known = _with(self.known, argument.claims)
            self.lemmas = _with(self.lemmas, [result.lemma] if result.lemma else [])
        else:  # a false goal spares the later lines their searches for lemmas
            self._search_small_instances()
            self._search_larger_instances([] if broken_in is None else [broken_in])

    def _without_inference(self, argument: Argument) -> GoalResult | None:
        """Try a plain induction, then one with the lemmas of the modules; None if both fail.

        The search for lemmas first compiles and runs several instances, which takes seconds.
        """

        def attempt() -> GoalResult | None:
            return engine.try_induction(self.task, argument, (*self.known, *self.lemmas))

        self.task.on_progress("trying a plain induction")
        return attempt() or (attempt() if self._prove_module_lemmas() else None)

    def _prove_module_lemmas(self) -> bool:
        """Prove the lemmas of modules and of limits, once. Return true if more is known afterwards.

        They are proved anew for each protocol, because a protocol can write a module's variables.
        If that has broken a lemma, the proof goes on without the lemmas of that module. So it does
        if one is hard to prove: it may not be needed, and the file can still name it as a goal.
        """
        if self.module_lines is not None:
            return False
        self.module_lines = []
        task = evolve(self.task, options=evolve(self.task.options, effort=SolverEffort.USUAL))
        for line in self.task.proof.module_lemmas:
            self.task.on_progress(f"proving {', '.join(line.names)}")
            result = engine.try_induction(task, line, self.known, ask_by_cases)
            if result is None:
                self.task.options.check_time()
                self.unproved_module_lines.append(line)
            else:
                self.module_lines.append(result)
                self.known = _with(self.known, line.goals)
        # These are guesses, so a failure is neither retried nor reported.
        for line in self.task.proof.limit_lemmas:
            if (result := engine.try_induction(self.task, line, self.known)) is not None:
                self.module_lines.append(result)
                self.known = _with(self.known, line.goals)
        return bool(self.module_lines)

    def _prove_no_runtime_errors(self, number: int) -> None:
        """Prove the implicit last line: first for the initial values, then for the steps."""
        proof = self.task.proof
        argument = self.task.proof.runtime_errors
        # Degenerate sizes, such as N = 0 for `1..N`, are excluded, and the result says so.
        self.sizes = assumed_sizes(proof, self.task.options)
        initial = engine.prove_initial_values(self.task, self.sizes)
        if not initial.is_proved:
            self.results[number] = initial
            return
        has_inference = any(argument.method == "inference" for argument in proof.arguments)
        # Lemmas are inferred for this line only if the file asks for that in some other line.
        may_infer = has_inference and self._assumptions_are_proved()
        claims = (claim for line in proof.arguments for claim in line.claims)
        # True if some invariant of a written line cannot be assumed, because that line has failed.
        lacks_a_line = _with(self.known, claims) != self.known
        steps = self._without_inference(argument) if may_infer else None
        known = _with(self.known, self.lemmas)
        if steps is None and (self.lemmas or lacks_a_line):
            # No counterexample would be useful: the instances lack the lemmas that were found, and
            # the line that has failed may be just what is missing here.
            steps = engine.try_induction(self.task, argument, known, ask)
        if steps is None and not lacks_a_line:
            table = self._fill_table(number, argument, initial.queries)
            self._retry_open_queries()
            if may_infer and table.broken and not self.violations.found:
                steps, _ = prove_by_inference(
                    self.task, evolve(argument, method="inference", k=1), known
                )
        if steps is not None and steps.is_proved:
            # The table may have failed for lack of inferred lemmas, and must not be explained.
            self.tables.pop(number, None)
            self.results[number] = evolve(steps, queries=(*initial.queries, *steps.queries))

    # --- after a failure ---

    def _explain(self, early: Callable[[ProofResult], None] | None) -> None:
        """Report the open pairs, then look for a violating run or a lemma that explains them."""
        tables = [table for table in self.tables.values() if table.open_queries]
        if self.task.options.suggest and tables:
            self.violations.search_briefly()
            if early is not None:
                early(self.result())
            for table in tables:
                table.go_on(SolverEffort.REST)
        if not tables and all(_is_settled(line) for line in self.result().lines):
            return
        self._search_small_instances()
        is_completed = self.task.options.suggest and not self.violations.found and self._suggest()
        # If a proved lemma completes the only open table, no larger instance can violate that line.
        # `suspected_sizes` are those of a counterexample of the solver that is not yet confirmed.
        if not (is_completed and len(tables) == 1):
            self._search_larger_instances(filter(None, map(Table.suspected_sizes, tables)))

    def _first_broken(self) -> tuple[int, Example] | None:
        """Return the first counterexample to induction, with the number of its line."""
        every = ((n, e) for n, table in self.tables.items() for e, _ in table.broken.values())
        return next(every, None)

    def _search_small_instances(self) -> None:
        """Search the small instances, that of the first counterexample, and those of the checks."""
        small = list(scopes(self.task.proof, self.task.instances, SMALL))
        if (first := self._first_broken()) is not None:
            _, example = first
            small.insert(0, (dict(example.sizes), example.proof))
        self.violations.search_instances(sorted(small, key=lambda scope: sum(scope[0].values())))
        if self.task.options.suggest:
            self.violations.search_checks()
        self.check_agreement()

    def _search_larger_instances(self, also: Iterable[Mapping[str, int]]) -> None:
        """Search beyond the small instances, and at the sizes in `also`, if no run is known yet."""
        first = self._first_broken()
        if self.violations.found or (first is not None and not self.task.options.suggest):
            return
        if first is not None:
            _, example = first
            # A counterexample to induction may become reachable when every size is one larger.
            also = [*also, {name: size + 1 for name, size in example.sizes}]
        larger = scopes(self.task.proof, self.task.instances, also=list(also))
        self.violations.search_instances(larger)
        self.check_agreement()

    def _suggest(self) -> bool:
        """Look for a lemma for the first line that is not inductive; true if it completes it."""
        if (first := self._first_broken()) is None:
            return False
        self.task.options.check_time()
        number, example = first
        table = self.tables[number]
        found, is_cut_off = suggest_lemma(
            self.task, table.argument, table.induction.known, example, sum(self.solver_work)
        )
        # The lemma's proof assumes what the line does, and that includes undecided lines.
        earlier = (table for at, table in self.tables.items() if at < number)
        if found is not None and not all(table.is_proved for table in earlier):
            found = evolve(found, conditional=True)
        self.results[number] = evolve(
            table.result(), suggestion=found, suggestion_cut_off=is_cut_off
        )
        return found is not None and found.proves


def _is_settled(result: GoalResult) -> bool:
    """Return true if searches can add nothing to a line. One `by rank` makes its own."""
    return result.verdict is not ProofVerdict.UNKNOWN or bool(result.argument.rankings)


def _with(known: tuple[Invariant, ...], proved: Iterable[Goal]) -> tuple[Invariant, ...]:
    """Return `known` followed by the invariants among `proved` that it lacks."""
    new = (goal for goal in proved if isinstance(goal, Invariant) and goal not in known)
    return (*known, *new)


def _conditional(result: GoalResult) -> GoalResult:
    return evolve(result, verdict=ProofVerdict.CONDITIONAL) if result.is_proved else result
