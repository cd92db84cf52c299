"""Lazy versions of attrs' `define` and `frozen`, which generate methods on first use.

attrs compiles the methods of each class, which took a quarter of a short run. A run uses half of
the classes that it imports. They have no slots, since that would take a new class.
"""

from __future__ import annotations

from functools import partial
from operator import attrgetter
from reprlib import recursive_repr
from threading import RLock
from typing import TYPE_CHECKING, Any

import attrs

__all__ = ["define", "frozen"]

_LOCK = RLock()


class _Missing:
    """A placeholder for a method that attrs generates; the first access generates them all."""

    def __init__(self, owner: type[Any], name: str, options: dict[str, Any]) -> None:
        self.owner = owner
        self.name = name
        self.options = options

    def __get__(self, instance: object, kind: type) -> Any:
        owner = self.owner
        with _LOCK:
            if vars(owner)[self.name] is self:
                _generate(owner, self.options)
                fields = (
                    field for field in attrs.fields(owner) if field.init and not field.kw_only
                )
                owner.__match_args__ = tuple(field.name for field in fields)  # type: ignore[misc]
        made = vars(owner)[self.name]
        return made.__get__(instance, kind) if callable(made) else made


def _generate(owner: Any, options: dict[str, Any]) -> None:
    """Let attrs make the class. Compiling `__eq__` and `__hash__` would take half of that time."""
    is_plain = options.get("eq", True) and not options.get("cache_hash")
    own = {**options, "eq": False} if is_plain else options
    attrs.define(owner, slots=False, auto_detect=False, repr=False, **own)
    if not is_plain:
        return
    fields = [field for field in attrs.fields(owner) if field.eq]
    compared = attrgetter("__class__", *(field.name for field in fields))
    # The name and not the class, whose hash would depend on its address.
    hashed = attrgetter("__class__.__name__", *(f.name for f in fields if f.hash is not False))

    def equals(self: Any, other: Any) -> Any:
        return compared(self) == compared(other) if type(other) is type(self) else NotImplemented

    owner.__eq__ = equals
    owner.__ne__ = object.__ne__
    owner.__hash__ = (lambda self: hash(hashed(self))) if options.get("frozen") else None


@recursive_repr()
def _repr(self: Any) -> str:
    shown = (field.name for field in attrs.fields(type(self)) if field.repr)
    return f"{type(self).__name__}({', '.join(f'{n}={getattr(self, n)!r}' for n in shown)})"


def _lazily(owner: type | None = None, **options: Any) -> Any:
    if owner is None:
        return partial(_lazily, **options)
    names = ["__init__", "__attrs_attrs__", "__match_args__"]
    if options.get("eq", True):
        names += ["__eq__", "__ne__", "__hash__"]
    if options.pop("repr", True):
        owner.__repr__ = _repr  # type: ignore[method-assign, assignment]
    for name in names:
        assert name not in vars(owner), "attrs would replace it"
        setattr(owner, name, _Missing(owner, name, options))
    return owner


if TYPE_CHECKING:
    from attrs import define, frozen
else:
    define = _lazily
    frozen = partial(_lazily, frozen=True)
