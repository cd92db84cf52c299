"""A proof ends at its deadline, also while it builds formulas that would take hours."""

from __future__ import annotations

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide

from .tokens import opened

FILE = """\
protocol Slow
param N: int
type Row(a: 0..{top}, b: 0..{top}, c: 0..{top})
axiom Large
  N >= 5
state
  v
    rows: set of Row = {{}}
action add(i in 0..{top})
  v.rows += Row(0, 0, i)
invariant TwoRows
  forall r in v.rows, s in v.rows, t in v.rows, u in v.rows: r == s or s == t or r == t or t == u
proof Any
  for any N
  TwoRows by {method}
"""


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("top", ["N", "5"], ids=["for a counterexample", "for the proof"])
@pytest.mark.parametrize("method", ["induction", "inference"])
def test_two_billion_subformulas_are_not_built(top: str, method: str) -> None:
    file = opened(FILE.format(top=top, method=method))
    (result,) = decide(file, None, ProofOptions().within(1.0))
    # The invariant is false. The deadline may come before the counterexample to induction, between
    # it and the run that violates the invariant, or after both.
    assert result.verdict in (
        ProofVerdict.UNKNOWN,
        ProofVerdict.NOT_INDUCTIVE,
        ProofVerdict.VIOLATED,
    )
