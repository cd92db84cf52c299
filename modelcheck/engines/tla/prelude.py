r"""The general operators that an export uses: those of the standard modules, and its own.

A module defines only those that it needs. They precede its declarations, so the names of their
parameters cannot clash with the model's.

TLC passes arguments unevaluated, and may evaluate one at each use. A recursion therefore passes
its values through `The({... : a \in {value}})`, which evaluates `value` once.
"""

from __future__ import annotations

from modelcheck.engines.tla.syntax import Predefined

STANDARD_MODULES = ("Integers", "Sequences", "FiniteSets", "Bags", "TLC")

APPEND = Predefined("Append")
BAG_CARDINALITY = Predefined("BagCardinality")
BAG_TO_SET = Predefined("BagToSet")
BOOLEAN = Predefined("BOOLEAN")
CARDINALITY = Predefined("Cardinality")
COPIES_IN = Predefined("CopiesIn")
HEAD = Predefined("Head")
INT = Predefined("Int")
LEN = Predefined("Len")
SEQ = Predefined("Seq")
SET_TO_BAG = Predefined("SetToBag")
TAIL = Predefined("Tail")

THE = Predefined("The", r"The(S) == CHOOSE x \in S : S = {x}", doc="The only element of a set.")
RANGE = Predefined("Range", r"Range(s) == {s[i] : i \in DOMAIN s}")
MIN = Predefined("Min", r"Min(S) == CHOOSE x \in S : \A y \in S : x <= y")
MAX = Predefined("Max", r"Max(S) == CHOOSE x \in S : \A y \in S : x >= y")
LAST = Predefined("Last", "Last(s) == s[Len(s)]")
SLICE = Predefined(
    "Slice",
    "Slice(s, low, high) == SubSeq(s, Max({low, 1}), Min({high, Len(s)}))",
    (MIN, MAX),
)
SUFFIX = Predefined("Suffix", "Suffix(s, low) == SubSeq(s, Max({low, 1}), Len(s))", (MAX,))
IS_MAJORITY = Predefined(
    "IsMajority", r"IsMajority(Q, S) == 2 * Cardinality(Q \cap S) > Cardinality(S)"
)
POSITION = Predefined("Position", r"Position(x, s) == CHOOSE i \in DOMAIN s : s[i] = x")
BOUNDED_SET = Predefined(
    "BoundedSet", r"BoundedSet(S, n) == {s \in SUBSET S : Cardinality(s) <= n}"
)
BOUNDED_SEQ = Predefined("BoundedSeq", r"BoundedSeq(S, n) == {s \in Seq(S) : Len(s) <= n}")
ALL_SEQS = Predefined(
    "AllSeqs",
    r"AllSeqs(S, n) == UNION {[1..k -> S] : k \in 0..n}",
    doc="The sequences of at most n elements, in a form that TLC can enumerate.",
)
ALL_BAGS = Predefined(
    "AllBags",
    r"""AllBags(S, n) ==
  {[x \in Range(s) |-> Cardinality({i \in DOMAIN s : s[i] = x})] : s \in AllSeqs(S, n)}""",
    (RANGE, ALL_SEQS),
    doc="The bags of at most n elements.",
)
SORTED = Predefined(
    "Sorted",
    r"""Sorted(S, Less(_, _)) ==
  [i \in 1..Cardinality(S) |-> CHOOSE x \in S : Cardinality({y \in S : Less(y, x)}) = i - 1]""",
    doc="The elements of a set as an ascending sequence.",
)
FOLD_SET = Predefined(
    "FoldSet",
    r"""FoldSet(Op(_, _), first, S) ==
  LET RECURSIVE Go(_, _)
      Go(a, R) == IF R = {} THEN a
                  ELSE LET x == CHOOSE y \in R : TRUE
                       IN  The({Go(b, Q) : b \in {Op(a, x)}, Q \in {R \ {x}}})
  IN  The({Go(b, Q) : b \in {first}, Q \in {S}})""",
    (THE,),
    doc="Op(... Op(Op(first, x1), x2) ..., xn) for the elements of S, in any order.",
)
FOLD_RANGE = Predefined(
    "FoldRange",
    r"""FoldRange(Op(_, _), first, low, high) ==
  LET RECURSIVE Go(_, _, _)
      Go(a, i, n) == IF i > n THEN a ELSE The({Go(b, j, n) : b \in {Op(a, i)}, j \in {i + 1}})
  IN  The({Go(b, i, n) : b \in {first}, i \in {low}, n \in {high}})""",
    (THE,),
    doc="Op(... Op(Op(first, low), low + 1) ..., high)",
)
FOLD_SEQ = Predefined(
    "FoldSeq",
    r"""FoldSeq(Op(_, _), first, s) ==
  LET RECURSIVE Go(_, _)
      Go(a, r) == IF Len(r) = 0 THEN a
                  ELSE The({Go(b, q) : b \in {Op(a, Head(r))}, q \in {Tail(r)}})
  IN  The({Go(b, q) : b \in {first}, q \in {s}})""",
    (THE,),
    doc="Op(... Op(Op(first, s[1]), s[2]) ..., s[Len(s)])",
)
ITERATE = Predefined(
    "Iterate",
    r"""Iterate(Op(_), first, n) ==
  LET RECURSIVE Go(_, _)
      Go(a, i) == IF i = 0 THEN a
                  ELSE The({(IF b = a THEN a ELSE Go(b, j)) : b \in {Op(a)}, j \in {i - 1}})
  IN  The({Go(b, n) : b \in {first}})""",
    (THE,),
    doc="Applies Op n times, or until the value stays the same.",
)
SUM = Predefined(
    "Sum",
    r"Sum(f) == The({FoldSet(LAMBDA a, x : a + g[x], 0, DOMAIN g) : g \in {f}})",
    (THE, FOLD_SET),
    doc="The sum of the values of a function.",
)
