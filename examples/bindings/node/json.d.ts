/** JSON documents, whose parts are read and changed by path. */

import type { Bytes } from './index';

export type JsonKind = 'null' | 'boolean' | 'integer' | 'number' | 'string' | 'array' | 'object';

/**
 * Values are those of JSON.parse(), and a typed array is stored as an array of numbers. A path is a JSONPath, such as
 * '$.items[0].price'; the default is the root, '$'.
 *
 * An integer beyond Number.MAX_SAFE_INTEGER is returned as a BigInt. An integer that fits in 64 bits is stored exactly,
 * whether it is a BigInt or a Number.
 *
 * A write changes every match of the path to whose kind it applies. A method returns the result for the first of those,
 * or undefined if the path matches nothing. It throws 'WRONG_TYPE' if all matches have another kind.
 */
export class JsonDocument {
  private constructor();
  readonly key: Buffer;
  get<T = unknown>(path?: string): T | undefined;
  getAll<T = unknown>(path: string): T[];
  /** Returns JSON text. */
  getText(path?: string): string | undefined;
  has(path?: string): boolean;
  /** Stores the document ('$'), replaces values or adds a member. Returns false if `only` has prevented that. */
  set(path: string, value: unknown, options?: { only?: 'new' | 'existing' }): boolean;
  setText(path: string, json: Bytes, options?: { only?: 'new' | 'existing' }): boolean;
  /** Applies a merge patch (RFC 7396), in which null removes a member. */
  merge(path: string, patch: unknown): void;
  /** Removes values and returns their number. Removing the root removes the key. */
  delete(path?: string): number;
  /** Empties arrays and objects, and sets numbers to 0. Returns the number of changed values. */
  clear(path?: string): number;
  increment(path: string, delta?: number | bigint): number | bigint | undefined;
  multiply(path: string, factor: number | bigint): number | bigint | undefined;
  toggle(path: string): boolean | undefined;
  /** Appends to a string, and returns its new size in bytes. */
  concat(path: string, text: string): number | undefined;
  /** Appends to an array, and returns its new length, as insert() and trim() do. */
  push(path: string, ...values: unknown[]): number | undefined;
  insert(path: string, index: number, ...values: unknown[]): number | undefined;
  /** Keeps the elements from `first` to `last`, inclusive. */
  trim(path: string, first: number, last: number): number | undefined;
  /** Removes and returns the element that is nearest to the index, by default the last. */
  pop<T = unknown>(path: string, index?: number): T | undefined;
  /** Returns the first index of a value in an array, or -1. */
  indexOf(path: string, value: unknown): number;
  /** Returns the number of children of an array or an object, or the bytes of a string. */
  length(path?: string): number | undefined;
  /** Returns the names of the members of the first match, which must be an object. */
  names(path?: string): string[] | undefined;
  type(path?: string): JsonKind | undefined;
}
