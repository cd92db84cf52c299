"""Our engines find what TLC has found, according to `records/`. These tests need no Java."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from modelcheck.engines.native.ir import FunctionBuilder
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.tla.export import export_model
from tests.differential.mutation import Mutant
from tests.markers import nightly_after, release_after
from tests.unit.engines.search.test_stages import CHAIN, check_of

from .__main__ import main
from .comparison import TlcDisagrees, runtime_errors, silently_left_out
from .findings import differences, search_within
from .stored import GROUPS, TlcRecord, read_records, write_records
from .subjects import GENERATED, ComparedCheck, all_checks

RECORDED = read_records()
AGREED = [subject for subject, record in RECORDED.items() if record.comparison.findings]
FENCED = ComparedCheck("corpus", "fenced_leader", "fenced")
COMMAND = "python -m tests.differential.tlc"


def assert_agrees(subject: ComparedCheck, record: TlcRecord, engine: str = "native") -> None:
    """A record serves after an edit of its model too, as long as the results stay the same."""
    theirs = record.comparison.findings
    assert theirs is not None
    advice = "The model is unchanged, so an engine or the resolver is wrong."
    if subject.fingerprint() != record.fingerprint:
        model = "" if subject.group == GENERATED else f"{subject.model}:"
        advice = (
            f"The model has changed since TLC checked it. Run `{COMMAND} record "
            f"'{subject.group}/{model}*'`, or without TLC the same command with `forget`."
        )
    ours = search_within(subject.load(), theirs.within, engine)
    found = differences(ours, theirs) + [f"{e.kind} error here" for e in runtime_errors(ours)]
    assert not found, "\n".join([*found, advice])


def of_groups(*groups: str) -> list[ComparedCheck]:
    return [each for each in AGREED if each.group in groups]


@pytest.mark.parametrize("subject", nightly_after(4, of_groups("corpus")), ids=str)
def test_a_check_of_the_corpus_has_the_results_of_tlc(subject: ComparedCheck) -> None:
    assert_agrees(subject, RECORDED[subject])


@pytest.mark.sample(40)
@pytest.mark.parametrize(
    "subject", release_after(40, nightly_after(1, of_groups(GENERATED))), ids=str
)
def test_a_generated_model_has_the_results_of_tlc(subject: ComparedCheck) -> None:
    assert_agrees(subject, RECORDED[subject])
    assert_agrees(subject, RECORDED[subject], "reference")


@pytest.mark.release
@pytest.mark.sample(60)
@pytest.mark.parametrize("subject", of_groups("protocols", "starters", "specs"), ids=str)
def test_a_shipped_check_has_the_results_of_tlc(subject: ComparedCheck) -> None:
    assert_agrees(subject, RECORDED[subject])


def test_a_pipeline_is_compared_as_a_whole() -> None:
    """TLC counts the states of the whole model, so our search must not go stage by stage."""
    outcome = search_within(check_of(*CHAIN), None, "reference")
    # After the initial state, a relay has 4 states for each combination of earlier relays' marks.
    assert outcome.stats.distinct == 1 + 4 + 8 + 16


def test_every_group_has_records() -> None:
    """Without its file of records, a test above would have no case, and pytest would skip it."""
    assert {each.group for each in AGREED} == set(GROUPS)
    assert len(of_groups(GENERATED)) >= 200


def test_every_record_is_of_a_check_that_exists() -> None:
    gone = sorted(map(str, RECORDED.keys() - all_checks()))
    assert not gone, f"Run `{COMMAND} forget {' '.join(gone)}`."


def _strictly_greater(icmp: Any) -> Any:
    return lambda self, sign, left, right: icmp(self, sign.replace("sge", "sgt"), left, right)


def _without_the_last(successors: Any) -> Any:
    return lambda self, state: list(successors(self, state))[:-1]


MISTAKES = {
    "native": Mutant(FunctionBuilder, "icmp", _strictly_greater, str(FENCED)),
    "reference": Mutant(Semantics, "successors", _without_the_last, str(FENCED)),
}


@pytest.mark.parametrize("engine", MISTAKES)
def test_a_mistake_in_an_engine_is_noticed(engine: str, monkeypatch: pytest.MonkeyPatch) -> None:
    # The spot check would notice it before the comparison that is tested here.
    monkeypatch.setattr("modelcheck.engines.search.native.spot_check", lambda *_: None)
    blamed = pytest.raises(AssertionError, match=r"(?s)generated states: .*an engine")
    with MISTAKES[engine].applied(), blamed:
        assert_agrees(FENCED, RECORDED[FENCED], engine)


def test_each_finding_is_compared() -> None:
    ours = search_within(FENCED.load(), None)
    theirs = RECORDED[FENCED].comparison.findings
    assert theirs is not None
    wrong: list[dict[str, Any]] = [
        {"distinct": theirs.distinct + 1},
        {"generated": theirs.generated + 1},
        {"depth": theirs.depth + 1},
        {"shortest": {"deadlock": 3}},
        {"shortest": {"TwoLeaders": 1}},
        {"shortest": {"TwoLeaders": None}},
        {"shortest": {"Renamed": None}},
        {"liveness": {"NoLeaderWaitsForever": False}},
    ]
    assert not differences(ours, theirs)
    assert [each for each in wrong if not differences(ours, evolve(theirs, **each))] == []


def test_a_changed_model_is_not_blamed_on_an_engine() -> None:
    of_another_model = RECORDED[of_groups("corpus")[0]]
    with pytest.raises(AssertionError, match=r"has changed.*'corpus/fenced_leader:\*'.*`forget`"):
        assert_agrees(FENCED, of_another_model)


def test_records_can_be_summed_up_and_forgotten_without_tlc(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    write_records(RECORDED, "corpus", tmp_path)
    before = read_records(tmp_path)
    assert main(["summary", "corpus/fenced_leader:*"], tmp_path) == 0
    assert " 3  checks: agreed\n" in capsys.readouterr().out
    assert main(["forget", "corpus/fenced_leader:*"], tmp_path) == 0
    assert read_records(tmp_path) == {e: RECORDED[e] for e in before if e.model != FENCED.model}


def test_a_disagreement_removes_the_record_and_shows_in_the_summary(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def disagreeing(*_: object, **__: object) -> None:
        raise TlcDisagrees

    monkeypatch.setattr(f"{main.__module__}.has_tlc", lambda: True)
    monkeypatch.setattr(f"{main.__module__}.compare", disagreeing)
    write_records(RECORDED, "corpus", tmp_path)
    assert main(["record", str(FENCED), "--again"], tmp_path) == 1
    assert main(["summary", str(FENCED)], tmp_path) == 0
    assert " 1  checks: no record" in capsys.readouterr().out


def test_a_property_that_the_export_loses_is_noticed() -> None:
    model = FENCED.load().model
    export = export_model(model, "M")
    assert silently_left_out(model, export) == []
    unconfigured = evolve(export, configuration=evolve(export.configuration, properties=()))
    assert "NoLostUpdate" in silently_left_out(model, unconfigured)
    assert "deadlock" in silently_left_out(model, evolve(export, properties=()))
