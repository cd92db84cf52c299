"""The reports of the shipped protocols, and the tour, fit a terminal of 80 columns."""

from __future__ import annotations

import pytest

from modelcheck.core.model.model import sampling_of
from modelcheck.explaining.runs.results import explain_result
from modelcheck.frontends.commands.record import worth_keeping
from modelcheck.frontends.commands.tour import Tour
from modelcheck.report.checks import summary
from modelcheck.report.fit import fit
from modelcheck.report.trace.table import table
from modelcheck.support.text import command_line
from tests.markers import release_after
from tests.rendering import report
from tests.terminal import on_terminal, too_wide

from .catalog import sweep
from .mechanisms import outcome, shipped_protocol

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once


def test_a_shipped_trace_fits() -> None:
    code, shown = on_terminal("trace", "fencing/fenced_leader", "read_before_fence")
    assert code == 0 and "violated[step]" in shown
    assert too_wide(shown) == []


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("name", sweep())
def test_every_report_fits_and_a_long_trace_has_at_most_four_lines_a_step(name: str) -> None:
    file = shipped_protocol(name)
    columns = summary.columns_for(((e.name, e.expectations) for e in file.checks), file.reachable)
    for check in file:
        found = outcome(name, check)
        texts = [summary.line(found, columns, 80), *summary.remarks(found)]
        for each in worth_keeping(file, found):
            explained = explain_result(found.check, each)
            command = command_line(["modelcheck", "trace", name, check, each.name])
            texts.append(report(found, explained, command=command, width=80))
            if check != "larger":
                lines = table(explained.explanation.trace, width=80).splitlines()
                assert max(map(len, lines)) <= 80
                steps = len(each.trace.steps)
                # Like `larger`, a check with random runs has far wider states.
                is_sampled = sampling_of(found.check.expectations)
                assert is_sampled or steps < 15 or len(lines) <= 4 * steps, check
        text = "\n".join(texts)
        # Breaking a line of an excerpt would move its carets, so those must fit as they are.
        assert [line for line in too_wide(text) if line.lstrip(" 0123456789")[0] == "|"] == []
        assert too_wide(fit(text, 80)) == []


@pytest.mark.nightly
@pytest.mark.parametrize(
    "chapter", release_after(4, [each.number for each in Tour.read("en").chapters])
)
def test_every_chapter_of_the_tour_fits(chapter: str) -> None:
    code, shown = on_terminal("tour", chapter)
    assert code == 0 and too_wide(shown) == []
