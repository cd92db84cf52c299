"""The plugin fails the designs of `tests/cases/passes` that a search alone would let pass."""

from __future__ import annotations

import pytest

from tests.cases.passes.files import path_of


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("case", "test", "text"),
    [
        ("false_lemma_line", "small", "Facts fails after 2 steps"),
        ("scenario_ignores", "incident", "it violates `OneHolder`"),
        ("vacuous_invariant", "small", "`Durable`, which is never triggered"),
    ],
)
def test_the_check_fails_alone(project: pytest.Pytester, case: str, test: str, text: str) -> None:
    project.makefile(".model", design=path_of(case).read_text("utf-8"))
    run = project.runpytest(f"design.model::{test}")
    run.assert_outcomes(failed=1)
    assert text in " ".join(run.stdout.str().split())
