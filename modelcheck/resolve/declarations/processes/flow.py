"""Builds the control-flow graph of a process, and reports errors in its control statements."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final, TypeAlias, assert_never

from attrs import Factory, field

from modelcheck.diagnostics import Collector
from modelcheck.lazy_attrs import define
from modelcheck.model.types import END
from modelcheck.parse import tree
from modelcheck.source import Span, one_line

MOST_PATHS: Final = 256
"""The maximum number of paths from one action to the next ones. Each is compiled separately."""

LONGEST_PATH: Final = 50
"""The maximum number of `let`s, tests and loops on such a path. Later stages recurse over it."""


@define(eq=False)
class Edge:
    """An edge of the graph. Its target is set when the statement that follows has been built."""

    target: Node = field(init=False, repr=False)


@define(eq=False)
class Point:
    """A control point: the process waits here until it takes one of `steps`.

    steps  one action, the first actions of the branches of an `either`, or none at the end
    skip   for an action that is a named rule, the edge that is followed if a check removes it
    """

    number: int
    steps: list[tuple[tree.Action, Edge]] = Factory(list)
    skip: Edge | None = None
    is_skipped: bool = False

    @property
    def names(self) -> list[str]:
        """The names by which `at` can refer to this point."""
        return [action.name.name for action, _ in self.steps] or [END]


@define(eq=False)
class Test:
    """The condition of an `if`, `elif` or `while`."""

    condition: tree.Term
    then: Edge = Factory(Edge)
    otherwise: Edge = Factory(Edge)


@define(eq=False)
class Define:
    """A `let` between actions."""

    let: tree.LocalLet
    next: Edge = Factory(Edge)


@define(eq=False)
class LoopHead:
    """The top of a loop. It is the only kind of node to which an edge can lead backwards."""

    loop: tree.Loop
    next: Edge = Factory(Edge)


Node: TypeAlias = Point | Test | Define | LoopHead


@define(eq=False)
class Graph:
    """The control-flow graph of a process.

    nodes    in the order of the text, so that only the edges that repeat a loop lead backwards
    entries  the edges that lead to each node
    """

    start: Edge = Factory(Edge)
    nodes: list[Node] = Factory(list)
    points: list[Point] = Factory(list)
    entries: dict[Node, list[Edge]] = Factory(dict)


def stepless_edges(node: Node) -> tuple[Edge, ...]:
    """Return the edges that leave a node without a step; none if the process waits there."""
    match node:
        case Point():
            return (node.skip,) if node.skip and node.is_skipped else ()
        case Test():
            return node.then, node.otherwise
        case Define() | LoopHead():
            return (node.next,)
        case _:
            assert_never(node)


def bound_in(block: tree.ProcessBlock) -> Iterator[tuple[str, Span]]:
    """Yield each binding of a local in a block, with its position, in the order of the text."""
    for statement in block:
        match statement:
            case tree.Action():
                for binder in statement.binders:
                    yield binder.name.name, binder.name.span
                    yield from _matched(binder.where)
                for line in statement.body:
                    if isinstance(line, tree.LocalLet):
                        yield line.name.name, line.name.span
                    elif isinstance(line, tree.When):
                        yield from _matched(line.condition)
            case tree.LocalLet(name):
                yield name.name, name.span
            case tree.Branch(branches, otherwise):
                for condition, body in branches:
                    yield from _matched(condition)
                    yield from bound_in(body)
                yield from bound_in(otherwise or ())
            case tree.Loop(condition, body):
                yield from _matched(condition)
                yield from bound_in(body)
            case tree.Either(bodies):
                for body in bodies:
                    yield from bound_in(body)
            case tree.Break() | tree.Continue():
                pass
            case _:
                assert_never(statement)


def _matched(condition: tree.Term | None) -> Iterator[tuple[str, Span]]:
    """Yield the names that the patterns of a condition may bind for the lines after it."""
    match condition:
        case tree.Parenthesized(inner):
            yield from _matched(inner)
        case tree.And(left, right) | tree.Or(left, right):
            yield from _matched(left)
            yield from _matched(right)
        case tree.Is(_, pattern):
            names = (each for each in tree.nodes(pattern) if isinstance(each, tree.BindPattern))
            yield from ((each.name, each.span) for each in names if each.name != "_")


def build_graph(
    process: tree.Process, is_removed: Callable[[tree.Node], bool], collector: Collector
) -> Graph | None:
    """Build the control-flow graph of a process; return None after an error.

    is_removed  tells whether the check removes a named rule. The nodes do not depend on it
    """
    builder = _Builder(is_removed, collector)
    ends = builder.block(process.body, [builder.graph.start])
    if ends:
        builder.point(ends)
    builder.validate_paths(process)
    return builder.graph if builder.is_valid else None


@define(eq=False)
class _Builder:
    """Adds statements to a graph. Each method takes and returns the edges that lack a target."""

    is_removed: Callable[[tree.Node], bool]
    collector: Collector
    graph: Graph = Factory(Graph)
    is_valid: bool = True
    _loops: list[tuple[LoopHead, list[Edge]]] = Factory(list)
    """The enclosing loops, each with the edges that leave it."""

    def block(self, statements: tree.ProcessBlock, edges: list[Edge]) -> list[Edge]:
        """Add the statements of a block in order."""
        for statement in statements:
            if not edges:
                self.is_valid = False
                self.collector.error(
                    "unreachable-statement",
                    "the process can never reach this statement",
                    one_line(statement.span),
                    notes=("it follows a `break`, a `continue`, or a `loop` without a `break`",),
                    help=("remove the statement, or make the loop or jump above it conditional",),
                )
                break
            edges = self._statement(statement, edges)
        return edges

    def point(self, edges: list[Edge]) -> Point:
        """Add a control point that has no steps yet."""
        point = Point(len(self.graph.points))
        self.graph.points.append(point)
        self._add(point, edges)
        return point

    def _add(self, node: Node, edges: list[Edge]) -> None:
        self.graph.nodes.append(node)
        self._connect(edges, node)

    def _connect(self, edges: list[Edge], node: Node) -> None:
        self.graph.entries.setdefault(node, []).extend(edges)
        for edge in edges:
            edge.target = node

    def _statement(self, statement: tree.ProcessStatement, edges: list[Edge]) -> list[Edge]:
        match statement:
            case tree.Action():
                point = self.point(edges)
                taken = self._step(point, statement)
                if statement.rule is None:
                    return [taken]
                point.skip = Edge()
                point.is_skipped = self.is_removed(statement)
                return [taken, point.skip]
            case tree.LocalLet():
                definition = Define(statement)
                self._add(definition, edges)
                return [definition.next]
            case tree.Branch(branches, otherwise):
                ends: list[Edge] = []
                for condition, body in branches:
                    test = Test(condition)
                    self._add(test, edges)
                    ends += self.block(body, [test.then])
                    edges = [test.otherwise]
                return ends + self.block(otherwise or (), edges)
            case tree.Loop():
                return self._loop(statement, edges)
            case tree.Either(bodies):
                point = self.point(edges)
                ends = []
                for first, *rest in bodies:
                    assert isinstance(first, tree.Action), "checked by the parser"
                    ends += self.block(tuple(rest), [self._step(point, first)])
                return ends
            case tree.Break() | tree.Continue():
                return self._jump(statement, edges)
            case _:
                assert_never(statement)

    def _step(self, point: Point, action: tree.Action) -> Edge:
        if action.name.name == END:
            self.is_valid = False
            self.collector.error(
                "keyword-as-name",
                f"an action of a process cannot be named `{END}`",
                action.name.span,
                notes=(f"`at {END}` tests whether a process has finished",),
                help=("choose another name, such as `finish`",),
            )
        point.steps.append((action, taken := Edge()))
        return taken

    def _loop(self, loop: tree.Loop, edges: list[Edge]) -> list[Edge]:
        head = LoopHead(loop)
        self._add(head, edges)
        exits: list[Edge] = []
        edges = [head.next]
        if loop.condition is not None:
            test = Test(loop.condition)
            self._add(test, edges)
            exits.append(test.otherwise)
            edges = [test.then]
        self._loops.append((head, exits))
        self._connect(self.block(loop.body, edges), head)
        self._loops.pop()
        return exits

    def _jump(self, jump: tree.Break | tree.Continue, edges: list[Edge]) -> list[Edge]:
        if not self._loops:
            self.is_valid = False
            self.collector.error(
                "jump-outside-loop",
                f"`{jump.span.text}` outside a loop",
                jump.span,
                help=("to skip the rest of the process, put that rest under an `if`",),
            )
            return edges
        head, exits = self._loops[-1]
        if isinstance(jump, tree.Break):
            exits += edges
        else:
            self._connect(edges, head)
        return []

    def validate_paths(self, process: tree.Process) -> None:
        """Report a cycle without a step, and too many or too long paths between two steps."""
        paths: dict[Node, int] = {}
        length: dict[Node, int] = {}
        for root in self.graph.nodes:
            stack = [root]
            while stack:
                node = stack[-1]
                targets = [edge.target for edge in stepless_edges(node)]
                waiting = next((each for each in targets if each not in paths), None)
                if waiting is None:
                    paths[node] = sum(paths[each] for each in targets) or 1
                    length[node] = max((length[each] + 1 for each in targets), default=0)
                    stack.pop()
                elif waiting in stack:
                    self._reject_cycle(stack[stack.index(waiting) :])
                    return
                else:
                    stack.append(waiting)
        if max(paths.values()) > MOST_PATHS or max(length.values()) > LONGEST_PATH:
            self.is_valid = False
            self.collector.error(
                "too-deep",
                f"`{process.name.name}` has too many statements between two actions",
                process.name.span,
                notes=(
                    f"at most {MOST_PATHS} paths may lead from an action to the next ones, each "
                    f"through at most {LONGEST_PATH} `let`s, conditions and loops",
                ),
                help=("compute the values with `if ... then ... else` expressions or functions",),
            )

    def _reject_cycle(self, cycle: list[Node]) -> None:
        heads = (each.loop.span for each in cycle if isinstance(each, LoopHead))
        skipped = [each.names[0] for each in cycle if isinstance(each, Point)]
        self.is_valid = False
        self.collector.error(
            "loop-without-action",
            "this loop can repeat without taking an action",
            one_line(min(heads, key=lambda span: span.start)),
            notes=(
                "the statements between actions take no step, so the process would never get to "
                "its next action",
                *(f"the check skips the action `{name}`" for name in skipped),
            ),
            help=("put an action on every path through the loop; to wait, use `when` in it",),
        )
