"""Geospatial data: members of a sorted set that have a position on the earth."""

from __future__ import annotations

import ctypes
import math
import struct
from collections.abc import Iterable
from ctypes import byref, c_char_p, c_double, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, NamedTuple

from . import library as lib
from .collection import TYPES, Outcome, gather, names, sized
from .containers import Named
from .terms import Bytes, Only, Pairs, Point, in_bits, number_of, pairs_of, point_of, term

GEO_FLAGS = {"box": 1, "nearest_first": 2, "farthest_first": 4, "any": 8, "store_distance": 16}
UNITS = {"m": 1, "km": 1000, "ft": 0.3048, "mi": 1609.34}  # in metres, as in Redis
HASH_BYTES = 12


@lib.declared_as("blitzdb_geo_point")
class _Point(ctypes.Structure):
    _fields_ = [("longitude", c_double), ("latitude", c_double)]


@lib.declared_as("blitzdb_geo_member")
class _Member(ctypes.Structure):
    _fields_ = [("data", c_char_p), ("size", c_size_t), ("point", _Point), ("distance", c_double), ("score", c_double)]


@lib.declared_as("blitzdb_geo_query")
class _Query(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("center", _Point),
        ("member", c_char_p),
        ("member_size", c_size_t),
        ("radius", c_double),
        ("width", c_double),
        ("height", c_double),
        ("unit_m", c_double),
        ("limit", c_uint64),
        ("flags", c_uint32),
        ("work_max", c_uint32),
        ("math", c_void_p),
    ]


class GeoMember(NamedTuple):
    name: bytes
    point: Point
    distance: float  #: from the center, in the unit of the search


def _query(
    center: Point | Bytes, *, radius: float | None = None, box: tuple[float, float] | None = None, unit: str = "m",
    limit: int | None = None, reverse: bool = False, any: bool = False,
) -> _Query:
    if (radius is None) == (box is None):
        raise TypeError("an area needs either radius or box=(width, height)")
    if limit == 0:
        raise ValueError("limit is at least 1; leave it out to get all members")
    query = _Query(ctypes.sizeof(_Query), radius=radius or 0, unit_m=number_of(UNITS, unit, "unit"), limit=in_bits(limit or 0, 64))
    query.width, query.height = box or (0, 0)
    query.flags = GEO_FLAGS["farthest_first" if reverse else "nearest_first"]
    query.flags |= GEO_FLAGS["box"] * (box is not None) | GEO_FLAGS["any"] * bool(any)
    if isinstance(center, (tuple, list)):
        query.center = _Point(*point_of(center))
    else:
        query.member, query.member_size = sized(center)
    return query


class Geo(Named):
    """Members with positions: `towns["Bern"] = (7.45, 46.95)`. A point is (longitude, latitude) in degrees, and is
    stored to about 0.6 metres. A unit is "m", "km", "ft" or "mi". The key is a sorted set."""

    _TYPE = TYPES["sorted_set"]

    def __getitem__(self, member: Bytes) -> Point:
        point = self.get(member)
        if point is None:
            raise KeyError(member)
        return point

    def __setitem__(self, member: Bytes, point: Point) -> None:
        self.mset([(member, point)])

    def __delitem__(self, member: Bytes) -> None:
        self._remove(member)

    def get(self, member: Bytes) -> Point | None:
        return self.mget([member])[0]

    def mget(self, members: Iterable[Bytes]) -> list[Point | None]:
        count, named = names(members)
        points = (_Point * count)()
        self._ask(self._lib.geo_positions, count, named, points)
        return [None if math.isnan(one.longitude) else (one.longitude, one.latitude) for one in points]

    def mset(self, items: Pairs[Point], *, only: Only | str = Only(0)) -> Outcome:
        """Adds or moves the members for which `only` holds. A point outside of the map raises OutOfRangeError."""
        members = [_Member(*sized(name), _Point(*point_of(point))) for name, point in pairs_of(items)]
        return self._write("geo_add", len(members), (_Member * len(members))(*members), term(Only, only))

    def distance(self, first: Bytes, second: Bytes, *, unit: str = "m") -> float | None:
        """Returns the distance between two members, or None if one is absent."""
        metres, factor = c_double(), number_of(UNITS, unit, "unit")
        return metres.value / factor if self._ask(self._lib.geo_distance, *sized(first), *sized(second), byref(metres)) else None

    def geohash(self, member: Bytes) -> str | None:
        """Returns the standard geohash of a member, or None if it is absent."""
        point, text = self.get(member), ctypes.create_string_buffer(HASH_BYTES)
        if point is None:
            return None
        self._is_ok(self._lib.geo_hash(byref(_Point(*point)), text))
        return text.value.decode()

    def search(
        self, center: Point | Bytes, *, radius: float | None = None, box: tuple[float, float] | None = None,
        unit: str = "m", limit: int | None = None, reverse: bool = False, any: bool = False,
    ) -> list[GeoMember]:
        """Returns the members in a circle or in a box of (width, height), nearest first unless `reverse` is set.

        The center is a point or a member; a member that is absent raises NotFoundError. With `any`, the search stops
        at the first `limit` matches, which need not be the nearest.
        """
        query = _query(center, radius=radius, box=box, unit=unit, limit=limit, reverse=reverse, any=any)
        status, shown = gather(self._place, self._lib.geo_search, (*sized(self.key), byref(query), self._lib.pack_geo_member), (None,))
        self._is_ok(status)
        return [GeoMember(one.data, struct.unpack("=dd", one.value), one.score) for one in shown]  # type: ignore[arg-type]

    def store(self, source: Geo | Bytes, center: Point | Bytes, *, distances: bool = False, **area: Any) -> int:
        """Replaces this key with the results of `source.search(center, **area)`, and returns their number. With
        `distances`, the scores are the distances; read them with as_sorted_set()."""
        query, done = _query(center, **area), lib.Outcome()
        query.flags |= GEO_FLAGS["store_distance"] * bool(distances)
        self._is_ok(self._place._change(self._lib.geo_store, self._keys([source])[1], self._target(), byref(query), done))
        return done.length
