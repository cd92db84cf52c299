"""Sequences, sizes and choices of any size: what is true is proved, what is nearly true is not.

Each claim is about every state, or every step, of one file. `«a|b»` stands for two claims: with
`a` it is true, with `b` it is false. Which is which is not taken on trust: each false one has
an example in a finite instance, where the formulas are exact.
"""

from __future__ import annotations

import re

import pytest

from modelcheck.core.model.proof import Proof
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.order import ordered
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import Query
from modelcheck.language.resolve.proof import open_proof
from modelcheck.language.resolve.proof_model import elaborate_proof
from tests.fuzz.test_drawn_any_size import is_refuted

from .tokens import opened

FILE = """\
protocol Claims

param MAX, LENGTH: int
sort Node
type Number = 0..MAX
type Log = seq of Number up to LENGTH
type Letter(by: Node, log: Log)
type Report(seen: set of Node)

state
  v
{variables}

action act{action}

step Claim
  {claim}

proof Any
  for any Node, MAX, LENGTH
  Claim by induction
"""

VARIABLES = {
    "a": "Log = []", "b": "Log = []", "pair": "seq of Number up to 2 = []",
    "k": "Number = 0", "n": "Node in Node", "up": "0..size(Node) = 0",
    "s": "set of Node = {}", "t": "set of Node = {}", "f": "set of Node = {}",
    "numbers": "set of Number = {}", "of": "map Node to Number = 0",
    "letters": "set of Letter up to 2 = {}", "reports": "set of Report = {}",
}  # fmt: skip

SEQUENCES = [
    "len(v.a) «<=|<» LENGTH",
    "forall x in v.a: x «<=|<» MAX",
    "len(v.a) > 0 implies v.a[«len(v.a)|1»] == last(v.a) and first(v.a) in v.a",
    "len(v.a) «>|>=» 0 implies v.a[1] >= 0",
    "(v.a ++ [v.k])[len(v.a) + 1] == «v.k|0»",
    "len(v.b) > 0 implies (v.a ++ v.b)[len(v.a) + 1] == «first|last»(v.b)",
    "len(v.a) > 0 implies ([v.k] ++ v.a)[«2|1»] == v.a[1]",
    "len(v.a) > 0 implies [«first|last»(v.a)] ++ rest(v.a) == v.a",
    "prefix(v.a, v.k) ++ v.a[v.k + «1|2»..] == v.a",
    "prefix(v.a, v.k + 1) == prefix(v.b, v.k + 1)"
    " implies prefix(v.a, v.k«| + 2») == prefix(v.b, v.k)",
    "prefix(v.a, len(v.b)) == v.b implies forall x in «v.b: x in v.a|v.a: x in v.b»",
    "v.a == v.pair implies len(v.a) «<=|<» 2",
    "(if v.k == 0 then [] else v.a) == v.a or v.k «==|>» 0",
    "(count x in v.a: x == 0) «<=|<» len(v.a)",
    "(count x in v.a: x == v.k) > «0|1» or v.k not in v.a",
    "forall x in v.a: x «<=|<» max(v.a)",
    "v.a += v.k; v.a' == «v.a ++ [v.k]|[v.k] ++ v.a»",
    "v.a += v.k + 1; len(v.a) + «1|2» <= LENGTH and v.k < MAX",
    "v.a[v.k] := 0; v.a'[v.k] == 0 and prefix(v.a', v.k«-1|») == prefix(v.a, v.k«-1|»)",
    "for i in 1..len(v.a) where i > 1\n    v.a[i] := 0; forall x in v.a'[«2|1»..]: x == 0",
    "for x in v.a\n    v.numbers += x; forall x in «v.a|v.b»: x in v.numbers'",
    "v.pair := v.a; len(v.a) «<=|<» 2",
]
SIZES = [
    "size(v.s) «<=|<» size(Node) and size(Node) > 0",
    "size(Number) == MAX«+1|»",
    "v.up «<=|<» size(Node)",
    "(size(v.s) «==|>» 0) == empty(v.s)",
    "size(v.s) <= «1|2» implies forall m in v.s, o in v.s: m == o",
    "size(v.s) «>=|>= -1 +» size(Node) implies v.n in v.s",
    "v.s subset v.t implies size(v.s) «<=|<» size(v.t)",
    "size(v.s) + size(v.t) «>|>=» size(Node) implies not empty(v.s intersect v.t)",
    "size(v.s) + size(v.t) «>|>=» size(Node) + size(v.f)"
    " implies exists m in v.s: m in v.t minus v.f",
    "size(v.s) + size(v.t) + size(v.f) «>|>=» 2 * size(Node)"
    " implies exists m in v.s: m in v.t and m in v.f",
    "size(v.s minus v.f) «>=|>» size(v.s) - size(v.f)",
    "size(v.s) + size(Node minus «v.s|v.t») == size(Node)",
    "majority(v.s) == (2 * size(v.s) «>|>=» size(Node))",
    "majority({m | m in Node where v.of[m] «>=|>» 0})",
    "majority({x | x in Number where x «>= 0|> 1» and x <= v.k + MAX})",
    "(count m in Node: v.of[m] > v.k) «<=|<» (count m in Node: v.of[m] >= v.k)",
    "(count m in Node, x in Number: v.of[m] == x and m == v.n) == «1|2»",
    "size({v.k, MAX}) == 2 or v.k «==|<» MAX",
    "v.s += v.n; size(v.s') == size(v.s) + 1 or v.n «in|not in» v.s",
    "v.s -= v.n; size(v.s') «>=|>» size(v.s) - 1",
    "v.of[v.n] := MAX; forall x in Number: (count m in Node: v.of'[m] >= x)"
    " «>=|<=» (count m in Node: v.of[m] >= x)",
]
CHOICES = [
    "forall m in v.s: v.of[m] <= «max|min»({v.of[o] | o in v.s})",
    "«not empty(v.numbers)|true» implies min(v.numbers) in v.numbers",
    "(the m in Node: m == v.n«| or m in v.s») == v.n",
    "v.n := max m in v.s by v.of[m]; forall m in v.s: v.of[m] «<=|>=» v.of[v.n']",
]
INSIDE = [
    "v.letters += Letter(v.n, v.a); forall l in v.letters': l in v.letters or l.log == «v.a|v.b»",
    "Letter(v.n, v.a) in v.letters implies exists l in v.letters: len(l.log) «==|>» len(v.a)",
    "v.reports -= Report(v.s); Report(«v.s|v.t») not in v.reports'",
    "(m in map Node to Number)\n  v.of := m; v.of'[v.n] «<=|<» MAX",
]
CLAIMS = [*SEQUENCES, *SIZES, *CHOICES, *INSIDE]
IDS = [re.sub(r"\W+", "-", each, flags=re.ASCII)[:60] for each in CLAIMS]


def text_of(line: str, true: bool) -> str:
    line = re.sub(r"«(.*?)\|(.*?)»", r"\1" if true else r"\2", line)
    update, _, claim = line.rpartition("; ")
    action = update if update.startswith("(") else f"\n  {update or 'v.k := v.k'}"
    used = (n for n in VARIABLES if re.search(rf"\.{n}\b", f"{action} {claim}"))
    variables = "\n".join(f"    {name}: {VARIABLES[name]}" for name in used)
    return FILE.format(variables=variables, action=action, claim=claim)


def questions(proof: Proof) -> list[Query]:
    return list(Induction(proof, proof.steps[0]).queries())


def answers(proof: Proof) -> set[str]:
    return {ask(each, ProofOptions()).status for each in questions(proof)}


@pytest.mark.slow
@pytest.mark.parametrize("line", CLAIMS, ids=IDS)
def test_what_is_true_is_proved(line: str) -> None:
    assert answers(open_proof(opened(text_of(line, True)).resolved, "Any")) <= {"unsat"}


@pytest.mark.slow
@pytest.mark.parametrize("line", CLAIMS, ids=IDS)
def test_what_is_nearly_true_is_not(line: str) -> None:
    file = opened(text_of(line, False)).resolved
    (asked,) = questions(open_proof(file, "Any"))
    assert not is_refuted(asked.assertions) and not is_refuted(ordered(asked.assertions))
    instance = elaborate_proof(file.proof_table, "Any", {"Node": 2, "MAX": 2, "LENGTH": 2})
    assert "sat" in answers(instance)
