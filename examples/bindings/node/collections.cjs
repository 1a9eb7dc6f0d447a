'use strict';
/**
 * Hashes, sets, sorted sets and lists; collections.d.ts says what each method does. The library never calls JavaScript.
 * It packs its results into a buffer, which is read after the call.
 */

const { BlitzError, LAYOUTS, Structure, address, exact, inRange, structures } = require('./library.cjs');
const { checkList, checkOptions, numberAsText, numberOf, pairsOf, toBytes } = require('./options.cjs');

const [OK, NOT_FOUND, CONDITION_FAILED, BUFFER_TOO_SMALL, INVALID, OUT_OF_RANGE] = [0, -1, -2, -3, -4, -7];
const ABSENT = 0xffffffff; // the size of an element that is not there
const KEEP_EXPIRY = 16;
const EXPIRE_FROM_NOW = 16;
const DECIMAL_BYTES = 5120; // BLITZDB_DECIMAL_SIZE_MAX
const WALK_STEP = 256; // elements for each step of an iteration

const TYPES = { string: 1, hash: 2, set: 3, sorted_set: 4, list: 5, stream: 6, json: 7 };
const ONLY = { new: 1, existing: 2, greater: 4, less: 8 };
const RANGE_KINDS = { rank: 1, score: 2, bytes: 3 };
const RANGE_FLAGS = { reverse: 1, withoutMin: 2, withoutMax: 4 };
const ENDS = { head: 0, tail: 1 };
const COMBINATIONS = { union: 0, intersection: 1, difference: 2 };
const AGGREGATES = { sum: 0, min: 1, max: 2, count: 3 };
const FIELD_RESULTS = ['absent', 'no-expiry', 'refused', 'changed', 'removed']; // for the numbers from -2 on
const RANGE_OPTIONS = [...Object.keys(RANGE_KINDS), ...Object.keys(RANGE_FLAGS), 'offset', 'limit'];

/**
 * The property under which a database, transaction or batch describes itself. It has the `core`, the `number` of the
 * keyspace, `enter()`, which returns the handle if it may be used, and `alone(key, run)`, which makes several calls on
 * a key atomic together. A read view also has `reasons`, which explain its statuses.
 */
const PLACE = Symbol('place');

// These functions convert arguments.

function sized(data) {
  const bytes = toBytes(data);
  return [bytes, bytes.length];
}

/** Returns two members of a structure: a pointer to bytes, and their size. */
function slice(data, name = 'data') {
  const bytes = toBytes(data);
  return { [name]: bytes, [name === 'data' ? 'size' : `${name}_size`]: bytes.length };
}

const elements = (rows) => [rows.length, structures('blitzdb_element', rows)];

function names(items, call) {
  checkList(items, call);
  return elements(Array.from(items, (item) => slice(item)));
}

/** Converts an index, which may be infinite as for an Array. */
function position(index) {
  return inRange('index', Math.max(Number.MIN_SAFE_INTEGER, Math.min(index, Number.MAX_SAFE_INTEGER)), 63n);
}

function flagsOf(table, options) {
  return Object.entries(table).reduce((flags, [name, flag]) => flags | (options[name] ? flag : 0), 0);
}

function conditions(options, ...others) {
  checkOptions(options, ['only', ...others]);
  return [options.only].flat().reduce((flags, name) => flags | numberOf(ONLY, name, 'condition'), 0);
}

const RANGE_ENDS = {
  rank: (first, last) => ({ first: position(first ?? 0), last: position(last ?? -1) }),
  score: (min, max) => ({ min_score: min ?? -Infinity, max_score: max ?? Infinity }),
  bytes: (min = null, max = null) => ({ ...(min !== null && slice(min, 'min')), ...(max !== null && slice(max, 'max')) }),
};

/** Returns a blitzdb_range. Its limit of 0 would mean all, so an empty range uses the greatest offset. */
function rangeOf(options = {}) {
  checkOptions(options, RANGE_OPTIONS);
  const [kind, second] = Object.keys(RANGE_KINDS).filter((name) => options[name] !== undefined);
  if (second !== undefined || (kind !== undefined && !Array.isArray(options[kind])))
    throw new TypeError('a range has one of rank, score and bytes, as in { score: [1, 5] }');
  const limit = position(options.limit ?? Infinity);
  return structures('blitzdb_range', [{
    ...(kind && { kind: RANGE_KINDS[kind], ...RANGE_ENDS[kind](...options[kind]) }),
    flags: flagsOf(RANGE_FLAGS, options),
    offset: position(limit === 0n ? Infinity : options.offset ?? 0),
    limit,
  }]);
}

// These functions call the library. They fetch the handle last, because converting an argument may run any code, even
// close().

const outcome = new Structure('blitzdb_outcome');
const packed = new Structure('blitzdb_packed_elements');

/** Returns the error for a status. If the handle has refused the call, the error says why. */
function errorOf(self, status, detail) {
  const { core: { library }, enter, reasons } = self[PLACE];
  return library.error(status, detail, status === INVALID ? library.handle_error(enter()) : reasons?.[status]);
}

/** Every call that can give a key elements must call this, so that the waits for the key try again. */
function wake(self, key) {
  self[PLACE].core.waits.wake(key);
}

/** Returns false for a status in `answers`, and throws for any other failure. */
function isOk(self, status, ...answers) {
  if (status !== OK && !answers.includes(status)) throw errorOf(self, status);
  return status === OK;
}

function call(self, name, ...more) {
  const key = sized(self.key);
  wake(self, self.key);
  return self[PLACE].core.library[name](self[PLACE].enter(), ...key, ...more);
}

/** Makes a call, and returns the number that it writes to its last argument. */
function ask(self, Kind, name, ...more) {
  const result = new Kind(1);
  isOk(self, call(self, name, ...more, result));
  return Kind === Float64Array ? result[0] : exact(result[0]);
}

function write(self, name, ...more) {
  outcome.bytes.fill(0); // a batch does not write it
  isOk(self, call(self, name, ...more, outcome.bytes));
  return outcome.toObject();
}

/** Makes a write that replaces the key, whose arguments name it. Returns the length of the result. */
function replace(self, name, ...more) {
  outcome.bytes.fill(0);
  wake(self, self.key);
  isOk(self, self[PLACE].core.library[name](self[PLACE].enter(), ...more, outcome.bytes));
  return outcome.get('length');
}

/** Makes one of the calls of decimal.h, which take and return numbers as text. */
function incrementDecimal(self, name, before, delta) {
  const text = sized(numberAsText(delta));
  const [sum, size] = [Buffer.allocUnsafe(DECIMAL_BYTES), new BigUint64Array(1)];
  isOk(self, self[PLACE].core.library[name](self[PLACE].enter(), ...before, ...text, sum, size));
  return sum.toString('latin1', 0, Number(size[0]));
}

function* unpack(bytes) {
  const { fields, size: headSize } = LAYOUTS.blitzdb_packed_element;
  for (let at = 0, end; at < bytes.length; at = Math.ceil(end / 8) * 8) {
    const size = bytes.readUInt32LE(at + fields.size.at);
    const valueAt = at + headSize + size;
    end = size === ABSENT ? at + headSize : valueAt + bytes.readUInt32LE(at + fields.value_size.at);
    yield size === ABSENT ? undefined : {
      data: bytes.subarray(at + headSize, valueAt),
      value: bytes.subarray(valueAt, end),
      score: bytes.readDoubleLE(at + fields.score.at),
      expireAtMs: Number(bytes.readBigInt64LE(at + fields.expire_at_ms.at)),
    };
  }
}

function enterToRead(self) {
  const handle = self[PLACE].enter();
  if (self[PLACE].isBatch)
    throw new BlitzError('INVALID', INVALID, 'a batch runs at its commit, so it cannot return data: use a transaction or a section');
  return handle;
}

/** Returns the status of a call and the elements that it packed. `before` ends with the packing function. */
function shownBy(self, name, before, behind = []) {
  const { core } = self[PLACE];
  const handle = enterToRead(self);
  packed.clear();
  packed.set('db', handle);
  const status = core.library[name](handle, ...before, packed.bytes, ...behind);
  return [status || packed.get('status'), unpack(core.take(BigInt(packed.get('data')), packed.get('size')))];
}

/** Returns the elements of a call on a collection, whose arguments come `before` and `behind` the callback. */
function gather(self, name, before, behind = [null]) {
  const { packElement, packStreamEntry } = self[PLACE].core.library;
  const isStream = typeOf(self) === TYPES.stream;
  const [status, shown] = shownBy(self, name, [...before, isStream ? packStreamEntry : packElement], behind);
  isOk(self, status, isStream ? OK : NOT_FOUND);
  return shown;
}

const show = (self, name, before, behind) => gather(self, name, [...sized(self.key), ...before], behind);
const range = (self, which) => show(self, 'collection_range', [typeOf(self), rangeOf(which)]);
const take = (self, which) => show(self, 'collection_take', [typeOf(self), rangeOf(which)]);
const find = (self, items, what) => [...show(self, 'collection_find', [typeOf(self), ...names(items, what)], [])];
const typeOf = (self) => self.constructor.TYPE;
const dataOf = (shown) => Array.from(shown, (one) => one.data);
const itemsOf = (self, shown) => Array.from(shown, self.constructor.item);

function* walk(self) {
  const cursor = new BigUint64Array(1);
  do yield* show(self, 'collection_walk', [typeOf(self), cursor, WALK_STEP], []);
  while (cursor[0] !== 0n);
}

/** Returns the key of `other`, which is a key or a collection of the same keyspace. */
function keyOf(self, other) {
  if (!(other instanceof Keyed)) return other;
  if (['core', 'number', 'view'].some((part) => other[PLACE][part] !== self[PLACE][part]))
    throw new BlitzError('INVALID', INVALID, `${other.key} is of another database, keyspace or read view`);
  return other.key;
}

/** Returns an array of blitzdb_key. */
function keysOf(self, others) {
  return structures('blitzdb_key', others.map((one) => ({ ...slice(keyOf(self, one)), keyspace: self[PLACE].number })));
}

/** Returns the arguments of blitzdb_combine(). The target follows the sources in their array. */
function combination(self, kind, sources, options, isStored) {
  checkOptions(options, ['weights', 'aggregate']);
  const [count, keys] = [sources.length, keysOf(self, [...sources, self])];
  const weights = options.weights && Float64Array.from(options.weights);
  if (weights && weights.length !== count) throw new RangeError(`there are ${weights.length} weights for ${count} sets`);
  return [count, keys, structures('blitzdb_combine_options', [{
    kind: numberOf(COMBINATIONS, kind, 'combination'),
    type: typeOf(self),
    aggregate: numberOf(AGGREGATES, options.aggregate, 'aggregate'),
    weights: weights ? new Uint8Array(weights.buffer) : 0,
    target: isStored ? address(keys) + BigInt(count * LAYOUTS.blitzdb_key.size) : 0,
  }])];
}

function expireFields(self, fields, timeMs, flags) {
  const [count, named] = names(fields, 'expire');
  const results = new Int32Array(count);
  write(self, 'hash_expire_at', count, named, inRange('the time', timeMs, 63n), flags, results);
  return Array.from(results, (result) => FIELD_RESULTS[result + 2]);
}

/** A key and its location. Each subclass has its TYPE. */
class Keyed {
  constructor(holder, key) {
    this.key = Buffer.from(toBytes(key));
    Object.defineProperty(this, PLACE, { value: holder[PLACE] });
  }
}

/** A collection or a stream. */
class Counted extends Keyed {
  get size() {
    enterToRead(this);
    return ask(this, BigUint64Array, 'collection_length', typeOf(this));
  }
}

/** Each subclass defines `item`, which converts an element, and `all`, which iterates over the elements. */
class Collection extends Counted {
  static item = (one) => one.data;
  static all = walk;
  #holder;

  constructor(holder, key) {
    super(holder, key);
    this.#holder = holder;
  }

  clear() {
    if (this[PLACE].isBatch || this.size > 0) this.#holder.delete(this.key); // reading the size refuses another type
  }

  sample(count) {
    return itemsOf(this, show(this, 'collection_sample', [typeOf(this), inRange('count', count, 63n)]));
  }

  toArray() {
    return itemsOf(this, range(this));
  }

  *[Symbol.iterator]() {
    for (const one of this.constructor.all(this)) yield this.constructor.item(one);
  }

  entries() {
    return this[Symbol.iterator]();
  }

  *keys() {
    for (const [key] of this.entries()) yield key;
  }

  *values() {
    for (const [, value] of this.entries()) yield value;
  }

  forEach(see, self) {
    for (const [key, value] of this.entries()) see.call(self, value, key, this);
  }
}

class Named extends Collection {
  has(name) {
    return this.hasMany([name])[0];
  }

  hasMany(items) {
    return find(this, items, 'hasMany').map(Boolean);
  }

  delete(name) {
    return this.deleteMany([name]) > 0;
  }

  deleteMany(items) {
    return write(this, 'collection_remove', typeOf(this), ...names(items, 'deleteMany')).removed;
  }
}

class Mapping extends Named {
  get(name) {
    return this.mget([name])[0];
  }

  mget(items) {
    return find(this, items, 'mget').map((one) => one && this.constructor.item(one)[1]);
  }

  set(name, value, options) {
    const { added, updated } = this.mset([[name, value]], options);
    return added + updated > 0;
  }
}

const withSetOperations = (Base) => class extends Base {
  #combine(kind, others, options = {}) {
    return itemsOf(this, gather(this, 'combine', combination(this, kind, [this, others].flat(), options, false)));
  }

  union(others, options) {
    return this.#combine('union', others, options);
  }

  intersection(others, options) {
    return this.#combine('intersection', others, options);
  }

  difference(others) {
    return this.#combine('difference', others);
  }

  store(kind, sources, options = {}) {
    return replace(this, 'combine', ...combination(this, kind, [sources].flat(), options, true), null, null);
  }
};

class Hash extends Mapping {
  static TYPE = TYPES.hash;
  static item = (one) => [one.data, one.value];

  /** Unlike hasMany(), this does not copy the value. */
  has(field) {
    const status = call(this, 'hash_get', ...sized(field), null, 0, null);
    return status === BUFFER_TOO_SMALL || isOk(this, status, NOT_FOUND);
  }

  getString(field) {
    return this.get(field)?.toString();
  }

  mset(entries, options = {}) {
    const flags = conditions(options, 'expireAtMs', 'keepTtl') | (options.keepTtl ? KEEP_EXPIRY : 0);
    const row = ([field, value]) => ({ ...slice(field), ...slice(value, 'value'), expire_at_ms: options.expireAtMs ?? 0 });
    return write(this, 'collection_add', TYPES.hash, ...elements(pairsOf(entries).map(row)), flags);
  }

  setAndExpire(entries, ttlMs, options = {}) {
    const rows = elements(pairsOf(entries).map(([field, value]) => ({ ...slice(field), ...slice(value, 'value') })));
    const status = call(this, 'hash_set_and_expire', ...rows, conditions(options), inRange('ttlMs', ttlMs, 63n), EXPIRE_FROM_NOW, null);
    return isOk(this, status, CONDITION_FAILED);
  }

  getAndExpire(fields, ttlMs) {
    const expiry = ttlMs === null ? [0, 0] : [inRange('ttlMs', ttlMs, 63n), EXPIRE_FROM_NOW];
    return Array.from(show(this, 'hash_get_and_expire', [...names(fields, 'getAndExpire'), ...expiry]), (one) => one?.value);
  }

  getAndDelete(fields) {
    return Array.from(show(this, 'hash_get_and_del', names(fields, 'getAndDelete')), (one) => one?.value);
  }

  increment(field, delta = 1) {
    return ask(this, BigInt64Array, 'hash_increment', ...sized(field), inRange('delta', delta, 63n));
  }

  incrementDouble(field, delta) {
    return ask(this, Float64Array, 'hash_increment_double', ...sized(field), delta);
  }

  incrementDecimal(field, delta) {
    return incrementDecimal(this, 'hash_increment_decimal', [...sized(this.key), ...sized(field)], delta);
  }

  expire(fields, ttlMs, options = {}) {
    return expireFields(this, fields, ttlMs, conditions(options) | EXPIRE_FROM_NOW);
  }

  expireAt(fields, expireAtMs, options = {}) {
    return expireFields(this, fields, expireAtMs, conditions(options));
  }

  persist(fields) {
    return this.expireAt(fields, 0);
  }

  expireTimes(fields) {
    return find(this, fields, 'expireTimes').map((one) => one?.expireAtMs);
  }
}

class MemberSet extends withSetOperations(Named) {
  static TYPE = TYPES.set;

  *entries() {
    for (const member of this) yield [member, member];
  }

  add(member) {
    return this.addMany([member]) > 0;
  }

  addMany(members) {
    return write(this, 'collection_add', TYPES.set, ...names(members, 'addMany'), 0).added;
  }

  pop() {
    return this.popMany(1)[0];
  }

  popMany(count) {
    return dataOf(show(this, 'set_pop', [inRange('count', position(count), 64n)]));
  }

  move(to, member) {
    return isOk(this, call(this, 'set_move', ...sized(keyOf(this, to)), ...sized(member), null), NOT_FOUND);
  }
}

class SortedSet extends withSetOperations(Mapping) {
  static TYPE = TYPES.sorted_set;
  static item = (one) => [one.data, one.score];
  static all = range; // the cursor iteration is unordered

  mset(entries, options = {}) {
    const rows = pairsOf(entries).map(([member, score]) => ({ ...slice(member), score }));
    return write(this, 'collection_add', TYPES.sorted_set, ...elements(rows), conditions(options));
  }

  increment(member, delta = 1, options = {}) {
    const score = new Float64Array(1);
    const status = call(this, 'sorted_set_increment', ...sized(member), delta, conditions(options), score, null);
    return isOk(this, status, CONDITION_FAILED) ? score[0] : undefined;
  }

  rank(member, options = {}) {
    checkOptions(options, ['reverse']);
    const rank = new BigUint64Array(1);
    const status = call(this, 'sorted_set_rank', ...sized(member), options.reverse ? RANGE_FLAGS.reverse : 0, rank, null);
    return isOk(this, status, NOT_FOUND) ? Number(rank[0]) : undefined;
  }

  range(which) {
    return itemsOf(this, range(this, which));
  }

  count(which) {
    return ask(this, BigUint64Array, 'collection_range', TYPES.sorted_set, rangeOf(which), null, null);
  }

  take(which) {
    return itemsOf(this, take(this, which));
  }

  deleteRange(which) {
    return write(this, 'collection_take', TYPES.sorted_set, rangeOf(which), null, null).removed;
  }

  storeRange(source, which) {
    return replace(this, 'sorted_set_store_range', keysOf(this, [source]), keysOf(this, [this]), rangeOf(which));
  }

  popMin(count = 1) {
    return this.take({ limit: count });
  }

  popMax(count = 1) {
    return this.take({ limit: count, reverse: true });
  }
}

class List extends Collection {
  static TYPE = TYPES.list;
  static all = range; // a cursor is an index, and indexes shift

  get length() {
    return this.size;
  }

  *entries() {
    let index = 0;
    for (const item of this) yield [index++, item];
  }

  at(index) {
    return this.range({ rank: [index, index] })[0];
  }

  set(index, item) {
    return isOk(this, call(this, 'list_set', position(index), ...sized(item)), NOT_FOUND, OUT_OF_RANGE);
  }

  range(which) {
    return dataOf(range(this, which));
  }

  slice(start = 0, end = Infinity) {
    return this.range(end === 0 ? { limit: 0 } : { rank: [start, end - 1] });
  }

  indexesOf(item, options = {}) {
    checkOptions(options, ['rank', 'scanMax']);
    const search = [...sized(item), inRange('rank', options.rank ?? 1, 63n), inRange('scanMax', options.scanMax ?? 0, 64n)];
    const [status, shown] = shownBy(this, 'list_find', [...sized(this.key), ...search, this[PLACE].core.library.packListIndex]);
    isOk(this, status);
    return Array.from(shown, (one) => one.score);
  }

  indexOf(item, from = 0) {
    const start = from < 0 ? this.length + from : from || 0;
    return this.indexesOf(item).find((index) => index >= start) ?? -1;
  }

  includes(item, from = 0) {
    return this.indexOf(item, from) >= 0;
  }

  push(...items) {
    return this.pushMany(items);
  }

  unshift(...items) {
    return this.pushMany(items.reverse(), 'head');
  }

  pushMany(items, end = 'tail', options = {}) {
    return write(this, 'list_push_many', numberOf(ENDS, end, 'end'), ...names(items, 'pushMany'), conditions(options)).length;
  }

  pop() {
    return this.popMany(1)[0];
  }

  shift() {
    return this.popMany(1, 'head')[0];
  }

  popMany(count, end = 'tail') {
    return dataOf(take(this, { limit: Number(position(count)), reverse: numberOf(ENDS, end, 'end') === ENDS.tail }));
  }

  insert(index, ...items) {
    return write(this, 'list_splice', position(index), position(index), ...names(items)).length;
  }

  insertBeside(pivot, item, side = 'head') {
    const status = call(this, 'list_insert', numberOf(ENDS, side, 'end'), ...sized(pivot), ...sized(item), null);
    return isOk(this, status, NOT_FOUND, CONDITION_FAILED);
  }

  splice(start, count = Infinity, ...items) {
    const [from, limit, added] = [Number(position(start)), Math.max(count, 0), names(items)];
    return this[PLACE].alone(this.key, (holder) => {
      const list = holder.asList(this.key);
      const first = from < 0 ? Math.max(list.size + from, 0) : from;
      const removed = list.range({ offset: first, limit });
      write(list, 'list_splice', first, first + removed.length, ...added);
      return removed;
    });
  }

  remove(item, count = 0) {
    return write(this, 'list_remove', position(count), ...sized(item)).removed;
  }

  trim(first, last) {
    write(this, 'list_trim', position(first), position(last));
  }

  move(to, end = 'head', toEnd = 'tail') {
    const way = [numberOf(ENDS, end, 'end'), ...sized(keyOf(this, to)), numberOf(ENDS, toEnd, 'end')];
    wake(this, keyOf(this, to));
    return dataOf(show(this, 'list_move', way))[0];
  }
}

/** The helpers that the modules of the other types use. */
const parts = {
  Counted, Keyed, Named, PLACE, TYPES, ask, call, conditions, elements, isOk, keysOf, names, position, replace, show, shownBy,
  sized, slice, write,
};
const { Stream, entriesOf, idOf } = require('./streams.cjs')(parts);
const { Bitmap } = require('./bitmap.cjs')(parts);
const { HyperLogLog } = require('./hyperloglog.cjs')(parts);
const { JsonDocument } = require('./json.cjs')(parts);
const { Geo } = require('./geo.cjs')(parts);

/** The base of the classes that have a PLACE. */
class Holder {
  asHash(key) {
    return new Hash(this, key);
  }

  asSet(key) {
    return new MemberSet(this, key);
  }

  asSortedSet(key) {
    return new SortedSet(this, key);
  }

  asList(key) {
    return new List(this, key);
  }

  asStream(key) {
    return new Stream(this, key);
  }

  asJson(key) {
    return new JsonDocument(this, key);
  }

  asBitmap(key) {
    return new Bitmap(this, key);
  }

  asHyperLogLog(key) {
    return new HyperLogLog(this, key);
  }

  asGeo(key) {
    return new Geo(this, key);
  }

  typeOf(key) {
    const type = ask(new Collection(this, key), Uint32Array, 'type_of');
    return type === 0 ? undefined : this[PLACE].core.library.type_name(type);
  }
}

module.exports = {
  ...parts, Bitmap, ENDS, Geo, Hash, Holder, HyperLogLog, JsonDocument, List, MemberSet, SortedSet, Stream, WALK_STEP,
  entriesOf, errorOf, flagsOf, idOf, incrementDecimal, unpack, wake,
};
