"""Drawn terms about logs and sets: the formulas for any size never refute what the referee says.

Bounds are open, and an axiom sets them; so the encoding is that of a proof, and there is one run.
"""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

import pytest
import z3

from modelcheck.core.interpreter.frame import Failed
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.formulas.algebra import negated, term_of
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.order import ordered
from modelcheck.language.resolve.proof import open_proof
from modelcheck.language.resolve.proof_model import elaborate_proof
from tests.seeds import NewSeeds
from tests.unit.engines.solver.tokens import opened

FILE = """\
protocol Drawn
param MAX, LENGTH: int
type Number = 0..MAX
type Log = seq of Number up to LENGTH
type Letter(log: Log)
axiom Sizes
  MAX == 2 and LENGTH == 3
state
  v
    k: Number = <digit>
    a: Log = <list>
    b: Log = <list>
    pair: seq of Number up to 2 = [<digit>]
    s: set of Number = <few>
    letters: set of Letter = {Letter(<list>), Letter(<list>)}
action act
  <update>
invariant Claim
  <claim>
proof Any
  for any MAX, LENGTH
  Claim by induction
"""

# `$` is a name that the term binds.
RULES = {
    "digit": "0; 1; 2",
    "list": "[]; [<digit>]; [<digit>, <digit>]; [<digit>, <digit>, <digit>]",
    "few": "{}; {<digit>}; {<digit>, <digit>}",
    "atom": "<digit>; v.k; MAX",
    "is": "<; <=; ==; !=; >",
    "log": "v.a; v.b; v.pair; [<atom>]",
    "seq": "<log>; (<log> ++ <log>); rest(<seq>); prefix(<seq>, <atom>); <seq>[<atom>..<atom>];"
    " (if v.k <is> <atom> then <log> else <log>)",
    "set": "v.s; Number; (v.s union {<atom>}); (Number minus <set>);"
    " {$ + 1 | $ in <some> where $ <is> <atom>}",
    "some": "<seq>; <set>",
    "number": "len(<seq>); size(<set>); <seq>[<atom>]; max(<some>); min(<some>); last(<seq>);"
    " (count $ in <some>: $ <is> <atom>); (the $ in <some>: $ <is> <atom>);"
    " (count $ in <atom>..<atom>: $ <is> 1); (count $ in v.letters: len($.log) <is> <atom>)",
    "claim": "<number> <is> <atom>; <number> <is> <number>; <seq> == <seq>; <atom> in <seq>;"
    " forall $ in <some>: $ <is> <number>; Letter(<seq>) in v.letters;"
    " majority({$ | $ in Number where $ <is> <number>})",
    "update": "v.a := <seq>; v.a += <atom>; v.a[<atom>] := <atom>; v.pair := <seq>;"
    " v.letters += Letter(<seq>); v.letters -= Letter(<log>); for $ in <seq>\n    v.s += $",
}


def drawn(text: str, chance: Random) -> str:
    names = 0
    while rule := next((each for each in RULES if f"<{each}>" in text), None):
        names += 1
        chosen = chance.choice(RULES[rule].split("; ")).replace("$", f"x{names}")
        text = text.replace(f"<{rule}>", chosen, 1)
    return text


def is_refuted(assertions: Sequence[Any] | None) -> bool:
    solver = z3.SimpleSolver()
    solver.set("rlimit", 100_000)
    solver.add(*assertions or ())
    return bool(solver.check() == z3.unsat)


def is_decided(seed: int) -> bool | None:
    """Whether the formulas say what the claim is after the step; None if there is no step."""
    text = drawn(FILE, Random(seed))
    file = opened(text).resolved
    semantics = Semantics(elaborate_proof(file.proof_table, "Any", {"MAX": 2, "LENGTH": 3}).model)
    ((first, _),) = semantics.initial_states()
    after = next((each.after for each in semantics.successors(first)), None)
    if after is None:
        return None
    try:
        is_true = semantics.evaluate(semantics.model.property("Claim").parts[0], after)  # type: ignore[union-attr]
    except Failed:
        is_true = False
    proof = open_proof(file, "Any")
    system = System(proof.model, strict=False)
    state = system.state("s")
    (step,) = system.steps(state)
    holds = system.holds(proof.steps[0].goals[0].parts, step.after)
    run = [system.typed(state), system.holds(proof.axioms[0].parts, state), step.taken]
    run += [system.initial(state)[0], *system.space.facts()]
    right, wrong = (
        [term_of(each) for each in (*run, holds if said else negated(holds))]
        for said in (is_true, not is_true)
    )
    assert not is_refuted(right) and not is_refuted(ordered(right)), text
    return is_refuted(wrong)


@pytest.mark.nightly
def test_what_happens_is_never_refuted_and_what_does_not_mostly_is() -> None:
    decided = [is_decided(seed) for seed in range(30)]
    assert decided.count(True) > 2 * decided.count(False)


def test_what_happens_in_new_drawn_terms_is_never_refuted(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        is_decided(seed)  # It asserts that nothing true is refuted.
