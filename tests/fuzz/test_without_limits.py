"""No random design that hangs is proved to hold without its limits.

Each design has an exact finite twin, which needs no limit. There are two families:

    gaps      counters and messages stay within a distance of the leading counter, so the twin can
              count modulo a larger number
    messages  old messages and the entries of old terms stay for ever, but the design asks only
              whether a term is the current one. So the twin has two sets of flags

Each is tried with a liveness property, and with its goal as `always possible`.
`test_loops.py` has a third family.
`python -m tests.fuzz.test_without_limits FIRST LAST` prints the figures.
"""

import re
import sys
from collections import Counter
from random import Random

import pytest

from modelcheck.checking.hangs.loops.search import Examination
from modelcheck.checking.search import search
from modelcheck.core.results.outcome import VIOLATED
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits
from tests.loading import load
from tests.markers import nightly_after
from tests.searching import search_without_proofs

FLAGS = ("g.flag", "not g.flag", "not g.done", "g.pc == 0", "g.pc == 1", "g.pc != 2")
UPDATES = (
    ("g.flag := true", "g.flag := false", "g.flag := not g.flag"),
    ("g.done := true", "g.done := true", "g.done := g.flag", "g.done := false"),
    ("g.pc := 0", "g.pc := 1", "g.pc := 2"),
)
GOALS = (
    "eventually g.done",
    "always eventually g.done",
    "eventually always g.done",
    "g.flag ~> g.done",
    "always eventually g.pc == 1",
)
KINDS = (*6 * ["fair action"], "strongly fair action", "action", "fault")


def both(line):
    return line, line


def action(random, number, parameters, lines):
    """Return the lines of an action, each for the design and for the twin."""
    kind = random.choice(KINDS if number else KINDS[:-1])
    budget = " at most 1" if kind == "fault" else ""
    has_update = any(line and not line.startswith("when") for line, _ in lines)
    rows = random.sample(UPDATES, random.choice((1, 1, 2, 0) if has_update else (1, 2)))
    lines = [*lines, *(both(random.choice(row)) for row in rows)]
    header = tuple(f"{kind} a{number}{own}{budget}" for own in parameters)
    return [header, *(tuple(line and f"  {line}" for line in pair) for pair in lines)]


def texts(heads, lines, goals):
    flags = "    flag: bool = false\n    done: bool = false\n    pc: 0..2 = 0\n"
    return tuple(
        f"protocol P\nparam MAX: int = 4\ntype Term = 0..MAX\n{head}{flags}"
        + "".join(f"{pair[side]}\n" for pair in lines if pair[side])
        + f"stops when true\nliveness L\n  {goals[side]}\ncheck c\n  expect holds\n"
        for side, head in enumerate(heads)
    )


def gaps_pair(seed):
    random = Random(seed)
    distance = random.choice((2, 3, 4))
    modulus = distance + 2 + distance % 2  # even, and each number in use has its own remainder
    counters = ("g.a", "g.b", "g.c")

    def lag(number):
        return f"((g.a - {number} + {modulus}) mod {modulus})"

    def condition(numbers):
        x, y = random.sample(numbers, 2)
        compare = random.choice(("<", "<=", "==", "!=", ">", ">="))
        offset = random.choice((0, 0, 1, 2, 3))
        direct = random.choice((f"{x} + {offset} {compare} {y}", f"{offset} {compare} {y} - {x}"))
        others = (*FLAGS, "empty(g.net)", "not empty(g.net)", f"{x} mod 2 == 0", f"{x} in g.net")
        between = (
            f"(exists t in Term: {x} < t and t < {y} and t not in g.net)",
            f"(exists t in 0..{modulus - 1}: {lag(x)} > {lag('t')} and {lag('t')} > {lag(y)}"
            " and t not in g.net)",
        )
        comparison = direct, f"{lag(y)} + {offset} {compare} {lag(x)}"
        return random.choice((*5 * [comparison], *3 * [both(random.choice(others))], between))

    lines = []
    for number in range(random.randint(4, 6)):
        form = random.choice(("", "", "", "message", "message", "term")) if number else ""
        numbers = (*counters, "m") if form else counters
        x, y = random.choice(counters[1:]), random.choice(numbers)
        count = random.choice((0, 1, 1) if number else (0, 0, 1))
        body = [tuple(f"when {side}" for side in condition(numbers)) for _ in range(count)]
        parameters = both("(m in g.net)" if form else "")
        if form == "term":
            parameters = "(m in Term)", f"(m in 0..{modulus - 1})"
            body.insert(0, (f"when {x} < m and m <= g.a", f"when {lag('m')} < {lag(x)}"))
        if not number:
            near = [f"g.a - {n} < {distance}" for n in ("g.b", "g.c", "m")]
            twin = [f"{lag(n)} < {distance}" for n in ("g.b", "g.c", "m")]
            pattern = "when {} and {} and (forall m in g.net: {})"
            body += [(pattern.format(*near), pattern.format(*twin)), ("limit g.a < MAX", "")]
            body += [("g.a += 1", f"g.a := (g.a + 1) mod {modulus}")]
        else:
            follow = [(f"when {x} < g.a", f"when {x} != g.a")]
            follow += [(f"{x} += 1", f"{x} := ({x} + 1) mod {modulus}")]
            sent = x if form == "message" else y
            body += random.choice(
                (follow, follow, [both(f"{x} := {y}")], [both(f"g.net += {sent}")], [])
            )
            body += [both("g.net -= m")] if form == "message" and random.random() < 0.85 else []
        lines += action(random, number, parameters, body)
    own = (
        "always eventually g.b == g.a",
        "always eventually empty(g.net)",
        "g.b != g.a ~> g.b == g.c",
    )
    heads = (
        "state\n  g\n" + "".join(f"    {x}: {numbers} = 0\n" for x in "abc")
        + f"    net: set of {numbers} = {{}}\n"
        for numbers in ("Term", f"0..{modulus - 1}")
    )  # fmt: skip
    return texts(heads, lines, both(random.choice((*GOALS, *own))))


def messages_pair(seed):
    random = Random(seed)
    form = random.choice(("set", "map", "group"))
    cell = {"set": "", "map": "g.sent[{}]", "group": "{}.sent"}[form].format

    def has(term, flag):
        return f"{flag} in {cell(term)}" if form != "set" else f"Message({term}, {flag}) in g.sent"

    def condition():
        flag = random.choice(("true", "false", "g.flag"))
        old = f"(exists u in Term: u < g.term and {has('u', flag)})"
        if form == "set" and random.random() < 0.5:
            old = f"(exists o in g.sent: o.term < g.term and o.flag == {flag})"
        found = random.choice(
            (
                both(random.choice(FLAGS)),
                (has("g.term", flag), f"{flag} in g.now"),
                (old, f"{flag} in g.old"),
                (has("g.mine", flag), f"{flag} in (if g.is_mine then g.now else g.of_mine)"),
                ("g.mine == g.term", "g.is_mine"),
            )
        )
        negation = random.choice(("", "", "not "))
        return tuple(f"when {negation}({side})" for side in found)

    lines = []
    for number in range(random.randint(4, 6)):
        body = [condition() for _ in range(random.choice((0, 1, 1) if number else (0, 0, 1)))]
        parameters = both("")
        flag = random.choice(("true", "false", "g.flag"))
        does = (
            random.choice(("send", "send", "take", "join", "old", "old", "")) if number else "next"
        )
        if number == 1:
            does = "send"
        if does == "next":
            body += [("limit g.term < MAX", ""), ("g.term += 1", "g.old += g.now")]
            body += [("", "g.now := {}"), ("", "g.is_mine := false")]
            body += [("", "g.of_mine := if g.is_mine then g.now else g.of_mine")]
            # In the design every step of this action changes the state.
            body += [("", "g.odd := not g.odd")]
        elif does in ("send", "take"):
            change = "+=" if does == "send" else "-="
            own = f"g.sent {change} Message(g.term, {flag})"
            body += [
                (
                    own if form == "set" else f"{cell('g.term')} {change} {flag}",
                    f"g.now {change} {flag}",
                )
            ]
        elif does == "join":
            body += [("g.mine := g.term", "g.is_mine := true")]
        elif does == "old":
            parameters = "(t in Term)", ""
            guard = f"when t < g.term and {has('t', flag)}"
            if form == "set" and random.random() < 0.5:
                parameters, guard = (
                    ("(m in g.sent)", ""),
                    f"when m.term < g.term and m.flag == {flag}",
                )
            body += [(guard, f"when {flag} in g.old")]
        added = action(random, number, parameters, body)
        if does == "old":  # one fairness instance for all old messages, as in the twin
            added[0] = tuple(
                line.replace("strongly fair ", "").replace("fair ", "") for line in added[0]
            )
        lines += added
    sent = {
        "set": "    sent: set of Message = {}\n",
        "map": "    sent: map Term to set of bool = {}\n",
        "group": "",
    }[form]
    group = "  each Term\n    sent: set of bool = {}\n" if form == "group" else ""
    design = f"type Message(term: Term, flag: bool)\nstate\n{group}  g\n{sent}"
    design += "    term: Term = 0\n    mine: Term = 0\n"
    twin = "state\n  g\n    is_mine: bool = true\n    odd: bool = false\n"
    twin += "".join(f"    {name}: set of bool = {{}}\n" for name in ("now", "old", "of_mine"))
    own = (f"always eventually {has('g.term', 'true')}", "always eventually true in g.now")
    return texts((design, twin), lines, random.choice((*map(both, GOALS), own)))


FAMILIES = {"gaps": gaps_pair, "messages": messages_pair}


def as_possible(text):
    """Demand only that the goal stays within reach."""
    return re.sub(r"liveness L\n  (.* ~>|(always |eventually )+)", "always possible L\n  ", text)


FAMILIES |= {
    f"possible {name}": lambda seed, pair=pair: tuple(map(as_possible, pair(seed)))
    for name, pair in FAMILIES.items()
}


def compared(family, seed):
    """Return what the twin does and what is proved of the design. Fail if they contradict."""
    design, twin = FAMILIES[family](seed)
    outcome = search_without_proofs(load(twin)["c"], Limits(states=30_000))
    if not outcome.complete:
        return "too large", ""
    hangs = outcome["L"].verdict in VIOLATED
    examination = Examination(load(design)["c"], "L", holds=True, deadline=Deadline())
    result = examination.prove()
    finding = "holds" if result.is_proved else "doubt" if result.may_fail else "nothing"
    if not result.is_proved and (found := examination.find_loop()) and found.loop.is_proved:
        finding = "loop"
    if finding == "nothing" and examination.doubt() is not None:
        finding = "doubt"
    assert finding != ("holds" if hangs else "loop"), f"seed {seed}:\n{design}\n{twin}"
    return "hangs" if hangs else "live", finding


@pytest.mark.parametrize("family", nightly_after(3, FAMILIES))
@pytest.mark.parametrize("seeds", nightly_after(1, [range(12), range(12, 60)]))
def test_no_hang_is_proved_to_hold_and_most_live_designs_are(family, seeds):
    tally = Counter(compared(family, seed) for seed in seeds)
    assert tally["live", "holds"] > tally["live", "doubt"] + tally["live", "nothing"]
    # A dead end is proved only if few states follow it, and no map is keyed by a counter.
    found = tally["hangs", "loop"] + tally["hangs", "doubt"] * (family == "possible messages")
    assert found > tally["hangs", "nothing"]


@pytest.mark.parametrize("family", nightly_after(3, FAMILIES))
def test_no_hang_is_proved_to_hold_for_new_seeds(family, new_seeds):
    for seed in new_seeds:
        compared(family, seed)


ABSTRACT = """protocol L
state
  g
    flag: bool = false
    done: bool = false
    pc: 0..2 = 0
action any(flag in bool, done in bool, pc in 0..2)
  g.flag := flag
  g.done := done
  g.pc := pc
liveness Goal
  {}
"""


@pytest.mark.parametrize("engine", nightly_after(1, ["reference", "native"]))
@pytest.mark.parametrize("seeds", nightly_after(1, [range(5), range(5, 30)]))
def test_a_refinement_has_the_verdict_of_the_liveness_that_it_claims(seeds, engine, here):
    for seed in seeds:
        goal = GOALS[seed % len(GOALS)]
        (here / f"abstract{seed}.model").write_text(ABSTRACT.format(goal))
        mapping = ", ".join(f"g.{name} = g.{name}" for name in ("flag", "done", "pc"))
        claims = (
            f"liveness L\n  {goal}\n",
            f'import "./abstract{seed}.model" (L)\nrefines L with ({mapping}) and its liveness\n',
        )
        design = gaps_pair(seed)[0].replace("MAX: int = 4", "MAX: int = 2")
        design = design.replace(
            "stops when", "action start\n  when g.a == 0\n  g.pc := 1\nstops when"
        )
        files = (load(re.sub(r"liveness L\n.*\n", claim, design)) for claim in claims)
        own, refined = (
            (result.verdict, result.at_limit is None, result.without_limits is None)
            for file in files
            for result in [search(file["c"], SearchOptions(engine=engine, keep_going=True))["L"]]
        )
        assert own == refined, f"seed {seed}"


def _print_figures(first, last):
    for family in FAMILIES:
        seeds = {}
        for seed in range(first, last):
            seeds.setdefault(compared(family, seed), []).append(seed)
        for row, found in sorted(seeds.items()):
            print(family, *row, len(found), found[:5], sep="\t", flush=True)


if __name__ == "__main__":
    _print_figures(*map(int, sys.argv[1:]))
