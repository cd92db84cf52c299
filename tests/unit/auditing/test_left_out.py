"""A clean audit names what its mutants could not test."""

from __future__ import annotations

import pytest

import modelcheck

from .models import (
    TANK,
    audited,
)

WITH_ALARM = TANK.replace("state\n", "param ALARM: bool = false\nstate\n").replace(
    "= 0\n", "= 0\n    rings: bool = false\n"
)
FILL = "  tank.level += 1\n"


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "line"),
    [
        (
            {
                FILL: f"{FILL}  if ALARM\n    tank.rings := true\n",
                "<= 2": "<= 2 and not tank.rings",
            },
            13,
        ),
        (
            {FILL: f"{FILL}  warns: tank.rings := true\n", "  expect": "  without warns\n  expect"},
            12,
        ),
        ({FILL: f"  when not ALARM or tank.rings\n{FILL}"}, 11),
    ],
    ids=["branch", "rule", "guard"],
)
def test_code_that_every_check_switches_off_is_an_assumption(changes, line):
    text = WITH_ALARM
    for old, new in changes.items():
        text = text.replace(old, new)
    assert audited(text).caveats.assumptions == (
        f"the code in line {line}, which has no effect in the audited checks, is right",
    )


def test_a_limit_that_only_a_mutant_reaches_is_an_assumption():
    text = TANK.replace("when tank.level < 2", "when tank.level != 2\n  limit tank.level < 2")
    audit = audited(text)
    assert audit.outcomes[0].caveats.assumptions == ()
    assert "limit tank.level < 2" in audit.caveats.assumptions


def test_an_accepted_mutant_without_a_verdict_is_an_assumption():
    text = TANK.replace("0..3", "0..999999").replace("tank.level <= 2", "tank.level < 999999")
    text = text.replace("level < 2", "level != 2  # audit(survivor): the tank is large")
    audit = audited(text, lines=[8], states=10)
    assert audit.verdict == "clean"
    assert audit.caveats.assumptions == (
        "the unfinished mutants of line 8, which a comment accepts, would be no findings",
    )


@pytest.mark.parametrize("larger", [0, 1])
def test_the_result_says_if_no_larger_instance_was_asked_for(larger):
    report = modelcheck.describe(audited(TANK, larger=larger))
    assert ("no larger instance was tried" in report) == (larger == 0)
