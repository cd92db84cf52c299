"""Finds the stores that the user's code can reach."""

from __future__ import annotations

import asyncio
import gc
import os
import queue
import sys
import threading
from argparse import Namespace
from collections import ChainMap, UserDict, UserList, deque
from collections.abc import Iterable, Iterator, Mapping
from contextvars import Context, ContextVar
from functools import partial
from itertools import islice
from types import CodeType, FunctionType, GeneratorType, MethodType, ModuleType, SimpleNamespace
from typing import Any, Final
from weakref import WeakKeyDictionary

from modelcheck.conformance.drive.redelivery.memory.origins import (
    is_resource,
    is_users_class,
    is_users_module,
)
from modelcheck.conformance.drive.redelivery.memory.stores import (
    CACHE,
    COLLECTIONS,
    ENVIRONMENT,
    Attributes,
    Cache,
    Closure,
    Collection,
    Dictionary,
    Environment,
    Function,
    Generator,
    Globals,
    Store,
    ThreadLocal,
    Variable,
    attributes_of,
    is_dictionary,
)

_ATOMS = frozenset({type(None), bool, int, float, str, bytes})

_LIBRARY_DEPTH = 6
"""How far the user's objects are looked for in a library's: `app.router.routes[0].endpoint`."""


def users_modules() -> list[ModuleType]:
    """Return the user's modules, without other tests. A framework may call any of them by name."""
    return [
        module
        for name, module in list(sys.modules.items())
        if is_users_module(name) and issubclass(type(module), ModuleType)
        if not name.rpartition(".")[2].startswith("test_")
    ]


class Walk:
    """One search. It runs none of the user's code, and changes nothing.

    known    the stores of earlier runs, which keep their names and their fresh entries
    context  the context variables with which a call starts
    stores   those that it has found, by the `id` of their subject
    """

    def __init__(self, known: Mapping[int, Store], context: Context) -> None:
        self._context: Final = context
        self.stores: Final[dict[int, Store]] = {}
        self._known: Final = known
        # It has the objects too, so that no `id` is used again.
        self._seen: Final[dict[tuple[int, bool], object]] = {}
        self._pending: Final[deque[tuple[object, Variable, int]]] = deque()
        self._store(Environment, os.environ, ENVIRONMENT)

    def explore(self, root: object) -> list[Store]:
        """Return the further stores that an object reaches. The shortest path names a store."""
        count = len(self.stores)
        self._add(root, Variable("self"))
        while self._pending:
            self._visit(*self._pending.popleft())
        return list(islice(reversed(self.stores.values()), len(self.stores) - count))

    def _add(self, value: object, variable: Variable, depth: int = 0) -> None:
        """Visit a value later. `depth` counts the steps since the last object of the user."""
        key = id(value), depth > 0
        if type(value) not in _ATOMS and key not in self._seen:
            self._seen[key] = value
            self._pending.append((value, variable, depth))

    def _visit(self, value: Any, variable: Variable, depth: int) -> None:
        kind = type(value)  # `isinstance` would wake a lazy proxy
        if issubclass(kind, ModuleType):
            if is_users_module(vars(value).get("__name__")):
                self._visit_globals(vars(value), list(vars(value)))
        elif issubclass(kind, type):
            self._visit_class(value)
        elif kind is FunctionType:
            self._visit_function(value, variable)
        elif kind is CACHE:
            self._visit_cache(value)
        elif kind in (MethodType, partial, staticmethod, classmethod, property):
            for part in gc.get_referents(value):
                self._add(part, variable, depth)
        elif issubclass(kind, tuple | frozenset):
            for element in gc.get_referents(value):
                self._add(element, variable, depth)
        elif kind is GeneratorType and not depth:
            if value.gi_frame and is_users_module(value.gi_frame.f_globals.get("__name__")):
                self._enter(Generator, value, variable)
        elif kind is ContextVar and not depth:
            # What a call sets is lost with its context, but it may change these in place.
            for content in (self._context.get(value), *gc.get_referents(value)):
                self._add(content, variable)
        elif issubclass(kind, threading.local) and not depth:
            self._enter(ThreadLocal, value, variable)
        else:
            self._visit_instance(value, variable, depth)

    def _visit_instance(self, value: Any, variable: Variable, depth: int) -> None:
        kind = type(value)
        is_users = is_users_class(kind)
        if is_users:
            self._add(kind, variable)
        if is_resource(value):
            self._search_library(value, variable, depth)
            return
        if is_dictionary(kind) or issubclass(kind, COLLECTIONS):
            if depth and not is_users:
                self._search_library(value, variable, depth)
            else:
                self._enter(Dictionary if is_dictionary(kind) else Collection, value, variable)
                if is_users:  # a subclass has attributes beside its elements
                    self._add(attributes_of(value), variable._replace(owner=kind))
        elif is_users:
            self._enter(Attributes, value, variable._replace(owner=kind))
        elif kind in (SimpleNamespace, Namespace) and not depth:
            self._enter(Attributes, value, variable)
        elif (content := _content(value, is_in_library=depth > 0)) is not None:
            self._add(content, variable)
        else:
            self._visit_decorator(value, variable)
            self._search_library(value, variable, depth)

    def _visit_class(self, kind: type) -> None:
        if is_users_class(kind):
            variable = _global(kind.__module__).member(_short(kind.__qualname__))
            self._enter(Attributes, kind, variable)
            for base in kind.__bases__:
                self._add(base, variable)

    def _visit_function(self, function: FunctionType, variable: Variable) -> None:
        module = function.__globals__.get("__name__")
        code = function.__code__
        if not is_users_module(module):
            self._visit_decorator(function, variable)
            return
        self._enter(Function, function, _global(module).member(_short(code.co_qualname)))
        enclosing = _global(module).member(_short(code.co_qualname.rpartition(".<locals>.")[0]))
        for free, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
            self._enter(Closure, cell, enclosing.member(free))
        # Of its module, only what it names is followed: a test module has many other things.
        self._visit_globals(function.__globals__, _names(code))
        for used in _names(code):
            self._add(sys.modules.get(used), variable)  # the function may import it

    def _visit_globals(self, namespace: dict[str, object], names: Iterable[str]) -> None:
        store = self._store(Globals, namespace, _global(namespace["__name__"]))
        for name in names:
            if name in namespace and not name.startswith("__"):
                self._add(namespace[name], store.variable_of(name))

    def _visit_decorator(self, wrapper: object, variable: Variable) -> None:
        """Follow a library's wrapper to the user's function, and to the cache of its results."""
        attributes = attributes_of(wrapper)
        function = attributes.get("__wrapped__")
        if type(function) is FunctionType and is_users_module(function.__module__):
            self._add(function, variable)
            for name, attribute in list(attributes.items()):
                if name.endswith("cache"):
                    self._add(attribute, variable)

    def _visit_cache(self, cache: Any) -> None:
        function = cache.__wrapped__
        if is_users_module(module := getattr(function, "__module__", None)):
            variable = _global(module).member(_short(getattr(function, "__qualname__", "cache")))
            self._enter(Cache, cache, variable)
            self._add(function, variable)

    def _search_library(self, value: Any, variable: Variable, depth: int) -> None:
        """Look for the user's objects in the elements and public attributes of a library's."""
        if depth == _LIBRARY_DEPTH:
            return
        if issubclass(type(value), (dict, *COLLECTIONS)):
            for element in gc.get_referents(value):
                self._add(element, variable, depth + 1)
        for name, attribute in list(attributes_of(value).items()):
            if type(name) is str and not name.startswith("_"):
                self._add(attribute, variable.member(name), depth + 1)

    def _enter(self, kind: type[Store], subject: object, variable: Variable) -> None:
        """Record a store, and visit its entries later."""
        store = self._store(kind, subject, variable)
        for key, value in store.read().items():
            for part in store.values_in(value):
                if type(part) not in _ATOMS:
                    self._add(part, store.variable_of(key))

    def _store(self, kind: type[Store], subject: object, variable: Variable) -> Store:
        key = id(subject)
        if key not in self.stores:
            self.stores[key] = self._known.get(key) or kind(subject, variable)
        return self.stores[key]


def _global(module: Any) -> Variable:
    return Variable("" if module == "__main__" else module.rpartition(".")[2])


def _short(qualified_name: str) -> str:
    return qualified_name.rpartition("<locals>.")[2].replace("<lambda>", "lambda")


def _names(code: CodeType) -> Iterator[str]:
    """Yield the globals, attributes and modules that some code names, also in inner functions."""
    yield from code.co_names
    for constant in code.co_consts:
        if type(constant) is CodeType:
            yield from _names(constant)


def _content(value: object, *, is_in_library: bool) -> object:
    """Return the plain container in which an object of a library keeps the user's data, or None."""
    kind = type(value)
    attributes = attributes_of(value)
    if (kind.__module__, kind.__name__) == ("starlette.datastructures", "State"):
        return attributes.get("_state")
    if is_in_library:
        return None
    if issubclass(kind, UserDict | UserList | WeakKeyDictionary):
        return attributes.get("data")
    if issubclass(kind, ChainMap):
        return attributes.get("maps")
    if issubclass(kind, queue.Queue | asyncio.Queue):
        return attributes.get("queue", attributes.get("_queue"))
    return None
