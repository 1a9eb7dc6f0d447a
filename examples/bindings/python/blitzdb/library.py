"""The shared library: where it is found, and what of it is called. Nothing here knows what a database is."""

from __future__ import annotations

import ctypes
import os
from collections.abc import Callable
from ctypes import POINTER, c_char, c_char_p, c_double, c_int, c_int32, c_int64, c_size_t, c_uint, c_uint32, c_uint64
from ctypes import c_void_p
from typing import TYPE_CHECKING, Any, TypeVar

from .errors import BY_STATUS, CLOSED, INVALID, INVALID_TEXT, ClosedError, Error, LibraryError

__version__ = "0.1.2"  # the BlitzDB version that this binding came with
VERSION = (0, 1, 2)  #: the oldest library that has everything this binding uses
NAME = "libblitzdb.so.0.1"  #: the same in every version
T = TypeVar("T")


class Key(ctypes.Structure):
    _fields_ = [("data", c_char_p), ("size", c_size_t), ("keyspace", c_uint)]


class ErrorDetail(ctypes.Structure):
    _fields_ = [("status", c_int), ("system_errno", c_int), ("text", c_char * 512)]


class Options(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("flags", c_uint32),
        ("durability", c_uint32),
        ("sync_interval_ms", c_uint32),
        ("eviction", c_uint32),
        ("memory_limit_bytes", c_uint64),
        ("background", c_uint32),
        ("snapshot_interval_s", c_uint32),
        ("snapshot_min_changes", c_uint64),
        ("snapshot_log_bytes", c_uint64),
        ("shard_count", c_uint32),
        ("reserved", c_uint32),
        ("log_segment_bytes", c_uint64),
        ("log_buffer_bytes", c_uint64),
        ("env", c_void_p),
        ("log", c_void_p),
        ("log_user", c_void_p),
        ("log_level", c_uint32),
        ("reserved2", c_uint32),
        ("error", POINTER(ErrorDetail)),
        ("progress", c_void_p),
        ("progress_user", c_void_p),
        ("recovery_threads", c_uint32),
        ("reserved3", c_uint32),
        ("compact_hash_length", c_uint32),
        ("compact_hash_size", c_uint32),
        ("compact_set_length", c_uint32),
        ("compact_set_size", c_uint32),
        ("keyspaces", c_uint32),
        ("reserved4", c_uint32),
        ("stem", c_void_p),
        ("stem_user", c_void_p),
        ("codec", c_void_p),
    ]


class SetOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("condition", c_uint32),
        ("durability", c_uint32),
        ("ttl_ms", c_int64),
        ("expire_at_ms", c_int64),
        ("keep_ttl", c_uint32),
        ("reserved", c_uint32),
        ("expected", c_char_p),
        ("expected_size", c_size_t),
        ("old_value_out", POINTER(c_void_p)),
        ("old_size_out", POINTER(c_size_t)),
    ]


class ScanOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("pattern", c_char_p),
        ("pattern_size", c_size_t),
        ("count", c_size_t),
        ("flags", c_uint32),
        ("reserved", c_uint32),
    ]


class SectionOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("keys", POINTER(Key)),
        ("key_count", c_size_t),
        ("watches", c_void_p),
        ("watch_count", c_size_t),
        ("kind", c_uint32),
        ("whole", c_uint32),
    ]


class StatsInfo(ctypes.Structure):
    _fields_ = [("struct_size", c_size_t)] + [
        (name, kind)
        for kind, names in (
            (c_uint64, "keys keys_with_expiry memory_bytes entry_bytes arena_bytes table_bytes log_buffer_bytes"),
            (c_uint64, "writes expired evicted log_position written_position durable_position log_bytes syncs"),
            (c_uint64, "snapshots changes_since_snapshot"),
            (c_int64, "last_snapshot_ms"),
            (c_int32, "last_snapshot_status"),
            (c_uint32, "snapshot_running log_enabled"),
            (c_int32, "log_status"),
            (c_uint64, "recovered_entries recovered_records truncated_bytes snapshot_took_ms snapshot_entries"),
            (c_uint64, "snapshot_entries_total snapshot_bytes snapshot_bytes_total last_snapshot_took_ms"),
            (c_uint64, "last_snapshot_bytes expired_fields watched_keys lazy_free_pending lazy_free_finished"),
        )
        for name in names.split()
    ]


class KeyInfo(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("value_size", c_uint64),
        ("memory_bytes", c_uint64),
        ("expire_at_ms", c_int64),
        ("use", c_uint32),
        ("reserved", c_uint32),
        ("is_compact", c_uint32),
        ("is_intset", c_uint32),
    ]


class Element(ctypes.Structure):
    _fields_ = [
        ("data", c_char_p),
        ("size", c_size_t),
        ("value", c_char_p),
        ("value_size", c_size_t),
        ("score", c_double),
        ("expire_at_ms", c_int64),
    ]


class PackedElements(ctypes.Structure):
    _fields_ = [("db", c_void_p), ("data", POINTER(c_char)), ("size", c_size_t), ("room", c_size_t), ("status", c_int)]


class Outcome(ctypes.Structure):
    _fields_ = [(name, c_uint64) for name in ("added", "updated", "removed", "length")]


class Range(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("kind", c_uint32),
        ("flags", c_uint32),
        ("first", c_int64),
        ("last", c_int64),
        ("min_score", c_double),
        ("max_score", c_double),
        ("min", c_char_p),
        ("min_size", c_size_t),
        ("max", c_char_p),
        ("max_size", c_size_t),
        ("offset", c_uint64),
        ("limit", c_uint64),
    ]


class CombineOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("kind", c_uint32),
        ("type", c_uint32),
        ("aggregate", c_uint32),
        ("reserved", c_uint32),
        ("weights", POINTER(c_double)),
        ("limit", c_uint64),
        ("target", POINTER(Key)),
        ("work_max", c_uint64),
        ("types_out", POINTER(c_uint32)),
    ]


class StreamId(ctypes.Structure):
    _fields_ = [("ms", c_uint64), ("sequence", c_uint64)]


class StreamReader(ctypes.Structure):
    _fields_ = [("group", c_char_p), ("group_size", c_size_t), ("consumer", c_char_p), ("consumer_size", c_size_t)]


class StreamGroup(ctypes.Structure):
    _fields_ = [
        ("name", c_char_p),
        ("name_size", c_size_t),
        ("last_id", StreamId),
        ("entries_read", c_int64),
        ("lag", c_int64),
        ("consumers", c_uint64),
        ("pending", c_uint64),
    ]


class StreamOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("flags", c_uint32),
        ("step", c_uint32),
        ("id", StreamId),
        ("min_id", StreamId),
        ("max_length", c_uint64),
        ("limit", c_uint64),
        ("step_bytes", c_uint64),
    ]


class StreamSpan(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("flags", c_uint32),
        ("reserved", c_uint32),
        ("min", StreamId),
        ("max", StreamId),
        ("limit", c_uint64),
        ("min_idle_ms", c_int64),
    ]


class StreamDelivery(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("flags", c_uint32),
        ("reserved", c_uint32),
        ("limit", c_uint64),
        ("after", StreamId),
        ("start", StreamId),
        ("last_id", StreamId),
        ("min_idle_ms", c_int64),
        ("delivered_ms", c_int64),
        ("deliveries", c_uint64),
    ]


class StreamOutcome(ctypes.Structure):
    _fields_ = [
        ("id", StreamId),
        ("delivered", c_uint64),
        ("removed", c_uint64),
        ("settled", c_uint64),
        ("new_consumers", c_uint64),
    ]


class KeyRange(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("prefix", c_char_p),
        ("prefix_size", c_size_t),
        ("low", c_char_p),
        ("low_size", c_size_t),
        ("high", c_char_p),
        ("high_size", c_size_t),
        ("after", c_char_p),
        ("after_size", c_size_t),
        ("limit", c_size_t),
        ("flags", c_uint32),
        ("reserved", c_uint32),
    ]


class Slice(ctypes.Structure):
    _fields_ = [("data", c_char_p), ("size", c_size_t)]


class Field(ctypes.Structure):
    _fields_ = [
        ("name", c_char_p),
        ("kind", c_uint32),
        ("format", c_uint32),
        ("offset", c_uint32),
        ("size", c_uint32),
        ("flags", c_uint32),
        ("separator", c_uint32),
        ("source", c_char_p),
    ]


class Index(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("name", c_char_p),
        ("type", c_uint32),
        ("flags", c_uint32),
        ("prefixes", POINTER(Slice)),
        ("prefix_count", c_size_t),
        ("fields", POINTER(Field)),
        ("field_count", c_size_t),
        ("note", Slice),
        ("weights", POINTER(c_double)),
        ("language", c_char_p),
        ("filter", c_char_p),
    ]


class Datum(ctypes.Structure):
    _fields_ = [("kind", c_uint32), ("integer", c_int64), ("real", c_double), ("bytes", Slice)]


class Filter(ctypes.Structure):
    """A blitzdb_filter. It refers to its own type, so its fields are set below."""


Filter._fields_ = [
    ("test", c_uint32),
    ("flags", c_uint32),
    ("field", c_char_p),
    ("value", Datum),
    ("upper", Datum),
    ("parts", POINTER(Filter)),
    ("part_count", c_size_t),
]


class Column(ctypes.Structure):
    _fields_ = [("field", c_char_p), ("kind", c_uint32), ("order", c_int32)]


class Query(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("index", c_char_p),
        ("filter", POINTER(Filter)),
        ("columns", POINTER(Column)),
        ("column_count", c_size_t),
        ("offset", c_uint64),
        ("limit", c_uint64),
        ("near", Slice),
        ("near_field", c_char_p),
        ("nearest", c_uint64),
        ("timeout_ms", c_uint32),
        ("flags", c_uint32),
        ("effort", c_uint64),
        ("total_out", POINTER(c_uint64)),
        ("error", POINTER(ErrorDetail)),
        ("max_memory_bytes", c_uint64),
        ("cancel", c_void_p),
        ("cancel_user", c_void_p),
        ("scorer", c_uint32),
        ("breadth", c_uint32),
        ("highlight", Slice * 2),
        ("keys", POINTER(Slice)),
        ("key_count", c_size_t),
        ("declaration", c_void_p),
    ]


#: The structures by their C names. The modules of single topics add theirs with declared_as().
STRUCTURES: dict[str, Any] = {
    "blitzdb_key": Key,
    "blitzdb_error": ErrorDetail,
    "blitzdb_options": Options,
    "blitzdb_set_options": SetOptions,
    "blitzdb_scan_options": ScanOptions,
    "blitzdb_section_options": SectionOptions,
    "blitzdb_stats_info": StatsInfo,
    "blitzdb_key_info": KeyInfo,
    "blitzdb_element": Element,
    "blitzdb_packed_elements": PackedElements,
    "blitzdb_outcome": Outcome,
    "blitzdb_range": Range,
    "blitzdb_combine_options": CombineOptions,
    "blitzdb_stream_id": StreamId,
    "blitzdb_stream_reader": StreamReader,
    "blitzdb_stream_group": StreamGroup,
    "blitzdb_stream_options": StreamOptions,
    "blitzdb_stream_span": StreamSpan,
    "blitzdb_stream_delivery": StreamDelivery,
    "blitzdb_stream_outcome": StreamOutcome,
    "blitzdb_key_range": KeyRange,
    "blitzdb_bytes": Slice,
    "blitzdb_field": Field,
    "blitzdb_index": Index,
    "blitzdb_datum": Datum,
    "blitzdb_filter": Filter,
    "blitzdb_column": Column,
    "blitzdb_query": Query,
}


def declared_as(name: str) -> Callable[[T], T]:
    """Registers a structure, so that a test compares it with the headers."""
    return lambda structure: STRUCTURES.setdefault(name, structure)


_BYTES = (c_char_p, c_size_t)  # Python's bytes are passed without a copy
_PACKED = (c_size_t, c_char_p, c_void_p)  # a count, concatenated bytes, an array of sizes
_SIZE_OUT = c_void_p  # the address of a c_size_t as a number, which ctypes converts fastest
_KEY = (c_void_p, *_BYTES)  # a handle and a key
_TYPED = (*_KEY, c_uint32)
_ELEMENTS = (c_size_t, POINTER(Element))
_SEE = (c_void_p, c_void_p)  # a blitzdb_element_fn and its argument
_OUTCOME = POINTER(Outcome)
_REVISED = POINTER(StreamOutcome)
_KEYS = (c_size_t, POINTER(Key))
_REF = c_void_p  # an array, or byref() of a number or of a structure of another module

#: What is called: name without its prefix, result, arguments. A handle is a c_void_p; None is NULL.
FUNCTIONS: tuple[tuple[str, object, tuple], ...] = (
    ("version", c_char_p, ()),
    ("version_number", c_uint32, ()),
    ("status_text", c_char_p, (c_int,)),
    ("status_name", c_char_p, (c_int,)),
    ("open", c_int, (c_char_p, POINTER(Options), POINTER(c_void_p))),
    ("close", c_int, (c_void_p,)),
    ("keyspace", c_int, (c_void_p, c_uint, POINTER(c_void_p))),
    ("with_durability", c_int, (c_void_p, c_uint32, POINTER(c_void_p))),
    ("set", c_int, (c_void_p, *_BYTES, *_BYTES)),
    ("set_with", c_int, (c_void_p, *_BYTES, *_BYTES, POINTER(SetOptions))),
    ("get", c_int, (c_void_p, *_BYTES, c_void_p, c_size_t, _SIZE_OUT)),
    ("get_alloc", c_int, (c_void_p, *_BYTES, POINTER(c_void_p), _SIZE_OUT)),
    ("free", None, (c_void_p, c_void_p)),
    ("del", c_int, (c_void_p, *_BYTES)),
    ("exists", c_int, (c_void_p, *_BYTES)),
    ("increment", c_int, (c_void_p, *_BYTES, c_int64, POINTER(c_int64))),
    ("increment_double", c_int, (c_void_p, *_BYTES, c_double, POINTER(c_double))),
    ("append", c_int, (c_void_p, *_BYTES, *_BYTES, _SIZE_OUT)),
    ("get_range", c_int, (c_void_p, *_BYTES, c_size_t, c_void_p, c_size_t, _SIZE_OUT)),
    ("set_range", c_int, (c_void_p, *_BYTES, c_size_t, *_BYTES, _SIZE_OUT)),
    ("expire", c_int, (c_void_p, *_BYTES, c_int64)),
    ("expire_at", c_int, (c_void_p, *_BYTES, c_int64, c_uint)),
    ("persist", c_int, (c_void_p, *_BYTES)),
    ("ttl", c_int, (c_void_p, *_BYTES, POINTER(c_int64))),
    ("expire_time", c_int, (c_void_p, *_BYTES, POINTER(c_int64))),
    ("inspect", c_int, (c_void_p, *_BYTES, POINTER(KeyInfo))),
    ("mget_packed", c_int, (c_void_p, *_PACKED, c_void_p, c_size_t, c_void_p, _SIZE_OUT)),
    ("batch_create", c_int, (c_void_p, POINTER(c_void_p))),
    ("batch_destroy", None, (c_void_p,)),
    ("batch_set", c_int, (c_void_p, *_BYTES, *_BYTES, POINTER(SetOptions))),
    ("batch_del", c_int, (c_void_p, *_BYTES)),
    ("batch_increment", c_int, (c_void_p, *_BYTES, c_int64)),
    ("batch_append", c_int, (c_void_p, *_BYTES, *_BYTES)),
    ("batch_set_range", c_int, (c_void_p, *_BYTES, c_size_t, *_BYTES)),
    ("batch_expire_at", c_int, (c_void_p, *_BYTES, c_int64)),
    ("batch_check_present", c_int, (c_void_p, *_BYTES)),
    ("batch_check_absent", c_int, (c_void_p, *_BYTES)),
    ("batch_set_packed", c_int, (c_void_p, *_PACKED, c_char_p, c_void_p, POINTER(SetOptions))),
    ("batch_commit", c_int, (c_void_p, c_uint, _SIZE_OUT)),
    ("txn_begin", c_int, (c_void_p, POINTER(Key), c_size_t, POINTER(c_void_p))),
    ("txn_get", c_int, (c_void_p, c_size_t, POINTER(c_void_p), _SIZE_OUT, POINTER(c_int64))),
    ("txn_set", c_int, (c_void_p, c_size_t, *_BYTES, c_int64)),
    ("txn_set_range", c_int, (c_void_p, c_size_t, c_size_t, *_BYTES)),
    ("txn_expire_at", c_int, (c_void_p, c_size_t, c_int64)),
    ("txn_del", c_int, (c_void_p, c_size_t)),
    ("txn_commit", c_int, (c_void_p, c_uint)),
    ("txn_abort", None, (c_void_p,)),
    ("section_begin", c_int, (c_void_p, POINTER(SectionOptions), POINTER(c_void_p))),
    ("section_handle", c_int, (c_void_p, c_uint, POINTER(c_void_p))),
    ("section_end", c_int, (c_void_p, c_uint)),
    ("scan_packed", c_int, (c_void_p, POINTER(c_uint64), POINTER(ScanOptions), c_void_p, c_size_t, _SIZE_OUT)),
    ("random_key", c_int, (c_void_p, POINTER(c_void_p), _SIZE_OUT)),
    ("count", c_int, (c_void_p, POINTER(c_uint64), POINTER(c_uint64))),
    ("flush", c_int, (c_void_p, c_uint32)),
    ("count_slot", c_int, (c_void_p, c_uint, _REF)),
    ("slot_of", c_uint, _BYTES),
    ("swap_keyspaces", c_int, (c_void_p, c_uint, c_uint)),
    ("sync", c_int, (c_void_p,)),
    ("write_out", c_int, (c_void_p,)),
    ("snapshot", c_int, (c_void_p, POINTER(ErrorDetail))),
    ("snapshot_to", c_int, (c_void_p, c_char_p, POINTER(ErrorDetail))),
    ("pump", c_int, (c_void_p, POINTER(c_uint32))),
    ("set_memory_limit", c_int, (c_void_p, c_uint64, c_uint)),
    ("codec_find", c_int, (c_char_p, POINTER(c_void_p), POINTER(ErrorDetail))),
    ("stats", c_int, (c_void_p, POINTER(StatsInfo))),
    ("type_of", c_int, (*_KEY, POINTER(c_uint32))),
    ("type_name", c_char_p, (c_uint32,)),
    ("copy", c_int, (c_void_p, POINTER(Key), POINTER(Key), c_uint)),
    ("combine", c_int, (c_void_p, c_size_t, POINTER(Key), POINTER(CombineOptions), *_SEE, _OUTCOME)),
    ("txn_handle", c_int, (c_void_p, c_uint, POINTER(c_void_p))),
    ("batch_handle", c_int, (c_void_p, POINTER(c_void_p))),
    ("pack_element", c_int, (c_void_p, POINTER(Element))),
    ("collection_length", c_int, (*_TYPED, POINTER(c_uint64))),
    ("collection_range", c_int, (*_TYPED, POINTER(Range), *_SEE, POINTER(c_uint64))),
    ("collection_find", c_int, (*_TYPED, *_ELEMENTS, *_SEE)),
    ("collection_walk", c_int, (*_TYPED, POINTER(c_uint64), c_size_t, *_SEE)),
    ("collection_sample", c_int, (*_TYPED, c_int64, *_SEE, POINTER(c_uint64))),
    ("collection_add", c_int, (*_TYPED, *_ELEMENTS, c_uint, _OUTCOME)),
    ("collection_remove", c_int, (*_TYPED, *_ELEMENTS, _OUTCOME)),
    ("collection_take", c_int, (*_TYPED, POINTER(Range), *_SEE, _OUTCOME)),
    ("hash_increment", c_int, (*_KEY, *_BYTES, c_int64, POINTER(c_int64))),
    ("hash_increment_double", c_int, (*_KEY, *_BYTES, c_double, POINTER(c_double))),
    ("hash_expire_at", c_int, (*_KEY, *_ELEMENTS, c_int64, c_uint, POINTER(c_int32), _OUTCOME)),
    ("set_pop", c_int, (*_KEY, c_uint64, *_SEE, _OUTCOME)),
    ("set_move", c_int, (*_KEY, *_BYTES, *_BYTES, _OUTCOME)),
    ("sorted_set_rank", c_int, (*_KEY, *_BYTES, c_uint, POINTER(c_uint64), POINTER(c_double))),
    ("sorted_set_increment", c_int, (*_KEY, *_BYTES, c_double, c_uint, POINTER(c_double), _OUTCOME)),
    ("list_push_many", c_int, (*_KEY, c_uint, *_ELEMENTS, c_uint, _OUTCOME)),
    ("list_set", c_int, (*_KEY, c_int64, *_BYTES)),
    ("list_insert", c_int, (*_KEY, c_uint, *_BYTES, *_BYTES, _OUTCOME)),
    ("list_splice", c_int, (*_KEY, c_int64, c_int64, *_ELEMENTS, _OUTCOME)),
    ("list_remove", c_int, (*_KEY, c_int64, *_BYTES, _OUTCOME)),
    ("list_trim", c_int, (*_KEY, c_int64, c_int64, _OUTCOME)),
    ("list_move", c_int, (*_KEY, c_uint, *_BYTES, c_uint, *_SEE, _OUTCOME)),
    ("pack_stream_entry", c_int, (c_void_p, c_void_p)),
    ("stream_add", c_int, (*_KEY, *_ELEMENTS, POINTER(StreamOptions), _REVISED)),
    ("stream_range", c_int, (*_KEY, POINTER(StreamSpan), *_SEE, POINTER(c_uint64))),
    ("stream_trim", c_int, (*_KEY, POINTER(StreamOptions), _REVISED)),
    ("stream_create_group", c_int, (*_KEY, POINTER(StreamGroup), c_uint)),
    ("stream_deliver", c_int, (*_KEY, POINTER(StreamReader), POINTER(StreamDelivery), *_SEE, _REVISED)),
    ("stream_acknowledge", c_int, (*_KEY, *_BYTES, c_size_t, POINTER(StreamId), c_uint, POINTER(c_int32), _REVISED)),
    ("pack_scan_entry", None, (c_void_p, c_void_p)),
    ("pack_index", None, (c_void_p, c_void_p)),
    ("pack_row", c_int, (c_void_p, c_void_p)),
    ("order_set", c_int, (c_void_p, c_uint32)),
    ("order_scan", c_int, (c_void_p, POINTER(KeyRange), *_SEE, _SIZE_OUT)),
    ("index_create", c_int, (c_void_p, POINTER(Index), POINTER(ErrorDetail))),
    ("index_drop", c_int, (c_void_p, c_char_p)),
    ("index_describe", c_int, (c_void_p, c_char_p, *_SEE)),
    ("query_execute", c_int, (c_void_p, POINTER(Query), *_SEE)),
    ("search_run", c_int, (c_void_p, POINTER(Query), *_BYTES, _REF, *_SEE)),
    ("stemmer_stem", c_int, (c_void_p, c_char_p, *_BYTES, c_void_p, _SIZE_OUT)),
    ("handle_error", c_char_p, (c_void_p,)),
    ("del_if", c_int, (*_KEY, c_uint32, *_BYTES)),
    ("increment_decimal", c_int, (*_KEY, *_BYTES, _REF, _SIZE_OUT)),
    ("hash_increment_decimal", c_int, (*_KEY, *_BYTES, *_BYTES, _REF, _SIZE_OUT)),
    ("lcs", c_int, (*_KEY, *_BYTES, _REF, _REF, _REF)),
    ("bitmap_set", c_int, (*_KEY, c_uint64, c_int, _REF, _REF)),
    ("bitmap_get", c_int, (*_KEY, c_uint64, _REF)),
    ("bitmap_count", c_int, (*_KEY, _REF, _REF)),
    ("bitmap_find", c_int, (*_KEY, c_int, _REF, _REF)),
    ("bitmap_combine", c_int, (c_void_p, c_uint32, *_KEYS, POINTER(Key), _REF, _OUTCOME)),
    ("bitmap_update_fields", c_int, (*_KEY, c_size_t, _REF, _REF, _REF)),
    ("bitmap_get_fields", c_int, (*_KEY, c_size_t, _REF, _REF)),
    ("hyperloglog_add", c_int, (*_KEY, *_ELEMENTS, _REF, _REF)),
    ("hyperloglog_count_union", c_int, (c_void_p, *_KEYS, _REF, _REF)),
    ("hyperloglog_count", c_int, (*_KEY, _REF)),
    ("hyperloglog_merge", c_int, (c_void_p, *_KEYS, POINTER(Key), _REF, _REF)),
    ("json_read", c_int, (*_KEY, _REF, *_SEE, _REF)),
    ("json_update", c_int, (*_KEY, _REF, *_SEE, _REF)),
    ("pack_json_value", c_int, (c_void_p, c_void_p)),
    ("geo_add", c_int, (*_KEY, c_size_t, _REF, c_uint, _OUTCOME)),
    ("geo_positions", c_int, (*_KEY, *_ELEMENTS, _REF)),
    ("geo_distance", c_int, (*_KEY, *_BYTES, *_BYTES, _REF)),
    ("geo_hash", c_int, (_REF, _REF)),
    ("geo_search", c_int, (*_KEY, _REF, *_SEE, _REF)),
    ("geo_store", c_int, (c_void_p, POINTER(Key), POINTER(Key), _REF, _OUTCOME)),
    ("pack_geo_member", c_int, (c_void_p, c_void_p)),
    ("sort", c_int, (*_KEY, _REF, *_SEE, _OUTCOME)),
    ("dump", c_int, (*_KEY, _REF, _REF, _SIZE_OUT, _REF)),
    ("restore", c_int, (*_KEY, *_BYTES, _REF, _OUTCOME)),
    ("list_pop_any", c_int, (c_void_p, c_size_t, POINTER(Slice), c_uint, c_uint64, _REF, *_SEE, _REF)),
    ("sorted_set_pop_any", c_int, (c_void_p, c_size_t, POINTER(Slice), c_uint, c_uint64, _REF, *_SEE, _REF)),
    ("list_move_wait", c_int, (*_KEY, c_uint, *_BYTES, c_uint, _REF, *_SEE, _OUTCOME)),
    ("stream_read", c_int, (c_void_p, c_size_t, _REF, _REF, _REF, *_SEE)),
    ("pack_stream_read", c_int, (c_void_p, c_size_t, c_void_p)),
    ("cancel_token_create", c_int, (c_void_p, POINTER(c_void_p))),
    ("cancel_token_cancel", None, (c_void_p,)),
    ("cancel_token_destroy", None, (c_void_p,)),
    ("del_many", c_int, (c_void_p, *_KEYS, _REF, _REF)),
    ("set_many", c_int, (c_void_p, *_KEYS, POINTER(Element), POINTER(SetOptions))),
    ("query_del", c_int, (c_void_p, POINTER(Query), *_SEE, _REF)),
    ("list_find", c_int, (*_KEY, *_BYTES, c_int64, c_uint64, *_SEE)),
    ("sorted_set_store_range", c_int, (c_void_p, POINTER(Key), POINTER(Key), POINTER(Range), _OUTCOME)),
    ("hash_set_and_expire", c_int, (*_KEY, *_ELEMENTS, c_uint, c_int64, c_uint, _OUTCOME)),
    ("hash_get", c_int, (*_KEY, *_BYTES, c_void_p, c_size_t, POINTER(c_size_t))),
    ("hash_get_and_expire", c_int, (*_KEY, *_ELEMENTS, c_int64, c_uint, *_SEE, _OUTCOME)),
    ("hash_get_and_del", c_int, (*_KEY, *_ELEMENTS, *_SEE, _OUTCOME)),
    ("stream_remove", c_int, (*_KEY, c_size_t, POINTER(StreamId), c_uint, _REF, _REVISED)),
    ("stream_describe", c_int, (*_KEY, _REF)),
    ("stream_set_ids", c_int, (*_KEY, _REF, c_uint)),
    ("stream_claim", c_int, (*_KEY, POINTER(StreamReader), c_size_t, POINTER(StreamId), POINTER(StreamDelivery), *_SEE, _REVISED)),
    ("stream_list_groups", c_int, (*_KEY, *_BYTES, *_SEE, _REF)),
    ("stream_list_consumers", c_int, (*_KEY, POINTER(StreamReader), *_SEE, _REF)),
    ("stream_list_pending", c_int, (*_KEY, POINTER(StreamReader), POINTER(StreamSpan), *_SEE, _REF)),
    ("stream_set_group", c_int, (*_KEY, POINTER(StreamGroup), c_uint)),
    ("stream_remove_group", c_int, (*_KEY, *_BYTES)),
    ("stream_create_consumer", c_int, (*_KEY, *_BYTES, _REF)),
    ("stream_remove_consumer", c_int, (*_KEY, POINTER(StreamReader), _REVISED)),
    ("pack_list_index", c_int, (c_void_p, c_uint64)),
    ("pack_stream_group", c_int, (c_void_p, c_void_p)),
    ("pack_stream_consumer", c_int, (c_void_p, c_void_p)),
    ("pack_stream_pending", c_int, (c_void_p, c_void_p)),
    ("waiter_count", c_int, (c_void_p, _REF)),
    ("read_view_open", c_int, (c_void_p, _REF, _REF)),
    ("read_view_close", None, (c_void_p,)),
    ("read_view_handle", c_void_p, (c_void_p, c_uint)),
    ("read_view_scan", c_int, (c_void_p, _REF, c_size_t, *_SEE)),
    ("read_view_describe", c_int, (c_void_p, _REF)),
    ("pack_read_view_entry", c_int, (c_void_p, c_void_p)),
)


class Library:
    """The loaded library. CDLL gives up the interpreter's lock during a call, so threads run at once."""

    def __init__(self, path: str | os.PathLike[str] | None = None) -> None:
        self.path = os.fspath(path) if path is not None else os.environ.get("BLITZDB_LIBRARY") or NAME
        try:
            dll = ctypes.CDLL(self.path)
        except OSError as error:
            raise LibraryError(
                f"cannot load {self.path} ({error}); install the library of BlitzDB and run ldconfig, or name the file "
                "with blitzdb.open(library=...) or the environment variable BLITZDB_LIBRARY"
            ) from None
        self._check_version(dll)
        for name, result, arguments in FUNCTIONS:
            function = getattr(dll, "blitzdb_" + name)
            function.restype = result
            function.argtypes = arguments
            setattr(self, name, function)

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            """Declares to type checkers that the functions in FUNCTIONS are attributes."""

    def _check_version(self, dll: ctypes.CDLL) -> None:
        try:
            number = dll.blitzdb_version_number()
        except AttributeError:
            raise LibraryError(f"{self.path} is not the BlitzDB library") from None
        if (number // 1000000, number // 1000 % 1000, number % 1000) < VERSION:
            dll.blitzdb_version.restype = c_char_p
            found = dll.blitzdb_version().decode()
            raise LibraryError(
                f"{self.path} is version {found} of BlitzDB, and this binding is made for {'.'.join(map(str, VERSION))} "
                "or later; install that, or take the binding that came with the library"
            )

    def error(self, status: int, detail: ErrorDetail | None = None, reason: bytes | None = None) -> Error:
        """Returns the exception for a status. `reason` is what blitzdb_handle_error() has returned."""
        if status == CLOSED:
            return ClosedError()
        text = INVALID_TEXT if status == INVALID else self.status_text(status).decode()
        name = self.status_name(status).decode()
        more = (reason or (detail.text if detail is not None else b"")).decode(errors="replace")
        errno = detail.system_errno if detail is not None else 0
        return BY_STATUS.get(status, Error)(status, name, text, more, errno)


_loaded: dict[str | None, Library] = {}


def load(path: str | os.PathLike[str] | None = None) -> Library:
    """The library of this path, or the one that is found without; loaded once."""
    key = os.fspath(path) if path is not None else os.environ.get("BLITZDB_LIBRARY")
    if key not in _loaded:
        _loaded[key] = Library(path)
    return _loaded[key]
