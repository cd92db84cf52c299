"""Random systems of interchangeable nodes with many loops, fairness, and liveness of all kinds."""

from __future__ import annotations

from random import Random

_HEAD = """protocol Drawn
sort Node
type Note = Blank | For(who: Node)
state
  each Node
    at: 0..2 = 0
  shared
    token: Node in Node
    note: Note = Blank
stops when true
"""


def system(seed: int) -> str:
    """The text of a file with the one check `c`."""
    chance = Random(seed)

    def fact(names: str) -> str:
        n, k = chance.choice(names), chance.randrange(3)
        sides = [(f"{n}.at", k), ("shared.token", n), ("shared.note", f"For({n})")]
        sides.append((f"(count z in Node: z.at == {k})", chance.randrange(2)))
        left, right = chance.choice(sides + sides[:2])
        return f"{left} {chance.choice(('==', '!='))} {right}"

    lines = []
    for number in range(chance.randint(3, 5)):
        names = chance.choice(("a", "ab"))
        head = ", ".join(f"{name} in Node" for name in names)
        head += " where a != b" if names == "ab" else ""
        fair = chance.choice(("", "fair ", "fair ", "strongly fair "))
        fair += chance.choice(("", f"per {chance.choice(names)} ")) if fair else ""
        lines.append(f"{fair}action act{number}({head})")
        lines += [f"  when {fact(names)}" for _ in range(chance.randint(0, 2))]
        note = chance.choice(("Blank", f"For({names[-1]})"))
        updates = [f"{name}.at := {chance.randrange(3)}" for name in names]
        updates += [f"shared.token := {names[-1]}", f"shared.note := {note}"]
        lines += [f"  {each}" for each in chance.sample(updates, chance.randint(1, 2))]
    if chance.random() < 0.4:
        lines.append(f"fair action all\n  for a in Node where {fact('a')}\n    a.at := 1")
    for number in range(3):
        names = chance.choice(("a", "a", "ab"))
        head = ", ".join(f"{name} in Node" for name in names)
        how = chance.choice((f"{fact(names)} ~>", "always eventually", "eventually"))
        how = "eventually always" if chance.random() < 0.15 else how
        goal = f"({fact(names)} or {fact(names)})"
        line = f"forall {head}: {how} {goal}"
        if "~>" not in how and chance.random() < 0.4:
            line = f"{how} ({chance.choice(('exists', 'forall'))} {head}: {goal})"
        lines.append(f"liveness L{number}\n  {line}")
    lines.append(f"invariant I\n  exists a in Node: {fact('a')} or a.at == 0")
    lines.append(f"check c\n  Node = {chance.choice((2, 3, 3, 3, 4))}\n  expect holds\n")
    return _HEAD + "\n".join(lines)
