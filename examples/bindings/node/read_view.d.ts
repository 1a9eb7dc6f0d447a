/** A read view: the whole database as of one moment, while writers go on. */

import type { Holder, KeyType } from './collections';
import type { Integer } from './index';
import type { Keys } from './keys';

export interface ReadViewOptions {
  /** The most memory that the view may hold; by default 64 MiB plus half the size of the data. */
  memoryLimitBytes?: Integer;
}

/** One key of a read view. */
export interface ViewEntry {
  keyspace: number;
  key: Buffer;
  type: KeyType;
  /** It is undefined for a collection. */
  value: Buffer | undefined;
  /** A Unix time, or 0 for never. */
  expireAtMs: number;
}

export interface ReadView
  extends Holder, Pick<Keys, 'get' | 'getString' | 'has' | 'getRange' | 'mget' | 'ttl' | 'inspect' | 'lcs' | 'sort' | 'dump'> {}

/**
 * One keyspace of a read view. Writes throw 'INVALID'. Once the view has exceeded its memory limit, every read throws
 * 'MEMORY_LIMIT'. A view may stay open across an `await`, but cannot be used inside a transaction or a section.
 */
export class ReadView {
  private constructor();
  /** Returns another keyspace of the same view. */
  keyspace(number: number): ReadView;
  /** Iterates over the keys of all keyspaces, and yields each exactly once. Read a collection through keyspace(). */
  scanAll(): Generator<ViewEntry, void, undefined>;
  /** It throws if the view has failed. */
  info(): Record<'opened_at_ms' | 'log_position' | 'keys' | 'memory_bytes' | 'memory_limit', Integer>;
  readonly closed: boolean;
  /** Closes the view with all its keyspaces. */
  close(): void;
  [Symbol.dispose](): void;
}
