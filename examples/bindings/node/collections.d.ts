/** Hashes, sets, sorted sets and lists. The Buffers that one call gives are parts of one copy. */

import type { Bitmap } from './bitmap';
import type { Geo } from './geo';
import type { HyperLogLog } from './hyperloglog';
import type { Bytes, Integer } from './index';

export type KeyType = 'string' | 'hash' | 'set' | 'zset' | 'list' | 'stream';
export type End = 'head' | 'tail';
/** What became of a field whose expiry was to change; 'removed': the time is past. */
export type FieldResult = 'absent' | 'no-expiry' | 'refused' | 'changed' | 'removed';
/** What a write did to the elements, and how many there are now. */
export type Outcome = Record<'added' | 'updated' | 'removed' | 'length', number>;
export type Entries<Value> = Iterable<readonly [Bytes, Value]> | Record<string, Value>;
/** One or more collections of the same keyspace, or their keys. */
export type Sources<Kind> = Kind | Bytes | readonly (Kind | Bytes)[];
type Combination = 'union' | 'intersection' | 'difference';

/** When an element, a score or an expiry is written. */
export interface Only<Condition = 'new' | 'existing' | 'greater' | 'less'> {
  only?: Condition | readonly Condition[];
}

export interface FieldOptions extends Only<'new' | 'existing'> {
  expireAtMs?: Integer;
  keepTtl?: boolean;
}

export interface RankRange {
  /** The first and the last, which is in it; -1 is the last of all. */
  rank?: readonly [number, number?];
  /** From the last to the first; ranks count from there as well. */
  reverse?: boolean;
  offset?: number;
  limit?: number;
}

/** At most one of rank, score and bytes; null is no end. */
export interface Range extends RankRange {
  score?: readonly [number | null, (number | null)?];
  /** Of members whose names are in order. */
  bytes?: readonly [Bytes | null, (Bytes | null)?];
  withoutMin?: boolean;
  withoutMax?: boolean;
}

export interface Scoring {
  /** One for each that is combined; the scores of a set are 1. */
  weights?: readonly number[];
  aggregate?: 'sum' | 'min' | 'max' | 'count';
}

/** A key and where it is; nothing of its contents is kept here. It may be changed while it is iterated. */
declare class Collection<Key, Value, Item> implements Iterable<Item> {
  protected constructor();
  readonly key: Buffer;
  readonly size: number;
  /** Deletes the key. */
  clear(): void;
  /** So many different ones at random, or all; below 0: so many, which may repeat. */
  sample(count: number): Item[];
  /** All of it, of one moment. */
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
  /** Gives how many of them were there. */
  deleteMany(names: Iterable<Bytes>): number;
}

declare class Mapping<In, Out, Options> extends Named<Out, [Buffer, Out]> {
  get(name: Bytes): Out | undefined;
  mget(names: Iterable<Bytes>): (Out | undefined)[];
  /** False if `only` did not hold, a score is the same as before, or the expiry is past. */
  set(name: Bytes, value: In, options?: Options): boolean;
  /** Sets each for which `only` holds. */
  mset(entries: Entries<In>, options?: Options): Outcome;
}

/** Fields with values, much like a Map. */
export class Hash extends Mapping<Bytes, Buffer, FieldOptions> {
  getString(field: Bytes): string | undefined;
  /** Adds to a decimal integer, and gives the sum; an absent field counts as 0. */
  increment(field: Bytes, delta?: Integer): Integer;
  incrementDouble(field: Bytes, delta: number): number;
  /** Adds with the precision and formatting of Redis's HINCRBYFLOAT, and returns the sum as text. */
  incrementDecimal(field: Bytes, delta: Integer | string): string;
  /** `only` is about the expiry that each has. */
  expire(fields: Iterable<Bytes>, ttlMs: Integer, options?: Only): FieldResult[];
  /** 0 without `only`: never. */
  expireAt(fields: Iterable<Bytes>, expireAtMs: Integer, options?: Only): FieldResult[];
  persist(fields: Iterable<Bytes>): FieldResult[];
  /** When each ends, as a Unix time; 0: never; undefined: there is no such field. */
  expireTimes(fields: Iterable<Bytes>): (number | undefined)[];
}

/** Different members, much like a Set. */
export class MemberSet extends Named<Buffer, Buffer> {
  /** False if it was there. */
  add(member: Bytes): boolean;
  /** Gives how many of them are new. */
  addMany(members: Iterable<Bytes>): number;
  /** At random. */
  pop(): Buffer | undefined;
  popMany(count: number): Buffer[];
  /** False if the member is not here. */
  move(to: MemberSet | Bytes, member: Bytes): boolean;
  union(others: Sources<MemberSet>): Buffer[];
  intersection(others: Sources<MemberSet>): Buffer[];
  difference(others: Sources<MemberSet>): Buffer[];
  /** Becomes a combination of the sources, and gives its size. */
  store(kind: Combination, sources: Sources<MemberSet>): number;
}

/** Members and their scores, much like a Map in the order of these. */
export class SortedSet extends Mapping<number, number, Only> {
  /** Gives the sum; undefined if `only` did not hold. An absent member counts as 0. */
  increment(member: Bytes, delta?: number, options?: Only): number | undefined;
  /** How many stand before a member, or behind it. */
  rank(member: Bytes, options?: { reverse?: boolean }): number | undefined;
  range(which?: Range): [Buffer, number][];
  count(which?: Range): number;
  /** Removes a range, and gives it. */
  take(which: Range): [Buffer, number][];
  /** Removes a range, and gives its size. */
  deleteRange(which: Range): number;
  popMin(count?: number): [Buffer, number][];
  popMax(count?: number): [Buffer, number][];
  union(others: Sources<SortedSet | MemberSet>, options?: Scoring): [Buffer, number][];
  intersection(others: Sources<SortedSet | MemberSet>, options?: Scoring): [Buffer, number][];
  difference(others: Sources<SortedSet | MemberSet>): [Buffer, number][];
  /** Becomes a combination of the sources, and gives its size. */
  store(kind: Combination, sources: Sources<SortedSet | MemberSet>, options?: Scoring): number;
}

/** Elements in a row; what has the name of a method of Array does the same. */
export class List extends Collection<number, Buffer, Buffer> {
  readonly length: number;
  at(index: number): Buffer | undefined;
  /** False if there is no such index. */
  set(index: number, item: Bytes): boolean;
  range(which?: RankRange): Buffer[];
  slice(start?: number, end?: number): Buffer[];
  indexOf(item: Bytes): number;
  includes(item: Bytes): boolean;
  push(...items: Bytes[]): number;
  unshift(...items: Bytes[]): number;
  /** One after the other, by default at the tail; only 'existing': not to an absent key. Gives the length. */
  pushMany(items: Iterable<Bytes>, end?: End, options?: Only<'existing'>): number;
  pop(): Buffer | undefined;
  shift(): Buffer | undefined;
  /** One after the other, by default from the tail. */
  popMany(count: number, end?: End): Buffer[];
  /** Gives the length. */
  insert(index: number, ...items: Bytes[]): number;
  /** Beside the first that is equal to the pivot, by default towards the head; false if there is none. */
  insertBeside(pivot: Bytes, item: Bytes, side?: End): boolean;
  splice(start: number, count?: number, ...items: Bytes[]): Buffer[];
  /** Removes equal elements and gives their number: all, the first `count`, or below 0 the last. */
  remove(item: Bytes, count?: number): number;
  /** Removes all but these two and what is between them. */
  trim(first: number, last: number): void;
  /** Moves an element, by default from the head to the tail of that list, and gives it. */
  move(to: List | Bytes, end?: End, toEnd?: End): Buffer | undefined;
}

/** An id is a text such as '1700000000000-0'. */
export type StreamEntry = [id: string, fields: [Buffer, Buffer][]];
export type Trimming = { maxLength?: number; minId?: string };

/** A group that is not there throws 'NOT_FOUND'. */
export class Stream {
  private constructor();
  readonly key: Buffer;
  readonly size: number;
  /** Adds an entry, then trims; gives its id. One that is not greater than the last throws 'CONDITION_FAILED'. */
  append(fields: Iterable<readonly [Bytes, Bytes]> | Record<string, Bytes>, options?: Trimming & { id?: string }): string;
  /** Both ends are in it. */
  range(options?: { min?: string; max?: string; reverse?: boolean; limit?: number }): StreamEntry[];
  /** Removes the oldest entries, and gives their number. */
  trim(options: Trimming): number;
  /** Makes the stream too; false if the group is there. With atEnd, only entries to come are new to it. */
  createGroup(group: Bytes, options?: { atEnd?: boolean }): boolean;
  /** Entries that are new to the group, which become pending; with again, those that the consumer has pending. */
  readGroup(group: Bytes, consumer: Bytes, options?: { limit?: number; again?: boolean }): StreamEntry[];
  /** Gives how many of them were pending. */
  acknowledge(group: Bytes, ids: Iterable<string>): number;
}

type Write =
  | 'clear' | 'delete' | 'deleteMany' | 'deleteRange' | 'set' | 'mset' | 'increment' | 'incrementDouble' | 'expire'
  | 'expireAt' | 'persist' | 'add' | 'addMany' | 'push' | 'unshift' | 'pushMany' | 'insert' | 'insertBeside' | 'remove'
  | 'trim' | 'append' | 'createGroup' | 'acknowledge' | 'incrementDecimal' | 'setRange' | 'copy' | 'rename' | 'store'
  | 'fields' | 'merge' | 'sortInto' | 'restore';

/** A collection in a batch: writes that read nothing, without their results. */
export type Batched<Kind> = {
  [Name in keyof Kind & Write]: Kind[Name] extends (...given: infer Given) => unknown ? (...given: Given) => void : never;
};

/** Gives a key as a collection: an empty one if it is absent. Another type throws 'WRONG_TYPE' when it is used. */
export interface Holder {
  asHash(key: Bytes): Hash;
  asSet(key: Bytes): MemberSet;
  asSortedSet(key: Bytes): SortedSet;
  asList(key: Bytes): List;
  asStream(key: Bytes): Stream;
  asBitmap(key: Bytes): Bitmap;
  asHyperLogLog(key: Bytes): HyperLogLog;
  asGeo(key: Bytes): Geo;
  typeOf(key: Bytes): KeyType | undefined;
}

export {}; // only what says so is exported
