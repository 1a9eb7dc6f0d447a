'use strict';
/** Streams, built with the helpers of collections.cjs; collections.d.ts says what each method does. */

const { Structure, exact, structures } = require('./library.cjs');
const { checkList, checkOptions, pairsOf } = require('./options.cjs');

const [NOT_FOUND, CONDITION_FAILED] = [-1, -2];
const STREAM_FLAGS = {
  existing: 1, givenId: 2, maxLength: 8, minId: 16, again: 512, atEnd: 1024, reverse: 32768, upTo: 65536, keepCounters: 131072,
};
const VALUE_FLAGS = ['givenId', 'maxLength', 'minId', 'upTo']; // Each says that a value is given, which may be 0.

function flagsOf(given) {
  const isOn = (name) => (VALUE_FLAGS.includes(name) ? (given[name] ?? false) !== false : given[name]);
  return Object.entries(STREAM_FLAGS).reduce((flags, [name, flag]) => flags | (isOn(name) ? flag : 0), 0);
}

/** Returns the two members of an id in a structure. */
function idOf(prefix, text) {
  const [, ms, sequence] = /^(\d+)-(\d+)$/.exec(text ?? '0-0') ?? [];
  if (ms === undefined) throw new TypeError(`${text} is no id, such as '5-0'`);
  return { [`${prefix}ms`]: ms, [`${prefix}sequence`]: sequence };
}

const textOf = (bytes) => `${bytes.readBigUInt64LE(0)}-${bytes.readBigUInt64LE(8)}`;

/** Returns an object with the 64-bit numbers that `bytes` holds, under these names. */
const numbersOf = (bytes, ...names) => Object.fromEntries(names.map((name, index) => [name, exact(bytes.readBigInt64LE(8 * index))]));

function idsOf(ids, what) {
  checkList(ids, what);
  const rows = Array.from(ids, (id) => idOf('', id));
  return [rows.length, structures('blitzdb_stream_id', rows)];
}

/** Reads what blitzdb_pack_stream_entry() has packed. */
function entriesOf(shown) {
  const field = ({ data, value }) => [data, value];
  return Array.from(shown, (head) => [textOf(head.data), Array.from({ length: head.score }, () => field(shown.next().value))]);
}

function optionsOf(options, ...others) {
  checkOptions(options, ['maxLength', 'minId', ...others]);
  return structures('blitzdb_stream_options', [{
    flags: flagsOf({ ...options, givenId: options.id }),
    ...idOf('id_', options.id),
    ...idOf('min_id_', options.minId),
    max_length: options.maxLength ?? 0,
  }]);
}

module.exports = ({ Counted, PLACE, TYPES, call, elements, isOk, position, show, shownBy, sized, slice }) => {
  const readerOf = (group, consumer) => structures('blitzdb_stream_reader', [{ ...slice(group, 'group'), ...slice(consumer, 'consumer') }]);
  const allOf = (group) => structures('blitzdb_stream_reader', [slice(group, 'group')]);

  /** Returns the packed groups, consumers or pending entries that a call lists. */
  function list(self, name, pack, ...more) {
    const [status, shown] = shownBy(self, name, [...sized(self.key), ...more, self[PLACE].core.library[pack]], [null]);
    isOk(self, status);
    return [...shown];
  }

  function revise(self, name, ...more) {
    const done = new Structure('blitzdb_stream_outcome');
    isOk(self, call(self, name, ...more, done.bytes));
    return done;
  }

  function entries(self, name, before, structure, fields) {
    const limit = position(fields.limit ?? Infinity);
    if (limit === 0n) return []; // to the library, 0 would mean all
    return entriesOf(show(self, name, [...before, structures(structure, [{ ...fields, limit }])]));
  }

  class Stream extends Counted {
    static TYPE = TYPES.stream;

    append(fields, options = {}) {
      const rows = pairsOf(fields).map(([name, value]) => ({ ...slice(name), ...slice(value, 'value') }));
      return textOf(revise(this, 'stream_add', ...elements(rows), optionsOf(options, 'id')).bytes);
    }

    range(options = {}) {
      checkOptions(options, ['min', 'max', 'reverse', 'limit']);
      const { min, max, reverse, limit } = options;
      const span = { flags: flagsOf({ reverse, upTo: max }), ...idOf('min_', min), ...idOf('max_', max), limit };
      return entries(this, 'stream_range', [], 'blitzdb_stream_span', span);
    }

    trim(options) {
      return revise(this, 'stream_trim', optionsOf(options)).get('removed');
    }

    createGroup(group, options = {}) {
      checkOptions(options, ['atEnd']);
      const made = structures('blitzdb_stream_group', [{ ...slice(group, 'name'), entries_read: -1 }]);
      return isOk(this, call(this, 'stream_create_group', made, flagsOf(options)), CONDITION_FAILED);
    }

    readGroup(group, consumer, options = {}) {
      checkOptions(options, ['again', 'limit']);
      const reader = readerOf(group, consumer);
      return entries(this, 'stream_deliver', [reader], 'blitzdb_stream_delivery', { flags: flagsOf(options), limit: options.limit });
    }

    acknowledge(group, ids) {
      return revise(this, 'stream_acknowledge', ...sized(group), ...idsOf(ids, 'acknowledge'), 0, null).get('settled');
    }

    delete(ids) {
      return revise(this, 'stream_remove', ...idsOf(ids, 'delete'), 0, null).get('removed');
    }

    info() {
      const { bytes } = new Structure('blitzdb_stream_info');
      if (!isOk(this, call(this, 'stream_describe', bytes), NOT_FOUND)) return undefined;
      const [firstId, lastId, maxRemovedId] = [24, 40, 56].map((at) => textOf(bytes.subarray(at)));
      return { ...numbersOf(bytes, 'length', 'added', 'groups'), firstId, lastId, maxRemovedId };
    }

    setLastId(id) {
      const info = structures('blitzdb_stream_info', [{ added: 2n ** 64n - 1n, ...idOf('last_id_', id) }]);
      return isOk(this, call(this, 'stream_set_ids', info, flagsOf({ existing: true, keepCounters: true })), CONDITION_FAILED);
    }

    setGroup(group, lastId) {
      const made = structures('blitzdb_stream_group', [{ ...slice(group, 'name'), ...idOf('last_id_', lastId), entries_read: -1 }]);
      isOk(this, call(this, 'stream_set_group', made, flagsOf({ atEnd: lastId === null })));
    }

    deleteGroup(group) {
      return isOk(this, call(this, 'stream_remove_group', ...sized(group)), NOT_FOUND);
    }

    createConsumer(group, consumer) {
      const made = structures('blitzdb_stream_consumer', [slice(consumer, 'name')]);
      return isOk(this, call(this, 'stream_create_consumer', ...sized(group), made), CONDITION_FAILED);
    }

    deleteConsumer(group, consumer) {
      return isOk(this, call(this, 'stream_remove_consumer', readerOf(group, consumer), null), CONDITION_FAILED);
    }

    groups() {
      return list(this, 'stream_list_groups', 'packStreamGroup', null, 0).map(({ data, value }) => (
        { name: data, lastId: textOf(value), ...numbersOf(value.subarray(16), 'entriesRead', 'lag', 'consumers', 'pending') }));
    }

    consumers(group) {
      return list(this, 'stream_list_consumers', 'packStreamConsumer', allOf(group)).map(({ data, value }) => (
        { name: data, ...numbersOf(value, 'seenMs', 'activeMs', 'pending') }));
    }

    pending(group, options = {}) {
      checkOptions(options, ['consumer', 'min', 'limit', 'minIdleMs']);
      const limit = position(options.limit ?? Infinity);
      if (limit === 0n) return [];
      const span = structures('blitzdb_stream_span', [{ ...idOf('min_', options.min), limit, min_idle_ms: options.minIdleMs ?? 0 }]);
      const reader = options.consumer === undefined ? allOf(group) : readerOf(group, options.consumer);
      return list(this, 'stream_list_pending', 'packStreamPending', reader, span).map(({ data, value }) => (
        { id: textOf(value), consumer: data, ...numbersOf(value.subarray(16), 'deliveredMs', 'deliveries') }));
    }

    claim(group, consumer, ids, options = {}) {
      checkOptions(options, ['minIdleMs']);
      const [count, array] = idsOf(ids, 'claim');
      const delivery = { min_idle_ms: options.minIdleMs ?? 0, limit: count }; // Without ids, the library would search.
      return entries(this, 'stream_claim', [readerOf(group, consumer), count, array], 'blitzdb_stream_delivery', delivery);
    }

    autoClaim(group, consumer, options = {}) {
      checkOptions(options, ['minIdleMs', 'start', 'limit']);
      const { minIdleMs = 0, start, limit = 100 } = options;
      if (limit < 1) throw new RangeError('the limit is at least 1');
      const delivery = structures('blitzdb_stream_delivery', [{ limit, ...idOf('start_', start), min_idle_ms: minIdleMs }]);
      const { bytes } = new Structure('blitzdb_stream_outcome');
      const claimed = entriesOf(show(this, 'stream_claim', [readerOf(group, consumer), 0, null, delivery], [bytes]));
      return { next: textOf(bytes), entries: claimed };
    }
  }

  return { Stream, entriesOf, idOf };
};
