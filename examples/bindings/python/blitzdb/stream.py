"""Streams of entries that are ordered by id, and their consumer groups."""

from __future__ import annotations

import struct
from collections.abc import Iterable, Iterator, Mapping
from ctypes import Structure, byref, c_char_p, c_int64, c_size_t, c_uint64, sizeof
from itertools import islice
from typing import Any, NamedTuple

from . import library as lib
from .collection import TYPES, Counted, elements, gather, sized
from .errors import CONDITION_FAILED, NOT_FOUND
from .terms import Bytes, in_bits, to_bytes

STREAM_FLAGS = {
    "existing": 1, "given_id": 2, "max_length": 8, "min_id": 16, "again": 512, "at_end": 1024, "reverse": 32768,
    "up_to": 65536, "keep_counters": 131072,
}
ALL = (1 << 64) - 1

Id = tuple[int, int]  # milliseconds and sequence
Entry = tuple[Id, dict[bytes, bytes]]


class StreamInfo(NamedTuple):
    length: int
    added: int  #: the number of entries that were ever added
    groups: int
    first_id: Id
    last_id: Id
    max_removed_id: Id


class GroupInfo(NamedTuple):
    last_id: Id
    entries_read: int  #: -1 if it is unknown
    lag: int  #: the number of new entries, or -1 if it is unknown
    consumers: int
    pending: int


class ConsumerInfo(NamedTuple):
    seen_ms: int
    active_ms: int  #: -1 if the consumer has never received an entry
    pending: int


class Pending(NamedTuple):
    id: Id
    consumer: bytes
    delivered_ms: int
    deliveries: int


@lib.declared_as("blitzdb_stream_info")
class _Info(Structure):
    _fields_ = [(name, lib.StreamId if name.endswith("_id") else c_uint64) for name in StreamInfo._fields]


@lib.declared_as("blitzdb_stream_consumer")
class _Consumer(Structure):
    _fields_ = [("name", c_char_p), ("name_size", c_size_t), ("seen_ms", c_int64), ("active_ms", c_int64), ("pending", c_uint64)]


def stream_id(given: Id | None) -> lib.StreamId:
    ms, sequence = given or (0, 0)
    return lib.StreamId(in_bits(ms, 64), in_bits(sequence, 64))


def _ids(ids: Iterable[Id]) -> tuple[int, Any]:
    listed = list(map(stream_id, ids))
    return len(listed), (lib.StreamId * len(listed))(*listed)


def _reader(group: Bytes, consumer: Bytes | None) -> lib.StreamReader:
    return lib.StreamReader(*sized(group), *((None, 0) if consumer is None else sized(consumer)))


def _flags(**given: object) -> int:
    return sum(STREAM_FLAGS[name] for name, value in given.items() if value is not None and value is not False)


def _options(id: Id | None, max_length: int | None, min_id: Id | None) -> lib.StreamOptions:
    flags = _flags(given_id=id, max_length=max_length, min_id=min_id)
    return lib.StreamOptions(sizeof(lib.StreamOptions), flags, 0, stream_id(id), stream_id(min_id), in_bits(max_length or 0, 64))


def entries_of(shown: Iterator[Any]) -> Iterator[Entry]:
    """Reads what blitzdb_pack_stream_entry() has packed."""
    for head in shown:
        ms, sequence = struct.unpack("=QQ", head.data)
        yield (ms, sequence), {one.data: one.value for one in islice(shown, int(head.score))}


class Stream(Counted):
    """A stream. An entry is its id and a dict of its fields. A missing group raises NotFoundError."""

    _TYPE = TYPES["stream"]

    def __iter__(self) -> Iterator[Entry]:
        return iter(self.range())

    def append(
        self, fields: Mapping[Any, Bytes], *, id: Id | None = None, max_length: int | None = None, min_id: Id | None = None
    ) -> Id:
        """Adds an entry, then trims. An id that is not greater than the last raises ConditionFailedError."""
        rows = elements(sized(name) + sized(value) for name, value in fields.items())
        made = self._revise("stream_add", *rows, _options(id, max_length, min_id)).id
        return made.ms, made.sequence

    def range(self, min: Id | None = None, max: Id | None = None, *, reverse: bool = False, limit: int = ALL) -> list[Entry]:
        """Returns a range of entries. Both bounds are inclusive."""
        span = lib.StreamSpan(sizeof(lib.StreamSpan), _flags(reverse=bool(reverse), up_to=max), 0, stream_id(min), stream_id(max))
        return self._entries(self._lib.stream_range, limit, span)

    def trim(self, *, max_length: int | None = None, min_id: Id | None = None) -> int:
        """Removes the oldest entries, and returns their number."""
        return self._revise("stream_trim", _options(None, max_length, min_id)).removed

    def create_group(self, group: Bytes, *, at_end: bool = False) -> bool:
        """Creates a group, and the stream if needed. Returns False if the group exists. With `at_end`, the group reads
        only future entries.
        """
        made = lib.StreamGroup(*sized(group), entries_read=-1)
        return self._is_ok(self._try("stream_create_group", made, _flags(at_end=bool(at_end))), CONDITION_FAILED)

    def read_group(self, group: Bytes, consumer: Bytes, *, limit: int = ALL, again: bool = False) -> list[Entry]:
        """Returns the group's new entries and makes them pending. With `again`, returns the consumer's pending entries.
        """
        delivery = lib.StreamDelivery(sizeof(lib.StreamDelivery), _flags(again=bool(again)))
        return self._entries(self._lib.stream_deliver, limit, _reader(group, to_bytes(consumer)), delivery)

    def acknowledge(self, group: Bytes, ids: Iterable[Id]) -> int:
        """Acknowledges entries, and returns how many of them were pending."""
        return self._revise("stream_acknowledge", *sized(group), *_ids(ids), 0, None).settled

    def delete(self, ids: Iterable[Id]) -> int:
        """Removes entries, and returns how many of them existed."""
        return self._revise("stream_remove", *_ids(ids), 0, None).removed

    def info(self) -> StreamInfo | None:
        """Returns the counters and ids of the stream, or None if it does not exist."""
        info = _Info()
        if not self._ask(self._lib.stream_describe, byref(info)):
            return None
        ids = ((one.ms, one.sequence) for one in (info.first_id, info.last_id, info.max_removed_id))
        return StreamInfo(info.length, info.added, info.groups, *ids)

    def set_last_id(self, id: Id) -> bool:
        """Sets the id that new entries must exceed. Returns False if an entry has or had a greater id."""
        info = _Info(added=ALL, last_id=stream_id(id))
        return self._is_ok(self._try("stream_set_ids", byref(info), _flags(existing=True, keep_counters=True)), CONDITION_FAILED)

    def set_group(self, group: Bytes, last_id: Id | None) -> None:
        """Sets the id after which a group continues to read. None is the end of the stream."""
        made = lib.StreamGroup(*sized(group), stream_id(last_id), entries_read=-1)
        self._is_ok(self._try("stream_set_group", made, _flags(at_end=last_id is None)))

    def delete_group(self, group: Bytes) -> bool:
        """Removes a group with its consumers. Returns False if it does not exist."""
        return self._is_ok(self._try("stream_remove_group", *sized(group)), NOT_FOUND)

    def create_consumer(self, group: Bytes, consumer: Bytes) -> bool:
        """Returns False if the consumer exists."""
        return self._is_ok(self._try("stream_create_consumer", *sized(group), byref(_Consumer(*sized(consumer)))), CONDITION_FAILED)

    def delete_consumer(self, group: Bytes, consumer: Bytes) -> bool:
        """Removes a consumer, whose entries are then no longer pending. Returns False if it does not exist."""
        return self._is_ok(self._try("stream_remove_consumer", _reader(group, to_bytes(consumer)), None), CONDITION_FAILED)

    def groups(self) -> dict[bytes, GroupInfo]:
        rows = self._list("stream_list_groups", self._lib.pack_stream_group, "=QQqqQQ", None, 0)
        return {name: GroupInfo(numbers[:2], *numbers[2:]) for name, numbers in rows}

    def consumers(self, group: Bytes) -> dict[bytes, ConsumerInfo]:
        rows = self._list("stream_list_consumers", self._lib.pack_stream_consumer, "=qqQ", _reader(group, None))
        return {name: ConsumerInfo(*numbers) for name, numbers in rows}

    def pending(
        self, group: Bytes, consumer: Bytes | None = None, *, min: Id | None = None, limit: int = ALL, min_idle_ms: int = 0
    ) -> list[Pending]:
        """Returns the unacknowledged entries of a group, or of one consumer, in the order of their ids."""
        span = lib.StreamSpan(sizeof(lib.StreamSpan), min=stream_id(min), limit=in_bits(limit, 64), min_idle_ms=in_bits(min_idle_ms))
        rows = self._list("stream_list_pending", self._lib.pack_stream_pending, "=QQqQ", _reader(group, consumer), span) if limit else []
        return [Pending(numbers[:2], name, *numbers[2:]) for name, numbers in rows]

    def claim(self, group: Bytes, consumer: Bytes, ids: Iterable[Id], *, min_idle_ms: int = 0) -> list[Entry]:
        """Transfers pending entries to a consumer, and returns them. A removed entry has no fields."""
        delivery = lib.StreamDelivery(sizeof(lib.StreamDelivery), min_idle_ms=in_bits(min_idle_ms))
        return self._entries(self._lib.stream_claim, ALL, _reader(group, to_bytes(consumer)), *_ids(ids), delivery)

    def auto_claim(
        self, group: Bytes, consumer: Bytes, *, min_idle_ms: int = 0, start: Id | None = None, limit: int = 100
    ) -> tuple[Id, list[Entry]]:
        """Claims idle entries from `start` on. Returns the next `start`, which is (0, 0) at the end, and the entries."""
        if limit < 1:
            raise ValueError("the limit is at least 1")
        delivery = lib.StreamDelivery(
            sizeof(lib.StreamDelivery), limit=in_bits(limit, 32), start=stream_id(start), min_idle_ms=in_bits(min_idle_ms)
        )
        done = lib.StreamOutcome()
        shown = self._show(self._lib.stream_claim, _reader(group, to_bytes(consumer)), 0, None, delivery, behind=(done,))
        return (done.id.ms, done.id.sequence), list(entries_of(shown))

    def _list(self, name: str, pack: Any, layout: str, *arguments: Any) -> list[tuple[bytes, Any]]:
        """Returns the name and the numbers of each group, consumer or pending entry that a call lists."""
        status, shown = gather(self._place, getattr(self._lib, name), (*sized(self.key), *arguments, pack), (None,))
        self._is_ok(status)
        return [(one.data, struct.unpack(layout, one.value)) for one in shown]

    def _revise(self, name: str, *arguments: Any) -> lib.StreamOutcome:
        done = lib.StreamOutcome()
        self._is_ok(self._try(name, *arguments, done))
        return done

    def _entries(self, function: Any, limit: int, *arguments: Any) -> list[Entry]:
        if limit == 0:  # to the library, 0 would mean all
            return []
        arguments[-1].limit = in_bits(limit, 64)
        return list(entries_of(self._show(function, *arguments)))
