"""Ordered keys, secondary indexes and queries. Names are text; keys and words are returned as bytes."""

from __future__ import annotations

import ctypes
import struct
from array import array
from collections.abc import Iterable, Iterator, Mapping
from ctypes import c_size_t, c_uint32, c_void_p
from itertools import islice
from typing import Any, NamedTuple, Union

from . import library as lib
from .collection import TYPES, WALK_STEP, Element, gather, sized
from .errors import CONDITION_FAILED, NOT_FOUND, UNSUPPORTED
from .place import Place
from .terms import Bytes, Point, in_bits, number_of, point_of, several, to_bytes

KEY_FLAGS = {"reverse": 1, "without_low": 2, "without_high": 4, "with_values": 8}
FIELD_KINDS = {"word": 1, "number": 2, "text": 3, "point": 4, "vector": 5}
FIELD_FLAGS = {
    "unique": 1, "ignore_case": 2, "unsorted": 4, "no_stem": 8, "index_empty": 16, "approximate": 32, "float16": 64,
    "bfloat16": 128, "float64": 256,
}
FORMATS = {"signed": 1, "unsigned": 2, "floating": 3}
METRICS = {"l2": 1, "inner": 2, "cosine": 3}
INDEX_FLAGS = {"background": 1, "replace": 2, "skip_existing": 4}
DATUM_KINDS = {"integer": 1, "unsigned": 2, "real": 3, "bytes": 4}
TESTS = {
    "equal": 1, "range": 2, "prefix": 3, "within": 4, "present": 5, "and": 6, "or": 7, "not": 8, "fuzzy": 9, "pattern": 10,
    "optional": 11, "weight": 12,
}
FILTER_FLAGS = {"above": 1, "below": 2, "verbatim": 4}
QUERY_FLAGS = {"ranked": 2, "exact": 4}
SEARCH_FLAGS = {"verbatim": 4}
SCORERS = {"bm25": 0, "bm25-tanh": 1, "bm25-norm": 2, "tfidf": 3, "tfidf-docnorm": 4, "dismax": 5, "constant": 6}
COLUMN_KINDS = {"field": 0, "value": 1, "distance": 2, "group": 3, "count": 4, "sum": 5, "min": 6, "max": 7, "avg": 8, "tag": 9}
COLUMN_KINDS.update(score=10, highlight=11)
COLUMN_KINDS.update(least=6, greatest=7, mean=8)  # the names in 0.1.1

Vector = Union[Bytes, array, list[float]]  #: a list stands for 32-bit floats
Datum = Union[int, float, Vector, Point, None]
Parameter = Union[int, float, Vector]


@lib.declared_as("blitzdb_search_parameter")
class _Parameter(ctypes.Structure):
    _fields_ = [("name", lib.Slice), ("value", lib.Slice)]


@lib.declared_as("blitzdb_search_options")
class _TextOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("parameters", ctypes.POINTER(_Parameter)),
        ("parameter_count", c_size_t),
        ("dialect", c_uint32),
        ("flags", c_uint32),
        ("error_offset_out", c_void_p),
        ("text_fields", c_void_p),
        ("text_field_count", c_size_t),
        ("conditions", c_void_p),
        ("condition_count", c_size_t),
        ("declaration", c_void_p),
    ]


class Field(NamedTuple):
    """A field of an index. The members are those of blitzdb_field."""

    kind: str  #: "word", "number", "text", "point" or "vector"
    offset: int | None = None  #: if set, the index covers structs
    size: int = 0
    format: str | None = None  #: "signed", "unsigned" or "floating"; of a vector "l2", "inner" or "cosine"
    unique: bool = False
    ignore_case: bool = False
    unsorted: bool = False
    separator: Bytes = b"\0"
    source: str | None = None  #: the name in a hash, or the path in a JSON document
    weight: float = 1  #: how much a word of this text counts in a score
    no_stem: bool = False
    index_empty: bool = False
    dimensions: int = 0  #: of a vector, instead of `size`
    approximate: bool = False  #: the search for the nearest vectors is much faster, but may miss a few
    float16: bool = False
    bfloat16: bool = False
    float64: bool = False


class IndexInfo(NamedTuple):
    fields: dict[str, str]  #: the kind of each field
    keys: int
    entries: int
    memory_bytes: int
    percent: int  #: the progress of the build


class Column(NamedTuple):
    """A column of a query's result."""

    kind: str  #: "field", "value", "distance", "score", "highlight"; or "group", "count", "sum", "min", "max", "avg"; or "tag" alone
    field: str | None = None
    order: int = 0  #: 1 sorts ascending and -1 descending; 2 and -2 break ties


class Rows(list[tuple[Any, ...]]):
    """The rows of a result. Each has the key and then the columns; the row of a group has no key."""

    total: int | None = None  #: the rows before offset and limit, if requested


class Filter:
    """A predicate on keys. where() creates one, and `&`, `|` and `~` combine them."""

    def __init__(self, test: str, *parts: Filter, has_none: bool = False, **members: Any) -> None:
        self._test, self._parts, self._members = test, parts, members
        self._has_none: bool = has_none or any(part._has_none for part in parts)  # an operand was given as None

    def __and__(self, other: Filter) -> Filter:
        return self._join("and", other)

    def __or__(self, other: Filter) -> Filter:
        return self._join("or", other)

    def __invert__(self) -> Filter:
        return Filter("not", self)

    def optional(self) -> Filter:
        """Returns a filter that every key passes. The keys that pass this one get a higher score."""
        return Filter("optional", self)

    def weighted(self, weight: float) -> Filter:
        """Returns this filter with its score multiplied."""
        return Filter("weight", self, value=_datum(float(weight)))

    def __bool__(self) -> bool:
        raise TypeError("filters are combined with &, | and ~")

    def _join(self, test: str, other: Filter) -> Filter:
        """Joins two filters, and flattens a chain of one operator, because the library limits the depth."""
        if not isinstance(other, Filter):
            return NotImplemented
        return Filter(test, *(part for one in (self, other) for part in (one._parts if one._test == test else [one])))

    def _encode(self) -> lib.Filter:
        made = lib.Filter(TESTS[self._test], **self._members)
        made.parts, made.part_count = _array(lib.Filter, (part._encode() for part in self._parts))
        return made


def where(field: str, *, verbatim: bool = False, **test: Datum) -> Filter:
    """Returns a filter on one field. Give `equal`, or `prefix`, or `pattern`, or `fuzzy` with up to 3 `edits`, or bounds
    (`min` or `above`, `max` or `below`), or `near` with `within`. Without any of these, the filter matches keys that
    have the field. With `verbatim`, words are not stemmed.
    """
    named = ("equal", "prefix", "pattern", "fuzzy", "within")
    kind = next((name for name in named if name in test), "range" if test else "present")
    if any(isinstance(value, list) for name, value in test.items() if name != "near"):
        raise TypeError("only `near` takes a list, which is a vector; combine alternatives with |")
    if kind == "fuzzy":
        test.setdefault("edits", 1)
    flags = _flags(FILTER_FLAGS, above="above" in test, below="below" in test, verbatim=verbatim)
    ends = ("above" if "above" in test else "min", "below" if "below" in test else "max")
    names = {"range": ends, "within": ("near", "within"), "fuzzy": ("fuzzy", "edits")}.get(kind, (kind, ""))
    has_none = any(operand is None for operand in test.values())
    value, upper = (_datum(test.pop(name, None)) for name in names)
    if test:
        raise TypeError(f"where() cannot take {', '.join(test)} here. {where.__doc__}")
    return Filter(kind, has_none=has_none, flags=flags, field=_name(field), value=value, upper=upper)


def _flags(table: dict[str, int], **given: object) -> int:
    return sum(flag for name, flag in table.items() if given[name])


def _array(kind: Any, items: Iterable[Any]) -> tuple[Any, int]:
    listed = list(items)
    return (kind * len(listed))(*listed), len(listed)


def _name(name: str | None) -> bytes | None:
    if name is not None and (not isinstance(name, str) or "\0" in name):
        raise TypeError(f"a name is text without a zero, not {name!r}")
    return None if name is None else name.encode(errors="surrogateescape")


def _text(shown: Element) -> str:
    return shown.data.decode(errors="surrogateescape")


def _slice(data: Vector | Point) -> lib.Slice:
    if isinstance(data, tuple):
        data = point_of(data)
    elif isinstance(data, list):
        data = array("f", data)
    return lib.Slice(*sized(data.tobytes() if isinstance(data, array) else data))


def _datum(given: Datum) -> lib.Datum:
    if isinstance(given, float):
        return lib.Datum(DATUM_KINDS["real"], real=given)
    if isinstance(given, int):
        kind, bits = ("integer", 63) if given < 1 << 63 else ("unsigned", 64)
        return lib.Datum(DATUM_KINDS[kind], in_bits(given, bits))
    return lib.Datum() if given is None else lib.Datum(DATUM_KINDS["bytes"], bytes=_slice(given))


def _value(shown: Element) -> Datum:
    """Converts the packed value of a column according to its kind; see blitzdb_pack_row()."""
    (integer,) = struct.unpack("q", shown.value)
    return (None, integer, integer % (1 << 64), shown.score, shown.data)[shown.expire_at_ms]


def _field(name: str, it: Field) -> lib.Field:
    format = number_of(METRICS if it.kind == "vector" else FORMATS, it.format, "format") if it.format else 0
    size = it.size or it.dimensions * (8 if it.float64 else 2 if it.float16 or it.bfloat16 else 4)
    return lib.Field(
        _name(name), number_of(FIELD_KINDS, it.kind, "kind"), format, in_bits(it.offset or 0, 32), in_bits(size, 32),
        _flags(FIELD_FLAGS, **it._asdict()), ord(to_bytes(it.separator)), _name(it.source),
    )


def _column(given: Column | str) -> lib.Column:
    kind, field, order = Column("field", given) if isinstance(given, str) else given
    in_bits(abs(order), 31)
    return lib.Column(_name(field), number_of(COLUMN_KINDS, kind, "kind"), order)


def _text_options(parameters: Mapping[str, Parameter], dialect: int, verbatim: bool) -> Any:
    given = (
        _Parameter(_slice(name), _slice(str(value) if isinstance(value, (int, float)) else value))
        for name, value in parameters.items()
    )
    flags = _flags(SEARCH_FLAGS, verbatim=verbatim)
    return ctypes.byref(_TextOptions(ctypes.sizeof(_TextOptions), *_array(_Parameter, given), in_bits(dialect, 32), flags))


class Queries(Place):
    """The methods of a Database that find keys by their order or by their contents."""

    def keep_order(self, on: bool = True) -> None:
        """Turns the key order of this keyspace on or off. It is off after every open."""
        self._check(self._call(self._lib.order_set, bool(on)))

    def ordered(
        self, prefix: Bytes | None = None, *, low: Bytes | None = None, high: Bytes | None = None,
        after: Bytes | None = None, without_low: bool = False, without_high: bool = False, reverse: bool = False,
        limit: int | None = None, keys_only: bool = False,
    ) -> Iterator[tuple[bytes, bytes, int]]:
        """Iterates like scan(), but in order, and returns no key twice. A collection has an empty value."""
        ends = [part for end in (prefix, low, high, after) for part in ((None, 0) if end is None else sized(end))]
        flags = _flags(KEY_FLAGS, reverse=reverse, without_low=without_low, without_high=without_high, with_values=not keys_only)
        span = lib.KeyRange(ctypes.sizeof(lib.KeyRange), *ends, flags=flags)
        for left in range(1 << 64 if limit is None else in_bits(limit, 64), 0, -WALK_STEP):
            span.limit = min(left, WALK_STEP)
            status, shown = gather(self, self._lib.order_scan, (span, self._lib.pack_scan_entry), (None,))
            if status == UNSUPPORTED:
                raise self._lib.error(status, None, b"call keep_order() after opening the database")
            self._check(status)
            found = [(one.data, one.value, one.expire_at_ms) for one in shown]
            yield from found
            if len(found) < WALK_STEP:
                return
            span.after, span.after_size = sized(found[-1][0])

    def create_index(
        self, name: str, fields: Mapping[str, Field | str], *, prefixes: Iterable[Bytes] = (), replace: bool = False,
        background: bool = False, json: bool = False, language: str | None = None, filter: str | None = None,
        skip_existing: bool = False,
    ) -> bool:
        """Creates and builds an index. Returns False if the name is taken. A field may be given as just its kind.

        With `json` it covers JSON documents instead of hashes. Text is stemmed in the `language`, such as "english",
        which needs libstemmer. `filter` is an expression that a key must satisfy, such as "@age >= 18".
        """
        whole = {field: Field(it) if isinstance(it, str) else it for field, it in fields.items()}
        held = TYPES["json" if json else "hash" if all(it.offset is None for it in whole.values()) else "string"]
        flags = _flags(INDEX_FLAGS, replace=replace, background=background, skip_existing=skip_existing)
        index = lib.Index(
            ctypes.sizeof(lib.Index), _name(name), held, flags,
            *_array(lib.Slice, map(_slice, several(prefixes))), *_array(lib.Field, map(_field, whole, whole.values())),
            weights=_array(ctypes.c_double, (it.weight for it in whole.values()))[0], language=_name(language), filter=_name(filter),
        )
        detail = lib.ErrorDetail()
        return self._check(self._call(self._lib.index_create, index, detail), CONDITION_FAILED, detail=detail)

    def drop_index(self, name: str) -> bool:
        """Drops an index and keeps its keys. Returns False if there is no such index."""
        return self._check(self._call(self._lib.index_drop, _name(name)), NOT_FOUND)

    def delete_where(self, index: str, where: Filter | None) -> int:
        """Deletes the keys of an index that pass a filter, or all of them with None, one by one. Returns their number."""
        if where is not None and not isinstance(where, Filter):
            raise TypeError("delete_where() takes a Filter or None")
        if where is not None and where._has_none:  # An open end would delete too much.
            raise TypeError("an operand of the filter is None: give delete_where() a value for it, or leave it out")
        detail, count = lib.ErrorDetail(), ctypes.c_uint64()
        chosen = None if where is None else ctypes.pointer(where._encode())
        query = lib.Query(ctypes.sizeof(lib.Query), _name(index), chosen, error=ctypes.pointer(detail))
        self._check(self._call(self._lib.query_del, query, None, None, ctypes.byref(count)), detail=detail)
        return count.value

    def indexes(self) -> dict[str, IndexInfo]:
        """Returns the indexes of this keyspace by name."""
        status, shown = gather(self, self._lib.index_describe, (None, self._lib.pack_index))
        self._check(status)
        kinds, found = {number: kind for kind, number in FIELD_KINDS.items()}, {}
        for head in shown:
            fields = {_text(one): kinds[one.score] for one in islice(shown, int(head.score))}
            found[_text(head)] = IndexInfo(fields, *struct.unpack("4Q", head.value))
        return found

    def index_failures(self, name: str) -> dict[str, int]:
        """Returns for each field how often the index has met a malformed value, such as a vector of the wrong size."""
        status, shown = gather(self, self._lib.index_describe, (_name(name), self._lib.pack_index))
        self._check(status)
        return {_text(one): one.expire_at_ms for one in islice(shown, 1, None)}

    def query(
        self, index: str, where: Filter | str | None = None, *, columns: Iterable[Column | str] = (), offset: int = 0,
        limit: int | None = None, total: bool = False, near: Vector | Point = b"", near_field: str | None = None,
        nearest: int = 0, timeout_ms: int = 0, effort: int = 0, parameters: Mapping[str, Parameter] | None = None,
        dialect: int = 0, verbatim: bool = False, scorer: str = "bm25", highlight: tuple[Bytes, Bytes] = ("<b>", "</b>"),
        exact: bool = False, breadth: int = 0, keys: Iterable[Bytes] | None = None,
    ) -> Rows:
        """Executes a query on a consistent read view. A column may be given as just the name of its field.

        `where` is a Filter, or a query in the language of FT.SEARCH, such as "@city:{$city} @age:[18 +inf]". The
        `parameters` give the value of each `$name` in that text; they are never read as syntax.

        A search for words returns the best matches first, unless a column or `nearest` gives another order. A
        "highlight" column has the two parts of `highlight` around each matching word. An approximate vector field is
        searched further with a greater `breadth`, and completely with `exact`. With `keys`, only those keys are examined.
        """
        if not isinstance(where, str) and (parameters or dialect or verbatim):
            raise TypeError("parameters, dialect and verbatim are for a query that is given as text")
        if isinstance(columns, (str, Column)):
            raise TypeError("columns are a list")
        asked, count = _array(lib.Column, map(_column, columns))
        detail, counted = lib.ErrorDetail(), ctypes.c_uint64()
        query = lib.Query(
            ctypes.sizeof(lib.Query), _name(index), None if where is None or isinstance(where, str) else ctypes.pointer(where._encode()), asked,
            count, in_bits(offset, 64), in_bits(limit or 0, 64), _slice(near), _name(near_field), in_bits(nearest, 64),
            timeout_ms=in_bits(timeout_ms, 32), effort=in_bits(effort, 64),
            total_out=ctypes.pointer(counted) if total else None, error=ctypes.pointer(detail),
            flags=_flags(QUERY_FLAGS, ranked=True, exact=exact), scorer=number_of(SCORERS, scorer, "scorer"),
            breadth=in_bits(breadth, 32), highlight=(lib.Slice * 2)(*map(_slice, several(highlight))),
        )
        if keys is not None:
            query.keys, query.key_count = _array(lib.Slice, map(_slice, several(keys)))
        text = (*sized(where), _text_options(parameters or {}, dialect, verbatim)) if isinstance(where, str) else ()
        function = self._lib.search_run if text else self._lib.query_execute
        status, shown = gather(self, function, (query, *text, None if limit == 0 else self._lib.pack_row))
        self._check(status, detail=detail)
        first = 1 if count and COLUMN_KINDS["group"] <= asked[0].kind <= COLUMN_KINDS["tag"] else 0
        rows = Rows((head.data, *map(_value, islice(shown, count)))[first:] for head in shown)
        rows.total = counted.value if total else None
        return rows

    ask = query  #: the name of query() in 0.1.1
