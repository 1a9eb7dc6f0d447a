/** The same for `import`. */
import blitzdb from './blitzdb.cjs';

export const { BlitzError, Database, Hash, List, MemberSet, SortedSet, Stream, open } = blitzdb;
export default blitzdb;
