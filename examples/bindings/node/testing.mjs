/** What the tests of the Node binding share. */
import assert from 'node:assert/strict';
import test from 'node:test';

import { open } from './blitzdb.mjs';

export function text(found) {
  if (Buffer.isBuffer(found)) return found.toString();
  return typeof found === 'object' && found[Symbol.iterator] ? Array.from(found, text) : found;
}

export const same = (found, wanted) => assert.deepEqual(text(found), wanted);
export const fails = (code, ...calls) => calls.forEach((call) => assert.throws(call, typeof code === 'string' ? { code } : code));

export function onMemory(name, run) {
  test(name, async () => {
    const db = open();
    try {
      await run(db.keyspace(3));
    } finally {
      db.close();
    }
  });
}
