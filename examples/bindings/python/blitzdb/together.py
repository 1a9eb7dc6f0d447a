"""More than one change as one step: batches, transactions over named keys, sections."""

from __future__ import annotations

import ctypes
import threading
import weakref
from collections.abc import Callable
from ctypes import byref
from functools import partial
from typing import TYPE_CHECKING, Any

from .core import ThreadState
from .database import Database
from .errors import INVALID, OK, ClosedError, InvalidError
from .keys import OMITTED, Keys
from .library import Key, SectionOptions
from .terms import Bytes, Condition, in_bits, set_options, to_bytes
from .waits import Waits


class _OnKeys(Keys, Waits):
    """Has the methods of a Database that work on keys, and says why the others are missing."""

    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            if name.startswith("_") or not hasattr(Database, name):
                raise AttributeError(f"a {self._what} has no attribute {name!r}")
            raise AttributeError(f"a {self._what} only takes calls on keys, and {name} concerns the whole database: "
                                 f"use it outside of the {self._what}")


class Batch(_OnKeys):
    """Changes that are collected here, and applied together at the end of the `with` block, or not at all."""

    _what = "batch"

    def __init__(self, db: Database, durability: int) -> None:
        self._db, self._core, self._number = db, db._core, db._number
        self._lib = db._lib
        self._durability = in_bits(durability, 32)
        self._changes: list[tuple[Any, tuple]] = []
        self._left_over = 0  # the changes of a block whose commit failed: commit() retries them, a new block drops them

    def _change(self, function: Any, *arguments: Any) -> int:
        self._changes.append((function, arguments))
        return OK

    def _call(self, function: Any, *arguments: Any) -> int:
        raise InvalidError(-4, "INVALID", "a batch runs at its commit, so it cannot return data: use a transaction or a section")

    def __delitem__(self, key: Bytes) -> None:
        self.delete(key)

    def __len__(self) -> int:
        return len(self._changes)

    def set(  # type: ignore[override]
        self,
        key: Bytes,
        value: Bytes,
        *,
        ttl_ms: int | None = None,
        expire_at_ms: int | None = None,
        keep_ttl: bool = False,
        condition: Condition | str = Condition.ANY,
        expected: Bytes | None = None,
        unless: Bytes | None = None,
    ) -> None:
        """Sets a key; a condition that does not hold fails the batch."""
        key, value = to_bytes(key), to_bytes(value)
        options = set_options(ttl_ms, expire_at_ms, keep_ttl, condition, expected, unless=unless)
        self._change(self._lib.batch_set, key, len(key), value, len(value), options)

    def delete(self, key: Bytes, *, expected: Bytes = OMITTED, unless: Bytes = OMITTED) -> None:  # type: ignore[override]
        """Deletes a key; an absent one is no error. A comparison that is false fails the batch."""
        super().delete(key, expected=expected, unless=unless)

    def increment(self, key: Bytes, delta: int = 1) -> None:  # type: ignore[override]
        key = to_bytes(key)
        self._change(self._lib.batch_increment, key, len(key), in_bits(delta))

    def append(self, key: Bytes, data: Bytes) -> None:  # type: ignore[override]
        key, data = to_bytes(key), to_bytes(data)
        self._change(self._lib.batch_append, key, len(key), data, len(data))

    def set_range(self, key: Bytes, offset: int, data: Bytes) -> None:  # type: ignore[override]
        key, data = to_bytes(key), to_bytes(data)
        self._change(self._lib.batch_set_range, key, len(key), in_bits(offset, 32), data, len(data))

    def expire_at(self, key: Bytes, expire_at_ms: int) -> None:  # type: ignore[override]
        """Lets a key end at a Unix time, 0: never; an absent key fails the batch."""
        key = to_bytes(key)
        self._change(self._lib.batch_expire_at, key, len(key), in_bits(expire_at_ms))

    def check_present(self, key: Bytes) -> None:
        """The batch fails if there is no such key."""
        key = to_bytes(key)
        self._change(self._lib.batch_check_present, key, len(key))

    def check_absent(self, key: Bytes) -> None:
        """The batch fails if there is such a key."""
        key = to_bytes(key)
        self._change(self._lib.batch_check_absent, key, len(key))

    def commit(self) -> None:
        """Applies all changes, or none; then the batch is empty. An Error tells with `failed_index` which one failed."""
        library = self._db._lib
        batch, handle, failed = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_size_t(len(self._changes))
        reason = None

        def call(db: int | None) -> int:
            nonlocal reason
            try:
                status = library.batch_create(db, byref(batch)) or library.batch_handle(batch, byref(handle))
                for index, (function, arguments) in enumerate(self._changes):
                    if status != OK:
                        break
                    failed.value = index
                    status = function(batch if function.__name__.startswith("blitzdb_batch_") else handle, *arguments)
                if status == OK:
                    status = library.batch_commit(batch, self._durability, byref(failed))
                reason = library.handle_error(handle) if status == INVALID else None
                return status
            finally:
                library.batch_destroy(batch)

        status = self._db._call(call)
        if status != OK:
            error = library.error(status, None, reason) if reason else self._db._error(status)
            error.failed_index = failed.value  # type: ignore[attr-defined]
            raise error
        self._changes.clear()
        self._left_over = 0

    def __enter__(self) -> Batch:
        del self._changes[: self._left_over]
        self._left_over = 0
        return self

    def __exit__(self, kind: Any, *_: object) -> None:
        if kind is not None:
            self._changes.clear()
        elif self._changes:
            self._left_over = len(self._changes)
            self.commit()


class _GuardedExit:
    """Decorates __exit__() so that the locks are released even if a KeyboardInterrupt prevents it from running.

    Python can raise that exception on entry to a function, where no `try` catches it. But a `with` statement looks up
    __exit__ before it calls __enter__, and drops it when the block is left. A weak reference observes that moment.
    """

    def __init__(self, method: Callable[..., None]) -> None:
        self._method = method

    def __get__(self, step: _Step | None, _: object = None) -> Callable[..., None]:
        if step is None:
            return self._method
        bound = partial(self._method, step)
        if step._state is None:
            step._guard = weakref.ref(bound, step._end_if_open)
        return bound


class _Step:
    """What holds locks of the database from the beginning to the end of a `with` block, in one thread."""

    _what = "step"

    def __init__(self, db: Database, keys: tuple[Bytes, ...], durability: int) -> None:
        self._db, self._core, self._number = db, db._core, db._number
        self._lib = db._lib
        self._named = [to_bytes(key) for key in keys]
        self._durability = in_bits(durability, 32)
        self._pointer = ctypes.c_void_p()
        self._state: ThreadState | None = None
        self._thread = 0
        self._guard: object = None  # see _GuardedExit

    def _key_array(self) -> Any:
        named: list[Any] = [(key, len(key), self._db._number) for key in self._named]
        return (Key * len(named))(*named)

    def _begin(self, function: Any, *arguments: Any) -> None:
        thread, pointer = threading.get_ident(), ctypes.c_void_p()
        state = self._db._enter()
        try:
            status = function(self._db._handle.pointer, *arguments, byref(pointer))
            if status != OK:
                raise self._db._error(status)
            if self._what == "section" and self._state is not None:  # Sections that read do not exclude each other.
                second, pointer.value = pointer.value, None
                self._lib.section_end(second, 0)
                raise InvalidError(INVALID, "INVALID", "another thread is in this section: call section() in each thread")
            self._state, self._thread, self._pointer = state, thread, pointer
            state.held = self._what
            if isinstance(self._db._local, _SectionLocal):
                self._db._local.section._inner = self
            if self._db._core.closing:
                self._db._core.wake()
        except BaseException as error:
            if pointer:  # A KeyboardInterrupt has arrived while the library took the locks.
                self._state, self._thread, self._pointer = state, thread, pointer
                self.__exit__(type(error))
            else:
                self._db._leave(state)
            raise

    @_GuardedExit
    def __exit__(self, kind: Any, *_: object) -> None:
        raise NotImplementedError

    def _end_if_open(self, _: object) -> None:
        if self._state is not None and self._thread == threading.get_ident():
            self.__exit__(KeyboardInterrupt)

    def _check_open(self) -> None:
        if self._state is None:
            raise ClosedError(self._what)
        if self._thread != threading.get_ident():
            raise InvalidError(-4, "INVALID", f"a {self._what} is used in the thread that began it")

    def _end(self, function: Any, *arguments: Any) -> None:
        self._check_open()
        state, self._state, self._guard = self._state, None, None
        try:
            status = function(self._pointer, *arguments)
        finally:
            state.held, state.busy = "", 0  # type: ignore[union-attr]
            self._db._leave(state)  # type: ignore[arg-type]
        if status:
            raise self._db._lib.error(status)


class Transaction(_Step, _OnKeys):
    """Named keys that are read and changed as one step. An exception in the block drops the changes.

    Others wait for these keys meanwhile, so the block should be short. It must not use the database itself.
    """

    _what = "transaction"

    def __enter__(self) -> Transaction:
        self._index = {key: index for index, key in enumerate(self._named)}
        self._begin(self._db._lib.txn_begin, self._key_array(), len(self._named))
        return self

    @_GuardedExit
    def __exit__(self, kind: Any, *_: object) -> None:
        library = self._db._lib
        if kind is None:
            self._end(library.txn_commit, self._durability)
        else:
            self._end(library.txn_abort)

    def _call(self, function: Any, *arguments: Any) -> int:
        self._check_open()
        handle = ctypes.c_void_p()
        return self._db._lib.txn_handle(self._pointer, self._number, byref(handle)) or function(handle, *arguments)

    def _do(self, function: Any, key: Bytes, *arguments: Any) -> None:
        """Makes a call that names its key by the index."""
        self._check_open()
        index = self._index.get(to_bytes(key))
        if index is None:
            raise InvalidError(-4, "INVALID", f"{to_bytes(key)!r} is not a key of this transaction")
        if not self._found(function(self._pointer, index, *arguments)):
            raise KeyError(key)

    def set(self, key: Bytes, value: Bytes, expire_at_ms: int | None = None, **options: Any) -> bool:  # type: ignore[override]
        """Works like Database.set(). The expiry may also be the third argument, where 0 means never."""
        if options:
            return super().set(key, value, expire_at_ms=expire_at_ms, **options)
        value = to_bytes(value)
        self._do(self._lib.txn_set, key, value, len(value), in_bits(expire_at_ms or 0))
        return True

    def expire_at(self, key: Bytes, expire_at_ms: int, flags: int = 0) -> bool:
        """Without flags this differs from Database.expire_at(): 0 means never, and an absent key raises KeyError."""
        if flags:
            return super().expire_at(key, expire_at_ms, flags)
        self._do(self._lib.txn_expire_at, key, in_bits(expire_at_ms))
        return True


class _SectionLocal:
    """Stands for the state of a thread, for the handle of a section: that of its own thread, while it lasts."""

    def __init__(self, section: Section) -> None:
        self.section = section
        self._pointer = section._pointer  # Each `with` block of the section has another one.
        self._own = ThreadState()

    @property
    def state(self) -> ThreadState:
        if self.section._pointer is not self._pointer:
            raise ClosedError("section")
        self.section._check_open()
        return self._own

    @property
    def has_ended(self) -> bool:
        return self.section._state is None or self.section._pointer is not self._pointer


class Section(_Step):
    """Any calls as one step: others see all of it or nothing. What a call has done is not undone.

    The `with` block is given a Database, which is good until its end; the other one must not be used meanwhile.
    """

    _what = "section"

    def __init__(self, db: Database, keys: tuple[Bytes, ...], reads: bool, durability: int) -> None:
        super().__init__(db, keys, durability)
        self._reads = reads
        self._inner: _Step | None = None  # the last transaction or section that began inside this one

    def __enter__(self) -> Database:
        keys = self._key_array()
        options = SectionOptions(
            struct_size=ctypes.sizeof(SectionOptions),
            keys=keys,
            key_count=len(keys),
            kind=2 if self._reads else 0,
            whole=not self._named,
        )
        self._begin(self._db._lib.section_begin, byref(options))
        try:
            return self._inside()
        except BaseException:  # for example, the database is closing and waits for this to end
            self._end(self._db._lib.section_end, self._durability)
            raise

    def _inside(self) -> Database:
        db, handle = self._db, ctypes.c_void_p()
        status = db._lib.section_handle(self._pointer, db._number, byref(handle))
        if status != OK:
            raise db._lib.error(status)
        if db._core.closing:
            raise ClosedError()
        return Database(
            db._core, handle.value, db._owner, number=db._number, local=_SectionLocal(self)  # type: ignore[arg-type]
        )

    @_GuardedExit
    def __exit__(self, *_: object) -> None:
        self._check_open()
        inner, self._inner = self._inner, None
        try:
            if inner is not None:  # A suspended generator may have left it open, and it would lose its locks now.
                inner._end_if_open(None)
        finally:
            self._end(self._db._lib.section_end, self._durability)
