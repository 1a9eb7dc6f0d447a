"""Sorts the elements of a list, a set or a sorted set, as Redis's SORT does."""

from __future__ import annotations

import ctypes
from collections.abc import Iterable
from ctypes import POINTER, byref, c_char_p, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any

from . import library as lib
from .collection import gather, names, sized
from .place import Place
from .terms import Bytes, in_bits

SORT_FLAGS = {"descending": 1, "alpha": 2}


@lib.declared_as("blitzdb_sort_options")
class _Options(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("flags", c_uint32),
        ("reserved", c_uint32),
        ("by", c_char_p),
        ("by_size", c_size_t),
        ("get", POINTER(lib.Element)),
        ("get_count", c_size_t),
        ("offset", c_uint64),
        ("limit", c_uint64),
        ("target", POINTER(lib.Key)),
        ("intset_length_max", c_uint64),
        ("key_read", c_void_p),
    ]


def _options(
    by: Bytes | None = None, get: Iterable[Bytes] = (), reverse: bool = False, alpha: bool = False, offset: int = 0,
    limit: int | None = None,
) -> _Options:
    options = _Options(ctypes.sizeof(_Options), SORT_FLAGS["descending"] * bool(reverse) | SORT_FLAGS["alpha"] * bool(alpha))
    options.by, options.by_size = (None, 0) if by is None else sized(by)
    options.get_count, options.get = names(get)
    options.limit = in_bits(limit or 0, 64)
    options.offset = (1 << 64) - 1 if limit == 0 else in_bits(offset, 64)  # to the library, a limit of 0 means all
    return options


class Sorting(Place):
    def sort(
        self, key: Bytes, *, by: Bytes | None = None, get: Iterable[Bytes] = (), reverse: bool = False, alpha: bool = False,
        offset: int = 0, limit: int | None = None,
    ) -> list[bytes | None]:
        """Returns the elements of a collection, sorted as numbers or, with `alpha`, as bytes.

        `by` is a pattern for the weight of each element, such as "weight:*" or "user:*->age". `get` is a list of patterns
        for what is returned for each element, where "#" is the element; a pattern that finds nothing gives None.
        """
        options = _options(by, get, reverse, alpha, offset, limit)
        status, shown = gather(self, self._lib.sort, (*sized(key), byref(options), self._lib.pack_element), (None,))
        self._check(status)
        return [None if one is None else one.data for one in shown]

    def sort_into(self, key: Bytes, to: Bytes, **how: Any) -> int:
        """Stores the result of `sort(key, **how)` as a list, and returns its length."""
        options, done = _options(**how), lib.Outcome()
        options.target = ctypes.pointer(lib.Key(*sized(to), self._number))
        self._check(self._change(self._lib.sort, *sized(key), byref(options), None, None, done))
        return done.length
