"""A read view: the whole database as of one moment, while writers go on."""

from __future__ import annotations

import copy
import ctypes
import weakref
from collections.abc import Iterator
from ctypes import byref, c_int64, c_size_t, c_uint32, c_uint64
from typing import TYPE_CHECKING, Any, NamedTuple

from . import library as lib
from .collection import TYPES, gather
from .core import OpenView
from .errors import CANCELED, MEMORY_LIMIT, OK, ClosedError
from .keys import Keys, fields_of
from .terms import in_bits

if TYPE_CHECKING:
    from .database import Database

SCAN_STEP = 256  # keys for each step of an iteration
EXCEEDED = b"the read view has failed; open another one with a larger memory_limit_bytes, or close views sooner"


@lib.declared_as("blitzdb_read_view_options")
class _Options(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t), ("flags", c_uint32), ("reserved", c_uint32), ("memory_limit", c_uint64)]


@lib.declared_as("blitzdb_read_view_info")
class _Info(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t), ("opened_at_ms", c_int64)] + [
        (name, c_uint64) for name in ("log_position", "keys", "memory_bytes", "memory_limit")
    ]


class ViewEntry(NamedTuple):
    """One key of a read view."""

    keyspace: int
    key: bytes
    type: str  #: as type_of() names it
    value: bytes | None  #: None for a collection
    expire_at_ms: int  #: a Unix time, or 0 for never


class _Owner:
    """All objects of one view hold this. The view is closed when the last of them is gone."""


class ReadView(Keys):
    """One keyspace of a read view. It has the methods of a Database that read named keys, for any thread.

    Writes raise InvalidError. Once the view has exceeded its memory limit, every read raises MemoryLimitError.
    """

    _what = "read view"
    _view: OpenView

    def __init__(self, db: Database, memory_limit_bytes: int) -> None:
        self._db, self._core, self._lib, self._number = db, db._core, db._lib, db._number
        self._view, self._owner = OpenView(), _Owner()
        options = _Options(ctypes.sizeof(_Options), memory_limit=in_bits(memory_limit_bytes, 64))

        def call(handle: int | None) -> int:
            self._core.views.add(self._view)  # inside the call, because another thread may close the database after it
            return self._lib.read_view_open(handle, byref(options), byref(self._view.pointer))

        self._finalizer = weakref.finalize(self._owner, self._core.close_view, self._view)
        db._do(call)

    def _call(self, function: Any, *arguments: Any) -> int:
        state = self._db._enter()
        try:
            self._view.calls.add(state)
            if self.closed:
                raise ClosedError("database" if self._db.closed else self._what)
            return function(self._lib.read_view_handle(self._view.pointer, self._number), *arguments)
        finally:
            state.busy = 0
            self._view.calls.discard(state)
            self._db._leave(state)

    def _error(self, status: int, detail: lib.ErrorDetail | None = None) -> Exception:
        return self._lib.error(status, None, EXCEEDED) if status == MEMORY_LIMIT else super()._error(status, detail)

    def keyspace(self, number: int) -> ReadView:
        """Returns another keyspace of the same view."""
        other = copy.copy(self)
        other._number = self._db.keyspace(number)._number
        return other

    def scan_all(self) -> Iterator[ViewEntry]:
        """Iterates over the keys of all keyspaces, and returns each exactly once. Read a collection through keyspace()."""
        cursor = c_uint64()
        names = {number: self._lib.type_name(number).decode() for number in TYPES.values()}

        def scan(_: int | None, user: Any) -> int:
            status = self._lib.read_view_scan(self._view.pointer, byref(cursor), SCAN_STEP, self._lib.pack_read_view_entry, user)
            return OK if status == CANCELED and user._obj.status != OK else status  # gather() reports the buffer's failure

        while True:
            status, found = gather(self, scan, ())
            self._check(status)
            for key, value, score, expire_at_ms in found:
                keyspace, kind = divmod(int(score), 256)
                yield ViewEntry(keyspace, key, names[kind], value if kind == TYPES["string"] else None, expire_at_ms)
            if cursor.value == 0:
                return

    def __iter__(self) -> Iterator[bytes]:
        """Iterates over the keys of this keyspace. That takes as long as scan_all()."""
        return (entry.key for entry in self.scan_all() if entry.keyspace == self._number)

    def info(self) -> dict[str, int]:
        """Returns opened_at_ms, log_position, keys, memory_bytes and memory_limit. It raises if the view has failed."""
        info = _Info(ctypes.sizeof(_Info))
        self._check(self._call(lambda _: self._lib.read_view_describe(self._view.pointer, byref(info))))
        return fields_of(info)

    def close(self) -> None:
        """Closes the view with all its keyspaces. Its memory is freed when the running calls have returned."""
        self._core.close_view(self._view)
        self._finalizer.detach()  # Python would ignore a KeyboardInterrupt in the finalizer.

    @property
    def closed(self) -> bool:
        return self._view.closed or self._db.closed

    def __enter__(self) -> ReadView:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
