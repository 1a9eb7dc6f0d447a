"""The code that the collections share: the conversion of elements, and ranges.

The library never calls Python, because finalizers and signal handlers would then run under the lock of a key. It
packs its results into a buffer, which is read after the call.
"""

from __future__ import annotations

import contextlib
import ctypes
import struct
from collections.abc import Iterable, Iterator
from ctypes import byref
from decimal import Decimal
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from . import library as lib
from .errors import INVALID, NOT_FOUND, OK, InvalidError
from .terms import ABSENT, Bytes, in_bits, several, to_bytes

if TYPE_CHECKING:
    from .place import Place

C = TypeVar("C", bound="Collection")
TYPES = {"string": 1, "hash": 2, "set": 3, "sorted_set": 4, "list": 5, "stream": 6, "json": 7}
RANGE_KINDS = {"rank": 1, "score": 2, "bytes": 3}
RANGE_FLAGS = {"reverse": 1, "without_min": 2, "without_max": 4}
DECIMAL_BYTES = 5120  # BLITZDB_DECIMAL_SIZE_MAX
WALK_STEP = 256  # elements for each step of an iteration
_HEAD = struct.Struct("=IIdq")  # blitzdb_packed_element


class Outcome(NamedTuple):
    """What a write changed, and the number of elements afterwards."""

    added: int
    updated: int
    removed: int
    length: int


class Element(NamedTuple):
    data: bytes
    value: bytes
    score: float
    expire_at_ms: int


def sized(data: Bytes) -> tuple[bytes, int]:
    data = to_bytes(data)
    return data, len(data)


def elements(rows: Iterable[tuple]) -> tuple[int, Any]:
    """Returns a count and an array of blitzdb_element. Each row has the first members of one element."""
    listed: list[Any] = list(rows)
    return len(listed), (lib.Element * len(listed))(*listed)


def names(items: Iterable[Bytes]) -> tuple[int, Any]:
    return elements(map(sized, several(items)))


def make_range(reverse: bool = False, offset: int = 0, limit: int | None = None, **fields: Any) -> lib.Range:
    """Returns a blitzdb_range. Its limit of 0 would mean all, so an empty range uses the greatest offset."""
    made = lib.Range(ctypes.sizeof(lib.Range), limit=in_bits(limit or 0, 64), **fields)
    made.offset = (1 << 64) - 1 if limit == 0 else in_bits(offset, 64)
    made.flags |= RANGE_FLAGS["reverse"] if reverse else 0
    return made


def ranks(first: int, last: int) -> dict[str, Any]:
    return {"kind": RANGE_KINDS["rank"], "first": in_bits(first), "last": in_bits(last)}


def _unpack(packed: bytes) -> Iterator[Element | None]:
    at = 0
    while at < len(packed):
        size, value_size, score, expire_at_ms = _HEAD.unpack_from(packed, at)
        at += _HEAD.size
        if size == ABSENT:
            yield None
        else:
            end = at + size + value_size
            yield Element(packed[at : at + size], packed[at + size : end], score, expire_at_ms)
            at = (end + 7) & ~7


def gather(place: Place, function: Any, before: tuple, behind: tuple = ()) -> tuple[int, Iterator[Any]]:
    """Returns the status of a call and the Elements that it packed. `before` ends with the packing function."""
    copy = b""

    def call(handle: int | None) -> int:
        nonlocal copy
        packed = lib.PackedElements(handle)
        try:
            status = function(handle, *before, byref(packed), *behind)
            copy = packed.data[: packed.size]
            return status or packed.status
        finally:
            place._core.library.free(handle, packed.data)

    return place._call(call), _unpack(copy)


def increment_decimal(place: Place, function: Any, *arguments: Any, delta: Decimal | int | Bytes) -> Decimal:
    """Makes one of the calls of decimal.h, which take and return numbers as text."""
    text = str(delta) if isinstance(delta, (Decimal, int, float)) else delta
    total, size = ctypes.create_string_buffer(DECIMAL_BYTES), ctypes.c_size_t()
    place._check(place._change(function, *arguments, *sized(text), total, byref(size)))
    return Decimal(ctypes.string_at(total, size.value).decode() or 0)


class Keyed:
    """A key and its location. None of its contents are cached here."""

    _TYPE: int

    def __init__(self, place: Place, key: Bytes) -> None:
        self.key = to_bytes(key)
        self._place = place
        self._lib = place._core.library

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.key!r}>"

    def _is_ok(self, status: int, *answers: int) -> bool:
        return self._place._check(status, *answers)

    def _ask(self, function: Any, *arguments: Any) -> bool:
        """Makes a call, and returns False if it reports NOT_FOUND."""
        return self._is_ok(self._place._call(function, self.key, len(self.key), *arguments), NOT_FOUND)

    def _try(self, name: str, *arguments: Any) -> int:
        return self._place._change(getattr(self._lib, name), self.key, len(self.key), *arguments)

    def _is_beside(self, other: Keyed) -> bool:
        here, there = self._place, other._place
        return there._core is here._core and there._number == here._number and there._view is here._view

    def _key_of(self, other: Keyed | Bytes) -> tuple[bytes, int]:
        if not isinstance(other, Keyed):
            return sized(other)
        if not self._is_beside(other):
            raise InvalidError(INVALID, "INVALID", f"{other!r} is of another database, keyspace or read view")
        return sized(other.key)

    def _keys(self, others: Iterable[Keyed | Bytes]) -> tuple[int, Any]:
        """Returns a count and an array of blitzdb_key."""
        keys = [lib.Key(*self._key_of(other), self._place._number) for other in others]
        return len(keys), (lib.Key * len(keys))(*keys)

    def _target(self) -> lib.Key:
        return lib.Key(*sized(self.key), self._place._number)

    def _show(self, function: Any, *arguments: Any, behind: tuple = (None,)) -> Iterator[Any]:
        return self._gather(function, (self.key, len(self.key), *arguments), behind)

    def _gather(self, function: Any, before: tuple, behind: tuple) -> Iterator[Any]:
        """Returns the Elements of a call, whose arguments come `before` and `behind` the callback."""
        is_stream = self._TYPE == TYPES["stream"]
        pack = self._lib.pack_stream_entry if is_stream else self._lib.pack_element
        status, shown = gather(self._place, function, (*before, pack), behind)
        self._is_ok(status, OK if is_stream else NOT_FOUND)
        return shown


class Counted(Keyed):
    """A collection or a stream."""

    def __len__(self) -> int:
        length = ctypes.c_uint64()
        self._ask(self._lib.collection_length, self._TYPE, length)
        return length.value


class Collection(Counted):
    """A hash, set, sorted set or list."""

    def clear(self) -> None:
        """Deletes the key."""
        with self._alone() as alone, contextlib.suppress(KeyError):
            if self._place._what == "batch" or len(alone) > 0:  # len() refuses another type
                del alone._place[self.key]

    def sample(self, count: int) -> list[bytes]:
        """Returns up to `count` distinct random elements. A negative count returns that many, which may repeat."""
        return [one.data for one in self._show(self._lib.collection_sample, self._TYPE, in_bits(count))]

    def _write(self, name: str, *arguments: Any) -> Outcome:
        done = lib.Outcome()
        self._is_ok(self._try(name, *arguments, done))
        return Outcome(done.added, done.updated, done.removed, done.length)

    def _missed(self, removed: int) -> bool:
        """Returns True if there was nothing to remove. A batch cannot know that, and returns False."""
        return removed == 0 and self._place._what != "batch"

    def _range(self, which: lib.Range | None) -> Iterator[Element]:
        return self._show(self._lib.collection_range, self._TYPE, which)

    def _take(self, which: lib.Range) -> Iterator[Element]:
        return self._show(self._lib.collection_take, self._TYPE, which)

    def _find(self, items: Iterable[Bytes]) -> Iterator[Element | None]:
        return self._show(self._lib.collection_find, self._TYPE, *names(items), behind=())

    def _walk(self) -> Iterator[Element]:
        cursor = ctypes.c_uint64()
        while True:
            yield from self._show(self._lib.collection_walk, self._TYPE, cursor, WALK_STEP, behind=())
            if cursor.value == 0:
                return

    @contextlib.contextmanager
    def _alone(self: C) -> Iterator[C]:
        """Yields this collection in a transaction. Convert arguments first, because that may run arbitrary code."""
        with self._place._alone(self.key) as place:
            yield type(self)(place, self.key)
