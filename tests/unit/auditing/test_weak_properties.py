"""Alternatives of a property that no check needs, unused volatility, and sorts of one member."""

from __future__ import annotations

import pytest

from modelcheck.auditing import searches
from modelcheck.auditing.findings import weak_properties
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.checking.variants.variants import Variants
from tests.loading import load
from tests.reporters import StopWhen
from tests.searching import plain_search

from .models import TANK, audited, changed, default

JOB = """\
protocol Job

type Result = 0..3

state
  worker
    up: bool = true
    done: bool = false
    result: Result? = none

fair action finish
  when worker.up and not worker.done
  worker.done   := true
  worker.result := 1

fault crash at most 1
  worker.up := false

stops when true

{property}

check small
  faults none
  expect holds
"""

DONE = "(if worker.done then 1 else 0)"
WITH_CRASH = "\ncheck crashing\n  expect holds\n"
SAFE = "invariant HasResult\n  worker.done implies worker.result == 1"
FINISHES = "liveness Finishes\n  eventually worker.done or not worker.up"


def reported(text: str, id: str, *checks: str) -> list[str]:
    """The code that each open finding or remark with this id points at."""
    audit = audited(text, *checks, strict=False, larger=0, max_faults=0)
    diagnostics = [*(each.diagnostic for each in audit.open_findings), *audit.remarks]
    return [each.primary.span.text for each in diagnostics if each.id == id]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("declaration", "expected"),
    [
        (FINISHES, ["not worker.up"]),
        (
            "invariant P\n  worker.done implies worker.result == 1 or not worker.up",
            ["not worker.up"],
        ),
        ("invariant P\n  worker.result is some(r) implies r in {1, 2}", ["2"]),
        ("invariant P\n  worker.result is some(r) implies r >= 1", ["r >= 1"]),
        ("invariant P\n  worker.result is some(r) implies r <= 1", ["r <= 1"]),
        ("invariant P\n  worker.result is some(r) implies r <= 2", ["r <= 2"]),
        ("invariant P\n  worker.result is some(r) implies r < 3", ["r < 3"]),
        ("invariant P\n  worker.result is some(r) implies r < 2", []),
        ("invariant P\n  worker.result is some(r) implies r >= 0", []),
        (f"invariant P\n  worker.result is some(r) implies r <= {DONE} + 1", [f"r <= {DONE} + 1"]),
        (f"invariant P\n  worker.result is some(r) implies r <= 2 * {DONE} + 1", []),
        # Both alternatives are needed.
        ("invariant P\n  worker.result == 1 or not worker.done", []),
        # Without the first alternative, the second is not well-typed.
        ("invariant P\n  worker.result == none or worker.result < 2", []),
        # Under a negation or on the left of `implies`, `false` would weaken the property.
        ("invariant P\n  not (worker.result == 2 or not worker.up)", []),
        ("invariant P\n  (worker.done or not worker.up) implies worker.result == 1", []),
    ],
)
def test_an_alternative_that_is_never_needed_is_reported(declaration, expected):
    file = load(JOB.format(property=declaration))
    target = MutationTarget.of(plain_search(file["small"], engine="reference"), {})
    found, undecided = weak_properties.weak_properties(file, Variants(), [target])
    assert ([each.primary.span.text for each in found], undecided) == (expected, [])


@pytest.mark.nightly
@pytest.mark.slow
def test_an_alternative_is_not_reported_if_another_check_needs_it():
    assert reported(JOB.format(property=FINISHES), "weak-property") == ["not worker.up"]
    text = JOB.format(property=FINISHES) + WITH_CRASH
    assert reported(text, "weak-property") == []
    assert reported(text, "weak-property", "small") == []


def test_no_alternative_is_tried_after_the_audit_is_stopped(monkeypatch):
    tried = []
    monkeypatch.setattr(weak_properties, "_is_well_typed", lambda *given: tried.append(given))
    text = JOB.format(property=FINISHES) + WITH_CRASH
    audit = audited(text, reporter=StopWhen(lambda at: at.stage == "stronger properties"))
    assert (tried, audit.verdict) == ([], "undecided")


def raising_memory_error(_variants, _check, _names):
    raise MemoryError


def stopping_at_a_limit(variants, check, names):
    return searches.decide(variants.within(1).with_options(engine="reference"), check, names)


@pytest.mark.parametrize("decide", [raising_memory_error, stopping_at_a_limit])
def test_an_alternative_without_a_verdict_is_no_pass(monkeypatch, decide):
    monkeypatch.setattr(weak_properties, "decide", decide)
    audit = default(changed(TANK, ("<= 2", "< 3")), larger=0)
    assert (audit.verdict, audit.findings) == ("undecided", ())
    assert [(gap.description, gap.at.line) for gap in audit.caveats.open] == [
        ("it is undecided whether `Safe` also holds with `< 2` here", 14)
    ]


def test_a_comment_accepts_an_alternative_without_a_verdict(monkeypatch):
    monkeypatch.setattr(weak_properties, "decide", raising_memory_error)
    audit = default(changed(TANK, ("<= 2", "< 3  # audit(weak-property): known")), larger=0)
    assert (audit.verdict, audit.warnings) == ("clean", ())


def test_a_comment_accepts_an_alternative():
    text = JOB.format(property=f"{FINISHES}  # audit(weak-property): crashes come later")
    assert reported(text, "weak-property") == []


@pytest.mark.slow
def test_volatile_state_needs_a_lose():
    text = JOB.format(property=SAFE).replace("    done:", "    volatile done:") + WITH_CRASH
    assert len(reported(text, "never-lost")) == 1
    with_lose = text.replace("worker.up := false", "worker.up := false\n  lose worker")
    assert reported(with_lose, "never-lost") == []


@pytest.mark.slow
@pytest.mark.parametrize(("members", "expected"), [(1, ["Client"]), (2, [])])
def test_a_sort_needs_two_members_in_some_check(members, expected):
    text = JOB.format(property=SAFE).replace("type Result", "sort Client\ntype Result")
    text = text.replace("  faults none", "  Client = 1")
    text += f"\ncheck other\n  Client = {members}\n  expect holds\n"
    assert reported(text, "check-too-small") == expected
