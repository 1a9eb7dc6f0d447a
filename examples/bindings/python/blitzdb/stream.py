"""Streams of entries that are ordered by id, and their consumer groups."""

from __future__ import annotations

import struct
from collections.abc import Iterable, Iterator, Mapping
from ctypes import sizeof
from itertools import islice
from typing import Any

from . import library as lib
from .collection import TYPES, Counted, elements, sized
from .errors import CONDITION_FAILED
from .terms import Bytes, in_bits

STREAM_FLAGS = {"given_id": 2, "max_length": 8, "min_id": 16, "again": 512, "at_end": 1024, "reverse": 32768, "up_to": 65536}
ALL = (1 << 64) - 1

Id = tuple[int, int]  # milliseconds and sequence
Entry = tuple[Id, dict[bytes, bytes]]


def stream_id(given: Id | None) -> lib.StreamId:
    ms, sequence = given or (0, 0)
    return lib.StreamId(in_bits(ms, 64), in_bits(sequence, 64))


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
        return self._entries(self._lib.stream_deliver, limit, lib.StreamReader(*sized(group), *sized(consumer)), delivery)

    def acknowledge(self, group: Bytes, ids: Iterable[Id]) -> int:
        """Acknowledges entries, and returns how many of them were pending."""
        listed = list(map(stream_id, ids))
        array = (lib.StreamId * len(listed))(*listed)
        return self._revise("stream_acknowledge", *sized(group), len(listed), array, 0, None).settled

    def _revise(self, name: str, *arguments: Any) -> lib.StreamOutcome:
        done = lib.StreamOutcome()
        self._is_ok(self._try(name, *arguments, done))
        return done

    def _entries(self, function: Any, limit: int, *arguments: Any) -> list[Entry]:
        if limit == 0:  # to the library, 0 would mean all
            return []
        arguments[-1].limit = in_bits(limit, 64)
        return list(entries_of(self._show(function, *arguments)))
