// Checked, not run: what index.d.ts allows, and what it does not.
import { BlitzError, Database, Hash, open, type Integer } from './index';

const db: Database = open('data', { background: true, memoryLimitBytes: 1n << 30n, eviction: 'allkeys-lru' });
const value: Buffer | undefined = db.get('key');
const isSet: boolean = db.set(new Uint8Array(2), 'value', { ttlMs: 1000, condition: 'absent' });
const sum: Integer = db.increment('n', 5n);
const many: (Buffer | undefined)[] = db.mget(new Set(['a', 'b']));
const length: number = db.transaction(['a'], (step) => step.get('a')?.length ?? 0);
const count: Integer = db.section(null, (inside) => inside.size, { reads: true });
for (const [key, bytes] of db) key.equals(bytes);
for (const [key, bytes, expireAtMs] of db.scan('user:*')) key.toString() + bytes.length + expireAtMs.toFixed();
db.mset(new Map([['a', 'b']]));
db.mset({ a: 'b' });
const done: Promise<void> = db.snapshot();
new BlitzError('IO', -10, 'text').failedIndex?.toFixed();
db[Symbol.dispose]();
const hash: Hash = db.asHash('h');
for (const [field, bytes] of hash) field.equals(bytes);
for (const [member, score] of db.asSortedSet('z').range({ score: [1], limit: 5 })) member.length + score;
db.asSortedSet('z').store('union', [db.asSet('s'), 'other'], { weights: [1, 2] }).toFixed();
db.transaction(['l'], (step) => step.asList('l').forEach((item, index) => item.length + index));
db.batch((batch) => batch.asHash('h').set('f', 'v', { only: 'new' }));
db.createIndex('users', { age: 'number', mail: { kind: 'word', unique: true } }, { prefixes: ['user:'] });
for (const [key, age] of db.query<[Buffer, number]>('users', { where: { none: [{ field: 'mail' }] }, columns: ['age'] })) key.length + age;
for (const [key] of db.ordered({ prefix: 'user:', reverse: true })) key.length;
db.query('users', { where: '@age:[$min +inf]', parameters: { min: 18 }, near: [7, 46] });
const bit: boolean = db.asBitmap('b').set(7);
db.asBitmap('b').fields([{ type: 'u8', offset: 0, increment: 1, overflow: 'fail' }]);
db.asHyperLogLog('h').count([db.asHyperLogLog('other'), 'third']).toFixed();
for (const { name, point, distance } of db.asGeo('g').search([7, 46], { radius: 5, unit: 'km' })) name.length + point[0] + distance;
db.waitPop(['jobs'], { timeoutMs: 5, signal: AbortSignal.abort() }).then((got) => got?.[1][0].length);
db.waitRead({ events: 'new' }, { group: 'g', consumer: 'c' }).then((got) => got?.map(([key, entries]) => key.length + entries.length));
db.transaction(['a', 'b'], (step) => step.increment('a') && step.set('b', 'v', { ttlMs: 5 }) && step.lcs('a', 'b').text);
db.batch((batch) => [batch.rename('a', 'b'), batch.delete('c', { expected: 'v' }), batch.asBitmap('d').set(1, bit)]);

// @ts-expect-error a transaction would end before the promise
db.transaction(['l'], (step) => step.waitPop(['l']));
// @ts-expect-error an area has a size
db.asGeo('g').search('Bern', { unit: 'km' });
// @ts-expect-error keys are bytes or text
db.get(5);
// @ts-expect-error no such condition
db.set('k', 'v', { condition: 'sometimes' });
// @ts-expect-error a value may be missing
db.get('k').length;
// @ts-expect-error a batch is made by batch()
new Database();
// @ts-expect-error no such policy
open(null, { eviction: 'fifo' });
// @ts-expect-error a batch as a whole is durable or not
db.batch((batch) => batch.set('k', 'v', { durability: 'always' }));
// @ts-expect-error a batch reads nothing
db.batch((batch) => batch.asList('l').pop());
// @ts-expect-error and has no results
db.batch((batch) => batch.asList('l').push('x').toFixed());
// @ts-expect-error values have no order
hash.set('f', 'v', { only: 'greater' });
// @ts-expect-error a list has no scores
db.asList('l').range({ score: [1, 2] });
// @ts-expect-error no such kind
db.createIndex('users', { age: 'integer' });
// @ts-expect-error no such test
db.query('users', { where: { field: 'age', equals: 1 } });

using view = db.readView({ memoryLimitBytes: 1 << 30 });
for (const { keyspace, key, type } of view.scanAll()) if (type === 'hash') view.keyspace(keyspace).asHash(key).get('f');
// @ts-expect-error a read view cannot be changed
view.set('k', view.get('k') ?? '');

export { value, isSet, sum, many, length, count, done };
db.asJson('j').get<{ title: string }>()?.title.length;
db.batch((batch) => batch.asJson('j').push('$.tags', 'new', 1));
db.createIndex('books', { title: { kind: 'text', source: '$.title', weight: 2 } }, { json: true, language: 'english' });
db.query('books', { where: { optional: [{ field: 'title', fuzzy: 'dog', weight: 2 }] }, columns: [{ kind: 'score' }], scorer: 'tfidf' });
