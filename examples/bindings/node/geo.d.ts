/** Members of a sorted set that have a position on the earth. */

import type { Entries, Only, Outcome } from './collections';
import type { Bytes } from './index';

/** A position in degrees. It is stored to about 0.6 metres. */
export type Point = readonly [longitude: number, latitude: number];
export type Unit = 'm' | 'km' | 'ft' | 'mi';

export type Area = ({ radius: number } | { box: readonly [width: number, height: number] }) & {
  /** The unit of the sizes and of the distances in the result; metres by default. */
  unit?: Unit;
  limit?: number;
  /** The farthest member comes first. */
  reverse?: boolean;
  /** Stops at the first `limit` matches, which need not be the nearest. */
  any?: boolean;
};

/** Iteration gives the names of the members. */
export class Geo implements Iterable<Buffer> {
  private constructor();
  readonly key: Buffer;
  readonly size: number;
  [Symbol.iterator](): Generator<Buffer, void, undefined>;
  /** A member that is removed meanwhile has no point. */
  entries(): Generator<[Buffer, Point | undefined], void, undefined>;
  has(member: Bytes): boolean;
  get(member: Bytes): Point | undefined;
  mget(members: Iterable<Bytes>): (Point | undefined)[];
  /** Adds or moves a member, and returns true if that changed it. A point outside of the map throws 'OUT_OF_RANGE'. */
  set(member: Bytes, point: Point, options?: Only<'new' | 'existing'>): boolean;
  mset(entries: Entries<Point>, options?: Only<'new' | 'existing'>): Outcome;
  delete(member: Bytes): boolean;
  deleteMany(members: Iterable<Bytes>): number;
  clear(): void;
  /** Returns undefined if a member is absent. */
  distance(first: Bytes, second: Bytes, unit?: Unit): number | undefined;
  geohash(member: Bytes): string | undefined;
  /** Returns the members around a point or a member, nearest first. A center that is no member throws 'NOT_FOUND'. */
  search(center: Point | Bytes, area: Area): { name: Buffer; point: Point; distance: number }[];
  /** Replaces this key with the results of a search, and returns their number. With `distances`, these are the scores. */
  store(source: Geo | Bytes, center: Point | Bytes, area: Area & { distances?: boolean }): number;
}
