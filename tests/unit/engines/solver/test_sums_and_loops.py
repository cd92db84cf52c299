"""Sums, bags, sequence comprehensions and loops over domains of any size.

Each case has a true and a false variant, written `«true|false»`. The solver must prove the first.
It must not prove the second, which a search refutes.
"""

from __future__ import annotations

import re
from itertools import product
from typing import Any

import pytest
import z3

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.formulas import finite_sets
from modelcheck.engines.solver.formulas.choices import subsets_of
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide

from .tokens import opened

FILE = """\
protocol Sums
param N: int
sort Node
type Event = 1..N
type Row(event: Event, flag: bool)
state
  v
    {variables}
  each Node
    volatile k: int = 0
action act{action}
invariant Goal
  {goal}
proof Any
  for any Node, N
  Goal by induction
"""


def file(variables: str, action: str, *goal: str) -> str:
    return FILE.format(
        variables="\n    ".join(variables.split("; ")),
        action="\n  ".join(action.split("; ")),
        goal="\n  ".join(goal),
    )


ROWS = "rows: bag of Row = {}; at: 0..N = 0"
WRITE = "(b in bool); when v.at < N; v.at += 1; v.rows += Row(v.at + 1, b)"
LOGS = "log: seq of 0..2 = []; copy: seq of int = []"
APPEND = "(i in 0..2); v.log += i; v.copy := "

CASES = {
    "a transfer keeps the sum": file(
        "x: bool = true",
        "(a in Node, b in Node); a.k -= 2; b.k += «2|3»",
        "(sum n in Node: n.k) == 0",
    ),
    "a member moves between sets whose sizes are added": file(
        "a: set of Node = {}; b: set of Node = {}; c: set of Node = {}; spent: int = 0",
        "(n in Node); if n in v.a;   v.a -= n;   v.b += n; else;   v.a += n;   v.spent += «1|0»",
        "size(v.a) + size(v.b) + size(v.c) <= v.spent",
    ),
    "an amount moves between sums that are added": file(
        "a: map Node to int = 0; b: map Node to int = 0",
        "(n in Node); n.k += 2; v.a[n] -= 1; v.b[n] -= «1|0»",
        "(sum n in Node: n.k) + (sum n in Node: v.a[n]) + (sum n in Node: v.b[n]) <= 0",
    ),
    "a sum with three changed summands": file(
        "x: bool = true",
        "(a in Node, b in Node, c in Node); when a != b and b != c and a != c"
        "; a.k -= 1; b.k += 1; c.k += «0|1»",
        "(sum n in Node: n.k) == 0",
    ),
    "a summand is at most the sum, unless another is negative": file(
        "x: bool = true",
        "(a in Node); a.k «+|-»= 1",
        "forall a in Node: «a.k >= 0 and |»a.k <= (sum n in Node: n.k)",
    ),
    "a sum of constants": file(
        "x: bool = true", "; v.x := false", "(sum n in Node: 2) «>= 2|<= 2»"
    ),
    "a sum over a sequence counts repeated elements": file(
        "log: seq of 1..2 = []; total: int = 0",
        "(i in 1..2); v.log += i; v.total += «i|if i in v.log then 0 else i»",
        "v.total == (sum i in v.log: i)",
    ),
    "the size of a bag counts repeated elements": file(
        "seen: bag of Node = {}; steps: int = 0",
        "(a in Node); v.seen += a; v.steps += «1|if a in v.seen then 0 else 1»",
        "size(v.seen) == v.steps",
    ),
    "the capacity of a bag": file(
        "seen: bag of Node« up to 2|» = {}",
        "(a in Node); when size(v.seen) «<|<=» 2; v.seen += a",
        "size(v.seen) <= 2",
    ),
    "at most one row": file(
        ROWS,
        WRITE + "«|; v.rows += Row(v.at + 1, true)»",
        "forall r in v.rows: r.event <= v.at« and v.rows[r] == 1|»",
        "«forall r in v.rows, s in v.rows: r.event == s.event implies r == s|true»",
        "forall e in Event: (count r in v.rows: r.event == e) <= 1",
    ),
    "at least one row": file(
        ROWS,
        WRITE,
        "forall e in 1..v.at: exists r in v.rows: r.event == e",
        "forall e in 1..v.at: (count r in v.rows: r.event == e«| and r.flag») >= 1",
    ),
    "a comprehension over a sequence": file(
        LOGS,
        APPEND + "[x + 1 | x in v.log ++ [i]]",
        "len(v.copy) == len(v.log)",
        "forall j in 1..len(v.log): v.copy[j] == v.log[«j|1»] + 1",
    ),
    "a comprehension over a range": file(
        "x: seq of int = []",
        "; v.x := [2 * i | i in 2..N]",
        "v.x == [] or (len(v.x) == N - 1 and v.x[1] == 4 and last(v.x) == «2 * N|4»)",
    ),
    "a comprehension over an empty range": file(
        "x: seq of int = []", "; v.x := [i | i in N + «5|0»..N]", "len(v.x) == 0"
    ),
    "a filter keeps only what passes": file(
        LOGS, APPEND + "[x | x in v.log where x > «1|0»]", "forall x in v.copy: x == 2"
    ),
    "a filter keeps all that passes": file(
        LOGS,
        APPEND + "[x | x in v.log ++ [i] where x > «0|1»]",
        "forall x in v.log: x == 0 or x in v.copy",
    ),
    "a filter keeps a prefix": file(
        "x: seq of int = []",
        "(n in Event); v.x := [i | i in 1..N where i «<=|!=» n]",
        "forall j in 1..len(v.x): v.x[j] == j",
    ),
    "a filter keeps a suffix": file(
        "x: seq of int = []",
        "(n in Event); v.x := [i | i in 1..N where i «>|!=» n]",
        "forall j in 1..len(v.x): v.x[j] == N - len(v.x) + j",
    ),
    "a prefix and a suffix make up the sequence": file(
        "x: seq of int = []; y: seq of int = []",
        "(n in Event); v.x := [i | i in 1..N where i <= n] ++ [i | i in 1..N where i «>|>=» n]; "
        "v.y := [i | i in 1..N]",
        "v.x == v.y",
    ),
    "a set of numbers is listed in ascending order": file(
        "seen: set of Event = {}; copy: seq of int = []",
        "(e in Event); v.seen += e; v.copy := [x | x in v.seen]",
        "forall i in 1..len(v.copy), j in 1..len(v.copy): i < j implies v.copy[i] «<|>» v.copy[j]",
    ),
    "a loop adds to a bag": file(
        "seen: bag of Event = {}",
        "; when empty(v.seen); for e in Event;   v.seen += «e|1»",
        "forall e in Event: v.seen[e] <= 1",
    ),
    "a loop removes from a bag": file(
        "seen: bag of Event = [1, 1]",
        "; when v.seen[1] == 2; for e in Event;   v.seen -= «e|1»",
        "v.seen[1] >= 1",
    ).replace("state", "axiom Some\n  N >= 1\nstate"),
    "a loop visits a repeated element of a sequence once": file(
        "log: seq of 1..1 = []; total: int = 0",
        "; v.log += 1; for x in v.log where v.total == 0 and len(v.log) > 1;   v.total += x",
        "«v.total <= 1|v.total != 1»",
    ),
    "a loop assigns at computed keys": file(
        "marks: map Event to bool = false; done: bool = false",
        "; v.done := true; for e in Event where e > «1|2»;   v.marks[e - 1] := true",
        "v.done and N > 1 implies v.marks[1]",
    ),
    "a loop loses some members": file(
        "x: bool = true",
        "(a in Node); a.k := 1; for n in Node where n != a«| and n.k == 0»;   lose n",
        "forall a in Node, b in Node: a.k > 0 and b.k > 0 implies a == b",
    ),
}


def variant(name: str, is_true: bool) -> str:
    return re.sub("«(.*?)\\|(.*?)»", r"\1" if is_true else r"\2", CASES[name], flags=re.DOTALL)


@pytest.mark.ci_cases(3)
@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_the_true_variant_is_proved(name: str) -> None:
    options = ProofOptions(suggest=False, self_check=False)
    (result,) = decide(opened(variant(name, True)), None, options)
    assert result.verdict is ProofVerdict.PROVED


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_the_false_variant_is_violated(name: str) -> None:
    (result,) = decide(opened(variant(name, False)), None, ProofOptions(0.5, suggest=False))
    assert result.verdict is ProofVerdict.VIOLATED


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("kept", ["rows", "seen"])
def test_the_facts_about_sums_and_order_are_consistent(kept: str) -> None:
    """Facts that contradict each other would prove even that there is no initial state."""
    text = file(
        "rows: bag of Event = {}; seen: set of Event = {}",
        "(e in Event); v.rows += e; v.seen += e",
        f"(sum e in v.{kept}: 1 - e) + size(v.{kept}) + len([e | e in v.seen]) != 0",
    )
    proof = open_proof(opened(text).resolved, "Any")
    (query,) = Induction(proof, proof.steps[0]).base_queries(0)
    assert ask(query, ProofOptions(0.5)).status != "unsat"


def expanded(formula: Any, numbers: range) -> Any:
    """The formula with each quantifier written out for these numbers."""
    if z3.is_quantifier(formula):
        choices = product(map(z3.IntVal, numbers), repeat=formula.num_vars())
        cases = [z3.substitute_vars(formula.body(), *each) for each in choices]
        return z3.And(cases) if formula.is_forall() else z3.Or(cases)
    if z3.is_and(formula) or z3.is_or(formula) or z3.is_implies(formula):
        return formula.decl()(*(expanded(each, numbers) for each in formula.children()))
    return formula


@pytest.mark.slow
@pytest.mark.parametrize(("first", "last"), [(1, 4), (-1, 1), (2, 2), (3, 1)])
def test_the_fact_about_prefixes_and_suffixes_holds_of_every_set(first: int, last: int) -> None:
    fact, window = finite_sets._of_cuts(), range(-2, 6)
    members = z3.Const("members", fact.var_sort(0))
    instance = z3.substitute_vars(fact.body(), z3.IntVal(last), z3.IntVal(first), members)
    is_false = z3.Not(expanded(instance, window))
    for numbers in subsets_of(tuple(range(first, last + 1))):
        solver = z3.SimpleSolver()
        solver.add(*(finite_sets._is_in([x], members) == (x in numbers) for x in window))
        solver.add(finite_sets._size(members) == len(numbers))
        solver.add(*(finite_sets._kth(k, members) == x for k, x in enumerate(numbers, 1)))
        assert solver.check() == z3.sat
        solver.add(is_false)
        assert solver.check() == z3.unsat, numbers


def test_a_variant_that_a_value_cannot_have_does_not_make_a_set_infinite() -> None:
    """The facts hold for any tag of `reply`. With that of `Data`, it once equalled every `Data`."""
    reply = "if r.flag then Ping else Pong"
    total = f"sum m in (v.sent union {{{reply}}}) where m is Data(x): max(x, 0)"
    text = file(
        "sent: set of Message = {}; steps: int = 0",
        f"(r in Row); v.sent += {reply}; v.steps += 1",
        f"forall r in Row: ({total}) + v.steps < 1000000",
    ).replace("state", "type Message = Ping | Pong | Data(x: int)\nstate")
    proof = open_proof(opened(text).resolved, "Any")
    queries = Induction(proof, proof.steps[0]).queries()
    assert any(ask(each, ProofOptions(1)).status != "unsat" for each in queries)


def test_a_parameter_may_be_any_subset_of_a_set_of_records_that_contain_sets() -> None:
    text = file(
        "known: set of Team = {}; picked: set of Team = {}",
        "(q in subset of v.known); v.picked := q",
        "v.picked subset v.known",
    ).replace("state\n", "type Team(event: Event, members: set of Node)\nstate\n")
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=False))
    assert result.verdict is ProofVerdict.PROVED
