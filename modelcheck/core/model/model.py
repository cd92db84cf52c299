"""The `Model` that engines explore, with its actions and properties, and the `Check` on it.

A model is the finite instance that results from a file and the settings of one check. This module
has only data; `engines/reference/semantics.py` defines its semantics.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Literal, NamedTuple, TypeAlias

from attrs import evolve, field

from modelcheck.core.model.assumption import Assumption
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.message import ViolationMessage
from modelcheck.core.model.pipeline import Pipeline
from modelcheck.core.model.removed_rules import RemovedRule
from modelcheck.core.model.scenario import Scenario
from modelcheck.core.model.settings import FINITE, FaultBudget, Settings
from modelcheck.core.model.statements import Guard, Statement
from modelcheck.core.model.terms import Binder, Domain, Term, Truth
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import State, Value, show
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.model.view import Change, ModuleSetting, View, outermost
from modelcheck.core.model.visit import free_names
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Documented, Span, Spanned


@frozen
class Initial:
    """The initial value of a variable: one expression, or any value of the domain `choice`."""

    value: Term | None = None
    choice: Domain | None = None


@frozen
class Equation:
    """An equation `variable == value` from `init`, used to compute an initial value.

    member  for a variable of an `each` group, the name by which `value` refers to the member
    """

    variable: Variable
    member: str | None
    value: Term


@frozen
class Fairness:
    """The weak or strong fairness assumption of an action.

    per    the positions of the arguments for whose every choice fairness holds separately
    among  the actions that share the assumption (`fair one of`), in file order; a step of any of
           them satisfies it
    counts_stuttering  true for `fair process`: stuttering steps enable and satisfy it too
    """

    strong: bool
    per: tuple[int, ...]
    among: tuple[str, ...] = ()
    counts_stuttering: bool = False


class _Guarded:
    """A body of guards, then updates. A `let` before the last guard belongs to the guards."""

    __slots__ = ()
    body: tuple[Statement, ...]

    @property
    def guards(self) -> tuple[Statement, ...]:
        """The leading statements of the body, up to and including the last guard."""
        ends = (i + 1 for i, statement in enumerate(self.body) if isinstance(statement, Guard))
        return self.body[: max(ends, default=0)]

    @property
    def updates(self) -> tuple[Statement, ...]:
        """The statements of the body after the last guard."""
        return self.body[len(self.guards) :]


@frozen
class Action(Documented, _Guarded):
    """An action or fault of a model: a named transition with parameters, guards and updates.

    binders   the parameters, in order; they are the only source of nondeterminism
    fairness  None for a fault, and for an action without `fair`
    at_most   the maximum number of steps of a fault in one run; None for no limit
    counter   the index in a State of the step counter of a bounded fault; None for other actions
    process   the position of the argument that is the acting process, None if no
              argument indexes an `each` group
    group     the name of that group, or of the single `process` that the action belongs to
    is_finite  true for a fault of which a run has finitely many steps, but no known number: one
              that happens `finitely often`, or in a proof one whose `at most` is left open
    """

    name: str
    fault: bool
    binders: tuple[Binder, ...] = field(repr=False)
    body: tuple[Statement, ...] = field(repr=False)
    fairness: Fairness | None = None
    at_most: int | None = None
    counter: int | None = None
    process: int | None = None
    group: str | None = None
    is_finite: bool = False

    @property
    def budget(self) -> FaultBudget:
        """How often a fault may happen, as the `faults` line of a check would say it."""
        return FINITE if self.is_finite and self.at_most is None else self.at_most

    @property
    def fair_with(self) -> tuple[str, ...]:
        """The names of the actions that share this action's fairness, including its own.

        The first one represents the group.
        """
        return (self.fairness and self.fairness.among) or (self.name,)

    @property
    def control_guard(self) -> Guard | None:
        """For a step of a `process`, the implicit guard that the process is at this step."""
        first = self.body[0] if self.body else None
        return first if isinstance(first, Guard) and first.is_control else None

    @property
    def is_of_module(self) -> bool:
        """True if a module declares the action. A step of a process can have a dotted name too."""
        return "." in self.name and self.control_guard is None

    def call(self, arguments: Sequence[Value]) -> str:
        """Format the action with the arguments chosen so far: `accept(Write(n1, 1, 1))`."""
        shown = ", ".join(
            map(show, (binder.type for binder in self.binders), arguments, strict=False)
        )
        return f"{self.name}({shown})" if shown else self.name


def fair_number(actions: Sequence[Action], action: Action) -> int:
    """Return the index of the action that represents the fairness group of `action`."""
    return [candidate.name for candidate in actions].index(action.fair_with[0])


# --- properties --------------------------------------------------------------------


@frozen
class Formula(Documented):
    """The base class of the properties that consist of conjuncts, and can have messages."""

    messages: tuple[ViolationMessage, ...] = field(default=(), eq=False, repr=False, kw_only=True)


@frozen
class Invariant(Formula):
    """A property or lemma that must hold in every reachable state. `parts` are its conjuncts.

    is_imported  true if a `use` takes it from another file
    """

    name: str
    parts: tuple[Term, ...] = field(repr=False)
    lemma: bool = False
    is_imported: bool = field(default=False, eq=False, repr=False)


@frozen
class UntestedLemma:
    """The lines of a lemma that no check tests: they read a `proof` variable, or range over `int`.

    is_whole  true if the lemma has no other line
    """

    name: str
    lines: tuple[Span, ...]
    is_whole: bool


@frozen
class EventPattern:
    """A pattern that selects the steps of one action for a step property.

    names  for each argument the name that the pattern binds to it, or None
    """

    action: str
    names: tuple[str | None, ...]


@frozen
class StepProperty(Formula):
    """A property that must hold for every step, or for every step that matches `events`.

    reads_result  if true, only steps that return a value are checked
    is_imported   true if a `use` takes it from another file
    """

    name: str
    events: tuple[EventPattern, ...] | None
    parts: tuple[Term, ...] = field(repr=False)
    reads_result: bool = False
    is_imported: bool = field(default=False, eq=False, repr=False)

    def events_of(self, action: str) -> list[EventPattern | None]:
        """Return the patterns that select the steps of an action; `[None]` if all steps count."""
        return [None] if self.events is None else [e for e in self.events if e.action == action]


@frozen
class Reachable(Formula):
    """A reachability property: some reachable state must satisfy all conjuncts in `parts`."""

    name: str
    parts: tuple[Term, ...] = field(repr=False)


@frozen
class AlwaysPossible(Formula):
    """An `always possible` property: a goal must stay reachable from every reachable state.

    The path to a state that satisfies `parts` must not use faults.
    """

    name: str
    parts: tuple[Term, ...] = field(repr=False)


@frozen
class Obligation(Spanned):
    """One conjunct of a liveness property, required for every choice of `binders`.

    The domains of the binders do not read the state. The kinds are:

    leads to           premise ~> goal
    always eventually  the goal holds infinitely often
    eventually         the goal holds at least once
    eventually always  the goal holds forever from some point on

    An obligation *blocks* if a run can reach a state from which no actions lead to its pending
    goal, and it *livelocks* if a fair loop avoids the goal.

    premise   for "leads to". With "eventually always" it is `premise ~> always goal`: the goal is
              pending for good once the premise has been true
    assumed   the lines after `if`, which may read the names of `binders`. Only runs that meet them
              count, so such an obligation never blocks
    unstable  for `exists n: eventually always p`, its negation `forall n: always eventually not p`.
              The goal is then `exists n: p`, so a run that misses it is a violation too
    """

    kind: Literal["leads to", "always eventually", "eventually", "eventually always"]
    binders: tuple[Binder, ...]
    premise: Term | None
    goal: Term
    assumed: tuple[Obligation, ...] = ()
    unstable: Obligation | None = None

    @property
    def on_loop(self) -> tuple[Obligation, ...]:
        """The lines that the loop of a violation meets."""
        return self.assumed if self.unstable is None else (*self.assumed, self.unstable)

    @property
    def unless_vacuous(self) -> Obligation:
        """The line that is violated by each fair run that meets the assumptions."""
        is_bound = any(map(free_names, self.assumed))
        binders = self.binders if is_bound else ()
        return Obligation("eventually always", binders, None, Truth(False), self.assumed)

    @property
    def has_assumed_premise(self) -> bool:
        """True if the line has a premise that counts only in runs that meet an assumption."""
        return self.premise is not None and bool(self.assumed)

    @property
    def unless_triggered(self) -> Obligation:
        """The line that is violated by each fair run that meets the assumptions and the premise."""
        never = Truth(False)
        return Obligation("eventually always", self.binders, self.premise, never, self.assumed)


@frozen
class Liveness(Formula):
    """A liveness property: every fair behaviour must meet all of its obligations."""

    name: str
    obligations: tuple[Obligation, ...] = field(repr=False)


@frozen
class Refinement(Documented):
    """A property that states that this model implements the model `abstract`.

    Every step, seen through `mapping`, must be a step of `abstract` or leave its state unchanged.

    mapping   for each variable of `abstract`, in order, a pair of a member name and an expression
              over this model. The name is bound in the expression; it is None outside `each` groups
    liveness  whether the abstract protocol's liveness properties are claimed too
    """

    name: str
    abstract: Model = field(repr=False)
    mapping: tuple[tuple[str | None, Term], ...] = field(repr=False)
    liveness: bool = False


@frozen
class ObjectOperation(Documented, _Guarded):
    """An atomic operation of a sequential specification, such as a register's `write`.

    body  guards, then updates; a ReturnOperation in it, without a caller, is the answer
    """

    name: str
    parameters: tuple[tuple[str, Type], ...]
    result: Type | None
    body: tuple[Statement, ...] = field(repr=False)


@frozen
class SequentialObject(Documented):
    """The sequential specification against which histories of calls are checked.

    Its operations happen one at a time, and its variables are its whole state.
    """

    name: str
    variables: tuple[Variable, ...] = field(repr=False)
    initial: tuple[Initial, ...] = field(repr=False)
    operations: tuple[ObjectOperation, ...] = field(repr=False)


@frozen
class Linearizable(Documented):
    """The property that the operations called through `name` are linearizable.

    Each operation must appear to take effect atomically, as `object` specifies, between its call
    and its return.
    """

    name: str
    object: SequentialObject


@frozen
class SequentiallyConsistent(Documented):
    """The property that the operations called through `name` are sequentially consistent.

    Unlike with `Linearizable`, an operation may take effect at any time, as long as the order of
    each caller's operations is kept.
    """

    name: str
    object: SequentialObject


Claim: TypeAlias = Linearizable | SequentiallyConsistent
"""A consistency property of the history of calls and returns."""

Property: TypeAlias = (
    Invariant | StepProperty | Reachable | AlwaysPossible | Liveness | Refinement | Claim
)


@frozen(eq=False)
class History:
    """The consistency properties for which a model's states track calls and returns.

    Compared by identity: the numbers that states have for histories belong to this object.
    """

    claims: tuple[Claim, ...]


@frozen
class StopLines:
    """The lines of `stops when`, also if some action has none and the protocol may never stop.

    own  where the condition of the protocol's own line is written; None if it has no line
    """

    own: Span | None = None
    of_modules: tuple[Term, ...] = ()


@frozen
class Model:
    """A protocol with all sizes and parameters set: the input of every engine.

    settings    the settings of the check, as they are shown beside a verdict
    owners      groups in the order of the file: the lanes of a trace
    variables   in the order of the file; a State has one entry for each, then one for each
                bounded fault, then one for the history, if there is one
    initial     the initial value of each variable; in an `each` group it applies to every member
    init        predicates that filter the initial combinations
    stops       the condition under which a state without steps is no deadlock. Neither is a state
                in which a `limit` holds an action back
    declared_stops  `stops when` alone, without the states in which a `limit` holds an action back
    constraint  states in which this is false are checked, but neither counted nor expanded
    history     the consistency properties of its calls and returns; None if it has none
    shown       the user's expressions that traces show beside the state, each with its text
    shows_private  whether reports show the private variables of modules
    equations   follow from `init`: these variables are computed, in this order, and not chosen. One
                whose value is undefined or does not fit has the least value of its type
    inferred    the capacities that are only a guess: a search ends when one may be too small
    probed      in a probe, the size of each inferred bound; else (). See `exceeded.reported_kind`
    scenarios   the hand-written runs of the check; no engine reads them
    actions_with_proof_updates  in a check `actions` lack the updates of `proof` variables; these
                have them, to compute the variables along a trace. Empty if the updates have an
                error under the check's settings; None if `actions` lack nothing
    assumptions  the declared assumptions that apply under the settings; no engine reads them
    uses        the name that each `use` of the file gives, with the `use`; only reports read them
    views       how reports present these, in the order of the file, if their templates say so
    pipeline    those of them that are stages
    stop_lines  what `declared_stops` is made of; only reports read it
    start       reachable states, ascending, in which a search begins in place of the initial ones:
                see `checking/from_a_run.py`. None for any other search
    """

    name: str
    settings: Settings
    owners: tuple[Owner, ...] = field(repr=False)
    variables: tuple[Variable, ...] = field(repr=False)
    initial: tuple[Initial, ...] = field(repr=False)
    init: tuple[Term, ...] = field(repr=False)
    actions: tuple[Action, ...] = field(repr=False)
    properties: tuple[Property, ...] = field(repr=False)
    stops: Term | None = field(default=None, repr=False)
    constraint: Term | None = field(default=None, repr=False)
    history: History | None = field(default=None, repr=False)
    shown: tuple[tuple[str, Term], ...] = field(default=(), repr=False)
    equations: tuple[Equation, ...] = field(default=(), repr=False)
    inferred: tuple[Inferred, ...] = field(default=(), repr=False)
    probed: Probed = field(default=(), repr=False)
    actions_with_proof_updates: tuple[Action, ...] | None = field(default=None, repr=False)
    scenarios: tuple[Scenario, ...] = field(default=(), repr=False)
    declared_stops: Term | None = field(default=None, eq=False, repr=False)
    shows_private: bool = field(default=False, repr=False)
    assumptions: tuple[Assumption, ...] = field(default=(), repr=False)
    uses: tuple[tuple[str, Span], ...] = field(default=(), eq=False, repr=False)
    views: tuple[View, ...] = field(default=(), eq=False, repr=False)
    pipeline: Pipeline = field(factory=Pipeline, eq=False, repr=False)
    stop_lines: StopLines = field(factory=StopLines, eq=False, repr=False)
    start: tuple[State, ...] | None = field(default=None, repr=False)

    @property
    def summaries(self) -> dict[str, str]:
        """What reports say of each sink, and each other module with a `summary`, that holds.

        A sink stands for a real system, of which the model knows only a part.
        """
        declared = {view.name: view.summary for view in self.views if view.summary is not None}
        sinks = self.pipeline.sinks
        texts = dict.fromkeys(sinks, "correct") | declared
        return texts | {sink: f"{texts[sink]} in the model" for sink in sinks}

    @property
    def reports_all_violations(self) -> bool:
        """True if the report lists the symptoms of all sinks, so one must not end the search."""
        return bool(self.pipeline.audited_sinks) or len(self.pipeline.sinks) > 1

    @property
    def module_settings(self) -> tuple[ModuleSetting, ...]:
        """The arguments of the file's modules that a repair may change."""
        return tuple(setting for view in self.views for setting in view.settings)

    @property
    def changes(self) -> tuple[Change, ...]:
        """All changes of one `setting` of a module."""
        return tuple(s.changed_to(value) for s in self.module_settings for value in s.others)

    @property
    def collapsed(self) -> tuple[str, ...]:
        """The modules of which traces show one lane, with `show` lines in place of variables."""
        return () if self.shows_private else tuple(view.name for view in self.views if view.shown)

    @property
    def visible_variables(self) -> tuple[Variable, ...]:
        """The variables to show of a state: not the `proof` variables, if nothing updates them."""
        if self.actions_with_proof_updates is None:
            return self.variables
        return tuple(variable for variable in self.variables if not variable.for_proofs)

    def with_variables(self, added: Mapping[Variable, Initial]) -> Model:
        """Return the model with further variables of new groups, whose positions follow its own."""
        # In a state, the counters of the faults follow the variables.
        actions = (
            action
            if action.counter is None
            else evolve(action, counter=action.counter + len(added))
            for action in self.actions
        )
        return evolve(
            self,
            owners=(*self.owners, *dict.fromkeys(variable.owner for variable in added)),
            variables=(*self.variables, *added),
            initial=(*self.initial, *added.values()),
            actions=tuple(actions),
        )

    def use_of(self, name: str) -> Span | None:
        """Return the `use` of the file that a qualified name comes from, as `table.NoLoss` does."""
        return dict(self.uses).get(outermost(name))

    def has_private_state(self, module: str) -> bool:
        """Return true if a module instance, or one inside it, has a private variable."""
        return bool(module) and any(v.private and v.is_within(module) for v in self.variables)

    @property
    def history_position(self) -> int:
        """The index in a State of the history's number, after all variables and counters."""
        return len(self.variables) + len(self.counters)

    @property
    def counters(self) -> tuple[Action, ...]:
        """The bounded faults, in the order of their counters in a State."""
        return tuple(a for a in self.actions if a.counter is not None)

    @property
    def limits(self) -> tuple[str, ...]:
        """The distinct texts of the `limit` guards in the model's actions."""
        guards = (
            statement
            for action in self.actions
            for statement in action.body
            if isinstance(statement, Guard)
        )
        return tuple(dict.fromkeys(guard.limit for guard in guards if guard.limit))

    @property
    def limit_counts(self) -> int:
        """The length of `Stats.at_limits`: one per `limit`, and one more if there is any."""
        return len(self.limits) + bool(self.limits)

    def lane(self, action: Action) -> str:
        """Return the name of the trace column in which steps of `action` are shown.

        This is the group of the acting process, or the first group if the action has no process.
        """
        return action.group or (self.owners[0].name if self.owners else "")

    def find_property(self, name: str) -> Property | None:
        """The property called `name`; None if there is none, as for `deadlock`."""
        return next((prop for prop in self.properties if prop.name == name), None)

    def property(self, name: str) -> Property:
        """The property called `name`; KeyError if there is none."""
        if (found := self.find_property(name)) is None:
            raise KeyError(name)
        return found


# --- checks ------------------------------------------------------------------------

Probed: TypeAlias = tuple[tuple[Inferred, int], ...]

ErrorKind: TypeAlias = Literal["range", "capacity", "undefined", "two-writes"]

ERROR_KINDS: tuple[ErrorKind, ...] = ("range", "capacity", "undefined", "two-writes")
"""The four kinds of runtime error that a step or an expression can have."""


MOST_RUNS = 1 << 48
MOST_STEPS = 1_000_000
"""The most random runs that a user can ask for, and the most steps in one."""


@frozen
class Sampling:
    """The random runs with which a check is decided, in place of a search.

    steps  the maximum length of a run; None for the default

    Expectations are compared without this, because it says how a claim is tested, and not what is
    claimed. So code that searches or proves a check takes `no failure in 100 runs` for `holds`.
    """

    runs: int
    steps: int | None = None


@frozen
class ExpectHolds:
    """The expectation that all properties hold, with no deadlock and no runtime error."""

    sampling: Sampling | None = field(default=None, eq=False, repr=False)


@frozen
class ExpectProperty:
    """The expectation that the named property has a given verdict.

    steps  the expected length of its trace; None for any length
    """

    name: str
    verdict: Literal["holds", "fails", "blocks", "livelocks"]
    steps: int | None = None
    sampling: Sampling | None = field(default=None, eq=False, repr=False)


@frozen
class ExpectError:
    """The expectation that a check finds a deadlock or a given kind of runtime error."""

    kind: Literal["deadlock", "range", "capacity", "undefined", "two-writes"]
    sampling: Sampling | None = field(default=None, eq=False, repr=False)


@frozen
class ExpectCount:
    """The expectation that a search has an exact number of states or an exact depth."""

    kind: Literal["distinct", "generated", "depth"]
    count: int


@frozen
class ExpectScenario:
    """The expectation that the named scenario of the model holds; each scenario implies one."""

    name: str


Expectation: TypeAlias = ExpectHolds | ExpectProperty | ExpectError | ExpectCount | ExpectScenario


def has_only_scenarios(expectations: Sequence[Expectation]) -> bool:
    """Return true for the expectations of a check that has scenarios but no `expect` line."""
    return bool(expectations) and all(
        isinstance(expectation, ExpectScenario) for expectation in expectations
    )


def sampling_of(expectations: Sequence[Expectation]) -> Sampling | None:
    """Return the random runs that a check asks for; None if it is to be searched."""
    lines = (e for e in expectations if isinstance(e, ExpectHolds | ExpectProperty | ExpectError))
    return next((line.sampling for line in lines if line.sampling is not None), None)


def is_lemma(prop: object) -> bool:
    """Return true for a lemma."""
    return isinstance(prop, Invariant) and prop.lemma


class Resized(NamedTuple):
    """A model that was built with other sizes of its inferred bounds.

    sizes  the sizes that it has. One is larger than requested if a constant needs more, and a wider
           range can bring a further bound with it
    """

    model: Model
    sizes: dict[Inferred, int]


Resize: TypeAlias = Callable[[Mapping[Inferred, int]], Resized]


@frozen
class Check(Documented):
    """A `check` block: one finite model and the results that are expected of its search.

    It is immutable. A variant of a check is a copy with other `expectations`, or from `with_model`.
    A check from a file is a `LoadedCheck`, which can also list related checks.

    resized  builds the model with other sizes of its inferred bounds; None if they are fixed.
             Raises SpecError, and BoundTooLarge if the sizes are limited
    numbers  the size of each sort and the value of each number parameter, including the defaults
    removed  the places of the named rules that the check removes
    skipped  the names of the properties that the model lacks because it only follows a real system
    untested_lemmas  the lines of lemmas that it lacks because only `prove` reads them
    likely_sizes     of the inferred bounds, as a smaller instance has needed them
    """

    name: str
    model: Model = field(repr=False)
    expectations: tuple[Expectation, ...]
    resized: Resize | None = field(default=None, eq=False, repr=False)
    numbers: Mapping[str, int] = field(factory=dict, eq=False, repr=False)
    removed: tuple[RemovedRule, ...] = field(default=(), eq=False, repr=False)
    skipped: tuple[str, ...] = field(default=(), eq=False, repr=False)
    untested_lemmas: tuple[UntestedLemma, ...] = field(
        default=(), eq=False, repr=False, kw_only=True
    )
    likely_sizes: Mapping[Inferred, int] = field(factory=dict, eq=False, repr=False, kw_only=True)

    def with_model(self, change: Callable[[Model], Model]) -> Check:
        """Return the check with a change to its model, which stays if inferred bounds grow."""
        changed = evolve(self, model=change(self.model))
        if (original := self.resized) is None:
            return changed

        def resized(wanted: Mapping[Inferred, int]) -> Resized:
            model, sizes = original(wanted)
            return Resized(change(model), sizes)

        return evolve(changed, resized=resized)
