"""Line breaks and local names, both of which can change the meaning of TLA+."""

from __future__ import annotations

from modelcheck.engines.tla import build
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.layout import block, render
from modelcheck.engines.tla.printing import TlaPrinter

S = tla.StateVariable("S")


def text(expr: tla.Expr) -> str:
    return render(block(TlaPrinter.of_module({S: "S"}).layout(expr)))


def test_an_inner_name_does_not_shadow_an_outer_one() -> None:
    outer, inner = tla.BoundName("x"), tla.BoundName("x")
    expr = build.for_all(outer, S, build.exists(inner, outer, build.equal(inner, outer)))
    assert text(expr) == r"\A x \in S : \E x_2 \in x : x_2 = x"


def test_a_quantifier_does_not_swallow_the_next_conjunct() -> None:
    x = tla.BoundName("x")
    expr = build.all_of([build.implies(S, build.exists(x, S, x)), S])
    assert text(expr) == r"(S => \E x \in S : x) /\ S"


def test_a_line_breaks_only_beyond_100_columns() -> None:
    assert len(text(build.equal(S, tla.Quoted("a" * 94)))) == 100
    assert text(build.equal(S, tla.Quoted("a" * 95))).startswith('S =\n  "a')


def test_an_item_continues_to_the_right_of_its_bullet() -> None:
    long = "a" * 90
    expr = build.all_of([build.any_of([build.equal(S, tla.Quoted(long)), S]), S])
    assert text(expr).splitlines() == [r"/\ \/ S =", f'        "{long}"', r"   \/ S", r"/\ S"]
