"""Finds in the user's source the variables that get another value at each start of a process.

`STARTED = time.time()` has run before the test, and cannot be run again: an import may register
models or create tables. So the assignments are read, and followed from the clock, the random
generators and the process id. That is a guess, which may cause a gap, but never a failure.

A *short name* has the last two parts of a variable: `shop.STARTED`, `Service.run_id`, `CONFIG.boot`
for an item, `create_app.boot` for a closure, and `charge.key` for a default argument.
"""

from __future__ import annotations

import ast
import linecache
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from typing import Any, Final, NamedTuple

from modelcheck.conformance.drive.pausing.pauses import CodeLine


def _members(**modules: str) -> list[str]:
    return [f"{module}.{name}" for module, names in modules.items() for name in names.split()]


_OF_THE_PROCESS: Final = _members(
    builtins="hash id", os="getpid getppid", multiprocessing="current_process"
)
_SOURCES: Final = _OF_THE_PROCESS + _members(
    time="time time_ns monotonic monotonic_ns perf_counter perf_counter_ns ctime",
    datetime="now utcnow today",
    date="today",
    timezone="now",
    uuid="uuid1 uuid4 uuid6 uuid7 getnode",
    random="random randint randrange getrandbits randbytes choice choices sample uniform",
    secrets="token_bytes token_hex token_urlsafe randbits randbelow choice",
    os="urandom uname",
    socket="gethostname getfqdn",
    platform="node",
    environ="HOSTNAME POD_NAME DYNO",
)

_CLOCK_BY_DEFAULT: Final = {"time.strftime": 1, "time.gmtime": 0, "time.localtime": 0}
"""These read the clock if they have only this many arguments."""


class ValueSource(NamedTuple):
    """What makes a variable differ, such as `time.time`, and the line that assigns it."""

    source: str
    line: CodeLine | None


class StartValues(NamedTuple):
    """What the sources say.

    origins    by short name
    literals   the texts in the sources, which are the same in every process
    test_data  the globals of the adapter's module that only the test uses, such as its message
    """

    origins: Mapping[str, ValueSource]
    literals: frozenset[str]
    test_data: frozenset[str]


def find_start_values(namespaces: Iterable[Mapping[str, Any]], adapter: type) -> StartValues:
    """Read the modules that have these globals. One without a source is left out."""
    adapters = [base.__name__ for base in adapter.__mro__]
    modules = {}
    for namespace in namespaces:
        name, file = namespace["__name__"], str(namespace.get("__file__"))
        text = "".join(linecache.getlines(file))
        defined = frozenset(kind for kind in adapters if f"class {kind}" in text)
        modules[name] = _read(name, file, text, defined)
    users = defaultdict(list)
    for module in modules.values():
        for used, target, line in module.flows:
            users[used].append((target, line))
    origins = {source: ValueSource(source, None) for source in _SOURCES}
    pending = list(origins)
    for name in pending:
        for target, line in users[name]:
            if target not in origins:
                origins[target] = ValueSource(origins[name].source, line)
                pending.append(target)
    home = modules.get(adapter.__module__)
    return StartValues(
        origins,
        frozenset(text for module in modules.values() for text in module.literals),
        frozenset(() if home is None else home.used_by_test - home.used_by_workers),
    )


@cache  # most modules are the same for all tests
def _read(name: str, file: str, text: str, adapters: frozenset[str]) -> _Assignments:
    try:
        return _Assignments(name, file, ast.parse(text), adapters)
    except SyntaxError, RecursionError:  # it has been edited since, or is generated code
        return _Assignments(name, file, ast.Module([], []), adapters)


class _Scope(NamedTuple):
    """Where a statement stands.

    prefixes  of the variables that it sees, from its own to those of the module
    name      of its module, class or function
    owner     the class that `self` stands for
    is_test   true in the adapter, a test or a fixture
    """

    prefixes: tuple[str, ...]
    name: str
    owner: str = ""
    is_test: bool = False


class _Assignments:
    """The assignments of one module.

    flows  each is a variable that is used, the one that is computed from it, and the line
    """

    def __init__(self, name: str, file: str, tree: ast.Module, adapters: frozenset[str]) -> None:
        self.flows: Final[list[tuple[str, str, CodeLine]]] = []
        self.literals: Final[set[str]] = set()
        self.used_by_test: Final[set[str]] = set()
        self.used_by_workers: Final[set[str]] = set()
        self._module: Final = "" if name == "__main__" else _last(name)
        self._file: Final = file
        self._adapters: Final = adapters
        self._aliases: Final[dict[str, str]] = {}
        self._visit(tree, _Scope((self._module,), self._module, is_test=self._module == "conftest"))

    def _visit(self, node: ast.AST, scope: _Scope) -> None:
        match node:
            # In `__main__`, whose globals have no prefix, `self` would name the whole adapter.
            case ast.Name(name, ast.Load()) if name != "self":
                used = self.used_by_test if scope.is_test else self.used_by_workers
                used.add(_join(self._module, name))
            case ast.Constant(str(text)):
                self.literals.add(text)
            case ast.Import() | ast.ImportFrom():
                self._import(node)
            case ast.ClassDef(name):
                is_test = name in self._adapters or name.startswith("Test")
                scope = _Scope((name, *scope.prefixes), name, name, is_test)
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                scope = self._function(node, scope)
            case ast.Global(names):
                for name in names:
                    self._flow([_join(scope.prefixes[0], name)], _join(self._module, name), node)
            case ast.Return(ast.expr() as value):
                self._assign(_join(scope.prefixes[1], scope.name), value, scope)
            case ast.Assign(targets, value):
                for target in targets:
                    self._assign_to(target, value, scope)
            case ast.AnnAssign(target, _, ast.expr() as value):
                self._assign_to(target, value, scope)
            case ast.Call(ast.Attribute(_, "setdefault"), [_, value]):
                self._assign_to(node, value, scope)
        for child in ast.iter_child_nodes(node):
            self._visit(child, scope)

    def _import(self, node: ast.Import | ast.ImportFrom) -> None:
        for alias in node.names:
            name = alias.asname or alias.name
            self._aliases[name] = _last(alias.name)
            if isinstance(node, ast.ImportFrom) and node.module:
                self._flow([_join(_last(node.module), alias.name)], _join(self._module, name), node)

    def _function(self, node: ast.FunctionDef | ast.AsyncFunctionDef, outer: _Scope) -> _Scope:
        """Follow the default arguments, and return the scope of the body."""
        is_fixture = any("fixture" in ast.unparse(line) for line in node.decorator_list)
        is_test = outer.is_test or is_fixture or node.name.startswith("test_")
        # Many functions have the same name, so their variables get the place of the function.
        prefixes = (f"{self._file}:{node.lineno}", *outer.prefixes)
        scope = _Scope(prefixes, node.name, outer.owner, is_test)
        given = node.args
        positional = zip(reversed(given.posonlyargs + given.args), reversed(given.defaults))  # noqa: B905
        for parameter, default in (*positional, *zip(given.kwonlyargs, given.kw_defaults)):  # noqa: B905
            if default is not None:
                self._assign_to(ast.Name(parameter.arg), default, scope)
        return scope

    def _assign_to(self, target: ast.expr, value: ast.expr, scope: _Scope) -> None:
        match target, value:
            case ast.Tuple(targets), ast.Tuple(values):
                for pair in zip(targets, values, strict=False):
                    self._assign_to(*pair, scope)
            case ast.Name(name), _:
                for prefix in {scope.prefixes[0], scope.name}:
                    self._assign(_join(prefix, name), value, scope)
            case _ if member := self._member(target, scope):
                self._assign(member, value, scope)

    def _assign(self, name: str, value: ast.expr, scope: _Scope) -> None:
        # A time or a random value of the test belongs to its message, or names its database.
        used = self._used(value, scope)
        self._flow((n for n in used if not scope.is_test or n in _OF_THE_PROCESS), name, value)
        match value:
            case ast.Dict(keys, values):
                for key, item in zip(keys, values, strict=True):
                    if isinstance(key, ast.Constant):
                        self._assign(_join(_last(name), str(key.value)), item, scope)
            case ast.Call(keywords=keywords):
                for keyword in keywords:
                    self._assign(_join(_last(name), keyword.arg or ""), keyword.value, scope)

    def _flow(self, used: Iterable[str], target: str, node: ast.stmt | ast.expr) -> None:
        line = CodeLine(self._file, node.lineno, "")
        self.flows.extend((name, target, line) for name in used)

    def _used(self, node: ast.AST, scope: _Scope) -> Iterator[str]:
        """Yield the short names that an expression reads."""
        parts = list(ast.iter_child_nodes(node))
        if member := self._member(node, scope):
            # One field that differs says nothing about the others, so the whole is not followed.
            yield member
            match node:
                case ast.Call(_, arguments):
                    parts = list(arguments)
                case ast.Attribute(ast.Call(), _) | ast.Attribute(_, "hex" | "int"):
                    pass
                case _:
                    return
        else:
            match node:
                case ast.Name(name):
                    yield from (_join(prefix, name) for prefix in scope.prefixes)
                case ast.Call(ast.Name("hash" | "id" as name)):
                    yield f"builtins.{name}"
                case ast.Call(ast.Attribute(whole) as method, arguments):
                    yield (called := self._member(method, scope))
                    parts[0] = whole  # as in `STARTED.isoformat()`
                    if _CLOCK_BY_DEFAULT.get(called) == len(arguments):
                        yield "time.time"
        for part in parts:
            yield from self._used(part, scope)

    def _member(self, node: ast.AST, scope: _Scope) -> str:
        """Return the short name of an attribute, or of an item with a literal key; else ""."""
        match node:
            case (
                ast.Attribute(whole, name)
                | ast.Subscript(whole, ast.Constant(str(name)))
                | ast.Call(
                    ast.Attribute(whole, "get" | "setdefault"), [ast.Constant(str(name)), *_]
                )
            ):
                match whole:
                    case ast.Name("self" | "cls"):
                        return f"{scope.owner}.{name}"
                    case ast.Name(base):
                        return f"{self._aliases.get(base, base)}.{name}"
                return f"{_last(self._member(whole, scope))}.{name}"
            case ast.Call(ast.Attribute(_, "getenv"), [ast.Constant(str(name)), *_]):
                return f"environ.{name}"
        return ""


def _last(name: str) -> str:
    return name.rpartition(".")[2]


def _join(prefix: str, name: str) -> str:
    return f"{prefix}.{name}" if prefix else name
