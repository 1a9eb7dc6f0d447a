/** The same for `import`. */
import blitzdb from './blitzdb.cjs';

export const { Bitmap, BlitzError, Database, Geo, Hash, HyperLogLog, JsonDocument, List, MemberSet, ReadView, SortedSet, Stream, open } = blitzdb;
export default blitzdb;
