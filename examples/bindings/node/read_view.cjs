'use strict';
/** A read view: the whole database as of one moment. read_view.d.ts says what each method does. */

const { PLACE, isOk, unpack } = require('./collections.cjs');
const { Keys, pointer, refuse } = require('./keys.cjs');
const { BlitzError, Structure, inRange } = require('./library.cjs');
const { checkOptions } = require('./options.cjs');

const [INVALID, MEMORY_LIMIT] = [-4, -9];
const STRING = 1;
const SCAN_STEP = 256; // keys for each step of an iteration
const REASONS = {
  [MEMORY_LIMIT]: 'the read view has failed; open another one with a larger memoryLimitBytes, or close views sooner',
};

/** What the objects of all keyspaces of one view share. The core closes it before the database. */
class OpenView {
  constructor(core, handle) {
    this.core = core;
    this.handle = handle;
    core.views.add(this);
  }

  close() {
    if (!this.core.views.delete(this)) return;
    this.core.library.read_view_close(this.handle);
    this.handle = null;
  }
}

// The callback runs in a task of its own, so never inside a transaction or a section.
const abandoned = new FinalizationRegistry((view) => view.close());

class ReadView extends Keys {
  #view;
  #owner;

  /** @hidden Use Database.readView(). `owner` is collected with the last object of the view, and holds the database. */
  constructor(view, number, owner) {
    super();
    this.#view = view;
    this.#owner = owner;
    const { core } = view;
    const handle = core.library.read_view_handle(view.handle, number);
    const enter = () => this.#enter() && handle;
    Object.defineProperty(this, PLACE, { value: { core, number, view, enter, alone: (key, run) => run(this), reasons: REASONS } });
  }

  /** Returns the library, if the view may be used. */
  #enter() {
    const { core, handle } = this.#view;
    if (handle === null) throw new BlitzError('CLOSED', INVALID, `the ${core.handle === null ? 'database' : 'read view'} is closed`);
    if (core.held !== undefined) refuse(`the database is in a ${core.held.what}, whose end a read view would wait for`);
    return core.library;
  }

  keyspace(number) {
    const chosen = Number(inRange('keyspace', number, 32n));
    const count = this.#enter() && this.#view.core.keyspaces;
    if (chosen >= count) refuse(`there is no keyspace ${number}: they are 0 to ${count - 1}`);
    return new ReadView(this.#view, chosen, this.#owner);
  }

  *scanAll() {
    const cursor = new BigUint64Array(1);
    const names = [];
    do {
      const library = this.#enter();
      const { core, handle } = this.#view;
      const packed = new Structure('blitzdb_packed_elements');
      packed.set('db', core.handle);
      const status = library.read_view_scan(handle, cursor, SCAN_STEP, library.packReadViewEntry, packed.bytes);
      const bytes = core.take(BigInt(packed.get('data')), packed.get('size'));
      isOk(this, packed.get('status') || status);
      for (const { data, value, score, expireAtMs } of unpack(bytes)) {
        const type = score & 255;
        names[type] ??= library.type_name(type);
        yield { keyspace: score >> 8, key: data, type: names[type], value: type === STRING ? value : undefined, expireAtMs };
      }
    } while (cursor[0] !== 0n);
  }

  info() {
    const info = new Structure('blitzdb_read_view_info');
    isOk(this, this.#enter().read_view_describe(this.#view.handle, info.bytes));
    return info.toObject();
  }

  get closed() {
    return this.#view.handle === null;
  }

  close() {
    if (!this.closed && this.#enter()) this.#view.close();
  }
}

if (Symbol.dispose) ReadView.prototype[Symbol.dispose] = ReadView.prototype.close;

function openReadView(db, options) {
  checkOptions(options, ['memoryLimitBytes']);
  const chosen = new Structure('blitzdb_read_view_options');
  chosen.set('memory_limit', inRange('memoryLimitBytes', options.memoryLimitBytes ?? 0, 64n));
  const { core, number, enter } = db[PLACE];
  isOk(db, core.library.read_view_open(enter(), chosen.bytes, pointer));
  const [view, owner] = [new OpenView(core, pointer[0]), { db }];
  abandoned.register(owner, view);
  return new ReadView(view, number, owner);
}

module.exports = { ReadView, openReadView };
