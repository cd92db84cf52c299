"""Measures the step that takes a message and answers it, as the message type grows.

    python -m benchmarks.messages

Some different messages are on their way, of the 60 greatest values; each is answered with the next
value in that ring. So there are as many states as ways to choose them, whatever the type's size.
"""

from __future__ import annotations

from math import comb

from modelcheck import api
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.native.memory import available_memory
from modelcheck.native.search.breadth_first import explore
from modelcheck.native.search.prepare import combinations, prepare

RING = 60
SIZES = RING, 65, 100, 1_000, 100_000
KINDS = "set", "bag", "map"

_COLLECTION = """
    flying: {kind} of Message up to {flying} = {{m | m in LOW..LOW + {flying} - 1}}
action answer(m in network.flying where next(m) not in network.flying)
  network.flying -= m
  network.flying += next(m)
"""
_MAP = """
    flying: map Message to bool = each m in Message: LOW <= m and m < LOW + {flying}
action answer(m in Message where network.flying[m] and not network.flying[next(m)])
  network.flying[m] := false
  network.flying[next(m)] := true
"""
_REPEATS = 5


def counts(flying: int) -> tuple[int, int]:
    """States, and steps: a value is on its way, the next is not, the others are anywhere."""
    return comb(RING, flying), RING * comb(RING - 2, flying - 1)


def check_of(kind: str, values: int, flying: int) -> Check:
    """The model with so many messages on their way, which expects its counts."""
    states, steps = counts(flying)
    text = (
        f"protocol Answers\ntype Message = 0..{values - 1}\nparam LOW: int = {values - RING}\n"
        f"let next(m: Message): Message = if m == {values - 1} then LOW else m + 1\n"
        "state\n  channel network"
        + (_MAP if kind == "map" else _COLLECTION).format(kind=kind, flying=flying)
        + f"check it\n  expect holds, distinct {states}, generated {steps + 1}\n"
    )
    return api.load_source(api.decode("answers.model", text.encode()))["it"]


def measure(kind: str, values: int) -> tuple[int, list[float]]:
    """The words of a state, and nanoseconds a step of optimised code with 1 and 2 threads."""
    flying = 2 if kind == "map" and values > 10_000 else 4  # or it takes gigabytes
    prepared = prepare(check_of(kind, values, flying).model)
    program, (states, steps) = prepared.program, counts(flying)
    if program.better is not None:
        program.native, program.better = program.better(available_memory()), None
    first = combinations(prepared.lowered, program.native)

    def search(threads: int) -> float:
        found = explore(program, first, Limits(), decided=lambda _: False, threads=threads)
        assert (found.counts.distinct, found.counts.generated) == (states, steps + 1)
        return 1e9 * found.seconds / steps

    return program.shape.words, [min(search(n) for _ in range(_REPEATS)) for n in (1, 2)]


def main() -> None:
    print("| kept in a | values | words | ns a step | 60 = 1 | with 2 threads | 60 = 1 |")
    print("|---|" + "--:|" * 6)
    for kind in KINDS:
        measured = {values: measure(kind, values) for values in SIZES}
        for values, (words, times) in measured.items():
            pairs = zip(times, measured[RING][1], strict=True)
            cells = " | ".join(f"{own:,.0f} | {own / least:,.1f}" for own, least in pairs)
            print(f"| {kind} | {values:,} | {words:,} | {cells} |")


if __name__ == "__main__":
    main()
