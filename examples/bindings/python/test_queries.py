#!/usr/bin/python3
"""Order, indexes and queries in the Python binding. BLITZDB_LIBRARY names the shared library."""

import functools
import operator
import struct
import tempfile
import unittest
from array import array

import blitzdb
from blitzdb import Column, Field, where
from test_blitzdb import Memory

FIELDS = {
    "age": "number", "mail": Field("word", unique=True, ignore_case=True), "about": "text", "home": "point",
    "tag": Field("word", separator=b",", source="tags"),
}
USERS = {
    b"ua": {b"age": b"30", b"mail": b"Ann@x", b"tags": b"red, blue", b"about": b"Likes tea.", b"home": b"13,52"},
    b"ub": {b"age": b"40.5", b"mail": b"bob@x", b"tags": b"blue"},
    b"uc": {b"age": b"30"},
    b"other": {b"age": b"30"},
}


def fill(db):
    for key, user in USERS.items():
        db.as_hash(key).update(user)
    return db.create_index("users", FIELDS, prefixes=[b"u"])


class Queries(Memory):
    def test_order(self):
        keys = [b""] + [b"%03d" % number for number in range(511)]
        self.db.mset({key: key for key in keys})
        self.assertRaisesRegex(blitzdb.UnsupportedError, "keep_order", list, self.db.ordered())
        self.db.keep_order()
        for options, wanted in (
            ({}, keys), ({"limit": 0}, []), ({"high": b""}, keys[:1]), ({"prefix": b"00", "after": b"007"}, keys[9:11]),
            ({"reverse": True, "limit": 300}, keys[::-1][:300]),
            ({"low": b"001", "high": b"003", "without_low": True, "without_high": True}, [b"002"]),
        ):
            self.assertEqual(list(self.db.ordered(**options)), [(key, key, 0) for key in wanted])
        self.assertEqual([self.db.pop(key) + value for key, value, _ in self.db.ordered(keys_only=True)], keys)
        self.db.keep_order(False)
        self.assertRaises(blitzdb.UnsupportedError, list, self.db.ordered())

    def test_failures(self):
        self.assertRaises(blitzdb.Error, self.db.index_failures, "users")
        fill(self.db)
        self.db.as_hash("ue")["home"] = "nowhere"
        self.assertEqual(self.db.index_failures("users"), {**dict.fromkeys(FIELDS, 0), "home": 1})

    def test_declarations_outlive_the_handle(self):
        with tempfile.TemporaryDirectory() as folder:
            with blitzdb.open(folder) as db:
                self.assertEqual((fill(db), fill(db), db.keyspace(1).indexes()), (True, False, {}))
            for call in (db.indexes, db.keep_order, lambda: db.query("users"), lambda: db.drop_index("users")):
                self.assertRaises(blitzdb.ClosedError, call)
            with blitzdb.open(folder) as db:
                self.assertRaises(blitzdb.DuplicateError, db.as_hash(b"ud").update, {b"mail": b"ANN@x"})
                info = db.indexes()["users"]
                self.assertEqual((list(info.fields), info.fields["home"], info.keys, info.percent), (list(FIELDS), "point", 3, 100))
                self.assertRaises(blitzdb.DuplicateError, db.create_index, "ages", {"age": Field("number", unique=True)})
                self.assertTrue(db.create_index("users", {"age": "number"}, replace=True, background=True))
                self.assertEqual((len(db.query("users")), db.drop_index("users"), db.drop_index("users")), (4, True, False))

    def test_filters(self):
        fill(self.db)
        for which, wanted in (
            (None, b"abc"), (where("age", above=30), b"b"), (where("age", min=30, below=40.5), b"ac"),
            (where("mail", prefix=b"an"), b"a"), (~where("mail"), b"c"), (~~where("about", equal=b"tea"), b"a"),
            (where("tag", equal=b"blue") & where("age", max=30), b"a"),
            (where("home", near=array("d", [13, 52.001]), within=200), b"a"),
            (functools.reduce(operator.or_, (where("age", equal=age) for age in range(100))), b"ac"),
        ):
            self.assertEqual(bytes(sorted(key[1] for key, in self.db.query("users", which))), wanted)

    def test_columns(self):
        fill(self.db)
        query = functools.partial(self.db.query, "users")
        self.assertEqual(self.db.ask("users", columns=[Column("least", "age")]), query(columns=[Column("min", "age")]))
        rows = query(columns=[Column("field", "mail", 1), "age"], offset=1, total=True)
        self.assertEqual((rows, rows.total), ([(b"ub", b"bob@x", 40.5), (b"uc", None, 30)], 3))
        self.assertEqual(query(columns=[Column("group", "age"), Column("count", order=-1)], limit=1), [(30, 2)])
        self.assertEqual((query(limit=0), query(limit=0, total=True).total), ([], 3))

    def test_structs(self):
        low, high = -(1 << 53) - 1, (1 << 64) - 1
        self.db.mset({b"": struct.pack("qQff", low, high, 1, 2), b"b": struct.pack("qQff", low + 1, high - 1, 5, 5)})
        fields = {"i": Field("number", 0, 8, "signed"), "u": Field("number", 8, 8, "unsigned"), "v": Field("vector", 16, 8, "l2")}
        self.db.create_index("s", fields)
        self.assertEqual(self.db.query("s", where("i", equal=low) | where("u", min=high), columns=["i", "u"]), [(b"", low, high)])
        rows = self.db.query("s", columns=[Column("distance", "v"), Column("value")], near=array("f", [5, 3]), near_field="v", nearest=1)
        self.assertEqual(rows, [(b"b", 4, self.db[b"b"])])

    def test_mistakes(self):
        fill(self.db)
        self.assertRaises(blitzdb.NotFoundError, self.db.query, "nobody")
        self.assertRaisesRegex(blitzdb.InvalidError, "agee", self.db.query, "users", where("agee"))
        self.assertRaises(blitzdb.InvalidError, self.db.query, "users", where("age", equal=None))
        self.assertRaises(blitzdb.TooLargeError, self.db.query, "users", effort=1)
        for test in ({"equals": 1}, {"equal": 1, "min": 1}, {"min": 1, "above": 1}, {"equal": [1]}):
            self.assertRaises(TypeError, where, "age", **test)
        self.assertRaises(OverflowError, where, "age", equal=1 << 64)
        self.assertRaises(TypeError, lambda: where("age") and where("mail"))
        self.assertRaises(TypeError, self.db.query, "users", columns="age")
        self.assertRaises(TypeError, self.db.drop_index, "users\0")
        self.assertRaises(ValueError, self.db.create_index, "x", {"age": "integer"})


if __name__ == "__main__":
    unittest.main()
