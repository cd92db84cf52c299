"""Axioms for the size, majorities, order and sums of finite sets of any size.

First-order logic cannot define these notions, so they are approximated soundly.

A set is given by variables and a formula about them. It becomes a term of a sort of sets: an
uninterpreted function of the formula's other inputs, with a fact that defines its members. Size and
majority are uninterpreted functions of that term, about which some true facts are stated.

For example, `{n | n in Node where n.vote == c}` under a quantifier over `c` becomes `S(c)`, with
the fact `forall p, x: (x in S(p)) == (x.vote == p)`. The formula with the placeholder `p` is the
set's *schema*, and `c` is its *argument*. Facts are written `always(variables, fact, *triggers)`:
the solver instantiates one where it meets terms that match the triggers.

Soundness: in any instance, let the sort be all finite sets, and size and majority what they are.
Every set of the language is finite, so the terms have values, and every fact holds. So the facts
exclude no run. They are incomplete, so a counterexample from the solver may be spurious.
A formula must define a finite set for all values of its other inputs, even for impossible ones.

A sum is treated in the same way. Its summands become a term of a sort of *weights*: functions to
the integers that are 0 for all but finitely many elements. The facts are in `sums.py`.

The facts about several sizes share one idea: if an inequality holds of what each member adds to the
sets, it holds of the sums. Compare von Gleissenthall, Bjørner and Rybalchenko, "Cardinalities
and universal quantifiers for verifying parameterized systems", 2016.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import cache
from hashlib import sha256
from itertools import combinations, islice, permutations, product
from typing import Any, NamedTuple

import z3
from attrs import Factory

from modelcheck.engines.solver.formulas import sums
from modelcheck.engines.solver.formulas.algebra import (
    NUMBER,
    TRUTH,
    Expr,
    always,
    applied,
    at_most,
    both,
    choose,
    equal,
    exists,
    for_all,
    implied,
    less,
    minus,
    negated,
    occurs,
    plus,
    some,
    term_of,
    total,
)
from modelcheck.support.lazy_attrs import define, frozen

# The names of the facts that only some strategies of the solver use, like `MANY_INSTANCES`.
COSTLY = "costly"
"""The facts that few proofs need, such as those about three sizes."""
CHANGE = "change"
"""The facts that give a size or a sum after one element has changed."""
HALF = "half"
"""The facts that relate a majority to a size. In a count of majorities they have no end."""
SIZE = "size"
"""The other facts about sizes."""
POSITION = "position"
"""The facts that give the position from which each element of a filtered sequence comes."""
CUT = "cut"
"""The fact that gives those positions if the filter keeps a prefix or a suffix."""
PREFIX = "prefix"
"""The fact that the matches of a `count` end at the position `count`, if they form a prefix."""

_MOST_CHANGED = 4
"""The number of choices of a set's arguments that are tried as the element that a step changes."""


class Whole(NamedTuple):
    """The universe that a set is drawn from: the integers `first..last`, or else a whole sort."""

    first: Expr | None = None
    last: Expr | None = None

    def has(self, value: Any) -> Expr:
        """Build the formula that the value belongs to this universe."""
        if self.first is None or self.last is None:
            return True
        return both(at_most(self.first, value), at_most(value, self.last))

    def has_size(self, size: Any) -> Expr:
        """Build the formula that this universe has `size` values; True for a sort."""
        if self.first is None or self.last is None:
            return True
        between = plus(minus(self.last, self.first), 1)
        return equal(size, choose(less(between, 0), 0, between))


@frozen(eq=False)
class _Schema:
    """Formulas with placeholders for the subterms that an enclosing quantifier may bind.

    elements   the constants that replace the set's own variables
    arguments  the subterms that the placeholders (`places`) replace
    """

    name: str
    elements: list[Any]
    formulas: list[Any]
    places: list[Any]
    arguments: list[Any]


@frozen(eq=False)
class _SetUse:
    """An occurrence of a set under quantifiers, generalised over the variables that they bind.

    free     the placeholders of the arguments that contain such variables, the outermost first
    general  the set applied to placeholders only
    here     the set applied to the `free` placeholders and its other, actual arguments
    """

    free: list[Any]
    general: Any
    here: Any
    _hints: dict[_SetUse, Expr] = Factory(dict)

    def hint_for(self, other: _SetUse) -> Expr:
        """Build a hint that instantiates a similar set with this one, such as that after a step.

        It constrains nothing, but without it the solver would never consider the other set. The
        result is True if the two are not similar.
        """
        if other not in self._hints:
            hint: Expr = True
            sorts = [[term.sort() for term in (use.here, *use.free)] for use in (self, other)]
            if sorts[0] == sorts[1]:
                other_set = z3.substitute(other.here, list(zip(other.free, self.free, strict=True)))
                spoken = applied(f"spoken of {other_set.sort().name()}", TRUTH, [other_set])
                hint = always(self.general.children(), spoken, self.general)
            self._hints[other] = hint
        return self._hints[other]


@define(eq=False)
class FiniteSets:
    """Creates Z3 terms for sizes and majorities of unbounded sets, and collects their axioms.

    facts  the axioms so far, which every public method adds to. The keys keep a group of axioms
           from being stated twice; `facts_of` also looks for `("size", sort name)`
    uses   the occurrences of sets under quantifiers, by the id of their Z3 term

    `applied(name, sort, arguments)` applies the uninterpreted function of that name and result
    sort, so equal names give the same function in all formulas.
    """

    facts: dict[Hashable, Sequence[Any]] = Factory(dict)
    uses: dict[int, _SetUse] = Factory(dict)

    def size(
        self,
        variables: Sequence[Any],
        has: Expr,
        whole: Whole | None = None,
        bound: Sequence[Any] = (),
    ) -> Expr:
        """Build the term for the number of values of the variables that satisfy `has`.

        bound  the variables of the enclosing quantifiers; they only guide the solver
        """
        if has is False:
            return 0
        schema = self._schema(variables, has)
        members = self._used(schema, self._defined(schema), bound)
        sorts = tuple(variable.sort() for variable in variables)
        self.facts["size", members.sort().name()] = [*_of_sizes(sorts), _of_nearly_all(sorts)]
        if (CHANGE, schema.name) not in self.facts:
            changes = _of_changes(schema, members.sort(), _one_if_in, _size)
            self.facts[CHANGE, schema.name] = [*changes, _of_named_members(schema, members.sort())]
        if whole is not None:
            self._take_from(variables, has, whole)
        return _size(members)

    def relate_size_to_prefix(self, variable: Any, has: Expr) -> None:
        """Add the axiom that the integers which satisfy `has` are `1..size`, unless they skip one.

        So it is with `count e in log: e.epoch <= epoch` in a sorted log. The other facts imply this
        only by induction along the log.
        """
        if has is False:
            return
        schema = self._schema([variable], has)
        size = _size(applied(schema.name, _sets_of((NUMBER,)), schema.places))
        (element,) = schema.elements
        (inside,) = schema.formulas
        fact = _is_prefix_or_skips(lambda number: z3.substitute(inside, (element, number)), size)
        self.facts[PREFIX, schema.name] = [always(schema.places, fact, size, name=PREFIX)]

    def sum(self, variables: Sequence[Any], summand: Expr, bound: Sequence[Any] = ()) -> Expr:
        """Build the term for the sum of `summand` over all values of the variables.

        The summand must be 0 for all but finitely many values.

        bound  the variables of the enclosing quantifiers; they only guide the solver
        """
        if isinstance(summand, int) and summand == 0:
            return 0
        schema = self._schema(variables, summand)
        sorts = tuple(variable.sort() for variable in variables)
        sort = sums.weights_of(sorts)
        if schema.name not in self.facts:
            general = applied(schema.name, sort, schema.places)
            (formula,) = schema.formulas
            self.facts[schema.name] = sums.define(general, schema.elements, formula)
            changes = _of_changes(schema, sort, sums.weight, sums.sum_of)
            self.facts[CHANGE, schema.name] = list(changes)
        self.facts["sum", sort.name()] = sums.facts(sorts)
        return sums.sum_of(self._used(schema, applied(schema.name, sort, schema.arguments), bound))

    def ascending(self, variable: Any, has: Expr, whole: Whole | None) -> Callable[[Expr], Any]:
        """Return a function that builds the k-th smallest integer that satisfies `has`.

        It counts from 1, and its result is arbitrary beyond the `size` of the same set.

        whole  a universe that contains all these integers, whatever the other inputs of `has` are
        """
        schema = self._schema([variable], has)
        members = self._defined(schema)
        self.facts["ascending", schema.name] = _of_ascending(schema, members.sort())
        if whole is not None and whole.first is not None and whole.last is not None:
            schema = self._schema([variable], has, whole.first, whole.last)
            inside, *ends = schema.formulas
            part = self._set(schema.elements, inside)
            is_part = always(schema.places, _is_part(part, *ends), _size(part))
            self.facts[CUT, schema.name] = [is_part, _of_cuts()]
        return lambda k: _kth(k, members)

    def _take_from(self, variables: Sequence[Any], has: Expr, whole: Whole) -> None:
        """Add an axiom that introduces the set's universe wherever the set occurs."""
        schema = self._schema(variables, has, *(end for end in whole if end is not None))
        inside, *ends = schema.formulas
        (element,) = schema.elements
        _, fact = self._everything(element, Whole(*ends))
        part = self._set([element], inside)
        self.facts["whole", schema.name] = [always(schema.places, fact, part)]

    def _everything(self, variable: Any, whole: Whole) -> tuple[Any, Any]:
        """Return the universe as a set term, and the facts about it."""
        everything = self._set([variable], whole.has(variable))
        return everything, both(_is_whole(everything), whole.has_size(_size(everything)))

    def majority(self, variable: Any, has: Expr, whole: Whole, bound: Sequence[Any]) -> Expr:
        """Build the formula that `has` holds for more than half of the universe `whole`.

        The universe must not depend on a quantified variable.
        """
        schema = self._schema([variable], both(whole.has(variable), has))
        members = self._used(schema, self._defined(schema), bound)
        everything, fact = self._everything(variable, whole)
        name = f"majority of {everything.decl().name()}"
        self.facts[name] = [
            *_of_majorities(name, variable.sort()),
            _minority_lacks_a_member(name, variable.sort(), whole),
        ]
        part = applied(schema.name, members.sort(), schema.places)
        counted = applied(name, TRUTH, [part]) == (2 * _size(part) > _size(everything))
        key = _IfSized(members.sort().name(), name, schema.name)
        self.facts[key] = [always(schema.places, counted, part, name=HALF), fact]
        return applied(name, TRUTH, [members])

    def choice(
        self, variables: Sequence[Any], has: Expr, key: Expr = 0, *, with_next: bool = False
    ) -> list[Any]:
        """Build terms for values of the variables that satisfy `has` and maximise `key`.

        The values are arbitrary if nothing satisfies `has`.

        with_next  whether to instantiate the axiom for the number after the chosen one, which no
                   pattern does. The solver then sees at once that `max(S) + 1` is not in `S`
        """
        schema = self._schema(variables, has, key)

        def chosen(at: Sequence[Any]) -> list[Any]:
            return [applied(f"{schema.name} {i}", v.sort(), at) for i, v in enumerate(variables)]

        inside, own_key = schema.formulas
        pairs = list(zip(schema.elements, chosen(schema.places), strict=True))
        best = both(z3.substitute(inside, pairs), at_most(own_key, z3.substitute(own_key, pairs)))
        self.facts[schema.name] = [
            z3.ForAll([*schema.places, *schema.elements], implied(inside, best))
        ]
        if with_next and not schema.places:
            nexts = [
                (element, value + 1 if z3.is_int(value) else value) for element, value in pairs
            ]
            self.facts["next", schema.name] = [z3.substitute(implied(inside, best), nexts)]
        return chosen(schema.arguments)

    def solution(self, variable: Any, holds: Expr) -> Any:
        """Build a term for a value of the variable that satisfies `holds`.

        There must be such a value for all values of the formula's other inputs.
        """
        schema = self._schema([variable], holds)
        name = f"solution of {schema.name}"
        general = applied(name, variable.sort(), schema.places)
        fact = z3.substitute(schema.formulas[0], (schema.elements[0], general))
        self.facts[name] = [always(schema.places, fact, general)]
        return applied(name, variable.sort(), schema.arguments)

    def add_fact(self, variables: Sequence[Any], fact: Expr, *triggers: Any) -> None:
        """Add a fact about all values of fresh variables, which are its only fresh constants.

        They are renamed, so that a query has the fact once however many of its parts add it.
        """
        schema = self._schema(variables, fact, *triggers)
        assert not schema.places
        self.facts[schema.name] = [always(schema.elements, *schema.formulas)]

    def _used(self, schema: _Schema, members: Any, bound: Sequence[Any]) -> Any:
        """Record where the term of a set, or of weights, occurs under quantifiers; return it."""
        free: dict[int, Any] = {}
        arguments = list(schema.arguments)
        for variable in bound:
            for i, argument in enumerate(schema.arguments):
                if occurs(variable, argument):
                    free[i] = arguments[i] = schema.places[i]
        if free:
            general, here = (
                applied(schema.name, members.sort(), a) for a in (schema.places, arguments)
            )
            self.uses[here.get_id()] = _SetUse(list(free.values()), general, here)
        return members

    def _set(self, variables: Sequence[Any], has: Expr) -> Any:
        return self._defined(self._schema(variables, has))

    def _defined(self, schema: _Schema) -> Any:
        """Return the term for a schema's set, and add the fact that defines its members."""
        sort = _sets_of(tuple(element.sort() for element in schema.elements))
        if schema.name not in self.facts:
            is_member = _is_in(schema.elements, applied(schema.name, sort, schema.places))
            variables = [*schema.places, *schema.elements]
            self.facts[schema.name] = [
                always(variables, is_member == schema.formulas[0], is_member)
            ]
        return applied(schema.name, sort, schema.arguments)

    def _schema(self, variables: Sequence[Any], *formulas: Expr) -> _Schema:
        """Abstract formulas to a schema. Those that differ only in arguments get the same name."""
        terms = [term_of(formula) for formula in formulas]
        arguments = _arguments(variables, terms)
        elements = [applied(f"element!{i}", v.sort(), ()) for i, v in enumerate(variables)]
        places = [applied(f"place!{i}", a.sort(), ()) for i, a in enumerate(arguments)]
        pairs = list(zip([*variables, *arguments], [*elements, *places], strict=True))
        plain = [z3.substitute(term, pairs) for term in terms]
        text = repr([[c.sort().name() for c in (*elements, *places)], [f.sexpr() for f in plain]])
        name = f"set {sha256(text.encode()).hexdigest()[:16]}"
        return _Schema(name, elements, plain, places, arguments)


def facts_of(all_: Iterable[FiniteSets]) -> list[Any]:
    """Return the axioms about all sets that these objects have encoded so far."""
    found: dict[Hashable, Sequence[Any]] = {}
    uses: dict[int, _SetUse] = {}
    for finite_sets in all_:
        found |= finite_sets.facts
        uses |= finite_sets.uses
    # How a majority and a size go together matters only where there are sizes.
    wanted = (k for k in found if not isinstance(k, _IfSized) or ("size", k.sort) in found)
    hints = (one.hint_for(other) for one, other in permutations(uses.values(), 2))
    return [*(fact for key in wanted for fact in found[key]), *(h for h in hints if h is not True)]


class _IfSized(NamedTuple):
    """The key of facts that a query gets only if it also has sizes of this sort of sets."""

    sort: str
    majority: str
    members: str


def _arguments(variables: Sequence[Any], formulas: Sequence[Any]) -> list[Any]:
    """Find the maximal subterms that contain a fresh constant but none of the variables.

    Boolean subterms count only if they are constants. Only fresh constants, which have a `!` in
    their names, are ever bound by a quantifier.
    """
    seen = {variable.get_id(): (True, False) for variable in variables}
    found: dict[int, Any] = {}

    def look(term: Any) -> tuple[bool, bool]:
        """Return whether the term must stay in the schema, and whether it has a fresh constant."""
        key = term.get_id()
        if key not in seen:
            parts = [] if z3.is_var(term) else term.children()
            inside = [look(part) for part in parts]
            made_up = any(b for _, b in inside) or (z3.is_const(term) and "!" in term.decl().name())
            stays = z3.is_var(term) or any(a for a, _ in inside)
            seen[key] = stays or (bool(parts) and z3.is_bool(term)), made_up
        return seen[key]

    todo = list(formulas)[::-1]
    done = set()
    while todo:
        term = todo.pop()
        stays, made_up = look(term)
        if made_up and not stays:
            found[term.get_id()] = term
        elif made_up and term.get_id() not in done:
            done.add(term.get_id())
            todo += term.children()[::-1]
    return list(found.values())


# --- facts -------------------------------------------------------------------------


def _sets_of(sorts: tuple[Any, ...]) -> Any:
    return z3.DeclareSort(f"set of {', '.join(sort.name() for sort in sorts)}")


def _is_in(element: Sequence[Any], members: Any) -> Any:
    return applied(f"in {members.sort().name()}", TRUTH, [*element, members])


def _one_if_in(element: Sequence[Any], members: Any) -> Any:
    return choose(_is_in(element, members), 1, 0)


def _size(members: Any) -> Any:
    return applied(f"size of {members.sort().name()}", NUMBER, [members])


def _is_whole(members: Any) -> Any:
    """Build a trigger term that tells the solver where to use a fact. It may hold of any set."""
    return applied(f"whole {members.sort().name()}", TRUTH, [members])


def _is_part(members: Any, first: Any, last: Any) -> Any:
    """Build the formula that a set of integers is a subset of `first..last`."""
    return applied("part of", TRUTH, [members, first, last])


def _kth(k: Expr, members: Any) -> Any:
    return applied("member at", NUMBER, [k, members])


def _of_ascending(schema: _Schema, sort: Any) -> list[Any]:
    """State that `_kth` is an increasing bijection from `1..size` to a set of integers."""
    members = applied(schema.name, sort, schema.places)
    size = _size(members)
    (x,) = schema.elements
    (inside,) = schema.formulas
    j, k = z3.Ints("j k")
    at_j = _kth(j, members)
    at_k = _kth(k, members)

    def index(member: Any) -> Any:
        return applied("index of", NUMBER, [member, members])

    is_member = implied(both(k >= 1, k <= size), both(_is_in([at_k], members), index(at_k) == k))
    increases = implied(both(j >= 1, j < k, k <= size), at_j < at_k)
    is_listed = both(index(x) >= 1, index(x) <= size, _kth(index(x), members) == x)
    return [
        always([*schema.places, k], is_member, at_k, name=POSITION),
        always([*schema.places, j, k], increases, at_j, at_k, name=POSITION),
        always(schema.places, for_all([x], implied(inside, is_listed)), size, name=POSITION),
    ]


@cache
def _of_cuts() -> Any:
    """State where the members of a set are if they are the first, or the last, of `first..last`.

    This gives the positions after a filter that keeps a prefix or a suffix of a sequence. The other
    facts imply it only by induction. It names the numbers on both sides of the cut, so that the
    solver tests the filter there.
    """
    s = z3.Const("s", _sets_of((NUMBER,)))
    first, last, kept, dropped, k = z3.Ints("first last kept dropped k")
    size = _size(s)
    at_k = _kth(k, s)

    def has(number: Any) -> Any:
        return _is_in([number], s)

    def unless_one_is_dropped(where: Expr, least: Any, inner: Any, outer: Any) -> Expr:
        skips = exists([dropped, kept], both(where, negated(has(dropped)), has(kept)))
        counts_up = implied(both(k >= 1, k <= size), both(at_k == least + k - 1, has(at_k)))
        cut = both(negated(has(outer)), implied(size != 0, has(inner)))
        return some([both(always([k], counts_up, at_k), cut), skips])

    end, start = first + size - 1, last - size + 1
    prefix = unless_one_is_dropped(both(first <= dropped, dropped < kept), first, end, end + 1)
    suffix = unless_one_is_dropped(both(kept < dropped, dropped <= last), start, start, start - 1)
    is_part = _is_part(s, first, last)
    fact = implied(is_part, both(size >= 0, prefix, suffix))
    return always([s, first, last], fact, is_part, name=CUT)


def _is_prefix_or_skips(has: Callable[[Any], Any], size: Any) -> Expr:
    """State that a set of integers is `1..size`, or else has a gap or a member below 1.

    The formula only compares numbers, so that `solver/order.py` can rewrite it.
    """
    kept, dropped = z3.Int("a member"), z3.Int("a gap")  # no parameter can have these names
    follows_a_gap = exists([dropped], both(dropped >= 1, dropped < kept, negated(has(dropped))))
    skips = exists([kept], both(has(kept), some([kept < 1, follows_a_gap])))
    ends_at_size = both(
        for_all([kept], implied(has(kept), kept <= size)), implied(size >= 1, has(size))
    )
    return both(size >= 0, some([skips, ends_at_size]))


def _of_changes(
    schema: _Schema,
    sort: Any,
    weight: Callable[[Sequence[Any], Any], Any],
    whole: Callable[[Any], Any],
) -> Iterator[Any]:
    """State by how much two sizes, or two sums, differ if they agree on all but one element.

    weight  builds what an element adds to the `whole` of a set, or of weights

    That element is made of the schema's arguments, because a step usually changes what its
    parameters name. The other facts imply this, but the solver does not think of that element, and
    so fails on lines such as `free + size(granted) + size(released) <= PERMITS`.
    """
    one = applied(schema.name, sort, schema.places)
    other = z3.Const("t", sort)
    x = schema.elements
    fitting = ([place for place in schema.places if place.sort() == e.sort()] for e in x)
    for changed in islice(product(*fitting), _MOST_CHANGED):
        is_other = sums.differ(x, changed)
        agree = for_all(x, implied(is_other, weight(x, one) == weight(x, other)))
        gain = weight(changed, one) - weight(changed, other)
        fact = implied(agree, whole(one) - whole(other) == gain)
        yield always([*schema.places, other], fact, whole(one), whole(other), name=CHANGE)


def _of_named_members(schema: _Schema, sort: Any) -> Any:
    """Repeat the definition of a set, so that it applies to each element that a query mentions.

    The definition itself applies only where another fact asks for a member. But the element that a
    step adds may be a local variable, or the witness of a lemma, and so no argument of the set.
    Once the solver knows that it is in one set and not in another, the facts about one member more
    or less give the difference of the sizes.
    """
    members = applied(schema.name, sort, schema.places)
    defined = for_all(schema.elements, _is_in(schema.elements, members) == schema.formulas[0])
    return always(schema.places, defined, _size(members), name=CHANGE)


@cache
def _of_majorities(name: str, sort: Any) -> list[Any]:
    """Return the axioms that two majorities intersect, and that a superset of one is one."""
    s, t = z3.Consts("s t", _sets_of((sort,)))
    x = [z3.Const("x", sort)]
    one = applied(name, TRUTH, [s])
    other = applied(name, TRUTH, [t])
    meet = exists(x, both(_is_in(x, s), _is_in(x, t)))
    sticks_out = exists(x, both(_is_in(x, s), negated(_is_in(x, t))))
    return [
        always([s, t], implied(both(one, other), meet), one, other),
        always([s, t], implied(both(one, negated(other)), sticks_out), one, other),
    ]


def _minority_lacks_a_member(name: str, sort: Any, whole: Whole) -> Any:
    """State that a set which is no majority lacks a member of the universe, unless that is empty.

    Few queries need this, such as a base case in which all replicas have the newest version.
    """
    s = z3.Const("s", _sets_of((sort,)))
    x = z3.Const("a member", sort)  # no parameter in the universe's bounds can have this name
    is_majority = applied(name, TRUTH, [s])
    is_inhabited = True if whole.first is None else whole.has(whole.first)
    lacks_one = exists([x], both(whole.has(x), negated(_is_in([x], s))))
    fact = implied(both(is_inhabited, negated(is_majority)), lacks_one)
    return always([s], fact, is_majority, name=COSTLY)


@cache
def _of_sizes(sorts: tuple[Any, ...]) -> list[Any]:
    """Return the axioms that relate the sizes of sets to their members. `u` is a universe."""
    r, s, t, u = z3.Consts("r s t u", _sets_of(sorts))
    x, y = ([z3.Const(f"{name}{i}", sort) for i, sort in enumerate(sorts)] for name in "xy")
    differ = sums.differ(x, y)
    n = _size

    def compared(more: list[Any], fewer: list[Any], name: str = SIZE) -> Any:
        """State that if the sizes of `more` add up to more, some element is in more of them."""
        sets = list(dict.fromkeys([*more, *fewer]))
        larger = total(map(n, more)) > total(map(n, fewer))
        in_more = _outnumber([_is_in(x, m) for m in more], [_is_in(x, m) for m in fewer])
        when = (_is_whole(u) if members is u else n(members) for members in sets)
        return always(sets, implied(larger, exists(x, in_more)), *when, name=name)

    two = both(_is_in(x, s), _is_in(y, s), differ)
    one_lost = exists(y, _only_in(y, t, s))
    one_gained = exists(x, _only_in(x, s, t))
    two_gained = exists([*x, *y], both(_only_in(x, s, t), _only_in(y, s, t), differ))
    return [
        always([s], both(n(s) >= 0, (n(s) > 0) == exists(x, _is_in(x, s))), n(s), name=SIZE),
        always([s], (n(s) > 1) == exists([*x, *y], two), n(s), name=SIZE),
        compared([s], [t]),
        # One member more or less.
        always([s, t], implied(both(n(s) >= n(t), one_lost), one_gained), n(s), n(t), name=SIZE),
        always([s, t], implied(n(s) > n(t) + 1, two_gained), n(s), n(t), name=SIZE),
        # Quorums meet: two; two outside a third set, such as the faulty; three.
        compared([s, t], [u], sums.MANY_INSTANCES),
        compared([s, t], [u, r], sums.MANY_INSTANCES),
        compared([r, s, t], [u, u], COSTLY),
        # A set and its parts.
        compared([s, t], [r], COSTLY),
        compared([r], [s, t], COSTLY),
    ]


@cache
def _of_nearly_all(sorts: tuple[Any, ...]) -> Any:
    """State that a part of a set, such as a whole sort, is two smaller if it lacks two members."""
    s, t = z3.Consts("s t", _sets_of(sorts))
    x, y = ([z3.Const(f"{name}{i}", sort) for i, sort in enumerate(sorts)] for name in "xy")
    lacks_two = exists([*x, *y], both(_only_in(x, t, s), _only_in(y, t, s), sums.differ(x, y)))
    fact = implied(both(_size(s) + 1 >= _size(t), lacks_two), exists(x, _only_in(x, s, t)))
    return always([s, t], fact, _size(s), _size(t), name=CHANGE)


def _only_in(element: Sequence[Any], one: Any, other: Any) -> Any:
    return both(_is_in(element, one), negated(_is_in(element, other)))


def _outnumber(more: Sequence[Any], fewer: Sequence[Any]) -> Any:
    """Build the formula that more formulas are true in `more` than in `fewer`."""

    def at_least(count: int, truths: Sequence[Any]) -> Any:
        return some(both(*chosen) for chosen in combinations(truths, count))

    return some(
        both(at_least(k, more), negated(at_least(k, fewer))) for k in range(1, len(more) + 1)
    )
