/** The calls on strings and on keys of any type. */

import type { Bytes, CopyOptions, Integer, SetOptions } from './index';

export interface Lcs {
  text: Buffer;
  /** The offsets of each part in the first and in the second string, in ascending order. */
  matches: { first: number; second: number; size: number }[];
}

export interface SortOptions {
  /** A pattern for the weight of each element, such as 'weight:*' or 'user:*->age'. */
  by?: Bytes;
  /** Patterns for what is returned for each element; '#' is the element. */
  get?: Iterable<Bytes>;
  reverse?: boolean;
  /** Compares bytes instead of numbers. */
  alpha?: boolean;
  offset?: number;
  limit?: number;
}

export interface Keys {
  get(key: Bytes): Buffer | undefined;
  /** The value as text, without a Buffer in between. */
  getString(key: Bytes): string | undefined;
  has(key: Bytes): boolean;
  /** False if the condition did not hold. */
  set(key: Bytes, value: Bytes, options?: SetOptions): boolean;
  /** Sets as set() does, and gives the value before. */
  swap(key: Bytes, value: Bytes, options?: SetOptions): Buffer | undefined;
  /** Returns false if nothing was deleted. With `expected` the key must have that value, with `unless` another one. */
  delete(key: Bytes, options?: Pick<SetOptions, 'expected' | 'unless'>): boolean;
  /** Sets a key if `accepts` is true for the present value. It runs in a transaction, so it must not use the database. */
  setWhen(key: Bytes, value: Bytes, accepts: (value: Buffer | undefined) => boolean, options?: Omit<SetOptions, 'durability'>): boolean;
  /** Deletes a string if `accepts` is true for its value. */
  deleteWhen(key: Bytes, accepts: (value: Buffer) => boolean): boolean;
  /** Returns a string and deletes it in the same step. */
  getAndDelete(key: Bytes): Buffer | undefined;
  /** Returns a string and sets its time to live in the same step. null removes the expiry. */
  getAndExpire(key: Bytes, ttlMs: Integer | null): Buffer | undefined;
  /** Adds to a decimal integer, and gives the sum; an absent key counts as 0. */
  increment(key: Bytes, delta?: Integer): Integer;
  incrementDouble(key: Bytes, delta: number): number;
  /** Adds with the precision and formatting of Redis's INCRBYFLOAT, and returns the sum as text. */
  incrementDecimal(key: Bytes, delta: Integer | string): string;
  /** Gives the new size. */
  append(key: Bytes, data: Bytes): number;
  /** Writes into a value at an offset, fills a gap with zeros, and returns the new size. */
  setRange(key: Bytes, offset: Integer, data: Bytes): number;
  /** Returns at most `size` bytes of a value, from an offset on. */
  getRange(key: Bytes, offset: Integer, size: Integer): Buffer | undefined;
  /** Finds the longest common subsequence of two strings. `maxWork` limits the product of their sizes: 2^27 by default. */
  lcs(first: Bytes, second: Bytes, options?: { minMatchSize?: number; maxWork?: Integer }): Lcs;
  /** Returns the sorted elements of a list, set or sorted set. A pattern that finds nothing gives undefined. */
  sort(key: Bytes, options?: SortOptions): (Buffer | undefined)[];
  /** Stores the result of sort() as a list, and returns its length. */
  sortInto(key: Bytes, to: Bytes, options?: SortOptions): number;
  /** Returns the value of a key in the format of Redis's DUMP, without its expiry. */
  dump(key: Bytes): Buffer | undefined;
  /** Gives a key the value of a dump. Returns false if the key exists and `replace` is not set. */
  restore(key: Bytes, payload: Uint8Array, options?: { replace?: boolean; ttlMs?: Integer; expireAtMs?: Integer }): boolean;
  /** Copies a key of any type with its expiry. Returns false if it is absent, or if `to` exists without `replace`. */
  copy(key: Bytes, to: Bytes, options?: CopyOptions): boolean;
  rename(key: Bytes, to: Bytes, options?: CopyOptions): boolean;

  /** False if there is no such key. */
  expire(key: Bytes, ttlMs: Integer): boolean;
  expireAt(key: Bytes, expireAtMs: Integer): boolean;
  /** False if it has no expiry, or does not exist. */
  persist(key: Bytes): boolean;
  /** What a key still has; -1: it does not expire; undefined: there is none. */
  ttl(key: Bytes): number | undefined;
  inspect(key: Bytes): Record<'value_size' | 'memory_bytes' | 'expire_at_ms' | 'use', Integer> | undefined;

  /** The values of many keys, all of one moment. They are parts of one Buffer, which lives as long as any of them. */
  mget(keys: Iterable<Bytes>): (Buffer | undefined)[];
  /** Sets all of them, or none: those of a Map, a list of pairs or an object. */
  mset(entries: Iterable<readonly [Bytes, Bytes]> | Record<string, Bytes>, options?: Omit<SetOptions, 'durability'>): void;
  /** Sets all keys or none. Returns false unless the condition holds for all keys before the first is set. */
  setMany(entries: Iterable<readonly [Bytes, Bytes]> | Record<string, Bytes>, options?: Omit<SetOptions, 'expected' | 'unless'>): boolean;
  /** Deletes keys atomically, and returns how many of them existed. */
  deleteMany(keys: Iterable<Bytes>): number;
}
