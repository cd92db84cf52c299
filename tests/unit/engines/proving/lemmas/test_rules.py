"""The rules by which inference reads a file: units, patterns, equations, sizes and slices."""

from __future__ import annotations

from itertools import product
from operator import mul
from random import Random

import pytest

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.terms import (
    And,
    Call,
    Equal,
    Exists,
    IsPresent,
    IsVariant,
    Item,
    Parameter,
    Read,
)
from modelcheck.core.model.types import Option
from modelcheck.engines.proving.lemmas.equations import null_space
from modelcheck.engines.proving.lemmas.inequalities import decreasing_sums
from modelcheck.engines.proving.lemmas.operands import Operands, is_number
from modelcheck.engines.proving.lemmas.patterns import patterns, thresholds
from modelcheck.engines.proving.lemmas.sizes import InstanceSizes
from modelcheck.engines.proving.lemmas.slices import slice_of
from modelcheck.engines.proving.lemmas.text import declaration
from modelcheck.engines.proving.lemmas.units import Units
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.language.resolve.proof import instances

from .files import PATTERNS, alarm, benchmark, file_with, is_found, line, small

QUORUMS = benchmark("quorum_register")


def test_numbers_are_related_if_the_file_compares_or_assigns_them() -> None:
    state = "".join(f"    {name}: int = 0\n" for name in ("epoch", "seen", "fence", "offset"))
    more = "action copy\n  s.seen := s.epoch + 1\n  s.offset += 1"
    proof = small(alarm("s.fence < s.seen", state, more), False)[0]
    units = Units(proof)
    reads = {each.name: Read(each, type=each.type) for each in proof.model.variables}
    assert units.related(reads["epoch"], reads["fence"])
    assert not units.related(reads["epoch"], reads["offset"])


def test_a_parameter_that_is_added_to_a_number_is_an_offset_of_it() -> None:
    more = "param TERM: int\naction renew\n  s.expiry := s.now + TERM"
    text = alarm("s.expiry < s.now", "    now: int = 0\n    expiry: int = 0", more, "TERM")
    proof = small(text, False)[0]
    now = next(each for each in proof.model.variables if each.name == "now")
    (offset,) = Units(proof).offsets(Read(now, type=now.type))
    assert isinstance(offset, Parameter) and offset.name == "TERM"


@pytest.mark.slow
def test_a_lemma_can_say_that_two_records_differ() -> None:
    # Field by field, the lemma would have too many literals.
    zero = "Entry(0, 0, 0, 0, 0)"
    state = f"    ours: Entry = {zero}\n    theirs: Entry = {zero}"
    more = """\
type Entry(a: 0..1, b: 0..1, c: 0..1, d: 0..1, e: 0..1)
action put(entry in Entry)
  when entry != s.theirs
  s.ours  := entry
  s.armed := true
action copy
  s.theirs := s.ours
  s.armed  := false"""
    is_found(alarm("s.armed and s.ours == s.theirs", state, more))


def test_the_conditions_and_keys_of_a_file_are_patterns() -> None:
    proof = small(PATTERNS, False)[0]
    lines = tuple(each.term for each in patterns(proof))
    text = " ".join(declaration(Invariant("All", lines), proof).split())
    for expected in ("Row(?0)", "s.hits[?0] == 0", "last(s.log).by", "max(s.times) < s.now"):
        assert expected in text


def test_a_pattern_that_reads_a_field_of_one_variant_is_guarded_by_that_variant() -> None:
    more = "type Job = Idle | Busy(n: int)"
    text = alarm("s.job is Busy and s.job.n > 3", "    job: Job = Idle", more)
    ((guard,),) = (each.guards for each in patterns(small(text, False)[0]))
    assert isinstance(guard, IsVariant) and guard.variant == 1


def test_a_name_that_a_printed_pattern_binds_is_not_used_outside_its_quantifier() -> None:
    more = "type Bit = 0..1\naction pick(i in Bit)\n  s.newest := i"
    text = alarm("s.armed", "    newest: Bit? = none", more)
    proof = small(text, False)[0]
    variable = proof.model.variables[-1]
    assert isinstance(variable.type, Option)
    option = Read(variable, type=variable.type)
    item = Item(option, type=variable.type.item)
    uses = (IsPresent(option), Equal(item, item))
    (pick,) = (each for each in proof.model.actions if each.name == "pick")
    inner = Exists(pick.binders, And(uses))
    nested = Invariant("Nested", (And((uses[0], inner, uses[1])),))
    assert file_with(f"{text}{declaration(nested, proof)}\n").proofs


def test_a_comparison_of_a_size_with_a_parameter_is_a_threshold() -> None:
    assert len(thresholds(small(QUORUMS, False)[0])) == 2
    assert len(thresholds(small(PATTERNS, False)[0])) == 1


def test_quorums_are_sampled_at_the_least_sizes_that_the_axioms_allow() -> None:
    sizes = InstanceSizes(
        small(QUORUMS, False)[0], instances(file_with(QUORUMS).resolved, "AnySize")
    )
    found = [(e["Replica"], e["READ_QUORUM"], e["WRITE_QUORUM"]) for e in sizes.first()]
    assert (found[2], found[-1]) == ((3, 2, 2), (5, 3, 3))
    assert sizes.additional[0]["VERSIONS"] > 2 * sizes.additional[0]["Replica"]


def test_a_number_that_only_bounds_a_count_is_no_quorum() -> None:
    pool = benchmark("semaphore")
    sizes = InstanceSizes(small(pool, False)[0], instances(file_with(pool).resolved, "AnySize"))
    assert any(2 < each["PERMITS"] < each["Client"] for each in sizes.first())


def test_a_slice_has_what_the_guards_read_and_what_flows_into_the_lemma() -> None:
    model = small(QUORUMS, False)[0].model
    answer = next(each for each in model.actions if each.name == "answer")
    bits = slice_of(answer, model.property("NoStaleRead"))
    names = {each.name for each in model.variables if bits >> each.position & 1}
    assert names == {"reading", "heard", "best", "floor", "version"}


@pytest.mark.parametrize("seed", range(5))
def test_the_null_space_spans_the_solutions_that_brute_force_finds(seed: int) -> None:
    random = Random(seed)
    rows = [[random.randint(-1, 1) for _ in range(4)] for _ in range(seed)]
    basis = null_space(rows, 4)
    assert all(
        any(each) and not any(sum(map(mul, each, r, strict=False)) for r in rows) for each in basis
    )
    for vector in product(range(-2, 3), repeat=4):
        if not any(sum(map(mul, vector, row, strict=False)) for row in rows):
            # It is in the span if whatever is orthogonal to the basis is orthogonal to it.
            assert not any(
                sum(map(mul, vector, each, strict=False)) for each in null_space(basis, 4)
            )


SHELF = """\
protocol Shelf
param STOCK: int
axiom Stocked
  STOCK >= 0
state
  s
    free: int = STOCK
    held: int = 0
    sold: int = 0
action hold
  when s.free > 0
  s.free -= 1
  s.held += 1
action sell
  when s.held > 0
  s.held -= 1
  s.sold += 1
invariant NotOversold
  s.sold <= STOCK
proof Always
  for any STOCK
  NotOversold by inference
"""


@pytest.mark.slow
def test_a_conserved_sum_is_found() -> None:
    is_found(SHELF)
    assert "s.free + s.held + s.sold" in (line(SHELF).lemma_text or "")


@pytest.mark.slow
def test_a_sum_that_can_leak_is_bounded() -> None:
    leaky = SHELF.replace("invariant", "fault spoil\n  when s.held > 0\n  s.held -= 1\ninvariant")
    is_found(leaky)
    assert "s.free + s.held + s.sold <= STOCK" in (line(leaky).lemma_text or "")


PERMITS = """\
protocol Permits
param MOST: int
sort Client
type Phase = {phases}
axiom Some
  MOST >= 1
state
  s
    free: int = MOST
  each Client
    phase: Phase = Idle
action enter(c in Client)
  when c.phase == Idle and s.free > 0
  s.free  -= 1
  c.phase := Using
action leave(c in Client)
  when c.phase != Idle
  s.free  += 1
  c.phase := Idle
{more}
invariant Bounded
  s.free <= MOST
proof Always
  for any Client, MOST
  Bounded by inference
"""


@pytest.mark.nightly
@pytest.mark.slow
def test_a_law_counts_the_members_that_have_the_second_of_two_variants() -> None:
    is_found(PERMITS.format(phases="Idle | Using", more=""))


@pytest.mark.slow
def test_a_law_counts_the_members_of_several_variants_together() -> None:
    pause = "action pause(c in Client)\n  when c.phase == Using\n  c.phase := Paused"
    is_found(PERMITS.format(phases="Idle | Using | Paused", more=pause))


def test_the_sum_of_a_leaking_cycle_has_every_stage() -> None:
    changes = [(-1, 1, 0, 0), (0, -1, 1, 0), (2, 0, -2, 0), (0, -1, 0, 0), (0, 0, 0, 1)]
    assert decreasing_sums(changes) == [{(0, 1), (1, 1), (2, 1)}]


@pytest.mark.parametrize("seed", range(5))
def test_no_change_increases_a_decreasing_sum(seed: int) -> None:
    random = Random(seed)
    changes = [tuple(random.randint(-1, 1) for _ in range(6)) for _ in range(4)]
    for total in decreasing_sums(changes):
        values = [sum(factor * each[column] for column, factor in total) for each in changes]
        assert max(values) <= 0 and min(values) < 0


def test_a_let_that_nothing_calls_is_a_hint() -> None:
    state = "    time: int = 0"
    more = "action wait\n  s.time += 3\nlet on_beat = s.time mod 3 == 0"
    assert "on_beat" in (line(alarm("s.time == 2", state, more)).lemma_text or "")


def test_a_let_offers_a_value_that_is_no_operand_otherwise() -> None:
    state = "    side: 0..1 = 0\n    marks: map 0..1 to int = 0"
    text = alarm("s.armed", state, "let current = s.marks[s.side]")
    operands = Vocabulary(small(text, False)[0]).operands(())
    numbers = [each.term for each in operands if is_number(each.type)]
    assert [type(each) for each in numbers] == [Read, Call]


def test_a_let_that_no_proof_can_use_is_no_error() -> None:
    more = "sort Node\nlet all_after(n: Node) = reach(m in {n}: Node)"
    assert line(alarm("s.armed", more=more, general="Node")).lemma_text


def test_a_parameter_is_compared_only_if_it_is_a_whole_side_of_a_comparison() -> None:
    condition = "s.n < HIGH and LOW <= s.n + STEP and s.n == EXACT"
    names = "HIGH, LOW, STEP, EXACT"
    proof = small(alarm(condition, "    n: int = 0", f"param {names}: int", names), False)[0]
    assert {each.name for each in Units(proof).compared} == {"HIGH", "LOW", "EXACT"}


@pytest.mark.parametrize("type_", ["Log", "Log?"])
def test_a_lemma_ranges_over_a_collection_even_if_it_may_not_exist(type_: str) -> None:
    text = alarm("s.armed", f"    log: {type_} = []", "type Log = seq of bool up to 2")
    operands = Operands(small(text, False)[0])
    assert any(map(operands.domain_reads, operands.kinds))
