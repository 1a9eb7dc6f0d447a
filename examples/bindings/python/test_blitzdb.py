#!/usr/bin/python3
"""The Python binding, call by call. BLITZDB_LIBRARY names the shared library."""

import copy
import ctypes
import gc
import os
import subprocess
import sys
import tempfile
import threading
import typing
import unittest
from pathlib import Path
from unittest import mock

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))

import blitzdb  # noqa: E402
from blitzdb import library  # noqa: E402

SECONDS = 60  # a watchdog, not a measure


def join(*threads):
    for thread in threads:
        thread.join(SECONDS)
        if thread.is_alive():
            raise AssertionError("a thread hangs")


def start(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


class Memory(unittest.TestCase):
    """On a database in memory."""

    def setUp(self):
        self.db = blitzdb.open()
        self.addCleanup(self.db.close)


class OneKey(Memory):
    def test_any_bytes(self):
        for key, value in ((b"", b""), (b"\0", b"\0\0x"), (b"a\0b", bytes(range(256))), (b"k", b"x" * (1 << 20))):
            self.db[key] = value
            self.assertEqual(self.db[key], value)
            self.assertIn(key, self.db)
        self.assertEqual(len(self.db), 4)
        self.db[b"\xff" * 70000] = b"long key"
        self.assertEqual(self.db.get(b"\xff" * 70000), b"long key")

    def test_values_of_every_size_around_the_buffer(self):
        for size in (4095, 4096, 4097, 9000):
            self.db[b"k"] = b"y" * size
            self.assertEqual(self.db[b"k"], b"y" * size)

    def test_missing(self):
        self.assertIsNone(self.db.get(b"none"))
        self.assertEqual(self.db.get(b"none", b"default"), b"default")
        self.assertNotIn(b"none", self.db)
        self.assertFalse(self.db.delete(b"none"))
        for call in (lambda: self.db[b"none"], lambda: self.db.pop(b"none"), lambda: self.db.ttl(b"none")):
            self.assertRaises(KeyError, call)
        with self.assertRaises(KeyError):
            del self.db[b"none"]
        self.assertEqual(self.db.pop(b"none", b"d"), b"d")

    def test_like_a_dict(self):
        db = self.db
        self.assertEqual(db.setdefault(b"a", b"1"), b"1")
        self.assertEqual(db.setdefault(b"a", b"2"), b"1")
        db.update({b"b": b"2", b"c": b"3"})
        db.update([(b"d", b"4")])
        self.assertEqual(sorted(db), [b"a", b"b", b"c", b"d"])
        self.assertEqual(sorted(db.keys()), sorted(db))
        self.assertEqual(dict(db.items()), {b"a": b"1", b"b": b"2", b"c": b"3", b"d": b"4"})
        self.assertEqual(sorted(db.values()), [b"1", b"2", b"3", b"4"])
        self.assertEqual(db.pop(b"a"), b"1")
        key, value = db.popitem()
        self.assertNotIn(key, db)
        self.assertEqual(len(db), 2)
        self.assertIn(db.random_key(), db)
        db.clear()
        self.assertEqual(len(db), 0)
        self.assertIsNone(db.random_key())
        self.assertTrue(db == db and db != {} and hash(db))

    def test_wrong_types(self):
        db = self.db
        for wrong in (5, None, 1.5, [b"x"]):
            for call in (
                lambda: db.get(wrong),
                lambda: db.set(wrong, b"v"),
                lambda: db.set(b"k", wrong),
                lambda: db.__setitem__(wrong, b"v"),
                lambda: db.__setitem__(b"k", wrong),
                lambda: wrong in db,
                lambda: db.mget([b"a", wrong]),
                lambda: db.mset([(b"a", wrong)]),
                lambda: db.delete_many([wrong]),
                lambda: db.increment(wrong),
            ):
                self.assertRaisesRegex(TypeError, "bytes or str, not", call)
        self.assertRaises(TypeError, db.update, a=1)
        self.assertRaises(TypeError, db.increment, b"k", "5")
        self.assertRaises(OverflowError, blitzdb.open, shard_count=1 << 32)
        self.assertRaises(OverflowError, db.increment, b"k", 1 << 63)
        for call in (
            lambda number: db.keyspace(number),
            lambda number: db.swap_keyspaces(0, number),
            lambda number: db.swap_keyspaces(number, 0),
            lambda number: db.set(b"k", b"v", durability=number),
            lambda number: db.set(b"k", b"v", condition=number),
            lambda number: db.expire_at(b"k", 0, number),
            lambda number: db.with_durability(number),
            lambda number: db.set_memory_limit(0, number),
            lambda number: db.batch(number),
            lambda number: db.transaction(b"k", durability=number),
            lambda number: db.section(b"k", durability=number),
            lambda number: blitzdb.open(durability=number),
            lambda number: blitzdb.open(eviction=number),
        ):
            self.assertRaises(OverflowError, call, 1 << 32)
            self.assertRaises(OverflowError, call, -1)
        self.assertEqual(len(db), 0)

    def test_options_that_are_not_there(self):
        self.assertRaises(TypeError, self.db.set, b"k", b"v", ttl=5)
        self.assertRaises(TypeError, self.db.swap, b"k", b"v", ttl=5)
        with self.assertRaisesRegex(TypeError, "no option backgrond: did you mean background.*memory_limit_bytes"):
            blitzdb.open(backgrond=True)
        with self.assertRaisesRegex(TypeError, "no option zzz .the options are must_exist, .*recovery_threads"):
            blitzdb.open(zzz=5)

    def test_names_for_terms(self):
        with blitzdb.open(eviction="allkeys-lru", durability="none", memory_limit_bytes=1 << 24) as db:
            for i in range(64):
                db.set(b"%d" % i, bytes(1 << 19), condition="any", durability="interval")
            self.assertGreater(db.stats()["evicted"], 0)
            self.assertFalse(db.set(b"none", b"v", condition="present"))
            db.set_memory_limit(0, "volatile-ttl")
            db.with_durability("none")[b"k"] = b"v"
            for call in (db.batch, db.transaction, db.section):
                with self.assertRaisesRegex(ValueError, "no durability 'safe'; there are default, none"):
                    call(durability="safe")
        with self.assertRaisesRegex(ValueError, "no eviction 'lru'; there are none, allkeys-lru"):
            blitzdb.open(eviction="lru")

    def test_what_is_out_of_range_is_said_without_words_of_c(self):
        for sentence, call in (
            ("ttl_ms is -1: it is 1 at least", lambda: self.db.set(b"k", b"v", ttl_ms=-1)),
            ("ttl_ms is 0: it is 1 at least", lambda: self.db.mset({b"k": b"v"}, ttl_ms=0)),
            ("there is no keyspace 99: they are 0 to 15", lambda: self.db.keyspace(99)),
            ("an argument is out of range", lambda: self.db.swap_keyspaces(0, 99)),
        ):
            with self.assertRaisesRegex(blitzdb.InvalidError, sentence) as raised:
                call()
            self.assertEqual(raised.exception.status, -4)

    def test_version(self):
        self.assertEqual(blitzdb.__version__, library.load().version().decode())

    def test_something_like_bytes(self):
        self.db[bytearray(b"k")] = memoryview(b"value")[1:]
        self.assertEqual(self.db[memoryview(b"k")], b"alue")

    def test_conditions(self):
        db, is_set = self.db, self.db.set
        self.assertFalse(is_set(b"k", b"1", condition=blitzdb.Condition.PRESENT))
        self.assertTrue(is_set(b"k", b"1", condition=blitzdb.Condition.ABSENT))
        self.assertFalse(is_set(b"k", b"2", condition=blitzdb.Condition.ABSENT))
        self.assertFalse(is_set(b"k", b"2", expected=b"other"))
        self.assertTrue(is_set(b"k", b"2", expected=b"1"))
        self.assertEqual(db.swap(b"k", b"3"), b"2")
        self.assertEqual(db.swap(b"k", b"4", expected=b"x"), b"3")
        self.assertEqual(db[b"k"], b"3")
        self.assertIsNone(db.swap(b"new", b""))
        self.assertEqual(db.swap(b"new", b"1"), b"")

    def test_numbers(self):
        self.assertEqual(self.db.increment(b"n"), 1)
        self.assertEqual(self.db.increment(b"n", -11), -10)
        self.assertEqual(self.db.increment_double(b"n", 0.5), -9.5)
        self.assertEqual(self.db.append(b"n", b"x"), 5)
        self.assertEqual(self.db.set_range(b"part", 2, b"ab"), 4)
        with self.db.batch() as batch:
            batch.set_range(b"part", 0, b"x")
        with self.db.transaction(b"part") as step:
            step.set_range(b"part", 4, b"c")
        self.assertEqual(self.db.get_range(b"part", 0, 9), b"x\0abc")
        del self.db[b"part"]
        self.assertIsNone(self.db.get_range(b"part", 0, 1))
        self.assertRaises(blitzdb.NotANumberError, self.db.increment, b"n")
        self.db[b"n"] = b"9223372036854775807"
        self.assertRaises(blitzdb.OutOfRangeError, self.db.increment, b"n")

    def test_expiry(self):
        db = self.db
        db.set(b"k", b"v", ttl_ms=100000)
        self.assertTrue(90000 < db.ttl(b"k") <= 100000)
        db.set(b"k", b"w", keep_ttl=True)
        self.assertTrue(db.persist(b"k"))
        self.assertFalse(db.persist(b"k"))
        self.assertIsNone(db.ttl(b"k"))
        self.assertTrue(db.expire(b"k", 5000))
        self.assertTrue(db.expire_at(b"k", 1 << 42))
        self.assertFalse(db.expire_at(b"k", 1 << 42, flags=1))
        self.assertEqual(db.inspect(b"k")["expire_at_ms"], 1 << 42)
        self.assertTrue(db.expire(b"k", 0))
        self.assertNotIn(b"k", db)
        self.assertFalse(db.expire(b"k", 5000))
        self.assertRaises(KeyError, db.inspect, b"k")
        db.mset({b"x": b"y"}, ttl_ms=5000)
        self.assertTrue(0 <= db.ttl(b"x") <= 5000)


class ManyKeys(Memory):
    def test_mget(self):
        self.assertEqual(self.db.mget([]), [])
        self.db.mset({b"": b"empty", b"z\0": b"\0", b"e": b""})
        self.assertEqual(self.db.mget([b"z\0", b"none", b"", b"e", b"e"]), [b"\0", None, b"empty", b"", b""])
        pairs = [(b"%d" % i, b"v" * i) for i in range(2000)]
        self.db.mset(iter(pairs))
        self.assertEqual(self.db.mget(key for key, _ in pairs), [value for _, value in pairs])
        self.db.delete_many(key for key, _ in pairs)
        self.assertEqual(len(self.db), 3)

    def test_batch(self):
        with self.db.batch() as batch:
            batch[b"a"] = b"1"
            batch.set(b"b", b"2", ttl_ms=50000)
            batch.increment(b"a", 4)
            batch.append(b"b", b"\0")
            batch.expire_at(b"a", 1 << 42)
            batch.check_present(b"a")
            batch.check_absent(b"none")
            del batch[b"c"]
            self.assertEqual(len(batch), 8)
            self.assertEqual(len(self.db), 0)
        self.assertEqual(self.db.mget([b"a", b"b"]), [b"5", b"2\0"])

    def test_batch_is_applied_once(self):
        with self.db.batch() as batch:
            batch.increment(b"a")
            batch.commit()
            self.assertEqual(len(batch), 0)
            batch.increment(b"a", 10)
        self.assertEqual(self.db[b"a"], b"11")

    def test_popitem_skips_collections_and_keys_that_another_thread_has_taken(self):
        db, scan = self.db, self.db.scan

        def overtaken(**options):
            found = list(scan(**options))
            del db[found[0][0]]
            return iter(found)

        db.mset({"a": "1", "b": "1"})
        db.scan = overtaken
        self.assertEqual((db.popitem()[1], len(db)), (b"1", 0))
        del db.scan
        db.as_set("s").add("m")
        self.assertRaises(KeyError, db.popitem)

    def test_batch_is_all_or_nothing(self):
        with self.assertRaises(blitzdb.ConditionFailedError) as caught:
            with self.db.batch() as batch:
                batch[b"a"] = b"1"
                batch.check_present(b"none")
                batch[b"b"] = b"2"
        self.assertEqual(caught.exception.failed_index, 1)
        with self.assertRaises(ZeroDivisionError):
            with self.db.batch() as batch:
                batch[b"a"] = b"1"
                raise ZeroDivisionError
        self.assertEqual(len(self.db), 0)
        self.assertRaises(TypeError, self.db.mset, [(b"a", b"1"), (b"b", 2)])
        self.assertEqual(len(self.db), 0)

    def test_transaction(self):
        db = self.db
        db.mset({b"a": b"10", b"b": b"0"})
        with db.transaction(b"a", b"b", b"c") as step:
            step[b"a"], step[b"b"] = step[b"b"], step[b"a"]
            step.set(b"c", b"", 1 << 42)
            step.expire_at(b"a", 1 << 42)
            self.assertEqual((step[b"c"], b"c" in step), (b"", True))
            self.assertRaises(blitzdb.InvalidError, step.get, b"d")
            self.assertRaisesRegex(blitzdb.InvalidError, "call the transaction instead", db.get, b"a")
            self.assertRaisesRegex(blitzdb.InvalidError, "end it first", db.close)
            self.assertEqual(self.elsewhere(lambda: step.get(b"a")), "InvalidError")
        self.assertEqual(db.mget([b"a", b"b", b"c"]), [b"0", b"10", b""])
        with self.assertRaises(KeyError):
            with db.transaction(b"a", b"x") as step:
                step[b"a"] = b"lost"
                del step[b"x"]
        self.assertEqual(db[b"a"], b"0")
        self.assertRaises(blitzdb.ClosedError, step.get, b"a")

    def elsewhere(self, call):
        """The name of what a call raises in another thread."""
        seen = []

        def run():
            try:
                call()
            except Exception as error:
                seen.append(type(error).__name__)

        join(start(run))
        return seen[0]

    def test_section(self):
        db = self.db
        with db.section(b"a", b"b") as inside:
            inside[b"a"] = b"1"
            inside.mset({b"b": inside[b"a"]})
            self.assertEqual(inside.mget([b"a", b"b"]), [b"1", b"1"])
            others = [b"%d" % i for i in range(100)]  # of a single one the lock may be held, too
            self.assertRaises(blitzdb.InvalidError, inside.mget, others)
            self.assertRaises(blitzdb.InvalidError, db.get, b"a")
            self.assertEqual(self.elsewhere(lambda: inside.get(b"a")), "InvalidError")
        self.assertRaisesRegex(blitzdb.ClosedError, "section", inside.get, b"a")
        with db.section() as inside:
            self.assertEqual(sorted(inside), [b"a", b"b"])
            inside.clear()
        with db.section(reads=True) as inside:
            self.assertEqual(len(inside), 0)
            self.assertRaises(blitzdb.Error, inside.set, b"a", b"1")

    def test_keyspaces(self):
        other = self.db.keyspace(1)
        other[b"k"] = b"other"
        self.assertNotIn(b"k", self.db)
        with other.transaction(b"k") as step:
            step[b"k"] = step[b"k"] + b"!"
        with other.section(b"k") as inside:
            self.assertEqual(inside[b"k"], b"other!")
        self.db.swap_keyspaces(0, 1)
        self.assertEqual((self.db[b"k"], len(other)), (b"other!", 0))
        always = self.db.with_durability(blitzdb.Durability.ALWAYS)
        self.assertEqual(always[b"k"], b"other!")
        self.assertRaises(blitzdb.InvalidError, self.db.keyspace, 16)
        self.db.clear_all()
        self.assertEqual(self.db.stats()["keys"], 0)


class Walks(Memory):
    def test_large_and_small(self):
        expected = {b"large:%d" % i: bytes([i]) * 200000 for i in range(20)}
        expected.update({b"small:%d" % i: b"%d" % i for i in range(3000)})
        expected[b""] = b""
        self.db.mset(expected)
        self.assertEqual(dict(self.db.items()), expected)
        self.assertEqual(sorted(self.db), sorted(expected))

    def test_pattern(self):
        self.db.mset({b"a1": b"x", b"a2": b"y", b"b1": b"z"})
        self.db.expire_at(b"a1", 1 << 42)
        self.assertEqual(sorted(self.db.scan("a?")), [(b"a1", b"x", 1 << 42), (b"a2", b"y", 0)])
        self.assertEqual(list(self.db.scan(b"b*", keys_only=True)), [(b"b1", b"", 0)])
        self.assertEqual(list(self.db.scan("")), [])

    def test_while_writing(self):
        """What is there throughout is seen, whatever else comes and goes; a walk may be given up."""
        stays = {b"stay:%d" % i: b"%d" % i for i in range(2000)}
        self.db.mset(stays)
        stop = threading.Event()

        def write():
            while not stop.is_set():
                keys = [b"come:%d" % i for i in range(500)]
                self.db.mset((key, key) for key in keys)
                self.db.delete_many(keys)

        writer = start(write)
        for _ in range(5):
            seen = dict(self.db.items())
            self.assertEqual({key: seen.get(key) for key in stays}, stays)
            self.assertTrue(all(key == value for key, value in seen.items() if key not in stays))
            next(iter(self.db))
        stop.set()
        join(writer)


class Threads(Memory):
    def test_a_waiting_call_does_not_stop_python(self):
        """One thread waits in the library, for a key that this one holds; with the interpreter's lock in its hands
        nobody would ever let it go."""
        self.db[b"k"] = b"before"
        seen = []
        ready = threading.Event()

        def read():
            ready.set()
            seen.append(self.db[b"k"])

        with self.db.section(b"k") as inside:
            reader = start(read)
            self.assertTrue(ready.wait(SECONDS))
            for _ in range(1000):
                inside[b"k"] = b"after"
        join(reader)
        self.assertIn(seen, ([b"before"], [b"after"]))

    def test_many(self):
        keys = [b"%d" % i for i in range(50)]

        def work(number):
            for i in range(2000):
                self.db.increment(b"sum")
                self.db[b"own:%d" % number] = b"%d" % number * (i % 6000)
                value = self.db[b"own:%d" % number]
                if value != b"%d" % number * (i % 6000):
                    failures.append(value)
                if i % 100 == 0:
                    self.db.mget(keys)

        failures = []
        join(*[start(work, number) for number in range(8)])
        self.assertEqual(failures, [])
        self.assertEqual(self.db[b"sum"], b"16000")

    def test_close_lets_a_section_finish(self):
        db = blitzdb.open()
        copied, other = copy.copy(db), db.keyspace(1)
        with db.section(b"from", b"to") as inside:
            inside[b"from"] = b"70"
            closer = start(db.close)
            while not db.closed:
                closer.join(0.001)
            inside[b"to"] = b"30"
        join(closer)
        self.assertTrue(inside.closed)
        for handle in (copied, other, inside):
            self.assertRaises(blitzdb.ClosedError, handle.get, b"to")

    def test_conditions_that_contradict_each_other(self):
        self.assertRaises(TypeError, self.db.set, "k", "v", condition="absent", expected="old")
        self.assertRaises(TypeError, self.db.set, "k", "v", condition="present", unless="old")

    def test_close_waits_for_calls(self):
        """Calls that have begun end as always, later ones say that the database is closed. Nothing crashes."""
        db = blitzdb.open()
        db[b"k"] = b"v"
        results = []
        ready = threading.Barrier(3)

        def read():
            ready.wait(SECONDS)
            try:
                while True:
                    if db[b"k"] != b"v":
                        results.append("wrong")
            except blitzdb.ClosedError:
                results.append("closed")

        readers = [start(read) for _ in range(2)]
        ready.wait(SECONDS)
        with db.section(b"k"):
            closer = start(db.close)
        join(closer, *readers)
        self.assertEqual(results, ["closed", "closed"])

    def close_behind(self, function, call):
        """Makes a call, behind one function of the library of which another thread begins to close the database.
        What is given back is given back with the handle all the same."""
        db = blitzdb.open()
        db[b"k"] = b"x" * 100000
        closers, handles, taken = [], [], threading.Event()
        really, take_handles, free = getattr(db._lib, function), db._core._take_handles, db._lib.free

        def take_and_tell():
            take_handles()
            taken.set()

        def then_close(*arguments):
            status = really(*arguments)
            closers.append(start(db.close))
            self.assertTrue(taken.wait(SECONDS))
            return status

        def watched_free(handle, memory):
            handles.append(handle)
            free(handle, memory)

        db._core._take_handles = take_and_tell
        with mock.patch.object(db._lib, function, then_close), mock.patch.object(db._lib, "free", watched_free):
            try:
                return call(db), handles
            finally:
                join(*closers)

    def test_a_value_is_given_back_while_another_thread_closes(self):
        for function, call, wanted in (
            ("get_alloc", lambda db: db[b"k"], b"x" * 100000),
            ("set_with", lambda db: db.swap(b"k", b"y"), b"x" * 100000),
            ("random_key", lambda db: db.random_key(), b"k"),
        ):
            found, handles = self.close_behind(function, call)
            self.assertEqual(found, wanted)
            self.assertEqual(len(handles), 1)
            self.assertNotIn(None, handles)

    def test_a_section_that_cannot_begin_ends(self):
        def use(db):
            with db.section(b"k"):
                self.fail("began while the database is closed")

        self.assertRaises(blitzdb.ClosedError, self.close_behind, "section_begin", use)
        self.assertRaises(blitzdb.ClosedError, self.close_behind, "section_handle", use)

    def test_a_step_that_has_begun_ends_while_another_thread_closes(self):
        def move(db):
            with db.transaction(b"k") as step:
                step[b"k"] = b"y"
                return step[b"k"]

        def fill(db):
            with db.batch() as batch:
                batch[b"k"] = b"y"
            return b"y"

        for function, call in ("txn_begin", move), ("batch_create", fill):
            self.assertEqual(self.close_behind(function, call)[0], b"y")


class Ends(unittest.TestCase):
    def test_closed(self):
        with blitzdb.open() as db:
            other = db.keyspace(2)
            db[b"k"] = b"v"
            walk = iter(db.items())
            next(walk)
        self.assertTrue(db.closed and other.closed)
        for call in (
            lambda: db[b"k"],
            lambda: other.set(b"k", b"v"),
            lambda: b"k" in db,
            lambda: len(db),
            lambda: list(db),
            lambda: db.mget([b"k"]),
            lambda: db.mset({b"k": b"v"}),
            lambda: db.stats(),
            lambda: db.keyspace(1),
            lambda: db.transaction(b"k").__enter__(),
            lambda: db.section().__enter__(),
        ):
            self.assertRaisesRegex(blitzdb.ClosedError, "the database is closed", call)
        with self.assertRaises(blitzdb.ClosedError):
            with db.batch() as batch:
                batch[b"k"] = b"v"
        self.assertEqual(list(walk), [])
        db.close()

    def test_directory(self):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder) / "db"
            with self.assertRaises(blitzdb.NotFoundError):
                blitzdb.open(path, must_exist=True)
            with blitzdb.open(path, background=True, durability=blitzdb.Durability.NONE) as db:
                db[b"k\0"] = b"v\0"
                self.assertRaises(blitzdb.LockedError, blitzdb.open, path)
                db.sync()
                db.write_out()
                db.snapshot()
                db[b"l"] = b"later"
                db.snapshot_to(Path(folder) / "copy")
                self.assertEqual((db.stats()["snapshots"], db.stats()["log_enabled"]), (1, 1))
            for name in ("db", "copy"):
                with blitzdb.open(Path(folder) / name) as db:
                    self.assertEqual(dict(db.items()), {b"k\0": b"v\0", b"l": b"later"})
                    self.assertGreater(db.pump(), 0)
            with self.assertRaises(blitzdb.ConditionFailedError):
                blitzdb.open(path, must_create=True)

    def test_an_abandoned_database_is_closed(self):
        with tempfile.TemporaryDirectory() as folder:
            db = blitzdb.open(folder)
            walk = db.items()
            other = db.keyspace(1)
            other[b"k"] = b"v"
            del db, walk, other
            gc.collect()
            with blitzdb.open(folder) as db:
                self.assertEqual(db.keyspace(1)[b"k"], b"v")

    def test_the_end_of_the_program_closes(self):
        with tempfile.TemporaryDirectory() as folder:
            program = "import sys, blitzdb; db = blitzdb.open(sys.argv[1]); db[b'k'] = b'v'"
            subprocess.run([sys.executable, "-c", program, folder], cwd=HERE, check=True, timeout=SECONDS)
            with blitzdb.open(folder) as db:
                self.assertEqual(db[b"k"], b"v")

    def test_a_path_with_a_zero_byte_is_refused(self):
        with tempfile.TemporaryDirectory() as folder, blitzdb.open() as db:
            for call in (blitzdb.open, db.snapshot_to):
                self.assertRaisesRegex(blitzdb.InvalidError, "zero byte", call, folder + "/a\0b")

    def test_an_interrupt_while_the_locks_are_taken_releases_them(self):
        def interrupted(*arguments):
            db._lib.txn_begin(*arguments)
            raise KeyboardInterrupt

        with blitzdb.open() as db:
            transaction = db.transaction("k")
            self.assertRaises(KeyboardInterrupt, transaction._begin, interrupted, transaction._key_array(), 1)
            db["k"] = "v"

    def test_the_program_ends_although_an_interrupt_has_left_its_thread_busy(self):
        program = "import blitzdb; db = blitzdb.open(); db._enter()"
        subprocess.run([sys.executable, "-c", program], cwd=HERE, check=True, timeout=SECONDS)

    def test_the_example(self):
        surroundings = {**os.environ, "PYTHONPATH": str(HERE)}
        with tempfile.TemporaryDirectory() as folder:
            command = [sys.executable, str(HERE / "example.py")]
            printed = subprocess.run(
                command, cwd=folder, env=surroundings, check=True, stdout=subprocess.PIPE, text=True, timeout=SECONDS
            ).stdout
        self.assertEqual(printed, (HERE / "example.txt").read_text())

    def test_memory_limit(self):
        with blitzdb.open(memory_limit_bytes=1 << 20) as db:
            with self.assertRaises(blitzdb.MemoryLimitError):
                for i in range(1000):
                    db[b"%d" % i] = b"x" * 10000
            db.set_memory_limit(0)
            db[b"more"] = b"x" * 10000

    def test_compression(self):
        with blitzdb.open(memory_limit_bytes=1 << 20, compression="lz4") as db:
            for i in range(1000):
                db[b"%d" % i] = b"x" * 10000
            self.assertEqual(db[b"7"], b"x" * 10000)
        with self.assertRaisesRegex(blitzdb.Error, "no codec 'gzip'"):
            blitzdb.open(compression="gzip")
        with blitzdb.open(compression=None) as db:
            self.assertEqual(len(db), 0)

    def test_fork(self):
        db = blitzdb.open()
        db[b"k"] = b"v"
        child = os.fork()
        if child == 0:
            try:
                db[b"k"]
            except blitzdb.ForkedError:
                db.close()
                with blitzdb.open() as own:
                    own[b"k"] = b"child"
                    os._exit(0 if db.closed and own[b"k"] == b"child" else 1)
            os._exit(2)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(db[b"k"], b"v")
        db.close()

    def test_program_ends_anywhere(self):
        """What nobody closed is on disk afterwards, whatever a thread is in, and whoever started the process."""
        write = "import blitzdb, multiprocessing, sys, threading\ndef write():\n"
        write += "  global db; db = blitzdb.open(sys.argv[1]); db[b'k'] = b'v'\n"
        hang = "def hang(ready):\n  with db.transaction(b'k'): ready.set(); threading.Event().wait()\n"
        ends = {
            "thread": "write(); ready = threading.Event()\n"
            "threading.Thread(target=hang, args=(ready,), daemon=True).start(); ready.wait()",
            "itself": "write(); db.transaction(b'k').__enter__()",
            "worker": "child = multiprocessing.get_context('fork').Process(target=write); child.start(); child.join()",
            "thread of a worker": "def late():\n  threading.main_thread().join(); db[b'k'] = b'v'\n"
            "def work():\n  global db, other; db, other = blitzdb.open(sys.argv[1]), blitzdb.open()\n"
            "  threading.Thread(target=late).start()\n"
            "child = multiprocessing.get_context('fork').Process(target=work); child.start(); child.join()",
        }
        for name, end in ends.items():
            with self.subTest(name), tempfile.TemporaryDirectory() as folder:
                command = [sys.executable, "-c", write + hang + end, folder]
                subprocess.run(command, cwd=HERE, check=True, timeout=SECONDS)
                with blitzdb.open(folder, must_exist=True) as db:
                    self.assertEqual(db.get(b"k"), b"v")


class Errors(unittest.TestCase):
    def test_text_and_detail(self):
        with self.assertRaises(blitzdb.IoError) as caught:
            blitzdb.open("/dev/null/db")
        error = caught.exception
        self.assertEqual((error.status, error.name, error.errno), (-10, "IO", 20))
        self.assertIn("input/output error", error.text)
        self.assertIn("/dev/null/db", error.detail)
        self.assertIn(error.detail, str(error))
        self.assertIsInstance(error, blitzdb.Error)

    def test_all_statuses_have_a_class(self):
        loaded = library.load()
        names = {}
        for status in range(-1, -100, -1):
            name = loaded.status_name(status).decode()
            if name != "UNKNOWN" and name != "BUFFER_TOO_SMALL":
                names[name] = type(loaded.error(status)).__name__
        for name, class_name in names.items():
            words = "".join(word.capitalize() for word in name.split("_"))
            self.assertEqual(class_name.removesuffix("Error").lower(), words.lower())
        self.assertGreaterEqual(len(names), 19)

    def test_library_is_found_or_the_fix_is_named(self):
        self.assertRaisesRegex(blitzdb.LibraryError, "BLITZDB_LIBRARY", blitzdb.open, library="/no/such.so")
        self.assertRaisesRegex(blitzdb.LibraryError, "not the BlitzDB library", blitzdb.open, library="libc.so.6")
        path = os.environ["BLITZDB_LIBRARY"]
        blitzdb.open(library=path).close()
        program = "import blitzdb; blitzdb.open()"
        clean = {name: text for name, text in os.environ.items() if not name.startswith("BLITZDB_")}
        clean["LD_LIBRARY_PATH"] = str(Path(path).resolve().parent)
        subprocess.run([sys.executable, "-c", program], cwd=HERE, env=clean, check=True, timeout=SECONDS)

    def test_version(self):
        self.addCleanup(setattr, library, "VERSION", library.VERSION)
        library.VERSION = (9, 8)
        self.assertRaisesRegex(blitzdb.LibraryError, "made for 9.8", library.Library)
        library.VERSION = (0, 0)
        library.Library()

    def test_type_hints(self):
        names = {name: getattr(blitzdb, name) for name in blitzdb.__all__}
        for kind in (blitzdb.Database, blitzdb.Batch, blitzdb.Transaction, blitzdb.Section):
            for name, member in vars(kind).items():
                if callable(member) and not name.startswith("_"):
                    self.assertIn("return", typing.get_type_hints(member, localns=names), name)


class HeapState(ctypes.Structure):
    """What mallinfo2() of glibc gives."""

    _fields_ = [(name, ctypes.c_size_t) for name in "arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks".split()]
    _fields_ += [("fordblks", ctypes.c_size_t), ("keepcost", ctypes.c_size_t)]


class Leaks(unittest.TestCase):
    def test_live_memory_stays_the_same(self):
        """Twice as many calls leave neither Python objects nor bytes of the C library behind."""
        mallinfo2 = ctypes.CDLL(None).mallinfo2
        mallinfo2.restype = HeapState

        def used():
            gc.collect()
            heap = mallinfo2()
            return sys.getallocatedblocks(), heap.uordblks + heap.hblkhd

        with blitzdb.open() as db:
            self.work(db, 2000)
            before = used()
            self.work(db, 20000)
            after = used()
        self.assertLess(after[0] - before[0], 500)
        self.assertLess(after[1] - before[1], 100000)

    def work(self, db, rounds):
        for i in range(rounds):
            key = b"%d" % (i % 100)
            db[key] = b"x" * 5000
            db.get(key)
            db.swap(key, b"y")
            db.mget([key, b"none"])
            if i % 10 == 0:
                next(db.scan())
                db.as_list(b"list").append(b"x" * 500)
                db.as_list(b"list").pop()
                self.assertRaises(blitzdb.NotANumberError, db.increment, key)
                with db.batch() as batch:
                    batch[key] = b"1"
                with db.transaction(key) as step:
                    step[key] = step[key]
                with db.section(key) as inside:
                    inside.delete(key)


if __name__ == "__main__":
    unittest.main()
