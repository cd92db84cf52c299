"""The design without limits has more values only where a higher bound would give it more."""

import pytest

from modelcheck.checking.hangs.loops.bounds import NAMES_THE_BOUND
from modelcheck.checking.hangs.loops.graph.numbers import TOO_MANY_NUMBERS
from tests.command import run
from tests.loading import load

from .looping import loop_of, proof_of

UP = "action up\n  limit g.a < MAX\n  g.a += 1\n"
END = "fair action end\n  when not g.stuck\n  g.done := true\n"
BOX = (
    "template Box(N: int)\n  state\n    box\n      v: int = 0\n"
    "  {} pick(k in 0..N)\n    when k == box.v + 1\n    limit box.v < MAX\n    box.v := k\n"
    "use Box(N = MAX) as wide\nuse Box(N = {}) as narrow\n"
)


def spoil(condition, parameters=""):
    return f"action spoil{parameters}\n  when {condition}\n  g.stuck := true\n{END}"


def text_of(actions, goal="eventually g.done"):
    return (
        "protocol P\nparam MAX: int = 4\nparam TTL: int = 2\nparam HALF: int = MAX div 2\n"
        "param BIG: bool = MAX > 9\ntype Term = 0..MAX\ntype Level = 1..2\n"
        "type Low = 0..MAX div 2\ntype Few = 0..min(MAX, 6)\ntype Signed = -MAX..MAX\n"
        "state\n  g\n    a: int = 0\n    b: int = 0\n    level: Level = 2\n    signed: Signed = 0\n"
        "    done: bool = false\n    stuck: bool = false\n"
        f"{actions}stops when true\nliveness L\n  {goal}\ncheck c\n  expect holds\n"
    )


HANGS = {
    "a limit reads a variable of a finite type": text_of(
        "fair action up\n  limit g.level + g.a <= MAX\n  g.a += 1\n"
        "fair action end(l in Level)\n  when l == g.level + 1\n  g.done := true\n"
    ),
    "a template is used with the bound and without": text_of(
        UP + BOX.format("fair action", 2), "wide.v > 9 ~> narrow.v > 2"
    ),
    "both uses of a template have the same number": text_of(
        UP + BOX.format("fair action", 4), "narrow.v == 4 ~> narrow.v > 4"
    ),
    "a line has no goal with this bound": text_of(
        UP, "forall k in 1..MAX where k > 4: g.a >= k ~> g.b >= k"
    ),
    "a parameter is half the bound": text_of(UP + spoil("g.a > 9 and g.a <= HALF")),
    "a type ends at half the bound": text_of(UP + spoil("g.a > 9 and g.a == t", "(t in Low)")),
    "a type stops growing": text_of(
        UP + "fair action end(t in Few)\n  when t > 6 + g.a\n  g.done := true\n"
    ),
    "a flag depends on the bound": text_of(UP + spoil("g.a > 9 and BIG")),
    "a type begins at the bound": text_of(
        "action up\n  limit g.signed < MAX\n  g.signed += 1\n"
        + spoil("t < g.signed and t + 9 < 0", "(t in Signed)")
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("text", HANGS.values(), ids=HANGS)
def test_a_design_that_hangs_with_a_higher_bound_is_not_proved(text):
    assert proof_of(load(text)["c"]).reason == NAMES_THE_BOUND


CORRECT = {
    "a limit reads a variable of a finite type": text_of(
        "action set(l in Level)\n  g.level := l\n"
        "action up\n  limit g.level + g.a <= MAX\n  g.a += 1\n" + spoil("g.level > 2")
    ),
    "a limit is a lower bound": text_of(
        UP + "action set(l in Level)\n  g.level := l\n"
        "action down\n  limit g.level > 1\n  g.level -= 1\n" + spoil("g.level > 2")
    ),
    "a template is used with the bound and without": text_of(
        BOX.format("action", 2) + spoil("narrow.v > 2")
    ),
    "a limit reads a parameter of the design": text_of(
        UP + "action renew\n  let end = g.a + TTL\n  limit end <= MAX\n  g.stuck := false\n"
        "action grant(t in 0..TTL)\n  when t >= g.a\n  g.b := t\n" + spoil("g.b > 2")
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("text", CORRECT.values(), ids=CORRECT)
def test_no_loop_takes_a_value_that_the_design_lacks(text):
    assert loop_of(load(text)["c"]) is None


@pytest.mark.parametrize(
    "text",
    [
        text_of(UP + spoil("g.a == 3600000"), "forall k in Term: g.a >= k ~> g.done"),
        text_of(UP + spoil("t > g.a and t == 3600000", "(t in Term)")),
    ],
    ids=["in a goal", "in a step"],
)
def test_the_numbers_below_a_large_constant_are_not_listed(text):
    assert proof_of(load(text)["c"]).reason == TOO_MANY_NUMBERS


@pytest.mark.slow
def test_a_runtime_error_beyond_the_limit_can_show_a_map_of_terms(tmp_path):
    (tmp_path / "m.model").write_text(
        "protocol P\nparam MAX: int = 3\ntype Term = 0..MAX\ntype R(m: map Term to bool, n: Term)\n"
        "state\n  g\n    a: Term = 0\n    r: R = R(each k in Term: false, 0)\n"
        "    done: bool = false\n    stuck: bool = false\n"
        f"{UP}  g.r.m[g.a] := true\n"
        + spoil("g.a > 9 and (the x in {g.r, g.r with (n = g.a)}: true).n > 0")
        + "stops when true\nliveness L\n  eventually g.done\ncheck c\n  expect holds\n"
    )
    ran = run("check", str(tmp_path / "m.model"), "--engine", "reference")
    assert ran.code == 3 and "`the` matches 2 values" in " ".join(ran.out.split())
