/** A database that is served: node test_serve.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import test from 'node:test';

import { open } from './blitzdb.mjs';

for (const [readOnly, answer, end] of [[false, /^:2/, (db, server) => server.stop()], [true, /^-READONLY/, (db) => db.close()]])
  test(`a client is answered ${answer} until ${end}`, async () => {
    const db = open();
    db.set('n', '1');
    const server = db.serve('port 0', { readOnly });
    const client = net.connect(server.port, '127.0.0.1');
    client.write('INCR n\r\n');
    assert.match(String(await once(client, 'data')), answer);
    end(db, server);
    await once(client, 'close');
    server.stop();
    db.close();
    assert.throws(() => db.serve('port 0'), /closed/);
  });

test('a client ends a wait', async () => {
  const db = open();
  const waiting = db.waitPop(['jobs']);
  const client = net.connect(db.serve('port 0').port, '127.0.0.1');
  client.write('RPUSH jobs shuffle\r\n');
  assert.equal(String(await waiting), 'jobs,shuffle');
  client.destroy();
  db.close();
});

test('a section cannot serve', () => {
  const db = open();
  db.section(null, (inside) => assert.throws(() => inside.serve('port 0'), /a section would end before/));
  db.close();
});

test('what is wrong is named, and a server ends with the program', () => {
  const db = open();
  assert.throws(() => db.serve('port 0\ndir x'), /settings:2: 'dir'/);
  assert.throws(() => db.serve('port 0', { readonly: true }), /did you mean readOnly/);
  const server = db.serve('port 0');
  db.transaction(['k'], () => assert.throws(server.stop, /in a transaction/));
});
