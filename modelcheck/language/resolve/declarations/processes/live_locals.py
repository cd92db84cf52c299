"""Finds the live locals of a process: those that a later line can read.

The analysis reads the syntax tree, so the result is the same in a check and in a proof with the
same named rules, whichever updates and properties each of them elaborates.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Container, Iterator, Mapping
from typing import assert_never

from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.processes.flow import (
    ControlPoint,
    Define,
    FlowGraph,
    LoopHead,
    Node,
    Rename,
    Test,
)
from modelcheck.support.source import Span

IsRemoved = Callable[[tree.Node], bool]


def live_locals(
    graph: FlowGraph,
    visible: Mapping[Node, Collection[str]],
    observed: Collection[tuple[int, str]],
    member: str | None,
    is_removed: IsRemoved,
    decisive: Container[Span] | None = None,
    *,
    may_skip: bool = False,
) -> dict[Node, set[str]]:
    """Return the names that are needed on entering each node.

    visible   the names that have a value at each node
    observed  (control point, local) for the locals that are read from outside the process
    member    the parameter of the process. It is never stored, so it is live at no control point
    decisive  if given, the only reads in actions that count. The result is then the locals that can
              affect the protocol
    may_skip  whether each action that is a named rule may be either taken or skipped

    Cost: one backward pass over the graph for each level of nested loops, and two more.
    """
    live: dict[Node, set[str]] = {node: set() for node in graph.nodes}

    def before(node: Node) -> set[str]:
        match node:
            case ControlPoint() if node.skip and node.is_skipped:
                return live[node.skip.target]
            case ControlPoint():
                names = {name for number, name in observed if number == node.number}
                for action, exits in node.steps:
                    if not is_removed(action):
                        after = {name for _, edge in exits for name in live[edge.target]}
                        names |= _before_action(action, after, is_removed, decisive)
                if node.skip and may_skip:
                    names |= live[node.skip.target]
                return names - {member}
            case Test():
                after = live[node.then.target] | live[node.otherwise.target]
                return after | set(_read(node.condition, is_removed))
            case Define() if (
                decisive is not None and node.let.name.name not in live[node.next.target]
            ):
                return live[node.next.target]
            case Define():
                after = live[node.next.target] - {node.let.name.name}
                return after | set(_read(node.let.value, is_removed))
            case Rename():
                after = live[node.next.target]
                return {name for name in visible[node] if node.names.get(name, name) in after}
            case LoopHead():
                return live[node.next.target]
            case _:
                assert_never(node)

    # Backward data-flow analysis by iteration (Kildall, "A unified approach to global program
    # optimization", 1973). The sets start empty and `before` is monotone, so they only grow, up to
    # the least fixed point. A name that is missing there is read on no path before it is bound
    # again, so states need not differ by its value. The order of the nodes affects only speed.
    has_changed = True
    while has_changed:
        has_changed = False
        for node in reversed(graph.nodes):
            # Shadowing is rejected, so a name that is not visible here is bound further on.
            names = {name for name in before(node) if name in visible[node]}
            has_changed |= names != live[node]
            live[node] = names
    return live


def _before_action(
    action: tree.Action, after: set[str], is_removed: IsRemoved, decisive: Container[Span] | None
) -> set[str]:
    """Return the names that an action reads before it binds them, or passes on unchanged."""
    names = set(after)
    for line in reversed(action.body):
        if isinstance(line, tree.LocalLet):
            names.discard(line.name.name)
        names.update(_read(line, is_removed, decisive))
    for binder in reversed(action.binders):
        if binder.where is not None:
            names.update(_read(binder.where, is_removed))
        names.discard(binder.name.name)
        names.update(_read(binder.domain, is_removed))
    return names


def _read(
    root: tree.Node, is_removed: IsRemoved, only: Container[Span] | None = None
) -> Iterator[str]:
    """Yield the lower-case names in a syntax tree, except in the rules that the check removes."""
    stack = [root]
    while stack:
        node = stack.pop()
        if isinstance(node, tree.Name):
            if only is None or node.span in only:
                yield node.name
        elif not is_removed(node):
            stack += tree.children(node)
