"""A check that leaves properties out is a check of the design, but no evidence about these."""

from __future__ import annotations

import pytest

from .models import SEMAPHORE, TANK, changed, default, findings

LIVE = changed(
    TANK,
    ("action", "fair action"),
    ("check small", "liveness Full\n  eventually tank.level == 2\n\ncheck small"),
)
"""`Filled` is on line 16, and `Full` on line 19."""


def without(text: str, name: str) -> str:
    return changed(text, ("  expect holds", f"  without {name}\n  expect holds"))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("name", "line"), [("Full", 19), ("Filled", 16)])
def test_a_property_that_every_check_leaves_out_is_one_finding(name, line):
    audit = default(without(LIVE, name))
    assert findings(audit) == [("missing-property", line)]
    assert audit.findings[0].diagnostic.headline == f"no check expects anything of `{name}`"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("other", "expected"),
    [
        ("expect holds", []),
        ("without capped\n  expect Safe fails", [("missing-property", 19)]),
    ],
    ids=["judged", "kept but not judged"],
)
def test_another_check_must_judge_the_property(other, expected):
    text = changed(without(LIVE, "Full"), ("  when tank", "  capped: when tank"))
    assert findings(default(f"{text}\ncheck other\n  {other}\n")) == expected


def test_a_property_of_a_template_that_is_left_out_is_reported_at_its_use():
    text = without(TANK, "Low.Bounded")
    text += "\ntemplate Limit(n: int)\n  invariant Bounded\n    n != 3\n"
    text += "\nuse Limit(n = tank.level) as Low\n"
    assert findings(default(text)) == [("missing-property", 27)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("three", "is_too_small"),
    [
        ("without AtMostTwo\n  expect holds", True),
        ("without Entered\n  expect AtMostTwo fails", False),
    ],
    ids=["the failing property", "another property"],
)
def test_a_larger_check_covers_its_size_only_for_the_properties_that_it_keeps(three, is_too_small):
    text = changed(SEMAPHORE, ("(count m in Node: m.inside) < 2", "not n.inside"))
    text += "\nreachable Entered\n  exists n in Node: n.inside\n"
    audit = default(f"{text}\ncheck three\n  Node = 3\n  {three}\n")
    assert (("check-too-small", 18) in findings(audit)) == is_too_small


@pytest.mark.parametrize(
    ("line", "id"), [("tank.level <= 3", "tautology"), ("tank.level == 3 implies false", "vacuous")]
)
def test_a_hollow_property_is_found_although_the_first_check_leaves_it_out(line, id):
    text = f"{without(TANK, 'Hollow')}\ncheck other\n  expect holds\n\ninvariant Hollow\n  {line}\n"
    audit = default(text, larger=0)
    assert (id, "Hollow") in [(e.diagnostic.id, e.diagnostic.subject) for e in audit.findings]
