#!/usr/bin/python3
"""Ctrl-C at every point of a call in the Python binding. BLITZDB_LIBRARY names the shared library."""

import contextlib
import gc
import itertools
import sys
import unittest
from unittest import mock

import blitzdb


def interrupt_at(point):
    """Raises KeyboardInterrupt at one of the points where Python handles signals: on entry to a function, and after a
    built-in function. Returns a counter of the points passed."""
    passed = itertools.count()

    def profile(_frame, event, _argument):
        if event in ("call", "c_return") and next(passed) == point:
            raise KeyboardInterrupt

    sys.setprofile(profile)
    return passed


def use(context, method, *arguments):
    with context as inside:
        getattr(inside, method)(*arguments)


class Interrupts(unittest.TestCase):
    def sweep(self, call):
        gc.disable()  # A collection would run the finalizers of unrelated objects.
        self.addCleanup(gc.enable)
        call(blitzdb.open())  # imports modules
        for point in itertools.count(1):
            db = blitzdb.open()
            passed = interrupt_at(point)
            try:
                call(db)
                sys.setprofile(None)
            except KeyboardInterrupt:
                db["k"] = "unlocked"
                db.close()
            else:
                self.assertLessEqual(next(passed), point, "the interrupt was swallowed")
                return

    def test_transaction(self):
        self.sweep(lambda db: use(db.transaction("k"), "set", "k", "v"))

    def test_section(self):
        self.sweep(lambda db: use(db.section("k"), "set", "k", "v"))

    def test_batch(self):
        self.sweep(lambda db: use(db.batch(), "set", "k", "v"))

    def test_read_view(self):
        self.sweep(lambda db: use(db.read_view(), "get", "k"))

    def test_many_keys(self):
        self.sweep(lambda db: (db.mset({b"k": b"v"}), db.mget([b"k"])))

    def test_wait(self):
        self.sweep(lambda db: db.wait_pop(["l"], timeout_ms=0))

    def test_a_wait_destroys_its_token(self):
        db = blitzdb.open()
        with mock.patch.object(db._lib, "cancel_token_destroy", wraps=db._lib.cancel_token_destroy) as destroy:
            db.wait_pop(["l"], timeout_ms=0)
        destroy.assert_called_once()

    def test_a_lookup_of_exit_does_not_end_a_transaction(self):
        db = blitzdb.open()
        with contextlib.ExitStack() as stack:
            transaction = stack.enter_context(db.transaction("k"))
            self.assertTrue(hasattr(transaction, "__exit__"))
            transaction["k"] = "v"
        self.assertEqual(db["k"], b"v")


if __name__ == "__main__":
    unittest.main()
