"""What a proof takes for granted, as clauses for `Caveats.assumptions`.

Whatever narrows the claim for all sizes is listed here, so that it is shown with `proved`.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator

from modelcheck.core.analysis.crashes import uncrashed_in_modules
from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.model.model import Liveness, Model
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.stuttering import may_change_history
from modelcheck.core.model.terms import Arithmetic, Call, Interval, Number, Term, Universe, Values
from modelcheck.core.model.types import Range
from modelcheck.core.model.visit import dependence, walk

INITIAL_STATE_EXISTS = "an initial state exists"


def assumptions(
    proof: Proof, sizes: Iterable[SizeCondition], needless: Container[str] = ()
) -> Iterator[str]:
    """Yield the assumptions of a proof: `NOISE = 0`, `MAX >= 1`, `axiom Large`, `crash at most 2`.

    sizes     the conditions on its open parameters
    needless  the texts of the limits without which it is proved too
    """
    model = proof.model
    yield from proof.fixed_settings.phrases().values()
    yield from map(str, sizes)
    if proof.general and _may_lack_initial_states(model):
        yield INITIAL_STATE_EXISTS
    yield from (f"axiom {axiom.name}" for axiom in proof.axioms)
    has_ranks = any(step.rankings for step in proof.steps)
    if proof.goal_names or not has_ranks:  # a rank holds without the limits
        yield from limit_clauses(proof, needless)
    yield from (f"{action.name} at most {action.at_most}" for action in proof.assumed_budgets)
    if has_ranks:  # nothing else uses an open budget
        yield from (f"{a.name} eventually stops" for a in model.actions if a.is_finite)
    yield from uncrashed_in_modules(model)
    yield from model.assumptions
    if any(map(may_change_history, model.actions)):
        yield "no runtime error in `call`, `return` or `abandon`"
    for claim in model.properties:
        if isinstance(claim, Liveness) and _may_lack_choices(claim):
            yield f"no runtime error in the domain of a `forall` of {claim.name}"


def limit_clauses(proof: Proof, needless: Container[str] = ()) -> list[str]:
    """List the limits, each with the fixed numbers that it names: `limit n < MOST (MOST = 2)`.

    Without these, the argument of a module would look like an open parameter. The proof's own
    settings are left out, because the result states them.
    """
    stated = proof.fixed_settings.values.items()
    clauses = []
    for line in (line for action in proof.model.actions for line in action.body):
        if isinstance(line, Guard) and line.limit and line.limit not in needless:
            fixed = (
                named_number
                for named_number in named_numbers(line.condition)
                if named_number not in stated
            )
            values = ", ".join(f"{name} = {value}" for name, value in dict.fromkeys(fixed))
            clauses.append(f"limit {line.limit}" + (f" ({values})" if values else ""))
    return list(dict.fromkeys(clauses))


def named_numbers(condition: Term) -> Iterator[tuple[str, int]]:
    """Yield the names that stand for a constant in a condition or in its `let`s, with the value."""
    for node in walk(condition):
        # The value of a parameter has the position of the name that it has replaced.
        if isinstance(node, Number | Arithmetic | Call) and isinstance(node.type, Range):
            name = node.span.text if node.span else ""
            if name.isidentifier() and node.type.low == node.type.high:
                yield name, node.type.low


def _may_lack_initial_states(model: Model) -> bool:
    """Return true if `init` or a computed domain may rule out every state for some sizes.

    A check rejects such an instance. Ranges and whole types have size conditions instead.
    """
    for initial in model.initial:
        match initial.choice:
            case None | Interval() | Values(Universe()):
                pass
            case domain if dependence(domain) is not None:
                return True
    return bool(model.init)


def _may_lack_choices(claim: Liveness) -> bool:
    """Return true if the domain of a `forall` may be undefined for some open parameters.

    A check rejects such an instance.
    """
    domains = (line.binders for line in claim.obligations)
    return any(errors_of(binders) and dependence(binders) is not None for binders in domains)
