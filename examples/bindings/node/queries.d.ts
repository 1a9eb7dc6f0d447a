/** Keys in order, indexes, and queries to these. The members are those of the structures of C. */

import type { Point } from './geo';
import type { Bytes } from './index';

/** A vector, or longitude and latitude. */
export type Position = Float32Array | Float64Array | Uint8Array | Point;
export type Datum = number | bigint | Bytes;
export type FieldKind = 'word' | 'number' | 'text' | 'point' | 'vector';

export interface KeyRange {
  prefix?: Bytes;
  low?: Bytes;
  high?: Bytes;
  /** The last key of an earlier walk, which this one goes on with. */
  after?: Bytes;
  withoutLow?: boolean;
  withoutHigh?: boolean;
  reverse?: boolean;
  limit?: number;
  keysOnly?: boolean;
}

export interface Field {
  kind: FieldKind;
  /** With it, the index is one of structs. */
  offset?: number;
  /** Bytes in a struct, or of any vector. */
  size?: number;
  /** Of a number in a struct, or the metric of a vector. */
  format?: 'signed' | 'unsigned' | 'floating' | 'l2' | 'inner' | 'cosine';
  /** A write that gives two keys one value has the code 'DUPLICATE'. */
  unique?: boolean;
  ignoreCase?: boolean;
  unsorted?: boolean;
  separator?: Bytes;
  source?: string;
}

export interface IndexOptions {
  prefixes?: readonly Bytes[];
  replace?: boolean;
  background?: boolean;
}

export interface IndexInfo {
  fields: Record<string, FieldKind>;
  keys: number;
  entries: number;
  memoryBytes: number;
  /** That is built. */
  percent: number;
}

/** A field without a test has to be there. */
export type Filter =
  | { field: string; equal: Datum }
  | { field: string; prefix: Bytes }
  | { field: string; min?: Datum; above?: Datum; max?: Datum; below?: Datum }
  | { field: string; near: Position; within: number }
  | { all: readonly Filter[] } | { any: readonly Filter[] } | { none: readonly Filter[] };

export interface Column {
  kind?: 'field' | 'value' | 'distance' | 'group' | 'count' | 'sum' | 'min' | 'max' | 'avg' | 'least' | 'greatest' | 'mean';
  field?: string;
  /** 1: rows rise by it, -1: they fall; 2 and -2 decide ties. */
  order?: number;
}

export interface Query {
  /** A filter, or a query in the language of FT.SEARCH, such as '@city:{$city} @age:[18 +inf]'. */
  where?: Filter | string;
  /** The value of each `$name` in the text. They are never read as syntax. */
  parameters?: Record<string, Datum | Float32Array>;
  /** Of the text: 1 to 4; 2 by default. */
  dialect?: number;
  columns?: readonly (Column | string)[];
  offset?: number;
  limit?: number;
  /** The answer gets a `total`: its rows without offset and limit. */
  total?: boolean;
  near?: Position;
  nearField?: string;
  nearest?: number;
  timeoutMs?: number;
  effort?: number;
}

/** The name of Query in 0.1.1. */
export type Question = Query;

/** The key, which a group has not, and then the columns. */
export type Row = (Buffer | number | bigint | undefined)[];

export interface Queries {
  /** Switches the order of this keyspace, which is off after every open. */
  keepOrder(on?: boolean): void;
  /** Walks as scan() does, but in order, and sees no key twice. A collection comes with an empty value. */
  ordered(range?: KeyRange): Generator<[Buffer, Buffer, number], void, undefined>;
  /** Declares and builds; false if the name is taken. */
  createIndex(name: string, fields: Record<string, Field | FieldKind>, options?: IndexOptions): boolean;
  /** The keys stay; false if there is no such index. */
  dropIndex(name: string): boolean;
  indexes(): Map<string, IndexInfo>;
  /** Answers as of one moment. The event loop waits meanwhile: see `timeoutMs`. */
  query<R extends Row = Row>(index: string, query?: Query): R[] & { total?: number };
  /** The name of query() in 0.1.1. */
  ask<R extends Row = Row>(index: string, query?: Query): R[] & { total?: number };
}
