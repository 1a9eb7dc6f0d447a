#!/usr/bin/python3
"""JSON documents and ranked search in the Python binding. BLITZDB_LIBRARY names the shared library."""

import struct
import tempfile
import unittest

import blitzdb
from blitzdb import Column, Field, where
from test_blitzdb import Memory

SHOP = {"name": "caf\xe9 \"\0\"", "open": True, "owner": None, "big": 2**63, "items": [{"n": 1}, {"n": 2.5}, {"n": "x"}], "": {}}
BOOKS = {
    "b:1": {"title": "Walking home", "text": "a dog", "year": 1990, "tags": ["pets", "travel"], "v": [0, 0]},
    "b:2": {"title": "Dogs", "text": "she walked home", "year": 2000, "tags": ["pets"], "v": [3, 4]},
    "b:3": {"title": "Walk", "text": "left out by the filter", "year": 1800, "v": [0, 1]},
}
FIELDS = {
    "title": Field("text", source="$.title", weight=5), "text": Field("text", source="$.text"),
    "year": Field("number", source="$.year"), "tag": Field("word", source="$.tags[*]"),
    "v": Field("vector", source="$.v", dimensions=2, format="l2", approximate=True),
}


def fill(db):
    for key, book in BOOKS.items():
        db.as_json(key)["$"] = book
    db.create_index("books", FIELDS, json=True, language="english", filter="@year > 1900")


class Documents(Memory):
    def setUp(self):
        super().setUp()
        self.shop = self.db.as_json("shop")
        self.shop.set("$", SHOP)

    def test_reads(self):
        shop = self.shop
        self.assertEqual((shop.get(), shop.names(), self.db.type_of("shop")), (SHOP, list(SHOP), "ReJSON-RL"))
        self.assertEqual((shop["$.owner"], shop.get("$.no", 7), shop.get_all("$..n")), (None, 7, [1, 2.5, "x"]))
        self.assertEqual(("$.owner" in shop, "$.no" in shop, shop.length("$.items"), shop.length("$.no")), (True, False, 3, None))
        self.assertEqual([shop.type(f"$.{name}") for name in ("big", "owner", "no")], ["integer", "null", None])
        self.assertEqual((shop.find("$.items", {"n": 2.5}), shop.find("$.items", 9), self.db.as_json("no").get()), (1, None, None))
        self.assertRaises(KeyError, lambda: shop["$.no"])

    def test_writes(self):
        shop = self.shop
        self.assertEqual((shop.increment("$..n"), shop.multiply("$.items[1].n", 2), shop.get_all("$..n")), (2, 7.0, [2, 7.0, "x"]))
        self.assertEqual((shop.toggle("$.open"), shop.toggle("$.open"), shop.concat("$..n", "y")), (False, True, 2))
        self.assertEqual((shop.set("$.a", [], only="new"), shop.set("$.a", 1, only="new"), shop.pop("$.a")), (True, False, None))
        self.assertEqual((shop.append("$.a", 1, "b"), shop.insert("$.a", 0, None, [2]), shop.trim("$.a", 1, -1)), (2, 4, 3))
        self.assertEqual((shop.pop("$.a"), shop.pop("$.a", 0), shop.clear("$.a"), shop.delete("$..n")), ("b", [2], 1, 3))
        shop.merge("$", {"name": None, "big": None, "items": None, "": {"x": 1}})
        del shop["$.owner"]
        self.assertEqual((shop.get(), shop.delete(), "shop" in self.db), ({"open": True, "": {"x": 1}, "a": []}, 1, False))

    def test_refusals_change_nothing(self):
        shop, self.db["text"] = self.shop, "{}"
        self.assertRaisesRegex(blitzdb.InvalidError, "at offset", shop.get, "$[")
        self.assertRaisesRegex(blitzdb.WrongTypeError, "JSON string", shop.increment, "$.name")
        for error, call, *arguments in (
            (blitzdb.WrongTypeError, shop.length, "$.open"), (blitzdb.WrongTypeError, shop.names, "$.items"),
            (blitzdb.WrongTypeError, self.db.as_json("text").get), (blitzdb.ConditionFailedError, shop.set, "$.no.deeper", 1),
            (blitzdb.NotFoundError, self.db.as_json("no").set, "$.a", 1), (blitzdb.OutOfRangeError, shop.insert, "$.items", 9, 1),
            (ValueError, shop.set, "$.a", float("nan")), (TypeError, shop.set, "$.a", b""), (KeyError, shop.__delitem__, "$.no"),
        ):
            self.assertRaises(error, call, *arguments)
        self.assertEqual(shop.get(), SHOP)

    def test_other_handles(self):
        with self.db.read_view() as view:
            with self.db.batch() as batch:
                batch.as_json("shop")["$.a"] = [1]
                batch.as_json("shop").append("$.a", 2)
                self.assertRaises(blitzdb.InvalidError, batch.as_json("shop").pop, "$.a")
            with self.assertRaises(ZeroDivisionError), self.db.transaction("shop") as step:
                step.as_json("shop").pop("$.a") / 0
            self.assertEqual((self.shop["$.a"], view.as_json("shop").get()), ([1, 2], SHOP))


class Search(Memory):
    def setUp(self):
        super().setUp()
        fill(self.db)

    def keys(self, *arguments, **options):
        return "".join(row[0].decode()[-1] for row in self.db.query("books", *arguments, **options))

    def test_the_best_come_first(self):
        in_title, in_text = where("title", equal="dog"), where("text", equal="dog")
        self.assertEqual([self.keys(it) for it in ("walk", "dog", in_title | in_text)], ["12", "21", "21"])
        self.assertEqual((self.keys(in_title | in_text.weighted(9)), self.keys(where("year") & in_title.optional())), ("12", "21"))
        self.assertEqual(self.db.query("books", "dog", columns=[Column("score")], scorer="dismax"), [(b"b:2", 5), (b"b:1", 1)])
        self.assertRaises(ValueError, self.keys, "dog", scorer="best")

    def test_kinds_of_terms(self):
        self.assertEqual((self.keys("dog", verbatim=True), self.keys(where("title", equal="dog", verbatim=True))), ("1", ""))
        self.assertEqual([self.keys(where("title", fuzzy="dix", **more)) for more in ({}, {"edits": 3})], ["", "2"])
        self.assertEqual((self.keys(where("text", pattern="*lk?d")), self.keys(where("tag", equal="travel"))), ("2", "1"))

    def test_highlight(self):
        for options, wanted in (({}, b"<b>Dogs</b>"), ({"highlight": ("[", "]")}, b"[Dogs]")):
            rows = self.db.query("books", "@title:dog", columns=[Column("highlight", "title"), "$.year"], **options)
            self.assertEqual(rows, [(b"b:2", wanted, 2000)])

    def test_listed_keys(self):
        self.assertEqual(self.db.query("books", "dog", keys=["b:1", "b:9"]), [(b"b:1",)])
        self.assertEqual(self.db.query("books", "dog", keys=[]), [])

    def test_vectors(self):
        for options in ({}, {"exact": True}, {"breadth": 100}):
            rows = self.db.query("books", near=[3, 3], near_field="v", nearest=5, columns=[Column("distance", "v")], **options)
            self.assertEqual(rows, [(b"b:2", 1), (b"b:1", 18)])
        self.db.as_hash("h")["v"] = half = struct.pack("2e", 1, 2)
        self.db.create_index("halves", {"v": Field("vector", dimensions=2, format="l2", float16=True)})
        self.assertEqual(self.db.query("halves", near=half, near_field="v", nearest=1), [(b"h",)])

    def test_declarations(self):
        self.assertRaises(blitzdb.UnsupportedError, self.db.create_index, "other", FIELDS, json=True, language="klingon")
        self.db.create_index("books", FIELDS, json=True, replace=True, skip_existing=True)
        self.db.as_json("b:3").increment("$.year")
        self.assertEqual(self.keys(), "3")
        with tempfile.TemporaryDirectory() as folder:
            with blitzdb.open(folder) as db:
                fill(db)
            with blitzdb.open(folder, background=True) as db:
                self.assertEqual(db.query("books", "walks"), [(b"b:1",), (b"b:2",)])


if __name__ == "__main__":
    unittest.main()
