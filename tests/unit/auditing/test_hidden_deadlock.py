"""`stops when true` is a finding only if it hides that a protocol hangs which should go on."""

from __future__ import annotations

import pytest

import modelcheck
from modelcheck.checking.variants.variants import Variants

from .models import (
    TANK,
    changed,
    default,
    findings,
)

# A reader gives the lock back, but a writer does not.
LOCK = """\
protocol Lock

type Mode = Free | Read | Write

state
  lock
    mode: Mode = Free
    is_used: bool = false

action take(mode in {Read, Write})
  when lock.mode == Free
  lock.mode := mode
  lock.is_used := true

action release
  when lock.is_used
  lock.is_used := false
  if lock.mode == Read
    lock.mode := Free

stops when true

step Exclusive on take
  not lock.is_used

reachable Written
  lock.mode == Write and lock.is_used

check small
  expect holds
"""
HIDDEN = ("missing-property", 21)


@pytest.mark.slow
@pytest.mark.parametrize("stops", ["true", "lock.is_used or not lock.is_used"])
def test_a_service_that_can_hang_fails(stops):
    audit = default(changed(LOCK, ("when true", f"when {stops}")))
    assert findings(audit) == [HIDDEN]
    assert "stuck without any fault after take(Write), release" in modelcheck.describe(audit)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "changes",
    [
        [("== Read", "!= Free")],
        [("when true", "when lock.mode == Write")],
        [("when true", "when true  # audit(missing-property): a writer is the last client")],
        [("  when lock.is_used", "  limit lock.mode != Write")],
        [("== Read", "!= Free"), ("step", "fault jam at most 1\n  lock.mode := Write\n\nstep")],
    ],
    ids=["no deadlock", "final states", "accepted", "at a limit", "after a fault"],
)
def test_a_service_that_does_not_hang_by_itself_has_no_such_finding(changes):
    text = changed(LOCK, *changes)
    assert HIDDEN not in findings(default(text, max_faults=0, larger=0))


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("raises", [False, True])
@pytest.mark.parametrize(
    ("comment", "gaps"),
    [
        ("", [("it is undecided whether `stops when` hides a deadlock", 21)]),
        ("  # audit(missing-property): a writer is the last client", []),
    ],
)
def test_an_unfinished_search_is_a_gap_unless_it_is_accepted(monkeypatch, raises, comment, gaps):
    search = Variants.search

    def limited(variants, *given):
        if variants.options.until == ("deadlock",):
            if raises:
                raise MemoryError
            variants = variants.within(1).with_options(engine="reference")
        return search(variants, *given)

    monkeypatch.setattr(Variants, "search", limited)
    audit = default(changed(LOCK, ("when true", f"when true{comment}")))
    assert (audit.verdict, audit.warnings) == ("undecided" if gaps else "clean", ())
    assert [(gap.description, gap.at.line) for gap in audit.caveats.open] == gaps


def test_a_protocol_that_ends_gets_only_a_note():
    audit = default(TANK)
    assert audit.verdict == "clean"
    assert "note: `stops when` allows every deadlock" in modelcheck.describe(audit)
