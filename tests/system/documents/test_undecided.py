"""The page on `UNDECIDED` quotes each cause that the code has, and no other."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import get_args

import pytest

from modelcheck.core.results import reasons
from modelcheck.pipelines.proofs import run as pipeline_proofs
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.support.limits import Stop, StopReason
from tests.command import run

ROOT = Path(__file__).parents[3]
PACKAGE = ROOT / "modelcheck"
PAGE = (ROOT / "docs" / "how-to" / "undecided.md").read_text("utf-8")

QUOTED = [
    words
    for cause in re.findall(r"(?m)^- (`.*?): ", PAGE)
    for words in re.findall(r"`([^`]*)`", cause)
]
"""The words of reports by which the page lists its causes."""

WITH_DETAILS = [
    reasons.MayFailBeyond(("n < 3",), "why"),
    reasons.NeedsOneMachine(1),
    reasons.NeedsAllInMemory(1),
    reasons.NotWithinSteps(1),
    reasons.SolverGaveUp(1, "why"),
    reasons.NoFormula("this"),
    reasons.NotInRuns(1),
    reasons.NotInRuns(1, is_goal=True),
    reasons.NotRecovered((), 1, ()),
    reasons.RecoveryUntested("why"),
]

OF_VIOLATIONS = {
    *get_args(reasons.NoTrace),
    *(reasons.Where, reasons.NotInitial, reasons.NotAStep),
    *(reasons.MappedOutside, reasons.AbstractLiveness),
}

OTHER_COMMANDS = {
    "auditing/": "audit.md",
    "frontends/api/audits.py": "audit.md",
    "pipelines/incidents/": "audit.md",
    "conformance/drive/": "drive.md",
    "conformance/": "check-logs.md",
    "pipelines/proofs/": "pipelines.md",
    "core/results/proof.py": "proofs.md",
    "proving/uncovered_checks.py": "proofs.md",
    "core/results/matrix.py": "matrix.md",
}
"""The files whose gaps are not those of `check`, and the page to which ours leaves them."""


def typed_causes() -> list[str]:
    stops = stop_texts(Stop(reason, 1) for reason in StopReason)
    return [*map(reason_text, [*reasons.UndecidedReason, *WITH_DETAILS]), *stops]


@cache
def sources() -> dict[str, str]:
    return {p.relative_to(PACKAGE).as_posix(): p.read_text("utf-8") for p in PACKAGE.rglob("*.py")}


def gaps() -> Iterator[tuple[str, str, str]]:
    """Yield the file of each `Gap(...)`, and the source text of its name and its description."""
    for path, text in sources().items():
        if "Gap(" not in text or not re.search(r"results\.caveats import", text):
            continue
        values = {}  # the first text that each name has got in the current function
        nodes = (node for node in ast.walk(ast.parse(text)) if hasattr(node, "lineno"))
        for node in sorted(nodes, key=lambda node: node.lineno):
            match node:
                case ast.FunctionDef():
                    values = {}
                case ast.Assign([ast.Name(name)], value):
                    values.setdefault(name, ast.unparse(value))
                case ast.Call(ast.Name("Gap"), [name, description, *_]):
                    written = ast.unparse(description)
                    yield path, ast.unparse(name), values.get(written, written)


def is_quoted(cause: str) -> bool:
    return any(words in cause for words in QUOTED)


def test_each_reason_and_each_stop_is_on_the_page() -> None:
    kinds = {*map(type, WITH_DETAILS), reasons.UndecidedReason, reasons.Stopped, *OF_VIOLATIONS}
    assert kinds == set(get_args(reasons.Reason)), "give a new reason a line on the page"
    assert [cause for cause in typed_causes() if not is_quoted(cause)] == []


def test_each_gap_of_a_check_is_on_the_page() -> None:
    own = [text for path, _, text in gaps() if not path.startswith(tuple(OTHER_COMMANDS))]
    assert own and [text for text in own if not is_quoted(text)] == []
    assert [page for page in OTHER_COMMANDS.values() if page not in PAGE] == []


def test_the_page_quotes_only_what_a_report_can_say() -> None:
    printing = ("report/", "checking/", "explaining/", "frontends/")
    code = (text for path, text in sources().items() if path.startswith(printing))
    said = "\n".join([*typed_causes(), *code])
    assert [words for words in QUOTED if words not in said] == []


def test_each_gap_of_overlapping_calls_has_its_name_in_the_reference() -> None:
    from modelcheck.conformance.drive.call_evidence import _GAPS

    files = "conformance/drive/call_evidence.py", "conformance/drive/races/"
    names = " ".join(name for path, name, _ in gaps() if path.startswith(files))
    page = (ROOT / "docs" / "reference" / "overlaps.md").read_text("utf-8")
    listed = re.findall(r"(?m)^\| `[A-Z]+\.(\w+)`", page)
    assert set(listed) == {*re.findall(r"\}\.(\w+)'", names), *_GAPS}


def test_the_guide_to_pipelines_has_the_cap_on_the_search_before_a_proof() -> None:
    assert pipeline_proofs._MOST_STATES == 5_000_000
    assert "five million states" in (ROOT / "docs" / "how-to" / "pipelines.md").read_text("utf-8")


@pytest.mark.parametrize("phrase", ["undecided", "why is my check UNDECIDED?"])
def test_explain_prints_every_cause(phrase: str) -> None:
    out = run("explain", *phrase.split(), COLUMNS="100").out
    assert out.startswith("# Why is my check UNDECIDED?")
    assert [words for words in QUOTED if f"`{words}`" not in out] == []


def test_the_advice_on_a_search_that_does_not_finish_has_the_syntax_of_a_sampled_check() -> None:
    assert "`expect no failure in 50000 runs`" in run("explain", "does-not-finish").out
