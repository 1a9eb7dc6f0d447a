'use strict';
/** The calls on strings and on keys of any type, which a database, a transaction and a batch all have. See keys.d.ts. */

const { PLACE, elements, errorOf, incrementDecimal, isOk, sized, slice, wake } = require('./collections.cjs');
const { BlitzError, LAYOUTS, Structure, address, exact, inRange, structures } = require('./library.cjs');
const { checkDefined, checkList, checkOptions, numberOf, pairsOf, toBytes } = require('./options.cjs');
const { Values } = require('./values.cjs');

const [OK, NOT_FOUND, CONDITION_FAILED, BUFFER_TOO_SMALL, INVALID] = [0, -1, -2, -3, -4];
const ABSENT = 0xffffffff; // the size of a value that is not there
const SMALL = 4096;
const LARGE = 1 << 20;
const [COPY_REPLACE, COPY_MOVE] = [1, 2];
const [IF_EQUAL, IF_NOT_EQUAL] = [3, 4];

const CONDITIONS = { any: 0, absent: 1, present: 2 };
const DURABILITIES = { default: 0, none: 1, interval: 2, always: 3 };
const SET_OPTIONS = ['ttlMs', 'expireAtMs', 'keepTtl', 'condition', 'expected', 'unless', 'durability'];

function refuse(text) {
  throw new BlitzError('INVALID', INVALID, text);
}

const found = (self, status) => status === OK || isOk(self, status, NOT_FOUND);
const tookPlace = (self, status) => status === OK || isOk(self, status, NOT_FOUND, CONDITION_FAILED);

/** Returns the condition and the value for the option `expected` or `unless`, or nothing without them. */
function comparisonOf({ expected, unless }) {
  if (expected !== undefined && unless !== undefined) throw new TypeError('give either expected or unless, not both');
  if (expected !== undefined) return [IF_EQUAL, toBytes(expected)];
  return unless === undefined ? undefined : [IF_NOT_EQUAL, toBytes(unless)];
}

/** A place for text on its way into the library, so that a key needs no Buffer of its own. One call at a time runs. */
class Scratch {
  constructor() {
    this.bytes = Buffer.alloc(SMALL);
    this.size = 0;
  }

  /** The bytes of a key or a value, which are not kept here; `size` is their number. */
  put(data) {
    if (typeof data === 'string' && data.length * 3 <= SMALL) {
      this.size = this.bytes.write(data);
      return this.bytes;
    }
    const given = toBytes(data);
    this.size = given.length;
    return given;
  }
}

const keyScratch = new Scratch();
const valueScratch = new Scratch();
const word = new BigUint64Array(1); // receives a call's output; koffi supports only little-endian machines
const signed = new BigInt64Array(word.buffer);
const double = new Float64Array(word.buffer);
const low = new Uint32Array(word.buffer); // the size of a value fits 32 bits
const pointer = new BigUint64Array(1);

const setOptions = new Structure('blitzdb_set_options');

/** Holds what a structure points to, which nobody else may hold, until the call; and the last one until the next. */
const keep = {};

/** Fills the options of a set; there is one structure for all of them. A getter may use the database, so call this before put(). */
function fillSetOptions(given) {
  checkOptions(given, SET_OPTIONS);
  const { ttlMs, expireAtMs, keepTtl, condition, expected, unless, durability } = given;
  const options = { ttlMs, expireAtMs, keepTtl, condition, expected, unless, durability };
  setOptions.clear();
  setOptions.set('condition', numberOf(CONDITIONS, options.condition, 'condition'));
  setOptions.set('durability', numberOf(DURABILITIES, options.durability, 'durability'));
  if (options.ttlMs <= 0) refuse(`ttlMs is ${options.ttlMs}: it is 1 at least; without it the key stays`);
  if (options.ttlMs !== undefined) setOptions.set('ttl_ms', options.ttlMs);
  if (options.expireAtMs !== undefined) setOptions.set('expire_at_ms', options.expireAtMs);
  if (options.keepTtl) setOptions.set('keep_ttl', 1);
  const comparison = comparisonOf(options);
  if (comparison !== undefined) {
    if (options.condition === 'absent' || (options.condition === 'present' && options.unless !== undefined))
      throw new TypeError('give either condition or a value to compare with, not both');
    keep.expected = comparison[1];
    setOptions.set('condition', comparison[0]);
    setOptions.set('expected', address(keep.expected));
    setOptions.set('expected_size', keep.expected.length);
  }
  return setOptions.bytes;
}

/** The bytes of all one behind the other, and their sizes. */
function pack(items) {
  const parts = Array.isArray(items) ? items : Array.from(items);
  const count = parts.length;
  const sizes = new Uint32Array(count);
  let total = 0;
  for (let i = 0; i < count; i++) total += sizes[i] = sizeOf(parts[i]);
  const bytes = Buffer.allocUnsafe(total);
  for (let i = 0, at = 0; i < count; at += sizes[i++])
    if (typeof parts[i] === 'string') bytes.write(parts[i], at);
    else bytes.set(parts[i], at);
  return { count, bytes, sizes };
}

/** Returns an array of blitzdb_key for what pack() has returned. It is much faster than structures(). */
function keysAt({ count, bytes, sizes }, keyspace) {
  const words = new BigUint64Array(3 * count);
  keep.packedKeys = bytes;
  for (let i = 0, at = address(bytes); i < count; at += words[3 * i++ + 1]) {
    words[3 * i] = at;
    words[3 * i + 1] = BigInt(sizes[i]);
    words[3 * i + 2] = BigInt(keyspace);
  }
  return words;
}

function sizeOf(data) {
  return typeof data === 'string' ? Buffer.byteLength(data) : toBytes(data).length;
}

/** A promise would count as true, whatever its result. */
function isAccepted(accepts, value) {
  const answer = accepts(value);
  if (typeof answer?.then === 'function') throw new TypeError('a predicate must not be async: everybody else would wait for it');
  return Boolean(answer);
}

class Keys extends Values {
  /** Looks up; the value's size, its bytes being in the core's buffer, or -1. */
  #look(key) {
    const { core } = this[PLACE];
    const { library } = core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    for (;;) {
      const status = library.get(handle, given, keyScratch.size, core.buffer, core.buffer.length, word);
      if (status === OK) return low[0];
      if (status === NOT_FOUND) return -1;
      if (status !== BUFFER_TOO_SMALL) throw errorOf(this, status);
      core.makeRoom(low[0]);
    }
  }

  get(key) {
    const size = this.#look(key);
    if (size < 0) return undefined;
    const large = this[PLACE].core.takeLarge();
    if (large !== undefined) return large.subarray(0, size);
    const value = Buffer.allocUnsafe(size);
    this[PLACE].core.buffer.copy(value, 0, 0, size);
    return value;
  }

  getString(key) {
    const size = this.#look(key);
    return size < 0 ? undefined : (this[PLACE].core.takeLarge() ?? this[PLACE].core.buffer).toString('utf8', 0, size);
  }

  has(key) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    return found(this, library.exists(handle, given, keyScratch.size));
  }

  set(key, value, options) {
    const chosen = options === undefined ? null : fillSetOptions(options);
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const givenKey = keyScratch.put(key);
    const givenValue = valueScratch.put(value);
    if (options === undefined) {
      const status = library.set(handle, givenKey, keyScratch.size, givenValue, valueScratch.size);
      if (status !== OK) throw errorOf(this, status);
      return true;
    }
    return tookPlace(this,
      library.set_with(handle, givenKey, keyScratch.size, givenValue, valueScratch.size, chosen));
  }

  swap(key, value, options = {}) {
    fillSetOptions(options);
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const givenKey = keyScratch.put(key);
    const givenValue = valueScratch.put(value);
    keep.old = Buffer.alloc(16);
    const at = address(keep.old);
    setOptions.set('old_value_out', at);
    setOptions.set('old_size_out', at + 8n);
    const status =
      library.set_with(handle, givenKey, keyScratch.size, givenValue, valueScratch.size, setOptions.bytes);
    const memory = keep.old.readBigUInt64LE(0);
    const old = memory === 0n ? undefined : this[PLACE].core.take(memory, keep.old.readUInt32LE(8));
    tookPlace(this, status);
    return old;
  }

  delete(key, options) {
    if (options !== undefined) return this.#deleteIf(key, options);
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    return found(this, library.del(handle, given, keyScratch.size));
  }

  #deleteIf(key, options) {
    checkOptions(options, ['expected', 'unless']);
    const [condition, value] = comparisonOf(options) ?? [];
    if (value === undefined) {
      checkDefined(options, ['expected', 'unless'], 'delete');
      return this.delete(key);
    }
    return tookPlace(this, this[PLACE].core.library.del_if(this[PLACE].enter(), ...sized(key), condition, value, value.length));
  }

  setWhen(key, value, accepts, options = {}) {
    return this[PLACE].alone(key, (step) => isAccepted(accepts, step.get(key)) && step.set(key, value, options));
  }

  deleteWhen(key, accepts) {
    return this[PLACE].alone(key, (step) => {
      const value = step.get(key);
      return value !== undefined && isAccepted(accepts, value) && step.delete(key);
    });
  }

  getAndDelete(key) {
    return this.#getAnd(key, (step) => step.delete(key));
  }

  getAndExpire(key, ttlMs) {
    return this.#getAnd(key, (step) => (ttlMs === null ? step.persist(key) : step.expire(key, ttlMs)));
  }

  #getAnd(key, change) {
    return this[PLACE].alone(key, (step) => {
      const value = step.get(key);
      change(step);
      return value;
    });
  }

  increment(key, delta = 1) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    isOk(this, library.increment(handle, given, keyScratch.size, inRange('delta', delta, 63n), word));
    return exact(signed[0]);
  }

  incrementDouble(key, delta) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    isOk(this, library.increment_double(handle, given, keyScratch.size, delta, word));
    return double[0];
  }

  incrementDecimal(key, delta) {
    return incrementDecimal(this, 'increment_decimal', sized(key), delta);
  }

  append(key, data) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const givenKey = keyScratch.put(key);
    const givenData = valueScratch.put(data);
    isOk(this, library.append(handle, givenKey, keyScratch.size, givenData, valueScratch.size, word));
    return low[0];
  }

  setRange(key, offset, data) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const at = inRange('offset', offset, 32n);
    const givenKey = keyScratch.put(key);
    const givenData = valueScratch.put(data);
    isOk(this, library.set_range(handle, givenKey, keyScratch.size, at, givenData, valueScratch.size, word));
    return low[0];
  }

  getRange(key, offset, size) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const at = inRange('offset', offset, 32n);
    const wanted = Math.min(Number(inRange('size', size, 32n)), 2 ** 29);
    const given = keyScratch.put(key);
    for (let room = SMALL / 4; ; room *= 16) { // The buffer grows, because the value may be much smaller than `size`.
      const part = Buffer.allocUnsafe(Math.min(room, wanted));
      if (!found(this, library.get_range(handle, given, keyScratch.size, at, part, part.length, word))) return undefined;
      if (low[0] < part.length) return Buffer.from(part.subarray(0, low[0]));
      if (part.length === wanted) return part;
    }
  }

  lcs(first, second, options = {}) {
    checkOptions(options, ['minMatchSize', 'maxWork']);
    const { core } = this[PLACE];
    const chosen = structures('blitzdb_lcs_options', [{ match_size_min: options.minMatchSize ?? 0, work_max: options.maxWork ?? 0 }]);
    const keys = [...sized(first), ...sized(second)];
    isOk(this, core.library.lcs(this[PLACE].enter(), ...keys, chosen, null, pointer));
    const read = (name, at) => new Structure(name, core.copyOut(at, LAYOUTS[name].size));
    try {
      const result = read('blitzdb_lcs_result', pointer[0]).toObject();
      const matches = Array.from({ length: result.match_count }, (_, index) => {
        const match = read('blitzdb_lcs_match', BigInt(result.matches) + BigInt(index * LAYOUTS.blitzdb_lcs_match.size));
        return { first: match.get('first_offset'), second: match.get('second_offset'), size: match.get('size') };
      });
      return { text: core.copyOut(BigInt(result.text), result.size), matches: matches.reverse() };
    } finally {
      core.library.free(core.handle, pointer[0]);
    }
  }

  expire(key, ttlMs) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    return found(this, library.expire(handle, given, keyScratch.size, inRange('ttlMs', ttlMs, 63n)));
  }

  expireAt(key, expireAtMs) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    const time = inRange('expireAtMs', expireAtMs, 63n);
    return found(this, library.expire_at(handle, given, keyScratch.size, time, 0));
  }

  persist(key) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    return tookPlace(this, library.persist(handle, given, keyScratch.size));
  }

  ttl(key) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    return found(this, library.ttl(handle, given, keyScratch.size, word)) ? Number(signed[0]) : undefined;
  }

  inspect(key) {
    const { library } = this[PLACE].core;
    const handle = this[PLACE].enter();
    const given = keyScratch.put(key);
    const info = new Structure('blitzdb_key_info');
    return found(this, library.inspect(handle, given, keyScratch.size, info.bytes)) ? info.toObject() : undefined;
  }

  copy(key, to, options) {
    return this.#copy(0, toBytes(key), toBytes(to), options);
  }

  rename(key, to, options) {
    return this.#copy(COPY_MOVE, toBytes(key), toBytes(to), options);
  }

  #copy(flags, key, to, options = {}) {
    checkOptions(options, ['replace', 'keyspace']);
    const source = structures('blitzdb_key', [{ data: key, size: key.length, keyspace: this[PLACE].number }]);
    const target = structures('blitzdb_key', [{ data: to, size: to.length, keyspace: options.keyspace ?? this[PLACE].number }]);
    wake(this, to);
    const chosen = flags | (options.replace ? COPY_REPLACE : 0);
    return tookPlace(this, this[PLACE].core.library.copy(this[PLACE].enter(), source, target, chosen));
  }

  // Many keys.

  mget(keys, ...more) {
    if (more.length > 0) throw new TypeError("mget() takes one list of keys, as in mget(['a', 'b'])");
    checkList(keys, 'mget');
    const { core } = this[PLACE];
    const { library } = core;
    const { count, bytes, sizes } = pack(keys); // An iterator may close the database.
    const handle = this[PLACE].enter();
    const valueSizes = new Uint32Array(count);
    let { buffer } = core;
    for (;;) {
      const status =
        library.mget_packed(handle, count, bytes, sizes, buffer, buffer.length, valueSizes, word);
      if (status === OK) break;
      if (status !== BUFFER_TOO_SMALL) throw errorOf(this, status);
      const room = Number(word[0]);
      if (room <= LARGE) core.makeRoom(room);
      buffer = room <= LARGE ? core.buffer : Buffer.allocUnsafeSlow(room);
    }
    const values = Buffer.from(buffer.subarray(0, Number(word[0]))); // the values are slices of this one copy
    const found = new Array(count);
    for (let i = 0, at = 0; i < count; i++) {
      const size = valueSizes[i];
      found[i] = size === ABSENT ? undefined : values.subarray(at, at + size);
      if (size !== ABSENT) at += size;
    }
    return found;
  }

  mset(entries, options) {
    for (const [key, value] of pairsOf(entries).map((pair) => [toBytes(pair[0]), toBytes(pair[1])]))
      if (this.set(key, value, options) === false) throw errorOf(this, CONDITION_FAILED);
  }

  setMany(entries, options = {}) {
    const pairs = pairsOf(entries);
    const [count, values] = elements(pairs.map(([, value]) => slice(value)));
    const keys = pack(pairs.map(([key]) => key));
    const chosen = fillSetOptions(options);
    const { core: { library }, number, enter } = this[PLACE];
    const handle = enter();
    return count === 0 || tookPlace(this, library.set_many(handle, count, keysAt(keys, number), values, chosen));
  }

  deleteMany(keys, ...more) {
    if (more.length > 0) throw new TypeError("deleteMany() takes one list of keys, as in deleteMany(['a', 'b'])");
    checkList(keys, 'deleteMany');
    const packed = pack(keys);
    const { core: { library }, number, enter } = this[PLACE];
    const handle = enter();
    word[0] = 0n; // a batch leaves it alone
    if (packed.count > 0) isOk(this, library.del_many(handle, packed.count, keysAt(packed, number), null, word));
    return Number(word[0]);
  }
}

module.exports = { DURABILITIES, Keys, LARGE, SMALL, fillSetOptions, keep, low, pack, pointer, refuse, word };
