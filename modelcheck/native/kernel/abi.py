"""The kernel's structs and enums for Python, read from its C source."""

from __future__ import annotations

import ctypes
import re
import zlib
from enum import IntEnum
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from modelcheck.native import memory

FOLDER = Path(__file__).parent

_SOURCE = "".join(path.read_text("utf-8") for path in sorted(FOLDER.glob("*.[ch]")))
_CODE = re.sub(r"/\*.*?\*/", "", _SOURCE, flags=re.DOTALL)
_STRUCTS = {name: body for body, name in re.findall(r"typedef struct {([^}]*)} (\w+);", _CODE)}

CHECKSUM = str(zlib.crc32(" ".join(_CODE.split()).encode()))
"""Of the C code. With bitcode of other code, Python would write to the wrong fields."""

C = SimpleNamespace(
    **{
        name: int(value or position)
        for body in re.findall(r"\nenum {([^}]*)}", _CODE)
        for position, (name, value) in enumerate(re.findall(r"(\w+)(?: = (\w+))?", body))
    }
)
"""The constants of all enums: `C.LINE_SLOTS`. An enum gives all its values, or none."""


class Status(IntEnum):
    """Why a kernel function returns."""

    DONE = C.DONE
    STOPPED = C.STOPPED
    NEED_CAPACITY = C.NEED_CAPACITY
    CROWDED = C.CROWDED
    """The table could not grow in place, and must be filled anew."""
    EVENT = C.EVENT
    """A random walk has met an event that is not known."""
    NEED_STARTS = C.NEED_STARTS
    """A random walk needs the list of initial states."""


class Struct(ctypes.Structure):
    """A struct of the kernel. Its fields are ints, and it owns the arrays that they point to."""

    __slots__ = ("_arrays",)  # so a misspelt field is an error

    @property
    def address(self) -> int:
        return ctypes.addressof(self)

    @property
    def bytes(self) -> int:
        """Its size, with its arrays."""
        return sum(map(ctypes.sizeof, (self, *self._arrays.values())))

    def allocate(self, field: str, words: int) -> memory.Words:
        """Point a field at so many new words, all zero. Raises OutOfMemory."""
        return self.point(field, memory.allocate(words))

    def point(self, field: str, array: memory.Words) -> memory.Words:
        """Point a field at an array, and keep that alive."""
        self._arrays[field] = array
        setattr(self, field, ctypes.addressof(array))
        return array


def struct(name: str, **fields: int) -> Struct:
    """A new struct; the fields that are not given are zero. Raises OutOfMemory."""
    kind = _class_of(name)
    made = kind.from_buffer(memory.allocate(ctypes.sizeof(kind) // 8))
    made._arrays = {}
    for field, value in fields.items():
        setattr(made, field, value)
    return made


@cache
def _class_of(name: str) -> type[Struct]:
    word: Any = ctypes.c_int64
    fields = [
        (field, word * int(vars(C).get(length, length)) if length else word)
        for field, length in re.findall(r"(\w+)(?:\[(\w+)\])?\s*[,;]", _STRUCTS[name])
    ]
    return type(name, (Struct,), {"_fields_": fields, "__slots__": ()})
