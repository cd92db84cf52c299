"""The syntax tree of a random protocol with modules, and its text in the modelling language.

Every value is a number in 0..2, and every statement is about the one client `c`. The clients are a
sort, or a union of workers and a janitor.
"""

from __future__ import annotations

from collections.abc import Iterator

from attrs import Factory, define, frozen

GROUP, VOLATILE, DURABLE = "n", "v", "d"
"""The variables of each template: one in its named group, and two in `each Client`."""

OWN = "janitor"
"""The named group of each template."""


@frozen
class Variable:
    """A variable of the instance at `path`, relative to the template that mentions it."""

    path: tuple[str, ...]
    kind: str


@frozen
class Local:
    """A parameter, or a name that a `let` binds."""

    name: str


@frozen
class Used:
    """`used(probe)`, for the `let` of the template that has no other purpose."""


Expression = tuple[str | Variable | Local | Used, ...]
"""The pieces of an expression's text."""


@frozen
class Line:
    """A `when`, a `limit` or a `returns`."""

    word: str
    value: Expression


@frozen
class Let:
    """A `let` whose value is an expression."""

    name: str
    value: Expression


@frozen
class Assign:
    """An assignment."""

    target: Variable
    value: Expression


@frozen
class Call:
    """A call of an operation of the instance at `path`; `result` is the name of its `let`."""

    path: tuple[str, ...]
    operation: str
    argument: Expression
    result: str | None


@frozen
class Lose:
    """`lose c`, or `lose all c`."""

    everything: bool


@frozen
class If:
    """An `if`; `otherwise` may be empty."""

    condition: Expression
    then: Block
    otherwise: Block


Statement = Line | Let | Assign | Call | Lose | If
Block = tuple[Statement, ...]


@define
class Template:
    """A module, or the protocol itself.

    initial     the initial value of its variables
    operations  the body of each operation, and whether it has a result
    steps       the body of each action and fault, by keyword and name
    is_probed   whether the protocol mentions the module's `probe`
    """

    name: str
    initial: int
    uses: dict[str, Template]
    operations: dict[str, tuple[Block, bool]] = Factory(dict)
    steps: dict[tuple[str, str], Block] = Factory(dict)
    on_lose: Block = ()
    is_probed: bool = False

    @property
    def probe(self) -> str:
        """The name that `Used` asks for."""
        return f"probe_{self.name.lower()}"

    def at(self, path: tuple[str, ...]) -> Template:
        """Return the template of the instance at a path."""
        return self.uses[path[0]].at(path[1:]) if path else self

    def paths(self) -> list[tuple[str, ...]]:
        """Return the empty path and the path of every instance inside this one."""
        return [(), *((name, *rest) for name, used in self.uses.items() for rest in used.paths())]


@frozen
class Program:
    """A protocol, the templates that it may use, its invariant and its number of clients.

    crashing  None if the clients are a sort. Otherwise they are a worker and the janitor, and this
              is the key of `CRASHES` for the one that has a fault
    """

    templates: tuple[Template, ...]
    top: Template
    invariant: Expression
    clients: int
    crashing: str | None


CRASHES = {
    "w": ("fault stop(w in Worker) at most 1", "Of(w)"),
    "Janitor": ("fault stop at most 1", "Janitor"),
}
"""For each target of a `lose`, the first line of its fault, and the client that crashes with it."""


def beginning(program: Program) -> list[str]:
    """Return the declaration of the clients."""
    if program.crashing is None:
        return ["sort Client"]
    return ["sort Worker", "type Client = Of(w: Worker) | Janitor"]


def header(word: str, name: str) -> str:
    """Return the first line of an action or a fault."""
    return f"{word} {name}(c in Client){' at most 1' if word == 'fault' else ''}"


def ending(invariant: str, program: Program) -> list[str]:
    """Return the invariant and the check."""
    claim = ["invariant Claim", f"  forall c in Client: {invariant}"]
    size = "Worker = 1" if program.crashing else f"Client = {program.clients}"
    return [*claim, "check only", f"  {size}", "  expect holds"]


def text(program: Program) -> str:
    """Return the protocol as it is written with modules."""
    lines = ["protocol Random", *beginning(program)]
    for each in program.templates:
        members = _members(each, _private_kinds(each, program))
        lines += [f"template {each.name}(Client: type)", *_indented(members)]
        lines.append(f"  let {each.probe} = true")
    top = program.top
    lines += _members(top, set())
    if program.crashing:
        lines += [CRASHES[program.crashing][0], f"  lose {program.crashing}"]
    probes = [".".join((*at, top.at(at).probe)) for at in top.paths() if top.at(at).is_probed]
    lines += ending(" and ".join([_shown(program.invariant, top), *probes]), program)
    return "\n".join([*lines, ""])


def _indented(lines: Iterator[str]) -> Iterator[str]:
    return (f"  {line}" for line in lines)


def _private_kinds(template: Template, program: Program) -> set[str]:
    """Return the variables of a module that can be `private`: no other template writes them."""
    kinds = {GROUP, VOLATILE, DURABLE}
    for user in (*program.templates, program.top):
        bodies = (*(body for body, _ in user.operations.values()), *user.steps.values())
        for target in (each for body in bodies for each in _targets(body)):
            if target.path and user.at(target.path) is template:
                kinds.discard(target.kind)
    return kinds


def _targets(block: Block) -> Iterator[Variable]:
    for statement in block:
        if isinstance(statement, Assign):
            yield statement.target
        elif isinstance(statement, If):
            yield from _targets(statement.then + statement.otherwise)


def _members(template: Template, private: set[str]) -> Iterator[str]:
    for name, used in template.uses.items():
        yield f"use {used.name}(Client = Client) as {name}"
    declared, suffix = f"0..2 = {template.initial}", template.name.lower()
    start = {kind: "    " + "private " * (kind in private) for kind in (GROUP, VOLATILE, DURABLE)}
    yield from ("state", f"  {OWN}", f"{start[GROUP]}{GROUP}: {declared}", "  each Client")
    yield f"{start[VOLATILE]}volatile {VOLATILE}{suffix}: {declared}"
    yield f"{start[DURABLE]}{DURABLE}{suffix}: {declared}"
    for name, (body, has_result) in template.operations.items():
        yield f"operation {name}(c: Client, k: 0..2){': 0..2' if has_result else ''}"
        yield from _indented(_lines(body, template))
    for (word, name), body in template.steps.items():
        yield header(word, name)
        yield from _indented(_lines(body, template))
    if template.on_lose:
        yield "on lose c"
        yield from _indented(_lines(template.on_lose, template))


def _lines(block: Block, template: Template) -> Iterator[str]:
    for statement in block:
        match statement:
            case Line(word, value):
                yield f"{word} {_shown(value, template)}"
            case Let(name, value):
                yield f"let {name} = {_shown(value, template)}"
            case Assign(target, value):
                yield f"{_shown((target,), template)} := {_shown(value, template)}"
            case Call(path, operation, argument, result):
                call = f"{'.'.join((*path, operation))}(c, {_shown(argument, template)})"
                yield f"let {result} = {call}" if result else call
            case Lose(everything):
                yield "lose all c" if everything else "lose c"
            case If(condition, then, otherwise):
                yield f"if {_shown(condition, template)}"
                yield from _indented(_lines(then, template))
                if otherwise:
                    yield "else"
                    yield from _indented(_lines(otherwise, template))


def _shown(expression: Expression, template: Template) -> str:
    def piece(each: str | Variable | Local | Used) -> str:
        if isinstance(each, Used):
            return f"used({template.probe})"
        if not isinstance(each, Variable):
            return each if isinstance(each, str) else each.name
        if each.kind == GROUP:
            return f"{'.'.join(each.path) or OWN}.{GROUP}"
        return ".".join(("c", *each.path, each.kind + template.at(each.path).name.lower()))

    return "".join(map(piece, expression))
