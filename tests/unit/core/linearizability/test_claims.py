"""Protocols that claim to be linearizable, and what a search says of them."""

from __future__ import annotations

import pytest

from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source
from tests.cases.language.small import refused, small_protocol
from tests.searching import plain_search

from .texts import cell, shipped

ENGINES = ("reference", "native")


def names(outcome: Outcome, name: str) -> list[str]:
    trace = outcome[name].trace
    assert trace is not None
    return [step.action.name for step in trace.steps]


@pytest.fixture(params=ENGINES)
def engine(request: pytest.FixtureRequest) -> str:
    return str(request.param)


# --- what is published ---------------------------------------------------------------------


def test_a_single_copy_with_its_history_in_ghosts_has_as_many_states_as_published() -> None:
    outcome = plain_search(shipped("single_copy_published")["one_server"])
    assert outcome.as_expected
    assert outcome.stats.distinct == 93  # stated in the test of Stateright's example


def test_one_server_is_linearizable_in_fewer_states(engine: str) -> None:
    outcome = plain_search(shipped("single_copy")["one_server"], engine=engine)
    assert outcome.as_expected and outcome["reg"].verdict is Verdict.HOLDS
    assert outcome["reg"].triggered
    assert outcome.stats.distinct == 1 + 67


def test_two_servers_that_do_not_know_of_each_other_are_not(engine: str) -> None:
    outcome = plain_search(shipped("single_copy")["two_servers"], engine=engine)
    # As published: a write, its answer, a read elsewhere, its answer.
    assert outcome.as_expected and outcome["reg"].steps == 1 + 4
    assert names(outcome, "reg") == ["start", "put", "read_next", "get", "finish"]


# --- what operations do ----------------------------------------------------------------------


def test_an_operation_that_takes_effect_as_it_returns_holds(engine: str) -> None:
    assert plain_search(cell()["only"], engine=engine).as_expected


def test_a_write_that_takes_effect_after_it_has_returned_is_found(engine: str) -> None:
    late = """
action finish_early(c in Client)
  when c.work is Writing(v)
  c.work := Idle
  return by c
"""
    outcome = plain_search(cell(late, "cell fails in 4 steps")["only"], engine=engine)
    assert outcome.as_expected
    assert names(outcome, "cell") == ["start_write", "finish_early", "start_read", "finish_read"]


def test_calls_of_one_step_follow_each_other_in_the_order_of_the_text(engine: str) -> None:
    wrong = """
action both(c in Client)
  when c.work == Idle
  call cell.write(1) by c
  return by c
  call cell.read() by c
  return memory.bit by c
"""
    assert plain_search(cell(wrong, "cell fails in 1 step")["only"], engine=engine).as_expected
    right = wrong.replace("  return memory.bit by c\n", "  c.work := Reading\n")
    outcome = plain_search(cell(right, "cell fails in 2 steps")["only"], engine=engine)
    assert outcome.as_expected
    assert names(outcome, "cell") == ["both", "finish_read"]


# --- abandoned operations ----------------------------------------------------------------------

GIVE_UP = """
fault give_up(c in Client) at most {n}
  when c.work != Idle
  {update}
  c.work := Idle
  abandon c
"""


@pytest.mark.nightly
def test_an_abandoned_write_may_or_may_not_have_taken_effect(engine: str) -> None:
    without = cell(GIVE_UP.format(n=2, update=""))["only"]
    assert plain_search(without, engine=engine).as_expected
    with_it = "memory.bit := if c.work is Writing(v) then v else memory.bit"
    assert plain_search(
        cell(GIVE_UP.format(n=2, update=with_it))["only"], engine=engine
    ).as_expected


@pytest.mark.ci_cases(1)
@pytest.mark.slow
def test_an_abandoned_write_may_take_effect_long_after(engine: str) -> None:
    text = """
fault give_up(c in Client) at most 1
  when c.work is Writing(v)
  c.work      := Idle
  memory.late := v
  abandon c

action arrive
  when memory.late is some(v)
  memory.bit  := v
  memory.late := none
"""
    assert plain_search(cell(text)["only"], engine=engine).as_expected
    # Twice is once too often: read 1, write 0, read 1 again.
    twice = text.replace("  memory.late := none\n", "")
    outcome = plain_search(cell(twice, "cell fails")["only"], engine=engine)
    assert outcome.as_expected and names(outcome, "cell").count("arrive") == 2


@pytest.mark.ci_cases(1)
@pytest.mark.slow
def test_who_has_nothing_open_may_be_abandoned_all_the_same(engine: str) -> None:
    leave = "fault leave(c in Client) at most 2\n  c.work := Idle\n  abandon c\n"
    assert plain_search(cell(leave)["only"], engine=engine).as_expected


# --- misuse --------------------------------------------------------------------------------------


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("more", "clause", "steps"),
    [
        (
            "action again(c in Client)\n  when c.work == Reading\n  call cell.read() by c\n",
            "c1 calls an operation while its previous one is still pending",
            2,
        ),
        (
            "action nothing(c in Client)\n  when c.work == Idle\n  return by c\n",
            "c1 returns without a pending operation",
            1,
        ),
    ],
)
def test_misuse_is_undefined_with_the_place(
    engine: str, more: str, clause: str, steps: int
) -> None:
    outcome = plain_search(cell(more, "undefined")["only"], engine=engine)
    found = outcome["undefined"]
    assert outcome.as_expected and found.steps == steps
    assert found.failure is not None and found.failure.reason == clause
    assert found.failure.span is not None
    assert found.failure.span.text in ("call cell.read() by c", "return by c")


def test_an_argument_outside_the_operations_type_is_judged(engine: str) -> None:
    more = """
action too_much(c in Client)
  when c.work == Idle
  call cell.write(memory.bit + 1) by c
  return by c
"""
    outcome = plain_search(cell(more, "range")["only"], engine=engine)
    assert outcome.as_expected
    failure = outcome["range"].failure
    assert failure is not None
    assert failure.reason == "`v` of `write` would be 2, outside 0..1"


def test_an_object_that_leaves_its_type_is_reported_with_the_operation(engine: str) -> None:
    text = """
import "counter.model" (Counter)

action take(c in Client)
  when c.work == Idle
  call ticket.next() by c
  return 0 by c

linearizable ticket: Counter(LIMIT = 1)
"""
    outcome = plain_search(cell(text, "range")["only"], engine=engine)
    assert outcome.as_expected and outcome["range"].steps == 2
    failure = outcome["range"].failure
    assert failure is not None
    assert failure.reason == "`Counter.value` would become 2, outside 0..1, in `next` of `ticket`"


@pytest.mark.slow
def test_two_objects_are_told_apart_and_a_caller_has_one_operation_open(engine: str) -> None:
    text = """
import "counter.model" (Counter)

action take(c in Client)
  when c.work == Idle
  call ticket.next() by c
  return 1 by c

linearizable ticket: Counter(LIMIT = 5)
"""
    outcome = plain_search(cell(text, "ticket fails in 1 step")["only"], engine=engine)
    assert outcome.as_expected
    both = text.replace("  return 1 by c\n", "").replace("c.work == Idle", "c.work == Reading")
    outcome = plain_search(cell(both, "undefined")["only"], engine=engine)
    assert outcome.as_expected and outcome["undefined"].steps == 2


def test_a_claim_is_vacuous_if_no_operation_of_its_object_ever_returns(engine: str) -> None:
    text = """
import "counter.model" (Counter)

linearizable ticket: Counter(LIMIT = 5)
"""
    outcome = plain_search(cell(text, "holds", 1)["only"], engine=engine)
    assert outcome.as_expected
    assert (outcome["cell"].triggered, outcome["ticket"].triggered) == (True, False)


# --- who calls -------------------------------------------------------------------------------

TWO_RANGES = """
protocol Callers
import "register.model" (Register)
type Client = 0..1
type Admin = 0..1
type Bit = 0..1

state
  each Client
    busy: bool = false
  each Admin
    works: bool = false

action start(c in Client)
  when not c.busy
  c.busy := true
  call cell.read() by c

action done(c in Client)
  when c.busy
  c.busy := false
  return 0 by c

action begin(a in Admin)
  when not a.works
  a.works := true
  call cell.read() by a

action finish(a in Admin)
  when a.works
  a.works := false
  return 0 by a

{claim} cell: Register(Value = Bit, first = 0)

check only
  expect holds
"""


@pytest.mark.parametrize("claim", ["linearizable", "sequentially consistent"])
def test_callers_from_two_ranges_are_not_one(claim: str, engine: str) -> None:
    outcome = plain_search(small_protocol(TWO_RANGES.format(claim=claim))["only"], engine=engine)
    assert outcome.as_expected
    assert outcome.stats.distinct == 2**4


@pytest.mark.parametrize(
    ("caller", "refusal"),
    [
        ("(if a.works then a else none)", "optional-not-unwrapped"),
        ("{a}", "type-mismatch"),
        ("[a]", "type-mismatch"),
    ],
)
def test_a_caller_that_could_be_written_with_two_types_is_refused(
    caller: str, refusal: str
) -> None:
    """As an `Admin?` it counted as somebody else, and need not see its own writes."""
    text = TWO_RANGES.format(claim="sequentially consistent")
    assert refused(text.replace("return 0 by a", f"return 0 by {caller}")) == [refusal]


def test_a_caller_that_may_be_a_member_of_two_groups_is_refused() -> None:
    text = TWO_RANGES.format(claim="linearizable")
    assert refused(text.replace("return 0 by a", "return 0 by 1 - a")) == ["ambiguous-member"]


def test_a_computed_number_is_a_member_of_the_only_group(engine: str) -> None:
    text = TWO_RANGES.format(claim="linearizable").replace("type Admin = 0..1", "sort Admin")
    text = text.replace("check only\n", "check only\n  Admin = 2\n")
    computed = text.replace("return 0 by c", "return 0 by 1 - (1 - c)")
    outcome = plain_search(small_protocol(computed)["only"], engine=engine)
    assert outcome.as_expected and outcome.stats.distinct == 2**4


MIXED_UP = """
protocol MixedUp
type Client = 0..1
type Reply = Ok | Busy
type Grant = Refused | Granted
object Two()
  state
    n: 0..1 = 1
  operation asked(): {0}
    returns {1}
  operation other(): {2}
    returns {3}
state
  s
    done: bool = false
action go(c in Client)
  s.done := not s.done
  call it.asked() by c
  return {3} by c
{claim} it: Two()
check only
  expect holds
"""


@pytest.mark.parametrize("claim", ["linearizable", "sequentially consistent"])
@pytest.mark.parametrize(
    "results", ["0..1 n bool true", "Reply Ok Grant Refused", "Client? n bool true"]
)
def test_the_answer_of_another_operation_is_wrong_even_with_equal_bits(
    results: str, claim: str
) -> None:
    text = MIXED_UP.format(*results.split(), claim=claim)
    outcome = plain_search(loader.load_source(Source("mixed.model", text))["only"])
    assert (outcome["it"].verdict.value, outcome["it"].steps) == ("fails", 1)


def test_a_set_may_be_returned_for_a_bag() -> None:
    results = "bag of Client up to 2", "{0}", "set of Client", "{0}"
    text = MIXED_UP.format(*results, claim="linearizable")
    assert plain_search(loader.load_source(Source("mixed.model", text))["only"]).verdict == "holds"


@pytest.mark.parametrize(
    ("claim", "refusal"),
    [
        ("step S\n  result == true", "type-mismatch"),
        ("step S on go(v), b(v)\n  v != 0", "event-names"),
    ],
)
def test_a_step_property_does_not_compare_values_of_two_types(claim: str, refusal: str) -> None:
    text = MIXED_UP.format("0..1", "n", "bool", "true", claim="linearizable")
    text += f"type Maybe = Client?\naction b(m in Maybe)\n  return 1 by 0\n{claim}\n"
    with pytest.raises(SpecError) as refused:
        loader.load_source(Source("mixed.model", text))
    assert [each.id for each in refused.value.diagnostics if "unused" not in each.id] == [refusal]
