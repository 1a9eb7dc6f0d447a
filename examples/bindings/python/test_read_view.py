#!/usr/bin/python3
"""Read views. BLITZDB_LIBRARY names the shared library."""

import gc
import os
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import blitzdb
from test_blitzdb import Memory


class ReadViews(Memory):
    def open_views(self):
        return len(self.db._core.views)

    def test_a_view_shows_the_moment_of_its_opening(self):
        db = self.db.keyspace(3)
        db.set("text", "old", ttl_ms=3_600_000)
        db.as_hash("hash")["field"] = "old"
        db.as_list("list").extend(["a", "b"])
        db.as_stream("stream").append({"n": "1"})
        self.db["other"] = "keyspace"
        payload = db.dump("hash")
        with db.read_view() as view:
            db.mset({"text": "new", "later": "key"})
            db.as_hash("hash")["field"] = "new"
            db.as_list("list").pop()
            for _ in range(2):
                self.assertEqual(view.mget(["text", "later", "hash"]), [b"old", None, None])
                self.assertEqual((view["text"], "later" in view, view.type_of("list")), (b"old", False, "list"))
                self.assertEqual((dict(view.as_hash("hash")), list(view.as_list("list"))), ({b"field": b"old"}, [b"a", b"b"]))
                self.assertEqual((len(view.as_stream("stream")), view.dump("hash")), (1, payload))
                self.assertGreater(view.ttl("text"), 0)
                self.assertEqual(view.keyspace(0)["other"], b"keyspace")
                self.assertEqual(sorted(view), [b"hash", b"list", b"stream", b"text"])
                db.clear_all()
            self.assertEqual(view.info()["keys"], 5)

    def test_a_collection_of_a_view_does_not_stand_for_the_live_one(self):
        live = self.db.as_set("set")
        live.add("old")
        with self.db.read_view() as view:
            live.add("new")
            self.assertEqual((live - view.as_set("set"), live & view.as_set("set")), ({b"new"}, {b"old"}))
            self.assertRaisesRegex(blitzdb.InvalidError, "read view", live.store, "union", view.as_set("set"))

    def test_a_scan_returns_every_key_once(self):
        expected = [blitzdb.ViewEntry(number % 3, b"%d" % number, "string", b"v" * (number % 7), 0) for number in range(2000)]
        for entry in expected:
            self.db.keyspace(entry.keyspace)[entry.key] = entry.value
        self.db.keyspace(15).as_sorted_set("")["member"] = 1
        self.db.keyspace(15).expire_at("", 1 << 45)
        found = []
        with self.db.read_view() as view:
            for entry in view.scan_all():
                found.append(entry)
                self.db.keyspace(len(found) % 3).delete(b"%d" % len(found))
                self.db[b"new %d" % len(found)] = "v"
        self.assertEqual(sorted(found), sorted([*expected, (15, b"", "zset", None, 1 << 45)]))

    def test_refusals(self):
        self.db["key"] = "value"
        with self.db.read_view() as view:
            for call in (lambda: view.set("key", "x"), lambda: view.pop("key"), lambda: view.as_set("s").add("m"),
                         lambda: view.keyspace(16)):
                self.assertRaises(blitzdb.InvalidError, call)
            with self.db.section() as inside:
                self.assertRaises(blitzdb.InvalidError, inside.read_view)
                self.assertRaisesRegex(blitzdb.InvalidError, "in a section", view.get, "key")
        self.assertRaises(OverflowError, self.db.read_view, memory_limit_bytes=-1)
        self.assertEqual(dict(self.db), {b"key": b"value"})

    def test_a_view_beyond_its_limit_fails(self):
        self.db["key"] = bytes(50_000)
        with self.db.read_view(memory_limit_bytes=10_000) as view:
            self.db["key"] = "new"
            for call in (lambda: view.get("key"), lambda: len(view.as_set("s")), lambda: list(view.scan_all()), view.info):
                self.assertRaisesRegex(blitzdb.MemoryLimitError, "read view has failed", call)

    def test_either_may_be_closed_first(self):
        first, second = self.db.read_view(), self.db.read_view()
        other = first.keyspace(1)
        first.close()
        first.close()
        self.assertEqual(self.open_views(), 1)
        self.assertRaisesRegex(blitzdb.ClosedError, "read view", other.get, "key")
        self.db.close()
        self.assertRaisesRegex(blitzdb.ClosedError, "database", list, second.scan_all())
        self.assertRaises(blitzdb.ClosedError, self.db.read_view)
        second.close()

    def test_either_may_be_collected_first(self):
        view = blitzdb.open().read_view().keyspace(1)
        gc.collect()
        self.assertIsNone(view.get("key"))
        view = self.db.read_view()
        with self.db.transaction("key"):
            del view  # closing it here would wait for the transaction
            gc.collect()
        self.assertEqual(self.open_views(), 0)

    def test_threads_read_while_the_view_or_the_database_is_closed(self):
        def read(view, started):
            with self.assertRaises(blitzdb.ClosedError):
                self.assertEqual(len(list(view.scan_all())), 300)
                started.wait()
                while True:
                    self.assertEqual((view["7"], len(list(view))), (b"old", 300))

        for closes_database in (False, False, True):
            self.db.mset({str(number): "old" for number in range(300)})
            view, started = self.db.read_view(), threading.Barrier(4, timeout=120)
            self.db.clear()
            with ThreadPoolExecutor(3) as pool:
                readers = [pool.submit(read, view, started) for _ in range(3)]
                started.wait()
                (self.db if closes_database else view).close()
            self.assertEqual(([reader.result() for reader in readers], self.open_views()), ([None] * 3, 0))

    def test_a_child_process_cannot_read_the_view(self):
        with self.db.read_view() as view:
            child = os.fork()
            if child == 0:
                try:
                    self.assertRaises(blitzdb.ForkedError, list, view.scan_all())
                    self.assertRaises(blitzdb.ForkedError, view.get, "key")
                    view.close()
                    os._exit(0)
                finally:
                    os._exit(1)
            self.assertEqual(os.waitpid(child, 0)[1], 0)


if __name__ == "__main__":
    unittest.main()
