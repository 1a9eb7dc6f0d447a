'use strict';
/**
 * BlitzDB in this process: a Map from bytes to bytes that others see and that survives, if it is opened on a
 * directory. index.d.ts says what each method does; docs/bindings.md of the source tree is the manual.
 */

const { isMainThread } = require('node:worker_threads');
const { Bitmap, Geo, Hash, HyperLogLog, JsonDocument, List, MemberSet, PLACE, SortedSet, Stream, errorOf } = require('./collections.cjs');
const { Core, abandoned } = require('./core.cjs');
const { DURABILITIES, fillSetOptions, keep, low, pack, pointer, refuse, word } = require('./keys.cjs');
const { BlitzError, ERROR_BYTES, Structure, address, exact, inRange, load } = require('./library.cjs');
const { checkList, checkOptions, isNumeric, numberOf, pairsOf, toBytes } = require('./options.cjs');
const { Queries } = require('./queries.cjs');
const { ReadView, openReadView } = require('./read_view.cjs');
const { serve } = require('./server.cjs');
const { Waits } = require('./waits.cjs');

const OK = 0;
const NOT_FOUND = -1;
const BUFFER_TOO_SMALL = -3;
const INVALID = -4;
const KEYSPACES = 16; // the default number
const [FLUSH_ALL, FLUSH_ASYNC] = [1, 2];
const SCAN_BYTES = 65536;
const [SCAN_KEYS_ONLY, SCAN_STRINGS_ONLY] = [1, 2];
const HEAD_BYTES = 16; // of an entry that a scan found: key size, value size, expiry

const EVICTIONS = {
  none: 0, 'allkeys-lru': 1, 'volatile-lru': 2, 'allkeys-random': 3, 'volatile-random': 4, 'volatile-ttl': 5,
  'allkeys-lfu': 6, 'volatile-lfu': 7,
};
const FLAGS = { mustExist: 1, mustCreate: 2, noLog: 4, countSlots: 128 };
/** terminate() can end a worker at any point without running more of its code, so the library closes the database. */
const WITH_THREAD = isMainThread ? 0 : 16;

const EMPTY = Buffer.alloc(0);

/** Returns the text of a string, of UTF-8 bytes, or of an object that defines its own toString(). */
function pathOf(path) {
  const isBytes = path instanceof Uint8Array;
  const kind = Object.prototype.toString.call(path).slice('[object '.length, -1);
  const isText = kind === 'String' || (kind === 'Object' && ![undefined, Object.prototype.toString].includes(path.toString));
  if (!isBytes && !isText) throw new TypeError(`a path is a string, not ${kind}`);
  const text = String(isBytes ? Buffer.from(path) : path);
  if (isBytes && !Buffer.from(text).equals(path)) throw new TypeError('a path is text, and these bytes are not UTF-8');
  if (text.includes('\0')) refuse('a path must not contain a zero byte');
  return text;
}

/** For what is over: a database, a batch, a transaction, a section. */
function refuseClosed(what) {
  throw new BlitzError('CLOSED', INVALID, `the ${what} is closed`);
}

/** An array of blitzdb_key. */
function keyArray(keys, keyspace) {
  keep.keys = keys;
  keep.array = Buffer.concat(keys.map((key) => {
    const one = new Structure('blitzdb_key');
    one.set('data', address(key));
    one.set('size', key.length);
    one.set('keyspace', keyspace);
    return one.bytes;
  }));
  return keep.array;
}

function refusePromise(result, what) {
  if (typeof result?.then === 'function')
    throw new TypeError(`the function of a ${what} must not be async: everybody else would wait for it`);
  return result;
}

class Database extends Queries {
  #core;
  #handle;
  #number;
  #scope;
  #owner;

  /** @hidden Use open(). */
  constructor(core, handle, number, scope, owner) {
    super();
    this.#core = core;
    this.#handle = handle;
    this.#number = number;
    this.#scope = scope;
    this.#owner = owner; // collected with the last handle, which closes the database
    const enter = () => this.#enter() && handle;
    const alone = (key, run) => this.transaction([key], run);
    Object.defineProperty(this, PLACE, { value: { core, number, enter, alone, canWait: scope === undefined } });
  }

  /** Every call begins here: the library, if the handle may be used. */
  #enter() {
    const core = this.#core;
    if (core.held !== this.#scope || core.handle === null) this.#refuseUse();
    return core.library;
  }

  #refuseUse() {
    if (this.#core.handle === null) refuseClosed('database');
    if (this.#scope?.ended) refuseClosed('section');
    const { what } = this.#core.held;
    refuse(`the database is in a ${what}, whose end this call would wait for: call the ${what} instead`);
  }

  #check(status, detail) {
    if (status !== OK) throw errorOf(this, status, detail);
  }

  #found(status) {
    if (status === OK) return true;
    if (status === NOT_FOUND) return false;
    throw errorOf(this, status);
  }

  // mset() is atomic, because it uses a batch. The class Keys has the other calls on keys.

  mset(entries, options) {
    const pairs = pairsOf(entries);
    const keys = pack(pairs.map(([key]) => key));
    const values = pack(pairs.map(([, value]) => value));
    this.#packedBatch((library, batch) => {
      const chosen = options === undefined ? null : fillSetOptions(options);
      return library.batch_set_packed(batch, keys.count, keys.bytes, keys.sizes, values.bytes, values.sizes, chosen);
    });
  }

  #packedBatch(add) {
    const library = this.#enter();
    this.#check(library.batch_create(this.#handle, pointer));
    const batch = pointer[0];
    try {
      this.#check(add(library, batch));
      this.#check(library.batch_commit(batch, 0, null));
    } finally {
      library.batch_destroy(batch);
    }
  }

  batch(fill, options = {}) {
    const library = this.#enter();
    checkOptions(options, ['durability']);
    const chosen = numberOf(DURABILITIES, options.durability, 'durability');
    this.#check(library.batch_create(this.#handle, pointer));
    const handle = pointer[0];
    const batch = new Batch(this.#core, handle, this.#number);
    this.#core.batches.add(batch);
    try {
      refusePromise(fill(batch), 'batch');
      if (batch.handle === null) refuseClosed('batch');
      const status = library.batch_commit(handle, chosen, word);
      if (status !== OK) throw Object.assign(library.error(status), { failedIndex: Number(word[0]) });
    } finally {
      batch.abandon();
    }
  }

  transaction(keys, step, options = {}) {
    const core = this.#core;
    checkList(keys, 'transaction');
    checkOptions(options, ['durability']);
    const chosen = numberOf(DURABILITIES, options.durability, 'durability');
    const list = Array.from(keys, toBytes);
    const library = this.#enter();
    this.#check(library.txn_begin(this.#handle, keyArray(list, this.#number), list.length, pointer));
    const transaction = new Transaction(core, pointer[0], this.#number, list);
    const { handle } = transaction;
    core.held = transaction;
    let result;
    try {
      result = refusePromise(step(transaction), 'transaction');
      if (transaction.handle === null) refuseClosed('transaction');
      transaction.handle = null; // The commit releases it.
    } finally {
      if (core.held === transaction) core.held = transaction.outer;
      transaction.abandon();
    }
    this.#check(library.txn_commit(handle, chosen));
    return result;
  }

  section(keys, run, options = {}) {
    const core = this.#core;
    if (keys !== null) checkList(keys, 'section');
    checkOptions(options, ['reads', 'durability']);
    const chosen = numberOf(DURABILITIES, options.durability, 'durability');
    const about = new Structure('blitzdb_section_options');
    const list = keys === null ? [] : Array.from(keys, toBytes);
    const library = this.#enter();
    about.set('keys', address(keyArray(list, this.#number)));
    about.set('key_count', list.length);
    about.set('kind', options.reads ? 2 : 0);
    about.set('whole', keys === null ? 1 : 0);
    this.#check(library.section_begin(this.#handle, about.bytes, pointer));
    const handle = pointer[0];
    const abandon = () => {
      if (section.ended) return OK;
      section.ended = true;
      return library.section_end(handle, chosen);
    };
    const section = { what: 'section', ended: false, outer: core.held, abandon };
    core.held = section;
    let ended;
    let result;
    try {
      this.#check(library.section_handle(handle, this.#number, pointer));
      const inside = new Database(core, pointer[0], this.#number, section, this.#owner);
      result = refusePromise(run(inside), 'section');
    } finally {
      if (core.held === section) core.held = section.outer;
      ended = abandon();
    }
    this.#check(ended);
    return result;
  }

  readView(options = {}) {
    return openReadView(this, options);
  }

  // Walking over the keys.

  *scan(pattern, options = {}) {
    checkOptions(options, ['keysOnly']);
    const about = new Structure('blitzdb_scan_options');
    const glob = pattern === undefined ? EMPTY : toBytes(pattern);
    // An empty pattern is a pattern, too, and needs an address.
    const given = pattern === undefined ? EMPTY : Buffer.concat([glob, Buffer.alloc(1)]);
    about.set('pattern_size', glob.length);
    about.set('flags', options.keysOnly ? SCAN_KEYS_ONLY : SCAN_STRINGS_ONLY);
    const cursor = new BigUint64Array(1);
    let buffer = Buffer.allocUnsafeSlow(SCAN_BYTES);
    for (;;) {
      const library = this.#enter();
      about.set('pattern', address(given));
      const status = library.scan_packed(this.#handle, cursor, about.bytes, buffer, buffer.length, word);
      const size = Number(word[0]);
      if (status === BUFFER_TOO_SMALL) {
        buffer = Buffer.allocUnsafeSlow(size);
        continue;
      }
      this.#check(status);
      yield* entriesOf(Buffer.from(buffer.subarray(0, size)));
      if (cursor[0] === 0n) return;
    }
  }

  *keys() {
    for (const [key] of this.scan(undefined, { keysOnly: true })) yield key;
  }

  *values() {
    for (const [, value] of this.scan()) yield value;
  }

  *entries() {
    for (const [key, value] of this.scan()) yield [key, value];
  }

  [Symbol.iterator]() {
    return this.entries();
  }

  forEach(see, self) {
    for (const [key, value] of this.entries()) see.call(self, value, key, this);
  }

  get size() {
    const library = this.#enter();
    this.#check(library.count(this.#handle, word, null));
    return exact(word[0]);
  }

  randomKey() {
    const library = this.#enter();
    return this.#found(library.random_key(this.#handle, pointer, word))
      ? this.#core.take(pointer[0], Number(word[0])) : undefined;
  }

  clear(options) {
    this.#flush(0, options);
  }

  clearAll(options) {
    this.#flush(FLUSH_ALL, options);
  }

  #flush(flags, options = {}) {
    checkOptions(options, ['lazy']);
    const chosen = flags | (options.lazy ? FLUSH_ASYNC : 0);
    this.#check(this.#enter().flush(this.#handle, chosen));
  }

  slotOf(key) {
    const bytes = toBytes(key);
    return this.#core.library.slot_of(bytes, bytes.length);
  }

  countSlot(slot) {
    const chosen = Number(inRange('slot', slot, 32n));
    this.#check(this.#enter().count_slot(this.#handle, chosen, word));
    return exact(word[0]);
  }

  // The database as a whole.

  keyspace(number) {
    const library = this.#enter();
    const chosen = Number(inRange('keyspace', number, 32n));
    if (chosen >= this.#core.keyspaces) refuse(`there is no keyspace ${number}: they are 0 to ${this.#core.keyspaces - 1}`);
    this.#check(library.keyspace(this.#handle, chosen, pointer));
    return new Database(this.#core, pointer[0], number, this.#scope, this.#owner);
  }

  withDurability(durability) {
    const library = this.#enter();
    const chosen = numberOf(DURABILITIES, durability, 'durability');
    this.#check(library.with_durability(this.#handle, chosen, pointer));
    return new Database(this.#core, pointer[0], this.#number, this.#scope, this.#owner);
  }

  swapKeyspaces(first, second) {
    const library = this.#enter();
    const numbers = [inRange('first', first, 32n), inRange('second', second, 32n)];
    this.#check(library.swap_keyspaces(this.#handle, ...numbers));
    this.#core.waits.wakeAll();
  }

  setMemoryLimit(limitBytes, eviction = 'none') {
    const library = this.#enter();
    const limit = inRange('limitBytes', limitBytes, 64n);
    this.#check(library.set_memory_limit(this.#handle, limit, numberOf(EVICTIONS, eviction, 'eviction')));
  }

  stats() {
    const info = new Structure('blitzdb_stats_info');
    this.#check(this.#enter().stats(this.#handle, info.bytes));
    return info.toObject();
  }

  writeOut() {
    this.#check(this.#enter().write_out(this.#handle));
  }

  pump() {
    this.#check(this.#enter().pump(this.#handle, low));
    return low[0];
  }

  sync() {
    return this.#elsewhere(this.#enter().sync);
  }

  snapshot() {
    const detail = Buffer.alloc(ERROR_BYTES);
    return this.#elsewhere(this.#enter().snapshot, [detail], detail);
  }

  snapshotTo(path) {
    const detail = Buffer.alloc(ERROR_BYTES);
    return this.#elsewhere(this.#enter().snapshot_to, [pathOf(path), detail], detail);
  }

  #checkOutsideSection() {
    if (this.#scope === undefined) return;
    this.#enter();
    refuse('a section would end before this call: call the database behind it');
  }

  /** A call that waits for the disk, in a thread of its own; for which the handle of a section does not last. */
  #elsewhere(call, parameters = [], detail = undefined) {
    this.#checkOutsideSection();
    const core = this.#core;
    return new Promise((resolve, reject) => {
      call.async(this.#handle, ...parameters, (problem, status) => {
        this.#core.pending--; // keeps the handle alive until now
        if (problem) reject(problem);
        else if (status !== OK) reject(core.library.error(status, detail));
        else resolve();
      });
      core.pending++;
    });
  }

  serve(settings = '', options = {}) {
    this.#checkOutsideSection();
    return serve(this.#core, this.#handle, settings, options, () => this.#enter());
  }

  get closed() {
    return this.#core.handle === null || this.#scope?.ended === true;
  }

  close() {
    this.#core.close();
  }
}

if (Symbol.dispose) Database.prototype[Symbol.dispose] = Database.prototype.close;

function* entriesOf(bytes) {
  let at = 0;
  while (at < bytes.length) {
    const valueAt = at + HEAD_BYTES + bytes.readUInt32LE(at);
    const end = valueAt + bytes.readUInt32LE(at + 4);
    const expireAtMs = Number(bytes.readBigInt64LE(at + 8));
    yield [bytes.subarray(at + HEAD_BYTES, valueAt), bytes.subarray(valueAt, end), expireAtMs];
    at = Math.ceil(end / 8) * 8;
  }
}

/** Returns the PLACE of a batch or transaction. `ask` writes its handle to `pointer`. */
function placeOf(step, core, number, ask) {
  const enter = () => {
    if (step.handle === null) refuseClosed(step.what);
    const status = ask(core.library);
    if (status !== OK) throw core.library.error(status);
    return pointer[0];
  };
  return { core, number, enter, alone: (key, run) => run(step), isBatch: step.what === 'batch' };
}

/** Changes that take place together, at the end of the function that adds them. */
class Batch extends Waits {
  constructor(core, handle, number) {
    super();
    this.what = 'batch';
    this[PLACE] = placeOf(this, core, number, (library) => library.batch_handle(handle, pointer));
    this.library = core.library;
    this.handle = handle;
  }

  abandon() {
    if (!this[PLACE].core.batches.delete(this)) return;
    this.library.batch_destroy(this.handle);
    this.handle = null;
  }

  #add(name, key, ...more) {
    if (this.handle === null) refuseClosed('batch');
    const bytes = toBytes(key);
    const status = this.library[name](this.handle, bytes, bytes.length, ...more);
    if (status !== OK) throw this.library.error(status);
  }

  set(key, value, options) {
    const bytes = toBytes(value);
    this.#add('batch_set', key, bytes, bytes.length, options === undefined ? null : fillSetOptions(options));
  }

  delete(key, options) {
    super.delete(key, options);
  }

  increment(key, delta = 1) {
    this.#add('batch_increment', key, inRange('delta', delta, 63n));
  }

  append(key, data) {
    const bytes = toBytes(data);
    this.#add('batch_append', key, bytes, bytes.length);
  }

  setRange(key, offset, data) {
    const bytes = toBytes(data);
    this.#add('batch_set_range', key, inRange('offset', offset, 32n), bytes, bytes.length);
  }

  expireAt(key, expireAtMs) {
    this.#add('batch_expire_at', key, inRange('expireAtMs', expireAtMs, 63n));
  }

  checkPresent(key) {
    this.#add('batch_check_present', key);
  }

  checkAbsent(key) {
    this.#add('batch_check_absent', key);
  }
}

/** Named keys that are read and changed as one step. */
class Transaction extends Waits {
  #core;
  #indexes;

  constructor(core, handle, number, keys) {
    super();
    this.what = 'transaction';
    this[PLACE] = placeOf(this, core, number, (library) => library.txn_handle(handle, number, pointer));
    this.handle = handle;
    this.outer = core.held;
    this.#core = core;
    this.#indexes = new Map(keys.map((key, index) => [Buffer.from(key).toString('latin1'), index]));
  }

  abandon() {
    if (this.handle !== null) this.#core.library.txn_abort(this.handle);
    this.handle = null;
  }

  #index(key) {
    if (this.handle === null) refuseClosed('transaction');
    const index = this.#indexes.get(Buffer.from(toBytes(key)).toString('latin1'));
    if (index === undefined) refuse(`not a key of this transaction: ${key}`);
    return index;
  }

  get(key) {
    this.#index(key); // its error names the key
    return super.get(key);
  }

  set(key, value, expireAtMs = 0) {
    if (typeof expireAtMs === 'object' && !isNumeric(expireAtMs)) return super.set(key, value, expireAtMs);
    const bytes = toBytes(value);
    const time = inRange('expireAtMs', expireAtMs, 63n);
    const status = this.#core.library.txn_set(this.handle, this.#index(key), bytes, bytes.length, time);
    if (status !== OK) throw errorOf(this, status);
    return true;
  }
}

// The other methods of a database say why a transaction or a batch does not have them.
for (const source of [Database.prototype, Queries.prototype])
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(source)))
    if (typeof value === 'function' && !(name in Waits.prototype))
      Batch.prototype[name] = Transaction.prototype[name] = function () {
        refuse(`a ${this.what} only takes calls on keys, and ${name}() concerns the whole database: call it outside of the ${this.what}`);
      };

const OPTION_NAMES = {
  memoryLimitBytes: 'memory_limit_bytes', syncIntervalMs: 'sync_interval_ms',
  snapshotIntervalS: 'snapshot_interval_s', snapshotMinChanges: 'snapshot_min_changes',
  snapshotLogBytes: 'snapshot_log_bytes', shardCount: 'shard_count', logSegmentBytes: 'log_segment_bytes',
  logBufferBytes: 'log_buffer_bytes', recoveryThreads: 'recovery_threads', keyspaces: 'keyspaces',
};

const OPEN_OPTIONS = [
  'library', ...Object.keys(FLAGS), 'background', 'durability', 'eviction', 'compression', ...Object.keys(OPTION_NAMES),
];

function fillOpenOptions(options, detail) {
  const chosen = new Structure('blitzdb_options');
  let flags = WITH_THREAD;
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || name === 'library') continue;
    if (Object.hasOwn(FLAGS, name)) flags |= value ? FLAGS[name] : 0;
    else if (name === 'background') chosen.set('background', value ? 1 : 0);
    else if (name === 'durability') chosen.set('durability', numberOf(DURABILITIES, value, name));
    else if (name === 'eviction') chosen.set('eviction', numberOf(EVICTIONS, value, name));
    else if (name !== 'compression') chosen.set(OPTION_NAMES[name], value);
  }
  chosen.set('flags', flags);
  chosen.set('error', address(detail));
  return chosen;
}

function open(path = null, options = {}) {
  checkOptions(options, OPEN_OPTIONS);
  const library = load(options.library);
  const detail = Buffer.alloc(ERROR_BYTES);
  const chosen = fillOpenOptions(options, detail);
  if (library.stemmer !== null) {
    chosen.set('stem', library.stem);
    chosen.set('stem_user', library.stemmer);
  }
  const found = library.codec_find(String(options.compression ?? 'no'), pointer, detail);
  if (found !== OK) throw library.error(found, detail);
  chosen.set('codec', pointer[0]);
  const status = library.open(path === null ? null : pathOf(path), chosen.bytes, pointer);
  if (status !== OK) throw library.error(status, detail);
  const core = new Core(library, pointer[0], chosen.get('keyspaces') || KEYSPACES);
  const owner = {};
  abandoned.register(owner, core);
  return new Database(core, core.handle, 0, undefined, owner);
}

module.exports = { Bitmap, BlitzError, Database, Geo, Hash, HyperLogLog, JsonDocument, List, MemberSet, ReadView, SortedSet, Stream, open };
