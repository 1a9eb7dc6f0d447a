'use strict';
/** The state of an open database, and its automatic close by the garbage collector and at the end of the program. */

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
    this.batches = 0; // being filled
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
    if (this.batches > 0) refuse('the database is in a batch: end it first');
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

  /** Closes the database at the end of the program, which may have interrupted any operation. */
  end() {
    for (; this.held !== undefined; this.held = this.held.outer) this.held.abandon();
    this.batches = 0;
    if (this.pending === 0) this.close();
    else this.library.sync(this.handle); // another thread uses the handle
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
const abandoned = new FinalizationRegistry((core) => core.close());

// What nobody closed is closed at the end of the program, so that it is on disk.
process.on('exit', () => {
  let failure;
  for (const core of openCores) {
    try {
      core.end();
    } catch (error) {
      failure ??= error; // the others are still closed
    }
  }
  if (failure !== undefined) throw failure;
});

module.exports = { Core, abandoned };
