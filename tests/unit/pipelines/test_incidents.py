"""The audit of a pipeline, and the causes that `check` names, on the stage of `store.model`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.auditing import pipelines
from modelcheck.auditing.report.pipeline_runs import trace_command
from modelcheck.auditing.result import Audit
from modelcheck.checking.audit_progress import Monitor
from modelcheck.core.results.result import Status
from modelcheck.pipelines.incidents import report as pipeline
from modelcheck.pipelines.incidents.phrases import assignments
from modelcheck.pipelines.incidents.result import Doubt, IncidentResult
from tests.command import run
from tests.loading import load

pytestmark = pytest.mark.slow

STORE = Path(__file__).with_name("store.model").read_text("utf-8")
NO_KEY_SETTING = ("setting has_key\n    safest true", "setting has_key\n    safest has_key")


def store(arguments: str = "", *edits: tuple[str, str]) -> str:
    text = STORE.replace("Store()", f"Store({arguments})")
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    return text


def audited(arguments: str = "", *edits: tuple[str, str]) -> Audit:
    return modelcheck.audit(load(store(arguments, *edits)))


def changes(audit: Audit) -> list[str]:
    return [assignments(each.settings) for each in audit.pipelines[0].proposals]


def results(audit: Audit) -> dict[str, IncidentResult]:
    return {each.incident.name: each for each in audit.pipelines[0].results if each.incident}


@pytest.mark.nightly
def test_a_change_against_loss_comes_first_and_each_names_what_it_prevents() -> None:
    audit = audited("has_key = false")
    assert changes(audit) == ["files: copies = 2", "files: has_key = true"]
    assert [each.diagnostic.headline for each in audit.open_findings] == [
        "files loses data if files loses a disk",
        "files has duplicates if files crashes",
    ]
    assert not audit.mutants and not audit.tolerances
    for each in audit.runs:
        outcome = each.outcome(audit.file)
        faults = outcome[each.property].faults
        assert faults == (each.incident.steps if each.incident else ("files.crash",))


def test_a_threshold_is_watched_and_a_mistake_is_no_finding() -> None:
    audit = audited("copies = 2")
    assert audit and not changes(audit)
    assert {name: each.verdict for name, each in results(audit).items()} == {
        "files.lost_disk": "survives",
        "files.split": "survives",
        "files.retry": "survives",
        "files.lag": "harms",
        "files.deleted": "harms",
    }
    assert "loses data if a reader is 1 day behind (keeps_ms)" in modelcheck.describe(audit)


def test_the_shortest_answer_has_code_prices_and_the_remaining_thresholds(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(pipeline, "_LINES_OF_A_SINK", 1)
    audit = audited(
        "has_key = false",
        ("safest 2", 'safest 2\n    price "a second disk"'),
        ("a write is repeated", "a write takes 120000 ms"),
        ("by retry", "by retry\n      watch keeps_ms"),
    )
    text = " ".join(modelcheck.describe(audit).split())
    assert "code: give each record a key" in text and "price: a second disk" in text
    assert "1 day behind (keeps_ms)" in text
    assert "harm in 1 more case" in text, "the key removes the threshold of 2 minutes"
    assert "  1. files: copies = 2" in modelcheck.describe(audit).splitlines()
    assert "4 incidents survived, 1 to avoid, 1 assumption not tried" in text
    assert "avoid files loses data if files is deleted" in text


def test_a_stopped_audit_has_the_verdict_of_the_check(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(
        file: object, check: object, options: object, monitor: Monitor, _: object
    ) -> None:
        monitor.deadline.cancel()

    monkeypatch.setattr(pipelines, "audit_pipeline", interrupted)
    text = modelcheck.describe(audited("has_key = false"))
    assert text.startswith("In the check `deployed`, files has duplicates.")
    assert "this can happen if files crashes" in text and "the audit was stopped" in text


def test_a_short_answer_names_the_threshold_that_a_change_removes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(pipeline, "_SHORTER", [pipeline._TERSE])
    audit = audited("has_key = false", ("by retry", "by retry\n      watch keeps_ms"))
    assert "such as exceeding keeps_ms" in " ".join(modelcheck.describe(audit).split())


def test_a_repair_for_crashes_is_named_although_a_stronger_change_replaces_it() -> None:
    fence = (
        "crashes > 0\n    store.writes += 1",
        "crashes > 0\n    store.writes += if is_fenced then 0 else 1",
    )
    price = ("  setting keeps_ms", '    price "a lock"\n  setting keeps_ms')
    no_incident = ("incident split", "mistake split")
    audit = audited("copies = 2, has_key = false, is_fenced = false", fence, price, no_incident)
    assert changes(audit) == ["files: has_key = true"]
    assert "happens, files: is_fenced = true; price: a lock" in modelcheck.describe(audit)


def test_a_crash_is_not_blamed_for_harm_that_needs_none() -> None:
    slow_duplicate = (
        "  assumption no_bugs",
        "  action tick\n    store.has_ticked := true\n"
        "  action repeat\n    when store.has_ticked\n    store.writes := 2\n"
        "  assumption no_bugs",
    )
    variable = ("writes: 1..3", "has_ticked: bool = false\n      writes: 1..3")
    (run,) = audited("copies = 2, has_key = false", slow_duplicate, variable).runs[:1]
    assert run.symptom == "files has duplicates" and run.cause == ""


def test_a_threshold_is_moved_if_the_file_says_that_it_is_crossed() -> None:
    audit = audited("copies = 2, keeps_ms = 5, lag_ms = 9")
    assert changes(audit) == ["files: keeps_ms = 10"]
    assert results(audit)["files.lag"].harms[0].cause == "a reader is 10 ms behind"


def test_a_hole_that_a_change_opens_is_closed_too() -> None:
    assert changes(audited("is_fenced = false")) == ["files: copies = 2", "files: is_fenced = true"]


def test_no_change_is_proposed_against_duplicates_of_what_is_lost_anyway() -> None:
    harmless = ("store.writes += 1", "store.writes += 0")
    repeats = ("when lag_ms >= keeps_ms", "when lag_ms >= keeps_ms\n    store.writes := 2")
    audit = audited("copies = 2, has_key = false", harmless, repeats)
    assert not changes(audit) and len(results(audit)["files.lag"].harms) == 2


def test_crashes_are_tried_although_the_file_switches_them_off() -> None:
    audit = audited("copies = 2, has_key = false, crashes = 0")
    assert audit.runs[0].cause == "files crashes"


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("old", "new", "doubt"),
    [
        ("when retries", "when retries and store.left == 3", Doubt.NEVER_HAPPENED),
        ("  expect holds", "  faults files.crash = 0\n  expect holds", Doubt.NO_FAILURES),
        ("writes: 1..3", "writes: 1..2", Doubt.ERROR),
        ("when retries", "when retries\n    limit store.writes < 2", Doubt.LIMIT),
        ("  assumption no_bugs", '  requires not retries otherwise "no"', Doubt.REJECTED),
    ],
)
def test_without_evidence_an_incident_is_undecided(old: str, new: str, doubt: Doubt) -> None:
    audit = audited("copies = 2", (old, new))
    retry = results(audit)["files.retry"]
    assert (retry.verdict, retry.doubt, audit.status) == ("undecided", doubt, Status.UNDECIDED)


def test_nothing_survives_a_search_that_is_cut_short() -> None:
    edits = (
        ("writes: 1..3", "pad: 0..9 in 0..9\n      writes: 1..3"),
        ("> 0\n\n", "> -store.pad\n\n"),
    )
    audit = modelcheck.audit(load(store("copies = 2", *edits)), states=1)
    assert results(audit)["files.retry"].doubt is Doubt.UNFINISHED and not audit


def test_harm_does_not_pass_if_the_search_for_its_repair_has_no_verdict() -> None:
    overflow = ("when store.is_open", "when store.is_open\n    store.left := 2 * store.left")
    audit = audited("", overflow, ("max(0, store.left - 1)", "max(0, copies - 1)"))
    assert not changes(audit) and audit.status is Status.UNDECIDED
    assert results(audit)["files.lost_disk"].doubt is Doubt.REPAIR_UNDECIDED


def test_an_incident_of_the_file_is_undecided_if_the_check_disables_its_fault() -> None:
    disabled = ("  expect holds", "  faults files.lose_disk = 0\n  expect holds")
    audit = audited("loses_disk = true", disabled)
    assert results(audit)["files.lost_disk"].doubt is Doubt.NEVER_HAPPENED and not audit


def test_a_passing_audit_says_what_it_has_left_out() -> None:
    checks = "  without files.Kept\n  expect holds\ncheck other\n  expect holds"
    audit = audited("", ("  expect holds", checks))
    assert "the check `deployed` leaves out `files.Kept`" in audit.caveats.assumptions
    assert "no incident was tried in `other`" in audit.caveats.assumptions
    assert "only 1 of 2 checks audited" in " ".join(modelcheck.describe(audit).split())


def test_a_failure_outside_the_sinks_is_pointed_out() -> None:
    audit = audited("copies = 2", ("expect holds", "expect files.Once fails"))
    assert "`modelcheck check` shows why `deployed` fails" in modelcheck.describe(audit)


def test_the_first_line_has_the_failure_of_the_files_own_invariant() -> None:
    audit = audited(
        "copies = 2", ("check deployed", "invariant Open\n  files.is_open\ncheck deployed")
    )
    assert modelcheck.describe(audit).startswith(
        "In the check `deployed`, Open fails after 1 step;"
    )


def test_the_command_for_a_trace_repeats_the_limits() -> None:
    audit = modelcheck.audit(load(store("copies = 2")), states=500, thorough=True)
    assert trace_command(audit, audit.runs[0]).endswith("--thorough --states 500 --trace 1")


def test_loss_is_not_proposed_instead_of_duplicates() -> None:
    drops = ("store.left > 0", "store.left > 0 and not (has_key and store.writes > 1)")
    assert not changes(audited("copies = 2, has_key = false", drops))


def test_a_change_against_duplicates_must_not_add_a_loss_to_another_incident() -> None:
    loses = (
        "is_deleted\n    store.left := 0",
        "is_deleted\n    store.left := if has_key then 0 else 1",
    )
    audit = audited("copies = 2, has_key = false", loses)
    assert not changes(audit) and not results(audit)["files.deleted"].harms
    assert "because it can cause a loss: files: has_key = true" in modelcheck.describe(audit)


def test_a_change_that_trades_one_loss_for_another_names_it_as_its_price() -> None:
    loses = ("is_deleted\n    store.left := 0", "is_deleted\n    store.left := copies mod 2")
    audit = audited("", loses)
    assert changes(audit) == ["files: copies = 2"]
    assert "price: files loses data if files is deleted" in modelcheck.describe(audit)


def test_without_symptoms_every_added_harm_is_a_price() -> None:
    loses = ("is_deleted\n    store.left := 0", "is_deleted\n    store.left := copies mod 2")
    audit = audited("", loses, ("  symptom", "  # symptom"))
    assert "price: files.Kept fails if files is deleted" in modelcheck.describe(audit)


def test_a_lesser_harm_of_a_mistake_does_not_hide_a_loss_that_also_needs_a_crash() -> None:
    harm = "is_deleted\n    store.writes := 3\n    store.left := if store.writes == 2 then 0 else 1"
    edits = (
        ("is_deleted\n    store.left := 0", harm),
        ("then 3 else 1", "then 2 else 1"),
        ("crashes > 0\n    store.writes += 1", "crashes > 0\n    store.writes := 2"),
    )
    harms = results(audited("copies = 2", *edits))["files.deleted"].harms
    assert harms[0].property == "files.Kept"


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("kind", "proposed"), [("mistake", []), ("incident", ["has_key = true"])])
@pytest.mark.parametrize("harm", ["store.writes := 2", "store.left := if has_key then 1 else 0"])
def test_a_monitored_threshold_demands_no_code(harm: str, kind: str, proposed: list[str]) -> None:
    harmless = ("store.writes += 1", "store.writes += 0")
    harmful = ("keeps_ms\n    store.left := 0", f"keeps_ms\n    {harm}")
    audit = audited(
        "copies = 2, has_key = false", harmless, harmful, ("incident lag", f"{kind} lag")
    )
    assert changes(audit) == [f"files: {each}" for each in proposed]


def test_a_plain_setting_against_a_loss_after_days_is_a_finding() -> None:
    harmful = ("keeps_ms\n    store.left := 0", "keeps_ms\n    store.left := copies - 1")
    no_incident = ("incident ", "mistake ")
    assert changes(audited("", harmful, no_incident)) == ["files: copies = 2"]


def test_no_repair_works_by_the_default_of_a_fault(here: Path) -> None:
    follows = ("loses_disk: bool = false", "loses_disk: bool = not is_fenced")
    edits = (follows, ("incident ", "mistake "), ("safest 2", "safest copies"))
    assert not changes(audited("is_fenced = false", *edits))
    (here / "store.model").write_text(store("is_fenced = false", *edits), "utf-8")
    listed = run("matrix", "store.model", "deployed", cwd=here).out
    assert "Tried" in listed and "is_fenced = true" not in listed


def test_only_a_thorough_audit_lists_identifiers() -> None:
    for is_thorough in (False, True):
        text = modelcheck.describe(
            modelcheck.audit(load(store("copies = 2")), thorough=is_thorough)
        )
        assert ("no_bugs" in text, "files.retry" in text) == (is_thorough, is_thorough)


def with_unavoidable_duplicates(*edits: tuple[str, str]) -> Audit:
    """Audit a store in which crashes always duplicate, and a setting ends the other duplicates."""
    setting = ("  setting copies", "  setting retries\n    safest false\n  setting copies")
    no_incident = ("incident retry", "defect retry")
    arguments = "copies = 2, has_key = false, retries = true"
    return audited(arguments, NO_KEY_SETTING, setting, no_incident, *edits)


def test_a_change_for_ordinary_runs_must_not_make_a_crash_lose_data() -> None:
    loses = ("  fault stall", "    store.left := if retries then store.left else 0\n  fault stall")
    assert not changes(with_unavoidable_duplicates(loses))


def test_a_symptom_of_crashes_hides_no_change_against_that_of_ordinary_runs() -> None:
    audit = with_unavoidable_duplicates()
    assert changes(audit) == ["files: retries = false"]
    assert audit.runs[0].cause == "a write is repeated"
    assert audit.runs[0].outcome(audit.file)["files.Once"].faults == ("files.retry",)


def test_a_stopped_audit_does_not_pass() -> None:
    audit = modelcheck.audit(load(store("copies = 2")), seconds=0)
    assert audit.status is Status.UNDECIDED and "stopped early" in modelcheck.describe(audit)


def test_a_symptom_of_crashes_hides_no_harm_and_lets_nothing_survive() -> None:
    found = results(audited("copies = 2, has_key = false", NO_KEY_SETTING))
    assert [each.property for each in found["files.retry"].harms] == ["files.Once"]
    assert found["files.lost_disk"].doubt is Doubt.HIDDEN


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("comment", "accepts"),
    [(": a cache", True), (" `files.copies`: a cache", True), (" `files.has_key`: no", False)],
)
def test_a_comment_accepts_a_finding(comment: str, accepts: bool) -> None:
    audit = audited("", ("use Store", f"# audit(preventable){comment}\nuse Store"))
    assert (bool(audit), not audit.warnings) == (accepts, accepts)
    assert ("Only if you made this change:" in modelcheck.describe(audit)) == accepts


@pytest.mark.nightly
def test_a_file_with_actions_of_its_own_gets_mutants_too() -> None:
    own = "state\n  lamp\n    is_on: bool = false\naction light\n  lamp.is_on := true\n"
    text = store("", ("check deployed", f"{own}stops when lamp.is_on\ncheck deployed"))
    audit = modelcheck.audit(load(text), max_faults=0, larger=0)
    assert audit.mutants and changes(audit) == ["files: copies = 2"]
    failing = text.replace("use Store()", "# audit(never-broken): x\nuse Store(has_key = false)")
    assert not modelcheck.audit(load(failing)).warnings


@pytest.mark.nightly
def test_the_command_has_traces_json_and_annotations(here: Path) -> None:
    (here / "store.model").write_text(store(), "utf-8")
    ran = run("audit", "store.model", "--format", "json", "--sarif", "a.sarif", cwd=here)
    (pipeline,) = json.loads(ran.out)["files"][0]["audit"]["pipelines"]
    (annotation,) = json.loads((here / "a.sarif").read_text("utf-8"))["runs"][0]["results"]
    assert ran.code == 1 and annotation["ruleId"] == "preventable"
    command = pipeline["proposals"][0]["prevents"][0]["command"]
    assert "1! files.lose_disk" in run(*command.split()[1:], cwd=here).out
    ran = run("audit", "store.model", "--trace", "99", cwd=here)
    assert "there is no run [99]" in ran.out + ran.err


@pytest.mark.parametrize(
    ("arguments", "edits", "cause"),
    [
        ("", [], "happens only if files crashes, not just because files stalls"),
        (", retries = true", [], "happens only if files crashes, or if a write is repeated, not"),
        (
            ", retries = true",
            [("when retries", "when retries\n    limit store.writes > 1")],
            "can happen if files crashes",
        ),
        ("", [("1..3 = 1\n", "1..3 = 2\n")], "happens even if no stage fails"),
        (", retries = true", [("else 1)", "else 2)")], "can happen if files crashes and a write"),
        ("", [("expect holds", "expect files.Once fails")], "can happen if files crashes"),
    ],
)
def test_check_names_the_faults_of_a_symptom(
    arguments: str, edits: list[tuple[str, str]], cause: str
) -> None:
    file = load(store(f"has_key = false{arguments}", *edits))
    text = " ".join(modelcheck.describe(modelcheck.check(file, engine="reference")).split())
    assert f"this {cause}" in text


@pytest.mark.nightly
def test_a_short_answer_leaves_out_what_it_has_no_room_or_reason_for(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    audit = audited("has_key = false", ("safest 2", 'safest 2\n    vendor "replicas=2"'))
    for detail in pipeline._SHORTER:
        monkeypatch.setattr(pipeline, "_SHORTER", [detail])
        text = " ".join(modelcheck.describe(audit).split())
        assert ("set: replicas=2" in text) == detail.has_vendor
        assert "such as exceeding" not in text, "no change removes a threshold"
