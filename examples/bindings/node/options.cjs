'use strict';
/** What callers pass is checked here: a misspelt `ttlMs` that nobody reads would let a key stay for ever. */

const plain = (name) => name.toLowerCase().replaceAll('_', '');

function sameAtStart(one, other) {
  let same = 0;
  while (same < one.length && one[same] === other[same]) same++;
  return same;
}

/** The name that begins most like this one, or undefined. */
function nearest(name, names) {
  let best;
  let most = 1;
  for (const candidate of names) {
    const same = sameAtStart(plain(name), plain(candidate));
    if (same > most) [best, most] = [candidate, same];
  }
  return best;
}

function refuseOption(name, names) {
  const meant = nearest(name, names);
  const guess = meant === undefined ? '' : `: did you mean ${meant}?`;
  throw new TypeError(`there is no option ${name}${guess} (the options are ${names.join(', ')})`);
}

/** Returns true for a number, and for an object that converts to a number, such as a Date. */
const isNumeric = (given) => typeof given?.valueOf === 'function' && typeof given.valueOf() === 'number';

/** Refuses a condition of a delete that is present but undefined. Ignoring it would delete too much. */
function checkDefined(options, names, call) {
  const name = names.find((one) => one in options && options[one] === undefined);
  if (name !== undefined) throw new TypeError(`${name} is undefined: give ${call}() a value for it, or leave it out`);
}

/** Refuses options that are not among the names. */
function checkOptions(options, names) {
  if (typeof options !== 'object' || options === null || isNumeric(options))
    throw new TypeError(`options are an object such as { ${names[0]}: ... }, not ${String(options)}`);
  for (const name of Object.keys(options)) if (!names.includes(name)) refuseOption(name, names);
}

/** Refuses one key where a list is asked for: a string would be taken for a list of its characters. */
function checkList(keys, call) {
  if (typeof keys === 'string' || keys instanceof Uint8Array || typeof keys?.[Symbol.iterator] !== 'function')
    throw new TypeError(`${call}() takes a list of keys, as in ['a', 'b']`);
}

function numberOf(names, name, what) {
  if (name === undefined) return 0;
  if (!Object.hasOwn(names, name)) throw new TypeError(`no such ${what}: ${name}`);
  return names[name];
}

/** Text becomes UTF-8; bytes stay as they are. */
function toBytes(data) {
  if (typeof data === 'string') return Buffer.from(data);
  if (data instanceof Uint8Array) return data;
  throw new TypeError(`keys and values are strings or Uint8Arrays, not ${data === null ? 'null' : typeof data}`);
}

/** Returns a number as text, and anything else unchanged. String() alone would round the last digits of 2 ** 60. */
function numberAsText(given) {
  if (Number.isInteger(given) && Math.abs(given) < 1e21) return String(BigInt(given));
  return typeof given === 'number' || typeof given === 'bigint' ? String(given) : given;
}

/** Keys and values of a Map, a list of pairs or an object. */
function pairsOf(entries) {
  if (entries !== null && typeof entries === 'object' && typeof entries.then !== 'function') {
    const pairs = entries[Symbol.iterator] ? Array.from(entries) : Object.entries(entries);
    if (pairs.every((pair) => Array.isArray(pair) && pair.length === 2)) return pairs;
  }
  throw new TypeError("mset() takes a Map, an object or a list of pairs, as in mset([['a', '1'], ['b', '2']])");
}

module.exports = { checkDefined, checkList, checkOptions, isNumeric, numberAsText, numberOf, pairsOf, toBytes };
