"""The words that calls are made of: when a write is safe, what a set depends on, bytes, and many of them in one piece."""

from __future__ import annotations

import ctypes
import difflib
import enum
import inspect
import os
import struct
from array import array
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, TypeVar, Union

from .errors import INVALID, InvalidError
from .library import SetOptions

T = TypeVar("T")
Bytes = Union[bytes, bytearray, memoryview, str]  #: a str stands for its UTF-8
Pairs = Union[Mapping[Any, T], Iterable[tuple[Bytes, T]]]  #: keys or names, each with a value
Point = tuple[float, float]  #: longitude and latitude, in degrees
ABSENT = 0xFFFFFFFF  # the size of a value that is not there
_HEAD = struct.Struct("=IIq")  # of an entry that a scan found: key size, value size, expiry


class Durability(enum.IntEnum):
    """When a write is safe."""

    DEFAULT = 0
    NONE = 1  #: logged, never synced on its own
    INTERVAL = 2  #: on disk within `sync_interval_ms`, if there is a background thread or you call pump()
    ALWAYS = 3  #: on disk before the call returns


class Eviction(enum.IntEnum):
    """What goes at the memory limit."""

    NONE = 0
    ALLKEYS_LRU = 1
    VOLATILE_LRU = 2
    ALLKEYS_RANDOM = 3
    VOLATILE_RANDOM = 4
    VOLATILE_TTL = 5
    ALLKEYS_LFU = 6
    VOLATILE_LFU = 7


class Condition(enum.IntEnum):
    """When a set takes place."""

    ANY = 0
    ABSENT = 1
    PRESENT = 2
    EQUAL = 3
    NOT_EQUAL = 4


class Only(enum.IntFlag):
    """Conditions for writing an element, a score or the expiry of a field. Combine them with `|`."""

    NEW = 1  #: only if there is none yet
    EXISTING = 2
    GREATER = 4  #: only if greater than the current score or expiry
    LESS = 8


class FieldResult(enum.IntEnum):
    """The result of changing the expiry of one field."""

    ABSENT = -2
    NO_EXPIRY = -1  #: it had no expiry to remove
    REFUSED = 0
    CHANGED = 1
    REMOVED = 2  #: the time is in the past


class End(enum.IntEnum):
    """An end of a list."""

    HEAD = 0
    TAIL = 1


class Combination(enum.IntEnum):
    """How sets are combined."""

    UNION = 0
    INTERSECTION = 1
    DIFFERENCE = 2


class Aggregate(enum.IntEnum):
    """How the scores that one member has in several sources are combined."""

    SUM = 0
    MIN = 1
    MAX = 2
    COUNT = 3


def term(kind: type[enum.Enum], given: int | str) -> int:
    """Returns the number of an enum member, which may be given by its name, such as "allkeys-lru"."""
    if not isinstance(given, str):
        return in_bits(given, 32)
    names = {one.name.lower().replace("_", "-"): one.value for one in kind}
    return number_of(names, given, kind.__name__.lower())


def number_of(names: Mapping[str, T], given: str, what: str) -> T:
    if given not in names:
        raise ValueError(f"there is no {what} {given!r}; there are {', '.join(names)}")
    return names[given]


def no_such_option(call: Callable[..., object], name: str, more: Iterable[str]) -> str:
    """What to say about an option that a call does not have: the nearest, and all there are."""
    parameters = inspect.signature(call).parameters.values()
    names = [one.name for one in parameters if one.kind is one.KEYWORD_ONLY] + list(more)
    near = difflib.get_close_matches(name, names, 1)
    guess = f": did you mean {near[0]}?" if near else ""
    return f"{call.__name__}() has no option {name}{guess} (the options are {', '.join(names)})"


def to_path(path: Any) -> bytes:
    encoded = os.fsencode(path)
    if 0 in encoded:
        raise InvalidError(INVALID, "INVALID", "a path must not contain a zero byte")
    return encoded


def to_bytes(data: Bytes) -> bytes:
    """Returns bytes unchanged, text as UTF-8, and a copy of a bytearray or memoryview."""
    if isinstance(data, bytes):
        return data
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, (bytearray, memoryview)):
        return bytes(data)
    raise TypeError(f"keys and values are bytes or str, not {type(data).__name__}")


def if_text(item: Any) -> Any:
    """Encodes a str that will be compared with stored bytes. Any other object is returned unchanged."""
    return item.encode() if isinstance(item, str) else item


def several(items: Iterable[T]) -> Iterable[T]:
    """Refuses a single str or bytes where a list is needed, because it would be taken for a list of its characters."""
    if isinstance(items, str) or (isinstance(items, (bytes, bytearray)) and items):
        raise TypeError(f"a list is needed here, as in [{items!r:.40}], not a single {type(items).__name__}")
    return items


def pairs_of(items: Pairs[T]) -> list[tuple[Bytes, T]]:
    """Returns the items of a mapping, or the given pairs as a list."""
    if isinstance(items, Mapping):
        return list(items.items())
    pairs = list(items)
    if str in map(type, pairs):
        raise TypeError("a mapping or a list of (key, value) pairs is needed here, not a list of str")
    return pairs


def in_bits(number: int, bits: int = 63) -> int:
    """The number, which must fit: ctypes would cut it off. 63: a signed one, 32: one that is not."""
    low = -(1 << 63) if bits == 63 else 0
    if not low <= number < 1 << bits:
        raise OverflowError(f"{number} is out of range")
    return number


def point_of(point: Point) -> array:
    """Returns the two doubles of a point."""
    if not isinstance(point, (tuple, list)) or len(point) != 2:
        raise TypeError(f"a point is (longitude, latitude), not {point!r:.60}")
    return array("d", point)


def pack(items: Iterable[Bytes]) -> tuple[bytes, array]:
    """The bytes of all one behind the other, and their sizes."""
    parts = [item if type(item) is bytes else to_bytes(item) for item in several(items)]
    return b"".join(parts), array("I", map(len, parts))


def unpack(values: bytes, sizes: array) -> list[bytes | None]:
    result: list[bytes | None] = []
    at = 0
    for size in sizes:
        if size == ABSENT:
            result.append(None)
        else:
            result.append(values[at : at + size])
            at += size
    return result


def unpack_entries(packed: bytes) -> Iterator[tuple[bytes, bytes, int]]:
    at = 0
    while at < len(packed):
        key_size, value_size, expire_at_ms = _HEAD.unpack_from(packed, at)
        key_at = at + _HEAD.size
        value_at = key_at + key_size
        end = value_at + value_size
        yield packed[key_at:value_at], packed[value_at:end], expire_at_ms
        at = (end + 7) & ~7


def address(numbers: array) -> int:
    return numbers.buffer_info()[0]


def comparison(expected: Bytes | None, unless: Bytes | None) -> tuple[Condition, bytes]:
    """Returns the condition and the value for whichever of the two options is given."""
    if unless is None and expected is not None:
        return Condition.EQUAL, to_bytes(expected)
    if expected is None and unless is not None:
        return Condition.NOT_EQUAL, to_bytes(unless)
    raise TypeError("give either expected or unless, not both")


def set_options(
    ttl_ms: int | None = None,
    expire_at_ms: int | None = None,
    keep_ttl: bool = False,
    condition: Condition | str = Condition.ANY,
    expected: Bytes | None = None,
    durability: Durability | str = Durability.DEFAULT,
    unless: Bytes | None = None,
) -> SetOptions:
    options = SetOptions(struct_size=ctypes.sizeof(SetOptions))
    options.condition, options.durability = term(Condition, condition), term(Durability, durability)
    options.ttl_ms = in_bits(ttl_ms or 0)
    if ttl_ms is not None and options.ttl_ms <= 0:
        raise InvalidError(INVALID, "INVALID", f"ttl_ms is {ttl_ms}: it is 1 at least; without it the key stays")
    options.expire_at_ms = in_bits(expire_at_ms or 0)
    options.keep_ttl = keep_ttl
    if expected is not None or unless is not None:
        if options.condition == Condition.ABSENT or (options.condition == Condition.PRESENT and unless is not None):
            raise TypeError("give either condition or a value to compare with, not both")
        options.condition, compared = comparison(expected, unless)
        options.expected, options.expected_size = compared, len(compared)
    return options
