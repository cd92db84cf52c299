"""Validates the names in a file's `proof` blocks: open parameters, settings, goals and lemmas."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from attrs import field

from modelcheck.language.parse import tree
from modelcheck.language.resolve.checks import CheckTable
from modelcheck.language.resolve.declarations.module_uses import Named, properties_of
from modelcheck.language.resolve.symbols.duplicates import is_new
from modelcheck.support.diagnostics import Collector, Label, did_you_mean
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

_KINDS: dict[type, str] = {
    tree.Invariant: "an invariant",
    tree.Reachable: "a `reachable` property",
    tree.AlwaysPossible: "an `always possible` property",
    tree.Liveness: "a liveness property",
    tree.Refines: "a refinement",
    tree.Linearizable: "a consistency property",
    tree.SequentiallyConsistent: "a consistency property",
    tree.Step: "a `step` property",
}


@define(eq=False)
class ProofTable:
    """The `proof` blocks of a file by name, and the properties and axioms that they may name.

    added_axioms  those of a default proof, which the file does not declare
    is_default    whether its only proof is the default one, which the user has not written
    given_faults  the caller's budgets, which override those of every proof; None if there are none
    added_files   the real paths of the design's proof file, and of the files that only it imports
    """

    checks: CheckTable
    collector: Collector
    proofs: dict[str, tree.Proof] = field(factory=dict)
    named: dict[str, Named] = field(factory=dict)
    axioms: dict[str, tree.Axiom] = field(factory=dict)
    added_axioms: tuple[tree.Axiom, ...] = ()
    is_default: bool = False
    given_faults: tuple[tree.Budget, ...] | None = None
    added_files: frozenset[str] = frozenset()

    def __attrs_post_init__(self) -> None:
        seen: dict[str, Span] = {}
        for declaration in self.checks.module.declarations:
            match declaration:
                case tree.Proof():
                    is_new("duplicate-proof", declaration.name, seen, self.collector)
                    self.proofs.setdefault(declaration.name.name, declaration)
                case tree.Axiom():
                    self.axioms.setdefault(declaration.name.name, declaration)
                case _:
                    self.named.update(properties_of(declaration, self.checks.module))

    # --- validation -----------------------------------------------------------------

    def validate(self) -> None:
        """Report unknown, repeated and unsuitable names in the `proof` blocks."""
        for proof in self.proofs.values():
            self._validate_for_any(proof)
            self.checks.validate_settings(proof.settings)
            self.checks.validate_budgets(proof.faults or ())
            for goal in proof.goals:
                self._validate_goal(goal)

    def _validate_for_any(self, proof: tree.Proof) -> None:
        seen: dict[str, Span] = {}
        for identifier in proof.generalised:
            if identifier.name in seen:
                self._reject_for_any_conflict(
                    identifier, seen[identifier.name], "is listed twice after `for any`"
                )
            elif self.checks.validate_setting_name(identifier, self.collector):
                seen[identifier.name] = identifier.span
        for setting in proof.settings:
            if setting.name.name in seen:
                first = seen[setting.name.name]
                self._reject_for_any_conflict(
                    setting.name, first, "is both listed after `for any` and set"
                )

    def _reject_for_any_conflict(self, name: tree.Identifier, first: Span, what: str) -> None:
        self.collector.error(
            "for-any-conflict",
            f"`{name.name}` {what}",
            name.span,
            labels=(Label(first, "listed here"),),
            help=(
                "a proof covers either any value of a parameter or one value; remove one of the "
                "two",
            ),
        )

    def _validate_goal(self, goal: tree.Goal) -> None:
        goals: dict[str, Span] = {}
        for path in goal.names:
            name = ".".join(part.name for part in path)
            span = path[0].span.to(path[-1].span)
            goals[name] = span
            declared = self._find(name, span)
            provable = tree.Invariant | tree.Step if goal.rank is None else tree.Liveness
            if declared is not None and not isinstance(declared, provable):
                self._reject_goal(name, declared, span, ranked=goal.rank is not None)
        if goal.k is not None and goal.k < 1:
            self.collector.error(
                "zero-step-induction",
                "`k-induction` needs at least one step",
                goal.span,
                help=("give the number of consecutive steps to assume: 1 or more",),
            )
        for lemma in goal.using:
            self._validate_lemma(lemma, goals)

    def _reject_goal(self, name: str, declared: Named, span: Span, *, ranked: bool) -> None:
        method = "rank" if ranked else "induction"
        note = "induction proves only invariants and `step` properties"
        advice = "verify it with a `check`, which searches a finite instance"
        if isinstance(declared, tree.Liveness):
            advice = (
                f"give a ranking function that decreases until the goal is reached: `{name} by "
                "rank ...`"
            )
        elif isinstance(declared, tree.Invariant | tree.Step):
            advice = f"write `{name} by induction`"
        self.collector.error(
            "not-provable",
            f"`{name}` is {_KINDS[type(declared)]} and cannot be proved by {method}",
            span,
            labels=(Label(declared.name.span, "declared here"),),
            notes=("a ranking function proves only liveness properties" if ranked else note,),
            help=(advice,),
        )

    def _validate_lemma(self, used: tree.Identifier, goals: dict[str, Span]) -> None:
        if used.name in goals:
            headline = f"`{used.name}` is both a goal and a lemma of this proof"
            advice = "remove it from `using`"
            reject_goal_as_lemma(headline, used, goals[used.name], advice, self.collector)
            return
        declared = None if used.name in self.axioms else self._find(used.name, used.span)
        if declared is None or isinstance(declared, tree.Invariant):
            return
        self.collector.error(
            "not-a-lemma",
            f"`{used.name}` is {_KINDS[type(declared)]} and cannot be used as a lemma",
            used.span,
            labels=(Label(declared.name.span, "declared here"),),
            notes=(
                "a lemma is a condition on a single state, which the proof assumes before each "
                "step",
            ),
            help=("use a `lemma` or an `invariant`",),
        )

    def _find(self, name: str, span: Span) -> Named | None:
        if name in self.named:
            return self.named[name]
        self.collector.error(
            "unknown-goal",
            f"unknown property or lemma `{name}`",
            span,
            help=(
                did_you_mean(name, [*self.named, *self.axioms])
                or "a goal is an invariant, a `step` property or a liveness property; `using` "
                "lists lemmas",
            ),
        )
        return None

    def validate_constraint(self, proof: tree.Proof, collector: Collector) -> None:
        """Report an error if the file of a proof has a `constraint`, which proofs cannot use."""
        constraints = [d for d in self.checks.module.declarations if isinstance(d, tree.Constraint)]
        if constraints:
            collector.error(
                "proof-under-constraint",
                f"the proof `{proof.name.name}` cannot be combined with a `constraint`",
                proof.name.span,
                labels=(Label(constraints[0].span, "the constraint"),),
                notes=(
                    "a proof covers every reachable state, but a constraint excludes some of them",
                ),
                help=(
                    "bound the model with a `limit` instead, or move the constraint into a check",
                ),
            )

    # --- values ---------------------------------------------------------------------

    def lemmas(self, goal: tree.Goal) -> tuple[tree.Identifier, ...]:
        """Return the names after a goal's `using`, except axioms, which are always assumed."""
        return tuple(identifier for identifier in goal.using if identifier.name not in self.axioms)

    def wanted(self, proof: tree.Proof) -> frozenset[str]:
        """Return the names of all goals and lemmas that a proof may need."""
        return frozenset((*self._wanted(proof.goals), *self.template_lemmas))

    def is_lemma(self, name: str) -> bool:
        """Return true if the property with this name is declared with `lemma`."""
        declared = self.named[name]
        return isinstance(declared, tree.Invariant) and declared.lemma

    def kind(self, name: str) -> str:
        """Return what kind of property has this name, in words: "a refinement"."""
        return _KINDS[type(self.named[name])]

    def uncovered(self) -> tuple[str, ...]:
        """Return the properties that no proof has as a goal or after `using`, except lemmas."""
        covered = {name for proof in self.proofs.values() for name in self._wanted(proof.goals)}
        # A `reachable` property is a test of the model, and no claim about every size.
        claims = (name for name, prop in self.named.items() if not isinstance(prop, tree.Reachable))
        return tuple(name for name in claims if not (name in covered or self.is_lemma(name)))

    @property
    def template_lemmas(self) -> list[str]:
        """The qualified names of the lemmas that modules and other templates bring."""
        return [name for name in self.named if "." in name and self.is_lemma(name)]

    def _wanted(self, goals: Iterable[tree.Goal]) -> Iterator[str]:
        for goal in goals:
            yield from (".".join(part.name for part in path) for path in goal.names)
            yield from (lemma.name for lemma in self.lemmas(goal))


def reject_goal_as_lemma(
    headline: str, used: tree.Identifier, goal: Span | None, advice: str, collector: Collector
) -> None:
    """Report a name after `using` that is one of the goals, or says the same."""
    collector.error(
        "lemma-is-goal",
        headline,
        used.span,
        labels=(Label(goal, "the goal"),) if goal else (),
        notes=(
            "an induction already assumes its goals before each step, so the lemma adds nothing",
        ),
        help=(advice,),
    )
