'use strict';
/** Ordered keys, secondary indexes and queries; queries.d.ts says what each method does. */

const { PLACE, TYPES, WALK_STEP, errorOf, flagsOf, position, shownBy, sized, slice } = require('./collections.cjs');
const { ERROR_BYTES, address, exact, inRange, structures } = require('./library.cjs');
const { checkDefined, checkList, checkOptions, numberAsText, numberOf, pairsOf, toBytes } = require('./options.cjs');
const { Waits } = require('./waits.cjs');

const [OK, NOT_FOUND, CONDITION_FAILED, UNSUPPORTED] = [0, -1, -2, -17];
const KEY_FLAGS = { reverse: 1, withoutLow: 2, withoutHigh: 4, withValues: 8 };
const FIELD_KINDS = { word: 1, number: 2, text: 3, point: 4, vector: 5 };
const FIELD_FLAGS = { unique: 1, ignoreCase: 2, unsorted: 4, noStem: 8, indexEmpty: 16, approximate: 32, float16: 64,
  bfloat16: 128, float64: 256 };
const FORMATS = { signed: 1, unsigned: 2, floating: 3 };
const METRICS = { l2: 1, inner: 2, cosine: 3 };
const INDEX_FLAGS = { background: 1, replace: 2, skipExisting: 4 };
const DATUM_KINDS = { integer: 1, unsigned: 2, real: 3, bytes: 4 };
const TESTS = { equal: 1, range: 2, prefix: 3, within: 4, present: 5, and: 6, or: 7, not: 8, fuzzy: 9, pattern: 10,
  optional: 11, weight: 12 };
const FILTER_FLAGS = { above: 1, below: 2, verbatim: 4 };
const QUERY_FLAGS = { ranked: 2, exact: 4 };
const SEARCH_FLAGS = { verbatim: 4 };
const SCORERS = { bm25: 0, 'bm25-tanh': 1, 'bm25-norm': 2, tfidf: 3, 'tfidf-docnorm': 4, dismax: 5, constant: 6 };
const COLUMN_KINDS = { field: 0, value: 1, distance: 2, group: 3, count: 4, sum: 5, min: 6, max: 7, avg: 8, tag: 9,
  score: 10, highlight: 11, least: 6, greatest: 7, mean: 8 }; // the last three are the names in 0.1.1
const JOINS = { all: TESTS.and, any: TESTS.or, none: TESTS.not, optional: TESTS.optional };
const OPERANDS = ['equal', 'prefix', 'pattern', 'fuzzy', 'near', 'within', 'min', 'max', 'above', 'below'];
const KEY_ENDS = ['prefix', 'low', 'high', 'after'];
const QUERY_OPTIONS = ['where', 'columns', 'offset', 'limit', 'total', 'near', 'nearField', 'nearest', 'timeoutMs', 'effort',
  'parameters', 'dialect', 'verbatim', 'scorer', 'highlight', 'exact', 'breadth', 'keys'];

/** Builds an array of structures that point to the Buffers of their rows and keep them alive. Undefined means zero. */
function linked(name, rows) {
  const member = ([field, value = 0]) => [field, value instanceof Uint8Array ? address(value) : value];
  return Object.assign(structures(name, rows.map((row) => Object.fromEntries(Object.entries(row).map(member)))), { rows });
}

function nameOf(name) {
  if (name === undefined) return undefined;
  if (typeof name !== 'string' || name.includes('\0')) throw new TypeError('a name is a string without a zero');
  return Buffer.from(`${name}\0`);
}

/** Returns the members of a blitzdb_bytes. */
function bytesOf(given, at = '') {
  const data = Array.isArray(given) && given.length === 2 ? Float64Array.from(given) : given; // a point
  const bytes = ArrayBuffer.isView(data) ? Buffer.from(data.buffer, data.byteOffset, data.byteLength) : toBytes(data);
  return { [`${at}data`]: bytes, [`${at}size`]: bytes.length };
}

/** Returns the members of a blitzdb_datum. */
function datumOf(given, at) {
  if (given === undefined) return {};
  if (typeof given === 'number') return { [`${at}kind`]: DATUM_KINDS.real, [`${at}real`]: given };
  if (typeof given !== 'bigint') return { [`${at}kind`]: DATUM_KINDS.bytes, ...bytesOf(given, `${at}bytes_`) };
  const [kind, bits] = given < 1n << 63n ? [DATUM_KINDS.integer, 63n] : [DATUM_KINDS.unsigned, 64n];
  return { [`${at}kind`]: kind, [`${at}integer`]: BigInt.asIntN(64, inRange('a number', given, bits)) };
}

function filterOf(it) {
  if ('weight' in it) {
    const { weight, ...rest } = it;
    return { test: TESTS.weight, parts: linked('blitzdb_filter', [filterOf(rest)]), part_count: 1, ...datumOf(weight, 'value_') };
  }
  const join = Object.keys(JOINS).find((name) => name in it);
  if (join !== undefined) {
    checkOptions(it, [join]);
    const parts = it[join].map(filterOf);
    return { test: JOINS[join], parts: linked('blitzdb_filter', parts), part_count: parts.length };
  }
  const test = ['equal', 'prefix', 'pattern', 'fuzzy', 'within'].find((name) => name in it) ??
    (Object.keys(it).length > 1 ? 'range' : 'present');
  const [above, below] = ['above' in it, 'below' in it];
  const ends = { range: [above ? 'above' : 'min', below ? 'below' : 'max'], within: ['near', 'within'],
    fuzzy: ['fuzzy', 'edits'] }[test] ?? [test];
  checkOptions(it, ['field', ...ends, ...(test === 'equal' ? ['verbatim'] : [])]);
  return {
    test: TESTS[test], flags: flagsOf(FILTER_FLAGS, { above, below, verbatim: it.verbatim }), field: nameOf(it.field),
    ...datumOf(it[ends[0]], 'value_'), ...datumOf(test === 'fuzzy' ? BigInt(it.edits ?? 1) : it[ends[1]], 'upper_'),
  };
}

/** Refuses the parts of a filter that would make deleteWhere() delete too much: undefined operands and empty lists. */
function checkOperands(filter) {
  checkDefined(filter, OPERANDS, 'deleteWhere');
  for (const join of Object.keys(JOINS)) {
    if (join !== 'any' && filter[join]?.length === 0)
      throw new TypeError(`${join} has no conditions: to delete all keys of the index, give deleteWhere() the filter null`);
    filter[join]?.forEach(checkOperands);
  }
}

function fieldOf([name, given]) {
  const it = typeof given === 'string' ? { kind: given } : given;
  checkOptions(it, ['kind', 'offset', 'size', 'format', 'separator', 'source', 'weight', 'dimensions', ...Object.keys(FIELD_FLAGS)]);
  const separator = toBytes(it.separator ?? '');
  if (separator.length > 1) throw new TypeError('a separator is one byte');
  const size = it.size ?? (it.dimensions ?? 0) * (it.float64 ? 8 : it.float16 || it.bfloat16 ? 2 : 4);
  return {
    name: nameOf(name), kind: numberOf(FIELD_KINDS, it.kind, 'kind'), offset: it.offset, size,
    format: numberOf(it.kind === 'vector' ? METRICS : FORMATS, it.format, 'format'), flags: flagsOf(FIELD_FLAGS, it),
    separator: separator[0], source: nameOf(it.source),
  };
}

function columnOf(given) {
  const it = typeof given === 'string' ? { field: given } : given;
  checkOptions(it, ['kind', 'field', 'order']);
  return { field: nameOf(it.field), kind: numberOf(COLUMN_KINDS, it.kind, 'kind'), order: it.order };
}

/** Returns the members of a blitzdb_query that concern scores, highlighting and approximate vectors. */
function rankingOf({ scorer, highlight = ['<b>', '</b>'], exact: isExact, breadth }) {
  if (!Array.isArray(highlight) || highlight.length !== 2) throw new TypeError("highlight is a pair, as in ['<b>', '</b>']");
  return {
    flags: flagsOf(QUERY_FLAGS, { ranked: true, exact: isExact }), scorer: numberOf(SCORERS, scorer, 'scorer'), breadth,
    ...bytesOf(highlight[0], 'highlight_0_'), ...bytesOf(highlight[1], 'highlight_1_'),
  };
}

/** Returns the members of a blitzdb_query that list keys. An empty list needs an address too, so it gets a spare row. */
function listedOf({ keys }) {
  if (keys === undefined) return {};
  if (!Array.isArray(keys)) throw new TypeError('keys is an array');
  return { keys: linked('blitzdb_bytes', [...keys, ''].map((key) => bytesOf(key, ''))), key_count: keys.length };
}

function textOptionsOf({ parameters = {}, dialect, verbatim }) {
  const rows = pairsOf(parameters).map(([name, given]) => ({ ...bytesOf(name, 'name_'), ...bytesOf(numberAsText(given), 'value_') }));
  return linked('blitzdb_search_options', [{
    parameters: linked('blitzdb_search_parameter', rows), parameter_count: rows.length, dialect, flags: flagsOf(SEARCH_FLAGS, { verbatim }),
  }]);
}

/** Converts the packed value of a column according to its kind; see blitzdb_pack_row(). */
function valueOf({ data, value, score, expireAtMs: kind }) {
  if (kind === DATUM_KINDS.integer) return exact(value.readBigInt64LE());
  if (kind === DATUM_KINDS.unsigned) return value.readBigUInt64LE();
  if (kind === DATUM_KINDS.real) return score;
  return kind === DATUM_KINDS.bytes ? data : undefined;
}

/** Returns the elements that belong to the header element that was read last. */
const partsOf = (head, shown) => Array.from({ length: head.score }, () => shown.next().value);

/** The methods of a Database that find keys by their order or by their contents. */
class Queries extends Waits {
  get #library() {
    return this[PLACE].core.library;
  }

  #isDone(status, answer, detail) {
    if (status !== OK && status !== answer) throw errorOf(this, status, detail);
    return status === OK;
  }

  keepOrder(on = true) {
    this.#isDone(this.#library.order_set(this[PLACE].enter(), on ? 1 : 0));
  }

  *ordered(options = {}) {
    checkOptions(options, [...KEY_ENDS, 'withoutLow', 'withoutHigh', 'reverse', 'limit', 'keysOnly']);
    const range = { flags: flagsOf(KEY_FLAGS, { ...options, withValues: !options.keysOnly }) };
    for (const end of KEY_ENDS) if (options[end] !== undefined) Object.assign(range, slice(options[end], end));
    for (let left = Number(inRange('limit', position(options.limit ?? Infinity), 64n)); left > 0; left -= WALK_STEP) {
      const step = structures('blitzdb_key_range', [{ ...range, limit: Math.min(left, WALK_STEP) }]);
      const [status, shown] = shownBy(this, 'order_scan', [step, this.#library.packScanEntry], [null]);
      if (status === UNSUPPORTED) throw this.#library.error(status, undefined, 'call keepOrder() after opening the database');
      this.#isDone(status);
      const found = Array.from(shown, (one) => [one.data, one.value, one.expireAtMs]);
      if (found.length < WALK_STEP) left = 0;
      else Object.assign(range, slice(Buffer.from(found.at(-1)[0]), 'after')); // the caller may write to its key
      yield* found;
    }
  }

  createIndex(name, fields, options = {}) {
    checkOptions(options, ['prefixes', 'json', 'language', 'filter', ...Object.keys(INDEX_FLAGS)]);
    checkList(options.prefixes ?? [], 'the option prefixes of createIndex');
    const prefixes = Array.from(options.prefixes ?? [], (prefix) => bytesOf(prefix));
    const rows = Object.entries(fields).map(fieldOf);
    const weights = Float64Array.from(Object.values(fields), (it) => it.weight ?? 1);
    const index = linked('blitzdb_index', [{
      name: nameOf(name), type: options.json ? TYPES.json : rows.some((row) => row.offset !== undefined) ? TYPES.string : TYPES.hash,
      weights: bytesOf(weights).data, language: nameOf(options.language), filter: nameOf(options.filter),
      flags: flagsOf(INDEX_FLAGS, options), prefixes: linked('blitzdb_bytes', prefixes), prefix_count: prefixes.length,
      fields: linked('blitzdb_field', rows), field_count: rows.length,
    }]);
    const detail = Buffer.alloc(ERROR_BYTES);
    return this.#isDone(this.#library.index_create(this[PLACE].enter(), index, detail), CONDITION_FAILED, detail);
  }

  dropIndex(name) {
    return this.#isDone(this.#library.index_drop(this[PLACE].enter(), nameOf(name)), NOT_FOUND);
  }

  deleteWhere(index, where) {
    if (typeof where !== 'object') throw new TypeError('deleteWhere() takes a filter, or null for all keys of the index');
    if (where !== null) checkOperands(where);
    const [error, count] = [Buffer.alloc(ERROR_BYTES), new BigUint64Array(1)];
    const filter = where === null ? 0 : linked('blitzdb_filter', [filterOf(where)]);
    const query = linked('blitzdb_query', [{ index: nameOf(index), filter, error }]);
    this.#isDone(this.#library.query_del(this[PLACE].enter(), query, null, null, count), OK, error);
    return Number(count[0]);
  }

  indexes() {
    const [status, shown] = shownBy(this, 'index_describe', [null, this.#library.packIndex]);
    this.#isDone(status);
    return new Map(Array.from(shown, (head) => {
      const [keys, entries, memoryBytes, percent] = [0, 8, 16, 24].map((at) => Number(head.value.readBigUInt64LE(at)));
      const parts = partsOf(head, shown);
      const failures = Object.fromEntries(parts.map((one) => [one.data, one.expireAtMs]));
      const fields = parts.map((one) => [one.data, Object.keys(FIELD_KINDS)[one.score - 1]]);
      return [String(head.data), { fields: Object.fromEntries(fields), keys, entries, memoryBytes, percent, failures }];
    }));
  }

  query(index, options = {}) {
    checkOptions(options, QUERY_OPTIONS);
    const { where, offset, limit = Infinity, total, near = '', nearField, nearest, timeoutMs, effort } = options;
    const isText = typeof where === 'string';
    if (!isText && (options.parameters ?? options.dialect ?? options.verbatim) !== undefined)
      throw new TypeError('parameters, dialect and verbatim are for a query that is given as text');
    const columns = (options.columns ?? []).map(columnOf);
    const [error, counted] = [Buffer.alloc(ERROR_BYTES), Buffer.alloc(8)];
    const query = linked('blitzdb_query', [{
      index: nameOf(index), filter: where === undefined || isText ? 0 : linked('blitzdb_filter', [filterOf(where)]),
      columns: linked('blitzdb_column', columns), column_count: columns.length, offset,
      limit: limit === Infinity ? 0 : position(limit), ...bytesOf(near, 'near_'), near_field: nameOf(nearField), nearest,
      timeout_ms: timeoutMs, effort, total_out: total ? counted : 0, error, ...rankingOf(options), ...listedOf(options),
    }]);
    const text = isText ? [...sized(where), textOptionsOf(options)] : [];
    const [status, shown] = shownBy(this, isText ? 'search_run' : 'query_execute', [query, ...text, limit === 0 ? null : this.#library.packRow]);
    this.#isDone(status, OK, error);
    const first = columns[0]?.kind >= COLUMN_KINDS.group && columns[0].kind <= COLUMN_KINDS.tag ? 1 : 0;
    const rows = Array.from(shown, (head) => [head.data, ...partsOf(head, shown).map(valueOf)].slice(first));
    if (total) rows.total = Number(counted.readBigUInt64LE());
    return rows;
  }

  ask(index, options) {
    return this.query(index, options);
  }
}

module.exports = { Queries };
