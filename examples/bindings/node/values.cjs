'use strict';
/** Calls on the whole value of a key: sort, dump and restore. keys.d.ts says what each method does. */

const { Holder, PLACE, isOk, keysOf, names, position, shownBy, sized, slice, wake } = require('./collections.cjs');
const { BlitzError, Structure, address, structures } = require('./library.cjs');
const { checkOptions } = require('./options.cjs');

const [NOT_FOUND, CONDITION_FAILED, INVALID] = [-1, -2, -4];
const SORT_FLAGS = { descending: 1, alpha: 2 };

function sortOptionsOf(options, target = 0) {
  checkOptions(options, ['by', 'get', 'reverse', 'alpha', 'offset', 'limit']);
  const [count, get] = names(options.get ?? [], 'the option get of sort');
  const limit = position(options.limit ?? Infinity);
  const made = structures('blitzdb_sort_options', [{
    flags: (options.reverse ? SORT_FLAGS.descending : 0) | (options.alpha ? SORT_FLAGS.alpha : 0),
    ...(options.by !== undefined && slice(options.by, 'by')),
    get: count > 0 ? address(get) : 0, get_count: count, target: target && address(target),
    offset: position(limit === 0n ? Infinity : options.offset ?? 0), limit, // to the library, a limit of 0 means all
  }]);
  return Object.assign(made, { get, target }); // it points to these
}

class Values extends Holder {
  sort(key, options = {}) {
    const [status, shown] = shownBy(this, 'sort', [...sized(key), sortOptionsOf(options), this[PLACE].core.library.packElement], [null]);
    isOk(this, status);
    return Array.from(shown, (one) => one?.data);
  }

  sortInto(key, to, options = {}) {
    const [given, done] = [[...sized(key), sortOptionsOf(options, keysOf(this, [to]))], new Structure('blitzdb_outcome')];
    wake(this, to);
    isOk(this, this[PLACE].core.library.sort(this[PLACE].enter(), ...given, null, null, done.bytes));
    return done.get('length');
  }

  dump(key) {
    const { core, enter } = this[PLACE];
    const [memory, size] = [new BigUint64Array(1), new BigUint64Array(1)];
    const status = core.library.dump(enter(), ...sized(key), null, memory, size, null);
    return isOk(this, status, NOT_FOUND) ? core.take(memory[0], Number(size[0])) : undefined;
  }

  restore(key, payload, options = {}) {
    checkOptions(options, ['replace', 'ttlMs', 'expireAtMs']);
    const { replace, ttlMs, expireAtMs } = options;
    if (ttlMs <= 0) throw new BlitzError('INVALID', INVALID, `ttlMs is ${ttlMs}: it is 1 at least; without it the key stays`);
    const chosen = structures('blitzdb_restore_options', [{ replace: replace ? 1 : 0, ttl_ms: ttlMs ?? 0, expire_at_ms: expireAtMs ?? 0 }]);
    wake(this, key);
    return isOk(this, this[PLACE].core.library.restore(this[PLACE].enter(), ...sized(key), ...sized(payload), chosen, null), CONDITION_FAILED);
  }
}

module.exports = { Values };
