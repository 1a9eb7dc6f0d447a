/** Read views: node --expose-gc test_read_view.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';

import { open } from './blitzdb.mjs';
import collections from './collections.cjs';
import { fails, onMemory, same } from './testing.mjs';

onMemory('a view shows the moment of its opening', (db) => {
  db.set('text', 'old', { ttlMs: 3600000 });
  db.asHash('hash').set('field', 'old');
  db.asList('list').push('a', 'b');
  db.keyspace(0).set('other', 'keyspace');
  const payload = db.dump('hash');
  const view = db.readView();
  db.mset({ text: 'new', later: 'key' });
  db.asHash('hash').set('field', 'new');
  db.asList('list').pop();
  for (let round = 0; round < 2; round++) {
    same([view.get('text'), view.has('later'), view.typeOf('list'), view.mget(['text'])], ['old', false, 'list', ['old']]);
    same([view.asHash('hash'), view.asList('list'), view.keyspace(0).get('other')], [[['field', 'old']], ['a', 'b'], 'keyspace']);
    assert(view.ttl('text') > 0 && view.dump('hash').equals(payload));
    db.clearAll();
  }
  assert.equal(view.info().keys, 4);
  view.close();
});

onMemory('a collection of a view is no operand for live data', (db) => {
  fails('INVALID', () => db.asSet('set').store('union', [db.readView().asSet('set')]));
});

onMemory('a scan yields every key once', (db) => {
  const expected = ['15  zset undefined 35184372088832'];
  for (let i = 0; i < 2000; i++) {
    db.keyspace(i % 3).set(String(i), 'v'.repeat(i % 7));
    expected.push(`${i % 3} ${i} string ${'v'.repeat(i % 7)} 0`);
  }
  db.keyspace(15).asSortedSet('').set('member', 1);
  db.keyspace(15).expireAt('', 2 ** 45);
  const found = [];
  for (const { keyspace, key, type, value, expireAtMs } of db.readView().scanAll()) {
    found.push(`${keyspace} ${key} ${type} ${value} ${expireAtMs}`);
    db.keyspace(found.length % 3).delete(String(found.length));
    db.set(`new ${found.length}`, 'v');
  }
  assert.deepEqual(found.sort(), expected.sort());
});

onMemory('refusals', (db) => {
  db.set('key', 'value');
  const view = db.readView();
  fails('INVALID', () => view.set('key', 'x'), () => view.getAndDelete('key'), () => view.asSet('s').add('m'), () => view.keyspace(16));
  db.section(null, (inside) => fails('INVALID', () => inside.readView(), () => view.get('key'), () => view.close()));
  fails(/did you mean memoryLimitBytes/, () => db.readView({ memoryLimit: 1 }));
  same([db, view.get('key')], [[['key', 'value']], 'value']);
});

onMemory('a view beyond its limit fails', (db) => {
  db.set('key', Buffer.alloc(50000));
  const view = db.readView({ memoryLimitBytes: 10000 });
  db.set('key', 'new');
  fails({ code: 'MEMORY_LIMIT', message: /read view has failed/ },
    () => view.get('key'), () => view.asSet('s').size, () => [...view.scanAll()], () => view.info());
});

onMemory('either may be closed first', (db) => {
  const [first, second] = [db.readView(), db.readView()];
  const other = first.keyspace(1);
  first.close();
  first.close();
  fails(/the read view is closed/, () => other.get('key'));
  db.close();
  fails(/the database is closed/, () => [...second.scanAll()], () => db.readView());
  second.close();
});

onMemory('either may be collected first', async (db) => {
  const kept = (() => open().readView().keyspace(1))();
  (() => db.readView())();
  while (db[collections.PLACE].core.views.size > 0) {
    globalThis.gc();
    await setImmediate();
  }
  assert.equal(kept.get('key'), undefined);
});

test('a worker may be terminated with an open view', async () => {
  const worker = new Worker(`
    const db = require(${JSON.stringify(new URL('blitzdb.cjs', import.meta.url).pathname)}).open();
    db.asList('list').push('a');
    const view = db.readView();
    db.delete('list');
    require('node:worker_threads').parentPort.postMessage('open');
    setInterval(() => view.has('list'), 1000);`, { eval: true });
  await once(worker, 'message');
  await worker.terminate();
});
