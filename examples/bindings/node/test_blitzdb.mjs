/** The Node binding, call by call: node --expose-gc test_blitzdb.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import test from 'node:test';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';

import whole, { BlitzError, Database, open } from './blitzdb.mjs';

const require = createRequire(import.meta.url);
const koffi = require('koffi');
const { Library } = require('./library.cjs');
const HERE = path.dirname(fileURLToPath(import.meta.url));
const FAR = 2 ** 42; // a time in the future

/** A test on a database in memory. */
function onMemory(name, run, options) {
  test(name, async () => {
    const db = open(null, options);
    await run(db);
    db.close();
  });
}

function inFolder(name, run) {
  test(name, async () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'blitzdb-test-'));
    try {
      await run(folder);
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });
}

const is = (code, text = '') => (error) =>
  error instanceof BlitzError && error.code === code && error.message.includes(text);
const texts = (list) => Array.from(list, (item) => item?.toString('latin1'));

onMemory('any bytes', (db) => {
  const all = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
  for (const [key, value] of [['', ''], ['\0', '\0\0x'], ['a\0b', all], ['k', Buffer.alloc(1 << 20, 'x')]]) {
    assert.equal(db.set(key, value), true);
    assert.deepEqual(db.get(Buffer.from(key)), Buffer.from(value));
    assert.equal(db.has(key), true);
  }
  assert.equal(db.size, 4);
  for (const size of [4095, 4096, 4097, 9000, 3]) {
    db.set('k', Buffer.alloc(size, 'y'));
    assert.deepEqual(db.get('k'), Buffer.alloc(size, 'y'));
  }
  db.set('κλειδί', 'τιμή' + 'x'.repeat(3000));
  assert.equal(db.getString('κλειδί'), 'τιμή' + 'x'.repeat(3000));
  db.set(new Uint8Array([255, 0]), new Uint8Array([1, 2]).subarray(1));
  assert.deepEqual(db.get(Buffer.from([255, 0])), Buffer.from([2]));
});

onMemory('a value stays as it was got', (db) => {
  db.set('a', 'first');
  const [a, [also]] = [db.get('a'), db.mget(['a'])];
  db.set('a', 'other');
  db.get('a');
  db.mget(['a']);
  assert.deepEqual(texts([a, also]), ['first', 'first']);
});

onMemory('missing', (db) => {
  for (const found of [db.get('x'), db.getString('x'), db.ttl('x'), db.inspect('x'), db.randomKey(), db.swap('x', '')])
    assert.equal(found, undefined);
  db.clear();
  for (const found of [db.has('x'), db.delete('x'), db.persist('x'), db.expire('x', 1), db.expireAt('x', FAR)])
    assert.equal(found, false);
});

onMemory('like a Map', (db) => {
  const map = new Map([['a', '1'], ['b', '2'], ['c', '3']]);
  db.mset(map);
  assert.deepEqual(texts(db.keys()).sort(), ['a', 'b', 'c']);
  assert.deepEqual(texts(db.values()).sort(), ['1', '2', '3']);
  assert.deepEqual(new Map(Array.from(db, texts).sort()), map);
  const seen = [];
  db.forEach((value, key, self) => seen.push([`${key}`, `${value}`, self === db]));
  assert.deepEqual(seen.sort(), [['a', '1', true], ['b', '2', true], ['c', '3', true]]);
  assert.ok(map.has(`${db.randomKey()}`));
  assert.equal(db.delete('a'), true);
  assert.equal(db.size, 2);
  db.clear();
  assert.deepEqual([...db], []);
});

onMemory('wrong types', (db) => {
  for (const wrong of [5, null, undefined, {}, [1], true, Symbol('x')])
    for (const call of [
      () => db.get(wrong), () => db.set(wrong, 'v'), () => db.set('k', wrong), () => db.has(wrong),
      () => db.mget(['a', wrong]), () => db.mset([['a', wrong]]), () => db.deleteMany([wrong]),
      () => db.transaction([wrong], () => {}), () => db.batch((batch) => batch.set('k', wrong)),
    ])
      assert.throws(call, { name: 'TypeError', message: /keys and values are strings or Uint8Arrays/ });
  assert.throws(() => db.increment('k', 1n << 63n), RangeError);
  for (const wrong of [-1, 0]) assert.throws(() => db.set('k', 'v', { ttlMs: wrong }), is('INVALID', `ttlMs is ${wrong}`));
  assert.throws(() => db.swapKeyspaces(0, 99), is('INVALID', 'out of range'));
  assert.throws(() => db.set('k', 'v', { condition: 'sometimes' }), TypeError);
  assert.throws(() => db.keyspace(2 ** 32 + 1), RangeError);
  for (const number of [2 ** 32, -1, 0.5, NaN]) {
    assert.throws(() => open(null, { shardCount: number }), RangeError);
    assert.throws(() => db.keyspace(number), RangeError);
    assert.throws(() => db.swapKeyspaces(number, 1), RangeError);
    assert.throws(() => db.swapKeyspaces(0, number), RangeError);
  }
  for (const number of [1e19, 0.5, NaN]) {
    assert.throws(() => db.increment('k', number), RangeError);
    assert.throws(() => db.set('k', 'v', { ttlMs: number }), RangeError);
    assert.throws(() => db.expireAt('k', number), RangeError);
  }
  assert.throws(() => open(null, { durability: 'perhaps' }), TypeError);
  assert.equal(db.size, 0);
});

onMemory('options that are not there', (db) => {
  const isTypeError = (...words) => (error) =>
    error instanceof TypeError && words.every((word) => error.message.includes(word));
  for (const wrong of [{ ttl: 5 }, { ttl_ms: 5 }, { TTL: 5 }])
    for (const call of [
      () => db.set('k', 'v', wrong), () => db.swap('k', 'v', wrong), () => db.mset([['k', 'v']], wrong),
      () => db.batch((batch) => batch.set('k', 'v', wrong)),
    ])
      assert.throws(call, isTypeError(Object.keys(wrong)[0], 'mean ttlMs?', 'keepTtl'));
  assert.throws(() => db.set('k', 'v', { zzz: 1 }), isTypeError('no option zzz (the options are ttlMs'));
  for (const wrong of [5, null, 'ttlMs']) assert.throws(() => db.set('k', 'v', wrong), isTypeError('an object'));
  const wrong = { durable: 'always' };
  for (const call of [
    () => db.batch(() => {}, wrong), () => db.transaction(['k'], () => {}, wrong),
    () => db.section(['k'], () => {}, wrong),
  ])
    assert.throws(call, isTypeError('mean durability?'));
  assert.throws(() => [...db.scan('*', { keys: true })], isTypeError('mean keysOnly?'));
  assert.throws(() => open(null, { backgrond: true }), isTypeError('mean background?', 'memoryLimitBytes'));
  assert.equal(db.size, 0);
});

onMemory('one key is no list', (db) => {
  db.mset({ a: '1', b: '2' });
  for (const wrong of [5, 'ab', null, undefined]) assert.throws(() => db.mset(wrong), TypeError);
  for (const call of [
    () => db.mget('a', 'b'), () => db.mget('ab'), () => db.mget(['a'], ['b']), () => db.mget(Buffer.from('a')),
    () => db.mget(), () => db.deleteMany('ab'), () => db.deleteMany(['a'], 'b'), () => db.transaction('ab', () => {}),
    () => db.section('ab', () => {}),
  ])
    assert.throws(call, { name: 'TypeError', message: /list of keys, as in/ });
  assert.equal(db.size, 2);
});

onMemory('conditions and numbers', (db) => {
  assert.equal(db.set('k', '1', { condition: 'present' }), false);
  assert.equal(db.set('k', '1', { condition: 'absent' }), true);
  assert.equal(db.set('k', '2', { expected: 'other' }), false);
  assert.equal(db.set('k', '2', { expected: '1' }), true);
  assert.equal(`${db.swap('k', '3')}`, '2');
  assert.equal(`${db.swap('k', '4', { expected: 'x' })}`, '3');
  assert.deepEqual([db.swap('new', ''), db.swap('new', 'n')], [undefined, Buffer.alloc(0)]);
  assert.deepEqual([db.increment('n'), db.increment('n', -11), db.incrementDouble('n', 0.5)], [1, -10, -9.5]);
  assert.equal(db.append('n', '\0x'), 6);
  assert.equal(db.setRange('part', 2, 'ab'), 4);
  db.batch((batch) => batch.setRange('part', 0, 'x'));
  db.transaction(['part'], (step) => step.setRange('part', 4, 'c'));
  assert.equal(db.getRange('part', 0, 9).toString(), 'x\0abc');
  db.delete('part');
  assert.equal(db.getRange('part', 0, 1), undefined);
  assert.throws(() => db.increment('n'), is('NOT_A_NUMBER'));
  db.set('n', '9223372036854775806');
  assert.equal(db.increment('n'), 9223372036854775807n);
  assert.throws(() => db.increment('n'), is('OUT_OF_RANGE'));
});

onMemory('expiry', (db) => {
  db.set('k', 'v', { ttlMs: 100000 });
  assert.ok(db.ttl('k') > 90000);
  db.set('k', 'w', { keepTtl: true });
  assert.deepEqual([db.persist('k'), db.persist('k'), db.ttl('k')], [true, false, -1]);
  assert.deepEqual([db.expire('k', 5000), db.expireAt('k', FAR), db.inspect('k').expire_at_ms], [true, true, FAR]);
  assert.deepEqual([db.expire('k', 0), db.has('k')], [true, false]);
  db.set('k', 'v', { expireAtMs: FAR });
  assert.equal(db.inspect('k').expire_at_ms, FAR);
});

onMemory('many keys', (db) => {
  assert.deepEqual(db.mget([]), []);
  const pairs = Array.from({ length: 2000 }, (_, i) => [`k${i}`, 'v'.repeat(i)]);
  pairs.push(['', 'empty'], ['z\0', '\0'], ['e', '']);
  db.mset(pairs);
  assert.deepEqual(texts(db.mget(pairs.map(([key]) => key))), pairs.map(([, value]) => value));
  assert.deepEqual(db.mget(new Set(['none', 'e'])), [undefined, Buffer.alloc(0)]);
  db.deleteMany(pairs.map(([key]) => key));
  assert.equal(db.size, 0);
  db.mset([['a', '1']], { ttlMs: 5000 });
  assert.ok(db.ttl('a') <= 5000);
});

onMemory('a batch is all or nothing', (db) => {
  db.batch((batch) => {
    batch.set('a', '1');
    batch.set('b', '2', { ttlMs: 50000 });
    batch.increment('a', 4);
    batch.append('b', '\0');
    batch.expireAt('a', FAR);
    batch.checkPresent('a');
    batch.checkAbsent('none');
    batch.delete('c');
    assert.equal(db.size, 0);
  });
  assert.deepEqual(texts(db.mget(['a', 'b'])), ['5', '2\0']);
  db.clear();
  let kept;
  const failing = (batch) => {
    kept = batch;
    batch.set('a', '1');
    batch.checkPresent('none');
  };
  assert.throws(() => db.batch(failing), (error) => is('CONDITION_FAILED')(error) && error.failedIndex === 1);
  assert.throws(() => kept.set('a', '1'), is('CLOSED', 'batch is closed'));
  assert.throws(() => db.batch((batch) => { batch.set('a', '1'); throw new Error('mine'); }), { message: 'mine' });
  assert.throws(() => db.batch(async (batch) => batch.set('a', '1')), { name: 'TypeError', message: /not be async/ });
  assert.throws(() => db.mset([['x', '1'], ['y', '2']], { condition: 'present' }), is('CONDITION_FAILED'));
  assert.equal(db.size, 0);
});

onMemory('arguments that would write something else', (db) => {
  for (const wrong of [['user:1', 'alice'], new Set(['ab']), [['a']], Promise.resolve({ a: '1' })])
    assert.throws(() => db.mset(wrong), { name: 'TypeError', message: /list of pairs/ });
  assert.throws(() => db.set('k', 'v', { condition: 'absent', expected: 'old' }), TypeError);
  assert.equal(db.size, 0);
});

onMemory('a range of a large value', (db) => {
  const value = Buffer.alloc(50000, 'abc');
  db.set('k', value);
  for (const size of [0, 1024, 1025, 49999, 2 ** 32 - 1]) assert.deepEqual(db.getRange('k', 1, size), value.subarray(1, 1 + size));
});

onMemory('a list of keys that closes the database', (db) => {
  assert.throws(() => db.mget((function* keys() { db.close(); yield 'a'; })()), is('CLOSED'));
});

onMemory('a transaction', (db) => {
  db.mset([['a', '10'], ['b', '0']]);
  let kept;
  const result = db.transaction(['a', 'b', Buffer.from('c')], (step) => {
    const [a, b] = [step.get('a'), step.get('b')];
    step.set('a', b);
    step.set('b', a);
    assert.equal(step.get('c'), undefined);
    assert.equal(step.delete('c'), false);
    step.set('c', '', FAR);
    assert.deepEqual(step.get('c'), Buffer.alloc(0));
    assert.equal(step.delete('c'), true);
    assert.throws(() => step.get('d'), is('INVALID', 'not a key'));
    assert.throws(() => db.get('a'), is('INVALID', 'call the transaction instead'));
    assert.throws(() => db.close(), is('INVALID', 'end it first'));
    kept = step;
    return 'result';
  });
  assert.equal(result, 'result');
  assert.deepEqual(texts(db.mget(['a', 'b', 'c'])), ['0', '10', undefined]);
  assert.throws(() => db.transaction(['a'], (step) => { step.set('a', 'lost'); throw new Error('mine'); }), /mine/);
  assert.throws(() => db.transaction(['a'], async (step) => step.set('a', 'lost')), /not be async/);
  assert.equal(db.getString('a'), '0');
  assert.throws(() => kept.get('a'), is('CLOSED', 'transaction is closed'));
});

onMemory('a section', (db) => {
  let kept;
  db.section(['a', 'b'], (inside) => {
    inside.set('a', '1');
    inside.mset([['b', inside.get('a')]]);
    inside.transaction(['a'], (step) => step.set('a', '2'));
    assert.deepEqual(texts(inside.mget(['a', 'b'])), ['2', '1']);
    const others = Array.from({ length: 100 }, (_, i) => `${i}`); // of a single one the lock may be held, too
    assert.throws(() => inside.mget(others), is('INVALID'));
    assert.throws(() => db.get('a'), is('INVALID', 'call the section instead'));
    kept = inside;
  });
  assert.throws(() => kept.get('a'), is('CLOSED', 'section is closed'));
  assert.throws(() => db.section(null, () => { throw new Error('mine'); }), /mine/);
  db.section(null, (inside) => {
    assert.deepEqual(texts(inside.keys()).sort(), ['a', 'b']);
    inside.clear();
  });
  assert.equal(db.section(null, (inside) => inside.size, { reads: true }), 0);
  db.section(null, (inside) => {
    for (const call of [() => inside.sync(), () => inside.keyspace(1).snapshot(), () => inside.snapshotTo('copy')])
      assert.throws(call, is('INVALID', 'would end before'));
  });
});

onMemory('keyspaces', (db) => {
  const other = db.keyspace(1);
  other.set('k', 'other');
  assert.equal(db.get('k'), undefined);
  other.transaction(['k'], (step) => step.set('k', `${step.get('k')}!`));
  other.section(['k'], (inside) => assert.equal(inside.getString('k'), 'other!'));
  db.swapKeyspaces(0, 1);
  assert.equal(db.withDurability('always').getString('k'), 'other!');
  assert.throws(() => db.keyspace(16), is('INVALID', 'no keyspace 16: they are 0 to 15'));
  db.clearAll();
  assert.equal(db.stats().keys, 0);
});

onMemory('a walk while writing', (db) => {
  const all = new Map(Array.from({ length: 3000 }, (_, i) => [`small:${i}`, `${i}`]));
  for (let i = 0; i < 20; i++) all.set(`large:${i}`, String(i).repeat(100000));
  all.set('', '');
  db.mset(all);
  db.expireAt('small:1', FAR);
  const left = new Map(all);
  for (const [key, value, expireAtMs] of db.scan()) {
    const name = key.toString();
    if (name.startsWith('new:')) continue;
    assert.equal(value.toString(), all.get(name));
    assert.equal(expireAtMs, name === 'small:1' ? FAR : 0);
    left.delete(name);
    db.set(`new:${name}`, 'x');
    if (left.size % 2 === 0) db.delete(`new:${name}`);
  }
  assert.equal(left.size, 0);
  assert.equal(texts(Array.from(db.scan('large:?'), ([key]) => key)).length, 10);
  assert.deepEqual(Array.from(db.scan('small:7', { keysOnly: true })), [[Buffer.from('small:7'), Buffer.alloc(0), 0]]);
  assert.deepEqual(texts(Array.from(db.scan(''), ([key]) => key)), ['']);
});

onMemory('a walk over nothing but large values', (db) => {
  for (let i = 1; i <= 5; i++) {
    db.set(`k${i}`, Buffer.alloc(100000));
    assert.equal([...db.scan()].length, i);
  }
});

onMemory('a large value leaves nothing behind', (db) => {
  const size = 50000000;
  const use = () => {
    db.set('k', Buffer.alloc(size, 'x'));
    assert.ok(db.get('k').equals(Buffer.from(db.getString('k'))));
    db.delete('k');
  };
  const before = memoryInUse();
  use();
  assert.ok(memoryInUse() - before < size / 2, 'a buffer was kept');
});

test('closed', () => {
  const db = open();
  const other = db.keyspace(2);
  db.set('k', 'v');
  const walk = db.scan();
  db.close();
  db.close();
  assert.ok(db.closed && other.closed);
  for (const call of [
    () => db.get('k'), () => other.set('k', 'v'), () => db.size, () => [...db], () => db.mget(['k']),
    () => db.batch(() => {}), () => db.transaction(['k'], () => {}), () => db.section(null, () => {}),
    () => walk.next(), () => db.sync(), () => db.snapshot(), () => db.stats(),
  ])
    assert.throws(call, is('CLOSED', 'the database is closed'));
  const third = open();
  assert.throws(() => third.batch(() => third.close()), is('INVALID', 'end it first'));
  third.close();
});

inFolder('a directory', async (folder) => {
  const [here, copy] = [path.join(folder, 'db'), path.join(folder, 'copy')];
  assert.throws(() => open(here, { mustExist: true }), is('NOT_FOUND'));
  const db = open(here, { background: true, durability: 'none', mustCreate: true, syncIntervalMs: 500 });
  db.set('k\0', 'v\0');
  assert.throws(() => open(here), is('LOCKED'));
  const syncing = db.sync();
  assert.throws(() => db.close(), is('BUSY'));
  await syncing;
  db.writeOut();
  await db.snapshot();
  db.set('l', 'later');
  await db.snapshotTo(copy);
  await assert.rejects(db.snapshotTo(copy), is('CONDITION_FAILED', copy));
  assert.equal(db.stats().snapshots, 1);
  db.close();
  for (const name of [here, copy]) {
    const again = open(name);
    assert.deepEqual(texts(again.mget(['k\0', 'l'])), ['v\0', 'later']);
    assert.ok(again.pump() > 0);
    again.close();
  }
});

onMemory('everything that a section has handed out is closed after it', (db) => {
  const kept = [];
  const inside = db.section(['k'], (section) => {
    section.transaction(['k'], (step) => kept.push(step, step.asHash('k')));
    section.batch((batch) => kept.push(batch, batch.asHash('k')));
    kept.push(section, section.keyspace(0), section.asHash('k'));
    assert.ok(!section.closed);
    return section;
  });
  for (const one of kept)
    for (const name of ['set', 'get', 'delete', 'increment'])
      assert.throws(() => (name === 'set' ? one.set('k', 'v') : one[name]('k')), is('CLOSED'));
  assert.throws(() => inside.transaction(['k'], () => {}), is('CLOSED'));
  assert.throws(() => inside.batch(() => {}), is('CLOSED'));
  assert.deepEqual([inside.closed, db.closed], [true, false]);
});

inFolder('the end of the program closes', (folder) => {
  const program = "require('./blitzdb.cjs').open(process.argv[1]).set('k', 'v')";
  execFileSync(process.execPath, ['-e', program, folder], { cwd: HERE });
  const db = open(folder);
  assert.equal(db.getString('k'), 'v');
  db.close();
});

// The points at which a program may end. `end` is called there, and may or may not return.
const PLACES = {
  nowhere: 'end()',
  batch: 'db.batch((batch) => { batch.set("late", "1"); end(); })',
  transaction: 'db.transaction(["late"], (step) => { step.set("late", "1"); end(); })',
  section: 'db.section(["done", "late"], (inside) => { inside.set("done", "1"); ' +
    'inside.transaction(["late"], (step) => { step.set("late", "1"); end(); }); })',
  snapshot: 'db.snapshot(); db.set("late", "0"); end()',
};

/** Checks the database of a program that has written `k`, and was ended at one of these points. */
function checkEnded(folder, place) {
  const db = open(folder);
  const late = place === 'snapshot' ? '0' : undefined;
  assert.deepEqual([db.getString('k'), db.getString('late')], ['v', late], place);
  assert.equal(db.getString('done'), place === 'section' ? '1' : undefined);
  db.close();
}

for (const [place, program] of Object.entries(PLACES)) {
  const begin = `const db = require(${JSON.stringify(path.join(HERE, 'blitzdb.cjs'))}).open`;
  inFolder(`process.exit() loses nothing: ${place}`, (folder) => {
    const whole = `${begin}(${JSON.stringify(folder)}); db.set('k', 'v'); const end = process.exit; ${program}`;
    execFileSync(process.execPath, ['-e', whole]);
    checkEnded(folder, place);
  });

  // After terminate(), no code of the worker runs, not even `finally`.
  inFolder(`a worker that is ended gives the directory back: ${place}`, async (folder) => {
    const whole = `${begin}(${JSON.stringify(folder)}, { background: true }); db.set('k', 'v');
      const end = () => { require('node:worker_threads').parentPort.postMessage(0); for (;;); }; ${program}`;
    const worker = new Worker(whole, { eval: true });
    await once(worker, 'message');
    await worker.terminate();
    checkEnded(folder, place);
  });
}

inFolder('what is collected is closed', async (folder) => {
  (() => open(folder).keyspace(1).set('k', 'v'))();
  const deadline = Date.now() + 30000;
  let db;
  while (db === undefined) {
    globalThis.gc();
    await new Promise((resolve) => setImmediate(resolve));
    try {
      db = open(folder);
    } catch (error) {
      assert.ok(error.code === 'LOCKED' && Date.now() < deadline);
    }
  }
  assert.equal(db.keyspace(1).getString('k'), 'v');
  db.close();
});

onMemory('the memory limit', (db) => {
  const fill = () => { for (let i = 0; i < 1000; i++) db.set(`${i}`, Buffer.alloc(10000)); };
  assert.throws(fill, is('MEMORY_LIMIT'));
  db.setMemoryLimit(1 << 20, 'allkeys-lru');
  fill();
}, { memoryLimitBytes: 1 << 20 });

onMemory('compression fits more under the limit', (db) => {
  for (let i = 0; i < 1000; i++) db.set(String(i), 'x'.repeat(10000));
  assert.equal(String(db.get('7')), 'x'.repeat(10000));
  assert.throws(() => open(null, { compression: 'gzip' }), is('INVALID', "no codec 'gzip'"));
}, { memoryLimitBytes: 1 << 20, compression: 'lz4' });

test('errors say what and why', () => {
  assert.throws(() => open('/dev/null/db'), (error) => is('IO', 'input/output error: ')(error) &&
    error.status === -10 && error.errno === 20 && error.detail.includes('/dev/null/db'));
  assert.throws(() => open(null, { library: '/no/such.so' }), is('LIBRARY', 'BLITZDB_LIBRARY'));
  assert.throws(() => open(null, { library: 'libc.so.6' }), is('LIBRARY', 'not the BlitzDB library'));
  const version = Library.VERSION;
  Library.VERSION = '9.8';
  assert.throws(() => new Library(process.env.BLITZDB_LIBRARY), is('LIBRARY', 'made for 9.8'));
  Library.VERSION = '0.0';
  assert.ok(new Library(process.env.BLITZDB_LIBRARY));
  Library.VERSION = version;
});

test('one module, whether imported or required', () => {
  const required = require('./blitzdb.cjs');
  assert.ok(required.open === open && required.Database === Database && whole.open === open);
  if (Symbol.dispose) {
    const db = open();
    db[Symbol.dispose]();
    assert.ok(db.closed);
  }
});

const HEAP_FIELDS = 'arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost'.split(' ');
const HeapState = koffi.struct(Object.fromEntries(HEAP_FIELDS.map((name) => [name, 'size_t'])));
const mallinfo2 = koffi.load('libc.so.6').func('mallinfo2', HeapState, []);

/** Bytes in use: objects of the language, buffers, and what the C library has given away. */
function memoryInUse() {
  globalThis.gc(); // returns while another thread still frees the dead buffers
  globalThis.gc(); // waits for that thread first
  const { heapUsed, external } = process.memoryUsage();
  const { uordblks, hblkhd } = mallinfo2();
  return heapUsed + external + Number(uordblks) + Number(hblkhd);
}

onMemory('live memory stays the same', (db) => {
  const work = (rounds) => {
    for (let i = 0; i < rounds; i++) {
      const key = `${i % 100}`;
      db.set(key, Buffer.alloc(5000, 'x'), { ttlMs: 100000 });
      db.get(key);
      db.swap(key, 'y');
      db.mget([key, 'none']);
      if (i % 10 === 0) {
        db.scan().next();
        assert.throws(() => db.increment(key), BlitzError);
        db.batch((batch) => batch.set(key, '1'));
        db.transaction([key], (step) => step.set(key, step.get(key)));
        db.section([key], (inside) => inside.delete(key));
      }
    }
  };
  work(4000);
  const before = memoryInUse();
  work(20000);
  const grown = memoryInUse() - before;
  assert.ok(grown < 2000000, `${grown} bytes more`);
});

test('a path with a zero byte is refused', () => {
  assert.throws(() => open('/absent/a\0b'), /zero byte/);
});
