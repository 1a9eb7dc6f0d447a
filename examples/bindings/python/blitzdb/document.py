"""JSON documents, whose parts are read and changed by path."""

from __future__ import annotations

import ctypes
import json
from collections.abc import Iterator
from ctypes import byref, c_char_p, c_int64, c_size_t, c_uint32
from typing import Any, NamedTuple

from . import library as lib
from .collection import Keyed, gather, names, sized
from .errors import CONDITION_FAILED, INVALID, NOT_FOUND, OK, WRONG_TYPE
from .terms import Only, in_bits, term

JSON_OPERATIONS = {
    "lengths": 1, "children": 2, "texts": 4, "find": 6, "set": 16, "merge": 17, "delete": 18, "clear": 19, "toggle": 20,
    "increment": 21, "multiply": 22, "concat": 23, "append": 24, "insert": 25, "pop": 26, "trim": 27,
}
KINDS = ("null", "boolean", "integer", "integer", "number", "string", "array", "object")  # by blitzdb_json_kind
_MISSING = object()


@lib.declared_as("blitzdb_json_error")
class _Problem(ctypes.Structure):
    _fields_ = [
        ("problem", c_uint32), ("argument", c_uint32), ("offset", c_size_t), ("line", c_size_t), ("column", c_size_t),
        ("message", c_char_p),
    ]


@lib.declared_as("blitzdb_json_request")
class _Request(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t), ("operation", c_uint32), ("flags", c_uint32), ("path", c_char_p), ("path_size", c_size_t),
        ("count", c_size_t), ("values", ctypes.POINTER(lib.Element)), ("start", c_int64), ("stop", c_int64),
        ("indent", c_char_p), ("newline", c_char_p), ("space", c_char_p),
    ]


class _Match(NamedTuple):
    """A packed value; see blitzdb_pack_json_value()."""

    name: bytes
    kind: str
    is_skipped: bool
    data: bytes
    is_true: bool
    result: int


def _matches(shown: Iterator[Any]) -> list[_Match]:
    return [
        _Match(head.data, KINDS[int(head.score)], bool(head.expire_at_ms), body.data, any(body.value), body.expire_at_ms)
        for head, body in zip(shown, shown)
    ]


def _encode(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))


class Document(Keyed):
    """A JSON document. Values are those of the module json, and a path is a JSONPath, such as "$.items[0].price".

    A write changes every match of the path to whose kind it applies. A method returns the result for the first of
    those, or None if the path matches nothing. It raises WrongTypeError if all matches have another kind.
    """

    def get(self, path: str = "$", default: Any = None) -> Any:
        """Returns the first value that the path matches, or the default."""
        return next((json.loads(match.data) for match in self._run("texts", path)), default)

    def get_all(self, path: str) -> list[Any]:
        """Returns all values that the path matches."""
        return [json.loads(match.data) for match in self._run("texts", path)]

    def set(self, path: str, value: Any, *, only: Only | str | None = None) -> bool:
        """Stores the document ("$"), replaces values or adds a member. Returns False if `only` has prevented that."""
        flags = 0 if only is None else term(Only, only)
        return self._is_ok(self._call("set", path, (value,), flags=flags)[0], *([NOT_FOUND, CONDITION_FAILED] if flags else []))

    def merge(self, path: str, patch: Any) -> None:
        """Applies a merge patch (RFC 7396), in which None removes a member."""
        self._is_ok(self._call("merge", path, (patch,))[0])

    def delete(self, path: str = "$") -> int:
        """Removes values and returns their number. Removing the root removes the key."""
        return sum(not match.is_skipped for match in self._run("delete", path))

    def clear(self, path: str = "$") -> int:
        """Empties arrays and objects, and sets numbers to 0. Returns the number of changed values."""
        return sum(not match.is_skipped for match in self._run("clear", path))

    def increment(self, path: str, delta: float = 1) -> Any:
        """Adds to a number, and returns the sum."""
        return self._value("increment", path, delta)

    def multiply(self, path: str, factor: float) -> Any:
        """Multiplies a number, and returns the product."""
        return self._value("multiply", path, factor)

    def toggle(self, path: str) -> bool | None:
        """Negates a boolean, and returns the new one."""
        match = self._first("toggle", path)
        return None if match is None else match.is_true

    def concat(self, path: str, text: str) -> int | None:
        """Appends to a string, and returns its new size in bytes."""
        return self._result("concat", path, text)

    def append(self, path: str, *values: Any) -> int | None:
        """Appends to an array, and returns its new length."""
        return self._result("append", path, *values)

    def insert(self, path: str, index: int, *values: Any) -> int | None:
        """Inserts before an index of an array, and returns its new length."""
        return self._result("insert", path, *values, start=in_bits(index))

    def pop(self, path: str, index: int = -1) -> Any:
        """Removes and returns the element of an array that is nearest to the index, or None if the array is empty."""
        return self._value("pop", path, start=in_bits(index))

    def trim(self, path: str, first: int, last: int) -> int | None:
        """Keeps the elements of an array from `first` to `last`, inclusive, and returns its new length."""
        return self._result("trim", path, start=in_bits(first), stop=in_bits(last))

    def find(self, path: str, value: Any) -> int | None:
        """Returns the first index of a value in an array, or None."""
        index = self._result("find", path, value)
        return None if index == -1 else index

    def length(self, path: str = "$") -> int | None:
        """Returns the number of children of an array or an object, or the bytes of a string."""
        match = self._first("lengths", path, kinds=("string", "array", "object"))
        return None if match is None else match.result

    def names(self, path: str = "$") -> list[str] | None:
        """Returns the names of the members of the first match, which must be an object."""
        found = self._run("children", path)
        if self._choose("names", found[:1], ("object",)) is None:
            return None
        return [child.name.decode() for child in found[1 : 1 + found[0].result]]

    def type(self, path: str = "$") -> str | None:
        """Returns "null", "boolean", "integer", "number", "string", "array" or "object"."""
        return next((match.kind for match in self._run("lengths", path)), None)

    def __getitem__(self, path: str) -> Any:
        value = self.get(path, _MISSING)
        if value is _MISSING:
            raise KeyError(path)
        return value

    def __setitem__(self, path: str, value: Any) -> None:
        self.set(path, value)

    def __delitem__(self, path: str) -> None:
        if self.delete(path) == 0 and self._place._what != "batch":
            raise KeyError(path)

    def __contains__(self, path: str) -> bool:
        return self.type(path) is not None

    def _call(self, name: str, path: str, values: tuple, *, flags: int = 0, **bounds: int) -> tuple[int, list[_Match]]:
        """Returns the status and the matches of an operation. A batch has no matches, and refuses what only returns data."""
        operation, problem = JSON_OPERATIONS[name], _Problem()
        request = _Request(ctypes.sizeof(_Request), operation, flags, *sized(path), *names(map(_encode, values)), **bounds)
        writes, given = operation >= JSON_OPERATIONS["set"], (*sized(self.key), byref(request))
        function = self._lib.json_update if writes else self._lib.json_read
        shown: Iterator[Any] = iter(())
        if writes and name != "pop" and self._place._what == "batch":
            status = self._place._change(function, *given, None, None, byref(problem))
        else:
            status, shown = gather(self._place, function, (*given, self._lib.pack_json_value), (byref(problem),))
        if status == INVALID and problem.problem:
            raise self._lib.error(status, reason=b"%s at offset %d" % (problem.message, problem.offset))
        return status, _matches(shown) if status == OK else []

    def _run(self, name: str, path: str, *values: Any, **bounds: int) -> list[_Match]:
        status, found = self._call(name, path, values, **bounds)
        self._is_ok(status, NOT_FOUND)
        return found

    def _choose(self, name: str, found: list[_Match], kinds: tuple[str, ...]) -> _Match | None:
        chosen = next((match for match in found if not match.is_skipped and match.kind in kinds), None)
        if found and chosen is None:
            raise self._lib.error(WRONG_TYPE, reason=f"{name} does not apply to a JSON {found[0].kind}".encode())
        return chosen

    def _first(self, name: str, path: str, *values: Any, kinds: tuple[str, ...] = KINDS, **bounds: Any) -> _Match | None:
        return self._choose(name, self._run(name, path, *values, **bounds), kinds)

    def _result(self, name: str, path: str, *values: Any, **bounds: Any) -> int | None:
        match = self._first(name, path, *values, **bounds)
        return None if match is None else match.result

    def _value(self, name: str, path: str, *values: Any, **bounds: Any) -> Any:
        match = self._first(name, path, *values, **bounds)
        return json.loads(match.data) if match is not None and match.data else None
