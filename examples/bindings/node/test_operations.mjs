/** Bitmaps, HyperLogLogs, geo and the other calls on keys, on every handle: node test_operations.mjs. */
import assert from 'node:assert/strict';
import test from 'node:test';

import { open } from './blitzdb.mjs';
import { fails, onMemory, same } from './testing.mjs';

const TOWNS = { Palermo: [13.361389, 38.115556], Catania: [15.087269, 37.502669] };

onMemory('bitmaps', (db) => {
  const bits = db.asBitmap('b');
  same([bits.get(9), bits.count(), bits.indexOf(1), bits.indexOf(0), bits.fields([{ type: 'u8', offset: 0 }])], [false, 0, -1, 0, [0]]);
  same([bits.set(1), bits.set(1), bits.set(9, 1), bits.get(9), bits.set(7, false), db.get('b')], [false, true, false, true, false, '@@']);
  same([bits.count(), bits.count({ first: -1 }), bits.count({ first: 2, last: 8, unit: 'bit' }), bits.indexOf(true, { first: 1 })], [2, 1, 0, 9]);
  db.set('other', '!');
  same([db.asBitmap('to').store('or', [bits, 'other']), db.get('to')], [2, 'a@']);
  const field = { type: 'u4', offset: 16 };
  same(bits.fields([{ ...field, set: 14 }, { ...field, increment: 3, overflow: 'fail' }, { ...field, increment: 3, overflow: 'saturate' },
    { ...field, type: 'i4' }, { type: 'i64', offset: 32, increment: -(2n ** 63n) }]), [0, undefined, 15, -1, -(2n ** 63n)]);
  fails(TypeError, () => bits.set(0, 2), () => bits.store('nand', 'b'), () => bits.fields([{ type: 'u64', offset: 0 }]),
    () => bits.count({ unit: 'bits' }), () => bits.fields([{ ...field, set: 1, increment: 1 }]));
  fails(RangeError, () => bits.get(-1));
  fails('TOO_LARGE', () => bits.set(2 ** 32));
  fails('INVALID', () => bits.store('not', ['b', 'other']));
});

onMemory('HyperLogLogs', (db) => {
  const [one, two] = [db.asHyperLogLog('1'), db.asHyperLogLog('2')];
  same([one.count(), one.add('a'), one.add('a'), two.addMany(['a', 'b', 'c']), one.count(), one.count([two, 'none'])], [0, true, false, true, 1, 3]);
  one.merge(two);
  same(one.count(), 3);
  db.set('text', 'plain');
  fails('NOT_A_HYPERLOGLOG', () => db.asHyperLogLog('text').add('a'), () => one.merge('text'));
  fails(TypeError, () => one.addMany('abc'));
});

onMemory('geo', (db) => {
  const towns = db.asGeo('g');
  const names = (...given) => towns.search(...given).map(({ name }) => name);
  same([towns.mset(TOWNS).added, towns.set('Palermo', [0, 0], { only: 'new' }), towns.size, towns.get('none')], [2, false, 2, undefined]);
  same(towns.get('Palermo').map((degrees) => degrees.toFixed(4)), ['13.3614', '38.1156']);
  same([towns.distance('Palermo', 'Catania', 'km').toFixed(4), towns.distance('Palermo', 'none')], ['166.2742', undefined]);
  same([towns.geohash('Palermo'), towns.geohash('none')], ['sqc8b49rny0', undefined]);
  const [nearest] = towns.search([15, 37], { radius: 200, unit: 'km', limit: 1 });
  same([nearest.name, nearest.point, nearest.distance.toFixed(4)], ['Catania', towns.get('Catania'), '56.4413']);
  same([names('Catania', { box: [400, 400], unit: 'km', reverse: true }), names('Catania', { radius: 5 })], [['Palermo', 'Catania'], ['Catania']]);
  same([db.asGeo('to').store(towns, 'Catania', { radius: 5, distances: true }), db.asSortedSet('to')], [1, [['Catania', 0]]]);
  fails('OUT_OF_RANGE', () => towns.set('pole', [0, 90]));
  fails('NOT_FOUND', () => names('none', { radius: 1 }));
  fails(TypeError, () => towns.set('a', [1]), () => names([0, 0]), () => names([0, 0], { radius: 1, unit: 'yd' }));
  same([towns.delete('Palermo'), towns, towns.entries()], [true, ['Catania'], [['Catania', towns.get('Catania')]]]);
});

onMemory('numbers, comparisons and the longest common subsequence', (db) => {
  same([db.incrementDecimal('n', 10.5), db.incrementDecimal('n', '0.25'), db.asHash('h').incrementDecimal('f', 2n)], ['10.5', '10.75', '2']);
  fails('NOT_A_NUMBER', () => db.incrementDecimal('n', 'x'));
  db.mset({ a: 'ohmytext', b: 'mynewtext' });
  assert.deepEqual(db.lcs('a', 'b'), { text: Buffer.from('mytext'), matches: [{ first: 2, second: 0, size: 2 }, { first: 4, second: 5, size: 4 }] });
  same([db.lcs('a', 'b', { minMatchSize: 3 }).matches.length, db.lcs('a', 'none').text], [1, '']);
  fails('TOO_LARGE', () => db.lcs('a', 'b', { maxWork: 5 }));
  same([db.set('a', '1', { unless: 'ohmytext' }), db.set('a', '1', { unless: 'x' })], [false, true]);
  same([db.delete('a', { expected: '2' }), db.delete('a', { unless: '1' }), db.delete('a', { expected: '1' })], [false, false, true]);
  fails(TypeError, () => db.delete('b', { expected: '1', unless: '2' }));
  same([db.getAndExpire('b', 1e6), db.ttl('b') > 0, db.getAndExpire('b', null), db.ttl('b')], ['mynewtext', true, 'mynewtext', -1]);
  same([db.getAndDelete('b'), db.getAndDelete('b')], ['mynewtext', undefined]);
});

onMemory('sort', (db) => {
  db.asList('l').push('10', '9', '1');
  db.mset({ 'w:1': '3', 'w:9': '2', 'w:10': '1', 'n:9': 'nine' });
  same([db.sort('l'), db.sort('l', { alpha: true, reverse: true }), db.sort('l', { limit: 0 })], [['1', '9', '10'], ['9', '10', '1'], []]);
  same(db.sort('l', { by: 'w:*', get: ['#', 'n:*'], offset: 1, limit: 2 }), ['9', 'nine', '1', undefined]);
  same([db.sortInto('l', 'to', { limit: 2 }), db.asList('to'), db.sort('none')], [2, ['1', '9'], []]);
  fails('NOT_A_NUMBER', () => db.sort('l', { by: 'n:*' }));
  fails(TypeError, () => db.sort('l', { get: '#' }));
});

onMemory('dump and restore', (db) => {
  db.asHash('h').set('f', 'v');
  const payload = db.dump('h');
  same([db.dump('none'), db.restore('h', payload), db.restore('to', payload), db.asHash('to')], [undefined, false, true, [['f', 'v']]]);
  same([db.restore('h', payload, { replace: true, ttlMs: 1e6 }), db.ttl('h') > 0], [true, true]);
  fails('DAMAGED_PAYLOAD', () => db.restore('bad', payload.subarray(1)));
  fails('INVALID', () => db.restore('bad', payload, { ttlMs: 0 }));
});

onMemory('query text', (db) => {
  db.createIndex('people', { city: 'word', age: 'number', at: 'point' });
  db.asHash('ann').mset({ city: 'Basel', age: '31', at: '7.59,47.56' });
  db.asHash('bob').mset({ city: 'Bern', age: '17', at: '7.45,46.95' });
  same(db.query('people', { where: '@age:[18 +inf]', columns: ['city'] }), [['ann', 'Basel']]);
  same(db.query('people', { where: '@city:{$city} @age:[$min 20]', parameters: { city: 'Bern', min: 16.5 } }), [['bob']]);
  same(db.query('people', { where: { field: 'at', near: [7.4, 47], within: 20000 } }), [['bob']]);
  fails({ code: 'INVALID', detail: /offset/ }, () => db.query('people', { where: '@age:[18' }));
  fails(TypeError, () => db.query('people', { parameters: { a: 1 } }));
});

const KEYS = ['sorted', 'a', 'b', 'c', 'bits', 'not', 'hll', 'geo', 'near'];

function write(holder) {
  holder.mset({ a: '1', c: 'gone' });
  holder.increment('a');
  holder.incrementDecimal('a', 0.5);
  holder.append('a', '0');
  holder.setRange('a', 0, '3');
  holder.rename('a', 'b');
  holder.expire('b', 1e6);
  holder.deleteMany(['c']);
  holder.asBitmap('bits').set(1);
  holder.asBitmap('not').store('not', 'bits');
  holder.asHyperLogLog('hll').addMany(['x', 'y']);
  holder.asGeo('geo').mset(TOWNS);
  holder.asGeo('near').store('geo', 'Catania', { radius: 5 });
  holder.sortInto('geo', 'sorted', { alpha: true });
}

function expectWritten(holder) {
  same([holder.mget(['a', 'b', 'c']), holder.getRange('b', 1, 2), holder.ttl('b') > 0, holder.has('b')], [[undefined, '3.50', undefined], '.5', true, true]);
  same([holder.asBitmap('not').count(), holder.asHyperLogLog('hll').count(), holder.asGeo('near')], [7, 2, ['Catania']]);
  same(holder.asList('sorted'), ['Catania', 'Palermo']);
}

onMemory('a transaction takes the calls of a database', (db) => {
  fails(/undo/, () => db.transaction(KEYS, (step) => {
    write(step);
    throw new Error('undo');
  }));
  same(db.size, 0);
  db.transaction(KEYS, (step) => {
    write(step);
    expectWritten(step);
    same([step.set('b', 'x', { condition: 'absent' }), step.swap('c', '1'), step.getAndDelete('c')], [false, undefined, '1']);
    fails({ code: 'INVALID', detail: /transaction/ }, () => step.increment('other'), () => step.asBitmap('other').get(0));
    fails(/concerns the whole database/, () => step.clear(), () => step.query('index'));
  });
  expectWritten(db);
});

onMemory('a batch takes the writes of a database', (db) => {
  db.batch((batch) => {
    write(batch);
    fails({ code: 'INVALID', message: /batch/ }, () => batch.get('a'), () => batch.asBitmap('bits').count(), () => batch.scan());
    same(db.size, 0);
  });
  expectWritten(db);
});

test('the number of keyspaces', () => {
  const db = open(null, { keyspaces: 1024 });
  db.keyspace(1023).set('k', 'v');
  same([db.keyspace(1023).get('k'), db.get('k')], ['v', undefined]);
  fails(/0 to 1023/, () => db.keyspace(1024));
  fails('INVALID', () => open(null, { keyspaces: 1025 }));
  db.close();
});

onMemory('many keys and predicates', (db) => {
  same([db.setMany([['a', '1'], ['b', '2'], ['a', '3']], { condition: 'absent', ttlMs: 90000 }), db.setMany({ b: 'x', c: 'x' }, { condition: 'present' })], [true, false]);
  same([db.mget(['a', 'b', 'c']), db.ttl('b') > 0, db.setMany({})], [['3', '2', undefined], true, true]);
  same([db.deleteMany(['a', 'b', 'c', 'a', '']), db.deleteMany([]), db.size], [2, 0, 0]);
  same([1, 2].map(() => db.setWhen('k', 'v', (old) => old === undefined)), [true, false]);
  fails(TypeError, () => db.deleteWhen('k', async () => false));
  same(['w', 'v', 'v'].map((wanted) => db.deleteWhen('k', (value) => String(value) === wanted)), [false, true, false]);
});

onMemory('compound calls on collections', (db) => {
  const [fields, list, to] = [db.asHash('h'), db.asList('l'), db.asSortedSet('to')];
  same([{ a: '1', b: '' }, { b: '2', c: '3' }].map((some) => fields.setAndExpire(some, 90000, { only: 'new' })), [true, false]);
  same([fields.getAndExpire(['a', 'c'], null), fields.expireTimes(['a', 'b']).map(Boolean)], [['1', undefined], [false, true]]);
  same([fields.getAndDelete(['b', 'c']), fields.toArray()], [['', undefined], [['a', '1']]]);
  list.push('x', 'y', 'x', 'x');
  same([list.indexesOf('x'), list.indexesOf('x', { rank: -2 }), list.indexesOf('x', { scanMax: 2 })], [[0, 2, 3], [2, 0], [0]]);
  db.asSortedSet('z').mset({ a: 1, b: 2, c: 3 });
  same([to.storeRange('z', { score: [2] }), to.toArray()], [2, [['b', 2], ['c', 3]]]);
});

onMemory('the administration of a stream', (db) => {
  const stream = db.asStream('s');
  const first = ['1-1', [['f', 'v']]];
  same(stream.info(), undefined);
  for (const id of ['1-1', '2-1', '3-1']) stream.append({ f: 'v' }, { id });
  stream.createGroup('g');
  stream.readGroup('g', 'ann', { limit: 2 });
  same(['bob', 'ann'].map((name) => stream.createConsumer('g', name)), [true, false]);
  same(stream.groups().map(Object.values), [['g', '2-1', 2, 1, 2, 2]]);
  same([stream.claim('g', 'bob', ['1-1'], { minIdleMs: 90000 }), stream.claim('g', 'bob', []), stream.claim('g', 'bob', ['1-1'])], [[], [], [first]]);
  same(stream.pending('g').map((one) => [one.id, one.consumer, one.deliveries]), [['1-1', 'bob', 2], ['2-1', 'ann', 1]]);
  same(Object.values(stream.autoClaim('g', 'cat', { limit: 1 })), ['2-1', [first]]);
  same(stream.consumers('g').map((one) => [one.name, one.pending]), [['ann', 1], ['bob', 0], ['cat', 1]]);
  same([stream.deleteConsumer('g', 'ann'), stream.deleteConsumer('g', 'ann'), stream.pending('g', { consumer: 'ann' })], [true, false, []]);
  stream.setGroup('g', null);
  same([stream.readGroup('g', 'ann'), stream.deleteGroup('g'), stream.deleteGroup('g')], [[], true, false]);
  same([stream.delete(['2-1', '7-7']), stream.setLastId('2-0'), stream.setLastId('9-9')], [1, false, true]);
  same(Object.values(stream.info()), [2, 3, 0, '1-1', '9-9', '2-1']);
  fails('NOT_FOUND', () => stream.consumers('g'));
});

onMemory('tags, and deletion by a query', (db) => {
  db.createIndex('i', { t: { kind: 'word', separator: ',' } });
  for (const [key, tags] of Object.entries({ a: 'x, y', b: 'y,z', c: 'z' })) db.asHash(key).set('t', tags);
  same(db.query('i', { columns: [{ kind: 'tag', field: 't' }] }), [['x'], ['y'], ['z']]);
  fails(TypeError, () => db.deleteWhere('i'));
  same([db.deleteWhere('i', { field: 't', equal: 'x' }), db.deleteWhere('i', null), db.size], [1, 2, 0]);
});

test('slots and lazy flushes', () => {
  const db = open(null, { countSlots: true });
  db.mset({ '{foo}a': '1', '{foo}b': '2' });
  db.keyspace(1).set('k', 'v');
  same([db.slotOf('foo'), db.countSlot(12182)], [12182, 2]);
  db.clear({ lazy: true });
  same([db.size, db.keyspace(1).size], [0, 1]);
  db.clearAll({ lazy: true });
  same(db.keyspace(1).size, 0);
  db.close();
});
