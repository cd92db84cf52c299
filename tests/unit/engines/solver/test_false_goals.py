"""Files whose goal a search finds broken, and that the solver once proved or easily could."""

from __future__ import annotations

from contextlib import suppress

import pytest

from modelcheck.core.model.proof import Proof
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.language.resolve.proof import open_proof
from modelcheck.language.resolve.proof_model import elaborate_proof
from tests.fuzz.test_drawn_any_size import is_refuted

from .tokens import opened

FILE = """\
protocol Wrong

param N: int
{body}
proof Any
  for any {open}
  Goal by induction
"""

BROKEN = {
    "an axiom has no value behind the number that settles it": """
axiom Some
  exists i in 1..N: [true][i]
state
  v
    x: 0..N = 0
action up
  v.x += 1
invariant Goal
  v.x <= 1
""",
    "a line has no value behind the element that settles it": """
state
  v
    log: seq of 0..1 up to N = [0]
    bad: bool = false
action fill
  v.log := [0, 1]
action spoil
  when 1 in v.log
  v.bad := true
invariant Goal
  exists x in v.log: [true][x + 1]
  not v.bad
""",
    "a sort is called like one of the solver": """
sort Int
state
  v
    seen: set of 0..N = {}
action see(i in 0..N)
  v.seen += i
invariant Goal
  size(v.seen) <= size(Int)
""",
    "equal maps in a bag differ outside their keys": """
type Key = 0..N
type Table(of: map Key to bool)
state
  v
    tables: bag of Table up to 2 = {}
action fill
  v.tables := [Table(each k in Key: true), Table(each k in Key: k != N + 1)]
invariant Goal
  forall t in v.tables: v.tables[t] <= 1
""",
    "a sum of zeros is taken for positive": """
type Key = 0..N
state
  v
    credit: map Key to 0..1 = 0
action clear(k in Key)
  v.credit[k] := 0
invariant Goal
  (sum k in Key: v.credit[k]) > 0
""",
    "an argument exceeds an open capacity": """
type Log = seq of bool up to N
let is_log(log: Log) = len(log) >= 0
state
  v
    log: Log = []
action append
  v.log += true
invariant Goal
  is_log(v.log ++ [true])
""",
    "a type has fewer sets than its elements allow": """
type Few = set of 0..2 up to N
state
  v
    on: bool = false
action flip
  v.on := not v.on
invariant Goal
  exists s in Few: size(s) == 3
""",
    **{
        f"a set that is too large is {what}": f"""
type Few = set of 0..2 up to N
let are_few(all: set of Few) = all == all
state
  v
    on: bool = false
action flip
  v.on := not v.on
invariant Goal
  {goal}
"""
        for what, goal in (
            ("an element", "are_few({{0, 1, 2}})"),
            ("a key", "(each k in Few: true)[{0, 1, 2}]"),
            ("no value of the type", "{0, 1, 2} in Few"),
        )
    },
    **{
        f"a goal exceeds `{type_}` in {place}": f"""
type Few = {type_}
type Many = {type_.partition(" up")[0]} up to 9
type Key = 0..N
type Box(of: Few)
let is_few(some: Few) = some == some
let are_few(all: map Key to Few) = all == all
let is_log(log: seq of Few up to N + 1) = log == log
state
  v
    log: seq of Many up to N = []
    on: bool = false
action flip
  v.on := not v.on
invariant Goal
  {goal.format(many)}
"""
        for type_, many in (
            ("set of 0..N up to 2", "{i | i in 0..N}"),
            ("set of 0..N up to N", "{i | i in 0..N}"),
            ("set of 0..2 up to N", "{0, 1, 2}"),
            ("bag of 0..N up to 2", "[0, 0, N]"),
            ("bag of 0..2 up to N", "[0, 0, 1]"),
        )
        for place, goal in (
            ("an argument", "is_few({})"),
            ("a field", "Box({0}) == Box({0})"),
            ("a map", "are_few(each k in Key: {})"),
            ("a sequence", "is_log(v.log ++ [{}])"),
        )
    },
}

COUNTER = """
param M: int
state
  v
    x: 0..N = 0
    log: seq of bool up to N = []
    proof kept: {variable}
action up(i in 0..len(v.log))
  when v.x < N and len(v.log) < N
  v.x += 1
  v.log += true
  {update}
invariant Goal
  v.x <= M + 1
"""


def induction(proof: Proof) -> Induction:
    return Induction(proof, proof.steps[0])


@pytest.mark.slow
@pytest.mark.parametrize("body", BROKEN.values(), ids=BROKEN)
def test_a_goal_that_an_instance_breaks_is_not_proved(body: str) -> None:
    sizes = {"N": 2, "Int": 1} if "sort Int" in body else {"N": 2}
    file = opened(FILE.format(body=body, open=", ".join(sizes))).resolved
    finite = induction(elaborate_proof(file.proof_table, "Any", sizes)).queries()
    assert any(ask(each, ProofOptions()).status == "sat" for each in finite)
    questions = induction(open_proof(file, "Any")).queries()
    with suppress(Unsupported):  # the verdict is `unknown` then
        assert not all(is_refuted(each.assertions) for each in questions)


@pytest.mark.parametrize("kind", ["set", "bag"])
def test_an_open_capacity_over_few_values_is_exact(kind: str) -> None:
    body = f"""
type Few = {kind} of 0..2 up to N
axiom Natural
  N >= 0
state
  v
    few: Few = {{}}
action put(some in Few)
  v.few := some
action add(i in 0..2)
  v.few += i
invariant Goal
  size(v.few) <= N
  forall some in Few: size(some) <= N
"""
    proof = open_proof(opened(FILE.format(body=body, open="N")).resolved, "Any")
    assert all(is_refuted(each.assertions) for each in induction(proof).queries())


@pytest.mark.parametrize("capacity", ["2", "N + 2"])
def test_a_goal_that_keeps_a_capacity_is_proved(capacity: str) -> None:
    body = f"""
sort Node
axiom Natural
  N >= 0
let has(few: set of Node up to {capacity}, n: Node) = n in few
state
  v
    few: set of Node up to {capacity} = {{}}
action add(n in Node)
  v.few += n
invariant Goal
  forall a in Node, b in Node: has({{a, b}}, a)
  forall a in v.few: has(v.few, a)
"""
    proof = open_proof(opened(FILE.format(body=body, open="N, Node")).resolved, "Any")
    assert all(is_refuted(each.assertions) for each in induction(proof).queries())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variable", "update", "may_fail"),
    [
        ("0..M = 0", "v.kept := v.x", True),
        ("0..N = 0", "v.kept := v.x + 2", True),
        ("0..N = 0", "v.kept := v.x", False),
        ("0..M = 0", "v.kept := 0", False),
        ("0..M = 0", "v.kept := 1", True),
        ("0..M = 0", "v.kept := min(v.x, M)", False),
        ("0..N = 0", "v.kept := max(v.kept, i)", False),
        ("0..M = 0", "v.kept := max(v.kept, i)", True),
        ("0..M = 0", "v.kept := min(v.kept, i)", False),
        ("2..N = 2", "v.kept := min(v.kept, i)", True),
        ("0..N = 0", "v.kept := len(v.log)", False),
        ("1..N = 1", "v.kept := len(v.log)", True),
        ("set of 0..M = {}", "v.kept += v.x", True),
        ("set of 0..N = {}", "v.kept += v.x", False),
        ("seq of bool up to M = []", "v.kept += true", True),
        ("seq of bool up to M = []", "v.kept := v.log", True),
        ("seq of bool up to N = []", "v.kept := v.log", False),
    ],
)
def test_an_update_of_a_proof_variable_must_keep_its_open_bound(
    variable: str, update: str, may_fail: bool
) -> None:
    text = FILE.format(body=COUNTER.format(variable=variable, update=update), open="N, M")
    proof = open_proof(opened(text).resolved, "Any")
    questions = Induction(proof, proof.runtime_errors).queries()
    assert all(is_refuted(each.assertions) for each in questions) != may_fail
