"""The location of a collection: a database, a transaction or a batch."""

from __future__ import annotations

import abc
import contextlib
import ctypes
from typing import Any

from .bitmap import Bitmap
from .containers import Hash, Set, SortedSet
from .core import Core
from .document import Document
from .errors import CONDITION_FAILED, INVALID, NOT_FOUND, OK
from .geo import Geo
from .hyperloglog import HyperLogLog
from .library import ErrorDetail, Library
from .sequence import List
from .stream import Stream
from .terms import Bytes, to_bytes


class Place(abc.ABC):
    """Returns keys as collections, without calling the library. An absent key is an empty collection, and a key of
    another type raises WrongTypeError when it is used.
    """

    _core: Core
    _lib: Library
    _number: int  # the number of the keyspace
    _what = "database"
    _view: object = None  # what the objects of one read view share

    def as_hash(self, key: Bytes) -> Hash:
        return Hash(self, key)

    def as_set(self, key: Bytes) -> Set:
        return Set(self, key)

    def as_sorted_set(self, key: Bytes) -> SortedSet:
        return SortedSet(self, key)

    def as_list(self, key: Bytes) -> List:
        return List(self, key)

    def as_stream(self, key: Bytes) -> Stream:
        return Stream(self, key)

    def as_json(self, key: Bytes) -> Document:
        return Document(self, key)

    def as_bitmap(self, key: Bytes) -> Bitmap:
        return Bitmap(self, key)

    def as_hyperloglog(self, key: Bytes) -> HyperLogLog:
        return HyperLogLog(self, key)

    def as_geo(self, key: Bytes) -> Geo:
        return Geo(self, key)

    def type_of(self, key: Bytes) -> str | None:
        """Returns the type of a key: "string", "hash", "set", "zset", "list", "stream" or "ReJSON-RL", or None if it is absent."""
        key, number, library = to_bytes(key), ctypes.c_uint32(), self._core.library
        status = self._call(library.type_of, key, len(key), number)
        if status != OK:
            raise self._error(status)
        return library.type_name(number).decode() if number.value else None

    @abc.abstractmethod
    def __delitem__(self, key: Bytes) -> None:
        """Deletes a key of any type."""

    @abc.abstractmethod
    def _call(self, function: Any, *arguments: Any) -> int:
        """Calls a function with the handle as its first argument, keeps the handle valid, and returns the status."""

    def _change(self, function: Any, *arguments: Any) -> int:
        """Works like _call() for a write, which a batch defers until its commit."""
        return self._call(function, *arguments)

    def _error(self, status: int, detail: ErrorDetail | None = None) -> Exception:
        reason: Any = self._call(self._lib.handle_error) if status == INVALID else None
        return self._lib.error(status, detail, reason)

    def _check(self, status: int, *answers: int, detail: ErrorDetail | None = None) -> bool:
        """Returns True for OK, and False for a status in `answers`. Any other status is raised."""
        if status != OK and status not in answers:
            raise self._error(status, detail)
        return status == OK

    def _found(self, status: int) -> bool:
        return status == OK or self._check(status, NOT_FOUND)

    def _took_place(self, status: int) -> bool:
        return status == OK or self._check(status, NOT_FOUND, CONDITION_FAILED)

    def _fetch(self, function: Any, *arguments: Any) -> bytes | None:
        """Returns the bytes that a call allocates for its last two arguments, or None if it finds no key."""
        memory, size, copy = ctypes.c_void_p(), ctypes.c_size_t(), None

        def call(handle: int | None) -> int:
            nonlocal copy
            status = function(handle, *arguments, ctypes.byref(memory), ctypes.byref(size))
            copy = self._take(handle, memory, size)
            return status

        return (copy or b"") if self._found(self._call(call)) else None

    def _take(self, handle: int | None, memory: ctypes.c_void_p, size: ctypes.c_size_t) -> bytes | None:
        """Copies and frees what the library allocated. This must happen inside the call that read the handle, because
        another thread may close the database after it."""
        try:
            return None if memory.value is None else ctypes.string_at(memory.value, size.value)
        finally:
            self._lib.free(handle, memory)

    def _alone(self, key: bytes) -> contextlib.AbstractContextManager[Any]:
        """Returns a context in which several calls on a key are atomic together."""
        return contextlib.nullcontext(self)
