"""Rejects the lines of an action that look sequential, but would not run in their order.

Every expression of an action reads the state from before the step, `lose` is applied first, and the
writes are combined. But a process looks like sequential code, and so does a series of calls of
modules. The rules here accept a body only if both readings agree.

Where a line may touch a place that a line above it writes, these cases are errors:

- It reads the place, and is in a process or is the call of an operation (`read-below-write`).
- One of the two accesses is made by another module or an `on lose` block, and running them in
  order could give another result (`dependent-calls`; `_depends_on` has the exact rule).

Any other line that reads the place gets `read-below-write` as a warning, unless it shows that
it means the old value (`repeated_updates.py`). Most such reads are meant, so the warning has an
`OldRead` as its subject, and is held back until it explains a symptom (`explaining/old_reads`).
Only a vote that is not counted is reported at once. The lines that a proof file adds are exempt.

The second rule also applies between the iterations of a `for` block. Throughout, `keys` holds what
is known about the local names, such as `a != b`, by which `a.x` and `b.x` are different places.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from itertools import groupby
from typing import Final
from weakref import WeakKeyDictionary

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.old_reads import OldRead
from modelcheck.core.model.variables import Variable
from modelcheck.language.resolve.declarations.accesses import (
    Access,
    Accesses,
    Keys,
    Kind,
    Origin,
    assuming,
    below,
    with_binders,
)
from modelcheck.language.resolve.declarations.fresh_calls import validate_fresh_calls
from modelcheck.language.resolve.declarations.proof_ghosts import is_added_block
from modelcheck.language.resolve.declarations.repeated_updates import repeats_update
from modelcheck.language.resolve.declarations.uncounted_votes import leaves_out_vote
from modelcheck.language.resolve.expressions.context import ElaborationContext
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.support.diagnostics import Collector, Label, Severity
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, one_line

_COMBINED_IN_ORDER: Final = {
    (Kind.INSERT, Kind.INSERT),
    (Kind.REMOVE, Kind.REMOVE),
    (Kind.REMOVE, Kind.INSERT),
    (Kind.INCREASE, Kind.INCREASE),
    (Kind.DECREASE, Kind.DECREASE),
}
"""The pairs of writes to one place whose combination equals the first followed by the second.

An increase and a decrease are no such pair, because the value between them may be out of range.
"""

_Write = tuple[Access, Span | None]
"""A write, and the line that makes it."""


def validate_order(
    body: Sequence[stmt.Statement],
    binders: Sequence[core.Binder],
    module: SymbolTable,
    terms: ElaborationContext,
    sequential: Container[Span] | None,
) -> None:
    """Report each line of an action, effect or operation that depends on a line above it.

    binders     the parameters of an action
    sequential  the lines that may read nothing that was written above them; None for all lines
    """
    if terms.notes.has_fresh_values and not terms.purpose.instantiated:
        validate_fresh_calls(body, terms.collector)
    # A check adds nothing to what the file was accepted with, unless it removes a guard `a != b`.
    if terms.purpose.instantiated and not terms.without:
        return
    accesses = _accesses_for(terms, tuple(module.state.variables))
    checker = _SequentialChecker(
        accesses,
        body,
        module=module.instance,
        collector=terms.collector,
        sequential=sequential,
        warns=not terms.purpose.instantiated,
    )
    checker.block(body, with_binders({}, binders), [])


_ACCESSES: WeakKeyDictionary[ElaborationContext, dict[tuple[int, ...], Accesses]]
_ACCESSES = WeakKeyDictionary()


def _accesses_for(terms: ElaborationContext, variables: Sequence[Variable]) -> Accesses:
    """Return the same object for all bodies with these variables, so that they share summaries."""
    known = _ACCESSES.setdefault(terms, {})
    return known.setdefault(tuple(map(id, variables)), Accesses(variables))


@frozen
class _SequentialChecker:
    accesses: Accesses
    body: Sequence[stmt.Statement]
    module: str
    collector: Collector
    sequential: Container[Span] | None
    warns: bool

    def block(
        self,
        body: Sequence[stmt.Statement],
        keys: Keys,
        above: list[_Write],
        earlier: Sequence[_Write] = (),
    ) -> list[_Write]:
        """Check a block against the writes above it, and return these with its own writes.

        earlier  the writes of another iteration of the `for` blocks around it
        """
        for crash, numbers in groupby(range(len(body)), lambda n: _span_of_lose(body[n])):
            if crash is not None:
                above = self._lose([body[n] for n in numbers], keys, above, earlier)
                continue
            for number in numbers:
                line = body[number]
                if is_added_block(line):
                    continue
                # Most lines are guards above all writes, and listing their reads takes long.
                if above or earlier or not isinstance(line, stmt.Guard | stmt.Bind):
                    origin = self.accesses.origin_of_reads(line, body[number + 1 :], self.module)
                    above = self._line(line, origin, keys, above, earlier)
                keys = below(line, keys)
        return above

    def _line(
        self,
        line: stmt.Statement,
        origin: Origin,
        keys: Keys,
        above: list[_Write],
        earlier: Sequence[_Write],
    ) -> list[_Write]:
        """Check one statement, and return `above` followed by the writes that it may make."""
        span = line.span
        match line:
            case stmt.Choice(condition, then, otherwise):
                reads = self.accesses.reads(condition, keys, origin)
                self._check(reads, condition.span, above, earlier, condition)
                first = self.block(then, assuming(keys, condition), above, earlier)
                second = self.block(otherwise, assuming(keys, core.Not(condition)), above, earlier)
                return first + second[len(above) :]
            case stmt.Repeat(binders):
                reads = self.accesses.reads(binders, keys, origin)
                self._check(reads, span, above, earlier, binders)
                return self._loop(line, keys, above, earlier)
            case stmt.Guard(condition) if line.limit:
                # The `limit` of an operation has its own span; its condition has the call's.
                span = condition.span or span
        # A call counts as one line, with all its reads and writes.
        made = list(self.accesses.of_line(line, keys, self.module, origin))
        self._check(made, span, above, earlier, line)
        return above + _writes(made, span)

    def _loop(
        self, loop: stmt.Repeat, keys: Keys, above: list[_Write], earlier: Sequence[_Write]
    ) -> list[_Write]:
        """Check one iteration of a `for` block, and then another one against the first."""
        first = with_binders(keys, loop.binders)
        after = self.block(loop.body, first, above, earlier)
        written = after[len(above) :]
        # Two iterations differ in at least one of the names, but it may be any of them.
        for name in (binder.name for binder in loop.binders if written):
            second = dict(with_binders(keys, loop.binders))
            second[name] = second[name].apart_from([first[name]])
            self.block(loop.body, second, [], written)
        return after

    def _lose(
        self,
        parts: Sequence[stmt.Statement],
        keys: Keys,
        above: list[_Write],
        earlier: Sequence[_Write],
    ) -> list[_Write]:
        """Check the parts of one `lose`: its `on lose` blocks in order, and then its resets."""
        span = parts[0].span
        resets: list[Access] = []
        restored: list[_Write] = []
        before_resets = above
        for part in parts:
            made = list(self.accesses.of_line(part, keys, self.module))
            if not isinstance(part, stmt.Invoke):
                resets += (access for access in made if access.kind is Kind.RESET)
                member = (access for access in made if access.kind is Kind.READ)
                self._check(member, span, above, earlier)
                continue
            # The member is evaluated once, before any of the blocks.
            self._check((a for a in made if a.origin is Origin.ARGUMENT), span, above, earlier)
            inside = [access for access in made if access.origin is not Origin.ARGUMENT]
            self._check(inside, span, before_resets, earlier)
            writes = _writes(inside, part.effect.span)
            # What a block writes to a variable of its own module is meant to outlast the reset.
            restored += (w for w in writes if w[0].variable.module == part.effect.module)
            before_resets = before_resets + writes
        undone = above + [write for write in before_resets[len(above) :] if write not in restored]
        self._check(resets, span, undone, earlier)
        return above + _writes([*resets, *(a for a, _ in before_resets[len(above) :])], span)

    def _check(
        self,
        made: Iterable[Access],
        line: Span | None,
        above: Sequence[_Write],
        earlier: Sequence[_Write],
        code: object = (),
    ) -> None:
        """Report the first access of a line that depends on a write before it.

        code  the part of the model that makes the accesses
        """
        if line is None or not (above or earlier):
            return
        is_sequential = self.sequential is None or line in self.sequential
        old_read: tuple[Access, Access, Span] | None = None
        for access in sorted(made, key=lambda access: access.kind is not Kind.READ):
            for number, (write, at) in enumerate((*above, *earlier)):
                if at is None or not access.may_overlap(write):
                    continue
                is_above = number < len(above)
                if access.kind is Kind.READ and is_above:
                    if is_sequential:
                        self._reject_read(access, at, line)
                        return
                    if self.warns and not old_read and not _means_old_value(access, code, above):
                        old_read = access, write, at
                if _depends_on(access, write):
                    self._reject_call(access, line, at, is_above=is_above)
                    return
                if self.warns and access.kind is Kind.RESET and write.kind is not Kind.RESET:
                    self._warn_of_surviving_write(write, at, line)
        if old_read and not self._has_warned_of(line, old_read[0].variable.full_name):
            self._warn_of_read(*old_read, line, code)

    def _has_warned_of(self, line: Span, variable: str) -> bool:
        """A line of a template needs one warning, or else an `OldRead` for each instance."""
        earlier = (
            found.primary
            for found in self.collector.found
            if found.id == "read-below-write"
            if not isinstance(found.subject, OldRead) or found.subject.variable == variable
        )
        return Label(one_line(line)) in earlier

    def _warn_of_read(
        self, read: Access, write: Access, written: Span, line: Span, code: object
    ) -> None:
        name = read.variable.full_name
        is_slip = leaves_out_vote(code, write.node, self.body)
        self.collector.error(
            "read-below-write",
            f"this reads `{name}` from before the write in line {written.line}",
            one_line(line),
            help=("for the new value, use `let next = ...`; for the old, move this line up",),
            severity=Severity.WARNING,
            subject=None if is_slip else OldRead(name, one_line(line), written),
        )

    def _reject_read(self, read: Access, written: Span, line: Span) -> None:
        self.collector.error(
            "read-below-write",
            f"this line reads `{read.variable.full_name}`, which a line above it may have written",
            one_line(line),
            labels=(Label(one_line(written), "written here"),),
            notes=("an action is one step, and all its lines read the state from before it",),
            help=(
                "for the new value, compute it above the write, and use it in both lines: "
                "`let next = ...`",
                "for the old value, move this line above the write, or bind the value there with "
                "`let`",
            ),
        )

    def _reject_call(self, access: Access, line: Span, written: Span, *, is_above: bool) -> None:
        verb = {Kind.READ: "reads", Kind.RESET: "resets"}.get(access.kind, "writes")
        writer = "the same step" if is_above else "another iteration"
        help = "split the action in two, with this line in the second one"
        if not is_above:
            help = "take one step for each iteration: make the loop variable a parameter"
        elif access.kind is Kind.READ and access.origin is not Origin.MODULE:
            help += "; if you mean the old value, bind it with a `let` above the write"
        elif access.kind is Kind.REMOVE:
            help += ", or remove first and add afterwards"
        self.collector.error(
            "dependent-calls",
            f"this line {verb} `{access.variable.full_name}`, which {writer} may have written",
            one_line(line),
            labels=() if written == line else (Label(one_line(written), "written here"),),
            notes=(
                "all calls and crashes of one step start from the state before it, so these would "
                "not take effect one after the other",
            ),
            help=(help,),
        )

    def _warn_of_surviving_write(self, write: Access, at: Span, lose: Span) -> None:
        self.collector.error(
            "write-above-lose",
            f"this write to `{write.variable.full_name}` survives the `lose` of the same step",
            one_line(at),
            labels=(Label(one_line(lose), "applied first"),),
            help=(
                "if the value should be lost, remove the write; if it should survive, move the "
                "`lose` above it",
            ),
            severity=Severity.WARNING,
        )


def _span_of_lose(line: stmt.Statement) -> Span | None:
    """Return the span of the `lose` that a statement was expanded from; None if there is none."""
    is_restart = isinstance(line, stmt.Assign) and line.place.variable.is_process
    is_reaction = isinstance(line, stmt.Invoke) and line.effect.is_on_lose
    return line.span if isinstance(line, stmt.Lose) or is_restart or is_reaction else None


def _writes(made: Iterable[Access], line: Span | None) -> list[_Write]:
    return [(access, line) for access in dict.fromkeys(made) if access.kind is not Kind.READ]


def _means_old_value(read: Access, code: object, above: Sequence[_Write]) -> bool:
    """Return true if a read repeats the only update above it that may write its place."""
    first, *others = (write for write, _ in above if read.may_overlap(write))
    return not others and repeats_update(read.node, code, first.node)


def _depends_on(access: Access, write: Access) -> bool:
    """Return true if a module is involved, and an access would differ if it came after a write.

    The two places may overlap, so paths of equal length mean that neither is a proper part of the
    other.
    """
    involves_module = Origin.MODULE in (access.origin, write.origin)
    if access.kind is Kind.READ:
        return involves_module or (access.origin is Origin.ARGUMENT and write.kind is Kind.RESET)
    if not involves_module or write.kind is Kind.RESET:
        return False
    is_repeated = write.literal is not None and write.literal == access.literal
    combines = is_repeated or (write.kind, access.kind) in _COMBINED_IN_ORDER
    return not (combines and len(write.path) == len(access.path))
