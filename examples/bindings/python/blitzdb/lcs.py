"""The longest common subsequence of two strings."""

from __future__ import annotations

import ctypes
from ctypes import POINTER, byref, c_size_t, c_uint64, c_void_p
from typing import NamedTuple

from . import library as lib
from .collection import sized
from .place import Place
from .terms import Bytes, in_bits


@lib.declared_as("blitzdb_lcs_options")
class _Options(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t), ("match_size_min", c_size_t), ("work_max", c_uint64)]


@lib.declared_as("blitzdb_lcs_match")
class _Match(ctypes.Structure):
    _fields_ = [("first_offset", c_size_t), ("second_offset", c_size_t), ("size", c_size_t)]


@lib.declared_as("blitzdb_lcs_result")
class _Result(ctypes.Structure):
    _fields_ = [("text", c_void_p), ("size", c_size_t), ("matches", POINTER(_Match)), ("match_count", c_size_t)]


class Lcs(NamedTuple):
    text: bytes
    matches: list[tuple[int, int, int]]  #: offset in the first string, offset in the second, size; in ascending order


def find_lcs(place: Place, first: Bytes, second: Bytes, min_match_size: int, max_work: int) -> Lcs:
    options = _Options(ctypes.sizeof(_Options), in_bits(min_match_size, 64), in_bits(max_work, 64))
    keys, found = (*sized(first), *sized(second)), Lcs(b"", [])

    def call(handle: int | None) -> int:
        nonlocal found
        result = POINTER(_Result)()
        try:
            status = place._lib.lcs(handle, *keys, byref(options), None, byref(result))
            if result:
                it = result.contents
                matches = [(one.first_offset, one.second_offset, one.size) for one in it.matches[: it.match_count]]
                found = Lcs(ctypes.string_at(it.text, it.size), matches[::-1])
            return status
        finally:
            place._lib.free(handle, result)

    place._check(place._call(call))
    return found
