'use strict';
/** HyperLogLogs: estimates of the number of distinct elements. hyperloglog.d.ts says what each method does. */

const NOT_FOUND = -1;

module.exports = ({ Keyed, PLACE, ask, call, isOk, keysOf, names }) => {
  class HyperLogLog extends Keyed {
    add(element) {
      return this.addMany([element]);
    }

    addMany(elements) {
      return ask(this, Int32Array, 'hyperloglog_add', ...names(elements, 'addMany'), null) === 1;
    }

    count(others = []) {
      const [keys, count] = [[this, others].flat(), new BigUint64Array(1)];
      const { core: { library }, enter } = this[PLACE];
      if (keys.length === 1) isOk(this, call(this, 'hyperloglog_count', count), NOT_FOUND);
      else isOk(this, library.hyperloglog_count_union(enter(), keys.length, keysOf(this, keys), null, count));
      return Number(count[0]);
    }

    merge(sources) {
      const keys = [sources].flat();
      const given = [keys.length, keysOf(this, keys), keysOf(this, [this])];
      isOk(this, this[PLACE].core.library.hyperloglog_merge(this[PLACE].enter(), ...given, null, null));
    }
  }

  return { HyperLogLog };
};
