"""The trace of each blocked goal of a shipped check shows how the run ends."""

from __future__ import annotations

import re
from typing import Any

import pytest

from modelcheck.core.model.model import ExpectProperty
from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.reference.fair_loop import loop_fairness
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.explanations import for_readers
from tests.rendering import report

from .catalog import FILES, path_of, sweep
from .mechanisms import outcome, shipped_protocol

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once


def _with_blocked_goals() -> list[Any]:
    texts = {name: path_of(name).read_text("utf-8") for name in FILES}
    return sweep(name for name, text in texts.items() if re.search(r"expect .* blocks", text))


@pytest.mark.parametrize("name", _with_blocked_goals())
def test_a_blocked_trace_ends_in_a_fair_loop_or_where_no_action_is_possible(name: str) -> None:
    for check in shipped_protocol(name).checks:
        expected = [each for each in check.expectations if isinstance(each, ExpectProperty)]
        blocked = {each.name: each.steps for each in expected if each.verdict == "blocks"}
        if not blocked:
            continue
        found = for_readers(outcome(name, check.name))
        model = found.check.model
        for goal, steps in blocked.items():
            result = found[goal]
            assert result.verdict is Verdict.BLOCKS and steps in (None, result.steps)
            assert result.trace is not None and replay(model, result.trace) is None
            assert "blocks" in report(found, result)
            if result.is_beyond_limits:  # the run goes on beyond a limit, but stays in its trap
                assert result.trap is not None and result.trap.disabled, (check.name, goal)
                continue
            # This raises UnfairLoop also if the run stays where a fair action is enabled.
            evidence = loop_fairness(Semantics(model), result.trace)
            assert all(each.taken for each in evidence), (check.name, goal)
