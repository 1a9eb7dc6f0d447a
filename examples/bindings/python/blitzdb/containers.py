"""The collections whose elements have names: hashes and sorted sets as mappings, sets as sets."""

from __future__ import annotations

import abc
import ctypes
import math
from collections.abc import ItemsView, Iterable, Iterator, MutableMapping, MutableSet, ValuesView
from collections.abc import Set as AbstractSet
from decimal import Decimal
from typing import Any, Generic, TypeVar, Union

from . import library as lib
from .collection import RANGE_FLAGS, RANGE_KINDS, TYPES, Collection, Element, Outcome, elements, names, ranks, sized
from .collection import increment_decimal, make_range
from .errors import BUFFER_TOO_SMALL, CONDITION_FAILED, NOT_FOUND
from .terms import Aggregate, Bytes, Combination, FieldResult, Only, Pairs, if_text, in_bits, pairs_of, several, term
from .terms import to_bytes

V = TypeVar("V")  # a value that is returned
W = TypeVar("W")  # a value that is accepted
Source = Union[Collection, Bytes]  #: a collection of the same keyspace, or its key
KEEP_EXPIRY = 16
EXPIRE_FROM_NOW = 16
_RAISE: Any = object()


class Named(Collection):
    def __iter__(self) -> Iterator[bytes]:
        return (one.data for one in self._walk())

    def __contains__(self, name: Any) -> bool:
        return next(self._find([name])) is not None

    def contains_many(self, items: Iterable[Bytes]) -> list[bool]:
        return [one is not None for one in self._find(items)]

    def delete_many(self, items: Iterable[Bytes]) -> int:
        """Deletes several elements, and returns how many of them existed."""
        return self._write("collection_remove", self._TYPE, *names(items)).removed

    def _remove(self, name: Bytes) -> None:
        if self._missed(self.delete_many([name])):
            raise KeyError(name)


class _Items(ItemsView):
    _mapping: _Map

    def __iter__(self) -> Iterator[Any]:
        return map(self._mapping._item, self._mapping._walk())

    def __contains__(self, item: Any) -> bool:
        name, value = item
        return super().__contains__((name, if_text(value)))


class _Values(ValuesView):
    _mapping: _Map

    def __iter__(self) -> Iterator[Any]:
        return (value for _, value in self._mapping.items())

    def __contains__(self, value: object) -> bool:
        return if_text(value) in iter(self)


class _Map(Named, MutableMapping[bytes, V], Generic[V, W]):
    """A mapping whose methods are atomic, even where MutableMapping would make several calls."""

    @abc.abstractmethod
    def _item(self, element: Element) -> tuple[bytes, V]:
        """Converts an element to an item of the mapping."""

    @abc.abstractmethod
    def _row(self, name: Bytes, value: W) -> tuple:
        """Converts an item to the members of a blitzdb_element, except for the expiry."""

    def _put(self, items: Any, flags: int = 0, expire_at_ms: int = 0) -> Outcome:
        rows = elements((*self._row(name, value), expire_at_ms) for name, value in pairs_of(items))
        return self._write("collection_add", self._TYPE, *rows, flags)

    def __getitem__(self, name: Bytes) -> V:
        found = next(self._find([name]))
        if found is None:
            raise KeyError(name)
        return self._item(found)[1]

    def __setitem__(self, name: Bytes, value: W) -> None:  # type: ignore[override]
        self._put([(name, value)])

    def __delitem__(self, name: Bytes) -> None:
        self._remove(name)

    def mget(self, items: Iterable[Bytes]) -> list[V | None]:
        """Reads several values atomically, with None for each absent name."""
        return [None if one is None else self._item(one)[1] for one in self._find(items)]

    def update(self, items: Pairs[W] = ()) -> None:  # type: ignore[override]
        self._put(items)

    def items(self) -> ItemsView[bytes, V]:
        return _Items(self)

    def values(self) -> ValuesView[V]:
        return _Values(self)

    def copy(self) -> dict[bytes, V]:
        """Reads the whole mapping atomically."""
        return dict(map(self._item, self._range(None)))

    def setdefault(self, name: Bytes, default: W) -> V:  # type: ignore[override]
        row = self._row(name, default)
        with self._alone() as alone:
            if row[0] not in alone:
                alone._write("collection_add", self._TYPE, *elements([row]), 0)
            return alone[row[0]]

    def pop(self, name: Bytes, default: Any = _RAISE) -> Any:
        name = to_bytes(name)
        with self._alone() as alone:
            value = alone.get(name, default)
            alone.delete_many([name])
        if value is _RAISE:
            raise KeyError(name)
        return value

    def popitem(self) -> tuple[bytes, V]:
        """Removes and returns a random item."""
        with self._alone() as alone:
            for name in alone.sample(1):
                return name, alone.pop(name)
        raise KeyError(f"{self!r} is empty")


class Hash(_Map[bytes, Bytes]):
    """A mapping from fields to values. Each field can have its own expiry."""

    _TYPE = TYPES["hash"]

    def _item(self, element: Element) -> tuple[bytes, bytes]:
        return element.data, element.value

    def _row(self, name: Bytes, value: Bytes) -> tuple:
        return (*sized(name), *sized(value), 0)

    def __contains__(self, name: Any) -> bool:
        """Unlike contains_many(), this does not copy the value."""
        status = self._place._call(self._lib.hash_get, *sized(self.key), *sized(name), None, 0, None)
        return status == BUFFER_TOO_SMALL or self._is_ok(status, NOT_FOUND)

    def mset(
        self,
        items: Pairs[Bytes],
        *,
        only: Only | str = Only(0),
        expire_at_ms: int = 0,
        keep_ttl: bool = False,
    ) -> Outcome:
        """Sets each field for which `only` holds."""
        return self._put(items, term(Only, only) | (KEEP_EXPIRY if keep_ttl else 0), in_bits(expire_at_ms))

    def set_and_expire(self, items: Pairs[Bytes], ttl_ms: int, *, only: Only | str = Only(0)) -> bool:
        """Sets all fields with one time to live. Returns False, and sets none, unless `only` holds for all of them."""
        rows = elements(self._row(name, value) for name, value in pairs_of(items))
        status = self._try("hash_set_and_expire", *rows, term(Only, only), in_bits(ttl_ms), EXPIRE_FROM_NOW, None)
        return self._is_ok(status, CONDITION_FAILED)

    def get_and_expire(self, fields: Iterable[Bytes], ttl_ms: int | None) -> list[bytes | None]:
        """Returns values as mget() does, and sets their time to live in the same step. None removes the expiry."""
        expiry = (0, 0) if ttl_ms is None else (in_bits(ttl_ms), EXPIRE_FROM_NOW)
        return [one and one.value for one in self._show(self._lib.hash_get_and_expire, *names(fields), *expiry)]

    def get_and_delete(self, fields: Iterable[Bytes]) -> list[bytes | None]:
        """Returns values as mget() does, and removes the fields in the same step."""
        return [one and one.value for one in self._show(self._lib.hash_get_and_del, *names(fields))]

    def increment(self, field: Bytes, delta: int = 1) -> int:
        """Adds to a decimal integer, and returns the sum. An absent field counts as 0."""
        result = ctypes.c_int64()
        self._is_ok(self._try("hash_increment", *sized(field), ctypes.c_int64(in_bits(delta)), result))
        return result.value

    def increment_double(self, field: Bytes, delta: float) -> float:
        result = ctypes.c_double()
        self._is_ok(self._try("hash_increment_double", *sized(field), ctypes.c_double(delta), result))
        return result.value

    def increment_decimal(self, field: Bytes, delta: Decimal | int | Bytes) -> Decimal:
        """Adds to a number with the precision and formatting of Redis's HINCRBYFLOAT, and returns the sum."""
        return increment_decimal(self._place, self._lib.hash_increment_decimal, *sized(self.key), *sized(field), delta=delta)

    def expire(self, fields: Iterable[Bytes], ttl_ms: int, *, only: Only | str = Only(0)) -> list[FieldResult]:
        """Makes fields expire after some milliseconds. `only` is a condition on the current expiry of each."""
        return self._expire(fields, ttl_ms, term(Only, only) | EXPIRE_FROM_NOW)

    def expire_at(self, fields: Iterable[Bytes], expire_at_ms: int, *, only: Only | str = Only(0)) -> list[FieldResult]:
        """Works like expire(), with a Unix time. 0 without `only` removes the expiry."""
        return self._expire(fields, expire_at_ms, term(Only, only))

    def persist(self, fields: Iterable[Bytes]) -> list[FieldResult]:
        return self.expire_at(fields, 0)

    def expire_times(self, fields: Iterable[Bytes]) -> list[int | None]:
        """Returns the expiry of each field as a Unix time: 0 if it has none, and None if the field is absent."""
        return [None if one is None else one.expire_at_ms for one in self._find(fields)]

    def _expire(self, fields: Iterable[Bytes], time_ms: int, flags: int) -> list[FieldResult]:
        count, named = names(fields)
        results = (ctypes.c_int32 * count)()
        self._write("hash_expire_at", count, named, in_bits(time_ms), flags, results)
        return [FieldResult(result) for result in results]


class _Members(Named):
    """The base of the types that have unions, intersections and differences."""

    def store(self, kind: Combination | str, *sources: Source, **scoring: Any) -> int:
        """Stores the "union", "intersection" or "difference" of the sources here, and returns its length."""
        count, keys, options = self._combination(kind, sources, **scoring)
        options.target = ctypes.pointer(self._target())
        done = lib.Outcome()
        self._is_ok(self._place._change(self._lib.combine, count, keys, options, None, None, done))
        return done.length

    def _combine(self, kind: str, others: Iterable[Source], **scoring: Any) -> Iterator[Element]:
        return self._gather(self._lib.combine, self._combination(kind, (self, *others), **scoring), (None,))

    def _combination(
        self,
        kind: Combination | str,
        sources: Iterable[Source],
        weights: Iterable[float] | None = None,
        aggregate: Aggregate | str = Aggregate.SUM,
    ) -> tuple[int, Any, lib.CombineOptions]:
        count, keys = self._keys(sources)
        options = lib.CombineOptions(ctypes.sizeof(lib.CombineOptions), type=self._TYPE)
        options.kind, options.aggregate = term(Combination, kind), term(Aggregate, aggregate)
        if weights is not None:
            factors = list(weights)
            if len(factors) != len(keys):
                raise ValueError(f"there are {len(factors)} weights for {len(keys)} sets")
            options.weights = (ctypes.c_double * len(keys))(*factors)
        return count, keys, options


def _encoded(operand: Any) -> Any:
    """Returns the other operand of a set operator with its text encoded, so that "a" and b"a" are one member."""
    if isinstance(operand, Collection) or not isinstance(operand, Iterable):
        return operand
    return set(map(if_text, several(operand)))


class Set(_Members, MutableSet[bytes]):
    """A set of distinct members. Its operators return a Python set."""

    _TYPE = TYPES["set"]
    _from_iterable = set

    def add(self, member: Bytes) -> None:
        self.update([member])

    def discard(self, member: Bytes) -> None:
        self.delete_many([member])

    def remove(self, member: Bytes) -> None:
        self._remove(member)

    def update(self, *members: Iterable[Bytes]) -> int:
        """Adds members, and returns how many of them are new."""
        return self._write("collection_add", self._TYPE, *names(one for many in members for one in several(many)), 0).added

    def pop(self) -> bytes:
        for member in self.pop_many(1):
            return member
        raise KeyError(f"{self!r} is empty")

    def pop_many(self, count: int) -> list[bytes]:
        """Removes and returns up to `count` random members."""
        return [one.data for one in self._show(self._lib.set_pop, in_bits(count, 64))]

    def move(self, to: Set | Bytes, member: Bytes) -> bool:
        """Moves a member to another set. Returns False if this set does not contain it."""
        return self._ask(self._lib.set_move, *self._key_of(to), *sized(member), None)

    def copy(self) -> set[bytes]:
        """Reads the whole set atomically."""
        return {one.data for one in self._range(None)}

    def union(self, *others: Source) -> set[bytes]:
        return {one.data for one in self._combine("union", others)}

    def intersection(self, *others: Source) -> set[bytes]:
        return {one.data for one in self._combine("intersection", others)}

    def difference(self, *others: Source) -> set[bytes]:
        return {one.data for one in self._combine("difference", others)}

    def _can_combine(self, other: object) -> bool:
        return isinstance(other, Set) and self._is_beside(other) and self._place._what == other._place._what

    def __or__(self, other: Any) -> Any:
        return self.union(other) if self._can_combine(other) else super().__or__(_encoded(other))

    def __and__(self, other: Any) -> Any:
        return self.intersection(other) if self._can_combine(other) else super().__and__(_encoded(other))

    def __sub__(self, other: Any) -> Any:
        return self.difference(other) if self._can_combine(other) else super().__sub__(_encoded(other))

    def __rsub__(self, other: Any) -> Any:
        return AbstractSet.__rsub__(self, _encoded(other))  # type: ignore[attr-defined]

    __ror__, __rand__ = __or__, __and__

    def __eq__(self, other: object) -> bool:
        return super().__eq__(_encoded(other) if isinstance(other, AbstractSet) else other)

    def __le__(self, other: Any) -> bool:
        return super().__le__(_encoded(other) if isinstance(other, AbstractSet) else other)

    def __lt__(self, other: Any) -> bool:
        return super().__lt__(_encoded(other) if isinstance(other, AbstractSet) else other)

    def __ixor__(self, members: Any) -> Set:  # type: ignore[override, misc]
        return super().__ixor__(_encoded(several(members)))  # type: ignore[return-value]

    def __ior__(self, members: Any) -> Set:  # type: ignore[override]
        self.update(members)
        return self

    def __isub__(self, members: Any) -> Set:
        self.delete_many(members)
        return self


class SortedSet(_Members, _Map[float, float]):
    """A mapping from members to scores, ordered by score and then by the bytes of the member."""

    _TYPE = TYPES["sorted_set"]

    def _item(self, element: Element) -> tuple[bytes, float]:
        return element.data, element.score

    def _row(self, name: Bytes, value: float) -> tuple:
        return (*sized(name), None, 0, ctypes.c_double(value))

    def _walk(self) -> Iterator[Element]:
        return self._range(None)  # the library's cursor iteration is unordered

    def __reversed__(self) -> Iterator[bytes]:
        return (one.data for one in self._range(make_range(reverse=True)))

    def mset(self, items: Pairs[float], *, only: Only | str = Only(0)) -> Outcome:
        """Sets each score for which `only` holds."""
        return self._put(items, term(Only, only))

    def increment(self, member: Bytes, delta: float = 1, *, only: Only | str = Only(0)) -> float | None:
        """Adds to a score, and returns the sum, or None if `only` did not hold. An absent member counts as 0."""
        score = ctypes.c_double()
        status = self._try("sorted_set_increment", *sized(member), ctypes.c_double(delta), term(Only, only), score, None)
        return score.value if self._is_ok(status, CONDITION_FAILED) else None

    def rank(self, member: Bytes, *, reverse: bool = False) -> int | None:
        """Returns the number of members before this one (after it with `reverse`), or None if it is absent."""
        rank = ctypes.c_uint64()
        return rank.value if self._ask(self._lib.sorted_set_rank, *sized(member), reverse, rank, None) else None

    def by_rank(self, first: int = 0, last: int = -1, *, reverse: bool = False) -> Range:
        """Selects by rank, with inclusive bounds. With `reverse`, ranks count from the greatest score."""
        return Range(self, reverse=reverse, **ranks(first, last))

    def by_score(
        self, min: float = -math.inf, max: float = math.inf, *, reverse: bool = False, without_min: bool = False,
        without_max: bool = False,
    ) -> Range:
        return self._between("score", without_min, without_max, reverse=reverse, min_score=min, max_score=max)

    def by_bytes(
        self, min: Bytes | None = None, max: Bytes | None = None, *, reverse: bool = False, without_min: bool = False,
        without_max: bool = False,
    ) -> Range:
        """Selects by member, for members that ascend with their ranks. None leaves an end open."""
        ends: dict[str, Any] = {}
        for name, end in (("min", min), ("max", max)):
            ends[name], ends[name + "_size"] = (None, 0) if end is None else sized(end)
        return self._between("bytes", without_min, without_max, reverse=reverse, **ends)

    def _between(self, kind: str, without_min: bool, without_max: bool, **fields: Any) -> Range:
        flags = RANGE_FLAGS["without_min"] * bool(without_min) | RANGE_FLAGS["without_max"] * bool(without_max)
        return Range(self, kind=RANGE_KINDS[kind], flags=flags, **fields)

    def pop_min(self, count: int = 1) -> list[tuple[bytes, float]]:
        return Range(self, limit=count).take()

    def pop_max(self, count: int = 1) -> list[tuple[bytes, float]]:
        return Range(self, limit=count, reverse=True).take()

    def union(self, *others: Source, **scoring: Any) -> dict[bytes, float]:
        """Returns the union with other sorted sets, or with sets, whose members have the score 1. The options are
        `weights`, one for each source starting with this one, and `aggregate`: "sum", "min", "max" or "count".
        intersection() and store() accept them too.
        """
        return dict(map(self._item, self._combine("union", others, **scoring)))

    def intersection(self, *others: Source, **scoring: Any) -> dict[bytes, float]:
        return dict(map(self._item, self._combine("intersection", others, **scoring)))

    def difference(self, *others: Source) -> dict[bytes, float]:
        return dict(map(self._item, self._combine("difference", others)))


class Range:
    """A range of a sorted set, as pairs of a member and its score. It is evaluated each time it is used."""

    def __init__(self, of: SortedSet, **fields: Any) -> None:
        self._of = of
        self._fields = fields
        self._which = make_range(**fields)

    def page(self, offset: int = 0, limit: int | None = None) -> Range:
        """Returns the same range without its first `offset` members, and with at most `limit` of the rest."""
        return Range(self._of, **{**self._fields, "offset": offset, "limit": limit})

    def __iter__(self) -> Iterator[tuple[bytes, float]]:
        return map(self._of._item, self._of._range(self._which))

    def __len__(self) -> int:
        count = ctypes.c_uint64()
        self._of._ask(self._of._lib.collection_range, self._of._TYPE, self._which, None, None, count)
        return count.value

    def take(self) -> list[tuple[bytes, float]]:
        """Removes the members, and returns them."""
        return list(map(self._of._item, self._of._take(self._which)))

    def clear(self) -> int:
        """Removes the members, and returns their number."""
        return self._of._write("collection_take", self._of._TYPE, self._which, None, None).removed

    def store(self, to: SortedSet | Bytes) -> int:
        """Replaces another key with a sorted set of these members, and returns their number."""
        of, done = self._of, lib.Outcome()
        _, target = of._keys([to])
        of._is_ok(of._place._change(of._lib.sorted_set_store_range, of._target(), target, self._which, done))
        return done.length
