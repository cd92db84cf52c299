"""A search in partitions says what one process does. The partitions take turns in this process."""

from __future__ import annotations

import logging
import pickle
from collections.abc import Callable, Sequence
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import patch

import pytest
from attrs import evolve

from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.results.outcome import Machines, Outcome
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.cluster import driver, owners, partition
from modelcheck.engines.native.cluster.exchange import Lost, NoCluster, Tick, WorkerContext
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search import in_memory, marks, packets
from modelcheck.engines.search.native import native
from modelcheck.frontends.commands.progress_line import progress_line
from modelcheck.language.loading import loader
from modelcheck.report.checks import summary
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source
from tests import corpus
from tests.cases.refinement.test_refinement import SEEDED, Seeded
from tests.in_process import InProcess
from tests.markers import nightly_after
from tests.outcomes import written_once
from tests.rendering import check_as_json, report
from tests.searching import plain_search
from tests.seeds import NewSeeds
from tests.tuning import SANITY
from tests.unit.engines.native.search.test_outcomes import drawn

from .same import KINDS, ROOT, check_of, said


class Apart(InProcess):
    """As between processes: each partition compiles its own code, and asks for histories."""

    asked = 0

    def start(self, make: Any, answer: Callable[[Any], Any], tick: Tick) -> Sequence[str]:
        def ask(question: Any) -> Any:
            self.asked += 1
            return copy(answer(copy(question)))

        return super().start(lambda place: copy(make)(place), ask, tick)

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        return list(copy(super().call(method, copy(arguments), tick)))


class Losing(InProcess):
    """Loses a partition in some calls, when others have worked. It comes back with 2 to 4."""

    def __init__(self, *fatal: int) -> None:
        super().__init__(3)
        self.fatal, self.calls = fatal, list[str]()

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        self.calls.append(method)
        if len(self.calls) - 1 not in self.fatal:
            return super().call(method, arguments, tick)
        getattr(self._workers[0], method)(*arguments[0])
        self._count = 2 + len(self.calls) % 3
        raise Lost("part 1 is gone")


def copy(value: Any) -> Any:
    return pickle.loads(pickle.dumps(value))


def machines(outcome: Outcome) -> Machines:
    assert outcome.stats.measured is not None and outcome.stats.measured.machines is not None
    return outcome.stats.measured.machines


def two_phase(name: str) -> Check:
    return loader.load(ROOT / "benchmarks/search/models/twophase.model")[name]


@written_once()
def compare(check: Check, partitions: InProcess, hand_over: int = 1, **how: Any) -> Outcome:
    outcome = plain_search(check, cluster=partitions, hand_over=hand_over, **how)
    assert said(outcome) == said(plain_search(check, **how))
    return outcome


CORPUS_CHECKS = [
    "alternating_bit unfair_link",
    "alternating_bit correct",
    "fenced_leader read_before_fence",
    "hbase_region no_rename",
    "multi_paxos all_vote",
    "name_by_stamps stamps_alone",
    "needless_elections two_bad_links",
    "quorum_register returned_at_once",
    "raft_membership changes_at_once_small",
    "savepoint_failover restores_checkpoint",
    "standby_master standby_starts",
    "two_phase correct",
    "two_phase never_recovers",
]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("call", CORPUS_CHECKS)
def test_a_check_in_three_parts(call: str) -> None:
    model, name = call.split()
    check = loader.load(corpus.FOLDER / f"{model}.model")[name]
    with written_once():
        for symmetry in (True, False):
            compare(check, InProcess(3, memory=4 << 30), symmetry=symmetry, threads=1)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("model", "name"),
    [
        ("twophase", "n7"),
        ("paxos", "a3b2v2_bug"),
        ("paxos", "a3b3v3"),
        ("fenced", "n3e3w1l3"),
        ("fenced", "n3e3w1l2_bug"),
        ("kafka", "p2r2e3t2l3"),
    ],
)
def test_a_benchmark_model_in_sixteen_parts(model: str, name: str) -> None:
    """Their counts are those of other checkers."""
    check = loader.load(ROOT / f"benchmarks/search/models/{model}.model")[name]
    outcome = compare(check, InProcess(16), 5_000 if "_bug" not in name else 500, symmetry=False)
    assert outcome.as_expected and machines(outcome).count == 16


@pytest.mark.slow
def test_new_generated_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        for check in drawn(seed):
            how = SearchOptions(limits=Limits(states=300), keep_going=True)
            spread = evolve(how, cluster=InProcess(2 + seed % 3), hand_over=1)
            assert said(native(check, spread)) == said(native(check, how))


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_parts_with_code_and_threads_of_their_own(
    kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(marks, "_CHUNK_WORDS", 16)
    partitions = Apart(2, threads=2)
    assert machines(compare(check_of(kind), partitions, 5)).sent > 0
    assert bool(partitions.asked) == (kind == "histories")


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [True, False])
@pytest.mark.parametrize("tuning", [Tuning(buffer=2, block=2, segment=8, lines=2), SANITY])
@pytest.mark.parametrize("call", nightly_after(1, ["twophase n3_bug", "paxos a3b2v2_bug"]))
def test_where_nothing_has_room(
    call: str, tuning: Tuning, symmetry: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(partition, "OUTBOX_WORDS", 1 if "twophase" in call else 20)
    monkeypatch.setattr(packets, "PACKET_WORDS", 5)
    check = loader.load(ROOT / f"benchmarks/search/models/{call.split()[0]}.model")[call.split()[1]]
    how = SearchOptions(symmetry=symmetry)
    spread = evolve(how, tuning=tuning, cluster=InProcess(3, threads=2), hand_over=4)
    assert said(native(check, spread)) == said(native(check, how))


STAR = """
protocol Star
state
  it
    n: 0..40000 = 0
action jump(to in 1..40000)
  when it.n == 0
  it.n := to
stops when true
invariant Small
  it.n != 39999
check all
  expect Small fails in 1 step
  expect distinct 40001
"""


@pytest.mark.nightly
def test_a_state_with_more_successors_than_an_outbox_holds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(partition, "OUTBOX_WORDS", 100)
    monkeypatch.setattr(partition, "TURN_SECONDS", 0)
    assert compare(loader.load_source(Source("star.model", STAR))["all"], InProcess(3)).as_expected


@pytest.mark.nightly
@pytest.mark.slow
@written_once()
def test_limits_mean_what_they_do_on_one_machine() -> None:
    check = check_of("violated")
    counts = [plain_search(check, Limits(depth=depth)).stats.distinct for depth in (1, 2, 5)]
    ends = [Limits(states=count + more) for count in counts for more in (0, 1)]
    for limits in (*ends, *(Limits(depth=depth) for depth in (1, 2, 3, 11, 12, 13))):
        compare(check, InProcess(2), 2, limits=limits, keep_going=True)


def test_a_small_search_never_meets_the_cluster() -> None:
    partitions = Losing()
    assert (
        plain_search(check_of("one word"), cluster=partitions).as_expected and not partitions.calls
    )


# --- refinement, which the partitions judge themselves ---


@pytest.mark.nightly
@pytest.mark.parametrize("seeded", list(SEEDED.values()), ids=SEEDED)
@written_once()
def test_a_wrong_mapping_is_found_in_parts(seeded: Seeded, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(partition, "PIECE_STATES", 7)
    text = seeded.path.read_text("utf-8").replace(seeded.right, seeded.wrong)
    check = loader.load_source(Source(str(seeded.path), text))[seeded.check]
    kept = tuple(each for each in check.model.properties if each.name == seeded.abstract)
    safety = tuple(evolve(each, liveness=False) for each in kept)
    check = evolve(
        check, model=evolve(check.model, properties=safety), expectations=(ExpectHolds(),)
    )
    whole = Losing()
    assert compare(check, whole)[seeded.abstract].steps == seeded.steps
    assert "refine" in whole.calls and "packets" not in whole.calls
    compare(
        check,
        Losing(*(n for n, call in enumerate(whole.calls) if call == "refine" and n % 20 == 0)),
    )


CHOOSER = """
protocol Chooser
import "consensus.model" (Consensus)
type Place = 0..2
state
  world
    n: 0..6 = 0
    q: seq of Place up to 1 = [1]
action tick
  when world.n < 6
  world.n += 1
stops when true
refines Consensus with (Value = Place, outcome.chosen = if world.n < 4 then {} else {MAPPED})
check small
  expect holds
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mapped", "broken"),
    [("1", None), ("world.q[world.n]", "undefined"), ("world.n", "Consensus")],
)
def test_a_mapping_without_a_value_or_outside_its_type(mapped: str, broken: str | None) -> None:
    check = loader.load_source(Source("chooser.model", CHOOSER.replace("MAPPED", mapped)))["small"]
    outcome = compare(check, Apart(2))
    assert outcome.as_expected if broken is None else outcome[broken].steps == 4


@pytest.mark.slow
def test_restarted_partitions_trace_a_wrong_step_that_they_have_not_checked() -> None:
    text = CHOOSER.replace("MAPPED", "world.n mod 2")  # the choice changes from n = 4 to n = 5
    check = loader.load_source(Source("chooser.model", text))["small"]
    whole = Losing()
    straight = plain_search(check, cluster=whole, hand_over=1)
    restarted = plain_search(check, cluster=Losing(whole.calls.index("mark")), hand_over=1)
    assert restarted["Consensus"].steps == 5
    assert said(restarted) == said(straight)


def test_a_part_that_hangs_in_a_refinement_leaves_it_undecided(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class Hanging(Losing):
        def call(self, method: str, arguments: Sequence[Any], tick: Tick) -> list[Any]:
            while method == "refine":
                self.fatal = (-1,)
                tick()
            return super().call(method, arguments, tick)

    monkeypatch.setattr(driver, "GRACE_SECONDS", 0.05)
    check = loader.load_source(Source("chooser.model", CHOOSER.replace("MAPPED", "1")))["small"]
    partitions = Hanging()
    outcome = plain_search(
        check, cluster=partitions, hand_over=1, stop_when=lambda _: bool(partitions.fatal)
    )
    assert outcome.as_expected is None and "interruption" in reason_text(
        outcome["Consensus"].reason
    )


# --- losses ---


@pytest.mark.nightly
@pytest.mark.parametrize("saves", [False, True])
@pytest.mark.parametrize("kind", ["violated", "liveness", "histories"])
@written_once()
def test_a_loss_in_any_call_changes_nothing(kind: str, saves: bool, tmp_path: Path) -> None:
    """Also while partitions get ready after another, mark a trace, or hand their states back."""
    check, whole, random = check_of(kind), Losing(), Random(kind)
    straight = said(plain_search(check, cluster=whole, hand_over=3))
    firsts = {whole.calls.index(method) for method in whole.calls} | {len(whole.calls) - 1}
    for call in sorted(firsts)[:: -1 if kind == "violated" else -3]:
        partitions = Losing(call, call + random.randint(1, 30))
        folder = tmp_path / str(random.random()) if saves else None
        assert (
            said(plain_search(check, cluster=partitions, hand_over=3, checkpoint=folder))
            == straight
        )
        assert partitions.calls.count("describe") > 1


@pytest.mark.slow
def test_after_a_loss_only_what_the_checkpoint_lacks_is_searched(tmp_path: Path) -> None:
    whole, partitions = Losing(), Losing(20)
    for exchange in (whole, partitions):
        folder = tmp_path / str(exchange.fatal)
        plain_search(check_of("one word"), cluster=exchange, hand_over=3, checkpoint=folder)
    assert (
        partitions.calls.count("expand") <= whole.calls.count("expand") + 1
        and "read" in partitions.calls
    )


def test_losses_without_end_leave_the_check_unfinished() -> None:
    outcome = plain_search(check_of("one word"), cluster=Losing(*range(12, 99)), hand_over=3)
    assert outcome.as_expected is None and stop_texts(outcome.limits) == (
        "10 machine failures in a row",
    )


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("method", ["go_on", "end_level", "cut_level"])
def test_a_part_that_hangs_does_not_outlast_the_end(
    method: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Hanging(Losing):
        def call(self, name: str, arguments: Sequence[Any], tick: Tick) -> list[Any]:
            while name == method and self.calls.count("expand") > 5:
                self.fatal = (-1,)
                tick()
            return super().call(name, arguments, tick)

    def is_enough(_: object) -> bool:
        within = partitions.calls.count("expand") > 5 and method == "cut_level"
        return bool(partitions.fatal) or (within and partitions.calls[-1] == "go_on")

    monkeypatch.setattr(driver, "GRACE_SECONDS", 0.05)
    monkeypatch.setattr(partition, "OUTBOX_WORDS", 10)
    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1)
    partitions = Hanging()
    outcome = plain_search(
        two_phase("n6"), symmetry=False, cluster=partitions, hand_over=1, stop_when=is_enough
    )
    assert partitions.fatal and (outcome.verdict, stop_texts(outcome.limits)) == (
        "undecided",
        ("an interruption",),
    )


@pytest.mark.parametrize(
    ("mapped", "broken"), [("world.q[world.n]", "undefined"), ("world.n", "Consensus")]
)
def test_every_finding_outlasts_the_loss_of_its_trace(mapped: str, broken: str) -> None:
    class Gone(InProcess):
        def call(self, method: str, arguments: Sequence[Any], tick: Tick) -> list[Any]:
            if method == "mark":
                raise NoCluster("the head is gone")
            return super().call(method, arguments, tick)

    text = CHOOSER.replace("MAPPED", mapped).replace("stops when true", "")
    check = loader.load_source(Source("chooser.model", text))["small"]
    outcome = plain_search(check, keep_going=True, cluster=Gone(2), hand_over=1)
    assert outcome.as_expected is False and outcome["deadlock"].steps == 6
    assert (outcome[broken].steps, outcome[broken].trace) == (4, None)
    for name in ("deadlock", broken):
        assert "violated[" in report(outcome, outcome[name], width=100)
    assert said(outcome)["verdict"] == "violated"


@pytest.mark.slow
@pytest.mark.parametrize("end", ["interruption", "memory", "no cluster"])
def test_a_violation_stays_when_its_states_are_lost_for_good(end: str) -> None:
    class Failing(Losing):
        def start(self, make: Any, answer: Any, tick: Tick) -> Sequence[str]:
            if self.calls and end == "no cluster":
                raise NoCluster("the head is gone")
            self._memory = 1 if self.calls and end == "memory" else self._memory
            return super().start(make, answer, tick)

        def call(self, method: str, arguments: Sequence[Any], tick: Tick) -> list[Any]:
            if self.calls.count("expand") == 12 and not self.fatal:
                self.fatal = (len(self.calls),)
            return super().call(method, arguments, tick)

    def is_enough(_: object) -> bool:
        return end == "interruption" and bool(partitions.fatal)

    check, partitions = evolve(check_of("violated"), expectations=(ExpectHolds(),)), Failing()
    with patch("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1):
        outcome = plain_search(
            check, keep_going=True, cluster=partitions, hand_over=1, stop_when=is_enough
        )
    assert (outcome.verdict, outcome.as_expected, outcome.complete) == ("violated", False, False)
    assert outcome["Consistent"].steps == 11 and partitions.calls.count("expand") == 12
    assert "Consistent, after step 11" in report(outcome, outcome["Consistent"], width=100)


@pytest.mark.nightly
@pytest.mark.parametrize("kind", ["violated", "histories", "compressed"])
@written_once()
def test_one_machine_and_clusters_go_on_from_each_other(
    kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(in_memory, "_LARGE_LEVEL", 40)
    check = check_of(kind)
    for depth, partitions in ((4, None), (6, Apart(3)), (7, None), (8, InProcess(2))):
        plain_search(
            check, Limits(depth=depth), cluster=partitions, hand_over=1, checkpoint=tmp_path
        )
    straight, partitions = said(plain_search(check)), Losing()
    assert (
        said(plain_search(check, cluster=partitions, hand_over=1, checkpoint=tmp_path)) == straight
    )
    assert "read" in partitions.calls
    path = max(tmp_path.glob("*/states-*"), key=lambda each: each.stat().st_size)
    path.write_bytes(path.read_bytes()[:-1])
    assert (
        said(plain_search(check, cluster=partitions, hand_over=1, checkpoint=tmp_path)) == straight
    )
    assert said(plain_search(check, checkpoint=tmp_path)) == straight


def test_a_part_that_cannot_write_is_a_warning(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    check, save = check_of("one word"), partition.ClusterPartition._save

    def full(own: partition.ClusterPartition, depth: int) -> Any:
        return "no space" if (own.place.number, depth) == (1, 6) else save(own, depth)

    monkeypatch.setattr(partition.ClusterPartition, "_save", full)
    assert plain_search(check, cluster=Losing(40), hand_over=3, checkpoint=tmp_path).as_expected
    assert "no space; the search continues, and the checkpoint stays at 6 levels" in caplog.text
    assert plain_search(check, checkpoint=tmp_path).as_expected


def test_a_folder_that_a_part_does_not_see_is_refused(tmp_path: Path) -> None:
    class Elsewhere(InProcess):
        def start(self, make: Any, answer: Any, tick: Tick) -> Sequence[str]:
            (tmp_path / "saved").rename(tmp_path / "other")
            return super().start(make, answer, tick)

    with pytest.raises(SpecError, match="not every machine has the directory"):
        plain_search(
            two_phase("n3"), cluster=Elsewhere(2), hand_over=1, checkpoint=tmp_path / "saved"
        )


# --- memory, time and balance ---


@pytest.mark.nightly
def test_what_outgrows_this_machine_is_handed_over() -> None:
    check, limits = two_phase("n8"), Limits(memory=22 << 20)
    assert plain_search(check, limits, symmetry=False, disk=False).verdict == "undecided"
    assert plain_search(check, limits, symmetry=False, cluster=InProcess(4)).as_expected


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("memory", [1, 9])
def test_a_full_part_ends_the_search_with_what_was_found(memory: int) -> None:
    check, partitions = two_phase("n9"), InProcess(2, memory=memory << 20)
    outcome = plain_search(check, symmetry=False, cluster=partitions, hand_over=1000)
    assert outcome.verdict == "undecided" and outcome.as_expected is None
    assert stop_texts(outcome.limits)[0].startswith(f"memory: {memory}M on part ")
    assert 1000 < outcome.stats.distinct < 10**6


@pytest.mark.slow
def test_an_end_within_a_level_keeps_a_violation_of_that_level(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(partition, "OUTBOX_WORDS", 1000)
    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1)
    # A busy machine would otherwise decide whether the trace is finished in time.
    monkeypatch.setattr("modelcheck.engines.native.cluster.driver.GRACE_SECONDS", 300.0)
    monkeypatch.setattr("modelcheck.engines.native.engine.TRACE_GRACE_SECONDS", 300.0)
    check = two_phase("n6_bug")
    before, whole = (plain_search(check, Limits(depth=d)).stats.distinct for d in (13, 14))
    outcome = plain_search(
        check,
        symmetry=False,
        cluster=InProcess(3),
        hand_over=1,
        stop_when=lambda so_far: so_far.distinct > (before + 9 * whole) // 10,
    )
    found = outcome["Consistent"]
    assert stop_texts(outcome.limits) == ("an interruption",) and before < outcome.stats.distinct
    assert found.trace is not None and len(found.trace.steps) == found.steps == 13


@pytest.mark.nightly
def test_liveness_that_fits_on_no_machine_is_undecided_and_says_why() -> None:
    file = loader.load(ROOT / "benchmarks/search/models/fenced_fair.model")
    check = file.instance("one", {"WRITES": 1})
    outcome = plain_search(check, Limits(memory=24 << 20), symmetry=False, cluster=InProcess(4))
    assert outcome.complete and outcome["NoOlderAfterNewer"].verdict.value == "holds"
    assert outcome["AckArrives"].verdict.value == "undecided" and not outcome.as_expected
    assert (
        reason_text(outcome["AckArrives"].reason)
        == "it needs all states on one machine (memory: 24M)"
    )


def test_progress_and_statistics_tell_of_the_machines() -> None:
    seen = Machines(3, 96, "node-3", 150 << 30, 200 << 30, 1.2, 4000, 0.07, 2.5)
    line = progress_line("c", Snapshot(3_000_000, 0, 9, 0, 0, 0, 10, machines=seen), 80)
    assert line == "c: 3.0M states, depth 9, node-3 75% full, capacity 4.0M states, 7% waiting"
    outcome = plain_search(two_phase("n4"), cluster=InProcess(3, threads=2), hand_over=1)
    assert "3 machines with 6 threads" in "".join(summary.measured(outcome))
    assert check_as_json(outcome)["stats"]["machines"]["sent"] == machines(outcome).sent


@pytest.mark.nightly
@pytest.mark.slow
def test_learned_bits_keep_most_steps_at_home(monkeypatch: pytest.MonkeyPatch) -> None:
    def sent() -> int:
        outcome = plain_search(
            two_phase("n7"), symmetry=False, cluster=InProcess(4), hand_over=5000
        )
        assert outcome.as_expected
        return machines(outcome).sent

    few_bits = sent()
    monkeypatch.setattr(driver, "learned", lambda _, __, shares, ___: owners.by_all_bits(shares))
    assert few_bits < sent() / 3


@pytest.mark.slow
def test_wrong_bits_give_way_to_all_bits(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(driver, "learned", lambda *_: owners.Owners(1, [0] * 4096))
    caplog.set_level(logging.INFO)
    outcome = compare(two_phase("n7"), InProcess(3), 100, symmetry=False)
    assert "one machine has too many of the states" in caplog.text and machines(outcome).sent > 0


def test_a_larger_machine_gets_more_states() -> None:
    class Unequal(InProcess):
        def start(self, make: Any, answer: Any, tick: Tick) -> Sequence[str]:
            def sized(place: WorkerContext) -> Any:
                made.append(make(evolve(place, memory=(1 + 2 * place.number) << 28)))
                return made[-1]

            return super().start(sized, answer, tick)

    made = list[partition.ClusterPartition]()
    plain_search(two_phase("n6"), symmetry=False, cluster=Unequal(2), hand_over=1)
    assert 2.8 < made[1].searcher.levels.states / made[0].searcher.levels.states < 3.2
