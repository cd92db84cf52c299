"""If kept messages rule out deadlock and runtime errors, the random model has none.

The models mix code that meets the conditions with some that does not. They have processes, modules,
the library's network and inferred bounds. Each is tested in two ways: by a search of the model, and
on pairs of states, reachable or not, which tests the argument itself far more often.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable
from random import Random
from typing import Any

import pytest

from modelcheck.checking.kept_messages import may_exclude_errors, variant_of
from modelcheck.core.analysis.kept_messages.deadlock import NEVER_STUCK
from modelcheck.core.analysis.kept_messages.variant import carried_over, kept_sets
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import ERROR_KINDS, Check, Invariant, Reachable
from modelcheck.core.model.types import Map, Seq, Set, Type, Union
from modelcheck.core.model.values import State, values_of
from modelcheck.core.results.outcome import violated_in
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search.dispatch import search
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.keeping import excludes_errors
from tests.loading import load
from tests.markers import nightly_after

# `K` stands for a random number, `S` for a random one of the sets, and `E` for a risky number.
SETS = ["net.s", "net.s", "net.s", "net.box[0]", "net.box[p.y mod 2]", "n.inbox"]
LOCAL = ["p.x == K", "p.y != K", "p.x < 2", "p.x <= p.y", "not n.up", "true", "true", "true"]
RISING = ["K in S", "not empty(S)", "has(S, K)", "(exists q in S: q > p.x)", "size(S) >= 2"]
RISKY = [
    "(K in S or E > 0)",
    "(K in S and E > 0)",
    "(empty(S) implies E > 0)",
    "(exists q in S: [1, 0][q + 1] > 0 or q == 2)",
    "positive(size(S))",
]
WRITES = [
    *3 * ["p.x := K", "p.x := min(p.x + 1, 2)", "p.y := K", "n.up := true", "S += K", "S += K"],
    *["post(K)", "post(p.x)", "p.seen := K", "p.own += K", "p.own -= K", "lose n", "lose p"],
    "p.own += K\n  p.own -= K",
    "if p.z == 1\n    p.z += 1\n    p.z -= 1",
    "if p.z == 1\n    p.z += 1\n    lose p",
    "if p.z < 2\n    p.z += 1",
    "for o in Node\n    o.inbox += K",
    "if p.y == K\n    S += K\n  else\n    p.y := K",
    "S -= K",
]
RARE = [
    "S -= E",
    "net.box[p.x] -= K",
    "if E > 0\n    S -= K",
    "if K in S\n    S -= K",
    "if K not in S\n    net.s -= K",
    "net.s := {}",
    "net.s += {q | q in net.box[0]}",
    "net.s := {q | q in net.s where q != K}",
    "for o in 0..1\n    net.s := net.box[o] union {K}",
]
STOPS = ["false", "p.x == K", "p.x != K", "p.x == 2", "p.x > 0 and empty(S)", "p.x == K or K in S"]

HEAD = """sort Node
state
  p
    x: 0..2 = 0
    volatile y: 0..2 = 0
    volatile z: 0..2 = 0
    volatile own: set of 0..2 = {{}}
    ghost seen: 0..2 = 0
  each Node
    volatile up: bool = false
    volatile inbox: set of 0..2 = {{}}
  channel net
    s: set of 0..2{capacity} = {first}
    box: map 0..1 to set of 0..2 = {{}}{unbounded}
let has(all: set of 0..2, one: 0..2) = one in all
let positive(k: 1..3) = k > 0
effect post(m: 0..2)
  net.s += m
"""
UNBOUNDED = """
  tab
    total: int = 0
    log: seq of 0..2 = []
  channel far
    numbers: set of int = {}"""

# A line with ` | ` stands for a random one of its alternatives.
FEATURES = {
    "process": """process client(w in Node)
  let tries = 0
  loop | while tries < 2
    action request
      net.s += K | w.inbox += K | p.seen := tries | post(tries)
    either
      action reply(m in net.s) | action reply(m in w.inbox) | action reply(m in 0..1)
        net.s -= m | w.inbox -= m
        p.y := m | p.seen := m | post(m)
    or
      action give_up | fault give_up | fault give_up at most 1
    let tries = min(tries + 1, 2) | let tries = 0 | let tries = 1
""",
    "module": """template Relay(Item: type)
  state
    channel line
      queued: set of Item = {}
      last: Item? = none
  let waiting = line.queued
  effect put(item: Item)
    line.queued += item
  action forward(item in line.queued)
    line.queued -= item
    line.last := item | line.last := none | line.queued += item
  stops when true | stops when empty(line.queued) | stops when line.last != none | stops when true
type Bit = 0..1
use Relay(Item = Bit) as relay
action hand_over
  when p.x == K | when true | when 0 in relay.waiting | when K in net.s
  relay.put(0) | relay.put(p.x mod 2) | relay.put(p.x)
""",
    "network": """type Letter = Ask(to: Node) | Tell(value: 0..1)
use Network(Message = Letter) as wire
action ask(n in Node)
  when not n.up | when true | when p.x == K | when Tell(0) in wire.ready
  wire.send(Ask(n))
action answer(m in wire.ready)
  wire.take(m)
  if m is Ask(n)
    wire.send(Tell(0)) | wire.send(Tell(p.x mod 2)) | n.up := true | wire.send(Ask(n))
  elif m is Tell(v)
    p.x := v | p.y := v | post(v) | p.z := v + K
""",
    "inferred": """action count_up
  limit tab.total < 2 | when tab.total < 9 | when tab.total < 2
  tab.total += 1 | tab.total += 8 | tab.total := tab.total + 8
  far.numbers += tab.total | net.s -= tab.total | far.numbers -= tab.total | tab.log += 1
action note(m in far.numbers)
  when len(tab.log) < 2 | when empty(tab.log) | when m > 0 and empty(tab.log)
  far.numbers -= m
  tab.log += 0 | p.y := 1 | p.y := m | p.seen := 1
""",
}

MOST_STATES = 250


def random_model(seed: int) -> tuple[str, list[str]]:
    """Return the text of a model, and the names of its features."""
    random = Random(seed)
    risk = random.choice([0, 0, 1])
    features = random.sample(list(FEATURES), random.choice([0, 1, 1, 1, 2]))

    def test() -> str:
        return random.choice(random.choices([LOCAL, RISING, RISKY], (8, 2, 3 * risk))[0])

    def one_alternative(line: str) -> str:
        indent = line[: len(line) - len(line.lstrip())]
        return (
            line if line.startswith("type") else indent + random.choice(line.strip().split(" | "))
        )

    lines = ["protocol P"]
    if "network" in features:
        lines.append('import "network.model" (Network)')
    capacity = random.choice(["", "", "", " up to 2"])
    first = random.choice(["{}", "{K}", "{K, K}"])
    unbounded = UNBOUNDED if "inferred" in features else ""
    lines.append(HEAD.format(capacity=capacity, first=first, unbounded=unbounded))
    for name in features:
        lines += map(one_alternative, FEATURES[name].splitlines())
    for number in range(random.randint(2, 4) - len(features)):
        source = "net.s" if number == 0 else random.choice([None, None, *SETS[2:]])
        lines.append(f"action a{number}(n in Node" + (f", m in {source})" if source else ")"))
        lines.append(f"  when {random.choice([test(), 'm != K' if source else test()])}")
        if random.random() < 0.15:
            lines.append(f"  limit {random.choice([test(), 'p.seen < 2'])}")
        if source and random.random() < 0.9:
            lines.append(f"  {source} -= m")
        echo = [f"{source} += m", "p.y := m", "post(m)"] if source else []
        lines.append("  " + random.choice(WRITES + 2 * echo))
        if random.random() < 0.1 + 0.25 * risk:
            lines.append("  " + random.choice(RARE))
    guard = random.choice(["true", "true", "true", "E > 0" if risk else "true"])
    budget = random.choice(["", " at most 1", " at most 0"])
    lines.append(f"fault drop(m in net.s){budget}\n  when {guard}\n  net.s -= m")
    if random.random() < 0.3:
        lines.append("fault crash(n in Node) at most 1\n  lose n\n  p.x := K")
    actions = re.sub(r"\bS\b", lambda _: random.choice(SETS), "\n".join(lines))
    lines = ["stops when " + random.choice(STOPS + risk * ["true", "true", "E > 0"])]
    lines.append("invariant Trivial\n  p.x <= 2")
    if random.random() < 0.2:
        lines.append("reachable Goal\n  " + test().replace("not n.up", "true"))
    lines.append(f"check c\n  Node = {random.choice([1, 1, 2])}\n  expect holds")
    if random.random() < 0.1:
        lines.append("  constraint p.x < 2")
    rest = re.sub(r"\bS\b", lambda _: random.choice(SETS[:-1]), "\n".join(lines))
    text = re.sub(r"\bE\b", "[1, 0][p.x + 1]", f"{actions}\n{rest}\n")
    return re.sub(r"\bK\b", lambda _: str(random.randrange(3)), text), features


def any_value(type_: Type, random: Random, density: float) -> Any:
    match type_:
        case Map(key, value):
            return tuple(any_value(value, random, density) for _ in values_of(key))
        case Set(element, bound):
            small = (v for v in values_of(element) if not isinstance(v, int) or 0 <= v <= 2)
            return tuple(v for v in small if random.random() < density)[:bound]
        case Seq(element):
            return tuple(any_value(element, random, density) for _ in range(random.randrange(2)))
        case Union(_, variants):
            number = random.randrange(len(variants))
            fields = variants[number].fields
            return (number, *(any_value(field.type, random, density) for field in fields))
        case _:
            return random.choice([v for v in values_of(type_) if not isinstance(v, int) or v >= 0])


def with_fewer(type_: Type, value: Any, random: Random, share: float) -> Any:
    if isinstance(type_, Map):
        return tuple(with_fewer(type_.value, inner, random, share) for inner in value)
    return tuple(message for message in value if random.random() < share)


def has_no_error(semantics: Semantics, state: State) -> bool:
    """Return true if the state is no deadlock, and nothing in it has a runtime error."""
    model = semantics.model
    steps = list(semantics.successors(state))
    try:
        for prop in model.properties:
            assert isinstance(prop, Invariant | Reachable)
            all(semantics.evaluate(line, state) for line in prop.parts)
        moves = any(semantics.prevents_deadlock(state, step) for step in steps)
        assert model.stops is not None
        return all(step.after for step in steps) and bool(
            moves or semantics.evaluate(model.stops, state)
        )
    except Failed:
        return False


def pairs_of_states(check: Check, random: Random) -> Iterable[bool]:
    """For random states of the variant that pass, yield whether the states that they cover do."""
    model = check.model
    kept = kept_sets(model)
    variant = variant_of(check, kept, carried_over(model, kept), with_errors=True).model
    invariant = variant.property(NEVER_STUCK)
    assert isinstance(invariant, Invariant)
    real = Semantics(model)
    keeping = Semantics(variant, real.evaluators)
    types = [variable.whole_type for variable in model.variables]
    counters = (0,) * len(model.counters)
    for _ in range(25):
        density = random.choice([0.3, 0.7, 1])
        state = (*(any_value(type_, random, density) for type_ in types), *counters)
        if not (has_no_error(keeping, state) and keeping.evaluate(invariant.parts[0], state)):
            continue
        for share in (0, 0.5, 0.8):
            covered = list(state)
            for position in kept:
                covered[position] = with_fewer(types[position], state[position], random, share)
            yield has_no_error(real, tuple(covered))


def examine(seed: int, engine: str = "reference") -> Counter[str]:
    """Assert that no claim about a model is false, and count the claims."""
    text, features = random_model(seed)
    try:
        check = load(text)["c"]
    except SpecError:  # such as writes that always conflict
        return Counter()
    counts = Counter(["models", *features])
    if not may_exclude_errors(check.model):
        return counts
    pairs = list(pairs_of_states(check, Random(seed)))
    assert all(pairs), f"seed {seed}: a covered state has a deadlock or an error\n{text}"
    counts["pairs"] = len(pairs)
    if excludes_errors(check, engine, MOST_STATES):
        real = search(check, SearchOptions(limits=Limits(states=MOST_STATES), engine="reference"))
        assert violated_in(real).isdisjoint(("deadlock", *ERROR_KINDS)), f"seed {seed}\n{text}"
        counts.update(["ruled out", *(f"ruled out with {name}" for name in features)])
    return counts


def examine_all(seeds: Iterable[int], engine: str = "reference") -> Counter[str]:
    return sum((examine(seed, engine) for seed in seeds), Counter())


def test_a_few_random_models_get_only_true_claims() -> None:
    counts = examine_all(range(10))
    assert counts["ruled out"] >= 1 and counts["pairs"] >= 100


@pytest.mark.release
def test_500_random_models_get_only_true_claims() -> None:
    counts = examine_all(range(500))
    assert all(counts[f"ruled out with {name}"] >= 5 for name in FEATURES)


@pytest.mark.parametrize("seeds", nightly_after(1, [range(5), range(5, 20)]), ids=str)
def test_the_engines_rule_out_the_same(seeds: range) -> None:
    native = {seed: examine(seed, "native") for seed in seeds}
    assert native == {seed: examine(seed) for seed in seeds}
    assert any(counts["ruled out"] for counts in native.values())


def test_new_random_models_get_only_true_claims(new_seeds: Iterable[int]) -> None:
    examine_all(new_seeds)
