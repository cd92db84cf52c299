"""A proof's result tells a `limit` at a fixed number from one at an open parameter."""

import pytest

from modelcheck.core.results.proof_assumptions import limit_clauses
from modelcheck.proving.decide import decide

from .lemmas.files import NO_SELF_CHECK, alarm, file_with

QUEUE = """\
param N: int
template Queue(MOST: int, spare: int)
  state
    queue
      n: int = 0
  let is_full = queue.n >= MOST + spare
  action put
    limit not is_full
    queue.n += 1
"""


@pytest.mark.parametrize(
    ("arguments", "values"),
    [
        ("MOST = N, spare = N", ""),
        ("MOST = 2, spare = N", " (MOST = 2)"),
        ("MOST = 2 * 3, spare = 1", " (MOST = 6, spare = 1)"),
    ],
)
def test_the_limit_of_a_module_is_shown_with_its_fixed_numbers(arguments: str, values: str) -> None:
    text = alarm("false", more=f"{QUEUE}use Queue({arguments}) as q", general="N")
    (result,) = decide(file_with(text), options=NO_SELF_CHECK)
    clause = f"limit not is_full{values}"
    assert limit_clauses(result.proof) == [clause]
    # A limit without an open parameter is tried, and this goal is proved without it.
    assert result.caveats.assumptions == ((clause,) if "N" in arguments else ())
