"""HyperLogLogs: estimates of the number of distinct elements."""

from __future__ import annotations

import ctypes
from collections.abc import Iterable
from ctypes import byref

from .collection import Keyed, names
from .terms import Bytes


class HyperLogLog(Keyed):
    """A string of at most 12 KiB in the format of Redis. Its estimates have a standard error of 0.81 %."""

    def add(self, element: Bytes) -> bool:
        """Returns True if the estimate may have changed."""
        return self.update([element])

    def update(self, elements: Iterable[Bytes]) -> bool:
        """Adds many elements, and returns True if the estimate may have changed."""
        changed = ctypes.c_int()
        self._is_ok(self._try("hyperloglog_add", *names(elements), None, byref(changed)))
        return bool(changed.value)

    def count(self, *others: HyperLogLog | Bytes) -> int:
        """Estimates the number of distinct elements in this HyperLogLog, or in its union with others."""
        count = ctypes.c_uint64()
        if others:
            self._is_ok(self._place._call(self._lib.hyperloglog_count_union, *self._keys((self, *others)), None, byref(count)))
        else:
            self._ask(self._lib.hyperloglog_count, byref(count))
        return count.value

    def merge(self, *sources: HyperLogLog | Bytes) -> None:
        """Adds the elements of other HyperLogLogs."""
        self._is_ok(self._place._change(self._lib.hyperloglog_merge, *self._keys(sources), self._target(), None, None))
