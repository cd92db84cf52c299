"""In a sorted sequence, a `count` of the items up to some value is a position."""

from __future__ import annotations

import pytest
import z3

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.formulas import finite_sets
from modelcheck.engines.solver.formulas.choices import subsets_of
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide

from .tokens import opened

LOG = """\
protocol Log
param EPOCHS: int
state
  v
    log: seq of 1..EPOCHS = []
    epoch: 1..EPOCHS = 1
action append(e in 1..EPOCHS)
  when e >= v.epoch
  v.log += e
  v.epoch := e
action truncate(e in 1..v.epoch)
  v.log := prefix(v.log, count x in v.log: x <= e)
  v.epoch := e
invariant NoneIsAhead
  forall i in 1..len(v.log): v.log[i] <= v.epoch
lemma Sorted
  forall i in 1..len(v.log), j in 1..len(v.log): i < j implies v.log[i] <= v.log[j]
proof Any
  for any EPOCHS
  NoneIsAhead by induction{using}
"""


@pytest.mark.slow
def test_a_truncation_by_count_is_proved() -> None:
    text = LOG.format(using=" using Sorted")
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=False))
    assert result.verdict is ProofVerdict.PROVED


@pytest.mark.slow
def test_it_is_not_proved_unless_the_log_is_known_to_be_sorted() -> None:
    proof = open_proof(opened(LOG.format(using="")).resolved, "Any")
    *_, truncate = Induction(proof, proof.steps[0]).queries()
    assert str(truncate.about) == "truncate"
    assert ask(truncate, ProofOptions(effort=SolverEffort.BOUNDED)).status != "unsat"


@pytest.mark.slow
def test_the_fact_holds_of_every_set_and_of_no_other_size_of_a_prefix() -> None:
    def is_true(numbers: tuple[object, ...], size: int) -> bool:
        fact = finite_sets._is_prefix_or_skips(
            lambda number: z3.Or([number == member for member in numbers]), z3.IntVal(size)
        )
        solver = z3.Solver()
        solver.add(z3.Not(fact))
        return bool(solver.check() == z3.unsat)

    for numbers in subsets_of(tuple(range(-1, 4))):
        assert is_true(numbers, len(numbers)), numbers
    assert [size for size in range(-1, 5) if is_true((1, 2), size)] == [2]
