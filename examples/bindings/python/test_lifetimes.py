#!/usr/bin/python3
"""Objects of the Python binding that are used late: in finalizers, in generators and when the program exits.

BLITZDB_LIBRARY names the shared library.
"""

import gc
import subprocess
import sys
import tempfile
import textwrap
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import blitzdb

HERE = Path(__file__).resolve().parent
SECONDS = 60  # This only ends a program that hangs.


class Finalizers(unittest.TestCase):
    def resurrected(self, make):
        """Returns an object that the garbage collector has found in a cycle, and that a finalizer has kept."""
        kept = []

        class Cycle:
            def __del__(self):
                kept.append(self.held)

        cycle = Cycle()
        cycle.held, cycle.itself = make(), cycle
        del cycle
        gc.collect()
        return kept.pop()

    def test_a_collected_database_is_closed(self):
        db = self.resurrected(blitzdb.open)
        self.assertRaises(blitzdb.ClosedError, db.get, "k")
        self.assertRaises(blitzdb.ClosedError, db.set, "k", "v")

    def test_a_collected_keyspace_closes_with_its_database(self):
        with blitzdb.open() as db:
            keyspace = self.resurrected(lambda: db.keyspace(1))
            keyspace["k"] = "v"
        self.assertRaises(blitzdb.ClosedError, keyspace.get, "k")


class Blocks(unittest.TestCase):
    def setUp(self):
        self.db = blitzdb.open()
        self.addCleanup(self.db.close)

    def test_a_section_rolls_back_a_transaction_that_is_still_open(self):
        def suspended(section):
            with section.transaction("k") as transaction:
                transaction["k"] = "late"
                yield

        with self.db.section() as section:
            section["k"] = "early"
            generator = suspended(section)
            next(generator)
        self.assertRaises(blitzdb.ClosedError, list, generator)
        self.assertEqual(self.db["k"], b"early")

    def test_the_database_of_a_section_closes_with_it(self):
        with self.db.section() as section:
            keyspace = section.keyspace(1)
            self.assertEqual((section.closed, keyspace.closed), (False, False))
        self.assertEqual((section.closed, keyspace.closed, self.db.closed), (True, True, False))

    def test_entering_a_section_again_does_not_revive_its_old_database(self):
        section = self.db.section()
        with section as old:
            fields = old.as_hash("h")
        with section as new:
            self.assertEqual((old.closed, new.closed), (True, False))
            self.assertRaises(blitzdb.ClosedError, fields.update, {"f": "v"})

    def test_two_threads_cannot_be_in_one_section_object(self):
        section = self.db.section("k", reads=True)

        def read():
            with section as inside:
                return inside.get("k")

        with ThreadPoolExecutor() as pool, section as inside:
            self.assertRaises(blitzdb.InvalidError, pool.submit(read).result)
            self.assertIsNone(inside.get("k"))
        self.db["k"] = "v"
        self.assertEqual(read(), b"v")

    def test_an_exception_empties_a_batch(self):
        batch = self.db.batch()
        with self.assertRaises(ValueError), batch:
            batch["abandoned"] = "1"
            raise ValueError
        with batch:
            batch["wanted"] = "2"
        self.assertEqual(list(self.db), [b"wanted"])

    def test_a_block_does_not_repeat_the_changes_of_a_failed_block(self):
        batch = self.db.batch()
        with self.assertRaises(blitzdb.ConditionFailedError), batch:
            batch.check_present("ready")
            batch.increment("n")
        self.assertEqual(len(batch), 2)  # commit() can still retry them
        self.db["ready"] = "1"
        with batch:
            batch.check_present("ready")
            batch.increment("n")
        self.assertEqual(self.db["n"], b"1")


class Exit(unittest.TestCase):
    def run_program(self, program):
        """Runs a program with a directory as its argument. Returns its error output and the value that `k` has then."""
        with tempfile.TemporaryDirectory() as folder:
            command = [sys.executable, "-c", textwrap.dedent(program), folder]
            ended = subprocess.run(command, cwd=HERE, check=True, timeout=SECONDS, stderr=subprocess.PIPE, text=True)
            with blitzdb.open(folder, must_exist=True) as db:
                return ended.stderr, db.get("k")

    def test_a_handler_that_was_registered_before_opening_can_write(self):
        program = """
            import atexit, sys, blitzdb
            atexit.register(lambda: db.set("k", "v"))
            db = blitzdb.open(sys.argv[1])
            """
        self.assertEqual(self.run_program(program), ("", b"v"))

    def test_a_thread_that_waits_for_a_transaction_does_not_block_the_exit(self):
        program = """
            import sys, threading, blitzdb
            db, is_locked = blitzdb.open(sys.argv[1]), threading.Event()
            db["k"] = "v"
            def hold():
                with db.transaction("k"):
                    is_locked.set()
                    threading.Event().wait()
            threading.Thread(target=hold, daemon=True).start()
            is_locked.wait()
            db._lib.exists = lambda *arguments, real=db._lib.exists: is_waiting.set() or real(*arguments)
            is_waiting = threading.Event()
            threading.Thread(target=db.__contains__, args=("k",), daemon=True).start()
            is_waiting.wait()
            """
        self.assertEqual(self.run_program(program), ("", b"v"))

    def test_writes_that_cannot_be_saved_are_reported(self):
        program = """
            import resource, sys, blitzdb
            db = blitzdb.open(sys.argv[1])
            resource.setrlimit(resource.RLIMIT_FSIZE, (1000, resource.getrlimit(resource.RLIMIT_FSIZE)[1]))
            db["k"] = "v" * 10000
            """
        output, value = self.run_program(program)
        self.assertIsNone(value)
        self.assertIn("recent writes may be lost", output)


if __name__ == "__main__":
    unittest.main()
