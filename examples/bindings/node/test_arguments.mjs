/** Arguments that are easily misread: node test_arguments.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

import { open } from './blitzdb.mjs';
import { fails, onMemory, same } from './testing.mjs';

onMemory('a delete refuses a condition that is undefined', (db) => {
  db.createIndex('i', { age: 'number' });
  db.asHash('a').set('age', '1');
  db.set('lock', 'mine');
  for (const name of ['min', 'max', 'above', 'below', 'equal', 'prefix']) {
    const filter = { field: 'age', [name]: undefined };
    for (const where of [filter, { any: [{ all: [{ ...filter, weight: 2 }] }] }])
      fails({ name: 'TypeError', message: new RegExp(`${name} is undefined`) }, () => db.deleteWhere('i', where));
  }
  fails(TypeError, () => db.deleteWhere('i', { field: 'age', min: 0, max: undefined }));
  for (const where of [{ all: [] }, { any: [{ none: [] }] }]) fails(TypeError, () => db.deleteWhere('i', where));
  fails(TypeError, () => db.delete('lock', { expected: undefined }), () => db.delete('lock', { unless: undefined }));
  same(db.query('i', { where: { field: 'age', below: undefined } }), [['a']]);
  same([db.deleteWhere('i', { field: 'age', equal: 1, verbatim: undefined }), db.delete('lock', {})], [1, true]);
});

onMemory('a Date is the expiry in a transaction, and is refused as options', (db) => {
  const date = new Date(2 ** 42);
  db.transaction(['k'], (step) => step.set('k', 'v', date));
  assert.ok(db.ttl('k') > 0);
  fails(TypeError, () => db.set('k', 'w', date), () => db.mset({ k: 'w' }, date), () => db.batch((batch) => batch.set('k', 'w', date)));
  same(db.get('k'), 'v');
});

onMemory('a getter of an option may use the database', (db) => {
  db.set('ttl', '90000');
  const options = {
    condition: 'absent',
    get ttlMs() {
      db.set('used', 'yes', { keepTtl: true });
      return Number(db.get('ttl'));
    },
  };
  db.set('a', '1', options);
  db.swap('b', '2', options);
  same([db.set('a', '3', options), ...db.mget(['a', 'b', 'ttl'])], [false, '1', '2', '90000']);
});

onMemory('a path is text', async (db) => {
  const [before, folder] = [process.cwd(), fs.mkdtempSync(path.join(os.tmpdir(), 'blitzdb-test-'))];
  process.chdir(folder);
  try {
    for (const wrong of [{ background: true }, Object.create(null), 5, true, ['a'], new URL('file:///a'), Buffer.of(97, 255)])
      fails({ name: 'TypeError', message: /a path is/ }, () => open(wrong), () => db.snapshotTo(wrong));
    fails(TypeError, () => db.snapshotTo(), () => db.snapshotTo(null));
    for (const right of [Buffer.from('\xe9'), Uint8Array.of(97), { toString: () => 'b' }]) open(right).close();
    same(fs.readdirSync('.').sort(), ['a', 'b', '\xe9']);
  } finally {
    process.chdir(before);
    fs.rmSync(folder, { recursive: true });
  }
});

onMemory('0 turns a switch of a stream off', (db) => {
  const stream = db.asStream('s');
  const ids = [stream.append({ a: '1' }), stream.append({ a: '2' })];
  stream.createGroup('g', { atEnd: 0 });
  for (const entries of [stream.range({ reverse: 0 }), stream.readGroup('g', 'c', { again: 0 })]) same(entries.map(([id]) => id), ids);
  same(stream.trim({ maxLength: 0 }), 2);
});
