"""Finds the `let`s whose equal calls are computed once, because inlining them would explode.

If each `let` of a chain calls the one before it twice, inlining doubles the work at every level.
The engines therefore remember the results of such a *shared* function, for the duration of the
outermost call of a shared function. The state cannot change during that call. All other functions
are simply inlined, which is faster for the small ones that most models have.

Sharing never changes a value or a runtime error, so any choice made here is correct.
"""

from __future__ import annotations

import weakref
from typing import NamedTuple

from modelcheck.model.terms import Call, Function, Term
from modelcheck.model.visit import children, walk

LARGEST_INLINED = 200
"""A function that has at most this many nodes after inlining is never shared."""

MOST_GROWTH = 10
"""A larger function is shared if inlining multiplies its number of nodes by more than this."""


class _Sizes(NamedTuple):
    """The number of nodes of a function with all that it calls: inlined, and as it is written."""

    inlined: int
    written: int


_SIZES: dict[int, _Sizes] = {}
"""The sizes of the live functions by `id`, since comparing two functions would traverse both."""


def is_shared(function: Function) -> bool:
    """Return true if the engines compute equal calls of a function once instead of inlining it."""
    sizes = _sizes(function)
    return sizes.inlined > max(LARGEST_INLINED, MOST_GROWTH * sizes.written)


def _sizes(function: Function) -> _Sizes:
    if id(function) not in _SIZES:
        inlined = _size(function.body, inlines_calls=True)
        # Counting walks through all callees, and the count does not matter for a small function.
        written = _written_size(function) if inlined > LARGEST_INLINED else inlined
        _SIZES[id(function)] = _Sizes(inlined, written)
        weakref.finalize(function, _SIZES.pop, id(function), None)
    return _SIZES[id(function)]


def _written_size(function: Function) -> int:
    # Lowered code is cached by content, so it must not matter which nodes are the same object.
    reached = (each for each in walk(function) if isinstance(each, Function))
    sizes = {(each.name, _size(each.body, inlines_calls=False)) for each in reached}
    return sum(size for _, size in sizes)


def _size(body: Term, *, inlines_calls: bool) -> int:
    """Count the nodes of an expression, each as often as it is used.

    This uses an explicit stack, because an expression can be very deep.
    """
    sizes: dict[int, int] = {}
    waiting: list[object] = [body]
    while waiting:
        node = waiting[-1]
        inner = children(node, called=False)
        if unknown := [each for each in inner if id(each) not in sizes]:
            waiting += unknown
            continue
        own = 1 if isinstance(node, Term) else 0
        called = _sizes(node.function).inlined if inlines_calls and isinstance(node, Call) else 0
        sizes[id(node)] = own + called + sum(sizes[id(each)] for each in inner)
        waiting.pop()
    return sizes[id(body)]
