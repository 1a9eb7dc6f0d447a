"""More than one change as one step: batches, transactions over named keys, sections."""

from __future__ import annotations

import ctypes
import threading
from ctypes import byref
from typing import Any

from .core import ThreadState
from .database import Database
from .errors import NOT_FOUND, OK, ClosedError, InvalidError
from .library import Key, SectionOptions
from .place import Place
from .terms import Bytes, Condition, in_bits, set_options, to_bytes


class Batch(Place):
    """Changes that are collected here, and applied together at the end of the `with` block, or not at all."""

    _what = "batch"

    def __init__(self, db: Database, durability: int) -> None:
        self._db, self._core, self._number = db, db._core, db._number
        self._durability = in_bits(durability, 32)
        self._changes: list[tuple[str, tuple]] = []

    def _change(self, name: str, *arguments: Any) -> int:
        self._changes.append((name, arguments))
        return OK

    def _call(self, function: Any, *arguments: Any) -> int:
        raise InvalidError(-4, "INVALID", "a batch takes only writes to one key that read nothing: use a section")

    def __setitem__(self, key: Bytes, value: Bytes) -> None:
        self.set(key, value)

    def __delitem__(self, key: Bytes) -> None:
        self.delete(key)

    def __len__(self) -> int:
        return len(self._changes)

    def set(
        self,
        key: Bytes,
        value: Bytes,
        *,
        ttl_ms: int | None = None,
        expire_at_ms: int | None = None,
        keep_ttl: bool = False,
        condition: Condition | str = Condition.ANY,
        expected: Bytes | None = None,
    ) -> None:
        """Sets a key; a condition that does not hold fails the batch."""
        key, value = to_bytes(key), to_bytes(value)
        options = set_options(ttl_ms, expire_at_ms, keep_ttl, condition, expected)
        self._change("batch_set", key, len(key), value, len(value), options)

    def delete(self, key: Bytes) -> None:
        """Deletes a key; an absent one is no error."""
        key = to_bytes(key)
        self._change("batch_del", key, len(key))

    def increment(self, key: Bytes, delta: int = 1) -> None:
        key = to_bytes(key)
        self._change("batch_increment", key, len(key), in_bits(delta))

    def append(self, key: Bytes, data: Bytes) -> None:
        key, data = to_bytes(key), to_bytes(data)
        self._change("batch_append", key, len(key), data, len(data))

    def set_range(self, key: Bytes, offset: int, data: Bytes) -> None:
        key, data = to_bytes(key), to_bytes(data)
        self._change("batch_set_range", key, len(key), in_bits(offset, 32), data, len(data))

    def expire_at(self, key: Bytes, expire_at_ms: int) -> None:
        """Lets a key end at a Unix time, 0: never; an absent key fails the batch."""
        key = to_bytes(key)
        self._change("batch_expire_at", key, len(key), in_bits(expire_at_ms))

    def check_present(self, key: Bytes) -> None:
        """The batch fails if there is no such key."""
        key = to_bytes(key)
        self._change("batch_check_present", key, len(key))

    def check_absent(self, key: Bytes) -> None:
        """The batch fails if there is such a key."""
        key = to_bytes(key)
        self._change("batch_check_absent", key, len(key))

    def commit(self) -> None:
        """Applies all changes, or none; then the batch is empty. An Error tells with `failed_index` which one failed."""
        library = self._db._lib
        batch, handle, failed = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_size_t(len(self._changes))
        state = self._db._enter()
        try:
            status = library.batch_create(self._db._handle, byref(batch)) or library.batch_handle(batch, byref(handle))
            for index, (name, arguments) in enumerate(self._changes):
                if status != OK:
                    break
                failed.value = index
                status = getattr(library, name)(batch if name.startswith("batch_") else handle, *arguments)
            if status == OK:
                status = library.batch_commit(batch, self._durability, byref(failed))
        finally:
            library.batch_destroy(batch)
            self._db._leave(state)
        if status != OK:
            error = self._db._error(status)
            error.failed_index = failed.value  # type: ignore[attr-defined]
            raise error
        self._changes.clear()

    def __enter__(self) -> Batch:
        return self

    def __exit__(self, kind: Any, *_: object) -> None:
        if kind is None and self._changes:
            self.commit()


class _Step:
    """What holds locks of the database from the beginning to the end of a `with` block, in one thread."""

    _what = "step"

    def __init__(self, db: Database, keys: tuple[Bytes, ...], durability: int) -> None:
        self._db, self._core, self._number = db, db._core, db._number
        self._keys = [to_bytes(key) for key in keys]
        self._durability = in_bits(durability, 32)
        self._pointer = ctypes.c_void_p()
        self._state: ThreadState | None = None
        self._thread = 0

    def _key_array(self) -> Any:
        named: list[Any] = [(key, len(key), self._db._number) for key in self._keys]
        return (Key * len(named))(*named)

    def _begin(self, function: Any, *arguments: Any) -> None:
        state = self._db._enter()
        status = -1
        try:
            status = function(self._db._handle, *arguments, byref(self._pointer))
            if status != OK:
                raise self._db._error(status)
            state.held = self._what
            self._state, self._thread = state, threading.get_ident()
            if self._db._core.closing:
                self._db._core.wake()
        finally:
            if status != OK:
                self._db._leave(state)

    def _check(self) -> None:
        if self._state is None:
            raise ClosedError(self._what)
        if self._thread != threading.get_ident():
            raise InvalidError(-4, "INVALID", f"a {self._what} is used in the thread that began it")

    def _end(self, function: Any, *arguments: Any) -> None:
        self._check()
        state, self._state = self._state, None
        try:
            status = function(self._pointer, *arguments)
        finally:
            state.held = ""  # type: ignore[union-attr]
            self._db._leave(state)  # type: ignore[arg-type]
        if status:
            raise self._db._lib.error(status)


class Transaction(_Step, Place):
    """Named keys that are read and changed as one step. An exception in the block drops the changes.

    Others wait for these keys meanwhile, so the block should be short. It must not use the database itself.
    """

    _what = "transaction"

    def __enter__(self) -> Transaction:
        self._index = {key: index for index, key in enumerate(self._keys)}
        self._begin(self._db._lib.txn_begin, self._key_array(), len(self._keys))
        return self

    def __exit__(self, kind: Any, *_: object) -> None:
        library = self._db._lib
        if kind is None:
            self._end(library.txn_commit, self._durability)
        else:
            self._end(library.txn_abort)

    def _call(self, function: Any, *arguments: Any) -> int:
        self._check()
        handle = ctypes.c_void_p()
        return self._db._lib.txn_handle(self._pointer, self._number, byref(handle)) or function(handle, *arguments)

    def _call_on(self, function: Any, key: Bytes, *arguments: Any) -> int:
        self._check()
        index = self._index.get(to_bytes(key))
        if index is None:
            raise InvalidError(-4, "INVALID", f"{to_bytes(key)!r} is not a key of this transaction")
        return function(self._pointer, index, *arguments)

    def _do(self, function: Any, key: Bytes, *arguments: Any) -> None:
        status = self._call_on(function, key, *arguments)
        if status == NOT_FOUND:
            raise KeyError(key)
        if status != OK:
            raise self._db._lib.error(status)

    def get(self, key: Bytes, default: bytes | None = None) -> bytes | None:
        value, size = ctypes.c_void_p(), ctypes.c_size_t()
        status = self._call_on(self._db._lib.txn_get, key, byref(value), byref(size), None)
        if status == NOT_FOUND:
            return default
        if status != OK:
            raise self._db._lib.error(status)
        return ctypes.string_at(value.value, size.value) if size.value else b""  # type: ignore[arg-type]

    def __getitem__(self, key: Bytes) -> bytes:
        value = self.get(key)
        if value is None:
            raise KeyError(key)
        return value

    def __contains__(self, key: Bytes) -> bool:
        return self.type_of(key) is not None

    def set(self, key: Bytes, value: Bytes, expire_at_ms: int = 0) -> None:
        value = to_bytes(value)
        self._do(self._db._lib.txn_set, key, value, len(value), in_bits(expire_at_ms))

    def set_range(self, key: Bytes, offset: int, data: Bytes) -> None:
        data = to_bytes(data)
        self._do(self._db._lib.txn_set_range, key, in_bits(offset, 32), data, len(data))

    def __setitem__(self, key: Bytes, value: Bytes) -> None:
        self.set(key, value)

    def __delitem__(self, key: Bytes) -> None:
        self._do(self._db._lib.txn_del, key)

    def expire_at(self, key: Bytes, expire_at_ms: int) -> None:
        self._do(self._db._lib.txn_expire_at, key, in_bits(expire_at_ms))


class _SectionLocal:
    """Stands for the state of a thread, for the handle of a section: that of its own thread, while it lasts."""

    def __init__(self, section: Section) -> None:
        self._section = section
        self._own = ThreadState()

    @property
    def state(self) -> ThreadState:
        self._section._check()
        return self._own


class Section(_Step):
    """Any calls as one step: others see all of it or nothing. What a call has done is not undone.

    The `with` block is given a Database, which is good until its end; the other one must not be used meanwhile.
    """

    _what = "section"

    def __init__(self, db: Database, keys: tuple[Bytes, ...], reads: bool, durability: int) -> None:
        super().__init__(db, keys, durability)
        self._reads = reads

    def __enter__(self) -> Database:
        keys = self._key_array()
        options = SectionOptions(
            struct_size=ctypes.sizeof(SectionOptions),
            keys=keys,
            key_count=len(keys),
            kind=2 if self._reads else 0,
            whole=not self._keys,
        )
        self._begin(self._db._lib.section_begin, byref(options))
        try:
            return self._inside()
        except BaseException:  # such as that the database is being closed, which waits for the end
            self._end(self._db._lib.section_end, self._durability)
            raise

    def _inside(self) -> Database:
        db, handle = self._db, ctypes.c_void_p()
        status = db._lib.section_handle(self._pointer, db._number, byref(handle))
        if status != OK:
            raise db._lib.error(status)
        return Database(
            db._core, handle.value, db._owner, number=db._number, local=_SectionLocal(self)  # type: ignore[arg-type]
        )

    def __exit__(self, *_: object) -> None:
        self._end(self._db._lib.section_end, self._durability)
