"""Warns of an update that copies a variable which a line above it has changed.

The updates of a step are simultaneous, so the copy gets the old value. Two places count as the same
only if their members and keys are written alike: `a.x := 0` above `c.y := b.x` is no mistake.
A `lose` counts as no change, because a copy below it is the way to keep a volatile value.

For example:

    n.term += 1
    n.voted := n.term           a warning
    net.sent += Vote(n.term)    a warning: the record stores the value unchanged
    n.next := n.term + 1        none: this is no plain copy
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TypeAlias

from attrs import Factory

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import free_names, walk
from modelcheck.support.diagnostics import Collector, Label, Severity
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span

_Selector: TypeAlias = core.Term | str | None
"""A member, a key, or the name of a field. The member is None outside `each` groups."""


@frozen
class _Location:
    """A variable, or a part of one. `path` has the member, and then the keys and fields."""

    variable: Variable
    path: tuple[_Selector, ...]

    def overlaps(self, other: _Location) -> bool:
        """Return true if one of the two certainly contains the other."""
        pairs = zip(self.path, other.path, strict=False)
        return self.variable == other.variable and all(left == right for left, right in pairs)


_Changes: TypeAlias = dict[_Location, Span | None]
"""What has been changed, each with the place in the text that changes it."""


def warn_of_old_values(body: Sequence[stmt.Statement], collector: Collector) -> None:
    """Warn of each plain copy of a value that the action or effect changes further up."""
    _OldValueChecker(collector).check(body, {})


@define(eq=False)
class _OldValueChecker:
    """Checks one body. It remembers what each effect changes and stores, by the effect's `id`."""

    collector: Collector
    _stored_names: dict[int, set[str]] = Factory(dict)
    _effects: dict[int, list[_Location]] = Factory(dict)

    def check(self, block: Sequence[stmt.Statement], above: _Changes) -> None:
        """Check a block, given the changes that happen whenever it is executed."""
        # A nested block gets only the certain changes: its condition may exclude the others.
        certain = dict(above)
        possible = dict(above)
        for line in block:
            match line:
                case stmt.Choice(_, then, otherwise):
                    self.check(then, certain)
                    self.check(otherwise, certain)
                case stmt.Repeat(_, body):
                    self.check(body, certain)
                case _:
                    for value in self._stored(line):
                        self._check_value(value, possible)
            changes = self._changes([line])
            possible |= changes
            if not isinstance(line, stmt.Choice | stmt.Repeat):
                certain |= changes

    def _stored(self, line: object) -> Iterator[core.Term]:
        """Yield the expressions whose values an update or a call stores unchanged."""
        match line:
            case stmt.Assign(_, value) | stmt.Change(_, "+=", value):
                yield from _components(value)
            case stmt.Invoke(effect, arguments):
                for (name, _), argument in zip(effect.parameters, arguments, strict=False):
                    if name in self._names_stored_by(effect):
                        yield from _components(argument)

    def _names_stored_by(self, effect: stmt.Effect) -> set[str]:
        """Return the names, such as parameters, whose values an effect stores unchanged."""
        if id(effect) not in self._stored_names:
            lines = walk(effect.body, called=False, terms=False)
            values = (value for line in lines for value in self._stored(line))
            self._stored_names[id(effect)] = {e.name for e in values if isinstance(e, core.Name)}
        return self._stored_names[id(effect)]

    def _changes(self, block: Sequence[stmt.Statement]) -> _Changes:
        """Return what a block may change, also in the effects that it calls."""
        changes: _Changes = {}
        for line in block:
            match line:
                case stmt.Assign(place) | stmt.Change(place):
                    steps = (e.key if isinstance(e, stmt.AtKey) else e.name for e in place.path)
                    changes[_Location(place.variable, (place.index, *steps))] = place.span
                case stmt.Choice(_, then, otherwise):
                    changes |= self._changes((*then, *otherwise))
                case stmt.Repeat(_, body):
                    changes |= self._changes(body)
                case stmt.Invoke():
                    changes |= dict.fromkeys(self._changes_of_call(line), line.span)
        return changes

    def _changes_of_call(self, call: stmt.Invoke) -> Iterator[_Location]:
        effect = call.effect
        if id(effect) not in self._effects:
            self._effects[id(effect)] = list(self._changes(effect.body))
        arguments = dict(zip((name for name, _ in effect.parameters), call.arguments, strict=False))
        for location in self._effects[id(effect)]:
            if (outside := _in_caller(location, arguments)) is not None:
                yield outside

    def _check_value(self, copied: core.Term, above: _Changes) -> None:
        location = _location_of(copied)
        if location is None or copied.span is None:
            return
        changed = next((at for each, at in above.items() if each.overlaps(location)), None)
        # One line, such as a `lose`, can expand to several statements.
        if changed is not None and not changed.contains(copied.span):
            self._warn(copied.span, changed)

    def _warn(self, read: Span, changed: Span) -> None:
        self.collector.error(
            "old-value",
            f"this copies the old value of `{read.text}`",
            read,
            labels=(Label(changed, "changed here"),),
            notes=("every expression in an action reads the state from before the step",),
            help=(
                "to copy the new value, compute it first and use it in both lines: "
                "`let next = ...`",
                f"if you mean the old value, move this line up, or write `let old = {read.text}`",
            ),
            severity=Severity.WARNING,
        )


def _in_caller(location: _Location, arguments: Mapping[str, core.Term]) -> _Location | None:
    """Express a location in an effect with the caller's names; None if that is not possible."""
    path: list[_Selector] = []
    for selector in location.path:
        if isinstance(selector, core.Name) and selector.name in arguments:
            path.append(arguments[selector.name])
        elif selector is None or isinstance(selector, str) or not free_names(selector):
            path.append(selector)
        else:
            return None
    return _Location(location.variable, tuple(path))


def _components(value: core.Term) -> Iterator[core.Term]:
    """Yield the expressions that a record, option or collection stores, or else the value."""
    match value:
        case core.Make(_, items) | core.SetOf(items) | core.BagOf(items) | core.SeqOf(items):
            for item in items:
                yield from _components(item)
        case core.Present(item) | core.Collect(item) | core.AsBag(item) | core.MapOf(_, item):
            yield from _components(item)
        case _:
            yield value


def _location_of(term: core.Term, path: tuple[_Selector, ...] = ()) -> _Location | None:
    """Return the location that an expression reads, followed by `path`; None if it computes."""
    match term:
        case core.Read(variable, member):
            return _Location(variable, (member, *path))
        case core.Item(option):
            return _location_of(option, path)
        case core.Get(record, field):
            return _location_of(record, (field, *path))
        case core.Lookup(whole, key) | core.At(whole, key):
            return _location_of(whole, (key, *path))
    return None
