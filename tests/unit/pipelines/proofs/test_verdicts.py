"""The verdict claims what was proved, and nothing else."""

from __future__ import annotations

import re
from collections.abc import Iterable

import pytest

import modelcheck
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.result import Status
from modelcheck.engines.proving.obligations import Obligations
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Query
from modelcheck.pipelines.proofs.prove import _PipelineRun
from modelcheck.support.deadline import Deadline

from .helpers import HOLDS, SECOND, edit, lemmas, prove, proved, write

TABLE = {"table.NoLoss", "table.NoDuplicates"}
OTHER = {"other.NoLoss", "other.NoDuplicates"}

OWN_STAGE = """\
template Relay(input: Feed)
  let output = input
use Relay(input = source.output) as relay
use Table(input = relay.output) as other
"""


def test_the_settings_choose_the_lemmas_and_the_words_of_the_claim() -> None:
    plain = prove(write())
    resending = prove(write("resends = true", "upserts = true"))
    assert plain and resending
    order = ["Witness", "Sent", "Once", "Delivers", "Arrives", "HasOneRow"]
    assert [each.partition(".")[2] for each in lemmas(plain)] == order
    assert "source.Once" not in lemmas(resending)
    claim = "table  exactly once in the model, in every run that ends, for any number of events"
    assert f"{claim}\n" in str(plain)
    assert f"{claim} and retries" in re.sub(r"\n +", " ", str(resending))
    assert resending.caveats.declared == ("Sender.no_bit_flips",)
    assert not resending.proof.model.counters


def test_a_declared_gap_cuts_its_stages_out_and_leaves_the_other_sink_proved() -> None:
    result = prove(write("compresses = true", more=SECOND))
    assert result.status is Status.UNDECIDED and proved(result) == OTHER
    assert "`table`, because of `source`: no lemmas for compresses = true" in str(result)
    assert all(each.name.startswith("second.") for each in result.proof.model.actions)


def test_a_gap_for_one_property_withholds_the_summary() -> None:
    result = prove(write(table="merges = true"))
    assert not result and proved(result) == {"table.NoLoss"}
    assert "table  only NoLoss in the model, in every run that ends, for any" in str(
        result
    ) and "exactly once" not in str(result)


def test_a_property_without_a_goal_is_a_gap() -> None:
    result = prove(write("resends = true"))
    assert not result and proved(result) == {"table.NoLoss"}


@pytest.mark.parametrize("self_check", [True, False], ids=["random runs", "solver"])
def test_a_false_lemma_is_a_gap_and_ends_the_work_for_its_sink(self_check: bool) -> None:
    result = prove(write("skips_third = true", more=SECOND), self_check=self_check)
    assert result.verdict is ProofVerdict.UNKNOWN and proved(result) == OTHER
    (gap,) = result.sinks[0].gaps
    assert not gap.is_declared and "`source.Sent`" in gap.reason
    assert not {"source.Once", "table.Arrives"} & set(lemmas(result))


@pytest.mark.slow
def test_a_false_lemma_is_not_proved_if_its_failed_query_is_overlooked(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def overlooking(_: object, obligations: Obligations, queries: Iterable[Query]) -> None:
        list(obligations.ask(queries, ProofOptions()))

    monkeypatch.setattr(_PipelineRun, "_first_unproved", overlooking)
    assert proved(prove(write("skips_third = true", more=SECOND), self_check=False)) == OTHER


def test_a_goal_that_has_failed_is_not_assumed_by_the_next() -> None:
    edit("lemmas", "input.is_complete implies input.copies[A] >= 1", "false")
    edit("lemmas", " if upserts or input.is_once", "")
    assert not proved(prove(write("resends = true"), self_check=False))


def test_a_corollary_without_premises_is_not_taken_for_granted() -> None:
    edit("lemmas", "NoLoss using input", "NoLoss")
    assert proved(prove(write())) == {"table.NoDuplicates"}


def test_a_runtime_error_at_a_larger_size_is_a_gap_for_its_own_sink() -> None:
    edit("stages", "next == 3 then 0", "next == 9 then 7")
    result = prove(write("skips_third = true", more=SECOND))
    assert proved(result) == OTHER and "no runtime errors" in result.sinks[0].gaps[0].reason


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("A <= EVENTS\n", "A <= EVENTS and EVENTS < A\n"),
        ("  extend output", "  replace let output = Feed(sender.copies, false, true)\n  #"),
    ],
    ids=["no instance", "never complete"],
)
def test_a_vacuous_proof_is_not_accepted(old: str, new: str) -> None:
    edit("lemmas", old, new)
    result = prove(write())
    assert not proved(result) and "vacuous" in result.sinks[0].gaps[0].reason


def test_a_proof_that_runs_out_of_time_claims_nothing() -> None:
    result = prove(write(), deadline=Deadline(0))
    assert result.stopped and not result and not proved(result)


def test_a_stage_of_the_user_is_a_gap_until_it_is_extended() -> None:
    result = prove(write(more=OWN_STAGE))
    assert proved(result) == TABLE and "no lemmas for the stage `Relay`" in str(result)
    result = prove(write(more=f'{OWN_STAGE}extend Relay\n  bound "one hop"\n'))
    assert result and [each.bounds for each in result.sinks] == [(), (("relay", "one hop"),)]
    assert "bound in `relay`: one hop" in str(result)


@pytest.mark.parametrize(
    "feed", ["source.output with (is_complete = true)", "Feed(source.copies, true)"]
)
def test_a_record_that_no_stage_has_made_is_a_declared_gap(feed: str) -> None:
    result = prove(write(more=f"let feed = {feed}\nuse Table(input = feed) as other\n"))
    assert proved(result) == TABLE and "by hand" in result.sinks[1].gaps[0].reason


def test_what_the_users_own_proof_files_take_on_trust_is_listed() -> None:
    text = " ".join(str(prove(write())).split())
    for clause in ("axiom Sizes", "replacement of `events`", "Arrives implies NoLoss"):
        assert clause in text
    assert "`extend Sender` describes all runs" in text and "`extend Feed`" not in text


@pytest.mark.parametrize(
    "more",
    [
        "fault wipe\n  source.copies[1] := 0\n",
        "effect wipe()\n  source.copies[1] := 0\n"
        "template Vandal\n  fault strike\n    wipe()\nuse Vandal as vandal\n",
    ],
    ids=["of the file", "of another stage"],
)
def test_a_step_that_writes_into_a_stage_is_not_cut_away(more: str) -> None:
    assert not proved(prove(write(more=more)))


@pytest.mark.slow
def test_a_stage_behaves_as_in_the_check_although_a_sink_that_uses_it_is_cut_away() -> None:
    edit("stages", "  action send", "  let tapped = output\n\n  action send")
    edit("stages", "skips_third and next", "used(tapped) and next")
    assert prove(write())
    assert not proved(prove(write(more=OWN_STAGE.replace("source.output", "source.tapped"))))


def test_a_fixed_limit_is_a_bound_whatever_the_extension_covers() -> None:
    edit("stages", "    let next", "    limit sender.sent < 5\n    let next")
    result = prove(write())
    (sink,) = result.sinks
    assert sink.bounds == (("source", "limit sender.sent < 5"),) and not sink.covers
    assert result.status is Status.UNDECIDED
    assert "not examined: `table` beyond the limit `sender.sent < 5`" in str(result)


def test_a_limit_of_the_user_is_a_bound_although_it_mentions_an_open_size() -> None:
    edit("stages", "    let next", "    limit events < 5\n    let next")
    (sink,) = prove(write()).sinks
    assert sink.bounds == (("source", "limit events < 5"),) and not sink.covers


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("limit", "gaps"),
    [
        ("sender.sent < room", []),
        ("sender.sent < room and sender.copies[1] != 2", ["limit"]),
        ("sender.sent < min(room, 5)", ["limit"]),
    ],
)
def test_a_limit_of_the_user_is_a_gap_unless_an_open_size_raises_it(limit: str, gaps) -> None:
    edit("stages", "    let next", f"    limit {limit}\n    let next")
    edit("stages", "let events = 2", "let events = 2\nlet room = 2")
    edit("lemmas", "param A:", "param ROOM: int = 3\nreplace let room = ROOM\nparam A:")
    result = prove(write())
    assert proved(result) == TABLE and [gap.name for gap in result.caveats.open] == gaps


def test_an_init_of_the_file_does_not_restrict_the_sizes() -> None:
    more = "init\n  source.sent + events <= 2\n"
    assert prove(write(more=more))
    edit("stages", "0..events = 0", "0..events = if events > 2 then 1 else 0")
    assert not proved(prove(write(more=more)))


def test_an_invariant_of_the_user_is_a_gap_but_a_reachable_or_a_failing_check_is_not() -> None:
    more = "reachable Sends\n  source.sent > 0\n"
    checks = f"check broken\n  without keyed\n  expect table.NoDuplicates fails, holds\n{HOLDS}"
    assert prove(write("resends = true", "upserts = rule keyed", more, checks))
    result = prove(write(more="invariant Few\n  source.sent <= 2\n"))
    assert proved(result) == TABLE and [each.name for each in result.caveats.open] == ["Few"]


@pytest.mark.slow
def test_the_rules_faults_and_properties_of_the_check_apply() -> None:
    def with_line(line: str) -> modelcheck.PipelineProofResult:
        return prove(write("resends = true", "upserts = rule keyed", checks=f"{HOLDS}  {line}\n"))

    assert not with_line("without keyed")
    partial = with_line("without keyed, table.NoDuplicates")
    assert partial and "exactly once" not in str(partial)
    (sink,) = with_line("faults none").sinks
    assert "retries" not in sink.covers and "resend" in sink.bounds[0][1]


def test_a_fault_that_only_the_check_enables_is_part_of_the_proof() -> None:
    edit("stages", "at most 1\n    when resends and", "at most 0\n    when")
    assert prove(write())
    assert not prove(write(checks=f"{HOLDS}  faults source.resend = 1\n"))


def test_an_absent_stage_is_no_gap() -> None:
    more = (
        "param BOTH: bool = false\nuse Table(input = source.output, merges = true) as b if BOTH\n"
    )
    assert prove(write(more=more))


def test_a_name_of_the_user_does_not_fix_an_open_size() -> None:
    more = "param EVENTS: int = 2\ntype Letter = A | B\n"
    assert prove(write(more=more))
    assert not prove(write("skips_third = true", more=more), self_check=False)


def test_a_file_without_checks_is_proved() -> None:
    assert prove(write(checks=""))


def test_without_a_correct_check_the_one_in_which_a_sink_holds_is_proved() -> None:
    failing = "check failing\n  expect table.NoDuplicates fails\n"
    mixed = "check mixed\n  expect table.NoDuplicates fails, holds\n"
    result = prove(write("resends = true", more=SECOND, checks=failing + mixed))
    assert proved(result) == OTHER
    assert result.verdict is not ProofVerdict.VIOLATED


def test_the_search_before_the_proof_has_its_limit_on_memory(monkeypatch) -> None:
    def search(_check, options, _control):
        raise InterruptedError(options.limits.memory)

    monkeypatch.setattr("modelcheck.pipelines.proofs.run.search", search)
    with pytest.raises(InterruptedError, match="123456789"):
        modelcheck.prove(write(), memory=123456789)
