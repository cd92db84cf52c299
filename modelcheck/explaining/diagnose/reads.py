"""Determines which variables, and which messages in channels, a step of a trace reads.

The step is evaluated again, by evaluators that record their reads. A message is *heard* if the step
chooses it, or if a condition is true because it is there. An expression hears nothing if it is
under a `not`, in a false condition, or on the smaller side of a comparison (`size(network) < MAX`);
but `not empty(nacks)` hears the messages in `nacks`.
"""

from __future__ import annotations

import contextlib
from typing import Any

from modelcheck.core.interpreter.choices import Quantified, acceptance, quantified_evaluator
from modelcheck.core.interpreter.frame import Evaluator, Failed, Frame
from modelcheck.core.interpreter.next_state import Written
from modelcheck.core.interpreter.statements import Statements, guard_evaluator
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Bool, Map, Seq
from modelcheck.core.model.values import State, Value, key_positions
from modelcheck.core.model.visit import walk
from modelcheck.core.results.runs.observed import Heard, Mailbox, Notes, Observed, SeenWrite, Writes
from modelcheck.core.results.trace import Step


class Observer(Evaluators):
    """Evaluators that record which variables and messages the steps of one model read.

    The evaluators of `of` write to `_notes`. Those of `_plain` record nothing.
    """

    def __init__(self) -> None:
        super().__init__()
        self._plain = Evaluators().of
        self._notes = Notes()
        self._statements = Statements(self)

    def observe(self, state: State, step: Step) -> Observed:
        """Evaluate a step in a state and return its reads and writes, up to any runtime error."""
        seen = Observed()
        written = Written()
        frame = Frame(state, {})
        body = step.action.body
        asks = [isinstance(statement, stmt.Guard | stmt.Bind) for statement in body]
        first_update = [*asks, False].index(False)
        guards = len(step.action.guards)
        self._notes = seen.guards
        with contextlib.suppress(Failed):
            for binder, value in zip(step.action.binders, step.arguments, strict=False):
                if isinstance(binder.domain, core.Values):
                    self.of(binder.domain.term)(frame)
                frame.names[binder.name] = value
                seen.chosen += self._chosen(binder, frame)
                if accept := acceptance(binder, self.of):
                    accept(frame)
            if len(step.arguments) == len(step.action.binders):
                for statement in body[:first_update]:
                    guard_evaluator(statement, self)(frame)
                self._notes = seen.updates  # a `let` behind the last guard counts for both
                self._statements.block(body[guards:])(frame, written)
        writes = (
            SeenWrite(
                write.operator, write.place, write.member, write.slot, write.path, write.value
            )
            for write in written.writes
        )
        seen.written = Writes(tuple(writes), tuple(written.touched), tuple(written.lost))
        return seen

    def _build(self, term: core.Term) -> Evaluator:
        """Build an evaluator that records its reads, and revises what its operands have heard.

        In `m in network`, the operand `network` hears the whole mailbox. The `in` then replaces
        that by the message `m` if it is true, and by nothing if it is false.
        """
        evaluator = self._quantified(term) if isinstance(term, Quantified) else super()._build(term)

        def noting(frame: Frame) -> Any:
            heard = self._notes.heard
            before = len(heard)
            value = evaluator(frame)
            if isinstance(term, core.Read):
                self._notes.reads.add((term.variable.position, self._member(term, frame)))
            elif isinstance(term, core.Replace):
                self._notes.copies.append((self._plain(term.subject)(frame), value))
            heard[before:] = self._heard(term, frame, value, heard[before:])
            return value

        return noting

    def _build_shared(self, body: Evaluator) -> Evaluator:
        """Remember the messages that a shared function hears along with its value."""

        def with_heard(frame: Frame) -> tuple[Value, list[Heard]]:
            heard = self._notes.heard
            before = len(heard)
            value = body(frame)
            inside = list(dict.fromkeys(heard[before:]))
            del heard[before:]
            return value, inside

        once = super()._build_shared(with_heard)

        def recording(frame: Frame) -> Any:
            value, inside = once(frame)
            self._notes.heard += inside
            return value

        return recording

    def _heard(self, term: core.Term, frame: Frame, value: Any, inside: list[Heard]) -> list[Heard]:
        """Return the messages that an expression hears, given those its operands heard."""
        match term:
            case core.Not(core.IsEmpty(whole)) if value and not isinstance(whole.type, Seq):
                box = self._mailbox(whole, frame)
                return [(box, None)] if box else []
        if isinstance(term, core.Not) or (isinstance(term.type, Bool) and not value):
            return []
        if not isinstance(term.type, Map) and (box := self._mailbox(term, frame)):
            return [(box, None)]
        match term:
            case core.In(element, whole) if box := self._mailbox(whole, frame):
                return [(box, self._plain(element)(frame))]
            case core.At(whole) | core.End(_, whole) if box := self._mailbox(whole, frame):
                return [(box, value)]
            case core.Size(whole) if isinstance(whole.type, Seq):
                return []  # a queue is read element by element
            case core.Compare(operator, left, right):
                smaller = left if operator.startswith("<") else right
                return [] if _counts(smaller) else inside
            case _:
                return inside

    def _quantified(self, term: Quantified) -> Evaluator:
        """Build a quantifier's evaluator, which hears the messages it collects or finds."""
        binders = (term.binder,) if isinstance(term, core.The) else term.binders
        body = term.head if isinstance(term, core.Collect) else term.body
        domains = [
            binder.domain.term for binder in binders if isinstance(binder.domain, core.Values)
        ]
        collects = isinstance(term, core.Collect | core.Sum)

        def noting(frame: Frame) -> Any:
            value = self.of(body)(frame)
            if collects or (value and not isinstance(term, core.Forall)):
                self._notes.heard += [
                    one for binder in binders for one in self._chosen(binder, frame)
                ]
            return value

        def of(part: core.Term) -> Evaluator:
            if _is_in_channel(part) and any(part is domain for domain in domains):
                return self._plain(part)
            return noting if part is body else self.of(part)

        return quantified_evaluator(term, of)

    def _chosen(self, binder: core.Binder, frame: Frame) -> list[Heard]:
        domain = binder.domain
        if not isinstance(domain, core.Values):
            return []
        box = self._mailbox(self._as_written(domain.term, frame), frame)
        return [] if box is None else [(box, frame.names[binder.name])]

    def _as_written(self, domain: core.Term, frame: Frame) -> core.Term:
        """Strip what a process adds to the domain of a parameter: a test of `at`, and locals."""
        match domain:
            case core.If(core.IsVariant(core.Read(variable)) as is_here, inner) if (
                variable.is_process and self._plain(is_here)(frame)
            ):
                while isinstance(inner, core.Let):
                    frame.names[inner.name] = self._plain(inner.value)(frame)
                    inner = inner.body
                return inner
        return domain

    def _mailbox(self, term: core.Term, frame: Frame) -> Mailbox | None:
        """Return the mailbox that an expression such as `inbox[n]` denotes; None if it is none."""
        match term:
            case core.Read(variable) if _is_in_channel(term):
                return Mailbox(variable.position)
            case core.Call(function, ()):  # such as `votes.ready`
                body = function.body
                return self._mailbox(body.sequence if isinstance(body, core.Slice) else body, frame)
            case core.Lookup(whole, key) if box := self._mailbox(whole, frame):
                return Mailbox(box.variable, (*box.keys, self._plain(key)(frame)))
            case _:
                return None

    def _member(self, read: core.Read, frame: Frame) -> int | None:
        """Return the position of the member whose copy is read; None outside `each` groups."""
        key = read.variable.owner.key
        if key is None or read.index is None:
            return None
        return key_positions(key)[self._plain(read.index)(frame)]


def _is_in_channel(term: core.Term) -> bool:
    if isinstance(term, core.Lookup):
        return _is_in_channel(term.map)
    if isinstance(term, core.Call) and not term.arguments:
        return _is_in_channel(term.function.body)
    return isinstance(term, core.Read) and term.variable.owner.kind == "channel"


def _counts(side: object) -> bool:
    """Return true if a side of a comparison counts messages in a channel."""
    nodes = list(walk(side))
    return any(
        isinstance(node, core.Size | core.Count | core.Multiplicity) for node in nodes
    ) and any(isinstance(node, core.Read) and _is_in_channel(node) for node in nodes)
