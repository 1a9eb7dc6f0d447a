"""Strings as arrays of bits, or of small integers."""

from __future__ import annotations

import ctypes
import re
from ctypes import byref, c_int64, c_size_t, c_uint32, c_uint64
from typing import Any

from . import library as lib
from .collection import Keyed
from .terms import Bytes, in_bits, number_of

BITMAP_FLAGS = {"in_bits": 1, "open_end": 2}
BITMAP_OPERATIONS = {"and": 0, "or": 1, "xor": 2, "not": 3, "one": 4, "diff": 5, "diff1": 6, "andor": 7}
BITFIELD_OPERATIONS = {"get": 0, "set": 1, "increment": 2}
OVERFLOWS = {"wrap": 0, "saturate": 1, "fail": 2}


@lib.declared_as("blitzdb_bitmap_range")
class _Range(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t), ("first", c_int64), ("last", c_int64), ("flags", c_uint32), ("reserved", c_uint32)]


@lib.declared_as("blitzdb_bitfield")
class _Field(ctypes.Structure):
    _fields_ = [
        ("operation", c_uint32),
        ("overflow", c_uint32),
        ("width", c_uint32),
        ("is_signed", c_uint32),
        ("offset", c_uint64),
        ("value", c_int64),
    ]


@lib.declared_as("blitzdb_bitfield_result")
class _Result(ctypes.Structure):
    _fields_ = [("value", c_int64), ("overflowed", c_uint32), ("reserved", c_uint32)]


def _bit(bit: int) -> int:
    if bit not in (0, 1):
        raise ValueError(f"a bit is 0 or 1, not {bit!r}")
    return bit


def _range(first: int, last: int | None, unit: str) -> Any:
    flags = number_of({"byte": 0, "bit": BITMAP_FLAGS["in_bits"]}, unit, "unit")
    flags |= BITMAP_FLAGS["open_end"] if last is None else 0
    return byref(_Range(ctypes.sizeof(_Range), in_bits(first), in_bits(last or 0), flags))


def _field(operation: str, type: str, offset: int, value: int | None = None, overflow: str = "wrap") -> _Field:
    number = number_of(BITFIELD_OPERATIONS, operation, "operation")
    if not re.fullmatch(r"[iu]([1-9]|[1-5][0-9]|6[0-3])|i64", type):
        raise ValueError(f"the type of a bit field is i1 to i64 or u1 to u63, not {type!r}")
    if (value is None) != (operation == "get"):
        raise TypeError('"set" and "increment" need a value, and "get" takes none')
    policy = number_of(OVERFLOWS, overflow, "overflow")
    return _Field(number, policy, int(type[1:]), type[0] == "i", in_bits(offset, 64), in_bits(value or 0))


class Bitmap(Keyed):
    """The bits of a string: `bitmap[7] = 1`. Bit 0 is the highest bit of the first byte, and bits after the end are 0.

    In a range, `last` is included and negative positions count from the end. Its `unit` is "byte" or "bit".
    """

    __iter__ = None  # indexing never ends

    def get(self, offset: int) -> bool:
        bit = ctypes.c_int()
        self._ask(self._lib.bitmap_get, in_bits(offset, 64), byref(bit))
        return bool(bit.value)

    __getitem__ = get

    def set(self, offset: int, bit: int = True) -> bool:
        """Sets or clears a bit, and returns its previous value."""
        previous = ctypes.c_int()
        self._is_ok(self._try("bitmap_set", in_bits(offset, 64), _bit(bit), byref(previous), None))
        return bool(previous.value)

    def __setitem__(self, offset: int, bit: int) -> None:
        self.set(offset, bit)

    def count(self, first: int = 0, last: int | None = None, *, unit: str = "byte") -> int:
        """Returns the number of bits that are set."""
        count = c_uint64()
        self._ask(self._lib.bitmap_count, _range(first, last, unit), byref(count))
        return count.value

    def find(self, bit: int = True, first: int = 0, last: int | None = None, *, unit: str = "byte") -> int | None:
        """Returns the offset of the first bit with this value, or None."""
        offset = c_int64()
        self._ask(self._lib.bitmap_find, _bit(bit), _range(first, last, unit), byref(offset))
        return None if offset.value < 0 else offset.value

    def store(self, operation: str, *sources: Bitmap | Bytes) -> int:
        """Replaces the bitmap with a combination of the sources, and returns its size in bytes. The operation is
        "and", "or", "xor", "not", "one", "diff", "diff1" or "andor", as in Redis's BITOP."""
        number, done = number_of(BITMAP_OPERATIONS, operation, "operation"), lib.Outcome()
        self._is_ok(self._place._change(self._lib.bitmap_combine, number, *self._keys(sources), self._target(), None, done))
        return done.length

    def fields(self, *operations: tuple[Any, ...]) -> list[int | None]:
        """Reads and changes integers of any width atomically, and returns one result for each operation:

        ("get", "u8", offset) returns the field, ("set", "i5", offset, value) its previous value, and
        ("increment", "u4", offset, delta) the sum. A fifth item says what happens at an overflow: "wrap" (the
        default), "saturate", or "fail", which skips the operation and returns None.
        """
        count = len(operations)
        fields, results = (_Field * count)(*(_field(*one) for one in operations)), (_Result * count)()
        if all(one[0] == "get" for one in operations):
            self._ask(self._lib.bitmap_get_fields, count, fields, results)
        else:
            self._is_ok(self._try("bitmap_update_fields", count, fields, results, None))
        return [None if one.overflowed else one.value for one in results]
