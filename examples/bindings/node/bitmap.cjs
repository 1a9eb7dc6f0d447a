'use strict';
/** Strings as arrays of bits, or of small integers. bitmap.d.ts says what each method does. */

const { LAYOUTS, each, exact, inRange, structures } = require('./library.cjs');
const { checkList, checkOptions, numberOf } = require('./options.cjs');

const NOT_FOUND = -1;
const BITMAP_FLAGS = { inBits: 1, openEnd: 2 };
const BITMAP_OPERATIONS = { and: 0, or: 1, xor: 2, not: 3, one: 4, diff: 5, diff1: 6, andor: 7 };
const BITFIELD_OPERATIONS = { get: 0, set: 1, increment: 2 };
const OVERFLOWS = { wrap: 0, saturate: 1, fail: 2 };

function bitOf(bit) {
  if (![0, 1, false, true].includes(bit)) throw new TypeError(`a bit is 0, 1 or a boolean, not ${String(bit)}`);
  return Number(bit);
}

function rangeOf(options) {
  checkOptions(options, ['first', 'last', 'unit']);
  const unit = numberOf({ byte: 0, bit: BITMAP_FLAGS.inBits }, options.unit, 'unit');
  const flags = unit | (options.last === undefined ? BITMAP_FLAGS.openEnd : 0);
  return structures('blitzdb_bitmap_range', [{ first: options.first ?? 0, last: options.last ?? 0, flags }]);
}

function fieldOf(given) {
  const operation = ['set', 'increment'].find((name) => given[name] !== undefined) ?? 'get';
  checkOptions(given, ['type', 'offset', ...(operation === 'get' ? [] : [operation, 'overflow'])]);
  if (!/^([iu]([1-9]|[1-5]\d|6[0-3])|i64)$/.test(given.type))
    throw new TypeError(`the type of a bit field is i1 to i64 or u1 to u63, not ${given.type}`);
  return {
    operation: BITFIELD_OPERATIONS[operation], overflow: numberOf(OVERFLOWS, given.overflow, 'overflow'),
    width: given.type.slice(1), is_signed: given.type[0] === 'i', offset: given.offset, value: given[operation] ?? 0,
  };
}

module.exports = ({ Keyed, call, isOk, keysOf, replace }) => {
  /** Returns the number that a call writes to its last argument, which it also does for an absent key. */
  function read(self, Kind, name, ...more) {
    const result = new Kind(1);
    isOk(self, call(self, name, ...more, result), NOT_FOUND);
    return exact(result[0]);
  }

  class Bitmap extends Keyed {
    get(offset) {
      return read(this, Int32Array, 'bitmap_get', inRange('offset', offset, 64n)) === 1;
    }

    set(offset, bit = true) {
      const previous = new Int32Array(1);
      isOk(this, call(this, 'bitmap_set', inRange('offset', offset, 64n), bitOf(bit), previous, null));
      return previous[0] === 1;
    }

    count(range = {}) {
      return read(this, BigUint64Array, 'bitmap_count', rangeOf(range));
    }

    indexOf(bit, range = {}) {
      return read(this, BigInt64Array, 'bitmap_find', bitOf(bit), rangeOf(range));
    }

    store(operation, sources) {
      const [number, keys] = [numberOf(BITMAP_OPERATIONS, operation, 'operation'), [sources].flat()];
      return replace(this, 'bitmap_combine', number, keys.length, keysOf(this, keys), keysOf(this, [this]), null);
    }

    fields(operations) {
      checkList(operations, 'fields');
      const rows = Array.from(operations, fieldOf);
      const results = Buffer.alloc(rows.length * LAYOUTS.blitzdb_bitfield_result.size);
      const given = [rows.length, structures('blitzdb_bitfield', rows), results];
      const isRead = rows.every((row) => row.operation === BITFIELD_OPERATIONS.get);
      isOk(this, isRead ? call(this, 'bitmap_get_fields', ...given) : call(this, 'bitmap_update_fields', ...given, null), NOT_FOUND);
      return each('blitzdb_bitfield_result', results, rows.length).map((one) => (one.get('overflowed') ? undefined : one.get('value')));
    }
  }

  return { Bitmap };
};
