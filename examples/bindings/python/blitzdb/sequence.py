"""Lists, as sequences with the methods of a deque."""

from __future__ import annotations

import operator
import sys
from collections.abc import Iterable, Iterator, MutableSequence
from typing import Any, SupportsIndex, overload

from .collection import TYPES, Collection, gather, make_range, names, ranks, sized
from .errors import CONDITION_FAILED, NOT_FOUND, OUT_OF_RANGE
from .library import Range
from .terms import Bytes, End, Only, if_text, in_bits, several, term, to_bytes


def _index(index: SupportsIndex) -> int:
    """Clamps an index to 64 bits. No list is that long."""
    return max(-sys.maxsize, min(operator.index(index), sys.maxsize))


def _only(index: int) -> Range:
    return make_range(**ranks(_index(index), _index(index)))


def _ends(part: slice) -> tuple[int, int, int]:
    """Returns start, stop and step without knowing the length. With a negative step, both count from the tail."""
    step = 1 if part.step is None else _index(part.step)
    if step == 0:
        raise ValueError("slice step cannot be zero")
    turn = lambda index: -1 - index if step < 0 else index
    start = 0 if part.start is None else turn(_index(part.start))
    stop = sys.maxsize if part.stop is None else turn(_index(part.stop))
    return start, _index(stop), step


class List(Collection, MutableSequence[bytes]):
    """A list of elements. Slicing it returns a Python list."""

    _TYPE = TYPES["list"]

    def __iter__(self) -> Iterator[bytes]:
        return (one.data for one in self._range(None))

    def __reversed__(self) -> Iterator[bytes]:
        return (one.data for one in self._range(make_range(reverse=True)))

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, (list, List)):
            return NotImplemented
        return len(self) == len(other) and self[:] == other[:]

    @overload
    def __getitem__(self, index: int) -> bytes:
        ...

    @overload
    def __getitem__(self, index: slice) -> list[bytes]:
        ...

    def __getitem__(self, index: int | slice) -> bytes | list[bytes]:
        if not isinstance(index, slice):
            return self._one(self._range, index)
        start, stop, step = _ends(index)
        which = make_range(step < 0, limit=None if stop else 0, **ranks(start, stop - 1))
        return [one.data for one in self._range(which)][:: abs(step)]

    def __setitem__(self, index: int | slice, value: Any) -> None:
        if isinstance(index, slice):
            self._replace(index, [to_bytes(one) for one in several(value)])
        elif not self._is_ok(self._try("list_set", _index(index), *sized(value)), NOT_FOUND, OUT_OF_RANGE):
            raise IndexError("list index out of range")

    def __delitem__(self, index: int | slice) -> None:
        if isinstance(index, slice):
            self._replace(index, None)
        elif self._missed(self._write("collection_take", self._TYPE, _only(index), None, None).removed):
            raise IndexError("list index out of range")

    def _one(self, get: Any, index: int) -> bytes:
        for one in get(_only(index)):
            return one.data
        raise IndexError("list index out of range")

    def _replace(self, part: slice, items: list[bytes] | None) -> None:
        start, stop, step = _ends(part)
        if step == 1:
            self._write("list_splice", start, stop, *names(items or ()))
            return
        with self._alone() as alone:
            indexes = range(len(alone))[:: -1 if step < 0 else 1][start : stop : abs(step)]
            if items is None:
                for index in sorted(indexes, reverse=True):
                    del alone[index]
            elif len(items) != len(indexes):
                raise ValueError(f"there are {len(items)} elements for an extended slice of {len(indexes)}")
            for index, item in zip(indexes, items or ()):
                alone[index] = item

    def copy(self) -> list[bytes]:
        return self[:]

    def index(self, item: Any, start: int = 0, stop: int = sys.maxsize) -> int:
        if not isinstance(item, (str, bytes)) or min(start, stop) < 0:
            return self[:].index(if_text(item), start, stop)
        for index in self.find(item, scan_max=_index(stop)):
            if start <= index < stop:
                return index
        raise ValueError(f"{item!r} is not in the list")

    def find(self, item: Bytes, *, rank: int = 1, scan_max: int = 0) -> list[int]:
        """Returns the indexes of an element from its `rank`-th match on; a negative rank searches from the tail.
        With `scan_max`, at most that many elements are compared."""
        search = (*sized(self.key), *sized(item), in_bits(rank), in_bits(scan_max, 64), self._lib.pack_list_index)
        status, shown = gather(self._place, self._lib.list_find, search)
        self._is_ok(status)
        return [int(one.score) for one in shown]

    def count(self, item: Any) -> int:
        return len(self.find(item)) if isinstance(item, (str, bytes)) else self[:].count(item)

    def __contains__(self, item: object) -> bool:
        return self.count(item) > 0

    def append(self, item: Bytes) -> None:
        self.push([item])

    def appendleft(self, item: Bytes) -> None:
        self.push([item], End.HEAD)

    def extend(self, items: Iterable[Bytes]) -> None:
        self.push(items)

    def extendleft(self, items: Iterable[Bytes]) -> None:
        self.push(items, End.HEAD)

    def push(self, items: Iterable[Bytes], end: End | str = End.TAIL, *, only: Only | str = Only(0)) -> int:
        """Adds the items in order, and returns the length. With only="existing", an absent key is not created."""
        return self._write("list_push_many", term(End, end), *names(items), term(Only, only)).length

    def insert(self, index: int, item: Bytes) -> None:
        self[index:index] = [item]

    def insert_beside(self, pivot: Bytes, item: Bytes, side: End | str = End.HEAD) -> bool:
        """Inserts next to the first element that equals the pivot. Returns False if there is none."""
        status = self._try("list_insert", term(End, side), *sized(pivot), *sized(item), None)
        return self._is_ok(status, NOT_FOUND, CONDITION_FAILED)

    def pop(self, index: int = -1) -> bytes:
        return self._one(self._take, index)

    def popleft(self) -> bytes:
        return self.pop(0)

    def pop_many(self, count: int, end: End | str = End.TAIL) -> list[bytes]:
        """Removes and returns up to `count` elements from one end."""
        return [one.data for one in self._take(make_range(term(End, end) == End.TAIL, limit=count))]

    def remove(self, item: Bytes) -> None:
        if self._missed(self.discard(item, 1)):
            raise ValueError(f"{item!r} is not in the list")

    def discard(self, item: Bytes, count: int = 0) -> int:
        """Removes equal elements and returns their number: all, the first `count`, or the last ones if it is negative.
        """
        return self._write("list_remove", in_bits(count), *sized(item)).removed

    def trim(self, first: int, last: int) -> None:
        """Keeps only the elements from `first` to `last`, inclusive."""
        self._write("list_trim", _index(first), _index(last))

    def move(self, to: List | Bytes, end: End | str = End.HEAD, to_end: End | str = End.TAIL) -> bytes | None:
        """Moves an element to another list or within this one, and returns it, or None if the list is empty."""
        moved = self._show(self._lib.list_move, term(End, end), *self._key_of(to), term(End, to_end))
        return next((one.data for one in moved), None)

    def rotate(self, steps: int = 1) -> None:
        steps = operator.index(steps)
        end, to_end = (End.TAIL, End.HEAD) if steps > 0 else (End.HEAD, End.TAIL)
        with self._alone() as alone:
            alone.push(alone.pop_many(abs(steps) % (len(alone) or 1), end), to_end)

    def reverse(self) -> None:
        with self._alone() as alone:
            alone[:] = alone[::-1]
