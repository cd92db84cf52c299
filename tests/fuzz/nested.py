"""Draws models about values inside values: a set of sequences of records with a map, and so on.

A drawn type has three variants: `A` as drawn, `B` with more numbers and more room, and `I` with
`int` for its numbers. A model has variables of `A` and `B`, and a few of the declarations in
`nested.txt`, which order, convert and pass such values, or stand at an edge: empty, constant, or
without a value. A declaration that the language refuses for the drawn type is left out.
"""

from __future__ import annotations

import re
from pathlib import Path
from random import Random

from attrs import frozen

from modelcheck.core.model.model import AlwaysPossible, Check, Liveness, Refinement
from modelcheck.engines.native.layout import Unsupported
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests import outcomes
from tests.differential.native.agreement import compare
from tests.fuzz.generate.loading import resolve_files

DECLARATIONS = Path(__file__).with_suffix(".txt").read_text("utf-8").strip().split("\n\n")[1:]
SIZES = 1, 2, 2, 3, 3, 3, 5, 13, 63, 64, 65, 100, 1000
_IN_A_MODEL = 6


@frozen
class Shape:
    """A type: a range of `size` numbers, or something with room for `size` of `inner`."""

    kind: str
    size: int
    inner: Shape | None = None

    @property
    def depth(self) -> int:
        return 0 if self.inner is None else 1 + self.inner.depth

    @property
    def values(self) -> float:
        """At most how many there are."""
        if self.inner is None:
            return self.size
        inner = min(self.inner.values, 1e6)
        if self.kind == "bits":
            return 2 ** min(inner, 99)
        return 3 * inner + 1 if self.kind in ("option", "union") else (inner + 1) ** self.size

    def declared(self) -> str:
        """The types `A0`, `B0`, `I0` of the numbers, `A1` and so on of what is around them."""
        n, size = self.depth, self.size
        if self.inner is None:
            return f"type A0 = 0..{size - 1}\ntype B0 = -1..{size}\ntype I0 = int\n"
        text = self.inner.declared() + f"type K{n} = 1..{max(1, size)}\n"
        for variant in "ABI":
            of, room = f"{variant}{n - 1}", size + (variant != "A")
            forms = f"No{n} | One{n}(it: {of}) | Two{n}(flag: bool, it: {of})"
            written = {
                "option": f"{of}?",
                "bits": f"set of {of}",
                "map": f"map K{n} to {of}",
                "union": forms if variant == "A" else f"A{n}",
            }.get(self.kind, f"{self.kind} of {of} up to {room}")
            text += f"type {variant}{n} = {written}\n"
        return text

    def term(self, rnd: Random, number: str | None = None) -> str:
        """A value of the variant `A`; some of its numbers are `number`, if that is given."""
        n, inner = self.depth, self.inner
        if inner is None:
            ends = [str(each) for each in (0, self.size // 2, self.size - 1)]
            return rnd.choice(ends + 3 * [number] if number else ends)
        one, other = inner.term(rnd, number), inner.term(rnd, number)
        match self.kind:
            case "option":
                return rnd.choice(("none", one, one))
            case "union":
                return rnd.choice((f"No{n}", f"One{n}({one})", f"Two{n}(true, {one})"))
            case "map":
                return f"(each k{n} in K{n}: if k{n} == 1 then {one} else {other})"
            case _:
                listed = ", ".join([one, other][: min(self.size, rnd.choice((0, 1, 2, 2)))])
                return f"[{listed}]" if self.kind == "seq" else f"{{{listed}}}"


def _shape(rnd: Random) -> Shape:
    shape = Shape("range", rnd.choice(SIZES))
    for _ in range(rnd.choice((1, 1, 1, 2, 2, 3))):
        kind = rnd.choice(("option", "union", "bits", "set", "bag", "seq", "map"))
        shape = Shape(kind, rnd.choice((0, 1, 2, 2, 2, 3, 3, 8)), shape)
    return shape


def _filled(text: str, shape: Shape, rnd: Random) -> str:
    """With something drawn for each `$name`."""
    numbers = shape
    while numbers.inner is not None:
        numbers = numbers.inner
    size = rnd.choice(SIZES)
    holes = {
        "constant": lambda: shape.term(rnd),
        "value": lambda: shape.term(rnd, "v.n"),
        "open": lambda: shape.term(rnd, "same(v.n)"),
        "every": lambda: "A" if shape.values < 10_000 else "{v.a, v.c}",
        "last": lambda: str(numbers.size - 1),
        "size": lambda: str(size),
    }
    return re.sub(r"\$(\w+)", lambda hole: holes[hole[1]](), text)


_BASE = """
let same(n: int): int = n
state
  v
    n: A0 = 0
    a: A = $constant
    c: A = $constant
    b: B = $constant
"""
_MOVES = """
fair action turn(n in {0, $last})
  v.n := n
  v.a := $value
  v.c := v.a
"""
_CHECK = "check it\n  expect holds\n"


def draw(seed: int) -> tuple[str, Check]:
    """The text of the model of this number, and its check."""
    rnd = Random(seed)
    while True:
        shape = _shape(rnd)
        types = shape.declared() + "".join(f"type {v} = {v}{shape.depth}\n" for v in "ABI")
        base = types + _filled(_BASE + _MOVES, shape, rnd)
        wider = base.replace("type A0 = 0..", "type A0 = -1..")
        chosen = [_filled(each, shape, rnd) for each in rnd.sample(DECLARATIONS, _IN_A_MODEL)]
        head = f'protocol Nested\nimport "./wider.model" (Wider)\n{base}'
        while chosen:
            groups = [group for each in chosen for group in _GROUP.findall(each)]
            rest = [_GROUP.sub("", each) for each in chosen]
            text = "\n".join([head.replace("state\n", "state\n" + "".join(groups)), *rest, _CHECK])
            try:
                files = {"main.model": text, "wider.model": f"protocol Wider\n{wider}"}
                return text, resolve_files(files).check("it")
            except SpecError as refused:
                lines = {_line(each.primary.span) for each in refused.diagnostics if each.primary}
                kept = [each for each in chosen if lines.isdisjoint(each.split("\n"))]
                chosen = kept if kept != chosen else []


_GROUP = re.compile(r"^state\n((?:  .*\n)+)", re.MULTILINE)


def _line(span) -> str:
    text = span.source.text
    return text[text.rfind("\n", 0, span.start) + 1 :].partition("\n")[0]


def agree(seed: int) -> None:
    """Native code and the referee say the same of the first states, and of what needs all."""
    text, check = draw(seed)
    try:
        compare(check.model, 8)
        if any(
            isinstance(each, Liveness | Refinement | AlwaysPossible)
            for each in check.model.properties
        ):
            outcomes.compare(check, ({"keep_going": True}, Limits(states=150)), threads=(1,))
    except Exception as error:
        if _is_too_wide(error):
            return
        error.add_note(f"seed {seed}:\n{text}")
        raise


def _is_too_wide(error: Exception) -> bool:
    """Whether this is the limit that docs/explanation/engine.md names, reported with its place."""
    limit = "1,048,576 bits"
    if isinstance(error, SpecError):  # a whole check turns Unsupported into a diagnostic
        return all(each.primary and limit in each.headline for each in error.diagnostics)
    return isinstance(error, Unsupported) and error.span is not None and limit in error.what
