#!/usr/bin/python3
"""Compares the collections of the Python binding with Python's own. BLITZDB_LIBRARY names the shared library."""

import itertools
import math
import operator
import tempfile
import unittest
from collections import abc, deque
from unittest import mock

import blitzdb
from blitzdb import FieldResult, Only
from test_blitzdb import Memory, join, start

FAR = 1 << 42  # a time in the future
A, B, C, D = LETTERS = [b"a", b"b", b"c", b"d"]
MANY = [b"%d" % number for number in range(700)]


def answer(call, *arguments):
    """Returns the result of a call, or the class of its exception."""
    try:
        return call(*arguments)
    except (LookupError, ValueError) as error:
        return type(error)


class Text(Memory):
    def test_a_set_compares_with_text(self):
        members = self.db.as_set("set")
        members.update(["a", "b"])
        self.assertTrue(members == {"a", "b"} and members < {"a", "b", "c"} and members != {"a", "c"})
        self.assertTrue(members == {"a": 1, "b": 1}.keys() and not members < {"a", A, "b"})
        self.assertRaises(TypeError, operator.ixor, members, "xy")
        members ^= {"b", "c"}
        self.assertEqual(members.copy(), {A, C})

    def test_a_list_is_searched_like_one_of_python(self):
        ours, theirs = self.db.as_list("list"), [A, B, A, C]
        ours.extend(theirs)
        for item, start_at, stop in itertools.product((A, C, D, 1), *2 * [(-2, 0, 1, 3, 1 << 70)]):
            self.assertEqual(answer(ours.index, item, start_at, stop), answer(theirs.index, item, start_at, stop))
            self.assertEqual((ours.count(item), item in ours), (theirs.count(item), item in theirs))


class Beside(Memory):
    def alike(self, ours, theirs, *calls):
        for name, *arguments in calls:
            found, wanted = (answer(getattr(one, name), *arguments) for one in (ours, theirs))
            self.assertEqual((found, type(theirs)(ours)), (wanted, theirs), (name, arguments))


class Hashes(Beside):
    def test_is_a_dict_and_so_is_a_sorted_set(self):
        for ours, one, two in ((self.db.as_hash(b""), b"", b"\0" * 70000), (self.db.as_sorted_set(A), 0, math.inf)):
            self.assertIsInstance(ours, abc.MutableMapping)
            self.alike(
                ours, {}, ("popitem",), ("__setitem__", b"", one), ("popitem",), ("update", {A: one, b"\0": two}),
                ("get", A), ("get", B), ("__getitem__", B), ("__delitem__", B), ("setdefault", A, two), ("copy",),
                ("setdefault", B, two), ("pop", A), ("pop", A), ("pop", A, None), ("__len__",), ("items",), ("keys",),
                ("__contains__", A), ("__contains__", B), ("__delitem__", B),
            )
            self.assertEqual((list(ours.values()), two in ours.values()), ([two], True))
            self.assertEqual(ours.mget([A, b"\0", A]), [None, two, None])
            ours.clear()
            self.assertEqual(len(self.db), 0)

    def test_a_test_for_a_field_copies_no_value(self):
        fields = self.db.as_hash("k")
        fields.update({"empty": "", "full": "value"})
        with mock.patch.object(self.db._lib, "collection_find", side_effect=AssertionError):
            self.assertEqual([name in fields for name in ("empty", "full", "absent")], [True, True, False])

    def test_conditions_and_counters(self):
        fields = self.db.as_hash(b"h")
        self.assertEqual((fields.increment(A, 1 << 62), fields.increment_double(B, 0.5)), (1 << 62, 0.5))
        self.assertRaises(blitzdb.OutOfRangeError, fields.increment, A, 1 << 62)
        self.assertRaises(blitzdb.NotANumberError, fields.increment, B)
        self.assertEqual(fields.mset({A: A, C: C}, only="new"), (1, 0, 0, 3))
        self.assertEqual(fields.mset({A: B, D: D}, only=Only.EXISTING), (0, 1, 0, 3))
        self.assertRaises(TypeError, fields.update, {D: D, A: 5})
        self.assertEqual(fields, {A: B, B: b"0.5", C: C})

    def test_fields_expire(self):
        fields = self.db.as_hash(b"h")
        fields.mset({A: A, B: B}, expire_at_ms=FAR)
        fields.mset({A: B, C: C}, keep_ttl=True)
        self.assertEqual(fields.expire_times(LETTERS), [FAR, FAR, 0, None])
        self.assertEqual(fields.persist([B, C]), [FieldResult.CHANGED, FieldResult.NO_EXPIRY])
        self.assertEqual(fields.expire([A, B, D], 10**7, only="new"), [0, 1, -2])
        self.assertEqual(fields.expire_at([C], 1), [FieldResult.REMOVED])
        self.assertEqual(list(fields), [A, B])


class Sets(Beside):
    def test_is_a_set(self):
        self.alike(
            self.db.as_set(b"s"), set(), ("pop",), ("add", A), ("pop",), ("__ior__", {A, B, C}), ("remove", D),
            ("discard", D), ("remove", A), ("__le__", {B, C, D}), ("__ixor__", {A, B}), ("__iand__", {A, D}),
            ("copy",), ("__isub__", {A, B}),
        )

    def test_combined(self):
        one, two, far = self.db.as_set(A), self.db.as_set(B), self.db.keyspace(1).as_set(A)
        self.assertEqual((one.update([A], [B, A]), two.update([B, C]), far.update([B, C])), (2, 2, 2))
        for combine in (operator.or_, operator.and_, operator.sub, operator.xor):
            with self.db.transaction(A, B) as step:
                inside = combine(step.as_set(A), step.as_set(B))
            found = [inside, combine(one, two), combine(one, far), combine(one, {B, C}), combine({A, B}, two)]
            self.assertEqual(found, [combine({A, B}, {B, C})] * 5)
        self.assertRaises(blitzdb.InvalidError, one.union, far)
        self.assertEqual((far.union(B), far.store("difference", A, A)), ({B, C}, 0))
        self.assertEqual((one.move(two, A), one.move(B, A), one.contains_many([A, B])), (True, False, [False, True]))
        self.assertEqual(one.sample(-2), [B, B])
        self.assertEqual((one.store("union", one, two), sorted(one.pop_many(9))), (3, [A, B, C]))


class SortedSets(Memory):
    def setUp(self):
        super().setUp()
        self.board = self.db.as_sorted_set(b"z")
        self.board.update({D: 4, B: 2, A: 1, C: 3})

    def test_ranges(self):
        board, words = self.board, self.db.as_sorted_set(b"w")
        words.update(dict.fromkeys(LETTERS, 0))
        for found, wanted in (
            (board.by_rank(1, -2), b"bc"),
            (board.by_rank(0, 1, reverse=True), b"dc"),
            (board.by_score(2, without_min=True), b"cd"),
            (board.by_score(max=4, without_max=True, reverse=True).page(1, 1), b"b"),
            (board.by_score().page(limit=0), b""),
            (words.by_bytes(B, D, without_max=True), b"bc"),
            (words.by_bytes(B, reverse=True), b"dcb"),
            (words.by_bytes(max=b""), b""),
        ):
            self.assertEqual((b"".join(dict(found)), len(found)), (wanted, len(wanted)))
        self.assertEqual((list(board), list(reversed(board))), (LETTERS, LETTERS[::-1]))
        self.assertEqual((board.rank(A), board.rank(A, reverse=True), board.rank(b"")), (0, 3, None))
        self.assertEqual((board.pop_min(0), board.pop_min(), board.pop_max()), ([], [(A, 1)], [(D, 4)]))
        self.assertEqual((board.by_score(3).clear(), board), (1, {B: 2}))

    def test_conditions(self):
        self.assertEqual(self.board.mset({A: 5, B: 0, b"e": 1}, only=Only.EXISTING | Only.GREATER), (0, 1, 0, 4))
        self.assertEqual((self.board.increment(A, 0.5), self.board.increment(A, only="less")), (5.5, None))
        self.assertRaises(blitzdb.NotANumberError, self.board.update, {A: math.nan})
        self.assertRaises(TypeError, self.board.update, {A: "1"})

    def test_combined(self):
        self.db.as_set(b"s").update([A, D])
        self.assertEqual(self.board.intersection(b"s", weights=[2, 3], aggregate="max"), {A: 3, D: 8})
        self.assertEqual(self.board.union(b"s"), {A: 2, B: 2, C: 3, D: 5})
        self.assertEqual(self.board.difference(b"s"), {B: 2, C: 3})
        self.assertRaises(ValueError, self.board.union, b"s", weights=[1])
        self.assertEqual((self.board.store("union", b"s", weights=[7]), self.board), (2, {A: 7, D: 7}))


class Lists(Beside):
    def test_is_a_deque(self):
        self.alike(
            self.db.as_list(b"l"), deque(), ("pop",), ("rotate",), ("reverse",), ("__setitem__", 0, A), ("append", A),
            ("appendleft", b""), ("extend", LETTERS), ("extendleft", LETTERS), ("rotate", 13), ("rotate", -2),
            ("reverse",), ("count", A), ("index", A, 3), ("remove", A), ("remove", b"x"), ("pop",), ("popleft",),
        )

    def test_every_index_and_slice(self):
        ours, ends = self.db.as_list(b"l"), (None, -(1 << 70), -4, -1, 0, 2, 1 << 70)
        for index in (*range(-5, 6), *itertools.starmap(slice, itertools.product(ends, ends, (None, 2, -1, -2, 0)))):
            calls = [("__setitem__", index, B), ("insert", index, A)]
            if isinstance(index, slice):
                calls = [("__setitem__", index, MANY[:2])]
            ours[:] = LETTERS
            self.alike(ours, LETTERS[:], ("__getitem__", index), *calls, ("__delitem__", index))

    def test_as_a_queue(self):
        jobs, done = self.db.as_list(A), self.db.as_list(B)
        self.assertEqual((jobs.move(done), jobs.push([A], only="existing"), jobs.push(LETTERS * 2)), (None, 0, 8))
        self.assertEqual((jobs.move(done), jobs.move(B, "tail", "head"), done), (A, D, [D, A]))
        self.assertEqual((jobs.pop_many(0), jobs.pop_many(2, "head"), jobs.discard(B)), ([], [B, C], 1))
        self.assertEqual((jobs.insert_beside(B, B), jobs.insert_beside(A, B, "tail")), (False, True))
        jobs.trim(1, -2)
        self.assertEqual(list(reversed(jobs)), [B, A])


class Together(Memory):
    def fill(self, place, items=LETTERS):
        made = place.as_hash(A), place.as_set(B), place.as_sorted_set(C), place.as_list(D)
        made[0].update(zip(items, items))
        made[1].update(items)
        made[2].update(zip(items, itertools.count()))
        made[3].extend(items)
        return made

    def test_changed_while_iterated(self):
        for collection in self.fill(self.db, MANY):
            seen = []
            for item in collection:
                seen.append(item)
                getattr(collection, "remove", collection.pop)(item)
            self.assertEqual((sorted(seen), len(collection)), (sorted(MANY), 0))

    def test_operators_do_not_read_a_whole_operand(self):
        self.db.as_set("one").add(A)
        self.db.as_set("many").update(LETTERS)
        self.db.as_list("list").extend(LETTERS)
        with mock.patch.object(blitzdb.Set, "__iter__", side_effect=AssertionError):
            for context in self.db.transaction("one", "many"), self.db.section(), self.db.read_view():
                with context as inside:
                    self.assertEqual(inside.as_set("one") & inside.as_set("many"), {A})
        with mock.patch.object(blitzdb.List, "__getitem__", side_effect=AssertionError):
            self.assertFalse(self.db.as_list("list") == [])

    def test_clear_checks_the_type_and_deletes_under_one_lock(self):
        self.db.as_hash("k")["f"] = "v"
        locks = []
        with mock.patch.object(blitzdb.Hash, "__len__", lambda _: locks.append(self.db._local.state.held) or 1):
            self.db.as_hash("k").clear()
        self.assertEqual((locks, "k" in self.db), (["transaction"], False))

    def test_calls_on_keys(self):
        db = self.db
        self.fill(db)
        db[b"s"] = b""
        self.assertEqual(list(map(db.type_of, LETTERS + [b"s", b""])), ["hash", "set", "zset", "list", "string", None])
        self.assertEqual((sorted(db), list(db.items()), db.mget([A])), (LETTERS + [b"s"], [(b"s", b"")], [None]))
        for call in (db.get, db.pop, db.setdefault, db.increment, db.as_set(A).add, db.as_hash(b"s").get):
            self.assertRaises(blitzdb.WrongTypeError, call, A)
        self.assertRaises(blitzdb.WrongTypeError, db.as_list(A).clear)
        self.assertEqual((db.copy(D, A), db.copy(b"", A), db.copy(D, A, replace=True)), (False, False, True))
        self.assertTrue(db.rename(A, B, keyspace=1))
        self.assertEqual((A in db, D in db, db.keyspace(1).as_list(B)), (False, True, LETTERS))

    def test_batch(self):
        with self.assertRaises(blitzdb.WrongTypeError) as caught, self.db.batch() as batch:
            self.fill(batch)
            batch.as_list(A).append(A)
        self.assertEqual((caught.exception.failed_index, len(self.db)), (4, 0))
        with self.db.batch() as batch:
            fields, members, board, row = self.fill(batch)
            del fields[b"absent"], row[2:]
            row.remove(A)
            members.clear()
            board.by_bytes(bytearray(B)).clear()
            board.increment(A, 5)
            for call in (row.pop, fields.copy, lambda: fields.setdefault(A, A), lambda: row.move(A)):
                self.assertRaises(blitzdb.InvalidError, call)
        self.assertEqual((self.db.as_list(D), B in self.db, self.db.as_sorted_set(C)), ([B], False, {A: 5}))

    def test_transaction_is_dropped(self):
        with self.assertRaises(blitzdb.InvalidError), self.db.transaction(*LETTERS) as step:
            self.fill(step)
            step.as_set(b"not named").add(A)
        self.assertEqual(len(self.db), 0)

    def test_steps_and_their_ends(self):
        for db, begin in ((self.db.keyspace(1), "transaction"), (self.db.keyspace(2), "section")):
            with getattr(db, begin)(*LETTERS) as step:
                fields, members, _, row = self.fill(step)
                members.clear()
                self.assertEqual((fields.pop(A), row.pop(), A in step, B in step), (A, D, True, False))
                self.assertRaises(blitzdb.InvalidError, len, db.as_hash(A))
            self.assertEqual(db.as_list(D), [A, B, C])
            self.assertRaises(blitzdb.ClosedError, fields.get, A)
            self.assertRaises(blitzdb.ClosedError, row.append, A)

    def test_closed(self):
        fields, members, board, row = self.fill(self.db, MANY)
        walk = iter(fields)
        next(walk)
        self.db.close()
        for call in (lambda: list(walk), members.union, board.pop_min, row.clear, lambda: row.move(A)):
            self.assertRaises(blitzdb.ClosedError, call)

    def test_threads_pop_each_field_once(self):
        fields, taken = self.fill(self.db, MANY[:200])[0], []
        join(*[start(lambda: taken.extend([fields.pop(name, None) for name in MANY[:200]])) for _ in range(3)])
        self.assertCountEqual(filter(None, taken), MANY[:200])

    def test_durable(self):
        with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
            with blitzdb.open(folder, durability="none") as db:
                self.fill(db.with_durability("always"))
                self.assertEqual(db.stats()["durable_position"], db.stats()["log_position"])
            with blitzdb.open(folder) as db:
                self.assertEqual((len(db), db.as_list(D)), (4, LETTERS))


class Streams(Memory):
    def test_entries_and_groups(self):
        stream, last = self.db.as_stream(A), ((1 << 64) - 1, 0)
        with self.db.batch() as batch:
            batch.as_stream(A).append({A: b"", B: C}, id=(1, 2))
        entries = [((1, 2), {A: b"", B: C}), (stream.append({C: D}), {C: D}), (stream.append({D: A}, id=last), {D: A})]
        self.assertEqual((list(stream), len(stream), stream.range(limit=0)), (entries, 3, []))
        self.assertEqual(stream.range(max=entries[1][0], reverse=True, limit=1), entries[1:2])
        self.assertRaises(blitzdb.ConditionFailedError, stream.append, {A: B}, id=last)
        self.assertRaises(blitzdb.NotFoundError, stream.read_group, B, C)
        self.assertEqual([stream.create_group(B), stream.create_group(B), stream.create_group(C, at_end=True)], [1, 0, 1])
        self.assertEqual((stream.read_group(B, C, limit=2), stream.read_group(C, C)), (entries[:2], []))
        self.assertEqual((stream.acknowledge(B, [entries[1][0], last]), stream.trim(min_id=last)), (1, 2))
        self.assertEqual((stream.read_group(B, C, again=True), stream.trim(max_length=0)), ([((1, 2), {})], 1))


if __name__ == "__main__":
    unittest.main()
