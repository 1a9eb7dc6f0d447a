/** JSON documents and ranked search: node test_documents.mjs. */
import assert from 'node:assert/strict';

import { fails, onMemory, same } from './testing.mjs';

const SHOP = { name: 'caf\xe9 "\0"', open: true, owner: null, items: [{ n: 1 }, { n: 2.5 }, { n: 'x' }], '': {} };
const BOOKS = {
  'b:1': { title: 'Walking home', text: 'a dog', year: 1990, tags: ['pets', 'travel'], v: [0, 0] },
  'b:2': { title: 'Dogs', text: 'she walked home', year: 2000, tags: ['pets'], v: Float32Array.of(3, 4) },
  'b:3': { title: 'Walk', text: 'left out by the filter', year: 1800, v: [0, 1] },
};
const FIELDS = {
  title: { kind: 'text', source: '$.title', weight: 5 }, text: { kind: 'text', source: '$.text' },
  year: { kind: 'number', source: '$.year' }, tag: { kind: 'word', source: '$.tags[*]' },
  v: { kind: 'vector', source: '$.v', dimensions: 2, format: 'l2', approximate: true },
};

function onShop(name, run) {
  onMemory(name, (db) => {
    db.asJson('shop').set('$', SHOP);
    run(db, db.asJson('shop'));
  });
}

onShop('reads', (db, shop) => {
  assert.deepEqual([shop.get(), shop.names(), db.typeOf('shop')], [SHOP, Object.keys(SHOP), 'ReJSON-RL']);
  assert.deepEqual([shop.get('$.owner'), shop.get('$.no'), shop.getAll('$..n')], [null, undefined, [1, 2.5, 'x']]);
  same([shop.has('$.owner'), shop.has('$.no'), shop.length('$.items'), shop.type('$.open')], [true, false, 3, 'boolean']);
  same([shop.indexOf('$.items', { n: 2.5 }), shop.indexOf('$.items', 9), db.asJson('no').get()], [1, -1, undefined]);
  same([shop.set('$.big', 2n ** 63n), shop.getText('$.big')], [true, '9223372036854775808']);
});

onShop('large integers are exact', (db, shop) => {
  shop.setText('$', '9007199254740993');
  assert.deepEqual([shop.get(), shop.increment('$', 2n)], [9007199254740993n, 9007199254740995n]);
  const value = { '9007199254740993': ['\\",9007199254740993\\', 2 ** 53 - 1, 0.1 + 0.2, 1e300, -(2n ** 63n), 2n ** 64n - 1n] };
  shop.set('$', value);
  assert.deepEqual([shop.get(), shop.pop('$.*')], [value, 2n ** 64n - 1n]);
  shop.setText('$', '[1e18, 9007199254740994.0]');
  assert.deepEqual(shop.get(), [1e18, 2 ** 53 + 2]);
  assert.throws(() => shop.set('$', [2n ** 64n]), RangeError);
});

onShop('a Number beyond the safe range keeps its value', (db, shop) => {
  shop.set('$', [2 ** 60, -(2 ** 63), 2 ** 64, -(2 ** 64), Float64Array.of(2 ** 60)]);
  assert.deepEqual(shop.get(), [2n ** 60n, -(2n ** 63n), 2 ** 64, -(2 ** 64), [2n ** 60n]]);
  same([shop.increment('$[0]', 2 ** 60), db.incrementDecimal('n', 2 ** 60)], [2n ** 61n, '1152921504606846976']);
  db.createIndex('i', { n: 'word' });
  db.asHash('h').set('n', '1152921504606846976');
  same(db.query('i', { where: '@n:{$n}', parameters: { n: 2 ** 60 } }), [['h']]);
});

onShop('a string may have millions of escapes beside a large integer', (db, shop) => {
  const element = { text: 'x\n'.repeat(8e6), id: 2n ** 60n };
  shop.set('$', [element]);
  for (const found of [shop.get()[0], shop.pop('$')]) assert.ok(found.id === element.id && found.text === element.text);
});

onShop('writes', (db, shop) => {
  same([shop.increment('$..n'), shop.multiply('$.items[1].n', 2), shop.getAll('$..n')], [2, 7, [2, 7, 'x']]);
  same([shop.toggle('$.open'), shop.toggle('$.open'), shop.concat('$..n', 'y')], [false, true, 2]);
  same([shop.set('$.a', [], { only: 'new' }), shop.set('$.a', 1, { only: 'new' }), shop.pop('$.a')], [true, false, undefined]);
  same([shop.push('$.a', 1, 'b'), shop.insert('$.a', 0, null, [2]), shop.trim('$.a', 1, -1)], [2, 4, 3]);
  same([shop.pop('$.a'), shop.pop('$.a', 0), shop.clear('$.a'), shop.delete('$..n')], ['b', [2], 1, 3]);
  shop.merge('$', { name: null, owner: null, items: null, '': { x: 1 } });
  assert.deepEqual([shop.get(), shop.delete(), db.has('shop')], [{ open: true, '': { x: 1 }, a: [] }, 1, false]);
});

onShop('refusals change nothing', (db, shop) => {
  db.set('text', '{}');
  fails({ code: 'INVALID', detail: /at offset \d/ }, () => shop.get('$['), () => shop.setText('$', '[1,'));
  fails('WRONG_TYPE', () => shop.increment('$.name'), () => shop.length('$.open'), () => shop.names('$.items'), () => db.asJson('text').get());
  fails('CONDITION_FAILED', () => shop.set('$.no.deeper', 1));
  fails('NOT_FOUND', () => db.asJson('no').set('$.a', 1));
  fails(RangeError, () => shop.set('$.a', [NaN]));
  fails(TypeError, () => shop.set('$.a', undefined), () => shop.set('$.a', 1, { onyl: 'new' }));
  assert.deepEqual(shop.get(), SHOP);
});

onShop('other handles', (db, shop) => {
  const view = db.readView();
  db.batch((batch) => {
    batch.asJson('shop').set('$.a', [1]);
    batch.asJson('shop').push('$.a', 2);
    fails('INVALID', () => batch.asJson('shop').pop('$.a'));
  });
  fails(RangeError, () => db.transaction(['shop'], (step) => BigInt(step.asJson('shop').pop('$.a')) / 0n));
  assert.deepEqual([shop.get('$.a'), view.asJson('shop').get()], [[1, 2], SHOP]);
  view.close();
});

onMemory('ranked search', (db) => {
  for (const [key, book] of Object.entries(BOOKS)) db.asJson(key).set('$', book);
  db.createIndex('books', FIELDS, { json: true, language: 'english', filter: '@year > 1900' });
  const keys = (where, more) => db.query('books', { where, ...more }).map(([key]) => String(key).at(-1)).join('');
  const [inTitle, inText] = [{ field: 'title', equal: 'dog' }, { field: 'text', equal: 'dog' }];
  same([keys('walk'), keys('dog'), keys({ any: [inTitle, inText] }), keys({ any: [inTitle, { ...inText, weight: 9 }] })], ['12', '21', '21', '12']);
  same([keys({ optional: [inTitle] }), keys('dog', { verbatim: true }), keys({ ...inTitle, verbatim: true })], ['21', '1', '']);
  same([keys({ field: 'title', fuzzy: 'dix' }), keys({ field: 'title', fuzzy: 'dix', edits: 3 })], ['', '2']);
  same([keys({ field: 'text', pattern: '*lk?d' }), keys({ field: 'tag', equal: 'travel' })], ['2', '1']);
  same(db.query('books', { where: 'dog', columns: [{ kind: 'score' }], scorer: 'dismax' }), [['b:2', 5], ['b:1', 1]]);
  const columns = [{ kind: 'highlight', field: 'title' }, '$.year'];
  same(db.query('books', { where: inTitle, columns }), [['b:2', '<b>Dogs</b>', 2000]]);
  same(db.query('books', { where: inTitle, columns, highlight: ['[', ']'] }), [['b:2', '[Dogs]', 2000]]);
  const near = { near: Float32Array.of(3, 3), nearField: 'v', nearest: 5, columns: [{ kind: 'distance', field: 'v' }] };
  for (const more of [{}, { exact: true }, { breadth: 100 }]) same(db.query('books', { ...near, ...more }), [['b:2', 1], ['b:1', 18]]);
  same([['b:1', 'b:9'], []].map((listed) => db.query('books', { ...near, keys: listed })), [[['b:1', 18]], []]);
  fails(TypeError, () => keys('dog', { scorer: 'best' }), () => keys('dog', { highlight: '[]' }), () => keys(inTitle, { verbatim: true }));
  fails('UNSUPPORTED', () => db.createIndex('other', FIELDS, { json: true, language: 'klingon' }));
});
