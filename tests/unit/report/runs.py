"""Models whose one run is as long and as wide as one likes."""

from __future__ import annotations


def relay(steps: int, lanes: int, name: str = "", doc: str = "A baton goes round.") -> str:
    """Every step takes a message and sends one; `name` makes names longer."""
    return f"""## {doc}
protocol Relay
type Runner = 1..{lanes}
type Baton{name}(to: Runner, leg: 0..{steps})
state
  each Runner
    legs{name}: 0..{steps} = 0
  channel track
    batons: set of Baton{name} up to 1 = {{Baton{name}(1, 0)}}
## {doc}
action carry{name}(b in track.batons where b.leg < {steps})
  track.batons -= b
  track.batons += Baton{name}(b.to mod {lanes} + 1, b.leg + 1)
  b.to.legs{name} += 1
## {doc}
invariant Short{name}
  forall b in track.batons: b.leg < {steps}  # {doc}
## {doc}
check it
  expect Short{name} fails in {steps} steps
"""


def hostile() -> str:
    """400 steps, 60 lanes, names of 10,000 letters, markup and right-to-left text."""
    markup = "</script><script>alert(1)</script><!-- <img src=x onerror=alert(2)> ]]> &amp;"
    return relay(400, 60, "x" * 10_000, f"{markup} שלום עולם مرحبا")
