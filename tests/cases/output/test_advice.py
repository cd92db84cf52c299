"""Advice is about something that the user can do, and that would help."""

from __future__ import annotations

from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.model.capacities import SIZES
from modelcheck.core.results.progress import NOTHING, Decided
from modelcheck.report.checks.unfinished import decided_note
from modelcheck.support.diagnostics import SpecError
from tests.command import run
from tests.loading import load

GROWING = """\
protocol Growing
import "network.model" (Fifo)
use Fifo(Message = bool) as net
action ping
  GUARD
  net.send(true)
stops when true
check c
  FAULTS
  expect holds
"""


@pytest.mark.parametrize(
    ("guard", "faults", "line", "advice"),
    [
        ("", "", 4, "add a `limit` to the action"),
        (
            "when empty(net.ready)",
            "faults net.duplicate = finite",
            3,
            "give the fault a budget in the check, such as `faults net.duplicate = 1`",
        ),
    ],
)
def test_growth_in_a_library_points_at_the_users_file(
    guard: str, faults: str, line: int, advice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(SIZES, "capacity", (3, 7))
    file = load(GROWING.replace("GUARD", guard).replace("FAULTS", faults))
    with pytest.raises(SpecError) as raised:
        modelcheck.check(file, "c", engine="reference")
    (error,) = raised.value.diagnostics
    span = error.primary.span
    assert (error.id, span.source.path, span.line) == ("keeps-growing", "example.model", line)
    assert error.help[0] == advice


@pytest.mark.parametrize(
    ("formula", "is_whole"),
    [
        ("(eventually a.p == a.q)", True),
        ("forall b in bool: ((always eventually a.p))", True),
        ("a.q == (eventually a.p)", False),
        ("(always eventually a.p) == a.q", False),
        ("(a.p ~> a.q) != a.p", False),
        ("(eventually a.p) or a.q", False),
    ],
)
def test_only_parentheses_around_a_whole_formula_can_go(formula: str, is_whole: bool) -> None:
    state = "state\n  a\n    p: bool = false\n    q: bool = false\n"
    with pytest.raises(SpecError) as raised:
        load(f"protocol P\n{state}liveness L\n  {formula}\n")
    assert raised.value.diagnostics[0].help[0].startswith("remove the parentheses") is is_whole


def test_a_check_is_not_told_to_leave_out_all_that_it_has() -> None:
    def note(*holding: str) -> str:
        return decided_note(evolve(NOTHING, decided=Decided(holding, ("Ends",))), "")

    assert note().endswith("only Ends is still open; check Ends at a smaller size")
    assert "add `without Ends`" in note("Safe")


def test_random_runs_have_no_rate_of_states(here: Path) -> None:
    text = "protocol P\nstate\n  d\n    n: 0..1 = 0\naction turn\n  d.n := 1 - d.n\n"
    text += "invariant I\n  d.n < 2\ncheck c\n  expect no failure in 5 runs of 5 steps\n"
    (here / "dial.model").write_text(text, "utf-8")
    out = run("check", "dial.model", "--stats").out
    assert "steps/s" in out and "states/s" not in out


WITH = """\
protocol With
type Pair(a: 0..3, b: 0..3)
state
  box
    p: Pair = Pair(0, 0)
let next(p: Pair): Pair =
  if p.a == 0 then
    Pair(1, p.b)
    with (b = 1)
  else p
effect with(p: Pair)
  box.p := p
action go
  when box.p.a == 0
  with(next(box.p))
stops when true
reachable Both
  box.p == Pair(1, 1)
check c
  expect holds
"""


def test_a_record_update_may_begin_a_line(here: Path) -> None:
    (here / "with.model").write_text(WITH, "utf-8")
    assert run("check", "with.model", "--engine", "reference").code == 0
    assert run("format", "with.model").code == 0
    assert run("check", "with.model", "--engine", "reference").code == 0
