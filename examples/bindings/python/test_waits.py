#!/usr/bin/python3
"""Pops and stream reads that wait. BLITZDB_LIBRARY names the shared library."""

import os
import signal
import subprocess
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import blitzdb
from test_blitzdb import Memory


class Waits(Memory):
    def setUp(self):
        super().setUp()
        self.pool = ThreadPoolExecutor(8)
        self.addCleanup(self.pool.shutdown)
        self.addCleanup(self.db.close)

    def until_waiting(self, count=1):
        """Waits until calls are blocked. This thread gets on only if they have released the GIL."""
        while self.db.waiter_count() < count:
            os.sched_yield()

    def waiting(self, call, *arguments, **options):
        before = self.db.waiter_count()
        future = self.pool.submit(call, *arguments, **options)
        self.until_waiting(before + 1)
        return future

    def on_signal(self, handler, then=lambda: None):
        """Signals the main thread when it waits. A signal just before it sleeps wakes nothing, so it is repeated."""
        handled = threading.Event()

        def once(*_):
            if not handled.is_set():
                handled.set()
                handler()

        def send():
            self.until_waiting()
            while not handled.is_set():
                signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
                handled.wait(0.05)
            then()

        signal.signal(signal.SIGUSR1, once)
        self.pool.submit(send)

    def test_what_is_there_is_taken_at_once(self):
        db = self.db
        db.as_list("l").extend(["a", "b", "c", "d"])
        db.as_sorted_set("z").update({"a": 1, "b": 2, "c": 3})
        self.assertEqual((db.wait_pop(["none", "l"]), db.wait_pop(["l"], "tail", count=2)), ((b"l", [b"a"]), (b"l", [b"d", b"c"])))
        self.assertEqual((db.wait_pop_sorted(["z"]), db.wait_pop_sorted(["z"], "max")), ((b"z", [(b"a", 1)]), (b"z", [(b"c", 3)])))
        self.assertEqual((db.wait_move("l", "to"), db.as_list("to")), (b"b", [b"b"]))

    def test_timeouts(self):
        for limit in ({"timeout_ms": 0}, {"timeout_ms": 1.5}):
            results = (self.db.wait_pop(["l"], **limit), self.db.wait_pop_sorted(["z"], **limit), self.db.wait_move("l", "to", **limit))
            self.assertEqual((results, self.db.wait_read({"x": "new"}, **limit)), ((None, None, None), {}))

    def test_a_write_of_another_thread_wakes_the_waits_in_order(self):
        db = self.db
        futures = [self.waiting(db.wait_pop, ["l"]), self.waiting(db.wait_move, "l", "to"), self.waiting(db.wait_pop_sorted, ["z"])]
        db.as_list("l").extend(["a", "b"])
        db.as_sorted_set("z")["m"] = 1
        self.assertEqual([one.result() for one in futures], [(b"l", [b"a"]), b"b", (b"z", [(b"m", 1)])])

    def test_stream_reads(self):
        db, old, new = self.db, [((1, 0), {b"f": b"old"})], [((2, 0), {b"f": b"v"})]
        db.as_stream("x").append({"f": "old"}, id=(1, 0))
        future = self.waiting(db.wait_read, {"x": "new", "y": "new"})
        db.as_stream("y").append({"f": "v"}, id=(2, 0))
        self.assertEqual((future.result(), db.wait_read({"x": (0, 0), "y": "last"}, limit=1)), ({b"y": new}, {b"x": old, b"y": new}))
        db.as_stream("x").create_group("g")
        reader = {"group": "g", "consumer": "c"}
        self.assertEqual((db.wait_read({"x": "new"}, **reader), db.wait_read({"x": (0, 0)}, **reader)), ({b"x": old}, {b"x": old}))
        future = self.waiting(db.wait_read, {"x": "new"}, **reader)
        del db["x"]
        self.assertRaises(blitzdb.NotFoundError, future.result)

    def test_a_token_ends_its_waits_and_later_ones(self):
        token = blitzdb.CancelToken()
        futures = [self.waiting(self.db.wait_pop, ["l"], cancel=token), self.waiting(self.db.wait_read, {"x": "new"}, cancel=token)]
        other = self.waiting(self.db.wait_pop, ["l"])
        token.cancel()
        for future in futures:
            self.assertRaises(blitzdb.CanceledError, future.result)
        self.db.as_list("l").extend(["a", "b"])
        self.assertRaises(blitzdb.CanceledError, self.db.wait_pop, ["l"], cancel=token)
        self.assertEqual((other.result(), self.db.as_list("l")), ((b"l", [b"a"]), [b"b"]))

    def test_close_ends_the_waits(self):
        futures = [self.waiting(self.db.wait_pop, ["l"]), self.waiting(self.db.keyspace(1).wait_read, {"x": "new"}, timeout_ms=10**9)]
        self.db.close()
        for future in futures:
            self.assertRaises(blitzdb.ClosedError, future.result)
        self.assertRaises(blitzdb.ClosedError, self.db.wait_move, "l", "to")

    def test_close_races_with_the_start_of_waits(self):
        for _ in range(100):
            db = blitzdb.open(shard_count=1)
            futures = [self.pool.submit(db.wait_pop, ["l"]) for _ in range(3)]
            db.close()
            for future in futures:
                self.assertRaises(blitzdb.ClosedError, future.result)

    def test_ctrl_c(self):
        self.on_signal(lambda: signal.default_int_handler(signal.SIGINT, None))
        self.assertRaises(KeyboardInterrupt, self.db.wait_pop, ["l"])
        self.assertEqual(self.db.waiter_count(), 0)

    def test_a_wait_goes_on_after_a_signal_handler(self):
        self.on_signal(lambda: None, lambda: (self.until_waiting(), self.db.as_list("l").append("v")))
        self.assertEqual(self.db.wait_pop(["l"]), (b"l", [b"v"]))

    def test_a_signal_handler_cancels(self):
        token = blitzdb.CancelToken()
        self.on_signal(token.cancel)
        self.assertRaises(blitzdb.CanceledError, self.db.wait_pop, ["l"], cancel=token)

    def test_the_program_ends_while_a_daemon_thread_waits(self):
        program = """if True:
            import blitzdb, threading
            db = blitzdb.open()
            threading.Thread(target=db.wait_pop, args=(["l"],), daemon=True).start()
            while db.waiter_count() == 0: pass"""
        subprocess.run([sys.executable, "-c", program], cwd=os.path.dirname(os.path.abspath(__file__)), check=True, capture_output=True)

    def test_a_transaction_does_not_wait(self):
        with self.db.transaction("l") as step:
            self.assertIsNone(step.wait_pop(["l"]))
            step.as_list("l").append("v")
            self.assertEqual(step.wait_pop(["l"]), (b"l", [b"v"]))

    def test_bad_input(self):
        db = self.db
        db["text"] = "v"
        self.assertRaises(blitzdb.WrongTypeError, db.wait_pop, ["text"])
        self.assertRaises(blitzdb.InvalidError, db.wait_pop, [])
        self.assertRaises(TypeError, db.wait_pop, "l")
        self.assertRaises(TypeError, db.wait_read, {"x": "new"}, group="g")
        self.assertRaisesRegex(ValueError, "timeout_ms", db.wait_pop, ["l"], timeout_ms=-1)
        self.assertRaisesRegex(ValueError, "min, max", db.wait_pop_sorted, ["z"], "head")
        self.assertRaisesRegex(ValueError, "new, last", db.wait_read, {"x": "first"})


if __name__ == "__main__":
    unittest.main()
