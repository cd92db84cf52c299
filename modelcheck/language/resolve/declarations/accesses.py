"""Lists the places that a line of an action may read and write, including in what it calls.

The lists are over-approximations: two members or keys count as equal unless they are different
literals, or a condition such as `a != b` separates them.

A *place* is a variable with a path into it. In `n.log[i].term`, the variable is `log`, and the path
has three `Key`s: the member `n` of an `each` group, the position `i`, and the field `term`.
`sequential.py` compares the accesses of the lines of an action, to find one that depends on a write
above it.

For example, below `when a != b`, the line `a.log[1] := b.term` has the accesses

    READ     term  (b unlike a)
    REPLACE  log   (a unlike b, literal 1)

The second may overlap a read of `a.log` or `c.log[i]`, but not one of `b.log` or `c.log[2]`.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto
from typing import TypeAlias

from attrs import Factory, evolve, field

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Bag, Range, Set
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import conjuncts, names_read, walk
from modelcheck.language.resolve.declarations.proof_ghosts import is_added_block
from modelcheck.language.resolve.symbols.intervals import is_number
from modelcheck.support.lazy_attrs import define, frozen


@frozen
class Key:
    """What is known about a member, a map key, a position or a field in the path to a place.

    identity  a literal, the name of a parameter, or a token for one binding; None if unknown
    unlike    the identities of values that this one differs from
    """

    identity: Hashable = None
    is_literal: bool = False
    unlike: frozenset[Hashable] = frozenset()

    def differs_from(self, other: Key) -> bool:
        """Return true if the two values are certainly different."""
        if self.is_literal and other.is_literal:
            return self.identity != other.identity
        return self.identity in other.unlike or other.identity in self.unlike

    def apart_from(self, others: Iterable[Key]) -> Key:
        """Return this key with the knowledge that it differs from some others."""
        known = {key.identity for key in others if key.identity is not None}
        return evolve(self, unlike=self.unlike | known) if known else self


Keys: TypeAlias = Mapping[str, Key]
"""What is known about the names in scope. A name without an entry is its own identity."""


class Kind(Enum):
    """What an access does to its place."""

    READ = auto()
    RESET = auto()  # by `lose`
    INSERT = auto()  # into a set or bag
    REMOVE = auto()
    INCREASE = auto()
    DECREASE = auto()
    REPLACE = auto()  # any other write


class Origin(Enum):
    """Whose code makes an access, seen from the protocol or module that contains the line."""

    OWN = auto()
    ARGUMENT = auto()  # its own code, where it decides a `lose` or a call of another module
    MODULE = auto()  # another module or `on lose`; also the reset of another module's variable


@frozen
class Access:
    """A read or a write of a part of a variable.

    path     the member (unknown outside `each` groups), and then the fields and keys
    literal  the value of an assignment, if that is a literal
    node     the expression that reads or the statement that writes; None inside what a line calls
    """

    variable: Variable
    path: tuple[Key, ...]
    kind: Kind
    origin: Origin = Origin.OWN
    literal: core.Term | None = None
    node: core.Read | stmt.Assign | stmt.Change | None = field(default=None, eq=False, repr=False)

    def may_overlap(self, other: Access) -> bool:
        """Return true unless the two places are certainly separate."""
        pairs = zip(self.path, other.path, strict=False)
        return self.variable == other.variable and not any(a.differs_from(b) for a, b in pairs)


def _is_literal(term: core.Term) -> bool:
    if isinstance(term, core.Make):
        return not term.arguments
    return isinstance(term, core.Number | core.Truth | core.Absent)


def _key(selector: core.Term | str | None, keys: Keys) -> Key:
    """Return what is known about an expression, or about the name of a field."""
    if isinstance(selector, core.Name):
        return keys.get(selector.name) or Key(selector.name)
    if isinstance(selector, str) or (selector is not None and _is_literal(selector)):
        return Key(selector, is_literal=True)
    return Key()


def with_name(keys: Keys, name: str, value: core.Term | None = None) -> Keys:
    """Bind a name to a value; by default, to a new and unknown one."""
    key = _key(value, keys)
    # Not the name but a token, because a neighbouring block may bind the same name.
    return {**keys, name: Key(object()) if key.identity is None else key}


def with_binders(keys: Keys, binders: Sequence[core.Binder]) -> Keys:
    """Bind the names of some binders to new values that satisfy their `where`."""
    for binder in binders:
        keys = with_name(keys, binder.name)
        for name, value in binder.lets:
            keys = with_name(keys, name, value)
        if binder.where is not None:
            keys = assuming(keys, binder.where)
    return keys


def assuming(keys: Keys, condition: core.Term) -> Keys:
    """Add the inequalities that follow from a condition."""
    for conjunct in conjuncts(condition):
        if isinstance(conjunct, core.Not) and isinstance(conjunct.operand, core.Equal):
            left, right = conjunct.operand.left, conjunct.operand.right
            for one, other in ((left, right), (right, left)):
                if isinstance(one, core.Name):
                    keys = {**keys, one.name: _key(one, keys).apart_from([_key(other, keys)])}
    return keys


@define(eq=False)
class Accesses:
    """Lists accesses. Each `let` and effect is traversed once, however often it is called.

    variables  all state variables, of which `lose` writes the volatile ones
    """

    variables: Sequence[Variable]
    _summaries: dict[int, list[Access]] = Factory(dict)
    _effects_with_calls: dict[int, bool] = Factory(dict)
    _seen: list[core.Function | stmt.Effect] = Factory(list)
    """Keeps alive what the two tables are about, so that no `id` is reused."""

    def reads(self, part: object, keys: Keys, origin: Origin = Origin.OWN) -> Iterator[Access]:
        """Yield the reads in a model node, each with the longest path that selects a part of it."""
        # The walk meets `n.log[i]` before `n.log`, which must not count as a read of the whole log.
        inside: set[int] = set()
        for node in walk(part, called=False):
            if isinstance(node, core.Call):
                called = self._of_call(node.function, node.arguments, keys)
                yield from (evolve(access, origin=origin) for access in called)
            if id(node) in inside:
                continue
            path: list[core.Term | str] = []
            while isinstance(node, core.Get | core.Lookup | core.At):
                match node:
                    case core.Get(inner, name):
                        path.insert(0, name)
                    case core.Lookup(inner, key) | core.At(inner, key):
                        path.insert(0, key)
                node = inner
                inside.add(id(node))
            if isinstance(node, core.Read):
                selectors = tuple(_key(selector, keys) for selector in (node.index, *path))
                yield Access(node.variable, selectors, Kind.READ, origin, node=node)

    def origin_of_reads(
        self, line: stmt.Statement, rest: Sequence[stmt.Statement], module: str
    ) -> Origin:
        """Return ARGUMENT if what a line reads may decide a call of another module, or a `lose`.

        rest  the lines below it in its block, which may use the name that a `let` binds
        """
        decided = _lines_using(line.name, rest) if isinstance(line, stmt.Bind) else [line]
        return Origin.ARGUMENT if self._has_call(decided, module) else Origin.OWN

    def _has_call(self, block: Sequence[stmt.Statement], module: str) -> bool:
        return any(self._is_or_has_call(line, module) for line in block)

    def _is_or_has_call(self, line: stmt.Statement, module: str) -> bool:
        match line:
            case stmt.Choice(_, then, otherwise):
                return self._has_call((*then, *otherwise), module)
            case stmt.Repeat(_, body):
                return self._has_call(body, module)
            case stmt.Invoke(effect) if not effect.is_on_lose and effect.module == module:
                if id(effect) not in self._effects_with_calls:
                    self._seen.append(effect)
                    self._effects_with_calls[id(effect)] = self._has_call(effect.body, module)
                return self._effects_with_calls[id(effect)]
        return isinstance(line, stmt.Invoke | stmt.Lose)

    def of_line(
        self, line: stmt.Statement, keys: Keys, module: str, origin: Origin = Origin.OWN
    ) -> Iterator[Access]:
        """Yield the accesses of a statement other than `if` and `for`, in the code of `module`.

        origin  the result of `origin_of_reads`
        """
        match line:
            case stmt.Assign() if line.place.variable.is_process:
                pass  # it belongs to a `lose`, whose resets include the process
            case stmt.Assign() | stmt.Change():
                yield from self.reads(line, keys)
                yield _write(line, keys)
            case stmt.Lose():
                yield from self.reads(line.index, keys, Origin.ARGUMENT)
                yield from self._resets(line, keys, module)
            case stmt.Invoke(effect, arguments) if effect.is_on_lose or effect.module != module:
                yield from self.reads(arguments, keys, Origin.ARGUMENT)
                called = self._of_call(effect, arguments, keys)
                yield from (evolve(access, origin=Origin.MODULE) for access in called)
            case stmt.Invoke(effect, arguments):
                yield from self.reads(arguments, keys, origin)
                yield from self._of_call(effect, arguments, keys)
            case _:
                yield from self.reads(line, keys, origin)

    def _resets(self, lose: stmt.Lose, keys: Keys, module: str) -> Iterator[Access]:
        for variable in self.variables:
            is_restarted = variable.is_process and variable.owner == lose.owner and not lose.module
            if lose.resets(variable) or is_restarted:
                origin = Origin.OWN if variable.module == module else Origin.MODULE
                yield Access(variable, (_key(lose.index, keys),), Kind.RESET, origin)

    def _of_block(
        self, block: Sequence[stmt.Statement], keys: Keys, module: str
    ) -> Iterator[Access]:
        for number, line in enumerate(block):
            origin = self.origin_of_reads(line, block[number + 1 :], module)
            match line:
                case stmt.Choice() if is_added_block(line):
                    pass
                case stmt.Choice(condition, then, otherwise):
                    yield from self.reads(condition, keys, origin)
                    yield from self._of_block(then, assuming(keys, condition), module)
                    yield from self._of_block(
                        otherwise, assuming(keys, core.Not(condition)), module
                    )
                case stmt.Repeat(binders, body):
                    yield from self.reads(binders, keys, origin)
                    yield from self._of_block(body, with_binders(keys, binders), module)
                case _:
                    yield from self.of_line(line, keys, module, origin)
                    keys = below(line, keys)

    def _of_call(
        self, called: core.Function | stmt.Effect, arguments: Sequence[core.Term], keys: Keys
    ) -> Iterator[Access]:
        """Yield the accesses in the body of a `let` or effect, in terms of the caller's names.

        The body is summarised once in terms of its parameters. If `clear(x)` writes `x.log`, then
        `clear(a)` writes `a.log`. A member that the body chooses itself becomes the unknown
        `Key()`.
        """
        names = [name for name, _ in called.parameters]
        if id(called) not in self._summaries:
            self._seen.append(called)
            if isinstance(called, stmt.Effect):
                found = self._of_block(called.body, {}, called.module)
            else:
                found = self.reads(called.body, {})
            own: dict[Hashable, Key] = {name: Key(name) for name in names}
            self._summaries[id(called)] = list(dict.fromkeys(_in_caller(a, own) for a in found))
        given: dict[Hashable, Key] = {
            name: _key(argument, keys) for name, argument in zip(names, arguments, strict=False)
        }
        return (_in_caller(access, given) for access in self._summaries[id(called)])


def _lines_using(name: str, block: Sequence[stmt.Statement]) -> list[stmt.Statement]:
    """Return the lines of a block that read a name, directly or through further `let`s."""
    names = {name}
    found = []
    for line in block:
        if names & names_read(line):
            found.append(line)
            if isinstance(line, stmt.Bind):
                names.add(line.name)
    return found


def below(line: stmt.Statement, keys: Keys) -> Keys:
    """Return what is known about the names below a line."""
    if isinstance(line, stmt.Bind):
        return with_name(keys, line.name, line.value)
    return assuming(keys, line.condition) if isinstance(line, stmt.Guard) else keys


def _in_caller(access: Access, given: Mapping[Hashable, Key]) -> Access:
    """Replace the parameters in an access by their arguments, and forget all other names."""

    def replaced(key: Key) -> Key:
        if key.is_literal:
            return key
        unlike = (given[identity] for identity in key.unlike if identity in given)
        return given.get(key.identity, Key()).apart_from(unlike)

    path = tuple(map(replaced, access.path))
    return Access(access.variable, path, access.kind, access.origin, access.literal)


def _write(line: stmt.Assign | stmt.Change, keys: Keys) -> Access:
    """Return the write of an update. Adding a number of unknown sign counts as REPLACE."""
    place = line.place
    value = line.value
    steps = (step.key if isinstance(step, stmt.AtKey) else step.name for step in place.path)
    path = tuple(_key(selector, keys) for selector in (place.index, *steps))
    if isinstance(line, stmt.Assign):
        literal = value if _is_literal(value) else None
        return Access(place.variable, path, Kind.REPLACE, literal=literal, node=line)
    adds = line.operator == "+="
    kind = Kind.REPLACE
    if isinstance(place.type, Set | Bag):
        kind = Kind.INSERT if adds else Kind.REMOVE
    elif is_number(place.type) and isinstance(value.type, Range) and value.type.low >= 0:
        kind = Kind.INCREASE if adds else Kind.DECREASE
    return Access(place.variable, path, kind, node=line)
