"""What once went wrong, one small model for each."""

from __future__ import annotations

import pytest

from .agreement import compare
from .small import model


def test_an_action_whose_guard_has_no_value_is_no_deadlock():
    compare(
        model("""
        state
          store
            k: 0..2 = 0
            q: seq of 0..2 up to 2 = []
        action take
          when store.q[1] == store.k
          store.k := 0
        """),
        10,
    )


def test_a_number_that_picks_a_member_from_a_narrower_range_names_that_member():
    compare(
        model("""
        type Level = -1..2
        state
          each Level
            busy: bool = false
        action work(i in 1..2)
          i.busy := true
        """),
        10,
    )


def test_a_number_picks_a_member_of_the_group_of_numbers_wherever_it_stands():
    compare(
        model("""
        type Level = 0..1
        state
          store
            last: 0..1 = 0
          each Level
            busy: bool = false
        action work(i in 0..3)
          i.busy := true
        """),
        10,
    )


def test_no_set_at_all_equals_a_set_over_many_values():
    compare(
        model("""
        type W(x: 0..99, y: 0..2)
        state
          v
            s: set of W up to 2 = {}
        action add(x in 0..99 where x > 97)
          when v.s == {} or v.s union {} == {W(99, 1)}
          v.s += W(x, 1)
        """),
        10,
    )


def test_a_literal_index_may_be_greater_than_any_sequence_is_long():
    compare(
        model("""
        state
          v
            q: seq of 0..2 up to 2 = [1, 1]
        action take
          when len(v.q) >= 9 and v.q[9] == 1
          v.q := []
        action put
          v.q[3] := v.q[5]
        """),
        10,
    )


def test_the_item_of_an_option_that_is_none_for_certain_has_no_rank():
    compare(
        model("""
        type Num = 1..3
        state
          v
            s: set of Num = {1}
        action take(o in {none, 2})
          for n in Num where o is some(k) and k == n
            v.s += {k, n}
        action first
          v.s += {max([2, 3][5..]), 1}
        """),
        10,
    )


def test_a_number_whose_bounds_are_not_known_may_be_an_element():
    compare(
        model("""
        type Num = 0..2
        state
          v
            g: bag of Num up to 2 = {1}
            s: set of Num = {}
            n: Num = 1
        action count_them
          v.g += {(count z in (if v.n == 1 then v.g else {}): z > 0), v.n}
        action add_them(k in Num)
          v.s := {(sum z in (if v.n == 1 then v.g else {}): z - k), v.n}
        action collect(k in Num)
          v.s := {(sum z in (if k == x then v.g else {}): z) | x in Num}
        action set(k in Num)
          v.n := k
        """),
        80,
    )


def test_a_set_stands_for_a_bag():
    compare(
        model("""
        type Number = 0..2
        state
          box
            numbers: bag of Number up to 3 = {}
            few: set of Number = {1, 2}
            none_twice: bool = true
        action add_computed
          box.numbers += {n | n in Number where n < 2}
        action add_all
          box.numbers += box.few
        action remove_all
          box.numbers -= box.few
        action take_over
          box.numbers := if box.few == {0} then {0, 0} else box.few
        action turn
          box.few        := if box.few == {0} then {1, 2} else {0}
          box.none_twice := box.numbers == box.few
        """),
        40,
    )


def test_the_first_failure_of_a_loop_is_the_first_that_happens():
    compare(
        model("""
        type Key = 0..299
        state
          v
            n: 0..2 = 0
            a: map Key to 0..2 = 0
            b: map Key to 0..2 = 0
        action overfill
          for k in Key where k > 1
            if k > 2
              v.a[k] := v.n + 3
            v.b[k] := v.n + 4
        """),
        1,
    )


def test_what_a_variable_begins_with_may_hold_a_set():
    compare(
        model(
            """
        type Region = Elsewhere | Served(edits: set of Edit)
        sort Edit
        state
          box
            region: Region in {Elsewhere, Served({})}
            seen: 0..3 = 0
        action edit(e in Edit)
          when box.region is Served(s) and e not in s
          box.region := Served(s union {e})
        action move(r in {Elsewhere, box.region, Served({e | e in Edit})})
          when box.region in {Elsewhere, Served({})}
          box.region := r
          box.seen   := size({box.region, r, Elsewhere})
        """,
            "Edit = 3",
        ),
        20,
    )


@pytest.mark.parametrize("choices", [63, 64, 65, 99])
def test_two_updates_of_a_set_in_each_of_many_choices(choices):
    compare(
        model(f"""
        state
          net
            flying: set of 0..{choices} = {{}}
        action swap(m in 0..{choices - 1})
          net.flying -= m
          net.flying += m + 1
        invariant NothingFlies
          empty(net.flying)
        """),
        5,
    )


@pytest.mark.parametrize("questions", [62, 63, 100, 200])
def test_a_message_of_many_is_taken_and_another_sent(questions):
    compare(
        model(f"""
        type Message = Ask(n: 1..{questions}) | Answer(n: 0..1)
        state
          net
            flying: set of Message = {{}}
        action ask
          net.flying += Ask({questions})
        action reply(m in net.flying)
          net.flying -= m
          net.flying += Answer(0)
        """),
        5,
    )


@pytest.mark.parametrize(
    "update",
    [
        "v.r.x := k",
        "v.r.x += 1",
        "for j in 0..3\n            v.r.x := k",
        "v.r := B(k, none, each i in Key: 1)\n          v.r.x := k",
        "if v.r is B\n            v.r.y := if k == 1 then none else k",
        "v.r.m[1] := k",
        "for j in 0..2\n            v.r.m[j] := k",
    ],
)
def test_a_field_is_written_that_has_a_type_of_its_own_in_every_form(update):
    compare(
        model(f"""
        type Key = 0..2
        type R = A(x: 0..2, y: Key, m: map Key to 0..2) | B(x: 0..5, y: Key?, m: map Key to 0..9)
        state
          v
            r: R = A(0, 1, each i in Key: 1)
        action write(k in 0..6)
          {update}
        action to_a
          v.r := A(0, 2, each i in Key: 1)
        action to_b
          v.r := B(3, none, each i in Key: 1)
        """),
        20,
    )


@pytest.mark.parametrize("nothing", ["{}", "[]", "{x | x in {}}"])
def test_terms_over_no_value_at_all(nothing):
    statements = [
        "v.x := max(NOTHING)",
        "when min(NOTHING) == 1",
        "when (the y in NOTHING: true) == 1",
        "v.x := the y in NOTHING: y == 1",
        "v.x := sum y in NOTHING: y + 1",
        "v.x := count y in NOTHING: y > 1",
        "when exists y in NOTHING: y > 1",
        "when forall y in NOTHING: y > 1",
        "for y in NOTHING\n    v.x := y",
        "v.x := size({y + 1 | y in NOTHING})",
    ]
    actions = [f"action a{i}\n  {each}" for i, each in enumerate(statements)]
    text = "\n".join(["state", "  v", "    x: 0..3 = 0", *actions])
    compare(model(text.replace("NOTHING", nothing)), 3)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("conditions", range(3))
def test_a_draft_of_a_loop_does_not_take_its_number_for_an_argument(conditions):
    """Code that is written to be thrown away gave its values names that were in use."""
    for guards in range(4):
        compare(
            model(f"""
            state
              v
                s: set of 1..2 = {{1}}
            action go(k in 0..128 where k < 2)
              {"when true" + " and 1 in v.s" * guards}
              v.s := v.s
              for i in 1..7 where {"true" + " and 1 in v.s" * conditions}
                if k < i
                  v.s -= v.s
            """),
            1,
        )
