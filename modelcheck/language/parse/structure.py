"""Structural errors that the grammar accepts, detected in the syntax tree of a declaration.

The grammar could reject each of these, but the message is clearer if the statement has been parsed
first.
"""

from __future__ import annotations

from collections.abc import Container, Iterable

from modelcheck.language.parse import tree as t
from modelcheck.language.parse.words import CONTROL, STATEMENTS
from modelcheck.support.diagnostics import Collector, Label
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, one_line


def validate_structure(declaration: t.Node, collector: Collector) -> None:
    """Report the structural errors of one top-level declaration."""
    structure = _Structure(collector)
    for node in t.nodes(declaration):
        structure.visit(node)
        if isinstance(node, t.Jump) and not isinstance(declaration, t.Process | t.Procedure):
            structure.misplaced_jump(node)


@frozen
class _Structure:
    """Validates the structure of declarations, and reports errors to `collector`."""

    collector: Collector

    def visit(self, node: t.Node) -> None:
        """Report the errors of one node, other than those inside its children."""
        match node:
            case t.Action():
                self.action(node)
            case t.Operation():
                self.guards(node.body)
            case t.Effect():
                self.place_name(node.name, "an effect")
                self.no_guards(node.body, "an effect")
            case t.OnLose():
                self.no_guards(node.body, "`on lose`")
            case t.AddedUpdates():
                self.no_guards(node.body, "`extend`")
            case t.For():
                self.no_guards(node.body, "a `for` block")
            case t.IfStatement():
                for _, block in node.branches:
                    self.no_guards(block, "an `if` block")
                self.no_guards(node.otherwise or (), "an `else` block")
            case t.Group("single" | "channel"):
                self.place_name(node.name, "a group", ["channel"])
            case t.Process():
                self.process(node)
            case t.Procedure():
                keywords = CONTROL | {"action", "fault", "fair", "strongly"}
                self.place_name(node.name, "a procedure", keywords)
            case t.Either():
                self.either(node)
        if isinstance(node, t.Process | t.Procedure | t.Branch | t.Loop | t.ForLoop | t.Either):
            self.no_guards_between_actions(node)

    def action(self, action: t.Action) -> None:
        """Report misplaced guards, a budget for an action, and fairness for a fault."""
        self.guards(action.body)
        name = action.name
        bound = action.at_most
        fairness = action.fairness
        if bound is not None and not action.fault:
            words = "finitely often" if isinstance(bound, t.Finite) else "at most"
            self.collector.error(
                "bound-on-action",
                f"`{words}` is not allowed on the action `{name.name}`",
                bound.span,
                notes=[f"`{words}` limits how often a fault happens; it does not apply to actions"],
                help=[
                    "declare a `fault` instead, or add a counter variable and test it in a guard"
                ],
            )
        if fairness is not None and action.fault:
            self.collector.error(
                "fair-fault",
                f"the fault `{name.name}` cannot be fair",
                fairness.span,
                notes=["a fault may happen, but is never guaranteed to"],
                help=["remove `fair`, or declare an `action` if the protocol relies on this step"],
            )

    def guards(self, body: Iterable[t.Statement]) -> None:
        """Report a guard that follows an update, and a `when` that follows a `limit`."""
        first: t.Statement | None = None
        limit: t.When | None = None
        for statement in body:
            match statement:
                case t.When() if first is not None:
                    self.collector.error(
                        "guard-after-update",
                        "guard after an update",
                        _word(statement),
                        labels=[Label(first.span, "first update")],
                        notes=[
                            "all `when` lines of an action come before its updates:\n\n  action "
                            "release(c in Client)\n    when server.holder == c\n    "
                            "server.holder := none"
                        ],
                        help=["move the guard above the first update"],
                    )
                case t.When(limit=True):
                    limit = statement
                case t.When() if limit is not None:
                    self.collector.error(
                        "guard-after-limit",
                        "`when` after `limit`",
                        _word(statement),
                        labels=[Label(limit.span, "the limit")],
                        notes=[
                            "a `limit` applies to steps that all `when` lines allow, so it "
                            "comes after them"
                        ],
                        help=["move the limit below the last `when`"],
                    )
                case t.When() | t.LocalLet():
                    pass
                case _:
                    first = first or statement

    def no_guards(self, body: Iterable[t.Statement], where: str) -> None:
        """Report each guard in a block that allows none; `where` names the block."""
        for statement in body:
            if isinstance(statement, t.When):
                self.collector.error(
                    "guard-in-block",
                    f"`when` is not allowed inside {where}",
                    _word(statement),
                    notes=["a guard decides whether the whole action is enabled"],
                    help=[
                        "use `if` for a conditional update, or move the guard to the top of the "
                        "action"
                    ],
                )

    def place_name(self, name: t.Identifier, what: str, also: Container[str] = ()) -> None:
        """Report a name that cannot begin a line: that of a statement, or one of `also`."""
        if name.name in STATEMENTS or name.name in also:
            self.collector.error(
                "keyword-as-name",
                f"{what} cannot be named `{name.name}`",
                name.span,
                notes=[
                    f"a line that starts with `{name.name}` is parsed as a `{name.name}` statement"
                ],
                help=[f"choose another name, such as `{name.name}s` or `the_{name.name}`"],
            )

    def process(self, process: t.Process) -> None:
        """Report a reserved name, a parameter that is not a whole named type, and `fair per`."""
        self.place_name(process.name, "a group", ["channel"])
        match member := process.member:
            case None | t.Binder(_, t.InTerm(t.Upper()), None):
                pass
            case _:
                self.collector.error(
                    "process-member",
                    "the parameter of a process must range over a named type",
                    member.span,
                    notes=["one process runs for each member of a sort, an enum or a named range"],
                    help=[
                        "write `process worker(w in Worker)`; to keep some members from acting, "
                        "put a `when` line directly below it"
                    ],
                )
        if (fairness := process.fairness) is not None and fairness.per is not None:
            self.collector.error(
                "unknown-per",
                "`per` cannot be used on a process",
                fairness.span,
                notes=["`fair process` makes one assumption for each member"],
                help=["remove `per`, or declare the fairness on the actions"],
            )

    def misplaced_jump(self, jump: t.Jump) -> None:
        """Report a jump in a declaration that is neither a process nor a procedure."""
        advice = "to skip some updates, put them under an `if`"
        if isinstance(jump, t.Return) and jump.value is None:
            advice += "; to end a caller's operation, write `return by caller`"
        elif isinstance(jump, t.Return):
            advice = (
                "write `return value by caller` to end a caller's operation, or `returns "
                "value` for the result of an `operation`"
            )
        self.collector.error(
            "invalid-jump",
            f"`{jump.span.text.split()[0]}` outside a process or procedure",
            one_line(jump.span),
            help=[advice],
        )

    def no_guards_between_actions(self, node: t.Node) -> None:
        """Report each `when` in the blocks of a node, except those below a `process` header."""
        for guard in node.body if isinstance(node, t.Process) else t.children(node):
            if isinstance(guard, t.When):
                self.collector.error(
                    "outside-action",
                    "`when` is not allowed between the actions of a process",
                    _word(guard),
                    notes=[
                        "only a `when` directly below the `process` line applies to all actions"
                    ],
                    help=["move the guard into the action that has to wait for it"],
                )

    def either(self, either: t.Either) -> None:
        """Report each branch of `either` whose first statement is not an action or fault."""
        for first, *_ in either.branches:
            if isinstance(first, t.Action | t.When):
                continue
            self.collector.error(
                "invalid-either",
                "a branch of `either` must begin with an action or a fault",
                one_line(first.span),
                notes=["a process chooses a branch by taking its first action"],
                help=[
                    "begin the branch with an action, which may have an empty body: `action skip`"
                ],
            )


def _word(statement: t.When) -> Span:
    start = statement.span.start
    return Span(statement.span.source, start, start + len("limit" if statement.limit else "when"))
