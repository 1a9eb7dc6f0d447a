/** Strings as arrays of bits, or of small integers. */

import type { Sources } from './collections';
import type { Integer } from './index';

export type Bit = boolean | 0 | 1;

/** `last` is included. Negative positions count from the end. */
export interface BitRange {
  first?: Integer;
  last?: Integer;
  /** What the positions count; bytes by default. */
  unit?: 'byte' | 'bit';
}

/** Reads an integer, or changes it if `set` or `increment` is given. */
export interface BitField {
  /** Signed 'i1' to 'i64', or unsigned 'u1' to 'u63'. */
  type: `${'i' | 'u'}${number}`;
  /** The position in bits. */
  offset: Integer;
  /** The result is the previous value. */
  set?: Integer;
  /** The result is the sum. */
  increment?: Integer;
  /** 'wrap' by default. 'fail' skips the operation, and its result is undefined. */
  overflow?: 'wrap' | 'saturate' | 'fail';
}

/** Bit 0 is the highest bit of the first byte. Bits after the end, and those of an absent key, are 0. */
export class Bitmap {
  private constructor();
  readonly key: Buffer;
  get(offset: Integer): boolean;
  /** Sets a bit, or clears it, and returns its previous value. */
  set(offset: Integer, bit?: Bit): boolean;
  /** Counts the bits that are set. */
  count(range?: BitRange): number;
  /** Returns the offset of the first bit with this value, or -1. */
  indexOf(bit: Bit, range?: BitRange): number;
  /** Replaces the bitmap with a combination of the sources, as Redis's BITOP does, and returns its size in bytes. */
  store(operation: 'and' | 'or' | 'xor' | 'not' | 'one' | 'diff' | 'diff1' | 'andor', sources: Sources<Bitmap>): number;
  /** Runs the operations atomically, and returns one result for each. */
  fields(operations: Iterable<BitField>): (Integer | undefined)[];
}
