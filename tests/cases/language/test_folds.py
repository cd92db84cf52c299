"""A local `let`, `fold`, `reach`, and comprehensions over sets of ordered values."""

from __future__ import annotations

import pytest

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.file import interpreted_instance
from modelcheck.language.parse.formatter import format_text
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source
from tests.rendering import report
from tests.searching import plain_search

from .small import refused
from .written import comes_out, formatted_protocol

BOX = """
sort Node
type N = 0..3
type Stage = Old < Dual < New
type Vote(ballot: N, value: N)
state
  s
    log: seq of N up to 4 = [3, 1, 2, 1]
    nothing: seq of N up to 2 = []
    numbers: set of N = {{3, 0, 2}}
    votes: set of Vote = {{Vote(2, 1), Vote(1, 3), Vote(2, 0)}}
    next: map N to N = each k in N: min(k + 1, 2)
    ghost seen: N = 0
{more}
stops when true
invariant P
  {lines}
check c
  Node = 2
  expect {expected}
"""


def box(lines: str = "true", expected: str = "holds", more: str = "") -> str:
    return BOX.format(lines=lines.strip().replace("\n", "\n  "), expected=expected, more=more)


TRUE = {
    "let": """
let a = len(s.log): a * a == 16
(let a = 1: let b = a + 1: a + b) == 3
true and let a = exists x in s.log: x == 2: a
forall x in s.log:
  let a = x + 1
  let b =
    let c = 2 * a
    c - 1
  -b < 0
(let a = (count x in s.log: x == 1)
  (a + 1) * 2) == 6
(let a: N? = 1
  a != none)
let a: N = first(s.log)
a == 3
let b = a + 1
b == 4 and a == 3
""",
    "fold": """
(fold n = 0 for x in s.log: 10 * n + x) == 3121
(fold n = 7 for x in s.nothing: 0) == 7 and (fold n = 7 for i in 2..1: 0) == 7
(fold n = 0 for x in s.log where x != 2: 10 * n + x) == 311
(fold n = 0 for i in 2..len(s.log): 10 * n + s.log[i]) == 121
(fold n = 1 for x in s.numbers: 10 * n + x) == 1023 and (fold n = 0 for x in N: n + x) == 6
(fold n = 0 for v in s.votes where v is Vote(2, x): 10 * n + x + 1) == 12
(fold n: 0..7 = 0 for x in s.log: n + x) == 7 and (fold n: int = 0 for x in s.log: n - x) == -7
(fold n = 0 for x in s.log: fold m = n for y in s.log: m + x * y) == 49
""",
    "the type of the accumulator": """
(fold r = [] for x in s.log: [x] ++ r) == [1, 2, 1, 3]
(fold r = {} for x in s.log: r union {x}) == {1, 2, 3}
(fold r = none for x in s.log: if r is some(y) and y <= x then r else x) == 1
(fold r = none for x in s.log: if r != none and r <= x then r else x) == 1
(fold r = none for x in s.log: if r == none then x else r + x) == 7
(fold r = Vote(0, 0) for x in s.log: Vote(r.value, x)) == Vote(2, 1)
(fold r = true for x in s.log: not r)
(fold r: bag of N up to 1 = {} for x in s.log: {x})[1] == 1
let sorted = fold r = [] for x in s.log: [y | y in r where y < x] ++ [x] ++ [y | y in r where y > x]
sorted == [1, 2, 3]
""",
    "reach": """
reach(k in {0}: {s.next[k]}) == {0, 1, 2} and reach(k in 3..3: {s.next[k]}) == {2, 3}
reach(k in {0}: {}) == {0} and empty(reach(k in s.nothing: {1})) and empty(reach(k in {}: {k}))
reach(k in {0}: N intersect {k + 1}) == N and reach(k in {1}: {(k + 2) mod 4}) == {1, 3}
reach(k in {2}: if k == 0 then {first(s.nothing)} else {s.next[k]}) == {2}
reach(k in {3}: reach(j in {s.next[k]}: {1})) == {1, 2, 3}
forall a in Node: reach(b in {a}: Node minus {b}) == Node
""",
    "sorted": """
[x | x in s.numbers] == [0, 2, 3] and [3 - x | x in s.numbers where x > 0] == [1, 0]
[v.value | v in s.votes] == [3, 0, 1] and [x | x in N] == [0, 1, 2, 3]
[g | g in {New, Old}] == [Old, New] and [g | g in Dual..New] == [Dual, New]
[[y | y in s.numbers where y < x] | x in {3, 1}] == [[0], [0, 2]]
""",
}


@pytest.mark.slow
@pytest.mark.parametrize("name", TRUE)
def test_the_examples_are_true_in_all_engines(name: str) -> None:
    comes_out(box(TRUE[name]))


ERRORS = {
    "let a = first(s.nothing): true": "undefined",
    "let a = first(s.nothing)\ntrue": "undefined",
    "false\nlet a = first(s.nothing)\ntrue": "P fails",
    "let a: 0..2 = first(s.log): true": "range",
    "(fold n: 0..6 = 0 for x in s.log: n + x) > 0": "range",
    "(fold n: 0..2 = 0 for x in s.log: x) == 1": "range",  # only the first value is too large
    "(fold n: 1..3 = 0 for x in s.nothing: x) > 0": "range",
    "len(fold r: seq of N up to 3 = [] for x in s.log: r ++ [x]) > 0": "capacity",
    "(fold n = 0 for i in 1..5: s.log[i]) > 0": "undefined",
    # The successors of the value that is found last are evaluated too.
    "0 in reach(k in {0}: if k == 3 then {first(s.nothing)} else N intersect {k + 1})": "undefined",
}


@pytest.mark.slow
@pytest.mark.parametrize("lines", ERRORS)
def test_all_engines_find_the_same_runtime_error(lines: str) -> None:
    comes_out(box(lines, ERRORS[lines]))


REJECTED = {
    "let a = 1": "let-without-body",
    "true and let a = 1": "let-without-body",
    "(let a = 1 in s.log)": "let-without-body",
    "forall x in N:\n  let a = 1\na == 1": "let-without-body",
    "1 == let a = 1: a": "needs-parentheses",
    "1 == fold n = 0 for x in s.log: x": "needs-parentheses",
    "(fold n = 0: n) == 0": "missing-word",
    "(let a = 1: a) == a": "unknown-name",
    "let a = 1\nlet a = 2\na == 2": "shadowed-name",
    "(fold x = 0 for x in s.log: x) == 1": "shadowed-name",
    "(fold n = 0 for x in 1..n: x) == 1": "unknown-name",
    "(fold n = 0 for x in Node: n + 1) == 2": "fold-domain",
    "(fold n = 0 for x in subset of N: n + 1) == 2": "fold-domain",
    "(fold n = 0 for x in s.log: true) == 1": "type-mismatch",
    "(fold n = 0 for x in 1..257: n + 1) > 0": "fold-type",
    "0 in reach(k in {0}: k)": "type-mismatch",
    "0 in reach(k in {0}: if k < 3 then {k + 1} else {})": "reach-domain",
    "0 in reach(k in 0..65536: {k})": "reach-domain",
    "len([n | n in Node]) == 2": "seq-domain",
}


@pytest.mark.slow
@pytest.mark.parametrize("lines", REJECTED)
def test_a_mistake_is_rejected(lines: str) -> None:
    assert refused(box(lines)) == [REJECTED[lines]]


@pytest.mark.parametrize(
    "lines",
    [
        "(fold n = 0 for x in 1..256: n + 1) > 0",
        "(fold n: 0..257 = 0 for x in 1..257: n + 1) > 0",
        "0 in reach(k in 1..65536: {k})",
    ],
)
def test_what_is_just_within_the_limits_is_accepted(lines: str) -> None:
    assert refused(box(lines)) == []


@pytest.mark.parametrize(
    "guard",
    [
        "let a = s.seen: true",
        "fold a = true for x in 0..s.seen: a",
        "0 in reach(k in {s.seen}: {})",
    ],
)
def test_a_guard_cannot_read_a_ghost_through_a_local_name(guard: str) -> None:
    assert refused(box(more=f"action go\n  when {guard}\n  s.log := []")) == ["ghost-read"]


def test_the_new_keywords_are_still_names() -> None:
    more = "let reach(k: N) = {k}\nlet fold(let: N) = let + 1"
    comes_out(box("1 in reach(1) and fold(1) == 2", more=more), solver=False)


def test_the_formatter_keeps_the_body_of_a_let_on_its_own_line() -> None:
    text = "let f =\n let a=1  # one\n\n -a\nlet g = reach (k in {1} : {k})\n"
    formatted = format_text(Source("t.model", text))
    code = [line.partition("#")[0].rstrip() for line in formatted.splitlines()]
    assert code == ["let f =", "    let a = 1", "", "    -a", "let g = reach(k in {1}: {k})"]


def test_a_violation_shows_the_value_of_a_local_name() -> None:
    outcome = plain_search(
        formatted_protocol(box("let length = len(s.log)\nlength < 4", "P fails"))["c"]
    )
    text = str(report(outcome, outcome["P"]))
    assert "length < 4" in text
    assert "4" in text.partition("length < 4")[2]


JOURNAL = """
param MAX: int
sort Node
state
  s
    total: 0..6 = 0
    log: seq of 1..2 up to {capacity} = []
    met: set of Node = {{}}
action add(x in 1..2)
  when len(s.log) < 3
  s.log += x
  s.total += x
let replay(log: seq of 1..2) = fold n = 0 for x in log: n + x
invariant Goal
  {goal}
proof Any
  for any MAX, Node
  Goal by induction
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("goal", "is_proved"),
    [("replay(s.log) == s.total", True), ("replay(s.log) == s.total and s.total < 6", False)],
)
def test_a_fold_over_a_bounded_sequence_can_be_proved(goal: str, is_proved: bool) -> None:
    (result,) = decide(
        formatted_protocol(JOURNAL.format(capacity=3, goal=goal)),
        options=ProofOptions(suggest=False),
    )
    assert (result.verdict is ProofVerdict.PROVED) == is_proved


@pytest.mark.parametrize(
    ("capacity", "goal", "place"),
    [
        ("MAX", "replay(s.log) == s.total", "log"),
        ("3", "empty(reach(n in s.met: Node))", "reach(n in s.met: Node)"),
    ],
)
def test_a_proof_rejects_a_domain_of_any_size(capacity: str, goal: str, place: str) -> None:
    with pytest.raises(SpecError) as raised:
        list(decide(formatted_protocol(JOURNAL.format(capacity=capacity, goal=goal))))
    (error,) = raised.value.diagnostics
    assert error.primary is not None
    assert (error.id, error.primary.span.text) == ("for-any-fold", place)


def test_a_proof_accepts_a_comprehension_over_a_bounded_set_of_records() -> None:
    file = formatted_protocol("""
type Pair(a: 0..1, b: 0..1)
state
  s
    pairs: set of Pair = {}
action add
  s.pairs += Pair(0, 1)
invariant Goal
  size([p.a | p in s.pairs]) <= 4
proof Short
  Goal by induction
""")
    (result,) = decide(file, options=ProofOptions(suggest=False, self_check=False))
    assert result.verdict is ProofVerdict.PROVED


def test_the_interpreter_alone_may_reach_over_a_range_that_is_too_large_for_a_search() -> None:
    file = formatted_protocol("""
param MAX: int
state
  s
    at: 0..MAX = 0
invariant Goal
  0 in reach(k in {s.at}: {s.at})
check large
  MAX = 100000
  expect holds
""")
    with pytest.raises(SpecError, match="too many possible elements"):
        file.instance("large")
    check = interpreted_instance(file, "large", Settings(), {})
    assert plain_search(check, engine="reference", keep_going=True)["Goal"].verdict.value == "holds"
