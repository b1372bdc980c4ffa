/** Types and helpers for values that are streamed in parts instead of being held in memory whole. */
import type { KvEntry } from '@kvstore/cluster-client';

/** A value streamed from a client to the store. */
export interface IncomingValue {
  /** Undefined if the client has not announced the length. */
  readonly bytes: number | undefined;
  /**
   * The value's bytes in order, in parts of any size. They are read once, and not faster than they
   * are stored. The iterator may throw `FailureException`, for example if the client has
   * disconnected. The request then fails with that failure.
   */
  readonly parts: AsyncIterable<Uint8Array>;
}

/** A value streamed from the store to a client. */
export interface OutgoingValue {
  readonly kind: 'value';
  readonly bytes: number;
  /**
   * The value's bytes in order, in parts of at most 320 KiB. Each part is read when the previous
   * one has been consumed. Throws `FailureException` if the rest cannot be read; the partly sent
   * answer must then be aborted. Must be consumed with `for await`, which may stop early.
   */
  readonly parts: AsyncIterable<Uint8Array>;
}

/**
 * Whether the value is stored in chunks of its own, instead of in `KvEntry.value`. `Values` reads
 * the chunks.
 */
export function isChunked({ chunks }: KvEntry): boolean {
  return chunks !== undefined;
}

export function sizeOf({ value, chunks }: KvEntry): number {
  return chunks?.bytes ?? value.length;
}

/** Returns a value without content, for an answer that reports only the length. */
export function lengthOnlyValue(entry: KvEntry): OutgoingValue {
  return { kind: 'value', bytes: sizeOf(entry), parts: noParts() };
}

export async function* inOnePart(value: Uint8Array): AsyncGenerator<Uint8Array> {
  yield value;
}

async function* noParts(): AsyncGenerator<never> {}
