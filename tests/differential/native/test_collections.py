"""Sets of many values and values of many bits: native code says what the referee says."""

from __future__ import annotations

import pytest

from modelcheck.engines.native.lower.program import lower

from .agreement import compare
from .small import model


def _set_over(count: int) -> str:
    last, middle = count - 1, count // 2
    return f"""
        type V = 0..{last}
        state
          v
            s: set of V up to {count} = {{0, {last}}}
            few: set of V up to 4 = {{{middle}}}
            k: V = 0
        action thin
          v.s := {{x | x in V where x mod 3 == v.k mod 3}} minus v.few
        action grow
          v.s := v.s union {{min({last}, x + 1) | x in v.s}}
          v.k := max(v.s)
        action flip
          v.s := V minus v.s
          v.k := min(v.few)
        action both
          when v.few subset v.s
          v.few := v.few intersect v.s
        action pick(x in v.s where x mod 331 == 0)
          v.few := {{x, v.k, {middle}}}
          v.s -= x
        invariant Few
          size(v.s) < {last} - 1
          v.s != v.few
          v.k in v.s implies not (v.s subset v.few)
        invariant Most
          majority(v.s) implies exists x in v.s: x + 1 not in v.s and x in V
        """


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("count", [1, 2, 63, 64, 65, 100, 257, 1000])
def test_sets_over_any_number_of_values_agree(count):
    compare(model(_set_over(count)), 25 if count < 257 else 5)


def test_the_code_of_a_set_does_not_grow_with_its_values():
    def size(count: int) -> int:
        return len(lower(model(_set_over(count)), 0).module.text())

    assert size(5000) < 1.5 * size(257)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("count", [1, 8, 63, 64, 65, 100])
def test_elements_of_any_size_agree(count):
    """An entry has 16 to 103 bits, a row 3 to 102, a table 2 to 200."""
    last, middle = count - 1, count // 2
    compare(
        model(f"""
        type Bit = 0..{last}
        type Side = 0..1
        type Log = seq of Bit up to 12
        type Entry(x: Bit, log: Log, y: Bit?)
        type Row(id: 0..2, on: set of Bit)
        state
          v
            entries: set of Entry up to 4 = {{}}
            bag: bag of Entry up to 3 = {{}}
            last: Entry = Entry(0, [], none)
            row: Row in {{Row(0, {{}}), Row(1, {{0, {middle}}}), Row(0, {{0, {last}}})}}
            table: map Side to set of Bit = {{}}
        action add(x in {{0, {middle}, {last}}})
          when size(v.entries) < 4
          v.entries += v.last
          v.last := v.last with (log = v.last.log ++ [x], x = x)
          v.table[x mod 2] += x
        action both(e in v.entries)
          when size(v.bag) < 3
          v.bag += e
          v.last := Entry(0, [], none)
        action take(e in v.bag where e.x == {last})
          v.entries -= e
          v.bag -= e
          v.row := Row(2, {{e.x, e.x div 2}})
        let high = {{b | b in Bit where b > {last} - 4}}
        action choose(r in {{Row(0, {{a, b}} minus {{0}}) | a in {{0, {middle}}}, b in high}})
          v.row := r
        action turn(t in {{v.table, each k in Side: v.table[1 - k], each k in Side: {{0, {last}}}}})
          v.table := t
        invariant FewRows
          size({{v.row, Row(1, {{0, {middle}}}), v.row with (id = 1)}}) < 3
        invariant IsARow
          exists r in {{Row(0, {{0, b}}) | b in Bit where b > {middle} - 3}}: r == v.row
        invariant FewTables
          size({{v.table, each k in Side: v.table[1 - k], each k in Side: {{0}}}}) < 3
        """),
        20,
    )


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("last", [0, 2, 63, 64])
def test_sets_of_sequences_agree(last):
    """There are 3 to 4,291 sequences; some are too long for the set to which they go."""
    compare(
        model(f"""
        type Bit = 0..{last}
        type Log = seq of Bit up to 2
        type Short = seq of Bit up to 1
        state
          v
            logs: set of Log up to 6 = {{[]}}
            few: set of Short up to 3 = {{[]}}
            one: Log = []
        action more(x in {{0, {last // 2}, {last}}})
          v.logs := {{l ++ [x] | l in v.logs where len(l) < 2}} union v.few
        action cut
          v.few := {{l[1..1] | l in v.logs}}
        action too_much
          v.few := v.logs
        action pick(l in Log where len(l) == 2 and l[1] == {last} and l[2] < 2)
          v.one := l
        invariant One
          size(v.logs) < 4
          v.one in v.logs implies v.one in {{l | l in Log where l != [0]}}
        invariant Two
          size({{l | l in v.logs}} minus v.few union {{[], [{last}]}}) > 2 implies v.few != v.logs
        """),
        8,
    )


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("last", [0, 2, 63, 64, 299])
def test_lets_of_collections_of_any_numbers_agree(last):
    compare(
        model(f"""
        type V = 0..{last}
        let end(s: seq of V up to 8): V = s[len(s)]
        let twice(s: seq of V up to 4): seq of V up to 8 = s ++ s
        let some_of(b: bag of V up to 3): V = max(b)
        let both(b: set of V, c: set of int): set of V = b union c
        let plus(n: int, m: int): int = n + m
        let sums(c: set of int): set of int = {{plus(n, sum k in c: k) | n in c}}
        state
          v
            s: set of V up to 5 = {{0}}
            q: seq of V up to 3 = [0]
            b: bag of V up to 3 = {{}}
            k: V = 0
        action more(x in {{0, {last // 2}, {last}}})
          v.s := both(v.s, {{x}})
          v.b := {{end(v.q), some_of({{x, x}})}}
        action seq
          v.q := twice(v.q)[1..2]
          v.k := min({last}, size(sums(v.s)))
        action last
          v.k := end(twice(v.q ++ [v.k]))
          v.q := v.q ++ [{last}]
        invariant I
          1 in sums(v.s) implies v.s == both({{1}}, {{}}) or v.k == 0
        type K = 0..2
        let or_zero(n: int?): int = if n is some(m) then m else 0
        let total(m: map K to int): int = sum k in K: m[k]
        let longer(q: seq of int up to 3): seq of int up to 4 = q ++ [len(q) + {last}]
        let ends(q: seq of int up to 4): int? = if q == [] then none else q[1] + q[len(q)]
        let known(g: bag of int up to 4, n: int): bool = n in g
        let pairs(c: set of int, d: set of int): set of int = {{a * b | a in c, b in d}}
        invariant J
          or_zero(ends(longer(v.q))) >= total(each k in K: v.k) implies known(v.b, v.k)
          size(pairs(v.s, pairs(v.s, {{v.k}}))) < 5 or v.k in v.s
        invariant Inside
          size({{pairs(v.s, {{x}}) | x in v.s}}) < 3 or size({{[plus(x, x), 1] | x in v.s}}) > 2
          size({{{{plus(x, v.k), y}} | x in v.s, y in v.s}}) < 4
        """),
        12,
    )


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("bits", "room"),
    [(0, 3), (1, 29), (1, 58), (1, 59), (3, 19), (3, 39), (19, 3), (19, 4), (57, 1), (58, 3)],
)
def test_runs_of_elements_are_copied_across_words(bits, room):
    """Lists of just under and over a word, and runs of just under and over 57 bits."""
    high = 2**bits - 1
    items = ", ".join(str(high - i * i % 3 % (high + 1)) for i in range(room))
    compare(
        model(f"""
        type V = 0..{high}
        state
          v
            odd: 0..4 = 4
            long: seq of V up to {room} = [{items}]
            short: seq of V up to {max(1, room - 1)} = []
        action rotate(i in 0..{room + 1})
          v.long := v.long[i + 1 ..] ++ prefix(v.long, i)
        action cut(i in 0..3, j in {{0, 1, {room - 1}, {room}}})
          v.short := v.long[i .. j]
        action join
          v.long := rest(v.long) ++ v.short
        """),
        12,
    )
