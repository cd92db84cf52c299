"""Small models in which one evaluation takes days, each in another place."""

from __future__ import annotations

CHOICES = "a in subset of 1..16, b in subset of 1..16, c in subset of 1..16"
"""2^48 choices."""

NEVER = "size(a union b) + size(c) > 40 + s.x"
"""False for every choice. No optimiser sees that."""

TRUE = f"(forall {CHOICES}: not ({NEVER}))"
CONSTANT = f"(forall {CHOICES}: size(a union b) + size(c) <= 40)"

_PROTOCOL = """protocol Endless

state
  s
    x: 0..3 = 0

fair action go
  s.x := if s.x == 3 then 0 else s.x + 1

{more}

check it
  expect holds
"""


def protocol(more: str) -> str:
    """A counter with four states, and more declarations."""
    return _PROTOCOL.format(more=more)


IN_STATES = {
    "choices without a step": protocol(f"action slow({CHOICES})\n  when {NEVER}\n  s.x := 0"),
    "choices with steps": protocol(f"action slow({CHOICES})\n  when not ({NEVER})\n  s.x := 0"),
    "the only action": protocol(f"action slow({CHOICES})\n  when {NEVER}\n  s.x := 0").replace(
        "fair action go\n", "fair action go\n  when s.x > 0\n"
    ),
    "a guard": protocol(f"action slow\n  when {TRUE}\n  s.x := 0"),
    "an update": protocol(f"action slow\n  s.x := if {TRUE} then 0 else 1"),
    "an invariant": protocol(f"invariant Slow\n  {TRUE}"),
    "an invariant of a later state": protocol(f"invariant Slow\n  s.x < 2 or {TRUE}"),
    "calls with ever different arguments": protocol(
        f"let l0(k: 0..{2**48}) = k != s.x - 4\n"
        + "".join(
            f"let l{n + 1}(k: 0..{2**48}) = l{n}(k) and l{n}((k + {2**n}) mod {2**48})\n"
            for n in range(48)
        )
        + "invariant Slow\n  l48(0)"
    ),
    "a step property": protocol(f"step Slow\n  {TRUE}"),
    "reachable": protocol(f"reachable Slow\n  not {TRUE}"),
    "a constraint": protocol("") + f"  constraint {TRUE}\n",
    "a sequential object": protocol(
        "object Slow\n  state\n    n: 0..3 = 0\n  operation read(): bool\n"
        f"    returns {CONSTANT}\n\n"
        "action ask\n  call slow.read() by 0\n  return true by 0\n\nlinearizable slow: Slow"
    ),
    "init": protocol(f"init\n  {TRUE}"),
    "an initial value": protocol("").replace("= 0\n", f"= if {CONSTANT} then 0 else 1\n", 1),
    "stops when": protocol(f"stops when {TRUE}").replace(
        "fair action go\n", "fair action go\n  when s.x < 3\n"
    ),
}
"""The search or the random runs do not end."""

AFTER_THE_SEARCH = {
    "liveness": protocol(f"liveness Slow\n  always eventually {TRUE}"),
    "always possible": protocol(f"always possible Slow\n  {TRUE}"),
    "the choices of liveness": protocol(
        f"liveness Slow\n  forall {CHOICES} where size(a union b) > 40: eventually s.x == 1"
    ),
}

CONSTANTS = {
    "an axiom": protocol(f"axiom Slow\n  {CONSTANT}"),
    "a `where` of liveness that may have no value": protocol(
        f"liveness Slow\n  forall {CHOICES} where (the n in 0..16: n == size(c)) > 16:"
        " eventually s.x == 1"
    ),
    "a parameter": protocol("param SLOW: bool") + f"  SLOW = {CONSTANT}\n",
}
"""Resolving does not end."""

ABSTRACT = protocol("").replace("Endless", "Abstract")


def refining(mapped: str) -> str:
    """A counter that refines the one in `abstract.model`, whose `s.x` is the given expression."""
    text = protocol(f"refines Abstract with (s.x = {mapped})")
    return text.replace("\nstate\n", '\nimport "./abstract.model" (Abstract)\n\nstate\n', 1)


SLOW_TRACE = protocol(
    f"action slow({CHOICES})\n  when not ({NEVER})\n  s.x := 3\n\ninvariant Low\n  s.x < 3"
)
"""The violation is seen at once, but its trace needs all steps of the initial state."""

SLOW_BLAME = protocol(
    "invariant Low\n  exists a in subset of 1..13, b in subset of 1..13: size(a union b) > 13 + s.x"
)
"""Machine code goes through 2^26 choices in a moment; the interpreter needs minutes."""
