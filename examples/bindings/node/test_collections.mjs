/** The collections of the Node binding: node test_collections.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import test from 'node:test';

import { Hash, List, MemberSet, SortedSet, open } from './blitzdb.mjs';
import { fails, onMemory, same, text } from './testing.mjs';

const FAR = 2 ** 42; // a time in the future
const LETTERS = [...'abcd'];
const MANY = Array.from({ length: 700 }, (_, index) => String(index));

function fill(holder, items = LETTERS) {
  const made = [holder.asHash('a'), holder.asSet('b'), holder.asSortedSet('c'), holder.asList('d')];
  made[0].mset(items.map((item) => [item, item]));
  made[1].addMany(items);
  made[2].mset(items.map((item, index) => [item, index]));
  made[3].push(...items);
  return made;
}

onMemory('a hash', (db) => {
  const hash = db.asHash('');
  const long = 'ä\0'.repeat(30000);
  same(hash.mset({ '': '', a: long }), { added: 2, updated: 0, removed: 0, length: 2 });
  same(hash.mget(['', 'x', 'a']), ['', undefined, long]);
  same([hash.set('a', 'x', { only: 'new' }), hash.set('a', '1', { only: 'existing' })], [false, true]);
  same([hash.increment('a', 2n ** 62n), hash.incrementDouble('b', 0.5), hash.getString('b')], [2n ** 62n + 1n, 0.5, '0.5']);
  same([hash.delete('a'), hash.delete('a'), hash.has(''), hash.size], [true, false, true, 2]);
  fails('NOT_A_NUMBER', () => hash.increment('b'));
  fails(TypeError, () => hash.mset({ c: '', d: 5 }), () => hash.mget('ab'), () => hash.set('c', '', { ttl: 1 }));
  same([hash, hash.keys(), hash.values()], [[['', ''], ['b', '0.5']], ['', 'b'], ['', '0.5']]);
});

onMemory('fields expire', (db) => {
  const hash = db.asHash('h');
  hash.mset({ a: '', b: '' }, { expireAtMs: FAR });
  hash.mset({ a: '', c: '' }, { keepTtl: true });
  same(hash.expireTimes(LETTERS), [FAR, FAR, 0, undefined]);
  same(hash.persist(['b', 'c']), ['changed', 'no-expiry']);
  same(hash.expire(['a', 'b', 'd'], 1e7, { only: 'new' }), ['refused', 'changed', 'absent']);
  same(hash.expireAt(['c'], 1), ['removed']);
});

onMemory('sets', (db) => {
  const [one, two] = [db.asSet('1'), db.asSet('2')];
  same([one.pop(), one.add('a'), one.add('a'), one.add('b'), two.addMany(['b', 'c'])], [undefined, true, false, true, 2]);
  same([one.union(two).sort(), one.intersection([two, '1']), one.difference('2')], [[...'abc'], ['b'], ['a']]);
  same([one.move(two, 'a'), one.move('2', 'a'), one.sample(-2), one.entries()], [true, false, ['b', 'b'], [['b', 'b']]]);
  same([one.store('difference', [two, one]), one.popMany(Infinity).sort()], [2, ['a', 'c']]);
  fails('INVALID', () => one.union(db.keyspace(1).asSet('2')));
});

onMemory('a sorted set', (db) => {
  const [, set, board] = fill(db);
  const words = db.asSortedSet('w');
  same(words.store('union', set), 4);
  for (const [of, which, wanted] of [
    [board, { rank: [1, -2] }, 'bc'],
    [board, { rank: [0, 1], reverse: true }, 'dc'],
    [board, { score: [1], withoutMin: true }, 'cd'],
    [board, { score: [null, 3], withoutMax: true, reverse: true, offset: 1, limit: 1 }, 'b'],
    [board, { limit: 0 }, ''],
    [words, { bytes: ['b', 'd'], withoutMax: true }, 'bc'],
    [words, { bytes: ['b'], reverse: true }, 'dcb'],
    [words, { bytes: [null, ''] }, ''],
  ]) same([of.range(which).map(([member]) => member), of.count(which)], [[...wanted], wanted.length]);
  same([board.get('a'), board.rank('a'), board.rank('a', { reverse: true }), board.rank('')], [0, 0, 3, undefined]);
  same(board.mset({ a: 5, b: 0, e: 1 }, { only: ['existing', 'greater'] }), { added: 0, updated: 1, removed: 0, length: 4 });
  same([board.increment('a', 0.5), board.increment('a', 1, { only: 'less' })], [5.5, undefined]);
  same([board.popMin(), board.popMax(), board.deleteRange({ score: [3] })], [[['b', 1]], [['a', 5.5]], 1]);
  same(board.intersection(set, { weights: [2, 7], aggregate: 'max' }), [['c', 7]]);
  fails('NOT_A_NUMBER', () => board.set('a', NaN));
  fails(TypeError, () => board.set('a', '1'), () => board.take({ rank: [0], score: [0] }), () => board.take({ bytes: 'a' }));
  fails(RangeError, () => board.union(set, { weights: [1] }), () => board.popMin(-1));
});

onMemory('a list is like an Array', (db) => {
  const list = db.asList('l');
  const ends = [-Infinity, -5, -4, -1, 0, 2, 4, Infinity];
  for (const [start, end] of ends.flatMap((one) => ends.map((other) => [one, other]))) {
    const array = [];
    list.clear();
    for (const [name, ...given] of [
      ['pop'], ['push', 'c', 'd'], ['unshift', 'a', 'b'], ['at', start], ['slice', start, end],
      ['splice', start, end, 'x', ''], ['indexOf', 'c'], ['includes', 'a'], ['indexOf', 'c', start],
      ['includes', 'x', end], ['shift'], ['pop'], ['entries'],
    ]) same([list[name](...given), list.length], text([array[name](...given), array.length]));
  }
});

onMemory('a list as a queue', (db) => {
  const [jobs, done] = [db.asList('1'), db.asList('2')];
  same([jobs.move(done), jobs.pushMany(['a'], 'tail', { only: 'existing' }), jobs.push(...'abcdabcd')], [undefined, 0, 8]);
  same([jobs.move(done), jobs.move('2', 'tail', 'head'), done], ['a', 'd', ['d', 'a']]);
  same([jobs.popMany(0), jobs.popMany(2, 'head'), jobs.remove('b')], [[], ['b', 'c'], 1]);
  same([jobs.insertBeside('b', 'b'), jobs.insertBeside('a', 'b', 'tail')], [false, true]);
  jobs.trim(1, -2);
  same([jobs.set(2, 'x'), jobs.set(-1, 'x'), jobs.insert(1, 'y'), jobs.range({ reverse: true })], [false, true, 3, [...'xya']]);
  fails(RangeError, () => jobs.popMany(), () => jobs.at(0.5));
});

onMemory('changed while iterated', (db) => {
  for (const collection of fill(db, MANY)) {
    const seen = [];
    collection.forEach((value, key) => {
      seen.push(collection instanceof List ? value : key);
      assert.ok(collection instanceof List ? collection.shift() : collection.delete(key));
    });
    same([seen.sort(), collection.size], [[...MANY].sort(), 0]);
  }
});

onMemory('calls on keys', (db) => {
  same(fill(db).map((one) => one.constructor), [Hash, MemberSet, SortedSet, List]);
  db.set('s', '');
  same([...'abcdsx'].map((key) => db.typeOf(key)), ['hash', 'set', 'zset', 'list', 'string', undefined]);
  same([[...db.keys()].sort(), db, db.mget(['a'])], [[...'abcds'], [['s', '']], [undefined]]);
  fails('WRONG_TYPE', () => db.get('a'), () => db.asSet('a').add(''), () => db.asHash('s').get(''), () => db.asSet('a').clear());
  same([db.copy('d', 'a'), db.copy('x', 'y'), db.copy('d', 'a', { replace: true })], [false, false, true]);
  same([db.rename('a', 'b', { keyspace: 0 }), db.has('a'), db.has('d'), db.keyspace(0).asList('b')], [true, false, true, LETTERS]);
});

onMemory('all or nothing', (db) => {
  const spoil = (holder) => fill(holder) && holder.asList('a').push('');
  fails({ code: 'WRONG_TYPE', failedIndex: 4 }, () => db.batch(spoil));
  fails('WRONG_TYPE', () => db.transaction(LETTERS, spoil));
  fails('INVALID', () => db.transaction(['a'], fill), () => db.batch((batch) => fill(batch)[3].pop()));
  fails('INVALID', () => db.transaction(['a'], () => db.asHash('a').size));
  same(db.size, 0);
  same(db.transaction(LETTERS, (step) => [fill(step)[3].splice(1, 1), step.typeOf('d')]), [['b'], 'list']);
  same(db.section(['d'], (inside) => inside.asList('d').splice(1)), ['c', 'd']);
});

onMemory('what has ended says so', (db) => {
  let made;
  const run = (holder) => (made = fill(holder, MANY))[1].clear();
  for (const step of [() => db.batch(run), () => db.transaction(LETTERS, run), () => db.section(LETTERS, run)]) {
    db.clear();
    step();
    same([db.size, db.asList('d')], [3, MANY]);
    fails('CLOSED', () => made[0].get('a'), () => made[1].clear(), () => made[3].push(''));
  }
  const walk = db.asHash('a').keys();
  walk.next();
  const closing = { *[Symbol.iterator]() { yield db.close() ?? 'a'; } };
  fails('CLOSED', () => db.asSet('b').addMany(closing), () => [...walk], () => db.copy('a', 'b'));
});

test('durable', (context) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'blitzdb-test-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  let db = open(folder, { durability: 'none' });
  fill(db.withDurability('always'));
  same(db.stats().durable_position, db.stats().log_position);
  db.close();
  db = open(folder);
  same([db.size, db.asList('d')], [4, LETTERS]);
  db.close();
});

onMemory('streams', (db) => {
  const [stream, last] = [db.asStream('x'), '18446744073709551615-0'];
  const ids = [stream.append({ a: '', b: 'c' }, { id: '1-2' }), stream.append({ c: 'd' }), stream.append({ d: 'a' }, { id: last })];
  const entries = [['1-2', [['a', ''], ['b', 'c']]], [ids[1], [['c', 'd']]], [last, [['d', 'a']]]];
  same([stream.range(), stream.size, stream.range({ limit: 0 })], [entries, 3, []]);
  same(stream.range({ max: ids[1], reverse: true, limit: 1 }), [entries[1]]);
  fails('CONDITION_FAILED', () => stream.append({ a: 'b' }, { id: last }));
  fails('NOT_FOUND', () => stream.readGroup('g', 'c'));
  fails(TypeError, () => stream.range({ min: '5' }));
  same([stream.createGroup('g'), stream.createGroup('g'), stream.createGroup('h', { atEnd: true })], [true, false, true]);
  same([stream.readGroup('g', 'c', { limit: 2 }), stream.readGroup('h', 'c')], [entries.slice(0, 2), []]);
  same([stream.acknowledge('g', ids.slice(1)), stream.trim({ minId: last })], [1, 2]);
  same([stream.readGroup('g', 'c', { again: true }), stream.trim({ maxLength: 0 })], [[['1-2', []]], 1]);
});

onMemory('keys in order', (db) => {
  const keys = ['', ...MANY].sort();
  const walk = (range) => Array.from(db.ordered(range), ([key]) => key);
  db.mset(keys.map((key) => [key, key]));
  assert.throws(walk, /keepOrder/);
  fails('UNSUPPORTED', walk);
  db.keepOrder();
  same(db.ordered(), keys.map((key) => [key, key, 0]));
  same(walk({ reverse: true, limit: 300 }), keys.slice(-300).reverse());
  same([{ limit: 0 }, { high: '' }, { prefix: '69', after: '698' }].map(walk), [[], [''], ['699']]);
  same(db.ordered({ low: '97', high: '99', withoutLow: true, withoutHigh: true, keysOnly: true }), [['98', '', 0]]);
  for (const [key] of db.ordered()) db.delete(key) && key.fill(255);
  same(db.size, 0);
  db.keepOrder(false);
  fails('UNSUPPORTED', walk);
});

onMemory('indexes of hashes', (db) => {
  const fields = { age: 'number', mail: { kind: 'word', unique: true }, tag: { kind: 'word', separator: ',', source: 'tags' } };
  const users = { ua: { age: '30', mail: 'ann', tags: 'red,blue' }, ub: { age: '40.5', mail: 'bob' }, uc: { age: '30' }, x: { age: '1' } };
  for (const [key, user] of Object.entries(users)) db.asHash(key).mset(user);
  same([db.createIndex('users', fields, { prefixes: ['u'] }), db.createIndex('users', fields)], [true, false]);
  const info = db.indexes().get('users');
  same([info.fields, info.keys, info.percent], [{ age: 'number', mail: 'word', tag: 'word' }, 3, 100]);
  fails('DUPLICATE', () => db.asHash('ud').set('mail', 'ann'));
  db.asHash('ue').set('age', 'old');
  same(db.indexes().get('users').failures, { age: 1, mail: 0, tag: 0 });
  db.delete('ue');

  const keys = (where) => db.query('users', { where }).sort().join();
  same([{ field: 'age', above: 30 }, { field: 'age', min: 30, below: 40.5 }, { none: [{ field: 'mail' }] }].map(keys), ['ub', 'ua,uc', 'uc']);
  const parts = [{ field: 'tag', equal: 'blue' }, { field: 'mail', prefix: 'b' }];
  same([keys({ any: parts }), keys({ all: parts }), db.query('users', { limit: 0 })], ['ua,ub', '', []]);
  const rows = db.query('users', { columns: [{ field: 'mail', order: 1 }, 'age'], offset: 1, total: true });
  same([rows, rows.total], [[['ub', 'bob', 40.5], ['uc', undefined, 30]], 3]);
  same(db.query('users', { columns: [{ kind: 'group', field: 'age' }, { kind: 'count', order: -1 }], limit: 1 }), [[30, 2]]);

  fails(/agee/, () => keys({ field: 'agee' }));
  fails('INVALID', () => keys({ field: 'age', equal: undefined }), () => db.transaction(['a'], () => keys()));
  fails(TypeError, () => keys({ field: 'age', equals: 1 }), () => keys({ field: 'age', min: 1, above: 1 }),
    () => db.query('users', { filter: {} }), () => db.dropIndex('users\0'), () => db.createIndex('x', fields, { prefixes: 'u:' }));
  same([db.dropIndex('users'), db.dropIndex('users'), db.indexes().size], [true, false, 0]);
  fails('NOT_FOUND', keys);
  db.close();
  fails('CLOSED', keys, () => db.indexes(), () => db.createIndex('users', fields), () => [...db.ordered()]);
});

onMemory('indexes of structs', (db) => {
  const [low, high] = [-(2n ** 53n) - 1n, 2n ** 64n - 1n];
  const struct = (...arrays) => Buffer.concat(arrays.map((array) => Buffer.from(array.buffer)));
  db.set('a', struct(BigInt64Array.of(low, high), Float32Array.of(1, 2)));
  db.set('b', struct(BigInt64Array.of(low + 1n, high - 1n), Float32Array.of(5, 5)));
  const at = (offset, format, kind = 'number') => ({ kind, offset, format, size: 8 });
  db.createIndex('s', { i: at(0, 'signed'), u: at(8, 'unsigned'), v: at(16, 'l2', 'vector') });
  same(db.query('s', { where: { any: [{ field: 'i', equal: low }, { field: 'u', min: high }] }, columns: ['i', 'u'] }), [['a', low, high]]);
  const near = Float32Array.of(0, 5, 3).subarray(1);
  same(db.query('s', { near, nearField: 'v', nearest: 1, columns: [{ kind: 'distance', field: 'v' }] }), [['b', 4]]);
  same(db.ask('s', { columns: [{ kind: 'least', field: 'i' }] }), db.query('s', { columns: [{ kind: 'min', field: 'i' }] }));
  same(db.query('s', { where: { field: 'v', near, within: 5 } }), [['b']]);
});
