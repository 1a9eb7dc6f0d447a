"""Where collections are found: in a database, a transaction or a batch."""

from __future__ import annotations

import abc
import contextlib
import ctypes
from typing import Any

from .containers import Hash, Set, SortedSet
from .core import Core
from .errors import OK
from .library import ErrorDetail
from .sequence import List
from .stream import Stream
from .terms import Bytes, to_bytes


class Place(abc.ABC):
    """Gives a key as a collection. That makes no call: an absent key is an empty one, and a key of another type raises
    WrongTypeError when it is used."""

    _core: Core
    _number: int  # of the keyspace
    _what = "database"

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

    def type_of(self, key: Bytes) -> str | None:
        """What a key holds: "string", "hash", "set", "zset", "list" or "stream"; None if it is absent."""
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
        """Calls with the handle in front, which stays valid meanwhile; gives the status."""

    def _change(self, name: str, *arguments: Any) -> int:
        """The same for a write, which a batch keeps for later."""
        return self._call(getattr(self._core.library, name), *arguments)

    def _error(self, status: int, detail: ErrorDetail | None = None) -> Exception:
        return self._core.library.error(status, detail)

    def _alone(self, key: bytes) -> contextlib.AbstractContextManager[Place]:
        """A place in which several calls on a key are one step."""
        return contextlib.nullcontext(self)
