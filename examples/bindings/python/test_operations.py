#!/usr/bin/python3
"""Bitmaps, HyperLogLogs, geo and the other calls on keys, on every handle. BLITZDB_LIBRARY names the shared library."""

import unittest
from decimal import Decimal

import blitzdb
from test_blitzdb import Memory

TOWNS = {"Palermo": (13.361389, 38.115556), "Catania": (15.087269, 37.502669)}


class Types(Memory):
    def test_bits(self):
        bits = self.db.as_bitmap("b")
        self.assertEqual((bits[9], bits.count(), bits.find(), bits.find(0)), (False, 0, None, 0))
        bits[9] = 1
        self.assertEqual((bits.set(1), bits.set(1), bits.get(9), bits.set(7, False), self.db["b"]), (False, True, True, False, b"@@"))
        self.assertEqual((bits.count(), bits.count(-1), bits.count(2, 8, unit="bit"), bits.find(1, 1)), (2, 1, 0, 9))
        self.db["other"] = "!"
        self.assertEqual((self.db.as_bitmap("to").store("or", bits, "other"), self.db["to"]), (2, b"a@"))
        for call in (lambda: bits.set(0, 2), lambda: bits.store("nand", "b"), lambda: bits.count(unit="bits")):
            self.assertRaises(ValueError, call)
        self.assertRaises(OverflowError, bits.get, -1)
        self.assertRaises(TypeError, list, bits)
        self.assertRaises(blitzdb.TooLargeError, bits.set, 1 << 32)
        self.assertRaises(blitzdb.InvalidError, bits.store, "not", "b", "other")

    def test_bytes_are_not_a_list_of_members(self):
        members = self.db.as_set("s")
        members.update(["abc", "d"])
        for operator in (members.__iand__, members.__sub__, members.__or__):
            self.assertRaises(TypeError, operator, b"abc")
        self.assertEqual(len(members), 2)

    def test_bit_fields(self):
        bits = self.db.as_bitmap("b")
        self.assertEqual((bits.fields(("get", "u8", 0)), "b" in self.db), ([0], False))
        results = bits.fields(
            ("set", "u4", 16, 14), ("increment", "u4", 16, 3, "fail"), ("increment", "u4", 16, 3, "saturate"),
            ("get", "i4", 16), ("increment", "i64", 32, -(1 << 63)),
        )
        self.assertEqual(results, [0, None, 15, -1, -(1 << 63)])
        self.assertRaisesRegex(ValueError, "u1 to u63", bits.fields, ("get", "u64", 0))
        self.assertRaisesRegex(TypeError, "need a value", bits.fields, ("set", "u8", 0))

    def test_hyperloglogs(self):
        one, two = self.db.as_hyperloglog("1"), self.db.as_hyperloglog("2")
        self.assertEqual((one.count(), one.add("a"), one.add("a"), two.update(["a", "b", "c"])), (0, True, False, True))
        self.assertEqual((one.count(), one.count(two, "none")), (1, 3))
        one.merge(two)
        self.assertEqual(one.count(), 3)
        self.db.update({"text": "plain", "cut": self.db["1"][:-1]})
        self.assertRaises(blitzdb.NotAHyperLogLogError, self.db.as_hyperloglog("text").add, "a")
        self.assertRaises(blitzdb.DamagedValueError, one.merge, "cut")
        self.assertRaises(TypeError, one.update, "abc")

    def test_positions(self):
        towns = self.db.as_geo("g")
        self.assertEqual((towns.mset(TOWNS).added, towns.mset({"Palermo": (0, 0)}, only="new").updated), (2, 0))
        self.assertEqual(([round(degrees, 4) for degrees in towns["Palermo"]], towns.get("none")), ([13.3614, 38.1156], None))
        self.assertAlmostEqual(towns.distance("Palermo", "Catania", unit="km"), 166.2742, 4)
        self.assertEqual((towns.distance("Palermo", "none"), towns.geohash("Palermo"), towns.geohash("none")), (None, "sqc8b49rny0", None))
        self.assertRaises(blitzdb.OutOfRangeError, towns.__setitem__, "pole", (0, 90))
        self.assertRaisesRegex(TypeError, "longitude, latitude", towns.__setitem__, "a", "12")
        del towns["Palermo"]
        self.assertRaises(KeyError, lambda: towns["Palermo"])
        self.assertEqual((list(towns), len(towns), "Catania" in towns), ([b"Catania"], 1, True))

    def test_areas(self):
        towns = self.db.as_geo("g")
        towns.mset(TOWNS)
        (nearest,) = towns.search((15, 37), radius=200, unit="km", limit=1)
        self.assertEqual((nearest.name, nearest.point, round(nearest.distance, 4)), (b"Catania", towns["Catania"], 56.4413))
        self.assertEqual([one.name for one in towns.search("Catania", box=(400, 400), unit="km", reverse=True)], [b"Palermo", b"Catania"])
        self.assertEqual(self.db.as_geo("to").store(towns, "Catania", radius=5, distances=True), 1)
        self.assertEqual(self.db.as_sorted_set("to").copy(), {b"Catania": 0})
        self.assertRaises(blitzdb.NotFoundError, towns.search, "none", radius=1)
        self.assertRaisesRegex(TypeError, "either radius or box", towns.search, (0, 0))
        self.assertRaisesRegex(ValueError, "no unit 'yd'", towns.search, (0, 0), radius=1, unit="yd")


class Values(Memory):
    def test_decimals(self):
        sums = (self.db.increment_decimal("n", Decimal("10.5")), self.db.increment_decimal("n", "0.25"), self.db.as_hash("h").increment_decimal("f", 2))
        self.assertEqual((sums, self.db["n"]), ((Decimal("10.5"), Decimal("10.75"), 2), b"10.75"))
        self.assertRaises(blitzdb.NotANumberError, self.db.increment_decimal, "n", "x")

    def test_comparisons_and_get_and_expire(self):
        db = self.db
        self.assertEqual((db.set("a", "1", unless="1"), db.set("a", "2", unless="1"), db.get_and_expire("none", 5)), (True, False, None))
        self.assertEqual((db.get_and_expire("a", 10**6), db.ttl("a") > 0, db.get_and_expire("a", None), db.ttl("a")), (b"1", True, b"1", None))
        self.assertRaises(TypeError, db.delete, "a", expected="1", unless="2")
        self.assertEqual((db.delete("a", expected="2"), db.delete("a", unless="1"), db.delete("a", expected="1")), (False, False, True))

    def test_a_range_that_is_larger_than_the_first_buffer(self):
        value = self.db["k"] = bytes(range(256)) * 4096
        for offset, size in ((0, 65536), (1, 65537), (5, (1 << 32) - 1), (len(value) - 65536, 1 << 20)):
            self.assertEqual(self.db.get_range("k", offset, size), value[offset : offset + size])

    def test_longest_common_subsequence(self):
        self.db.update(a="ohmytext", b="mynewtext")
        self.assertEqual((self.db.lcs("a", "b"), self.db.lcs("a", "none")), ((b"mytext", [(2, 0, 2), (4, 5, 4)]), (b"", [])))
        self.assertEqual(self.db.lcs("a", "b", min_match_size=3).matches, [(4, 5, 4)])
        self.assertRaises(blitzdb.TooLargeError, self.db.lcs, "a", "b", max_work=5)

    def test_sort(self):
        db = self.db
        db.as_list("l").extend(["10", "9", "1"])
        db.update({"w:1": "3", "w:9": "2", "w:10": "1", "n:9": "nine"})
        self.assertEqual((db.sort("l"), db.sort("l", alpha=True, reverse=True)), ([b"1", b"9", b"10"], [b"9", b"10", b"1"]))
        self.assertEqual(db.sort("l", by="w:*", get=["#", "n:*"], offset=1, limit=2), [b"9", b"nine", b"1", None])
        self.assertEqual((db.sort_into("l", "to", limit=2), db.as_list("to"), db.sort("l", limit=0)), (2, [b"1", b"9"], []))
        self.assertRaises(blitzdb.NotANumberError, db.sort, "l", by="n:*")
        self.assertRaises(TypeError, db.sort, "l", get="#")

    def test_dump_and_restore(self):
        db = self.db
        db.as_hash("h")["f"] = "v"
        payload = db.dump("h")
        self.assertEqual((db.dump("none"), db.restore("h", payload), db.restore("to", payload)), (None, False, True))
        self.assertEqual((db.as_hash("to").copy(), db.restore("h", payload, replace=True, ttl_ms=10**6), db.ttl("h") > 0), ({b"f": b"v"}, True, True))
        self.assertRaisesRegex(blitzdb.DamagedPayloadError, "payload is damaged", db.restore, "bad", payload[1:])
        self.assertRaises(blitzdb.InvalidError, db.restore, "bad", payload, ttl_ms=0)


class Handles(Memory):
    KEYS = "a b c bits not hll geo near sorted".split()

    def write(self, place):
        place.update(a="1", c="gone")
        place.increment("a")
        place.increment_decimal("a", "0.5")
        place.append("a", "0")
        place.set_range("a", 0, "3")
        place.rename("a", "b")
        place.expire("b", 10**6)
        place.delete_many(["c"])
        place.as_bitmap("bits")[1] = 1
        place.as_bitmap("not").store("not", "bits")
        place.as_hyperloglog("hll").update(["x", "y"])
        place.as_geo("geo").mset(TOWNS)
        place.as_geo("near").store("geo", "Catania", radius=5)
        place.sort_into("geo", "sorted", alpha=True)

    def expect_written(self, place):
        self.assertEqual((place.mget(["a", "b", "c"]), place.get_range("b", 1, 2), place.ttl("b") > 0), ([None, b"3.50", None], b".5", True))
        self.assertEqual((place.as_bitmap("not").count(), place.as_hyperloglog("hll").count()), (7, 2))
        self.assertEqual((list(place.as_geo("near")), place.as_list("sorted")), ([b"Catania"], [b"Catania", b"Palermo"]))

    def test_a_transaction_takes_the_calls_of_a_database(self):
        with self.assertRaises(ZeroDivisionError), self.db.transaction(*self.KEYS) as step:
            self.write(step)
            raise ZeroDivisionError
        self.assertEqual(len(self.db), 0)
        with self.db.transaction(*self.KEYS) as step:
            self.write(step)
            self.expect_written(step)
            self.assertEqual((step.set("b", "x", condition="absent"), step.swap("c", "1"), step.pop("c")), (False, None, b"1"))
            self.assertRaisesRegex(blitzdb.InvalidError, ": .*transaction", step.increment, "other")
            self.assertRaisesRegex(AttributeError, "concerns the whole database", getattr, step, "scan")
        self.expect_written(self.db)

    def test_a_batch_takes_the_writes_of_a_database(self):
        with self.db.batch() as batch:
            self.write(batch)
            for call in (lambda: batch["a"], batch.as_bitmap("bits").count, lambda: batch.dump("a"), lambda: batch.wait_pop(["l"])):
                self.assertRaisesRegex(blitzdb.InvalidError, "cannot return data", call)
            self.assertEqual(len(self.db), 0)
        self.expect_written(self.db)
        with self.assertRaisesRegex(blitzdb.InvalidError, ": .*batch") as caught, self.db.batch() as batch:
            batch["a"] = "1"
            batch.sort_into("geo", "sorted", by="w:*")
        self.assertEqual((caught.exception.failed_index, "a" in self.db), (1, False))

    def test_a_section_says_why_it_refuses(self):
        with self.db.section("a") as inside:
            self.assertRaisesRegex(blitzdb.InvalidError, ": .*section", inside.sync)

    def test_the_number_of_keyspaces(self):
        with blitzdb.open(keyspaces=1024) as db:
            db.keyspace(1023)["k"] = "v"
            self.assertEqual((db.keyspace(1023)["k"], "k" in db), (b"v", False))
            self.assertRaisesRegex(blitzdb.InvalidError, "0 to 1023", db.keyspace, 1024)
        self.assertRaises(blitzdb.InvalidError, blitzdb.open, keyspaces=1025)


class CompoundCalls(Memory):
    def test_many_keys(self):
        db = self.db
        self.assertTrue(db.set_many([("a", "1"), ("b", "2"), ("a", "3")], condition="absent", ttl_ms=90000))
        self.assertFalse(db.set_many({"b": "x", "c": "x"}, condition="present"))
        self.assertEqual((db.mget(["a", "b", "c"]), db.ttl("b") > 0, db.set_many({})), ([b"3", b"2", None], True, True))
        self.assertEqual((db.delete_many(["a", "b", "c", "a"]), db.delete_many([]), len(db)), (2, 0, 0))

    def test_predicates(self):
        db = self.db
        self.assertEqual([db.set_when("k", "v", lambda old: old is None, ttl_ms=90000) for _ in range(2)], [True, False])
        self.assertEqual([db.delete_when("k", accepts) for accepts in (bytes.isupper, bytes.islower, bytes.islower)], [False, True, False])

    def test_async_predicates_are_refused(self):
        async def declines(_):
            return False

        self.db["k"] = "v"
        for accepts in (declines, lambda value: declines(value)):
            self.assertRaises(TypeError, self.db.delete_when, "k", accepts)
            self.assertRaises(TypeError, self.db.set_when, "k", "w", accepts)
        self.assertEqual(self.db["k"], b"v")

    def test_collections(self):
        fields, items, scores = self.db.as_hash("h"), self.db.as_list("l"), self.db.as_sorted_set("z")
        self.assertEqual([fields.set_and_expire(some, 90000, only="new") for some in ({"a": "1", "b": ""}, {"b": "2", "c": "3"})], [True, False])
        self.assertEqual((fields.get_and_expire(["a", "c"], None), [bool(at) for at in fields.expire_times(["a", "b"])]), ([b"1", None], [False, True]))
        self.assertEqual((fields.get_and_delete(["b", "c"]), fields.copy()), ([b"", None], {b"a": b"1"}))
        items.extend(["x", "y", "x", "x"])
        self.assertEqual((items.find("x"), items.find("x", rank=-2), items.find("x", scan_max=2)), ([0, 2, 3], [2, 0], [0]))
        scores.update({"a": 1, "b": 2, "c": 3})
        self.assertEqual((scores.by_score(2).store("to"), self.db.as_sorted_set("to").copy()), (2, {b"b": 2, b"c": 3}))

    def test_stream_administration(self):
        stream = self.db.as_stream("s")
        self.assertIsNone(stream.info())
        ids = [stream.append({"f": "v"}, id=(ms, 1)) for ms in (1, 2, 3)]
        stream.create_group("g")
        stream.read_group("g", "ann", limit=2)
        self.assertEqual([stream.create_consumer("g", name) for name in ("bob", "ann")], [True, False])
        self.assertEqual(stream.groups(), {b"g": ((2, 1), 2, 1, 2, 2)})
        self.assertEqual((stream.claim("g", "bob", ids[:1], min_idle_ms=90000), stream.claim("g", "bob", [])), ([], []))
        self.assertEqual(stream.claim("g", "bob", ids[:1]), [((1, 1), {b"f": b"v"})])
        self.assertEqual([(one.id, one.consumer, one.deliveries) for one in stream.pending("g")], [((1, 1), b"bob", 2), ((2, 1), b"ann", 1)])
        self.assertEqual(stream.auto_claim("g", "cat", limit=1), ((2, 1), [((1, 1), {b"f": b"v"})]))
        self.assertEqual({name: one.pending for name, one in stream.consumers("g").items()}, {b"ann": 1, b"bob": 0, b"cat": 1})
        self.assertEqual(([stream.delete_consumer("g", "ann") for _ in range(2)], stream.pending("g", "ann")), ([True, False], []))
        stream.set_group("g", None)
        self.assertEqual((stream.read_group("g", "ann"), [stream.delete_group("g") for _ in range(2)]), ([], [True, False]))
        self.assertEqual((stream.delete([(2, 1), (7, 7)]), stream.set_last_id((2, 0)), stream.set_last_id((9, 9))), (1, False, True))
        self.assertEqual(stream.info(), (2, 3, 0, (1, 1), (9, 9), (2, 1)))
        self.assertRaises(blitzdb.NotFoundError, stream.consumers, "g")

    def test_tags_and_deletion_by_a_query(self):
        self.db.create_index("i", {"t": blitzdb.Field("word", separator=",")})
        for key, tags in {"a": "x, y", "b": "y,z", "c": "z"}.items():
            self.db.as_hash(key)["t"] = tags
        self.assertEqual(self.db.query("i", columns=[blitzdb.Column("tag", "t")]), [(b"x",), (b"y",), (b"z",)])
        self.assertEqual((self.db.delete_where("i", blitzdb.where("t", equal="x")), self.db.delete_where("i", None), len(self.db)), (1, 2, 0))

    def test_a_delete_refuses_a_value_that_is_none(self):
        self.db["lock"] = "theirs"
        for name in ("expected", "unless"):
            self.assertRaises(TypeError, self.db.delete, "lock", **{name: None})
            self.assertRaises(TypeError, self.db.batch().delete, "lock", **{name: None})
        self.assertTrue(self.db.delete("lock", expected="theirs", unless=None))

    def test_a_delete_refuses_a_bound_that_is_none(self):
        self.db.create_index("i", {"age": "number"})
        self.db.as_hash("a")["age"] = "1"
        for name in ("min", "max", "above", "below"):
            unbounded = blitzdb.where("age", **{name: None})
            for where in (unbounded, blitzdb.where("age") & unbounded.weighted(2)):
                self.assertRaises(TypeError, self.db.delete_where, "i", where)
            self.assertEqual(self.db.query("i", unbounded), [(b"a",)])
        self.assertEqual(self.db.delete_where("i", blitzdb.where("age", min=0)), 1)

    def test_slots_and_lazy_flushes(self):
        with blitzdb.open(count_slots=True) as db:
            db.mset({"{foo}a": "1", "{foo}b": "2"})
            db.keyspace(1)["k"] = "v"
            self.assertEqual((db.slot_of("foo"), db.count_slot(12182)), (12182, 2))
            db.clear(lazy=True)
            self.assertEqual((len(db), len(db.keyspace(1))), (0, 1))
            db.clear_all(lazy=True)
            self.assertEqual(len(db.keyspace(1)), 0)
        self.assertRaises(blitzdb.UnsupportedError, self.db.count_slot, 0)


if __name__ == "__main__":
    unittest.main()
