'use strict';
/** Members of a sorted set that have a position on the earth. geo.d.ts says what each method does. */

const { structures } = require('./library.cjs');
const { checkOptions, numberOf, pairsOf } = require('./options.cjs');

const NOT_FOUND = -1;
const GEO_FLAGS = { box: 1, nearestFirst: 2, farthestFirst: 4, any: 8, storeDistance: 16 };
const UNITS = { m: 1, km: 1000, ft: 0.3048, mi: 1609.34 }; // in metres, as in Redis
const AREA_OPTIONS = ['radius', 'box', 'unit', 'limit', 'reverse', 'any'];
const HASH_BYTES = 12;

/** Returns the two fields of a point in a structure. */
function pointOf(point, prefix) {
  if (!Array.isArray(point) || point.length !== 2) throw new TypeError('a point is [longitude, latitude]');
  return { [`${prefix}longitude`]: point[0], [`${prefix}latitude`]: point[1] };
}

module.exports = ({ Named, PLACE, TYPES, call, conditions, isOk, keysOf, names, replace, shownBy, sized, slice, write }) => {
  function queryOf(center, options, ...others) {
    checkOptions(options, [...AREA_OPTIONS, ...others]);
    const { radius, box, unit = 'm', limit, reverse, any, distances } = options;
    if ((radius === undefined) === (box === undefined)) throw new TypeError('an area needs either radius or box: [width, height]');
    if (limit === 0) throw new RangeError('limit is at least 1; leave it out to get all members');
    const [width, height] = box ?? [0, 0];
    const flags = (reverse ? GEO_FLAGS.farthestFirst : GEO_FLAGS.nearestFirst) | (box ? GEO_FLAGS.box : 0) |
      (any ? GEO_FLAGS.any : 0) | (distances ? GEO_FLAGS.storeDistance : 0);
    return structures('blitzdb_geo_query', [{
      ...(Array.isArray(center) ? pointOf(center, 'center_') : slice(center, 'member')),
      radius: radius ?? 0, width, height, unit_m: numberOf(UNITS, unit, 'unit'), limit: limit ?? 0, flags,
    }]);
  }

  class Geo extends Named {
    static TYPE = TYPES.sorted_set;

    *entries() {
      for (const member of this) yield [member, this.get(member)];
    }

    get(member) {
      return this.mget([member])[0];
    }

    mget(members) {
      const [count, named] = names(members, 'mget');
      const numbers = new Float64Array(2 * count);
      isOk(this, call(this, 'geo_positions', count, named, numbers));
      return Array.from({ length: count }, (_, i) => (Number.isNaN(numbers[2 * i]) ? undefined : [numbers[2 * i], numbers[2 * i + 1]]));
    }

    set(member, point, options) {
      const { added, updated } = this.mset([[member, point]], options);
      return added + updated > 0;
    }

    mset(entries, options = {}) {
      const rows = pairsOf(entries).map(([member, point]) => ({ ...slice(member), ...pointOf(point, 'point_') }));
      return write(this, 'geo_add', rows.length, structures('blitzdb_geo_member', rows), conditions(options));
    }

    distance(first, second, unit = 'm') {
      const [metres, factor] = [new Float64Array(1), numberOf(UNITS, unit, 'unit')];
      return isOk(this, call(this, 'geo_distance', ...sized(first), ...sized(second), metres), NOT_FOUND) ? metres[0] / factor : undefined;
    }

    geohash(member) {
      const [point, text] = [this.get(member), Buffer.alloc(HASH_BYTES)];
      if (point === undefined) return undefined;
      isOk(this, this[PLACE].core.library.geo_hash(Float64Array.from(point), text));
      return text.toString('latin1', 0, HASH_BYTES - 1);
    }

    search(center, area = {}) {
      const before = [...sized(this.key), queryOf(center, area), this[PLACE].core.library.packGeoMember];
      const [status, shown] = shownBy(this, 'geo_search', before, [null]);
      isOk(this, status);
      return Array.from(shown, ({ data, value, score }) => ({
        name: data, point: [value.readDoubleLE(0), value.readDoubleLE(8)], distance: score,
      }));
    }

    store(source, center, area = {}) {
      return replace(this, 'geo_store', keysOf(this, [source]), keysOf(this, [this]), queryOf(center, area, 'distances'));
    }
  }

  return { Geo };
};
