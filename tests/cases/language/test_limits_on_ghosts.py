"""A `limit` may read a ghost variable, which still cannot influence the design."""

from __future__ import annotations

import pytest

from modelcheck.proving.decide import decide
from tests.searching import plain_search

from .small import refused
from .written import comes_out, formatted_protocol

WRITES = """
param MAX: int = 2
state
  storage
    data: int = 0
    ghost acked: int = 0
action write
  limit storage.acked < MAX
  storage.data  += 1
  storage.acked += 1
invariant NoLostWrite
  storage.data == storage.acked
check main
  expect holds, distinct 3
"""


@pytest.mark.slow
def test_a_ghost_counter_bounds_a_search_and_the_result_says_so() -> None:
    comes_out(WRITES)
    outcome = plain_search(formatted_protocol(WRITES)["main"], engine="reference")
    assert outcome.check.model.limits == ("storage.acked < MAX",) and outcome.stats.at_limits[0]


@pytest.mark.slow
def test_a_ghost_that_only_a_limit_reads_is_stored() -> None:
    comes_out("""
template Disk(N: int)
  state
    disk
      bit: bool = false
      ghost is_used: bool = false
  operation flip(): bool
    limit not disk.is_used
    disk.bit := not disk.bit
    disk.is_used := true
    returns disk.bit
use Disk(N = 1) as disk
process writer
  loop
    action write
      let old = disk.flip()
check main
  expect holds, distinct 2
""")


@pytest.mark.slow
def test_a_proof_names_the_limit_as_an_assumption() -> None:
    (result,) = decide(formatted_protocol(WRITES))
    assert result and "limit storage.acked < MAX" in result.caveats.assumptions


@pytest.mark.parametrize(
    ("modifier", "body", "error"),
    [
        ("ghost", "limit box.seen is some(n)\n  box.x := n", "ghost-read"),
        ("ghost", "limit same(box.seen) is some(n)\n  box.x := n", "ghost-read"),
        ("ghost", "limit box.seen != none\n  box.x := box.seen", "ghost-read"),
        ("proof", "limit box.seen == none\n  box.x := 1", "proof-ghost"),
    ],
)
def test_a_limit_opens_no_way_from_a_ghost_into_the_design(
    modifier: str, body: str, error: str
) -> None:
    state = f"type N = 0..1\nstate\n  box\n    x: N = 0\n    {modifier} seen: N? = none\n"
    assert error in refused(f"{state}let same(n: N?) = n\naction a\n  {body}\n")
