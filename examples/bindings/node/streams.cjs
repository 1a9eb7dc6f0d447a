'use strict';
/** Streams, built with the helpers of collections.cjs; collections.d.ts says what each method does. */

const { Structure, structures } = require('./library.cjs');
const { checkList, checkOptions, pairsOf } = require('./options.cjs');

const CONDITION_FAILED = -2;
const STREAM_FLAGS = { givenId: 2, maxLength: 8, minId: 16, again: 512, atEnd: 1024, reverse: 32768, upTo: 65536 };

function flagsOf(given) {
  return Object.entries(STREAM_FLAGS).reduce((flags, [name, flag]) => flags | ((given[name] ?? false) === false ? 0 : flag), 0);
}

/** Returns the two members of an id in a structure. */
function idOf(prefix, text) {
  const [, ms, sequence] = /^(\d+)-(\d+)$/.exec(text ?? '0-0') ?? [];
  if (ms === undefined) throw new TypeError(`${text} is no id, such as '5-0'`);
  return { [`${prefix}ms`]: ms, [`${prefix}sequence`]: sequence };
}

const textOf = (bytes) => `${bytes.readBigUInt64LE(0)}-${bytes.readBigUInt64LE(8)}`;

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

module.exports = ({ Counted, TYPES, call, elements, isOk, position, show, sized, slice }) => {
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
      const reader = structures('blitzdb_stream_reader', [{ ...slice(group, 'group'), ...slice(consumer, 'consumer') }]);
      return entries(this, 'stream_deliver', [reader], 'blitzdb_stream_delivery', { flags: flagsOf(options), limit: options.limit });
    }

    acknowledge(group, ids) {
      checkList(ids, 'acknowledge');
      const rows = Array.from(ids, (id) => idOf('', id));
      const array = structures('blitzdb_stream_id', rows);
      return revise(this, 'stream_acknowledge', ...sized(group), rows.length, array, 0, null).get('settled');
    }
  }

  return { Stream, entriesOf, idOf };
};
