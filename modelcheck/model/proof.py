"""What a `proof` asks for, and what came of it. Worded for people by `report`.

A proof is about every size at once, so its model is *open*: a sort that it
generalises has no size, a number that it generalises is left a `Parameter`
term, and the bounds of a range may be terms over such parameters (`Int` with
bounds). A parameter that is a set or a map is a variable that no step writes.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import Enum
from typing import Literal, Protocol, TypeAlias

from attrs import field

from modelcheck.classes import frozen
from modelcheck.model.capacities import Inferred
from modelcheck.model.model import Invariant, Model, StepProperty
from modelcheck.model.outcome import Failure, Found
from modelcheck.model.query_subject import Subject
from modelcheck.model.rank import Ranking, Unmet
from modelcheck.model.terms import Function, Parameter, Term
from modelcheck.model.trace import Trace
from modelcheck.model.values import State
from modelcheck.model.variables import Variable
from modelcheck.source import Documented, Spanned

Method: TypeAlias = Literal["induction", "k-induction", "pdr", "rank"]


@frozen
class NoRuntimeErrors:
    """The goal that every proof has without naming it: no reachable step has a runtime error.

    It also covers the initial values and the lines of `init`.
    """

    name: str = "no runtime errors"  # no property can have this name


NO_RUNTIME_ERRORS = NoRuntimeErrors()

Goal: TypeAlias = Invariant | StepProperty | NoRuntimeErrors


def line_count(goal: Goal) -> int:
    """The number of lines of a goal, each of which is proved by queries of its own."""
    return 1 if isinstance(goal, NoRuntimeErrors) else len(goal.parts)


@frozen
class Axiom(Documented):
    """A fact about parameters, assumed; `parts` are its lines."""

    name: str
    parts: tuple[Term, ...] = field(repr=False)


@frozen
class Argument(Spanned):
    """`FenceNeverFalls by induction using TokenBelowGranted`: proved together, lemmas included.

    lemmas    in the order in which they are named; what an earlier argument has proved is assumed
    k         for k-induction: how many steps in a row; else 1
    rankings  of `by rank`, which has no other goals and proves its lemmas first, by induction
    """

    goals: tuple[Goal, ...]
    lemmas: tuple[Invariant, ...]
    method: Method
    k: int = 1
    rankings: tuple[Ranking, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        """Of the goals, liveness properties included."""
        ranked = dict.fromkeys(each.name for each in self.rankings)
        return (*(each.name for each in self.goals), *ranked)


@frozen
class Proof(Documented):
    """One `proof` block, with an open model, or with a finite one for its instances.

    general   what it holds for any of: names of sorts and parameters, as written
    sorts     those of them that are sorts
    truths    those that are true or false
    settings  the rest, as written: ("MAX", "3")
    fixed     the variables of `model` that stand for parameters, by position
    numbers   the parameters that are open and numbers
    checked   the sizes and values that each check of the file sets
    sampled   whether the variables that stand for parameters have only some of their values
    lets      that the model uses and a lemma could call
    names     that have a meaning in the file: a lemma can use them, and cannot take them
    capacities  of a finite instance: the bounds that it gives to the types that have none. They
              make it smaller than the real instance, and exceeding one is no runtime error
    resized   gives the same instance with other capacities, or None if the file rejects those
    """

    name: str
    general: tuple[str, ...]
    settings: tuple[tuple[str, str], ...]
    model: Model = field(repr=False)
    axioms: tuple[Axiom, ...] = field(repr=False)
    arguments: tuple[Argument, ...] = field(repr=False)
    fixed: tuple[int, ...] = ()
    sorts: tuple[str, ...] = ()
    truths: tuple[str, ...] = ()
    numbers: tuple[Parameter, ...] = ()
    checked: tuple[tuple[tuple[str, int], ...], ...] = ()
    sampled: bool = False
    lets: tuple[Function, ...] = field(default=(), repr=False)
    names: frozenset[str] = field(default=frozenset(), repr=False)
    capacities: tuple[tuple[Inferred, int], ...] = ()
    resized: Callable[[dict[Inferred, int]], Proof | None] | None = field(
        default=None, eq=False, repr=False
    )

    @property
    def runtime_errors(self) -> Argument:
        """The implicit last line, which may assume all that the written lines prove.

        A step with an error leads nowhere, so the written lines may be proved as if such steps
        were disabled. This line then shows that no reachable state has one.
        """
        k = max((each.k for each in self.arguments), default=1)
        method: Method = "induction" if k == 1 else "k-induction"
        return Argument((NO_RUNTIME_ERRORS,), (), method, k, span=self.span)

    def shown(self, sizes: Mapping[str, int]) -> tuple[tuple[str, str], ...]:
        """The sizes and values of an instance, as the file would write them."""
        return tuple(
            (name, ("false", "true")[size] if name in self.truths else str(size))
            for name, size in sizes.items()
        )


class Instances(Protocol):
    """Finite instances of a proof."""

    def __call__(self, sizes: Mapping[str, int]) -> Proof | None:
        """The proof in which generalised sorts and numbers have these sizes and values, and
        truth values are 0 or 1.

        Its model is closed, as a check's is, and its axioms are also predicates of `init`. None if
        the file refuses these settings. Open sets and maps may have too many values for a search.
        """
        ...


# --- what came of it -----------------------------------------------------------------


class Standing(Enum):
    """Of an argument. Only PROVED is success."""

    PROVED = "proved"
    VIOLATED = "violated"
    """A reachable state or step contradicts a goal, or has a runtime error."""
    NOT_INDUCTIVE = "not inductive"
    """A state that the goals and lemmas allow, and a step from it that breaks one of them."""
    UNKNOWN = "unknown"
    CONDITIONAL = "conditional"
    """Of a line only: it went through, but the absence of runtime errors was not proved."""


@frozen
class Query:
    """One question to the solver.

    about     the states or steps that are asked about
    name      the goal or lemma that must hold afterwards
    line      which of its lines, from 0
    answer    "proved" (no counterexample exists), "counterexample", "unknown"
    reason    of "unknown": why
    """

    about: Subject
    name: str
    line: int
    answer: Literal["proved", "counterexample", "unknown"]
    seconds: float = field(default=0.0, eq=False)
    reason: str | None = None


class Reach(Enum):
    """Whether the search reaches the first state of a counterexample to induction."""

    REACHABLE = "reachable"
    NOT_IN_SCOPE = "not in this scope"
    UNKNOWN = "unknown"


@frozen
class Suggestion:
    """A lemma that is proved for any size, and helps after a counterexample to induction.

    text    a `lemma` declaration, as the file would have it
    proves  whether the argument goes through with it; else it only rules the first state out
    """

    text: str
    proves: bool


@frozen
class Counterexample:
    """To induction, in a finite instance; or a run from an initial state.

    instance  the sizes and values of what the proof generalises: ("Node", "2")
    model     the closed model that the trace's states belong to
    trace     for an invariant: states that satisfy goals and lemmas, the last one excepted; if it
              begins in an initial state and `initial` is set, it is a run
    name      the goal or lemma that fails
    line      which of its lines, from 0
    reach     whether the first state is reachable in this instance
    witness   then a run to the first state, followed by the trace
    unmet     of a rank: the condition that the trace fails
    found     of a liveness property that is false, and of a runtime error: the details
    action    of a runtime error in a counterexample to induction: the action that has it
    nearest   where no lemma is suggested: a reachable state that differs least from the first
    """

    instance: tuple[tuple[str, str], ...]
    model: Model = field(repr=False)
    trace: Trace = field(repr=False)
    name: str
    line: int
    initial: bool
    reach: Reach
    witness: Trace | None = field(default=None, repr=False)
    suggestion: Suggestion | None = None
    unmet: Unmet | None = None
    found: Found | None = None
    nearest: State | None = None
    action: str | None = None

    @property
    def failure(self) -> Failure | None:
        """The runtime error that ends the trace; None if it is a property that fails."""
        return None if self.found is None else self.found.failure


@frozen
class RejectedInstance:
    """An instance that a proof claims to cover, in which a variable has no valid initial value.

    instance  the sizes and values of what the proof generalises: ("SEATS", "4")
    """

    instance: tuple[tuple[str, str], ...]
    variable: Variable


@frozen
class Searched:
    """An instance in which the search found no run that breaks a goal or a lemma.

    complete  whether it visited every state, for every value of the open sets and maps
    """

    instance: tuple[tuple[str, str], ...]
    states: int
    complete: bool


@frozen
class Concluded:
    """What came of one argument.

    queries          in the order in which they were answered
    found            of `pdr`: the lemma that it is proved with, as a declaration
    reason           of UNKNOWN, and of a proof that an axiom has emptied: why, a clause
    searched         the instances in which no run was found that breaks a goal or a lemma
    searched_larger  whether that search went on to the largest instances that are tried
    rejected         of the absence of runtime errors: an initial value that does not fit its type
    """

    argument: Argument
    standing: Standing
    queries: tuple[Query, ...]
    counterexample: Counterexample | None = None
    found: str | None = None
    reason: str | None = None
    searched: tuple[Searched, ...] = ()
    searched_larger: bool = False
    rejected: RejectedInstance | None = None


@frozen
class Proved:
    """What came of a proof.

    concluded       the results of the written lines
    runtime_errors  the result of the implicit last line, `Proof.runtime_errors`
    alive           the smallest instance in which the axioms hold and a step can be taken; None if
                    none was found, and then the proof is not `proved`
    stopped         what ended the work early, as a clause: the time was up, or an interruption
    """

    proof: Proof
    concluded: tuple[Concluded, ...]
    runtime_errors: Concluded
    alive: tuple[tuple[str, str], ...] | None
    seconds: float = field(default=0.0, eq=False)
    stopped: str | None = None

    @property
    def lines(self) -> tuple[Concluded, ...]:
        """The results of all lines, the implicit one last."""
        return (*self.concluded, self.runtime_errors)

    @property
    def standing(self) -> Standing:
        """The worst verdict of the lines. A vacuous or unfinished proof is at best unknown."""
        standings = {each.standing for each in self.lines}
        for failed in (Standing.VIOLATED, Standing.NOT_INDUCTIVE):
            if failed in standings:
                return failed
        is_complete = self.alive is not None and self.stopped is None
        return (
            Standing.PROVED if is_complete and standings == {Standing.PROVED} else Standing.UNKNOWN
        )


class Interrupted(KeyboardInterrupt):
    """Ctrl-C during a proof. `proved` is what had come of it by then."""

    def __init__(self, proved: Proved) -> None:
        super().__init__()
        self.proved = proved
