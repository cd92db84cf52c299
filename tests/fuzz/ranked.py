"""Small systems with liveness properties and ranks, drawn at random and held against the search.

    python -m tests.fuzz --minutes 10 ranks

A rank is drawn without regard to the system, so most are wrong: none may prove what is false.
"""

from __future__ import annotations

from random import Random

from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.proof import ProofResult
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.rank.prover import Prover
from modelcheck.engines.solver.task import Task
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.proving.decide import decide
from tests.loading import load
from tests.searching import plain_search

_HEAD = """\
protocol Drawn
sort Node
param FAULTS: int
state
  box
    x: 0..2 in 0..2
    on: bool in bool
    todo: set of Node = Node
"""
_GUARDS = ("box.on", "not box.on", "box.x > 0", "box.x == 1", "box.x == 0", "n in box.todo")
_LOWERING = ("box.x -= 1", "box.x := 0", "box.todo -= n", "box.todo := {}", "box.on := false")
_OTHERS = (
    *("box.on := not box.on", "box.on := not box.on", "box.on := true", "box.on := b"),
    *("box.x += 1", "box.todo += n", "box.x := if b then 0 else box.x"),
)
_KINDS = ("fair action", "strongly fair action", "fair per n action", "strongly fair per b action")
_BOUNDS = (" at most 1", " at most FAULTS", "", "")
_GOALS = ("box.x == 0", "box.x == 0", "c not in box.todo", "empty(box.todo)", "not box.on")
_PARTS = ("box.x", "box.x", "box.todo", "box.todo", "box.on", "not box.on", "c in box.todo")
_FORMS = ("eventually", "always eventually", "eventually always", "box.on ~>", "box.x == 2 ~>")


def drawn(seed: int) -> str:
    """A file with the property `Live`, a proof `Any` of it, and checks of three sizes."""
    draw, lines = Random(seed), []
    shared = draw.random() < 0.25
    for number in range(draw.randint(2, 4)):
        kind = draw.choice(_KINDS if number == 0 else (*_KINDS, "action", "action", "fault"))
        kind = "action" if shared and number < 2 else kind
        bound = _BOUNDS[int(draw.random() * len(_BOUNDS))] if kind == "fault" else ""
        lines.append(f"{kind} a{number}(n in Node, b in bool){bound}")
        lines += [f"  when {each}" for each in draw.sample(_GUARDS, draw.choice((0, 0, 1)))]
        updates = [draw.choice(_LOWERING if number == 0 else (*_LOWERING, *_OTHERS))]
        updates += draw.sample(_OTHERS, draw.choice((0, 0, 1)))
        lines += [f"  {each}" for each in {each[:6]: each for each in updates}.values()]
    if shared:
        lines.append(f"{draw.choice(('fair', 'strongly fair', 'fair per n'))} one of a0, a1")
    rank = ", ".join(draw.sample(_PARTS, draw.randint(1, 3)))
    lasting = draw.choice(("", "", "", " while true", " while box.x > 0"))
    lines += ["liveness Live", f"  forall c in Node: {draw.choice(_FORMS)} {draw.choice(_GOALS)}"]
    lines += ["proof Any", "  for any Node, FAULTS", f"  Live by rank ({rank}){lasting}"]
    lines += [f"check of{n}\n  Node = {n}, FAULTS = {3 - n}\n  expect holds" for n in (1, 2, 3)]
    return _HEAD + "\n".join(lines) + "\n"


def proved(text: str) -> ProofResult:
    (result,) = decide(load(text), None, ProofOptions(suggest=False))
    return result


def holds(file: File, name: str) -> bool:
    """Whether the referee finds the property true in every check."""
    outcomes = (plain_search(file[each], engine="reference", keep_going=True) for each in file)
    return all(each[name].verdict is Verdict.HOLDS for each in outcomes)


def judged(seed: int) -> bool | None:
    """Whether the property holds, if the conditions of its rank are met; else None.

    The conditions may count on a step with a runtime error, which another line of a proof excludes.
    """
    file = load(drawn(seed))
    proof = open_proof(file.resolved, "Any")
    (ranking,) = proof.steps[0].rankings
    prover = Prover(Task(proof, instances(file.resolved, "Any"), ProofOptions()), ranking, ())
    if prover.failed_condition() is not None:
        return None
    return holds(file, "Live") or (False if holds(file, "range") else None)
