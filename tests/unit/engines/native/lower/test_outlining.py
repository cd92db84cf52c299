"""Unoptimised code has one function for a `let`, where that cannot change a value or an error."""

from __future__ import annotations

import pytest

from modelcheck.core.model.model import Check
from modelcheck.engines.native.lower.program import lower
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.outcomes import NEVER, compare

TEXT = """\
protocol P
param OFF: bool = false
state
  v
    n: 0..7 = 0
    flag: bool = false
    q: seq of 0..7 up to 2 = [1]

let f(k: 0..7, b: bool): bool = {body}

action go(k in 0..7)
  when f({first}, v.flag) or f({second}, not v.flag)
  v.n := k
  v.flag := not v.flag

stops when true

step Changes
  f(v.n, true)' == f(v.n, true)

check c
  expect holds
"""
PLAIN = "b and (count j in 0..7: j + k > v.n + 3) > 2"


def check_of(body: str, first: str, second: str) -> Check:
    text = TEXT.format(body=body, first=first, second=second)
    return loader.load_source(Source("p.model", text))["c"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "first", "second", "functions"),
    [
        pytest.param(PLAIN, "k", "v.n", 2, id="one for all calls"),
        pytest.param(PLAIN, "3", "4", 3, id="one for each constant"),
        pytest.param(f"OFF and {PLAIN}", "k", "v.n", 0, id="none for a constant result"),
        pytest.param(f"{PLAIN} and v.q[k] > 0", "k", "v.n", 0, id="none if it may fail"),
    ],
)
def test_a_let_is_outlined(body: str, first: str, second: str, functions: int) -> None:
    """One of the functions is that of the step property, whose second argument is a constant."""
    check = check_of(body, first, second)
    assert lower(check.model, 0).module.text().count("define internal i64 @outlined") == functions
    assert "@outlined" not in lower(check.model, 2).module.text()
    compare(check, NEVER, threads=(1,))
