"""Gives facts to the resolver, to both search engines, and to both encodings of the solver."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

import z3

from modelcheck.core.model.model import Model
from modelcheck.core.model.terms import Not, Term
from modelcheck.engines.solver.formulas.algebra import Expr, negated, term_of
from modelcheck.engines.solver.formulas.handles import defining_handles
from modelcheck.engines.solver.formulas.system import System, runtime_error
from modelcheck.language.resolve.proof import open_proof
from modelcheck.support.callbacks import never
from modelcheck.support.stopping import OutOfTime, WorkLimit
from tests.differential.native.agreement import compare
from tests.loading import load
from tests.searching import plain_search

from .chance import Profile
from .draft import Draft
from .model import model_text
from .rejections import is_documented

_WORK_FOR_FORMULAS = 3_000
_WORK_FOR_Z3 = 60_000


def assert_searches_confirm(facts: Sequence[Draft], written: int) -> int:
    """Search the facts, and return how many were accepted. A failure names one fact if it can.

    written  the level of the native code whose single steps are compared with the interpreter's
    """
    try:
        _search(facts, written)
    except Exception as error:
        half = len(facts) // 2
        halves = (facts[:half], facts[half:]) if half else ()
        accepted = sum(assert_searches_confirm(each, written) for each in halves)
        if is_documented(error):
            return accepted
        raise error from None
    return len(facts)


def _search(facts: Sequence[Draft], written: int) -> None:
    text = model_text(facts)
    with _showing(text):
        check = load(text)["it"]
        for engine in ("reference", "native"):
            outcome = plain_search(check, engine=engine, threads=1, keep_going=True)
            failed = [each.name for each in outcome.results if each.verdict.value != "holds"]
            assert outcome.as_expected, f"{engine}: {failed}, {outcome.stats.distinct} states"
        # This also compares the order of the steps and the place of each error, in a checked build.
        if facts[0].profile is not Profile.INFERRED:
            compare(check.model, states=4, written=[written])


def assert_formulas_allow(fact: Draft) -> None:
    """Assert that what really happens is satisfiable. Otherwise its opposite could be proved."""
    is_finite = fact.label % 3 == 0 and fact.profile is not Profile.INFERRED
    text = model_text([fact], with_proof=not is_finite)
    try:
        with _showing(text):
            file = load(text)
            if is_finite:
                model, axioms = file["it"].model, []
            else:
                proof = open_proof(file.resolved, "Any")
                model, axioms = proof.model, [part for each in proof.axioms for part in each.parts]
            with suppress(OutOfTime), WorkLimit(never, _WORK_FOR_FORMULAS).applied():
                solver = z3.SimpleSolver()
                solver.set(rlimit=_WORK_FOR_Z3, mbqi=False)
                solver.add(*_real_run(model, axioms, fact))
                assert solver.check() != z3.unsat, "the formulas refute the real run"
    except Exception as error:
        if not is_documented(error):
            raise


def _real_run(model: Model, axioms: Sequence[Term], fact: Draft) -> list[z3.BoolRef]:
    system = System(model, strict=fact.error is not None)
    with defining_handles(system.space.sets):
        run = _formulas_of_run(system, axioms, fact)
    return [term_of(each) for each in (*run, *system.space.facts())]


def _formulas_of_run(system: System, axioms: Sequence[Term], fact: Draft) -> list[Expr]:
    state = system.state("s")
    run = [system.typed(state), system.initial(state)[0], system.holds(axioms, state)]
    (claim,) = system.model.property(fact.goal).parts
    steps = list(system.steps(state))
    if fact.error:
        cases = [[runtime_error(step.errors)] for step in steps]
    else:
        ends = [(step.taken, step.after) for step in steps] if fact.states else [(True, state)]
        cases = [
            [
                taken,
                system.holds([claim], end, assumed=True),
                negated(system.holds([Not(claim)], end)),
            ]
            for taken, end in ends
        ]
    return [*run, z3.Or([z3.And(*map(term_of, each)) for each in cases])]


@contextmanager
def _showing(text: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        error.add_note(text)
        raise
