"""Blocking pops and stream reads.

Every wait has a cancel token of the library to itself. Database.close() and CancelToken.cancel() set their flag and
then cancel the registered waits, and a wait registers itself and then reads the flags, so no cancellation is missed.
"""

from __future__ import annotations

import ctypes
import math
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from ctypes import POINTER, byref, c_char_p, c_int, c_size_t, c_uint32, c_uint64, c_void_p
from functools import partial
from itertools import islice
from operator import attrgetter
from typing import Any

from . import library as lib
from .collection import Element, gather, sized
from .core import cancel_all
from .errors import CANCELED, TIMED_OUT, ClosedError
from .place import Place
from .stream import Entry, Id, entries_of, stream_id
from .terms import Bytes, End, in_bits, number_of, several, term, to_bytes

WAIT_FLAGS = {"interruptible": 1}
SORTED_ENDS = {"min": 0, "max": 1}
STREAM_STARTS = {"new": 0, "after": 1, "last": 2}
READ_FLAGS = {"no_ack": 256}
FOREVER = (1 << 64) - 1


@lib.declared_as("blitzdb_wait")
class _Wait(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t), ("timeout_ms", c_uint64), ("token", c_void_p), ("flags", c_uint32), ("reserved", c_uint32)]


@lib.declared_as("blitzdb_pop_outcome")
class _Popped(ctypes.Structure):
    _fields_ = [("key_index", c_size_t), ("removed", c_uint64), ("length", c_uint64)]


@lib.declared_as("blitzdb_stream_cursor")
class _Cursor(ctypes.Structure):
    _fields_ = [
        ("key", c_char_p),
        ("key_size", c_size_t),
        ("start", c_uint32),
        ("status", c_int),
        ("after", lib.StreamId),
        ("count", c_uint64),
        ("new_consumers", c_uint64),
    ]


@lib.declared_as("blitzdb_stream_read_options")
class _ReadOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("limit", c_uint64),
        ("reader", POINTER(lib.StreamReader)),
        ("flags", c_uint32),
        ("reserved", c_uint32),
    ]


class CancelToken:
    """Ends waits with CanceledError. Any number of waits, in any database, may share a token."""

    def __init__(self) -> None:
        self.canceled = False
        self._waits: set[Callable[[], None]] = set()

    def cancel(self) -> None:
        """Ends the current waits with this token and all later ones. Any thread or signal handler may call it."""
        self.canceled = True
        cancel_all(self._waits)


class _NativeToken:
    """A blitzdb_cancel_token. It is destroyed with its last reference, so never while a thread cancels it."""

    # The finalizer runs no Python code, in which a KeyboardInterrupt could be raised and would be ignored.
    __del__ = property(attrgetter("_destroy"))
    _destroy: Any = object  # does nothing, in case __init__() is interrupted

    def __init__(self, library: lib.Library) -> None:
        self._lib, self.pointer = library, c_void_p()
        self._destroy = partial(library.cancel_token_destroy, self.pointer)

    def cancel(self) -> None:
        self._lib.cancel_token_cancel(self.pointer)


def _cursor(key: Bytes, start: Id | str) -> _Cursor:
    if isinstance(start, str):
        return _Cursor(*sized(key), number_of({name: STREAM_STARTS[name] for name in ("new", "last")}, start, "start"))
    return _Cursor(*sized(key), STREAM_STARTS["after"], after=stream_id(start))


class Waits(Place):
    """The calls that wait. They release the GIL and hold no lock while they sleep.

    `timeout_ms` is unlimited by default, and 0 does not wait. A wait raises CanceledError if its token is canceled,
    ClosedError if another thread closes the database, and what a signal handler raises, such as KeyboardInterrupt. In a
    transaction or section these calls never wait.
    """

    def wait_pop(
        self, keys: Iterable[Bytes], end: End | str = End.HEAD, *, count: int = 1, timeout_ms: float | None = None,
        cancel: CancelToken | None = None,
    ) -> tuple[bytes, list[bytes]] | None:
        """Takes up to `count` elements from the first list that has any. Returns its key and them, or None at the timeout."""
        key, taken = self._pop(self._lib.list_pop_any, keys, term(End, end), count, timeout_ms, cancel)
        return (key, [one.data for one in taken]) if taken else None

    def wait_pop_sorted(
        self, keys: Iterable[Bytes], end: str = "min", *, count: int = 1, timeout_ms: float | None = None,
        cancel: CancelToken | None = None,
    ) -> tuple[bytes, list[tuple[bytes, float]]] | None:
        """Works like wait_pop() on sorted sets, at the end "min" or "max". Each member comes with its score."""
        key, taken = self._pop(self._lib.sorted_set_pop_any, keys, number_of(SORTED_ENDS, end, "end"), count, timeout_ms, cancel)
        return (key, [(one.data, one.score) for one in taken]) if taken else None

    def wait_move(
        self, key: Bytes, to: Bytes, end: End | str = End.HEAD, to_end: End | str = End.TAIL, *,
        timeout_ms: float | None = None, cancel: CancelToken | None = None,
    ) -> bytes | None:
        """Moves an element from one list to another and returns it, or None at the timeout."""
        way = (*sized(key), term(End, end), *sized(to), term(End, to_end))
        moved = self._wait(timeout_ms, cancel, self._lib.list_move_wait, way, self._lib.pack_element, None)
        return next((one.data for one in moved), None)

    def wait_read(
        self, streams: Mapping[Any, Id | str], *, group: Bytes | None = None, consumer: Bytes | None = None,
        limit: int | None = None, no_ack: bool = False, timeout_ms: float | None = None, cancel: CancelToken | None = None,
    ) -> dict[bytes, list[Entry]]:
        """Returns up to `limit` entries of each stream that has any, by key. At the timeout the dict is empty.

        `streams` maps each key to the id after which to read, to "new" or to "last". In a consumer group, "new" reads
        entries that were never delivered, and an id reads the consumer's pending entries after it without waiting.
        """
        if (group is None) != (consumer is None):
            raise TypeError("group and consumer are given together")
        if limit == 0:
            raise ValueError("limit is at least 1; leave it out to get all entries")
        keys = [to_bytes(key) for key in several(streams)]
        cursors = (_Cursor * len(keys))(*map(_cursor, keys, streams.values()))
        options = _ReadOptions(ctypes.sizeof(_ReadOptions), in_bits(limit or 0, 64), flags=READ_FLAGS["no_ack"] * bool(no_ack))
        if group is not None and consumer is not None:
            options.reader = ctypes.pointer(lib.StreamReader(*sized(group), *sized(consumer)))
        shown = self._wait(timeout_ms, cancel, self._lib.stream_read, (len(keys), cursors, byref(options)), self._lib.pack_stream_read)
        entries = entries_of(shown)
        return {key: list(islice(entries, cursor.count)) for key, cursor in zip(keys, cursors) if cursor.count}

    def waiter_count(self) -> int:
        """Returns the number of calls that are waiting, in all keyspaces."""
        count = c_uint64()
        self._check(self._call(self._lib.waiter_count, byref(count)))
        return count.value

    def _pop(
        self, function: Any, keys: Iterable[Bytes], end: int, count: int, timeout_ms: float | None, cancel: CancelToken | None
    ) -> tuple[bytes, list[Element]]:
        named, popped = [to_bytes(key) for key in several(keys)], _Popped()
        before = (len(named), (lib.Slice * len(named))(*(lib.Slice(key, len(key)) for key in named)), end, in_bits(count, 64))
        taken = list(self._wait(timeout_ms, cancel, function, before, self._lib.pack_element, byref(popped)))
        return named[popped.key_index], taken

    def _wait(
        self, timeout_ms: float | None, cancel: CancelToken | None, function: Any, before: tuple, pack: Any, *behind: Any
    ) -> Iterator[Any]:
        """Returns the elements that a call has packed; at the timeout there are none."""
        if timeout_ms is not None and not timeout_ms >= 0:
            raise ValueError(f"timeout_ms is {timeout_ms}: it is 0 or more, or None for no limit")
        deadline_ms = time.monotonic() * 1000 + (math.inf if timeout_ms is None else timeout_ms)
        core, cancel, token = self._core, cancel or CancelToken(), _NativeToken(self._lib)
        self._check(self._call(self._lib.cancel_token_create, byref(token.pointer)))
        try:
            core.waits.add(token.cancel)
            cancel._waits.add(token.cancel)
            status = CANCELED
            while status == CANCELED and not (cancel.canceled or core.closing):  # repeats after a signal handler
                left_ms = math.ceil(min(max(deadline_ms - time.monotonic() * 1000, 0), FOREVER))
                wait = _Wait(ctypes.sizeof(_Wait), left_ms, token.pointer, WAIT_FLAGS["interruptible"])
                status, shown = gather(self, function, (*before, byref(wait), pack), behind)
        finally:
            core.waits.discard(token.cancel)
            cancel._waits.discard(token.cancel)
        if status == CANCELED and core.closing:
            raise ClosedError()
        self._check(status, TIMED_OUT)
        return shown
