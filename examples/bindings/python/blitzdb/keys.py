"""The calls on strings and on keys of any type. A database, a transaction and a batch all have them."""

from __future__ import annotations

import ctypes
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from ctypes import byref
from decimal import Decimal
from typing import Any, TypeVar

from . import library as lib
from .collection import elements, increment_decimal, sized
from .dump import Dumping
from .errors import CONDITION_FAILED
from .lcs import Lcs, find_lcs
from .sort import Sorting
from .terms import Bytes, Condition, Durability, Pairs, comparison, in_bits, pairs_of, set_options, several, to_bytes

T = TypeVar("T")
COPY_REPLACE, COPY_MOVE = 1, 2
OMITTED: Any = object()  # the default of an option for which None would be a mistake
RANGE_BYTES = 65536  # the first buffer of get_range()


def fields_of(info: Any) -> dict[str, int]:
    return {name: getattr(info, name) for name, _ in info._fields_ if name not in ("struct_size", "reserved")}


def is_accepted(accepts: Callable[[T], object], value: T) -> bool:
    """Calls a predicate. An awaitable is refused, because it would count as true whatever its result."""
    result = accepts(value)
    if isinstance(result, Coroutine):
        result.close()  # This prevents the warning that the coroutine was never awaited.
    if isinstance(result, Awaitable):
        raise TypeError("a predicate must not be async, because the key is locked while it runs")
    return bool(result)


class Keys(Sorting, Dumping):
    """In a batch, writes take effect at the commit, so their results have no meaning, and reads raise InvalidError."""

    def get(self, key: Bytes, default: T = None) -> bytes | T:  # type: ignore[assignment]
        """Returns the value of a key, or the default."""
        value = self._fetch(self._lib.get_alloc, *sized(key))
        return default if value is None else value

    def __getitem__(self, key: Bytes) -> bytes:
        value = self.get(key, None)
        if value is None:
            raise KeyError(key)
        return value

    def __setitem__(self, key: Bytes, value: Bytes) -> None:
        self.set(key, value)

    def __delitem__(self, key: Bytes) -> None:
        if not self.delete(key):
            raise KeyError(key)

    def __contains__(self, key: object) -> bool:
        key = to_bytes(key)  # type: ignore[arg-type]
        return self._found(self._call(self._lib.exists, key, len(key)))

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
        unless: Bytes | None = None,
        durability: Durability | str = Durability.DEFAULT,
    ) -> bool:
        """Sets a key, and returns False if the condition did not hold. With `expected` the key must have that value,
        and with `unless` it must not.
        """
        key, value = to_bytes(key), to_bytes(value)
        options = set_options(ttl_ms, expire_at_ms, keep_ttl, condition, expected, durability, unless)
        return self._took_place(self._change(self._lib.set_with, key, len(key), value, len(value), byref(options)))

    def swap(self, key: Bytes, value: Bytes, **options: Any) -> bytes | None:
        """Sets a key as set() does, and gives the value before, or None. If the condition does not hold, nothing is
        changed, and the value before is the value still."""
        key, value = to_bytes(key), to_bytes(value)
        chosen = set_options(**options)
        memory, size = ctypes.c_void_p(), ctypes.c_size_t()
        chosen.old_value_out = ctypes.pointer(memory)
        chosen.old_size_out = ctypes.pointer(size)
        old = None

        def call(handle: int | None) -> int:
            nonlocal old
            status = self._lib.set_with(handle, key, len(key), value, len(value), byref(chosen))
            old = self._take(handle, memory, size)
            return status

        self._check(self._call(call), CONDITION_FAILED)
        return old

    def setdefault(self, key: Bytes, default: Bytes = b"") -> bytes:
        """The value of a key; sets it first if there is none. One step for all threads."""
        default = to_bytes(default)
        old = self.swap(key, default, condition=Condition.ABSENT)
        return default if old is None else old

    def delete(self, key: Bytes, *, expected: Bytes = OMITTED, unless: Bytes = OMITTED) -> bool:
        """Deletes a key, and returns False if it did not. With `expected` it must have that value, with `unless`
        another.
        """
        key = to_bytes(key)
        if expected is OMITTED and unless is OMITTED:
            return self._found(self._change(getattr(self._lib, "del"), key, len(key)))
        given = [None if value is OMITTED else value for value in (expected, unless)]
        if given == [None, None]:
            raise TypeError("the value to compare with is None: give delete() a value, or leave the option out")
        condition, compared = comparison(*given)
        return self._took_place(self._change(self._lib.del_if, key, len(key), condition, compared, len(compared)))

    def set_when(self, key: Bytes, value: Bytes, accepts: Callable[[bytes | None], object], **options: Any) -> bool:
        """Sets a key as set() does if `accepts` is true for the present value, or for None if there is none.
        The function runs in a transaction, so it must be short and must not use the database."""
        key, value = to_bytes(key), to_bytes(value)
        with self._alone(key) as step:
            return is_accepted(accepts, step.get(key)) and Keys.set(step, key, value, **options)

    def delete_when(self, key: Bytes, accepts: Callable[[bytes], object]) -> bool:
        """Deletes a string if `accepts` is true for its value. The function runs as that of set_when() does."""
        key = to_bytes(key)
        with self._alone(key) as step:
            value = step.get(key)
            return value is not None and is_accepted(accepts, value) and Keys.delete(step, key)

    _RAISE: Any = object()

    def pop(self, key: Bytes, default: Any = _RAISE) -> Any:
        """Removes a key and gives its value. One step for all threads."""
        key = to_bytes(key)
        with self._alone(key) as step:
            value = step.get(key)
            if value is not None:
                del step[key]
                return value
        if default is self._RAISE:
            raise KeyError(key)
        return default

    def increment(self, key: Bytes, delta: int = 1) -> int:
        """Adds to the decimal integer a key holds, and gives the sum; an absent key counts as 0."""
        key = to_bytes(key)
        result = ctypes.c_int64()
        self._check(self._change(self._lib.increment, key, len(key), in_bits(delta), byref(result)))
        return result.value

    def increment_double(self, key: Bytes, delta: float) -> float:
        """Adds to the number a key holds, and gives the sum."""
        key = to_bytes(key)
        result = ctypes.c_double()
        self._check(self._change(self._lib.increment_double, key, len(key), delta, byref(result)))
        return result.value

    def increment_decimal(self, key: Bytes, delta: Decimal | int | Bytes) -> Decimal:
        """Adds to a number with the precision and formatting of Redis's INCRBYFLOAT, and returns the sum."""
        return increment_decimal(self, self._lib.increment_decimal, *sized(key), delta=delta)

    def append(self, key: Bytes, data: Bytes) -> int:
        """Appends to a value, and gives its new size; an absent key counts as empty."""
        key, data = to_bytes(key), to_bytes(data)
        size = ctypes.c_size_t()
        self._check(self._change(self._lib.append, key, len(key), data, len(data), byref(size)))
        return size.value

    def set_range(self, key: Bytes, offset: int, data: Bytes) -> int:
        """Writes into a value at an offset, fills a gap with zeros, and returns the new size."""
        key, data = to_bytes(key), to_bytes(data)
        size = ctypes.c_size_t()
        self._check(self._change(self._lib.set_range, key, len(key), in_bits(offset, 32), data, len(data), byref(size)))
        return size.value

    def get_range(self, key: Bytes, offset: int, size: int) -> bytes | None:
        """Returns at most `size` bytes of a value from an offset on, or None if there is no such key."""
        room, copied = min(in_bits(size, 32), RANGE_BYTES), ctypes.c_size_t()
        while True:  # the buffer grows with what is there, because `size` may be much larger
            part = ctypes.create_string_buffer(room)
            if not self._found(self._call(self._lib.get_range, *sized(key), in_bits(offset, 32), part, room, byref(copied))):
                return None
            if copied.value < room or room == size:
                return ctypes.string_at(part, copied.value)
            room = min(size, room * 8)

    def lcs(self, first: Bytes, second: Bytes, *, min_match_size: int = 0, max_work: int = 0) -> Lcs:
        """Finds the longest common subsequence of two strings. It raises TooLargeError if the product of their sizes
        exceeds `max_work`, which is 2**27 by default."""
        return find_lcs(self, first, second, min_match_size, max_work)

    def copy(self, key: Bytes, to: Bytes, *, replace: bool = False, keyspace: int | None = None) -> bool:
        """Copies a key of any type with its expiry. Returns False if it is absent, or if `to` exists without `replace`.
        """
        return self._copy(key, to, keyspace, COPY_REPLACE * bool(replace))

    def rename(self, key: Bytes, to: Bytes, *, replace: bool = False, keyspace: int | None = None) -> bool:
        """Works like copy(), and removes the original key."""
        return self._copy(key, to, keyspace, COPY_REPLACE * bool(replace) | COPY_MOVE)

    def _copy(self, key: Bytes, to: Bytes, keyspace: int | None, flags: int) -> bool:
        key, to = to_bytes(key), to_bytes(to)
        target = lib.Key(to, len(to), self._number if keyspace is None else in_bits(keyspace, 32))
        return self._took_place(self._change(self._lib.copy, lib.Key(key, len(key), self._number), target, flags))

    # Expiry.

    def expire(self, key: Bytes, ttl_ms: int) -> bool:
        """Lets a key end in some milliseconds; False if there is no such key."""
        key = to_bytes(key)
        return self._found(self._change(self._lib.expire, key, len(key), in_bits(ttl_ms)))

    def expire_at(self, key: Bytes, expire_at_ms: int, flags: int = 0) -> bool:
        """Lets a key end at a Unix time; False if there is no such key, or the flags did not hold."""
        key = to_bytes(key)
        return self._took_place(self._change(self._lib.expire_at, key, len(key), in_bits(expire_at_ms), in_bits(flags, 32)))

    def persist(self, key: Bytes) -> bool:
        """Takes the expiry from a key; False if it has none, or does not exist."""
        key = to_bytes(key)
        return self._took_place(self._change(self._lib.persist, key, len(key)))

    def ttl(self, key: Bytes) -> int | None:
        """Milliseconds a key still has; None if it does not expire. KeyError if there is none."""
        key = to_bytes(key)
        left = ctypes.c_int64()
        if not self._found(self._call(self._lib.ttl, key, len(key), byref(left))):
            raise KeyError(key)
        return None if left.value < 0 else left.value

    def get_and_expire(self, key: Bytes, ttl_ms: int | None) -> bytes | None:
        """Returns the value of a key, or None, and sets its time to live in the same step. None removes the expiry."""
        key = to_bytes(key)
        with self._alone(key) as step:
            value = step.get(key)
            if ttl_ms is None:
                step.persist(key)
            else:
                step.expire(key, ttl_ms)
        return value

    def inspect(self, key: Bytes) -> dict[str, int]:
        """Size, memory, expiry and use of a key, without using it. KeyError if there is none."""
        info = lib.KeyInfo(ctypes.sizeof(lib.KeyInfo))
        if not self._found(self._call(self._lib.inspect, *sized(key), byref(info))):
            raise KeyError(to_bytes(key))
        return fields_of(info)

    # These methods work on many keys. A Database replaces mget() and mset() with single, atomic calls of the library.

    def mget(self, keys: Iterable[Bytes]) -> list[bytes | None]:
        """Returns the values of many keys, with None for each key that holds no string."""
        return [self.get(key, None) if self.type_of(key) == "string" else None for key in several(keys)]

    def mset(self, items: Pairs[Bytes], *, ttl_ms: int | None = None) -> None:
        for key, value in [(to_bytes(key), to_bytes(value)) for key, value in pairs_of(items)]:
            self.set(key, value, ttl_ms=ttl_ms)

    def update(self, items: Pairs[Bytes] = (), /, **keywords: Bytes) -> None:
        """Works like dict.update(), but sets all keys atomically."""
        self.mset([*pairs_of(items), *keywords.items()])

    def set_many(self, items: Pairs[Bytes], **options: Any) -> bool:
        """Sets all keys or none, with the options of set(). The condition, "absent" or "present", must hold for all."""
        pairs, chosen = pairs_of(items), set_options(**options)
        count, keys = self._keys_of(key for key, _ in pairs)
        _, values = elements(sized(value) for _, value in pairs)
        return count == 0 or self._took_place(self._change(self._lib.set_many, count, keys, values, byref(chosen)))

    def delete_many(self, keys: Iterable[Bytes]) -> int:
        """Deletes many keys atomically, and returns how many of them existed."""
        count, named = self._keys_of(several(keys))
        deleted = ctypes.c_uint64()
        if count > 0:
            self._check(self._change(self._lib.del_many, count, named, None, byref(deleted)))
        return deleted.value

    def _keys_of(self, keys: Iterable[Bytes]) -> tuple[int, Any]:
        rows = [(key, len(key), self._number) for key in map(to_bytes, keys)]
        return len(rows), (lib.Key * len(rows))(*(lib.Key(*row) for row in rows))
