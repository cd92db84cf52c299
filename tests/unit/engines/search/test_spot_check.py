"""The interpreter notices when the native engine has searched another model than the user's."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.engines.native import engine
from modelcheck.engines.native.search.prepare import prepare
from tests.command import run
from tests.loading import load
from tests.searching import plain_search

MODEL = """\
protocol Counter
state
  s
    n: 0..99 = 0
    padding: bool = false
action up
  when s.n < 50
  s.n += 1
stops when s.n >= 40
invariant Low
  s.n < 60
check c
  expect holds
"""
WIDE = MODEL.replace("bool = false", "seq of 0..255 up to 9 = []")


def miscompile(monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    """Make the native engine compile `text`, whatever model it is given."""
    model = load(text)["c"].model
    monkeypatch.setattr(engine, "prepare", lambda _, *others: prepare(model, *others))


@pytest.mark.parametrize(
    ("compiled", "old", "new", "finding"),
    [
        (MODEL, "< 50", "< 70", "has missed a state after `up`"),
        (WIDE, "< 50", "< 70", "has missed a state after `up`"),
        (MODEL, "99 = 0", "99 = 55", "has missed an initial state"),
        (MODEL, "< 60", "< 50", "verdict on `Low`"),
        (MODEL, ">= 40", ">= 70", "verdict on `deadlock`"),
        (MODEL.replace("< 60", "< 5"), "< 5\n", "< 60\n", "rejects the trace of `Low`"),
    ],
    ids=["step", "wide step", "initial state", "invariant", "deadlock", "false failure"],
)
def test_wrong_code_is_an_internal_error(
    monkeypatch: pytest.MonkeyPatch, compiled: str, old: str, new: str, finding: str
) -> None:
    miscompile(monkeypatch, compiled)
    with pytest.raises(EnginesDisagree, match=finding):
        plain_search(load(compiled.replace(old, new))["c"])


def test_the_command_prints_no_verdict_and_saves_a_reproducer(
    monkeypatch: pytest.MonkeyPatch, here: Path
) -> None:
    miscompile(monkeypatch, MODEL)
    (here / "counter.model").write_text(MODEL.replace("< 50", "< 70"), "utf-8")
    ran = run("check", "counter.model")
    assert ran.code == 70 and "PASS" not in ran.out
    (saved,) = here.glob("modelcheck-bug-counter-*")
    assert (saved / "command.txt").read_text("utf-8") == "modelcheck check counter.model c\n"
    assert (saved / "counter.model").is_file()


@pytest.mark.nightly
def test_the_work_for_an_expensive_state_is_bounded() -> None:
    line = "forall a in 0..9999, b in 0..999: a + b + s.n >= 0"
    assert plain_search(load(MODEL.replace("s.n < 60", line))["c"])
