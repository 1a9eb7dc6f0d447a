/** Pops and stream reads that wait: node test_waits.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import fs from 'node:fs/promises';

import { onMemory, same } from './testing.mjs';

onMemory('what is there is taken at once', async (db) => {
  db.asList('l').push('a', 'b', 'c', 'd');
  db.asSortedSet('z').mset({ a: 1, b: 2, c: 3 });
  same([await db.waitPop(['none', 'l']), await db.waitPop(['l'], { end: 'tail', count: 2 })], [['l', ['a']], ['l', ['d', 'c']]]);
  same([await db.waitPopSorted(['z']), await db.waitPopSorted(['z'], { end: 'max' })], [['z', [['a', 1]]], ['z', [['c', 3]]]]);
  same([await db.waitMove('l', 'to'), db.asList('to')], ['b', ['b']]);
});

onMemory('a timeout gives undefined', async (db) => {
  for (const timeoutMs of [0, 2]) {
    const calls = [db.waitPop(['l'], { timeoutMs }), db.waitPopSorted(['z'], { timeoutMs }), db.waitMove('l', 'to', { timeoutMs }),
      db.waitRead({ x: 'new' }, { timeoutMs })];
    same([await Promise.all(calls), db.waiterCount], [[undefined, undefined, undefined, undefined], 0]);
  }
});

onMemory('many waits leave the thread pool free, and are served in order', async (db) => {
  const numbers = Array.from({ length: 500 }, (_, i) => String(i));
  const waits = numbers.map(() => db.waitPop(['l'], { timeoutMs: 2 ** 40 }));
  await fs.stat('.');
  same(db.waiterCount, 500);
  db.asList('l').pushMany(numbers);
  same((await Promise.all(waits)).map(([, [item]]) => item), numbers);
});

onMemory('every kind of write wakes a wait without a poll', async (db) => {
  const writes = [
    [() => db.waitPop(['k']), () => db.batch((batch) => batch.asList('k').push('v'))],
    [() => db.waitPop(['k']), () => db.transaction(['k'], (step) => step.asList('k').push('v'))],
    [() => db.waitPop(['k']), () => db.asList('l').push('v') && db.rename('l', 'k')],
    [() => db.waitPop(['k']), () => db.asList('l').push('v') && db.asList('l').move('k')],
    [() => db.waitPop(['k']), () => db.waitMove('l', 'k') && db.asList('l').push('v')],
    [() => db.waitPop(['k']), () => db.keyspace(4).asList('k').push('v') && db.swapKeyspaces(3, 4)],
    [() => db.waitPop(['k']), () => db.asSet('s').add('1') && db.sortInto('s', 'k')],
    [() => db.waitPop(['k']), () => db.asList('m').push('v') && db.restore('k', db.dump('m'))],
    [() => db.waitPopSorted(['k']), () => db.asSortedSet('z').set('v', 1) && db.asSortedSet('k').store('union', 'z')],
    [() => db.waitPopSorted(['k']), () => db.asGeo('k').set('v', [1, 2])],
  ];
  for (const [wait, write] of writes) {
    const waiting = wait();
    write();
    same((await Promise.race([waiting, new Promise(setImmediate)]))?.[0], 'k');
  }
});

onMemory('a wait ignores a key that gets another type', async (db) => {
  const waiting = db.waitPop(['k', 'l']);
  db.asSet('k').add('v');
  await new Promise(setImmediate);
  db.asList('l').push('v');
  same(await waiting, ['l', ['v']]);
  await assert.rejects(db.waitPop(['k']), { code: 'WRONG_TYPE' });
});

onMemory('stream reads', async (db) => {
  const [x, y] = [db.asStream('x'), db.asStream('y')];
  x.append({ f: 'old' }, { id: '1-0' });
  const waiting = db.waitRead({ x: 'new', y: 'new' });
  y.append({ f: 'v' }, { id: '2-0' });
  same(await waiting, [['y', [['2-0', [['f', 'v']]]]]]);
  same(await db.waitRead({ x: '0-0', y: 'last' }, { limit: 1 }), [['x', [['1-0', [['f', 'old']]]]], ['y', [['2-0', [['f', 'v']]]]]]);
  x.createGroup('g');
  const reader = { group: 'g', consumer: 'c' };
  same([(await db.waitRead({ x: 'new' }, reader)).length, (await db.waitRead({ x: '0-0' }, reader)).length], [1, 1]);
  same([x.acknowledge('g', ['1-0']), await db.waitRead({ x: '0-0' }, reader)], [1, []]);
  const orphan = db.waitRead({ x: 'new' }, reader);
  db.delete('x');
  await assert.rejects(orphan, { code: 'NOT_FOUND' });
});

onMemory('an aborted wait takes nothing', async (db) => {
  const controller = new AbortController();
  const { signal } = controller;
  await db.waitPop(['l'], { signal, timeoutMs: 1 });
  same(getEventListeners(signal, 'abort').length, 0);
  const waiting = db.waitPop(['l'], { signal });
  db.asList('l').push('v');
  controller.abort();
  await assert.rejects(waiting, { name: 'AbortError' });
  await assert.rejects(db.waitPop(['l'], { signal }), { name: 'AbortError' });
  same([db.asList('l'), db.waiterCount], [['v'], 0]);
});

onMemory('close ends the waits', async (db) => {
  const waits = [db.waitPop(['l']), db.waitRead({ x: 'new' }, { timeoutMs: 1e9 })];
  db.asList('l').push('v');
  db.close();
  for (const waiting of [...waits, db.waitMove('l', 'to')]) await assert.rejects(waiting, { code: 'CLOSED' });
});

onMemory('bad input rejects', async (db) => {
  for (const call of [db.waitPop('l'), db.waitPop(['l'], { timeout: 1 }), db.waitPopSorted(['z'], { end: 'head' }),
    db.waitRead({ x: 'first' }), db.waitRead({ x: 'new' }, { group: 'g' })]) await assert.rejects(call, TypeError);
  await assert.rejects(db.waitPop(['l'], { timeoutMs: -1 }), RangeError);
  await assert.rejects(db.waitPop([]), { code: 'INVALID' });
  await assert.rejects(db.transaction(['l'], (step) => [step.waitPop(['l'])])[0], /would end before/);
});
