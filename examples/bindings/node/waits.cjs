'use strict';
/**
 * Pops and stream reads that wait. waits.d.ts says what each method does.
 *
 * A wait occupies no thread. It is a call that does not block, and is repeated when its key may have changed. Only two
 * parties can write to the database: this thread, whose calls wake the waits of their key, and the clients of serve(),
 * for which the waits poll. So a wait is never inside the library when it is aborted or when the database is closed.
 */

const { ENDS, PLACE, TYPES, entriesOf, idOf, isOk, shownBy, sized, slice, wake } = require('./collections.cjs');
const { Keys, refuse } = require('./keys.cjs');
const { BlitzError, Structure, each, inRange, structures } = require('./library.cjs');
const { checkList, checkOptions, numberOf, pairsOf, toBytes } = require('./options.cjs');

const [INVALID, TIMED_OUT] = [-4, -23];
const SORTED_ENDS = { min: 0, max: 1 };
const STREAM_STARTS = { new: 0, after: 1, last: 2 };
const READ_FLAGS = { noAck: 256 };
const POLL_SERVED_MS = 2; // while a server runs
const POLL_IDLE_MS = 250; // otherwise: a read in a consumer group must notice that its stream was deleted or has expired
const POLL_REST = 20; // a pause is at least this many times as long as the poll before it
const TIMER_MAX_MS = 2 ** 31 - 1; // the limit of setTimeout()
const LIST_POP = { name: 'list_pop_any', type: TYPES.list, ends: ENDS, item: (one) => one.data };
const SORTED_POP = { name: 'sorted_set_pop_any', type: TYPES.sorted_set, ends: SORTED_ENDS, item: (one) => [one.data, one.score] };

const nameOf = (key) => Buffer.from(toBytes(key)).toString('latin1');

/** The waits of one database, in the order of their arrival. */
class WaitQueue {
  #core;
  #all = new Set();
  #byKey = new Map();
  #woken = new Set(); // keys whose waits will try again when the running code has returned
  #timer;

  constructor(core) {
    this.#core = core;
  }

  get size() {
    return this.#all.size;
  }

  add(wait) {
    this.#all.add(wait);
    for (const name of wait.names) this.#byKey.set(name, (this.#byKey.get(name) ?? new Set()).add(wait));
    if (this.#timer === undefined) this.#pollLater(0);
  }

  delete(wait) {
    this.#all.delete(wait);
    for (const name of wait.names)
      if (this.#byKey.get(name)?.delete(wait) && this.#byKey.get(name).size === 0) this.#byKey.delete(name);
    if (this.#all.size > 0) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Transactions and batches are synchronous, so they have ended when the microtask runs. */
  wake(key) {
    if (this.#all.size === 0) return;
    const name = nameOf(key);
    if (!this.#byKey.has(name) || this.#woken.has(name)) return;
    this.#woken.add(name);
    queueMicrotask(() => {
      this.#woken.delete(name);
      this.#retry(this.#byKey.get(name) ?? []);
    });
  }

  wakeAll() {
    queueMicrotask(() => this.#poll());
  }

  close() {
    for (const wait of this.#all) wait.reject(new BlitzError('CLOSED', INVALID, 'the database is closed'));
  }

  /** If a pop finds nothing, the later pops with the same keys are skipped. */
  #retry(waits) {
    const empty = new Set();
    for (const wait of waits) if (!empty.has(wait.source) && !wait.retry()) empty.add(wait.source);
  }

  #poll() {
    const start = performance.now();
    this.#retry(this.#all);
    if (this.#all.size > 0) this.#pollLater((performance.now() - start) * POLL_REST);
  }

  #pollLater(leastMs) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#poll(), Math.max(leastMs, this.#core.stops.size > 0 ? POLL_SERVED_MS : POLL_IDLE_MS));
  }
}

/** A promise for the first result of `attempt` that is not undefined. Pops from the same keys have the same `source`. */
class Wait {
  #queue;
  #attempt;
  #signal;
  #settle;
  #timer;
  #abort = () => this.reject(this.#signal.reason);

  constructor(queue, names, source, attempt) {
    [this.#queue, this.names, this.source, this.#attempt] = [queue, names, source, attempt];
  }

  begin(timeoutMs, signal) {
    return new Promise((resolve, reject) => {
      [this.#settle, this.#signal] = [{ resolve, reject }, signal];
      signal?.addEventListener('abort', this.#abort);
      this.#queue.add(this);
      if (timeoutMs !== Infinity) this.#endAt(performance.now() + timeoutMs);
    });
  }

  /** Returns true if the wait has ended. */
  retry() {
    try {
      const result = this.#attempt(false);
      if (result !== undefined) this.#leave().resolve(result);
      return result !== undefined;
    } catch (error) {
      this.reject(error);
      return true;
    }
  }

  reject(error) {
    this.#leave().reject(error);
  }

  #endAt(deadline) {
    const leftMs = deadline - performance.now();
    if (leftMs > 0) this.#timer = setTimeout(() => this.#endAt(deadline), Math.min(leftMs, TIMER_MAX_MS));
    else if (!this.retry()) this.#leave().resolve(undefined);
  }

  #leave() {
    clearTimeout(this.#timer);
    this.#signal?.removeEventListener('abort', this.#abort);
    this.#queue.delete(this);
    return this.#settle;
  }
}

/** Makes the first attempt at once, and waits if it finds nothing. `kind` is undefined for a read, which takes nothing. */
function waitFor(self, kind, keys, { timeoutMs = Infinity, signal }, attempt) {
  const { core, number, canWait } = self[PLACE];
  if (!canWait) refuse('a transaction, a batch or a section would end before this promise: use shift(), popMin() or range() there');
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0)) throw new RangeError(`timeoutMs is ${timeoutMs}: it is a number, 0 or more`);
  signal?.throwIfAborted();
  const result = attempt(true);
  if (result !== undefined || timeoutMs === 0) return result;
  const names = keys.map(nameOf);
  const source = kind === undefined ? Symbol('read') : JSON.stringify([kind, number, names]);
  return new Wait(core.waits, names, source, attempt).begin(timeoutMs, signal);
}

/** Returns the elements that a call finds without waiting, or undefined if there are none. */
function attemptCall(self, name, before, pack, behind = []) {
  const [status, shown] = shownBy(self, name, [...before, null, pack], behind);
  return isOk(self, status, TIMED_OUT) ? shown : undefined;
}

/** A key that gets another type during a wait is ignored. This call must not wake anything, so it is not typeOf(). */
function holds(self, key, type) {
  const found = new Uint32Array(1);
  isOk(self, self[PLACE].core.library.type_of(self[PLACE].enter(), ...sized(key), found));
  return found[0] === type;
}

function pop(self, { name, type, ends, item }, keys, options) {
  checkList(keys, 'a pop');
  checkOptions(options, ['end', 'count', 'timeoutMs', 'signal']);
  const named = Array.from(keys, (key) => Buffer.from(toBytes(key)));
  const how = [numberOf(ends, options.end, 'end'), inRange('count', options.count ?? 1, 64n)];
  return waitFor(self, name, named, options, (isFirst) => {
    const tried = isFirst ? named : named.filter((key) => holds(self, key, type));
    if (!isFirst && tried.length === 0) return undefined;
    const [array, popped] = [structures('blitzdb_bytes', tried.map((key) => slice(key))), new Structure('blitzdb_pop_outcome')];
    const shown = attemptCall(self, name, [tried.length, array, ...how], self[PLACE].core.library.packElement, [popped.bytes]);
    return shown && [tried[popped.get('key_index')], Array.from(shown, item)];
  });
}

function cursorOf([key, start]) {
  const isId = start !== 'new' && start !== 'last';
  return { ...slice(key, 'key'), start: STREAM_STARTS[isId ? 'after' : start], ...(isId && idOf('after_', String(start))) };
}

function readOptionsOf(options) {
  checkOptions(options, ['group', 'consumer', 'limit', 'noAck', 'timeoutMs', 'signal']);
  const { group, consumer, limit, noAck } = options;
  if ((group === undefined) !== (consumer === undefined)) throw new TypeError('group and consumer are given together');
  if (limit === 0) throw new RangeError('limit is at least 1; leave it out to get all entries');
  const reader = group === undefined ? 0 : structures('blitzdb_stream_reader', [{ ...slice(group, 'group'), ...slice(consumer, 'consumer') }]);
  const made = structures('blitzdb_stream_read_options', [{ limit: limit ?? 0, reader, flags: noAck ? READ_FLAGS.noAck : 0 }]);
  return Object.assign(made, { reader }); // the copy of the reader points into the original
}

class Waits extends Keys {
  async waitPop(keys, options = {}) {
    return pop(this, LIST_POP, keys, options);
  }

  async waitPopSorted(keys, options = {}) {
    return pop(this, SORTED_POP, keys, options);
  }

  async waitMove(key, to, options = {}) {
    checkOptions(options, ['end', 'toEnd', 'timeoutMs', 'signal']);
    const [source, target] = [Buffer.from(toBytes(key)), Buffer.from(toBytes(to))];
    const way = [...sized(source), numberOf(ENDS, options.end, 'end'), ...sized(target), numberOf(ENDS, options.toEnd ?? 'tail', 'end')];
    return waitFor(this, 'move', [source], options, (isFirst) => {
      if (!isFirst && !holds(this, source, TYPES.list)) return undefined;
      const shown = attemptCall(this, 'list_move_wait', way, this[PLACE].core.library.packElement, [null]);
      if (shown !== undefined) wake(this, target);
      return shown?.next().value.data;
    });
  }

  async waitRead(streams, options = {}) {
    const pairs = pairsOf(streams);
    const keys = pairs.map(([key]) => Buffer.from(toBytes(key)));
    const cursors = structures('blitzdb_stream_cursor', pairs.map(cursorOf));
    const before = [keys.length, cursors, readOptionsOf(options)];
    return waitFor(this, undefined, keys, options, () => {
      const shown = attemptCall(this, 'stream_read', before, this[PLACE].core.library.packStreamRead);
      if (shown === undefined) return undefined;
      const entries = entriesOf(shown);
      const read = each('blitzdb_stream_cursor', cursors, keys.length).map((cursor, i) => [keys[i], entries.splice(0, cursor.get('count'))]);
      return read.filter(([, some]) => some.length > 0);
    });
  }

  get waiterCount() {
    return this[PLACE].core.waits.size;
  }
}

module.exports = { WaitQueue, Waits };
