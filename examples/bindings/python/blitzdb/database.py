"""The database as a mapping from bytes to bytes."""

from __future__ import annotations

import ctypes
import os
import sys
import weakref
from array import array
from collections.abc import Iterable, Iterator, MutableMapping
from ctypes import byref
from typing import TYPE_CHECKING, Any, TypeVar

from . import library as lib
from .core import LARGE, Core, Handle, ThreadState
from .errors import BUFFER_TOO_SMALL, INVALID, NOT_FOUND, OK, ClosedError, InvalidError
from .keys import Keys, fields_of
from .library import Options, ScanOptions, StatsInfo
from .queries import Queries
from .read_view import ReadView
from .server import Server
from .stemmer import find_stemmer
from .terms import Bytes, Durability, Eviction, Pairs, address, in_bits, no_such_option, pack, pairs_of
from .terms import set_options, term, to_bytes, to_path, unpack, unpack_entries
from .waits import Waits

if TYPE_CHECKING:
    from .together import Batch, Section, Transaction

T = TypeVar("T")
KEYSPACES = 16  # the default number
FLUSH_ALL, FLUSH_ASYNC = 1, 2
SCAN_BYTES = 65536
SCAN_KEYS_ONLY, SCAN_STRINGS_ONLY = 1, 2


class Database(Queries, Keys, Waits, MutableMapping[bytes, bytes]):  # type: ignore[misc]
    """A database, or one of its keyspaces. Every method may be called from any thread.

    Keys and values are bytes. A str is accepted as its UTF-8, and a bytearray or memoryview is copied; results are
    always bytes. Times are integers in milliseconds. A failure raises an Error. An open database is closed when its
    last object is destroyed.
    """

    __hash__ = object.__hash__  # a handle is itself, not its contents
    __eq__ = object.__eq__

    def __init__(self, core: Core, handle: int, owner: object, *, number: int = 0, local: Any = None) -> None:
        self._core = core
        self._lib = core.library
        self._local = core.local if local is None else local
        self._owner = owner
        self._number = number  # the number of the keyspace
        # The handle of a section stays valid, because closing waits for the section.
        self._handle = core.handle_of(handle) if self._local is core.local else Handle(handle)

    def __copy__(self) -> Database:
        """Returns this object, because it is a handle and not the data."""
        return self

    # What every call is made of.

    def _error(self, status: int, detail: lib.ErrorDetail | None = None) -> Exception:
        return ClosedError() if self._handle.pointer is None else super()._error(status, detail)

    def _enter(self) -> ThreadState:
        state = self._local.state
        if state.busy:
            state = self._core.nested(state)
        state.busy = 1
        return state

    def _leave(self, state: ThreadState) -> None:
        state.busy = 0
        if self._core.closing:
            self._core.wake()
        elif self._core.closed_views:
            self._core.free_views()

    def _call(self, function: Any, *arguments: Any) -> int:
        """Calls the library with this handle, which stays valid meanwhile."""
        state = self._enter()
        try:
            return function(self._handle.pointer, *arguments)
        finally:
            state.busy = 0  # A KeyboardInterrupt can be raised at the start of any function, such as _leave().
            self._leave(state)

    _change = _call

    def _do(self, function: Any, *arguments: Any) -> None:
        status = self._call(function, *arguments)
        if status != OK:
            raise self._error(status)

    def _alone(self, key: bytes) -> Transaction:
        return self.transaction(key)

    # The class Keys has all calls on keys. The most frequent ones are written out here for speed.

    def get(self, key: Bytes, default: T = None) -> bytes | T:  # type: ignore[assignment, override]
        """The value of a key, or the default."""
        if type(key) is not bytes:
            key = to_bytes(key)
        state = self._local.state
        if state.busy:
            state = self._core.nested(state)
        state.busy = 1
        try:
            status = self._lib.get(self._handle.pointer, key, len(key), state.buffer_at, state.room, state.size_at)
            if status == OK:
                return state.view[: state.size.value].tobytes()
        finally:
            state.busy = 0
            if self._core.closing:
                self._core.wake()
        if status == NOT_FOUND:
            return default
        if status == BUFFER_TOO_SMALL:
            return super().get(key, default)
        raise self._error(status)

    def __setitem__(self, key: Bytes, value: Bytes) -> None:
        if type(key) is not bytes:
            key = to_bytes(key)
        if type(value) is not bytes:
            value = to_bytes(value)
        status = self._call(self._lib.set, key, len(key), value, len(value))
        if status != OK:
            raise self._error(status)

    # Many keys.

    def mget(self, keys: Iterable[Bytes]) -> list[bytes | None]:
        """The values of many keys, all of one moment; None where there is none."""
        packed, sizes = pack(keys)
        count = len(sizes)
        value_sizes = array("I", bytes(4 * count))
        arguments = (count, packed, address(sizes))
        state = self._enter()
        try:
            buffer, room, view = state.buffer, state.room, state.view
            while True:
                status = self._lib.mget_packed(
                    self._handle.pointer, *arguments, buffer, room, address(value_sizes), state.size_at
                )
                if status != BUFFER_TOO_SMALL:
                    break
                room = state.size.value + state.size.value // 8
                if room <= LARGE:
                    state.make_room(room)
                    buffer, view = state.buffer, state.view
                else:
                    buffer = ctypes.create_string_buffer(room)
                    view = memoryview(buffer).cast("B")
            if status != OK:
                raise self._error(status)
            values = view[: state.size.value].tobytes()
        finally:
            state.busy = 0
            self._leave(state)
        return unpack(values, value_sizes)

    def mset(self, items: Pairs[Bytes], *, ttl_ms: int | None = None) -> None:
        """Sets many keys, all of them or none, for readers, for errors and for crashes."""
        pairs = pairs_of(items)
        keys, key_sizes = pack(key for key, _ in pairs)
        values, value_sizes = pack(value for _, value in pairs)
        options = byref(set_options(ttl_ms)) if ttl_ms is not None else None
        self._packed_batch(
            self._lib.batch_set_packed,
            len(key_sizes), keys, address(key_sizes), values, address(value_sizes), options,
        )

    def _packed_batch(self, add: Any, *arguments: Any) -> None:
        """A batch of one kind of change."""
        library, batch = self._lib, ctypes.c_void_p()

        def call(handle: int | None) -> int:
            try:
                return library.batch_create(handle, byref(batch)) or add(batch, *arguments) or library.batch_commit(batch, 0, None)
            finally:
                library.batch_destroy(batch)

        self._do(call)

    def batch(self, durability: Durability | str = Durability.DEFAULT) -> Batch:
        """Changes that take place together: `with db.batch() as batch: batch[b"k"] = b"v"`."""
        from .together import Batch

        return Batch(self, term(Durability, durability))

    def transaction(self, *keys: Bytes, durability: Durability | str = Durability.DEFAULT) -> Transaction:
        """Reads and changes some keys as one step: `with db.transaction(b"a", b"b") as step: ...`."""
        from .together import Transaction

        return Transaction(self, keys, term(Durability, durability))

    def section(self, *keys: Bytes, reads: bool = False, durability: Durability | str = Durability.DEFAULT) -> Section:
        """Any calls on these keys as one step, or on all if none is named: `with db.section() as db: ...`."""
        from .together import Section

        return Section(self, keys, reads, term(Durability, durability))

    def read_view(self, *, memory_limit_bytes: int = 0) -> ReadView:
        """Shows all keyspaces as of this moment, while writers go on: `with db.read_view() as view: ...`. The view fails
        if the old versions that it keeps exceed the limit, which is by default 64 MiB plus half the size of the data.
        """
        return ReadView(self, memory_limit_bytes)

    # Walking over the keys.

    def __len__(self) -> int:
        """Keys there are, expired ones that were not reclaimed yet included."""
        count = ctypes.c_uint64()
        self._do(self._lib.count, byref(count), None)
        return count.value

    def __iter__(self) -> Iterator[bytes]:
        return (key for key, _, _ in self.scan(keys_only=True))

    def items(self) -> Iterator[tuple[bytes, bytes]]:  # type: ignore[override]
        return ((key, value) for key, value, _ in self.scan())

    def values(self) -> Iterator[bytes]:  # type: ignore[override]
        return (value for _, value, _ in self.scan())

    def scan(self, pattern: Bytes | None = None, *, keys_only: bool = False) -> Iterator[tuple[bytes, bytes, int]]:
        """Walks over the keys: key, value, Unix time of its end in milliseconds or 0. The pattern is a glob.

        Iterates over the keys, while the database may change. Keys that exist throughout are returned, possibly
        twice. Nothing is held between two steps, so an abandoned iteration costs nothing. Collections are skipped
        unless `keys_only` is set.
        """
        text = None if pattern is None else to_bytes(pattern)
        options = ScanOptions(struct_size=ctypes.sizeof(ScanOptions), pattern=text)
        options.flags = SCAN_KEYS_ONLY if keys_only else SCAN_STRINGS_ONLY
        options.pattern_size = len(text) if text is not None else 0
        cursor, size = ctypes.c_uint64(), ctypes.c_size_t()
        buffer = ctypes.create_string_buffer(SCAN_BYTES)
        while True:
            status = self._call(
                self._lib.scan_packed, byref(cursor), byref(options), buffer, len(buffer), byref(size)
            )
            if status == BUFFER_TOO_SMALL:
                buffer = ctypes.create_string_buffer(size.value + size.value // 8)
                continue
            if status != OK:
                raise self._error(status)
            yield from unpack_entries(memoryview(buffer)[: size.value].tobytes())
            if cursor.value == 0:
                return

    def popitem(self) -> tuple[bytes, bytes]:
        """Removes some string atomically, and returns its key and value. Raises KeyError if it finds none."""
        for key, _ in self.items():
            value = self.pop(key, None)
            if value is not None:  # Otherwise the key has expired, or another thread has taken it.
                return key, value
        raise KeyError("the keyspace has no strings")

    def random_key(self) -> bytes | None:
        """Some key, or None if there is none."""
        return self._fetch(self._lib.random_key)

    def clear(self, *, lazy: bool = False) -> None:
        """Removes all keys of this keyspace. With `lazy`, the background thread or pump() frees their memory later."""
        self._do(self._lib.flush, FLUSH_ASYNC * bool(lazy))

    def clear_all(self, *, lazy: bool = False) -> None:
        """Removes all keys of all keyspaces."""
        self._do(self._lib.flush, FLUSH_ALL | FLUSH_ASYNC * bool(lazy))

    def slot_of(self, key: Bytes) -> int:
        """Returns the hash slot of a key, as Redis Cluster computes it."""
        key = to_bytes(key)
        return self._lib.slot_of(key, len(key))

    def count_slot(self, slot: int) -> int:
        """Returns the number of keys in a hash slot. The database must have been opened with `count_slots`."""
        count = ctypes.c_uint64()
        self._do(self._lib.count_slot, in_bits(slot, 32), byref(count))
        return count.value

    # The database as a whole.

    def _other(self, number: int, function: Any, argument: int) -> Database:
        handle = ctypes.c_void_p()
        self._do(function, argument, byref(handle))
        return Database(
            self._core, handle.value, self._owner, number=number, local=self._local  # type: ignore[arg-type]
        )

    def keyspace(self, number: int) -> Database:
        """Returns another keyspace of the database: 0 to 15, unless it was opened with `keyspaces`."""
        if in_bits(number, 32) >= self._core.keyspaces:
            text = f"there is no keyspace {number}: they are 0 to {self._core.keyspaces - 1}"
            raise InvalidError(INVALID, "INVALID", text)
        return self._other(number, self._lib.keyspace, number)

    def with_durability(self, durability: Durability | str) -> Database:
        """The same keys; writes through what is given are as durable as asked."""
        return self._other(self._number, self._lib.with_durability, term(Durability, durability))

    def swap_keyspaces(self, first: int, second: int) -> None:
        self._do(self._lib.swap_keyspaces, in_bits(first, 32), in_bits(second, 32))

    def sync(self) -> None:
        """Waits until everything written is on disk."""
        self._do(self._lib.sync)

    def write_out(self) -> None:
        """Hands everything written to the operating system, without a sync."""
        self._do(self._lib.write_out)

    def pump(self) -> int:
        """Does what fell due with time; gives the milliseconds until the next call. Not needed with `background`."""
        next_ms = ctypes.c_uint32()
        self._do(self._lib.pump, byref(next_ms))
        return next_ms.value

    def snapshot(self) -> None:
        """Writes a snapshot and removes the log it replaces."""
        self._with_detail(self._lib.snapshot)

    def snapshot_to(self, path: str | os.PathLike[str]) -> None:
        """Writes a copy of the whole database to another directory."""
        self._with_detail(self._lib.snapshot_to, to_path(path))

    def _with_detail(self, function: Any, *arguments: Any) -> None:
        detail = lib.ErrorDetail()
        status = self._call(function, *arguments, byref(detail))
        if status != OK:
            raise self._error(status, detail)

    def set_memory_limit(self, limit_bytes: int, eviction: Eviction | str = Eviction.NONE) -> None:
        self._do(self._lib.set_memory_limit, in_bits(limit_bytes, 64), term(Eviction, eviction))

    def stats(self) -> dict[str, int]:
        """Sizes and counters of the whole database."""
        info = StatsInfo(ctypes.sizeof(StatsInfo))
        self._do(self._lib.stats, byref(info))
        return fields_of(info)

    def serve(self, settings: str = "", *, read_only: bool = False) -> Server:
        """Serves the database to Redis clients. `settings` are lines of a configuration file, such as "port 0"."""
        return Server(self, settings, read_only)

    def close(self) -> None:
        """Ends the database with all its keyspaces; what is written is on disk then. Waits for calls of others."""
        status = self._core.close()
        if status != OK:
            raise self._lib.error(status)

    @property
    def closed(self) -> bool:
        return self._handle.pointer is None or self._core.is_closed or self._local.has_ended

    def __enter__(self) -> Database:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {'closed' if self.closed else 'open'}>"


class _Owner:
    """Held by all handles of a database: when the last one is gone, the database is closed."""


# The first finalizer registers the atexit handler that runs all of them. Handlers that the program registers after this
# import run before that one, and can still use their databases.
weakref.finalize(_Owner(), int)


def open(
    path: str | os.PathLike[str] | None = None,
    *,
    must_exist: bool = False,
    must_create: bool = False,
    no_log: bool = False,
    count_slots: bool = False,
    background: bool = False,
    durability: Durability | str = Durability.DEFAULT,
    eviction: Eviction | str = Eviction.NONE,
    compression: str | None = "no",
    library: str | os.PathLike[str] | None = None,
    **numbers: int,
) -> Database:
    """Opens a database: a directory, which is created if it is not there, or memory only without a path.

    `background`: a thread of the library syncs and expires; without it, call pump() now and then. `compression`:
    "lz4" or "zstd" lets the same work compress strings and JSON documents in memory. `library`: the
    shared library, otherwise the environment's BLITZDB_LIBRARY, otherwise the installed one. Further options by
    their names in blitzdb_options: memory_limit_bytes, sync_interval_ms, snapshot_interval_s, snapshot_min_changes,
    snapshot_log_bytes, shard_count, log_segment_bytes, log_buffer_bytes, recovery_threads, keyspaces (1 to 1,024; default 16).
    """
    loaded = lib.load(library)
    detail = lib.ErrorDetail()
    codec = ctypes.c_void_p()
    status = loaded.codec_find(b"no" if compression is None else compression.encode(), byref(codec), byref(detail))
    if status != OK:
        raise loaded.error(status, detail)
    options = Options(
        struct_size=ctypes.sizeof(Options),
        codec=codec,
        flags=must_exist | must_create << 1 | no_log << 2 | count_slots << 7,
        durability=term(Durability, durability),
        eviction=term(Eviction, eviction),
        background=background,
        error=ctypes.pointer(detail),
        stem=ctypes.cast(loaded.stemmer_stem, ctypes.c_void_p) if find_stemmer() else None,
        stem_user=find_stemmer(),
    )
    for name, number in numbers.items():
        if name not in _NUMBERS:
            raise TypeError(no_such_option(open, name, _NUMBERS))
        setattr(options, name, number)
        if getattr(options, name) != number:
            raise OverflowError(f"{name} is out of range")
    handle = ctypes.c_void_p()
    status = loaded.open(to_path(path) if path is not None else None, byref(options), byref(handle))
    if status != OK:
        raise loaded.error(status, detail)
    core = Core(loaded, handle.value, options.keyspaces or KEYSPACES)  # type: ignore[arg-type]
    owner = _Owner()
    weakref.finalize(owner, core.end)
    util = sys.modules.get("multiprocessing.util")
    if util is not None:  # its processes end without atexit
        util.Finalize(owner, lambda: core.end_after_threads() if util.is_exiting() else core.end(), exitpriority=0)
    return Database(core, handle.value, owner)  # type: ignore[arg-type]


_NUMBERS = (
    "memory_limit_bytes sync_interval_ms snapshot_interval_s snapshot_min_changes snapshot_log_bytes shard_count "
    "log_segment_bytes log_buffer_bytes recovery_threads keyspaces"
).split()
