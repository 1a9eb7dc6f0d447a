#!/usr/bin/python3
"""The Python binding accepts str as UTF-8, tuples as points, and query text. BLITZDB_LIBRARY names the shared library."""

import unittest
from array import array

import blitzdb
from test_blitzdb import Memory

KEY, VALUE = "clé", "värde\0"
KEY_BYTES, VALUE_BYTES = KEY.encode(), VALUE.encode()


class Text(Memory):
    def test_strings(self):
        db = self.db
        db[KEY] = VALUE
        self.assertEqual((db[KEY], db[KEY_BYTES], list(db), KEY in db), (VALUE_BYTES, VALUE_BYTES, [KEY_BYTES], True))
        self.assertEqual((db.append(KEY, "é"), db.set_range(KEY, 0, "é"), db.get_range(KEY, 0, 2)), (9, 9, "é".encode()))
        self.assertEqual((db.setdefault("a", "é"), db.set("a", "1", expected="é"), db.increment("a")), ("é".encode(), True, 2))
        self.assertEqual((db.expire("a", 10**6), db.persist("a"), db.ttl("a"), db.inspect("a")["value_size"]), (True, True, None, 1))
        self.assertEqual((db.rename("a", "b"), db.swap("b", "3"), db.pop("b"), db.delete(KEY)), (True, b"2", b"3", True))
        db.update({KEY: VALUE}, items="x")
        self.assertEqual(db.mget([KEY, b"items", "none"]), [VALUE_BYTES, b"x", None])
        db.delete_many([KEY, "items"])
        self.assertEqual(len(db), 0)

    def test_batches_transactions_and_sections(self):
        with self.db.batch() as batch:
            batch.check_absent(KEY)
            batch[KEY] = VALUE
        with self.db.transaction(KEY) as step:
            step[KEY_BYTES] = step[KEY] + b"!"
        with self.db.section(KEY) as inside:
            self.assertEqual(inside[KEY], VALUE_BYTES + b"!")

    def test_hashes_sorted_sets_and_streams(self):
        fields, board, stream = self.db.as_hash("h"), self.db.as_sorted_set("z"), self.db.as_stream("x")
        fields[KEY], board[KEY] = VALUE, 2
        self.assertEqual((fields.copy(), fields.setdefault(KEY, "other")), ({KEY_BYTES: VALUE_BYTES}, VALUE_BYTES))
        self.assertTrue(KEY in fields and VALUE in fields.values() and (KEY, VALUE) in fields.items())
        self.assertEqual((board.rank(KEY), list(board.by_bytes("a", "d")), (KEY, 2) in board.items()), (0, [(KEY_BYTES, 2)], True))
        id = stream.append({KEY: VALUE})
        stream.create_group("g")
        self.assertEqual(stream.read_group("g", "c"), [(id, {KEY_BYTES: VALUE_BYTES})])

    def test_lists_are_searched_for_the_bytes(self):
        items = self.db.as_list("l")
        items.extend(["a", KEY, KEY])
        self.assertEqual((KEY in items, items.index(KEY), items.count(KEY), 5 in items), (True, 1, 2, False))
        items.remove(KEY)
        self.assertEqual(items, [b"a", KEY_BYTES])

    def test_set_operators_see_one_member_in_text_and_its_bytes(self):
        members, other = self.db.as_set("s"), {"b", "c"}
        members.update(["a", "b"])
        self.assertEqual((members | other, other | members), ({b"a", b"b", b"c"},) * 2)
        self.assertEqual((members & other, other & members, members ^ other), ({b"b"}, {b"b"}, {b"a", b"c"}))
        self.assertEqual((members - other, other - members), ({b"a"}, {b"c"}))
        members &= other
        self.assertEqual(members.copy(), {b"b"})

    def test_a_single_str_is_not_a_list(self):
        db, fields, members, items = self.db, self.db.as_hash("h"), self.db.as_set("s"), self.db.as_list("l")
        calls = (
            db.mget, db.delete_many, db.mset, fields.mget, fields.persist, members.update, members.__or__, members.__isub__,
            items.extend, lambda text: items.__setitem__(slice(0, 1), text), lambda text: db.mset([text]),
            lambda text: fields.update([text]), lambda text: db.create_index("i", {"f": "word"}, prefixes=text),
        )
        for call in calls:
            self.assertRaisesRegex(TypeError, "is needed here", call, "ab")
        self.assertEqual(len(db), 0)

    def test_text_without_utf8_changes_nothing(self):
        self.assertRaises(UnicodeEncodeError, self.db.mset, {"a": "1", "b": "\ud800"})
        self.assertEqual(len(self.db), 0)

    def test_queries_take_text_and_tuples(self):
        db = self.db
        db.create_index("towns", {"name": "word", "at": "point"}, prefixes=["t:"])
        db.as_hash("t:1").update({"name": "Zürich", "at": "8.54,47.37"})
        db.as_hash("t:2").update({"name": "Bern", "at": "7.45,46.95"})
        self.assertEqual(db.query("towns", blitzdb.where("name", equal="Zürich")), [(b"t:1",)])
        self.assertEqual(db.query("towns", blitzdb.where("at", near=(7.4, 47), within=20_000)), [(b"t:2",)])
        self.assertEqual(db.query("towns", near=(9, 47), near_field="at", nearest=1), [(b"t:1",)])
        self.assertRaisesRegex(TypeError, "longitude, latitude", blitzdb.where, "at", near=(1, 2, 3), within=1)

    def test_query_text(self):
        db = self.db
        db.create_index("people", {"city": "word", "age": "number", "look": blitzdb.Field("vector", size=8, format="l2")})
        db.as_hash("ann").update({"city": "Zürich", "age": "31", "look": array("f", [0, 0]).tobytes()})
        db.as_hash("bob").update({"city": "Bern", "age": "17", "look": array("f", [3, 4]).tobytes()})
        self.assertEqual(db.query("people", "@age:[18 +inf]", columns=["city"]), [(b"ann", "Zürich".encode())])
        self.assertEqual(db.query("people", "@city:{$city} @age:[$min 20]", parameters={"city": "Bern", "min": 16.5}), [(b"bob",)])
        self.assertEqual(db.query("people", "@city:{$city}", parameters={"city": "Bern | Zürich"}), [])
        nearest = db.query("people", "*=>[KNN 1 @look $v AS far]", parameters={"v": array("f", [3, 2])}, columns=["far"])
        self.assertEqual((nearest, db.query("people", "*", limit=0, total=True).total), ([(b"bob", 4)], 2))
        self.assertRaisesRegex(blitzdb.InvalidError, "offset", db.query, "people", "@age:[18")
        self.assertRaisesRegex(blitzdb.InvalidError, "min", db.query, "people", "@age:[$min 20]")
        self.assertRaises(blitzdb.InvalidError, db.query, "people", "*", dialect=9)
        self.assertRaisesRegex(TypeError, "given as text", db.query, "people", parameters={"a": 1})


if __name__ == "__main__":
    unittest.main()
