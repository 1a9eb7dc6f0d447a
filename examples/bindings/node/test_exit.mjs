/** The automatic close of a database: node test_exit.mjs, with BLITZDB_LIBRARY set. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import test from 'node:test';
import { fileURLToPath } from 'node:url';

import { open } from './blitzdb.mjs';

const HERE = path.dirname(fileURLToPath(import.meta.url));
const OPEN = "let db = require('./blitzdb.cjs').open(process.argv[1]);";
const SAVE = "db.set('k', 'last')";

/** Runs a program on a new directory, and passes its result and the directory to `check`. */
function withProgram(name, program, check, fileSizeLimit = '$(ulimit -f)') {
  test(name, () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'blitzdb-test-'));
    const command = [`ulimit -f ${fileSizeLimit} && exec "$0" "$@"`, process.execPath, '--expose-gc', '-e', program, folder];
    try {
      check(spawnSync('sh', ['-c', ...command], { cwd: HERE, encoding: 'utf8', timeout: 60000 }), folder);
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });
}

/** Returns a check that the program had this exit status, and that only its write to `k` was stored. */
const isSaved = (wanted) => ({ status, stderr }, folder) => {
  const db = open(folder);
  const found = [status, db.getString('k'), db.size];
  db.close();
  assert.deepEqual(found, [wanted, 'last', 1], stderr);
};

const ENDINGS = [
  ['', 0],
  ['process.exit(3)', 3],
  ["throw new Error('uncaught')", 1],
  ["db.transaction(['k'], (step) => { step.set('k', 'dropped'); process.exit(); })", 0],
  ["db.section(['k'], () => process.exit())", 0],
];

for (const [ending, status] of ENDINGS)
  withProgram(`an exit handler can write after: ${ending}`, `${OPEN} process.on('exit', () => ${SAVE}); ${ending}`, isSaved(status));

withProgram('an exit handler can write and exit',
  `${OPEN} process.on('exit', () => { ${SAVE}; process.exit(4); })`, isSaved(4));

const IN_WORKER = JSON.stringify(`${OPEN.replace('[1]', '.at(-1)')} process.on('exit', () => ${SAVE});`);
withProgram('an exit handler of a worker can write',
  `new (require('node:worker_threads').Worker)(${IN_WORKER}, { eval: true, argv: [process.argv[1]] })`, isSaved(0));

withProgram('the database is closed if another module has replaced process.emit()',
  `const { emit } = process; ${OPEN} process.emit = emit; ${SAVE}`, isSaved(0));

// The error of the handler passes through the interrupted call, which must not release its handle a second time.
for (const begin of ['batch(', "transaction(['j'], ", "section(['j'], "])
  withProgram(`an exit handler can write and throw in ${begin}...)`, `${OPEN} const assert = require('node:assert');
    let kept;
    process.once('exit', () => { assert.throws(() => kept.set('j', '1'), { code: 'CLOSED' }); ${SAVE}; throw new Error('own'); });
    assert.throws(() => db.${begin}(step) => { kept = step; process.exit(); }), /own/);`, isSaved(0));

// The value stays in the log buffer until the close, and then exceeds the file size limit.
const FILL = `${OPEN} db.set('k', Buffer.alloc(20000));`;
const COLLECT = `${FILL} db = undefined;
  (function retry() {
    gc();
    try { require('./blitzdb.cjs').open(process.argv[1]).close(); } catch (error) { if (error.code === 'LOCKED') setImmediate(retry); }
  })();`;

for (const [name, program, wanted] of [['at the end', FILL, 1], ['in exit()', `${FILL} process.exit()`, 1], ['by the collector', COLLECT, 0]])
  withProgram(`a close that fails ${name} prints a warning`, program, ({ status, stderr }) => {
    assert.match(stderr, /^blitzdb: warning: .*input\/output error/);
    assert.equal(status, wanted);
  }, 16);
