"""Large everything: states, sets, terms, numbers of actions, domains; agreed on, or refused."""

from __future__ import annotations

import pytest

from modelcheck.core.model.terms import Not
from modelcheck.engines.native.layout import Unsupported, layout_of
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.search.stepper import Stepper
from tests.cases.language.small import run

from .agreement import compare, compare_at
from .small import model


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize(
    "bits", [1, 63, 64, 65, 128, 129, 1024, 1025, pytest.param(4096, marks=pytest.mark.nightly)]
)
def test_states_of_many_sizes_agree(bits):
    flags = model(f"""
        type K = 1..{bits}
        state
          s
            on: map K to bool = false
        action first
          s.on[1] := not s.on[1]
        action last
          s.on[{bits}] := not s.on[{bits}]
        action copy
          s.on[{bits}] := s.on[1]
        action some(k in K where k mod 61 == 3 or k == {bits})
          s.on[k] := not s.on[{bits} + 1 - k]
        invariant Equal
          s.on[1] == s.on[{bits}]
        step Stays
          s.on == s.on'
        """)
    assert layout_of(flags).bits == bits
    compare(flags, 12 if bits < 1000 else 3)


def test_few_of_a_million_values_agree():
    compare(
        model("""
        type Big = 0..1048575
        state
          v
            s: set of Big up to 3 = {}
            k: 0..3 = 1
        action add
          v.s += 1048575 - v.k * 349525
        action step
          v.k := (v.k + 1) mod 4
        action double(x in v.s)
          v.s := {min(2 * y, 1048575) | y in v.s} union {x}
        action remove(x in v.s)
          v.s -= x
        invariant Small
          forall x in v.s: x < 1048575
          size(v.s) < 3
        """),
        150,
    )


def test_an_action_for_each_of_a_million_values_agrees():
    many = model("""
        type Big = 0..999999
        state
          v
            x: Big = 0
            y: Big = 0
        action pick(k in Big where k mod 249999 == v.x mod 7)
          when k > v.y
          v.x := k
        invariant Free
          exists k in Big: k * 2 == v.y + 6
        reachable Every
          (count k in Big: k > v.x) == 999998
        """)
    compare_at(many, [(3, 249_999)])


def test_all_values_of_a_record_of_a_million_agree():
    compare(
        model("""
        type Point(x: 0..99, y: 0..99, z: 0..99)
        state
          v
            at: Point? = none
        action go(p in Point where p.x == p.y and p.y == p.z and p.x mod 33 == 0)
          v.at := p
        """),
        1,
    )


def _nested(depth: int) -> str:
    term = "v.n"
    for level in range(depth):
        term = f"(if v.n == {level % 3} then 1 else {term})" if level % 2 else f"max({term}, v.m)"
    return term


@pytest.mark.parametrize("depth", [20, 130])
def test_deep_terms_agree(depth):
    compare(
        model(f"""
        state
          v
            n: 0..2 in 0..2
            m: 0..2 in 0..2
        action turn
          v.n := {_nested(depth)}
        action ask
          when {"not (" * depth}v.n == v.m{")" * depth}
          v.m := 0
        """),
        9,
    )


def test_deep_functions_agree():
    term = "v.n"
    for level in range(200):
        term = f"{'min' if level % 3 else 'max'}({term}, {level % 2})"
    compare(
        model(f"""
        state
          v
            n: 0..2 in 0..2
        action turn
          v.n := {term}
        """),
        3,
    )


def test_deep_connectives_agree():
    term = "v.n == 1"
    for level in range(190):
        term = f"({term} {'and' if level % 3 else 'implies'} v.m != {level % 3})"
    compare(
        model(f"""
        state
          v
            n: 0..2 in 0..2
            m: 0..2 in 0..2
        action ask
          when {term}
          v.m := 0
        """),
        9,
    )


@pytest.mark.nightly
def test_three_hundred_actions_agree():
    actions = "\n".join(
        f"action a{i}(k in 0..{i % 3})\n  when v.n <= {i % 5} + k\n  v.n := (v.n * {i} + k) mod 11"
        for i in range(300)
    )
    compare(model(f"state\n  v\n    n: 0..10 = 0\n{actions}"), 11)


def test_many_properties_agree():
    properties = "\n".join(
        f"invariant I{i}\n  v.n != {i % 12}\n  v.n < {i % 7 + 5}\nstep S{i}\n  v.n' > v.n - {i % 9}"
        for i in range(100)
    )
    text = "state\n  v\n    n: 0..10 = 0\naction go(k in 0..10)\n  v.n := k\n"
    compare(model(f"{text}{properties}"), 11)


def test_long_sequences_and_bags_agree():
    compare(
        model("""
        state
          v
            q: seq of 0..9 up to 40 = [1, 2]
            g: bag of 0..9 up to 30 = [3, 3]
            n: 0..40 = 0
        action double
          v.q := v.q ++ v.q
        action grow(k in v.q where k mod 2 == 0)
          v.g += {k, k, 9 - k}
        action half
          v.q := v.q[1..len(v.q) div 2]
        action set(i in 1..40 where i mod 13 == 1)
          v.q[i] := 9
        action total
          v.n := sum k in v.g: k
        """),
        60,
    )


def test_a_loop_over_many_values_takes_and_puts_back():
    compare(
        model("""
        type Key = 0..9
        type Row(key: Key, seen: 0..9)
        state
          store
            rows: set of Row = {Row(k, 0) | k in 0..9}
            most: 0..900 = 0
            times: map Key to 0..99 = 0
        action see(k in Key)
          for r in store.rows where r.key == k or r.seen < 2
            store.rows -= r
            store.rows += r with (seen = min(9, r.seen + 1))
            store.most += r.seen
            store.times[r.key] += 1
        """),
        60,
    )


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "values", [1, 2, 63, 64, 65, 100, pytest.param(1000, marks=pytest.mark.nightly)]
)
def test_a_loop_over_many_values_may_write_a_place_again(values):
    last = values - 1
    compare(
        model(f"""
        type Key = 0..{last}
        type Row(key: Key, marks: map Key to 0..9)
        state
          v
            at: Key = {last // 2}
            total: 0..{2 * last} = 0
            seen: set of Key up to 100 = {{}}
            flying: bag of Key up to 3 = {{}}
            log: seq of Key up to 2 = []
            times: map Key to 0..{values} = 0
            row: Row = Row(0, each j in Key: 1)
        action add_up
          for k in Key
            v.total += k div 2 + 1
            v.times[k div 2] += 1
            v.times[{last}] -= 1
        action assign(x in {{0, {last}}})
          for k in Key
            v.times[k div 2] := k div 2
            v.at := x
        action disagree
          for k in Key
            v.at := min(k, {last // 2 + 1})
        action gather
          for k in Key where k mod 50 == 49
            v.seen += k
            v.seen += {last} - k
            v.flying += k
            v.flying += v.at
          v.seen -= {last}
        action append
          for k in Key where k >= {last}
            v.log += k
        action append_all
          for k in Key
            v.log += k
        action renew
          for k in Key where k mod 100 in {{0, 99}}
            v.row.marks[k div 2] := 1
            v.row := Row({last}, each j in Key: if j == {last} then 2 else 1)
        """),
        4,
    )


UPDATES = ["v.n += a", "v.s += a", "v.s -= b", "v.m[a] := b", "v.m[b] += a", "v.g += Row(a, 1)",
           "v.r[a].b := b", "v.q[1] := a", "v.n := b"]  # fmt: skip


@pytest.mark.parametrize("update", UPDATES)
def test_the_code_of_a_loop_does_not_grow_with_its_values(update):
    def size(most: int) -> int:
        many = model(f"""
            type Key = 0..199
            type Row(a: Key, b: Key)
            state
              v
                n: Key = 0
                s: set of Key = {{}}
                m: map Key to Key = 0
                g: bag of Row up to 9 = {{}}
                r: map Key to Row = Row(0, 0)
                q: seq of Key up to 9 = [0]
            action write
              for a in 0..{most}, b in 0..9 where a != b
                {update}
                {update}
            """)
        return len(lower(many, 0).module.text())

    assert size(199) < 1.5 * size(3)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (
            """
            state
              v
                q: seq of 0..999 up to 999999 = []
            action add(k in 1..3)
              v.q += k
            """,
            "a value of more than [0-9,]+ bits",
        ),
        (
            """
            type Big = 0..999999
            state
              v
                k: Big = 0
            action go
            """
            + 40 * "  when size({x | x in Big where x mod 2 == 0} union {v.k}) > 2\n            ",
            "expressions whose intermediate values take [0-9,]+ bytes at a time",
        ),
    ],
)
def test_what_is_too_large_is_refused(text, why):
    with pytest.raises(Unsupported, match=why):
        Stepper(model(text))


def test_effects_that_double_twenty_times_are_rejected_and_not_inlined():
    effects = "".join(f"effect e{i + 1}()\n  e{i}()\n  e{i}()\n" for i in range(20))
    doubling = model(
        f"state\n  s\n    x: 0..3 = 0\neffect e0()\n  s.x += 1\n{effects}action go\n  e20()\n"
    )
    with pytest.raises(Unsupported, match="expands to more than"):
        lower(doubling, 0)


@pytest.mark.parametrize("kind", ["invariant", "reachable", "step"])
def test_a_property_counts_towards_the_size_of_the_code(kind, monkeypatch):
    monkeypatch.setattr("modelcheck.engines.native.lower.program.MOST_CODE", 30)
    counter = "state\n  s\n    x: 0..99 = 0\naction go\n  s.x := 1\n"
    lower(model(counter), 0)
    condition = " and ".join(f"s.x != {n}" for n in range(40))
    with pytest.raises(Unsupported, match="expands to more than"):
        lower(model(f"{counter}{kind} Long\n  {condition}\n"), 0)


@pytest.mark.parametrize(("lines", "is_named"), [(255, True), (256, False)])
def test_a_true_line_of_a_long_invariant_is_never_blamed(lines: int, is_named: bool) -> None:
    """The code reports the false line in one byte, so it cannot tell later ones from line 255."""
    true_lines = "  v.is_on\n" * (lines - 1)
    text = f"state\n  v\n    is_on: bool = true\ninvariant Long\n{true_lines}  not v.is_on\n"
    part = run(f"{text}action flip\n  v.is_on := not v.is_on\n")["Long"].part
    assert isinstance(part, Not) if is_named else part is None


@pytest.mark.parametrize("level", [0, 2])
def test_too_wide_a_value_is_reported_at_its_line_of_the_property(level: int) -> None:
    text = "state\n  v\n    q: seq of bool up to 600000 = []\n"
    with pytest.raises(Unsupported) as rejected:
        lower(model(f"{text}invariant Short\n  true\n  empty(v.q ++ v.q)\n"), level)
    assert rejected.value.span is not None and rejected.value.span.text == "empty(v.q ++ v.q)"
