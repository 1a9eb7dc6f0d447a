// node-redis with its default settings (RESP3): connects, works and closes.
import assert from 'node:assert/strict';
import { createClient } from 'redis';

const socket = JSON.parse(process.argv[3]) ?? undefined; // for TLS
const client = createClient({ url: `${socket ? 'rediss' : 'redis'}://127.0.0.1:${process.argv[2]}/1`, socket });
const errors = [];
client.on('error', (error) => errors.push(error));
await client.connect();

assert.equal(await client.set('key', 'value', { EX: 100, NX: true }), 'OK');
assert.equal(await client.get('key'), 'value');
assert.equal(await client.get('none'), null);
assert.ok((await client.ttl('key')) > 0);
assert.deepEqual(await client.mGet(['key', 'none']), ['value', null]);
assert.equal(await client.incrBy('number', 42), 42);
assert.deepEqual(await Promise.all([client.del('key'), client.exists('key')]), [1, 0]);
assert.equal(Number(await client.incrByFloat('float', 1.5)), 1.5);
await assert.rejects(client.sendCommand(['NOSUCH']), /unknown command/);
const seen = [];
for await (const keys of client.scanIterator({ MATCH: 'n*' })) seen.push(...[].concat(keys));
assert.deepEqual(seen, ['number']);
assert.match(await client.info(), /redis_version:7/);

const vector = (...numbers) => Buffer.from(new Float32Array(numbers).buffer);
const schema = {
  name: { type: 'TEXT', SORTABLE: true },
  kind: 'TAG',
  age: 'NUMERIC',
  v: { type: 'VECTOR', ALGORITHM: 'HNSW', TYPE: 'FLOAT32', DIM: 2, DISTANCE_METRIC: 'L2', M: 16 },
};
await client.ft.create('pets', schema, { ON: 'HASH', PREFIX: 'pet:' });
await assert.rejects(client.ft.create('pets', schema), { message: 'Index already exists' });
await client.hSet('pet:1', { name: 'Old Tom', kind: 'cat', age: 9, v: vector(0, 0) });
await client.hSet('pet:2', { name: 'Rex', kind: 'dog', age: 3, v: vector(3, 4) });
const found = async (...query) => (await client.ft.search('pets', ...query)).documents.map(({ id, value }) => ({ id, ...value }));
assert.deepEqual(await found('tom @kind:{cat}', { RETURN: ['age'] }), [{ id: 'pet:1', age: '9' }]);
assert.deepEqual(await found('*=>[KNN 1 @v $v AS d]', { PARAMS: { v: vector(3, 2) }, RETURN: ['d'] }), [{ id: 'pet:2', d: '4' }]);
assert.deepEqual((await client.ft.searchNoContent('pets', '*', { SORTBY: 'age' })).documents, ['pet:2', 'pet:1']);
assert.equal((await client.ft.info('pets')).attributes[1].type, 'TAG');
assert.deepEqual(await client.ft._list(), ['pets']);
await client.ft.dropIndex('pets', { DD: true });
assert.equal(await client.exists('pet:1'), 0);

await client.ft.create('sales', { city: 'TAG', amount: 'NUMERIC' }, { PREFIX: 'sale:' });
for (let amount = 0; amount < 6; amount++) await client.hSet(`sale:${amount}`, { city: `c${amount % 3}`, amount });
const STEPS = [
  { type: 'GROUPBY', properties: '@city', REDUCE: { type: 'AVG', property: '@amount', AS: 'mean' } },
  { type: 'SORTBY', BY: { BY: '@mean', DIRECTION: 'DESC' } },
];
const rowsOf = ({ results }) => results.map((row) => `${row.city} ${row.mean}`);
const older = await createClient({ url: client.options.url, socket, RESP: 2 }).connect();
for (const [first, second] of [[client, older], [older, client]]) {
  assert.deepEqual(rowsOf(await first.ft.aggregate('sales', '*', { STEPS })), ['c2 3.5', 'c1 2.5', 'c0 1.5']);
  const { total, cursor } = await first.ft.aggregateWithCursor('sales', '*', { STEPS, COUNT: 1 });
  assert.deepEqual([total, rowsOf(await second.ft.cursorRead('sales', cursor))], [3, ['c1 2.5']]);
  assert.equal(await second.ft.cursorDel('sales', cursor), 'OK');
}
await older.close();
await client.close();
assert.deepEqual(errors, []);
