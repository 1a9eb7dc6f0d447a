/** BlitzDB in this process. Keys and values are bytes; a string stands for its UTF-8. Times are milliseconds. */

/// <reference types="node" />

import type { Bitmap } from './bitmap';
import type { Batched, Hash, Holder, List, MemberSet, SortedSet, Stream } from './collections';
import type { Geo } from './geo';
import type { HyperLogLog } from './hyperloglog';
import type { JsonDocument } from './json';
import type { Keys } from './keys';
import type { Queries } from './queries';
import type { ReadView, ReadViewOptions } from './read_view';
import type { Waits } from './waits';

export * from './bitmap';
export * from './collections';
export * from './geo';
export * from './hyperloglog';
export * from './json';
export * from './keys';
export * from './queries';
export * from './read_view';
export * from './waits';

export type Bytes = string | Uint8Array;
/** An integer of 64 bits: a number as long as it is exact. */
export type Integer = number | bigint;
/** When a write is safe: see docs/durability.md. */
export type Durability = 'default' | 'none' | 'interval' | 'always';
/** What goes at the memory limit. */
export type Eviction =
  | 'none' | 'allkeys-lru' | 'volatile-lru' | 'allkeys-random' | 'volatile-random' | 'volatile-ttl' | 'allkeys-lfu'
  | 'volatile-lfu';

export interface OpenOptions {
  /** The shared library; otherwise the environment's BLITZDB_LIBRARY, otherwise the installed one. */
  library?: string;
  mustExist?: boolean;
  mustCreate?: boolean;
  /** No log: only snapshots reach the disk. */
  noLog?: boolean;
  /** Counts the keys of each hash slot, for countSlot(). */
  countSlots?: boolean;
  /** A thread of the library syncs and expires; without it, call pump() now and then. */
  background?: boolean;
  durability?: Durability;
  eviction?: Eviction;
  /** Compresses strings and JSON documents in memory, in the background thread or in pump(). */
  compression?: 'no' | 'lz4' | 'zstd';
  memoryLimitBytes?: Integer;
  syncIntervalMs?: number;
  snapshotIntervalS?: number;
  snapshotMinChanges?: Integer;
  snapshotLogBytes?: Integer;
  shardCount?: number;
  logSegmentBytes?: Integer;
  logBufferBytes?: Integer;
  recoveryThreads?: number;
  /** The number of keyspaces, 1 to 1,024; 16 by default. */
  keyspaces?: number;
}

/** At most one of ttlMs, expireAtMs and keepTtl. */
export interface SetOptions {
  ttlMs?: Integer;
  expireAtMs?: Integer;
  keepTtl?: boolean;
  condition?: 'any' | 'absent' | 'present';
  /** Only if this is the value now. */
  expected?: Bytes;
  /** Only if the key is absent or has another value. */
  unless?: Bytes;
  durability?: Durability;
}

export interface CopyOptions {
  replace?: boolean;
  /** The keyspace of the new key. */
  keyspace?: number;
}

export interface FlushOptions {
  /** The background thread or pump() frees the memory later. */
  lazy?: boolean;
}

export interface StepOptions {
  durability?: Durability;
}

export interface SectionOptions extends StepOptions {
  /** Nothing is changed, so others may read meanwhile. */
  reads?: boolean;
}

/** What the library answered. */
export class BlitzError extends Error {
  /**
   * The name of the status, such as 'NOT_A_NUMBER'; 'CLOSED' if the database, batch, transaction, section or read view is
   * over; 'LIBRARY' if there is no library, or the wrong one.
   */
  readonly code: string;
  readonly status: number;
  /** The file, offset and reason if open() or a snapshot failed, or why a transaction, batch or section refused a
   * call. */
  readonly detail: string;
  /** Of the system call that failed, or 0. */
  readonly errno: number;
  /** Of a batch: which of its changes failed. */
  readonly failedIndex?: number;
  constructor(code: string, status: number, text: string, detail?: string, errno?: number);
}

/** A batch takes the writes of a database. They run at its end, so they have no results. */
export interface Batch extends Batched<Omit<Keys, 'set'>> {}

export class Batch {
  private constructor();
  set(key: Bytes, value: Bytes, options?: Omit<SetOptions, 'durability'>): void;
  /** 0: never. An absent key fails the batch. */
  expireAt(key: Bytes, expireAtMs: Integer): void;
  checkPresent(key: Bytes): void;
  checkAbsent(key: Bytes): void;
  asHash(key: Bytes): Batched<Hash>;
  asSet(key: Bytes): Batched<MemberSet>;
  asSortedSet(key: Bytes): Batched<SortedSet>;
  asList(key: Bytes): Batched<List>;
  asStream(key: Bytes): Batched<Stream>;
  asJson(key: Bytes): Batched<JsonDocument>;
  asBitmap(key: Bytes): Batched<Bitmap>;
  asHyperLogLog(key: Bytes): Batched<HyperLogLog>;
  asGeo(key: Bytes): Batched<Geo>;
}

/** The calls on keys work on the keys that the transaction has named. */
export interface Transaction extends Holder, Omit<Keys, 'set'> {}
export interface Database extends Holder, Keys, Queries, Waits {}

export class Transaction {
  private constructor();
  /** A number as the third argument is the Unix time of the expiry; 0: never. */
  set(key: Bytes, value: Bytes, options?: Omit<SetOptions, 'durability'> | Integer): boolean;
}

/**
 * A database, or one of its keyspaces, much like a Map. Calls are synchronous: most take less than a microsecond,
 * which is less than a promise costs. What waits for the disk by nature gives a promise.
 */
export class Database implements Iterable<[Buffer, Buffer]> {
  private constructor();
  /** Changes that take place together, or not at all. What the function throws drops them. */
  batch(fill: (batch: Batch) => void, options?: StepOptions): void;
  /** Reads and changes keys as one step. The function must be short, and call the transaction only. */
  transaction<T>(keys: Iterable<Bytes>, step: (transaction: Transaction) => T, options?: StepOptions): T;
  /** Any calls on these keys, or on all if null, as one step; what a call has done is not undone. */
  section<T>(keys: Iterable<Bytes> | null, run: (inside: Database) => T, options?: SectionOptions): T;
  /** Shows all keyspaces as of this moment, while writers go on: `using view = db.readView()`. */
  readView(options?: ReadViewOptions): ReadView;

  /**
   * Iterates over the keys, and yields each key, its value, and its expiry as a Unix time in milliseconds or 0. The
   * database may change meanwhile. Keys that exist throughout are returned, possibly twice. An abandoned iteration
   * costs nothing. Collections are skipped whenever values are returned.
   */
  scan(pattern?: Bytes, options?: { keysOnly?: boolean }): Generator<[Buffer, Buffer, number], void, undefined>;
  keys(): Generator<Buffer, void, undefined>;
  values(): Generator<Buffer, void, undefined>;
  entries(): Generator<[Buffer, Buffer], void, undefined>;
  [Symbol.iterator](): Iterator<[Buffer, Buffer]>;
  forEach(see: (value: Buffer, key: Buffer, database: Database) => void, self?: unknown): void;
  /** Keys there are, expired ones that were not reclaimed yet included. */
  readonly size: Integer;
  randomKey(): Buffer | undefined;
  clear(options?: FlushOptions): void;
  clearAll(options?: FlushOptions): void;
  /** Returns the hash slot of a key, as Redis Cluster computes it. */
  slotOf(key: Bytes): number;
  /** Returns the number of keys in a hash slot. It needs the option `countSlots` of open(). */
  countSlot(slot: number): number;

  /** Returns another keyspace: 0 to 15, unless the database was opened with `keyspaces`. */
  keyspace(number: number): Database;
  /** The same keys; writes through what is given are as durable as asked. */
  withDurability(durability: Durability): Database;
  swapKeyspaces(first: number, second: number): void;
  setMemoryLimit(limitBytes: Integer, eviction?: Eviction): void;
  stats(): Record<string, Integer>;
  /** Hands everything written to the operating system, without a sync. */
  writeOut(): void;
  /** Does what fell due with time; gives the milliseconds until the next call. Not needed with `background`. */
  pump(): number;
  /** Waits until everything written is on disk. */
  sync(): Promise<void>;
  /** Writes a snapshot and removes the log it replaces. */
  snapshot(): Promise<void>;
  /** Writes a copy of the whole database to another directory. */
  snapshotTo(path: string): Promise<void>;

  /** It is also true for the object of a section that has ended. */
  readonly closed: boolean;
  /** Serves the database to Redis clients. `settings` are lines of a configuration file, such as 'port 0'. It is not
   * available in a worker or in a section. */
  serve(settings?: string, options?: { readOnly?: boolean }): Server;
  /** Ends the database with all its keyspaces; what is written is on disk then. */
  close(): void;
  [Symbol.dispose](): void;
}

/** Opens a directory, which is created if it is not there, or a database in memory without a path. */
export function open(path?: string | null, options?: OpenOptions): Database;

/** A server that runs until stop(), or until the database is closed. */
export interface Server {
  /** The TCP port, or 0 if there is none. */
  readonly port: number;
  stop(): void;
  [Symbol.dispose](): void;
}
