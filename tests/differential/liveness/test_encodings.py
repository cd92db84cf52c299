"""Finite faults, assumptions, `exists` and `~> always`, against encodings that use none of them.

    a finite fault                    needs `not calm`, and a fair action sets `calm`
    if always eventually a            a fair action, enabled where `a` is false, meets the goal
    if eventually always a            the same, with strong fairness
    exists n: eventually always p     a fair action for each n, enabled where `p` is, meets the goal
    p ~> always q                     an action may set `armed` where `p` is true

`python -m tests.differential.liveness.test_encodings FIRST LAST` prints the verdicts of some seeds.
"""

import re
import sys
from collections import Counter
from random import Random
from typing import NamedTuple

import pytest

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.outcome import VIOLATED, Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from tests.loading import load
from tests.markers import nightly_after
from tests.searching import plain_search

STATE = """protocol P
sort N
state
  each N
    on: bool = false
  s
    turn: N? = none
    level: 0..2 = 0
    used: 0..3 = 0
"""
OBSERVER = """  o
    calm: bool = false
    left: bool = false
    armed: bool = false
"""
AT_FIRST = ["true", "not n.on", "s.turn != n", "s.turn == none"]
GUARDS = [*AT_FIRST, "n.on", "s.turn == n", "s.level > 0"]
UPDATES = [
    *("n.on := true", "n.on := false", "n.on := not n.on", "s.turn := n", "s.turn := n"),
    *("s.turn := none", "s.level := (s.level + 1) mod 3", "s.level := min(2, s.level + 1)"),
]
FAIRNESS = ["", "fair ", "fair ", "fair ", "strongly fair "]
OF_ALL = ["s.turn != none", "s.level == 2", "s.level < 2", "(exists k in N: k.on)", "s.level != 1"]
OF_ONE = ["{}.on", "not {}.on", "s.turn == {}", "s.turn != {}", "({0}.on or s.turn == {0})"]


class Line(NamedTuple):
    """A line of a property, and the actions and the line of its encoding."""

    text: str
    assumptions: str
    actions: str
    encoded: str


def condition(random, names):
    if names and random.random() < 0.75:
        return random.choice(OF_ONE).format(random.choice(names))
    return random.choice(OF_ALL)


def leaving(name, parameters, guard, *, is_strong=False):
    fairness = "strongly fair" if is_strong else "fair"
    return f"{fairness} action {name}{parameters}\n  when {guard}\n  o.left := true\n"


def random_line(random):
    outer = ["me"] if random.random() < 0.35 else []
    assumed, assumptions = [], ""
    for number in range(random.choice([0, 0, 1, 1, 2])):
        is_lasting, has_own = random.random() < 0.5, random.random() < 0.4
        term = condition(random, outer + ["a"] * has_own)
        words = "eventually always" if is_lasting else "always eventually"
        assumed.append(f"{'forall a in N: ' * has_own}{words} {term}")
        parameters = "(a in N)" * has_own
        assumptions += leaving(f"unmet{number}", parameters, f"not ({term})", is_strong=is_lasting)
    p, q = condition(random, outer), condition(random, outer)
    stays = f"{condition(random, ['e'])} and {random.choice(['true', 'true', q])}"
    arm = f"action arm\n  when {p}\n  o.armed := true\n"
    settle = leaving("stay", "(e in N)", stays)
    claim, actions, encoded = random.choice(
        [
            *[(f"exists e in N: eventually always {stays}", settle, "eventually o.left")] * 3,
            *[(f"{p} ~> always {q}", arm, f"eventually always o.left or not o.armed or {q}")] * 2,
            (f"{p} ~> {q}", "", f"{p} ~> o.left or {q}"),
            (f"eventually {q}", "", f"eventually o.left or {q}"),
            (f"always eventually {q}", "", f"always eventually o.left or {q}"),
            (f"eventually always {q}", "", f"eventually always o.left or {q}"),
        ]
    )
    assumption = f"if {', '.join(assumed)} then " if assumed else ""
    return Line(
        f"{'forall me in N: ' * len(outer)}{assumption}{claim}", assumptions, actions, encoded
    )


def random_design(random):
    lines = []
    for number in range(random.randint(3, 5)):
        if number >= 2 and random.random() < 0.6:
            lines.append(f"fault a{number}(n in N) finitely often")
        else:
            lines.append(f"{random.choice(FAIRNESS)}action a{number}(n in N)")
        lines.append(f"  when {random.choice(GUARDS if number else AT_FIRST)}")
        if number and random.random() < 0.25:
            lines += ["  when s.used < 3", "  limit s.used < 1", "  s.used += 1"]
        lines += [
            f"  {update}" for update in {u[:5]: u for u in random.sample(UPDATES, 2)}.values()
        ]
    return "".join(f"{line}\n" for line in lines)


def check_of(text, members):
    return load(f"{text}stops when true\ncheck c\n  N = {members}\n  expect holds\n")["c"]


def encoding_holds(design, actions, line, members, engine):
    design = design.replace(" finitely often\n", "\n  when not o.calm\n")
    own = re.sub(r"\bme\b", "o.me", f"{actions}liveness P\n  {line}\n")
    chosen = "    me: N in N\n" if "o.me" in own else ""
    calm = "fair action calm\n  o.calm := true\n"
    check = check_of(f"{STATE}{OBSERVER}{chosen}{design}{calm}{own}", members)
    return plain_search(check, engine=engine, keep_going=True)["P"].verdict is Verdict.HOLDS


def compare(seed, encoded_by="reference"):
    """Compare the verdicts on three lines about a random design, and return their kinds."""
    random = Random(seed)
    limited, members = random_design(random), random.choice([2, 2, 3])
    design = re.sub(r"  limit .*\n", "", limited)
    lines = {f"P{number}": random_line(random) for number in range(3)}
    claims = "".join(f"liveness {name}\n  {line.text}\n" for name, line in lines.items())
    text = STATE + design + claims
    check = check_of(text, members)
    reference = plain_search(check, engine="reference", keep_going=True)
    native = plain_search(check, engine="native", keep_going=True)
    beyond = plain_search(
        check_of(STATE + limited + claims, members), engine="reference", keep_going=True
    )
    kinds = []
    for name, line in lines.items():
        ours, theirs = reference[name], native[name]
        assert (ours.verdict, ours.reason, ours.steps) == (
            theirs.verdict,
            theirs.reason,
            theirs.steps,
        ), text
        is_violated = ours.verdict in VIOLATED
        holds = encoding_holds(
            design, line.assumptions + line.actions, line.encoded, members, encoded_by
        )
        assert holds != is_violated, (name, text)
        is_vacuous = ours.reason is UndecidedReason.UNMET_ASSUMPTION
        if line.assumptions and not is_violated:
            none_stays = encoding_holds(
                design, line.assumptions, "eventually o.left", members, encoded_by
            )
            assert is_vacuous == none_stays, (name, text)
        is_proved = beyond[name].without_limits and beyond[name].without_limits.is_proved
        assert not (beyond[name].is_refuted and not is_violated), (name, limited, claims)
        assert not (is_proved and ours.verdict is not Verdict.HOLDS), (name, limited, claims)
        kinds += ["vacuous" if is_vacuous else ours.verdict.value, *["proved"] * bool(is_proved)]
    return kinds


def random_check(seed, lines):
    """Return a check of a random design without limits, with so many liveness properties."""
    random = Random(seed)
    design = re.sub(r"  limit .*\n", "", random_design(random))
    claims = "".join(f"liveness P{n}\n  {random_line(random).text}\n" for n in range(lines))
    return check_of(STATE + design + claims, 2)


def found_by_runs(seed):
    """Return how many violations random runs find. The reference engine confirms each."""
    check = random_check(seed, lines=6)
    sampled = run_simulation(check, SimulationOptions(3000, seed, 40, keep_going=True)).outcome
    searched = plain_search(check, engine="reference", keep_going=True)
    found, violated = (
        {r.name for r in o.results if r.verdict in VIOLATED} for o in (sampled, searched)
    )
    assert found == violated, seed
    return len(found)


@pytest.mark.parametrize("seeds", nightly_after(1, [range(2), range(2, 16)]))
def test_random_runs_find_the_same_violations(seeds):
    assert sum(map(found_by_runs, seeds))


def tally(seeds):
    engines = ("native", "reference", "reference", "reference")
    return Counter(kind for seed in seeds for kind in compare(seed, engines[seed % 4]))


@pytest.mark.slow
def test_each_form_equals_its_encoding_in_both_engines():
    assert {"holds", "livelocks", "vacuous"} <= tally(range(1, 4)).keys()


@pytest.mark.nightly
def test_more_models():
    assert {"holds", "blocks", "livelocks", "vacuous", "proved"} <= tally(range(4, 28)).keys()


def test_new_random_models(new_seeds):
    tally(new_seeds)


if __name__ == "__main__":
    print(tally(range(int(sys.argv[1]), int(sys.argv[2]))))
