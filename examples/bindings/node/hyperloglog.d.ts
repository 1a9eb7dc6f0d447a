/** Estimates of the number of distinct elements. */

import type { Sources } from './collections';
import type { Bytes } from './index';

/** A string of at most 12 KiB in the format of Redis. Its estimates have a standard error of 0.81 %. */
export class HyperLogLog {
  private constructor();
  readonly key: Buffer;
  /** Returns true if the estimate may have changed. */
  add(element: Bytes): boolean;
  addMany(elements: Iterable<Bytes>): boolean;
  /** Estimates the number of distinct elements in this HyperLogLog, or in its union with others. */
  count(others?: Sources<HyperLogLog>): number;
  /** Adds the elements of other HyperLogLogs. */
  merge(sources: Sources<HyperLogLog>): void;
}
