"""`prove` does not pass if a limit or a proof file has cut runs out of the design."""

from __future__ import annotations

import shutil

import pytest

import modelcheck
from modelcheck.core.results.result import Status
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.command import run
from tests.loading import load

from .files import path_of

pytestmark = pytest.mark.slow

SLIPS = {
    "type_in_a_proof_file_design": "the sizes without `LAST <= 9`",
    "module_use_proof": "the proof file makes `used(peek)` true in the module `gate`",
    "proved_below_a_limit_without": "`InOrder` beyond the limit `empty(net.in_flight)`",
}
REJECTED = "module_use_proof"


@pytest.mark.parametrize("name", SLIPS)
def test_the_command_does_not_pass(name):
    ran = run("prove", str(path_of(name)), "-j", "1")
    assert ran.code == (2 if name == REJECTED else 3) and SLIPS[name] in ran.both


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("name", SLIPS)
def test_the_api_does_not_pass(name):
    if name == REJECTED:
        with pytest.raises(modelcheck.SpecError, match="makes `used"):
            modelcheck.prove(path_of(name))
    else:
        (result,) = modelcheck.prove(path_of(name), threads=1)
        assert result.status is Status.UNDECIDED
        assert result.caveats.open[0].description.startswith(SLIPS[name])


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("name", SLIPS)
def test_pytest_does_not_pass(name, project: pytest.Pytester):
    for other in ("module_use_design", "type_in_a_proof_file_proof", name):
        shutil.copy(path_of(other), project.path)
    tested = project.runpytest(path_of(name).name, "-k", "not small")
    assert tested.ret != 0 and "passed" not in tested.parseoutcomes()
    assert SLIPS[name] in tested.stdout.str()


OVERTAKING = path_of("proved_below_a_limit_without").read_text("utf-8")
COUNTED = (
    OVERTAKING.replace("sort Value", "sort Value\nparam MAX: int")
    .replace("for any Value", "for any Value, MAX")
    .replace("sent: int", "sent: 0..MAX")
    .replace("empty(net.in_flight)", "empty(net.in_flight) and client.sent < MAX")
)


def proved(text):
    (result,) = decide(load(text), options=ProofOptions(self_check=False, threads=1))
    assert result.verdict.value == "proved"
    return result


def gaps(result):
    return [gap.description for gap in result.caveats.open]


def test_a_parameter_raises_only_its_own_part_of_a_limit():
    (gap,) = gaps(proved(COUNTED))
    assert gap == "`InOrder` beyond the limit `empty(net.in_flight) and client.sent < MAX`"


def test_the_raised_part_stays_while_the_other_is_removed():
    """Without it `sent` would exceed its type."""
    result = proved(COUNTED.replace("  limit", "  when empty(net.in_flight)\n  limit"))
    assert result and any(clause.startswith("limit") for clause in result.caveats.assumptions)


def test_a_design_that_does_not_need_a_limit_without_a_number_is_proved():
    result = proved(OVERTAKING.replace("  limit", "  when empty(net.in_flight)\n  limit"))
    assert result and not result.caveats.assumptions


RING = """\
protocol Ring
param SIZE: int
axiom Positive
  SIZE >= 1
state
  log
    written: int = 0
    slot: int = 0
action append
  limit log.written + 1 < SIZE
  log.written += 1
  log.slot    := if log.slot + 1 < SIZE then log.slot + 1 else 0
lemma Below
  log.slot == log.written
step Advances on append
  log.slot' > log.slot
proof AnySize
  for any SIZE
  Advances by induction using Below
"""


def test_a_limit_does_not_hide_that_the_design_wraps_around_at_its_parameter():
    (gap,) = gaps(proved(RING))
    assert gap.endswith("`log.written + 1 < SIZE`, whose parameter the design uses too")


def test_a_type_does_not_hide_the_step_that_wraps_around():
    (gap,) = gaps(proved(RING.replace("written: int", "written: 0..SIZE - 1")))
    assert gap.endswith("whose parameter the design uses too, where a step may exceed a type")


def test_a_design_may_use_the_parameter_of_a_limit_that_it_does_not_need():
    text = RING.replace("  limit", "  when log.slot + 1 < SIZE\n  limit")
    assert proved(text)


@pytest.mark.nightly
def test_a_limit_does_not_take_the_place_of_the_guard_that_a_goal_needs():
    text = RING.partition("lemma")[0].replace("written: int", "written: 0..SIZE")
    text += "invariant Fits\n  log.written <= SIZE\nproof All\n  for any SIZE\n"
    text += "  Fits by induction\n"
    assert [gap.name for gap in proved(text).caveats.open] == ["limit"]
    assert proved(text.replace("limit", "when"))


CLOCK = """\
protocol Clock
param MAX: int
type Time = 0..MAX
state
  clock
    now: Time = 0
    seen: Time = 0
action tick(d in 1..2)
  limit clock.now + d in Time
  clock.now  += d
  clock.seen := clock.now
invariant Behind
  clock.seen <= clock.now
proof AnySize
  for any MAX
  Behind by induction
"""


def test_the_lower_end_of_a_range_type_does_not_bound_an_argument():
    assert proved(CLOCK)
    (gap,) = gaps(proved(CLOCK.replace("in Time", "in Time and d < 3")))
    assert gap.startswith("`Behind` beyond the limit")


def test_a_gap_names_the_goal_that_keeps_a_parameter_from_rising():
    text = CLOCK.replace("proof", "invariant Fits\n  clock.now <= MAX\nproof")
    text = text.replace("Behind by", "Behind, Fits by")
    (gap,) = gaps(proved(text))
    assert gap.endswith("`clock.now + d in Time`, whose parameter is also used by `Fits`")
    assert proved(text.replace("invariant Fits", "lemma Fits"))
