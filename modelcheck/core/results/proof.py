"""The results of a proof: the verdict of each proof step, solver queries, and counterexamples.

    proof step  one entry of a `proof` block, such as `A by induction using L`. A *step* without
                that qualifier is a transition of the model
    conjunct    one line of a goal or lemma. A field `conjunct` is its index
    query       asks the solver whether a conjunct can fail initially, or after one action. It is
                *open* until the solver has shown that it cannot
    instance    gives values to the sizes and parameters that the proof generalises

Messages call both a proof step and a conjunct a line, and say which line of the file it is.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum
from typing import TYPE_CHECKING, Literal, overload

from attrs import field

from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Invariant, Model, StepProperty
from modelcheck.core.model.proof import Goal, Proof, ProofStep
from modelcheck.core.model.proof_scope import ChosenScope
from modelcheck.core.model.settings import value_text
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.terms import Term
from modelcheck.core.model.variables import Variable
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.proof_assumptions import assumptions
from modelcheck.core.results.proof_stop import ProofStop
from modelcheck.core.results.public_result import PublicResult
from modelcheck.core.results.query_subject import Subject
from modelcheck.core.results.rank import FailedCondition
from modelcheck.core.results.result import Status
from modelcheck.core.results.trace import Trace
from modelcheck.support.diagnostics import Diagnostic, listing
from modelcheck.support.lazy_attrs import frozen

if TYPE_CHECKING:
    from modelcheck.core.results.runs.explained import ExplainedRun


class ProofVerdict(Enum):
    """The verdict for a proof or for one of its proof steps. Only PROVED is success."""

    PROVED = "proved"
    VIOLATED = "violated"
    """A reachable state or step contradicts a goal, or has a runtime error."""
    NOT_INDUCTIVE = "not inductive"
    """A state that the goals and lemmas allow, and a step from it that breaks one of them."""
    UNKNOWN = "unknown"
    CONDITIONAL = "conditional"
    """For a proof step only: it is proved, but assumes another that is not.

    Every proof step assumes the absence of runtime errors. If a failure is to be explained, it also
    assumes the earlier ones that have failed, so that only its own open queries are reported.
    """


@frozen
class OpenPart:
    """The part of a split goal at which the solver has got stuck. Later parts were not tried.

    term        the expression that is to be shown; None if it is the whole conjunct
    field       if that is an equation of records, the field that is compared
    conditions  conditions of the action, each with the value that it has in this part
    """

    term: Term | None
    field: str | None
    conditions: tuple[tuple[Term, bool], ...]


@frozen
class QueryResult:
    """The result of one solver query in a proof.

    about   the states or steps that the query covers
    name    the goal or lemma that must hold afterwards
    conjunct  its index in that goal or lemma, from 0
    answer  "proved" (no counterexample exists), "counterexample" or "unknown"
    reason  why the answer is "unknown"

    For an "unknown", `was_searched` says that small instances were searched and no counterexample
    was found. `needs` has the other conjuncts of goals and lemmas from which it follows in those
    instances, and `inductive_at` the largest instances in which the solver has proved it.
    `part` is what has stayed open when the goal was split.

    `is_cached` says that "proved" is the answer of an earlier run.
    """

    about: Subject
    name: str
    conjunct: int
    answer: Literal["proved", "counterexample", "unknown"]
    seconds: float = field(default=0.0, eq=False)
    reason: str | None = None
    was_searched: bool = field(default=False, eq=False)
    needs: tuple[Term, ...] = field(default=(), eq=False, repr=False)
    inductive_at: tuple[tuple[tuple[str, str], ...], ...] = field(default=(), eq=False)
    is_cached: bool = field(default=False, eq=False)
    part: OpenPart | None = field(default=None, eq=False, repr=False)


class Reach(Enum):
    """The reachability of the first state of a counterexample to induction, as searches show."""

    REACHABLE = "reachable"
    NOT_IN_SCOPE = "unreachable in this instance"
    UNKNOWN = "unknown"


@frozen
class Suggestion:
    """A proved lemma that is suggested to the user to exclude a counterexample to induction.

    text    a `lemma` declaration that can be pasted into the file
    proves  true if the proof step succeeds with it; otherwise it only excludes the first state
    conditional  true if its proof assumes earlier proof steps that are not proved, so it may be
                 false
    """

    text: str
    proves: bool
    conditional: bool = False


@frozen
class Counterexample:
    """A counterexample to a proof in a finite instance: a failed induction step, or a real run.

    instance          the sizes and values of what the proof generalises: ("Node", "2")
    model             the closed model that the trace's states belong to
    trace             for an invariant: states that satisfy goals and lemmas, the last one excepted;
                      if it begins in an initial state and `initial` is set, it is a run
    name              the goal or lemma that fails
    conjunct          which of its conjuncts, from 0
    reach             whether the first state is reachable in this instance
    witness           for a ranking function: a run to the first state, followed by the trace
    failed_condition  for a ranking function: the condition that the trace fails
    result            of a liveness property that is false, and of a runtime error: the details
    action            of a runtime error in a counterexample to induction: the action that has it
    variables         those that matter in a counterexample to induction; () stands for all
    explanation       what a report shows of it; None until `explaining/runs` is asked for it
    """

    instance: tuple[tuple[str, str], ...]
    model: Model = field(repr=False)
    trace: Trace = field(repr=False)
    name: str
    conjunct: int
    initial: bool
    reach: Reach
    witness: Trace | None = field(default=None, repr=False)
    failed_condition: FailedCondition | None = None
    result: PropertyResult | None = None
    action: str | None = None
    variables: tuple[Variable, ...] = field(default=(), repr=False)
    explanation: ExplainedRun | None = field(default=None, eq=False, repr=False)

    @property
    def failure(self) -> Failure | None:
        """The runtime error that ends the trace; None if it is a property that fails."""
        return None if self.result is None else self.result.failure

    @property
    def part(self) -> Term:
        """The expression of the conjunct that fails. Only for an invariant or a `step` property."""
        claim = self.model.property(self.name)
        assert isinstance(claim, Invariant | StepProperty)
        return claim.parts[self.conjunct]


@frozen
class RejectedInstance:
    """An instance that a proof claims to cover, in which a variable has no valid initial value.

    instance  the sizes and values of what the proof generalises: ("SEATS", "4")
    """

    instance: tuple[tuple[str, str], ...]
    variable: Variable


@frozen
class Searched:
    """An instance in which a search has tested all goals and lemmas of a proof.

    complete  whether it visited every state, for every value of the open sets and maps
    """

    instance: tuple[tuple[str, str], ...]
    states: int
    complete: bool


@frozen
class OpenGoal:
    """A goal for which the lemmas that inference has proved are not enough.

    claim   a goal, a lemma of the file, or the lemma that inference has left unproved
    conjunct  which of its conjuncts, from 0
    action  the action that is not known to preserve it; None for the initial states
    step    None if the query for any size is not proved, but no small instance has a counterexample

    `is_inferred` says that the claim is the unproved lemma, which has no place in the file.
    """

    claim: Goal
    conjunct: int
    action: str | None
    step: Counterexample | None
    is_inferred: bool = False


@frozen
class PartialProof:
    """The useful remains of a failed inference. No verdict rests on them.

    lemma_name, lemma_text  a `lemma` declaration that is proved for any size, without the goals;
                            None if there is none
    unproved_text           a `lemma` declaration that holds in sampled states, but may be false
    """

    lemma_name: str | None
    lemma_text: str | None
    unproved_text: str | None
    open: OpenGoal | None


@frozen
class VotePlace:
    """Where votes are kept, as source text: three expressions under `binders`, which may filter."""

    voter: str
    candidate: str
    round: str
    binders: str


@frozen
class QuorumArgument:
    """The votes by which `goals` were proved. Each of the `voters`, a type, has one in a round."""

    goals: tuple[str, ...]
    voters: str
    places: tuple[VotePlace, ...]


@frozen
class StepResult:
    """The result of one proof step, such as `A, B by induction using L`.

    queries          the solver queries that were asked: one for each conjunct of a goal or
                     lemma and each action that can change it. Those that are proved come first
    counterexamples  a run for each conjunct that is false, then a step for each other query that
                     has one
    unasked          the actions, or the initial states, whose queries were not all asked because
                     the proof was stopped
    lemma            for `inference`: the lemma that it found; `lemma_text` is its declaration
    reason           a message that explains UNKNOWN, if the queries do not
    rejected         for the absence of runtime errors: an initial value that does not fit its type
    partial          for `inference`: what it has achieved if it has failed
    quorum           for `inference`: the argument of an election, if that has proved some goal
    suggestion       for the first proof step that is not inductive: a lemma that helps
    suggestion_cut_off  true if the search for that lemma ended at its limit without one that
                     completes the proof step
    has_seen_violation  true if the search for lemmas has seen a run violate a claim
    """

    proof_step: ProofStep
    verdict: ProofVerdict
    queries: tuple[QueryResult, ...]
    counterexamples: tuple[Counterexample, ...] = ()
    unasked: tuple[str, ...] = ()
    lemma_text: str | None = None
    reason: str | None = None
    rejected: RejectedInstance | None = None
    partial: PartialProof | None = field(default=None, kw_only=True)
    quorum: QuorumArgument | None = field(default=None, kw_only=True)
    lemma: Invariant | None = field(default=None, repr=False)
    suggestion: Suggestion | None = None
    suggestion_cut_off: bool = False
    has_seen_violation: bool = False

    @property
    def is_proved(self) -> bool:
        """True if the verdict is PROVED."""
        return self.verdict is ProofVerdict.PROVED

    @property
    def lemma_name(self) -> str | None:
        """The name of `lemma`, if there is one."""
        return None if self.lemma is None else self.lemma.name

    @property
    def counterexample(self) -> Counterexample | None:
        """The first counterexample, which is a run if any is; None if there is none."""
        return next(iter(self.counterexamples), None)


@frozen
class FixedLimits:
    """The goals that rely on limits which the parameters of a proof do not remove.

    limits    the texts of these limits
    needless  the texts of the limits without which the goals are proved too
    may_exceed_a_type  true if only a runtime error keeps the goals from being proved without them
    is_shared  true if open parameters raise the limits, but change the design as well
    computing  the goals that compute with a parameter of the limits, so that it cannot raise them
    """

    limits: tuple[str, ...] = ()
    goals: tuple[str, ...] = ()
    needless: tuple[str, ...] = ()
    may_exceed_a_type: bool = False
    is_shared: bool = False
    computing: tuple[str, ...] = ()

    def gaps(self) -> Iterator[Gap]:
        """Yield the gap of these goals, if there are any."""
        if self.goals:
            limits = " and ".join(f"`{text}`" for text in self.limits)
            why = ", whose parameter the design uses too" if self.is_shared else ""
            why += ", where a step may exceed a type" if self.may_exceed_a_type else ""
            remedy = (
                "write the limit like `n < MAX`, with a parameter that only limits and types use,"
                " and prove it `for any` value, without an upper bound"
            )
            if self.computing:
                why = f", whose parameter is also used by {listing(self.computing)}"
                remedy = "if a goal only restates the limit or a type, declare it as a `lemma`"
            yield Gap(
                "limit",
                f"{listing(self.goals)} beyond the limit {limits}{why}",
                f"{remedy}; if the real system stops there, write `when` and declare an"
                " `assumption`",
            )


@frozen(repr=False)
class ProofResult(PublicResult):
    """The result of a whole proof, successful or not, with the result of each proof step.

    It passes, and is true, only if its verdict is PROVED and it has no gap that is not waived.

    goal_results    the results of the written proof steps
    runtime_errors  the result of the implicit last proof step, `Proof.runtime_errors`
    alive           the smallest instance in which the axioms hold and a step can be taken; None if
                    none was found, and then the proof is not `proved`
    stopped         what ended the work early: a limit, an interruption, `only`, or a false goal
    searched        after a failure: the instances that were searched. Each violation that was found
                    is among the counterexamples
    size_conditions  what the types and initial values require of the open parameters, as far as it
                    does not follow from the axioms
    added_sizes     the conditions that only the proof file needs, and that narrow the theorem
    module_results  the proof steps of `Proof.module_lemmas` and `Proof.limit_lemmas` that are
                    proved
    unproved_module_steps  those of modules that were tried in vain. Nothing assumes them
    fixed_limits    what has come of trying the goals without them
    untriggered     a gap for each goal that no check triggers
    failing_checks  a gap for each check that the proof does not cover, and in which a goal fails
    unfinished_checks  the other checks that it does not cover, unless their search was complete
    waivers         the names of the gaps that the user accepts
    only            the goals, lemmas and actions to which the user has restricted the work, if any
    violated_check  for a default proof whose claim is proved: a check outside its scope that fails.
                    The verdict is then VIOLATED, and the counterexample is from that check
    """

    proof: Proof
    goal_results: tuple[StepResult, ...]
    runtime_errors: StepResult
    alive: tuple[tuple[str, str], ...] | None
    seconds: float = field(default=0.0, eq=False)
    stopped: ProofStop | None = None
    searched: tuple[Searched, ...] = ()
    size_conditions: tuple[SizeCondition, ...] = ()
    module_results: tuple[StepResult, ...] = ()
    unproved_module_steps: tuple[ProofStep, ...] = ()
    waivers: tuple[str, ...] = ()
    failing_checks: tuple[Gap, ...] = ()
    unfinished_checks: tuple[str, ...] = ()
    only: tuple[str, ...] = ()
    fixed_limits: FixedLimits = FixedLimits()
    untriggered: tuple[Gap, ...] = ()
    added_sizes: tuple[SizeCondition, ...] = ()
    violated_check: str | None = None

    @property
    def steps(self) -> tuple[StepResult, ...]:
        """The results of all proof steps, from those of modules to that of runtime errors."""
        return (*self.module_results, *self.goal_results, self.runtime_errors)

    @property
    def verdict(self) -> ProofVerdict:
        """The worst verdict of a proof step. A vacuous or unfinished proof is at best unknown."""
        verdicts = {result.verdict for result in self.steps}
        for failed in (ProofVerdict.VIOLATED, ProofVerdict.NOT_INDUCTIVE):
            if failed in verdicts:
                return failed
        is_complete = self.alive is not None and self.stopped is None and not self.only
        return (
            ProofVerdict.PROVED
            if is_complete and verdicts == {ProofVerdict.PROVED}
            else ProofVerdict.UNKNOWN
        )

    @property
    def caveats(self) -> Caveats:
        """The gaps of a proved claim, and the assumptions on which it rests. Others have none."""
        if self.verdict is not ProofVerdict.PROVED and self.violated_check is None:
            return Caveats()
        gaps = () if self.proof.chosen is None else tuple(_gaps(self.proof.chosen))
        gaps += (*self.failing_checks, *map(_excluded_sizes, self.added_sizes))
        gaps += (*self.fixed_limits.gaps(), *self.untriggered)
        assumed = tuple(assumptions(self.proof, self.size_conditions, self.fixed_limits.needless))
        return Caveats(gaps, assumed, self.waivers)

    def _status_of_verdict(self) -> Status:
        if self.verdict is ProofVerdict.UNKNOWN:
            return Status.UNDECIDED
        return Status.PASS if self.verdict is ProofVerdict.PROVED else Status.FAIL


def _excluded_sizes(condition: SizeCondition) -> Gap:
    return Gap(
        "sizes",
        f"the sizes without `{condition}`, which the proof file needs and the design does not",
        "widen the type, for example to `int`; if the design is meant only for these sizes, write"
        f" `{condition}` in an `axiom`",
        at=condition.span,
    )


def _gaps(scope: ChosenScope) -> Iterator[Gap]:
    """Yield what the checks ask for and the default proof does not cover."""
    for name, reason in scope.unattempted:
        yield Gap(name, f"`{name}`, because {reason}")
    for budget in scope.excess_budgets:
        yield Gap(
            budget.fault,
            f"`faults {budget.fault} = {value_text(budget.wanted)}` of the check `{budget.check}`, "
            "because the proof disables this fault",
            f"pass `--faults {budget.fault}=any`",
        )
    for rule in scope.restored_rules:
        yield Gap(
            rule,
            f"`without {rule}` of the check `{scope.check}`, because a proof keeps all named rules",
            f"pass `--without {rule}`",
        )


@frozen(repr=False)
class ProofResults(PublicResult, Sequence[ProofResult]):
    """The results of several proofs, as a sequence in the order of the file.

    Unlike a tuple it is true only if there is a proof and all are proved.

    warnings  those about the file that need no search
    """

    results: tuple[ProofResult, ...]
    warnings: tuple[Diagnostic, ...] = ()

    @property
    def caveats(self) -> Caveats:
        """None of its own: each proof has its caveats, and they count in its status."""
        return Caveats()

    def _status_of_verdict(self) -> Status:
        return Status.worst(result.status for result in self.results)

    def __len__(self) -> int:
        return len(self.results)

    def __iter__(self) -> Iterator[ProofResult]:
        return iter(self.results)

    @overload
    def __getitem__(self, index: int) -> ProofResult: ...
    @overload
    def __getitem__(self, index: slice) -> ProofResults: ...
    def __getitem__(self, index: int | slice) -> ProofResult | ProofResults:
        if isinstance(index, slice):
            return ProofResults(self.results[index], self.warnings)
        return self.results[index]


class Interrupted(KeyboardInterrupt):
    """Replaces a KeyboardInterrupt during a proof; `proof_result` holds the partial result."""

    def __init__(self, proof_result: ProofResult) -> None:
        super().__init__()
        self.proof_result = proof_result
