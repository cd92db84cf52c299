"""A Z3 model does not evaluate quantifiers, so the decoder asks the solver about them."""

from __future__ import annotations

import pytest
import z3

from modelcheck.engines.solver.formulas.decode import Decoder


@pytest.mark.parametrize("even", [True, False])
def test_a_quantifier_has_its_value_in_the_model(even: bool) -> None:
    number, half = z3.Ints("number half")
    solver = z3.Solver()
    solver.add(number == (1000 if even else 1001))
    assert solver.check() == z3.sat
    is_even = z3.Exists([half], z3.And(number <= 2 * half, 2 * half <= number))
    assert Decoder(solver.model()).truth(is_even) == even
