'use strict';
/** The state of an open database, and its automatic close by the garbage collector and at the end of the program. */

const { writeSync } = require('node:fs');
const { LARGE, SMALL, refuse } = require('./keys.cjs');
const { BlitzError } = require('./library.cjs');
const { WaitQueue } = require('./waits.cjs');

const OK = 0;

/** What the handles of all keyspaces share. `held` is the transaction or section that is open. */
class Core {
  constructor(library, handle, keyspaces) {
    this.library = library;
    this.keyspaces = keyspaces;
    this.handle = handle;
    this.held = undefined;
    this.pending = 0; // calls in other threads
    this.batches = new Set(); // being filled
    this.stops = new Set(); // each stops a server
    this.views = new Set(); // the open read views
    this.waits = new WaitQueue(this);
    this.makeRoom(SMALL);
    openCores.add(this);
  }

  makeRoom(room) {
    this.buffer = Buffer.allocUnsafeSlow(room);
  }

  /** The buffer if it is a large one, which is not kept for the next value. */
  takeLarge() {
    if (this.buffer.length <= LARGE) return undefined;
    const { buffer } = this;
    this.makeRoom(SMALL);
    return buffer;
  }

  close() {
    if (this.handle === null) return;
    if (this.held !== undefined) refuse(`the database is in a ${this.held.what}: end it first`);
    if (this.batches.size > 0) refuse('the database is in a batch: end it first');
    if (this.pending > 0) throw new BlitzError('BUSY', -18, 'a snapshot or a sync is under way: await it first');
    for (const stop of this.stops) stop();
    this.stops.clear();
    for (const view of this.views) view.close();
    const { handle } = this;
    this.handle = null;
    openCores.delete(this);
    this.waits.close();
    const status = this.library.close(handle);
    if (status !== OK) throw this.library.error(status);
  }

  /** Ends the transactions, sections and batches that process.exit() has interrupted. */
  abandonOpen() {
    for (const batch of this.batches) batch.abandon();
    for (; this.held !== undefined; this.held = this.held.outer) this.held.abandon();
  }

  /** Closes the database at the end of the program, which may have interrupted any operation. */
  end() {
    this.abandonOpen();
    if (this.pending === 0) return this.close();
    const status = this.library.sync(this.handle); // another thread uses the handle
    if (status !== OK) throw this.library.error(status);
  }

  /** Copies memory of the library. */
  copyOut(from, size) {
    if (size === 0) return Buffer.alloc(0);
    const copy = Buffer.allocUnsafe(size);
    this.library.memcpy(copy, from, size);
    return copy;
  }

  /** Copies what the library allocated, and gives it back. */
  take(from, size) {
    try {
      return this.copyOut(from, size);
    } finally {
      this.library.free(this.handle, from);
    }
  }
}

const openCores = new Set();

/** Returns false and prints a warning if `close` throws, because no caller is there to catch the error. */
function closeOrWarn(close) {
  try {
    close();
    return true;
  } catch (error) {
    try {
      // Neither process.emitWarning() nor the stderr stream of a worker writes anything during the exit.
      writeSync(2, `blitzdb: warning: the automatic close of a database failed, so writes may be lost: ${error.message}\n`);
    } catch {
      // The other databases must still be closed if stderr cannot be written.
    }
    return false;
  }
}

const abandoned = new FinalizationRegistry((core) => closeOrWarn(() => core.close()));

/** Closes every open database, so that its writes are on disk. Returns false if a close has failed. */
function endAll() {
  return Array.from(openCores, (core) => closeOrWarn(() => core.end())).every(Boolean);
}

function endAllAndSetExitCode() {
  if (!endAll()) process.exitCode ||= 1;
}

// The exit listeners of the program may still write, and Node has no hook that runs after the last listener. So
// process.emit() is wrapped. A listener that calls process.exit() never returns there, and ends in process.reallyExit().
let isEmittingExit = false;
const { emit } = process;
process.emit = function (event, ...rest) {
  if (event !== 'exit' || this !== process) return emit.call(this, event, ...rest);
  const { reallyExit } = process;
  process.reallyExit = (code) => reallyExit.call(process, endAll() ? code : code || 1);
  isEmittingExit = true;
  try {
    for (const core of openCores) core.abandonOpen();
    return emit.call(this, event, ...rest);
  } finally {
    isEmittingExit = false;
    process.reallyExit = reallyExit;
    endAllAndSetExitCode();
  }
};

// Another module may replace process.emit() with a function that bypasses the wrapper.
process.on('exit', () => {
  if (!isEmittingExit) endAllAndSetExitCode();
});

module.exports = { Core, abandoned };
