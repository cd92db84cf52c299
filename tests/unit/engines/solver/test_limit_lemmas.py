"""`limit len(s) < N` gives the lemma `len(s) <= N`, but only where that is inductive."""

from __future__ import annotations

import pytest

from modelcheck import describe
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.proving.decide import decide

from .tokens import opened

LOGS = """\
protocol Logs
param MAX: int
param IS_ON: bool
sort Node, Key
state
  each Node
    log: seq of bool = []
    shards: map Key to seq of bool = []
  v
    log: seq of bool = []
    by: map bool to seq of bool = []
    keys: set of Key = {{}}
    offset: 0..MAX = 0
    is_set: bool = false
let length = len(v.log)
action append(n in Node, k in Key, most in 0..2)
  limit {limit}
  {log} += true
action remember(n in Node, k in Key)
  v.offset := len({log})
  v.is_set := true
{more}
invariant Goal
  v.offset > 0 implies v.is_set
proof Any
  for any Node, Key, MAX, IS_ON
  Goal by {method}
"""


def text(log: str = "v.log", limit: str = "", more: str = "", method: str = "induction") -> str:
    return LOGS.format(log=log, limit=limit or f"len({log}) < MAX", more=more, method=method)


def proved_lemmas(result: ProofResult) -> list[str]:
    return [name for line in result.module_results for name in line.proof_step.names]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("log", "lemma"),
    [
        ("v.log", "len(v.log) <= MAX"),
        ("v.by[true]", "len(v.by[true]) <= MAX"),
        ("n.log", "len(Node.log) <= MAX"),
        ("n.shards[k]", "len(Node.shards[...]) <= MAX"),
    ],
)
def test_the_bound_is_proved_and_rules_out_a_runtime_error(log: str, lemma: str) -> None:
    (result,) = decide(opened(text(log)))
    assert result.verdict is ProofVerdict.PROVED
    assert f"{lemma} by induction: proved, 2 queries" in describe(result)


def test_the_bound_is_proved_although_the_limit_may_be_negative() -> None:
    unbounded = text().replace("offset: 0..MAX", "offset: int")
    (result,) = decide(opened(unbounded.replace("implies v.is_set", "implies v.offset <= MAX")))
    assert result.verdict is ProofVerdict.PROVED


@pytest.mark.slow
def test_a_bound_that_another_action_exceeds_is_not_assumed() -> None:
    """The sizes of the self-check are too small to show this violation."""
    overflow = "action overflow\n  when MAX > 20\n  v.log += false"
    (result,) = decide(opened(text(more=overflow)))
    assert result.verdict is not ProofVerdict.PROVED
    assert not proved_lemmas(result) and "lemmas of a module" not in describe(result)


@pytest.mark.parametrize(
    ("limit", "lemmas"),
    [
        ("IS_ON and len(v.log) < MAX and len(n.log) < MAX + 1", 2),
        ("len(v.log) < MAX and len(v.log) < 2", 2),
        ("MAX > len(v.log)", 1),
        ("length < MAX", 1),
        ("len(v.by[false]) < MAX and len(v.by[true]) < MAX and len(v.by[most < 1]) < MAX", 3),
        ("len(v.log) < most", 0),
        ("size(v.keys) < MAX", 0),
        ("IS_ON or len(v.log) < MAX", 0),
    ],
)
def test_every_instance_has_the_same_candidates(limit: str, lemmas: int) -> None:
    resolved = opened(text(limit=limit)).resolved
    names = [line.names for line in open_proof(resolved, "Any").limit_lemmas]
    assert len(names) == lemmas
    for is_on in (0, 1):
        instance = instances(resolved, "Any", ())({"Node": 1, "Key": 1, "MAX": 2, "IS_ON": is_on})
        assert instance is not None
        assert [line.names for line in instance.limit_lemmas] == names


def test_inference_gets_no_candidates() -> None:
    assert not open_proof(opened(text(method="inference")).resolved, "Any").limit_lemmas
