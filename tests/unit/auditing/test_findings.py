"""Properties, rules and checks that show nothing, and the comments that accept a finding."""

from __future__ import annotations

import re

import pytest

import modelcheck
from modelcheck.explaining.lint.tautology import is_tautology
from tests.command import run
from tests.loading import load

from .models import DRAIN, DRAINED, SEMAPHORE, TANK, audited, findings


def with_property(condition: str) -> str:
    """Add an invariant on line 19."""
    return TANK.replace("check small", f"invariant Extra\n  {condition}\n\ncheck small")


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("condition", "expected"),
    [
        ("tank.level <= 3", [("tautology", 19)]),
        ("tank.level == 1 or tank.level != 1", [("tautology", 19)]),
        ("tank.level != 3", []),
    ],
)
def test_a_property_that_no_state_violates_is_a_tautology(condition, expected):
    assert findings(audited(with_property(condition))) == expected


@pytest.mark.slow
def test_a_check_that_is_too_small_for_a_broken_protocol_to_fail():
    assert {("tautology", 15), ("check-too-small", 18)} <= set(findings(audited(TOO_SMALL)))


@pytest.mark.slow
def test_a_check_is_not_too_small_if_another_one_expects_the_failure():
    text = TOO_SMALL + "\ncheck three\n  Node = 3\n  expect AtMostTwo fails\n"
    assert "check-too-small" not in dict(findings(audited(text)))


@pytest.mark.slow
def test_the_checks_are_too_small_if_only_a_control_needs_a_rule():
    text = SEMAPHORE.replace("  when", "  spare: when true\n  capped: when")
    text = text.replace("< 2", "< 1") + "\ncheck many\n  Node = 5\n  without capped\n"
    text += "  expect AtMostTwo fails\n"

    def ids(text: str) -> list[tuple[str, int]]:
        return findings(audited(text, lines=[11], larger=0))

    assert ("check-too-small", 11) in ids(text)
    with_spare = ids(text.replace("without capped", "without capped, spare"))
    assert with_spare == [("unneeded-rule", 11), ("survivor", 11)]


def test_a_property_that_no_mutant_violates():
    text = with_property("tank.sealed").replace("= 0\n\n", "= 0\n    sealed: bool = true\n", 1)
    assert findings(audited(text)) == [("never-broken", 19)]


CONTROL = """\
protocol Control

state
  box
    n: 0..3 = 0

action up
  capped: when box.n < 2
  idle: when box.n >= 0
  box.n += 1

stops when true

invariant Low
  box.n < 1

invariant Capped
  box.n <= 2

check base
  expect holds, Low fails

check uncapped like base
  without capped
  expect Low fails
"""


@pytest.mark.slow
def test_a_control_must_fail_differently_and_a_rule_must_have_an_effect():
    assert {("idle-rule", 9), ("redundant-control", 23)} <= set(findings(audited(CONTROL)))
    repaired = CONTROL.replace("expect Low fails", "expect Capped fails")
    assert "redundant-control" not in dict(findings(audited(repaired)))


TOO_SMALL = SEMAPHORE.replace("(count m in Node: m.inside) < 2", "not n.inside")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "ids"),
    [
        (with_property("tank.level <= 3"), ["tautology"]),
        (with_property("tank.level <= 2"), []),
        (TOO_SMALL + "axiom Two\n  size(Node) == 2\n", ["tautology"]),
        (CONTROL, ["idle-rule", "redundant-control"]),
        (CONTROL.replace(">= 0", "!= 3").replace("expect Low fails", "expect Capped fails"), []),
        (with_property("tank.level <= 3").replace("Extra", "Extra # audit(tautology): a type"), []),
    ],
    ids=["tautology", "no tautology", "too small", "control", "repaired control", "accepted"],
)
def test_a_plain_check_warns_of_what_shows_nothing(tmp_path, text, ids):
    (tmp_path / "example.model").write_text(text, "utf-8")
    warned = run("check", "example.model", cwd=tmp_path)
    warnings = re.findall(r"warning\[(.*)\]", warned.out + warned.err)
    assert (warned.code, warnings) == (0, ids)
    strict = run("check", "example.model", "--vacuity", "error", cwd=tmp_path)
    assert (strict.code, re.findall(r"error\[(.*)\]", strict.out + strict.err)) == (bool(ids), ids)


@pytest.mark.slow
@pytest.mark.parametrize(("most", "expected"), [(1 << 16, True), ((1 << 16) + 1, False)])
def test_a_tautology_with_a_long_loop_is_not_examined(most, expected):
    model = load(with_property(f"forall i in 1..{most}: tank.level < 3 + i"))["small"].model
    assert is_tautology(model.property("Extra").parts, model) == expected


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "reason", "unused"),
    [
        (f"{DRAIN}  # audit(survivor): harmless", "harmless", 0),
        (f"  # audit(survivor): quite\n  # harmless\n{DRAIN}", "quite harmless", 0),
        (f"{DRAIN}  # audit(tautology, survivor): harmless", "harmless", 1),
        (f"{DRAIN}  # audit(survivor):", None, 1),
        (f"{DRAIN}  # audit(tautology): another id", None, 1),
        (f"{DRAIN}\n  # audit(survivor): below the line", None, 1),
    ],
    ids=["beside", "above", "two ids", "no reason", "another id", "below"],
)
def test_a_comment_accepts_a_finding_with_its_id_on_its_line(lines, reason, unused):
    audit = audited(DRAINED.replace(DRAIN, lines))
    assert [each.accepted for each in audit.findings] == [reason]
    assert audit.verdict == ("clean" if reason else "findings")
    assert [each.id for each in audit.warnings] == ["unused-acceptance"] * unused


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("quoted", "left", "unused"),
    [
        ("`tank.level != 1`", ["tank.level != 2"], 0),
        ("`tank.level != 1`, `tank.level  != 2`", [], 0),
        ("`tank.level`", ["tank.level != 1"], 1),
    ],
    ids=["one", "both", "only a part"],
)
def test_a_comment_that_quotes_code_accepts_only_changes_to_that_code(quoted, left, unused):
    drain = "action drain\n  when tank.level != 1 and tank.level != 2\n  tank.level := 0\n"
    audit = audited(f"{TANK}\n{drain}\n# audit(survivor) {quoted}: harmless\n", lines=[23])
    assert [each.diagnostic.primary.span.text for each in audit.open_findings] == left
    whole = audited(f"{TANK}\n{drain}\n# audit(survivor) {quoted}: harmless\n")
    assert len(whole.warnings) == unused


def test_a_comment_accepts_a_tautology():
    text = with_property("tank.level <= 3")
    comment = "## The type.\n# audit(tautology): documents the type\ninvariant Extra"
    audit = audited(text.replace("invariant Extra", comment))
    assert (audit.verdict, len(audit.findings), audit.warnings) == ("clean", 1, ())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "id"),
    [
        ("invariant Follows\n    p implies q", "vacuous"),
        (
            "state\n    box\n      up: bool = false\n  action go\n    when p\n    box.up := true",
            "always-disabled",
        ),
    ],
    ids=["property", "action"],
)
def test_vacuity_in_an_imported_template_is_a_finding_at_its_use(tmp_path, body, id):
    (tmp_path / "lib.model").write_text(f"template T(p: bool, q: bool)\n  {body}\n", "utf-8")
    text = TANK.replace("\n\nstate", '\nimport "./lib.model" (T)\nstate')
    text += "use T(p = tank.level == 3, q = tank.level == 0)"
    text += " as starter" if "state" in body else ""
    path = tmp_path / "example.model"
    path.write_text(f"{text}\n", "utf-8")
    audit = modelcheck.audit(path)
    assert (id, 21) in findings(audit)
    assert "lib.model" in modelcheck.describe(audit)
    path.write_text(f"{text}  # audit({id}): intended\n", "utf-8")
    assert (id, 21) not in findings(modelcheck.audit(path))
