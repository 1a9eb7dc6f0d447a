/** A first program with the Node binding; docs/bindings.md quotes it, and a test runs it. */
import { open } from 'blitzdb';

const db = open('data', { background: true });
db.set('greeting', 'hello');
console.log(db.getString('greeting'), db.get('greeting'), db.has('nobody'), db.size);

db.set('session:17', 'alice', { ttlMs: 60000 });
if (!db.set('lock', 'me', { condition: 'absent' })) console.log('somebody else has it');
console.log(db.increment('visits'), db.get('missing'));

// Many keys cost less when they are asked for at once, and all are of one moment.
db.mset(new Map([['user:1', 'ann'], ['user:2', 'bob']]));
console.log(db.mget(['user:1', 'user:2', 'user:3']).map(String));
for (const [key, value, expireAtMs] of db.scan('session:*')) console.log(`${key} ${value} ${expireAtMs > 0}`);

// All of a batch, or nothing.
try {
  db.batch((batch) => {
    batch.set('user:1', 'changed');
    batch.checkPresent('user:9');
  });
} catch (error) {
  console.log(error.code, 'of change', error.failedIndex, db.getString('user:1'));
}

// Others see both balances change, or none.
db.mset([['from', '100'], ['to', '0']]);
db.transaction(['from', 'to'], (step) => {
  const amount = 30;
  step.set('from', String(Number(step.get('from')) - amount));
  step.set('to', String(Number(step.get('to')) + amount));
});
console.log(db.getString('from'), db.getString('to'));

// Use a key like a Map, a Set or an Array.
const [user, jobs, board] = [db.asHash('user:3'), db.asList('jobs'), db.asSortedSet('board')];
user.set('name', 'eve');
jobs.push('shuffle', 'deal');
board.mset({ ann: 10, bob: 30, eve: 20 });
console.log(`${[...user]} ${jobs.shift()} ${board.range({ score: [15, Infinity], reverse: true })}`);

// Find keys by their contents.
db.createIndex('users', { name: 'word', age: 'number' }, { prefixes: ['user:'] });
user.set('age', '31');
console.log(`${db.query('users', { where: { field: 'age', min: 18 }, columns: ['name'] })}`);
console.log(`${db.query('users', { where: '@age:[$least +inf]', parameters: { least: 18 } })}`);

// Bitmaps, HyperLogLogs and positions.
const [active, visitors, towns] = [db.asBitmap('active'), db.asHyperLogLog('visitors'), db.asGeo('towns')];
active.set(17);
visitors.addMany(['ann', 'bob', 'ann']);
towns.mset({ Bern: [7.45, 46.95], Basel: [7.59, 47.56] });
console.log(active.count(), visitors.count(), `${towns.search([7.4, 47], { radius: 20, unit: 'km' })[0].name}`);

// Waits for a job while the event loop runs.
console.log(`${await db.waitPop(['urgent', 'jobs'], { timeoutMs: 5000 })}`);

await db.snapshot(); // waits for the disk, so it returns a promise
db.close();
