"""An audit without `strict` fails for what needs fixing, and for nothing else."""

from __future__ import annotations

import pytest

import modelcheck

from .models import (
    DRAINED,
    HOLLOW,
    NO_STALE_WRITE,
    SEMAPHORE,
    STORE,
    TANK,
    audited,
    changed,
    default,
    findings,
)


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize(("text", "headline"), HOLLOW.values(), ids=HOLLOW)
def test_a_hollow_model_fails(text, headline):
    audit = default(text, max_faults=0, larger=int(text is SEMAPHORE))
    headlines = [each.diagnostic.headline for each in audit.open_findings]
    assert any(each.startswith(headline) for each in headlines), headlines
    assert not audit


def test_a_line_that_the_design_does_not_need_is_only_a_remark():
    audit = default(DRAINED)
    assert (audit.verdict, audit.findings) == ("clean", ())
    assert [(each.id, each.primary.span.line) for each in audit.remarks] == [("survivor", 23)]
    assert "23  no property fails without `tank.level := 0`" in modelcheck.describe(audit)


@pytest.mark.slow
def test_a_strict_audit_fails_for_exactly_the_remarks():
    audit = default(STORE)
    assert audit.verdict == "clean"
    remarks = [(each.id, each.primary.span.line) for each in audit.remarks]
    assert ("survivor", 14) in remarks
    assert findings(audited(STORE)) == remarks


@pytest.mark.slow
def test_a_comment_hides_a_remark_and_accepts_no_named_rule():
    audit = default(DRAINED[:-1] + "  # audit(survivor): harmless\n")
    assert (audit.remarks, audit.warnings) == ((), ())
    text = changed(DRAINED, ("  tank.level := 0", "  drains: tank.level := 0  # audit(ID): known"))
    assert findings(default(text.replace("ID", "survivor"))) == [("unneeded-rule", 23)]
    assert default(text.replace("ID", "unneeded-rule")).verdict == "clean"


@pytest.mark.slow
def test_the_findings_come_first_and_the_most_serious_on_top():
    text = changed(
        STORE,
        ("    is_tired", "    volatile is_tired"),
        (NO_STALE_WRITE, "invariant Small\n  store.token <= 4\n\n"),
        ("stops when", "fault forget at most 1\n  network.writes := {}\n\nstops when"),
    )
    report = modelcheck.describe(default(text, larger=0))
    parts = ["[tautology]", "[unneeded-rule]", "[never-lost]", "Worth a look", "Fault tolerance"]
    assert sorted(parts, key=report.index) == parts


@pytest.mark.slow
def test_a_module_is_not_mutated_and_its_properties_are_not_blamed(tmp_path):
    module = """\
template Lamp()
  state
    lamp
      light: 0..4 = 0
  action switch
    when lamp.light < 1
    lamp.light += 1
  invariant Dim
    lamp.light != 2
"""
    (tmp_path / "lamp.model").write_text(module, "utf-8")
    text = changed(TANK, ("\n\nstate", '\nimport "./lamp.model" (Lamp)\nstate'))
    (tmp_path / "example.model").write_text(f"{text}use Lamp() as hall\n", "utf-8")
    audit = modelcheck.audit(tmp_path / "example.model")
    assert [each.mutant.line for each in audit.mutants] == [8, 8, 9]
    assert audit.verdict == "clean"
    assert "the code without a mutant in line 21 is right" in audit.caveats.assumptions
