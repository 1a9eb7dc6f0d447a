/** Hashes, sets, sorted sets and lists. The Buffers that one call returns are slices of one copy. */

import type { Bitmap } from './bitmap';
import type { Geo } from './geo';
import type { HyperLogLog } from './hyperloglog';
import type { JsonDocument } from './json';
import type { Bytes, Integer } from './index';

export type KeyType = 'string' | 'hash' | 'set' | 'zset' | 'list' | 'stream' | 'ReJSON-RL';
export type End = 'head' | 'tail';
/** The result of changing the expiry of one field. 'removed' means that the time is in the past. */
export type FieldResult = 'absent' | 'no-expiry' | 'refused' | 'changed' | 'removed';
/** What a write changed, and the number of elements afterwards. */
export type Outcome = Record<'added' | 'updated' | 'removed' | 'length', number>;
export type Entries<Value> = Iterable<readonly [Bytes, Value]> | Record<string, Value>;
/** One or more collections of the same keyspace, or their keys. */
export type Sources<Kind> = Kind | Bytes | readonly (Kind | Bytes)[];
type Combination = 'union' | 'intersection' | 'difference';

/** Conditions for writing an element, a score or an expiry. */
export interface Only<Condition = 'new' | 'existing' | 'greater' | 'less'> {
  only?: Condition | readonly Condition[];
}

export interface FieldOptions extends Only<'new' | 'existing'> {
  expireAtMs?: Integer;
  keepTtl?: boolean;
}

export interface RankRange {
  /** The first and the last rank, both inclusive. -1 is the last element. */
  rank?: readonly [number, number?];
  /** Runs from the last element to the first, and counts ranks from the end. */
  reverse?: boolean;
  offset?: number;
  limit?: number;
}

/** Give at most one of rank, score and bytes. null leaves an end open. */
export interface Range extends RankRange {
  score?: readonly [number | null, (number | null)?];
  /** Selects by member, for members that ascend with their ranks. */
  bytes?: readonly [Bytes | null, (Bytes | null)?];
  withoutMin?: boolean;
  withoutMax?: boolean;
}

export interface Scoring {
  /** One weight for each source. Members of a set have the score 1. */
  weights?: readonly number[];
  aggregate?: 'sum' | 'min' | 'max' | 'count';
}

/** A key and its location. None of its contents are cached, and it may change during an iteration. */
declare class Collection<Key, Value, Item> implements Iterable<Item> {
  protected constructor();
  readonly key: Buffer;
  readonly size: number;
  /** Deletes the key. */
  clear(): void;
  /** Returns up to `count` distinct random elements. A negative count returns that many, which may repeat. */
  sample(count: number): Item[];
  /** Reads the whole collection atomically. */
  toArray(): Item[];
  [Symbol.iterator](): Generator<Item, void, undefined>;
  entries(): Generator<[Key, Value], void, undefined>;
  keys(): Generator<Key, void, undefined>;
  values(): Generator<Value, void, undefined>;
  forEach(see: (value: Value, key: Key, collection: this) => void, self?: unknown): void;
}

declare class Named<Value, Item> extends Collection<Buffer, Value, Item> {
  has(name: Bytes): boolean;
  hasMany(names: Iterable<Bytes>): boolean[];
  /** False if there was none. */
  delete(name: Bytes): boolean;
  /** Deletes several elements, and returns how many of them existed. */
  deleteMany(names: Iterable<Bytes>): number;
}

declare class Mapping<In, Out, Options> extends Named<Out, [Buffer, Out]> {
  get(name: Bytes): Out | undefined;
  mget(names: Iterable<Bytes>): (Out | undefined)[];
  /** Returns false if `only` did not hold, a score is unchanged, or the expiry is in the past. */
  set(name: Bytes, value: In, options?: Options): boolean;
  /** Sets each entry for which `only` holds. */
  mset(entries: Entries<In>, options?: Options): Outcome;
}

/** A map from fields to values, much like a Map. */
export class Hash extends Mapping<Bytes, Buffer, FieldOptions> {
  getString(field: Bytes): string | undefined;
  /** Sets all fields with one time to live. Returns false, and sets none, unless `only` holds for all of them. */
  setAndExpire(entries: Entries<Bytes>, ttlMs: Integer, options?: Only<'new' | 'existing'>): boolean;
  /** Returns values as mget() does, and sets their time to live in the same step. null removes the expiry. */
  getAndExpire(fields: Iterable<Bytes>, ttlMs: Integer | null): (Buffer | undefined)[];
  /** Returns values as mget() does, and removes the fields in the same step. */
  getAndDelete(fields: Iterable<Bytes>): (Buffer | undefined)[];
  /** Adds to a decimal integer, and returns the sum. An absent field counts as 0. */
  increment(field: Bytes, delta?: Integer): Integer;
  incrementDouble(field: Bytes, delta: number): number;
  /** Adds with the precision and formatting of Redis's HINCRBYFLOAT, and returns the sum as text. */
  incrementDecimal(field: Bytes, delta: Integer | string): string;
  /** Makes fields expire after some milliseconds. `only` is a condition on the current expiry of each. */
  expire(fields: Iterable<Bytes>, ttlMs: Integer, options?: Only): FieldResult[];
  /** Works like expire(), with a Unix time. 0 without `only` removes the expiry. */
  expireAt(fields: Iterable<Bytes>, expireAtMs: Integer, options?: Only): FieldResult[];
  persist(fields: Iterable<Bytes>): FieldResult[];
  /** Returns the expiry of each field as a Unix time: 0 if it has none, and undefined if the field is absent. */
  expireTimes(fields: Iterable<Bytes>): (number | undefined)[];
}

/** A set of distinct members, much like a Set. */
export class MemberSet extends Named<Buffer, Buffer> {
  /** Adds a member. Returns false if it already existed. */
  add(member: Bytes): boolean;
  /** Adds members, and returns how many of them are new. */
  addMany(members: Iterable<Bytes>): number;
  /** Removes and returns a random member. */
  pop(): Buffer | undefined;
  popMany(count: number): Buffer[];
  /** Moves a member to another set. Returns false if this set does not contain it. */
  move(to: MemberSet | Bytes, member: Bytes): boolean;
  union(others: Sources<MemberSet>): Buffer[];
  intersection(others: Sources<MemberSet>): Buffer[];
  difference(others: Sources<MemberSet>): Buffer[];
  /** Stores a combination of the sources here, and returns its size. */
  store(kind: Combination, sources: Sources<MemberSet>): number;
}

/** A map from members to scores, much like a Map that is ordered by score. */
export class SortedSet extends Mapping<number, number, Only> {
  /** Returns the sum, or undefined if `only` did not hold. An absent member counts as 0. */
  increment(member: Bytes, delta?: number, options?: Only): number | undefined;
  /** Returns the number of members before this one, or after it with `reverse`. */
  rank(member: Bytes, options?: { reverse?: boolean }): number | undefined;
  range(which?: Range): [Buffer, number][];
  count(which?: Range): number;
  /** Removes a range, and returns its members. */
  take(which: Range): [Buffer, number][];
  /** Removes a range, and returns its size. */
  deleteRange(which: Range): number;
  /** Becomes a range of another sorted set, and returns its size. */
  storeRange(source: SortedSet | Bytes, which?: Range): number;
  popMin(count?: number): [Buffer, number][];
  popMax(count?: number): [Buffer, number][];
  union(others: Sources<SortedSet | MemberSet>, options?: Scoring): [Buffer, number][];
  intersection(others: Sources<SortedSet | MemberSet>, options?: Scoring): [Buffer, number][];
  difference(others: Sources<SortedSet | MemberSet>): [Buffer, number][];
  /** Stores a combination of the sources here, and returns its size. */
  store(kind: Combination, sources: Sources<SortedSet | MemberSet>, options?: Scoring): number;
}

/** A list of elements. A method with the name of an Array method works like that method. */
export class List extends Collection<number, Buffer, Buffer> {
  readonly length: number;
  at(index: number): Buffer | undefined;
  /** Replaces an element. Returns false if there is no such index. */
  set(index: number, item: Bytes): boolean;
  range(which?: RankRange): Buffer[];
  slice(start?: number, end?: number): Buffer[];
  /** Returns the indexes of an element from its `rank`-th match on; a negative rank searches from the tail. */
  indexesOf(item: Bytes, options?: { rank?: number; scanMax?: number }): number[];
  indexOf(item: Bytes, from?: number): number;
  includes(item: Bytes, from?: number): boolean;
  push(...items: Bytes[]): number;
  unshift(...items: Bytes[]): number;
  /** Adds the items in order, by default at the tail, and returns the length. With only: 'existing', an absent key is
   * not created. */
  pushMany(items: Iterable<Bytes>, end?: End, options?: Only<'existing'>): number;
  pop(): Buffer | undefined;
  shift(): Buffer | undefined;
  /** Removes and returns up to `count` elements, by default from the tail. */
  popMany(count: number, end?: End): Buffer[];
  /** Inserts items before an index, and returns the length. */
  insert(index: number, ...items: Bytes[]): number;
  /** Inserts next to the first element that equals the pivot, by default before it. Returns false if there is none. */
  insertBeside(pivot: Bytes, item: Bytes, side?: End): boolean;
  splice(start: number, count?: number, ...items: Bytes[]): Buffer[];
  /** Removes equal elements and returns their number: all, the first `count`, or the last ones if it is negative. */
  remove(item: Bytes, count?: number): number;
  /** Keeps only the elements from `first` to `last`, inclusive. */
  trim(first: number, last: number): void;
  /** Moves an element, by default from this head to the tail of `to`, and returns it. */
  move(to: List | Bytes, end?: End, toEnd?: End): Buffer | undefined;
}

/** An id is a text such as '1700000000000-0'. */
export type StreamEntry = [id: string, fields: [Buffer, Buffer][]];
export type Trimming = { maxLength?: number; minId?: string };

/** A stream. A missing group throws 'NOT_FOUND'. */
export class Stream {
  private constructor();
  readonly key: Buffer;
  readonly size: number;
  /** Adds an entry, then trims, and returns the id. An id that is not greater than the last throws
   * 'CONDITION_FAILED'. */
  append(fields: Iterable<readonly [Bytes, Bytes]> | Record<string, Bytes>, options?: Trimming & { id?: string }): string;
  /** Returns a range of entries. Both bounds are inclusive. */
  range(options?: { min?: string; max?: string; reverse?: boolean; limit?: number }): StreamEntry[];
  /** Removes the oldest entries, and returns their number. */
  trim(options: Trimming): number;
  /** Creates a group, and the stream if needed. Returns false if the group exists. With atEnd, the group reads only
   * future entries. */
  createGroup(group: Bytes, options?: { atEnd?: boolean }): boolean;
  /** Returns the group's new entries and makes them pending. With `again`, returns the consumer's pending entries. */
  readGroup(group: Bytes, consumer: Bytes, options?: { limit?: number; again?: boolean }): StreamEntry[];
  /** Acknowledges entries, and returns how many of them were pending. */
  acknowledge(group: Bytes, ids: Iterable<string>): number;
  /** Removes entries, and returns how many of them existed. */
  delete(ids: Iterable<string>): number;
  /** `added` counts the entries that were ever added. */
  info(): { length: number; added: Integer; groups: number; firstId: string; lastId: string; maxRemovedId: string } | undefined;
  /** Sets the id that new entries must exceed. Returns false if an entry has or had a greater id. */
  setLastId(id: string): boolean;
  /** Sets the id after which a group continues to read. null is the end of the stream. */
  setGroup(group: Bytes, lastId: string | null): void;
  /** Returns false if the group does not exist. */
  deleteGroup(group: Bytes): boolean;
  /** Returns false if the consumer exists. */
  createConsumer(group: Bytes, consumer: Bytes): boolean;
  /** Its entries are no longer pending. Returns false if the consumer does not exist. */
  deleteConsumer(group: Bytes, consumer: Bytes): boolean;
  /** `entriesRead` and `lag` are -1 if they are unknown. */
  groups(): { name: Buffer; lastId: string; entriesRead: Integer; lag: Integer; consumers: number; pending: number }[];
  /** `activeMs` is -1 for a consumer that has never received an entry. */
  consumers(group: Bytes): { name: Buffer; seenMs: number; activeMs: number; pending: number }[];
  /** Returns the unacknowledged entries of a group, or of one consumer, in the order of their ids. */
  pending(group: Bytes, options?: { consumer?: Bytes; min?: string; limit?: number; minIdleMs?: number }):
    { id: string; consumer: Buffer; deliveredMs: number; deliveries: Integer }[];
  /** Transfers pending entries to a consumer, and returns them. A removed entry has no fields. */
  claim(group: Bytes, consumer: Bytes, ids: Iterable<string>, options?: { minIdleMs?: number }): StreamEntry[];
  /** Claims up to `limit` (100) idle entries from `start` on. `next` is the next start, or '0-0' at the end. */
  autoClaim(group: Bytes, consumer: Bytes, options?: { minIdleMs?: number; start?: string; limit?: number }):
    { next: string; entries: StreamEntry[] };
}

type Write =
  | 'setText' | 'multiply' | 'toggle' | 'concat'
  | 'clear' | 'delete' | 'deleteMany' | 'deleteRange' | 'set' | 'mset' | 'increment' | 'incrementDouble' | 'expire'
  | 'expireAt' | 'persist' | 'add' | 'addMany' | 'push' | 'unshift' | 'pushMany' | 'insert' | 'insertBeside' | 'remove'
  | 'trim' | 'append' | 'createGroup' | 'acknowledge' | 'incrementDecimal' | 'setRange' | 'copy' | 'rename' | 'store'
  | 'fields' | 'merge' | 'sortInto' | 'restore' | 'setMany' | 'setAndExpire' | 'storeRange' | 'setLastId' | 'setGroup'
  | 'deleteGroup' | 'createConsumer' | 'deleteConsumer';

/** A collection in a batch. It has only the writes that read nothing, and they return no results. */
export type Batched<Kind> = {
  [Name in keyof Kind & Write]: Kind[Name] extends (...given: infer Given) => unknown ? (...given: Given) => void : never;
};

/** Returns keys as collections. An absent key is an empty one, and another type throws 'WRONG_TYPE' when it is used. */
export interface Holder {
  asHash(key: Bytes): Hash;
  asSet(key: Bytes): MemberSet;
  asSortedSet(key: Bytes): SortedSet;
  asList(key: Bytes): List;
  asStream(key: Bytes): Stream;
  asJson(key: Bytes): JsonDocument;
  asBitmap(key: Bytes): Bitmap;
  asHyperLogLog(key: Bytes): HyperLogLog;
  asGeo(key: Bytes): Geo;
  typeOf(key: Bytes): KeyType | undefined;
}

export {}; // exports only what is marked as exported
