"""Serializes one value of any type in the format of Redis's DUMP and RESTORE."""

from __future__ import annotations

import ctypes
from ctypes import byref, c_int64, c_size_t, c_uint32
from typing import Any

from . import library as lib
from .collection import sized
from .errors import CONDITION_FAILED
from .place import Place
from .terms import Bytes, set_options


@lib.declared_as("blitzdb_restore_options")
class _Options(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t), ("replace", c_uint32), ("reserved", c_uint32), ("ttl_ms", c_int64), ("expire_at_ms", c_int64)]


class Dumping(Place):
    def dump(self, key: Bytes) -> bytes | None:
        """Returns the serialized value of a key, without its expiry, or None if the key is absent."""
        def call(handle: int | None, *arguments: Any) -> int:
            return self._lib.dump(handle, *arguments, None)

        return self._fetch(call, *sized(key), None)

    def restore(
        self, key: Bytes, payload: Bytes, *, replace: bool = False, ttl_ms: int | None = None, expire_at_ms: int | None = None
    ) -> bool:
        """Gives a key the value of a dump. Returns False if the key exists and `replace` is not set."""
        expiry = set_options(ttl_ms, expire_at_ms)
        options = _Options(ctypes.sizeof(_Options), bool(replace), 0, expiry.ttl_ms, expiry.expire_at_ms)
        return self._check(self._change(self._lib.restore, *sized(key), *sized(payload), byref(options), None), CONDITION_FAILED)
