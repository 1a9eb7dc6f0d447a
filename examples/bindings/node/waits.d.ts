/** Pops and stream reads that wait. A wait blocks neither the event loop nor a thread of its pool. */

import type { End, Entries, StreamEntry } from './collections';
import type { Bytes } from './index';

export interface WaitOptions {
  /** After this time the promise resolves to undefined. Unlimited by default; 0 does not wait. */
  timeoutMs?: number;
  /** Rejects the promise with its reason. An aborted wait has taken nothing. */
  signal?: AbortSignal;
}

export interface ReadOptions extends WaitOptions {
  /** Reads in a consumer group; `consumer` is needed too. */
  group?: Bytes;
  consumer?: Bytes;
  /** The maximum number of entries from each stream. */
  limit?: number;
  /** In a group, the entries do not become pending. */
  noAck?: boolean;
}

/** Waits for the same key are served in the order of their arrival. close() rejects them with the code 'CLOSED'. */
export interface Waits {
  /** Takes up to `count` elements from the first list that has any, by default one from the head. */
  waitPop(keys: Iterable<Bytes>, options?: WaitOptions & { end?: End; count?: number }):
    Promise<[key: Buffer, items: Buffer[]] | undefined>;
  /** Does the same for sorted sets, by default at the lowest score. */
  waitPopSorted(keys: Iterable<Bytes>, options?: WaitOptions & { end?: 'min' | 'max'; count?: number }):
    Promise<[key: Buffer, members: [Buffer, number][]] | undefined>;
  /** Moves an element, by default from the head of one list to the tail of another. */
  waitMove(key: Bytes, to: Bytes, options?: WaitOptions & { end?: End; toEnd?: End }): Promise<Buffer | undefined>;
  /**
   * Returns the entries of each stream that has any. `streams` has for each key the id after which to read, 'new' or
   * 'last'. In a group, 'new' reads entries that were never delivered, and an id reads the consumer's pending entries
   * after it without waiting.
   */
  waitRead(streams: Entries<string>, options?: ReadOptions): Promise<[key: Buffer, entries: StreamEntry[]][] | undefined>;
  /** The number of calls that are waiting, in all keyspaces. */
  readonly waiterCount: number;
}
