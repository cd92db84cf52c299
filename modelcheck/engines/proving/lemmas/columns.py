"""Bit-parallel evaluation of expressions in thousands of states at once.

The result of an expression is a *column*: a table from each value to the states in which the
expression has it. A set of states is a bit mask in one integer. So a connective takes one machine
instruction for dozens of states, and an operator is applied once for each combination of values,
not once for each state. For example, if `x` is 5, 7 and 5 in three states, its column is
`{5: 0b101, 7: 0b010}`.

The masks of a column are disjoint, so `sum` gives their union. Columns are cached by identity, and
must not be changed once they are cached.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from math import prod
from typing import Any, TypeAlias, assert_never

from modelcheck.core.interpreter.choices import subsets
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.terms import (
    And,
    Binder,
    Call,
    Collect,
    Count,
    Domain,
    Exists,
    Fold,
    Forall,
    If,
    Implies,
    In,
    Interval,
    Let,
    MapOf,
    Name,
    Not,
    Or,
    Read,
    Subsets,
    Sum,
    Term,
    The,
    Values,
)
from modelcheck.core.model.types import Map
from modelcheck.core.model.values import State, key_positions, make_set, values_of
from modelcheck.core.model.visit import children, rebuilt
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.support.stopping import poll, polling

Column: TypeAlias = dict[Any, int]
"""Maps each value of an expression to a bit mask of states. Undefined states are in no mask."""

Names: TypeAlias = Mapping[str, Column]
"""The column of each bound name."""

_FEW_BITS = 40
"""Below this number of states, it is fastest to set the bits of a mask one by one."""

_FEW_VALUES = 32
"""Only a domain with more values is polled, because each poll counts against a `WorkLimit`."""

_MOST_VALUES = 1 << 17
"""Each value of a domain gets a column, so a larger one would exhaust the memory."""

_ONE = ord("1")


class Columns:
    """Evaluates expressions in many states of a finite model at once, using bit masks of states.

    all  the bit mask of all states; the first state is the lowest bit

    Under `forall` and `exists` a condition without a value counts as false, and `count` and `sum`
    skip it. That is acceptable because the results only select candidates and are never verdicts.
    A large domain can raise OutOfTime or Unsupported.
    """

    def __init__(self, states: Sequence[State], evaluators: Evaluators) -> None:
        self.states = states
        self._evaluators = evaluators
        self.all = (1 << len(states)) - 1
        self._known: dict[tuple[Any, ...], Any] = {}
        self._free: dict[int, tuple[object, tuple[str, ...]]] = {}
        self._operators: dict[int, tuple[list[Term], Callable[..., Any]]] = {}
        self._kept: list[object] = []  # keeps alive the objects whose `id` is a cache key

    def true(self, term: Term, names: Names) -> int:
        """Return the bit mask of the states in which a condition holds."""
        return self.of(term, names).get(True, 0)

    def of(self, term: Term, names: Names) -> Column:
        """Evaluate an expression in all states, giving a map from value to bit mask of states."""
        if isinstance(term, Name):
            return names[term.name]
        column: Column = self._cached(term, names, self._column)
        return column

    def choices(self, binders: Sequence[Binder], names: Names) -> Iterator[tuple[int, Names]]:
        """Yield each choice of the binders as a bit mask of the states that have it, and its names.

        The first choice of a set's element is its least one in each state, and so on.
        """
        if not binders:
            yield self.all, names
            return
        binder = binders[0]
        slots = self._cached(binder.domain, names, self._slots)
        for selected, value in polling(slots) if len(slots) > _FEW_VALUES else slots:
            inner = {**names, binder.name: value}
            if binder.where is not None:
                selected &= self.true(binder.where, inner)
            for name, term in binder.lets:
                inner[name] = self.of(term, inner)
            if not selected:
                continue
            for also, innermost in self.choices(binders[1:], inner):
                if selected & also:
                    yield selected & also, innermost

    def _cached(self, part: Any, names: Names, work: Callable[[Any, Names], Any]) -> Any:
        """Return `work(part, names)`, cached by the node and the columns of the names in it."""
        key = (id(part), *[id(names.get(name)) for name in self._names(part)])
        found = self._known.get(key)
        if found is None:
            found = self._known[key] = work(part, names)
        return found

    def _names(self, part: Any) -> tuple[str, ...]:
        """Return the names that occur in a node."""
        known = self._free.get(id(part))
        if known is None:
            inner = (name for child in children(part, called=False) for name in self._names(child))
            names = (part.name,) if isinstance(part, Name) else tuple(dict.fromkeys(inner))
            known = self._free[id(part)] = part, names
        return known[1]

    def _column(self, term: Term, names: Names) -> Column:
        """Evaluate an expression other than a name, without looking it up in the cache."""
        match term:
            case Read(variable, None):
                return _grouped(state[variable.position] for state in self.states)
            case Read(variable, index) if index is not None and variable.owner.key is not None:
                # A state has a tuple with a value for each member.
                positions = key_positions(variable.owner.key)
                keys = self.of(index, names)
                return _merged(
                    (value, selected & mask)
                    for key, selected in keys.items()
                    if key in positions
                    for value, mask in self._member(variable.position, positions[key]).items()
                )
            case Not(operand):
                return {not value: mask for value, mask in self.of(operand, names).items()}
            case And(operands) | Or(operands):
                # Short-circuit evaluation: an undefined operand matters only in the states that no
                # earlier operand has decided.
                decisive = isinstance(term, Or)
                undecided = self.all
                decided = 0
                for subterm in operands:
                    column = self.of(subterm, names)
                    decided |= undecided & column.get(decisive, 0)
                    undecided &= column.get(not decisive, 0)
                return {decisive: decided, not decisive: undecided}
            case Implies(left, right):
                return self._either(left, self.of(right, names), {True: self.all}, names)
            case If(condition, then, otherwise):
                branches = self.of(then, names), self.of(otherwise, names)
                return self._either(condition, *branches, names)
            case Let(name, value, body):
                return self.of(body, {**names, name: self.of(value, names)})
            case Call(function, arguments):
                given = zip(function.parameters, arguments, strict=True)
                return self.of(function.body, {p: self.of(a, names) for (p, _), a in given})
            case In(element, collection):
                whole = self.of(collection, names)
                sought = self.of(element, names)
                selected = self.containing(whole, sought)
                return {
                    True: selected,
                    False: self.defined(whole) & self.defined(sought) ^ selected,
                }
            case Forall() | Exists() | Collect() | Count() | Sum() | The() | MapOf():
                return self._quantified(term, names)
            case Fold():
                return self._fold(term, names)
            case _:
                needed, operator = self._operator(term)
                return self.applied(operator, [self.of(operand, names) for operand in needed])

    def _member(self, variable: int, member: int) -> Column:
        """Return the column of one member's copy of a variable; both are given by position."""
        key = ("member", variable, member)
        if key not in self._known:
            values: Iterable[Any] = (state[variable] for state in self.states)
            self._known[key] = _grouped(copies[member] for copies in values)
        column: Column = self._known[key]
        return column

    def defined(self, column: Column) -> int:
        """Return the states in which a column has a value."""
        selected: int = self._derived("defined", column, lambda: sum(column.values()))
        return selected

    def containing(self, collection: Column, element: Column) -> int:
        """Return the states in which the collection contains the element."""
        pairs = ((member, mask) for value, mask in collection.items() for member in value)
        holding = self._derived("holding", collection, lambda: _merged(pairs))
        return sum(mask & holding.get(value, 0) for value, mask in element.items())

    def _derived(self, what: str, column: Column, work: Callable[[], Any]) -> Any:
        """Return the result of `work`, computed once for each column and each label `what`."""
        key = (what, id(column))
        if key not in self._known:
            self._kept.append(column)
            self._known[key] = work()
        return self._known[key]

    def _either(self, condition: Term, then: Column, otherwise: Column, names: Names) -> Column:
        """Return the column of `if condition then ... else ...`, given those of the branches."""
        return _merged(
            (value, mask & selected)
            for truth, selected in self.of(condition, names).items()
            for value, mask in (then if truth else otherwise).items()
        )

    # --- operators ---

    def _operator(self, term: Term) -> tuple[list[Term], Callable[..., Any]]:
        """Split an expression into its operands and a function that interprets its operator."""
        if id(term) not in self._operators:
            operands: list[Term] = []

            def hole(part: Any) -> Any:
                if isinstance(part, tuple):
                    return tuple(map(hole, part))
                if not isinstance(part, Term):
                    return part
                operands.append(part)
                # The name is an index, so the tuple of the operands' values can serve as the frame.
                return Name(len(operands) - 1, type=part.type)  # type: ignore[arg-type]

            evaluator = self._evaluators.of(rebuilt(term, hole))
            self._operators[id(term)] = operands, lambda values: evaluator(Frame((), values))
        return self._operators[id(term)]

    def applied(self, operator: Callable[[Any], Any], operands: Sequence[Column]) -> Column:
        """Apply the operator to each combination of operand values that some state has.

        It takes one tuple of values. Where it raises `Failed`, the result is undefined.
        """
        combinations: Iterable[tuple[tuple[Any, ...], int]] = [((), self.all)]
        if prod(map(len, operands)) > 8 * len(self.states):
            # With far more combinations than states, it is cheaper to go through the states.
            rows = _grouped(zip(*map(self._per_state, operands), strict=True))
            combinations = [(row, mask) for row, mask in rows.items() if None not in row]
        else:
            for column in operands:
                combinations = [
                    ((*values, value), both)
                    for values, selected in combinations
                    for value, mask in column.items()
                    if (both := selected & mask)
                ]
        result: Column = {}
        for values, selected in combinations:
            try:
                value = operator(values)
            except Failed:
                continue
            result[value] = result.get(value, 0) | selected
        return result

    def _per_state(self, column: Column) -> list[Any]:
        values: list[Any] = self._derived("list", column, lambda: _listed(column, len(self.states)))
        return values

    # --- quantifiers ---

    def _slots(self, domain: Domain, names: Names) -> list[tuple[int, Column]]:
        """List the domain's first value, second value and so on, with the states that have one."""
        match domain:
            case Interval(low, high):
                ends = [self.of(low, names), self.of(high, names)]
                whole = self.applied(lambda both: _expanded(range(both[0], both[1] + 1)), ends)
            case Values(term):
                whole = self.of(term, names)
            case Subsets(term):
                whole = self.applied(lambda one: _expanded(subsets(one[0])), [self.of(term, names)])
            case _:
                assert_never(domain)
        slots: list[Column] = [{} for _ in range(max(map(len, whole), default=0))]
        for values, mask in whole.items():
            if len(values) > _FEW_VALUES:
                poll()
            for slot, value in zip(slots, values, strict=False):
                slot[value] = slot.get(value, 0) | mask
        return [(sum(slot.values()), slot) for slot in slots]

    def _quantified(
        self, term: Forall | Exists | Collect | Count | Sum | The | MapOf, names: Names
    ) -> Column:
        match term:
            case Forall(binders, body) | Exists(binders, body):
                decisive = isinstance(term, Exists)
                decided = 0
                for selected, inner in self.choices(binders, names):
                    true = self.true(body, inner)
                    decided |= selected & (true if decisive else ~true)
                return {decisive: decided, not decisive: self.all ^ decided}
            case Collect(body, binders) | Count(binders, body) | Sum(binders, body):
                chosen = self.choices(binders, names)
                items = ((selected, self.of(body, inner)) for selected, inner in chosen)
                if isinstance(term, Collect):
                    return self._folded((), lambda set_, one: make_set((*set_, one)), items)
                return self._folded(0, lambda total, one: total + one, items)
            case The(binder, body):
                chosen = self.choices((binder,), names)
                items = ((selected & self.true(body, i), i[binder.name]) for selected, i in chosen)
                found = self._folded((), lambda set_, one: make_set((*set_, one)), items)
                return {values[0]: mask for values, mask in found.items() if len(values) == 1}
            case MapOf(name, body):
                assert isinstance(term.type, Map)
                keys = [{key: self.all} for key in values_of(term.type.key)]
                self._kept.append(keys)
                return self.applied(tuple, [self.of(body, {**names, name: key}) for key in keys])
            case _:
                assert_never(term)

    def _fold(self, term: Fold, names: Names) -> Column:
        result = self.of(term.initial, names)
        for selected, inner in self.choices((term.binder,), names):
            self._kept.append(result)
            after = self.of(term.body, {**inner, term.name: result})
            if term.until_stable and after == result:
                break
            result = _updated(result, selected, after)
        return result

    def _folded(
        self, first: Any, step: Callable[[Any, Any], Any], items: Iterable[tuple[int, Column]]
    ) -> Column:
        """Reduce the items with `step` in all states. Each item has the states that include it."""
        result = {first: self.all}
        for selected, item in items:
            chosen = {value: mask & selected for value, mask in item.items()}
            further = self.applied(lambda pair: step(*pair), [result, chosen])
            result = _updated(result, sum(further.values()), further)
        return result


def value_in(column: Column, state: int) -> Any:
    """Return a column's value in the state with this index, where it must be defined."""
    return next(value for value, mask in column.items() if mask >> state & 1)


def _expanded(domain: Iterable[Any]) -> tuple[Any, ...]:
    """List the values of a domain. Raises OutOfTime, and Unsupported if they are too many."""
    values = tuple(islice(domain, _MOST_VALUES + 1))
    if len(values) > _MOST_VALUES:
        raise Unsupported(f"finding lemmas about a domain of more than {_MOST_VALUES:,} values")
    if len(values) > _FEW_VALUES:
        poll()
    return values


def _grouped(values: Iterable[Any]) -> Column:
    """Convert one value per state to a column."""
    positions = defaultdict[Any, list[int]](list)
    for number, value in enumerate(values):
        positions[value].append(number)
    return {value: _mask(numbers) for value, numbers in positions.items()}


def _mask(ascending: list[int]) -> int:
    # Setting a bit in an integer copies it, so a long mask is assembled as digits.
    if len(ascending) < _FEW_BITS:
        return sum(1 << number for number in ascending)
    digits = bytearray(b"0") * (ascending[-1] + 1)
    for number in ascending:
        digits[~number] = _ONE
    return int(digits, 2)


def _merged(pairs: Iterable[tuple[Any, int]]) -> Column:
    column: Column = {}
    for value, mask in pairs:
        if mask:
            column[value] = column.get(value, 0) | mask
    return column


def _updated(old: Column, selected: int, new: Column) -> Column:
    """Return the column that is `new` in some states, and `old` in the others."""
    kept = ((value, mask & ~selected) for value, mask in old.items())
    return _merged([*kept, *((value, mask & selected) for value, mask in new.items())])


def _listed(column: Column, states: int) -> list[Any]:
    """Convert a column to a list with one value per state; None where it is undefined."""
    values: list[Any] = [None] * states
    for value, mask in column.items():
        while mask:
            number = mask.bit_length() - 1
            values[number] = value
            mask ^= 1 << number
    return values
