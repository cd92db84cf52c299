"""On random pipelines, a plain check of the edited text confirms `audit`, `matrix` and `prove`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.core.results.outcome import holding_in, violated_in
from modelcheck.pipelines.proofs.result import PipelineProofResult
from tests.command import run
from tests.loading import load
from tests.markers import release_after
from tests.searching import plain_search

from .editing import edited, incidents_of, proposed, searched, violated
from .trees import random_chain


def confirm_audit(text: str) -> str:
    """Return the text with the proposed changes."""
    (pipeline,) = modelcheck.audit(load(text), threads=1).pipelines
    changed = edited(text, proposed(pipeline))
    usual, *results = pipeline.results
    assert violated(changed, None) <= {each.property for each in usual.harms}
    survived = [e.incident for e in results if e.incident and e.verdict == "survives"]
    for incident in survived:
        outcome = searched(changed, incident.name)
        taken = {action for action, count in outcome.stats.enabled if count}
        assert not violated_in(outcome), incident.name
        assert taken.intersection(incident.steps) or not incident.needs_step, incident.name
    print(f"audit: {len(pipeline.proposals)} changes, {len(survived)} incidents survived")
    return changed


def confirm_matrix(text: str, folder: Path) -> None:
    (folder / "chain.model").write_text(text, "utf-8")
    ran = run("matrix", "chain.model", "only", "-j1", "--format", "json", cwd=folder)
    listings = json.loads(ran.out)["files"][0].get("repairs", [])
    repairs = [e for each in listings for sink in each["modules"] for e in sink["repairs"]]
    # The user's data stay as bad as they were, whatever default the new settings imply.
    faults = [
        (each.stage, "has_bad_record", "true")
        for each in incidents_of(text).values()
        if each.is_switched_on and "has_bad_record" in dict(each.arguments)
    ]
    for repair in repairs:
        changes = [(each["module"], each["setting"], each["value"]) for each in repair["changes"]]
        assert violated(edited(text, faults + changes), None) == set(repair["remaining"]), changes
    print(f"matrix: {len(repairs)} repairs")


def confirm_proof(text: str) -> None:
    (result,) = modelcheck.prove(load(text), threads=1)
    assert isinstance(result, PipelineProofResult)
    proved = {name for sink in result.sinks for name in sink.properties}
    if proved:
        larger = load(edited(text, [("stage_0", "events", "3")]))["only"]
        assert proved <= holding_in(plain_search(larger, threads=1, keep_going=True))
    print(f"prove: {len(proved)} properties")


@pytest.mark.nightly
@pytest.mark.sample(3)
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("seed", release_after(1, range(30)))
def test_a_plain_check_confirms_what_the_commands_claim(seed: int, here: Path) -> None:
    text = random_chain(seed)
    print(text)
    confirm_matrix(text, here)
    confirm_proof(confirm_audit(text))
