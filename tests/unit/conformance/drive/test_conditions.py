"""A system that ignores a condition fails, wherever the model has written that condition.

Only the required goals are tried here: a random walk must not be what finds the bug.
"""

from __future__ import annotations

from functools import partial
from random import Random
from types import SimpleNamespace

import pytest

import modelcheck
from modelcheck import Mismatch, Undecided
from modelcheck.conformance.drive import campaign, run, shrink
from modelcheck.core.results.result import Status
from modelcheck.frontends.api import driving
from modelcheck.support.deadline import Deadline

from .interpreted import interpreted


@pytest.fixture(autouse=True)
def only_required_goals(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "DEFAULT_STEPS", 0)


# Each of these sets `g.x` to VALUE if CONDITION holds. Most also count the request in `g.odd`, so
# that the variables which change do not give away whether the condition held.
PUT = "action put(t in 0..3)\n  g.odd := not g.odd\n"
LET = "let ok(t: 0..3) = CONDITION\n"
PLACES = {
    "when": "action put(t in 0..3)\n  when CONDITION\n  g.x := VALUE",
    "where": "action put(t in 0..3 where CONDITION)\n  g.x := VALUE",
    "domain": "action put(u in {t | t in 0..3 where CONDITION})\n  let t = u\n  g.x := VALUE",
    "let in when": LET + "action put(t in 0..3)\n  when ok(t)\n  g.x := VALUE",
    "let in where": LET + "action put(t in 0..3 where ok(t))\n  g.x := VALUE",
    "local let": "action put(t in 0..3)\n  let ok = CONDITION\n  when ok\n  g.x := VALUE",
    "quantifier": "action put(u in 0..3)\n  when exists t in 0..3: t == u and (CONDITION)\n"
    "  let t = u\n  g.x := VALUE",
    "if": PUT + "  if CONDITION\n    g.x := VALUE",
    "effect": "effect set(t: 0..3)\n  if CONDITION\n    g.x := VALUE\n" + PUT + "  set(t)",
    "argument": "effect set(t: 0..3, ok: bool)\n  if ok\n    g.x := VALUE\n"
    + PUT
    + "  set(t, CONDITION)",
    "expression": PUT + "  g.x := if CONDITION then VALUE else g.x",
    "let in expression": LET + PUT + "  g.x := if ok(t) then VALUE else g.x",
    "for": "action put(u in 0..3)\n  for t in 0..3 where t == u and (CONDITION)\n    g.x := VALUE",
    "if in for": "action put(u in 0..3)\n  for t in 0..3 where t == u\n"
    "    if CONDITION\n      g.x := VALUE",
}
MODEL = """protocol Moved
state
  g
    x: 0..3 = 0
    y: 0..3 = 0
    odd: bool = false
action turn
  g.y := (g.y + 1) mod 4
{}
check c
  expect holds
"""


def status(write_model, right: str, wrong: str) -> Status:
    """Drive the model `wrong`, as a system, against the model `right`."""
    system = interpreted(modelcheck.load(write_model(MODEL.format(wrong)))["c"].model)
    try:
        return modelcheck.drive(write_model(MODEL.format(right)), "c", system).status
    except (Mismatch, Undecided) as raised:
        return raised.result.status


def random_case(random: Random) -> tuple[str, str, str]:
    """Return a condition, the same with one comparison ignored, and a value to assign.

    Ignoring the comparison changes some step. Every state is reachable through `jump` and `turn`,
    so Python can tell that by trying all values, without anything that `drive` uses.
    """
    while True:
        atoms = [
            f"{left} {random.choice(['==', '!=', '<', '>='])} {random.choice(rights)}"
            for left, rights in (("t", ["g.x", "g.y", "2"]), ("g.y", ["g.x", "3"]), ("g.x", "13"))
        ]
        random.shuffle(atoms)
        outer, inner = random.choices(["and", "or"], k=2)
        shape = f"{{}} {outer} {random.choice(['', 'not '])}({{}} {inner} {{}})"
        right = shape.format(*atoms)
        atoms[random.randrange(3)] = random.choice(["0 == 0", "0 == 1"])
        wrong = shape.format(*atoms)
        value = random.choice(["t", "g.y", "3"])
        differs = f"({right}) != ({wrong}) and {value} != g.x".replace("g.", "")
        values = range(4)
        if any(
            eval(differs, {"t": t, "x": x, "y": y}) for t in values for x in values for y in values
        ):
            return right, wrong, value


def check_random_case(write_model, seed: int) -> None:
    right, wrong, value = random_case(Random(seed))
    for place, text in PLACES.items():
        text = f"action jump\n  g.x := (g.x + 1) mod 4\n{text}".replace("VALUE", value)
        model, system = (text.replace("CONDITION", each) for each in (right, wrong))
        assert status(write_model, model, system) is Status.FAIL, (seed, place, right, wrong)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_moving_a_condition_never_hides_that_it_is_ignored(write_model, seed: int) -> None:
    check_random_case(write_model, seed)


@pytest.mark.nightly
def test_moving_new_conditions_never_hides_that_they_are_ignored(write_model, new_seeds) -> None:
    for seed in new_seeds:
        check_random_case(write_model, seed)


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
def test_a_system_that_respects_the_condition_passes(write_model, place: str) -> None:
    text = PLACES[place].replace("VALUE", "t").replace("CONDITION", "t > g.x or g.y == 3")
    assert status(write_model, text, text) is Status.PASS


TWICE = "let ok(t: 0..3) = t == 0 or g.y != 3\n" + PUT
RELATIVES = {
    "assigned": ("action put(t in 0..3)\n  g.odd := t == 3 and g.y != 3", " and g.y != 3", ""),
    "max": ("action put(t in 0..3)\n  g.x := max(t, g.y)", "max(t, g.y)", "t"),
    "count": (PUT + "  g.x := count n in 1..3: n != t or g.y != 3", "n != t or g.y != 3", "true"),
    "comprehension": (
        PUT + "  g.x := max({n | n in 0..3 where n < 3 or g.y < 3})",
        "y < 3",
        "y < 4",
    ),
    "domain of a count": (PUT + "  g.x := count n in g.y..3: n == 2", "g.y..3", "0..3"),
    "second call": (TWICE + "  g.x := if ok(t) and ok(3 - t) then 1 else 2", "ok(3 - t)", "true"),
    "variant": (
        "type Mood = Calm | Busy(level: 0..3)\nlet mood = if g.y == 0 then Calm else Busy(g.y)\n"
        + PUT
        + "  if mood is Busy(3)\n    g.x := 1\n  else\n    g.x := t",
        "mood is Busy(3)",
        "false",
    ),
    "pattern": (
        "type Level = 0..3\nlet seen: Level? = if g.y == 0 then none else g.y\n"
        + PUT
        + "  g.x := if seen is some(3) then 1 else t",
        "seen is some(3)",
        "false",
    ),
}


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("name", RELATIVES)
def test_a_condition_inside_a_value_is_tested(write_model, name: str) -> None:
    text, old, new = RELATIVES[name]
    assert status(write_model, text, text) is Status.PASS
    assert status(write_model, text, text.replace(old, new)) is Status.FAIL


OWN = {
    "guard": "when g.odd and (g.y != 3 or g.x == 1)\n  g.x := 1",
    "alternative": "when g.odd and (g.y == 3 or g.y == 0 or g.y == 1)\n  g.x := 1",
    "if": "when g.odd\n  if g.y != 3\n    g.x := 1",
    "expression": "when g.odd\n  g.x := if g.y != 3 then 1 else 2",
}
ASK = "action ask\n  g.odd := true\nfair action answer\n  {}\n  g.odd := false"


def answering(write_model, text: str) -> type:
    """Build a system that takes `answer` by itself, as soon as it can."""
    system = interpreted(modelcheck.load(write_model(MODEL.format(text)))["c"].model)

    class Answering(system):
        by_itself, answer = ("answer",), None

        def observe(self):
            system.answer(self)
            return super().observe()

    return Answering


@pytest.mark.slow
@pytest.mark.parametrize("name", OWN)
def test_a_condition_of_a_fair_own_step_is_tested(write_model, name: str) -> None:
    text = ASK.format(OWN[name])
    right = answering(write_model, text)
    wrong = answering(write_model, text.replace("g.y != 3", "true").replace("g.y == 3", "false"))
    path = write_model(MODEL.format(text))
    assert modelcheck.drive(path, "c", right)
    with pytest.raises((Mismatch, Undecided)) as raised:
        modelcheck.drive(path, "c", wrong, patience=0.001)
    assert raised.value.result.failure is not None


def test_a_condition_of_an_unfair_own_step_is_named(write_model) -> None:
    text = ASK.format(OWN["expression"]).replace("fair ", "")
    system = answering(write_model, text)
    result = modelcheck.drive(write_model(MODEL.format(text)), "c", system, waive=["missed-goals"])
    assert "(`g.y != 3` of `answer`)" in result.assumptions[0]


def test_a_condition_is_tested_where_its_effect_is_observed(write_model) -> None:
    text = "action put\n  let ok = g.y mod 2 == 0\n  g.odd := ok\n"
    text += "  g.x := if ok or g.y == 1 then 1 else 2"
    wrong = modelcheck.load(write_model(MODEL.format(text.replace("g.y mod 2 == 0", "true"))))

    class Partial(interpreted(wrong["c"].model)):
        def observe(self):
            return {name: v for name, v in super().observe().items() if name != "g.odd"}

    with pytest.raises(Mismatch):
        modelcheck.drive(write_model(MODEL.format(text)), "c", Partial)


def test_a_channel_as_a_domain_is_stated_as_an_assumption(write_model) -> None:
    text = MODEL.format("action send\n  net.sent += g.y\naction take(m in net.sent)\n  g.x := m")
    text = text.replace("state\n", "state\n  channel net\n    sent: set of 0..3 = {}\n")
    path = write_model(text)
    result = modelcheck.drive(path, "c", interpreted(modelcheck.load(path)["c"].model))
    assert "only messages that are in `net.sent` arrive" in result.assumptions
    assert "assumed: only messages" in str(result)


def verdict_at_speed(write_model, right: str, wrong: str, slowdown: int, **options) -> tuple:
    """Return the status and the calls of a system of which each call takes `slowdown` * 10 ms."""
    system = interpreted(modelcheck.load(write_model(MODEL.format(wrong)))["c"].model)
    clock = SimpleNamespace(now=0.0, monotonic=lambda: clock.now)
    observed = []

    class Slow(system):
        def observe(self):
            clock.now += slowdown / 100
            observed.append(self.state)
            return super().observe()

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(campaign, "DEFAULT_STEPS", 100)
        for module in (driving, shrink):
            patch.setattr(module, "Deadline", partial(Deadline, clock=clock.monotonic))
        patch.setattr(run, "time", clock)
        try:
            result = modelcheck.drive(write_model(MODEL.format(right)), "c", Slow, **options)
        except (Mismatch, Undecided) as raised:
            result = raised.result
    return result.status, observed[: result.steps]


def check_slow_clock(write_model, seed: int) -> None:
    random = Random(seed)
    right, wrong, value = random_case(random)
    text = f"action jump\n  g.x := (g.x + 1) mod 4\n{random.choice(list(PLACES.values()))}"
    model = text.replace("VALUE", value).replace("CONDITION", right)
    for condition, expected in ((right, Status.PASS), (wrong, Status.FAIL)):
        system = text.replace("VALUE", value).replace("CONDITION", condition)
        at_speed = partial(verdict_at_speed, write_model, model, system)
        fast = at_speed(1)
        assert fast[0] is expected and at_speed(100) == fast, seed
        limited, _ = at_speed(100, seconds=random.randrange(1, 60))
        assert limited in {Status.UNDECIDED, expected} - {Status.PASS}, seed


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_a_slower_clock_gives_the_same_verdict_or_none(write_model, seed: int) -> None:
    check_slow_clock(write_model, seed)


@pytest.mark.nightly
def test_a_slower_clock_gives_the_same_verdict_for_new_models(write_model, new_seeds) -> None:
    for seed in new_seeds:
        check_slow_clock(write_model, seed)
