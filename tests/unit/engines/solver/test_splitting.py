"""A goal that gets no answer is split into cases, and the case that stays open is named."""

from __future__ import annotations

import json
from random import Random

import pytest
import z3

from modelcheck import describe
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.proving import obligations
from modelcheck.engines.solver import by_parts
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.no_answer import Unsolved
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.query import Answer
from modelcheck.engines.solver.splitting import Case
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from modelcheck.report.proofs.json_output import record
from modelcheck.support.deadline import Deadline

from .tokens import opened

pytestmark = pytest.mark.slow

ITEM, ITEMS = z3.EnumSort("item to split", ["one item", "another item"])
P, Q = (z3.Function(name, ITEM, z3.BoolSort()) for name in "pq")
NEXT = z3.Function("next", ITEM, ITEM)


def drawn(random, depth, variables):
    """A formula about two items, for which the solver decides everything."""

    def item():
        plain = random.choice([*variables, *ITEMS])
        if depth and random.random() < 0.3:
            return z3.If(drawn(random, 0, variables), plain, NEXT(plain))
        return plain

    def inner(*more):
        return drawn(random, depth - 1, [*variables, *more])

    if not depth:
        return random.choice([P, Q])(item())
    x, y = z3.Consts(f"x{depth} y{depth}", ITEM)
    return random.choice(
        [
            lambda: z3.And(inner(), inner()),
            lambda: z3.Or(inner(), inner()),
            lambda: z3.Not(inner()),
            lambda: z3.Implies(inner(), inner()),
            lambda: inner() == inner(),
            lambda: z3.If(inner(), inner(), inner()),
            lambda: z3.ForAll([x, y], inner(x, y)),
            lambda: z3.Exists([x], inner(x)),
            lambda: P(item()),
        ]
    )()


def leaves(case):
    return [leaf for part in case.split() for leaf in leaves(part)] or [case]


@pytest.mark.parametrize("seed", range(4))
def test_the_cases_together_mean_what_the_goal_does(seed):
    random, split = Random(seed), 0
    for _ in range(15):
        failure = z3.Not(drawn(random, 4, []))
        cases = z3.Or([case.formula() for case in leaves(Case(failure))])
        witnesses = [
            z3.Const(f"witness!of a part!{outer}.{index}", ITEM)
            for outer in range(4)
            for index in range(2)
        ]
        solver = z3.Solver()
        solver.add(failure != z3.Exists(witnesses, cases))
        assert solver.check() == z3.unsat, failure
        split += cases.num_args() > 1
    assert split >= 5


COPIES = """\
protocol Copies
sort Node
sort Key
type Keys = set of Key
type Store(version: int, keys: Keys)
type Wrapped(id: int, store: Store)
state
  main
    store: Store = Store(0, {{}})
    open: bool = false
  each Node
    store: Store = Store(0, {{}})
action toggle
  main.open := not main.open
action add(k in Key)
  if main.open
    main.store := Store(main.store.version + 1, main.store.keys union {{k}})
    for n in Node
      n.store := Store(n.store.version + 1, n.store.keys union {{k}})
invariant Same
  {line}
proof Any
  for any Node, Key
  Same by induction
"""
EQUATION = "forall n in Node: n.store == main.store"


def stuck(monkeypatch, is_hard=lambda _: False):
    """Make the solver give up on the goal of `add`, on all that can be split, and on hard cases."""
    no_answer = Answer("unknown", 0.0, Unsolved.OUT_OF_WORK)
    whole, part = obligations.ask_all, by_parts._SplitGoal._ask

    def ask_all(queries, options):
        for query, answer in whole(queries, options):
            yield query, no_answer if query.about == InductiveStep("add") else answer

    def ask_part(parts, case, options):
        return not (case.split() or is_hard(case)) and part(parts, case, options)

    monkeypatch.setattr(obligations, "ask_all", ask_all)
    monkeypatch.setattr(obligations, "ask", lambda *_: no_answer)
    monkeypatch.setattr(by_parts._SplitGoal, "_ask", ask_part)


def test_a_second_solver_accepts_the_certificate_of_a_split_goal(monkeypatch, tmp_path):
    from .second_solver import answer, entries

    stuck(monkeypatch)
    options = ProofOptions(certificate=tmp_path, self_check=False)
    (result,) = decide(opened(COPIES.format(line=EQUATION)), None, options)
    assert result.verdict is ProofVerdict.PROVED
    parts = [entry for entry in entries(tmp_path / "Any") if entry["about"] == "add"]
    assert len(parts) >= 3  # one field, and two inclusions
    assert {answer(tmp_path / "Any" / part["file"], "enum-inst") for part in parts} == {"unsat"}


@pytest.mark.parametrize("effort", [SolverEffort.LEAST, SolverEffort.BOUNDED])
def test_a_goal_with_one_false_part_is_not_proved(effort):
    def status(text):
        proof = open_proof(opened(text).resolved, "Any")
        queries = Induction(proof, proof.steps[0]).queries()
        (query,) = (query for query in queries if query.about == InductiveStep("add"))
        return by_parts.ask_by_parts(query, ProofOptions(effort=effort, memory=Memory())).status

    true = COPIES.format(line=EQUATION)
    assert status(true) == "unsat"
    assert status(true.replace(" n.store.keys union {k}", " n.store.keys")) == "unknown"
    assert status(true.replace("(n.store.version + 1", "(n.store.version")) == "unknown"


def about(name):
    return lambda case: name in case.failure.sexpr()


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("line", "is_hard", "part"),
    [
        (
            EQUATION,
            about("version"),
            "`n.store == main.store` in the field `version` where `main.open` is true",
        ),
        (EQUATION, about("keys"), "`n.store == main.store` in the field `keys`"),
        (
            "forall n in Node: n.store.version >= 0 and n.store.version <= main.store.version",
            about("main.store.Store.version"),
            "`n.store.version <= main.store.version` where `main.open` is true",
        ),
        (
            "forall n in Node: Wrapped(7, n.store) == Wrapped(7, main.store)",
            about("version"),
            "`Wrapped(7, n.store) == Wrapped(7, main.store)` in the field `store`",
        ),
    ],
    ids=["a number", "a set", "an operand", "an inner record"],
)
def test_the_open_part_is_named(monkeypatch, line, is_hard, part):
    stuck(monkeypatch, is_hard)
    (result,) = decide(opened(COPIES.format(line=line)), None, ProofOptions(self_check=False))
    assert result.verdict is ProofVerdict.UNKNOWN
    assert f"open part {part}" in " ".join(describe(result).split())
    assert part in json.dumps(record(result))


TWO_LINES = (
    COPIES.format(line=EQUATION).replace(
        "proof Any", "invariant Counts\n  main.store.version >= 0\nproof Any"
    )
    + "  Counts by induction\n"
)


def test_a_hard_query_starves_no_later_line(monkeypatch):
    now = 0.0
    ask_all = obligations.ask_all

    def slow_at_the_first_line(queries, options):
        nonlocal now
        for query, answer in ask_all(queries, options):
            if query.name == "Same" and options.effort is not SolverEffort.LEAST:
                now = 100.0
            yield query, Answer("unknown", 0.0) if query.name == "Same" else answer

    monkeypatch.setattr(obligations, "ask_all", slow_at_the_first_line)
    monkeypatch.setattr(by_parts._SplitGoal, "_ask", lambda *_: False)
    options = ProofOptions(deadline=Deadline(60, clock=lambda: now))
    (result,) = decide(opened(TWO_LINES), None, options)
    assert [step.verdict.value for step in result.goal_results] == ["unknown", "conditional"]
