"""Gives a class the fields and the `__init__` that `attrs.define` would, in half of the time.

A short check makes objects of over 200 classes. This module covers defaults, factories,
keyword-only and private fields, and `__attrs_post_init__`; `lazy_attrs.py` leaves other classes
to attrs. A test compares every class of the package with the one that attrs makes.
"""

from __future__ import annotations

from inspect import get_annotations
from typing import Any

import attrs
from attrs import NOTHING

# Their stubs describe what a type checker should assume, and not the classes.
_Attribute: Any = attrs.Attribute
_Factory: Any = attrs.Factory
_NO_OPTIONS: Any = attrs.field()


@attrs.frozen(slots=False, eq=False, repr=False)
class _Frozen:
    """Lends its `__setattr__` and `__delattr__`, by which attrs also recognises a frozen base."""


def fields_of(owner: type, *, kw_only: bool) -> tuple[Any, ...]:
    """Return the `attrs.Attribute` of each field that a class inherits or declares."""
    # Ctrl-C may have interrupted `give_fields` after it has deleted the declarations.
    if isinstance(given := vars(owner).get("__attrs_attrs__"), tuple):
        return given
    found: dict[str, Any] = {}

    def add(name: str, annotation: object, default: object, like: Any, *, inherited: bool) -> None:
        found.pop(name, None)  # the last definition of a field gives its position
        found[name] = _Attribute(
            name=name,
            alias=like.alias or name.lstrip("_"),
            type=annotation,
            default=default,
            inherited=inherited,
            kw_only=bool(like.kw_only) or (kw_only and not inherited),
            init=like.init,
            repr=like.repr,
            eq=like.eq,
            hash=like.hash,
            metadata=like.metadata,
            converter=like.converter,
            validator=None,
            cmp=None,
        )

    for base in reversed(owner.__mro__[1:]):
        for field in getattr(base, "__attrs_attrs__", ()):
            if not field.inherited:
                add(field.name, field.type, field.default, field, inherited=True)
    for name, annotation in get_annotations(owner).items():
        value = vars(owner).get(name, NOTHING)
        if isinstance(value, type(_NO_OPTIONS)):
            assert value._validator is None, "validators are not supported"
            add(name, annotation, value._default, value, inherited=False)
        elif not str(annotation).startswith(("ClassVar", "typing.ClassVar")):
            add(name, annotation, value, _NO_OPTIONS, inherited=False)
    return tuple(found.values())


def give_fields(owner: Any, fields: tuple[Any, ...], *, frozen: bool) -> None:
    """Replace the declarations of a class by `fields` and an `__init__`. None has a converter."""
    owner.__attrs_attrs__ = fields
    for field in fields:
        if not field.inherited and field.name in vars(owner):
            delattr(owner, field.name)
    if frozen:
        owner.__setattr__ = _Frozen.__setattr__
        owner.__delattr__ = _Frozen.__delattr__
    owner.__init__ = _init(owner, fields)


def _init(owner: Any, fields: tuple[Any, ...]) -> Any:
    names: dict[str, Any] = {"__name__": owner.__module__, "NOTHING": NOTHING}
    is_frozen = owner.__setattr__ is _Frozen.__setattr__
    positional = ["self"]
    keywords: list[str] = []
    body = ["_values = self.__dict__"] if is_frozen else []
    for field in fields:
        parameter = value = field.alias
        default = f"_default_of_{field.name}"
        if isinstance(field.default, _Factory):
            names[default] = field.default.factory
            made = f"{default}({'self' if field.default.takes_self else ''})"
            parameter += "=NOTHING"
            value = f"{made} if {value} is NOTHING else {value}" if field.init else made
        elif field.default is not NOTHING:
            names[default] = field.default
            parameter += f"={default}"
            value = value if field.init else default
        elif not field.init:
            continue
        if field.init:
            (keywords if field.kw_only else positional).append(parameter)
        target = f"_values[{field.name!r}]" if is_frozen else f"self.{field.name}"
        body.append(f"{target} = {value}")
    if hasattr(owner, "__attrs_post_init__"):
        body.append("self.__attrs_post_init__()")
    parameters = [*positional, "*", *keywords] if keywords else positional
    exec(f"def __init__({', '.join(parameters)}): {'; '.join(body) or 'pass'}", names)
    init = names["__init__"]
    init.__qualname__ = f"{owner.__qualname__}.__init__"
    return init
