"""Ten model-written designs with an endless retry, each with its repair."""

from pathlib import Path

import pytest

from modelcheck.checking.hangs.loops.find import confirm_loop
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import VIOLATED, Verdict
from tests.loading import load_once

from .looping import growth_of, loop_of, proof_of, searched

PAIRS = Path(__file__).parent / "pairs"

COUNTERS = {
    "disruptive_server": ("removed.term", "time_out"),
    "duelling_proposers": ("acceptor.promised", "prepare"),
    "fenced_producers": ("broker.epoch", "register"),
    "rebalance_storm": ("group.generation", "join"),
    "slow_snapshot": ("leader.first_index", "compact"),
    "status_loop": ("api.version", "write_status"),
    "wait_die": ("oracle.clock", "begin"),
}
"""The counter that rises for ever in each bug, and the action whose limit hides that."""


def check_of(pair, name):
    return load_once(PAIRS / f"{pair}.model")[name]


@pytest.mark.slow
@pytest.mark.parametrize("pair", COUNTERS)
def test_a_hidden_retry_has_a_loop_in_which_its_counter_rises(pair):
    counter, action = COUNTERS[pair]
    found = loop_of(check_of(pair, "bug"))
    assert growth_of(found)[counter] > 0
    assert action in found.loop.limited


def test_a_hang_beyond_the_limit_is_a_loop_without_steps():
    found = loop_of(check_of("third_leader", "bug"))
    assert [step.action.name for step in found.trace.steps].count("fail_over") == 2
    assert found.trace.loop == len(found.trace.steps)
    assert growth_of(found) == {}


@pytest.mark.parametrize("pair", ["poison_message", "short_timeout"])
def test_a_counter_that_nothing_reads_needs_no_loop(pair):
    _, result = searched(check_of(pair, "bug"))
    assert result.verdict in VIOLATED
    assert result.at_limit is None


@pytest.mark.slow
@pytest.mark.parametrize("pair", sorted(path.stem for path in PAIRS.glob("*.model")))
def test_a_repair_holds_without_its_limits(pair):
    check = check_of(pair, "repaired")
    assert proof_of(check, searched(check)[1].name).is_proved


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("pair", [*COUNTERS, "third_leader"])
@pytest.mark.slow
def test_the_trace_of_a_loop_is_enough_to_prove_it_again(pair):
    check = check_of(pair, "bug")
    found = loop_of(check)
    again = confirm_loop(check, searched(check)[1].name, found.loop, found.trace)
    assert (again.loop, again.trace) == (found.loop, found.trace)


@pytest.mark.nightly
@pytest.mark.parametrize("pair", [*COUNTERS, "third_leader"])
def test_both_engines_give_the_same_loop(pair):
    check = check_of(pair, "bug")
    native, reference = loop_of(check, "native"), loop_of(check, "reference")
    assert (native.loop, native.trace) == (reference.loop, reference.trace)


@pytest.mark.parametrize(("pair", "enough"), [("poison_message", 10), ("short_timeout", 4)])
def test_a_repair_that_needs_more_attempts_holds_once_the_limit_allows_them(pair, enough):
    file = load_once(PAIRS / f"{pair}.model")
    assert searched(file["repaired"])[1].at_limit is not None
    higher = file.instance("repaired", Settings({"MAX": enough}))
    assert searched(higher)[1].verdict is Verdict.HOLDS
    assert loop_of(higher) is None
