/** Ordered keys, secondary indexes and queries. The members are those of the C structures. */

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
  /** The last key of an earlier iteration, after which this one resumes. */
  after?: Bytes;
  withoutLow?: boolean;
  withoutHigh?: boolean;
  reverse?: boolean;
  limit?: number;
  keysOnly?: boolean;
}

export interface Field {
  kind: FieldKind;
  /** The offset in a struct. If it is given, the index covers structs. */
  offset?: number;
  /** The size in bytes of a struct member or of a vector. */
  size?: number;
  /** The format of a number in a struct, or the metric of a vector. */
  format?: 'signed' | 'unsigned' | 'floating' | 'l2' | 'inner' | 'cosine';
  /** A write that gives two keys the same value fails with the code 'DUPLICATE'. */
  unique?: boolean;
  ignoreCase?: boolean;
  unsorted?: boolean;
  separator?: Bytes;
  /** The name in a hash, or the path in a JSON document. */
  source?: string;
  /** How much a word of this text counts in a score; 1 by default. */
  weight?: number;
  noStem?: boolean;
  indexEmpty?: boolean;
  /** The number of components of a vector, instead of `size`. */
  dimensions?: number;
  /** The search for the nearest vectors is much faster, but may miss a few. */
  approximate?: boolean;
  float16?: boolean;
  bfloat16?: boolean;
  float64?: boolean;
}

export interface IndexOptions {
  prefixes?: readonly Bytes[];
  replace?: boolean;
  background?: boolean;
  /** The index covers JSON documents instead of hashes. */
  json?: boolean;
  /** The language in which text is stemmed, such as 'english'. It needs libstemmer. */
  language?: string;
  /** An expression that a key must satisfy, such as '@age >= 18'. */
  filter?: string;
  skipExisting?: boolean;
}

export interface IndexInfo {
  fields: Record<string, FieldKind>;
  keys: number;
  entries: number;
  memoryBytes: number;
  /** The progress of the build. */
  percent: number;
  /** For each field, how often the index has met a malformed value, such as a vector of the wrong size. */
  failures: Record<string, number>;
}

/** A filter that has only a field matches the keys that have this field. `weight` multiplies its score. */
export type Filter = { weight?: number } & (
  | { field: string; equal: Datum; verbatim?: boolean }
  | { field: string; pattern: Bytes }
  | { field: string; fuzzy: Bytes; edits?: 1 | 2 | 3 }
  | { field: string; prefix: Bytes }
  | { field: string; min?: Datum; above?: Datum; max?: Datum; below?: Datum }
  | { field: string; near: Position; within: number }
  | { all: readonly Filter[] } | { any: readonly Filter[] } | { none: readonly Filter[] }
  /** Every key passes this filter. The keys that pass its parts get a higher score. */
  | { optional: readonly Filter[] });

export interface Column {
  kind?: 'field' | 'value' | 'distance' | 'score' | 'highlight'
    | 'group' | 'count' | 'sum' | 'min' | 'max' | 'avg' | 'tag' | 'least' | 'greatest' | 'mean';
  field?: string;
  /** 1 sorts ascending and -1 descending. The column with 2 or -2 breaks ties. */
  order?: number;
}

export interface Query {
  /** A filter, or a query in the language of FT.SEARCH, such as '@city:{$city} @age:[18 +inf]'. */
  where?: Filter | string;
  /** The value of each `$name` in the text. They are never read as syntax. */
  parameters?: Record<string, Datum | Float32Array>;
  /** The dialect of the text, 1 to 4; 2 by default. */
  dialect?: number;
  columns?: readonly (Column | string)[];
  offset?: number;
  limit?: number;
  /** Adds `total` to the result, which is the number of rows before offset and limit. */
  total?: boolean;
  near?: Position;
  nearField?: string;
  nearest?: number;
  timeoutMs?: number;
  effort?: number;
  /** The words of the text are not stemmed. */
  verbatim?: boolean;
  /** A search for words returns the best matches first, unless a column or `nearest` gives another order. */
  scorer?: 'bm25' | 'bm25-tanh' | 'bm25-norm' | 'tfidf' | 'tfidf-docnorm' | 'dismax' | 'constant';
  /** What a 'highlight' column has before and after each matching word; '<b>' and '</b>' by default. */
  highlight?: readonly [Bytes, Bytes];
  /** Searches an approximate vector field exactly. */
  exact?: boolean;
  /** Makes an approximate vector search look further. */
  breadth?: number;
  /** Examines only these keys. */
  keys?: readonly Bytes[];
}

/** The name of Query in 0.1.1. */
export type Question = Query;

/** A row has the key and then the columns. The row of a group has no key. */
export type Row = (Buffer | number | bigint | undefined)[];

export interface Queries {
  /** Turns the key order of this keyspace on or off. It is off after every open. */
  keepOrder(on?: boolean): void;
  /** Iterates like scan(), but in order, and returns no key twice. A collection has an empty value. */
  ordered(range?: KeyRange): Generator<[Buffer, Buffer, number], void, undefined>;
  /** Creates and builds an index. Returns false if the name is taken. */
  createIndex(name: string, fields: Record<string, Field | FieldKind>, options?: IndexOptions): boolean;
  /** Drops an index and keeps its keys. Returns false if there is no such index. */
  dropIndex(name: string): boolean;
  /** Deletes the keys of an index that pass a filter, or all of them with null, one by one. Returns their number. A
   * bound that is present but undefined throws a TypeError. */
  deleteWhere(index: string, where: Filter | null): number;
  indexes(): Map<string, IndexInfo>;
  /** Executes a query on a consistent read view. It blocks the event loop meanwhile; see `timeoutMs`. */
  query<R extends Row = Row>(index: string, query?: Query): R[] & { total?: number };
  /** The name of query() in 0.1.1. */
  ask<R extends Row = Row>(index: string, query?: Query): R[] & { total?: number };
}
