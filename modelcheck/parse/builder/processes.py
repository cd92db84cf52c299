"""Builds the syntax nodes for processes, procedures and the statements between their actions."""

from __future__ import annotations

from itertools import takewhile
from typing import Any

from modelcheck.parse import tree as t
from modelcheck.parse.builder.base import Maker, Parameters
from modelcheck.source import Span

Lines = tuple[t.ProcessStatement | t.When, ...]
"""A block as the grammar accepts it, which may still contain misplaced guards."""


class ProcessMaker(Maker):
    """Builder methods for the grammar rules of processes."""

    def process(
        self,
        span: Span,
        fairness: t.Fairness | None,
        name: t.Identifier,
        member: t.Binder | None,
        lines: Lines,
    ) -> t.Process:
        """Build the node for a `process`, separating its leading guards from its body."""
        self.structure.place_name(name, "group")
        if member is not None:
            self.structure.process_member(member)
        if fairness is not None and fairness.per is not None:
            self.structure.per_on_process(fairness)
        leading = takewhile(lambda line: isinstance(line, t.When), lines)
        guards = tuple(line for line in leading if isinstance(line, t.When))
        body = self._without_guards(lines[len(guards) :])
        return t.Process(name, member, guards, body, fairness, span=span)

    def procedure(
        self,
        span: Span,
        name: t.Identifier,
        parameters: Parameters | None,
        result: t.TypeRef | None,
        lines: Lines,
    ) -> t.Procedure:
        """Build the node for a `procedure` declaration."""
        self.structure.procedure_name(name)
        body = self._without_guards(lines)
        return t.Procedure(name, parameters or (), result, body, span=span)

    def branch(self, span: Span, condition: t.Term, block: Lines, *rest: Any) -> t.Branch:
        """Build the node for an `if` between actions; `rest` is its `elif`s, then its `else`."""
        *elifs, otherwise = rest
        written = ((condition, block), *elifs)
        branches = tuple((test, self._without_guards(lines)) for test, lines in written)
        return t.Branch(branches, otherwise and self._without_guards(otherwise), span=span)

    def loop(self, span: Span, name: t.Identifier | None, body: Lines) -> t.Loop:
        """Build the node for a `loop`, which only a jump ends."""
        return t.Loop(None, name, self._without_guards(body), span=span)

    def while_(
        self, span: Span, condition: t.Term, name: t.Identifier | None, body: Lines
    ) -> t.Loop:
        """Build the node for a `while` loop."""
        return t.Loop(condition, name, self._without_guards(body), span=span)

    def for_loop(
        self, span: Span, binder: t.Binder, name: t.Identifier | None, body: Lines
    ) -> t.ForLoop:
        """Build the node for a `for` loop between actions."""
        return t.ForLoop(binder, name, self._without_guards(body), span=span)

    def either(self, span: Span, *branches: Lines) -> t.Either:
        """Build the node for an `either`, and report a branch that begins with no action."""
        for first, *_ in branches:
            if not isinstance(first, t.Action | t.When):
                self.structure.branch_without_action(first)
        return t.Either(tuple(map(self._without_guards, branches)), span=span)

    def _without_guards(self, lines: Lines) -> t.ProcessBlock:
        """Report and drop the guards among the lines between actions."""
        for line in lines:
            if isinstance(line, t.When):
                self.structure.guard_between_actions(line)
        return tuple(line for line in lines if not isinstance(line, t.When))
