'use strict';
/** JSON documents, whose parts are read and changed by path. json.d.ts says what each method does. */

const koffi = require('koffi');
const { Structure, address, structures } = require('./library.cjs');

const [OK, NOT_FOUND, CONDITION_FAILED, INVALID, WRONG_TYPE] = [0, -1, -2, -4, -21];
const JSON_OPERATIONS = { lengths: 1, children: 2, texts: 4, find: 6, set: 16, merge: 17, delete: 18, clear: 19, toggle: 20,
  increment: 21, multiply: 22, concat: 23, append: 24, insert: 25, pop: 26, trim: 27 };
const KINDS = ['null', 'boolean', 'integer', 'integer', 'number', 'string', 'array', 'object']; // by blitzdb_json_kind

const fits64Bits = (integer) => integer >= -(2n ** 63n) && integer < 2n ** 64n;

/** Writes a large integer exactly, and refuses the numbers that would be rounded or turned into null. */
function replacer(name, value) {
  if (typeof value === 'number' && !Number.isFinite(value)) throw new RangeError(`JSON has no number ${value}`);
  // JSON.stringify() pads 17 digits with zeros, which the library would store as a different integer.
  if (Number.isInteger(value) && !Number.isSafeInteger(value) && fits64Bits(value)) return JSON.rawJSON(BigInt(value));
  if (typeof value !== 'bigint') return ArrayBuffer.isView(value) ? Array.from(value) : value;
  if (!fits64Bits(value)) throw new RangeError(`${value} does not fit in 64 bits`);
  return JSON.rawJSON(value);
}

function encode(value) {
  const text = JSON.stringify(value, replacer);
  if (text === undefined) throw new TypeError(`JSON has no value for ${typeof value}`);
  return text;
}

/** Works like JSON.parse(), but returns a BigInt for an integer outside the safe range. */
function parse(text) {
  if (!/(?:^|[[,:])-?\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (name, value, { source }) =>
    (typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value));
}

/** Returns the packed values; see blitzdb_pack_json_value(). */
function matchesOf(shown) {
  return Array.from(shown, (head) => {
    const body = shown.next().value;
    return { name: head.data, kind: KINDS[head.score], isSkipped: head.expireAtMs !== 0, text: body.data.toString(),
      isTrue: body.value.some(Boolean), result: body.expireAtMs };
  });
}

module.exports = ({ Keyed, PLACE, call, conditions, isOk, names, position, shownBy, sized, slice }) => {
  /** Returns the status and the matches of an operation. A batch has no matches, and refuses what only returns data. */
  function perform(self, name, path, texts, more) {
    const { core: { library }, isBatch } = self[PLACE];
    const [count, values] = names(texts, name);
    const problem = new Structure('blitzdb_json_error');
    const members = { operation: JSON_OPERATIONS[name], ...slice(path, 'path'), count, values: address(values), ...more };
    const request = Object.assign(structures('blitzdb_json_request', [members]), { kept: values }); // it points to them
    const writes = members.operation >= JSON_OPERATIONS.set;
    const [status, shown] = writes && name !== 'pop' && isBatch
      ? [call(self, 'json_update', request, null, null, problem.bytes), []]
      : shownBy(self, writes ? 'json_update' : 'json_read', [...sized(self.key), request, library.packJsonValue], [problem.bytes]);
    if (status === INVALID && problem.get('problem') !== 0) {
      const message = koffi.decode(BigInt(problem.get('message')), 'char', -1);
      throw library.error(status, undefined, `${message} at offset ${problem.get('offset')}`);
    }
    return [status, status === OK ? matchesOf(shown) : []];
  }

  function run(self, name, path, values = [], more = {}) {
    const [status, found] = perform(self, name, path, values.map(encode), more);
    isOk(self, status, NOT_FOUND);
    return found;
  }

  function choose(self, name, found, kinds = KINDS) {
    const chosen = found.find((match) => !match.isSkipped && kinds.includes(match.kind));
    if (found.length > 0 && chosen === undefined)
      throw self[PLACE].core.library.error(WRONG_TYPE, undefined, `${name} does not apply to a JSON ${found[0].kind}`);
    return chosen;
  }

  const first = (self, name, ...more) => choose(self, name, run(self, name, ...more));
  const decode = (match) => (match?.text ? parse(match.text) : undefined);
  const changed = (found) => found.filter((match) => !match.isSkipped).length;

  class JsonDocument extends Keyed {
    get(path = '$') {
      return decode(run(this, 'texts', path)[0]);
    }

    getAll(path) {
      return run(this, 'texts', path).map(decode);
    }

    getText(path = '$') {
      return run(this, 'texts', path)[0]?.text;
    }

    has(path = '$') {
      return this.type(path) !== undefined;
    }

    set(path, value, options) {
      return this.setText(path, encode(value), options);
    }

    setText(path, text, options = {}) {
      const flags = conditions(options);
      return isOk(this, perform(this, 'set', path, [text], { flags })[0], ...(flags === 0 ? [] : [NOT_FOUND, CONDITION_FAILED]));
    }

    merge(path, patch) {
      isOk(this, perform(this, 'merge', path, [encode(patch)])[0]);
    }

    delete(path = '$') {
      return changed(run(this, 'delete', path));
    }

    clear(path = '$') {
      return changed(run(this, 'clear', path));
    }

    increment(path, delta = 1) {
      return decode(first(this, 'increment', path, [delta]));
    }

    multiply(path, factor) {
      return decode(first(this, 'multiply', path, [factor]));
    }

    toggle(path) {
      return first(this, 'toggle', path)?.isTrue;
    }

    concat(path, text) {
      return first(this, 'concat', path, [text])?.result;
    }

    push(path, ...values) {
      return first(this, 'append', path, values)?.result;
    }

    insert(path, index, ...values) {
      return first(this, 'insert', path, values, { start: position(index) })?.result;
    }

    pop(path, index = -1) {
      return decode(first(this, 'pop', path, [], { start: position(index) }));
    }

    trim(path, start, last) {
      return first(this, 'trim', path, [], { start: position(start), stop: position(last) })?.result;
    }

    indexOf(path, value) {
      return first(this, 'find', path, [value])?.result ?? -1;
    }

    length(path = '$') {
      return choose(this, 'length', run(this, 'lengths', path), ['string', 'array', 'object'])?.result;
    }

    names(path = '$') {
      const found = run(this, 'children', path);
      const object = choose(this, 'names', found.slice(0, 1), ['object']);
      return object && found.slice(1, 1 + object.result).map((child) => child.name.toString());
    }

    type(path = '$') {
      return run(this, 'lengths', path)[0]?.kind;
    }
  }

  return { JsonDocument };
};
