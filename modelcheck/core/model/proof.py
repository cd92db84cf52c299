"""The goals and steps of a `proof` block. Its results are in `core/results/proof.py`.

A proof is about every size at once, so its model is *open*: a sort that it
generalises has no size, a number that it generalises is left a `Parameter`
expression, and the bounds of a range may be expressions over such parameters (`Int` with
bounds). A parameter that is a set or a map is a variable that no step writes.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping
from typing import Literal, Protocol, TypeAlias

from attrs import evolve, field

from modelcheck.core.model.capacities import WINDOW, Inferred
from modelcheck.core.model.model import Action, Invariant, Model, StepProperty, is_lemma
from modelcheck.core.model.open_model import LimitPart
from modelcheck.core.model.proof_scope import ChosenScope
from modelcheck.core.model.rank import Ranking
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.terms import Function, Parameter, Term
from modelcheck.core.model.types import Type, TypeOrigin, origin_of
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Documented, Spanned

Method: TypeAlias = Literal["induction", "k-induction", "inference", "rank"]


@frozen
class NoRuntimeErrors:
    """The goal that every proof has without naming it: no reachable step has a runtime error.

    It also covers the initial values and the lines of `init`.
    """

    name: str = "no runtime errors"  # no property can have this name


NO_RUNTIME_ERRORS = NoRuntimeErrors()

Goal: TypeAlias = Invariant | StepProperty | NoRuntimeErrors


def conjunct_count(goal: Goal) -> int:
    """Return the number of conjuncts of a goal. Each conjunct is proved by queries of its own."""
    return 1 if isinstance(goal, NoRuntimeErrors) else len(goal.parts)


@frozen
class Axiom(Documented):
    """An assumption about the parameters of a proof. `parts` are its conjuncts."""

    name: str
    parts: tuple[Term, ...] = field(repr=False)


@frozen
class ProofStep(Spanned):
    """One entry of a `proof` block: goals and lemmas that are proved together by one method.

    An example: `FenceNeverFalls by induction using TokenBelowGranted`.

    lemmas    in the order in which they are named; what an earlier proof step has proved is assumed
    k         the number of consecutive steps of k-induction; 1 for other methods
    rankings  the ranking functions of `by rank`, which has no other goals and first proves its
              lemmas by induction
    """

    goals: tuple[Goal, ...]
    lemmas: tuple[Invariant, ...]
    method: Method
    k: int = 1
    rankings: tuple[Ranking, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the properties that this proof step proves, including liveness."""
        ranked = dict.fromkeys(ranking.name for ranking in self.rankings)
        return (*(goal.name for goal in self.goals), *ranked)

    @property
    def claims(self) -> tuple[Goal, ...]:
        """The goals and the lemmas: all that this proof step proves by induction."""
        return (*self.goals, *self.lemmas)

    def without(self, known: Container[Invariant]) -> ProofStep:
        """Return the proof step without the lemmas that are already proved."""
        return evolve(self, lemmas=tuple(lemma for lemma in self.lemmas if lemma not in known))


@frozen
class Proof(Documented):
    """A `proof` block with its model, whose sizes are either left open or set to an instance.

    general   the names of the sorts and parameters that the proof generalises, as written
    sorts     those of them that are sorts
    truths    those of them that are Boolean parameters
    settings  the other settings, as written
    fixed_sorts  the sorts to which these give a size
    defaults  the parameters that the proof does not mention, with their default values
    size_conditions  what the types, capacities and divisors of the model require of the open names
    nonempty_ranges  those of them that every query assumes, so that no declared range is empty
    added_files  the real paths of the design's proof file, and of the files that only it imports
    fixed     the variables of `model` that stand for parameters, by position
    numbers   the numeric parameters that are left open
    checked   the sizes and values that each check of the file sets
    sampled   whether the variables that stand for parameters have only some of their values
    lets      the `let` definitions that a lemma could call: those that the model uses, and
              the other ones of the file itself
    names     the names that the file defines: a lemma can use them, but cannot declare them again
    origins   the names of types and variants among those, each with the declaration of its type
    process_locals  each local of a process: the position of the process's variable, and its name
    capacities  of a finite instance: the bounds that it gives to the types that have none. They
              make it smaller than the real instance, and exceeding one is no runtime error
    resized   gives the same instance with other capacities, or None if the file rejects those
    module_lemmas  for each module with lemmas that the written proof steps do not all name, a proof
              step that proves them. Nothing is assumed unless it succeeds
    limit_lemmas  a proof step for each bound that a `limit` suggests, if some proof step is proved
              by hand. These too are assumed only if they succeed
    chosen    if the file has no `proof` block: how this proof was chosen
    uncovered  the properties that no proof of the file has as a goal or lemma
    set_limits  the parts of `limit` lines that raising one of `fixed_settings` would remove
    """

    name: str
    general: tuple[str, ...]
    settings: Settings
    model: Model = field(repr=False)
    axioms: tuple[Axiom, ...] = field(repr=False)
    steps: tuple[ProofStep, ...] = field(repr=False)
    fixed: tuple[int, ...] = ()
    sorts: tuple[str, ...] = ()
    fixed_sorts: tuple[str, ...] = ()
    truths: tuple[str, ...] = ()
    numbers: tuple[Parameter, ...] = ()
    checked: tuple[tuple[tuple[str, int], ...], ...] = ()
    sampled: bool = False
    lets: tuple[Function, ...] = field(default=(), repr=False)
    names: frozenset[str] = field(default=frozenset(), repr=False)
    origins: frozenset[tuple[str, TypeOrigin]] = field(default=frozenset(), repr=False)
    process_locals: frozenset[tuple[int, str]] = field(default=frozenset(), repr=False)
    capacities: tuple[tuple[Inferred, int], ...] = ()
    resized: Callable[[dict[Inferred, int]], Proof | None] | None = field(
        default=None, eq=False, repr=False
    )
    defaults: Settings = Settings()
    size_conditions: tuple[SizeCondition, ...] = field(default=(), repr=False)
    nonempty_ranges: tuple[SizeCondition, ...] = field(default=(), repr=False)
    added_files: frozenset[str] = field(default=frozenset(), repr=False)
    module_lemmas: tuple[ProofStep, ...] = field(default=(), repr=False)
    limit_lemmas: tuple[ProofStep, ...] = field(default=(), repr=False)
    chosen: ChosenScope | None = None
    uncovered: tuple[str, ...] = ()
    set_limits: frozenset[LimitPart] = field(default=frozenset(), repr=False)

    @property
    def fixed_settings(self) -> Settings:
        """Everything that the proof covers for one value only: its settings and the defaults."""
        return self.settings | self.defaults

    @property
    def has_window(self) -> bool:
        """True for a finite instance in which a short range stands for all integers."""
        return WINDOW in dict(self.capacities)

    @property
    def assumed_budgets(self) -> tuple[Action, ...]:
        """The faults on whose budgets the proof may rely. It covers any number of the others.

        Nothing but a fault's own guard reads its counter. The step of a plain induction starts
        with any value of that counter, 0 included, so a positive budget rules out no step. Only
        k-induction and ranks can tell that a fault stops.
        """
        counts_faults = any(step.k > 1 or step.rankings for step in self.steps)
        return tuple(
            action for action in self.model.counters if counts_faults or action.at_most == 0
        )

    @property
    def runtime_errors(self) -> ProofStep:
        """The implicit last proof step, which shows the absence of runtime errors.

        It may assume everything that the written proof steps prove.

        A step with an error leads nowhere, so the written proof steps may treat it as
        disabled. This one then shows that no reachable state has one.
        """
        k = max((step.k for step in self.steps), default=1)
        method: Method = "induction" if k == 1 else "k-induction"
        return ProofStep((NO_RUNTIME_ERRORS,), (), method, k, span=self.span)

    @property
    def goal_names(self) -> tuple[str, ...]:
        """The invariants and step properties that the proof steps prove, except for lemmas."""
        goals = (goal for step in self.steps for goal in step.goals)
        names = (goal.name for goal in goals if not is_lemma(goal))
        return tuple(dict.fromkeys(names))

    @property
    def claims(self) -> tuple[object, ...]:
        """What the proof says of the design: the goals except for lemmas, and liveness lines."""
        goals = (goal for step in self.steps for goal in step.goals if not is_lemma(goal))
        return (*goals, *(ranking.obligation for step in self.steps for ranking in step.rankings))

    def can_name(self, name: str, type_: Type) -> bool:
        """Return true if in the file the name means this type, or a variant of it.

        A module or a library may declare a type with the same name as another one of the file.
        """
        origin = origin_of(type_)
        return name in self.names if origin is None else (name, origin) in self.origins

    def visible_let(self, function: Function) -> Function | None:
        """Return the entry of `lets` for a called function; None if the file cannot call it."""
        # All uses of a template have the same positions, so the module must agree too.
        same = (
            let for let in self.lets if let.span == function.span and let.module == function.module
        )
        return next(same, None)

    def shown(self, sizes: Mapping[str, int]) -> tuple[tuple[str, str], ...]:
        """Format the sizes of an instance as (name, value) pairs in the file's syntax."""
        return tuple(
            (name, ("false", "true")[size] if name in self.truths else str(size))
            for name, size in sizes.items()
        )


@frozen
class CheckScope:
    """The sizes and fault budgets of a check, as a place to look for a violation of a proof.

    sizes              the check's values of the sorts, numbers and Booleans that the proof leaves
                       open, in the format of `Instances`
    budgets            the fault budgets that the check sets; None means unlimited
    expected_failures  the properties that the check expects to fail. It is empty if the check is
                       about another variant of the protocol than the proof
    """

    sizes: Mapping[str, int]
    budgets: Mapping[str, int | None]
    expected_failures: frozenset[str]


CheckModels: TypeAlias = Callable[[Mapping[str, int]], Model | None]
"""Builds the model that a check has for an instance of a proof; None if the file rejects it."""


class Instances(Protocol):
    """A factory that builds the finite instance of a proof for given sizes."""

    def __call__(self, sizes: Mapping[str, int]) -> Proof | None:
        """Build the instance with these sizes and values; None if the file rejects them.

        Booleans are given as 0 or 1. The instance's model has no open parameters, like that of a
        check, and its axioms are also predicates of `init`. Open sets and maps may have too many
        values for a search.
        """
        ...
