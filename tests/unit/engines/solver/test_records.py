"""Records that hold sets, maps and sequences are equal if their contents are, at any size.

The model-written designs in `records/` are proved, and a mistake in each gets a counterexample.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.queries import ProofOptions
from modelcheck.proving.decide import decide
from tests.loading import load

from .proof_checks import is_proved

DESIGNS = Path(__file__).with_name("records")

MISTAKES = {
    "clocks": ("history.all += Update(n, joined)", "history.all += Update(n, m.clock)"),
    "entries": ("leader.log[i + 1 ..]", "leader.log[i..]"),
    "quorums": ("  when not n.leads\n", ""),
    "ranked": ("-= Request(n, Node minus {n})", ":= {}"),
    "replicas": ("b.isr     := meta.isr", "b.isr     := meta.isr union {b}"),
    "votes": ("where x in m.voters", "where x in m.voters or x == n"),
}
"""For each design, a text and its wrong replacement."""


def designs(*in_ci: str) -> Iterable[Any]:
    return [
        pytest.param(name, marks=() if name in in_ci else pytest.mark.nightly) for name in MISTAKES
    ]


@pytest.mark.slow
@pytest.mark.parametrize("name", designs("ranked"))
def test_a_design_is_proved(name: str) -> None:
    is_proved(DESIGNS / f"{name}.model", "Any")


@pytest.mark.slow
@pytest.mark.parametrize("name", designs("clocks"))
def test_a_mistake_gets_a_counterexample(name: str) -> None:
    text = (DESIGNS / f"{name}.model").read_text()
    right, wrong = MISTAKES[name]
    assert text.count(right) == 1
    options = ProofOptions(suggest=False, self_check=False)
    (result,) = decide(load(text.replace(right, wrong)), None, options)
    assert result.verdict in (ProofVerdict.VIOLATED, ProofVerdict.NOT_INDUCTIVE)
    assert any(step.counterexamples for step in result.steps)


@pytest.mark.slow
@pytest.mark.parametrize("name", designs("quorums"))
def test_a_second_solver_confirms_the_certificate(name: str, tmp_path: Path) -> None:
    from .second_solver import answer, certified

    for each in certified(DESIGNS / f"{name}.model", "Any", tmp_path):
        assert answer(tmp_path / "Any" / each["file"], "enum-inst") == each["answer"], each
